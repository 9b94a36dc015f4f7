//! Tests of long network partitions, and of power cuts that leave the boxes with different queues.

use super::*;
use lanradio_wire::site::time::Source;

const HOUR_S: f64 = 3_600.0;
/// A partition that outlasts the timers of an hour, the 4,095 s in which a delay doubles from a second to an hour, and the 4,295 s that
/// fit into 32 bits of microseconds. The next longer timers take six hours. Like the soak's two hours, it is a whole number of laps.
const LONG_APART_S: f64 = 1.2 * HOUR_S;
/// The time within which the two sides of a healed partition merge into one station.
const UNITES_WITHIN_S: f64 = 15.0;

/// Three resident rooms that play a loop from their disks. The last one gets cut off.
struct Building {
    world: World,
    cards: [Card; 3],
    rooms: [Id; 3],
}

const STRAY: usize = 2;

impl Building {
    fn new() -> Building {
        let Cafe {
            mut world,
            cards: [first, second],
            rooms,
            sender,
        } = Cafe::new();
        let third = Card::default();
        let rooms = [rooms[0], rooms[1], world.listen("room", &resident(&third))];
        world.run(20.0);
        assert_eq!(third.names("songs").len(), SONGS.len());
        world.kill(sender);
        world.run(5.0);
        Building {
            world,
            cards: [first, second, third],
            rooms,
        }
    }

    fn cut_off(&mut self) {
        self.world.set_cut_off(self.rooms[STRAY], true);
        self.world.run(5.0);
    }

    fn heal(&mut self) {
        self.world.set_cut_off(self.rooms[STRAY], false);
        self.world.run(UNITES_WITHIN_S);
    }

    fn boot(&mut self, room: usize) {
        self.world.kill(self.rooms[room]);
        self.rooms[room] = self.world.listen("room", &resident(&self.cards[room]));
    }

    fn reboot_stray(&mut self) {
        self.boot(STRAY);
        self.cut_off();
    }

    /// Restarts both rooms that are not cut off at once.
    fn reboot_building(&mut self) {
        for room in 0..STRAY {
            self.boot(room);
        }
        self.world.run(5.0);
    }

    fn cut_power(&mut self) {
        for id in self.rooms {
            self.world.kill(id);
        }
        self.world.run(1.0);
    }

    fn change(&mut self, room: usize, change: fn(TrackId) -> Change, title: &str) {
        let song = self.world.song(self.rooms[room], title);
        self.world.change(self.rooms[room], change(song));
        self.world.run(1.0);
    }

    fn stop(&mut self, room: usize) {
        self.world.ask(self.rooms[room], Stop).unwrap();
        self.world.run(3.0);
    }

    fn titles(&mut self, room: usize) -> Vec<String> {
        let titles = self.world.titles(self.rooms[room]).into_iter();
        titles.map(|title| title.replace('*', "")).collect()
    }

    /// Runs for two seconds, and returns the song that these rooms play in step, if any.
    #[track_caller]
    fn common_song(&mut self, rooms: &[usize]) -> Option<String> {
        let ids = Vec::from_iter(rooms.iter().map(|room| self.rooms[*room]));
        for id in &ids {
            self.world[*id].heard.clear();
        }
        self.world.run(2.0);
        let last = |id: &Id| {
            self.world[*id]
                .runs()
                .last()
                .map(|(song, first, count)| (song.to_string(), first + count))
        };
        let positions = Vec::from_iter(ids.iter().map(last));
        let is_in_step = positions.iter().all(|other| match (&positions[0], other) {
            (Some(one), Some(other)) => one.0 == other.0 && one.1.abs_diff(other.1) <= 5,
            (one, other) => one == other,
        });
        let lines = Vec::from_iter(ids.iter().map(|id| &self.world[*id].lines));
        assert!(is_in_step, "{positions:?}: {lines:#?}");
        positions[0].clone().map(|(song, _)| song)
    }

    /// Heals the network. The stray room must join, and the others must not notice.
    ///
    /// `mishap` runs after the building's last command, so that only the number of rooms favours the building.
    #[track_caller]
    fn assert_building_wins(&mut self, mishap: impl FnOnce(&mut Building)) {
        self.change(0, Change::Play, "c");
        mishap(self);
        self.world.run(1.0);
        self.world[self.rooms[0]].heard.clear();
        self.heal();
        let runs = self.world[self.rooms[0]].runs();
        assert!(matches!(runs[..], [("c", _, 745..)]), "{runs:?}");
        assert_eq!(self.common_song(&[0, 1, STRAY]).as_deref(), Some("c"));
    }
}

#[test]
#[ignore = "slow"]
fn building_keeps_its_song_however_long_a_room_was_away_and_whoever_has_rebooted() {
    let longest_s = std::env::var_os("LANRADIO_SOAK").map_or(LONG_APART_S, |_| 2.0 * HOUR_S);
    for (building_boots, stray_boots, apart_s) in [
        (0, 0, 400.0),
        (0, 1, 400.0),
        (1, 0, 400.0),
        (1, 3, 10.0),
        (1, 2, longest_s),
    ] {
        println!("{building_boots} and {stray_boots} reboots, {apart_s} s");
        let mut building = Building::new();
        building.cut_off();
        for _ in 0..building_boots {
            building.reboot_building();
        }
        for _ in 0..stray_boots {
            building.reboot_stray();
        }
        building.world.run(apart_s);
        building.assert_building_wins(|building| building.change(STRAY, |_| Change::Pause, "a"));
    }
}

#[test]
#[ignore = "slow"]
fn paused_building_stays_paused() {
    let mut building = Building::new();
    building.cut_off();
    building.change(0, |_| Change::Pause, "a");
    building.reboot_stray();
    building.world.run(400.0);
    building.change(STRAY, Change::Play, "d");
    building.heal();
    assert_eq!(building.common_song(&[0, 1, STRAY]), None);
    building.change(STRAY, |_| Change::Resume, "a");
    assert_eq!(building.common_song(&[0, 1, STRAY]).as_deref(), Some("a"));
}

#[test]
#[ignore = "slow"]
fn later_command_decides_between_sides_with_as_many_rooms() {
    for (is_rebooted, [earlier, later]) in [
        (false, [0, STRAY]),
        (false, [STRAY, 0]),
        (true, [0, STRAY]),
        (true, [STRAY, 0]),
    ] {
        let mut building = Building::new();
        building.world.kill(building.rooms[1]);
        building.cut_off();
        if is_rebooted {
            building.reboot_stray();
        }
        building.world.run(400.0);
        for song in ["b", "a", "b"] {
            building.change(earlier, Change::Play, song);
        }
        building.world.run(20.0);
        building.change(later, Change::Play, "d");
        building.heal();
        let song = building.common_song(&[0, STRAY]);
        assert_eq!(song.as_deref(), Some("d"), "{is_rebooted}, {later}");
    }
}

#[test]
#[ignore = "slow"]
fn stored_version_decides_a_tie_without_a_trusted_time() {
    let mut building = Building::new();
    building.world.kill(building.rooms[1]);
    building.cut_off();
    building.reboot_stray();
    for id in building.world.running() {
        building.world[id].services().transport.system.clock.source = Source::Untrusted;
    }
    building.world.run(400.0);
    building.change(STRAY, Change::Play, "b");
    building.change(0, Change::Play, "d");
    building.heal();
    assert_eq!(building.common_song(&[0, STRAY]).as_deref(), Some("b"));
}

#[test]
#[ignore = "slow"]
fn single_removal_of_a_stray_room_is_merged_and_its_clear_is_not() {
    for is_rebooted in [false, true] {
        let mut building = Building::new();
        building.cut_off();
        if is_rebooted {
            building.reboot_stray();
        }
        building.change(STRAY, Change::Remove, "b");
        building.assert_building_wins(|building| building.change(STRAY, |_| Change::Clear, "a"));
        assert_eq!(building.titles(0), ["a", "c", "d"], "{is_rebooted}");
    }
}

#[test]
#[ignore = "slow"]
fn stop_of_a_stray_room_does_not_silence_the_building_even_after_a_power_cut() {
    for is_rebooted in [false, true] {
        let mut building = Building::new();
        building.cut_off();
        if is_rebooted {
            building.reboot_stray();
        }
        building.world.run(400.0);
        building.assert_building_wins(|building| building.stop(STRAY));
        building.cut_power();
        for room in (0..3).rev() {
            building.boot(room);
        }
        building.world.run(UNITES_WITHIN_S);
        assert_eq!(building.common_song(&[0, 1, STRAY]).as_deref(), Some("c"));
    }
}

#[test]
#[ignore = "slow"]
fn old_stop_of_a_stray_room_does_not_silence_the_building() {
    for is_rebooted in [false, true] {
        let mut building = Building::new();
        building.cut_off();
        if is_rebooted {
            building.reboot_stray();
        }
        building.stop(STRAY);
        building.world.run(400.0);
        building.assert_building_wins(|_| ());
    }
}

#[test]
#[ignore = "slow"]
fn stop_of_a_stray_room_does_not_silence_a_building_that_has_just_resumed() {
    let mut building = Building::new();
    building.cut_off();
    building.reboot_building();
    building.world.run(20.0);
    building.stop(STRAY);
    building.heal();
    assert!(building.common_song(&[0, 1, STRAY]).is_some());
}

#[test]
#[ignore = "slow"]
fn stop_of_the_building_ends_the_music_of_a_stray_room() {
    for is_rebooted in [false, true] {
        let mut building = Building::new();
        building.cut_off();
        building.stop(0);
        if is_rebooted {
            building.reboot_stray();
        }
        building.world.run(400.0);
        building.change(STRAY, Change::Play, "c");
        building.heal();
        assert_eq!(building.common_song(&[0, 1, STRAY]), None, "{is_rebooted}");
    }
}

#[test]
#[ignore = "slow"]
fn music_continues_when_a_box_with_an_old_queue_boots_first() {
    for (is_stopped, head_start_s) in [(false, 3.0), (false, 30.0), (true, 3.0), (true, 30.0)] {
        let mut building = Building::new();
        building.world.kill(building.rooms[STRAY]);
        building.world.disk.put("new", 600);
        if is_stopped {
            building.stop(0);
        }
        let sender = building.world.send("sender", &["new"], &looped());
        building.world.run(20.0);
        if !is_stopped {
            building.change(0, Change::Play, "new");
            for song in &SONGS {
                building.change(0, Change::Remove, song);
            }
        }
        building.world.kill(sender);
        building.cut_power();
        building.boot(STRAY);
        building.world.run(head_start_s);
        for room in 0..STRAY {
            building.boot(room);
        }
        building.world.run(UNITES_WITHIN_S);
        let song = building.common_song(&[0, 1, STRAY]);
        assert_eq!(
            song.as_deref(),
            Some("new"),
            "{is_stopped}, {head_start_s} s"
        );
    }
}
