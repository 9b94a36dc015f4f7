//! Named stations are found by name and kept apart.

use lanradio::wire::StationId;
use lanradio::wire::directory::{Listing, Notice, directory_of, groups_of};
use nix::sys::signal::Signal;
use testkit::{Lan, Process, wait_until};

use super::{json, listener, sender, text};

fn groups(name: &str) -> Vec<std::net::SocketAddr> {
    groups_of(name, "239.255.77.77:5004".parse().unwrap()).collect()
}

fn first_song(node: &Process) -> serde_json::Value {
    node.wait_event("track")["title"].clone()
}

#[test]
fn stations_are_listed_chosen_by_name_and_keep_it_through_a_takeover() {
    let lan = Lan::new(4);
    assert!(text(lan.run(3, "stations").exits(0)).contains("nothing is on air"));
    let key = format!("--key-file {}", lan.path("hall.key"));
    lan.run(1, &format!("key {key}")).exits(0);
    let early = listener(&lan, 2, "early", "--station CAFÉ");
    let cafe = sender(&lan, 0, "jazz", "--station café");
    let _hall = sender(&lan, 1, "organ", &format!("--station hall {key}"));
    let late = listener(&lan, 2, "late", &format!("--station hall {key}"));
    assert_eq!([first_song(&early), first_song(&late)], ["jazz", "organ"]);

    let listed = || {
        json(lan.run(3, "stations --json"))["stations"]
            .as_array()
            .unwrap()
            .clone()
    };
    let is_listed = |expected: &str| {
        let line = |one: &serde_json::Value| {
            ["name", "title", "listeners", "key", "sent_by"]
                .map(|field| one[field].to_string())
                .join(" ")
        };
        wait_until(expected, || {
            listed()
                .iter()
                .map(line)
                .collect::<Vec<_>>()
                .join(", ")
                .replace('"', "")
                == expected
        });
    };
    is_listed("café jazz 1 false jazz, hall organ 1 true organ");
    lan.run(3, "listen -o null --timeout 3s")
        .exits(3)
        .says(&["café, hall", "--station"]);
    lan.run(3, "stop").exits(3).says(&["café, hall"]);

    cafe.wait_event("safe");
    cafe.signal(Signal::SIGINT);
    is_listed("café jazz 1 false early, hall organ 1 true organ");
    lan.run(3, "stop --station café").exits(0);
    is_listed("hall organ 1 true organ");
}

#[test]
fn listener_without_a_station_joins_the_only_one_and_stays_with_it() {
    let lan = Lan::new(3);
    let early = listener(&lan, 1, "early", "");
    let chosen = listener(&lan, 1, "chosen", "--group 239.255.77.77");
    let bar = sender(&lan, 0, "jazz", "--station bar");
    let late = listener(&lan, 2, "late", "");
    assert_eq!([first_song(&early), first_song(&late)], ["jazz"; 2]);
    bar.wait_nth_event("joined", 2);
    let _hall = sender(&lan, 0, "organ", "--station hall");
    lan.run(0, "stop --station bar").exits(0);
    bar.wait_for_code(0);
    assert_eq!(first_song(&listener(&lan, 2, "new", "")), "organ");
    let _bar = sender(&lan, 0, "blues", "--station bar");
    early.wait_stderr("now playing: blues");
    assert!(!early.stderr().contains("organ") && chosen.events_named("on_air").is_empty());
}

#[test]
fn two_names_that_map_to_one_group_are_kept_apart() {
    let lan = Lan::new(4);
    let twin = (0..)
        .map(|n| format!("room{n}"))
        .find(|name| groups(name)[0] == groups("bar")[0])
        .unwrap();
    let early = listener(&lan, 2, "early", "--station bar");
    let _other = sender(&lan, 0, "noise", &format!("--station {twin}"));
    let bar = sender(&lan, 1, "jazz", "--station bar");
    bar.wait_stderr("another station uses the group");
    let theirs = listener(&lan, 3, "theirs", &format!("--station {twin}"));
    assert_eq!([first_song(&early), first_song(&theirs)], ["jazz", "noise"]);
    lan.run(0, &format!("stop --station {twin}")).exits(0);
    assert_eq!(
        first_song(&listener(&lan, 3, "late", "--station bar")),
        "jazz"
    );
}

#[test]
fn forged_listing_does_not_divert_a_listener_with_the_passphrase() {
    let lan = Lan::new(3);
    lan.lock();
    let locked = listener(&lan, 1, "locked", "--station bar");
    let open = listener(&lan, 1, "open", "--station bar --no-key");
    let group = groups("bar")[3];
    let lure = Listing {
        name: "bar".into(),
        group,
        station: StationId(1),
        leader: String::new(),
        title: String::new(),
        artist: String::new(),
        listeners: 0,
        has_key: true,
        is_over: false,
    };
    lan.hosts[2]
        .socket()
        .send_to(
            &Notice::Listing(lure, Default::default()).to_bytes(),
            directory_of(group),
        )
        .unwrap();
    open.wait_stderr("joining bar");
    let _bar = sender(&lan, 0, "jazz", "--station bar");
    assert_eq!(first_song(&locked), "jazz");
    assert!(!locked.stderr().contains("joining"));
    let wrong = format!("--key-file {}", lan.path("wrong.key"));
    lan.run(2, &format!("key {wrong}")).exits(0);
    lan.run(2, &format!("listen -o null --timeout 4s {wrong}"))
        .exits(3)
        .says(&["a different passphrase"]);
}
