//! Who may make which request.
//!
//! A member is a computer of the station, or a client that has authenticated. Any other client is known only by its network.
//! A request that a proxy has forwarded counts as that of a phone on the proxy's network.

use super::Member;
use crate::api::access::{Caller, ClientNetwork, Permission, Role};
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use lanradio_wire::time::Instant;

impl Member {
    /// Sets the permissions of clients that are not members.
    pub(crate) fn set_control(&mut self, control: Control) {
        self.control = control;
    }

    /// The client's role. `network` returns where its request came from.
    pub(crate) fn role(
        &self,
        caller: Caller,
        network: impl FnOnce() -> ClientNetwork,
        now: Instant,
    ) -> Role {
        if caller.was_staff || self.is_member(caller) {
            return Role::Staff;
        }
        match (network(), self.control) {
            (ClientNetwork::Other, _) if !self.may_stop(caller, now) => Role::Viewer,
            (_, Control::Guests) => Role::Guest,
            (ClientNetwork::Guest, _) => Role::Viewer,
            // The servers refuse such a client, but guests may have been turned off while its request was arriving.
            (_, Control::Key) if self.network.has_passphrase => Role::Viewer,
            (_, Control::Key | Control::Everyone) => Role::Staff,
        }
    }

    /// Checks that the client has this permission.
    pub(crate) fn authorise(
        &self,
        caller: Caller,
        permission: Permission,
        network: impl Fn() -> ClientNetwork,
        now: Instant,
    ) -> Result<(), RequestError> {
        let role = || self.role(caller, &network, now);
        let why = match permission {
            Permission::Read => None,
            Permission::Control if caller.was_staff => None,
            _ if self.is_member(caller) => None,
            Permission::Propose => (!self.is_in_station(caller))
                .then_some("only the station's computers can add music; run lanradio on one of them"),
            _ if role() == Role::Viewer => return Err(refusal_of_viewer(network())),
            Permission::AddSongs => None,
            Permission::Control | Permission::Stop if self.control == Control::Guests => {
                Some("guests can only add songs; ask the staff, or use the password if the site has one")
            }
            Permission::Control => None,
            Permission::Stop => (!self.may_stop(caller, now)).then_some(
                "only the station's computers and lanradio stop can end the music; run lanradio stop on the station's network",
            ),
        };
        why.map_or(Ok(()), |why| Err(RequestError::Forbidden(why)))
    }

    fn is_member(&self, caller: Caller) -> bool {
        caller.has_key || !self.network.has_passphrase && self.is_in_station(caller)
    }

    fn is_in_station(&self, caller: Caller) -> bool {
        let own = self.network.addr.ip();
        let computer = caller.computer();
        computer.is_some_and(|from| self.engine.may_add(from, own))
    }

    fn may_stop(&self, caller: Caller, now: Instant) -> bool {
        let own = self.network.addr.ip();
        let computer = caller.computer();
        computer.is_some_and(|from| self.engine.may_stop(from, own, now))
    }
}

/// Why a viewer on this network cannot change anything.
fn refusal_of_viewer(network: ClientNetwork) -> RequestError {
    match network {
        ClientNetwork::Local | ClientNetwork::Guest => RequestError::Forbidden(
            "guests are turned off, so you can only look; ask the staff, or use the password if the site has one",
        ),
        ClientNetwork::Other => RequestError::NotLocal,
    }
}
