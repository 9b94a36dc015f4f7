//! Automatic pausing of a hosted station while nobody listens.
//!
//! A paused station sends no media and encodes nothing, and the first listener hears the queue from where the last one left. Only library
//! music is paused in this way, because VLC, which does not report itself, may be playing a sender's music.

use std::time::Duration;

use super::Participant;
use lanradio_core::station::Node;
use lanradio_core::station::queue::Pause;
use lanradio_wire::command::Change;
use lanradio_wire::time::Instant;

/// A browser or a player of the HTTP stream counts as listening for this long after it has asked for sound.
const STREAMS_FOR: Duration = Duration::from_secs(15);
/// How long a pause or a resume may take to show in the queue.
const COMMAND_TIMEOUT: Duration = Duration::from_millis(500);

/// The state of the pause.
#[derive(Default)]
pub(super) struct IdlePause {
    /// When a client last asked for sound by HTTP.
    streamed_at: Option<Instant>,
    /// Whether this node's last command was a pause or a resume, and when it was issued.
    commanded: Option<(bool, Instant)>,
}

impl Participant {
    /// Records that a client has requested audio by HTTP.
    pub(crate) fn handle_streaming(&mut self, now: Instant) {
        self.idle_pause.streamed_at = Some(now);
    }

    /// Pauses a host's station when its last listener has gone, and resumes any idle-paused station when a listener arrives. `has_room`
    /// returns whether the site has a room that is tuned to the station.
    pub(crate) fn watch_listeners(&mut self, has_room: impl Fn() -> bool, now: Instant) {
        let member = &self.member;
        let has_listeners = || has_room() || self.hears_listeners(now);
        let node = member.engine.node();
        let may_pause = (self.is_library_only() || member.keeps_running)
            && node.term().is_some()
            && !node.plan().queue().is_paused();
        let is_idle = match node.plan().queue().state().pause {
            Some(Pause::Idle) if has_listeners() => false,
            _ if may_pause && plays_from_library(node) && !has_listeners() => true,
            _ => return,
        };
        let is_pending = |(was_idle, at)| was_idle == is_idle && now < at + COMMAND_TIMEOUT;
        if self.idle_pause.commanded.is_some_and(is_pending) {
            return;
        }
        let number = self.member.command_number();
        self.idle_pause.commanded = Some((is_idle, now));
        self.member
            .engine
            .handle_command(number, Change::Idle(is_idle), now);
    }

    /// Whether the station has a listener that the site may not know of, such as a client of its stream.
    pub(crate) fn hears_listeners(&self, now: Instant) -> bool {
        // Relays and bridges have no speaker, but report what they receive.
        let mut peers = self.member.engine.node().roster().peers();
        peers.any(|(_, peer)| {
            !peer.fell_silent
                && (peer.volume.is_some()
                    || peer
                        .report
                        .as_ref()
                        .is_some_and(|(report, _)| report.listens))
        }) || self
            .idle_pause
            .streamed_at
            .is_some_and(|at| now < at + STREAMS_FOR)
    }
}

fn plays_from_library(node: &Node) -> bool {
    let plan = node.plan();
    let queue = node.plan().queue();
    let song = plan
        .scheduled(node.play_position())
        .next()
        .or(queue.next().map(|(song, _)| song));
    song.is_some_and(|song| song.is_pick()) && !plan.timeline.is_live()
}
