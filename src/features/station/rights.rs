//! What a client may do, by its password, its network and the site's settings for guests.

use super::member::Member;
use crate::api::access::{Caller, ClientNetwork, Role, Scope};
use crate::api::calls::AnyCall;
use crate::api::error::RequestError;
use crate::api::role::Me;
use crate::features::library::service::SiteLibrary;
use crate::features::site::access;
use crate::network::transport::{Platform, Transport};
use lanradio_core::site::Site;

/// Everything that decides a client's rights.
pub(crate) struct Rights<'a, P> {
    pub(crate) transport: &'a Transport<P>,
    pub(crate) member: &'a Member,
    pub(crate) site: &'a Site,
    pub(crate) library: &'a SiteLibrary,
}

impl<P: Platform> Rights<'_, P> {
    /// Checks that the client may make this request, and turns a guest's choice into a wish.
    pub(crate) fn authorise(
        &self,
        caller: &mut Caller,
        call: &mut AnyCall,
    ) -> Result<(), RequestError> {
        let has_passphrase = self.transport.has_passphrase();
        caller.has_key |=
            !has_passphrase && call.scope() == Scope::Site && access::runs_node(*caller, self.site);
        let network = || self.network_of(*caller);
        self.member
            .authorise(*caller, call.permission(), network, self.transport.now())?;
        if has_passphrase && !caller.has_key {
            access::refuse_addresses(call)?;
        }
        if !has_passphrase {
            let own = self.transport.system.local_addr().ip();
            access::refuse_lockout(call, [own, caller.device()])?;
        }
        access::restrict_guest(
            call,
            caller.device(),
            || self.role(*caller),
            self.library,
            self.site,
        )
    }

    /// The role of an authorised request's client.
    pub(crate) fn role(&self, caller: Caller) -> Role {
        let network = || self.network_of(caller);
        self.member.role(caller, network, self.transport.now())
    }

    /// What the client may do, and where it is.
    pub(crate) fn describe(&self, caller: Caller) -> Me {
        let (role, network) = (self.role(caller), self.network_of(caller));
        let guests = self.site.guests();
        Me {
            role,
            may_read: role != Role::Viewer
                || network != ClientNetwork::Other
                || access::runs_node(caller, self.site),
            may_upload: role == Role::Staff || role == Role::Guest && guests.may_upload,
            wish_limit: guests.wish_limit,
            wish_tag: (role == Role::Guest)
                .then(|| format!("{:08x}", access::tag_of(caller.device()))),
            address: caller.addr.ip(),
            network,
        }
    }

    /// The network from which a request came. That of a forwarded request is the proxy's, unless its client's has fewer rights.
    fn network_of(&self, caller: Caller) -> ClientNetwork {
        let from = caller.addr.ip();
        let guest_networks = self.site.guest_networks();
        let is_listed = |address| {
            guest_networks
                .iter()
                .any(|network| network.contains(address))
        };
        let is_local = self.transport.system.local_networks().contains(caller.addr);
        if is_listed(from) || is_local && is_listed(caller.device()) {
            ClientNetwork::Guest
        } else if is_local {
            ClientNetwork::Local
        } else {
            ClientNetwork::Other
        }
    }
}
