//! The wiring for the requests about one room, and for the end of temporary stations. Each of them needs several services.

use super::Services;
use crate::api::request::{Call, Reply};
use crate::features::site::ended_stations::MainStation;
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

    pub(super) fn end_unused_stations(&mut self) {
        let now = self.now();
        if self.config.site.is_host && self.participant.hears_listeners(now) {
            self.unused_stations.handle_use(&self.site, now);
        }
        let has_rule = |station: &str| self.timetable.names_station(station);
        self.unused_stations
            .handle_tick(&mut self.site, has_rule, now);
    }

    pub(super) fn return_silent_rooms(&mut self) {
        let now = self.now();
        let node = self.participant.member.engine.node();
        let is_on_main = self.site.presence().station.as_deref() == Some("");
        let main = MainStation {
            directory: &self.transport.directory,
            leader: (is_on_main && node.term().is_some()).then_some(node),
        };
        let has_rule = |station: &str| self.timetable.names_station(station);
        self.ended_stations
            .handle_tick(&mut self.site, &main, has_rule, now);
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
