//! Plausibility checks on a leader's heartbeats and frames.
//!
//! They guard against accidents such as a damaged packet, a broken program or a clock jump; the passphrase guards against attackers. A
//! heartbeat's number rises steadily, a frame is not on air before it is due, and a leader sends from one address. A message that
//! contradicts this is rejected. It may still be genuine, so the next one is accepted if it agrees with it. A single packet can therefore
//! never cause a large change.

use std::net::SocketAddr;
use std::time::Duration;

use super::arrival_clock::ArrivalClock;
use super::rejections::Rejection;
use lanradio_wire::control::{Heartbeat, State};
use lanradio_wire::election::is_number_leap;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// How early a frame may arrive. This exceeds the clock drift of a long partition, but is less than the leader's silence timeout.
pub(super) const EARLY: Duration = FRAME.saturating_mul(5);
/// Reordering can put a heartbeat this many numbers behind the newest, but no more.
const MAX_REORDERING: u64 = 256;
/// How far a heartbeat's timestamp may be ahead of the clock that earlier heartbeats show.
const MAX_CLOCK_LEAD: Duration = Duration::from_secs(1);
/// The maximum number of frames between two heartbeats, even if some heartbeats are lost: half a second.
const MAX_FRAMES_BETWEEN_HEARTBEATS: u64 = 25;

/// The state of the checks on one leader.
#[derive(Debug, Default)]
pub(super) struct Plausibility {
    /// The number of the newest accepted heartbeat, and when it arrived.
    newest: Option<(u64, Instant)>,
    /// The number and the sender of the last heartbeat, if it was rejected.
    suspect: Option<(u64, SocketAddr)>,
    /// The last frame, if it was rejected as too early.
    early: Option<FrameIndex>,
    /// The last frame and the number of the latest heartbeat that was too far ahead.
    far: Option<(FrameIndex, u64)>,
}

/// How a plausible heartbeat relates to the earlier ones.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Order {
    /// It is the newest.
    Newest,
    /// It is the newest, and confirms the one before it, which was rejected.
    Confirming,
    /// A newer one has overtaken it (trace 6).
    Late,
}

impl Plausibility {
    /// Checks a heartbeat of the followed term. `has_moved` says that it comes from an unexpected address, and `arrivals` is the
    /// clock that earlier heartbeats show.
    pub(super) fn handle_heartbeat(
        &mut self,
        (from, beat): (SocketAddr, &Heartbeat),
        has_moved: bool,
        arrivals: &ArrivalClock,
        arrived: Instant,
    ) -> Result<Order, Rejection> {
        let number = beat.number;
        if self.suspect == Some((number, from)) {
            return Ok(Order::Late); // a subscriber gets each heartbeat twice
        }
        let doubt = match self.newest {
            None => None,
            Some(_) if has_moved => Some(Rejection::Sender),
            Some(_) if arrivals.is_ahead(beat.sent_at_us, arrived, MAX_CLOCK_LEAD) => {
                Some(Rejection::Clock)
            }
            Some((last, _)) if number <= last => {
                if last - number <= MAX_REORDERING {
                    return Ok(Order::Late);
                }
                Some(Rejection::Number)
            }
            Some((last, at)) => {
                is_number_leap(last, number, arrived.since(at)).then_some(Rejection::Number)
            }
        };
        let confirms = self.suspect.take().is_some_and(|(last, sender)| {
            sender == from && number > last && !is_number_leap(last, number, Duration::ZERO)
        });
        let order = match doubt {
            None => Order::Newest,
            Some(_) if confirms => Order::Confirming,
            Some(doubt) => {
                self.suspect = Some((number, from));
                return Err(doubt);
            }
        };
        self.newest = Some((number, arrived));
        Ok(order)
    }

    /// Records a heartbeat whose `last` frame is too far ahead. Returns true if the previous such heartbeat agrees with it, which
    /// means that this node was away for longer than it knows.
    pub(super) fn handle_far_heartbeat(&mut self, last: FrameIndex, beat: &Heartbeat) -> bool {
        self.far
            .replace((last, beat.number))
            .is_some_and(|(previous, number)| {
                let stays_idle =
                    beat.state == State::Idle && last == previous && beat.number > number;
                stays_idle || (1..=MAX_FRAMES_BETWEEN_HEARTBEATS).contains(&last.since(previous))
            })
    }

    /// Checks a frame's arrival against `due`, the time predicted from the leader's other packets. The second early frame in a row is
    /// accepted, since the packets before them may have been delayed.
    pub(super) fn handle_frame(
        &mut self,
        index: FrameIndex,
        due: Option<Instant>,
        arrived: Instant,
    ) -> Result<(), Rejection> {
        let previous = self.early.take();
        let confirms = previous.is_some_and(|previous| (1..=5).contains(&index.since(previous)));
        if confirms || due.is_none_or(|due| due <= arrived + EARLY) {
            return Ok(());
        }
        self.early = Some(index);
        Err(Rejection::Frame)
    }

    /// True once a heartbeat has been accepted.
    pub(super) fn has_heartbeat(&self) -> bool {
        self.newest.is_some()
    }
}
