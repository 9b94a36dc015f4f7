//! Avahi and VLC list a station once, also after a takeover. Avahi also finds a computer with nothing on air.

use std::fs;

use nix::sys::signal::Signal;
use testkit::capture::Capture;
use testkit::{Lan, Process, require, wait_until};

use super::{OWN_MOUNTS, listener, sender};
use crate::interop::tools;

/// Runs Avahi on a private message bus, apart from the machine's own.
const AVAHI: &str = "
    mkdir -p /run/avahi-daemon && mount -t tmpfs none /run/avahi-daemon || exit
    export DBUS_SYSTEM_BUS_ADDRESS=$(dbus-daemon --session --fork --print-address --address=unix:abstract=avahi)
    avahi-daemon --daemonize --no-drop-root --no-chroot --no-rlimits
    avahi-publish --service --no-fail 'bar on hall' _http._tcp 80 &
    while sleep 2; do avahi-browse --resolve --parsable --terminate _lanradio._tcp | grep ^=; done &
    exec stdbuf -oL avahi-browse --all --resolve --parsable --no-db-lookup --no-fail";

/// Counts the lines of a tool's output that contain all of `words`.
fn count(tool: &Process, words: &[&str]) -> usize {
    let log = (tool.stderr() + &String::from_utf8_lossy(&tool.stdout())).replace("\\032", " ");
    log.lines()
        .filter(|line| words.iter().all(|word| line.contains(word)))
        .count()
}

#[test]
fn avahi_finds_each_computer_once_with_or_without_a_station() {
    require("avahi-browse");
    let lan = Lan::new(3);
    fs::write(lan.dir.join("avahi.sh"), AVAHI).unwrap();
    let room = listener(&lan, 1, "kitchen", "--station bar --mpd");
    room.wait_nth_event("stats", 4); // its announcements are over: Avahi has to ask
    let avahi = lan.start_tool(
        2,
        "avahi",
        "env",
        &[&OWN_MOUNTS[..], &[&lan.path("avahi.sh")]].concat(),
    );
    let sees = |words: &[&str]| wait_until(&words.join(" "), || count(&avahi, words) > 0);
    sees(&["+;", "bar on kitchen;_http._tcp"]);
    sees(&[
        "=;",
        "bar on kitchen;_lanradio._tcp",
        "10.77.0.2;7777",
        "site=",
        "key=false",
    ]);
    let studio = sender(&lan, 0, "studio", "--station bar");
    sees(&[
        "=;",
        "bar on studio;_lanradio._tcp",
        "10.77.0.1;",
        "station=bar",
        "role=leader",
        "group=239.255.",
    ]);
    sees(&["=;", "bar on kitchen;_lanradio._tcp", "role=standby"]);
    sees(&[
        "=;",
        "bar on kitchen;_http._tcp",
        "10.77.0.2;7777",
        "path=/",
    ]);
    sees(&["=;", "bar on kitchen;_mpd._tcp", "10.77.0.2;6600"]);

    studio.wait_event("safe");
    studio.signal(Signal::SIGINT);
    sees(&["=;", "bar on kitchen;_lanradio._tcp", "role=leader"]);
    sees(&["-;", "bar on studio;_lanradio._tcp"]);
    assert_eq!(
        [["+;", "_lanradio"], ["-;", "kitchen"]].map(|words| count(&avahi, &words)),
        [2, 0]
    );
    lan.run(1, "stop --station bar").exits(0);
    let waiting = ["=;", "bar on kitchen;_lanradio._tcp", "role=standby"];
    let before = count(&avahi, &waiting);
    wait_until("the end of the station", || {
        count(&avahi, &waiting) > before
    });
    assert_eq!(count(&avahi, &["-;", "kitchen"]), 0, "its services stay");
    let _twin = lan.start(
        1,
        "twin",
        &[
            "listen",
            "-o",
            "null",
            "--name",
            "kitchen",
            "--station",
            "bar",
        ],
    );
    sees(&[
        "=;",
        r"bar on kitchen \0402\041;_http._tcp",
        "10.77.0.2;7778",
    ]);
    // lanradio does not take a name that Avahi has already published.
    sees(&["=;", "bar on hall;_http._tcp", "10.77.0.3;80"]);
    let _hall = listener(&lan, 0, "hall", "--station bar");
    sees(&["=;", r"bar on hall \0402\041;_http._tcp", "10.77.0.1;"]);
    assert_eq!(count(&avahi, &["collision"]), 0);
    room.signal(Signal::SIGINT);
    room.wait_for_code(0);
    sees(&["-;", "bar on kitchen;_http._tcp"]);
    sees(&["-;", "bar on kitchen;_lanradio._tcp"]);
}

#[test]
fn vlc_lists_the_station_once_through_a_takeover_and_its_end_is_announced() {
    require("vlc");
    let lan = Lan::new(4);
    // VLC refuses to run as root.
    let vlc = "--reuid=65534 --regid=65534 --clear-groups vlc --ignore-config --intf dummy --no-dbus -vv --services-discovery sap";
    let vlc = tools::start(&lan, 3, "vlc", "setpriv", vlc);
    let capture = Capture::start(&lan);
    let _rooms =
        [(1, "one"), (2, "two")].map(|(host, name)| listener(&lan, host, name, "--station bar"));
    let studio = sender(&lan, 0, "studio", "--station bar");
    wait_until("an entry", || count(&vlc, &["adding: bar"]) > 0);
    studio.wait_event("safe");
    studio.signal(Signal::SIGKILL);
    let announced = || {
        capture
            .so_far()
            .into_iter()
            .filter(|packet| packet.to.port() == 9_875)
    };
    wait_until("the heir announces twice", || {
        announced()
            .filter(|packet| packet.from.ip() != lan.hosts[0].ip)
            .count()
            >= 4
    });
    let first = announced().next().unwrap().payload;
    assert!(announced().all(|packet| packet.payload == first && packet.ttl == 1));
    // PipeWire listens on this group, and plays noise for packets that it cannot decode.
    assert!(announced().all(|packet| packet.to.ip() != std::net::Ipv4Addr::new(224, 0, 0, 56)));
    assert_eq!(
        ["adding: bar", "removing: bar"].map(|line| count(&vlc, &[line])),
        [1, 0]
    );
    lan.run(1, "stop --station bar").exits(0);
    // VLC ignores SAP deletions, because anybody could send one. Check the packet instead.
    wait_until("a deletion", || {
        announced().any(|packet| packet.payload[0] == 0x24)
    });
}
