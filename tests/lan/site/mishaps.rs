//! What real nodes do when they meet another site: a neighbour with a passphrase, or a box that was set up on a desk.

use std::fs;

use jiff::{SignedDuration, Timestamp};
use serde_json::json;
use testkit::{Process, binary};

use super::building::Building;

/// Puts a station with a passphrase on air, on the group of the unnamed station.
fn locked_neighbour(building: &Building, host: usize) -> Process {
    let key = building.lan.path("neighbour.key");
    fs::write(&key, "abacus abdomen abide ability able abnormal\n").unwrap();
    building.station(host, "main", &format!("--key-file {key}"))
}

#[test]
fn scheduled_music_plays_beside_a_neighbour_with_a_passphrase() {
    let building = Building::new(3);
    building.write_song("music/Jazz/alto.wav", 20, 300.0);
    let library = building.lan.path("music");
    let _neighbour = locked_neighbour(&building, 2);
    let rooms = [
        building.room(
            0,
            "bar",
            &format!("--resident --clock trusted --library {library}"),
        ),
        building.room(1, "hall", "--resident --clock trusted"),
    ];
    building.wait_output(binary(), 1, "search alto", "alto");
    building.run(1, "schedule zone UTC");
    let time = |hours| (Timestamp::now() + SignedDuration::from_hours(hours)).strftime("%T");
    let rule = format!("schedule add daily_{}-{} --play Jazz", time(-1), time(1));
    building.output_of(binary(), 1, &rule);
    for room in &rooms {
        room.wait_event_that("track", |track| track["title"] == "alto");
    }
}

#[test]
fn upload_plays_beside_a_neighbour_with_a_passphrase() {
    let building = Building::new(2);
    building.write_song("alto.wav", 20, 300.0);
    let _neighbour = locked_neighbour(&building, 1);
    let room = building.room(0, "bar", "");
    room.wait_event("tuned_in");
    let song = fs::read(building.lan.path("alto.wav")).unwrap();
    building.post(0, &room, "songs?name=alto.wav", song);
    room.wait_event_that("track", |track| track["title"] == "alto");
}

#[test]
fn box_set_up_elsewhere_reports_the_setting_lost_in_the_merge() {
    let building = Building::new(3);
    let hosts = &building.lan.hosts;
    hosts[2].part_from(&hosts[..2]);
    for host in &hosts[..2] {
        host.part_from(&hosts[2..]);
    }
    let [_bar, _hall, gym] = [(0, "bar"), (1, "hall"), (2, "gym")]
        .map(|(host, name)| building.room(host, name, "--resident"));
    building.wait_online(0, 2);
    building.wait_online(2, 1);
    building.run(0, "site name School");
    building.run(2, "site max-volume 5");

    for host in hosts {
        host.join_again();
    }
    let given_up = json!({
        "table": "settings", "row": "site", "column": "max_volume", "before": 5, "after": null,
    });
    let merged = gym.wait_event_that("site_merged", |merged| {
        merged["changes"].as_array().unwrap().contains(&given_up)
    });
    assert_eq!(merged["more"], 0);
    gym.wait_stderr("max-volume");
}
