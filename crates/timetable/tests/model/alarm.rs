//! The alarm across partitions, reboots and power cuts, in virtual time.

use std::time::Duration;

use jiff::SignedDuration;

use crate::site::Site;
use lanradio_core::site::FULL_AT;
use lanradio_timetable::alarm::{Output, Watch, mark_restored};
use lanradio_timetable::{Alarm, Edit};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Field, Key, Stamp, Value};
use lanradio_wire::time::Instant;

const STEP: Duration = Duration::from_millis(250);
/// A node takes this long to hear the others.
const BOOT_TIME: Duration = Duration::from_secs(1);
const HOUR_S: u64 = 3_600;

struct Room {
    site: Site,
    /// The watch and the time at which it started; `None` while the room is off.
    watch: Option<(Watch, Instant)>,
    is_cut_off: bool,
    has_sounded: bool,
    /// How often it has reported an alarm that it holds back.
    reports: usize,
}

/// Three resident rooms, which have been running for an hour.
struct School {
    rooms: [Room; 3],
    now: Instant,
}

impl School {
    fn new() -> School {
        let now = Instant::default();
        let rooms = [1, 2, 3].map(|author| {
            let mut site = Site::empty();
            site.author = author;
            Room {
                site,
                watch: Some((Watch::new(now), now)),
                is_cut_off: false,
                has_sounded: false,
                reports: 0,
            }
        });
        let mut school = School { rooms, now };
        school.run(HOUR_S);
        school
    }

    fn raise(&mut self, room: usize, sound: &str) {
        self.edit(room, Some(alarm(sound)));
    }

    fn clear(&mut self, room: usize) {
        self.edit(room, None);
    }

    fn edit(&mut self, room: usize, alarm: Option<Alarm>) {
        self.rooms[room].site.edit(Edit::Alarm(alarm)).unwrap();
        self.run(5);
    }

    /// Gives a room the summary field that release 0.1.2 has stored, stamped after every other field.
    fn store_summary(&mut self, room: usize, alarm: Option<Alarm>) {
        let value = alarm.map(|alarm| Value::Text(serde_json::to_string(&alarm).unwrap()));
        let site = &mut self.rooms[room].site;
        let counters = site.document.fields().map(|(_, field)| field.stamp.counter);
        let stamp = Stamp {
            counter: counters.max().unwrap_or(0) + 1,
            author: NodeId(1),
        };
        site.put(vec![(summary_key(), Field { stamp, value })]);
        self.run(5);
    }

    fn switch_off(&mut self, room: usize) {
        self.rooms[room].watch = None;
    }

    fn boot(&mut self, room: usize) {
        let room = &mut self.rooms[room];
        mark_restored(&mut room.site.document);
        room.watch = Some((Watch::new(self.now), self.now));
        room.has_sounded = false;
    }

    /// Runs the first five seconds step by step, and skips the rest, in which nothing happens.
    fn run(&mut self, seconds: u64) {
        let until = self.now + Duration::from_secs(seconds);
        let quiet_from = self.now + Duration::from_secs(5);
        while self.now < until {
            let step = if self.now < quiet_from {
                STEP
            } else {
                until.since(self.now)
            };
            self.step();
            self.now += step;
            for room in &mut self.rooms {
                room.site.now = room
                    .site
                    .now
                    .map(|now| now + SignedDuration::try_from(step).unwrap());
            }
        }
    }

    fn step(&mut self) {
        let now = self.now;
        for room in &mut self.rooms {
            room.advance(now);
        }
        let is_reached = |room: &&mut Room| {
            !room.is_cut_off
                && room
                    .watch
                    .as_ref()
                    .is_some_and(|(_, started)| now >= *started + STEP)
        };
        let mut reached = Vec::from_iter(self.rooms.iter_mut().filter(is_reached));
        let mut all = Site::empty();
        for room in &reached {
            all.merge(&room.site);
        }
        for room in &mut reached {
            room.site.merge(&all);
        }
    }

    /// The name of the alarm that is sounding in each room, or an empty string.
    fn sounds(&self) -> [&str; 3] {
        self.rooms.each_ref().map(|room| {
            let sounded = room.watch.as_ref().and_then(|(watch, _)| watch.sounded());
            sounded.map_or("", |alarm| &alarm.sound)
        })
    }
}

impl Room {
    fn advance(&mut self, now: Instant) {
        let Some((watch, started)) = &mut self.watch else {
            return;
        };
        for output in watch.advance(&self.site.document, now < *started + BOOT_TIME, now) {
            match output {
                Output::Amend(changes) => {
                    let amend = |(key, value)| self.site.document.amendment(key, value);
                    self.site
                        .put(changes.into_iter().filter_map(amend).collect());
                }
                Output::Held(_) => self.reports += 1,
            }
        }
        self.has_sounded |= watch.sounded().is_some();
    }
}

fn alarm(sound: &str) -> Alarm {
    Alarm {
        sound: sound.into(),
        volume: 100,
        start_us: 0,
    }
}

fn summary_key() -> Key {
    Key::new("alarm", "site", "alarm")
}

/// The alarm was tested on room 2 while it was isolated, and the room was then unplugged. A day has passed, and it is back on the network
/// but still off.
fn after_isolated_alarm_test() -> School {
    let mut school = School::new();
    school.rooms[2].is_cut_off = true;
    school.raise(2, "test");
    school.switch_off(2);
    school.run(24 * HOUR_S);
    school.rooms[2].is_cut_off = false;
    school
}

#[test]
fn stale_alarm_from_a_disk_is_reported_once_and_never_sounds() {
    let mut school = after_isolated_alarm_test();
    school.boot(2);
    school.run(HOUR_S);
    for room in &school.rooms {
        assert_eq!((room.has_sounded, room.reports), (false, 1));
        assert_eq!(room.site.table().held_alarm, Some(alarm("test")));
    }

    for room in 0..3 {
        school.boot(room);
    }
    school.run(HOUR_S);
    assert!(school.rooms.iter().all(|room| !room.has_sounded));
    school.raise(0, "siren");
    assert_eq!(school.sounds(), ["siren"; 3]);
    school.clear(1);
    assert_eq!(school.rooms[2].site.table().held_alarm, None);
}

#[test]
fn alarm_from_a_disk_sounds_unless_another_room_has_run_for_two_minutes() {
    for (uptime_s, sound) in [(110, "test"), (125, "")] {
        let mut school = after_isolated_alarm_test();
        for room in 0..2 {
            school.boot(room);
        }
        school.run(uptime_s);
        school.boot(2);
        school.run(5);
        assert_eq!(school.sounds(), [sound; 3]);
    }
}

#[test]
fn alarm_continues_after_a_power_cut_however_late_the_rooms_boot() {
    let mut school = School::new();
    school.raise(0, "siren");
    for room in 0..3 {
        school.switch_off(room);
    }
    school.run(HOUR_S);
    for room in [1, 0, 2] {
        school.boot(room);
        school.run(300);
        assert_eq!(school.sounds()[room], "siren");
    }
    assert_eq!(school.sounds(), ["siren"; 3]);
}

#[test]
fn room_that_restarts_during_an_alarm_is_alert_at_once_and_sounds_it_again() {
    let mut school = School::new();
    school.raise(0, "siren");
    school.run(HOUR_S);
    school.boot(0);
    school.step();
    assert!(school.rooms[0].watch.as_ref().unwrap().0.is_alert());
    school.run(2);
    assert_eq!(school.sounds(), ["siren"; 3]);
}

#[test]
fn room_that_was_off_during_the_clear_stays_silent() {
    let mut school = School::new();
    school.raise(0, "siren");
    school.switch_off(2);
    school.clear(1);
    school.boot(2);
    school.run(HOUR_S);
    assert!(!school.rooms[2].has_sounded);
    assert_eq!((school.sounds(), school.rooms[0].reports), ([""; 3], 0));
}

#[test]
fn clear_from_an_isolated_room_ends_only_the_alarms_that_it_knew() {
    for is_clear_later in [false, true] {
        let mut school = School::new();
        school.raise(0, "drill");
        school.rooms[2].is_cut_off = true;
        for _ in 0..10 {
            school.clear(2);
        }
        school.boot(2);
        school.run(5 * HOUR_S);
        school.raise(0, "fire");
        if is_clear_later {
            school.clear(2);
        }
        school.rooms[2].is_cut_off = false;
        school.run(5);
        assert_eq!(school.sounds(), ["fire"; 3]);
        school.clear(2);
        assert_eq!(school.sounds(), [""; 3]);
    }
}

#[test]
fn alarm_that_is_still_sounding_on_the_other_side_spreads() {
    let mut school = School::new();
    school.rooms[2].is_cut_off = true;
    school.raise(2, "fire");
    school.run(5 * HOUR_S);
    school.clear(0);
    school.rooms[2].is_cut_off = false;
    school.run(5);
    assert_eq!(school.sounds(), ["fire"; 3]);
}

#[test]
fn summary_that_0_1_2_has_stored_raises_and_ends_the_alarm() {
    let mut school = School::new();
    school.store_summary(2, Some(alarm("old")));
    school.boot(2);
    school.run(5);
    assert_eq!(school.sounds(), ["old"; 3]);
    school.clear(0);
    assert_eq!(school.sounds(), [""; 3]);
    school.raise(0, "siren");
    school.store_summary(2, None);
    assert_eq!(school.sounds(), [""; 3]);
    school.raise(1, "fire");
    assert_eq!(school.sounds(), ["fire"; 3]);
}

#[test]
fn stored_tombstone_does_not_end_an_alarm_that_is_raised_without_a_trusted_time() {
    let mut school = School::new();
    school.raise(0, "drill");
    school.clear(0);
    school.store_summary(0, None);
    let site = &mut school.rooms[0].site;
    site.now = None;
    site.edit(Edit::Alarm(Some(alarm("fire")))).unwrap();
    assert_eq!(site.table().alarm.unwrap().sound, "fire");
}

#[test]
fn full_document_reuses_the_field_of_a_past_alarm_or_the_summary() {
    for has_only_summary in [false, true] {
        let mut school = School::new();
        if has_only_summary {
            school.store_summary(0, None);
        } else {
            school.raise(0, "past");
            school.clear(0);
        }
        let site = &mut school.rooms[0].site;
        let filler = |row: usize| {
            (
                Key::new("filler", &row.to_string(), "x"),
                Some(Value::Number(0)),
            )
        };
        site.write(
            (site.document.fields().count()..FULL_AT)
                .map(filler)
                .collect(),
        );
        assert!(site.document.is_full());
        for wanted in [Some(alarm("drill")), Some(alarm("fire")), None] {
            site.edit(Edit::Alarm(wanted.clone())).unwrap();
            assert_eq!(
                site.table().alarm.map(|one| one.sound),
                wanted.map(|one| one.sound)
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn weekly_drills_do_not_fill_the_document() {
    let mut school = School::new();
    for _ in 0..300 {
        school.raise(0, "drill");
        assert_eq!(school.sounds(), ["drill"; 3]);
        school.clear(1);
    }
    assert_eq!(school.rooms[0].site.document.fields().count(), 256);
}
