//! Received mDNS packets, and what they mean for this computer's records.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use simple_dns::rdata::RData;
use simple_dns::{
    CLASS, Name, OPCODE, Packet, PacketFlag, ParsingOptions, QTYPE, Question, RCODE,
    ResourceRecord, TYPE,
};

use super::records::{Records, UniqueName, write_plain_response};

const HEADER_BYTES: usize = 12;
/// The fields before the data of a record that has the root name: name, type, class, TTL and length.
const ROOT_RECORD_BYTES: usize = 11;

/// A received packet.
#[derive(Debug)]
pub enum Message {
    /// A query, which may be a probe.
    Query(Query),
    /// A response, which may be an announcement or a goodbye.
    Response(Response),
}

/// A received query.
#[derive(Debug)]
pub struct Query {
    id: u16,
    questions: Vec<Question<'static>>,
    /// The answers that the sender has cached (RFC 6762 section 7.1).
    known: Vec<ResourceRecord<'static>>,
    /// The records that a probe proposes (section 8.2).
    proposed: Vec<ResourceRecord<'static>>,
}

/// What a query asks of this computer.
#[derive(Debug, PartialEq, Eq)]
pub struct Request {
    /// The names for which it wants a record type that they lack.
    pub denied: Vec<UniqueName>,
    /// True if it probes for one of our names.
    pub is_probe: bool,
    /// True if it wants a shared record, so that other computers answer too.
    pub is_shared: bool,
}

/// The records in all sections of a received response.
#[derive(Debug)]
pub struct Response(Vec<ResourceRecord<'static>>);

impl Message {
    /// Parses a datagram. Returns `None` if it is malformed, or has an opcode or error code (RFC 6762 sections 18.3 and 18.11).
    pub fn parse(datagram: &[u8]) -> Option<Message> {
        let packet = parse_packet(datagram)?;
        if packet.opcode() != OPCODE::StandardQuery || packet.rcode() != RCODE::NoError {
            return None;
        }
        if packet.has_flags(PacketFlag::RESPONSE) {
            let sections = [
                packet.answers,
                packet.name_servers,
                packet.additional_records,
            ];
            let records = owned(sections.into_iter().flatten());
            return Some(Message::Response(Response(records)));
        }
        let id = packet.id();
        let questions = packet.questions.into_iter().map(Question::into_owned);
        Some(Message::Query(Query {
            id,
            questions: questions.collect(),
            known: owned(packet.answers),
            proposed: owned(packet.name_servers),
        }))
    }
}

impl Query {
    /// What the query wants of `ours`, or `None` if there is nothing to answer.
    pub fn request(&self, ours: &Records) -> Option<Request> {
        let answers = self.answers(ours);
        let denials = answers.iter().filter(|record| kind(record) == TYPE::NSEC);
        let is_proposed =
            |name: &UniqueName| self.proposed.iter().any(|record| record.name == name.0);
        (!answers.is_empty()).then(|| Request {
            denied: denials
                .map(|record| UniqueName(record.name.clone()))
                .collect(),
            is_probe: ours.names().any(is_proposed),
            is_shared: answers.iter().any(|record| kind(record) == TYPE::PTR),
        })
    }

    /// The unicast response for a plain DNS resolver (RFC 6762 section 6.7), or `None` if there is nothing to answer.
    pub fn plain_response(&self, ours: &Records) -> Option<Vec<u8>> {
        let mut packet = Packet::new_reply(self.id);
        packet.answers = self.answers(ours);
        let name = &packet.answers.first()?.name;
        let question = self.questions.iter().find(|asked| asked.qname == *name);
        packet.questions.extend(question.cloned());
        ours.deny_other_address_type(&mut packet);
        Some(write_plain_response(packet))
    }

    /// True if the sender asks for a unicast response about a name in `ours` (RFC 6762 section 5.4).
    pub fn wants_unicast(&self, ours: &Records) -> bool {
        let mut questions = self.questions.iter();
        questions.any(|asked| asked.unicast_response && ours.has_name(&asked.qname))
    }

    /// True if the sender has cached a record of a name in `ours`, from whichever computer.
    pub fn has_cached(&self, ours: &Records) -> bool {
        self.known.iter().any(|record| ours.has_name(&record.name))
    }

    /// True if this is a simultaneous probe that wins the tie-break against `ours` (RFC 6762 section 8.2).
    ///
    /// The first contested name decides for all. Otherwise each of two nodes could win one service, and both would be renamed.
    pub fn wins_against(&self, ours: &Records) -> bool {
        let contested = ours.names().find_map(|name| {
            let theirs = tie_break_order(self.proposed.iter(), name);
            let ours = tie_break_order(ours.all(), name);
            (!theirs.is_empty() && theirs != ours).then(|| theirs > ours)
        });
        contested.unwrap_or(false)
    }

    /// The positive and negative answers that the sender does not know yet, each once.
    fn answers(&self, ours: &Records) -> Vec<ResourceRecord<'static>> {
        let mut answers = Vec::new();
        for asked in &self.questions {
            let named = ours.all().filter(|record| record.name == asked.qname);
            let named = named.filter(|record| record.match_qclass(asked.qclass));
            let (found, other): (Vec<_>, Vec<_>) = named
                .partition(|record| [QTYPE::ANY, QTYPE::TYPE(kind(record))].contains(&asked.qtype));
            let lacks_type = found.is_empty() && !other.is_empty();
            let denial = lacks_type.then(|| ours.denial(&asked.qname)).flatten();
            for answer in found.into_iter().cloned().chain(denial) {
                let is_known = self
                    .known
                    .iter()
                    .any(|record| *record == answer && !is_expiring(record, &answer));
                if !is_known && !answers.contains(&answer) {
                    answers.push(answer);
                }
            }
        }
        answers
    }
}

impl Response {
    /// The names in `ours` for which the sender has a different record of any type. A probe for them has failed (RFC 6762 section 8.1).
    pub fn taken(&self, ours: &Records) -> Vec<UniqueName> {
        let is_taken = |name: &&UniqueName| self.rivals(ours).any(|record| record.name == name.0);
        ours.names().filter(is_taken).cloned().collect()
    }

    /// The names in `ours` for which the sender has different data of the same type (RFC 6762 section 9).
    pub fn contradicted(&self, ours: &Records) -> Vec<UniqueName> {
        let is_contradicted = |name: &&UniqueName| {
            let has_type = |of| {
                ours.all()
                    .any(|record| record.name == name.0 && kind(record) == of)
            };
            self.rivals(ours)
                .any(|record| record.name == name.0 && has_type(kind(record)))
        };
        ours.names().filter(is_contradicted).cloned().collect()
    }

    /// True if the response would make caches drop one of `ours` early, as a goodbye does (RFC 6762 section 6.6).
    pub fn expires(&self, ours: &Records) -> bool {
        self.0.iter().any(|theirs| {
            ours.all()
                .any(|record| record == theirs && is_expiring(theirs, record))
        })
    }

    /// The first address that the response gives for a name in `ours`, with its TTL in seconds. A goodbye has the TTL 0.
    pub fn address_of(&self, ours: &Records) -> Option<(IpAddr, u32)> {
        let mut named = self.0.iter().filter(|record| ours.has_name(&record.name));
        named.find_map(|record| match &record.rdata {
            RData::A(data) => Some((Ipv4Addr::from(data.address).into(), record.ttl)),
            RData::AAAA(data) => Some((Ipv6Addr::from(data.address).into(), record.ttl)),
            _ => None,
        })
    }

    /// The response's records that are not also ours. Goodbyes and negative answers are left out, because they claim no name.
    fn rivals(&self, ours: &Records) -> impl Iterator<Item = &ResourceRecord<'static>> {
        let claims = self
            .0
            .iter()
            .filter(|record| record.ttl > 0 && kind(record) != TYPE::NSEC);
        claims.filter(|theirs| {
            theirs.class == CLASS::IN && !ours.all().any(|record| record == *theirs)
        })
    }
}

/// True if `copy` has less than half of the lifetime of our `original` left.
fn is_expiring(copy: &ResourceRecord<'_>, original: &ResourceRecord<'_>) -> bool {
    copy.ttl < original.ttl.div_ceil(2)
}

fn kind(record: &ResourceRecord<'_>) -> TYPE {
    record.rdata.type_code()
}

fn owned<'a>(
    records: impl IntoIterator<Item = ResourceRecord<'a>>,
) -> Vec<ResourceRecord<'static>> {
    let records = records.into_iter();
    records.map(ResourceRecord::into_owned).collect()
}

/// The records of `name` as sorted keys of class, type and uncompressed data (RFC 6762 section 8.2.1).
fn tie_break_order<'a>(
    records: impl Iterator<Item = &'a ResourceRecord<'static>>,
    name: &UniqueName,
) -> Vec<(u16, u16, Vec<u8>)> {
    let key = |record: &ResourceRecord<'static>| {
        // simple-dns writes only whole packets.
        let mut packet = Packet::new_reply(0);
        let root = Name::new_with_labels(&[]);
        packet.answers.push(ResourceRecord::new(
            root,
            record.class,
            0,
            record.rdata.clone(),
        ));
        let bytes = packet.build_bytes_vec().unwrap_or_default();
        let data = bytes.into_iter().skip(HEADER_BYTES + ROOT_RECORD_BYTES);
        (
            u16::from(record.class),
            u16::from(kind(record)),
            data.collect(),
        )
    };
    let mut keys: Vec<_> = records
        .filter(|record| record.name == name.0)
        .map(key)
        .collect();
    keys.sort();
    keys
}

/// Parses a datagram by the rules of mDNS, which allow several questions, and use the top bit of a class as a flag.
fn parse_packet(datagram: &[u8]) -> Option<Packet<'_>> {
    let options = ParsingOptions::new().mdns(true);
    Packet::parse_with(datagram, options.with_derived_budget(datagram.len())).ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::records::{Offer, Service, TTL_S, write_packet};
    use super::*;

    const HOST: &str = "lanradio-10-0-0-1.local";
    const PAGE: &str = "bar._http._tcp.local";

    fn page_at(address: IpAddr, port: u16, text: &[&str]) -> Records {
        Records::of(&Offer {
            instance: "bar".into(),
            conflicts: 0,
            address,
            services: vec![Service {
                kind: "_http._tcp.local",
                port,
                text: text.iter().map(ToString::to_string).collect(),
            }],
        })
    }

    fn page(host: u8) -> Records {
        page_at([10, 0, 0, host].into(), 7_777, &[])
    }

    fn ask(questions: &[(&str, TYPE)], known: &[ResourceRecord<'static>]) -> Vec<u8> {
        let mut packet = Packet::new_query(77);
        for (name, kind) in questions {
            let name = Name::new_unchecked(name);
            packet
                .questions
                .push(Question::new(name, (*kind).into(), CLASS::IN.into(), false));
        }
        packet.answers.extend(known.iter().cloned());
        write_packet(&packet)
    }

    fn query(datagram: &[u8]) -> Query {
        match Message::parse(datagram) {
            Some(Message::Query(query)) => query,
            other => panic!("{other:?}"),
        }
    }

    fn response(datagram: &[u8]) -> Response {
        match Message::parse(datagram) {
            Some(Message::Response(response)) => response,
            other => panic!("{other:?}"),
        }
    }

    /// The names of the NSEC records in a section, each with the types that it lists.
    fn denials(section: &[ResourceRecord<'_>]) -> Vec<String> {
        let denials = section.iter().filter_map(|record| match &record.rdata {
            RData::NSEC(nsec) if nsec.next_name == record.name => Some(format!(
                "{} {:?}",
                record.name,
                Vec::from_iter(nsec.types())
            )),
            _ => None,
        });
        denials.collect()
    }

    #[test]
    fn a_missing_type_of_a_unique_name_is_denied() {
        let (host, service) = (format!("{HOST} [A]"), format!("{PAGE} [TXT, SRV]"));
        for (name, kind, denial) in [
            (HOST, TYPE::AAAA, &host),
            ("LANRADIO-10-0-0-1.local", TYPE::HTTPS, &host),
            (HOST, TYPE::Unknown(65_280), &host),
            (PAGE, TYPE::A, &service),
        ] {
            let asked = query(&ask(&[("other.local", TYPE::A), (name, kind)], &[]));
            let bytes = page(1).response(&asked.request(&page(1)).unwrap().denied);
            let packet = parse_packet(&bytes).unwrap();
            assert_eq!(denials(&packet.answers), [denial.as_str()], "{kind:?}");
            assert!(packet.answers.last().unwrap().cache_flush);
        }
    }

    #[test]
    fn shared_and_foreign_names_are_never_denied() {
        for name in ["_http._tcp.local", "lanradio-10-0-0-2.local", "local"] {
            let asked = query(&ask(&[(name, TYPE::AAAA)], &[]));
            assert_eq!(asked.request(&page(1)), None, "{name}");
        }
    }

    #[test]
    fn an_address_comes_with_a_denial_of_the_other_ip_version() {
        for (address, denial) in [
            ("10.0.0.1", "lanradio-10-0-0-1.local [A]"),
            ("fd00::1", "lanradio-fd00--1.local [AAAA]"),
        ] {
            let bytes = page_at(address.parse().unwrap(), 1, &[]).announcement();
            let packet = parse_packet(&bytes).unwrap();
            assert_eq!(denials(&packet.additional_records), [denial]);
            assert!(denials(&packet.answers).is_empty());
        }
    }

    #[test]
    fn known_answers_are_not_repeated_until_half_their_lifetime_is_over() {
        let mut known = response(&page(1).announcement()).0;
        let questions = [
            (HOST, TYPE::AAAA),
            (PAGE, TYPE::TXT),
            ("_http._tcp.local", TYPE::PTR),
        ];
        assert_eq!(query(&ask(&questions, &known)).request(&page(1)), None);
        for record in &mut known {
            record.ttl = TTL_S / 2 - 1;
        }
        let request = query(&ask(&questions, &known)).request(&page(1)).unwrap();
        assert!(request.is_shared && !request.is_probe && request.denied.len() == 1);
    }

    #[test]
    fn a_plain_resolver_gets_its_id_its_question_and_short_lifetimes() {
        let respond = |kind| query(&ask(&[(HOST, kind)], &[])).plain_response(&page(1));
        for (kind, answer, additional) in [(TYPE::A, TYPE::A, 1), (TYPE::AAAA, TYPE::NSEC, 0)] {
            let bytes = respond(kind).unwrap();
            let packet = parse_packet(&bytes).unwrap();
            assert_eq!((packet.id(), packet.questions[0].qtype), (77, kind.into()));
            assert_eq!(packet.answers.len(), 1);
            assert_eq!(packet.answers[0].rdata.type_code(), answer);
            assert_eq!(denials(&packet.additional_records).len(), additional);
            let mut records = packet.answers.iter().chain(&packet.additional_records);
            assert!(records.all(|record| record.ttl == 10 && !record.cache_flush));
        }
        let unknown = TYPE::Unknown(65_280);
        let question = &ask(&[(HOST, unknown)], &[])[HEADER_BYTES..];
        assert!(respond(unknown).unwrap()[HEADER_BYTES..].starts_with(question));
    }

    #[test]
    fn an_alias_keeps_its_short_lifetime_in_every_record() {
        let alias = Records::of_alias("cafe.local", [10, 0, 0, 1].into(), 5);
        let plain = query(&ask(&[("Cafe.local", TYPE::A)], &[])).plain_response(&alias);
        for (bytes, flushes) in [(alias.announcement(), true), (plain.unwrap(), false)] {
            let packet = parse_packet(&bytes).unwrap();
            assert_eq!(denials(&packet.additional_records), ["cafe.local [A]"]);
            let mut records = packet.answers.iter().chain(&packet.additional_records);
            assert!(records.all(|record| record.ttl == 5 && record.cache_flush == flushes));
        }
        let mut known = response(&alias.announcement()).0;
        for (ttl, is_answered) in [(3, false), (2, true)] {
            known[0].ttl = ttl;
            let asked = query(&ask(&[("cafe.local", TYPE::A)], &known));
            assert_eq!(asked.request(&alias).is_some(), is_answered);
            assert!(asked.has_cached(&alias) && !asked.has_cached(&page(1)));
        }
    }

    #[test]
    fn a_response_gives_the_address_of_an_alias_and_a_withdrawal_flushes_nothing() {
        let ours = Records::of_alias("cafe.local", [10, 0, 0, 1].into(), 5);
        for address in ["10.0.0.2", "fd00::2"].map(|text| text.parse().unwrap()) {
            let theirs = Records::of_alias("cafe.local", address, 3);
            let (announced, withdrawn) = (theirs.announcement(), theirs.withdrawal());
            assert_eq!(response(&announced).address_of(&ours), Some((address, 3)));
            assert_eq!(response(&withdrawn).address_of(&ours), Some((address, 0)));
            assert!(!response(&withdrawn).0[0].cache_flush);
        }
        assert_eq!(response(&page(2).announcement()).address_of(&ours), None);
    }

    #[test]
    fn the_later_records_win_a_tie_break() {
        let at = |host, port, text| page_at([10, 0, 0, host].into(), port, text);
        let table: [(_, _); 4] = [
            (at(2, 7_777, &[]), at(1, 7_777, &[])),
            // The port precedes the host in an SRV record, and bytes are unsigned.
            (at(1, 0x8000, &[]), at(2, 0x7fff, &[])),
            // A label begins with its length.
            (at(10, 7_777, &[]), at(9, 7_777, &[])),
            // TXT sorts before SRV.
            (at(1, 1, &["b"]), at(2, 2, &["a"])),
        ];
        for (winner, loser) in table {
            assert!(query(&winner.probe()).wins_against(&loser), "{winner:?}");
            assert!(!query(&loser.probe()).wins_against(&winner));
            assert!(!query(&winner.probe()).wins_against(&winner));
        }
    }

    #[test]
    fn a_probe_asks_for_any_type_by_multicast_and_proposes_only_unique_records() {
        let probe = query(&page(1).probe());
        let names = probe.questions.iter().map(|asked| asked.qname.to_string());
        assert_eq!(Vec::from_iter(names), [HOST, PAGE]);
        assert!(
            probe
                .questions
                .iter()
                .all(|one| one.qtype == QTYPE::ANY && !one.unicast_response)
        );
        let proposed = Vec::from_iter(probe.proposed.iter().map(kind));
        assert_eq!(proposed, [TYPE::A, TYPE::SRV, TYPE::TXT]);
        assert!(probe.proposed.iter().all(|record| !record.cache_flush));
        assert!(probe.request(&page(1)).unwrap().is_probe);
    }

    #[test]
    fn only_different_live_records_conflict() {
        let conflicts = |response: &Response| {
            [response.taken(&page(1)), response.contradicted(&page(1))].map(|names| names.len())
        };
        assert_eq!(conflicts(&response(&page(1).announcement())), [0, 0]);
        let mut rival = response(&page(2).announcement());
        assert_eq!(conflicts(&rival), [1, 1]);
        rival.0.iter_mut().for_each(|record| record.ttl = 0);
        assert_eq!(conflicts(&rival), [0, 0]);

        // A record of another type fails a probe, but does not dispute an established name.
        let mut packet = Packet::new_reply(0);
        let address = RData::A(Ipv4Addr::LOCALHOST.into());
        let record = ResourceRecord::new(Name::new_unchecked(PAGE), CLASS::IN, 120, address);
        packet.additional_records.push(record);
        let other_type = response(&write_packet(&packet));
        assert_eq!(conflicts(&other_type), [1, 0]);
    }

    #[test]
    fn packets_with_an_opcode_or_an_error_code_are_ignored() {
        for (at, bits) in [(2, 0x28), (3, 0x03)] {
            let mut bytes = page(2).announcement();
            bytes[at] |= bits;
            assert!(Message::parse(&bytes).is_none());
        }
    }

    proptest! {
        #[test]
        fn damaged_packets_never_panic(at: prop::sample::Index, byte: u8, end: prop::sample::Index) {
            for mut bytes in [page(1).probe(), page(2).probe(), page(2).announcement()] {
                *at.get_mut(&mut bytes) = byte;
                for length in [bytes.len(), end.index(bytes.len())] {
                    match Message::parse(&bytes[..length]) {
                        Some(Message::Query(query)) => {
                            query.wins_against(&page(1));
                            let response = query.plain_response(&page(1));
                            prop_assert!(response.unwrap_or_default().len() <= 512);
                        }
                        Some(Message::Response(response)) => {
                            let taken = response.taken(&page(1));
                            let contradicted = response.contradicted(&page(1));
                            prop_assert!(contradicted.iter().all(|name| taken.contains(name)));
                        }
                        None => {}
                    }
                }
            }
        }
    }
}
