//! A resident node of a site that is driven by fuzz input, and the seeds for that input.
//!
//! The input is a series of chunks, each with a byte for its kind and one for its length. The first is the node's file.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_core::site::room_settings::{BASS, CHANNEL, DELAY, ROOM_SETTINGS};
use lanradio_core::site::{
    Config, Contents, Edit, Flags, Output, Site, SpeakerConfig, Write, backup,
};
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::site::{
    BUCKETS, Beacon, Body, Field, Key, NumberedSetting, Packet, Route, SiteId, SpeakerId, Stamp,
    Storage, Value, clip, resume, time,
};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, StationId, TrackId};

const MAX_VOLUME: u16 = 80;
const MAX_DATAGRAM_BYTES: usize = 1_200;
/// The kinds of chunk, in the two lowest bits; the other two values are datagrams. The other bits pick a sender, an edit or a time.
const EDIT: u8 = 2;
const WAIT: u8 = 3;

/// Runs the input, and returns the names of the cases that it reached.
pub(crate) fn run(mut input: &[u8]) -> BTreeSet<&'static str> {
    let mut node = Node::new(chunk(&mut input).map_or(&[], |(_, file)| file));
    while let Some((kind, bytes)) = chunk(&mut input) {
        match (kind & 3, kind >> 2) {
            (EDIT, which) => node.edit(which, &String::from_utf8_lossy(bytes)),
            (WAIT, time) => node.now += Duration::from_millis(u64::from(time).pow(3)),
            (_, sender) => node.receive(([10, 0, 0, sender], 9).into(), bytes),
        }
        node.turn();
    }
    let stored = Contents::parse(&node.file).document;
    assert_eq!(stored.digest(), node.site.document().digest());
    node.reached
}

/// Inputs that together reach every case that [`run`] reports.
pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let chunk = |kind: u8, bytes: &[u8]| [&[kind, bytes.len() as u8], bytes].concat();
    let mut node = Node::new(&[]);
    node.now += Duration::from_secs(1);
    node.turn();
    let (start, file) = (chunk(0, &[]), &node.file);
    let datagrams = bodies(&node.site).map(|body| chunk(0, &datagram(body)));
    let [beacon, fields, summary, ..] = &datagrams;
    let edits = (0..12).flat_map(|which| chunk(which << 2 | EDIT, b"hall"));
    let mut seeds = vec![
        [
            chunk(0, file),
            chunk(0, b"LRS\x03"),
            chunk(40 << 2 | WAIT, &[]),
        ]
        .concat(),
        chunk(0, &[b"garbage\0", &file[..]].concat()),
        [&start[..], beacon, fields, &edits.collect::<Vec<_>>()].concat(),
        [&start[..], &summary.repeat(17)].concat(),
        [&start[..], &chunk(0, &datagram(Body::Query)[..20])].concat(),
    ];
    seeds.extend(
        datagrams
            .iter()
            .map(|one| [&start[..], beacon, one].concat()),
    );
    let odd_beacon = chunk(0, &datagram(beacon_with_odd_settings(&node.site)));
    let set_bass = chunk(12 << 2 | EDIT, b"hall");
    seeds.push([&start[..], beacon, &set_bass, &odd_beacon, &set_bass].concat());
    seeds
}

struct Node {
    site: Site,
    file: Vec<u8>,
    now: Instant,
    reached: BTreeSet<&'static str>,
}

impl Node {
    fn new(file: &[u8]) -> Node {
        let config = Config {
            version: "0.1.3",
            process: NodeId(1),
            residence: lanradio_core::site::Residence::Resident,
            flags: Flags {
                host: "bar".into(),
                max_volume: Some(MAX_VOLUME),
                ..Flags::default()
            },
            speaker: Some(SpeakerConfig {
                id: SpeakerId(1),
                volume: Volume {
                    percent: 50,
                    is_muted: false,
                },
                is_volume_fixed: false,
            }),
            seed: 1,
        };
        let now = Instant::from_micros(5_000_000);
        let contents = Contents::parse(file);
        let mut site = Site::new(config, now);
        site.handle_read(&contents);
        let stored = contents.document.fields().next().map(|_| "stored fields");
        let damaged = contents.is_damaged.then_some("damaged file");
        Node {
            site,
            file: file.to_vec(),
            now,
            reached: stored.into_iter().chain(damaged).collect(),
        }
    }

    fn receive(&mut self, from: SocketAddr, bytes: &[u8]) {
        let packet = match Packet::parse(bytes) {
            Ok(packet) => packet,
            Err(error) => return self.reached.extend([error.reason()]),
        };
        assert_eq!(Packet::parse(&packet.to_bytes()).as_ref(), Ok(&packet));
        let name = match packet.body {
            Body::Query => "query",
            Body::Beacon(_) => "beacon",
            Body::Goodbye => "goodbye",
            Body::Summary { .. } => "summary",
            Body::Fields { .. } => "fields",
            Body::Resume(_) => "resume",
            Body::Clip(_) => "clip",
            Body::Time(_) => "time",
        };
        let result = self
            .site
            .handle_message(from, packet.from, packet.body, self.now);
        self.reached.insert(result.err().unwrap_or(name));
    }

    fn edit(&mut self, which: u8, text: &str) {
        let (room, name) = (text.to_owned(), Some(text.to_owned()));
        let edit = match which % 13 {
            0 => Edit::Tune(room, name),
            1 => Edit::Volume(room, VolumeChange::By(i16::MAX)),
            2 => Edit::Volumes(None, VolumeChange::To(u16::from(which) * 9)),
            3 => Edit::Volumes(name, VolumeChange::Mute(true)),
            4 => Edit::Rename("bar".into(), name),
            5 => Edit::Set(room, &DELAY, Value::Number(-1)),
            6 => Edit::Set(room, &CHANNEL, Value::Text("left".into())),
            7 => Edit::Remove(room),
            8 => Edit::RemoveStation(room),
            9 => Edit::SiteName(name),
            10 => Edit::MaxVolume(Some(u16::from(which) * 9)),
            12 => Edit::Set(room, &BASS, Value::Number(i64::from(which) - 18)),
            _ => {
                let values = backup(self.site.document()).into_iter();
                Edit::Import(values.map(|(k, v)| (k.clone(), v.clone())).collect())
            }
        };
        let result = self.site.handle_edit(0, edit, self.now);
        self.reached
            .insert(result.map_or("refused edit", |()| "edit"));
    }

    fn turn(&mut self) {
        self.site.handle_timeout(self.now);
        while let Some(output) = self.site.poll_output() {
            match output {
                Output::ToGroup { body, .. } | Output::ToNode(_, body) => {
                    let bytes = datagram(body);
                    assert!(bytes.len() <= MAX_DATAGRAM_BYTES && Packet::parse(&bytes).is_ok());
                }
                Output::Write(write) => {
                    match write {
                        Write::Append(bytes) => self.file.extend(bytes),
                        Write::Replace(bytes) => self.file = bytes,
                        Write::Remove => panic!("a resident keeps its file"),
                    }
                    self.site.handle_written(true, self.now);
                }
                Output::Replaced(change) => assert_ne!(change.before, change.after),
                Output::Settings(settings) => {
                    assert!(settings.speaker.volume.percent <= MAX_VOLUME);
                    assert!(!settings.name.contains(char::is_control));
                }
                Output::Done(..) | Output::Unstored(_) | Output::GivenUp(..) => {}
            }
        }
        let rooms = self.site.view().rooms;
        assert!(!rooms.is_empty());
        self.site.saved();
        for speaker in rooms.iter().flat_map(|room| &room.speakers) {
            for setting in ROOM_SETTINGS {
                let value = speaker.values.or_default(setting);
                assert!(setting.accept(&value).is_some());
            }
        }
    }
}

fn chunk<'a>(input: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    let ([kind, length], rest) = input.split_first_chunk()?;
    let (bytes, rest) = rest.split_at(rest.len().min(usize::from(*length)));
    *input = rest;
    Some((*kind, bytes))
}

fn datagram(body: Body) -> Vec<u8> {
    let site = SiteId::of(([239, 255, 77, 77], 5_004).into());
    let from = NodeId(2);
    Packet { site, from, body }.to_bytes()
}

/// A beacon with a setting that is out of range, one of the wrong type, and one of a later release.
fn beacon_with_odd_settings(site: &Site) -> Body {
    let [mut body, ..] = bodies(site);
    let settings = [
        (1, Value::Number(i64::MIN)),
        (2, Value::Text("3".into())),
        (200, Value::Flag(true)),
    ];
    if let Body::Beacon(beacon) = &mut body {
        beacon.presence.settings = Vec::from(settings.map(|(number, value)| NumberedSetting {
            number,
            value,
            is_fixed: true,
        }));
    }
    body
}

/// One message of each kind, from a visitor named hall.
fn bodies(site: &Site) -> [Body; 11] {
    let mut presence = site.presence().clone();
    presence.name = "hall".into();
    presence.is_resident = false;
    if let Some(speaker) = &mut presence.speaker {
        speaker.id = SpeakerId(2);
    }
    let field = |id, column, value| {
        let (counter, author) = (7, NodeId(2));
        let (stamp, value) = (Stamp { counter, author }, Some(value));
        let key = Key::new("speakers", &SpeakerId(id).to_string(), column);
        (key, Field { stamp, value })
    };
    let clip = TrackId([1; 16]);
    let lineage = resume::Lineage {
        generation: 1,
        first_station: StationId(7),
    };
    [
        Body::Beacon(Beacon {
            route: Route::Group,
            wants_reply: false,
            interval_s: 3,
            age_ms: 5_000,
            digest: 1,
            storage: Storage::None,
            presence,
        }),
        Body::Fields {
            site: None,
            fields: vec![
                field(1, "volume", Value::Number(150)),
                field(3, "resident", Value::Flag(true)),
                field(3, "name", Value::Text("hall".into())),
                field(3, "station", Value::Text("jazz".into())),
            ],
        },
        Body::Summary {
            sums: vec![0; BUCKETS],
            wants_reply: true,
        },
        Body::Query,
        Body::Goodbye,
        Body::Resume(resume::Message::Offer {
            station: "jazz".into(),
            version: resume::Version {
                lineage,
                restarts: 1,
                frame: FrameIndex(100),
                operations: 3,
            },
        }),
        Body::Clip(clip::Message::Packets {
            clip,
            first: 0,
            packets: vec![vec![0xfc, 1, 2]],
        }),
        Body::Clip(clip::Message::Cancel {
            number: 1,
            only: Some(clip),
        }),
        Body::Clip(clip::Message::Offer(clip::Offer {
            clip,
            to: NodeId(1),
            round: 1,
            sent_us: 1,
            ticket: 1,
            frames: Some(50),
            plan: clip::Plan::Wait,
        })),
        Body::Time(time::Message::Probe {
            sent_us: 5_000_000,
            padding: [0; 32],
        }),
        Body::Time(time::Message::Reply(time::Reply {
            sent_us: 5_000_000,
            received_us: 9_000_000,
            replied_us: 9_000_100,
            system_us: 1_800_000_000_000_000,
            offer: time::ClockOffer {
                source: time::Source::Ntp,
                has_time: true,
                generation: 0,
                steps: 1,
                own: time::Source::Battery,
                started_ms: 1_799_999_000_000,
            },
            site_us: 1_800_000_000_000_000,
            skew_ppb: 12_000,
            confirmed_us: 1_799_999_900_000_000,
            is_in_doubt: false,
        })),
    ]
}
