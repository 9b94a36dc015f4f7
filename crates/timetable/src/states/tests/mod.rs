//! A site in virtual time, whose nodes run only when their state machines ask for it. Its stations obey every command at once.

mod loudness;
mod music;
mod returns;
mod room_rules;
mod volume;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::{Failure, Fate, Output, OwnVolume, States, Surroundings};
use crate::clock::SiteTime;
use crate::{Action, DayType, Rule, RuleId, SpecialDay, Timetable};
use lanradio_core::site::{Document, Saved};
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::time::Source;
use lanradio_wire::site::{Key, Playback, Presence, Speaker, SpeakerId, Value};
use lanradio_wire::time::{ClockMap, Instant};

const ZONE: &str = "CET-1CEST,M3.5.0,M10.5.0/3";

struct Site {
    table: Arc<Timetable>,
    saved: Saved,
    nodes: Vec<Node>,
    /// The stations that are on air, by the side of the partition and by name.
    air: BTreeMap<(u8, String), Air>,
    /// If set, attempts to start music fail for this reason.
    failure: Option<Failure>,
    now: Instant,
    time: SiteTime,
    revision: u64,
    /// What the nodes have done, each with the time of day.
    log: Vec<String>,
}

struct Node {
    /// `None` while it is switched off.
    states: Option<States>,
    document: Document,
    presence: Presence,
    usual_station: Option<String>,
    set_by_hand: Option<u64>,
    side: u8,
    /// The node has died, but the others still list it.
    is_stuck: bool,
}

impl Node {
    fn station(&self) -> String {
        self.presence
            .station
            .as_deref()
            .unwrap_or_default()
            .to_lowercase()
    }
}

#[derive(Default)]
struct Air {
    is_paused: bool,
    numbers: Vec<u64>,
}

/// A time in March 2027, such as `1 08:00`. The first is a Monday, and the clocks go forward on the 28th.
fn at(text: &str) -> Timestamp {
    let (day, time) = text.split_once(' ').unwrap();
    let date = jiff::civil::date(2027, 3, day.parse().unwrap());
    let zone = TimeZone::posix(ZONE).unwrap();
    zone.to_timestamp(date.to_datetime(time.parse().unwrap()))
        .unwrap()
}

fn play(music: &str) -> Action {
    Action::Play {
        music: music.into(),
        shuffle: false,
    }
}

fn presence(n: usize) -> Presence {
    let speaker = Speaker {
        id: SpeakerId(n as u64),
        is_id_doubtful: false,
        is_named: true,
        volume: Volume {
            percent: 100,
            is_muted: false,
        },
        max_volume: 100,
        delay_us: 0,
        channel: Default::default(),
        fixed: Default::default(),
    };
    Presence {
        version: String::new(),
        identity: None,
        faults: Vec::new(),
        settings: Vec::new(),
        last_setting: 0,
        has_saved: false,
        rooms_digest: None,
        left: None,
        has_announcement: None,
        is_streaming: None,
        expects_leader: None,
        active_stations: None,
        neighbours: None,
        name: format!("room{n}"),
        http_port: 1,
        is_resident: true,
        station: Some(String::new()),
        playback: Playback::Waiting,
        speaker: Some(speaker),
        library: 0,
        is_host: false,
        clock: Default::default(),
        sounds: 0,
    }
}

impl Site {
    /// Resident rooms on the unnamed station, with rules that were added at `start`.
    fn new(rooms: usize, start: &str, rules: &[(&str, Action)]) -> Site {
        let node = |n| Node {
            states: Some(States::default()),
            document: Document::default(),
            presence: presence(n),
            usual_station: Some(String::new()),
            set_by_hand: None,
            side: 0,
            is_stuck: false,
        };
        let now = Instant::default();
        let mut site = Site {
            table: Arc::new(Timetable {
                zone: TimeZone::posix(ZONE).ok(),
                ..Timetable::default()
            }),
            saved: Saved::default(),
            nodes: (0..rooms).map(node).collect(),
            air: BTreeMap::new(),
            failure: None,
            now,
            time: SiteTime {
                clock: ClockMap::new(now, 0.0, 0.0),
                source: Source::Battery,
            },
            revision: 0,
            log: Vec::new(),
        };
        site.set_clock(start);
        for (when, action) in rules {
            site.add(when, action.clone());
        }
        site
    }

    fn set_clock(&mut self, time: &str) {
        self.time.clock = ClockMap::new(self.now, at(time).as_microsecond() as f64, 0.0);
    }

    /// Adds a rule and returns its index, which is also its id.
    fn add(&mut self, when: &str, action: Action) -> usize {
        let mut table = Timetable::clone(&self.table);
        let since = Some(self.time.at(self.now));
        let id = table.rules.last().map_or(0, |last| last.id.0 + 1);
        table.rules.push(Rule {
            id: RuleId(id),
            since,
            ..Rule::new(when.parse().unwrap(), action)
        });
        self.table = Arc::new(table);
        id as usize
    }

    fn edit(&mut self, edit: impl FnOnce(&mut Timetable)) {
        let mut table = Timetable::clone(&self.table);
        edit(&mut table);
        self.table = Arc::new(table);
    }

    fn change(&mut self, rule: usize, change: impl FnOnce(&mut Rule)) {
        let now = Some(self.time.at(self.now));
        self.edit(|table| {
            let mut new = table.rules[rule].clone();
            change(&mut new);
            table.rules[rule] = table.rules[rule].changed_to(new, now);
        });
    }

    fn assign(&mut self, day_type: DayType, days: &str) {
        let days = days.parse().unwrap();
        let label = String::new();
        self.edit(|table| {
            table.calendar.special = vec![SpecialDay {
                days,
                day_type,
                label,
            }]
        });
    }

    fn boot(&mut self, n: usize) {
        self.nodes[n].states = Some(States::default());
    }

    fn cut_power(&mut self) {
        for node in &mut self.nodes {
            node.states = None;
        }
        self.air.clear();
    }

    /// Simulates a user who plays, pauses or ends the music on the unnamed station, which the first room leads.
    fn by_hand(&mut self, fate: Fate) {
        let station = (0, String::new());
        match fate {
            Fate::Playing | Fate::Paused => {
                self.air.entry(station).or_default().is_paused = fate == Fate::Paused
            }
            Fate::Stopped | Fate::RanOut => drop(self.air.remove(&station)),
        }
        for fate in [Fate::Playing, fate] {
            let Node {
                states, document, ..
            } = &mut self.nodes[0];
            if let Some((key, value)) =
                states
                    .as_mut()
                    .unwrap()
                    .handle_fate(Some(fate), "", document)
            {
                self.write(0, key, value);
            }
        }
    }

    fn volume(&mut self, n: usize) -> &mut u16 {
        &mut self.nodes[n]
            .presence
            .speaker
            .as_mut()
            .unwrap()
            .volume
            .percent
    }

    /// Simulates a user who sets a room's volume.
    fn set_volume(&mut self, n: usize, percent: u16) {
        *self.volume(n) = percent;
        self.revision += 1;
        self.nodes[n].set_by_hand = Some(self.revision);
    }

    /// Runs until this time, and asserts what was done meanwhile.
    #[track_caller]
    fn expect(&mut self, until: &str, expected: &[&str]) {
        self.run(until);
        assert_eq!(std::mem::take(&mut self.log), expected);
    }

    fn run(&mut self, until: &str) {
        let end = self.time.local(at(until));
        self.revision += 1;
        for _ in 0..1_000_000 {
            let mut has_run = false;
            for n in 0..self.nodes.len() {
                has_run |= self.turn(n);
            }
            if has_run {
                continue;
            }
            if self.now >= end {
                return;
            }
            let running = self.nodes.iter().filter_map(|node| node.states.as_ref());
            let next = running
                .filter_map(|states| states.poll_timeout(&self.time))
                .fold(end, Instant::min);
            self.now = next.max(self.now + Duration::from_micros(1));
        }
        panic!("the nodes never rest");
    }

    /// Returns whether the node had something to do.
    fn turn(&mut self, n: usize) -> bool {
        let is_due =
            |states: &mut States| states.is_due(&self.table, self.revision, &self.time, self.now);
        let Some(mut states) = self.nodes[n].states.take_if(is_due) else {
            return false;
        };
        self.gossip(n);
        let node = &self.nodes[n];
        let air = self.air.get(&(node.side, node.station()));
        let is_seen =
            |other: &Node| other.side == node.side && (other.states.is_some() || other.is_stuck);
        let others = self
            .nodes
            .iter()
            .enumerate()
            .filter(|(_, other)| is_seen(other));
        let around = Surroundings {
            document: &node.document,
            revision: self.revision,
            saved: &self.saved,
            own: (NodeId(n as u64), &node.presence),
            others: &Vec::from_iter(others.map(|(n, other)| (NodeId(n as u64), &other.presence))),
            usual_station: node.usual_station.as_deref(),
            volume: OwnVolume {
                percent: node.presence.speaker.map_or(0, |own| own.volume.percent),
                set_by_hand: node.set_by_hand,
            },
            keeps_volume: node.presence.is_resident,
            has_library: true,
            is_on_air: air.is_some(),
            is_resuming: false,
            lacks: &|number| air.is_some_and(|air| !air.numbers.contains(&number)),
        };
        states.advance(&self.table, &around, &self.time, self.now);
        while let Some(output) = states.poll_output() {
            self.carry_out(n, output, &mut states);
        }
        self.nodes[n].states = Some(states);
        true
    }

    /// Gives a node the fields and the presence of the others on its side.
    fn gossip(&mut self, n: usize) {
        for other in 0..self.nodes.len() {
            let node = &mut self.nodes[other];
            let station = (node.side, node.station());
            node.presence.playback = self
                .air
                .get(&station)
                .map_or(Playback::Waiting, |_| Playback::Playing);
            if node.states.is_some() && station.0 == self.nodes[n].side {
                for (key, field) in self.nodes[other].document.clone().fields() {
                    self.revision += u64::from(self.nodes[n].document.merge(key, field));
                }
            }
        }
    }

    fn carry_out(&mut self, n: usize, output: Output, states: &mut States) {
        let side = self.nodes[n].side;
        let line = match output {
            Output::Write(key, value) => return self.write(n, key, value),
            Output::Return(key, home) => {
                let document = &mut self.nodes[n].document;
                let (key, field) = document.amendment(key, Some(home)).unwrap();
                document.merge(&key, &field);
                self.revision += 1;
                "returns".into()
            }
            Output::Applied { .. }
            | Output::FadeOut
            | Output::FadeIn(_)
            | Output::Lend(_)
            | Output::Wake => return,
            Output::Failed { why, .. } => format!("warns {why}"),
            Output::Volume(percent) | Output::RampVolume(percent, _) => {
                *self.volume(n) = percent;
                format!("volume {percent}")
            }
            Output::Play {
                station,
                music,
                number,
                ..
            } => {
                let failure = self.failure.clone().filter(|failure| {
                    *failure != Failure::Scanning || states.waits_for_scan(&station)
                });
                states.handle_result(
                    &station,
                    failure.clone().map_or(Ok(()), Err),
                    &self.time,
                    self.now,
                );
                if failure.is_some() {
                    return;
                }
                let air = self.air.entry((side, station.to_lowercase())).or_default();
                air.is_paused = false;
                air.numbers.push(number);
                format!("plays {music}")
            }
            Output::Pause {
                station, number, ..
            } => {
                states.handle_result(&station, Ok(()), &self.time, self.now);
                let air = self.air.get_mut(&(side, station.to_lowercase()));
                // A station carries out each command only once.
                let Some(air) = air.filter(|air| !air.is_paused && !air.numbers.contains(&number))
                else {
                    return;
                };
                air.is_paused = true;
                air.numbers.push(number);
                "pauses".into()
            }
        };
        let time = TimeZone::posix(ZONE)
            .unwrap()
            .to_datetime(self.time.at(self.now));
        self.log
            .push(format!("{} {n} {line}", time.strftime("%-d %T")));
    }

    fn write(&mut self, n: usize, key: Key, value: Value) {
        let document = &mut self.nodes[n].document;
        for (key, field) in document
            .stamp(vec![(key, Some(value))], NodeId(n as u64), None)
            .unwrap()
        {
            document.merge(&key, &field);
        }
        self.revision += 1;
    }
}

#[test]
fn bells_need_no_timer_and_no_work() {
    let mut site = Site::new(1, "1 07:00", &[("08:00", Action::Announce("bell".into()))]);
    site.expect("2 07:00", &[]);
    let states = site.nodes[0].states.as_ref().unwrap();
    assert_eq!(states.poll_timeout(&site.time), None);
    assert!(!states.is_due(&site.table, site.revision + 1, &site.time, site.now));
    assert_eq!(site.nodes[0].document.fields().count(), 0);
}

#[test]
fn forged_records_count_as_missing() {
    for text in [
        "",
        "x y z",
        "9223372036854775807 1 1",
        "253402207200000000 1 99999",
    ] {
        let mut site = Site::new(
            1,
            "1 07:00",
            &[
                ("08:00-09:00", play("jazz")),
                ("08:00-09:00", Action::Volume(30)),
            ],
        );
        for key in [
            super::records::Mark::music_key(""),
            super::records::Mark::volume_key(SpeakerId(0)),
        ] {
            site.write(0, key, Value::Text(text.into()));
        }
        site.expect(
            "1 08:30",
            &["1 08:00:00 0 volume 30", "1 08:00:00 0 plays jazz"],
        );
        site.expect(
            "1 09:30",
            &["1 09:00:00 0 volume 100", "1 09:00:00 0 pauses"],
        );
    }
}
