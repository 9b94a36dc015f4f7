//! What a queue of 1,000, 10,000 and 100,000 songs costs the protocol core: time and bytes per edit, idle CPU, and memory.
//!
//! A leader and a standby run in this process, in virtual time, and a user of the standby makes the edits. This takes a few seconds.

#[path = "../../crates/core/src/station/replication/tests/pair.rs"]
mod pair;

use std::fs;
use std::time::{Duration, Instant};

use lanradio_core::station;
use pair::{Edit, Pair, ROUND};
use testkit::figure::{Figure, Goal, Topic};

const SIZES: [usize; 3] = [1_000, 10_000, 100_000];
const ROUNDS: usize = 50;
/// Memory is measured over enough standbys to hold this many entries in total, so that a short queue fills many pages too.
const MEASURED_ENTRIES: usize = 200_000;
/// How many times as long the longest queue may take as the shortest, because it fits no cache.
const SLOWER: f64 = 3.0;
/// How many times as many bytes the longest queue may need, because its operations have longer numbers.
const LARGER: f64 = 1.03;

/// The CPU time of both nodes for an edit of the whole queue, in milliseconds. It is a measurement plus 20 %, and catches
/// regressions.
const WHOLE_QUEUE_MS: f64 = 500.0;

/// The values of one figure for each of the [`SIZES`].
type Values = [Vec<f64>; 3];

pub(crate) fn scene() -> Vec<Figure> {
    let mut pairs = SIZES.map(Pair::new);
    let memory = memory(&mut pairs);
    let idle = measure(&mut pairs, ROUNDS, |pair| {
        pair.run_for(Duration::from_secs(1))
    });
    let mut figures = single_edits(&mut pairs);

    figures.push(figure(
        "CPU time for a second of playing",
        "µs",
        idle,
        Some(SLOWER),
    ));
    figures.push(Figure {
        goal: Some(Goal::AtMost(500.0)),
        ..figure("Memory per song on a standby", "B", memory, None)
    });
    let load = measure(&mut pairs, 3, |pair| drop(pair.restart_standby()));
    figures.push(in_millis("loading the queue on a new standby", load));
    figures.push(whole_edits(&mut pairs));
    figures
}

/// The slowest of the edits that concern every song.
fn whole_edits(pairs: &mut [Pair; 3]) -> Figure {
    let mut edits = [
        (Edit::Shuffle, "a shuffle"),
        (Edit::Clear, "clearing the queue"),
        (Edit::Undo, "undoing a clear"),
    ]
    .map(|(edit, what)| (edit, what, Values::default()));
    for _ in 0..3 {
        for (edit, _, values) in &mut edits {
            let round = measure(pairs, 1, |pair| _ = pair.edit(*edit));
            for (values, micros) in values.iter_mut().zip(round) {
                values.extend(micros);
            }
        }
    }
    let figures = edits.map(|(_, what, micros)| Figure {
        goal: Some(Goal::AtMost(WHOLE_QUEUE_MS)),
        ..in_millis(what, micros)
    });
    worst(figures, |figure| figure.median().unwrap())
}

fn in_millis(what: &str, micros: Values) -> Figure {
    let millis = micros.map(|values| values.iter().map(|micros| micros / 1_000.0).collect());
    figure(&format!("CPU time of {what}"), "ms", millis, None)
}

fn single_edits(pairs: &mut [Pair; 3]) -> Vec<Figure> {
    let names = [
        (Edit::AddLast, "adding a song at the end"),
        (Edit::AddNext, "adding a song to play next"),
        (Edit::Remove, "removing a song"),
        (Edit::Move, "moving a song"),
        (Edit::Next, "skipping a song"),
        (Edit::Repeat, "switching repeat"),
    ];
    let mut costs = names.map(|_| (Values::default(), Values::default()));
    for edit in ROUND.repeat(ROUNDS) {
        let at = names.iter().position(|(named, _)| *named == edit).unwrap();
        let (times, bytes) = &mut costs[at];
        for (size, pair) in pairs.iter_mut().enumerate() {
            pair.settle();
            let mut sent = 0;
            times[size].push(micros(|| sent = pair.edit(edit)));
            bytes[size].push(sent as f64);
        }
    }
    let (times, bytes): (Vec<_>, Vec<_>) = names
        .into_iter()
        .zip(costs)
        .map(|((_, name), (times, bytes))| {
            (
                figure(&format!("CPU time of {name}"), "µs", times, Some(SLOWER)),
                figure(&format!("Traffic of {name}"), "B", bytes, Some(LARGER)),
            )
        })
        .unzip();
    // If the figure that is nearest to its bound meets it, all do.
    let share_of_bound = |figure: &Figure| match figure.goal {
        Some(Goal::AtMost(bound)) => figure.median().unwrap() / bound,
        _ => unreachable!("each edit has an upper bound"),
    };
    vec![worst(times, share_of_bound), worst(bytes, share_of_bound)]
}

fn worst(figures: impl IntoIterator<Item = Figure>, badness: fn(&Figure) -> f64) -> Figure {
    let figures = figures.into_iter();
    (figures.max_by(|a, b| badness(a).total_cmp(&badness(b)))).unwrap()
}

/// The growth of this process per entry while further standbys load each queue. Nothing is freed meanwhile, so no memory is reused.
fn memory(pairs: &mut [Pair; 3]) -> Values {
    let mut standbys = Vec::new();
    [0, 1, 2].map(|size| {
        let before = resident_bytes();
        standbys.extend((0..MEASURED_ENTRIES / SIZES[size]).map(|_| pairs[size].restart_standby()));
        vec![(resident_bytes() - before) / MEASURED_ENTRIES as f64]
    })
}

fn resident_bytes() -> f64 {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let mut words = status
        .split_whitespace()
        .skip_while(|word| *word != "VmRSS:");
    words.nth(1).unwrap().parse::<f64>().unwrap() * 1_024.0
}

/// Times `work` in microseconds. The sizes take turns, so that a busy machine slows all of them alike.
fn measure(pairs: &mut [Pair; 3], count: usize, work: impl Fn(&mut Pair)) -> Values {
    let mut values = Values::default();
    for _ in 0..count {
        for (pair, values) in pairs.iter_mut().zip(&mut values) {
            pair.settle();
            values.push(micros(|| work(pair)));
        }
    }
    values
}

fn micros(work: impl FnOnce()) -> f64 {
    let start = Instant::now();
    work();
    start.elapsed().as_secs_f64() * 1e6
}

/// The figure of the longest queue. Its bound is `factor` times the median of the shortest.
fn figure(what: &str, unit: &'static str, values: Values, factor: Option<f64>) -> Figure {
    let [short, middle, long] = values.map(|values| Figure {
        topic: Topic::Scale,
        what: format!("{what}, with a queue of 100,000 songs"),
        unit,
        values,
        compared_with: Vec::new(),
        goal: None,
        method: String::new(),
    });
    let [short, middle] = [short, middle].map(|figure| figure.median().unwrap());
    Figure {
        compared_with: vec![
            ("1,000 songs".into(), short),
            ("10,000 songs".into(), middle),
        ],
        goal: factor.map(|factor| Goal::AtMost((factor * short).floor())),
        method: format!(
            "A leader and a standby in one process, without sockets or codecs. CPU time is that of both nodes, until the standby has the \
             edit. Traffic leaves out HTTP headers. The table shows the one of six kinds of edit that grows most, and the slowest of shuffling, \
             clearing and undoing. Each song has 55 bytes of title, artist and album. The bounds on time and traffic are {SLOWER} and \
             {LARGER} times the figure for 1,000 songs."
        ),
        ..long
    }
}
