//! Named stations are found by name and kept apart.

use lanradio::wire::StationId;
use lanradio::wire::directory::{Listing, Notice, directory_of, groups_of};
use nix::sys::signal::Signal;

use super::{await_line, json, listener, run, sender, text};
use crate::lan::net::Lan;
use crate::lan::process::{Node, wait_until};

fn groups(name: &str) -> Vec<std::net::SocketAddr> {
    groups_of(name, "239.255.77.77:5004".parse().unwrap()).collect()
}

fn first_song(node: &mut Node) -> serde_json::Value {
    node.await_event("track", 1)["title"].clone()
}

#[test]
fn stations_are_listed_chosen_by_name_and_keep_it_through_a_takeover() {
    let lan = Lan::new(4);
    assert!(text(run(&lan, 3, "stations").exits(0)).contains("nothing is on air"));
    let key = format!("--key-file {}", lan.path("hall.key"));
    run(&lan, 1, &format!("key {key}")).exits(0);
    let mut early = listener(&lan, 2, "early", "--station CAFÉ");
    let mut cafe = sender(&lan, 0, "jazz", "--station café");
    let _hall = sender(&lan, 1, "organ", &format!("--station hall {key}"));
    let mut late = listener(&lan, 2, "late", &format!("--station hall {key}"));
    assert_eq!(
        [first_song(&mut early), first_song(&mut late)],
        ["jazz", "organ"]
    );

    let listed = || {
        json(run(&lan, 3, "stations --json"))["stations"]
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
    run(&lan, 3, "listen -o null --timeout 3s")
        .exits(3)
        .says(&["café, hall", "--station"]);
    run(&lan, 3, "stop").exits(3).says(&["café, hall"]);

    cafe.await_event("safe", 1);
    cafe.signal(Signal::SIGINT);
    is_listed("café jazz 1 false early, hall organ 1 true organ");
    run(&lan, 3, "stop --station café").exits(0);
    is_listed("hall organ 1 true organ");
}

#[test]
fn a_listener_without_a_choice_takes_the_only_station_and_stays_with_it() {
    let lan = Lan::new(3);
    let (mut early, chosen) = (
        listener(&lan, 1, "early", ""),
        listener(&lan, 1, "chosen", "--group 239.255.77.77"),
    );
    let mut bar = sender(&lan, 0, "jazz", "--station bar");
    let mut late = listener(&lan, 2, "late", "");
    assert_eq!([first_song(&mut early), first_song(&mut late)], ["jazz"; 2]);
    bar.await_event("joined", 2);
    let _hall = sender(&lan, 0, "organ", "--station hall");
    run(&lan, 0, "stop --station bar").exits(0);
    bar.wait_for_code(0);
    assert_eq!(first_song(&mut listener(&lan, 2, "new", "")), "organ");
    let _bar = sender(&lan, 0, "blues", "--station bar");
    await_line(&early, "now playing: blues");
    assert!(!early.stderr().contains("organ") && chosen.events_named("on_air").is_empty());
}

#[test]
fn two_names_with_one_group_get_out_of_each_others_way() {
    let lan = Lan::new(4);
    let twin = (0..)
        .map(|n| format!("room{n}"))
        .find(|name| groups(name)[0] == groups("bar")[0])
        .unwrap();
    let mut early = listener(&lan, 2, "early", "--station bar");
    let _other = sender(&lan, 0, "noise", &format!("--station {twin}"));
    let bar = sender(&lan, 1, "jazz", "--station bar");
    await_line(&bar, "another station has the group");
    let mut theirs = listener(&lan, 3, "theirs", &format!("--station {twin}"));
    assert_eq!(
        [first_song(&mut early), first_song(&mut theirs)],
        ["jazz", "noise"]
    );
    run(&lan, 0, &format!("stop --station {twin}")).exits(0);
    assert_eq!(
        first_song(&mut listener(&lan, 3, "late", "--station bar")),
        "jazz"
    );
}

#[test]
fn invented_listings_lure_nobody_away_who_has_the_passphrase() {
    let lan = Lan::new(3);
    lan.lock();
    let (mut locked, open) = (
        listener(&lan, 1, "locked", "--station bar"),
        listener(&lan, 1, "open", "--station bar --no-key"),
    );
    let (group, none) = (groups("bar")[3], String::new);
    let lure = Listing {
        name: "bar".into(),
        group,
        station: StationId(1),
        leader: none(),
        title: none(),
        artist: none(),
        listeners: 0,
        has_key: true,
        is_over: false,
    };
    lan.hosts[2]
        .socket()
        .send_to(&Notice::Listing(lure).to_bytes(), directory_of(group))
        .unwrap();
    await_line(&open, "tuning to bar");
    let _bar = sender(&lan, 0, "jazz", "--station bar");
    assert_eq!(first_song(&mut locked), "jazz");
    assert!(!locked.stderr().contains("tuning"));
    let wrong = format!("--key-file {}", lan.path("wrong.key"));
    run(&lan, 2, &format!("key {wrong}")).exits(0);
    run(&lan, 2, &format!("listen -o null --timeout 4s {wrong}"))
        .exits(3)
        .says(&["another passphrase"]);
}
