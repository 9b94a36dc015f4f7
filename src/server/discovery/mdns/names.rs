//! All mDNS names of a node: its own, and its site's aliases, which come and go.

use std::net::{IpAddr, SocketAddr};

use super::alias::Alias;
use super::responder::{Output, Responder};
use lanradio_core::station::random::Random;
use lanradio_wire::mdns::{Message, Service};
use lanradio_wire::time::Instant;

/// What a node advertises.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Advertised {
    /// The name of its services, which people see in their lists.
    pub instance: String,
    /// Its services.
    pub services: Vec<Service>,
    /// The host names that it answers unless another computer does.
    pub aliases: Vec<String>,
    /// Residents are preferred for the aliases.
    pub is_resident: bool,
}

/// The state machines of all names at one address.
pub(super) struct Names {
    address: IpAddr,
    own: Responder,
    aliases: Vec<Alias>,
    /// The goodbyes of aliases that are no longer offered.
    withdrawals: Vec<Vec<u8>>,
    random: Random,
}

impl Names {
    pub(super) fn new(address: IpAddr, seed: u64) -> Names {
        let mut random = Random::new(seed);
        Names {
            address,
            own: Responder::new(address, random.bits()),
            aliases: Vec::new(),
            withdrawals: Vec::new(),
            random,
        }
    }

    pub(super) fn handle_offer(&mut self, offer: Advertised, now: Instant) {
        self.own.handle_offer(offer.instance, offer.services, now);
        let is_gone = |alias: &mut Alias| offer.aliases.iter().all(|name| name != alias.name());
        let gone = self.aliases.extract_if(.., is_gone);
        self.withdrawals
            .extend(gone.filter_map(|alias| alias.goodbye()));
        for name in offer.aliases {
            if self.aliases.iter().all(|alias| alias.name() != name) {
                let random = &mut self.random;
                let alias = Alias::new(name, self.address, offer.is_resident, random, now);
                self.aliases.push(alias);
            }
        }
    }

    pub(super) fn handle_datagram(&mut self, datagram: &[u8], from: SocketAddr, now: Instant) {
        self.own.handle_datagram(datagram, from, now);
        if let Some(message) = Message::parse(datagram) {
            for alias in &mut self.aliases {
                alias.handle_message(&message, from, now);
            }
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        self.own.handle_timeout(now);
        for alias in &mut self.aliases {
            alias.handle_timeout(now);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let aliases = self.aliases.iter().filter_map(Alias::poll_timeout);
        aliases.chain(self.own.poll_timeout()).min()
    }

    pub(super) fn poll_output(&mut self) -> Option<Output> {
        let withdrawal = self.withdrawals.pop().map(Output::Multicast);
        withdrawal
            .or_else(|| self.own.poll_output())
            .or_else(|| self.aliases.iter_mut().find_map(Alias::poll_output))
    }

    /// The packets that withdraw everything, for when the node stops.
    pub(super) fn goodbye(&self) -> Vec<Vec<u8>> {
        let aliases = self.aliases.iter().filter_map(Alias::goodbye);
        aliases.chain(self.own.goodbye()).collect()
    }
}

#[cfg(test)]
mod tests {
    use lanradio_wire::mdns::Records;

    use super::*;

    #[test]
    fn an_alias_is_withdrawn_when_it_is_no_longer_offered_and_the_other_stays() {
        let address = [10, 0, 0, 1].into();
        let mut names = Names::new(address, 0);
        let mut now = Instant::default();
        let mut offer = |aliases: &[&str]| {
            let advertised = Advertised {
                instance: "bar".into(),
                services: Vec::new(),
                aliases: aliases.iter().map(ToString::to_string).collect(),
                is_resident: true,
            };
            names.handle_offer(advertised, now);
            while let Some(at) = names.poll_timeout() {
                now = at;
                names.handle_timeout(now);
            }
            let sent = std::iter::from_fn(|| names.poll_output()).map(|output| match output {
                Output::Multicast(packet) | Output::Unicast(_, packet) => packet,
            });
            (Vec::from_iter(sent), names.goodbye())
        };
        let [old, new] =
            ["old.local", "new.local"].map(|name| Records::of_alias(name, address, 5).withdrawal());
        let (_, goodbye) = offer(&["old.local", "new.local"]);
        assert_eq!(goodbye, [old.clone(), new.clone()]);
        assert_eq!(offer(&["new.local"]), (vec![old], vec![new]));
    }
}
