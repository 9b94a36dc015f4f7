//! One sound server on which several nodes play, recorded as a whole to measure their offsets.
//!
//! The bus is a null sink of eight channels, and each node has its own sink made of two of them. All channels share one clock, so the
//! recording is exact to the sample. The server's timestamps are estimates and are not used. Times come from arrivals instead: a sample can
//! be read here shortly after the sink played it, and never before ([`Curve`]).

use std::io::Read as _;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use nix::fcntl::{FcntlArg, fcntl};
use testkit::{now_ns, wait_until};

use crate::insync::lines::Curve;
use testkit::sound_server::{RATE, Server, null_sink};

/// The number of nodes that can play on the bus.
pub(crate) const PLAYERS: usize = 4;
const CHANNELS: usize = 2 * PLAYERS;
const MAP: &str = "aux0,aux1,aux2,aux3,aux4,aux5,aux6,aux7";
/// Bytes per frame of the 16-bit recording.
const FRAME: usize = 2 * CHANNELS;

/// The minimum delay from when the sink plays a sample until it can be read here. The sink takes 0.18 ms to wake up and mix a block, and
/// the rest is transit. Measured against the sink's own timer, it is 0.27 to 0.42 ms on a busy machine.
const TRANSIT_NS: i64 = 320_000;
/// Bytes that arrive after a pause this long start a new block from the sink.
const PAUSE_NS: i64 = 5_000_000;

/// 4 s of frames: short enough for the server's rate to be constant, and long enough to hold an arrival that was not late.
const STRETCH: f64 = 4.0 * RATE as f64;

/// A server with a bus and a sink `n0`, `n1`, … for each player.
pub(crate) struct Bus {
    server: Server,
}

impl Bus {
    pub(crate) fn start() -> Bus {
        let mut modules = vec![null_sink(
            "bus",
            &format!("channels={CHANNELS} channel_map={MAP}"),
        )];
        modules.extend((0..PLAYERS).map(|player| {
            let (left, right) = (2 * player, 2 * player + 1);
            format!(
                "module-remap-sink sink_name=n{player} master=bus channels=2 channel_map=front-left,front-right \
                 master_channel_map=aux{left},aux{right} remix=no"
            )
        }));
        let mut server = Server::prepare_loading(modules);
        server.run();
        Bus { server }
    }

    /// Routes a program's output to this player's sink.
    pub(crate) fn play_as(&self, player: usize, command: &mut Command) {
        self.server.environment(command);
        command.env("PULSE_SINK", format!("n{player}"));
    }

    /// A command that plays its standard input on all channels, for calibrating the bus.
    pub(crate) fn feed(&self) -> Command {
        let mut command = self.server.client("pacat");
        command
            .args(["-p", "-d", "bus", "--raw", "--format=float32le"])
            .args([format!("--rate={RATE}"), format!("--channels={CHANNELS}")])
            .arg(format!("--channel-map={MAP}"));
        command
    }

    /// Records all players from now on.
    pub(crate) fn record(&self) -> Recorder {
        self.record_in_blocks(20)
    }

    /// Records all players until the server has played for `seconds`, however long a busy machine takes for that.
    pub(crate) fn record_for(&self, seconds: usize) -> Recording {
        let recorder = self.record();
        wait_until("the end of the recording", || {
            recorder.tape.lock().unwrap().bytes.len() >= seconds * RATE * FRAME
        });
        recorder.stop()
    }

    /// Records all players, with the sink mixing at most `ms` milliseconds at a time.
    pub(crate) fn record_in_blocks(&self, ms: u32) -> Recorder {
        let mut command = self.server.client("parec");
        command
            .args(["-d", "bus.monitor", "--raw", "--format=s16le"])
            .args([format!("--rate={RATE}"), format!("--channels={CHANNELS}")])
            .args([
                format!("--channel-map={MAP}"),
                format!("--latency-msec={ms}"),
            ])
            .stdin(Stdio::null())
            .stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut pipe = child.stdout.take().unwrap();
        // The pipe holds two seconds, so nothing is lost if this process stalls.
        fcntl(&pipe, FcntlArg::F_SETPIPE_SZ(1 << 20)).unwrap();
        let tape = Arc::new(Mutex::new(Tape::default()));
        let sink = Arc::clone(&tape);
        let thread = std::thread::spawn(move || {
            let mut buffer = vec![0; 1 << 18];
            while let Ok(count @ 1..) = pipe.read(&mut buffer) {
                let at_ns = now_ns();
                sink.lock().unwrap().add(&buffer[..count], at_ns);
            }
        });
        wait_until("the recording begins", || {
            !tape.lock().unwrap().bytes.is_empty()
        });
        Recorder {
            child,
            tape,
            thread: Some(thread),
        }
    }
}

/// The bytes received from `parec`, and their arrival times.
#[derive(Default)]
struct Tape {
    bytes: Vec<u8>,
    /// For each block from the sink, the index of its first frame and its arrival time.
    arrivals: Vec<(f64, i64)>,
    last_ns: i64,
}

impl Tape {
    fn add(&mut self, bytes: &[u8], at_ns: i64) {
        let paused = at_ns - std::mem::replace(&mut self.last_ns, at_ns) > PAUSE_NS;
        if paused && self.bytes.len().is_multiple_of(FRAME) {
            self.arrivals
                .push(((self.bytes.len() / FRAME) as f64, at_ns));
        }
        self.bytes.extend_from_slice(bytes);
    }
}

/// A recording in progress.
pub(crate) struct Recorder {
    child: Child,
    tape: Arc<Mutex<Tape>>,
    thread: Option<JoinHandle<()>>,
}

impl Recorder {
    /// Stops recording and returns the result.
    pub(crate) fn stop(mut self) -> Recording {
        self.end();
        let tape = std::mem::take(&mut *self.tape.lock().unwrap());
        // Skip the first blocks, which the server had already buffered.
        let settled = tape
            .arrivals
            .iter()
            .filter(|(frame, _)| *frame > RATE as f64);
        let curve = Curve::under(&settled.copied().collect::<Vec<_>>(), STRETCH);
        let value = |bytes: &[u8]| f32::from(i16::from_le_bytes([bytes[0], bytes[1]])) / 32_768.0;
        let channel = |channel: usize| -> Vec<f32> {
            let frames = tape.bytes.as_chunks::<FRAME>().0.iter();
            frames.map(|frame| value(&frame[2 * channel..])).collect()
        };
        Recording {
            channels: (0..CHANNELS).map(channel).collect(),
            curve,
        }
    }

    fn end(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.end();
    }
}

/// What all players played.
pub(crate) struct Recording {
    channels: Vec<Vec<f32>>,
    curve: Curve,
}

impl Recording {
    /// A player's left (0) or right (1) channel.
    pub(crate) fn side(&self, player: usize, side: usize) -> &[f32] {
        &self.channels[2 * player + side]
    }

    /// When sample `position` was heard, on the clock of captured packets.
    pub(crate) fn heard_ns(&self, position: f64) -> i64 {
        self.curve.at_ns(position) - TRANSIT_NS
    }

    /// The position of the sample that was heard at `at_ns`.
    pub(crate) fn position(&self, at_ns: i64) -> f64 {
        self.curve.step(at_ns + TRANSIT_NS)
    }
}
