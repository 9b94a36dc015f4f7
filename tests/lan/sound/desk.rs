//! Three sound devices that are channels of one recorded sink, so that they can be compared to the sample.

use std::process::{Command, Stdio};

use testkit::measure::find;
use testkit::{Process, Studio};

use testkit::sound_server::{RATE, Server, null_sink};

const MAP: &str = "aux0,aux1,aux2";

/// A sound server with the sinks `aux0` to `aux2`.
pub(super) struct Desk(pub(super) Server);

impl Desk {
    pub(super) fn start() -> Desk {
        let sink = |name| {
            format!(
                "module-remap-sink sink_name={name} master=all channels=1 channel_map=mono master_channel_map={name} remix=no"
            )
        };
        let all = null_sink("all", &format!("channels=3 channel_map={MAP}"));
        let mut server =
            Server::prepare_loading([all].into_iter().chain(MAP.split(',').map(sink)).collect());
        server.run();
        Desk(server)
    }

    /// A command for `program` that plays on sink number `sink`.
    pub(super) fn client(&self, program: &str, sink: u32) -> Command {
        let mut command = self.0.client(program);
        command.env("PULSE_SINK", format!("aux{sink}"));
        command
    }

    /// Starts `lanradio LINE` on sink number `sink`, with the first sink's monitor as its microphone.
    pub(super) fn node(&self, studio: &Studio, sink: u32, line: &str) -> Process {
        let mut command = super::command(studio, &self.0, 1_000 * sink, line);
        command
            .env("PULSE_SINK", format!("aux{sink}"))
            .env("PULSE_SOURCE", "aux0.monitor");
        Process::spawn(command)
    }

    /// Records the next seconds of each sink.
    pub(super) fn record(&self, seconds: usize) -> [Vec<f32>; 3] {
        self.record_after(seconds, || {})
    }

    /// Records each sink during `act`, and for some seconds after it.
    pub(super) fn record_after(&self, seconds: usize, act: impl FnOnce()) -> [Vec<f32>; 3] {
        let mut parec = self.0.client("parec");
        parec.args(format!("-d all.monitor --raw --format=float32le --rate={RATE} --channels=3 --channel-map={MAP} --latency-msec=50").split(' ')).stdout(Stdio::piped());
        let parec = Process::spawn(parec);
        parec.wait_stdout_bytes(1);
        act();
        parec.wait_stdout_bytes(parec.stdout().len() + 12 * (seconds * RATE + RATE / 4));
        let bytes = parec.stdout();
        [0, 4, 8].map(|at| {
            bytes
                .as_chunks::<12>()
                .0
                .iter()
                .map(|frame| f32::from_le_bytes(*frame[at..].first_chunk().unwrap()))
                .collect()
        })
    }
}

/// Twice a second, the distance in ms between `first` and `later`, searched within 100 ms of `about_ms`. Infinite where they do not match.
pub(super) fn behind_ms(first: &[f32], later: &[f32], about_ms: usize) -> Vec<f64> {
    // The windows are short, because the two signals drift against each other while a servo settles.
    let (about, reach) = (about_ms * RATE / 1_000, RATE / 10);
    (reach..later.len() - about - 2 * reach)
        .step_by(RATE / 2)
        .map(|at| {
            let window = &first[at..at + RATE / 20];
            let dot =
                |one: &[f32], other: &[f32]| one.iter().zip(other).map(|(a, b)| a * b).sum::<f32>();
            let found = find(
                later,
                window,
                (at + about - reach) as isize,
                (at + about + reach) as isize,
            )
            .map(isize::unsigned_abs);
            let is_alike = |found: &usize| {
                let there = &later[*found..][..window.len()];
                dot(window, there) > 0.8 * (dot(window, window) * dot(there, there)).sqrt()
            };
            found
                .filter(is_alike)
                .map_or(f64::INFINITY, |found| found.abs_diff(at) as f64 / 48.0)
        })
        .collect()
}

/// Writes noise, in which no two windows are alike.
pub(super) fn noise(studio: &Studio, name: &str, seconds: usize) {
    let seed = testkit::seed::rng().below(1 << 31);
    crate::sources::signal::ffmpeg(
        studio,
        &format!(
            "-f lavfi -i anoisesrc=d={seconds}:a=0.5:seed={seed} -af lowpass=1500,lowpass=1500 {name}"
        ),
    );
}
