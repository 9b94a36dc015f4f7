//! What plays after all nodes have lost power or rebooted.

use std::thread::sleep;
use std::time::Duration;

use nix::sys::signal::Signal;
use testkit::{Process, seed, wait_until};

use super::building::{Building, Room, SENDER, cut_power};

const SONG_S: usize = 40;
/// How far behind the last position heard a resume may start.
const BEHIND_S: usize = 60;
/// How far ahead a resume may start. The leader is a buffer ahead of the rooms, and a room may have played nothing of the previous run.
const AHEAD_S: usize = 10;

#[test]
fn six_power_cuts_at_random_moments() {
    cut_power_repeatedly(6, 4.0);
}

/// The sender stays off after the first cut. Later cuts come at any time up to `longest_s` after the boot, even during the resume.
pub(super) fn cut_power_repeatedly(cuts: usize, longest_s: f64) {
    const HOSTS: [usize; 3] = [1, 2, 3];
    const LAP_S: usize = 4 * SONG_S;
    let building = Building::new(HOSTS.len(), 5, SONG_S);
    let mut rooms = HOSTS.map(|host| building.boot(host));
    let sender = building.send(&["--loop"]);
    building.wait_stored(&HOSTS, 5);
    building.edit(&HOSTS, "remove 5");
    let mut last = rooms[0].wait_heard(1)[0];
    // From the last song, a resume at the beginning is too far behind, and the first skip would reach the removed song.
    building.edit(&HOSTS, "play 4");
    for room in &rooms {
        wait_until("the fourth song", || {
            room.heard().iter().any(|second| *second > 3 * SONG_S)
        });
    }
    for cut in 0..cuts {
        cut_power(rooms.iter().map(|room| &**room).chain([&sender]));
        let heard = rooms.each_ref().map(Room::heard);
        assert!(
            heard.iter().flatten().all(|second| *second < LAP_S),
            "the removed song has played before cut {cut}: {heard:?}"
        );
        for first in heard.iter().filter_map(|heard| heard.first()) {
            let behind = (last + AHEAD_S + LAP_S - first) % LAP_S;
            assert!(
                behind <= BEHIND_S + AHEAD_S,
                "{heard:?} after {last}, before cut {cut}"
            );
        }
        last = heard
            .iter()
            .max_by_key(|heard| heard.len())
            .and_then(|heard| heard.last().copied())
            .unwrap_or(last);

        rooms = HOSTS.map(|host| {
            sleep(Duration::from_secs_f64(seed::between(0.0, 0.3)));
            building.boot(host)
        });
        if cut % 4 == 3 {
            skip(&building, &HOSTS, &rooms);
        }
        sleep(Duration::from_secs_f64(seed::between(0.0, longest_s)));
    }
    let stations = rooms.each_ref().map(|room| {
        room.wait_heard(2);
        room.events_named("on_air").pop().unwrap()["station"].clone()
    });
    assert!(
        stations.iter().all(|station| *station == stations[0]),
        "{stations:?}"
    );
}

/// Moves to the next song once all rooms play, so that the position changes by more than short runs would play.
fn skip(building: &Building, hosts: &[usize], rooms: &[Room]) {
    let heard: Vec<_> = rooms.iter().map(|room| room.wait_heard(1)[0]).collect();
    building.edit(hosts, "next");
    for (room, first) in rooms.iter().zip(heard) {
        wait_until("the next song", || {
            room.heard()
                .iter()
                .any(|second| second / SONG_S != first / SONG_S)
        });
    }
}

#[test]
fn paused_named_station_stays_paused_with_a_passphrase_and_without_multicast() {
    let building = Building::new(2, 3, SONG_S);
    building.lan.lock();
    for host in &building.lan.hosts {
        host.drop_group("0-65535");
    }
    let boot = |host| building.listen(host, &["--resident", "--station", "Bar"]);
    let rooms = [1, 2].map(boot);
    let sender = building.send(&["--station", "Bar"]);
    building.wait_stored(&[1, 2], 3);
    building.edit(&[1, 2], "next --station Bar");
    wait_until("the second song", || {
        rooms[0].heard().contains(&(SONG_S + 2))
    });
    building.edit(&[1, 2], "pause --station Bar");
    cut_power([&rooms[0], &rooms[1], &sender]);

    let paused_at = *rooms[0].heard().last().unwrap();
    let rooms = [1, 2].map(boot);
    rooms[0].assert_silent();
    assert_eq!(wait_restored(&[&rooms[0], &rooms[1]])["paused"], true);
    building.command("play --station Bar");
    for room in &rooms {
        let first = room.wait_heard(1)[0];
        assert!(first.abs_diff(paused_at) <= 3, "{first} after {paused_at}");
    }
}

#[test]
fn rebooted_services_continue_their_edited_loop_where_it_was() {
    let building = Building::new(1, 3, SONG_S);
    let service = || building.send(&["--resident", "--loop"]);
    let room = building.boot(1);
    let sender = service();
    building.wait_stored(&[SENDER, 1], 3);
    building.command("remove 3");
    building.command("next");
    wait_until("the second song", || room.heard().contains(&(SONG_S + 8)));
    for node in [&*room, &sender] {
        node.signal(Signal::SIGTERM);
    }
    for node in [&*room, &sender] {
        node.wait_for_code(0);
    }

    let last = *room.heard().last().unwrap();
    let room = building.boot(1);
    let _sender = service();
    let first = room.wait_heard(1)[0];
    assert!(
        (SONG_S + 5..last + AHEAD_S).contains(&first),
        "{first} after {last}"
    );
    building.command("next");
    wait_until("the first song", || room.heard().last() < Some(&SONG_S));
    let heard = room.heard();
    assert!(heard.iter().all(|second| *second < 2 * SONG_S), "{heard:?}");
}

#[test]
fn rooms_that_start_before_their_switch_unite_on_the_newest_state_without_multicast() {
    let building = Building::new(2, 3, SONG_S);
    for host in &building.lan.hosts {
        host.drop_group("0-65535");
    }
    let [fresh, stale] = [1, 2].map(|host| building.boot(host));
    let sender = building.send(&["--loop"]);
    building.wait_stored(&[1, 2], 3);
    stale.kill();
    building.edit(&[1], "play 3");
    wait_until("the third song", || {
        fresh.heard().contains(&(2 * SONG_S + 1))
    });
    cut_power([&*fresh, &sender]);

    let hosts = &building.lan.hosts[1..];
    for host in hosts {
        host.part_from(hosts.iter().filter(|other| other.ip != host.ip));
    }
    let [fresh, stale] = [1, 2].map(|host| building.boot(host));
    assert_eq!(fresh.wait_heard(3)[0] / SONG_S, 2);
    assert!(stale.wait_heard(3)[0] / SONG_S < 2);
    for host in hosts {
        host.join_again();
    }
    let station = &fresh.wait_event("on_air")["station"];
    stale.wait_event_that("on_air", |event| event["station"] == *station);
    assert_eq!(fresh.events_named("off_air").len(), 0);
}

fn wait_restored(nodes: &[&Process]) -> serde_json::Value {
    let restored = || {
        nodes
            .iter()
            .find_map(|node| node.events_named("restored").pop())
    };
    wait_until("a node to resume", || restored().is_some());
    restored().unwrap()
}
