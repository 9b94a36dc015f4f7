//! Dispatch: each request is authorised once, and then passed to the service that lists it.

use super::{Output, Services};
use crate::api::access::{Caller, Role};
use crate::api::calls::{AnyCall, Envelope, ServiceCall};
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use crate::features::announce::request::ClipCall;
use crate::features::library::request::PickCall;
use crate::features::site::access::tag_of;
use crate::features::site::at_station::ForwardCall;
use crate::features::site::request::{SiteCall, SpeakerCall};
use crate::features::station::music_source::wishes;
use crate::features::station::request::StationCall;
use crate::features::station::rights::Rights;
use crate::features::timetable::request::TimetableCall;
use crate::network::transport::Platform;

impl<P: Platform> Services<P> {
    /// Handles a client's request.
    pub(crate) fn handle_call(&mut self, envelope: Envelope) {
        self.dispatch(envelope);
        self.flush_services();
    }

    /// Handles a request of this process itself. The participant may have had its turn already, so another one follows.
    pub(crate) fn handle_own_call(&mut self, call: AnyCall) {
        let caller = Caller {
            addr: self.transport.system.local_addr(),
            has_key: true,
            was_staff: false,
            forwarded_for: None,
        };
        self.dispatch(Envelope { caller, call });
        self.needs_turn = true;
    }

    /// Applies the site's setting for guests.
    pub(super) fn apply_control(&mut self) {
        let control = self.site_service.control(&self.site);
        self.participant.member.set_control(control);
        self.outputs
            .push_back(Output::AdmitsGuests(control != Control::Key));
    }

    fn handle_pick_call(&mut self, call: PickCall) {
        if self.tuner.is_off() {
            return call.refuse(RequestError::RoomIsOff);
        }
        let now = self.now();
        self.temporary_stations.handle_use(&self.site, now);
        self.picks
            .handle_call(call, &mut self.participant, &self.site, now);
    }

    fn dispatch(
        &mut self,
        Envelope {
            mut caller,
            mut call,
        }: Envelope,
    ) {
        self.apply_control();
        if let Err(error) = self.rights().authorise(&mut caller, &mut call) {
            return call.refuse(error);
        }
        let unhandled = Some(call)
            .and_then(|call| self.offer(call, |this, call| this.handle_station_call(call, caller)))
            .and_then(|call| self.offer(call, |this, call| this.handle_site_call(call, caller)))
            .and_then(|call| self.offer(call, Self::handle_pick_call))
            .and_then(|call| self.offer(call, Self::handle_forward_call))
            .and_then(|call| self.offer(call, Self::handle_speaker_call))
            .and_then(|call| self.offer(call, Self::handle_room_call))
            .and_then(|call| self.offer(call, Self::handle_clip_call))
            .and_then(|call| self.offer(call, Self::handle_timetable_call));
        if let Some(call) = unhandled {
            call.refuse(RequestError::Internal("no service handles this request"));
        }
    }

    /// Passes the call to `handle` if it is one of that service, and returns it otherwise.
    fn offer<S: ServiceCall>(
        &mut self,
        call: AnyCall,
        handle: impl FnOnce(&mut Self, S),
    ) -> Option<AnyCall> {
        call.into_of().map(|call| handle(self, call)).err()
    }

    /// What clients may do at this moment.
    pub(super) fn rights(&self) -> Rights<'_, P> {
        Rights {
            transport: &self.transport,
            member: &self.participant.member,
            site: &self.site,
            library: self.library.handle(),
        }
    }

    fn handle_station_call(&mut self, call: StationCall, caller: Caller) {
        let now = self.now();
        match call {
            StationCall::MayUpload(_) | StationCall::AddUpload(_) => {
                return self.handle_upload_call(call, caller);
            }
            StationCall::GetOnAir(_) => self.participant.handle_streaming(now),
            _ => {}
        }
        self.participant.member.handle_request(call, now);
    }

    /// An upload is checked before and after its file arrives, because staff may stop the music or turn guests off meanwhile.
    fn handle_upload_call(&mut self, call: StationCall, caller: Caller) {
        let now = self.now();
        match self.rights().role(caller) {
            _ if self.tuner.is_off() => call.refuse(RequestError::RoomIsOff),
            Role::Staff => self.participant.member.handle_request(call, now),
            Role::Guest if self.site.guests().may_upload => {
                let guest = wishes::Uploader {
                    tag: tag_of(caller.device()),
                    wish_limit: self.site.guests().wish_limit,
                    stop: wishes::recorded_stop(&self.site),
                };
                self.participant.handle_guest_upload(call, guest, now);
            }
            Role::Guest => call.refuse(RequestError::Forbidden(
                "guests cannot upload songs here; wish for a song from the library",
            )),
            Role::Viewer => call.refuse(RequestError::Forbidden(
                "you are no longer allowed to upload here; ask the staff",
            )),
        }
    }

    fn handle_site_call(&mut self, call: SiteCall, caller: Caller) {
        let now = self.now();
        self.site_service
            .handle_call(call, caller, &mut self.site, now);
    }

    fn handle_forward_call(&mut self, call: ForwardCall) {
        self.with_forwarder(|forwarder, cx| forwarder.handle_call(call, cx));
    }

    fn handle_speaker_call(&mut self, SpeakerCall::GetDevices(call): SpeakerCall) {
        self.forwarder.handle_devices(call, &self.site);
    }

    fn handle_clip_call(&mut self, call: ClipCall) {
        self.with_announce(|announce, cx| announce.handle_call(call, cx));
    }

    fn handle_timetable_call(&mut self, call: TimetableCall) {
        self.with_timetable(|timetable, cx| timetable.handle_call(call, cx));
    }
}
