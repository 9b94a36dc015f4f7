//! A test's private station on the loopback interface.

use std::ffi::OsStr;
use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::path::PathBuf;
use std::process::{ChildStdin, Command, Stdio};

use crate::environment::{binary, isolate, remove_folder, require, run, scratch_folder};
use crate::process::{Finished, Process};
use crate::seed;
use crate::sound::{read_wav, tone, wav};

/// Studios share out `SLOTS` ranges of ports, all below the kernel's ephemeral ports.
const FIRST_PORT: u16 = 10_000;
const SLOTS: u16 = 600;
/// A station uses this many consecutive ports.
const PORTS_PER_SLOT: u16 = 32;

/// A multicast group, ports and a folder that no other running test uses. Dropping it removes the folder.
#[derive(Debug)]
pub struct Studio {
    /// The address of the group.
    pub ip: Ipv4Addr,
    /// The media port, which is the first of the station's ports.
    pub port: u16,
    /// The working directory of all its processes, and the place of their settings and key file.
    pub dir: PathBuf,
    _claim: UdpSocket,
}

impl Studio {
    /// Claims a free range of ports and creates an empty folder.
    #[expect(clippy::new_without_default, reason = "it claims ports and a folder")]
    pub fn new() -> Studio {
        let bits = seed::fresh();
        let (slot, claim) = claim_slot(bits as u16 % SLOTS);
        // The random byte keeps out a process that a killed test has left on these ports.
        let ip = Ipv4Addr::new(
            239,
            255,
            100 + (bits >> 16) as u8 % 50 * 3 + (slot / 200) as u8,
            1 + (slot % 200) as u8,
        );
        let dir = scratch_folder().join(format!("lanradio-cli-{bits:016x}"));
        fs::create_dir(&dir).unwrap();
        Studio {
            ip,
            port: FIRST_PORT + slot * PORTS_PER_SLOT,
            dir,
            _claim: claim,
        }
    }

    /// The value for `--group`.
    pub fn group(&self) -> String {
        format!("{}:{}", self.ip, self.port)
    }

    /// The path of a file in the studio's folder.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// A command for `lanradio ARGS` in this studio, with stdout and stderr piped.
    pub fn command<I: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = I>) -> Command {
        let mut command = self.program(binary());
        command.args(args);
        command
    }

    /// A command for any program, in the environment that lanradio gets. Use it for shells, wrappers and clients.
    pub fn program(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        isolate(&mut command, &self.dir, "lo");
        command
            .env("LANRADIO_GROUP", self.group())
            .env("TERM", "xterm")
            .env("LC_ALL", "C.UTF-8")
            .current_dir(&self.dir)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    /// Starts `lanradio` with the words of `line` as arguments.
    pub fn start(&self, line: &str) -> Process {
        self.start_with(&[], line)
    }

    /// Like [`Studio::start`], with more environment variables.
    pub fn start_with(&self, env: &[(&str, &str)], line: &str) -> Process {
        let mut command = self.command(line.split_whitespace());
        command.envs(env.iter().copied());
        Process::spawn(command)
    }

    /// Like [`Studio::start`], with a pipe to its standard input.
    pub fn start_piped(&self, line: &str) -> (Process, ChildStdin) {
        let mut command = self.command(line.split_whitespace());
        command.stdin(Stdio::piped());
        let mut process = Process::spawn(command);
        let pipe = process.stdin.take().unwrap();
        (process, pipe)
    }

    /// Runs `lanradio` to its end.
    #[track_caller]
    pub fn run(&self, line: &str) -> Finished {
        self.start(line).finish()
    }

    /// Starts a listener and waits until it has joined the group, which it reports with the name of the interface.
    #[track_caller]
    pub fn listener(&self, line: &str) -> Process {
        let process = self.start(line);
        process.wait_stderr("lo");
        process
    }

    /// Writes a WAV file with a stereo [`tone`] at 48 kHz. Returns its length in samples per channel.
    pub fn tone(&self, name: &str, ms: usize, hz: f64) -> usize {
        let samples = tone(ms, hz);
        fs::write(self.path(name), wav(48_000, &samples, &[])).unwrap();
        samples.len() / 2
    }

    /// Writes a file with a 440 Hz tone and these tags. ffmpeg chooses the format by the extension of `name`.
    #[track_caller]
    pub fn tagged(&self, name: &str, ms: usize, title: &str, artist: &str) {
        require("ffmpeg");
        let source = format!("{name}.wav");
        self.tone(&source, ms, 440.0);
        run(self
            .program("ffmpeg")
            .args(["-v", "error", "-i", &source])
            .args(["-metadata", &format!("title={title}")])
            .args(["-metadata", &format!("artist={artist}")])
            .arg(name));
    }

    /// The samples that a listener has written to the WAV file `name` so far.
    #[track_caller]
    pub fn recording(&self, name: &str) -> Vec<i16> {
        read_wav(&self.path(name))
    }

    /// Whether the file `name` exists and is not empty.
    pub fn has(&self, name: &str) -> bool {
        fs::metadata(self.path(name)).is_ok_and(|meta| meta.len() > 0)
    }
}

impl Drop for Studio {
    fn drop(&mut self) {
        remove_folder(&self.dir);
    }
}

/// Claims the first free slot from `first` on, by binding a port that stands for it. Unlike a lock file, this works across users, and
/// the kernel releases the claim when a test is killed.
fn claim_slot(first: u16) -> (u16, UdpSocket) {
    let claim = |slot| {
        let port = FIRST_PORT + SLOTS * PORTS_PER_SLOT + slot;
        Some((slot, UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()?))
    };
    (first..SLOTS)
        .chain(0..first)
        .find_map(claim)
        .expect("no free ports on the loopback interface: is it up?")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn claimed_slot_is_not_given_out_again() {
        let (first, _claim) = claim_slot(SLOTS - 1);
        assert_ne!(claim_slot(first).0, first);
    }

    #[test]
    fn each_process_has_its_own_home_and_stays_on_loopback() {
        let studio = Studio::new();
        let environment = || {
            let script = "test -d $HOME && echo $LANRADIO_INTERFACE $HOME";
            String::from_utf8(run(studio.program("sh").args(["-c", script])).stdout).unwrap()
        };
        let (first, second) = (environment(), environment());
        assert!(first.starts_with(&format!("lo {}/", studio.dir.display())));
        assert_ne!(first, second);
    }
}
