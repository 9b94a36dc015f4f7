//! Uploads of sounds. Each is encoded, listed in the timetable, and acknowledged once it would survive the loss of this node.

use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError};

use super::Sounds;
use crate::api::error::RequestError;
use crate::api::fields::ms_of;
use crate::api::request::{Call, Reply};
use crate::features::timetable::request::{AddSound, AddedSound};
use lanradio_core::site::{Change, Guard, Refusal, Site};
use lanradio_timetable::sounds::Recording;
use lanradio_timetable::{Sound, Timetable};
use lanradio_wire::time::Instant;

/// The most uploads in progress. Each holds up to 23 MB of samples.
const MAX_UPLOADS: usize = 4;
/// The longest wait for the other nodes, before the sound is listed and again after that.
const OTHERS_WITHIN: Duration = Duration::from_secs(2);

/// The uploads whose clients wait, by stage.
#[derive(Default)]
pub(in super::super) struct Uploads {
    encoding: Vec<Encoding>,
    encoded: Vec<Encoded>,
    listed: Vec<Listed>,
    /// The site has yet to store an edit, and wakes the node until it has.
    awaits_disk: bool,
}

struct Encoding {
    name: String,
    replaces: bool,
    guard: Guard,
    result: Receiver<Result<Recording, String>>,
    reply: Reply<AddedSound>,
}

/// An upload that waits for sounds that this node is still fetching, because its name depends on them.
pub(in super::super) struct Encoded {
    pub(super) name: String,
    pub(super) replaces: bool,
    pub(in super::super) guard: Guard,
    pub(in super::super) recording: Recording,
    reply: Reply<AddedSound>,
    deadline: Instant,
}

/// An upload that waits for another node to copy it.
struct Listed {
    /// It takes the names of the sounds that could not be stored.
    reply: Reply<Vec<String>>,
    /// The uploaded sound; `None` for those of a backup.
    sound: Option<Sound>,
    deadline: Instant,
}

impl Uploads {
    /// Checks whether an upload would be accepted.
    pub(in super::super) fn check_room(&self) -> Result<(), RequestError> {
        if self.encoding.len() + self.encoded.len() + self.listed.len() < MAX_UPLOADS {
            Ok(())
        } else {
            Err(RequestError::TooManyRequests)
        }
    }

    /// Starts to encode an upload. Its client gets a response now on failure, and otherwise later.
    pub(in super::super) fn handle_call(
        &mut self,
        Call { request, reply }: Call<AddSound>,
        sounds: &Sounds,
    ) {
        let AddSound {
            file,
            name,
            replaces,
            guard,
        } = request;
        let started = self.check_room().and_then(|()| {
            let started = sounds.encoder.encode(*file, name.clone());
            started.map_err(|error| RequestError::System(error.to_string()))
        });
        match started {
            Ok(result) => self.encoding.push(Encoding {
                name,
                replaces,
                guard,
                result,
                reply,
            }),
            Err(error) => reply.refuse(error),
        }
    }

    /// The next upload that is ready to be listed. Pass it to [`Uploads::handle_listed`] afterwards.
    pub(in super::super) fn poll_encoded(
        &mut self,
        table: &Timetable,
        sounds: &Sounds,
        site: &Site,
        now: Instant,
    ) -> Option<Encoded> {
        self.take_recordings(now);
        let is_known =
            |old: &Sound| sounds.copies.by_id(old.id).is_some() || sounds.copies.is_lost(old.id);
        let is_ready = |upload: &mut Encoded| {
            now >= upload.deadline
                || site.is_settled(now) && table.sound(&upload.name).is_none_or(is_known)
        };
        self.encoded.extract_if(.., is_ready).next()
    }

    /// Takes the entry that the timetable now has for an upload, or the reason why it has none.
    pub(in super::super) fn handle_listed(
        &mut self,
        upload: Encoded,
        entry: Result<Sound, RequestError>,
        site: &Site,
        now: Instant,
    ) {
        match entry {
            Ok(sound) => {
                let command = upload.guard.command;
                let added = AddedSound {
                    change: command.and_then(|number| Change::of_command(site.document(), number)),
                    name: sound.name.clone(),
                    duration_ms: ms_of(sound.frames.into()),
                };
                self.answer_when_safe(upload.reply.map(|_| added), Some(sound), now);
            }
            Err(error) => upload.reply.refuse(error),
        }
    }

    /// Answers once this node's sounds would survive its loss.
    pub(in super::super) fn answer_when_safe(
        &mut self,
        reply: Reply<Vec<String>>,
        sound: Option<Sound>,
        now: Instant,
    ) {
        let deadline = now + OTHERS_WITHIN;
        self.listed.push(Listed {
            reply,
            sound,
            deadline,
        });
    }

    /// Answers the listed uploads once they are safe, or have waited long enough. They wait for a disk as long as the site does.
    pub(in super::super) fn answer_safe(&mut self, sounds: &Sounds, site: &Site, now: Instant) {
        self.awaits_disk = site.awaits_disk();
        if self.awaits_disk {
            return;
        }
        let is_due = |upload: &mut Listed| now >= upload.deadline || are_safe(sounds, site);
        for upload in self.listed.extract_if(.., is_due) {
            let is_replaced = |sound: Sound| !sounds.table.sounds.contains(&sound);
            let result = if site.has_unstored_change() {
                Err(RequestError::NotStored)
            } else if upload.sound.is_some_and(is_replaced) {
                Err(Refusal::Stale("changed that sound".into()).into())
            } else {
                Ok(sounds.unstored())
            };
            upload.reply.send(result);
        }
    }

    pub(in super::super) fn poll_timeout(&self) -> Option<Instant> {
        let encoded = self.encoded.iter().map(|upload| upload.deadline);
        let listed = self.listed.iter().filter(|_| !self.awaits_disk);
        encoded.chain(listed.map(|upload| upload.deadline)).min()
    }

    fn take_recordings(&mut self, now: Instant) {
        for upload in std::mem::take(&mut self.encoding) {
            match upload.result.try_recv() {
                Ok(Ok(recording)) => self.encoded.push(Encoded {
                    name: upload.name,
                    replaces: upload.replaces,
                    guard: upload.guard,
                    recording,
                    reply: upload.reply,
                    deadline: now + OTHERS_WITHIN,
                }),
                Ok(Err(why)) => upload.reply.refuse(RequestError::Invalid(why)),
                Err(TryRecvError::Empty) => self.encoding.push(upload),
                Err(TryRecvError::Disconnected) => upload
                    .reply
                    .refuse(RequestError::Internal("the encoder has stopped")),
            }
        }
    }
}

/// Whether this node has finished with its disk, and another node holds the same sounds, if there is another.
fn are_safe(sounds: &Sounds, site: &Site) -> bool {
    let others = || site.neighbours().filter(|node| !node.presence.is_host);
    let is_copied = others().any(|node| node.presence.sounds == sounds.digest());
    (is_copied || others().next().is_none()) && !sounds.copies.is_disk_busy()
}
