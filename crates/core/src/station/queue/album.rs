//! Consecutive tracks of an album in the queue, which must meet without a step in level.

use super::{Entry, Label, Queue, SharedEntry};

/// A change of the gain up to this size is not heard as a step, in hundredths of a dB.
const MAX_STEP_CDB: u16 = 50;

impl Label {
    /// Whether `next` is a later track of the same album, with evidence that both were mastered together.
    pub fn precedes(&self, next: &Label) -> bool {
        match (self.album_place, next.album_place) {
            (Some(own), Some(other)) => self.may_precede(next) && own.is_mastered_with(other),
            // A stored queue may have only the titles.
            (None, None) => self.may_precede(next),
            _ => false,
        }
    }

    /// Whether it has a track number.
    pub fn is_numbered(&self) -> bool {
        self.album_place.is_some_and(|place| place.number.is_some())
    }

    /// Whether the album titles and track numbers allow `next` to be a later track of the same album.
    pub fn may_precede(&self, next: &Label) -> bool {
        let number = |label: &Label| label.album_place?.number;
        let numbers = number(self).zip(number(next));
        (!self.album.is_empty() || self.album_place.is_some())
            && self.album == next.album
            && numbers.is_none_or(|(own, other)| own < other)
    }
}

impl Queue {
    /// Whether an album plays on from `song` into `next`, if they are neighbours. Neither has to be in the queue yet.
    pub fn continues_album(&self, song: &Entry, next: &Entry) -> bool {
        song.label.precedes(&next.label) && !self.are_shuffled(song, next)
    }

    /// Whether chance has put these two songs together.
    pub fn are_shuffled(&self, song: &Entry, next: &Entry) -> bool {
        [song, next].iter().all(|entry| {
            let queued = self.get(entry.id);
            queued.map_or(entry.intent.is_shuffled, |entry| self.is_shuffled(entry))
        })
    }

    /// Like [`Queue::before`], but nothing comes before the first song of a loop.
    pub fn before_in_lap(&self, song: &Entry) -> Option<&SharedEntry> {
        let before = self.before(song.id)?;
        (self.main.key(before.id) < self.main.key(song.id)).then_some(before)
    }

    /// Whether a song's encoding begins at another gain than the one at which the preceding track of its album ends.
    pub fn begins_with_step(&self, song: &Entry) -> bool {
        let step_cdb = || {
            let own = song.gains().filter(|_| song.first_frame() == 0)?;
            let before = self.before_in_lap(song)?;
            let step_cdb = before.gains()?.last_cdb.abs_diff(own.first_cdb);
            self.continues_album(before, song).then_some(step_cdb)
        };
        step_cdb() > Some(MAX_STEP_CDB)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::station::queue::AlbumPlace;

    fn label(album: &str, place: AlbumPlace) -> Label {
        Label {
            album: album.into(),
            album_place: Some(place),
            ..Label::default()
        }
    }

    #[test]
    fn tracks_follow_each_other_only_with_evidence_that_they_were_mastered_together() {
        let by = |artist, track| AlbumPlace::new("", artist, None, track);
        let mixed = |artist, disc, track| AlbumPlace::new("DJ", artist, Some(disc), Some(track));
        let tagged = |artist, gain| {
            let mut place = by(artist, None);
            place.album_gain_cdb = Some(gain);
            place
        };
        for (song, next, follows) in [
            (by("Ann", Some(1)), by("ann feat. Bob", Some(2)), true),
            (mixed("Ann", 1, 9), mixed("Bob", 2, 1), true),
            (tagged("Ann", -600), tagged("Bob", -600), true),
            (AlbumPlace::ON_SHEET, AlbumPlace::ON_SHEET, true),
            (by("Ann", Some(2)), by("Ann", Some(1)), false),
            (by("Ann", Some(1)), by("Bob", Some(2)), false),
            (by("Ann", None), by("Ann", None), false),
            (by("", Some(1)), by("", Some(2)), false),
            (tagged("Ann", -600), tagged("Bob", 300), false),
            (tagged("Ann", -600), by("Bob", None), false),
            (AlbumPlace::ON_SHEET, by("Bob", None), false),
        ] {
            let song = label("Live", song);
            assert_eq!(song.precedes(&label("Live", next)), follows, "{song:?}");
            assert!(!song.precedes(&label("Studio", next)));
        }
        assert!(!Label::default().precedes(&Label::default()));
    }
}
