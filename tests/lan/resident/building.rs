//! Computers whose disks outlast their nodes, and a playlist whose pitch encodes the position in it.

use std::cell::Cell;
use std::f32::consts::TAU;
use std::fs;
use std::ops::Deref;
use std::path::PathBuf;

use nix::sys::signal::Signal;
use testkit::sound::raw_samples;
use testkit::{Lan, Process, wait_until, wav};

use crate::takeover::scene::GENEROUS_BUFFER;

/// The host of the sender. The rooms are on the following ones.
pub(super) const SENDER: usize = 0;

const RATE: usize = 48_000;
/// Second `n` of the playlist has the pitch `LOWEST_HZ + n * STEP_HZ`.
const LOWEST_HZ: usize = 300;
const STEP_HZ: usize = 10;
/// The samples of each channel from which a pitch is measured.
const WINDOW: usize = RATE / 10;

/// A network with a folder of music.
pub(super) struct Building {
    pub(super) lan: Lan,
    /// The number of nodes that have been started, which makes their names unique.
    starts: Cell<usize>,
}

/// A node that records what it plays.
pub(super) struct Room {
    process: Process,
    recording: PathBuf,
}

impl Building {
    /// A building with a host for the sender, `rooms` more hosts, and the songs `00`, `01` and so on.
    pub(super) fn new(rooms: usize, songs: usize, song_s: usize) -> Building {
        let lan = Lan::new(rooms + 1);
        let folder = lan.dir.join("music");
        fs::create_dir(&folder).unwrap();
        for song in 0..songs {
            let seconds = song * song_s..(song + 1) * song_s;
            let samples = [seconds.flat_map(second_of_playlist).collect()];
            let path = folder.join(format!("{song:02}.wav"));
            fs::write(path, wav::bytes(RATE as u32, &samples)).unwrap();
        }
        let starts = Cell::new(0);
        Building { lan, starts }
    }

    /// Starts `lanradio send` with the whole folder.
    pub(super) fn send(&self, flags: &[&str]) -> Process {
        let music = self.lan.path("music");
        let buffer: &[&str] = if flags.contains(&GENEROUS_BUFFER[0]) {
            &[]
        } else {
            &GENEROUS_BUFFER
        };
        self.start(SENDER, &[&["send", &music], buffer, flags].concat())
    }

    /// Starts `lanradio listen`.
    pub(super) fn listen(&self, host: usize, flags: &[&str]) -> Room {
        let recording = self.lan.wav(&format!("heard-{}", self.starts.get()));
        let output = format!("file:{}", recording.display());
        let process = self.start(host, &[&["listen", "--output", &output], flags].concat());
        Room { process, recording }
    }

    /// Starts `lanradio listen --resident`.
    pub(super) fn boot(&self, host: usize) -> Room {
        self.listen(host, &["--resident"])
    }

    /// Runs a command on the sender's host, which must succeed.
    #[track_caller]
    pub(super) fn command(&self, line: &str) {
        self.lan.run(SENDER, line).exits(0);
    }

    /// The state directory of a host.
    pub(super) fn disk(&self, host: usize) -> PathBuf {
        self.lan.dir.join(format!("disk-{host}"))
    }

    /// The finished files in a host's `queues` or `songs` folder.
    pub(super) fn files(&self, host: usize, folder: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.disk(host).join("resident/1").join(folder));
        let paths = entries
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.path());
        let mut files: Vec<_> = paths.filter(|path| path.extension().is_none()).collect();
        files.sort();
        files
    }

    /// Waits until each of these hosts has stored a queue and `songs` songs.
    #[track_caller]
    pub(super) fn wait_stored(&self, hosts: &[usize], songs: usize) {
        let has_all = |host: &usize| {
            self.files(*host, "songs").len() >= songs && !self.files(*host, "queues").is_empty()
        };
        wait_until("the queue and the songs on disk", || {
            hosts.iter().all(has_all)
        });
    }

    /// Runs a command that edits the queue, and waits until each of these hosts has written to its disk.
    #[track_caller]
    pub(super) fn edit(&self, hosts: &[usize], line: &str) {
        let stored = |host: &usize| fs::read(self.files(*host, "queues").first()?).ok();
        let before: Vec<_> = hosts.iter().map(stored).collect();
        self.command(line);
        wait_until("the edit on disk", || {
            hosts
                .iter()
                .zip(&before)
                .all(|(host, before)| stored(host) != *before)
        });
    }

    fn start(&self, host: usize, arguments: &[&str]) -> Process {
        let name = format!("{}-on-{host}", self.starts.replace(self.starts.get() + 1));
        self.lan.start_with(host, &name, arguments, |command| {
            command.env("STATE_DIRECTORY", self.disk(host));
        })
    }
}

impl Room {
    /// The seconds of the playlist that the room has played so far, in order.
    pub(super) fn heard(&self) -> Vec<usize> {
        let bytes = fs::read(&self.recording).unwrap_or_default();
        let data = bytes.windows(4).position(|word| word == b"data");
        let samples = raw_samples(data.and_then(|at| bytes.get(at + 8..)).unwrap_or_default());
        let seconds: Vec<_> = samples
            .as_chunks::<{ 2 * WINDOW }>()
            .0
            .iter()
            .map(|chunk| second_in(chunk))
            .collect();
        // A single window may hold the ends of two pitches.
        let steady = seconds.windows(2).filter(|pair| pair[0] == pair[1]);
        let mut heard: Vec<_> = steady.filter_map(|pair| pair[0]).collect();
        heard.dedup();
        heard
    }

    /// Waits until the room has played `count` seconds, and returns them.
    #[track_caller]
    pub(super) fn wait_heard(&self, count: usize) -> Vec<usize> {
        // The events count the seconds, and are much cheaper to read than the recording.
        self.wait_event("tuned_in");
        for second in 1..count {
            self.wait_nth_event("stats", second);
        }
        wait_until("music", || self.heard().len() >= count);
        self.heard()[..count].into()
    }

    /// Asserts that the room plays nothing for longer than a resume may take.
    #[track_caller]
    pub(super) fn assert_silent(&self) {
        std::thread::sleep(std::time::Duration::from_secs(6));
        assert!(self.is_running());
        assert_eq!(self.heard(), [0; 0]);
    }
}

impl Deref for Room {
    type Target = Process;

    fn deref(&self) -> &Process {
        &self.process
    }
}

/// Kills all nodes at the same moment.
pub(super) fn cut_power<'a>(nodes: impl IntoIterator<Item = &'a Process>) {
    let nodes: Vec<_> = nodes.into_iter().collect();
    for node in &nodes {
        node.signal(Signal::SIGKILL);
    }
    for node in &nodes {
        node.wait();
    }
}

fn second_of_playlist(second: usize) -> impl Iterator<Item = f32> {
    let hz = LOWEST_HZ + second * STEP_HZ;
    (0..RATE).map(move |at| 0.4 * ((at * hz % RATE) as f32 / RATE as f32 * TAU).sin())
}

/// The second of the playlist to which interleaved samples belong, by the rising zero crossings of their left side.
fn second_in(samples: &[i16]) -> Option<usize> {
    let left: Vec<f64> = samples
        .iter()
        .step_by(2)
        .map(|sample| f64::from(*sample))
        .collect();
    let crossings: Vec<f64> = left
        .windows(2)
        .enumerate()
        .filter(|(_, pair)| pair[0] < 0.0 && pair[1] >= 0.0)
        .map(|(at, pair)| at as f64 + pair[0] / (pair[0] - pair[1]))
        .collect();
    let span = crossings.last()? - crossings.first()?;
    let hz = (crossings.len() - 1) as f64 * RATE as f64 / span;
    let second = (hz - LOWEST_HZ as f64) / STEP_HZ as f64;
    let is_loud = left.iter().any(|sample| *sample > 5_000.0);
    (is_loud && second > -0.5 && (second - second.round()).abs() < 0.1)
        .then(|| second.round() as usize)
}
