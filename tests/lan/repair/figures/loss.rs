//! Gaps and false takeovers under packet loss, and memory under a flood.

use testkit::figure::{Figure, Goal, Topic, record_all};

use crate::repair::flood::{self, flood_station};
use crate::repair::heard::assert_heard_or_concealed;
use crate::repair::losses::{Loss, Lossy};
use crate::takeover::scene::{Roster, Scene, in_parallel};
use crate::takeover::song::Song;

/// Long enough for three listeners to play 10,000 frames under loss, so that 0.01 % can be distinguished from zero.
const SONG_S: usize = 74;
/// Repairs may have this many times the bytes of the packets that were lost.
const MAX_OVERHEAD: f64 = 1.5;
const RTP_HEADER_BYTES: usize = 36;

/// The effect of loss on three listeners without a copy.
struct Outcome {
    concealed_percent: f64,
    overhead: f64,
}

#[test]
#[ignore = "measured by make figures"]
fn gaps_and_false_takeovers_under_loss() {
    // Four stations on separate networks play at the same time, to save time.
    let song = Song::of(SONG_S);
    let start = |roster| Scene::measured(&song, roster, &[]);
    let rosters = [
        Roster::of(0, 3),
        Roster::of(0, 3),
        Roster::of(0, 3),
        Roster::USUAL,
    ];
    let mut scenes = in_parallel(rosters, start);
    let with_standbys = scenes.pop().unwrap();
    with_standbys.wait_copies_and_s(1.5);
    let claims_before = claims(&with_standbys);
    for host in 0..with_standbys.nodes.len() {
        with_standbys.host(host).start_loss_of_all(100);
    }
    let losses = [Loss::Random(10), Loss::Random(20), Loss::Bursts];
    let lossy = [0, 1, 2].map(|n| (Lossy::start(&scenes[n], losses[n]), scenes[n].wire().len()));
    with_standbys.sleep_until_s(SONG_S as f64);
    with_standbys.end();
    scenes.iter().for_each(Scene::end);

    let [tenth, fifth, bursts] = [0, 1, 2].map(|n| outcome(&scenes[n], &lossy[n].0, lossy[n].1));
    let method = "Three listeners with `--no-standby` play for 70 s at the default buffer. The firewall of each drops incoming UDP, repairs \
                  included: at random, or in bursts of 100 ms every 2 s. The figure is the share of frames that were not repaired in time.";
    let gaps = |when: &str, outcome: &Outcome, goal: f64| Figure {
        topic: Topic::Loss,
        what: format!("Frames lost by a listener without a copy {when}"),
        unit: "%",
        values: vec![outcome.concealed_percent],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(goal)),
        method: method.into(),
    };
    record_all([
        gaps("at 10 % packet loss", &tenth, 0.0),
        gaps("at 20 % packet loss", &fifth, 0.01),
        gaps("under bursts of loss", &bursts, 0.0),
        Figure {
            topic: Topic::Takeover,
            what: "False takeovers in 70 s of 10 % packet loss".into(),
            unit: "",
            values: vec![(claims(&with_standbys) - claims_before) as f64],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(0.0)),
            method: "The sender, two standbys and two other listeners each drop a random 10 % of incoming UDP, and no node fails. \
                     Every takeover counts."
                .into(),
        },
    ]);
    let overheads = [tenth, fifth, bursts].map(|outcome| outcome.overhead);
    println!("repairs were {overheads:.2?} times the loss");
    assert!(overheads.iter().all(|overhead| *overhead <= MAX_OVERHEAD));
}

#[test]
#[ignore = "measured by make figures"]
fn flood_of_20_000_packets_a_second_is_not_heard_and_takes_2_mib_at_most() {
    let mut scene = Scene::measured(&Song::of(18), flood::ROSTER, &[]);
    scene.wait_copies_and_s(2.5);
    let memory_kib = |scene: &Scene| -> Vec<u64> {
        scene
            .nodes
            .iter()
            .map(|node| resident_kib(node.pid()))
            .collect()
    };
    let before = memory_kib(&scene);
    flood_station(&mut scene, 10.0, 20_000);
    let after = memory_kib(&scene);
    scene.assert_plays_to_the_end(0);
    println!("{before:?} KiB before the flood, {after:?} KiB after it");
    assert!(
        before
            .iter()
            .zip(&after)
            .all(|(before, after)| *after <= before + 2_048)
    );
}

fn resident_kib(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find(|line| line.starts_with("VmRSS"));
    let kib = line.unwrap().split_whitespace().nth(1);
    kib.unwrap().parse().unwrap()
}

/// How often nodes have taken over or continued alone.
fn claims(scene: &Scene) -> usize {
    let events = scene.nodes.iter().flat_map(|node| node.events());
    let claims = events.filter(|event| event["event"] == "took_over" || event["event"] == "solo");
    claims.count()
}

fn outcome(scene: &Scene, lossy: &Lossy, first_lossy_frame: usize) -> Outcome {
    let wire = scene.wire();
    wire.assert(&scene.expected(0));
    let concealed = scene
        .plain()
        .map(|host| assert_heard_or_concealed(scene, host, &wire));
    let frames = scene.plain().len() * (wire.len() - first_lossy_frame);
    let dropped = lossy.assert_accounted(scene, &wire).into_iter().flatten();
    let lost_bytes = dropped.map(|index| RTP_HEADER_BYTES + wire.frame(index).opus.len());
    Outcome {
        concealed_percent: 100.0 * concealed.sum::<usize>() as f64 / frames as f64,
        overhead: lossy.taps.sent().repairs().bytes as f64 / lost_bytes.sum::<usize>() as f64,
    }
}
