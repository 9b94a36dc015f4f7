//! Counters and warnings for rejected messages.
//!
//! Every rejection is counted by its reason, and each reason causes at most one warning a minute. A stall causes none: the stalled machine
//! receives its backlog in one burst, and sends its own in another.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::time::Instant;

/// The shortest interval between two warnings for one reason.
const WARN_EVERY: Duration = Duration::from_secs(60);
/// How long warnings are suppressed after this node has stalled.
const QUIET_AFTER_STALL: Duration = Duration::from_secs(5);
/// A flood causes a warning only after this time. A shorter one may be a backlog.
const MIN_FLOOD_DURATION: Duration = Duration::from_secs(3);
/// A flood is over after a pause longer than this.
const FLOOD_PAUSE: Duration = Duration::from_secs(1);

/// The reason for rejecting a message or a packet. Each has a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rejection {
    /// A term counter that is higher than takeovers can explain.
    TermLeap,
    /// A heartbeat number that does not fit the previous one.
    Number,
    /// A heartbeat whose timestamp lies in the future.
    Clock,
    /// A heartbeat in the leader's name from another address.
    Sender,
    /// A frame that cannot be on air yet.
    Frame,
    /// A confirmation from an unknown node.
    UnknownConfirmer,
    /// A report from an unknown node.
    UnknownReporter,
    /// A clock probe from an unknown node.
    UnknownProber,
    /// A command from an unknown node.
    UnknownCommander,
    /// An answer to a probe that was not sent.
    UnrequestedTime,
    /// A hello that does not fit into the roster.
    Crowd,
    /// A request over the rate limit.
    Flood,
}

impl Rejection {
    /// The name of the counter.
    pub(super) const fn reason(self) -> &'static str {
        match self {
            Rejection::TermLeap => "term_leap",
            Rejection::Number => "heartbeat_number",
            Rejection::Clock => "heartbeat_clock",
            Rejection::Sender => "heartbeat_sender",
            Rejection::Frame => "frame_too_early",
            Rejection::UnknownConfirmer => "confirm_stranger",
            Rejection::UnknownReporter => "report_stranger",
            Rejection::UnknownProber => "probe_stranger",
            Rejection::UnknownCommander => "command_stranger",
            Rejection::UnrequestedTime => "time_unasked",
            Rejection::Crowd => "roster_full",
            Rejection::Flood => "answer_flood",
        }
    }

    /// The warning for the user; `None` if a healthy network can cause the rejection too.
    const fn text(self) -> Option<&'static str> {
        match self {
            Rejection::TermLeap => Some("a term that is too high"),
            Rejection::Number => Some("a heartbeat out of order"),
            Rejection::Clock => Some("a heartbeat from the future"),
            Rejection::Sender => Some("a heartbeat in the leader's name from another address"),
            Rejection::Crowd => Some("more computers than a station can have"),
            Rejection::Flood => Some("too many requests"),
            Rejection::Frame
            | Rejection::UnknownConfirmer
            | Rejection::UnknownReporter
            | Rejection::UnknownProber
            | Rejection::UnknownCommander
            | Rejection::UnrequestedTime => None,
        }
    }
}

/// The rejections since the process started.
#[derive(Debug, Default)]
pub(super) struct Rejections {
    counts: BTreeMap<&'static str, u64>,
    warned_at: BTreeMap<&'static str, Instant>,
    /// One heartbeat has come from a new address. If the leader has moved, the next one will confirm it.
    leader_may_have_moved: bool,
    stall_ended_at: Option<Instant>,
    /// The first and the latest request of a flood.
    flood: Option<(Instant, Instant)>,
}

impl Rejections {
    /// Counts a rejection, and returns a warning if one is due.
    pub(super) fn handle_rejection(
        &mut self,
        doubt: Rejection,
        from: Option<SocketAddr>,
        now: Instant,
    ) -> Option<String> {
        let reason = doubt.reason();
        self.count(reason);
        let text = doubt.text()?;
        let warned_at = self.warned_at.get(reason);
        let has_warned = warned_at.is_some_and(|at| now.since(*at) < WARN_EVERY);
        if self.is_excused(doubt, now) || has_warned {
            return None;
        }
        self.warned_at.insert(reason, now);
        let from = from.map_or_else(String::new, |from| format!(" from {from}"));
        Some(format!(
            "ignored {text}{from} ({reason}): is somebody else sending in this station's name?"
        ))
    }

    /// Records that this node was stalled until `now`.
    pub(super) fn handle_stall(&mut self, now: Instant) {
        self.stall_ended_at = Some(now);
    }

    /// Records that a second heartbeat has confirmed a rejected one.
    pub(super) fn handle_confirmed_heartbeat(&mut self) {
        self.leader_may_have_moved = false;
    }

    /// Counts a rejection without a warning.
    pub(super) fn count(&mut self, reason: &'static str) {
        *self.counts.entry(reason).or_default() += 1;
    }

    /// The counters, by reason.
    pub(super) fn counts(&self) -> &BTreeMap<&'static str, u64> {
        &self.counts
    }

    /// True if the rejection may have a harmless cause.
    fn is_excused(&mut self, doubt: Rejection, now: Instant) -> bool {
        let may_be_harmless = match doubt {
            Rejection::Sender => !std::mem::replace(&mut self.leader_may_have_moved, true),
            Rejection::Flood => {
                let ongoing = self
                    .flood
                    .filter(|(_, last)| now.since(*last) <= FLOOD_PAUSE);
                let since = ongoing.map_or(now, |(since, _)| since);
                self.flood = Some((since, now));
                now.since(since) < MIN_FLOOD_DURATION
            }
            _ => false,
        };
        may_be_harmless
            || self
                .stall_ended_at
                .is_some_and(|at| now.since(at) < QUIET_AFTER_STALL)
    }
}
