//! Read-only queries of a node's state.

use std::time::Duration;

use super::roles::Role;
use super::{CUSHION_FRAMES, Config, Node, Playing};
use crate::station::plan::{OnAir, Plan};
use crate::station::roster::Roster;
use lanradio_wire::control::State;
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::report::Report;
use lanradio_wire::{FrameIndex, Term};

impl Node {
    /// The configuration. Its `station` is the one that this node takes part in.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The other nodes of the station.
    pub fn roster(&self) -> &Roster {
        &self.session.roster
    }

    /// This node's health report, as last set by its owner.
    pub fn report(&self) -> Report {
        self.reporter.report()
    }

    /// The term that is followed, or in which this node leads.
    pub fn followed_term(&self) -> Option<Term> {
        match &self.role {
            Role::Following(following) => Some(following.term),
            role => role.leader().map(|leader| leader.term),
        }
    }

    /// Whether the current leader replaced one that was still on air, as happens when a partition heals.
    pub(crate) fn has_deposed(&self) -> bool {
        match &self.role {
            Role::Following(following) => following.has_deposed,
            role => role
                .leader()
                .is_some_and(|leader| leader.raised_at.is_some()),
        }
    }

    /// Whether this node is about to found a station.
    pub fn is_founding(&self) -> bool {
        matches!(self.role, Role::Founding { .. })
    }

    /// The quorum of the station that this node follows or leads. `None` without a station, or before its leader's first heartbeat.
    pub fn station_quorum(&self) -> Option<u16> {
        match &self.role {
            Role::Following(following) => following.addr.map(|_| following.quorum),
            role => role.leader().map(|_| self.session.quorum),
        }
    }

    /// The buffer of the station that this node follows or leads. `None` without a station, or before its leader's first heartbeat.
    pub fn station_buffer(&self) -> Option<Duration> {
        match &self.role {
            Role::Following(following) => following.addr.map(|_| following.buffer),
            role => role.leader().map(|_| self.session.buffer),
        }
    }

    /// The leader's name; empty if it is unknown.
    pub fn leader_name(&self) -> &str {
        let leader = self.followed_term().map(|term| term.leader);
        match leader.and_then(|leader| self.session.roster.get(leader)) {
            Some(peer) => &peer.name,
            None if self.term().is_some() => &self.config.name,
            None => "",
        }
    }

    /// Whether the leader is beyond a bridge, where requests cannot reach it.
    pub fn is_behind_bridge(&self) -> bool {
        matches!(&self.role, Role::Following(following) if following.is_bridged)
    }

    /// The frame that goes on air next.
    pub fn play_position(&self) -> FrameIndex {
        match &self.role {
            Role::Following(_) => self.first_to_lead(),
            _ => self.next(),
        }
    }

    /// The song that is on air, or that plays next after a stall or a pause, with the number of its frames already sent.
    pub fn current_song(&self) -> Option<(OnAir, u64)> {
        let position = self.play_position();
        self.session
            .plan
            .current(position, position.plus(CUSHION_FRAMES))
    }

    /// What the station is doing; `None` before it is founded and after it is gone.
    pub fn state(&self) -> Option<State> {
        match &self.role {
            Role::Leading(leader) if leader.is_idle() => Some(State::Idle),
            Role::Leading(_) => Some(State::Playing),
            Role::Over { reason, .. } => Some(State::Over(*reason)),
            Role::Founding { .. } | Role::Waiting { .. } | Role::Following(_) | Role::Gone => None,
        }
    }

    /// The term in which this node leads.
    pub fn term(&self) -> Option<Term> {
        self.role.leader().map(|leader| leader.term)
    }

    /// The next frame to send.
    pub fn next(&self) -> FrameIndex {
        self.role.next().unwrap_or(self.config.first_frame)
    }

    /// The plan: the timeline and the queue.
    pub fn plan(&self) -> &Plan {
        &self.session.plan
    }

    /// The track that the frame last on air belongs to.
    pub fn playing(&self) -> Option<Playing> {
        let next = match &self.role {
            Role::Following(_) => self.first_to_lead(),
            role => role.next().filter(|_| self.frames_sent > 0)?,
        };
        let plan = &self.session.plan;
        let last = next.minus(1);
        let song = plan.songs_from(last).next()?;
        let played = plan
            .on_air_at(last)
            .map_or(next.since(song.first), |(_, frames)| frames + 1);
        let expected = || plan.queue().get(song.what.song()?)?.expected_frames();
        let duration = |frames: u64| Duration::from_micros(frames.saturating_mul(FRAME_MICROS));
        Some(Playing {
            title: song.title.to_owned(),
            artist: song.artist.to_owned(),
            position: duration(played),
            // A pause or a skip cuts the span short, but not the song.
            duration: expected().or(song.frames).map(duration),
        })
    }

    /// The title of the song after the one on air, if it is known.
    pub fn next_title(&self) -> Option<&str> {
        let plan = &self.session.plan;
        let scheduled = plan.songs_from(self.play_position().minus(1)).nth(1);
        // During a pause, the queue's next entry is the paused song itself.
        let queue = Some(plan.queue()).filter(|queue| !queue.is_paused());
        let queued = || queue.and_then(|queue| queue.next().or_else(|| queue.next_fallback()));
        scheduled
            .map(|song| song.title)
            .or_else(|| queued().map(|(entry, _)| &*entry.label.title))
    }

    /// Whether a frame must not be played, because a command has replaced it.
    pub fn is_hushed(&self, index: FrameIndex) -> bool {
        self.session.hushed.contains(&index)
    }

    /// This node's place in the order of takeover, where the leader has 0. `None` if it is not a standby, is polling, or has no station.
    pub fn standby_rank(&self) -> Option<usize> {
        self.followed_term()
            .filter(|_| self.config.standby && !self.is_polling)?;
        Some(if self.term().is_some() {
            0
        } else {
            1 + self.rank()
        })
    }

    /// Frames sent since the founding.
    pub fn frames_sent(&self) -> u64 {
        self.frames_sent
    }

    /// The number of due frames that were not sent, because this machine stalled for longer than the buffer or the frame was missing.
    pub fn skipped(&self) -> u64 {
        self.skipped
    }
}
