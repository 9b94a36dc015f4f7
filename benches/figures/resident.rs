//! CPU of a resident sender that has encoded its loop already, beside snapserver with the same music.

use std::fs;
use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::{Lan, Process, require};

use crate::music;
use crate::snapcast::{Usage, percent, start_snapserver};

const RUNS: usize = 3;
const SONG: Duration = Duration::from_secs(20);
const SONGS: u32 = 2;
const GOAL: f64 = 0.6;
const METHOD: &str = "A loop of 40 s goes to two listeners as Opus at 128 kbit/s, while snapserver does the same. In the second lap, the loop \
    is in memory. After `lanradio stop` and a restart, it is read from disk; that figure covers the start, one lap, and the copies for both \
    listeners.";

/// One run's results in per cent of one core, each as lanradio's and Snapcast's.
struct Costs {
    second_lap: [f64; 2],
    after_restart: [f64; 2],
}

pub(crate) fn scene() -> Vec<Figure> {
    for tool in ["snapserver", "snapclient"] {
        require(tool);
    }
    let runs: Vec<Costs> = (0..RUNS).map(|_| measure()).collect();
    let figures = |when: &str, pick: fn(&Costs) -> [f64; 2], goal| {
        let [ours, theirs] = [0, 1].map(|at| Vec::from_iter(runs.iter().map(|run| pick(run)[at])));
        let cpu = Figure {
            topic: Topic::Cost,
            what: format!("CPU of a resident sender {when}"),
            unit: "%",
            values: ours,
            compared_with: vec![("Snapcast".into(), percentile(&theirs, 50.0))],
            goal: None,
            method: METHOD.into(),
        };
        let ratio = Figure {
            what: format!("{}, relative to Snapcast", cpu.what),
            unit: "times",
            values: runs
                .iter()
                .map(pick)
                .map(|[ours, theirs]| ours / theirs)
                .collect(),
            compared_with: Vec::new(),
            goal,
            ..cpu.clone()
        };
        [cpu, ratio]
    };
    [
        figures(
            "in the second lap of a loop",
            |run| run.second_lap,
            Some(Goal::AtMost(GOAL)),
        ),
        figures(
            "that reads its loop from disk",
            |run| run.after_restart,
            None,
        ),
    ]
    .concat()
}

fn measure() -> Costs {
    let lan = Lan::new(6);
    let lap = SONG * SONGS;
    fs::create_dir(lan.path("music")).unwrap();
    for song in 0..SONGS {
        let path = lan.dir.join(format!("music/{song}.wav"));
        music::write(&path, SONG, "-ar 48000 -ac 2");
    }
    let raw = lan.path("music.raw");
    music::write(raw.as_ref(), 4 * lap, "-ar 48000 -ac 2 -f s16le");

    let listeners = [1, 2].map(|host| {
        lan.start(
            host,
            &format!("listener-{host}"),
            &["listen", "--output", "null"],
        )
    });
    let send = |name| {
        let arguments = ["send", "--resident", "--loop", &lan.path("music")];
        lan.start_with(0, name, &arguments, |command| {
            command.env("STATE_DIRECTORY", lan.path("state"));
        })
    };
    let snapserver = start_snapserver(&lan, 3, &raw);
    let sender = send("sender");
    let _clients = [4, 5].map(|host| {
        let server = lan.hosts[3].ip.to_string();
        let id = format!("client-{host}");
        let arguments = [
            "-h",
            &server,
            "--hostID",
            &id,
            "--player",
            "file:filename=/dev/null",
        ];
        lan.start_tool(host, &id, "snapclient", &arguments)
    });
    sleep(lap);
    let second_lap = Usage::over(lap, [&sender, &snapserver]).map(|usage| usage.cpu);

    lan.run(0, "stop").exits(0);
    sender.wait_for_code(0);
    let sender = send("restarted");
    let [theirs] = Usage::over(lap, [&snapserver]);
    let after_restart = [percent(sender.cpu_time(), sender.age()), theirs.cpu];
    // Check that the music arrived, because an idle sender would look cheap.
    let has_played = |listener: &Process| listener.last_stat("received") > 140 * lap.as_secs();
    assert!(listeners.iter().all(has_played));
    Costs {
        second_lap,
        after_restart,
    }
}
