//! A player that is not ours, and knows nothing of leaders, plays through a takeover, and through covers that nobody needed.

use crate::interop::tools::{self, Tool};
use crate::lan::process::on;
use crate::takeover::scene::{HEIRS, LISTENERS, SENDER, SPARE, Scene};
use crate::takeover::song::Song;
use crate::takeover::stalls::{self, now_ns};
use crate::takeover::wire::{Expected, Trouble, Wire};
use crate::times;

const SECOND: i64 = 1_000_000_000;

/// Asks for the description of the station and records so many seconds of it with ffmpeg.
fn record(scene: &Scene, seconds: usize) -> Tool {
    let lan = &scene.lan;
    let mut ask = on(&lan.hosts[SPARE], crate::lan::process::LANRADIO);
    let description = crate::lan::net::run(ask.arg("sdp")).stdout;
    std::fs::write(lan.dir.join("station.sdp"), description).unwrap();
    let arguments = format!(
        "-nostdin -v error -protocol_whitelist file,udp,rtp -i {} -t {seconds} -f s16le {}",
        lan.path("station.sdp"),
        lan.path("ffmpeg.pcm")
    );
    Tool::start(lan, SPARE, "ffmpeg", "ffmpeg", &arguments)
}

/// ffmpeg recorded `seconds` to one frame, all of it one unbroken piece of the song: unless the leader was late and covered for, and its own
/// copy came right after the cover.
fn assert_recorded(scene: &Scene, wire: &Wire, seconds: usize) {
    let doubled = wire.repeats_of_the_newest();
    if !doubled.is_empty() {
        println!("not judged: ffmpeg may play these frames twice: {doubled:?}");
        let log = stalls::log();
        let mut reasons = doubled
            .iter()
            .map(|repeat| wire.reason_of_repeat(*repeat, &log));
        return assert!(reasons.all(|reason| reason.is_some()), "for no reason");
    }
    let heard = tools::raw_stereo(&scene.lan.dir.join("ffmpeg.pcm"));
    let off = heard[0].len() as i64 - seconds as i64 * 48_000;
    println!("ffmpeg recorded {seconds} s and {off} samples");
    assert!(off.abs() < 960, "{off} samples too many");
    crate::interop::judge::assert_whole(
        &scene.song.music.channels,
        &heard,
        seconds as f64 - 1.5,
        "ffmpeg",
    );
}

#[test]
fn ffmpeg_plays_through_a_takeover_without_a_missing_packet() {
    const SECONDS: usize = 9;
    let Some(mut scene) = Scene::with(&Song::of(18), &[], &LISTENERS, 1) else {
        return;
    };
    scene.sleep_until_s(1.0);
    let mut ffmpeg = record(&scene, SECONDS);
    scene.sleep_until_s(6.0);
    let killed_ns = scene.kill(SENDER);
    ffmpeg.wait();
    scene.end(&[SENDER]);
    let wire = scene.wire();
    assert_recorded(&scene, &wire, SECONDS);
    wire.assert(&Expected {
        troubles: vec![Trouble::loss(killed_ns)],
        one_sender_from_ns: Some(killed_ns + SECOND),
        ..scene.expected()
    });
    scene.assert_heard(&LISTENERS, &wire);
}

#[test]
fn ffmpeg_plays_through_the_false_covers_of_heirs_that_lose_packets() {
    let seconds = times(12, 60);
    let Some(mut scene) = Scene::with(&Song::of(seconds + 6), &[], &LISTENERS, 1) else {
        return;
    };
    scene.sleep_until_s(1.0);
    for heir in HEIRS {
        scene.lan.hosts[heir].start_loss(50);
    }
    let lossy_ns = now_ns();
    let mut ffmpeg = record(&scene, seconds);
    ffmpeg.wait();
    scene.end(&[]);
    let wire = scene.wire();
    assert_recorded(&scene, &wire, seconds);
    println!("{} frames were sent twice", wire.repeats().len());
    wire.assert(&Expected {
        troubles: vec![Trouble {
            from_ns: lossy_ns - SECOND / 10,
            to_ns: i64::MAX,
            repeats: usize::MAX,
        }],
        ..scene.expected()
    });
    // Covers are no claims: the leader stays.
    for heir in HEIRS {
        let claims = scene.events_after(heir, "took_over", lossy_ns);
        Scene::assert_no_claims(&claims);
    }
}
