//! CPU and memory beside Snapcast, with both programs running at once and doing the same work.
//!
//! Each encodes the same song as Opus at 128 kbit/s and serves two listeners, one on a sound device and one without.

use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Topic};
use testkit::sound_server::{RATE, Server};
use testkit::{Lan, Process, on, require};

use crate::music;

const RUNS: usize = 3;
const SONG: Duration = Duration::from_secs(40);
/// By then the listeners have copied the song and synchronised their clocks.
const SETTLING: Duration = Duration::from_secs(10);
/// The listeners are measured for this long, which ends before the song does.
const SPAN: Duration = Duration::from_secs(25);

/// One run's results, each as lanradio's and Snapcast's.
struct Costs {
    sender_cpu: [f64; 2],
    device_cpu: [f64; 2],
    null_cpu: [f64; 2],
    device_mib: [f64; 2],
}

pub(crate) fn scene() -> Vec<Figure> {
    ["snapserver", "snapclient"].into_iter().for_each(require);
    let runs: Vec<Costs> = (0..RUNS).map(|_| measure()).collect();
    let compare = |what: &str, unit, pick: fn(&Costs) -> [f64; 2], method: &str| {
        let median = |mut values: Vec<f64>| {
            values.sort_by(f64::total_cmp);
            values[values.len() / 2]
        };
        let theirs = median(runs.iter().map(|run| pick(run)[1]).collect());
        let ratio = median(
            runs.iter()
                .map(pick)
                .map(|[ours, theirs]| ours / theirs)
                .collect(),
        );
        Figure {
            topic: Topic::Cost,
            what: what.into(),
            unit,
            values: runs.iter().map(|run| pick(run)[0]).collect(),
            goal: None,
            method: format!(
                "{method} Snapcast, at the same time: **{theirs:.2} {unit}** (median ratio {ratio:.2})."
            ),
        }
    };
    vec![
        compare(
            "CPU of the sender, including encoding",
            "%",
            |run| run.sender_cpu,
            "The whole cost of sending 40 s of 48 kHz audio as Opus at 128 kbit/s to two listeners.",
        ),
        compare(
            "CPU of a listener on a sound device",
            "%",
            |run| run.device_cpu,
            "A standby that plays through ALSA's PulseAudio plugin, over 25 s from 10 s into the song.",
        ),
        compare(
            "CPU of a listener without a sound device",
            "%",
            |run| run.null_cpu,
            "A standby with `--output null`, over the same 25 s.",
        ),
        compare(
            "Memory of a listener on a sound device",
            "MiB",
            |run| run.device_mib,
            "The same listener, with its copy of the song.",
        ),
    ]
}

fn measure() -> Costs {
    let lan = Lan::new(6);
    let server = Server::start_with(&["ours", "theirs"]);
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
    let snapclient = |host: usize, name: &str, player: &str| {
        let mut command = on(&lan.hosts[host], "snapclient");
        command.args([
            "-h",
            &lan.hosts[3].ip.to_string(),
            "--hostID",
            name,
            "--player",
            player,
        ]);
        server.environment(&mut command);
        command.env("PULSE_SINK", "theirs");
        Process::spawn_logged(command, &lan.dir, name, |_| {})
    };
    let their_device = snapclient(4, "snap-device", "alsa");
    let their_null = snapclient(5, "snap-null", "file:filename=/dev/null");

    sleep(SETTLING);
    let listeners = [&our_device, &their_device, &our_null, &their_null];
    let before = listeners.map(Process::cpu_time);
    sleep(SPAN);
    let [a, b, c, d] =
        std::array::from_fn(|at| percent(listeners[at].cpu_time() - before[at], SPAN));
    let device_mib =
        [&our_device, &their_device].map(|process| process.peak_memory_kib() as f64 / 1024.0);
    // A listener that plays nothing costs nothing, and proves nothing.
    assert_plays(&server, "ours");
    assert_plays(&server, "theirs");
    assert!(our_null.last_stat("received") > SPAN.as_secs() * 50);
    assert!(
        d > 0.05,
        "Snapcast's client plays nothing: {}",
        their_null.stderr()
    );

    // lanradio encodes ahead and Snapcast as it plays, so both are charged for the whole song.
    sleep(SONG.saturating_sub(sender.age()));
    Costs {
        sender_cpu: [&sender, &snapserver]
            .map(|process| percent(process.cpu_time(), process.age())),
        device_cpu: [a, b],
        null_cpu: [c, d],
        device_mib,
    }
}

/// Starts snapserver on `host`. It sends the samples in the file `raw` as Opus at 128 kbit/s.
pub(crate) fn start_snapserver(lan: &Lan, host: usize, raw: &str) -> Process {
    let source =
        format!("file://{raw}?name=radio&sampleformat=48000:16:2&codec=opus:BITRATE:128000");
    let data = format!("--server.datadir={}", lan.dir.display());
    let arguments = ["-c", "/dev/null", &data, "--stream.source", &source];
    lan.start_tool(host, "snapserver", "snapserver", &arguments)
}

fn assert_plays(server: &Server, sink: &str) {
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
