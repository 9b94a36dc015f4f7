//! The computers that speak another protocol.
//!
//! Only the header of their datagrams is read. A header is short, and random bytes can look like one, so a sender counts only after
//! several datagrams in a row, or after one that names this site.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use lanradio_core::engine::Datagram;
use lanradio_core::site::Symptom;
use lanradio_wire::protocol::{Family, Header, PROTOCOL};
use lanradio_wire::site::{Cause, SiteId};
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, seal};

/// The most senders that are remembered, which bounds the effect of forged addresses.
const MAX_SENDERS: usize = 64;
/// A sender counts after this many datagrams in a row. Random bytes get that far once in ten billion datagrams.
const CONVINCING: u8 = 3;
/// A sender is forgotten after this silence. Even in a site of a hundred nodes, each sends a beacon every 33 s.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(40);

/// How another computer's protocol relates to this one's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Age {
    Older,
    Newer,
}

/// A computer with another protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OtherComputer {
    pub(crate) at: IpAddr,
    pub(crate) age: Age,
    /// It would be part of this site: it has the same passphrase, or none, and the same group. Otherwise it may be a neighbour's.
    pub(crate) is_member: bool,
}

/// The senders of datagrams with another protocol.
#[derive(Debug)]
pub(crate) struct OtherProtocols {
    site: SiteId,
    /// Keyed by address and membership, so that an outsider's datagrams cannot change what is known of a member.
    senders: BTreeMap<(SocketAddr, bool), Sender>,
    /// The computers that the user has been warned of, for as long as they are heard.
    warned: BTreeSet<OtherComputer>,
}

#[derive(Debug)]
struct Sender {
    protocol: u8,
    /// How many datagrams in a row had that protocol, up to [`CONVINCING`].
    streak: u8,
    heard_at: Instant,
}

impl Age {
    /// Describes the problem of a site's computer at `address`.
    pub(crate) fn trouble(self, address: &str) -> String {
        let release = self.release();
        format!(
            "{address} runs {release} than the other rooms, so it cannot play with them and misses the alarm"
        )
    }

    /// Describes the remedy.
    pub(crate) fn remedy(self, address: &str) -> String {
        match self {
            Age::Older => format!("upgrade lanradio on {address}, and restart it there"),
            Age::Newer => format!("upgrade the other computers to the release on {address}"),
        }
    }

    fn release(self) -> &'static str {
        match self {
            Age::Older => "an older lanradio",
            Age::Newer => "a newer lanradio",
        }
    }
}

impl OtherComputer {
    /// Describes the problem to the user of this computer.
    pub(crate) fn trouble(self) -> String {
        let (at, release) = (self.at, self.age.release());
        let alarm = if self.is_member {
            ", and an alarm does not pass between them"
        } else {
            ""
        };
        format!("{at} runs {release} than this computer, so the two cannot play together{alarm}")
    }

    /// Describes the remedy.
    pub(crate) fn remedy(self) -> String {
        let older = match self.age {
            Age::Older => self.at.to_string(),
            Age::Newer => "this computer".into(),
        };
        if self.is_member {
            format!("upgrade lanradio on {older}")
        } else {
            format!("if they belong together, upgrade lanradio on {older}")
        }
    }

    /// Describes the problem and its remedy in one sentence.
    pub(crate) fn sentence(self) -> String {
        format!("{}; {}", self.trouble(), self.remedy())
    }
}

impl OtherProtocols {
    pub(super) fn new(site: SiteId) -> OtherProtocols {
        OtherProtocols {
            site,
            senders: BTreeMap::new(),
            warned: BTreeSet::new(),
        }
    }

    /// The computers that are being heard, each once, the members first.
    pub(crate) fn computers(&self) -> Vec<OtherComputer> {
        let senders = self.senders.iter();
        let certain = senders.filter(|(_, sender)| sender.streak == CONVINCING);
        let mut computers = Vec::from_iter(certain.map(|(&(from, is_member), sender)| {
            let age = if sender.protocol < PROTOCOL {
                Age::Older
            } else {
                Age::Newer
            };
            OtherComputer {
                at: from.ip(),
                age,
                is_member,
            }
        }));
        computers.sort_by_key(|computer| !computer.is_member);
        let mut seen = BTreeSet::new();
        computers.retain(|computer| seen.insert(computer.at));
        computers
    }

    /// The symptoms for the site's list of problems. Only members raise one.
    pub(crate) fn symptoms(&self) -> impl Iterator<Item = Symptom> {
        let computers = self.computers().into_iter();
        computers.filter(|one| one.is_member).map(|one| {
            let cause = match one.age {
                Age::Older => Cause::OlderProtocol,
                Age::Newer => Cause::NewerProtocol,
            };
            Symptom::about(cause, &one.at.to_string())
        })
    }

    /// A warning for each computer that has appeared since the last call.
    pub(crate) fn take_warnings(&mut self) -> Vec<String> {
        let mut computers = self.computers();
        let senders = &self.senders;
        self.warned
            .retain(|warned| senders.keys().any(|(from, _)| from.ip() == warned.at));
        computers.retain(|computer| {
            let member = OtherComputer {
                is_member: true,
                ..*computer
            };
            !self.warned.contains(&member) && self.warned.insert(*computer)
        });
        computers.into_iter().map(OtherComputer::sentence).collect()
    }

    /// Inspects a datagram, and returns whether it is of another protocol. `is_admitted` is false if the gate has refused it.
    pub(super) fn handle_datagram(&mut self, datagram: &Datagram<'_>, is_admitted: bool) -> bool {
        if matches!(datagram.channel, Channel::Media | Channel::Rtcp) {
            return false;
        }
        // The gate removes the seals that it has checked.
        let sealed = seal::unchecked(datagram.bytes);
        let is_trusted = is_admitted && sealed.is_none();
        let from = datagram.from;
        match Header::parse(sealed.unwrap_or(datagram.bytes)) {
            Some(header) if header.protocol != PROTOCOL => {
                let names_site = self.site.is_named_by(&header);
                let is_on_group =
                    header.family == Family::Control && datagram.channel != Channel::Directory;
                let is_member = is_trusted && (names_site || is_on_group);
                let weight = if names_site { CONVINCING } else { 1 };
                self.count((from, is_member), header.protocol, weight, datagram.arrived);
                true
            }
            header => {
                // A computer that has been upgraded usually gets the same port again.
                let is_upgraded = header.is_some() && is_trusted;
                for key in [(from, true), (from, false)] {
                    let sender = self.senders.get(&key);
                    if sender.is_some_and(|sender| is_upgraded || sender.streak < CONVINCING) {
                        self.senders.remove(&key);
                    }
                }
                false
            }
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        self.senders
            .retain(|_, sender| now.since(sender.heard_at) < FORGOTTEN_AFTER);
    }

    fn count(&mut self, key: (SocketAddr, bool), protocol: u8, weight: u8, now: Instant) {
        let known = self.senders.get(&key);
        let streak = known
            .filter(|sender| sender.protocol == protocol)
            .map_or(0, |sender| sender.streak);
        let sender = Sender {
            protocol,
            streak: (streak + weight).min(CONVINCING),
            heard_at: now,
        };
        self.senders.insert(key, sender);
        if self.senders.len() > MAX_SENDERS {
            let senders = self.senders.iter();
            let weakest = senders.min_by_key(|((_, is_member), sender)| {
                (*is_member, sender.streak, sender.heard_at)
            });
            if let Some((&key, _)) = weakest {
                self.senders.remove(&key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use lanradio_core::station::random::Random;
    use lanradio_wire::NodeId;
    use lanradio_wire::site::{Body, Packet};

    use super::*;

    fn site(port: u16) -> SiteId {
        SiteId::of(([239, 255, 77, 77], port).into())
    }

    fn table() -> OtherProtocols {
        OtherProtocols::new(site(5_004))
    }

    fn datagram(channel: Channel, host: u8, bytes: &[u8]) -> Datagram<'_> {
        Datagram {
            channel,
            from: ([10, 0, 0, host], 5_008).into(),
            arrived: Instant::default(),
            bytes,
        }
    }

    fn hear_control(table: &mut OtherProtocols, host: u8, protocol: u8, is_admitted: bool) {
        for _ in 0..CONVINCING {
            let bytes = [b'L', b'R', b'C', protocol];
            table.handle_datagram(&datagram(Channel::Control, host, &bytes), is_admitted);
        }
    }

    fn memberships(table: &OtherProtocols) -> Vec<bool> {
        Vec::from_iter(table.computers().iter().map(|one| one.is_member))
    }

    #[test]
    fn every_other_number_is_older_or_newer() {
        for protocol in (0..=u8::MAX).filter(|protocol| *protocol != PROTOCOL) {
            let mut table = table();
            hear_control(&mut table, 3, protocol, true);
            let cause = match protocol {
                ..PROTOCOL => Cause::OlderProtocol,
                _ => Cause::NewerProtocol,
            };
            let expected = [Symptom::about(cause, "10.0.0.3")];
            assert_eq!(Vec::from_iter(table.symptoms()), expected);
        }
    }

    #[test]
    fn random_bytes_name_no_computer() {
        let mut table = table();
        let mut random = Random::new(1);
        let mut lookalikes = 0;
        for _ in 0..200_000 {
            let bytes = random.bits().to_le_bytes();
            let datagram = datagram(Channel::Control, 3, &bytes);
            lookalikes += usize::from(table.handle_datagram(&datagram, true));
            assert_eq!(table.computers(), []);
        }
        assert!(lookalikes > 50, "{lookalikes}");
    }

    #[test]
    fn one_datagram_of_this_site_is_enough_and_another_site_raises_no_problem() {
        for (port, datagrams, is_member) in [(5_004, 1, true), (6_004, CONVINCING, false)] {
            let packet = Packet {
                site: site(port),
                from: NodeId(1),
                body: Body::Goodbye,
            };
            let mut bytes = packet.to_bytes();
            bytes[3] = PROTOCOL + 1;
            let mut table = table();
            for _ in 0..datagrams {
                table.handle_datagram(&datagram(Channel::Directory, 3, &bytes), true);
            }
            assert_eq!(memberships(&table), [is_member]);
            assert_eq!(table.symptoms().count(), usize::from(is_member));
        }
    }

    #[test]
    fn outsiders_neither_raise_a_problem_nor_end_or_displace_one() {
        let mut table = table();
        hear_control(&mut table, 3, 1, true);
        for host in 0..=u8::MAX {
            hear_control(&mut table, host, 9, false);
            hear_control(&mut table, 3, PROTOCOL, false);
        }
        assert_eq!(table.senders.len(), MAX_SENDERS);
        let expected = [Symptom::about(Cause::OlderProtocol, "10.0.0.3")];
        assert_eq!(Vec::from_iter(table.symptoms()), expected);
    }

    #[test]
    fn computer_is_warned_of_once_and_forgotten_when_it_is_upgraded_or_silent() {
        let mut table = table();
        for host in [3, 4] {
            hear_control(&mut table, host, 1, true);
            hear_control(&mut table, host, 1, false);
        }
        assert_eq!(table.take_warnings().len(), 2);
        hear_control(&mut table, 3, PROTOCOL, true);
        assert_eq!(memberships(&table), [true]);
        assert_eq!(table.take_warnings(), [""; 0]);
        table.handle_timeout(Instant::default() + FORGOTTEN_AFTER);
        assert_eq!(table.take_warnings(), [""; 0]);
        assert!(table.senders.is_empty() && table.warned.is_empty());
    }
}
