//! Child processes that have resource limits and end with their owner.
//!
//! A [`Child`] is detached from the terminal, so Ctrl-C reaches only lanradio, which may need the child while it hands over. It is killed
//! when it is dropped. Linux and Windows also kill it if lanradio itself is killed; on macOS it then ends at its next write to a pipe.

use std::io;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus};
use std::time::Duration;

use crossbeam_channel::{Sender, bounded};

use super::system::process::{Group, prepare};
use super::thread;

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
    process: std::process::Child,
    /// `None` once the process is reaped, because its id may then be reused.
    group: Option<Group>,
    _keeps_thread: Sender<()>,
}

impl Child {
    /// Starts `command`.
    ///
    /// # Errors
    /// [`io::ErrorKind::NotFound`] if the program is not installed, or whatever else prevents its start.
    pub fn spawn(mut command: Command, limits: Limits) -> io::Result<Child> {
        prepare(&mut command, limits.memory_bytes, limits.cpu);
        let (report, started) = bounded(1);
        let (keeps_thread, dropped) = bounded::<()>(0);
        // Linux kills the child when the thread that started it ends, so that thread must live as long as the child.
        thread::spawn("child", move || {
            _ = report.send(command.spawn());
            drop(command);
            _ = dropped.recv();
        })
        .map_err(io::Error::other)?;
        let mut child = Child {
            process: started.recv().map_err(io::Error::other)??,
            group: None,
            _keeps_thread: keeps_thread,
        };
        child.group = Some(Group::of(&child.process, limits.memory_bytes, limits.cpu)?);
        Ok(child)
    }

    /// Takes the pipe to its standard input, if the command asked for one.
    pub fn take_stdin(&mut self) -> Option<ChildStdin> {
        self.process.stdin.take()
    }

    /// Takes the pipes from its standard output and standard error, if the command asked for both.
    pub fn take_outputs(&mut self) -> Option<(ChildStdout, ChildStderr)> {
        self.process.stdout.take().zip(self.process.stderr.take())
    }

    /// Waits for the program to exit, and returns `None` if it is still running after `timeout`.
    ///
    /// # Errors
    /// If the system cannot report its status.
    pub fn wait(&mut self, timeout: Duration) -> io::Result<Option<ExitStatus>> {
        const STEP: Duration = Duration::from_millis(2);
        for _ in 0..=timeout.as_millis() / STEP.as_millis() {
            if let Some(status) = self.process.try_wait()? {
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
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::io::{BufRead, BufReader, Read};
    use std::process::Stdio;

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(60);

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
        let expected = format!("65536\n7\n{}\n", child.process.id());
        assert_eq!(io::read_to_string(out).unwrap(), expected);
        assert_eq!(child.wait(TIMEOUT).unwrap().unwrap().code(), Some(3));
    }

    #[test]
    fn dropping_reaps_the_child_and_kills_what_it_has_started() {
        let (mut child, mut out) = shell("(sleep 60; echo survived) & echo ready; wait");
        out.read_line(&mut String::new()).unwrap();
        assert!(child.wait(Duration::ZERO).unwrap().is_none());
        let entry = format!("/proc/{}", child.process.id());
        drop(child);
        assert!(!std::fs::exists(entry).unwrap());
        assert_eq!(out.read(&mut [0]).unwrap(), 0);
    }

    #[test]
    fn child_survives_the_thread_that_asked_for_it() {
        let starter = thread::spawn("starter", || shell("read line; echo alive"));
        let (mut child, out) = starter.unwrap().join().unwrap();
        drop(child.take_stdin());
        assert_eq!(io::read_to_string(out).unwrap(), "alive\n");
    }
}
