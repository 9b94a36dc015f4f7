//! CPU, wake-ups and memory beside Snapcast and the `floor`, with all running at once and doing the same work.
//!
//! Each encodes the same song as Opus at 128 kbit/s and has two listeners, one on a sound device and one without.

use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use lanradio::media::opus::EncoderConfig;
use testkit::figure::{Figure, Goal, Topic};
use testkit::sound_server::{RATE, Server};
use testkit::{Lan, Process, on, require};

use crate::music;

const RUNS: usize = 3;
const SONG: Duration = Duration::from_secs(40);
/// By then the listeners have copied the song and synchronised their clocks.
const SETTLING: Duration = Duration::from_secs(10);
/// The listeners are measured for this long, which ends before the song does.
const SPAN: Duration = Duration::from_secs(25);
/// These bounds catch regressions. Those for wake-ups and memory are a measurement plus 20 %.
const MAX_CPU_RATIO: f64 = 1.0;
const MAX_WAKE_UPS: f64 = 136.0;
const MAX_ANONYMOUS_MIB: f64 = 4.6;
const METHOD: &str = "Each program sends 40 s of 48 kHz audio as Opus at 128 kbit/s to two listeners, all at the same time. Snapcast is set \
    to lanradio's encoder complexity; its own default of 10 costs more. Senders are measured over the whole song, and listeners over 25 s \
    from 10 s into it. lanradio's listeners are standbys with a copy of the song. One plays on PulseAudio, and the other \
    has `--output null`. [The floor](how-it-works.md#the-floor) only encodes, sends and decodes.";

/// A process's resource usage over an interval.
#[derive(Clone, Copy)]
pub(crate) struct Usage {
    /// In per cent of one core.
    pub(crate) cpu: f64,
    /// Per second.
    pub(crate) wake_ups: f64,
    /// The peak since its start, including code that other processes share.
    resident_mib: f64,
    /// At the end of the interval.
    anonymous_mib: f64,
}

impl Usage {
    /// Sleeps for `span`, and measures the processes meanwhile.
    pub(crate) fn over<const N: usize>(span: Duration, processes: [&Process; N]) -> [Usage; N] {
        let before = processes.map(|process| (process, process.cpu_time(), process.wake_ups()));
        sleep(span);
        before.map(|(process, cpu_time, wake_ups)| Usage {
            cpu: percent(process.cpu_time() - cpu_time, span),
            wake_ups: process.wake_ups().saturating_sub(wake_ups) as f64 / span.as_secs_f64(),
            resident_mib: process.peak_memory_kib() as f64 / 1024.0,
            anonymous_mib: process.anonymous_memory_kib() as f64 / 1024.0,
        })
    }
}

/// One run's results, each as lanradio's, Snapcast's, the floor's, and that of the floor with takeover's datagrams.
struct Costs {
    sender_cpu: [f64; 4],
    device: [Usage; 4],
    null: [Usage; 4],
}

pub(crate) fn scene() -> Vec<Figure> {
    for tool in ["snapserver", "snapclient"] {
        require(tool);
    }
    let runs: Vec<Costs> = (0..RUNS).map(|_| measure()).collect();
    let pick = |values: fn(&Costs) -> [f64; 4]| runs.iter().map(values).collect::<Vec<_>>();
    let cpu = [
        ("a sender, including encoding", pick(|run| run.sender_cpu)),
        (
            "a listener on a sound device",
            pick(|run| run.device.map(|usage| usage.cpu)),
        ),
        (
            "a listener without a sound device",
            pick(|run| run.null.map(|usage| usage.cpu)),
        ),
    ];
    let mut figures = Vec::from_iter(cpu.iter().flat_map(|(who, runs)| cpu_figures(who, runs)));
    figures.extend([
        amount(
            "Wake-ups of a listener on a sound device",
            &pick(|run| run.device.map(|usage| usage.wake_ups)),
            "a second",
            Some(MAX_WAKE_UPS),
        ),
        amount(
            "Anonymous memory of a listener on a sound device",
            &pick(|run| run.device.map(|usage| usage.anonymous_mib)),
            "MiB",
            Some(MAX_ANONYMOUS_MIB),
        ),
        amount(
            "Memory of a listener on a sound device, in its first song",
            &pick(|run| run.device.map(|usage| usage.resident_mib)),
            "MiB",
            None,
        ),
    ]);
    figures
}

/// lanradio's CPU time, and the same as a multiple of Snapcast's. Only the ratio has a bound, because it depends less on the machine.
fn cpu_figures(who: &str, runs: &[[f64; 4]]) -> [Figure; 2] {
    let ratio = Figure {
        topic: Topic::Cost,
        what: format!("CPU of {who}, relative to Snapcast"),
        unit: "times",
        values: runs
            .iter()
            .map(|[ours, theirs, ..]| ours / theirs)
            .collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(MAX_CPU_RATIO)),
        method: METHOD.into(),
    };
    [amount(&format!("CPU of {who}"), runs, "%", None), ratio]
}

fn amount(what: &str, runs: &[[f64; 4]], unit: &'static str, bound: Option<f64>) -> Figure {
    let [_, theirs, floor, takeover] = medians(runs);
    Figure {
        topic: Topic::Cost,
        what: what.into(),
        unit,
        values: runs.iter().map(|[ours, ..]| *ours).collect(),
        compared_with: vec![
            ("Snapcast".into(), theirs),
            ("floor".into(), floor),
            ("floor with takeover".into(), takeover),
        ],
        goal: bound.map(Goal::AtMost),
        method: METHOD.into(),
    }
}

fn medians(runs: &[[f64; 4]]) -> [f64; 4] {
    std::array::from_fn(|at| median(runs.iter().map(|run| run[at])))
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    testkit::measure::percentile(&values.collect::<Vec<_>>(), 50.0)
}

fn measure() -> Costs {
    let lan = Lan::new(12);
    let sinks = ["ours", "theirs", "bare", "takeover"];
    let server = Server::start_with_shared_memory(&sinks);
    let (wav, raw) = (lan.path("song.wav"), lan.path("song.raw"));
    music::write(wav.as_ref(), SONG, "-ar 48000 -ac 2");
    music::write(raw.as_ref(), SONG, "-ar 48000 -ac 2 -f s16le");

    let our_device = lan.start_with(1, "device", &["listen"], |command| {
        server.environment(command);
        command.env("PULSE_SINK", "ours");
    });
    let our_null = lan.start(2, "null", &["listen", "--output", "null"]);
    our_device.wait_joined();
    our_null.wait_joined();
    let snapserver = start_snapserver(&lan, 3, &raw);
    let sender = lan.start(0, "sender", &["send", &wav]);
    let start = |host: usize, sink: &str, program: &str, arguments: &[&str]| {
        let mut command = on(&lan.hosts[host], program);
        server.environment(command.args(arguments));
        command.env("PULSE_SINK", sink);
        Process::spawn_logged(command, &lan.dir, &format!("{sink}-{host}"), |_| {})
    };
    let address = |host: usize| lan.hosts[host].ip.to_string();
    let snapclient = |host: usize, player: &str| {
        let arguments = [
            "-h",
            &address(3),
            "--hostID",
            &address(host),
            "--player",
            player,
        ];
        start(host, "theirs", "snapclient", &arguments)
    };
    let their_device = snapclient(4, "alsa");
    let their_null = snapclient(5, "file:filename=/dev/null");
    let this_program = std::env::current_exe().unwrap();
    let floor = |first_host: usize, kind: &str| {
        let roles: [(&str, &[&str]); 3] = [("device", &[]), ("null", &[]), ("send", &[&raw])];
        std::array::from_fn(|at| {
            let ((role, file), own) = (roles[at], address(first_host + at));
            let arguments = [&["floor", kind, role, &own], file].concat();
            start(
                first_host + at,
                kind,
                this_program.to_str().unwrap(),
                &arguments,
            )
        })
    };
    let [bare_device, bare_null, bare_sender] = floor(6, "bare");
    let [heir_device, heir_null, leader] = floor(9, "takeover");

    sleep(SETTLING);
    let listeners = [
        &our_device,
        &their_device,
        &bare_device,
        &heir_device,
        &our_null,
        &their_null,
        &bare_null,
        &heir_null,
    ];
    let usage = Usage::over(SPAN, listeners);
    let [device, null] = [0, 4].map(|first| std::array::from_fn(|at| usage[first + at]));
    // Check that every listener plays, because an idle one would look cheap.
    for sink in sinks {
        assert_plays(&server, sink);
    }
    assert!(our_null.last_stat("received") > SPAN.as_secs() * 50);
    assert!(
        null[1].cpu > 0.05,
        "Snapcast's client plays nothing: {}",
        their_null.stderr()
    );
    assert_eq!(bare_null.stdout(), b"playing\n");
    assert_eq!(heir_null.stdout(), b"playing\n");

    // lanradio encodes ahead and Snapcast as it plays, so all are charged for the whole song.
    let sender_cpu = [&sender, &snapserver, &bare_sender, &leader].map(|process| {
        sleep(SONG.saturating_sub(process.age()));
        percent(process.cpu_time(), process.age())
    });
    Costs {
        sender_cpu,
        device,
        null,
    }
}

/// Starts snapserver on `host`. It sends the samples in the file `raw` as Opus at 128 kbit/s, with lanradio's complexity.
pub(crate) fn start_snapserver(lan: &Lan, host: usize, raw: &str) -> Process {
    let complexity = EncoderConfig::default().complexity;
    let codec = format!("opus:BITRATE:128000,COMPLEXITY:{complexity}");
    let source = format!("file://{raw}?name=radio&sampleformat=48000:16:2&codec={codec}");
    let data = format!("--server.datadir={}", lan.dir.display());
    let arguments = ["-c", "/dev/null", &data, "--stream.source", &source];
    require("snapserver");
    let mut command = on(&lan.hosts[host], "snapserver");
    command.args(arguments);
    Process::spawn_logged(command, &lan.dir, "snapserver", without_avahi)
}

/// Keeps snapserver from asking this machine's Avahi to announce it on the real network.
pub(crate) fn without_avahi(command: &mut Command) {
    command.env("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent");
}

pub(crate) fn assert_plays(server: &Server, sink: &str) {
    let recorder = server.record(sink);
    testkit::wait_until("a recording", || recorder.frames() > RATE / 2);
    let [left, _] = recorder.stop();
    assert!(
        left.iter().any(|sample| sample.abs() > 0.01),
        "the sink `{sink}` is silent"
    );
}

/// `used` in per cent of one core.
pub(crate) fn percent(used: Duration, span: Duration) -> f64 {
    100.0 * used.as_secs_f64() / span.as_secs_f64()
}
