//! A node's record of the station that it takes part in: which broadcast that is, and whether the site says that it has ended.

use std::time::Duration;

use super::endings::{self, Running};
use super::history::{Broadcast, Ending, History};
use super::usage::Usage;
use crate::doubling_delay::DoublingDelay;
use crate::station::Node;
use crate::station::contest::{Background, COUNTS_IN_CONTEST};
use lanradio_wire::control::EndReason;
use lanradio_wire::site::resume::{Command, Lineage, Side, Version};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, StationId};

/// For this long, a resumed station is compared by the version from which it was resumed. That gives a switch or router time to boot.
const ORIGIN_COUNTS_FOR: Duration = Duration::from_secs(300);
/// A room counts against another side's stop only after this time. That side's rooms may join before the document reports
/// the stop, which can take several beacons.
const COUNTS_AGAINST_STOP: Duration = Duration::from_secs(15);
/// How long a follower waits for its leader to act on an end that the site reports.
pub(super) const LEADER_ACTS_WITHIN: Duration = Duration::from_secs(3);
/// The delay before a node rewrites a `started` field that another node has overwritten. It doubles each time, so that two stations with
/// one name do not wear out the disks.
const REPEAT_AFTER: Duration = Duration::from_secs(2);
const MAX_REPEAT_DELAY: Duration = Duration::from_secs(3_600);

/// The node's state that a `CurrentStation` needs for its decisions.
#[derive(Clone, Copy, Debug)]
pub(super) struct Context {
    pub(super) history: History,
    /// The node may assign a lineage, because it is a resident and has heard from the site.
    pub(super) may_name: bool,
    /// The highest generation that the node has stored or played.
    pub(super) generation: u64,
    /// The site's time, if that is trusted.
    pub(super) time_ms: Option<u64>,
    pub(super) now: Instant,
}

/// The station that a node follows or leads.
#[derive(Debug)]
pub(super) struct CurrentStation {
    pub(super) station: StationId,
    /// `None` until a resident has assigned it a lineage.
    pub(super) broadcast: Option<Broadcast>,
    /// When to send the next claim, while this leader's heartbeats do not reach another station's leader.
    pub(super) claims_at: Option<Instant>,
    /// Another side on which this station was stopped, as one of its nodes has just reported.
    pub(super) stopped_on: Option<Side>,
    /// When this node founded or joined it.
    since: Instant,
    /// The state from which this node has resumed it.
    origin: Option<Side>,
    usage: Usage,
    /// This node's side when it was last on air.
    last_side: Option<Side>,
    has_songs: bool,
    has_played: bool,
    /// Until this time, a follower leaves it to the leader to assign a lineage.
    names_at: Instant,
    repeats_at: Instant,
    repeat_delay: DoublingDelay,
    /// When this node first saw the site report the queue as ended.
    ended_since: Option<Instant>,
}

impl CurrentStation {
    pub(super) fn new(station: StationId, names_at: Instant, now: Instant) -> CurrentStation {
        CurrentStation {
            station,
            broadcast: None,
            claims_at: None,
            stopped_on: None,
            since: now,
            origin: None,
            usage: Usage::default(),
            last_side: None,
            has_songs: false,
            has_played: false,
            names_at,
            repeats_at: Instant::default(),
            repeat_delay: DoublingDelay::new(REPEAT_AFTER, MAX_REPEAT_DELAY),
            ended_since: None,
        }
    }

    /// A broadcast that this node resumes from the state `origin`.
    pub(super) fn resumed(broadcast: Broadcast, origin: Side, now: Instant) -> CurrentStation {
        CurrentStation {
            broadcast: Some(broadcast),
            origin: Some(origin),
            usage: Usage::stored(origin.command),
            ..CurrentStation::new(broadcast.station, now, now)
        }
    }

    /// Assigns the broadcast a lineage, and stops it if it should not be on air. Returns the broadcast if it must be written to the site.
    pub(super) fn advance(&mut self, node: &mut Node, context: Context) -> Option<Broadcast> {
        let Context {
            history,
            may_name,
            generation,
            time_ms,
            now,
        } = context;
        self.usage.observe(node, time_ms, now);
        self.last_side = Some(self.side(node, Duration::ZERO));
        self.has_songs |= !node.plan().queue().is_empty();
        self.has_played |= node.play_position() > FrameIndex(0);
        if let Some(other) = self.stopped_on.take()
            && endings::yields_to_stop(node, &self.side(node, COUNTS_IN_CONTEST), &other, now)
            && node.handle_stop(EndReason::Stopped, now)
        {
            return None;
        }
        let leads = node.term().is_some();
        let is_turn = leads || now >= self.names_at;
        let recorded = history
            .started
            .filter(|started| started.station == self.station);
        self.broadcast = self.broadcast.max(recorded);
        if self.broadcast.is_none() && may_name && self.has_songs && is_turn {
            self.broadcast = Some(history.next_broadcast(self.station, generation));
        }
        let broadcast = self.broadcast?;
        if !history.has_ended(broadcast.lineage) {
            self.ended_since = None;
        } else if history
            .ended
            .is_some_and(|ending| self.is_obsolete(node, broadcast, ending, context))
            && node.handle_stop(EndReason::Stopped, now)
        {
            return None;
        } else if leads
            || may_name && now >= *self.ended_since.get_or_insert(now) + LEADER_ACTS_WITHIN
        {
            self.broadcast = Some(history.next_broadcast(self.station, generation));
            self.repeats_at = self.repeats_at.min(now + REPEAT_AFTER);
        }
        if recorded == self.broadcast || !(leads || may_name && is_turn) || now < self.repeats_at {
            return None;
        }
        self.repeats_at = now + self.repeat_delay.advance();
        self.broadcast
    }

    /// Whether the station has never had a song, and has no other sound now.
    pub(super) fn is_vacant(&self, node: &Node) -> bool {
        self.broadcast.is_none() && !self.has_songs && node.is_vacant()
    }

    /// Whether an end for this reason leaves nothing of the queue to play now. The end of an announcement, for example, does not.
    pub(super) fn ends_queue(&self, reason: EndReason) -> bool {
        match reason {
            EndReason::Left => false,
            EndReason::Stopped => true,
            EndReason::Ended | EndReason::SourceLost => self.has_songs || self.broadcast.is_some(),
        }
    }

    /// The end to record in the site. `None` if a resumed station has played nothing, because another resident may hold more of the queue.
    /// Also `None` for a follower that does not know the broadcast yet, because a new lineage would mark every earlier queue as ended.
    pub(super) fn ending(
        &self,
        reason: EndReason,
        has_led: bool,
        context: Context,
    ) -> Option<Ending> {
        let Context {
            history,
            generation,
            time_ms,
            now,
            ..
        } = context;
        let may_name = has_led || now >= self.names_at;
        let unnamed = || may_name.then(|| history.next_broadcast(self.station, generation));
        let broadcast = self.broadcast.or_else(unnamed)?;
        let was_stopped = reason == EndReason::Stopped;

        (was_stopped || self.has_played || broadcast.restarts == 0).then_some(Ending {
            broadcast,
            was_stopped,
            side: self.final_side(time_ms),
        })
    }

    /// The side on which the station has just ended, with the end as its last command.
    pub(super) fn final_side(&self, time_ms: Option<u64>) -> Option<Side> {
        // A stop has no receipt to take a number from. This number differs from the one that `Usage` gives an unused station.
        let number = !u64::from(self.station.0);
        let command = time_ms.map(|at_ms| Command { number, at_ms });
        self.last_side.map(|side| Side { command, ..side })
    }

    /// This node's side now. Other rooms count once they have taken part for `known_for`.
    pub(super) fn side(&self, node: &Node, known_for: Duration) -> Side {
        Side {
            rooms: node.rooms(known_for),
            command: self.usage.command(),
            version: self.version(node),
        }
    }

    /// The site's part of this node's side in a contest. Until `ORIGIN_COUNTS_FOR` has passed, a resumed station has the stored version.
    pub(super) fn background(&self, node: &Node, name: u64, now: Instant) -> Background {
        let origin = self.origin.filter(|_| now < self.since + ORIGIN_COUNTS_FOR);
        Background {
            name: Some(name),
            command: self.usage.command(),
            version: origin.map_or_else(|| self.version(node), |origin| origin.version),
        }
    }

    fn version(&self, node: &Node) -> Version {
        let unnamed = Lineage {
            generation: 0,
            first_station: self.station,
        };
        Version {
            lineage: self.broadcast.map_or(unnamed, |own| own.lineage),
            restarts: self.broadcast.map_or(0, |own| own.restarts),
            frame: node.play_position(),
            operations: node.plan().queue().stamp().number,
        }
    }

    /// Whether the station was resumed recently and has not been used since. It is then no more authoritative than the file that it came
    /// from.
    pub(super) fn is_fresh(&self, node: &Node, now: Instant) -> bool {
        let played = node.play_position().since(node.config().first_frame);
        self.broadcast.is_some_and(|own| own.restarts > 0)
            && now < self.since + ORIGIN_COUNTS_FOR
            && u128::from(played) < ORIGIN_COUNTS_FOR.as_micros() / FRAME.as_micros()
            && endings::is_untouched(node)
    }

    fn is_obsolete(
        &self,
        node: &Node,
        broadcast: Broadcast,
        ending: Ending,
        context: Context,
    ) -> bool {
        let Context { time_ms, now, .. } = context;
        let began_ms =
            time_ms.map(|time_ms| time_ms.saturating_sub(now.since(self.since).as_millis() as u64));
        let ended = ending.side.and_then(|side| side.command);
        // A stop after the resume must come from another side of a partition, so the side with more rooms wins.
        let has_ended_later = ended
            .zip(began_ms)
            .is_some_and(|(ended, began_ms)| ended.at_ms > began_ms);
        let has_outlived = self
            .origin
            .is_some_and(|origin| endings::outlives(&origin, ending));
        let running = Running {
            broadcast,
            side: self.side(node, COUNTS_AGAINST_STOP),
            is_fresh: self.is_fresh(node, now) && !has_ended_later,
        };
        !has_outlived && endings::is_obsolete(node, running, ending)
    }
}
