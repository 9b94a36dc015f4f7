//! Who may make which request.
//!
//! A member is a computer of the station, or a client that has authenticated. Any other client is known only by its address.

use super::Member;
use crate::api::access::{Caller, Permission, Role};
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use lanradio_wire::time::Instant;

impl Member {
    /// Sets the permissions of clients that are not members.
    pub(crate) fn set_control(&mut self, control: Control) {
        self.control = control;
    }

    /// The client's role. `is_neighbour` returns whether it is on one of this computer's networks.
    pub(crate) fn role(
        &self,
        caller: Caller,
        is_neighbour: impl FnOnce() -> bool,
        now: Instant,
    ) -> Role {
        match self.control {
            _ if self.is_member(caller) => Role::Staff,
            _ if !self.may_stop(caller, now) && !is_neighbour() => Role::Viewer,
            Control::Guests => Role::Guest,
            // The servers refuse such a client, but guests may have been turned off while its request was arriving.
            Control::Key if self.network.has_passphrase => Role::Viewer,
            Control::Key | Control::Everyone => Role::Staff,
        }
    }

    /// Checks that the client has this permission.
    pub(crate) fn authorise(
        &self,
        caller: Caller,
        permission: Permission,
        is_neighbour: impl FnOnce() -> bool,
        now: Instant,
    ) -> Result<(), RequestError> {
        let why = match permission {
            Permission::Read => None,
            _ if self.is_member(caller) => None,
            Permission::Control | Permission::Stop if self.is_guest(caller) => {
                Some("guests can only add songs; ask the staff, or use the password if the site has one")
            }
            Permission::AddSongs | Permission::Control => (self.role(caller, is_neighbour, now) == Role::Viewer)
                .then_some("only computers on the station's network can make changes; run lanradio on one of them"),
            Permission::Stop => (!self.may_stop(caller, now)).then_some(
                "only the station's computers and lanradio stop can end the music; run lanradio stop on the station's network",
            ),
            Permission::Propose => (!self.is_in_station(caller))
                .then_some("only the station's computers can add music; run lanradio on one of them"),
        };
        why.map_or(Ok(()), |why| Err(RequestError::Forbidden(why)))
    }

    /// Whether the client may at most add songs, wherever it is.
    fn is_guest(&self, caller: Caller) -> bool {
        self.control == Control::Guests && !self.is_member(caller)
    }

    fn is_member(&self, caller: Caller) -> bool {
        caller.has_key || !self.network.has_passphrase && self.is_in_station(caller)
    }

    fn is_in_station(&self, caller: Caller) -> bool {
        self.engine
            .may_add(caller.addr.ip(), self.network.addr.ip())
    }

    fn may_stop(&self, caller: Caller, now: Instant) -> bool {
        self.engine
            .may_stop(caller.addr.ip(), self.network.addr.ip(), now)
    }
}
