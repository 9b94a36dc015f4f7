//! Running of `pactl` and `pw-dump`. Both block while their server hangs, so this must not happen on a thread with deadlines.

use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{ChildStdout, Command, Stdio};
use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError, bounded};

use super::{Desktop, pactl, pw_dump, sink_of_environment};
use lanradio_sys::process::{Child, Limits, remove_own_variables};
use lanradio_sys::thread;
use lanradio_sys::wait::Waker;

/// A server that takes longer to answer counts as absent.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The longest answer that is read. A desktop's dump has a few hundred kilobytes.
const MAX_ANSWER_BYTES: u64 = 8 << 20;
const LIMITS: Limits = Limits {
    memory_bytes: 512 << 20,
    cpu: None,
};
/// Events come in bursts, as when a slider is dragged. Those within this time share one query.
const SETTLE: Duration = Duration::from_millis(150);
/// The size of a pipe, so that one read takes all events that are waiting.
const EVENT_BUFFER_BYTES: usize = 64 << 10;
/// Words in the events that matter. A query causes events too, but only about clients.
const RELEVANT: [&str; 4] = [
    "on sink",
    "on server",
    "Interface:Node",
    "Interface:Metadata",
];

/// The state of this user's sound server; `None` if none is running.
pub(crate) fn query() -> Option<Desktop> {
    let mut desktop = query_pactl().or_else(query_pw_dump)?;
    if let Some(sink) = sink_of_environment() {
        desktop.default_sink = sink;
    }
    Some(desktop)
}

/// Whether this user may be running PipeWire. It is much cheaper than a query.
pub(crate) fn has_pipewire() -> bool {
    has_socket("pipewire-0")
}

/// A subscription to a server's changes, which costs nothing while there are none. Dropping it ends the tool and its thread.
pub(crate) struct Subscription {
    states: Receiver<Desktop>,
    _tool: Child,
}

impl Subscription {
    /// Subscribes, if a server is running. `waker` is woken for each new state, and at the end.
    pub(crate) fn start(waker: Waker) -> Option<Subscription> {
        let pactl = has_pulse().then(|| spawn("pactl", "subscribe")).flatten();
        let (tool, events) =
            pactl.or_else(|| has_pipewire().then(|| spawn("pw-dump", "--monitor"))?)?;
        let (sender, states) = bounded(1);
        let follow = move || {
            let mut events = BufReader::with_capacity(EVENT_BUFFER_BYTES, events);
            loop {
                thread::rest(SETTLE);
                if query().is_some_and(|state| sender.send(state).is_err()) {
                    return;
                }
                waker.wake();
                if !await_change(&mut events) {
                    drop(sender);
                    return waker.wake();
                }
            }
        };
        thread::spawn("sound server", follow).ok()?;
        Some(Subscription {
            states,
            _tool: tool,
        })
    }

    /// The next state. The channel is disconnected once the server has gone.
    pub(crate) fn poll_state(&self) -> Result<Desktop, TryRecvError> {
        self.states.try_recv()
    }
}

/// Reads events until one has mattered and no more are waiting. Returns false at their end.
fn await_change(events: &mut BufReader<ChildStdout>) -> bool {
    let mut has_changed = false;
    while !(has_changed && events.buffer().is_empty()) {
        let mut line = Vec::new();
        if !matches!(
            events.take(MAX_ANSWER_BYTES).read_until(b'\n', &mut line),
            Ok(1..)
        ) {
            return false;
        }
        let line = String::from_utf8_lossy(&line);
        has_changed |= RELEVANT.iter().any(|word| line.contains(word));
    }
    true
}

fn query_pactl() -> Option<Desktop> {
    let info = has_pulse().then(|| run("pactl", "info"))??;
    pactl::parse(&info, &run("pactl", "list")?, std::process::id())
}

fn query_pw_dump() -> Option<Desktop> {
    let dump = has_pipewire().then(|| run("pw-dump", "--no-colors"))??;
    pw_dump::parse(&dump, std::process::id())
}

/// Without this check, `pactl` could start a server.
fn has_pulse() -> bool {
    std::env::var_os("PULSE_SERVER").is_some() || has_socket("pulse/native")
}

fn has_socket(name: &str) -> bool {
    std::env::var_os("XDG_RUNTIME_DIR").is_some_and(|folder| Path::new(&folder).join(name).exists())
}

/// The output of a tool; `None` if it is missing, hangs or has no answer.
fn run(program: &str, argument: &str) -> Option<String> {
    let (_tool, output) = spawn(program, argument)?;
    let (sender, answers) = bounded(1);
    let read = move || {
        let mut answer = Vec::new();
        if let Ok(1..) = output.take(MAX_ANSWER_BYTES).read_to_end(&mut answer) {
            // The receiver is gone after the timeout.
            let _ = sender.send(answer);
        }
    };
    thread::spawn("sound query", read).ok()?;
    let answer = answers.recv_timeout(TIMEOUT).ok()?;
    Some(String::from_utf8_lossy(&answer).into_owned())
}

fn spawn(program: &str, argument: &str) -> Option<(Child, ChildStdout)> {
    let mut command = Command::new(program);
    command.arg(argument).env("LC_ALL", "C");
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    remove_own_variables(&mut command);
    let mut tool = Child::spawn(command, LIMITS).ok()?;
    let output = tool.take_stdout()?;
    Some((tool, output))
}
