//! The state of a track that this node supplies.

use std::time::Duration;

use crate::station::playlist::ListedTrack;
use lanradio_wire::FrameIndex;
use lanradio_wire::time::Instant;

/// What a node came to send, whatever its role.
#[derive(Debug, Default)]
pub(super) struct OwnTracks {
    pub(super) tracks: Vec<OwnTrack>,
    /// More will come.
    pub(super) is_open: bool,
    pub(super) unheeded: Unheeded,
}

/// That the leader could not be asked to play what this node came to send.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Unheeded {
    pub(super) since: Option<Instant>,
    pub(super) told: bool,
}

/// A track of this node's own.
#[derive(Clone, Debug)]
pub(super) struct OwnTrack {
    pub(super) track: ListedTrack,
    pub(super) fate: Fate,
    /// Where it began when it was first seen in a plan, with a place of its own: it needs no more submitting.
    pub(super) planned: Option<FrameIndex>,
    pub(super) safety: Safety,
}

impl OwnTrack {
    pub(super) fn new(track: ListedTrack) -> OwnTrack {
        OwnTrack {
            track,
            fate: Fate::default(),
            planned: None,
            safety: Safety::default(),
        }
    }

    /// As it is in the list, or is to be.
    pub(super) fn listed(&self) -> &ListedTrack {
        match &self.fate {
            Fate::GoesOn(track) => track,
            Fate::Open | Fate::Sent => &self.track,
        }
    }

    /// Whether the list gets it from this node.
    pub(super) fn is_sent(&self) -> bool {
        matches!(self.fate, Fate::Sent)
    }

    /// Whether it is not known yet what becomes of it.
    pub(super) fn is_open(&self) -> bool {
        matches!(self.fate, Fate::Open)
    }
}

/// What is to become of a track of this node's own.
#[derive(Clone, Debug, Default)]
pub(super) enum Fate {
    /// It is not known yet whether it goes on.
    #[default]
    Open,
    /// It is sent.
    Sent,
    /// It goes on as this track, which an earlier process has sent.
    GoesOn(Box<ListedTrack>),
}

/// The number of nodes that hold a track is told at most this often.
const TELL_EVERY: Duration = Duration::from_secs(3);

/// How safe a track of this node's own is.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Safety {
    /// How many other nodes hold all of it.
    pub(super) nodes: usize,
    /// What was told of that, and when.
    pub(super) told: usize,
    pub(super) told_at: Option<Instant>,
}

impl Safety {
    /// Another look; what is news.
    pub(super) fn look(&mut self, nodes: usize, now: Instant) -> Option<usize> {
        self.nodes = nodes;
        if nodes == 0 {
            self.told = 0; // not safe any more: when it is again, that is news
        }
        let lately = self.told_at.is_some_and(|at| now.since(at) < TELL_EVERY);
        if nodes <= self.told || lately {
            return None;
        }
        (self.told, self.told_at) = (nodes, Some(now));
        Some(nodes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_holders_are_told_of_at_once_then_seldom_and_again_after_none() {
        let at = |ms: u64| Instant::from_micros(1_000_000 + ms * 1_000);
        let mut safety = Safety::default();
        let table = [
            (0, 0, None),
            (200, 1, Some(1)),
            (400, 3, None),
            (3_199, 2, None),
            (3_200, 2, Some(2)),
            (9_000, 1, None),
            (9_200, 2, None),
            (9_400, 0, None),
            (9_600, 1, Some(1)),
        ];
        for (ms, nodes, told) in table {
            assert_eq!(safety.look(nodes, at(ms)), told, "{ms}");
        }
    }
}
