//! Plan extensions that nodes of the first release ignore.
//!
//! They read a plan, and a submission, as postcard, skip what follows it, and name a plan by a digest over the part that they
//! know. So what is new follows that part. It may only be *hints*: how the tracks of the list are to be planned. Which payload a
//! frame has is for the entries to say, which everybody knows. Whoever has the plan from an old node has no hints, and plans
//! as that one would.
//!
//! Hints are written in columns: one for each field of [`Hints`], with one value for each track, in the list's order. A new field
//! is a new column at the end. A reader takes the columns that it knows; those that are missing, malformed or of another length
//! leave their fields at the default, which has to mean "as nodes of the first release do it". In a plan, [`Wishes`] follow the columns
//! about planning, and those with what people see of a track come last. A change of hints has to go through
//! `Programme::change_list`, as that of any other field: only a new version has a new digest, and is fetched.

use std::num::NonZeroU16;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::wishes::Wishes;
use lanradio_wire::control::MAX_TEXT_BYTES;
use lanradio_wire::cover::Cover;
use lanradio_wire::{TrackId, clip};

/// Frames in one track: longer than anybody lives.
pub(super) const MAX_FRAMES: u64 = 1 << 32;

/// What is known of a track beyond what nodes of the first release know: how to plan it, and what people see of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hints {
    /// How often it is played.
    pub turns: Turns,
    /// By what its sender knows it again.
    pub origin: Option<Origin>,
    /// The track whose end its first frame holds, if there are frames for its beginning alone, too (see `apart`).
    pub after: Option<TrackId>,
    /// Its end is in the first frame of another track, and there are frames for it alone, too.
    pub ends_elsewhere: bool,
    /// It is the last one of a loop: this is the first one, and with so many frames it goes on there without a gap.
    pub lap: Option<(TrackId, NonZeroU16)>,
    /// Nobody has anything of it: its sender encodes it before its turn, which may be the next one of many.
    pub is_unencoded: bool,
    /// What it is a part of; may be empty.
    pub album: String,
    /// Its picture.
    pub cover: Option<Cover>,
    /// How many frames it will have, as its file says; 0 if that does not say it.
    pub expected_frames: u64,
}

impl Hints {
    /// Takes what people see of it, as far as `said` has that; whether it is news.
    pub(super) fn label(&mut self, said: &Hints) -> bool {
        let before = (self.cover, self.expected_frames);
        let album = clip(&said.album, MAX_TEXT_BYTES);
        let has_album = album.is_empty() || album == self.album;
        if !has_album {
            self.album = album.to_owned();
        }
        self.cover = said.cover.or(self.cover);
        if said.expected_frames > 0 {
            self.expected_frames = said.expected_frames;
        }
        !has_album || before != (self.cover, self.expected_frames)
    }
}

/// From which file a track was made, and on which machine: in the low 40 bits a hash of the file's place, above it one of its state, which
/// changes with what is in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Origin(pub u64);

impl Origin {
    const PLACE_BITS: u32 = 40;

    /// Of the two hashes.
    pub fn new(place: u64, state: u64) -> Origin {
        Origin(state << Origin::PLACE_BITS | Origin(place).place())
    }

    /// Names the file, whatever was changed in it.
    pub(super) fn place(self) -> u64 {
        self.0 & ((1 << Origin::PLACE_BITS) - 1)
    }
}

/// How often a track is played, where the list is played for ever.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Turns {
    /// In every lap, as nodes of the first release do it. They do not say what their users asked for.
    #[default]
    Unsaid,
    /// In every lap: its sender asked for a loop.
    Always,
    /// Once, as soon as it can be: a loop has no end at which it could wait.
    Once,
    /// Not again.
    Over,
    /// Never, and nobody is to see it: somebody took it out. It is remembered so that its sender does not send it again.
    Removed,
    /// Again and again, whenever there is nothing else.
    Fallback,
}

impl Turns {
    /// Whether it has a turn still.
    pub fn comes(self) -> bool {
        !matches!(self, Turns::Over | Turns::Removed)
    }

    /// Whether it comes again when it was played: in a loop, or in the fallback.
    pub fn recurs(self) -> bool {
        self.is_repeated() || self == Turns::Fallback
    }

    /// Whether it comes in every lap.
    pub fn is_repeated(self) -> bool {
        matches!(self, Turns::Unsaid | Turns::Always)
    }
}

/// Appends how all tracks are to be planned to the part of a message that everybody knows.
pub(super) fn append(known: Vec<u8>, tracks: &[&Hints]) -> Vec<u8> {
    let turns = column(known, tracks, |hints| &hints.turns);
    let origin = column(turns, tracks, |hints| &hints.origin);
    let after = column(origin, tracks, |hints| &hints.after);
    let ends = column(after, tracks, |hints| &hints.ends_elsewhere);
    let lap = column(ends, tracks, |hints| &hints.lap);
    column(lap, tracks, |hints| &hints.is_unencoded)
}

/// Reads what followed the part that everybody knows; what is left of it.
pub(super) fn read<'a>(mut rest: &'a [u8], tracks: &mut [&mut Hints]) -> &'a [u8] {
    take(&mut rest, tracks, |hints, turns| hints.turns = turns);
    take(&mut rest, tracks, |hints, origin| hints.origin = origin);
    take(&mut rest, tracks, |hints, after| hints.after = after);
    take(&mut rest, tracks, |hints, ends| hints.ends_elsewhere = ends);
    take(&mut rest, tracks, |hints, lap| hints.lap = lap);
    take(&mut rest, tracks, |hints, is| hints.is_unencoded = is);
    rest
}

/// Appends what people have asked for to a plan with its hints.
pub(super) fn append_wishes(plan: Vec<u8>, wishes: &Wishes) -> Vec<u8> {
    postcard::to_extend(wishes, plan).unwrap_or_default()
}

/// Reads that; and what is left.
pub(super) fn read_wishes(rest: &[u8]) -> (Wishes, &[u8]) {
    let (wishes, rest) = postcard::take_from_bytes::<Wishes>(rest).unwrap_or_default();
    (wishes.bounded(), rest)
}

/// Appends what people see of the tracks.
pub(super) fn append_labels(known: Vec<u8>, tracks: &[&Hints]) -> Vec<u8> {
    let album = column(known, tracks, |hints| &hints.album);
    let cover = column(album, tracks, |hints| &hints.cover);
    column(cover, tracks, |hints| &hints.expected_frames)
}

/// Reads them.
pub(super) fn read_labels(mut rest: &[u8], tracks: &mut [&mut Hints]) {
    take(&mut rest, tracks, |hints, album: String| {
        hints.album = clip(&album, MAX_TEXT_BYTES).to_owned();
    });
    take(&mut rest, tracks, |hints, cover: Option<Cover>| {
        hints.cover = cover.filter(Cover::is_possible);
    });
    take(&mut rest, tracks, |hints, frames: u64| {
        hints.expected_frames = frames.min(MAX_FRAMES);
    });
}

fn column<T: Serialize>(
    bytes: Vec<u8>,
    tracks: &[&Hints],
    field: impl Fn(&Hints) -> &T,
) -> Vec<u8> {
    let values: Vec<&T> = tracks.iter().map(|hints| field(hints)).collect();
    postcard::to_extend(&values, bytes).unwrap_or_default()
}

fn take<T: DeserializeOwned>(
    rest: &mut &[u8],
    tracks: &mut [&mut Hints],
    set: impl Fn(&mut Hints, T),
) {
    let column = postcard::take_from_bytes::<Vec<T>>(rest);
    let (values, after) = column.unwrap_or_default();
    *rest = after;
    if values.len() == tracks.len() {
        for (hints, value) in tracks.iter_mut().zip(values) {
            set(hints, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_tracks(turns: &[Turns]) -> Vec<Hints> {
        let hints = |turns: &Turns| Hints {
            turns: *turns,
            origin: (*turns == Turns::Once).then_some(Origin(7)),
            ..Hints::default()
        };
        turns.iter().map(hints).collect()
    }

    fn written(known: &[u8], said: &[Hints]) -> Vec<u8> {
        append(known.to_vec(), &said.iter().collect::<Vec<_>>())
    }

    fn heard(bytes: &[u8], count: usize) -> Vec<Hints> {
        let mut tracks = of_tracks(&vec![Turns::Unsaid; count]);
        read(bytes, &mut tracks.iter_mut().collect::<Vec<_>>());
        tracks
    }

    #[test]
    fn hints_follow_what_everybody_knows_and_what_is_not_understood_is_left_out() {
        let known = vec![1, 2, 3];
        let mut said = of_tracks(&[Turns::Once, Turns::Always, Turns::Over]);
        said[0].ends_elsewhere = true;
        let bytes = written(&known, &said);
        assert!(bytes.starts_with(&known) && bytes.len() > known.len());
        // Of nodes that know the first column only.
        let turns = &bytes[..known.len() + 4];
        said[1].after = Some(TrackId([0; 16]));
        let bytes = written(&known, &said);
        assert!(bytes.starts_with(turns));
        let hints = &bytes[known.len()..];
        assert_eq!(heard(hints, 3), said);
        // From a later release.
        assert_eq!(heard(&[hints, &[9, 9, 9]].concat(), 3), said);
        let nothing = of_tracks(&[Turns::Unsaid; 3]);
        for malformed in [&[][..], &hints[..3], &[3, 0, 1, 99], &[0xff; 9]] {
            assert_eq!(heard(malformed, 3), nothing, "{malformed:?}");
        }
        assert_eq!(heard(hints, 2), nothing[..2], "of other tracks");
    }

    #[test]
    fn what_people_see_of_tracks_is_read_back_and_cut_to_what_can_be() {
        let mut said = of_tracks(&[Turns::Unsaid; 2]);
        said[0].album = "Time Out".into();
        said[1].cover = Cover::of(b"picture");
        said[1].expected_frames = 9_000;
        let written = |said: &[Hints]| append_labels(vec![], &said.iter().collect::<Vec<_>>());
        let heard = |bytes: &[u8]| {
            let mut tracks = of_tracks(&[Turns::Unsaid; 2]);
            read_labels(bytes, &mut tracks.iter_mut().collect::<Vec<_>>());
            tracks
        };
        let mut bytes = written(&said);
        assert_eq!(heard(&bytes), said);
        // Of nodes that do not say how long they will be. It ends with the number of packets.
        bytes.truncate(bytes.len() - 4);
        said[1].expected_frames = 0;
        assert_eq!(heard(&bytes), said);
        *bytes.last_mut().unwrap() = 0;
        assert_eq!(heard(&bytes)[1].cover, None);
        bytes.truncate(bytes.len() - 1);
        assert_eq!(heard(&[&bytes[..], &[0xff, 0x7f]].concat())[1].cover, None);
        said[0].album = "ä".repeat(100);
        assert_eq!(heard(&written(&said))[0].album, "ä".repeat(64));
    }

    #[test]
    fn a_lap_of_no_frames_is_not_believed() {
        let mut said = of_tracks(&[Turns::Unsaid]);
        said[0].lap = Some((TrackId([0; 16]), NonZeroU16::MIN));
        let mut bytes = written(&[], &said);
        let heard = |bytes: &[u8]| heard(bytes, 1)[0].lap;
        assert_eq!(heard(&bytes), said[0].lap);
        // What it ends with is the number of frames; another column follows it.
        let frames = bytes.len() - 3;
        bytes[frames] = 0;
        assert_eq!(heard(&bytes), None);
    }
}
