//! Measurements of takeovers, at the buffers that users have.

use std::time::Instant;

use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::measure::percentile;
use testkit::{now_ns, reference, seed, sleep_until};

use crate::takeover::scene::{Roster, SENDER, Scene, in_parallel};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

const KILLS: usize = 30;
/// Stations that play at the same time, each on its own network, to save time.
const PARALLEL_STATIONS: usize = 5;

/// What one `kill -9` of a leader cost.
struct Kill {
    /// Until the first packet of another node.
    silence_ms: f64,
    /// Until the first packet of an elected leader.
    election_ms: f64,
    /// Blocks that differ from what was sent, summed over all listeners.
    damaged: usize,
}

#[test]
#[ignore = "measured by make figures"]
fn takeover_at_the_default_buffer() {
    let kills = kill_leaders(&[]);
    let silence_ms: Vec<_> = kills.iter().map(|kill| kill.silence_ms).collect();
    let worst_ms = percentile(&silence_ms, 100.0);
    let damaged: usize = kills.iter().map(|kill| kill.damaged).sum();
    let method = format!(
        "The sender of a station with two standbys and two other listeners is killed at a random instant, {KILLS} times. A packet capture \
         gives the time from the kill to the first audio packet of another node. The recordings of all four listeners are compared with the \
         song, sample by sample."
    );
    record_all([
        Figure {
            topic: Topic::Takeover,
            what: "Silence on the wire after `kill -9` of the leader".into(),
            unit: "ms",
            values: silence_ms,
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(40.0)),
            method: method.clone(),
        },
        Figure {
            topic: Topic::Takeover,
            what: "Longest silence on the wire after `kill -9` of the leader".into(),
            unit: "ms",
            values: vec![worst_ms],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(60.0)),
            method: method.clone(),
        },
        Figure {
            topic: Topic::Takeover,
            what: format!("Frames that listeners lost in {KILLS} takeovers, default buffer"),
            unit: "",
            values: vec![damaged as f64],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(0.0)),
            method,
        },
    ]);
    let election_ms: Vec<_> = kills.iter().map(|kill| kill.election_ms).collect();
    assert!(
        percentile(&election_ms, 50.0) <= 350.0,
        "elections took {election_ms:.0?} ms"
    );
}

#[test]
#[ignore = "measured by make figures"]
fn takeover_at_a_buffer_of_100_ms() {
    let kills = kill_leaders(&["--buffer", "100ms"]);
    let heard = kills.iter().filter(|kill| kill.damaged > 0).count();
    Figure {
        topic: Topic::Takeover,
        what: format!("Takeovers, of {KILLS}, in which any listener lost a frame, 100 ms buffer"),
        unit: "",
        values: vec![heard as f64],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(3.0)),
        method: "The sender runs with `--buffer 100ms` and is killed at a random instant. A takeover counts if the recording of any \
                 of the four listeners differs from the song anywhere."
            .into(),
    }
    .record();
}

#[test]
#[ignore = "measured by make figures"]
fn three_minute_song_is_copied_within_three_seconds() {
    let scene = Scene::measured(&Song::of(180), Roster::USUAL, &[]);
    let began = Instant::now();
    scene.wait_copies_and_s(0.0);
    let took_s = began.elapsed().as_secs_f64();
    println!("copied after {took_s:.1} s");
    assert!(took_s <= 3.0);
}

fn kill_leaders(flags: &[&str]) -> Vec<Kill> {
    let song = Song::of(7);
    let mut kills = Vec::new();
    while kills.len() < KILLS {
        let mut scenes = in_parallel(0..PARALLEL_STATIONS, |_| {
            Scene::measured(&song, Roster::USUAL, flags)
        });
        for scene in &scenes {
            scene.wait_copies_and_s(1.5);
        }
        let kill = |scene: &mut Scene| {
            // Anywhere within a frame, and between two heartbeats.
            sleep_until(now_ns() + seed::between(1e8, 3e8) as i64);
            scene.kill(SENDER)
        };
        let killed_ns: Vec<_> = scenes.iter_mut().map(kill).collect();
        // All must have ended before any is decoded, which would disturb the others.
        scenes.iter().for_each(Scene::end);
        kills.extend(
            scenes
                .iter()
                .zip(killed_ns)
                .map(|(scene, at_ns)| measure(scene, at_ns)),
        );
    }
    kills
}

fn measure(scene: &Scene, killed_ns: i64) -> Kill {
    let (wire, sender) = (scene.wire(), scene.ip_of(SENDER));
    let since_ms = |at_ns: i64| (at_ns - killed_ns) as f64 / 1e6;
    let first = wire.replacement(killed_ns, sender).expect("a replacement");
    let mut later = wire.frames.iter().filter(|frame| frame.at_ns >= killed_ns);
    let led = later.find(|frame| frame.from.ip() != sender && !Wire::is_cover(frame));
    let song = reference::decode_payloads(scene.song.payloads.iter());
    let damaged = |host: usize| {
        let heard = scene.heard(host);
        reference::different(&heard, &song).len() + heard.len().abs_diff(song.len())
    };
    Kill {
        silence_ms: since_ms(first.at_ns),
        election_ms: since_ms(led.expect("an elected leader").at_ns),
        damaged: scene.listeners().into_iter().map(damaged).sum(),
    }
}
