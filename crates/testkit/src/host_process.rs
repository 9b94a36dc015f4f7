//! Starting processes on the hosts of a virtual network.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::environment::{binary, isolate, require};
use crate::net::{Host, Lan, inside};
use crate::process::{Finished, Process};
use crate::wait::wait_until;

/// `239.255.77.77` as the kernel prints it in `/proc/net/igmp`.
const GROUP_IN_IGMP: &str = "4D4DFFEF";
/// `ff15::cc52:1` as the kernel prints it in `/proc/net/igmp6`.
const GROUP_IN_IGMP6: &str = "ff1500000000000000000000cc520001";

/// Every host looks as if it had been suspended for this many seconds: its boot clock is that far ahead of its monotonic clock.
pub const SUSPENDED_S: u32 = 5_000;

/// A command that will run on `host`, in its network and with its clocks and machine id.
pub fn on(host: &Host, program: &str) -> Command {
    let offset = host.clock_offset_s;
    let (monotonic, boot) = (offset.to_string(), (offset + SUSPENDED_S).to_string());
    let mut command = inside(&host.namespace, "unshare");
    command.args(["-T", "--monotonic", &monotonic, "--boottime", &boot]);
    host.machine_id.apply(&mut command);
    command.arg(program);
    isolate(&mut command, &host.settings, "lan0");
    command
}

impl Lan {
    /// Starts `lanradio ARGUMENTS` on host number `host`. Its output goes to `NAME.out`, `NAME.err` and `NAME.events`.
    pub fn start(&self, host: usize, name: &str, arguments: &[&str]) -> Process {
        self.start_with(host, name, arguments, |_| {})
    }

    /// Like [`Lan::start`], after `adjust` has changed the command (its environment or stdin).
    pub fn start_with(
        &self,
        host: usize,
        name: &str,
        arguments: &[&str],
        adjust: impl FnOnce(&mut Command),
    ) -> Process {
        self.start_program(binary(), host, name, arguments, adjust)
    }

    /// Like [`Lan::start_with`], for another build of lanradio.
    pub fn start_program(
        &self,
        program: &str,
        host: usize,
        name: &str,
        arguments: &[&str],
        adjust: impl FnOnce(&mut Command),
    ) -> Process {
        let events = self.dir.join(format!("{name}.events"));
        let mut command = on(&self.hosts[host], program);
        command.args(arguments).arg("--events").arg(&events);
        Process::spawn_logged(command, &self.dir, name, adjust).with_event_file(&events)
    }

    /// Starts another program on host number `host`. Its output goes to `NAME.out` and `NAME.err`.
    #[track_caller]
    pub fn start_tool(
        &self,
        host: usize,
        name: &str,
        program: &str,
        arguments: &[&str],
    ) -> Process {
        require(program);
        let mut command = on(&self.hosts[host], program);
        command.args(arguments);
        Process::spawn_logged(command, &self.dir, name, |_| {})
    }

    /// Runs `lanradio` to its end on host number `host`, with the words of `line` as arguments.
    #[track_caller]
    pub fn run(&self, host: usize, line: &str) -> Finished {
        let mut command = on(&self.hosts[host], binary());
        command.args(line.split_whitespace());
        Process::spawn_piped(command).finish()
    }

    /// Starts a listener that records to [`Lan::wav`], and waits until it has joined the group.
    #[track_caller]
    pub fn listen(&self, host: usize, name: &str, more: &[&str]) -> Process {
        let output = format!("file:{}", self.wav(name).display());
        let mut arguments = vec!["listen", "--output", &output];
        arguments.extend(more);
        let listener = self.start(host, name, &arguments);
        listener.wait_joined();
        listener
    }

    /// The recording of the listener `name`.
    pub fn wav(&self, name: &str) -> PathBuf {
        self.dir.join(format!("{name}.wav"))
    }

    /// The path of a file in the network's folder, as text for a command line.
    pub fn path(&self, name: &str) -> String {
        self.dir.join(name).display().to_string()
    }
}

impl Process {
    /// Waits until the kernel lists the process's host as a member of the default group (IPv4 or IPv6).
    #[track_caller]
    pub fn wait_joined(&self) {
        let read = |table| fs::read_to_string(format!("/proc/{}/net/{table}", self.pid()));
        let namespace = |process: &str| fs::read_link(format!("/proc/{process}/ns/net")).ok();
        let lists = |table, group| read(table).is_ok_and(|text| text.contains(group));
        wait_until("a process to join the group", || {
            if !self.is_running() {
                self.fail("ended before it joined the group");
            }
            // Until `nsenter` has moved it, the process sees the groups of this machine.
            namespace(&self.pid().to_string()) != namespace("self")
                && (lists("igmp", GROUP_IN_IGMP) || lists("igmp6", GROUP_IN_IGMP6))
        });
    }
}
