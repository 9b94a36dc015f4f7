//! Order and numbering of frames, late joiners, and the clock of events.
//!
//! When frames leave is tested in virtual time (`station::pacing`), and measured in [`figures`](super::figures).

use testkit::capture::{self, Capture, Frame};
use testkit::{Lan, TIMEOUT, now_ns, on, reference, run, wav};

use super::common::{BUFFER, PLAIN, listen, song, wait_frames};
use super::formats::play;

#[test]
fn packets_leave_in_order_from_one_socket_and_nothing_else_is_on_the_media_port() {
    play_in_order(3);
}

/// Plays `seconds` of music to one listener, and returns the frames on the wire.
pub(super) fn play_in_order(seconds: usize) -> Vec<Frame> {
    let lan = Lan::new(2);
    let played = play(&lan, &["send", BUFFER, &song(&lan, seconds as f64)]);
    reference::assert_one_run(&played.frames);
    assert_eq!(played.frames.len(), reference::frames_of(seconds * 48_000));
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
    played.frames
}

#[test]
fn sender_listens_for_a_station_before_its_first_packet() {
    // A busy machine can only lengthen this time, so the lower bound is safe.
    let delay_ms = time_to_first_packet_ms();
    assert!(delay_ms >= 250.0, "{delay_ms} ms");
}

/// The time from starting `send` to its first media packet.
pub(super) fn time_to_first_packet_ms() -> f64 {
    let lan = Lan::new(1);
    let song = song(&lan, 30.0);
    let capture = Capture::start(&lan);
    let started_ns = now_ns();
    let sender = lan.start(0, "sender", &["send", &song]);
    sender.wait_event("track");
    wait_frames(&capture, 1);
    sender.signal(nix::sys::signal::SIGINT);
    sender.wait_for_code(0);
    (capture::media(&capture.stop())[0].at_ns - started_ns) as f64 / 1e6
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "needs a test hook of debug builds")]
fn sequence_number_and_timestamp_wrap_inaudibly() {
    let lan = Lan::new(3);
    let song = song(&lan, 4.0);
    let capture = Capture::start(&lan);
    let listeners = [1, 2].map(|host| listen(&lan, host, PLAIN));
    let sender = lan.start_with(0, "sender", &["send", BUFFER, &song], |command| {
        command.env("LANRADIO_DEBUG_WRAP_IN", "100");
    });
    sender.wait_for_code(0);
    let expected_frames = reference::frames_of(4 * 48_000);
    for listener in &listeners {
        listener.wait_for_code(0);
        assert_eq!(listener.last_stat("received"), expected_frames as u64);
    }
    let frames = capture::media(&capture.stop());
    reference::assert_one_run(&frames);
    assert_eq!(frames.len(), expected_frames);
    let falls = |value: fn(&Frame) -> u32| {
        let fall = |pair: &[Frame]| value(&pair[1]) < value(&pair[0]);
        frames
            .windows(2)
            .enumerate()
            .filter(|(_, pair)| fall(pair))
            .map(|(index, _)| index + 1)
            .collect::<Vec<_>>()
    };
    let (seq_wraps, ts_wraps) = (falls(|frame| u32::from(frame.seq)), falls(|frame| frame.ts));
    println!("sequence wraps at {seq_wraps:?}, timestamp at {ts_wraps:?}");
    // The sequence number wraps at the requested frame, and the timestamp no later than that.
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
    let lan = Lan::new(3);
    let song = song(&lan, 30.0);
    let capture = Capture::start(&lan);
    // Each joiner fetches a whole buffer as repairs. Two buffers of a second fit into the 150 repairs that a sender saves up.
    let sender = lan.start(0, "sender", &["send", "--buffer=1s", &song]);
    wait_frames(&capture, 100);
    let listeners = [1, 2].map(|host| {
        let listener = lan.listen(host, &format!("late-{host}"), PLAIN);
        listener.wait_event("tuned_in");
        wait_frames(&capture, 16);
        listener
    });
    lan.run(0, "stop").exits(0);
    sender.wait_for_code(0);
    for listener in &listeners {
        listener.wait_for_code(0);
    }
    let frames = capture::media(&capture.stop());
    reference::assert_one_run(&frames);
    let expected = reference::decode(&frames);
    for (index, listener) in listeners.iter().enumerate() {
        let name = format!("late-{}", index + 1);
        let tuned_in = listener.events_named("tuned_in");
        let first = tuned_in[0]["frame"].as_u64().unwrap() as usize;
        assert!(first >= 40, "{name} played from frame {first}");
        let heard = wav::read_blocks(&lan.wav(&name));
        assert_eq!(heard.len(), expected.len() - first);
        // The stop hushes what the rooms have buffered, apart from the next five frames. The sound fades out in the sixth.
        let played = heard.len() - 45;
        reference::assert_same(&heard[..played], &expected[first..first + played], &name);
        assert!(
            heard[played + 1..]
                .iter()
                .flatten()
                .all(|sample| *sample == 0)
        );
    }
}

#[test]
fn buffer_of_40_ms_is_warned_of_and_plays_each_frame_once() {
    concealed_percent_at_40_ms(3);
}

/// Plays `seconds` of music with the shortest buffer. Returns the larger share of frames that one of two listeners concealed.
pub(super) fn concealed_percent_at_40_ms(seconds: usize) -> f64 {
    let lan = Lan::new(3);
    let song = song(&lan, seconds as f64);
    let listeners = [1, 2].map(|host| listen(&lan, host, PLAIN));
    let sender = lan.start(0, "sender", &["send", "--buffer", "40ms", &song]);
    sender.finish().exits(0).says(&["warning", "below 100ms"]);
    let total = reference::frames_of(seconds * 48_000) as u64;
    let shares = listeners.map(|listener| {
        listener.wait_for_code(0);
        // With so short a buffer, the first frames may already be too old when the listener gets its turn.
        let first = listener.wait_event("tuned_in")["frame"].as_u64().unwrap();
        let concealed = listener.last_stat("concealed");
        assert_eq!(first + listener.last_stat("received") + concealed, total);
        100.0 * (first + concealed) as f64 / total as f64
    });
    shares[0].max(shares[1])
}

#[test]
fn event_times_use_the_boot_clock_which_counts_suspend() {
    let lan = Lan::new(1);
    let listener = lan.start(
        0,
        "listener",
        &["listen", "--output", "null", "--timeout", "1500ms"],
    );
    listener.wait_for_code(3);
    let event = listener.events_named("stats").pop().unwrap();
    // The first number in this file is the boot clock. On this host, the monotonic clock is far from it.
    let uptime = run(on(&lan.hosts[0], "cat").arg("/proc/uptime")).stdout;
    let uptime = String::from_utf8(uptime).unwrap();
    let boot_s: f64 = uptime.split(' ').next().unwrap().parse().unwrap();
    let apart_s = boot_s - event["t_us"].as_i64().unwrap() as f64 / 1e6;
    assert!(
        (-0.1..TIMEOUT.as_secs_f64()).contains(&apart_s),
        "{apart_s} s between the event and now"
    );
}
