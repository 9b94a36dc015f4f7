//! CPU time and memory of a process, on Linux.
//!
//! The process's CPU clock counts nanoseconds and includes threads that have ended. `/proc/PID/stat` counts ticks of 10 ms, which is
//! too coarse for 0.8 % of a core, and `/proc/PID/schedstat` covers only the first thread.

use std::process::Command;
use std::time::{Duration, Instant};

use nix::sys::wait::{Id, WaitPidFlag, WaitStatus, waitid};
use nix::time::{ClockId, clock_gettime};

use super::Process;
use crate::environment::run;
use crate::wait::wait_until_within;

impl Process {
    /// The CPU time that all its threads have used so far.
    #[track_caller]
    pub fn cpu_time(&self) -> Duration {
        match ClockId::pid_cpu_clock_id(self.unix_pid()).and_then(clock_gettime) {
            Ok(time) => time.into(),
            Err(error) => self.fail(&format!("has no CPU clock ({error})")),
        }
    }

    /// Sleeps for `span`, and returns the percentage of one core that the process used meanwhile.
    #[track_caller]
    pub fn cpu_percent(&self, span: Duration) -> f64 {
        let (began, before) = (Instant::now(), self.cpu_time());
        std::thread::sleep(span);
        100.0 * (self.cpu_time() - before).as_secs_f64() / began.elapsed().as_secs_f64()
    }

    /// Waits until the process ends by itself, and returns its total CPU time. Call it before any other wait for the end.
    #[track_caller]
    pub fn cpu_time_at_exit(&self) -> Duration {
        // WNOWAIT leaves a zombie, whose clock can still be read.
        let flags = WaitPidFlag::WEXITED | WaitPidFlag::WNOWAIT | WaitPidFlag::WNOHANG;
        wait_until_within(self.timeout, &format!("the end of `{}`", self.name), || {
            waitid(Id::Pid(self.unix_pid()), flags) != Ok(WaitStatus::StillAlive)
        });
        self.cpu_time()
    }

    /// How often its current threads have gone to sleep so far.
    pub fn wake_ups(&self) -> u64 {
        let threads = std::fs::read_dir(format!("/proc/{}/task", self.pid));
        let count = |thread: std::fs::DirEntry| {
            let status = std::fs::read_to_string(thread.path().join("status")).ok()?;
            let mut lines = status.lines();
            let count = lines.find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"))?;
            count.trim().parse::<u64>().ok()
        };
        threads
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(count)
            .sum()
    }

    /// Raises the priority of its main thread, so that a crowd of clients on the same machine cannot starve it. Needs root.
    pub fn prioritise(&self) {
        run(Command::new("renice").args(["-n", "-10", "-p", &self.pid.to_string()]));
    }

    /// The most memory that the running process has ever had resident, in KiB.
    #[track_caller]
    pub fn peak_memory_kib(&self) -> u64 {
        self.memory_kib("VmHWM:")
    }

    /// The resident memory of the running process that no file backs, in KiB.
    #[track_caller]
    pub fn anonymous_memory_kib(&self) -> u64 {
        self.memory_kib("RssAnon:")
    }

    /// The size of the running program's code and data, whether or not they are resident, in KiB. Shared libraries do not count.
    #[track_caller]
    pub fn program_size_kib(&self) -> u64 {
        let program = std::fs::read_link(format!("/proc/{}/exe", self.pid));
        let maps = std::fs::read_to_string(format!("/proc/{}/maps", self.pid));
        let (Ok(program), Ok(maps)) = (program, maps) else {
            self.fail("has ended, so its size cannot be read");
        };
        let bytes = |line: &str| {
            let (start, end) = line.split_whitespace().next()?.split_once('-')?;
            Some(u64::from_str_radix(end, 16).ok()? - u64::from_str_radix(start, 16).ok()?)
        };
        let program = program.to_string_lossy();
        let mappings = maps.lines().filter(|line| line.ends_with(&*program));
        mappings.filter_map(bytes).sum::<u64>() / 1024
    }

    #[track_caller]
    fn memory_kib(&self, field: &str) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.pid));
        let status = status.unwrap_or_default();
        let line = status.lines().find(|line| line.starts_with(field));
        match line.and_then(|line| line.split_whitespace().nth(1)?.parse().ok()) {
            Some(kib) => kib,
            None => self.fail("has ended, so its memory cannot be read"),
        }
    }
}
