//! A desktop session with its own PipeWire, whose loudspeakers record when each sample is heard.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use testkit::sound_server::RATE;
use testkit::{Process, Studio, binary, require, wait_until};

/// The ALSA configurations of desktops with and without `pipewire-alsa` as their default.
pub(super) const NATIVE: &str = "pcm.!default { type pipewire }";
pub(super) const PULSE: &str = "pcm.!default { type pulse }";
pub(super) const NO_DEFAULT: &str = "";

/// The time at which all recordings begin.
static EPOCH: LazyLock<Duration> = LazyLock::new(monotonic);

/// The position of the present moment in all recordings.
pub(super) fn now() -> usize {
    (monotonic().saturating_sub(*EPOCH).as_secs_f64() * RATE as f64) as usize
}

fn monotonic() -> Duration {
    clock_gettime(ClockId::CLOCK_MONOTONIC).unwrap().into()
}

pub(super) struct Laptop<'a> {
    studio: &'a Studio,
    home: PathBuf,
    /// The servers, and then the loudspeakers.
    daemons: Vec<Process>,
}

impl<'a> Laptop<'a> {
    /// Starts a session whose default sink, `Speakers`, has this latency.
    pub(super) fn start(studio: &'a Studio, name: &str, alsa: &str, latency_ms: u32) -> Laptop<'a> {
        require("mock-speaker");
        let home = studio.path(name);
        fs::create_dir(&home).unwrap();
        // The machine's own cards stay out of reach.
        fs::write(
            home.join(".asoundrc"),
            format!("{alsa}\npcm_type.hw.lib \"/nonexistent\"\n"),
        )
        .unwrap();
        let mut laptop = Laptop {
            studio,
            home,
            daemons: Vec::new(),
        };
        laptop.start_daemon("dbus-daemon --session --address=unix:path=bus");
        laptop.start_daemon("pipewire");
        wait_until("PipeWire listens", || {
            ["bus", "pipewire-0"]
                .iter()
                .all(|name| laptop.home.join(name).exists())
        });
        laptop.start_daemon("wireplumber --profile policy");
        laptop.start_daemon("pipewire-pulse");
        laptop.plug_in("Speakers", latency_ms);
        wait_until("a default sink", || {
            laptop.run("pactl set-default-sink Speakers");
            laptop.run("pactl get-default-sink").trim() == "Speakers"
        });
        // In a virtual machine, PipeWire would allow no quantum below 1,024 frames.
        laptop.run("pw-metadata -n settings 0 clock.min-quantum 32");
        laptop
    }

    pub(super) fn plug_in(&mut self, sink: &str, latency_ms: u32) {
        self.start_daemon(&format!("mock-speaker {sink} {latency_ms} {sink}"));
        wait_until("the sink", || {
            self.run("pactl list short sinks").contains(sink)
        });
    }

    /// Removes the loudspeaker that was plugged in last.
    pub(super) fn unplug(&mut self) {
        self.daemons.pop();
    }

    /// Starts `lanradio LINE` in the studio's folder.
    pub(super) fn lanradio(&self, line: &str) -> Process {
        let mut command = self.command("");
        command.arg(binary()).args(line.split_whitespace());
        command.current_dir(self.studio.path(""));
        Process::spawn(command)
    }

    pub(super) fn spawn(&self, line: &str) -> Process {
        Process::spawn(self.command(line))
    }

    /// Runs a program, and returns its output.
    pub(super) fn run(&self, line: &str) -> String {
        String::from_utf8(self.spawn(line).finish().stdout).unwrap()
    }

    /// What a sink has played so far.
    pub(super) fn heard(&self, sink: &str) -> Vec<f32> {
        let bytes = fs::read(self.home.join(sink)).unwrap();
        bytes
            .as_chunks()
            .0
            .iter()
            .copied()
            .map(f32::from_le_bytes)
            .collect()
    }

    fn start_daemon(&mut self, line: &str) {
        self.daemons.push(self.spawn(line));
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.studio.program("nice");
        command
            .args(["-n", "-10"])
            .args(line.split_whitespace())
            .current_dir(&self.home)
            .env_remove("ALSA_CONFIG_PATH")
            .env("HOME", &self.home)
            .env("XDG_STATE_HOME", &self.home)
            .env("XDG_RUNTIME_DIR", &self.home)
            .env(
                "DBUS_SESSION_BUS_ADDRESS",
                format!("unix:path={}/bus", self.home.display()),
            )
            .env("EPOCH_NS", EPOCH.as_nanos().to_string());
        command
    }
}
