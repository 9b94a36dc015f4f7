//! The delay of every control on a sound device, through each interface, with a short and a long queue, beside MPD with Snapcast.
//!
//! The music is arranged so that each command changes the pitch. A queue begins with four short songs. Each far song lasts an hour, and
//! so does the one before it, so that none is encoded in advance.

use std::fs;
use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::sound::{tone, wav};
use testkit::{Lan, TIMEOUT, seed, wait_until};

use crate::ear::Pitch::{self, High, Low};
use crate::ear::{Onset, millis};
use crate::remote::{Action, Interface, ROOM, SENDER, VOICE};
use crate::systems::{PEER, System};
use crate::{music, radio};

const INTERFACES: [(Interface, &str); 3] = [
    (Interface::CommandLine, "command line"),
    (Interface::Http, "HTTP"),
    (Interface::Mpd, "MPD protocol"),
];
const QUEUES: [(usize, &str); 2] = [(10, "10 songs"), (5_000, "5,000 songs")];
const ROUNDS: usize = 3;
/// An even number, so that the queue ends in its first order.
const EDITS: usize = 10;
/// A leader answers only so many queries from strangers, which lets a script give about five commands a second.
const BETWEEN_EDITS: Duration = Duration::from_millis(300);
/// The short songs. The first is low and then high.
const SHORT: [[Pitch; 2]; 1 + ROUNDS] = [[Low, High], [High, High], [Low, Low], [High, High]];
const HALF_S: usize = 20;
/// The long songs are high from this minute on.
const FAR_MINUTE: usize = 45;
/// The library's songs for "play now".
const PICKS: [(&str, Pitch); ROUNDS] = [("amber", Low), ("birch", High), ("cedar", Low)];
/// A sound plays for this many frames before the next command.
const HOLD_FRAMES: usize = 20;
/// From the fade to the new sound are three frames. One more allows for the measurement.
const FADE_MS: f64 = 80.0;
/// `stop` is measured once in each combination, so it may meet a worse phase of the frames and of the device than a pause's median.
const STOP_MARGIN_MS: f64 = 40.0;
/// The most that the command line may add to a request.
const COMMAND_LINE_MS: f64 = 20.0;

const NEXT: &str = "From `next` to its sound";
const PREVIOUS: &str = "From `previous` to its sound";
const SEEK: &str = "From `seek` to its sound";
const PLAY: &str = "From `play` to its sound";
const RESUME: &str = "From a resume to its sound";
const REMOVE: &str = "From removing the current song to the next one's sound";
const PLAY_NOW: &str = "From \"play now\" of a library song to its sound";
const FAR_SEEK: &str = "From a seek to minute 45 of an hour to its sound";
const FAR_SONG: &str = "From `play` far down the queue to its sound";
const SONG_SILENCE: &str = "Silence before a song that is not encoded yet";
const RADIO_SILENCE: &str = "Silence before a radio";
const PAUSE: &str = "From `pause` to silence";
const STOP: &str = "From `stop` to silence";
const ANNOUNCE: &str = "From `announce` to its sound";
const IN_ROOM: &str = "From `announce --room` to its sound";
const EVERYWHERE: &str = "From `announce --everywhere` to its sound";
const EDIT: &str = "A move in the queue, confirmed by a standby";
const OFF_AIR: &str = "The slowest of `status`, `queue` and `volume` with nothing on air";

const ROWS: [(&str, Bound); 18] = [
    (NEXT, Bound::HalfOfPeer),
    (PREVIOUS, Bound::HalfOfPeer),
    (SEEK, Bound::HalfOfPeer),
    (PLAY, Bound::HalfOfPeer),
    (RESUME, Bound::HalfOfPeer),
    (REMOVE, Bound::HalfOfPeer),
    (PLAY_NOW, Bound::OfPeer(0.55)),
    (FAR_SEEK, Bound::HalfOfPeer),
    (FAR_SONG, Bound::HalfOfPeer),
    (SONG_SILENCE, Bound::Ms(FADE_MS)),
    (RADIO_SILENCE, Bound::Ms(FADE_MS)),
    (PAUSE, Bound::HalfOfPeer),
    (STOP, Bound::AsPause),
    (ANNOUNCE, Bound::Ms(600.0)),
    (IN_ROOM, Bound::Ms(600.0)),
    (EVERYWHERE, Bound::Ms(600.0)),
    (EDIT, Bound::Ms(10.0)),
    (OFF_AIR, Bound::Ms(100.0)),
];
const METHOD: &str = "From the request, or the start of the command, to the first 5 ms of the new sound on a standby's PulseAudio null \
    sink. Both systems have a buffer of 500 ms, which is lanradio's default, and lanradio levels the loudness. Commands come from the \
    room's computer, through three interfaces and with two lengths of the queue. The figure is the slowest of these six combinations, and \
    each interface and length shows its own slowest. For a move, the figure leaves out the command line, which has a figure of its own: \
    the time from its start to its exit, less the median of HTTP. The peer is controlled through the MPD protocol, and shows its faster \
    length. Bounds on skips, jumps, resumes and pauses are half of its time, or 0.55 for \"play now\". That on `stop` \
    is a pause plus 40 ms. Moves are 0.3 s apart. \"Play now\" picks a five-minute WAV file. A pause lasts about a second. \
    The radio is a mock that answers after 500 ms, with a stream in progress.";

#[derive(Clone, Copy)]
enum Bound {
    HalfOfPeer,
    /// This share of the peer's time, for a jump that waits for a loudness survey and just misses half of it.
    OfPeer(f64),
    AsPause,
    Ms(f64),
}

/// The times of one system, through one interface, with one length of the queue.
struct Run {
    interface: Interface,
    songs: usize,
    /// Each time in ms, with its row.
    times: Vec<(&'static str, f64)>,
}

/// A run in progress.
struct Session<'a> {
    system: System<'a>,
    run: Run,
}

pub(crate) fn scene() -> Vec<Figure> {
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for (songs, _) in QUEUES {
        let lan = Lan::new(2);
        write_music(&lan, songs);
        let radio = radio::start(&lan, SENDER);
        for (interface, _) in INTERFACES {
            let system = System::lanradio(&lan, interface, &|_| {});
            ours.push(Session::measure(system, songs, &radio));
        }
        let peer = System::peer(&lan, &|_| {});
        theirs.push(Session::measure(peer, songs, &radio));
    }
    let mut figures = Vec::from(ROWS.map(|(what, bound)| figure(what, bound, &ours, &theirs)));
    figures.push(command_line_figure(&ours));
    figures
}

fn write_music(lan: &Lan, songs: usize) {
    let path = |name: String| lan.dir.join("music").join(name);
    for (position, pitches) in SHORT.iter().enumerate() {
        music::write_tones(
            &path(format!("queue/{position:04}.wav")),
            pitches,
            HALF_S + position,
        );
    }
    let long = music::write_long(&lan.dir, 60, FAR_MINUTE);
    let filler = lan.dir.join("filler.wav");
    music::write_tones(&filler, &[Low], 180);
    let far = far_songs(songs);
    for position in SHORT.len()..songs {
        let name = format!("queue/{position:04}");
        if far.contains(&position) {
            // A file of its own shares no encoding with the others.
            music::ffmpeg(
                &lan.dir,
                &format!("-i long.mp3 -c copy -metadata comment={position} music/{name}.mp3"),
            );
        } else if far.contains(&(position + 1)) {
            fs::hard_link(&long, path(name + ".mp3")).unwrap();
        } else {
            fs::hard_link(&filler, path(name + ".wav")).unwrap();
        }
    }
    for (number, (name, pitch)) in PICKS.into_iter().enumerate() {
        music::write_tones(&path(format!("library/{name}.wav")), &[pitch], 300 + number);
    }
    fs::write(lan.path(VOICE), wav(48_000, &tone(300, High.hz()), &[])).unwrap();
}

/// The first positions of the songs that are played from far away.
fn far_songs(songs: usize) -> [usize; ROUNDS] {
    std::array::from_fn(|round| SHORT.len() + (songs - SHORT.len()) * (round + 1) / ROUNDS - 1)
}

impl Session<'_> {
    fn measure(system: System<'_>, songs: usize, radio: &str) -> Run {
        wait_until("the whole queue", || system.remote.length() == songs);
        // Meanwhile the short songs are encoded and copied.
        system.ear.hear(Low, 150);
        let run = Run {
            interface: system.remote.interface,
            songs,
            times: Vec::new(),
        };
        eprintln!("measuring through {:?} with {songs} songs", run.interface);
        let mut session = Session { system, run };
        session.edit();
        session.skip();
        session.jump(radio);
        if session.run.interface != Interface::Mpd {
            session.announce();
        }
        session.stop();
        session.run
    }

    fn edit(&mut self) {
        for _ in 0..EDITS {
            sleep(BETWEEN_EDITS);
            let sent = self.system.remote.send(Action::MoveUp(self.run.songs - 1));
            let asked = sent.at;
            sent.finish();
            self.run.times.push((EDIT, millis(asked.elapsed())));
        }
    }

    /// The commands whose sound the rooms hold already.
    fn skip(&mut self) {
        for _ in 0..ROUNDS {
            self.time(NEXT, Action::Next, High);
            self.time(PREVIOUS, Action::Previous, Low);
            self.time(
                SEEK,
                Action::Seek {
                    seconds: HALF_S + 2,
                },
                High,
            );
            self.time(PLAY, Action::Play(0), Low);
            self.time_silence(PAUSE, Action::Pause);
            // The station's run ends half a second after a pause, and the rooms' buffers take as long again to run empty.
            sleep(Duration::from_millis(700));
            self.time(RESUME, Action::Resume, Low);
        }
        for [pitch, _] in &SHORT[1..] {
            self.time(
                REMOVE,
                Action::Remove(self.system.remote.position()),
                *pitch,
            );
        }
    }

    /// The commands whose sound has to be encoded first.
    fn jump(&mut self, radio: &str) {
        for first_position in far_songs(self.run.songs) {
            // Songs leave the front of the queue, so positions are counted from its end.
            let position = self.system.remote.length() - (self.run.songs - first_position);
            let onset = self.time(FAR_SONG, Action::Play(position), Low);
            self.run.times.push((SONG_SILENCE, onset.silence_ms));
            self.time(
                FAR_SEEK,
                Action::Seek {
                    seconds: 60 * FAR_MINUTE,
                },
                High,
            );
        }
        for (name, pitch) in PICKS {
            let onset = self.time(PLAY_NOW, Action::PlayNow(name), pitch);
            self.run.times.push((SONG_SILENCE, onset.silence_ms));
        }
        for _ in 0..ROUNDS {
            let onset = self.hear(Action::Radio(radio), High);
            self.run.times.push((RADIO_SILENCE, onset.silence_ms));
            self.hear(Action::PlayNow(PICKS[0].0), Low);
        }
    }

    fn announce(&mut self) {
        let rounds = [
            (ANNOUNCE, Action::Announce),
            (IN_ROOM, Action::AnnounceInRoom),
        ]
        .repeat(ROUNDS);
        for (row, action) in rounds
            .into_iter()
            .chain([(EVERYWHERE, Action::AnnounceEverywhere)])
        {
            let onset = self.onset(action, High);
            self.run.times.push((row, onset.delay_ms));
            self.system.ear.hear(Low, HOLD_FRAMES);
        }
    }

    /// Ends the music, and times the queries.
    fn stop(&mut self) {
        self.time_silence(STOP, Action::Stop);
        let remote = self.system.remote;
        // In lanradio, MPD's `stop` only pauses.
        if remote.interface == Interface::Mpd && !self.system.is_peer {
            remote.lan.run(ROOM, "stop").exits(0);
        }
        let time = |action| {
            let sent = remote.send(action);
            let asked = sent.at;
            sent.finish_off_air();
            millis(asked.elapsed())
        };
        sleep(Duration::from_secs(1));
        for _ in 0..ROUNDS {
            let times = [Action::Status, Action::Queue, Action::Volume].map(time);
            self.run.times.push((OFF_AIR, percentile(&times, 100.0)));
        }
    }

    fn time(&mut self, row: &'static str, action: Action<'_>, pitch: Pitch) -> Onset {
        let onset = self.hear(action, pitch);
        self.run.times.push((row, onset.delay_ms));
        onset
    }

    fn time_silence(&mut self, row: &'static str, action: Action<'_>) {
        let sent = self.system.remote.send(action);
        let asked = sent.at;
        sent.finish();
        let delay_ms = self.system.ear.delay_of_silence_ms(asked);
        self.run.times.push((row, delay_ms));
    }

    /// Gives a command, and lets its sound play for a while.
    fn hear(&self, action: Action<'_>, pitch: Pitch) -> Onset {
        let onset = self.onset(action, pitch);
        self.system.ear.hear(pitch, HOLD_FRAMES);
        onset
    }

    fn onset(&self, action: Action<'_>, pitch: Pitch) -> Onset {
        // Spreads the commands over the length of a frame.
        sleep(Duration::from_secs_f64(seed::between(0.0, 0.02)));
        let onset = self.system.onset(action, pitch, TIMEOUT);
        onset.unwrap_or_else(|| panic!("{action:?} through {:?} was not heard", self.run.interface))
    }
}

impl Run {
    fn times(&self, row: &str) -> Vec<f64> {
        let of_row = self.times.iter().filter(|(name, _)| *name == row);
        of_row.map(|(_, ms)| *ms).collect()
    }

    /// `None` if its interface does not have this control.
    fn median(&self, row: &str) -> Option<f64> {
        let mut times = self.times(row);
        times.sort_by(f64::total_cmp);
        times.get(times.len() / 2).copied()
    }
}

fn figure(row: &str, bound: Bound, ours: &[Run], theirs: &[Run]) -> Figure {
    let slowest = |row: &str, counts: &dyn Fn(&Run) -> bool| {
        let runs = ours.iter().filter(|run| counts(run));
        let medians = runs.filter_map(|run| Some((run.median(row)?, run)));
        medians.max_by(|a, b| a.0.total_cmp(&b.0))
    };
    let is_judged = |run: &Run| row != EDIT || run.interface != Interface::CommandLine;
    let peer = theirs
        .iter()
        .filter_map(|run| run.median(row))
        .reduce(f64::min);
    let mut compared_with = Vec::from_iter(peer.map(|ms| (PEER.to_owned(), ms)));
    let mut compare = |name: &str, counts: &dyn Fn(&Run) -> bool| {
        compared_with.extend(slowest(row, counts).map(|(ms, _)| (name.to_owned(), ms)));
    };
    for (interface, name) in INTERFACES {
        compare(name, &|run| run.interface == interface);
    }
    for (songs, name) in QUEUES {
        compare(name, &|run| run.songs == songs && is_judged(run));
    }
    eprintln!("{row}: {compared_with:.0?}");
    let bound_ms = match bound {
        Bound::HalfOfPeer => peer.unwrap() / 2.0,
        Bound::OfPeer(share) => share * peer.unwrap(),
        Bound::AsPause => slowest(PAUSE, &is_judged).unwrap().0 + STOP_MARGIN_MS,
        Bound::Ms(ms) => ms,
    };
    Figure {
        topic: Topic::Latency,
        what: row.into(),
        unit: "ms",
        values: slowest(row, &is_judged).unwrap().1.times(row),
        compared_with,
        goal: Some(Goal::AtMost(bound_ms)),
        method: METHOD.into(),
    }
}

/// What the command line adds to a move with the longer queue. A move makes no sound, so its time does not depend on the phase of a frame.
fn command_line_figure(ours: &[Run]) -> Figure {
    let last_run = |interface| ours.iter().rfind(|run| run.interface == interface).unwrap();
    let http_ms = last_run(Interface::Http).median(EDIT).unwrap();
    let times = last_run(Interface::CommandLine).times(EDIT);
    Figure {
        topic: Topic::Latency,
        what: "What the command line adds to a move in the queue".into(),
        unit: "ms",
        values: times.iter().map(|ms| ms - http_ms).collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(COMMAND_LINE_MS)),
        method: METHOD.into(),
    }
}
