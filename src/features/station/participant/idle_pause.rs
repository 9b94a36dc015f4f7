//! Automatic pausing of a station while nobody listens.
//!
//! A paused station sends no media and encodes nothing, and the first listener hears the queue from where the last one left. A station
//! whose rooms have all fallen asleep always pauses, so that a story keeps its place. A station without rooms pauses only library music,
//! because VLC, which does not report itself, may be playing a sender's music.

use std::cell::LazyCell;
use std::time::Duration;

use super::Participant;
use lanradio_core::site::Site;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{Pause, SharedEntry};
use lanradio_wire::command::Change;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::SpeakerId;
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

    /// Whether a client gets this node's sound by HTTP.
    pub(crate) fn is_streaming(&self, now: Instant) -> bool {
        let streamed_at = self.idle_pause.streamed_at;
        streamed_at.is_some_and(|at| now < at + STREAMS_FOR)
    }

    /// Pauses the station that this node leads when its last listener has gone, and resumes any idle-paused station when one arrives.
    pub(crate) fn watch_listeners(&mut self, site: &Site, now: Instant) {
        let station = site.presence().station.as_deref();
        let rooms = LazyCell::new(|| station.map(|name| site.hearers(name)).unwrap_or_default());
        let has_listeners = || {
            rooms.has_awake
                || self.hears_listeners(&rooms.asleep, now)
                || is_streamed_elsewhere(site)
        };
        let node = self.member.engine.node();
        let is_library = self.is_library_only() || self.member.keeps_running;
        let may_pause =
            |song: &SharedEntry| is_library && song.is_pick() || !rooms.asleep.is_empty();
        let is_idle = match node.plan().queue().state().pause {
            Some(Pause::Idle) if has_listeners() => false,
            None if node.term().is_some()
                && song_on_air(node).is_some_and(may_pause)
                && !has_listeners() =>
            {
                true
            }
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

    /// Whether the station has a listener that the site may not know of, such as a client of its stream. These speakers are `asleep`.
    pub(crate) fn hears_listeners(&self, asleep: &[SpeakerId], now: Instant) -> bool {
        let mut peers = self.member.engine.node().roster().peers();
        let has_peer = peers.any(|(_, peer)| {
            // Relays and bridges have no speaker, but report what they receive.
            let reports = peer
                .report
                .as_ref()
                .is_some_and(|(report, _)| report.listens);
            let is_asleep = peer.speaker.is_some_and(|id| asleep.contains(&id));
            !peer.fell_silent && !is_asleep && (peer.volume.is_some() || reports)
        });
        has_peer || self.is_streaming(now)
    }
}

/// Whether another node on this station has a client of its stream.
fn is_streamed_elsewhere(site: &Site) -> bool {
    let mut others = site.neighbours().map(|node| &node.presence);
    let own = site.presence().station.as_deref();
    others.any(|other| {
        let stations = other.station.as_deref().zip(own);
        other.is_streaming == Some(true)
            && stations.is_some_and(|(one, other)| is_same_name(one, other))
    })
}

/// The song that is playing or is about to; `None` during live sound.
fn song_on_air(node: &Node) -> Option<&SharedEntry> {
    let plan = node.plan();
    let scheduled = plan.scheduled(node.play_position()).next();
    let song = scheduled.or(plan.queue().next().map(|(song, _)| song));
    song.filter(|_| !plan.timeline.is_live())
}
