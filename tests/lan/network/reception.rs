//! Detection, reporting and repair of network faults: lost links, new addresses, forgetful switches and partial firewalls.
//!
//! Unicast passes throughout. Listeners with `--no-standby` have no copy that could hide what they miss. Each test waits for the node's
//! warning, undoes the fault, and then stops the station.

use std::net::Ipv4Addr;
use std::ops::Range;
use std::time::Instant;

use nix::sys::signal::Signal;
use nix::sys::socket::{self, MsgFlags};
use nix::time::{ClockId, clock_gettime};
use serde_json::Value;

use testkit::capture::{self, Capture, Frame};
use testkit::{
    Host, Lan, Process, SUSPENDED_S, enter, now_ns, reference, sleep_until, wait_until, wav,
};

use super::common::{
    BUFFER, BUFFER_MS, PLAIN, STANDBY, listen, listener_name, song, wait_delivery, wait_frames,
    wait_warning,
};

pub(super) const GROUP: &str = "239.255.77.77";
pub(super) const GROUP_V6: &str = "ff15::cc52:1";
const SECOND: i64 = 1_000_000_000;
/// Longer than any of these tests needs.
const SONG_S: f64 = 50.0;
/// The warning that ends a multicast outage.
const HEALED: &str = "multicast works again on lan0";
/// The warning of a node that has switched to unicast.
const NO_MULTICAST: &str = "is missing, lossy or late on lan0: receiving the music by unicast";
/// The sender's host.
const SENDER: usize = 0;

/// The measurements of a scenario. Only [`figures`](super::figures) checks them.
#[derive(Debug, Default)]
pub(super) struct Measured {
    /// From each change of the network to a node's reaction.
    pub(super) reaction_ms: Vec<f64>,
    /// From the return of a link to the last wrong block.
    pub(super) recovery_ms: Vec<f64>,
    /// Frames that were due while the sender had no address.
    pub(super) unsent_frames: Vec<f64>,
}

fn ms(ns: i64) -> f64 {
    ns as f64 / 1e6
}

/// A station on air, with one node on each host.
struct Bench {
    capture: Capture,
    sender: Process,
    /// `listeners[n - 1]` runs on host number `n`.
    listeners: Vec<Process>,
    buffer_ns: i64,
    /// When the first frame was on the wire.
    began_ns: i64,
    measured: Measured,
    lan: Lan,
}

impl Bench {
    /// Starts a sender on host 0, and a listener with the given flags on each host after it. Returns when all nodes know each other.
    fn start(lan: Lan, buffer_ms: usize, flags: &[&[&str]]) -> Bench {
        let song = song(&lan, SONG_S);
        // Capture at the last listener, which no test disturbs. A capture on a snooping switch would miss the group.
        let capture = Capture::at(&lan.hosts[flags.len()]);
        let listeners: Vec<_> = (1..)
            .zip(flags)
            .map(|(host, flags)| listen(&lan, host, flags))
            .collect();
        let buffer = format!("--buffer={buffer_ms}ms");
        let sender = lan.start(
            SENDER,
            "sender",
            &["send", &buffer, "--name", "kitchen", &song],
        );
        for listener in &listeners {
            listener.wait_event("tuned_in");
        }
        // Each node sends a Hello once a second.
        wait_until("two rounds of hellos", || capture.media_count() >= 125);
        Bench {
            began_ns: capture::media(&capture.so_far())[0].at_ns,
            buffer_ns: buffer_ms as i64 * 1_000_000,
            measured: Measured::default(),
            capture,
            sender,
            listeners,
            lan,
        }
    }

    /// The frames at the end that a stop hushes: those in the rooms' buffers, apart from the next five.
    fn hushed_frames(&self) -> usize {
        (self.buffer_ns / 20_000_000) as usize - 5
    }

    /// Stops the station once the rooms have played what has been sent so far, and waits until all nodes have exited.
    fn end(&self) {
        wait_frames(&self.capture, self.hushed_frames());
        self.lan.run(self.listeners.len(), "stop").exits(0);
        self.sender.wait_for_code(0);
        for listener in &self.listeners {
            listener.wait_for_code(0);
        }
    }

    fn host(&self, host: usize) -> &Host {
        &self.lan.hosts[host]
    }

    fn node(&self, host: usize) -> &Process {
        match host {
            SENDER => &self.sender,
            host => &self.listeners[host - 1],
        }
    }

    /// The texts of a node's warnings, and of its changes of delivery.
    fn warnings(&self, host: usize) -> Vec<String> {
        let events = ["warning", "delivery"].map(|name| self.node(host).events_named(name));
        let warnings = events.into_iter().flatten();
        warnings
            .map(|event| event["text"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Waits for a warning or a change of delivery that contains `words`, and returns when it was written.
    fn wait_warning(&self, host: usize, words: &str) -> i64 {
        let wait = if [NO_MULTICAST, HEALED].contains(&words) {
            wait_delivery
        } else {
            wait_warning
        };
        written_ns(self.host(host), &wait(self.node(host), words))
    }

    /// Like [`Bench::wait_warning`], and measures the reaction to a change made at `since_ns`.
    fn wait_notice(&mut self, host: usize, words: &str, since_ns: i64) -> i64 {
        let warned_ns = self.wait_warning(host, words);
        self.measured.reaction_ms.push(ms(warned_ns - since_ns));
        warned_ns
    }

    /// The frames up to the leader's last, each once. The station ends there, even if a standby has covered later ones.
    fn frames(&self) -> Vec<Frame> {
        let mut frames = capture::media(&self.capture.so_far());
        let first = frames[0].seq;
        let index = |frame: &Frame| frame.seq.wrapping_sub(first);
        let is_cover = |frame: &Frame| frame.flags & 1 == 1;
        let led = frames.iter().filter(|frame| !is_cover(frame));
        let last = led.map(index).max().unwrap();
        frames.retain(|frame| index(frame) <= last);
        capture::first_copies(frames)
    }

    fn heard(&self, host: usize) -> Vec<wav::Block> {
        wav::read_blocks(&self.lan.wav(&listener_name(host)))
    }

    /// The send times of the frames that `host` did not play exactly.
    fn wrong_at(&self, host: usize, frames: &[Frame]) -> Vec<i64> {
        let heard = self.heard(host);
        let sent = reference::decode(frames);
        let offsets = reference::offsets(frames);
        let whole = (0..).zip(&offsets).all(|(index, offset)| index == *offset);
        assert!(whole, "the observer missed some: {offsets:?}");
        assert_eq!(heard.len(), sent.len(), "host {host}: each frame once");
        let played = heard.len() - self.hushed_frames();
        let wrong = reference::different(&heard[..played], &sent[..played]).into_iter();
        wrong.map(|index| frames[index].at_ns).collect()
    }

    /// Asserts that `host` played everything exactly.
    fn assert_exact(&self, host: usize, frames: &[Frame]) {
        self.assert_exact_during(
            host,
            frames,
            std::slice::from_ref(&(self.began_ns..i64::MAX)),
        );
    }

    /// Asserts that `host` played exactly what was sent during `times`.
    fn assert_exact_during(&self, host: usize, frames: &[Frame], times: &[Range<i64>]) {
        let wrong = self.wrong_at(host, frames);
        let since_ms = |at_ns: &i64| (at_ns - self.began_ns) / 1_000_000;
        println!(
            "host {host}: {} blocks differ, sent {:?} to {:?} ms after the first",
            wrong.len(),
            wrong.first().map(since_ms),
            wrong.last().map(since_ms)
        );
        for time in times {
            let inside: Vec<_> = wrong.iter().filter(|at_ns| time.contains(at_ns)).collect();
            assert!(
                inside.is_empty(),
                "host {host}: {} blocks of {} to {} ms",
                inside.len(),
                since_ms(&time.start),
                since_ms(&time.end)
            );
        }
    }
}

/// When an event was written on `host`, whose boot clock is ahead of the machine's.
fn written_ns(host: &Host, event: &Value) -> i64 {
    let ahead_s = i64::from(host.clock_offset_s + SUSPENDED_S);
    let boot_ns = event["t_us"].as_i64().unwrap() * 1_000 - ahead_s * SECOND;
    // A stall between the two readings can only make the difference smaller.
    let boot_to_real_ns = (0..3).map(|_| {
        let real_ns = now_ns();
        let boot = clock_gettime(ClockId::CLOCK_BOOTTIME).unwrap();
        real_ns - boot.tv_sec() * SECOND - boot.tv_nsec()
    });
    boot_ns + boot_to_real_ns.max().unwrap()
}

#[test]
fn rooms_switch_to_unicast_and_back_without_a_gap_when_multicast_stops_and_returns() {
    drop_the_group(BUFFER_MS);
}

pub(super) fn drop_the_group(buffer_ms: usize) -> Measured {
    let flags = [PLAIN, PLAIN, PLAIN, STANDBY, STANDBY];
    let mut bench = Bench::start(Lan::new(6), buffer_ms, &flags);
    let cases = [(1, "5004"), (2, "5006"), (3, "5004-5006"), (4, "5004-5006")];
    wait_until("a whole copy at host 4", || bench.listeners[3].has_copy());
    let cut_ns = now_ns();
    for (host, ports) in cases {
        bench.host(host).drop_group(ports);
    }
    let noticed = cases.map(|(host, _)| bench.wait_notice(host, NO_MULTICAST, cut_ns));
    // A standby without multicast keeps its place among the heirs.
    wait_until("a status with four unicast rooms", || {
        let nodes = nodes(&bench);
        (1..=4).all(|host| nodes[host]["delivery"] == "unicast")
            && nodes[5]["delivery"] == "multicast"
            && nodes[4]["rank"].is_u64()
    });
    wait_frames(&bench.capture, 100);
    let healed_ns = now_ns();
    for (host, _) in cases {
        bench.host(host).let_group_in();
    }
    for (host, _) in cases {
        bench.wait_warning(host, HEALED);
    }
    wait_until("a status without unicast rooms", || {
        let nodes = nodes(&bench);
        nodes[1..]
            .iter()
            .all(|node| node["delivery"] == "multicast")
    });
    bench.end();
    assert_eq!(bench.warnings(5), [""; 0]);
    assert_eq!(bench.warnings(SENDER), [""; 0]);
    for (host, _) in cases {
        assert_eq!(bench.warnings(host).len(), 2, "{:?}", bench.warnings(host));
    }
    let frames = bench.frames();
    for host in 1..=5 {
        bench.assert_exact(host, &frames);
    }
    // The standby may cover until its subscription starts, but not for the whole outage.
    let mut covers = capture::media_from(&bench.capture.so_far(), bench.host(4).ip);
    covers.retain(|frame| (noticed[3]..healed_ns).contains(&frame.at_ns));
    assert!(covers.len() < 50, "{} covers", covers.len());
    for event in ["took_over", "solo"] {
        assert_eq!(bench.listeners[3].events_named(event).len(), 0, "{event}");
    }
    for listener in &bench.listeners {
        assert_eq!(listener.events_named("off_air").len(), 1, "at the end");
    }
    bench.measured
}

/// Each host's entry in `lanradio status --json`, or null. The command runs on the host of the last listener.
fn nodes(bench: &Bench) -> Vec<Value> {
    let status = bench.lan.run(bench.listeners.len(), "status --json");
    let status: Value = serde_json::from_slice(&status.exits(0).stdout).unwrap();
    let entry = |host: &Host| {
        let addr = format!("{}:", host.ip);
        let mut nodes = status["nodes"].as_array().unwrap().iter();
        let found = nodes.find(|node| node["addr"].as_str().unwrap().starts_with(&addr));
        found.cloned().unwrap_or_default()
    };
    bench.lan.hosts.iter().map(entry).collect()
}

/// The switch forgets a listener, and later the sender. `last` holds the flags of the last listener, and so decides whether there is an heir.
pub(super) fn forgetful(buffer_ms: usize, igmp_version: u8, last: &[&str]) -> Measured {
    let lan = Lan::new(4);
    lan.snoop(igmp_version);
    for host in &lan.hosts {
        host.report_once();
    }
    let mut bench = Bench::start(lan, buffer_ms, &[PLAIN, PLAIN, last]);
    for host in 0..4 {
        assert!(bench.host(host).is_known(GROUP), "host {host} has reported");
    }
    let forgotten_ns = now_ns();
    bench.host(1).be_forgotten(GROUP);
    bench.wait_notice(1, NO_MULTICAST, forgotten_ns);
    wait_until("a report", || bench.host(1).is_known(GROUP));
    // The listeners' Hellos also reach the sender by unicast. The recovery takes longer than the timeout for a missing listener.
    bench.host(SENDER).be_forgotten(GROUP);
    bench.wait_warning(1, HEALED);
    assert!(nodes(&bench).iter().all(Value::is_object));
    assert_eq!(bench.sender.events_named("missing").len(), 0);
    bench.end();
    let frames = bench.frames();
    for host in [1, 2, 3] {
        bench.assert_exact(host, &frames);
    }
    for host in [2, 3] {
        assert_eq!(bench.warnings(host), [""; 0]);
    }
    bench.measured
}

#[test]
fn membership_is_restored_on_a_switch_that_forgets_it() {
    forgetful(BUFFER_MS, 3, STANDBY);
}

#[test]
fn membership_is_restored_on_a_switch_that_forgets_it_with_igmp_v2() {
    // There is no heir, so no node confirms the sender's heartbeats.
    forgetful(BUFFER_MS, 2, PLAIN);
}

#[test]
fn sender_without_multicast_learns_that_it_was_replaced() {
    replace_a_deaf_sender(BUFFER_MS);
}

pub(super) fn replace_a_deaf_sender(buffer_ms: usize) -> Measured {
    let mut bench = Bench::start(Lan::new(3), buffer_ms, &[STANDBY, PLAIN]);
    wait_until("somebody who can go on", || bench.listeners[0].has_copy());
    bench.host(SENDER).drop_group("5004-5006");
    bench.sender.signal(Signal::SIGSTOP);
    bench.listeners[0].wait_event("took_over");
    bench.sender.signal(Signal::SIGCONT);
    let back_ns = now_ns();
    let event = bench.sender.wait_event("stepped_down");
    let after_ns = written_ns(bench.host(SENDER), &event) - back_ns;
    bench.measured.reaction_ms.push(ms(after_ns));
    bench.end();
    // The sender plays nothing, so it does not warn about its reception.
    assert!(
        !bench
            .warnings(SENDER)
            .iter()
            .any(|text| text.contains(NO_MULTICAST))
    );
    let frames = bench.frames();
    for host in [1, 2] {
        bench.assert_exact(host, &frames);
    }
    bench.measured
}

#[test]
fn lost_cable_and_adapter_are_reported_and_sound_returns_with_them() {
    take_links_out(BUFFER_MS);
}

pub(super) fn take_links_out(buffer_ms: usize) -> Measured {
    let flags = [PLAIN, PLAIN, PLAIN, STANDBY, PLAIN];
    let mut bench = Bench::start(Lan::new(6), buffer_ms, &flags);
    wait_until("a whole copy at host 4", || bench.node(4).has_copy());

    // Replace an adapter between two of the node's interface checks. Stopping the node guarantees that.
    let began_ns = now_ns();
    bench.node(3).signal(Signal::SIGSTOP);
    bench.host(3).pull_out();
    bench.host(3).plug_in();
    bench.node(3).signal(Signal::SIGCONT);
    let replaced_ns = now_ns();
    let rejoined_ns = bench.wait_notice(3, "lan0 was removed and recreated", began_ns);

    let out_ns = now_ns();
    bench.host(1).cut_cable();
    bench.host(2).pull_out();
    bench.host(4).cut_cable();
    bench.wait_notice(1, "lan0 has no carrier", out_ns);
    bench.wait_notice(2, "lan0 is gone", out_ns);
    bench.wait_notice(4, "lan0 has no carrier", out_ns);
    // Longer than the buffer, and well below the five seconds after which a listener gives up on the station.
    sleep_until(out_ns + 2 * SECOND);
    bench.host(2).plug_in();
    let mended_ns = now_ns();
    bench.host(1).mend_cable();
    bench.host(4).mend_cable();
    let back = [1, 2, 4].map(|host| bench.wait_notice(host, "lan0 is back after ", mended_ns));
    wait_frames(&bench.capture, 100);
    bench.end();

    let frames = bench.frames();
    for (host, link_ns, warned_ns) in [
        (1, mended_ns, back[0]),
        (2, mended_ns, back[1]),
        (3, replaced_ns, rejoined_ns),
    ] {
        let linked = [bench.began_ns..began_ns, warned_ns..i64::MAX];
        bench.assert_exact_during(host, &frames, &linked);
        if let Some(sent_ns) = bench.wrong_at(host, &frames).pop() {
            bench
                .measured
                .recovery_ms
                .push(ms(sent_ns + bench.buffer_ns - link_ns));
        }
        let warnings = bench.warnings(host);
        assert!(
            !warnings.iter().any(|text| text.contains("multicast")),
            "a link that is down is not a multicast fault: {warnings:?}"
        );
    }
    // The listener with a copy plays on, and the untouched one notices nothing.
    bench.assert_exact(4, &frames);
    bench.assert_exact(5, &frames);
    assert_eq!(bench.warnings(5), [""; 0]);
    bench.measured
}

#[test]
fn address_change_is_reported_and_playback_continues_from_the_new_address() {
    change_addresses(BUFFER_MS);
}

pub(super) fn change_addresses(buffer_ms: usize) -> Measured {
    let mut bench = Bench::start(Lan::new(5), buffer_ms, &[PLAIN, STANDBY, PLAIN]);
    let [before, now] = [bench.host(1).ip, Ipv4Addr::new(10, 77, 0, 101)];
    let moved_ns = now_ns();
    bench.lan.hosts[1].move_to(now);
    let words = format!("lan0 changed its address from {before} to {now}");
    bench.wait_notice(1, &words, moved_ns);
    // The sender moves, too.
    wait_frames(&bench.capture, 100);
    let [before, now] = [bench.host(SENDER).ip, Ipv4Addr::new(10, 77, 0, 100)];
    let moved_ns = now_ns();
    bench.lan.hosts[SENDER].move_to(now);
    let words = format!("lan0 changed its address from {before} to {now}");
    bench.wait_notice(SENDER, &words, moved_ns);
    // A new listener finds the sender and its node API, and copies the whole song.
    let newcomer = bench
        .lan
        .start(4, "newcomer", &["listen", "--output", "null", "--once"]);
    wait_until("a whole copy", || newcomer.has_copy());
    bench.end();
    newcomer.wait_for_code(0);
    let frames = bench.frames();
    let on_the_wire = capture::media_from(&bench.capture.so_far(), now);
    assert!(
        !on_the_wire.is_empty(),
        "the sender leads from its new address"
    );
    // A frame that was due while the sender had no address was never multicast, so listeners requested a repair.
    let offsets = reference::offsets(&frames);
    let all = *offsets.last().unwrap() as usize + 1;
    let hole = offsets
        .iter()
        .zip(0..)
        .find_map(|(offset, index)| (*offset != index).then_some(index as usize));
    let before = hole.unwrap_or(all);
    println!("{} of {all} frames on the wire", frames.len());
    bench
        .measured
        .unsent_frames
        .push((all - frames.len()) as f64);
    let sent = reference::decode(&frames);
    for host in [1, 2, 3] {
        let heard = bench.heard(host);
        let played = before.min(all - bench.hushed_frames());
        reference::assert_same(&heard[..played], &sent[..played], &listener_name(host));
        assert_eq!(heard.len(), all, "host {host}");
        let listener = &bench.listeners[host - 1];
        let counts = ["received", "concealed"].map(|count| listener.last_stat(count));
        assert_eq!(counts, [all as u64, 0], "host {host}");
        let off_air = listener.events_named("off_air");
        assert_eq!(off_air.len(), 1, "{off_air:?}");
    }
    // The leader's change of address causes no warning at a listener.
    assert_eq!(bench.warnings(3), [""; 0]);
    bench.measured
}

/// A host's group membership reports, in order.
#[derive(Debug, Default, PartialEq, Eq)]
struct Reports(Vec<Report>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Report {
    /// A CHANGE_TO_EXCLUDE record without sources, in IGMPv3 or MLDv2.
    Joins,
    /// Any message that makes a switch drop the membership.
    Leaves,
}

impl Reports {
    /// Reads the packets that `tap` has captured so far.
    fn read(tap: &socket2::Socket) -> Reports {
        use std::os::fd::AsRawFd as _;
        let mut reports = Reports::default();
        let mut buffer = [0; 2_048];
        while let Ok(length) = socket::recv(tap.as_raw_fd(), &mut buffer, MsgFlags::MSG_DONTWAIT) {
            reports.count(&buffer[..length]);
        }
        reports
    }

    fn count(&mut self, ethernet: &[u8]) {
        let (ether_type, packet) = (&ethernet[12..14], &ethernet[14..]);
        let records = match ether_type {
            // IGMP (2) in IPv4: a report of version 3 (0x22), or a leave of version 2 (0x17).
            [0x08, 0x00] if packet[9] == 2 => {
                let igmp = &packet[usize::from(packet[0] & 15) * 4..];
                self.0.extend((igmp[0] == 0x17).then_some(Report::Leaves));
                (igmp[0] == 0x22).then(|| (&igmp[8..], 8, igmp[7]))
            }
            // ICMPv6 behind a hop-by-hop header of 8 bytes: a report of version 2 (143), or a "done" of version 1 (132).
            [0x86, 0xdd] if packet[6] == 0 && packet[40] == 58 => {
                let mld = &packet[48..];
                self.0.extend((mld[0] == 132).then_some(Report::Leaves));
                (mld[0] == 143).then(|| (&mld[8..], 20, mld[7]))
            }
            _ => None,
        };
        let Some((records, length, count)) = records else {
            return;
        };
        for record in records.chunks(length).take(usize::from(count)) {
            let ipv6 = std::net::Ipv6Addr::new(0xff15, 0, 0, 0, 0, 0, 0xcc52, 1);
            let ours = [&[239, 255, 77, 77][..], &ipv6.octets()];
            if !ours.iter().any(|group| record[4..].starts_with(group)) {
                continue;
            }
            assert_eq!(record[2..4], [0, 0], "no sources");
            // CHANGE_TO_INCLUDE (3) without sources is a leave, and CHANGE_TO_EXCLUDE (4) is a join.
            match record[0] {
                3 => self.0.push(Report::Leaves),
                4 => self.0.push(Report::Joins),
                kind => panic!("a record of kind {kind}"),
            }
        }
    }
}

/// A listener renews its membership five times a second while `seconds` of music play. It must report each time, never leave, and
/// miss no packet. Returns the share of frames that were repaired or duplicated, whichever is larger, in per cent.
pub(super) fn renew_membership(group: &str, seconds: usize) -> f64 {
    let lan = Lan::new(2);
    let song = song(&lan, seconds as f64);
    let arguments = [
        "listen",
        "--output",
        "null",
        "--once",
        "--no-standby",
        "--group",
        group,
    ];
    let often = |command: &mut std::process::Command| {
        command.env("LANRADIO_DEBUG_RENEW_MS", "200");
    };
    // The hook exists only in debug builds, so `LANRADIO_BINARY` does not apply.
    let listener = lan.start_program(
        env!("CARGO_BIN_EXE_lanradio"),
        1,
        "listener",
        &arguments,
        often,
    );
    listener.wait_joined();
    let mut sender = lan.start(0, "sender", &["send", BUFFER, "--group", group, &song]);
    sender.set_timeout(testkit::TIMEOUT + std::time::Duration::from_secs(seconds as u64));
    listener.wait_event("tuned_in");
    let port = lan.hosts[1].port.clone();
    let opened = Instant::now();
    let tap = enter(&lan.switch, move || capture::open_tap(&port));
    sender.wait_for_code(0);
    let reports = Reports::read(&tap);
    listener.wait_for_code(0);
    let total = reference::frames_of(seconds * 48_000) as u64;
    // The listener leaves the group when it exits, so ignore trailing leaves.
    let Reports(mut reports) = reports;
    while reports.pop_if(|last| *last == Report::Leaves).is_some() {}
    println!("{total} frames, {} reports", reports.len());
    // There are five renewals a second, and the kernel reports each twice unless the next one comes first.
    let most = (opened.elapsed().as_secs_f64() * 10.0) as usize + 2;
    assert!((seconds..=most).contains(&reports.len()));
    let leaves = reports.iter().filter(|report| **report == Report::Leaves);
    assert_eq!(leaves.count(), 0, "no switch was told that it leaves");
    let count = |name| listener.last_stat(name);
    assert_eq!(count("received"), total);
    // Each frame arrived by multicast before it was played, whether or not a repair came too.
    for none in ["lost", "late", "concealed", "longest_burst"] {
        assert_eq!(count(none), 0, "{none}");
    }
    // If the machine stalls for more than 8 ms, a frame that is merely late is requested and so arrives twice.
    100.0 * count("repaired").max(count("duplicate")) as f64 / total as f64
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "needs a test hook of debug builds")]
fn membership_is_renewed_without_missing_a_packet() {
    renew_membership(GROUP, 7);
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "needs a test hook of debug builds")]
fn membership_of_an_ipv6_group_is_renewed_likewise() {
    renew_membership(GROUP_V6, 7);
}
