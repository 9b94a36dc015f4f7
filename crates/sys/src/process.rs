//! Child processes that have resource limits and end with their owner.
//!
//! A [`Child`] is detached from the terminal, so Ctrl-C reaches only lanradio, which may need the child while it hands over. It is killed
//! when it is dropped. Linux and Windows also kill it if lanradio itself is killed; on macOS it then ends at its next write to a pipe.

use std::io;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus};
use std::time::Duration;

use crossbeam_channel::{Receiver, SendError, Sender, bounded};

pub use super::system::process::reset_signals_and_priority;
use super::system::process::{Group, prepare};
use super::{thread, watchdog};

/// How long a program may take to start. Starting closes its copies of this process's files, which hangs if their share does.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a killed program is waited for. It cannot die while it reads from some shares that hang.
const REAP_TIMEOUT: Duration = Duration::from_secs(2);

/// Resource limits of a child process.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Private memory. Allocations beyond it fail.
    pub memory_bytes: u64,
    /// Processor time, after which the child is killed. `None` is unlimited.
    pub cpu: Option<Duration>,
}

/// A running program. Dropping it kills and reaps the program, and kills any processes that it has started.
#[derive(Debug)]
pub struct Child {
    /// `None` only while it is dropped.
    process: Option<std::process::Child>,
    /// `None` once the process is reaped, because its id may then be reused.
    group: Option<Group>,
    /// Hands the process back to the thread that started it, which reaps it and then closes `reaped`.
    to_reap: Sender<std::process::Child>,
    reaped: Receiver<()>,
}

/// Keeps lanradio's environment variables from `command`. They are of no use to another program, and some name the files of secrets.
pub fn remove_own_variables(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        if name.as_encoded_bytes().starts_with(b"LANRADIO_") {
            command.env_remove(name);
        }
    }
}

impl Child {
    /// Starts `command`.
    ///
    /// # Errors
    /// [`io::ErrorKind::NotFound`] if the program is not installed, or whatever else prevents its start.
    pub fn spawn(mut command: Command, limits: Limits) -> io::Result<Child> {
        // With these, a program such as timedatectl would send the service manager messages that it rejects.
        for name in watchdog::VARIABLES {
            command.env_remove(name);
        }
        prepare(&mut command, limits.memory_bytes, limits.cpu);
        let (report, started) = bounded(0);
        let (to_reap, dropped) = bounded(1);
        let (is_running, reaped) = bounded::<()>(0);
        // Linux kills the child when the thread that started it ends, so that thread must live as long as the child.
        thread::spawn("child", move || {
            let reported = report.send(command.spawn());
            drop(command);
            let process = match reported {
                Ok(()) => dropped.recv().ok(),
                Err(SendError(too_late)) => too_late.ok(),
            };
            if let Some(mut process) = process {
                _ = process.kill();
                _ = process.wait();
            }
            drop(is_running);
        })
        .map_err(io::Error::other)?;
        let started = started.recv_timeout(START_TIMEOUT);
        let process = started.map_err(|_| io::ErrorKind::TimedOut)??;
        let group = Group::of(&process, limits.memory_bytes, limits.cpu);
        let mut child = Child {
            process: Some(process),
            group: None,
            to_reap,
            reaped,
        };
        child.group = Some(group?);
        Ok(child)
    }

    /// Takes the pipe to its standard input, if the command asked for one.
    pub fn take_stdin(&mut self) -> Option<ChildStdin> {
        self.process.as_mut()?.stdin.take()
    }

    /// Takes the pipe from its standard output, if the command asked for one.
    pub fn take_stdout(&mut self) -> Option<ChildStdout> {
        self.process.as_mut()?.stdout.take()
    }

    /// Takes the pipes from its standard output and standard error, if the command asked for both.
    pub fn take_outputs(&mut self) -> Option<(ChildStdout, ChildStderr)> {
        let process = self.process.as_mut()?;
        process.stdout.take().zip(process.stderr.take())
    }

    /// Waits for the program to exit, and returns `None` if it is still running after `timeout`.
    ///
    /// # Errors
    /// If the system cannot report its status.
    pub fn wait(&mut self, timeout: Duration) -> io::Result<Option<ExitStatus>> {
        const STEP: Duration = Duration::from_millis(2);
        let process = self.process.as_mut().ok_or(io::ErrorKind::NotFound)?;
        for _ in 0..=timeout.as_millis() / STEP.as_millis() {
            if let Some(status) = process.try_wait()? {
                self.group = None;
                return Ok(Some(status));
            }
            thread::rest(STEP);
        }
        Ok(None)
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        if let Some(group) = self.group.take() {
            group.kill();
        }
        if let Some(mut process) = self.process.take() {
            _ = process.kill();
            _ = self.to_reap.send(process);
            _ = self.reaped.recv_timeout(REAP_TIMEOUT);
        }
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::io::{BufRead, BufReader, Read};
    use std::process::Stdio;

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(60);

    fn id_of(child: &Child) -> u32 {
        child.process.as_ref().unwrap().id()
    }

    fn shell(script: &str) -> (Child, BufReader<ChildStdout>) {
        let mut command = Command::new("sh");
        command.args(["-c", script]).stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let limits = Limits {
            memory_bytes: 64 << 20,
            cpu: Some(Duration::from_secs(7)),
        };
        let mut child = Child::spawn(command, limits).unwrap();
        let (out, _) = child.take_outputs().unwrap();
        (child, BufReader::new(out))
    }

    #[test]
    fn child_has_its_limits_and_a_session_of_its_own() {
        let (mut child, out) = shell("ulimit -d; ulimit -t; cut -d ' ' -f 6 /proc/$$/stat; exit 3");
        let expected = format!("65536\n7\n{}\n", id_of(&child));
        assert_eq!(io::read_to_string(out).unwrap(), expected);
        assert_eq!(child.wait(TIMEOUT).unwrap().unwrap().code(), Some(3));
    }

    #[test]
    fn dropping_reaps_the_child_and_kills_what_it_has_started() {
        let (mut child, mut out) = shell("(sleep 60; echo survived) & echo ready; wait");
        out.read_line(&mut String::new()).unwrap();
        assert!(child.wait(Duration::ZERO).unwrap().is_none());
        let entry = format!("/proc/{}", id_of(&child));
        drop(child);
        assert!(!std::fs::exists(entry).unwrap());
        assert_eq!(out.read(&mut [0]).unwrap(), 0);
    }

    #[test]
    fn child_blocks_signals_unless_they_are_unblocked() {
        for is_unblocked in [false, true] {
            let mut command = Command::new("grep");
            command.args(["-q", "SigBlk:.0*$", "/proc/self/status"]);
            if is_unblocked {
                reset_signals_and_priority(&mut command);
            }
            let limits = Limits {
                memory_bytes: 64 << 20,
                cpu: None,
            };
            let status = Child::spawn(command, limits).unwrap().wait(TIMEOUT);
            assert_eq!(status.unwrap().unwrap().success(), is_unblocked);
        }
    }

    #[test]
    fn child_survives_the_thread_that_asked_for_it() {
        let starter = thread::spawn("starter", || shell("read line; echo alive"));
        let (mut child, out) = starter.unwrap().join().unwrap();
        drop(child.take_stdin());
        assert_eq!(io::read_to_string(out).unwrap(), "alive\n");
    }
}
