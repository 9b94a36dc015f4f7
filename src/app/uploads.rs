//! What becomes of a song that somebody has sent to this node by HTTP? It is added as `lanradio add` does that: by a node of its own, which
//! founds a station if there is none, and leaves as soon as another one holds all of the song.
//!
//! So whatever is in the file, the node that plays has nothing to do with it. One song at a time: decoding takes a whole core.

use std::time::Duration;

use crossbeam_channel::{Sender, unbounded};

use super::console::{Console, Status};
use super::error::AppError;
use super::participant::{Added, Adding, Place};
use super::send::{self, SendConfig};
use super::session::CommonConfig;
use super::target::Target;
use crate::io::thread::{self, ThreadError};
use crate::io::uploads::{self, Told, Upload};
use crate::media::opus::EncoderConfig;
use crate::wire::ids::FRAME_MICROS;

/// If nobody has copied a song by then, nobody can.
const COPY_TIMEOUT: Duration = Duration::from_secs(300);
/// The station's buffer, if a song founds one.
const BUFFER: Duration = Duration::from_millis(500);

/// Hands songs over, one after the other. (Their number is limited where they come in.)
#[derive(Debug)]
pub(super) struct Uploads(Sender<(Box<Upload>, (CommonConfig, Target))>);

impl Uploads {
    /// Starts the thread; this computer `holds` the station's music or does not.
    ///
    /// # Errors
    /// If the system gives none.
    pub(super) fn start(holds: bool) -> Result<Uploads, ThreadError> {
        let (to, songs) = unbounded::<(Box<Upload>, _)>();
        thread::spawn("uploads", move || {
            songs
                .into_iter()
                .for_each(|(song, station)| add(&song, station, holds));
        })?;
        Ok(Uploads(to))
    }

    /// Takes a song for that station. What becomes of it, it tells itself.
    pub(super) fn take(&self, song: Box<Upload>, station: (CommonConfig, Target)) {
        drop(self.0.send((song, station))); // if the thread is gone, so is the song, and whoever waits is told that
    }
}

fn add(song: &Upload, (common, target): (CommonConfig, Target), holds: bool) {
    let config = SendConfig {
        common,
        files: vec![song.file.path().to_owned()],
        looped: false,
        encoder: EncoderConfig::default(),
        buffer: BUFFER,
        listens: false,
    };
    let place = match song.place {
        uploads::Place::End => Place::End,
        uploads::Place::Next => Place::Next,
        uploads::Place::Before(song) => Place::Before(song),
    };
    let (name, told) = (song.name.clone(), song.teller());
    let listener = move |added| {
        told.tell(match added {
            Added::Song {
                id,
                title,
                artist,
                frames,
            } => Told::Song {
                id,
                title,
                artist,
                duration_ms: Some(frames * FRAME_MICROS / 1_000),
            },
            Added::Safe(safe_on) => Told::Safe { safe_on },
        });
    };
    let adding = Adding::new(place, Box::new(listener)).sent(name, holds, COPY_TIMEOUT);
    let mut problems = Problems::default();
    if let Err(error) = send::hand_over(&config, &target, adding, &mut problems) {
        let error = match (error, problems.0) {
            (AppError::Files(_), Some(problem)) => problem,
            (error, _) => error.to_string(),
        };
        song.tell(Told::Failed { error });
    }
}

/// Keeps the last thing that went wrong.
#[derive(Default)]
struct Problems(Option<String>);

impl Console for Problems {
    fn note(&mut self, _: &str) {}
    fn detail(&mut self, _: &str) {}
    fn warn(&mut self, text: &str) {
        self.0 = Some(text.to_owned());
    }
    fn status(&mut self, _: &Status<'_>) {}
    fn finish(&mut self) {}
}
