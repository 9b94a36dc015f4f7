//! Transfer of scanned songs into the queue, as far as the queue has room.

use std::path::Path;

use crossbeam_channel::TryRecvError;

use super::{MusicSource, READY};
use crate::error::AppError;
use crate::node::member::Member;
use crate::sources::song_list::Found;
use lanradio_core::station::hints::Hints;
use lanradio_core::station::playlist::MAX_TRACKS;
use lanradio_media::track_encoder::{encoded_bytes_estimate, frames_of};

/// Places of the queue that are left to others.
const SPARE_PLACES: usize = 96;

impl MusicSource {
    pub(super) fn list(&mut self, member: &mut Member) -> Result<(), AppError> {
        while self.pipe.is_none()
            && let Some(found) = &self.found
        {
            let node = &mut member.engine.node;
            if node.programme().list().tracks().len() + SPARE_PLACES >= MAX_TRACKS {
                self.list_laps(member);
                if self.is_urgent {
                    self.end_list(member); // nobody waits for a place
                }
                return Ok(());
            }
            match found.try_recv() {
                Ok(Found::Song {
                    id,
                    file,
                    origin,
                    title,
                    artist,
                    album,
                    samples,
                    is_fallback,
                }) => {
                    self.tracks += 1;
                    match is_fallback {
                        true => node.list_fallback(origin, id, &title, &artist),
                        false => node.list_track(origin, id, &title, &artist),
                    }
                    let samples = samples.unwrap_or(0);
                    let label = Hints {
                        album,
                        expected_frames: frames_of(samples),
                        ..Hints::default()
                    };
                    node.label_track(id, &label);
                    let bytes = encoded_bytes_estimate(samples, self.encoding.config);
                    member.files.insert(id, file);
                    if bytes > member.library.budget_bytes() / 2 {
                        self.list_laps(member);
                    }
                }
                Ok(Found::Pipe(id)) => {
                    self.tracks += 1;
                    self.pipe = Some(id);
                    self.encode(id, Path::new("-"), false)?;
                }
                Ok(Found::Nothing(text)) => {
                    self.skipped += 1;
                    member.warn(text);
                }
                Err(TryRecvError::Empty) => return Ok(()),
                Err(TryRecvError::Disconnected) if self.laps_anew && !self.is_urgent => {
                    if !node.has_listed(READY, &member.library) {
                        self.songs.is_new = true;
                        self.songs.fallback.clear();
                        self.found = Some(self.workers.scan(self.songs.clone())?);
                    }
                    return Ok(());
                }
                Err(TryRecvError::Disconnected) => self.end_list(member),
            }
        }
        Ok(())
    }

    fn end_list(&mut self, member: &mut Member) {
        self.found = None;
        member.engine.node.source_finished();
    }

    /// A loop of which not all can be listed or held is listed once, again and again.
    fn list_laps(&mut self, member: &mut Member) {
        let can_read_again = !self.reads_standard_input();
        if self.looped && !self.laps_anew && can_read_again {
            self.laps_anew = true;
            member.engine.node.play_once();
        }
    }
}
