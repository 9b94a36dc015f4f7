//! A child process under test: its output, its events and its end.
//!
//! Every wait has a deadline, and fails at once if the process ends first. A failed wait prints the process's stderr and events.

mod events;
mod finished;
mod stream;
#[cfg(target_os = "linux")]
mod usage;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use nix::pty::OpenptyResult;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::pseudo_terminal::terminal;
use crate::wait::TIMEOUT;
use events::EventLog;
pub use events::{named, parse_events};
pub use finished::Finished;
use stream::Stream;

/// How often a wait checks a file or an exit status. Output on a pipe wakes it at once.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A running program, usually `lanradio`. Dropping it kills it, and during a panic also prints its last output.
///
/// Events are read from its event file if it has one (as on a [`Lan`](crate::Lan)), and otherwise from its standard output
/// (`--events -`).
#[derive(Debug)]
pub struct Process {
    /// Its standard input, if the command asked for a pipe.
    pub stdin: Option<ChildStdin>,
    name: String,
    pid: u32,
    child: Mutex<Child>,
    started: Instant,
    timeout: Duration,
    stdout: Stream,
    stderr: Stream,
    event_file: Option<Stream>,
    event_log: Mutex<EventLog>,
}

/// Starting.
impl Process {
    /// Starts `command`, and collects those of its stdout and stderr that are piped.
    #[track_caller]
    pub fn spawn(command: Command) -> Process {
        let (mut process, stdout) = Process::launch(command);
        process.stdout = stdout.map(Stream::from_pipe).unwrap_or_default();
        process
    }

    /// Starts `command`, and collects both its stdout and its stderr.
    #[track_caller]
    pub fn spawn_piped(mut command: Command) -> Process {
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        Process::spawn(command)
    }

    /// Starts `command`, and leaves reading its stdout to the caller.
    #[track_caller]
    pub fn spawn_unread(mut command: Command) -> (Process, ChildStdout) {
        command.stdout(Stdio::piped());
        let (process, stdout) = Process::launch(command);
        (process, stdout.unwrap())
    }

    /// Starts `command` with a terminal of `columns` columns as its stderr.
    #[track_caller]
    pub fn spawn_on_terminal(mut command: Command, columns: u16) -> Process {
        let OpenptyResult { master, slave } = terminal(columns);
        command.stderr(slave);
        // This drops the command, and with it our copy of the slave. Otherwise the master would never see the end.
        let mut process = Process::spawn(command);
        process.stderr = Stream::from_pipe(File::from(master));
        process
    }

    /// Starts `command` with its output in `NAME.out` and `NAME.err` in `folder`, after `adjust` has changed it.
    #[track_caller]
    pub fn spawn_logged(
        mut command: Command,
        folder: &Path,
        name: &str,
        adjust: impl FnOnce(&mut Command),
    ) -> Process {
        let [stdout, stderr] = ["out", "err"].map(|kind| folder.join(format!("{name}.{kind}")));
        command
            .stdout(File::create(&stdout).unwrap())
            .stderr(File::create(&stderr).unwrap());
        adjust(&mut command);
        let (mut process, _) = Process::launch(command);
        process.name = name.into();
        process.stdout = Stream::from_file(&stdout);
        process.stderr = Stream::from_file(&stderr);
        process
    }

    /// Reads events from the file that `--events` names.
    #[must_use]
    pub fn with_event_file(mut self, path: &Path) -> Process {
        self.event_file = Some(Stream::from_file(path));
        self
    }

    /// Replaces [`TIMEOUT`] for all waits on this process. For runs that are meant to take long.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    #[track_caller]
    fn launch(mut command: Command) -> (Process, Option<ChildStdout>) {
        // Even a command that the test built by hand must not reach the real network.
        const INTERFACE: &str = "LANRADIO_INTERFACE";
        if command.get_envs().all(|(name, _)| name != INTERFACE) {
            command.env(INTERFACE, "lo");
        }
        let name = command_line(&command);
        let started = Instant::now();
        let mut child = match command.spawn() {
            Ok(child) => child,
            Err(error) => panic!("cannot start `{name}`: {error}"),
        };
        let (stdout, stderr) = (child.stdout.take(), child.stderr.take());
        let process = Process {
            stdin: child.stdin.take(),
            name,
            pid: child.id(),
            child: Mutex::new(child),
            started,
            timeout: TIMEOUT,
            stdout: Stream::default(),
            stderr: stderr.map(Stream::from_pipe).unwrap_or_default(),
            event_file: None,
            event_log: Mutex::default(),
        };
        (process, stdout)
    }
}

/// Input and output.
impl Process {
    /// Writes `bytes` to its piped stdin on a thread, and then closes it.
    pub fn feed(&mut self, bytes: Vec<u8>) {
        let mut stdin = self.stdin.take().expect("stdin is not a pipe");
        // The process may exit before it has read everything. The test sees that in the exit code.
        thread::spawn(move || drop(stdin.write_all(&bytes)));
    }

    /// Its standard output so far.
    pub fn stdout(&self) -> Vec<u8> {
        self.stdout.with(<[u8]>::to_vec)
    }

    /// Its standard error so far.
    pub fn stderr(&self) -> String {
        self.stderr.text()
    }

    /// Waits until its standard error contains `text`.
    #[track_caller]
    pub fn wait_stderr(&self, text: &str) {
        self.wait_on(&self.stderr, &format!("print {text:?}"), || {
            self.stderr().contains(text).then_some(())
        });
    }

    /// Waits until it has written `count` bytes to its standard output.
    #[track_caller]
    pub fn wait_stdout_bytes(&self, count: usize) {
        self.wait_on(&self.stdout, &format!("write {count} bytes"), || {
            (self.stdout.len() >= count).then_some(())
        });
    }

    /// Waits until it prints the address of its web page, and returns that without a final slash.
    #[track_caller]
    pub fn page(&self) -> String {
        self.wait_on(&self.stderr, "print the address of its web page", || {
            let stderr = self.stderr();
            let (address, _) = stderr[stderr.find("http://")?..].split_once(char::is_whitespace)?;
            Some(address.trim_end_matches('/').to_owned())
        })
    }
}

/// Events.
impl Process {
    /// All events so far.
    pub fn events(&self) -> Vec<Value> {
        self.with_events(<[Value]>::to_vec)
    }

    /// The events called `name` so far.
    pub fn events_named(&self, name: &str) -> Vec<Value> {
        self.with_events(|events| named(events, name))
    }

    /// Waits for the first event called `name`.
    #[track_caller]
    pub fn wait_event(&self, name: &str) -> Value {
        self.wait_nth_event(name, 1)
    }

    /// Waits for event number `number` of those called `name`, counting from 1.
    #[track_caller]
    pub fn wait_nth_event(&self, name: &str, number: usize) -> Value {
        self.wait_events(name, number).swap_remove(number - 1)
    }

    /// Waits until there are at least `count` events called `name`, and returns all of them.
    #[track_caller]
    pub fn wait_events(&self, name: &str, count: usize) -> Vec<Value> {
        let action = format!("write `{name}` event number {count}");
        self.wait_on(self.event_stream(), &action, || {
            Some(self.events_named(name)).filter(|events| events.len() >= count)
        })
    }

    /// Waits for the first event called `name` that satisfies `matches`.
    #[track_caller]
    pub fn wait_event_that(&self, name: &str, matches: impl Fn(&Value) -> bool) -> Value {
        let action = format!("write a matching `{name}` event");
        self.wait_on(self.event_stream(), &action, || {
            self.events_named(name).into_iter().find(&matches)
        })
    }

    /// Waits for the first event called `name` after the first one called `after`.
    #[track_caller]
    pub fn wait_event_after(&self, after: &str, name: &str) -> Value {
        let action = format!("write `{name}` after `{after}`");
        self.wait_on(self.event_stream(), &action, || {
            self.with_events(|events| {
                let mut later = events.iter().skip_while(|event| event["event"] != after);
                later.find(|event| event["event"] == name).cloned()
            })
        })
    }

    /// A counter from the latest `stats` event.
    #[track_caller]
    pub fn last_stat(&self, field: &str) -> u64 {
        let stats = self.events_named("stats");
        match stats.last().and_then(|last| last[field].as_u64()) {
            Some(value) => value,
            None => self.fail(&format!("has no `stats` event with `{field}`")),
        }
    }

    /// Whether its copy of the track that it last began to copy is complete.
    pub fn has_copy(&self) -> bool {
        let copies = self.events_named("replica");
        copies.last().is_some_and(|copy| copy["complete"] == true)
    }

    /// How many tracks it has copied completely.
    pub fn copied(&self) -> usize {
        let copies = self.events_named("replica").into_iter();
        let whole = copies.filter(|copy| copy["complete"] == true);
        let tracks: BTreeSet<_> = whole.map(|copy| copy["track"].to_string()).collect();
        tracks.len()
    }

    fn event_stream(&self) -> &Stream {
        self.event_file.as_ref().unwrap_or(&self.stdout)
    }

    fn with_events<T>(&self, look: impl FnOnce(&[Value]) -> T) -> T {
        self.event_stream()
            .with(|bytes| look(lock(&self.event_log).update(bytes)))
    }
}

/// Signals and the end.
impl Process {
    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// The time since it was started.
    pub fn age(&self) -> Duration {
        self.started.elapsed()
    }

    /// Whether it is still running.
    pub fn is_running(&self) -> bool {
        self.status().is_none()
    }

    /// Sends it a signal, unless it has already ended: its id may then belong to another process.
    pub fn signal(&self, signal: Signal) {
        let mut child = lock(&self.child);
        if child.try_wait().unwrap().is_none() {
            kill(self.unix_pid(), signal).unwrap();
        }
    }

    /// Kills it without warning, as a power cut would, and waits until it is gone.
    pub fn kill(&self) {
        let mut child = lock(&self.child);
        let _ = child.kill();
        let _ = child.wait();
    }

    /// Waits for its end.
    #[track_caller]
    pub fn wait(&self) -> ExitStatus {
        match self.wait_for_end(self.timeout) {
            Some(status) => status,
            None => self.fail(&format!("did not end within {:?}", self.timeout)),
        }
    }

    /// Waits for its end, and asserts the exit code and that no thread of the program panicked.
    #[track_caller]
    pub fn wait_for_code(&self, code: i32) {
        let status = self.wait();
        if status.code() != Some(code) || self.stderr().contains("panicked") {
            self.fail(&format!(
                "should exit with {code} and not panic; it ended with {status}"
            ));
        }
    }

    /// Waits for its end, and returns all that it wrote.
    #[track_caller]
    pub fn finish(self) -> Finished {
        self.finished(self.wait())
    }

    /// Like [`Process::finish`], but returns `None` if it is still running after `timeout`.
    pub fn try_finish(&self, timeout: Duration) -> Option<Finished> {
        Some(self.finished(self.wait_for_end(timeout)?))
    }

    fn finished(&self, status: ExitStatus) -> Finished {
        let event_file = self.event_file.as_ref();
        Finished {
            name: self.name.clone(),
            status,
            event_lines: event_file.map(|file| file.with(<[u8]>::to_vec)),
            took: self.age(),
            stdout: self.stdout(),
            stderr: self.stderr(),
        }
    }

    /// Waits until it has ended and its pipes are drained. A child of its own may hold them open until the timeout.
    fn wait_for_end(&self, timeout: Duration) -> Option<ExitStatus> {
        let deadline = Instant::now() + timeout;
        while Instant::now() < deadline {
            match [&self.stderr, &self.stdout].map(Stream::is_pipe_open) {
                [true, _] => self.stderr.wait_for_more(usize::MAX, POLL_INTERVAL),
                [_, true] => self.stdout.wait_for_more(usize::MAX, POLL_INTERVAL),
                _ if self.is_running() => thread::sleep(POLL_INTERVAL / 2),
                _ => break,
            }
        }
        self.status()
    }

    fn status(&self) -> Option<ExitStatus> {
        lock(&self.child).try_wait().unwrap()
    }

    fn unix_pid(&self) -> Pid {
        Pid::from_raw(self.pid.cast_signed())
    }

    /// Calls `find` whenever `stream` has grown, until it returns something. `action` completes "did not ...".
    #[track_caller]
    fn wait_on<T>(&self, stream: &Stream, action: &str, find: impl Fn() -> Option<T>) -> T {
        let deadline = Instant::now() + self.timeout;
        let mut searched = None;
        loop {
            // Checked before the search, so that the last output is never missed.
            let has_ended = !stream.is_pipe_open() && !self.is_running();
            let len = stream.len();
            if searched.replace(len) != Some(len)
                && let Some(found) = find()
            {
                return found;
            }
            if has_ended {
                self.fail(&format!("ended ({}) and did not {action}", self.wait()));
            }
            if Instant::now() >= deadline {
                self.fail(&format!("did not {action} within {:?}", self.timeout));
            }
            stream.wait_for_more(len, POLL_INTERVAL);
        }
    }

    #[track_caller]
    pub(crate) fn fail(&self, problem: &str) -> ! {
        panic!("`{}` {problem}\n{}", self.name, self.last_output(40, 40));
    }

    fn last_output(&self, stderr_lines: usize, event_lines: usize) -> String {
        format!(
            "--- `{name}`, stderr:\n{}\n--- `{name}`, events or stdout:\n{}",
            self.stderr.tail(stderr_lines),
            self.event_stream().tail(event_lines),
            name = self.name,
        )
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if thread::panicking() {
            println!("{}", self.last_output(12, 6));
        }
    }
}

/// Ignores poisoning: a failed assertion must not keep the process from being killed.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The command as a user would type it, for messages.
fn command_line(command: &Command) -> String {
    let program = Path::new(command.get_program()).file_name();
    let words = program.into_iter().chain(command.get_args());
    let words: Vec<_> = words.map(|word| word.to_string_lossy()).collect();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Studio;

    const PRINT_EVENT: &str = r#"printf '{"t_us":1,"at":"",'; sleep 0.05; echo '"event":"a"}'"#;

    fn shell(studio: &Studio, script: &str) -> Command {
        let mut command = studio.program("sh");
        command.args(["-c", script]);
        command
    }

    #[test]
    fn events_are_read_from_stdout_and_from_a_file_even_if_written_in_parts() {
        let studio = Studio::new();
        let piped = Process::spawn(shell(&studio, PRINT_EVENT));
        let command = shell(&studio, &format!("({PRINT_EVENT}) >> events"));
        let logged = Process::spawn_logged(command, &studio.dir, "sh", |_| {});
        for process in [piped, logged.with_event_file(&studio.path("events"))] {
            assert_eq!(process.wait_event("a")["t_us"], 1);
            assert_eq!(process.finish().exits(0).events().len(), 1);
        }
    }

    #[test]
    #[should_panic(expected = "last words")]
    fn wait_fails_with_stderr_when_the_process_has_ended() {
        let studio = Studio::new();
        Process::spawn(shell(&studio, r"printf 'last %s\n' words >&2")).wait_stderr("more");
    }

    #[test]
    #[should_panic(expected = "did not write `a` event number 1 within")]
    fn wait_times_out() {
        let studio = Studio::new();
        let mut process = Process::spawn(shell(&studio, "exec sleep 30"));
        process.set_timeout(Duration::from_millis(50));
        process.wait_event("a");
    }

    #[test]
    fn dropping_kills() {
        let studio = Studio::new();
        let process = Process::spawn(shell(&studio, "exec sleep 30"));
        let pid = process.unix_pid();
        drop(process);
        assert!(kill(pid, None).is_err());
    }
}
