//! Senders of different kinds: two at once, a pipe that runs dry, IPv6, and a session description for ffmpeg.

use std::io::Write as _;
use std::process::Stdio;
use std::time::Duration;

use nix::sys::signal::Signal;

use testkit::capture::{self, Capture, Frame};
use testkit::{Lan, measure, music, reference, wait_until, wav};

use super::common::{BUFFER, BUFFER_MS, PLAIN, listen, song};

#[test]
fn second_sender_reports_what_is_playing_and_does_not_disturb_the_first() {
    let lan = Lan::new(3);
    music::piece(48_000, 2, 6.0).save(
        &lan.dir.join("blue.flac"),
        &["-metadata", "title=Blue Test"],
    );
    let capture = Capture::start(&lan);
    let listener = lan.listen(2, "listener", PLAIN);
    let first = lan.start(
        0,
        "first",
        &["send", BUFFER, "--name", "studio-7", &lan.path("blue.flac")],
    );
    listener.wait_event("tuned_in");
    let second = lan.start(1, "second", &["send", BUFFER, &lan.path("blue.flac")]);
    first.wait_for_code(0);
    second.wait_for_code(0);
    let complaint = second.stderr();
    for word in ["on lan0", "Blue Test", "studio-7"] {
        assert!(complaint.contains(word), "{word:?} is not in {complaint}");
    }
    assert!(!complaint.contains("239.255.77.77"), "{complaint}");
    listener.wait_for_code(0);
    let on_the_wire = capture::media(&capture.stop());
    let frames = capture::first_copies(on_the_wire.clone());
    let song = reference::frames_of(6 * 48_000);
    assert_handed_over_after(&on_the_wire, song);
    assert_eq!(
        frames.len(),
        2 * song,
        "the second one's song comes after the first one's"
    );
    reference::assert_same(
        &wav::read_blocks(&lan.wav("listener")),
        &reference::decode(&frames),
        "listener",
    );
    assert_eq!(listener.last_stat("concealed"), 0);
}

/// Asserts that there is one timeline, and that the founder leads until its own `song` frames have been played, or until it falls silent.
fn assert_handed_over_after(on_the_wire: &[Frame], song: usize) {
    let frames = capture::first_copies(on_the_wire.to_vec());
    reference::assert_one_timeline(&frames);
    let terms = reference::terms(&frames);
    let [_, (turn, _), ..] = terms[..] else {
        panic!("no second term: {terms:?}")
    };
    assert_ne!(
        frames[0].from,
        frames[frames.len() - 1].from,
        "the founder has left"
    );
    // The protocol replaces a leader that is silent for 200 ms, which a busy machine can cause.
    let turn_ns = frames[turn].at_ns;
    let founders = on_the_wire
        .iter()
        .filter(|frame| frame.from == frames[0].from);
    let mut times_ns: Vec<_> = founders
        .map(|frame| frame.at_ns)
        .filter(|at| *at < turn_ns)
        .collect();
    times_ns.push(turn_ns);
    let mut recent = times_ns.windows(2).rev().take(25);
    let fell_silent = recent.any(|pair| pair[1] - pair[0] >= 200_000_000);
    assert!(
        turn >= song + BUFFER_MS / 20 || fell_silent,
        "a live leader was replaced at frame {turn}; its song has {song}"
    );
}

#[test]
fn of_two_founders_that_wake_from_a_stall_together_exactly_one_founds_the_station() {
    start_two_senders(true);
}

/// With `stall`, both senders are stopped while they look for a station, and wake together long after that search has timed out.
pub(super) fn start_two_senders(stall: bool) {
    // The founder starts to hand over up to 4 s after its own song, and the other song must outlast that.
    const SECONDS: usize = 6;
    let lan = Lan::new(3);
    let song = song(&lan, SECONDS as f64);
    let capture = Capture::start(&lan);
    let listener = lan.listen(2, "listener", PLAIN);
    let senders =
        [0, 1].map(|host| lan.start(host, &format!("sender-{host}"), &["send", BUFFER, &song]));
    if stall {
        for sender in &senders {
            sender.wait_joined();
            sender.signal(Signal::SIGSTOP);
        }
        std::thread::sleep(Duration::from_millis(600));
        for sender in &senders {
            sender.signal(Signal::SIGCONT);
        }
    }
    for node in senders.iter().chain([&listener]) {
        node.wait_for_code(0);
    }
    let joined = senders
        .each_ref()
        .map(|sender| sender.stderr().contains("your music joins the queue"));
    assert_ne!(joined[0], joined[1], "exactly one joins the other");
    let packets = capture.stop();
    let on_the_wire = capture::media(&packets);
    let song = reference::frames_of(SECONDS * 48_000);
    assert_handed_over_after(&on_the_wire, song);
    let frames = capture::first_copies(on_the_wire);
    assert_eq!(frames.len(), 2 * song);
    let of_joiner = capture::media_from(&packets, lan.hosts[usize::from(joined[1])].ip);
    let is_cover = |frame: &Frame| frame.flags & 1 == 1;
    assert!(
        of_joiner
            .iter()
            .all(|frame| is_cover(frame) || frame.term_counter > frames[0].term_counter),
        "the joiner sent frames of its own in the founder's term"
    );
    let heard = wav::read_blocks(&lan.wav("listener"));
    reference::assert_same(&heard, &reference::decode(&frames), "listener");
}

#[test]
fn starved_pipe_pauses_the_stream_without_losing_audio() {
    let lan = Lan::new(2);
    let bytes = music::piece(48_000, 2, 6.0).wav();
    let (now, later) = bytes.split_at(44 + 3 * 48_000 * 4);
    let capture = Capture::start(&lan);
    let listener = lan.listen(1, "listener", PLAIN);
    let mut sender = lan.start_with(0, "sender", &["send", BUFFER, "-"], |command| {
        command.stdin(Stdio::piped());
    });
    let mut pipe = sender.stdin.take().unwrap();
    pipe.write_all(now).unwrap();
    // The encoder holds back less than three frames until more input arrives. The pipe then stays empty for 2 s.
    wait_until("the first part", || capture.media_count() > 147);
    std::thread::sleep(Duration::from_secs(2));
    pipe.write_all(later).unwrap();
    drop(pipe);
    sender.wait_for_code(0);
    listener.wait_for_code(0);
    let frames = capture::media(&capture.stop());
    assert_eq!(frames.len(), reference::frames_of(6 * 48_000));
    assert_eq!(
        reference::offsets(&frames),
        (0..frames.len() as i64).collect::<Vec<_>>(),
        "one index after the other"
    );
    let marked: Vec<_> = (0..frames.len())
        .filter(|index| frames[*index].marker)
        .collect();
    let [0, resumed] = marked[..] else {
        panic!("markers at {marked:?}")
    };
    assert!((148..=151).contains(&resumed), "went on at frame {resumed}");
    let idle_samples = frames[resumed].ts.wrapping_sub(frames[resumed - 1].ts) - 960;
    let idle_s = (frames[resumed].at_ns - frames[resumed - 1].at_ns) as f64 / 1e9 - 0.02;
    println!(
        "idle for {idle_s:.3} s, {} frames on the timeline",
        idle_samples / 960
    );
    assert_eq!(idle_samples % 960, 0, "whole frames of idle time");
    // A frame is sent less than a buffer late, or not at all.
    assert!(
        (f64::from(idle_samples) / 48_000.0 - idle_s).abs() < BUFFER_MS as f64 / 1e3,
        "{idle_samples} samples for {idle_s} s"
    );
    assert!(idle_samples > 72_000, "idle for {idle_samples} samples");
    reference::assert_same(
        &wav::read_blocks(&lan.wav("listener")),
        &reference::decode(&frames),
        "listener",
    );
    assert_eq!(listener.last_stat("concealed"), 0);
    assert_eq!(
        listener.events_named("off_air").len(),
        1,
        "a pause is no end"
    );
}

#[test]
fn ipv6_group_plays_from_end_to_end() {
    const GROUP: &str = "[ff15::cc52:1]:5004";
    let lan = Lan::new(3);
    music::piece(48_000, 2, 4.0).save(&lan.dir.join("song.wav"), &[]);
    let capture = Capture::start(&lan);
    let flags = [PLAIN, &["--group", GROUP]].concat();
    let listeners = [1, 2].map(|host| listen(&lan, host, &flags));
    let sender = lan.start(
        0,
        "sender",
        &["send", BUFFER, "--group", GROUP, &lan.path("song.wav")],
    );
    sender.wait_for_code(0);
    for listener in &listeners {
        listener.wait_for_code(0);
    }
    let packets = capture.stop();
    assert!(
        packets.iter().all(|packet| packet.to.is_ipv6()),
        "IPv6 only"
    );
    let frames = capture::media(&packets);
    reference::assert_one_run(&frames);
    assert_eq!(frames.len(), reference::frames_of(4 * 48_000));
    for name in ["listener-1", "listener-2"] {
        reference::assert_same(
            &wav::read_blocks(&lan.wav(name)),
            &reference::decode(&frames),
            name,
        );
    }
}

#[test]
fn ffmpeg_plays_what_sdp_describes() {
    let lan = Lan::new(2);
    music::piece(48_000, 2, 30.0).save(&lan.dir.join("song.wav"), &[]);
    let capture = Capture::start(&lan);
    let sender = lan.start(0, "sender", &["send", BUFFER, &lan.path("song.wav")]);
    sender.wait_event("on_air");
    let sdp = lan.start(1, "sdp", &["sdp"]);
    sdp.wait_for_code(0);
    let description = String::from_utf8(sdp.stdout()).unwrap();
    for line in [
        "v=0",
        "m=audio 5004 RTP/AVP 96",
        "opus/48000/2",
        "239.255.77.77",
    ] {
        assert!(
            description.contains(line),
            "{line:?} is not in {description}"
        );
    }
    std::fs::write(lan.dir.join("station.sdp"), description).unwrap();
    let recorded = lan.path("recorded.wav");
    let input = [
        "-protocol_whitelist",
        "file,udp,rtp",
        "-i",
        &lan.path("station.sdp"),
    ];
    let output = ["-t", "5", "-c:a", "pcm_s16le", &recorded];
    let arguments = [&["-nostdin", "-v", "error"][..], &input, &output].concat();
    lan.start_tool(1, "ffmpeg", "ffmpeg", &arguments)
        .wait_for_code(0);
    sender.signal(Signal::SIGINT);
    sender.wait_for_code(0);
    let expected = reference::decode(&capture::media(&capture.stop()));
    let heard = music::decoded_by_ffmpeg(recorded.as_ref(), 2);
    assert!(
        (heard[0].len() as i64 - 240_000).abs() < 2_000,
        "{} samples of 240,000",
        heard[0].len()
    );
    for (side, heard) in heard.iter().enumerate() {
        let sent = wav::channel(&expected, side);
        let start = 96_000;
        let found =
            measure::find(&sent, &heard[start..start + 1_024], 0, isize::MAX).unwrap() as usize;
        let part = &sent[found - start..];
        let likeness = measure::likeness(part, heard, 100, false);
        println!("side {side}: {likeness:?}");
        assert!(likeness.snr_db > 30.0, "side {side}: {likeness:?}");
    }
}
