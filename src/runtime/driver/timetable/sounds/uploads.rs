//! Uploads of sounds. Each is encoded, listed in the timetable, and acknowledged once it would survive the loss of this node.

use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError};

use super::super::super::Driver;
use super::encoding::encode;
use crate::api::error::RequestError;
use crate::api::fields::ms_of;
use crate::api::request::{Call, Reply};
use crate::timetable::request::{AddSound, AddedSound};
use lanradio_timetable::sounds::{Recording, entry_for};
use lanradio_timetable::{Edit, Sound};
use lanradio_wire::time::Instant;

/// The most uploads in progress. Each holds up to 23 MB of samples.
const MAX_UPLOADS: usize = 4;
/// The longest wait for the other nodes, before the sound is listed and again after that.
const OTHERS_WITHIN: Duration = Duration::from_secs(2);

/// An upload whose client waits.
pub(in super::super) struct Upload {
    name: String,
    replaces: bool,
    reply: Reply<AddedSound>,
    stage: Stage,
}

enum Stage {
    Encoding(Receiver<Result<Recording, String>>),
    /// Waits, at most until the deadline, for sounds that this node is still fetching, because the new sound's name depends on them.
    Encoded(Recording, Instant),
    /// Waits, at most until the deadline, for another node to copy the sound.
    Listed(Sound, Instant),
}

impl Upload {
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        match self.stage {
            Stage::Encoding(_) => None,
            Stage::Encoded(_, until) | Stage::Listed(_, until) => Some(until),
        }
    }
}

impl Driver<'_> {
    /// Checks whether an upload would be accepted.
    pub(in super::super) fn may_add_sound(&self) -> Result<(), RequestError> {
        if self.timetable.sounds.uploads.len() < MAX_UPLOADS {
            Ok(())
        } else {
            Err(RequestError::TooManyRequests)
        }
    }

    /// Starts to encode an upload. Its client gets a response now on failure, and otherwise later.
    pub(in super::super) fn add_sound(&mut self, Call { request, reply }: Call<AddSound>) {
        let AddSound {
            file,
            name,
            replaces,
        } = request;
        let levels = self.config.remotes.levels;
        let waker = self.session.waiter.waker();
        let encoding = self.may_add_sound().and_then(|()| {
            encode(*file, name.clone(), levels, waker)
                .map_err(|error| RequestError::System(error.to_string()))
        });
        match encoding {
            Ok(encoding) => self.timetable.sounds.uploads.push(Upload {
                name,
                replaces,
                reply,
                stage: Stage::Encoding(encoding),
            }),
            Err(error) => reply.refuse(error),
        }
    }

    pub(super) fn run_uploads(&mut self) {
        for mut upload in std::mem::take(&mut self.timetable.sounds.uploads) {
            match self.advance_upload(&mut upload) {
                Ok(None) => self.timetable.sounds.uploads.push(upload),
                Ok(Some(sound)) => upload.reply.send(Ok(sound)),
                Err(error) => upload.reply.refuse(error),
            }
        }
    }

    /// Advances an upload through its stages. Returns the answer once it is due.
    fn advance_upload(&mut self, upload: &mut Upload) -> Result<Option<AddedSound>, RequestError> {
        let now = self.now();
        if let Stage::Encoding(encoding) = &upload.stage {
            let recording = match encoding.try_recv() {
                Ok(result) => result.map_err(RequestError::Invalid)?,
                Err(TryRecvError::Empty) => return Ok(None),
                Err(TryRecvError::Disconnected) => {
                    return Err(RequestError::Internal("the encoder has stopped"));
                }
            };
            upload.stage = Stage::Encoded(recording, now + OTHERS_WITHIN);
        }
        if let Stage::Encoded(recording, until) = &mut upload.stage {
            if now < *until && !self.knows_sound(&upload.name) {
                return Ok(None);
            }
            let sound = self.list_sound(recording, &upload.name, upload.replaces)?;
            upload.stage = Stage::Listed(sound, now + OTHERS_WITHIN);
        }
        Ok(match &upload.stage {
            Stage::Listed(sound, until) if now >= *until || self.are_sounds_safe() => {
                Some(AddedSound {
                    name: sound.name.clone(),
                    duration_ms: ms_of(sound.frames.into()),
                })
            }
            _ => None,
        })
    }

    /// Whether this node knows which recording, if any, the site has under this name.
    fn knows_sound(&self, name: &str) -> bool {
        let copies = &self.timetable.sounds.copies;
        let is_known = |old: &Sound| copies.by_id(old.id).is_some() || copies.is_lost(old.id);
        self.site.is_settled(self.now()) && self.timetable.table.sound(name).is_none_or(is_known)
    }

    fn list_sound(
        &mut self,
        recording: &Recording,
        name: &str,
        replaces: bool,
    ) -> Result<Sound, RequestError> {
        let table = &self.timetable.table;
        let copies = &self.timetable.sounds.copies;
        let sound = entry_for(recording, name, replaces, table, copies)
            .map_err(|refusal| RequestError::Invalid(refusal.to_string()))?;
        if table.sound(&sound.name) != Some(&sound) {
            self.edit_timetable(Edit::PutSound(sound.clone()))?;
            self.follow_sounds();
        }
        let now = self.now();
        self.timetable
            .sounds
            .copies
            .handle_recording(recording, now);
        self.run_copies();
        Ok(sound)
    }

    /// Whether this node has finished with its disk, and another node holds the same sounds, if there is another.
    fn are_sounds_safe(&self) -> bool {
        let copies = &self.timetable.sounds.copies;
        let others = || self.site.neighbours().filter(|node| !node.presence.is_host);
        let is_copied = others().any(|node| node.presence.sounds == copies.digest());
        (is_copied || others().next().is_none()) && !copies.is_disk_busy()
    }
}
