//! The site's list of problems: each fault appears on every node, and disappears once it is mended.

use jiff::tz::TimeZone;

use super::disk::DEAD_RADIO;
use super::storage::{Card, Fault};
use super::world::{EPOCH_US, WallClock};
use super::{Flags, Id, World, flags, looped, no_standby, resident};
use crate::features::library::request::{Choice, Enqueue, When};
use crate::features::timetable::request::{EditTimetable, GetSituation};
use crate::reporting::monitor::problem::{Code, Problem};
use lanradio_core::site::{Edit, SavedEdit};
use lanradio_timetable::{self as timetable, Action, Rule};
use lanradio_wire::Channel;
use lanradio_wire::command::Change;
use lanradio_wire::site::time::Source;

/// All channels of a station. The site's datagrams still arrive.
pub(super) const STATION_CHANNELS: &[Channel] = &[
    Channel::Media,
    Channel::Rtcp,
    Channel::Control,
    Channel::Unicast,
];

impl World {
    /// A node's list, as a client that watches the site gets it.
    pub(super) fn problems(&mut self, id: Id) -> Vec<Problem> {
        self[id].services().site_report().problems
    }

    /// Asserts that every running node lists exactly these sentences.
    #[track_caller]
    pub(super) fn assert_listed(&mut self, expected: &[(Code, &str)]) {
        for id in self.running() {
            let problems = self.problems(id);
            let listed = Vec::from_iter(problems.iter().map(|one| (one.code, one.text.as_str())));
            assert_eq!(listed, expected, "at {id:?}");
        }
    }

    fn add_rule(&mut self, id: Id, when: &str, action: Action) {
        let edit = Box::new(timetable::Edit::AddRules {
            rules: vec![Rule::new(when.parse().unwrap(), action)],
            replaces: false,
            zone: Some(TimeZone::get("UTC").unwrap()),
        });
        let number = self.random.bits();
        self.ask(
            id,
            EditTimetable {
                number,
                edit,
                guard: Default::default(),
            },
        )
        .unwrap();
    }
}

/// Two resident rooms with nothing on air, and the card of the second.
fn cafe() -> (World, [Id; 2], Card) {
    let mut world = World::with(&["a", "b"]);
    let card = Card::default();
    let counter = world.listen("Counter", &resident(&Card::default()));
    let terrace = world.listen("Terrace", &resident(&card));
    world.run(6.0);
    (world, [counter, terrace], card)
}

#[test]
#[ignore = "slow"]
fn site_that_plays_pauses_skips_and_loses_its_sender_has_no_problem() {
    let (mut world, [counter, terrace], _) = cafe();
    let sender = world.send("laptop", &["a", "b"], &looped());
    for change in [Change::Pause, Change::Resume, Change::Next(None)] {
        world.run(20.0);
        world.change(counter, change);
    }
    world.kill(sender);
    world.run(40.0);
    for room in [counter, terrace] {
        assert!(
            world[room].events("problem").is_empty(),
            "{:?}",
            world[room].lines
        );
    }
}

#[test]
fn missing_device_is_listed_with_nothing_on_air_until_it_is_back() {
    let (mut world, [counter, terrace], _) = cafe();
    let unplugged_at_s = ((EPOCH_US + world.now.as_micros()) / 1_000_000) as i64;
    world[terrace].set_unplugged(true);
    world.run(5.0);
    world.assert_listed(&[(Code::NoDevice, "Terrace has no loudspeaker.")]);

    // A node that starts later knows when it began.
    world.run(100.0);
    let porch = world.listen("Porch", &flags());
    world.run(3.0);
    let problem = world.problems(porch).remove(0);
    assert_eq!(problem.room.as_deref(), Some("Terrace"));
    assert_eq!(problem.remedy, "Plug it in, or choose another.");
    assert!(
        problem.since.as_second().abs_diff(unplugged_at_s) <= 2,
        "{problem:?}"
    );

    world[terrace].set_unplugged(false);
    world.run(4.0);
    world.assert_listed(&[]);
    let events = world[counter].events("problem");
    let states = Vec::from_iter(events.iter().map(|event| event["active"].as_bool()));
    assert_eq!(states, [Some(true), Some(false)]);
    assert_eq!(events[0]["code"], "no_device");
}

#[test]
fn room_whose_device_is_being_recorded_is_listed_with_that_reason() {
    let (mut world, [_, terrace], _) = cafe();
    world[terrace].output().state.is_recorded = true;
    world.run(5.0);
    let text = "Terrace is silent while its computer sends what it plays.";
    world.assert_listed(&[(Code::NoDevice, text)]);
}

#[test]
#[ignore = "slow"]
fn resident_without_power_is_offline_once_even_while_its_leader_misses_it() {
    let (mut world, [counter, terrace], card) = cafe();
    world.send("laptop", &["a", "b"], &looped());
    world.run(10.0);
    world.kill(terrace);
    world.run(15.0);
    world.assert_listed(&[(Code::RoomOffline, "Terrace is offline.")]);
    let remedy = world.problems(counter).remove(0).remedy;
    let (before_removing, _) = remedy.split_once("remove it").unwrap();
    assert!(before_removing.contains("To replace"), "{remedy}");
    world.listen("Terrace", &resident(&card));
    world.run(6.0);
    world.assert_listed(&[]);
}

#[test]
#[ignore = "slow"]
fn resident_that_is_removed_or_replaced_is_missed_no_longer() {
    for edit in [
        Edit::Remove("Terrace".into()),
        Edit::Rename("spare".into(), Some("Terrace".into())),
    ] {
        let (mut world, [counter, terrace], _) = cafe();
        world.listen("spare", &resident(&Card::default()));
        let sender = world.send("laptop", &["a", "b"], &looped());
        world.run(10.0);
        world.kill(terrace);
        world.run(15.0);
        assert_eq!(world.status(sender)["missing"][0]["name"], "Terrace");
        world.edit_site(counter, edit).unwrap();
        world.run(3.0);
        world.assert_listed(&[]);
        assert!(world.status(sender)["missing"][0].is_null());
        world.run(75.0);
        world.assert_listed(&[]);
    }
}

#[test]
#[ignore = "slow"]
fn plain_listener_that_dies_during_the_music_is_only_a_note() {
    let (mut world, [counter, _], _) = cafe();
    let attic = world.listen("attic", &flags());
    world.send("laptop", &["a", "b"], &looped());
    world.run(10.0);
    world.kill(attic);
    world.run(15.0);
    world.assert_listed(&[(Code::RoomOffline, "attic is offline.")]);
    let level = world.problems(counter)[0].level;
    assert_eq!(level, crate::reporting::monitor::problem::Level::Note);
}

#[test]
fn room_that_the_music_does_not_reach_is_listed() {
    let (mut world, ..) = cafe();
    let attic = world.listen("attic", &no_standby());
    world[attic].blocked = STATION_CHANNELS;
    world.send("laptop", &["a", "b"], &looped());
    world.run(20.0);
    let text = "attic is silent, because the music does not reach it.";
    world.assert_listed(&[(Code::NoSignal, text)]);
}

#[test]
#[ignore = "slow"]
fn repeated_gaps_are_dropouts() {
    let (mut world, ..) = cafe();
    let attic = world.listen("attic", &no_standby());
    world.send("laptop", &["a", "b"], &looped());
    for _ in 0..4 {
        world.run(5.0);
        world[attic].blocked = STATION_CHANNELS;
        world.run(0.9);
        world[attic].blocked = &[];
    }
    world.assert_listed(&[(Code::Dropouts, "attic has gaps in its sound.")]);
    world.run(35.0);
    world.assert_listed(&[]);
}

#[test]
fn disk_that_is_full_or_read_only_is_listed_without_any_edit() {
    for (fault, code, state) in [
        (Fault::Full, Code::DiskFull, "is full"),
        (Fault::ReadOnly, Code::DiskReadOnly, "is read-only"),
    ] {
        let (mut world, _, card) = cafe();
        card.contents().fault = fault;
        let text = format!(
            "The disk of Terrace {state}, so a restart loses its latest settings and songs."
        );
        for _ in 0..5 {
            world.run(20.0);
            world.assert_listed(&[(code, &text)]);
        }
        card.contents().fault = Fault::None;
        world.run(40.0);
        world.assert_listed(&[]);
    }
}

#[test]
fn disk_that_hangs_is_listed() {
    let (mut world, [counter, _], card) = cafe();
    card.contents().fault = Fault::Hangs;
    world.run(30.0);
    let codes = Vec::from_iter(world.problems(counter).iter().map(|one| one.code));
    assert_eq!(codes, [Code::DiskFailing]);
}

#[test]
fn station_whose_encoder_stalls_names_its_rooms() {
    let (mut world, [counter, _], _) = cafe();
    world.disk.set_stalled(true);
    world.send("laptop", &["a", "b"], &flags());
    world.run(20.0);
    let text = "In Counter, Terrace, the music keeps stalling.";
    world.assert_listed(&[(Code::StationWaiting, text)]);
    assert_eq!(world.problems(counter)[0].station.as_deref(), Some("-"));
    world.disk.set_stalled(false);
    world.run(25.0);
    world.assert_listed(&[]);
}

#[test]
#[ignore = "slow"]
fn radio_that_does_not_answer_is_listed_for_a_while_unless_other_music_plays_on() {
    for has_music in [false, true] {
        let (mut world, [counter, _], _) = cafe();
        if has_music {
            world.send("laptop", &["a", "b"], &looped());
        }
        world.run(5.0);
        let enqueue = play_radio(&mut world, counter, DEAD_RADIO);
        world.enqueue(counter, enqueue).unwrap_err();
        world.run(3.0);
        if !has_music {
            world.assert_listed(&[(Code::RadioUnreachable, RADIO_IS_GONE)]);
            world.run(35.0);
        }
        world.assert_listed(&[]);
    }
}

#[test]
fn radio_that_hangs_is_starting_and_is_blamed_for_the_silence_until_it_sounds() {
    let (mut world, [counter, terrace], _) = cafe();
    world.disk.set_stalled(true);
    let enqueue = play_radio(&mut world, counter, "http://radio.example.com/slow");
    world.enqueue(counter, enqueue).unwrap();
    world.run(15.0);
    for node in [counter, terrace] {
        assert_eq!(world.queue(node)["starting"], true);
    }
    world.assert_listed(&[(Code::RadioUnreachable, RADIO_IS_GONE)]);
    world.disk.set_stalled(false);
    world.run(5.0);
    for node in [counter, terrace] {
        let queue = world.queue(node);
        assert!(
            queue["starting"].is_null() && queue["held_by"] == "radio",
            "{queue}"
        );
    }
    world.run(10.0);
    world.assert_listed(&[]);
}

const RADIO_IS_GONE: &str =
    "In Counter, Terrace, the radio Gone FM does not answer or has no sound.";

/// Saves a radio as Gone FM, and returns the request that plays it now.
fn play_radio(world: &mut World, node: Id, address: &str) -> Enqueue {
    let save = SavedEdit::SaveRadio("Gone FM".into(), address.into());
    world.edit_site(node, Edit::Saved(save)).unwrap();
    Enqueue {
        when: When::Now,
        ..Enqueue::new(1, Choice::Radio("Gone FM".into()))
    }
}

#[test]
fn scheduled_music_whose_disk_is_away_is_listed_and_warned_of_until_it_plays() {
    let (mut world, [counter, terrace], _) = cafe();
    world.offer(counter, &["a", "b"]);
    let action = Action::Play {
        music: "Album".into(),
        shuffle: false,
    };
    // The world begins at 06:16:40.
    world.add_rule(terrace, "06:17-07:00", action);
    world.set_available(counter, false);
    world.run(35.0);
    let text = "The scheduled music Album cannot start in Counter, Terrace.";
    world.assert_listed(&[(Code::MusicCannotStart, text)]);
    let situation = world.ask(terrace, GetSituation).unwrap();
    assert_eq!(situation.conditions.len(), 1);

    world.set_available(counter, true);
    world.run(25.0);
    assert_eq!(world[terrace].songs(), ["a"]);
    world.assert_listed(&[]);
}

#[test]
fn untrusted_clock_is_a_problem_only_while_there_are_rules() {
    let mut world = World::new();
    let clock = WallClock {
        source: Source::Untrusted,
        ahead_us: 0,
    };
    let hall = world.listen("hall", &Flags { clock, ..flags() });
    world.run(6.0);
    world.assert_listed(&[]);
    world.add_rule(hall, "08:00", Action::Announce("bell".into()));
    world.run(2.0);
    let text = "No clock can be trusted, so the timetable does nothing.";
    world.assert_listed(&[(Code::ClockUntrusted, text)]);
}

#[test]
fn volume_limit_of_zero_is_a_problem_for_rooms_that_have_bells() {
    let mut world = World::new();
    let hall = world.listen("hall", &flags());
    world.run(6.0);
    world.edit_site(hall, Edit::MaxVolume(Some(0))).unwrap();
    world.run(2.0);
    world.assert_listed(&[]);
    world.add_rule(hall, "08:00", Action::Announce("bell".into()));
    world.run(2.0);
    let text = "hall cannot sound its bells, because the site's volume limit is 0.";
    world.assert_listed(&[(Code::CannotRing, text)]);
}

#[test]
fn edit_is_listed_as_overruled_only_if_the_winner_did_not_know_it() {
    for is_concurrent in [false, true] {
        let (mut world, [counter, terrace], _) = cafe();
        world.set_cut_off(terrace, is_concurrent);
        world.edit_site(terrace, Edit::MaxVolume(Some(50))).unwrap();
        world.run(5.0);
        world.set_cut_off(terrace, true);
        world.edit_site(counter, Edit::MaxVolume(Some(80))).unwrap();
        world.run(20.0);
        world.set_cut_off(terrace, false);
        world.run(15.0);
        if is_concurrent {
            let text = "A change of the site's max volume at Terrace was overruled by one that was made elsewhere.";
            world.assert_listed(&[(Code::EditOverruled, text)]);
            world.edit_site(counter, Edit::MaxVolume(Some(50))).unwrap();
            world.run(3.0);
        }
        world.assert_listed(&[]);
    }
}
