//! The source that adds a user's files to the queue and schedules their encoding.
//!
//! All songs are listed at once but encoded one by one, up to half an hour ahead of playback, and at a low pace once enough is ready. A
//! playlist can therefore be of any length. Songs that are to be handed over to another node are encoded immediately.

mod listing;
mod pace;
mod titles;

use std::path::Path;
use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError};

use super::encoder::{Encoded, Encoder, Encoding, Next, Title, is_stdin, name};
use super::song_list::{Found, Songs};
use super::workers::Workers;
use crate::error::AppError;
use crate::node::member::Member;
use crate::sources::radio::address_of;
use lanradio_core::station::hints::Hints;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, TrackId};
use pace::EasyPace;

const MINUTE: u64 = 60 * 50;
/// A song is begun as long as no more than this is ready of what is sent here, in frames.
const READY: u64 = 30 * MINUTE;
/// One that was begun is encoded to its end, unless that much is ready.
const MOST_READY: u64 = 90 * MINUTE;
/// An address is asked no sooner: a radio is to be heard as it is on air.
const TUNES_IN: u64 = MINUTE / 4;
/// Titles that wait: more than songs fit into what is ready.
const MAX_TITLES: usize = 256;
/// From here on there is no hurry.
const ENOUGH: u64 = 2 * MINUTE;
/// The song on air is hurried for so long: should this computer die, it is to be heard to its end.
const WHOLE_SONG: u64 = 10 * MINUTE;
/// What is needed so soon is encoded to its end, though it is not known yet what follows it.
const AT_ONCE: u64 = 75;
/// Packets taken from an encoder in one wake-up: more than it makes in the time between.
const TAKE: u64 = 1_000;
/// Encoders at a time: one for what comes next, others for what somebody has asked for meanwhile.
const MAX_ENCODERS: usize = 4;
/// How soon it is looked again whether there is something to encode.
const LOOK: Duration = Duration::from_secs(1);

/// Files, as far as they are encoded.
pub(crate) struct MusicSource {
    songs: Songs,
    encoding: Encoding,
    looped: bool,
    /// What is still to be listed; none once the list is through.
    found: Option<Receiver<Found>>,
    /// Standard input is to be listed next, as soon as it is known what comes through it.
    pipe: Option<TrackId>,
    encoders: Vec<Working>,
    /// Titles of radios that have come, and are not on air yet.
    titles: Vec<Title>,
    /// The loop is too long to be held or listed: its songs are listed anew in every lap.
    laps_anew: bool,
    /// Everything is encoded at once: somebody waits for it.
    is_urgent: bool,
    pace: EasyPace,
    /// Something is still to be encoded.
    is_open: bool,
    /// Songs that were found.
    tracks: usize,
    /// Files of which nothing was played.
    skipped: usize,
    is_stopped: bool,
    workers: Box<dyn Workers>,
}

/// An encoder, and what it encodes.
struct Working {
    encoder: Encoder,
    track: TrackId,
    /// What it goes on with.
    next: Option<TrackId>,
    /// It has read the file, and waits to be told what comes next.
    is_read: bool,
    is_over: bool,
    is_endless: bool,
    is_fallback: bool,
}

impl MusicSource {
    /// Looks for `songs`. What is new is given away: it is encoded at once.
    ///
    /// # Errors
    /// If the system gives no thread.
    pub(crate) fn start(
        songs: Songs,
        encoding: Encoding,
        looped: bool,
        workers: Box<dyn Workers>,
    ) -> Result<MusicSource, AppError> {
        Ok(MusicSource {
            found: Some(workers.scan(songs.clone())?),
            encoding,
            titles: Vec::new(),
            looped,
            pipe: None,
            encoders: Vec::new(),
            laps_anew: false,
            is_urgent: songs.is_new,
            songs,
            pace: EasyPace::default(),
            is_open: true,
            tracks: 0,
            skipped: 0,
            is_stopped: false,
            workers,
        })
    }

    /// Whether music comes through standard input.
    pub(crate) fn reads_standard_input(&self) -> bool {
        self.songs.files.iter().any(|file| is_stdin(file))
    }

    /// Whether something is still to be encoded, as far as is known.
    pub(crate) fn is_open(&self) -> bool {
        self.is_open
    }

    /// When to look again, if nothing else happens.
    pub(crate) fn poll_timeout(&self, now: Instant) -> Option<Instant> {
        let is_busy = self.found.is_some() || self.encoders.iter().any(|working| !working.is_read);
        self.is_open
            .then_some(now + if is_busy { FRAME } else { LOOK })
    }

    /// Songs that were found so far.
    pub(crate) fn tracks(&self) -> usize {
        self.tracks
    }

    /// Somebody waits until all of it is encoded.
    pub(crate) fn hurry(&mut self) {
        self.is_urgent = true;
    }

    /// Somebody has stopped the command or the station.
    pub(crate) fn handle_stop(&mut self) {
        self.is_stopped = true;
    }

    /// How it went: a file of which nothing was played is a failure. None, if it was `stopped`: a service manager would start again what
    /// was to end.
    pub(crate) fn outcome(&self) -> Result<(), AppError> {
        let text = match (self.skipped, self.tracks) {
            (0, _) => return Ok(()),
            (_, 0) => "nothing to play".into(),
            _ if self.is_stopped => return Ok(()),
            (1, _) => "1 file was skipped, see above".into(),
            (n, _) => format!("{n} files were skipped, see above"),
        };
        Err(AppError::Files(text))
    }

    /// Lists what was found, takes what was encoded, and says what is encoded next.
    ///
    /// # Errors
    /// If another encoder is needed, and the system gives no thread.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        self.list(member)?;
        let easy = self.pace.frames(now).min(TAKE);
        if member.has_room() {
            for at in 0..self.encoders.len() {
                self.take_from(at, easy, member);
            }
        } else if self.is_urgent && self.found.is_none() {
            // Nobody waits for what nobody can hold.
            member.engine.node.drop_unencoded();
        }
        self.encoders.retain(|working| !working.is_over);
        self.retitle(member);
        for fallback in [false, true] {
            self.go_on(member, fallback)?;
        }
        let node = &member.engine.node;
        self.is_open = self.found.is_some() || !self.encoders.is_empty() || node.has_to_encode();
        Ok(())
    }

    fn encode(&mut self, track: TrackId, file: &Path, is_fallback: bool) -> Result<(), AppError> {
        self.encoders.push(Working {
            encoder: self.workers.encode(track, file.to_owned(), self.encoding)?,
            track,
            next: Some(track),
            is_read: false,
            is_over: false,
            is_endless: false,
            is_fallback,
        });
        Ok(())
    }

    /// Says what is encoded next, of the queue or of the `fallback`.
    fn go_on(&mut self, member: &mut Member, fallback: bool) -> Result<(), AppError> {
        if fallback && !self.encoding.has_fallback {
            return Ok(());
        }
        let (node, library) = (&member.engine.node, &member.library);
        let reads = self.encoders.iter().filter(|working| working.is_read);
        let read: Vec<TrackId> = reads.map(|working| working.track).collect();
        let next = node.next_to_encode(library, fallback, |track| read.contains(&track));
        let is_begun = |track| {
            self.encoders
                .iter()
                .any(|working| working.next == Some(track))
        };
        let waiting = self
            .encoders
            .iter()
            .position(|working| working.is_read && working.is_fallback == fallback);
        let Some((track, ready)) = next.filter(|(track, _)| !is_begun(*track)) else {
            let last = waiting.map(|at| self.encoders[at].track);
            let is_listing = self.found.is_some() && self.pipe.is_none();
            let ready = last.and_then(|last| node.ready_to(last, library));
            if let (Some(at), Some(last)) = (waiting, last)
                && !(is_listing && ready >= Some(AT_ONCE))
            {
                let first = node.begins_again(last, library);
                let file = first.and_then(|first| Some((first, member.files.get(&first)?)));
                self.encoders[at].go_on(match file {
                    Some((first, file)) => Next::Lap(first, file.clone()),
                    None => Next::End,
                });
            }
            return Ok(());
        };
        if ready >= READY && !self.is_urgent {
            return Ok(());
        }
        let Some(file) = member.files.get(&track) else {
            return Ok(()); // a pipe: it has an encoder already
        };
        let is_address = address_of(file).is_some();
        match waiting {
            Some(at) if is_address => {
                self.encoders[at].go_on(Next::End);
                Ok(())
            }
            None if is_address && ready >= TUNES_IN && !self.is_urgent => Ok(()),
            Some(at) => {
                self.encoders[at].next = Some(track);
                self.encoders[at].go_on(Next::File(track, file.clone()));
                Ok(())
            }
            None if self.encoders.len() < MAX_ENCODERS => {
                self.encode(track, &file.clone(), fallback)
            }
            None => Ok(()),
        }
    }

    /// Takes what an encoder has made, as much as is needed now.
    fn take_from(&mut self, at: usize, easy: u64, member: &mut Member) {
        let working = &self.encoders[at];
        if working.is_read {
            return;
        }
        let (node, track) = (&member.engine.node, working.track);
        let most = match node.ready_to(track, &member.library) {
            _ if self.is_urgent || working.next.is_some() => TAKE,
            Some(..WHOLE_SONG) if node.current_song().is_some_and(|(on, _)| on == track) => TAKE,
            Some(MOST_READY..) => 0,
            Some(ENOUGH..) => easy,
            Some(_) => TAKE,
            // It was passed, or taken out.
            None if node.programme().listed(track).is_some() => {
                return self.give_up(at, member);
            }
            None => easy,
        };
        for _ in 0..most {
            match self.encoders[at].encoder.encoded().try_recv() {
                Ok(Encoded::Read) => {
                    self.encoders[at].is_read = true;
                    return;
                }
                Ok(Encoded::End) => {
                    self.encoders[at].is_over = true;
                    return;
                }
                Ok(Encoded::Endless) if self.is_urgent && self.songs.is_new => {
                    let text = "cannot add a radio stream or a download of unknown length to the queue; play it with lanradio send".into();
                    self.encoders[at].is_over = true;
                    self.take(
                        at,
                        Encoded::Problem {
                            text,
                            skipped: true,
                        },
                        member,
                    );
                    return self.take(at, Encoded::TrackEnd, member);
                }
                Ok(encoded) => self.take(at, encoded, member),
                Err(TryRecvError::Empty) => return,
                Err(TryRecvError::Disconnected) => {
                    return self.end_without_encoder(at, member);
                }
            }
        }
    }

    /// Nobody wants to hear what an encoder makes.
    fn give_up(&mut self, at: usize, member: &mut Member) {
        let track = self.encoders[at].track;
        self.encoders[at].is_over = true;
        if member.files.contains_key(&track) {
            self.titles.retain(|title| title.track != track);
            member.library.drop_tracks([track], 0);
            member.engine.node.track_dropped(track);
        } else {
            self.take(at, Encoded::TrackEnd, member); // a pipe cannot be read again
        }
    }

    /// Who is asked to leave does not wait for a pipe that may never end: what has come through it by now is all of it. What
    /// comes after it in the list is encoded as ever.
    pub(crate) fn end_standard_input(&mut self, member: &mut Member) {
        self.hurry();
        let is_pipe = |working: &Working| {
            let track = working.next.unwrap_or(working.track);
            working.is_endless || !working.is_read && !member.files.contains_key(&track)
        };
        let Some(at) = self.encoders.iter().position(is_pipe) else {
            return;
        };
        while let Ok(encoded) = self.encoders[at].encoder.encoded().try_recv() {
            if let Encoded::Read | Encoded::End = encoded {
                break;
            }
            self.take(at, encoded, member);
        }
        self.take(at, Encoded::TrackEnd, member);
        // Its thread ends with the pipe, or with this process.
        if let Some(track) = self.encoders.remove(at).next {
            member.engine.node.track_begun(track);
            member.engine.node.track_finished(track, 0, None);
        }
        self.pipe = None;
    }

    /// An encoder's thread has panicked: what it made is played to its end, and then the other songs.
    fn end_without_encoder(&mut self, at: usize, member: &mut Member) {
        let working = &self.encoders[at];
        let track = working.next.unwrap_or(working.track);
        let file = member
            .files
            .get(&track)
            .map_or("stdin".into(), |file| name(file));
        let text = format!(
            "{file}: the encoder failed, so the song will end early; this is a bug in lanradio, please report it with the lines above"
        );
        let skipped = working.next.is_some();
        let problem = Encoded::Problem { text, skipped };
        self.take(at, problem, member);
        self.take(at, Encoded::TrackEnd, member);
        self.skipped += usize::from(!skipped);
        self.encoders[at].is_over = true;
    }

    fn take(&mut self, at: usize, encoded: Encoded, member: &mut Member) {
        let working = &mut self.encoders[at];
        let (node, library) = (&mut member.engine.node, &mut member.library);
        match encoded {
            Encoded::Track {
                id,
                title,
                artist,
                album,
                cover,
            } => {
                (working.track, working.next) = (id, None);
                library.begin(id);
                if self.pipe.take_if(|pipe| *pipe == id).is_some() {
                    node.list_track(None, id, &title, &artist);
                }
                node.track_begun(id);
                let cover = cover.and_then(|cover| library.keep_picture(&cover));
                let label = Hints {
                    album,
                    cover,
                    ..Hints::default()
                };
                node.label_track(id, &label);
            }
            Encoded::Packet(packet) => {
                if library.push_to(working.track, &packet).is_some() {
                    node.track_grew();
                }
            }
            Encoded::Apart([first, second], apart) => {
                library.keep_apart([first, second], &apart);
                node.tracks_parted(first, second);
            }
            Encoded::Lap([last, first], lap) => {
                library.keep_lap(last, &lap);
                node.laps_joined(last, first, lap.beginning.len() as u16);
            }
            Encoded::TrackEnd => {
                if let Some((frames, digest)) = library.finish_track(working.track) {
                    node.track_finished(working.track, frames, Some(digest.0));
                }
            }
            Encoded::Problem { text, skipped } => {
                if let Some(track) = working.next.take_if(|_| skipped) {
                    self.tracks -= 1;
                    self.skipped += 1;
                    self.pipe.take_if(|pipe| *pipe == track);
                    member.files.remove(&track);
                    node.track_begun(track);
                    node.track_finished(track, 0, None);
                }
                member.warn(text);
            }
            Encoded::Title(title) => {
                self.titles.dedup_by(|later, before| {
                    (later.track, &later.title) == (before.track, &before.title)
                });
                self.titles.truncate(MAX_TITLES);
                self.titles.push(title);
            }
            Encoded::Endless => working.is_endless = true,
            Encoded::Waiting | Encoded::Read | Encoded::End => {}
        }
    }
}

impl Working {
    /// Says what comes after the file that it has read.
    fn go_on(&mut self, next: Next) {
        self.is_read = false;
        self.encoder.go_on(next);
    }
}
