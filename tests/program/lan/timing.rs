//! Do frames leave in order, on one timeline, and does whoever comes late play the same? When they leave is a figure: only
//! `make proof` asks for it, with the kernel's stamps at the switch and the machine to itself. To the microsecond it is asked in virtual
//! time (`station::pacing`).

use crate::in_full;
use crate::lan::capture::{self, Capture};
use crate::lan::formats::play;
use crate::lan::net::{Lan, run};
use crate::lan::process::on;
use crate::lan::{measure, music, reference, wav};
use crate::takeover::stalls::again_after_a_stall;

pub(crate) use testkit::reference::deviations_ms;

#[test]
fn packets_leave_in_order_from_one_socket_and_nothing_else_is_on_the_media_port() {
    again_after_a_stall(play_in_order);
}

fn play_in_order() {
    let Some(lan) = Lan::measured(2) else { return };
    let seconds = if in_full() { 60 } else { 5 };
    music::piece(48_000, 2, f64::from(seconds)).save(&lan.dir.join("song.wav"), &[]);
    let played = play(&lan, &["send", &lan.path("song.wav")]);
    reference::assert_one_run(&played.frames);
    assert_eq!(
        played.frames.len(),
        reference::frames_of(seconds as usize * 48_000)
    );
    let on_media_port = played
        .packets
        .iter()
        .filter(|packet| packet.to.port() == 5004);
    assert!(
        on_media_port
            .clone()
            .all(|packet| packet.from == played.frames[0].from),
        "one sender, one socket"
    );
    assert!(
        on_media_port
            .clone()
            .all(|packet| packet.to.ip().is_multicast())
    );
    if in_full() {
        assert_on_the_grid(&played.frames);
    }
}

fn assert_on_the_grid(frames: &[capture::Frame]) {
    let off = deviations_ms(frames);
    let absolute: Vec<_> = off.iter().map(|value| value.abs()).collect();
    let [p50, p99] = [50.0, 99.0].map(|percent| measure::percentile(&absolute, percent));
    // The fastest packets show where the grid is: a stall only ever makes a packet late.
    let edge = off.len() / 5;
    let least = |part: &[f64]| part.iter().copied().fold(f64::MAX, f64::min);
    let drift = least(&off[off.len() - edge..]) - least(&off[..edge]);
    println!("p50 {p50:.3} ms, p99 {p99:.3} ms, drift {drift:.3} ms");
    assert!(p50 <= 2.0, "the median of |arrival - grid| is {p50} ms");
    assert!(p99 <= 5.0, "p99 of |arrival - grid| is {p99} ms");
    assert!(drift.abs() < 2.0, "{drift} ms of drift");
    let start = frames[0].at_ns;
    let per_second = (0..frames.len() as i64 / 50 - 1).map(|second| {
        let from = start + second * 1_000_000_000 - 10_000_000;
        let within = |frame: &&capture::Frame| (from..from + 1_000_000_000).contains(&frame.at_ns);
        frames.iter().filter(within).count()
    });
    let per_second: Vec<_> = per_second.collect();
    let exact = per_second.iter().filter(|count| **count == 50).count();
    assert!(
        exact * 10 >= per_second.len() * 7,
        "packets in each second: {per_second:?}"
    );
}

#[test]
fn sender_listens_for_a_station_before_its_first_packet() {
    let Some(lan) = Lan::measured(1) else { return };
    music::piece(48_000, 2, 30.0).save(&lan.dir.join("long.wav"), &[]);
    let mut delays_ms = Vec::new();
    for attempt in 0..if in_full() { 5 } else { 1 } {
        let capture = Capture::start(&lan);
        let started = std::time::SystemTime::now()
            .duration_since(std::time::UNIX_EPOCH)
            .unwrap();
        let mut sender = lan.start(
            0,
            &format!("sender-{attempt}"),
            &["send", &lan.path("long.wav")],
        );
        crate::lan::process::wait_until("a packet", || capture.media_count() > 0);
        let first = capture::media(&capture.stop())[0].at_ns;
        delays_ms.push((first - started.as_nanos() as i64) as f64 / 1e6);
        sender.signal(nix::sys::signal::SIGINT);
        sender.wait_for_code(0);
    }
    println!("command to first packet: {delays_ms:.0?} ms");
    assert!(
        delays_ms.iter().all(|delay| *delay >= 250.0),
        "{delays_ms:?}"
    );
    assert!(
        !in_full() || measure::percentile(&delays_ms, 50.0) <= 500.0,
        "{delays_ms:?}"
    );
}

#[test]
fn both_counters_wrap_in_the_middle_of_the_music_and_nobody_hears_it() {
    again_after_a_stall(play_through_the_wraps);
}

fn play_through_the_wraps() {
    if !cfg!(debug_assertions) {
        println!("skipped: LANRADIO_DEBUG_WRAP_IN exists in debug builds only");
        return;
    }
    let Some(lan) = Lan::new(3) else { return };
    music::piece(48_000, 2, 5.0).save(&lan.dir.join("song.wav"), &[]);
    let capture = Capture::start(&lan);
    let mut listeners = [1, 2].map(|host| {
        lan.listen(
            host,
            &format!("listener-{host}"),
            &["--once", "--no-standby"],
        )
    });
    let mut sender = lan.start_with(0, "sender", &["send", &lan.path("song.wav")], |command| {
        command.env("LANRADIO_DEBUG_WRAP_IN", "100");
    });
    sender.wait_for_code(0);
    let expected_frames = reference::frames_of(5 * 48_000);
    for listener in &mut listeners {
        listener.wait_for_code(0);
        assert_eq!(listener.last_stat("received"), expected_frames as u64);
    }
    let frames = capture::media(&capture.stop());
    reference::assert_one_run(&frames);
    assert_eq!(frames.len(), expected_frames);
    let falls = |value: fn(&capture::Frame) -> u32| {
        let fall = |pair: &[capture::Frame]| value(&pair[1]) < value(&pair[0]);
        frames
            .windows(2)
            .enumerate()
            .filter(|(_, pair)| fall(pair))
            .map(|(index, _)| index + 1)
            .collect::<Vec<_>>()
    };
    let (seq_wraps, ts_wraps) = (falls(|frame| u32::from(frame.seq)), falls(|frame| frame.ts));
    println!("sequence wraps at {seq_wraps:?}, timestamp at {ts_wraps:?}");
    // The sequence wraps when asked; the timestamp within the same stretch.
    assert_eq!(seq_wraps, [100], "sequence wraps");
    assert!(
        matches!(ts_wraps[..], [10..=100]),
        "timestamp wraps: {ts_wraps:?}"
    );
    let first = listeners[0].events_named("tuned_in")[0]["frame"]
        .as_u64()
        .unwrap();
    reference::assert_high_bits(&frames, first);
    let expected = reference::decode(&frames);
    for name in ["listener-1", "listener-2"] {
        reference::assert_same(&wav::read_blocks(&lan.wav(name)), &expected, name);
    }
}

#[test]
fn listener_that_joins_in_the_middle_is_exact_from_its_first_block() {
    again_after_a_stall(join_in_the_middle);
}

fn join_in_the_middle() {
    let Some(lan) = Lan::new(4) else { return };
    music::piece(48_000, 2, 12.0).save(&lan.dir.join("song.wav"), &[]);
    let capture = Capture::start(&lan);
    let mut sender = lan.start(0, "sender", &["send", &lan.path("song.wav")]);
    let mut listeners = Vec::new();
    for host in 1..4 {
        let heard = 130 + 16 * host;
        crate::lan::process::wait_until("the middle", || capture.media_count() >= heard);
        listeners.push(lan.listen(host, &format!("late-{host}"), &["--once", "--no-standby"]));
    }
    sender.wait_for_code(0);
    listeners
        .iter_mut()
        .for_each(|listener| listener.wait_for_code(0));
    let frames = capture::media(&capture.stop());
    reference::assert_one_run(&frames);
    let expected = reference::decode(&frames);
    for (index, listener) in listeners.iter().enumerate() {
        let name = format!("late-{}", index + 1);
        let tuned_in = listener.events_named("tuned_in");
        let first = tuned_in[0]["frame"].as_u64().unwrap() as usize;
        assert!(first > 100, "{name} played from frame {first}");
        reference::assert_same(
            &wav::read_blocks(&lan.wav(&name)),
            &expected[first..],
            &name,
        );
    }
}

#[test]
fn buffer_of_40_ms_is_warned_of_and_plays_each_frame_once() {
    let Some(lan) = Lan::measured(3) else { return };
    music::piece(48_000, 2, 6.0).save(&lan.dir.join("song.wav"), &[]);
    let mut shares = Vec::new();
    for attempt in 0..if in_full() { 3 } else { 1 } {
        let names = [1, 2].map(|host| format!("listener-{host}-{attempt}"));
        let mut listeners =
            [1, 2].map(|host| lan.listen(host, &names[host - 1], &["--once", "--no-standby"]));
        let mut sender = lan.start(
            0,
            &format!("sender-{attempt}"),
            &["send", "--buffer", "40ms", &lan.path("song.wav")],
        );
        sender.wait_for_code(0);
        let said = sender.stderr();
        assert!(
            said.contains("warning") && said.contains("below 100ms"),
            "no warning: {said}"
        );
        let mut worst = 0.0_f64;
        for listener in &mut listeners {
            listener.wait_for_code(0);
            let (received, concealed) = (
                listener.last_stat("received"),
                listener.last_stat("concealed"),
            );
            assert_eq!(
                received + concealed,
                reference::frames_of(6 * 48_000) as u64
            );
            worst = worst.max(concealed as f64 / (received + concealed) as f64);
        }
        shares.push(worst);
    }
    println!("concealed share at 40 ms: {shares:?}");
    // A machine that stalls is no fault of the program's: one attempt in three must go through.
    assert!(
        !in_full() || shares.iter().any(|share| *share <= 0.01),
        "{shares:?}"
    );
}

#[test]
fn time_is_that_of_the_boot_clock_which_counts_suspend() {
    let Some(lan) = Lan::new(1) else { return };
    let mut listener = lan.start(
        0,
        "listener",
        &["listen", "--output", "null", "--timeout", "1500ms"],
    );
    listener.wait_for_code(3);
    let event = listener.events_named("stats").pop().unwrap();
    // The first number of this file is the boot clock; the monotonic one is far from it on this host.
    let uptime = run(on(&lan.hosts[0], "cat").arg("/proc/uptime")).stdout;
    let uptime = String::from_utf8(uptime).unwrap();
    let boot_s: f64 = uptime.split(' ').next().unwrap().parse().unwrap();
    let apart_s = boot_s - event["t_us"].as_i64().unwrap() as f64 / 1e6;
    assert!(
        (-0.1..crate::lan::process::HUNG.as_secs_f64()).contains(&apart_s),
        "{apart_s} s between the event and now"
    );
}
