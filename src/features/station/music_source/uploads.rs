//! Songs that arrive by HTTP, from the scan of their files until they leave the queue. The library keeps the files after that.
//!
//! An uploader wants to know that the song will play even if this computer fails. A song of ordinary length is therefore encoded at once,
//! for other nodes to copy. A longer one is encoded like any other file, shortly before it plays.

use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError};

use super::MusicSource;
use super::scheduling::MINUTE;
use super::wishes::wish_id;
use crate::api::fields::ms_of;
use crate::features::library::service::Input;
use crate::features::station::member::Member;
use crate::sources::item::Item;
use crate::sources::song_list::{Found, Song, Songs};
use crate::sources::upload::spool::{MAX_SPOOL_BYTES, MAX_SPOOLS, Spool};
use crate::sources::upload::uploads::{Accepted, Damage, Kind, Progress, Reply, Upload};
use lanradio_catalog::SongId;
use lanradio_core::station::queue::{EntryId, Intent, Place, SharedEntry, SourceId, Turn};
use lanradio_core::station::supplier::NewSong;
use lanradio_core::station::{Frames, Node};
use lanradio_wire::time::Instant;

/// The longest song that is encoded at once.
const EAGER_FRAMES: u64 = 30 * MINUTE;
/// How long a song may take to appear in the queue.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the uploader waits for another node to copy an encoded song.
const COPY_TIMEOUT: Duration = Duration::from_secs(30);
/// How long to wait for a standby to appear after the song is queued. The upload may have founded the station, whose standbys are then not
/// known yet.
const STANDBY_DISCOVERY: Duration = Duration::from_millis(1_500);

const NO_SPACE: &str = "too many uploaded songs are waiting on this computer; remove some from the queue, or upload to another computer";
const NOT_QUEUED: &str = "the station did not accept the song; try again";
const REMOVED: &str = "the song has been removed from the queue";

/// The uploads that this node holds.
#[derive(Default)]
pub(super) struct Uploads {
    /// The uploads whose files are being scanned. The HTTP server limits their number.
    scanning: Vec<(Upload, Place, Receiver<Found>)>,
    /// Oldest first.
    songs: Vec<Uploaded>,
}

struct Uploaded {
    id: EntryId,
    name: String,
    file: Arc<Spool>,
    /// The uploader and what it is waiting for. `None` once the last line of the response has been sent.
    waiting: Option<(Reply, Stage)>,
    /// Whether encoding has begun.
    has_begun: bool,
    /// What its encoder has found wrong with the file.
    damage: Option<String>,
}

/// What an uploader is waiting for.
#[derive(Clone, Copy)]
enum Stage {
    Queueing { since: Instant },
    Encoding { queued_at: Instant },
    Copying { queued_at: Instant, since: Instant },
}

impl MusicSource {
    /// Accepts an uploaded song. Progress and errors go to the uploader through the upload's `reply`.
    pub(crate) fn handle_upload(&mut self, upload: Upload, place: Place, member: &mut Member) {
        if !self.uploads.make_room(upload.file.size_bytes(), member) {
            return upload.reply.fail(NO_SPACE);
        }
        let songs = Songs {
            files: vec![Item::of_upload(upload.file.path())],
            is_new: true,
            name: Some(upload.name.clone()),
            ..Songs::default()
        };
        match self.workers.scan(songs) {
            Ok(found) => self.uploads.scanning.push((upload, place, found)),
            Err(error) => upload.reply.fail(error.to_string()),
        }
    }
}

impl Uploads {
    pub(super) fn is_empty(&self) -> bool {
        self.scanning.is_empty() && self.songs.is_empty()
    }

    pub(super) fn is_scanning(&self) -> bool {
        !self.scanning.is_empty()
    }

    /// The name that the uploader gave a song, if it is an upload.
    pub(super) fn name_of(&self, song: EntryId) -> Option<&str> {
        self.songs
            .iter()
            .find(|upload| upload.id == song)
            .map(|upload| &*upload.name)
    }

    /// Whether an uploader is waiting for this song.
    pub(super) fn is_awaited(&self, song: EntryId) -> bool {
        self.songs
            .iter()
            .any(|upload| upload.id == song && upload.waiting.is_some())
    }

    /// The oldest song that is to be encoded at once.
    pub(super) fn next_to_encode(&self) -> Option<EntryId> {
        let is_due = |upload: &&Uploaded| {
            !upload.has_begun && matches!(upload.waiting, Some((_, Stage::Encoding { .. })))
        };
        self.songs.iter().find(is_due).map(|upload| upload.id)
    }

    pub(super) fn handle_begun(&mut self, song: EntryId) {
        for upload in self.songs.iter_mut().filter(|upload| upload.id == song) {
            upload.has_begun = true;
        }
    }

    /// Records for its uploader that only a part of a song can be played.
    pub(super) fn handle_damage(&mut self, song: EntryId, why: &str) {
        for upload in self.songs.iter_mut().filter(|upload| upload.id == song) {
            upload.damage = Some(why.into());
        }
    }

    /// Drops a song that cannot be played, and notifies its uploader. Returns whether it was an upload.
    pub(super) fn handle_failure(&mut self, song: EntryId, why: &str) -> bool {
        let upload = self.songs.extract_if(.., |upload| upload.id == song).next();
        if let Some(Uploaded {
            waiting: Some((reply, _)),
            ..
        }) = &upload
        {
            reply.fail(why);
        }
        upload.is_some()
    }

    /// Queues the scanned songs, answers their uploaders, and releases the files of those that have left the queue.
    pub(super) fn advance(&mut self, member: &mut Member, now: Instant) {
        for (upload, place, found) in std::mem::take(&mut self.scanning) {
            match found.try_recv() {
                Ok(Found::Song(song)) => self.queue(upload, song, place, member, now),
                Ok(Found::Nothing(why)) => upload.reply.fail(why),
                Err(TryRecvError::Empty) => self.scanning.push((upload, place, found)),
                Ok(Found::Pipe(_) | Found::Waiting) | Err(TryRecvError::Disconnected) => {
                    upload.reply.fail("cannot read the file; send it again")
                }
            }
        }
        self.songs.retain_mut(|upload| {
            let stays = member.engine.node().supplies(upload.id);
            if stays {
                upload.answer(member, now);
            } else {
                // The path must be dropped with the file, because the system reuses the descriptor that it names.
                member.files.remove(&upload.id);
                if let Some((reply, _)) = &upload.waiting {
                    reply.fail(REMOVED);
                }
            }
            stays
        });
    }

    /// Adds a scanned song to the queue, and passes its file to the library.
    fn queue(
        &mut self,
        upload: Upload,
        song: Song,
        place: Place,
        member: &mut Member,
        now: Instant,
    ) {
        let Upload {
            file,
            name,
            reply,
            kind,
            permit,
            ..
        } = upload;
        let file = Arc::new(file);
        let random = u128::from_be_bytes(song.id.0) as u64;
        let early = place_in_interlude(member.engine.node()).filter(|_| place == Place::End);
        let guest = match kind {
            Kind::FromGuest(tag) => Some(tag),
            Kind::Temporary | Kind::Lasting(_) => None,
        };
        let id = guest.map_or(song.id, |tag| wish_id(song.id, tag));
        let intent = Intent {
            // As a wish of the staff, it stays in the queue when they go back to the usual music.
            wisher: guest.or(early.and(Some(0))),
            is_guest_upload: guest.is_some(),
            ..Intent::default()
        };
        let source = match kind {
            Kind::Lasting(hand_over) => {
                // This fails only if the server has ended.
                let _ = hand_over.send(Accepted {
                    file: Arc::clone(&file),
                    name: name.clone(),
                    permit,
                });
                // The location names the song in the library. The rest is random, so that no cached copy competes with the encoder.
                SourceId::new(file.digest(), random)
            }
            // A temporary file has no stable path, so its source id is random.
            Kind::Temporary | Kind::FromGuest(_) => {
                let offer = Input::Upload(SongId(random), name.clone(), Arc::clone(&file));
                member.site_library.send(offer);
                SourceId(random)
            }
        };
        member.files.insert(id, song.item);
        member.engine.add_song(&NewSong {
            id,
            source: Some(source),
            is_listed: false,
            turn: Turn::Once,
            place: early.unwrap_or(place),
            label: song.label,
            intent,
        });
        self.songs.push(Uploaded {
            id,
            name,
            file,
            waiting: Some((reply, Stage::Queueing { since: now })),
            has_begun: false,
            damage: None,
        });
    }

    /// Releases the files of completely encoded songs, oldest first, until a file of `bytes` fits. Returns false if it cannot fit.
    fn make_room(&mut self, bytes: u64, member: &mut Member) -> bool {
        loop {
            let scanning = self.scanning.iter().map(|(upload, ..)| &upload.file);
            let files = self
                .songs
                .iter()
                .map(|upload| &*upload.file)
                .chain(scanning);
            let (count, total) = files.fold((0, bytes), |(count, total), file| {
                (count + 1, total + file.size_bytes())
            });
            if count < MAX_SPOOLS && total <= MAX_SPOOL_BYTES {
                return true;
            }
            let queue = member.engine.node().plan().queue();
            let is_spare = |upload: &Uploaded| {
                upload.waiting.is_none()
                    && (queue.get(upload.id))
                        .is_some_and(|entry| entry.is_whole() && entry.first_frame() == 0)
            };
            let Some(at) = self.songs.iter().position(is_spare) else {
                return false;
            };
            member.files.remove(&self.songs.remove(at).id);
        }
    }
}

/// The place of an upload while chosen music interrupts the opening hours: after the wishes and the earlier uploads. That is as soon as it
/// would play in the usual music, while the end of the queue may be hours away.
fn place_in_interlude(node: &Node) -> Option<Place> {
    let plan = node.plan();
    let queue = plan.queue();
    queue.state().interlude.filter(|_| !queue.is_looped())?;
    let is_earlier = |song: &&SharedEntry| {
        song.intent.is_wished_for() && plan.is_to_come(song.id, node.play_position())
    };
    let last = queue.entries().rfind(is_earlier);
    Some(last.map_or(Place::Next, |last| Place::After(last.id)))
}

impl Uploaded {
    /// Sends the uploader the next progress line, if one is due: first `Queued`, and then `Safe` once there is nothing more to wait for.
    fn answer(&mut self, member: &mut Member, now: Instant) {
        let Some((reply, stage)) = &mut self.waiting else {
            return;
        };
        let engine = &mut member.engine;
        let library = &member.frames;
        let Some(entry) = engine.node().plan().queue().get(self.id) else {
            if matches!(*stage, Stage::Queueing { since } if now.since(since) > QUEUE_TIMEOUT) {
                reply.fail(NOT_QUEUED);
                engine.withdraw_song(self.id);
                self.waiting = None;
            }
            return;
        };
        if let Stage::Queueing { .. } = stage {
            reply.send(Progress::Queued {
                id: entry.id.into(),
                title: entry.label.title.to_string(),
                artist: entry.label.artist.to_string(),
                duration_ms: entry.expected_frames().map(ms_of),
            });
            *stage = Stage::Encoding { queued_at: now };
        }
        let holders = engine.node().holders_of(self.id);
        let position = engine.node().play_position();
        let is_to_come = engine.node().plan().is_to_come(self.id, position);
        let is_done_waiting = match *stage {
            _ if !is_to_come => true,
            Stage::Encoding { queued_at } if entry.finished().is_some() => {
                *stage = Stage::Copying {
                    queued_at,
                    since: now,
                };
                false
            }
            // Stop waiting if the song is too long or the library is nearly full. The length in a file's header may be wrong or absent, so
            // the frames encoded so far count too.
            Stage::Queueing { .. } | Stage::Encoding { .. } => {
                let frames = entry.label.expected_frames.max(library.end(entry.encoding));
                frames > EAGER_FRAMES || library.bytes_held() > library.budget_bytes() / 4 * 3
            }
            Stage::Copying { queued_at, since } => {
                let has_standby = engine
                    .node()
                    .roster()
                    .peers()
                    .any(|(_, peer)| peer.readiness.standby);
                let is_alone = !has_standby && now.since(queued_at) >= STANDBY_DISCOVERY;
                holders > 0 || now.since(since) >= COPY_TIMEOUT || is_alone
            }
        };
        if is_done_waiting {
            let damage = self.damage.take().map(|text| Damage {
                text,
                duration_ms: entry.frames().map(ms_of),
            });
            reply.send(Progress::Safe {
                safe_on: holders,
                damage,
            });
            self.waiting = None;
        }
    }
}
