//! The site with partitions, lost disks, cloned cards and wrong passphrases, while nothing is on air.

use std::fs;
use std::process::Command;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::{Process, binary, on, wait_until};

use super::building::Building;

#[test]
fn edits_on_both_sides_of_a_partition_survive_on_any_one_disk() {
    let building = Building::new(3);
    let hosts = &building.lan.hosts;
    let bar = building.room(0, "bar", "--resident");
    let hall = building.room(1, "hall", "--resident");
    building.wait_rooms(2, |rooms| rooms.len() == 2);
    // Edit each row, so that both nodes have both rows before the partition.
    building.run(2, "volume bar 90");
    building.run(2, "volume hall 90");
    hosts[0].part_from(&hosts[1..]);
    for host in &hosts[1..] {
        host.part_from(&hosts[..1]);
    }
    building.wait_online(0, 1);
    building.run(0, "tune hall jazz");
    building.run(0, "volume bar 20");
    building.run(1, "rooms channel bar mono");
    building.run(1, "rooms delay hall 30ms");

    for host in hosts {
        host.join_again();
    }
    let has_all = |rooms: &[Value]| {
        matches!(rooms, [bar, hall] if bar["volume_percent"] == 20
            && bar["speakers"][0]["channel"] == "mono"
            && hall["station"] == "jazz"
            && hall["speakers"][0]["delay_ms"] == 30.0)
    };
    bar.wait_event_that("speaker", |event| event["channel"] == "mono");
    hall.wait_event_that("tuned", |event| event["station"] == "jazz");
    building.wait_rooms(2, has_all);
    // This edit is confirmed only once a disk has all earlier edits.
    bar.kill();
    building.run(1, "site name Café");
    hall.kill();

    let _hall = building.room(1, "hall", "--resident");
    let rooms = building.wait_rooms(2, has_all);
    assert_eq!([&rooms[0]["online"], &rooms[1]["online"]], [false, true]);
    let counted = building.lan.run(2, "rooms --expect 2");
    counted.exits(4).says(&["bar is offline"]);
    let refused = building.lan.run(2, "rooms remove hall");
    refused.exits(1).says(&["online"]);
    building.run(2, "rooms remove bar");
    building.wait_rooms(2, |rooms| rooms.len() == 1);
}

#[test]
fn cloned_card_and_second_listener_get_ids_of_their_own() {
    const LINE: &str = "listen --output null --resident";
    let building = Building::new(3);
    let original = building.start(0, "original", LINE);
    let id = building.wait_online(2, 1)[0]["id"].clone();
    building.run(2, &format!("tune {} off", id.as_str().unwrap()));
    original.signal(Signal::SIGTERM);
    original.wait_for_code(0);
    let mut copy = Command::new("cp");
    copy.arg("-r").args([building.disk(0), building.disk(1)]);
    assert!(copy.status().unwrap().success());
    building.lan.hosts[1].copy_machine_id(&building.lan.hosts[0]);

    let start = |round: &str| {
        [(1, "clone"), (0, "first"), (0, "second")]
            .map(|(host, name)| building.start(host, &format!("{name} {round}"), LINE))
    };
    let ids =
        |rooms: &[Value]| -> Vec<Value> { rooms.iter().map(|room| room["id"].clone()).collect() };
    let nodes = start("a");
    // Nodes with the same host name are not paired into one room, and only the original is off.
    let rooms = building.wait_rooms(2, |rooms| {
        rooms.len() == 3 && rooms.iter().filter(|room| room["off"] == true).count() == 1
    });
    let kept = rooms.iter().find(|room| room["id"] == id).unwrap();
    let address = building.lan.hosts[0].ip.to_string();
    assert_eq!(kept["speakers"][0]["address"], address);
    assert_eq!(kept["off"], true);

    for node in nodes {
        node.signal(Signal::SIGTERM);
        node.wait_for_code(0);
    }
    let _nodes = start("b");
    assert_eq!(ids(&building.wait_online(2, 3)), ids(&rooms));
}

#[test]
fn wrong_passphrase_changes_nothing_and_is_found_by_the_doctor() {
    let building = Building::new(3);
    let lan = &building.lan;
    lan.lock();
    let wrong = lan.path("wrong key");
    fs::write(&wrong, "not the words of this building\n").unwrap();
    let _floor = building.room(0, "floor", "");
    building.wait_online(2, 1);
    let as_stranger = |line: &str| {
        let mut command = on(&lan.hosts[1], binary());
        command.args(line.split_whitespace());
        command.env("LANRADIO_KEY_FILE", &wrong);
        Process::spawn_piped(command)
    };
    as_stranger("tune floor off").finish().exits(1);
    lan.run(1, "tune floor off --no-key").exits(1);
    assert_eq!(building.wait_online(2, 1)[0]["off"], false);

    const DOCTOR: &str = "doctor --output null --duration 4s --json";
    let gym = as_stranger("listen --output null --name gym --events -");
    gym.wait_event("stats");
    for doctor in [lan.run(2, DOCTOR), as_stranger(DOCTOR).finish()] {
        let report: Value = serde_json::from_slice(&doctor.exits(1).stdout).unwrap();
        let mut findings = report["findings"].as_array().unwrap().iter();
        let is_key_problem =
            |finding: &Value| finding["check"] == "key" && finding["level"] == "problem";
        assert!(findings.any(is_key_problem), "{report}");
    }
    assert_eq!(building.wait_online(2, 1)[0]["name"], "floor");
}

#[test]
fn node_that_keeps_guests_out_takes_commands_from_a_room_on_another_station() {
    let building = Building::new(3);
    let _jazz = building.station(0, "jazz", "--control guests");
    let office = building.room(1, "office", "--station silent --control guests");
    building.wait_online(0, 1);
    let url = format!(
        "{}/api/v1/stations/jazz/pause",
        office.page().trim_end_matches('/')
    );
    let status_at = |host: usize| {
        let url = url.clone();
        building.lan.hosts[host].enter(move || {
            let config = ureq::Agent::config_builder().http_status_as_error(false);
            let agent: ureq::Agent = config.proxy(None).build().into();
            agent.post(url).send_empty().unwrap().status().as_u16()
        })
    };
    wait_until("the office to control the station", || status_at(1) == 200);
    assert_eq!(status_at(2), 403);
}
