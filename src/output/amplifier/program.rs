//! The program that switches the amplifier.
//!
//! Each run has a thread, because even starting a program can block. The program gets no shell, and no argument but `on` or `off`.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded};

use super::control::Power;
use lanradio_sys::clock::Clock;
use lanradio_sys::process::{Child, Limits, remove_own_variables, reset_signals_and_priority};
use lanradio_sys::thread;

/// A run is killed after this time. It is enough for a request to a smart plug on bad Wi-Fi.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The same for the last run, which delays the exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a run checks whether it is still wanted.
const STEP: Duration = Duration::from_millis(20);
/// Enough for the interpreter of any script.
const LIMITS: Limits = Limits {
    memory_bytes: 1 << 30,
    cpu: None,
};

/// What switches the amplifier. Tests replace the program with a switch that records its calls.
pub(crate) trait Switch {
    /// Begins to switch, without waiting. The previous call has had its result.
    fn start(&mut self, power: Power);
    /// The result of [`Switch::start`], once there is one.
    fn poll_result(&mut self) -> Option<Result<(), Failure>>;
    /// Abandons any call in progress, switches off, and waits a moment for the result.
    fn finish(&mut self) -> Result<(), Failure>;
}

/// Why the amplifier was not switched. The message includes the remedy.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error(
        "cannot run {}: {source}; --amplifier takes the path of an executable file, without arguments, and a script must begin with a \
         line such as #!/bin/sh",
        path.display()
    )]
    Start { path: PathBuf, source: io::Error },
    #[error("{} failed ({status}); run it by hand, and check what this user may access", path.display())]
    Exit { path: PathBuf, status: ExitStatus },
    #[error("{} was killed after {timeout:?}; make it exit as soon as it has switched", path.display())]
    Hung { path: PathBuf, timeout: Duration },
}

/// The program, and its run in progress.
pub(super) struct Program {
    path: PathBuf,
    run: Option<Run>,
}

/// The link to a run's thread.
struct Run {
    /// Dropping this kills the program.
    keep_alive: Sender<()>,
    result: Receiver<Result<(), Failure>>,
}

impl Program {
    pub(super) fn new(path: PathBuf) -> Program {
        Program { path, run: None }
    }
}

impl Switch for Program {
    fn start(&mut self, power: Power) {
        self.run = Some(Run::start(&self.path, power, TIMEOUT));
    }

    fn poll_result(&mut self) -> Option<Result<(), Failure>> {
        let result = self.run.as_ref()?.result.try_recv().ok()?;
        self.run = None;
        Some(result)
    }

    fn finish(&mut self) -> Result<(), Failure> {
        // An `on` that survived could take effect after the `off`.
        if let Some(Run { keep_alive, result }) = self.run.take() {
            drop(keep_alive);
            let _ = result.recv_timeout(EXIT_TIMEOUT);
        }
        let run = Run::start(&self.path, Power::Off, EXIT_TIMEOUT);
        // The thread times out first, unless the program cannot even be started or killed.
        let result = run.result.recv_timeout(2 * EXIT_TIMEOUT);
        result.unwrap_or_else(|_| {
            Err(Failure::Hung {
                path: self.path.clone(),
                timeout: EXIT_TIMEOUT,
            })
        })
    }
}

impl Run {
    fn start(path: &Path, power: Power, timeout: Duration) -> Run {
        let (keep_alive, alive) = bounded(0);
        let (report, result) = bounded(1);
        let started = thread::spawn("amplifier", {
            let path = path.to_owned();
            let report = report.clone();
            move || drop(report.send(execute(path, power, timeout, &alive)))
        });
        if let Err(error) = started {
            let _ = report.send(Err(Failure::Start {
                path: path.to_owned(),
                source: io::Error::other(error),
            }));
        }
        Run { keep_alive, result }
    }
}

/// Runs the program. After `timeout`, or once `alive` is closed, it is killed together with its children.
fn execute(
    path: PathBuf,
    power: Power,
    timeout: Duration,
    alive: &Receiver<()>,
) -> Result<(), Failure> {
    let mut command = Command::new(&path);
    remove_own_variables(&mut command);
    reset_signals_and_priority(&mut command);
    // Our standard input and output may be carrying sound. Its standard error is ours, so its reasons reach the log.
    command
        .arg(power.as_str())
        .stdin(Stdio::null())
        .stdout(Stdio::null());
    match Child::spawn(command, LIMITS).and_then(|child| wait(child, timeout, alive)) {
        Ok(Some(status)) if status.success() => Ok(()),
        Ok(Some(status)) => Err(Failure::Exit { path, status }),
        Ok(None) => Err(Failure::Hung { path, timeout }),
        Err(source) => Err(Failure::Start { path, source }),
    }
}

fn wait(
    mut child: Child,
    timeout: Duration,
    alive: &Receiver<()>,
) -> io::Result<Option<ExitStatus>> {
    let clock = Clock::new();
    let deadline = clock.now() + timeout;
    while clock.now() < deadline && alive.try_recv() == Err(TryRecvError::Empty) {
        if let Some(status) = child.wait(STEP)? {
            return Ok(Some(status));
        }
    }
    Ok(None)
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    fn run(path: &str, timeout: Duration) -> Result<(), Failure> {
        let run = Run::start(Path::new(path), Power::On, timeout);
        run.result.recv().unwrap()
    }

    #[test]
    fn each_way_to_fail_has_its_own_error() {
        let long = Duration::from_secs(60);
        assert!(run("/bin/true", long).is_ok());
        assert!(matches!(run("/bin/false", long), Err(Failure::Exit { .. })));
        for path in ["/no/such/program", "/etc/passwd", "/", "/bin/true --help"] {
            let result = run(path, long);
            assert!(matches!(result, Err(Failure::Start { .. })), "{path}");
        }
        let endless = run("/usr/bin/yes", STEP);
        assert!(matches!(endless, Err(Failure::Hung { .. })));
    }
}
