//! Whole files from a sender to listeners: bit for bit what was on the wire, in order and at the right pitch.

use std::path::Path;

use testkit::capture::{self, Capture, Frame, Packet};
use testkit::wav::Block;
use testkit::{Lan, Process, measure, music, reference, wav};

use super::common::{BUFFER, PLAIN, listen, listener_name, song};

/// The result of playing a playlist to its end.
pub(crate) struct Played {
    pub(crate) packets: Vec<Packet>,
    pub(crate) frames: Vec<Frame>,
    /// The captured frames, decoded directly.
    pub(crate) expected: Vec<Block>,
    pub(crate) sender: Process,
    pub(crate) listeners: Vec<Process>,
}

/// Runs a sender with `arguments` on host 0, with every other host listening from the start. Waits until all have exited successfully, and
/// asserts that each listener recorded exactly what was on the wire.
pub(crate) fn play(lan: &Lan, arguments: &[&str]) -> Played {
    let capture = Capture::start(lan);
    let listeners: Vec<_> = (1..lan.hosts.len())
        .map(|host| listen(lan, host, PLAIN))
        .collect();
    let mut sender = lan.start(0, "sender", arguments);
    // The longest song, which is played for a figure, takes a minute.
    sender.set_timeout(2 * testkit::TIMEOUT);
    sender.wait_for_code(0);
    for listener in &listeners {
        listener.wait_for_code(0);
    }
    let packets = capture.stop();
    let frames = capture::media(&packets);
    let expected = reference::decode(&frames);
    for host in 1..lan.hosts.len() {
        let name = listener_name(host);
        reference::assert_same(&wav::read_blocks(&lan.wav(&name)), &expected, &name);
    }
    Played {
        packets,
        frames,
        expected,
        sender,
        listeners,
    }
}

/// One format is enough here: `tests/files` decodes all of them, including mono and surround.
#[test]
fn mp3_44k_stereo_plays_on_three_hosts() {
    let lan = Lan::new(4);
    let file = lan.dir.join("song.mp3");
    music::piece(44_100, 2, 4.0).save(&file, &["-c:a", "libmp3lame", "-b:a", "192k"]);
    let source = music::decoded_by_ffmpeg(&file, 2);
    let played = play(&lan, &["send", BUFFER, &lan.path("song.mp3")]);
    reference::assert_one_run(&played.frames);
    assert_eq!(
        played
            .frames
            .iter()
            .filter(|frame| frame.is_last_of_sound())
            .count(),
        1
    );
    assert!(played.frames.last().unwrap().is_last_of_sound());
    assert_matches_source(&source, &played.expected);
    // The length is right to within 40 ms, so the codec's padding was trimmed.
    let whole = reference::frames_of(4 * 48_000);
    let sent = played.frames.len();
    assert!(sent.abs_diff(whole) <= 2, "{sent} frames for {whole}");
    assert_events_complete(&played);
    assert_control_traffic(&lan, &played.packets);
}

fn assert_matches_source(source: &[Vec<f32>], played: &[Block]) {
    let sides = [wav::channel(played, 0), wav::channel(played, 1)];
    for side in 0..2 {
        let likeness = measure::likeness(&source[side], &sides[side], 4_800, false);
        println!("side {side}: {likeness:?}");
        assert!(likeness.snr_db >= 12.0, "side {side}: {likeness:?}");
        // Two resamplers may disagree by a sample, and the best fit of a lossy copy by a fraction of one.
        assert!(
            likeness.delay >= 309.0,
            "the encoder's look-ahead cannot vanish: {likeness:?}"
        );
        assert!(
            (0.9..1.05).contains(&likeness.gain),
            "side {side}: {likeness:?}"
        );
    }
    let crossed = measure::likeness(&source[0], &sides[1], 4_800, true);
    assert!(
        crossed.snr_db < 6.0,
        "right must not play left: {crossed:?}"
    );
}

fn assert_events_complete(played: &Played) {
    let frames = played.frames.len() as u64;
    assert_eq!(played.sender.events_named("on_air").len(), 1);
    for listener in &played.listeners {
        let tuned_in = listener.events_named("tuned_in");
        assert_eq!(
            (tuned_in.len(), tuned_in[0]["frame"].as_u64()),
            (1, Some(0))
        );
        let off_air = listener.events_named("off_air");
        assert_eq!(
            (off_air.len(), off_air[0]["reason"].as_str()),
            (1, Some("ended"))
        );
        assert_eq!(
            (
                listener.last_stat("received"),
                listener.last_stat("concealed")
            ),
            (frames, 0)
        );
        assert_eq!(
            (listener.last_stat("late"), listener.last_stat("rejected")),
            (0, 0)
        );
    }
}

/// Checks RTCP on port + 1 (reports from the start, a BYE at the end) and heartbeats on port + 2. Their rates are tested in virtual time.
fn assert_control_traffic(lan: &Lan, packets: &[Packet]) {
    for packet in packets
        .iter()
        .filter(|packet| packet.to.ip().is_multicast())
    {
        // The mDNS group is never routed, and RFC 6762 asks for a TTL of 255 on it.
        let is_mdns = packet.to.ip() == std::net::Ipv4Addr::new(224, 0, 0, 251);
        assert_eq!(
            packet.ttl,
            if is_mdns { 255 } else { 1 },
            "no router passes it on"
        );
    }
    let of_sender = |port: u16| {
        let ours = packets
            .iter()
            .filter(move |packet| packet.from.ip() == lan.hosts[0].ip && packet.to.port() == port);
        ours.collect::<Vec<_>>()
    };
    let types: Vec<Vec<u8>> = of_sender(5005)
        .iter()
        .map(|packet| rtcp_types(&packet.payload))
        .collect();
    let is_report = |types: &Vec<u8>| types.starts_with(&[200, 202]);
    let are_reports = types[..types.len() - 1].iter().all(is_report);
    assert!(
        types.len() > 1 && are_reports,
        "from the start on: {types:?}"
    );
    assert_eq!(
        types.iter().filter(|types| types.contains(&203)).count(),
        1,
        "one BYE: {types:?}"
    );
    assert!(
        types.last().unwrap().contains(&203),
        "the BYE is last: {types:?}"
    );
    assert!(!of_sender(5006).is_empty(), "no heartbeat");
}

/// The packet types of a compound RTCP datagram.
fn rtcp_types(mut bytes: &[u8]) -> Vec<u8> {
    let mut types = Vec::new();
    while bytes.len() >= 4 {
        assert_eq!(bytes[0] >> 6, 2, "RTCP version");
        types.push(bytes[1]);
        let length = 4 + 4 * usize::from(u16::from_be_bytes([bytes[2], bytes[3]]));
        bytes = &bytes[length..];
    }
    types
}

#[test]
fn pitch_of_a_44k_file_is_right_to_one_ppm() {
    const FREQUENCIES_HZ: [f64; 2] = [997.0, 3_001.0];
    let lan = Lan::new(2);
    music::tones(44_100, &FREQUENCIES_HZ, 10.0)
        .save(&lan.dir.join("tones.flac"), &["-c:a", "flac"]);
    let played = play(&lan, &["send", BUFFER, &lan.path("tones.flac")]);
    assert_eq!(played.frames.len(), reference::frames_of(10 * 48_000));
    for (side, frequency_hz) in FREQUENCIES_HZ.into_iter().enumerate() {
        let error_ppm =
            measure::pitch_error_ppm(&wav::channel(&played.expected, side), frequency_hz);
        println!("{frequency_hz} Hz: {error_ppm:.4} ppm");
        assert!(
            error_ppm.abs() < 1.0,
            "{frequency_hz} Hz is {error_ppm} ppm off"
        );
    }
}

#[test]
fn every_second_is_played_once_and_in_order() {
    const SECONDS: usize = 6;
    let lan = Lan::new(2);
    let music = music::numbered_seconds(SECONDS);
    music.save(&lan.dir.join("numbers.wav"), &[]);
    let played = play(&lan, &["send", BUFFER, &lan.path("numbers.wav")]);
    assert_eq!(played.frames.len(), reference::frames_of(SECONDS * 48_000));
    for (side, source) in music.channels.iter().enumerate() {
        // Skip the codec's delay of 312 samples, so that the seconds line up with the source.
        let sound = &wav::channel(&played.expected, side)[312..];
        for second in 0..SECONDS {
            assert_eq!(number_of(&sound[second * 48_000..]), second, "side {side}");
            let chirp = second * 48_000..second * 48_000 + music::BITS_AT;
            let place = measure::find(
                sound,
                &source[chirp.clone()],
                chirp.start as isize - 2_000,
                chirp.start as isize + 2_000,
            );
            assert_eq!(
                place,
                Some(chirp.start as isize),
                "chirp of second {second}, side {side}"
            );
        }
    }
}

/// Decodes the number that a second of music encodes in its eight tones.
fn number_of(second: &[f32]) -> usize {
    let bit = |index: &usize| {
        let from = music::BITS_AT + index * music::BIT_LENGTH;
        let strength = |tone: f64| measure::tone(&second[from..from + music::BIT_LENGTH], tone).0;
        usize::from(strength(music::BIT_TONES_HZ[1]) > strength(music::BIT_TONES_HZ[0]))
    };
    (0..8).map(|index| bit(&index) << index).sum()
}

#[test]
fn several_files_are_one_timeline_and_one_sound() {
    let lan = Lan::new(3);
    let pieces = [
        ("one", 48_000, 2.5),
        ("two", 44_100, 3.0),
        ("three", 48_000, 2.01),
    ];
    let (mut samples, mut ends) = (0, Vec::new());
    for (title, rate_hz, seconds) in pieces {
        let options = [
            "-c:a",
            "flac",
            "-metadata",
            &format!("title=Song {title}"),
            "-metadata",
            "artist=The Testers",
        ];
        music::piece(rate_hz, 2, seconds).save(&lan.dir.join(format!("{title}.flac")), &options);
        samples += (seconds * 48_000.0).round() as usize;
        ends.push(samples / 960);
    }
    let paths = pieces.map(|(title, ..)| lan.path(&format!("{title}.flac")));
    let played = play(&lan, &["send", BUFFER, &paths[0], &paths[1], &paths[2]]);
    reference::assert_one_run(&played.frames);
    // No frames are added between the files.
    assert_eq!(played.frames.len(), reference::frames_of(samples));
    let marked = played
        .frames
        .iter()
        .position(|frame| frame.is_last_of_sound());
    assert_eq!(marked, Some(played.frames.len() - 1), "they are one sound");
    let begins = played.sender.events_named("track");
    let begins = begins
        .iter()
        .map(|event| event["first_frame"].as_u64().unwrap() as usize);
    let firsts: Vec<_> = begins.chain([played.frames.len()]).collect();
    assert_eq!(firsts.len(), 4);
    // A file that is not at 48 kHz is delayed slightly by the resampler.
    let meet = firsts[1..3].iter().zip(&ends);
    assert!(
        meet.clone()
            .all(|(first, end)| (end - 1..=*end).contains(first)),
        "{firsts:?} {ends:?}"
    );
    tracks_are_announced(&played.sender, &firsts);
    for listener in &played.listeners {
        tracks_are_announced(listener, &firsts);
    }
    let tracks = firsts
        .windows(2)
        .map(|track| &played.frames[track[0]..track[1]]);
    let one_by_one: Vec<_> = tracks.flat_map(reference::decode).collect();
    assert_ne!(
        one_by_one, played.expected,
        "a decoder that starts afresh would be heard"
    );
    sounds_like_each_piece(&lan.dir, &played.expected, &firsts);
}

fn tracks_are_announced(node: &Process, firsts: &[usize]) {
    let announced: Vec<_> = node
        .events_named("track")
        .iter()
        .map(|event| {
            let text = |field: &str| event[field].as_str().unwrap_or("none").to_owned();
            (
                text("title"),
                text("artist"),
                event["first_frame"].as_u64().unwrap() as usize,
            )
        })
        .collect();
    let expected: Vec<_> = ["one", "two", "three"]
        .iter()
        .zip(firsts)
        .map(|(title, first)| (format!("Song {title}"), "The Testers".to_owned(), *first))
        .collect();
    assert_eq!(announced, expected, "{:?}", node.events());
}

fn sounds_like_each_piece(dir: &Path, played: &[Block], firsts: &[usize]) {
    for (index, title) in ["one", "two", "three"].into_iter().enumerate() {
        let source = music::decoded_by_ffmpeg(&dir.join(format!("{title}.flac")), 2);
        let part = &played[firsts[index]..firsts[index + 1]];
        for (side, channel) in source.iter().enumerate().take(2) {
            let likeness = measure::likeness(channel, &wav::channel(part, side), 2_400, false);
            assert!(
                likeness.snr_db >= 12.0,
                "{title}, side {side}: {likeness:?}"
            );
        }
    }
}

#[test]
fn ttl_flag_sets_the_ttl_of_packets() {
    let lan = Lan::new(1);
    let capture = Capture::start(&lan);
    let sender = lan.start(
        0,
        "sender",
        &["send", BUFFER, "--ttl", "3", &song(&lan, 0.5)],
    );
    sender.wait_for_code(0);
    let packets = capture.stop();
    let ours: Vec<_> = packets
        .iter()
        .filter(|packet| (5004..=5006).contains(&packet.to.port()))
        .collect();
    assert!(ours.len() > 25 && ours.iter().all(|packet| packet.ttl == 3));
}
