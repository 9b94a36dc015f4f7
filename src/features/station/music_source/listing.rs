//! Transfer of the command's files into the queue, as fast as the leader takes them.

use std::path::PathBuf;

use crossbeam_channel::{Receiver, TryRecvError};

use super::MusicSource;
use super::batches::deviation;
use super::folders::Folders;
use super::pending::{Accepted, Step};
use crate::base::error::AppError;
use crate::features::library::request::Enqueued;
use crate::features::station::member::Member;
use crate::sources::encoder::is_stdin;
use crate::sources::song_list::{Found, Missing, Song, Songs};
use crate::sources::workers::Workers;
use lanradio_core::station::queue::{EntryId, Intent, Label, MAX_ENTRIES, Place, SourceId, Turn};
use lanradio_core::station::supplier::NewSong;
use lanradio_wire::time::Instant;

/// The state of the command's list.
pub(super) struct Listing {
    /// `None` once the scan has ended.
    found: Option<Receiver<Found>>,
    /// The entry for standard input, while its title is unknown. The songs after it wait, so that the order is kept.
    pub(super) pipe: Option<EntryId>,
    /// Where the next song goes; `None` while that is unknown.
    place: Option<Place>,
    turn: Turn,
    /// The command has several songs, in a random order.
    is_shuffled: bool,
    reads_stdin: bool,
    /// The scan has found nothing since it reported that a share hangs.
    is_waiting: bool,
    /// True if the command is `add`.
    pub(super) is_new: bool,
    /// The next song that is added interrupts the current one.
    plays_now: bool,
    /// The song that is to interrupt, until the command for that is on its way.
    interrupting: Option<EntryId>,
    /// The folders that the loop follows, and those that the fallback follows.
    folders: Option<[Folders; 2]>,
}

impl Listing {
    pub(super) fn start(songs: Songs, workers: &dyn Workers) -> Result<Listing, AppError> {
        let looped = if songs.is_looped {
            &songs.folders[..]
        } else {
            &[]
        };
        Ok(Listing {
            folders: Some([
                Folders::new(looped, false, songs.is_shuffled),
                Folders::new(&songs.fallback_folders, true, songs.is_shuffled),
            ]),
            pipe: None,
            place: None,
            turn: if songs.is_looped {
                Turn::Looped
            } else {
                Turn::Once
            },
            is_shuffled: songs.is_shuffled
                && songs.files.len() + songs.fallback.len() + songs.awaited.len() != 1,
            reads_stdin: songs.files.iter().any(|item| is_stdin(&item.path)),
            is_waiting: false,
            is_new: songs.is_new,
            plays_now: songs.plays_now,
            interrupting: None,
            found: Some(workers.scan(songs)?),
        })
    }

    pub(super) fn is_scanning(&self) -> bool {
        self.found.is_some()
    }

    /// Whether the next songs may take arbitrarily long, because their share hangs.
    pub(super) fn is_waiting(&self) -> bool {
        self.is_scanning() && self.is_waiting
    }

    /// Stops adding songs.
    pub(super) fn end(&mut self) {
        self.found = None;
        self.folders = None;
    }

    /// Adds a song after the previous one.
    pub(super) fn add(
        &mut self,
        id: EntryId,
        source: Option<SourceId>,
        label: Label,
        is_fallback: bool,
        member: &mut Member,
    ) {
        let place = self.place.unwrap_or_default();
        if let Place::Next | Place::After(_) = place {
            self.place = Some(Place::After(id));
        }
        if std::mem::take(&mut self.plays_now) {
            self.interrupting = Some(id);
        }
        let turn = if is_fallback {
            Turn::Fallback
        } else {
            self.turn
        };
        member.engine.add_song(&NewSong {
            id,
            source,
            is_listed: true,
            turn,
            place,
            label,
            intent: Intent {
                is_shuffled: self.is_shuffled,
                ..Intent::default()
            },
        });
    }
}

impl MusicSource {
    /// Whether music comes through standard input.
    pub(crate) fn reads_standard_input(&self) -> bool {
        self.listing
            .as_ref()
            .is_some_and(|listing| listing.reads_stdin)
    }

    /// Whether the command is `add --now`, and has yet to add its first song.
    pub(crate) fn is_to_interrupt(&self) -> bool {
        self.listing
            .as_ref()
            .is_some_and(|listing| listing.plays_now)
    }

    /// Sets where the command's files go, unless that is known already.
    pub(crate) fn set_place(&mut self, place: impl FnOnce() -> Option<Place>) {
        if let Some(listing) = &mut self.listing {
            listing.place = listing.place.or_else(place);
        }
    }

    /// Plays the first song of `add --now` as soon as it is ready, like a pick.
    pub(super) fn play_first_file(&mut self, member: &mut Member, now: Instant) {
        let listing = self.listing.as_mut();
        if let Some(song) = listing.and_then(|listing| listing.interrupting.take()) {
            let songs = Enqueued {
                ids: vec![song],
                ..Enqueued::default()
            };
            let accepted = Accepted::new(songs, Step::Play(member.command_number()));
            self.pending.push(accepted, None, now);
        }
    }

    pub(super) fn follow_folders(&mut self, member: &mut Member) {
        let listing = self
            .listing
            .as_mut()
            .filter(|listing| !listing.is_scanning() && !self.is_leaving);
        for folders in listing
            .into_iter()
            .flat_map(|listing| listing.folders.iter_mut().flatten())
        {
            folders.advance(member, &mut self.batches);
        }
    }

    pub(super) fn queue_files(&mut self, member: &mut Member) -> Result<(), AppError> {
        while let Some(listing) = &mut self.listing
            && let (Some(found), None, Some(_)) = (&listing.found, listing.pipe, listing.place)
        {
            let node = member.engine.node();
            let next = if node.has_room_for_songs() {
                found.try_recv()
            } else if self.is_stopped && node.plan().queue().len() >= MAX_ENTRIES {
                // A node that is leaving does not wait for room in a full queue.
                Err(TryRecvError::Disconnected)
            } else {
                break;
            };
            if let Ok(found) = &next {
                listing.is_waiting = matches!(found, Found::Waiting);
            }
            match next {
                Ok(Found::Song(Song {
                    id,
                    item,
                    source,
                    label,
                    is_fallback,
                    missing,
                })) => {
                    self.playable += 1;
                    // Otherwise the folder of a missing file would add it a second time when it returns.
                    let listed = source.or_else(|| missing.as_ref()?.location);
                    if let (Some(folders), Some(source)) = (&mut listing.folders, listed) {
                        folders[usize::from(is_fallback)].handle_listed(source);
                    }
                    let source = source.map(|source| source.changed_by(deviation(self.encoding)));
                    listing.add(id, source, label, is_fallback, member);
                    member.files.insert(id, item);
                    if let Some(Missing { why, .. }) = missing {
                        self.untagged.insert(id);
                        self.missing.insert(id, &why, member);
                    }
                }
                Ok(Found::Pipe(id)) => {
                    self.playable += 1;
                    listing.pipe = Some(id);
                    self.start_encoder(id, PathBuf::from("-").into(), false)?;
                }
                Ok(Found::Nothing(why)) => {
                    self.skipped += 1;
                    member.warn(why);
                }
                Ok(Found::Waiting) if self.is_stopped => listing.found = None,
                Ok(Found::Waiting) | Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => listing.found = None,
            }
        }
        Ok(())
    }
}
