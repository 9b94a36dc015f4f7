//! The wiring for the requests about one room, and for the end of temporary stations. Each of them needs several services.

use super::Services;
use crate::api::error::RequestError;
use crate::api::request::{Call, Reply};
use crate::features::site::ended_stations::MainStation;
use crate::features::site::request::{ChangeVolume, Devices, EditSite, MoveTemporarily, RoomCall};
use crate::features::station::room;
use crate::network::transport::Platform;
use crate::reporting::notice::DeviceNews;
use lanradio_core::site::room_settings::DEVICE;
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

    /// Responds with the sound devices of this node's speaker.
    pub(super) fn list_devices(&mut self, reply: Reply<Devices>) {
        let Some((speaker, settings)) = self.speaker.as_mut().zip(self.room.current()) else {
            return reply.refuse(RequestError::Internal("this computer has no speaker"));
        };
        let chosen = settings.room.device().map(Into::into);
        let fixed = self.config.site.room.get(&DEVICE).is_some();
        let is_current = |news: &&DeviceNews| {
            speaker.state().is_silent && settings.room.device().is_none_or(|id| id == news.name)
        };
        let news = self.device_news.as_ref().filter(is_current);
        let failure = news.and_then(|news| news.reason.clone());
        speaker.list_devices(reply.map(move |devices| Devices {
            devices,
            chosen,
            fixed,
            failure,
        }));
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
