//! Placement of the songs of `lanradio add`, and the condition on which the command exits.

use std::collections::BTreeSet;
use std::time::Duration;

use super::{Participant, Role};
use crate::error::AppError;
use lanradio_core::station::playlist::ListedTrack;
use lanradio_sys::random;
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;
use lanradio_wire::time::Instant;

/// How soon another computer has copied a song that this one has, if it can.
const OTHERS_WITHIN: Duration = Duration::from_secs(10);

/// Where songs are put that are added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// After all others.
    End,
    /// After the one that plays.
    Next,
    /// Where the song of this number is, as `lanradio queue` counts.
    At(usize),
    /// Before this song.
    Before(TrackId),
}

/// What has become of songs that are added.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Added {
    /// One is in the queue.
    Song {
        /// By which the queue knows it.
        id: TrackId,
        /// Its title.
        title: String,
        /// Who plays; may be empty.
        artist: String,
        /// Its length in frames, or what its file says of that.
        frames: u64,
    },
    /// So many other computers hold all of them.
    Safe(usize),
}

/// By then this node has heard of the others.
const KNOWS_OTHERS: Duration = Duration::from_millis(1_500);

/// Who wants to know that.
pub(crate) type Listener = Box<dyn FnMut(Added) + Send>;

/// Songs on their way into the queue.
pub(crate) struct Adding {
    place: Place,
    /// What is told as soon as it is known.
    listener: Listener,
    told: BTreeSet<TrackId>,
    /// What they are called if their tags do not say it.
    pub(crate) name: Option<String>,
    /// For how long somebody is awaited who copies them.
    patience: Option<Duration>,
    /// So many of those who copy them run on the computer that adds them.
    here: usize,
    /// Since when somebody holds them all.
    held_since: Option<Instant>,
    /// The song that comes after them, once it has been looked up.
    before: Option<Option<TrackId>>,
    placed: BTreeSet<TrackId>,
}

impl Adding {
    pub(crate) fn new(place: Place, listener: Listener) -> Adding {
        Adding {
            place,
            listener,
            told: BTreeSet::new(),
            name: None,
            patience: None,
            here: 0,
            held_since: None,
            before: None,
            placed: BTreeSet::new(),
        }
    }

    /// The same of a song that was sent to a computer of the station, without a name that people know. If that one holds music, it is one of
    /// those that copy it, and another one is awaited for a while; if nobody does in time, it is given up.
    pub(crate) fn sent(self, name: String, holds: bool, patience: Duration) -> Adding {
        Adding {
            name: Some(name),
            patience: Some(patience),
            here: usize::from(holds),
            ..self
        }
    }
}

impl Participant {
    /// Puts songs to their places as soon as the queue has them. Answers whether they play on without this computer.
    ///
    /// # Errors
    /// If the system gives no random numbers, or nobody wants the songs.
    pub(super) fn has_added(&mut self) -> Result<bool, AppError> {
        let Role::Add(adding) = &mut self.role else {
            return Ok(false);
        };
        let (node, now) = (&mut self.member.engine.node, self.now);
        let waited = now.since(self.started);
        if adding.patience.is_some_and(|patience| waited > patience) {
            let why =
                "none of the station's computers copied the music in time; see lanradio status";
            return Err(AppError::Files(why.into()));
        }
        let me = node.config().node;
        let list = node.programme().list();
        let is_listed = |id: &TrackId| list.track(*id).is_some();
        let mut new: Vec<TrackId> = (node.own_songs().filter(is_listed))
            .filter(|id| !adding.placed.contains(id))
            .collect();
        if !new.is_empty() && adding.place != Place::End {
            let others = |track: &&ListedTrack| track.owner != me && track.is_shown();
            let before = *adding.before.get_or_insert_with(|| {
                let mut songs = list.tracks().iter().filter(others);
                let song = match adding.place {
                    Place::At(number) => songs.nth(number.saturating_sub(1)),
                    Place::Before(song) => songs.find(|listed| listed.id == song),
                    Place::Next | Place::End => {
                        let playing = node.current_song().map(|(song, _)| song);
                        songs.find(|song| Some(song.id) == playing);
                        songs.next()
                    }
                };
                song.map(|song| song.id)
            });
            for (at, song) in new.iter().enumerate() {
                let change = Change::Move {
                    song: *song,
                    before,
                };
                if !node.handle_command(random::node_id()?, change, now) {
                    new.truncate(at); // too many wait: the rest comes in a second
                    break;
                }
            }
        }
        adding.placed.extend(new);
        let list = node.programme().list();
        for song in list
            .tracks()
            .iter()
            .filter(|song| adding.placed.contains(&song.id))
        {
            if let Some(frames) = song.expected_frames()
                && adding.told.insert(song.id)
            {
                (adding.listener)(Added::Song {
                    id: song.id,
                    title: song.title.clone(),
                    artist: song.artist.clone(),
                    frames,
                });
            }
        }
        let is_through = self
            .sources
            .music
            .as_ref()
            .is_some_and(|source| !source.is_open() && source.tracks() > 0);
        if !is_through || node.is_asking() || !node.is_dispensable() {
            return Ok(false);
        }
        let held_for = now.since(*adding.held_since.get_or_insert(now));
        let standbys = node
            .roster()
            .peers()
            .filter(|(_, peer)| peer.standing.standby);
        let others = node.own_holders().saturating_sub(adding.here);
        let is_alone = standbys.count() <= adding.here && waited >= KNOWS_OTHERS;
        let is_alone = adding.here == 0 || is_alone;
        let has_added = is_alone || others > 0 || held_for >= OTHERS_WITHIN;
        if has_added {
            (adding.listener)(Added::Safe(others));
        }
        Ok(has_added)
    }
}
