//! A room's side of the clip protocol: it collects packets, gives clips their turns, and decides how each one ended.
//!
//! The room only answers; the announcer does all the repeating. Clips from different announcers are ordered as in ISIS total-order
//! multicast: each room proposes a ticket, the highest proposal holds, and the lowest ticket goes first.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::output::RoomEvent;
use crate::station::mix::{HOLD, MAX_VOICES};
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::site::clip::{MAX_FRAMES, Offer, Outcome, Plan, Progress, Sound, State, WINDOW};
use lanradio_wire::time::{ClockMap, Instant};
use lanradio_wire::{FRAME, NodeId, TrackId};

/// An announcer may use a turn for this long after it sent the offer that asked for it.
pub(super) const TURN: Duration = Duration::from_secs(1);
/// A room keeps a turn this much longer, for a start that was chosen at the last moment and has to be repeated.
const TURN_MARGIN: Duration = Duration::from_millis(250);
/// The time allowed for the chosen start to reach a room, including several repetitions. The announcer adds to it on a slow link.
const DELIVERY: Duration = Duration::from_millis(100);
/// A room that has to open its device or switch its amplifier on starts no sooner than this, because both may stay mute for a moment.
const LEAD_IN: Duration = Duration::from_secs(1);
/// An announcer that has been silent for this long is considered dead.
const ANNOUNCER_TIMEOUT: Duration = Duration::from_secs(3);
/// The furthest that a start may lie ahead. A later one would only block the room.
const MAX_WAIT_US: i64 = 20_000_000;
/// The memory for all open clips. Ten minutes at the highest bitrate fit.
const MAX_BYTES: usize = 48 << 20;
/// What a packet costs in memory beyond its bytes.
const PACKET_OVERHEAD: usize = 48;
/// Closed clips that are remembered, so that repeated messages do not play them again.
const MAX_CLOSED: usize = 256;
/// A clip that lacks more than this (0.5 s), or more than half, does not count as played.
const MAX_MISSED_FRAMES: u32 = 25;
/// Open clips are checked this often.
const TICK: Duration = Duration::from_millis(50);

/// The state of this room's loudspeaker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Playback {
    /// How long before its start a clip must be scheduled, so that it is whole and any music has faded down.
    pub lead: Duration,
    /// The room plays this much later than the others.
    pub delay_us: i64,
    /// Whether the output can play.
    pub sound: Sound,
    /// The room switches its amplifier, and that is not on yet.
    pub is_amplifier_off: bool,
}

/// The clips for this room.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    pub(super) playback: Playback,
    open: BTreeMap<TrackId, Clip>,
    closed: VecDeque<(TrackId, Outcome)>,
    events: VecDeque<(TrackId, RoomEvent)>,
    next_tick: Instant,
}

#[derive(Debug)]
struct Clip {
    announcer: NodeId,
    heard_at: Instant,
    /// When the room is awake for this clip.
    awake_at: Instant,
    /// The latest offer's round.
    round: u32,
    ticket: u32,
    frames: Option<u32>,
    /// All frames before this one have been passed on.
    held: u32,
    /// The packets that wait behind a gap.
    ahead: BTreeMap<u32, Vec<u8>>,
    bytes: usize,
    /// Frames that arrived after they were due.
    missed: u32,
    phase: Phase,
}

#[derive(Clone, Copy, Debug)]
enum Phase {
    Waiting,
    /// The announcer was granted the turn, and may use it until this instant.
    HasTurn(Instant),
    Scheduled {
        /// Maps local time to the position in the clip, without the room's delay.
        clock: ClockMap,
        has_begun: bool,
    },
}

impl Inbox {
    /// Returns the state to answer with, or `None` if the offer is out of date.
    pub(super) fn handle_offer(
        &mut self,
        from: NodeId,
        offer: &Offer,
        now: Instant,
    ) -> Option<State> {
        let id = offer.clip;
        if self.outcome(id).is_none() && !self.open.contains_key(&id) {
            self.admit(id, from, now);
        }
        if let Some(clip) = self.open.get_mut(&id) {
            if clip.announcer != from || offer.round <= clip.round {
                return None;
            }
            clip.round = offer.round;
            clip.heard_at = now;
            clip.ticket = clip.ticket.max(offer.ticket);
            // The mixer learns the length together with the start.
            if offer.plan != Plan::Wait || !matches!(clip.phase, Phase::Scheduled { .. }) {
                clip.frames = clip.frames.or(offer.frames);
            }
            match offer.plan {
                Plan::Wait => {
                    if matches!(clip.phase, Phase::HasTurn(until) if until < now) {
                        clip.phase = Phase::Waiting;
                    }
                    self.events.push_back((id, RoomEvent::Prepare));
                }
                Plan::Play {
                    at_us,
                    position_us,
                    skew_ppb,
                } => {
                    let at = Instant::from_micros(at_us);
                    let skew_ppm = f64::from(skew_ppb) / 1e3;
                    self.schedule(id, ClockMap::new(at, position_us as f64, skew_ppm), now);
                }
                Plan::Stop => self.close(id, Outcome::Cancelled),
            }
        }
        match self.outcome(id) {
            Some(outcome) => Some(State::Closed(outcome)),
            None => self.progress(id, now).map(State::Open),
        }
    }

    pub(super) fn handle_packets(
        &mut self,
        from: NodeId,
        id: TrackId,
        first: u32,
        packets: Vec<Vec<u8>>,
        now: Instant,
    ) {
        let Some(clip) = self.open.get_mut(&id).filter(|clip| clip.announcer == from) else {
            return;
        };
        let end = (clip.held + WINDOW).min(clip.frames.unwrap_or(MAX_FRAMES));
        for (packet, k) in packets.into_iter().zip(first..end) {
            if k >= clip.held && !clip.ahead.contains_key(&k) {
                clip.bytes += packet.len() + PACKET_OVERHEAD;
                clip.ahead.insert(k, packet);
            }
        }
        let position = clip.position(self.playback, now);
        let mut in_order = Vec::new();
        while let Some(packet) = clip.ahead.remove(&clip.held) {
            clip.missed += u32::from(position.is_some_and(|position| position >= clip.held));
            clip.held += 1;
            in_order.push(packet);
        }
        if self.open.values().map(|clip| clip.bytes).sum::<usize>() > MAX_BYTES {
            self.close(id, Outcome::Busy);
        } else if !in_order.is_empty() {
            self.events.push_back((id, RoomEvent::Packets(in_order)));
        }
    }

    /// Cancels one clip or all, and returns their ids.
    pub(super) fn cancel(&mut self, only: Option<TrackId>) -> Vec<TrackId> {
        let mut ids: Vec<TrackId> = self.open.keys().copied().collect();
        ids.retain(|id| only.is_none_or(|only| only == *id));
        for id in &ids {
            self.close(*id, Outcome::Cancelled);
        }
        ids
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        if self.open.is_empty() || now < self.next_tick {
            return;
        }
        self.next_tick = now + TICK;
        for id in self.open.keys().copied().collect::<Vec<_>>() {
            self.advance(id, now);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        (!self.open.is_empty()).then_some(self.next_tick)
    }

    pub(super) fn poll_event(&mut self) -> Option<(TrackId, RoomEvent)> {
        self.events.pop_front()
    }

    fn admit(&mut self, id: TrackId, announcer: NodeId, now: Instant) {
        if self.open.len() >= MAX_VOICES {
            return self.close(id, Outcome::Busy);
        }
        // An announcer orders its own clips, whichever of their offers arrives first.
        let others = self
            .open
            .values()
            .filter(|clip| clip.announcer != announcer);
        let tickets = others.map(|clip| clip.ticket.saturating_add(1));
        let must_wake = self.playback.sound == Sound::Opening || self.playback.is_amplifier_off;
        let clip = Clip {
            announcer,
            heard_at: now,
            awake_at: if must_wake { now + LEAD_IN } else { now },
            round: 0,
            ticket: tickets.max().unwrap_or(0),
            frames: None,
            held: 0,
            ahead: BTreeMap::new(),
            bytes: 0,
            missed: 0,
            phase: Phase::Waiting,
        };
        self.open.insert(id, clip);
    }

    /// Describes a clip to its announcer, and gives it the turn if that is possible.
    fn progress(&mut self, id: TrackId, now: Instant) -> Option<Progress> {
        let earliest = self.earliest_start(id, now);
        let clip = self.open.get_mut(&id)?;
        if earliest.is_some() {
            clip.phase = Phase::HasTurn(now + TURN + TURN_MARGIN);
        }
        Some(Progress {
            ticket: clip.ticket,
            held: clip.held,
            ahead: clip.ahead.keys().map(|k| 1 << (k - clip.held)).sum(),
            sound: self.playback.sound,
            earliest_us: earliest.map(Instant::as_micros),
            is_scheduled: matches!(clip.phase, Phase::Scheduled { .. }),
        })
    }

    /// When a waiting clip could start, without the room's delay. `None` if it is not next, or if the clip before it does not end soon.
    fn earliest_start(&self, id: TrackId, now: Instant) -> Option<Instant> {
        let own = self.open.get(&id)?;
        if let Phase::Scheduled { .. } = own.phase {
            return None;
        }
        let soonest = own.awake_at.max(now + DELIVERY + self.playback.lead);
        let soonest = soonest.offset_by(self.playback.delay_us.saturating_neg().max(0));
        let mut earliest = soonest;
        for (other_id, other) in self.open.iter().filter(|(other, _)| **other != id) {
            match other.phase {
                Phase::Waiting if (own.ticket, id) < (other.ticket, *other_id) => {}
                Phase::Waiting | Phase::HasTurn(_) => return None,
                Phase::Scheduled { .. } => {
                    earliest = earliest.max(other.end()? + FRAME * HOLD as u32)
                }
            }
        }
        (earliest <= soonest + TURN).then_some(earliest)
    }

    fn schedule(&mut self, id: TrackId, clock: ClockMap, now: Instant) {
        let Some(mut clip) = self.open.remove(&id) else {
            return;
        };
        let mut refusal = (clock.shown_us(now) < -MAX_WAIT_US).then_some(Outcome::Incomplete);
        if let Phase::Scheduled { clock: known, .. } = &mut clip.phase {
            *known = clock;
        } else {
            // The announcer does not wait for a room that it cannot hear, so the turn may be another clip's.
            let is_in_the_way = |other: &Clip| {
                matches!(other.phase, Phase::Scheduled { .. })
                    && other.end().is_none_or(|end| end > clock.local(0))
            };
            refusal = refusal.or(self
                .open
                .values()
                .any(is_in_the_way)
                .then_some(Outcome::Busy));
            clip.phase = Phase::Scheduled {
                clock,
                has_begun: false,
            };
            clip.missed = clip.position(self.playback, now).unwrap_or(0);
        }
        let event = RoomEvent::Schedule {
            clock: delayed(clock, self.playback),
            frames: clip.frames,
        };
        self.open.insert(id, clip);
        match refusal {
            Some(outcome) => self.close(id, outcome),
            None => self.events.push_back((id, event)),
        }
    }

    /// Begins or ends a clip when its time has come, and carries on without a dead announcer.
    fn advance(&mut self, id: TrackId, now: Instant) {
        let Some(clip) = self.open.get_mut(&id) else {
            return;
        };
        let is_orphan = now.since(clip.heard_at) >= ANNOUNCER_TIMEOUT;
        let position = clip.position(self.playback, now);
        match (&mut clip.phase, position) {
            (Phase::Scheduled { .. }, None) => {}
            (Phase::Scheduled { has_begun, .. }, Some(position)) => {
                if !std::mem::replace(has_begun, true) {
                    self.events.push_back((id, RoomEvent::Began));
                }
                let has_run_out = is_orphan && position >= clip.held;
                if has_run_out || position >= clip.frames.unwrap_or(MAX_FRAMES) {
                    let outcome = clip.outcome(self.playback);
                    self.close(id, outcome);
                }
            }
            _ if !is_orphan => {}
            _ if clip.frames != Some(clip.held) => self.close(id, Outcome::Incomplete),
            (phase, _) => {
                *phase = Phase::Waiting;
                self.events.push_back((id, RoomEvent::Prepare));
                if let Some(start) = self.earliest_start(id, now) {
                    self.schedule(id, ClockMap::new(start, 0.0, 0.0), now);
                }
            }
        }
    }

    fn close(&mut self, id: TrackId, outcome: Outcome) {
        if self.open.remove(&id).is_some() {
            self.events.push_back((id, RoomEvent::Ended(outcome)));
        }
        if self.closed.len() == MAX_CLOSED {
            self.closed.pop_front();
        }
        self.closed.push_back((id, outcome));
    }

    fn outcome(&self, id: TrackId) -> Option<Outcome> {
        let closed = self.closed.iter().find(|(closed, _)| *closed == id);
        closed.map(|(_, outcome)| *outcome)
    }
}

impl Clip {
    /// The frame that is heard in this room; `None` before the start.
    fn position(&self, playback: Playback, now: Instant) -> Option<u32> {
        let Phase::Scheduled { clock, .. } = self.phase else {
            return None;
        };
        let position_us = u64::try_from(delayed(clock, playback).shown_us(now)).ok()?;
        Some((position_us / FRAME_MICROS).min(MAX_FRAMES.into()) as u32)
    }

    /// When the clip ends, without the room's delay.
    fn end(&self) -> Option<Instant> {
        let Phase::Scheduled { clock, .. } = self.phase else {
            return None;
        };
        Some(clock.local(u64::from(self.frames?) * FRAME_MICROS))
    }

    fn outcome(&self, playback: Playback) -> Outcome {
        let is_whole = self.frames.is_some_and(|frames| {
            self.missed + frames.saturating_sub(self.held) <= MAX_MISSED_FRAMES.min(frames / 2)
        });
        match (playback.sound, is_whole) {
            (Sound::Missing, _) => Outcome::NoSound,
            (_, true) => Outcome::Played,
            (_, false) => Outcome::Incomplete,
        }
    }
}

fn delayed(clock: ClockMap, playback: Playback) -> ClockMap {
    clock.earlier_by(playback.delay_us.saturating_neg())
}
