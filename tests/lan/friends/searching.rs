//! Stations are found without multicast: by broadcast, by remembered peers and by `--peer`.

use std::fs;

use testkit::{Host, Lan, Process, inside, ip_inside, wait_until};

use super::{MULTICAST, filter, json, listener, sender, text};

fn without_multicast(count: usize) -> Lan {
    let lan = Lan::new(count);
    lan.hosts.iter().for_each(|host| filter(host, MULTICAST));
    lan
}

fn only_unicast(count: usize) -> Lan {
    let lan = without_multicast(count);
    for host in &lan.hosts {
        filter(host, "ip daddr 10.77.0.255");
    }
    lan
}

fn ip(host: &Host, words: &str) {
    ip_inside(&host.namespace, &words.split(' ').collect::<Vec<_>>());
}

fn first_song(node: &Process) -> serde_json::Value {
    node.wait_event("track")["title"].clone()
}

#[test]
fn broadcast_finds_the_station_for_rooms_senders_and_commands() {
    let lan = without_multicast(4);
    let early = listener(&lan, 1, "early", "");
    let studio = sender(&lan, 0, "jazz", "");
    let late = listener(&lan, 2, "late", "");
    assert_eq!([first_song(&early), first_song(&late)], ["jazz"; 2]);
    lan.run(3, &format!("add {}", lan.path("jazz.wav")))
        .exits(0);
    lan.run(3, "pause").exits(0);
    early.wait_event("paused");
    late.wait_event("paused");
    lan.run(3, "stop").exits(0);
    studio.wait_for_code(0);
}

#[test]
fn names_and_the_passphrase_work_without_multicast() {
    let lan = without_multicast(3);
    lan.lock();
    let undecided = listener(&lan, 1, "undecided", "");
    let _bar = sender(&lan, 0, "jazz", "--station bar");
    let named = listener(&lan, 2, "named", "--station bar");
    assert_eq!([first_song(&undecided), first_song(&named)], ["jazz"; 2]);
    let listed = json(lan.run(2, "stations --json"));
    assert_eq!(listed["stations"][0]["name"], "bar");
    lan.run(2, "status --station bar --no-key")
        .exits(1)
        .says(&["has a passphrase"]);
    lan.run(2, "stop --station bar").exits(0);
}

#[test]
fn qr_finds_the_page_of_another_computer_while_nothing_is_on_air() {
    let lan = without_multicast(2);
    lan.lock();
    lan.run(1, "qr").exits(3);
    let room = listener(&lan, 0, "room", "");
    room.wait_stderr("http://");
    let printed = text(lan.run(1, "qr").exits(0));
    let expected = format!("http://{}:7777/#key=", lan.hosts[0].ip);
    assert!(printed.starts_with(&expected), "{printed}");
}

#[test]
fn qr_does_not_print_the_loopback_page_of_another_computer() {
    let lan = without_multicast(2);
    let studio = sender(&lan, 0, "jazz", "--page 127.0.0.1:8080");
    studio.wait_event("track");
    lan.run(1, "qr")
        .exits(1)
        .says(&["no web page that other devices can open"]);
}

#[test]
fn ipv6_stations_are_found_through_the_all_nodes_group() {
    let lan = Lan::new(2);
    for host in &lan.hosts {
        filter(host, "ip6 daddr ff15::/16");
    }
    let _studio = sender(&lan, 0, "jazz", "--group ff15::77");
    let room = listener(&lan, 1, "room", "--group ff15::77");
    assert_eq!(first_song(&room), "jazz");
}

#[test]
fn remembered_peers_find_the_station_without_broadcast() {
    let lan = only_unicast(2);
    let _studio = sender(&lan, 0, "jazz", "");
    let state = lan.dir.join("state");
    let listen = |name, flags: &[&str]| {
        let words = [&["listen", "--output", "null"], flags].concat();
        lan.start_with(1, name, &words, |command| {
            command.env("STATE_DIRECTORY", &state);
        })
    };
    listen("lost", &["--timeout", "1s"]).wait_for_code(3);

    let first = listen("first", &["--peer", "10.77.0.9,10.77.0.1"]);
    assert_eq!(first_song(&first), "jazz");
    wait_until("the file of peers", || {
        let mut files = fs::read_dir(&state).into_iter().flatten().flatten();
        files.any(|file| {
            let name = file.file_name().to_string_lossy().into_owned();
            name.starts_with("peers-") && name.ends_with(".json")
        })
    });
    first.kill();
    assert_eq!(first_song(&listen("second", &[])), "jazz");
}

#[test]
fn a_sender_finds_the_waiting_rooms_that_it_names() {
    let lan = only_unicast(2);
    let room = listener(&lan, 1, "room", "");
    // The namespace has no route to a name server, so the lookup fails without sending anything.
    let studio = sender(&lan, 0, "jazz", "--peer nobody.invalid --peer 10.77.0.2");
    assert_eq!(first_song(&room), "jazz");
    let warnings = studio
        .stderr()
        .matches("cannot use --peer nobody.invalid")
        .count();
    assert_eq!(warnings, 1);
}

#[test]
fn a_follower_behind_a_router_refers_to_its_leader() {
    let lan = Lan::new(4);
    let [studio, follower, router, far] = &lan.hosts[..] else {
        unreachable!()
    };
    // The far host has no multicast, as on a VPN, and reaches the others only through the router.
    filter(far, MULTICAST);
    far.nft(&format!(
        "table inet vpn {{ chain output {{ type filter hook output priority 0; {MULTICAST} drop; }}; }}"
    ));
    ip(far, "link set lan0 multicast off");
    ip(far, "addr del 10.77.0.4/24 dev lan0");
    ip(far, "addr add 10.78.0.4/24 dev lan0");
    ip(router, "addr add 10.78.0.3/24 dev lan0");
    ip(far, "route add 10.77.0.0/24 via 10.78.0.3");
    for host in [studio, follower] {
        ip(host, "route add 10.78.0.0/24 via 10.77.0.3");
    }
    let forward = "echo 1 > /proc/sys/net/ipv4/ip_forward";
    testkit::run(inside(&router.namespace, "sh").args(["-c", forward]));

    let _studio = sender(&lan, 0, "jazz", "");
    let near = listener(&lan, 1, "near", "");
    assert_eq!(first_song(&near), "jazz");
    lan.run(3, "status").exits(3);
    let room = listener(&lan, 3, "far", "--peer 10.77.0.2");
    assert_eq!(first_song(&room), "jazz");
    lan.run(3, "pause --peer 10.77.0.2").exits(0);
    near.wait_event("paused");
    assert!(!room.stderr().contains("cannot send"), "{}", room.stderr());
}

#[test]
fn a_unicast_station_puts_no_media_or_announcement_on_multicast() {
    let lan = Lan::new(3);
    let ears = [([239, 255, 77, 77], 5_004), ([239, 255, 255, 255], 9_875)];
    let ears = ears.map(|(group, port)| lan.hosts[2].ear(group.into(), port));
    let room = listener(&lan, 1, "room", "");
    let _studio = sender(&lan, 0, "jazz", "--unicast");
    room.wait_nth_event("track", 2);
    for ear in ears {
        assert!(ear.recv(&mut [0; 16]).is_err());
    }
}
