//! Multicast DNS (RFC 6762) records for this computer's services (RFC 6763).
//!
//! All records fit one packet, which answers every query about any of them. Nothing that other hosts announce is cached.

use std::net::IpAddr;

use simple_dns::rdata::{RData, SRV, TXT};
use simple_dns::{CLASS, Label, Name, Packet, PacketFlag, ResourceRecord};

use super::clip;

/// After so many seconds others forget a computer that has lost its power. The usual 75 minutes are for printers.
const TTL_S: u32 = 60;
/// The most that plain DNS resolvers may be told (RFC 6762 section 6.7).
const PLAIN_TTL_S: u32 = 10;
/// A label has 63 bytes, and one that is taken gets a number.
const MAX_INSTANCE_BYTES: usize = 57;

/// Something that this computer offers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    /// Its type, such as `_http._tcp.local`.
    pub kind: &'static str,
    /// Its TCP port.
    pub port: u16,
    /// Its TXT record: `key=value`, of 255 bytes at most.
    pub text: Vec<String>,
}

/// All that it offers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// What people see in their lists.
    pub instance: String,
    /// So often that name has turned out to be taken.
    pub conflicts: u8,
    /// Where.
    pub address: IpAddr,
    /// What.
    pub services: Vec<Service>,
}

/// What somebody else's packet calls for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reaction {
    /// The announcement: it is asked for, or another one claims its name and has to give way.
    Announce,
    /// This, to the sender alone.
    Answer(Vec<u8>),
    /// Another name.
    GiveWay,
}

/// The records of an [`Offer`].
#[derive(Clone, Debug, Default)]
pub struct Records(Vec<ResourceRecord<'static>>);

impl Records {
    /// Those of `offer`.
    pub fn of(offer: &Offer) -> Records {
        // Not the host's own name: Avahi or Bonjour may answer for that, and would take this for a conflict.
        let host = within(
            format!("lanradio-{}", offer.address).replace(['.', ':'], "-"),
            "local",
        );
        let instance = match (clip(&offer.instance, MAX_INSTANCE_BYTES), offer.conflicts) {
            (name, 0) => name.to_owned(),
            (name, conflicts) => format!("{name} ({})", u16::from(conflicts) + 1),
        };
        let mut records = vec![record(
            &host,
            match offer.address {
                IpAddr::V4(address) => RData::A(address.into()),
                IpAddr::V6(address) => RData::AAAA(address.into()),
            },
        )];
        for Service { kind, port, text } in &offer.services {
            let (name, kind) = (within(instance.clone(), kind), Name::new_unchecked(kind));
            let strings = text
                .iter()
                .filter_map(|string| string.clone().try_into().ok());
            records.extend([
                record(
                    &name,
                    RData::SRV(SRV {
                        priority: 0,
                        weight: 0,
                        port: *port,
                        target: host.clone(),
                    }),
                ),
                record(
                    &name,
                    RData::TXT(strings.fold(TXT::new(), TXT::with_char_string)),
                ),
                record(&kind, RData::PTR(name.into())),
                record(
                    &Name::new_unchecked("_services._dns-sd._udp.local"),
                    RData::PTR(kind.into()),
                ),
            ]);
        }
        Records(records)
    }

    /// The packet that has all of them.
    pub fn announcement(&self) -> Vec<u8> {
        response(Packet::new_reply(0), self.0.iter().cloned())
    }

    /// The packet that withdraws the services which `next` does not have; none if it has all.
    pub fn goodbye(&self, next: &Records) -> Option<Vec<u8>> {
        let is_instance = |name: &Name<'_>| {
            self.0
                .iter()
                .any(|one| one.name == *name && matches!(one.rdata, RData::SRV(_)))
        };
        let listed = self
            .0
            .iter()
            .filter(|one| matches!(&one.rdata, RData::PTR(to) if is_instance(to)));
        let gone: Vec<_> = listed
            .filter(|one| !next.0.contains(one))
            .map(|one| ResourceRecord {
                ttl: 0,
                ..one.clone()
            })
            .collect();
        (!gone.is_empty()).then(|| response(Packet::new_reply(0), gone))
    }

    /// Reads a packet. It `is_plain` DNS if it has not come from mDNS's own port, as when Android looks up an address.
    pub fn hear(&self, datagram: &[u8], is_plain: bool) -> Option<Reaction> {
        let packet = Packet::parse(datagram).ok()?;
        if packet.has_flags(PacketFlag::RESPONSE) {
            return packet
                .answers
                .iter()
                .find_map(|theirs| self.conflict(theirs));
        }
        let is_known = |ours| {
            packet
                .answers
                .iter()
                .any(|known| known == ours && known.ttl >= TTL_S / 2)
        };
        let is_asked = |ours: &ResourceRecord<'_>| {
            (packet.questions.iter())
                .any(|asked| asked.qname == ours.name && ours.match_qtype(asked.qtype))
        };
        let mut wanted = self
            .0
            .iter()
            .filter(|ours| is_asked(ours) && !is_known(*ours))
            .peekable();
        wanted.peek()?;
        if !is_plain {
            return Some(Reaction::Announce);
        }
        let mut reply = Packet::new_reply(packet.id());
        reply.questions.extend(packet.questions.first().cloned());
        let answers = wanted.map(|ours| ResourceRecord {
            ttl: PLAIN_TTL_S,
            cache_flush: false,
            ..ours.clone()
        });
        Some(Reaction::Answer(response(reply, answers)))
    }

    /// Two computers of one name, or two programs on one computer: both see the other's records, and the same one gives way.
    fn conflict(&self, theirs: &ResourceRecord<'_>) -> Option<Reaction> {
        let place = |one: &ResourceRecord<'_>| match &one.rdata {
            RData::SRV(at) => Some((at.target.to_string(), at.port)),
            _ => None,
        };
        let ours = self
            .0
            .iter()
            .filter(|ours| ours.name == theirs.name)
            .find_map(place)?;
        let theirs = place(theirs).filter(|theirs| *theirs != ours)?;
        Some(if ours < theirs {
            Reaction::Announce
        } else {
            Reaction::GiveWay
        })
    }
}

/// `label` may have dots and blanks of its own.
fn within(label: String, domain: &'static str) -> Name<'static> {
    let mut labels = vec![Label::new_unchecked(label.into_bytes())];
    labels.extend(
        domain
            .split('.')
            .map(|label| Label::new_unchecked(label.as_bytes())),
    );
    Name::new_with_labels(&labels)
}

/// Pointers are shared with other computers; all else is this one's, and replaces what caches have.
fn record(name: &Name<'static>, data: RData<'static>) -> ResourceRecord<'static> {
    let is_unique = !matches!(data, RData::PTR(_));
    ResourceRecord::new(name.clone(), CLASS::IN, TTL_S, data).with_cache_flush(is_unique)
}

fn response<'a>(
    mut packet: Packet<'a>,
    answers: impl IntoIterator<Item = ResourceRecord<'a>>,
) -> Vec<u8> {
    packet.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
    packet.answers.extend(answers);
    packet.build_bytes_vec_compressed().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use simple_dns::{Question, TYPE};

    use super::*;

    fn page(host: u8, conflicts: u8) -> Records {
        let services = vec![Service {
            kind: "_http._tcp.local",
            port: 7_777,
            text: Vec::new(),
        }];
        Records::of(&Offer {
            instance: "St. Märy's ".repeat(9),
            conflicts,
            address: [10, 0, 0, host].into(),
            services,
        })
    }

    fn query(name: &str, kind: TYPE, known: Records) -> Vec<u8> {
        let mut packet = Packet::new_query(77);
        packet.questions.push(Question::new(
            Name::new_unchecked(name),
            kind.into(),
            CLASS::IN.into(),
            false,
        ));
        packet.answers = known.0;
        packet.build_bytes_vec().unwrap()
    }

    #[test]
    fn what_is_asked_for_and_not_known_is_answered() {
        let hear = |name, known| page(1, 0).hear(&query(name, TYPE::PTR, known), false);
        assert_eq!(
            hear("_HTTP._tcp.local", page(2, 1)),
            Some(Reaction::Announce)
        );
        assert_eq!(hear("_http._tcp.local", page(1, 0)), None);
        assert_eq!(hear("_ipp._tcp.local", page(2, 1)), None);
        let plain = page(1, 0).hear(
            &query("lanradio-10-0-0-1.local", TYPE::A, Records::default()),
            true,
        );
        assert!(
            matches!(plain, Some(Reaction::Answer(bytes)) if bytes[1] == 77 && bytes.ends_with(&[10, 0, 0, 1]))
        );
    }

    #[test]
    fn of_two_with_one_name_one_gives_way() {
        let hear = |ours: Records, theirs: Records| ours.hear(&theirs.announcement(), false);
        assert_eq!(hear(page(1, 255), page(2, 255)), Some(Reaction::Announce));
        assert_eq!(hear(page(2, 0), page(1, 0)), Some(Reaction::GiveWay));
        assert_eq!(hear(page(2, 1), page(1, 0)), None);
        assert_eq!(hear(page(1, 0), page(1, 0)), None);
    }
}
