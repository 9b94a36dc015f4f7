//! Nodes that start before the network is up, and networks that change under them.
//!
//! Programs start seconds before DHCP has answered, adapters are plugged in later, and laptops are undocked.

use std::net::{SocketAddr, TcpStream};
use std::process::Command;

use testkit::capture::{self, Capture};
use testkit::{Host, Lan, binary, ip_inside, music, on, reference, run, wait_until, wav};

use super::common::{BUFFER, song, wait_frames, wait_warning};

/// Leaves the choice of the interface to the program.
fn without_interface(command: &mut Command) {
    command.env_remove("LANRADIO_INTERFACE");
}

/// Removes the addresses and routes of `lan0`, as before DHCP has answered.
fn take_addresses(host: &Host) {
    ip_inside(&host.namespace, &["addr", "flush", "dev", "lan0"]);
}

/// Adds the address and the default route, as DHCP would.
fn give_addresses(host: &Host) {
    let space = &host.namespace;
    let address = format!("{}/24", host.ip);
    ip_inside(space, &["addr", "add", &address, "dev", "lan0"]);
    ip_inside(space, &["route", "add", "default", "dev", "lan0"]);
}

#[test]
fn listeners_started_before_the_network_play_once_it_is_up() {
    let lan = Lan::new(5);
    music::piece(48_000, 2, 3.0).save(&lan.dir.join("song.wav"), &[]);
    let sender = lan.start(0, "sender", &["send", "--loop", &lan.path("song.wav")]);
    sender.wait_event("track");
    take_addresses(&lan.hosts[1]);
    take_addresses(&lan.hosts[2]);
    lan.hosts[3].pull_out();
    take_addresses(&lan.hosts[4]);
    let group = "[ff15::cc52:1]:5004";
    let beyond = lan.start(
        0,
        "beyond",
        &["send", "--loop", "--group", group, &lan.path("song.wav")],
    );
    beyond.wait_event("track");
    let silent = ["listen", "--output", "null"];
    let listeners = [
        lan.start_with(1, "unasked", &silent, without_interface),
        lan.start(2, "addressless", &silent),
        lan.start(3, "unplugged", &silent),
        lan.start_with(
            4,
            "ipv6",
            &[&silent[..], &["--group", group]].concat(),
            without_interface,
        ),
    ];
    let warnings = [
        "there is no network: lanradio reaches only this computer",
        "lan0 has no IPv4 address",
        "`lan0`; available interfaces: lo (127.0.0.1",
        "IPv6",
    ];
    for (node, words) in listeners.iter().zip(warnings) {
        wait_warning(node, words);
    }
    give_addresses(&lan.hosts[1]);
    give_addresses(&lan.hosts[2]);
    lan.hosts[3].plug_in();
    let ipv6 = ["addr", "add", "fd77::5/64", "dev", "lan0"];
    ip_inside(&lan.hosts[4].namespace, &ipv6);
    for node in &listeners {
        node.wait_event("tuned_in");
        assert!(node.is_running());
    }
}

#[test]
fn api_binds_to_an_address_that_is_assigned_late() {
    let lan = Lan::new(1);
    let host = &lan.hosts[0];
    take_addresses(host);
    let api = SocketAddr::from((host.ip, 8_080));
    let at = api.to_string();
    let listen = ["listen", "--output", "null", "--http", &at];
    let listener = lan.start_with(0, "listener", &listen, without_interface);
    wait_warning(&listener, "does not have the address 10.77.0.1:8080 yet");
    give_addresses(host);
    wait_until("it can be asked", || {
        host.enter(move || TcpStream::connect(api).is_ok())
    });
}

#[test]
fn one_shot_commands_do_not_wait_for_an_interface() {
    let lan = Lan::new(1);
    lan.hosts[0].pull_out();
    for command in ["status", "stop", "sdp"] {
        let output = on(&lan.hosts[0], binary()).arg(command).output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{command}: {said}");
        assert!(
            said.contains("lan0") && said.contains("lo (127.0.0.1"),
            "{said}"
        );
    }
}

#[test]
fn interface_that_gets_the_default_route_is_chosen() {
    let lan = Lan::new(1);
    let space = &lan.hosts[0].namespace;
    add_wifi_without_a_route(&lan.hosts[0]);
    let listener = lan.start_with(
        0,
        "listener",
        &["listen", "--output", "null"],
        without_interface,
    );
    wait_warning(&listener, "waiting for a default route");
    ip_inside(space, &["route", "add", "default", "dev", "wlan0"]);
    listener.wait_stderr("on wlan0");
}

fn add_wifi_without_a_route(host: &Host) {
    add_wifi(host);
    for interface in ["lan0", "wlan0"] {
        ip_inside(
            &host.namespace,
            &["route", "del", "default", "dev", interface],
        );
    }
}

#[test]
fn start_fails_with_several_interfaces_and_no_default_route() {
    let lan = Lan::new(1);
    add_wifi_without_a_route(&lan.hosts[0]);
    let listener = lan.start_with(
        0,
        "listener",
        &["listen", "--output", "null"],
        without_interface,
    );
    listener.wait_for_code(1);
    let said = listener.stderr();
    for word in ["lan0 (10.77.0.1", "wlan0 (10.77.0.21", "--interface"] {
        assert!(said.contains(word), "{word:?} is not in {said}");
    }
}

#[test]
fn cable_and_wifi_beside_a_vpn_need_no_flag_only_within_one_subnet() {
    let lan = Lan::new(2);
    let ip = |line: &str| ip_inside(&lan.hosts[0].namespace, &Vec::from_iter(line.split(' ')));
    let listen = |name| lan.start_with(0, name, &["listen", "--output", "null"], without_interface);
    add_wifi_without_a_route(&lan.hosts[0]);
    ip("link add tailscale0 up type veth peer name veth0");
    ip("link set veth0 up");
    ip("address add 10.8.0.2/24 dev tailscale0");
    ip("route add default dev tailscale0");
    music::piece(48_000, 2, 2.0).save(&lan.dir.join("song.wav"), &[]);
    let _sender = lan.start(1, "sender", &["send", "--loop", &lan.path("song.wav")]);
    listen("together").wait_event("track");

    ip("address flush dev wlan0");
    ip("address add 10.78.0.21/24 dev wlan0");
    let apart = listen("apart");
    apart.wait_for_code(1);
    apart.wait_stderr("several network interfaces");
}

/// A sender without a network is on air only on its own machine. When the network comes up, it joins the station that is already there.
#[test]
fn sender_started_before_the_network_joins_the_existing_station() {
    let lan = Lan::new(3);
    music::piece(48_000, 2, 12.0).save(&lan.dir.join("first.wav"), &[]);
    music::piece(48_000, 2, 2.0).save(&lan.dir.join("second.wav"), &[]);
    take_addresses(&lan.hosts[1]);
    let early = lan.start_with(
        1,
        "early",
        &["send", "--loop", &lan.path("second.wav")],
        without_interface,
    );
    early.wait_event("track");
    let capture = Capture::start(&lan);
    let listener = lan.listen(2, "listener", &["--no-standby"]);
    let sender = lan.start(0, "sender", &["send", BUFFER, &lan.path("first.wav")]);
    // During its first two seconds, a station might yield to the other one.
    wait_frames(&capture, 125);
    give_addresses(&lan.hosts[1]);
    wait_warning(&early, "the network is up: switching to lan0 (10.77.0.2)");
    early.wait_event_that("leader", |event| event["reason"] == "joined");
    // The early sender's song plays after the current one.
    let second = listener.wait_nth_event("track", 2);
    assert_eq!(second["title"], "second");
    sender.wait_for_code(0);
    assert_eq!(listener.events_named("on_air").len(), 1, "one station");
    assert_eq!(listener.last_stat("concealed"), 0);
}

/// Adds a second interface to the same network, with a higher route metric than the cable.
fn add_wifi(host: &Host) {
    let (space, switch) = (&*host.namespace, &*host.switch);
    let port = format!("w{}", host.ip.octets()[3]);
    run(Command::new("ip").args([
        "link", "add", "wlan0", "netns", space, "type", "veth", "peer", "name", &port, "netns",
        switch,
    ]));
    ip_inside(switch, &["link", "set", &port, "master", "sw"]);
    ip_inside(switch, &["link", "set", &port, "up"]);
    let [a, b, c, d] = host.ip.octets();
    let address = format!("{a}.{b}.{c}.{}/24", d + 20);
    ip_inside(
        space,
        &["addr", "add", &address, "dev", "wlan0", "noprefixroute"],
    );
    ip_inside(space, &["link", "set", "wlan0", "up"]);
    for (interface, metric) in [("lan0", "100"), ("wlan0", "600")] {
        ip_inside(
            space,
            &[
                "route", "add", "default", "dev", interface, "metric", metric,
            ],
        );
        ip_inside(
            space,
            &[
                "route",
                "add",
                "10.77.0.0/24",
                "dev",
                interface,
                "metric",
                metric,
            ],
        );
    }
    ip_inside(space, &["route", "del", "224.0.0.0/4", "dev", "lan0"]);
}

/// The sender and one listener are undocked while the music plays, and docked again later.
#[test]
fn undocked_laptops_switch_to_wifi_and_back_once_the_cable_is_stable() {
    let lan = Lan::new(3);
    let song = song(&lan, 50.0);
    let (docked, others) = lan.hosts.split_at(2);
    docked.iter().for_each(add_wifi);
    let capture = Capture::at(&others[0]);
    let plays = |name: &str| format!("file:{}", lan.wav(name).display());
    fn listen(output: &str) -> [&str; 5] {
        ["listen", "--once", "--no-standby", "--output", output]
    }
    let moved = lan.start_with(1, "moved", &listen(&plays("moved")), without_interface);
    let still = lan.start(2, "still", &listen(&plays("still")));
    for listener in [&moved, &still] {
        listener.wait_joined();
    }
    // The kernel may take a second to report a lost carrier.
    let sender = lan.start_with(
        0,
        "sender",
        &["send", "--buffer", "2500ms", &song],
        without_interface,
    );
    moved.wait_event("tuned_in");
    for host in docked {
        host.cut_cable();
    }
    for node in [&moved, &sender] {
        wait_warning(node, "lan0 has no carrier: switching to wlan0 (10.77.0.2");
    }
    wait_frames(&capture, 100);
    for host in docked {
        host.mend_cable();
    }
    for node in [&moved, &sender] {
        wait_warning(node, "leaving wlan0: switching to lan0 (10.77.0.");
    }
    wait_frames(&capture, 50);
    lan.run(2, "stop").exits(0);
    sender.wait_for_code(0);
    let frames = capture::first_copies(capture::media(&capture.stop()));
    let all = *reference::offsets(&frames).last().unwrap() as usize + 1;
    println!("{} of {all} frames on the wire", frames.len());
    for (name, listener) in [("moved", &moved), ("still", &still)] {
        listener.wait_for_code(0);
        let [lost, concealed] = ["lost", "concealed"].map(|count| listener.last_stat(count));
        println!("{name}: {lost} lost, {concealed} concealed");
        assert_eq!(wav::read_blocks(&lan.wav(name)).len(), all, "{name}");
        assert_eq!(listener.events_named("off_air").len(), 1, "{name}");
        assert!(concealed <= 10, "{name}: {concealed} frames concealed");
    }
}

/// Adds an adapter with only a link-local address, which is derived from its fixed MAC address.
fn plug_in_adapter(host: &Host) {
    let (space, switch) = (&*host.namespace, &*host.switch);
    run(Command::new("ip").args([
        "link",
        "add",
        "lan0",
        "address",
        "02:00:00:00:00:01",
        "netns",
        space,
        "type",
        "veth",
        "peer",
        "name",
        &host.port,
        "netns",
        switch,
    ]));
    ip_inside(switch, &["link", "set", &host.port, "master", "sw"]);
    ip_inside(switch, &["link", "set", &host.port, "up"]);
    ip_inside(space, &["link", "set", "lan0", "up"]);
}

#[test]
fn replugged_adapter_with_the_same_link_local_address_answers_again() {
    let lan = Lan::new(2);
    music::piece(48_000, 2, 3.0).save(&lan.dir.join("song.wav"), &[]);
    let (home, other) = (&lan.hosts[0], &lan.hosts[1]);
    ip_inside(
        &other.namespace,
        &["addr", "flush", "dev", "lan0", "scope", "global"],
    );
    let group = ["--group", "[ff15::cc52:1]:5004"];
    let song = lan.path("song.wav");
    let send = [&["send", "--loop", &song], &group[..]].concat();
    home.pull_out();
    plug_in_adapter(home);
    let sender = lan.start(0, "sender", &send);
    sender.wait_event("track");
    home.pull_out();
    plug_in_adapter(home);
    wait_until("an answer", || {
        let asked = on(other, binary()).arg("status").args(group).output();
        asked.unwrap().status.success()
    });
}
