//! The wiring for the requests about one room, and for the end of temporary stations. Each of them needs several services.

use super::Services;
use crate::api::request::{Call, Reply};
use crate::features::site::request::{ChangeVolume, EditSite, MoveTemporarily, RoomCall};
use crate::features::station::room;
use crate::network::transport::Platform;
use lanradio_core::site::{Edit, Move};

impl<P: Platform> Services<P> {
    /// Handles a key that was pressed in the terminal.
    pub(crate) fn handle_key(&mut self, key: char) {
        if let Some((rooms, change)) = self.participant.handle_key(key, self.now()) {
            let number = self.participant.member.command_number();
            let request = ChangeVolume {
                number,
                rooms,
                change,
            };
            // The key press is dropped if the site refuses it.
            let (reply, _) = Reply::channel();
            self.change_volume(Call { request, reply });
            self.flush_services();
        }
    }

    pub(super) fn handle_room_call(&mut self, call: RoomCall) {
        match call {
            RoomCall::ChangeVolume(call) => self.change_volume(call),
            RoomCall::MoveTemporarily(call) => self.move_temporarily(call),
            RoomCall::TestSound(call) => {
                self.with_timetable(|timetable, cx| timetable.handle_test_sound(call, cx))
            }
        }
    }

    /// Removes unused temporary stations, and returns the rooms of those that have ended. Call it once a second.
    pub(super) fn watch_temporary_stations(&mut self) {
        let now = self.now();
        if self.config.site.is_host && self.participant.hears_listeners(&[], now) {
            self.temporary_stations.handle_use(&self.site, now);
        }
        self.temporary_stations.handle_tick(
            &mut self.site,
            self.participant.member.engine.node(),
            &self.transport.directory,
            |station| self.timetable.names_station(station),
            now,
        );
    }

    fn change_volume(&mut self, Call { request, reply }: Call<ChangeVolume>) {
        let now = self.now();
        let node = self.participant.member.engine.node();
        match room::volume_edit(request.rooms, request.change, node, &self.site) {
            Ok(edit) => self.site_service.handle_edit(
                EditSite::new(request.number, edit),
                reply,
                &mut self.site,
                now,
            ),
            Err(error) => reply.refuse(error),
        }
    }

    fn move_temporarily(&mut self, Call { request, reply }: Call<MoveTemporarily>) {
        let MoveTemporarily { number, wanted } = request;
        let now = self.now();
        match self.timetable.way_back(&wanted.room, &self.site, now) {
            Ok(way_back) => {
                let edit = Edit::Move(Move { way_back, ..wanted });
                self.site_service.handle_edit(
                    EditSite::new(number, edit),
                    reply,
                    &mut self.site,
                    now,
                );
            }
            Err(error) => reply.refuse(error),
        }
    }
}
