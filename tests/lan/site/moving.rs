//! Rooms that move between stations.

use serde_json::{Value, json};
use testkit::sound::{tone, wav};
use testkit::{Host, Process, named, wait_until};

use super::building::{Building, leads, since_move, wait_playing};
use crate::network::common::BUFFER;

const STATIONS: [&str; 3] = ["main", "jazz", "kids"];

/// A room, and the index of the station that it should play.
struct Room {
    name: String,
    process: Process,
    station: usize,
}

#[test]
fn ten_rooms_move_between_three_stations_while_their_leaders_are_killed() {
    let building = Building::new(13);
    let senders = [0, 1, 2].map(|host| building.station(host, STATIONS[host], BUFFER));
    let mut rooms: Vec<_> = (0..10)
        .map(|number| {
            let name = format!("room{number}");
            let flags = if number % 2 == 0 { "--resident" } else { "" };
            Room {
                process: building.room(3 + number, &name, flags),
                name,
                station: 0,
            }
        })
        .collect();
    building.wait_online(0, 10);
    let tune = |room: &mut Room, station: usize| {
        room.station = station % STATIONS.len();
        building.tune(0, &room.name, STATIONS[room.station]);
    };
    let settle = |rooms: &[Room]| {
        for room in rooms {
            wait_playing(&room.process, STATIONS[room.station]);
        }
    };
    for (number, room) in rooms.iter_mut().enumerate() {
        if number % STATIONS.len() != 0 {
            tune(room, number);
        }
    }
    settle(&rooms);

    for (station, sender) in senders.iter().enumerate() {
        // One room leaves while the others elect a leader, and then that leader leaves too.
        sender.kill();
        let first = rooms.iter_mut().find(|room| room.station == station);
        tune(first.unwrap(), station + 1);
        let leader = wait_leader(&rooms, station);
        tune(&mut rooms[leader], station + 1);
        wait_leader(&rooms, station);
        settle(&rooms);
    }
    let leader = wait_leader(&rooms, 0);
    rooms.remove(leader).process.kill();
    let mover = rooms.iter_mut().find(|room| room.station == 0);
    tune(mover.unwrap(), 1);
    wait_leader(&rooms, 0);
    settle(&rooms);

    let listed = building.wait_online(1, 9);
    for room in &rooms {
        let row = listed.iter().find(|row| row["name"] == room.name).unwrap();
        let name = Some(STATIONS[room.station]).filter(|name| *name != "main");
        assert_eq!(row["station"], json!(name), "{}", room.name);
        let events = since_move(&room.process);
        let from_arrival = events.iter().rposition(|event| event["event"] == "on_air");
        let events = &events[from_arrival.unwrap()..];
        assert_eq!(named(events, "tuned_in").len(), 1, "{}", room.name);
        assert_eq!(named(events, "off_air"), [] as [Value; 0], "{}", room.name);
    }
}

/// Waits until exactly one room of the station leads it, and returns that room's index.
#[track_caller]
fn wait_leader(rooms: &[Room], station: usize) -> usize {
    let mut leaders = Vec::new();
    wait_until("one leader", || {
        let is_leader = |index: &usize| {
            let room = &rooms[*index];
            room.station == station && leads(&room.process)
        };
        leaders = (0..rooms.len()).filter(is_leader).collect();
        leaders.len() == 1
    });
    leaders[0]
}

/// The old station's nodes still send to the room's own socket, with tags that are valid only on their group.
#[test]
fn late_unicast_does_not_bring_a_moved_leader_back() {
    for is_locked in [false, true] {
        let building = Building::new(4);
        if is_locked {
            building.lan.lock();
        }
        building.lan.hosts.iter().for_each(Host::block_multicast);
        let main = building.station(0, "main", BUFFER);
        let _jazz = building.station(1, "jazz", BUFFER);
        let bar = building.room(2, "bar", "--priority 5");
        let hall = building.room(3, "hall", "");
        wait_playing(&bar, "main");
        wait_playing(&hall, "main");
        main.kill();
        wait_until("a takeover", || leads(&bar) != leads(&hall));
        let (name, mover, stayer) = if leads(&bar) {
            ("bar", &bar, &hall)
        } else {
            ("hall", &hall, &bar)
        };
        building.tune(0, name, "jazz");
        wait_playing(mover, "jazz");
        wait_until("a handover", || leads(stayer));
        mover.wait_events("stats", mover.events_named("stats").len() + 2);

        assert_eq!(named(&since_move(mover), "on_air").len(), 1);
        assert!(
            !mover.stderr().contains("different passphrase"),
            "{}",
            mover.stderr()
        );
        let joined = named(&stayer.events(), "joined");
        let times = joined.iter().filter(|event| event["name"] == name).count();
        assert!(times <= 1, "{joined:?}");
    }
}

#[test]
fn borrowed_station_yields_to_the_unnamed_one_and_a_chosen_one_is_kept() {
    let building = Building::new(4);
    let _jazz = building.station(0, "jazz", BUFFER);
    let bar = building.room(2, "bar", "--resident");
    let hall = building.room(3, "hall", "--resident");
    wait_playing(&bar, "jazz");
    wait_playing(&hall, "jazz");
    building.tune(0, "hall", "jazz");
    bar.kill();
    hall.kill();

    let bar = building.room(2, "bar", "--resident");
    let hall = building.room(3, "hall", "--resident");
    wait_playing(&bar, "jazz");
    wait_playing(&hall, "jazz");
    let _main = building.station(1, "main", BUFFER);
    wait_playing(&bar, "main");
    let rooms = building.wait_online(0, 2);
    let stations: Vec<_> = rooms.iter().map(|room| &room["station"]).collect();
    assert_eq!(stations, [&Value::Null, &json!("jazz")]);
    let titles = hall.events_named("track");
    assert!(titles.iter().all(|track| track["title"] == "jazz"));
}

#[test]
fn borrowing_room_goes_back_after_a_song_on_the_unnamed_station() {
    let building = Building::new(3);
    let _jazz = building.station(0, "jazz", BUFFER);
    let bar = building.room(2, "bar", "");
    wait_playing(&bar, "jazz");
    let song = building.lan.path("song.wav");
    std::fs::write(&song, wav(48_000, &tone(3_000, 900.0), &[])).unwrap();
    let _sender = building.start(1, "song", &format!("send {song} {BUFFER}"));
    bar.wait_event_that("track", |track| track["title"] == "song");
    bar.wait_event_that("tuned", |tuned| tuned["station"] == "jazz");
    wait_playing(&bar, "jazz");
}
