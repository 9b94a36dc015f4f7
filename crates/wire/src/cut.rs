//! Cuts: changes to frames that have been sent, or that an heir may send from an older plan.
//!
//! Rooms buffer half a second, so a command is heard sooner if it replaces frames that they already hold. One index can then be on the
//! network with two different sounds. Plan digests have no order, so the cuts are numbered, and each packet names the last one that its
//! sender knew.

use std::ops::Range;

use minicbor::{Decode, Encode};

use super::ids::FrameIndex;

/// The most frames that a cut makes overdue. Plain RTP players miss these 320 ms after a skip, because they request no repairs.
pub const MAX_BACKLOG: u64 = 16;

/// A station's latest cut. Before the first, all its fields are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Cut {
    /// Rises by one with each cut.
    #[n(0)]
    pub number: u32,
    /// The first frame that has changed.
    #[n(1)]
    pub at: FrameIndex,
    /// The first frame from there on that is sent on time.
    #[n(2)]
    pub until: FrameIndex,
}

/// The low byte of a cut's number, which is what a media packet has room for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShortCut(pub u8);

impl Cut {
    /// The cut that follows this one, at frame `at`. The frames before `due` are overdue.
    pub fn next(self, at: FrameIndex, due: FrameIndex) -> Cut {
        Cut {
            number: self.number.wrapping_add(1),
            at,
            until: due.max(at),
        }
    }

    /// Its number in a media packet.
    pub const fn short(self) -> ShortCut {
        ShortCut(self.number as u8)
    }

    /// The frames that were overdue when the cut was made.
    pub const fn backlog(self) -> Range<FrameIndex> {
        self.at..self.until
    }

    /// The first stale frame of a plan whose last cut was `other`; `None` if that plan has this cut.
    pub fn first_stale(self, other: ShortCut) -> Option<FrameIndex> {
        match self.cuts_since(other) {
            ..=0 => None,
            1 => Some(self.at),
            // The place of the earlier cuts is not known.
            _ => Some(FrameIndex(0)),
        }
    }

    /// Whether this cut has replaced frame `index` of a plan whose last cut was `other`.
    pub fn replaces(self, other: ShortCut, index: FrameIndex) -> bool {
        self.first_stale(other).is_some_and(|first| index >= first)
    }

    /// Whether a frame may have been overdue when it was sent, so that its arrival says nothing about the network or the leader's clock.
    pub fn may_be_overdue(self, other: ShortCut, index: FrameIndex) -> bool {
        self.backlog().contains(&index) || self.is_followed_by(other)
    }

    /// Whether `other` is the next cut. Its packets can overtake the news of it.
    pub fn is_followed_by(self, other: ShortCut) -> bool {
        self.cuts_since(other) == -1
    }

    /// Whether a heartbeat with this cut and this `next` frame is newer than the `known` cut, which a Hush may have brought ahead of it.
    pub fn is_newer(self, next: FrameIndex, known: Cut) -> bool {
        self.number > known.number || next > known.until
    }

    /// Whether its frames are in order, few enough, and below `limit`.
    pub fn is_valid(self, limit: u64) -> bool {
        self.until.0 < limit && (self.until.minus(MAX_BACKLOG)..=self.until).contains(&self.at)
    }

    /// How many cuts `other` lacks, in serial number arithmetic (RFC 1982).
    fn cuts_since(self, other: ShortCut) -> i8 {
        self.short().0.wrapping_sub(other.0).cast_signed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut(number: u32) -> Cut {
        Cut {
            number,
            at: FrameIndex(100),
            until: FrameIndex(116),
        }
    }

    #[test]
    fn only_older_packets_are_replaced_also_where_the_short_number_wraps() {
        for number in [2, 255, 256, 257] {
            let replaces =
                |other: u32, index| cut(number).replaces(cut(other).short(), FrameIndex(index));
            assert!(replaces(number - 1, 100) && replaces(number - 1, 200));
            assert!(!replaces(number - 1, 99));
            assert!(replaces(number - 2, 99));
            assert!(!replaces(number, 100) && !replaces(number + 1, 100));
        }
    }

    #[test]
    fn heartbeat_from_before_a_cut_does_not_take_it_back() {
        assert!(!cut(4).is_newer(FrameIndex(116), cut(5)));
        assert!(cut(6).is_newer(FrameIndex(116), cut(5)));
        // A later one does, so a forged number does not last.
        assert!(cut(4).is_newer(FrameIndex(117), cut(u32::MAX)));
    }

    #[test]
    fn backlog_is_bounded() {
        let is_valid = |at| Cut { at, ..cut(1) }.is_valid(1_000);
        assert_eq!(
            [99, 100, 116, 117].map(FrameIndex).map(is_valid),
            [false, true, true, false]
        );
        assert!(!cut(1).is_valid(116));
    }
}
