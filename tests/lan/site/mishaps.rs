//! What real nodes do when they meet another site: a neighbour with a passphrase, or a box that was set up on a desk.

use std::fs;

use jiff::{SignedDuration, Timestamp};
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::{FakeClock, Host, Process, binary, wait_until};

use super::building::Building;
use super::client::{Client, column, items};
use crate::friends::site_name::resolve;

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
    let building = with_last_host_apart();
    let clock = FakeClock::new(building.lan.dir.join("clock"), 0);
    let school =
        || [(0, "bar"), (1, "hall")].map(|(host, name)| resident(&building, host, name, &clock));
    let rooms = school();
    wait_founded(&building, &[0, 1]);
    building.run(0, "site name School");
    // The box would keep its choices in a building that is no older than itself, so two hours pass.
    for room in rooms {
        room.signal(Signal::SIGTERM);
        room.wait_for_code(0);
    }
    clock.set(2 * 3_600);
    let _rooms = school();
    let gym = resident(&building, 2, "gym", &clock);
    assert_ne!(
        wait_founded(&building, &[0, 1])["id"],
        wait_founded(&building, &[2])["id"]
    );
    building.run(2, "site max-volume 5");

    building.lan.hosts.iter().for_each(Host::join_again);
    let given_up = json!({
        "table": "settings", "row": "site", "column": "max_volume", "before": 5, "after": null,
    });
    let merged = gym.wait_event_that("site_merged", |merged| {
        merged["changes"].as_array().unwrap().contains(&given_up)
    });
    assert_eq!(merged["more"], 0);
    gym.wait_stderr("max-volume");
}

#[test]
fn cafe_keeps_its_settings_and_its_address_when_two_boxes_from_a_desk_join() {
    let building = with_last_host_apart();
    let lan = &building.lan;
    let clock = FakeClock::new(lan.dir.join("clock"), 0);
    let counter = resident(&building, 2, "counter", &clock);
    wait_founded(&building, &[2]);
    for line in ["site name Luna", "site max-volume 60", "site guests wishes"] {
        building.run(2, line);
    }
    let cafe = Client::new(lan, 2).get("site");
    let _boxes =
        [(0, "terrace"), (1, "hall")].map(|(host, name)| resident(&building, host, name, &clock));
    let desk = wait_founded(&building, &[0, 1]);
    assert_ne!(cafe["id"], desk["id"]);

    lan.hosts.iter().for_each(Host::join_again);
    wait_founded(&building, &[0, 1, 2]);
    for host in 0..3 {
        Client::new(lan, host).wait("site", |site| {
            let has_id =
                site["id"] == cafe["id"] || items(&site["former_ids"]).contains(&cafe["id"]);
            has_id
                && site["name"] == "Luna"
                && site["max_volume_percent"] == 60
                && site["guests"] == true
        });
    }
    // The new boxes answer the printed name even without the computer that first had it.
    counter.kill();
    for site in [cafe, desk] {
        let name = site["host_name"].as_str().unwrap();
        wait_until(name, || resolve(&lan.hosts[2], name).is_some());
    }
}

fn with_last_host_apart() -> Building {
    let building = Building::new(3);
    let hosts = &building.lan.hosts;
    hosts[2].part_from(&hosts[..2]);
    for host in &hosts[..2] {
        host.part_from(&hosts[2..]);
    }
    building
}

/// Starts a room that trusts `clock`, whatever the state of the machine's own clock.
fn resident(building: &Building, host: usize, name: &str, clock: &FakeClock) -> Process {
    let line = format!("listen --output null --resident --clock trusted --name {name}");
    let words: Vec<_> = line.split(' ').collect();
    building.lan.start_with(host, name, &words, |command| {
        command.env("XDG_STATE_HOME", building.disk(host));
        clock.apply(command);
    })
}

/// Waits until these hosts are one site that knows the time, and returns its report. A node without a site would adopt any other.
#[track_caller]
fn wait_founded(building: &Building, hosts: &[usize]) -> Value {
    let clients: Vec<_> = hosts
        .iter()
        .map(|host| Client::new(&building.lan, *host))
        .collect();
    let mut sites = Vec::new();
    wait_until("one site with an id and a time", || {
        sites = clients.iter().map(|client| client.get("site")).collect();
        sites.iter().all(|site| {
            site["id"].is_string()
                && site["id"] == sites[0]["id"]
                && site["timetable"]["clock"]["trusted"] == true
                && column(&site["rooms"], "online") == vec![true; hosts.len()]
        })
    });
    sites.swap_remove(0)
}
