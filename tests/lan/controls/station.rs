//! A station that plays the numbered songs with the default buffer, and programs whose output a test follows.

use std::fs;
use std::io::Read;
use std::process::Command;
use std::sync::{Arc, Mutex};

use testkit::sound::{raw_samples, wav};
use testkit::{Lan, Process, binary, on, require, wait_until};

use super::numbered::{self, FRAMES_PER_S, Place, Run, SONGS};
use crate::sources::signal::FRAME;

/// The host that sends, and from which the commands come.
pub(super) const SENDER: usize = 0;

/// A program that writes 48 kHz s16le stereo to its standard output.
pub(super) struct Output {
    pub(super) name: &'static str,
    pub(super) process: Process,
    blocks: Arc<Mutex<Vec<Option<Place>>>>,
}

/// A command, and the frame that it leads to.
pub(super) struct Skip {
    pub(super) line: String,
    pub(super) to: Place,
}

/// Starts sending the songs.
pub(super) fn send(lan: &Lan) -> Process {
    let folder = lan.dir.join("songs");
    fs::create_dir(&folder).unwrap();
    for song in 0..SONGS {
        let bytes = wav(48_000, &numbered::song(song), &[]);
        fs::write(folder.join(format!("{song}.wav")), bytes).unwrap();
    }
    let sender = lan.start(SENDER, "sender", &["send", &lan.path("songs")]);
    // These tests are about a leader that keeps time, which it could not beside a crowd of other tests.
    sender.wait_joined();
    sender.prioritise();
    sender
}

impl Output {
    /// Starts a room, and waits until it has joined the group.
    pub(super) fn room(lan: &Lan, host: usize, name: &'static str, flags: &[&str]) -> Output {
        let events = lan.dir.join(format!("{name}.events"));
        let mut command = on(&lan.hosts[host], binary());
        command.args(["listen", "--output", "-"]).args(flags);
        command.arg("--events").arg(&events);
        let mut room = Output::start(name, command);
        room.process = room.process.with_event_file(&events);
        room.process.wait_joined();
        room
    }

    /// Starts ffmpeg with the words of `input` as its first arguments. It fills gaps in the timestamps with silence.
    pub(super) fn ffmpeg(lan: &Lan, host: usize, name: &'static str, input: &str) -> Output {
        require("ffmpeg");
        let mut command = on(&lan.hosts[host], "ffmpeg");
        let line = format!(
            "-nostdin -v error -probesize 32 -c:a libopus {input} -af aresample=async=1:min_hard_comp=0.01 -flush_packets 1 -f s16le -"
        );
        command
            .current_dir(&lan.dir)
            .env_remove("http_proxy")
            .args(line.split(' '));
        Output::start(name, command)
    }

    /// The index of the latest block that holds a frame.
    pub(super) fn mark(&self) -> usize {
        let blocks = self.blocks.lock().unwrap();
        blocks.iter().rposition(Option::is_some).unwrap_or(0)
    }

    pub(super) fn runs_from(&self, mark: usize) -> Vec<Run> {
        numbered::runs(&self.blocks.lock().unwrap()[mark..])
    }

    /// Waits until the latest run is at least `frames` long, and is not among the first `earlier` runs from `mark`.
    #[track_caller]
    pub(super) fn wait_run(&self, mark: usize, earlier: usize, frames: usize) {
        wait_until(&format!("new sound in {}", self.name), || {
            let runs = self.runs_from(mark);
            runs.len() > earlier && runs[runs.len() - 1].frames.len() >= frames
        });
    }

    fn start(name: &'static str, command: Command) -> Output {
        let (process, mut sound) = Process::spawn_unread(command);
        let blocks = Arc::new(Mutex::new(Vec::new()));
        let heard = Arc::clone(&blocks);
        std::thread::spawn(move || {
            let mut bytes = [0; 2 * FRAME];
            while sound.read_exact(&mut bytes).is_ok() {
                let place = numbered::recognise(&raw_samples(&bytes));
                heard.lock().unwrap().push(place);
            }
        });
        Output {
            name,
            process,
            blocks,
        }
    }
}

impl Skip {
    pub(super) fn new(line: &str, song: usize, second: usize) -> Skip {
        Skip {
            line: line.into(),
            to: Place {
                song,
                frame: second * FRAMES_PER_S,
            },
        }
    }

    /// Gives the command, and waits until each output has played `frames` of something new.
    pub(super) fn hear(&self, lan: &Lan, outputs: &[Output], frames: usize) {
        let marks: Vec<usize> = outputs.iter().map(Output::mark).collect();
        lan.run(SENDER, &self.line).exits(0);
        for (output, mark) in outputs.iter().zip(marks) {
            output.wait_run(mark, 1, frames);
        }
    }
}
