//! ffmpeg, which knows nothing of leaders, plays through a takeover and through needless covers.

use std::fs;

use testkit::alignment::assert_whole;
use testkit::reference;

use crate::interop::tools;
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

const RECORDED_S: usize = 8;

#[test]
fn ffmpeg_plays_through_a_takeover() {
    let mut scene = Scene::start(&Song::of(18), Roster::USUAL.with_spare(1));
    scene.wait_copies_and_s(0.0);
    let ffmpeg = record(&scene);
    let killed_ns = scene.kill(SENDER);
    ffmpeg.wait();
    let wire = scene.assert_plays_to_the_end(killed_ns);
    let recorded = assert_recorded(&scene, &wire);
    let sent_ns = |index: Option<&usize>| wire.frame(*index.unwrap()).at_ns;
    let spans = sent_ns(recorded.first())..sent_ns(recorded.last());
    assert!(spans.contains(&killed_ns), "the kill was not recorded");
}

#[test]
fn ffmpeg_plays_through_the_covers_of_standbys_that_lose_packets() {
    let scene = Scene::start(&Song::of(18), Roster::USUAL.with_spare(1));
    scene.wait_copies_and_s(0.0);
    // If ffmpeg's first packet were a cover, it would have missed the leader's next frames, which are on air by then.
    let ffmpeg = record(&scene);
    // A standby covers when it misses two frames in a row. If it lost more than 5 %, it would switch to unicast and stop covering.
    for host in scene.standbys() {
        scene.host(host).nft(
            "table inet short_bursts {
                chain input {
                    type filter hook input priority 0
                    udp dport 5004 numgen inc mod 100 < 4 drop
                }
            }",
        );
    }
    ffmpeg.wait();
    let wire = scene.assert_plays_to_the_end(0);
    let recorded = assert_recorded(&scene, &wire);
    let repeated = wire.repeated();
    let covered = recorded.iter().filter(|index| repeated.contains(index));
    let covered = covered.count();
    println!("{covered} of the recorded frames were covered");
    assert!(covered > 0, "nobody covered");
}

/// Starts ffmpeg on the output of `lanradio sdp`, and returns once it plays. It writes both the sound and the packets that it decoded.
pub(crate) fn record(scene: &Scene) -> testkit::Process {
    testkit::require("ffmpeg");
    let (lan, host) = (&scene.lan, scene.spare(0));
    fs::write(lan.dir.join("station.sdp"), scene.run(host, &["sdp"])).unwrap();
    let [sdp, sound, packets] =
        ["station.sdp", "ffmpeg.pcm", "ffmpeg.packets"].map(|name| lan.path(name));
    let arguments = format!(
        "-nostdin -v error -protocol_whitelist file,udp,rtp -max_delay 2000000 -i {sdp} \
         -t {RECORDED_S} -flush_packets 1 -f s16le {sound} -t {RECORDED_S} -map 0:a -c copy -f data {packets}"
    );
    let ffmpeg = tools::start(lan, host, "ffmpeg", "ffmpeg", &arguments);
    tools::await_sound(sound.as_ref(), 1);
    ffmpeg
}

/// Asserts that ffmpeg decoded consecutive frames of the song, and that its output is their sound. Returns their indexes.
///
/// ffmpeg decodes a frame twice if a late leader's copy arrives right after the cover. So a frame that was sent twice may appear twice.
pub(crate) fn assert_recorded(scene: &Scene, wire: &Wire) -> Vec<usize> {
    let payloads = &scene.song.payloads;
    let packets = fs::read(scene.lan.dir.join("ffmpeg.packets")).unwrap();
    let (mut rest, repeated) = (&packets[..], wire.repeated());
    let mut indexes: Vec<usize> = Vec::new();
    while !rest.is_empty() {
        let mut candidates = match indexes.last() {
            None => 0..payloads.len(),
            Some(last) => last + usize::from(!repeated.contains(last))..last + 2,
        };
        let index = candidates.find(|index| rest.starts_with(&payloads[*index]));
        let index = index.unwrap_or_else(|| panic!("wrong packet after {:?}", indexes.last()));
        rest = &rest[payloads[index].len()..];
        indexes.push(index);
    }
    assert!(
        indexes.len() >= RECORDED_S * 50 - 1,
        "{} packets",
        indexes.len()
    );

    let blocks = reference::decode_payloads(indexes.iter().map(|index| &payloads[*index]));
    let side = |side: usize| {
        let samples = blocks.as_flattened().iter().skip(side).step_by(2);
        samples
            .map(|sample| f32::from(*sample) / 32_768.0)
            .collect()
    };
    let heard = tools::raw_stereo(&scene.lan.dir.join("ffmpeg.pcm"));
    assert_whole(
        &[side(0), side(1)],
        &heard,
        RECORDED_S as f64 - 1.5,
        "ffmpeg",
    );
    indexes
}
