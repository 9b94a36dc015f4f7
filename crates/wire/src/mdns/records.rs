//! The records that describe this computer's services, and the packets that carry them.

use std::net::IpAddr;

use simple_dns::rdata::{NSEC, RData, SRV, TXT};
use simple_dns::{
    CLASS, Label, Name, Packet, PacketFlag, QTYPE, Question, ResourceRecord, WritingOptions,
};

use crate::clip;

/// Caches forget a computer that has lost power after this time. The usual TTL of 75 minutes suits printers, but is too long here.
pub(super) const TTL_S: u32 = 60;
/// The longest TTL that a plain DNS resolver may be given (RFC 6762 section 6.7).
const PLAIN_TTL_S: u32 = 10;
/// The length limit of an instance name. A label holds 63 bytes, and must leave room for the suffix " (256)".
const MAX_INSTANCE_BYTES: usize = 57;
/// The prefix of our host name. The computer's own name belongs to Avahi or Bonjour, which would see our records as a conflict.
const HOST_PREFIX: &str = "lanradio-";

/// One service of this computer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    /// The service type, such as `_http._tcp.local`.
    pub kind: &'static str,
    /// The TCP port.
    pub port: u16,
    /// The TXT record: `key=value` strings of at most 255 bytes.
    pub text: Vec<String>,
}

/// All services of this computer, which share one instance name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The name that people see in their lists.
    pub instance: String,
    /// How often the instance name was taken. Each conflict raises the number that is appended to it.
    pub conflicts: u8,
    /// The address at which the services listen.
    pub address: IpAddr,
    /// The services.
    pub services: Vec<Service>,
}

/// A name that only one computer may use: the host name, or the full name of a service instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UniqueName(pub(super) Name<'static>);

impl UniqueName {
    /// True for the host name, `HOST.local`.
    pub fn is_host(&self) -> bool {
        self.0.get_labels().len() == 2
    }
}

/// The records of an [`Offer`], or of some of its names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Records(Vec<Entry>);

/// A unique name and its records.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    name: UniqueName,
    /// A or AAAA for the host; SRV and TXT for a service.
    unique: Vec<ResourceRecord<'static>>,
    /// The PTR records that list a service and its type. Other computers have records of the same names.
    shared: Vec<ResourceRecord<'static>>,
}

impl Records {
    /// The records of `offer`. The host name is derived from the address, so all nodes on a computer share it.
    pub fn of(offer: &Offer) -> Records {
        Records::with_host_conflicts(offer, 0)
    }

    /// The records of `offer`, after the host name was taken `conflicts` times.
    pub fn with_host_conflicts(offer: &Offer, conflicts: u8) -> Records {
        let host = format!("{HOST_PREFIX}{}", offer.address).replace(['.', ':'], "-");
        let host = match conflicts {
            0 => name_in(host, "local"),
            _ => name_in(format!("{host}-{}", u16::from(conflicts) + 1), "local"),
        };
        let instance = match (clip(&offer.instance, MAX_INSTANCE_BYTES), offer.conflicts) {
            (name, 0) => name.to_owned(),
            (name, conflicts) => format!("{name} ({})", u16::from(conflicts) + 1),
        };
        let services = offer.services.iter();
        let services = services.map(|service| Entry::service(service, &instance, &host));
        let host = Entry::host(&host, offer.address);
        Records([host].into_iter().chain(services).collect())
    }

    /// The address record of `name`, a further host name such as `cafe.local`, which caches may keep for `ttl_s`.
    pub fn of_alias(name: &str, address: IpAddr, ttl_s: u32) -> Records {
        let mut entry = Entry::host(&Name::new_unchecked(name).into_owned(), address);
        for record in &mut entry.unique {
            record.ttl = ttl_s;
        }
        Records(vec![entry])
    }

    /// The unique names: the host first, then the services in the order of the offer.
    pub fn names(&self) -> impl Iterator<Item = &UniqueName> {
        self.0.iter().map(|entry| &entry.name)
    }

    /// True if there are no records.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The records of the names that `keep` accepts, with the pointers to those names.
    pub fn filter(&self, keep: impl Fn(&UniqueName) -> bool) -> Records {
        let kept = self.0.iter().filter(|entry| keep(&entry.name));
        Records(kept.cloned().collect())
    }

    /// The query that asks whether the names are in use, and proposes their records (RFC 6762 sections 8.1 and 8.2).
    ///
    /// It asks for multicast answers, because unicast to the shared port may reach another program (section 15.1).
    pub fn probe(&self) -> Vec<u8> {
        let mut packet = Packet::new_query(0);
        for Entry { name, unique, .. } in &self.0 {
            let question = Question::new(name.0.clone(), QTYPE::ANY, CLASS::IN.into(), false);
            packet.questions.push(question);
            let proposed = unique.iter().map(|one| one.clone().with_cache_flush(false));
            packet.name_servers.extend(proposed);
        }
        write_packet(&packet)
    }

    /// The response that has all records.
    pub fn announcement(&self) -> Vec<u8> {
        self.response(&[])
    }

    /// The announcement, with a negative answer for each name in `denied` (RFC 6762 section 6.1).
    pub fn response(&self, denied: &[UniqueName]) -> Vec<u8> {
        let denials = denied.iter().filter_map(|name| self.denial(&name.0));
        let mut packet = Packet::new_reply(0);
        packet.answers.extend(self.all().cloned().chain(denials));
        self.deny_other_address_type(&mut packet);
        write_response(packet)
    }

    /// The response that withdraws the services which `next` does not have, if there are any.
    ///
    /// The host name and the service types are left to expire, because other nodes may have the same records.
    pub fn goodbye(&self, next: &Records) -> Option<Vec<u8>> {
        let gone = self.filter(|name| !next.names().any(|kept| kept == name));
        let listings = gone.0.into_iter();
        let listings = listings.filter_map(|entry| entry.shared.into_iter().next());
        let mut packet = Packet::new_reply(0);
        packet
            .answers
            .extend(listings.map(|one| ResourceRecord { ttl: 0, ..one }));
        (!packet.answers.is_empty()).then(|| write_response(packet))
    }

    /// The response that withdraws the records themselves (RFC 6762 section 10.1). It flushes no other computer's records from caches.
    pub fn withdrawal(&self) -> Vec<u8> {
        let withdrawn = self.all().map(|record| ResourceRecord {
            ttl: 0,
            cache_flush: false,
            ..record.clone()
        });
        let mut packet = Packet::new_reply(0);
        packet.answers.extend(withdrawn);
        write_response(packet)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &ResourceRecord<'static>> {
        self.0
            .iter()
            .flat_map(|entry| entry.unique.iter().chain(&entry.shared))
    }

    pub(super) fn has_name(&self, name: &Name<'static>) -> bool {
        self.names().any(|own| own.0 == *name)
    }

    /// The NSEC record that lists the types which `name` has. Only the owner of a unique name knows that the list is complete.
    pub(super) fn denial(&self, name: &Name<'static>) -> Option<ResourceRecord<'static>> {
        let Entry { name, unique, .. } = self.0.iter().find(|entry| entry.name.0 == *name)?;
        let types: Vec<_> = unique.iter().map(|one| one.rdata.type_code()).collect();
        let types = NSEC::from_types(name.0.clone(), &types);
        Some(ResourceRecord {
            ttl: unique.first()?.ttl,
            ..record(&name.0, RData::NSEC(types))
        })
    }

    /// If `packet` answers with an address, adds a denial of the other IP version's address type (RFC 6762 section 6.2).
    pub(super) fn deny_other_address_type(&self, packet: &mut Packet<'static>) {
        let mut answers = packet.answers.iter();
        let address = answers.find(|one| matches!(one.rdata, RData::A(_) | RData::AAAA(_)));
        let denial = address.and_then(|address| self.denial(&address.name));
        let denial = denial.filter(|denial| !packet.answers.contains(denial));
        packet.additional_records.extend(denial);
    }
}

impl Entry {
    fn host(name: &Name<'static>, address: IpAddr) -> Entry {
        let data = match address {
            IpAddr::V4(address) => RData::A(address.into()),
            IpAddr::V6(address) => RData::AAAA(address.into()),
        };
        Entry {
            name: UniqueName(name.clone()),
            unique: vec![record(name, data)],
            shared: Vec::new(),
        }
    }

    fn service(service: &Service, instance: &str, host: &Name<'static>) -> Entry {
        let name = name_in(instance.to_owned(), service.kind);
        let kind = Name::new_unchecked(service.kind);
        let all_kinds = Name::new_unchecked("_services._dns-sd._udp.local");
        let endpoint = SRV {
            priority: 0,
            weight: 0,
            port: service.port,
            target: host.clone(),
        };
        // An empty TXT record is one empty string on the wire (RFC 6763 section 6.1), and must equal its parsed copy.
        let empty = service.text.is_empty().then(String::new);
        let strings = service.text.iter().cloned().chain(empty);
        let strings = strings.filter_map(|string| string.try_into().ok());
        let text = strings.fold(TXT::new(), TXT::with_char_string);
        Entry {
            unique: vec![
                record(&name, RData::SRV(endpoint)),
                record(&name, RData::TXT(text)),
            ],
            shared: vec![
                record(&kind, RData::PTR(name.clone().into())),
                record(&all_kinds, RData::PTR(kind.into())),
            ],
            name: UniqueName(name),
        }
    }
}

/// Prepends `label`, which may contain dots and spaces, to `domain`.
fn name_in(label: String, domain: &'static str) -> Name<'static> {
    let mut labels = vec![Label::new_unchecked(label.into_bytes())];
    labels.extend(
        domain
            .split('.')
            .map(|label| Label::new_unchecked(label.as_bytes())),
    );
    Name::new_with_labels(&labels)
}

/// Builds a record. Pointers are shared with other computers. Any other record is unique, and replaces what caches hold.
fn record(name: &Name<'static>, data: RData<'static>) -> ResourceRecord<'static> {
    let is_unique = !matches!(data, RData::PTR(_));
    ResourceRecord::new(name.clone(), CLASS::IN, TTL_S, data).with_cache_flush(is_unique)
}

fn write_response(mut packet: Packet<'_>) -> Vec<u8> {
    packet.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
    write_packet(&packet)
}

/// Writes a packet by the rules of mDNS, which allow several questions, and use the top bit of a class as a flag.
pub(super) fn write_packet(packet: &Packet<'_>) -> Vec<u8> {
    let options = WritingOptions::new().mdns(true).compression(true);
    packet.build_bytes_vec_with(options).unwrap_or_default()
}

/// Writes a response for a plain DNS resolver, which knows no cache-flush bit and hears no updates (RFC 6762 section 6.7).
pub(super) fn write_plain_response(mut packet: Packet<'_>) -> Vec<u8> {
    for record in packet
        .answers
        .iter_mut()
        .chain(&mut packet.additional_records)
    {
        record.ttl = record.ttl.min(PLAIN_TTL_S);
    }
    packet.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
    packet.build_bytes_vec_compressed().unwrap_or_default()
}
