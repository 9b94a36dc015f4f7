//! The wait for a song that is to play now, during which the old song plays on.
//!
//! A *play* command for a song that is not encoded yet would silence the rooms for as long as its disk takes. Once the leader holds a
//! second of the song, the same command makes a quick cut.

use std::time::Duration;

use crate::base::address::address_of;
use crate::features::station::member::Member;
use lanradio_core::station::Frames;
use lanradio_core::station::planner::PLANNED_FRAMES;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// How long a leader may take to fetch the encoded second. It may be busy with the song on air, and then fetches it after the command.
const FETCH_TIMEOUT: Duration = Duration::from_millis(500);

/// The state of the wait.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Preparing {
    /// Music was playing when the wait began.
    has_begun: bool,
    /// When to stop waiting for the leader to fetch the song, if another node leads.
    until: Option<Instant>,
}

/// What to do about a song that is to play now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Readiness {
    /// Let the old song play.
    Wait,
    /// Send the command.
    Play,
    /// Somebody has paused meanwhile, which the command would undo. The song stays next.
    Overtaken,
}

impl Preparing {
    /// Whether the old song is playing on for this one.
    pub(super) fn has_begun(self) -> bool {
        self.has_begun
    }

    /// Whether `song` has been waited for long enough.
    pub(super) fn poll(&mut self, song: EntryId, member: &Member, now: Instant) -> Readiness {
        let node = member.engine.node();
        let queue = node.plan().queue();
        if queue.is_paused_by_user() && self.has_begun {
            return Readiness::Overtaken;
        }
        let on_air = node.plan().timeline.span_at(node.play_position());
        let is_playing = on_air.is_some_and(|span| span.entry().is_some()) && !queue.is_paused();
        // An address was opened before the request was accepted.
        let is_address =
            (member.given_item(song)).is_some_and(|item| address_of(&item.path).is_some());
        let own = queue
            .get(song)
            .filter(|entry| entry.owner == node.config().node);
        let Some(entry) = own.filter(|_| is_playing && !is_address) else {
            return Readiness::Play;
        };
        self.has_begun = true;
        let enough = entry.frames().unwrap_or(u64::MAX).min(PLANNED_FRAMES);
        if entry.packets.is_none() || member.frames.end(entry.encoding) < enough {
            return Readiness::Wait;
        }
        let until = self.until.get_or_insert(now + FETCH_TIMEOUT);
        if node.served_end(entry.encoding) >= enough {
            // The command must not overtake the response with the frames.
            *until = (*until).min(now + FRAME / 2);
        }
        if node.term().is_some() || now >= *until {
            Readiness::Play
        } else {
            Readiness::Wait
        }
    }
}
