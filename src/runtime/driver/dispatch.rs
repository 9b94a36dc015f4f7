//! Dispatch: each request is authorised once, and then passed to the part of the node that it concerns.

use super::Driver;
use crate::api::access::Caller;
use crate::api::calls::ServiceCall;
use crate::api::calls::{AnyCall, Envelope};
use crate::api::error::RequestError;
use crate::api::request::Call;
use crate::station::request::StationCall;
use crate::station::request::{ChangeVolume, PlanVolumes, VolumePlan};
use lanradio_core::site::Edit;

impl Driver<'_> {
    /// Handles a client's request.
    pub(super) fn dispatch(&mut self, mut envelope: Envelope) {
        if let Err(error) = self.authorise(&mut envelope) {
            return envelope.call.refuse(error);
        }
        let caller = envelope.caller;
        let unhandled = self
            .offer(envelope.call, |driver, call| {
                driver.handle_station_request(call, caller)
            })
            .and_then(|call| self.offer(call, Driver::handle_pick_request))
            .and_then(|call| self.offer(call, Driver::handle_clip_request))
            .and_then(|call| self.offer(call, Driver::handle_forward_request))
            .and_then(|call| {
                self.offer(call, |driver, call| {
                    driver.handle_site_request(call, caller)
                })
            })
            .and_then(|call| self.offer(call, Driver::handle_timetable_request));
        if let Some(call) = unhandled {
            call.refuse(RequestError::Internal("no service handles this request"));
        }
    }

    /// Passes the call to `handle` if it is of that service, and returns it otherwise.
    fn offer<S: ServiceCall>(
        &mut self,
        call: AnyCall,
        handle: impl FnOnce(&mut Self, S),
    ) -> Option<AnyCall> {
        call.into_of().map(|call| handle(self, call)).err()
    }

    /// Handles a request of this process itself. The participant may have had its turn already, so this wakes the driver for another.
    pub(super) fn dispatch_own(&mut self, call: impl Into<AnyCall>) {
        let caller = Caller {
            addr: self.session.sockets.local_addr(),
            has_key: true,
        };
        self.dispatch(Envelope {
            caller,
            call: call.into(),
        });
        self.session.waiter.waker().wake();
    }

    fn handle_station_request(&mut self, call: StationCall, caller: Caller) {
        let now = self.now();
        // Volume commands reach only this node's station, and only while it is on air. The rest is done by editing the site.
        match (self.volume_edit(&call), call) {
            (Some(edit), StationCall::ChangeVolume(Call { request, reply })) => {
                self.edit_site(request.number, edit, reply);
            }
            (Some(edit), StationCall::PlanVolumes(Call { request, reply })) => {
                self.edit_site(request.number, edit, reply.map(VolumePlan::Done));
            }
            (_, call @ (StationCall::MayUpload(_) | StationCall::AddUpload(_)))
                if self.tuner.is_off() =>
            {
                call.refuse(RequestError::RoomIsOff);
            }
            (_, call) => {
                if let StationCall::GetOnAir(_) = call {
                    self.participant.handle_streaming(now);
                }
                self.participant.member.handle_request(call, caller, now);
            }
        }
    }

    /// The edit of the site that has to replace a volume command, if any.
    fn volume_edit(&self, call: &StationCall) -> Option<Edit> {
        let node = &self.participant.member.engine.node;
        match call {
            StationCall::ChangeVolume(call) => {
                let ChangeVolume { room, change, .. } = &call.request;
                let name = room.as_ref()?;
                let speakers = self.site.view().find_room(name).ok()?.members.len();
                (speakers > 1 || node.room_called(name).is_none())
                    .then(|| Edit::Volume(name.clone(), *change))
            }
            StationCall::PlanVolumes(call) if node.followed_term().is_none() => {
                let PlanVolumes { change, .. } = call.request;
                Some(Edit::Volumes(
                    Some(self.site.presence().station.clone()?),
                    change,
                ))
            }
            _ => None,
        }
    }
}
