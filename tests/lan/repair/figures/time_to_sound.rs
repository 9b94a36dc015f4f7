//! Time until a listener that starts, or returns from an outage, plays in step with the others.

use std::fs;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::{Process, TIMEOUT, binary, now_ns, reference, seed, wait_until, wav};

use crate::repair::growth::Growth;
use crate::repair::outages::{self, STEADY, play_with_outages};
use crate::repair::tuning::first_frame;
use crate::takeover::scene::{Roster, Scene, listener_name};
use crate::takeover::song::Song;

const STARTS: usize = 20;
/// Each start takes as many repairs as the leader earns in 1.3 s.
const START_EVERY_S: f64 = 1.7;
/// A listener fades out its last blocks when it is told to leave.
const FADED_BLOCKS: usize = 2;
/// How far apart two listeners in step may write the same block, when their files are polled every millisecond.
const IN_STEP_MS: f64 = 10.0;
const BUFFER_MS: f64 = 500.0;

#[test]
#[ignore = "measured by make figures"]
fn from_starting_listen_to_sound() {
    let song = Song::of(15 + (START_EVERY_S * STARTS as f64) as usize);
    let scene = Scene::measured(&song, Roster::of(0, 1).with_spare(1), &[]);
    let newcomer = |file: usize| format!("newcomer-{file}");
    // File 0 is that of the listener that was there from the beginning, so its blocks are numbered like the frames.
    let names = [listener_name(STEADY)]
        .into_iter()
        .chain((1..=STARTS).map(newcomer));
    let growth = Growth::watch(names.map(|name| scene.lan.wav(&name)).collect());
    let visit = |file: usize| {
        // Anywhere within a frame, and between two heartbeats.
        scene.sleep_until_s(START_EVERY_S * file as f64 + seed::between(0.0, 0.2));
        let output = format!("file:{}", scene.lan.wav(&newcomer(file)).display());
        let listener = scene.spawn(
            scene.spare(0),
            &["listen", "--no-standby", "--output", &output],
        );
        let began_ns = exec_ns(&listener);
        wait_until("half a second of sound", || growth.blocks(file) >= 25);
        listener.signal(Signal::SIGINT);
        listener.wait_for_code(0);
        (file, began_ns, first_frame(&listener))
    };
    let visits: Vec<_> = (1..=STARTS).map(visit).collect();
    let wire = scene.wire();
    wait_until("the steady listener", || growth.blocks(0) >= wire.len());

    let written_ns = |file, block| growth.written_ns(file, block).expect("a block");
    let took_ms = visits
        .iter()
        .map(|(file, began_ns, _)| ms(written_ns(*file, 0) - began_ns));
    let took_ms: Vec<_> = took_ms.collect();
    Figure {
        topic: Topic::Latency,
        what: "Time from starting `listen` to sound".into(),
        unit: "ms",
        values: took_ms.clone(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(80.0)),
        method: format!(
            "`listen` is started {STARTS} times in the middle of a song, and writes to a file. The time runs from the start of the \
             process to its first samples, which must be exact and in step with another listener."
        ),
    }
    .record();
    assert!(percentile(&took_ms, 90.0) <= 200.0, "{took_ms:.0?} ms");

    let sent = wire.blocks();
    let mut first_apart_ms = Vec::new();
    let mut later_apart_ms = Vec::new();
    for (file, _, first) in visits {
        let mut heard = wav::read_blocks(&scene.lan.wav(&newcomer(file)));
        heard.truncate(heard.len() - FADED_BLOCKS);
        reference::assert_same(&heard, &sent[first..][..heard.len()], &newcomer(file));
        let apart_ms = |block| ms(written_ns(file, block) - written_ns(0, first + block)).abs();
        first_apart_ms.push(apart_ms(0));
        later_apart_ms.extend((5..heard.len()).map(apart_ms));
    }
    assert!(
        percentile(&first_apart_ms, 50.0) <= IN_STEP_MS,
        "{first_apart_ms:.1?} ms"
    );
    assert!(
        percentile(&later_apart_ms, 90.0) <= IN_STEP_MS,
        "{later_apart_ms:.1?} ms"
    );
    // The steady listener plays each frame one buffer after it was due.
    let late_ms = |block| ms(written_ns(0, block) - wire.due_ns(block)) - BUFFER_MS;
    let late_ms: Vec<_> = (0..wire.len()).map(late_ms).collect();
    let [early, median, p90] = [1.0, 50.0, 90.0].map(|percent| percentile(&late_ms, percent));
    assert!(
        early > -5.0 && median < 5.0 && p90 < 20.0,
        "{early}, {median}, {p90} ms late"
    );
}

#[test]
#[ignore = "measured by make figures"]
fn from_the_end_of_an_outage_to_sound() {
    const GOAL_MS: f64 = 300.0;
    let rounds: Vec<Vec<f64>> = (0..3).map(|_| recoveries_ms()).collect();
    Figure {
        topic: Topic::Loss,
        what: "Time from the end of a 3 s outage to sound".into(),
        unit: "ms",
        values: rounds.concat(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(GOAL_MS)),
        method: "A listener's cable is pulled, its interface taken down, its switch port removed, or its process stopped or suspended, \
                 three times each. The time runs until it plays exactly and in step with another listener again."
            .into(),
    }
    .record();
    for way in 0..rounds[0].len() {
        let of_way: Vec<_> = rounds.iter().map(|round| round[way]).collect();
        assert!(percentile(&of_way, 50.0) <= GOAL_MS, "{rounds:.0?} ms");
    }
}

/// For each kind of outage, the time from its end until half a second of exact blocks in step begins.
fn recoveries_ms() -> Vec<f64> {
    let scene = Scene::measured(&Song::of(7), outages::ROSTER, &[]);
    let files = scene
        .plain()
        .map(|host| scene.lan.wav(&listener_name(host)));
    let growth = Growth::watch(files.collect());
    let (wire, outages) = play_with_outages(&scene);
    let sent = wire.blocks();
    wait_until("the last blocks", || {
        scene
            .plain()
            .all(|host| growth.blocks(host - STEADY) == sent.len())
    });
    let written_ns = |host: usize, block| growth.written_ns(host - STEADY, block).unwrap();
    let recovery_ms = |outage: &outages::Outage| {
        let heard = scene.heard(outage.host);
        let apart_ms = |block| ms(written_ns(outage.host, block) - written_ns(STEADY, block)).abs();
        // The median ignores single late writes, which have nothing to do with the outage.
        let has_recovered = |&first: &usize| {
            let blocks = first..first + 25;
            written_ns(outage.host, first) >= outage.ending_ns
                && apart_ms(first) <= IN_STEP_MS
                && heard[blocks.clone()] == sent[blocks.clone()]
                && percentile(&blocks.map(apart_ms).collect::<Vec<_>>(), 50.0) <= IN_STEP_MS
        };
        let first = (0..sent.len() - 25).find(has_recovered);
        let first = first.unwrap_or_else(|| panic!("{:?}: never in step again", outage.way));
        ms(written_ns(outage.host, first) - outage.ending_ns)
    };
    outages.iter().map(recovery_ms).collect()
}

/// When the process became lanradio. Before that, it ran the programs that moved it to its host.
fn exec_ns(process: &Process) -> i64 {
    let exe = format!("/proc/{}/exe", process.pid());
    let wanted = fs::canonicalize(binary()).unwrap();
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let at_ns = now_ns();
        if fs::read_link(&exe).is_ok_and(|exe| exe == wanted) {
            return at_ns;
        }
        assert!(Instant::now() < deadline, "lanradio did not start");
        std::thread::sleep(Duration::from_micros(50));
    }
}

fn ms(ns: i64) -> f64 {
    ns as f64 / 1e6
}
