//! Upkeep of multicast group membership: rejoining when needed, and periodic reports.
//!
//! A switch with IGMP snooping forwards a group only to ports that have reported membership, and forgets a report after a few minutes. If a
//! router sends queries (the *querier*), the kernel answers them. Without a querier, nothing refreshes the switch, and there is no system
//! call to send a report.
//!
//! However, leaving a group and rejoining it at once makes Linux send a report without a leave message, because IGMPv3 and MLDv2 report the
//! resulting state a moment later, in one record ("change to exclude nothing"). Older protocol versions do announce the leave, and some
//! switches then cut off the whole port at once. Those versions are used only where a querier of that version is active, and there no
//! refresh is needed. Memberships of other sockets are unaffected. If another program on this computer is a member, the kernel sees no
//! change and sends no report.
//!
//! That moment lasts two ticks of the kernel. If this thread stalls for longer between the two calls, the leave is announced and the join
//! follows it. Packets that a switch drops meanwhile are repaired like any others.

use std::net::{IpAddr, SocketAddr};

use super::super::interface::Choice;
use super::super::system::sockets::announces_leaving;
use super::setup::{self, scoped};
use super::{
    CONTROL, DIRECTORY, MEDIA, Port, RTCP, SocketConfig, SocketError, StationSockets, UNICAST,
    targets,
};

/// The order in which the receivers leave their groups. They rejoin in reverse order, so that media is interrupted for the shortest time.
const LEAVE_ORDER: [usize; 4] = [DIRECTORY, RTCP, CONTROL, MEDIA];

impl StationSockets {
    /// Rejoins the groups on the interface of `choice`, and sends from its source address. The unicast socket, and with it this node's
    /// address, is kept if possible.
    pub fn rejoin(&mut self, choice: &Choice) -> Result<(), SocketError> {
        let group = self.config.group.ip();
        self.half_joined = true;
        for (port, group) in self.receivers() {
            setup::leave(&port.socket, group, &self.config.interface);
        }
        if group.is_ipv6() && choice.interface.index != self.config.interface.index {
            // Linux ties a socket that is bound to a link-scoped IPv6 address to that interface.
            self.ports[..UNICAST].fill_with(|| None);
        }
        self.config.source = choice.source;
        self.config.interface = choice.interface.clone();
        self.targets = targets(&self.config);
        // Receiving is useful even if we cannot send yet, as in the first second of a new IPv6 address.
        let unicast = self.renew_unicast();
        self.open_search_ports();
        self.open_receivers().and(unicast)?;
        self.half_joined = false;
        Ok(())
    }

    /// Moves to another group of the same IP version, and keeps this node's address. After a failure, [`StationSockets::needs_rejoin`]
    /// returns true.
    pub fn move_to(&mut self, group: SocketAddr) {
        self.ports[..DIRECTORY].fill_with(|| None);
        self.config.group = group;
        self.targets = targets(&self.config);
        // The directory socket is still a member of its group, so joining again would fail.
        let directory = self.ports[DIRECTORY].take();
        self.half_joined |= self.open_receivers().is_err();
        self.ports[DIRECTORY] = directory;
    }

    /// The open receivers and their groups, in the order of [`LEAVE_ORDER`].
    fn receivers(&self) -> impl DoubleEndedIterator<Item = (&Port, IpAddr)> {
        let with_group = |index: usize| {
            Some((
                self.ports[index].as_ref()?,
                self.config.group_of(index).ip(),
            ))
        };
        LEAVE_ORDER.into_iter().filter_map(with_group)
    }

    fn renew_unicast(&mut self) -> Result<(), SocketError> {
        let SocketConfig {
            source,
            interface,
            ttl,
            ..
        } = &self.config;
        let stays = scoped(SocketAddr::new(*source, self.local.port()), interface) == self.local;
        if let Some(port) = self.ports[UNICAST]
            .as_ref()
            .filter(|port| stays && !port.has_failed())
            && setup::send_on(&port.socket, *source, interface, *ttl).is_ok()
        {
            return Ok(());
        }
        let port = Port::new(setup::unicast(&self.config, self.local.port())?)?;
        self.local = port.address;
        self.ports[UNICAST] = Some(port);
        Ok(())
    }

    /// Refreshes this node's membership in the switches, unless leaving would be announced to a querier. Nothing is received for a few
    /// microseconds, so call it between two packets.
    pub fn renew(&mut self) {
        let group = self.config.group.ip();
        let interface = &self.config.interface;
        if announces_leaving(group, interface) {
            return;
        }
        for (port, group) in self.receivers() {
            setup::leave(&port.socket, group, interface);
        }
        let joined = self
            .receivers()
            .rev()
            .map(|(port, group)| setup::join(&port.socket, group, interface));
        let refused = joined.filter(Result::is_err).count();
        self.half_joined |= refused > 0;
    }
}
