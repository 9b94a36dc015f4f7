//! The temporary node that adds one upload to the station.
//!
//! It works like `lanradio add`: it founds a station if there is none, and leaves once another node holds the whole song. This keeps the
//! file's contents away from the node that is playing.

use std::time::Duration;

use crate::console::{Console, Status};
use crate::error::AppError;
use crate::node::participant::{Added, Adding, Place};
use crate::node::sender::{self, Errand, Options, SendConfig};
use crate::node::session::CommonConfig;
use crate::node::target::Target;
use crate::sources::announcement::{Announcement, Speech};
use crate::sources::upload::uploads::{self, Told, Upload};
use lanradio_media::opus::EncoderConfig;
use lanradio_wire::ids::FRAME_MICROS;

/// If nobody has copied a song by then, nobody can.
const COPY_TIMEOUT: Duration = Duration::from_secs(300);
/// The station's buffer, if a song founds one.
const BUFFER: Duration = Duration::from_millis(500);

/// Adds the song or announcement, and reports the result to its uploader.
pub(crate) fn add(
    song: &Upload,
    (common, target): (CommonConfig, Target),
    holds: bool,
    levels: bool,
) {
    let options = Options {
        levels,
        ..Options::default()
    };
    let config = SendConfig {
        common,
        files: vec![song.file.path().to_owned()],
        looped: false,
        encoder: EncoderConfig::default(),
        buffer: BUFFER,
        listens: false,
    };
    let place = match song.place {
        uploads::Place::Over { chimes } => {
            return announce(
                song,
                chimes,
                SendConfig {
                    files: Vec::new(),
                    ..config
                },
                &target,
                &options,
            );
        }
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
    if let Err(error) = sender::start(
        &config,
        &target,
        &options,
        Errand::Add(adding),
        add,
        &mut problems,
    ) {
        let error = match (error, problems.0) {
            (AppError::Files(_), Some(problem)) => problem,
            (error, _) => error.to_string(),
        };
        song.tell(Told::Failed { error });
    }
}

fn announce(upload: &Upload, chimes: bool, config: SendConfig, target: &Target, options: &Options) {
    let (speech, told) = (Speech::File(upload.file.path().to_owned()), upload.teller());
    let taken = move |id, frames: Option<u64>| {
        told.tell(Told::Song {
            id,
            title: "Announcement".into(),
            artist: String::new(),
            duration_ms: frames.map(crate::control::news::ms_of),
        })
    };
    let encoding = options.encoding(config.encoder);
    let done = Announcement::start(
        &speech,
        Some(upload.name.as_ref()),
        chimes,
        encoding,
        Box::new(taken),
    )
    .and_then(|announcement| {
        sender::start(
            &config,
            target,
            options,
            Errand::Announce(announcement),
            add,
            &mut Problems::default(),
        )
    });
    if let Err(error) = done {
        upload.tell(Told::Failed {
            error: error.to_string(),
        });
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
