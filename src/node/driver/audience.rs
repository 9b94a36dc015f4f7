//! The pause of a hosted station while nobody listens to it.
//!
//! A paused station sends no media and encodes nothing, and the first listener hears its queue from where the last one left. Only music
//! from the library is paused in this way: VLC may be playing a sender's, and it does not report itself.

use std::time::Duration;

use super::Driver;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{idle_pause_number, idle_resume_number};
use lanradio_wire::command::Change;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::time::Instant;

/// A browser or a player of the HTTP stream counts as listening for this long after it has asked for sound.
const STREAMS_FOR: Duration = Duration::from_secs(15);
/// How long a pause or a resume may take to show in the queue.
const TAKES_AT_MOST: Duration = Duration::from_millis(500);

/// What a node knows of its station's audience.
#[derive(Default)]
pub(super) struct Audience {
    /// When a client last asked for sound by HTTP.
    pub(super) streamed_at: Option<Instant>,
    commanded_at: Option<Instant>,
}

impl Driver<'_> {
    /// Pauses a host's station when its listeners have gone, and resumes any station that was paused in this way when one comes.
    pub(super) fn watch_audience(&mut self) {
        let (now, member) = (self.now(), &self.participant.member);
        if (self.audience.commanded_at).is_some_and(|at| now < at + TAKES_AT_MOST) {
            return;
        }
        let node = &member.engine.node;
        let may_pause = (self.participant.is_host() || member.keeps_running)
            && node.term().is_some()
            && !node.plan().queue().is_paused();
        let (number, change) = match node.plan().queue().idle_pause() {
            Some(pause) if self.has_listeners(now) => (idle_resume_number(pause), Change::Resume),
            _ if may_pause && plays_from_library(node) && !self.has_listeners(now) => (
                idle_pause_number(self.participant.member.command_number()),
                Change::Pause,
            ),
            _ => return,
        };
        self.audience.commanded_at = Some(now);
        (self.participant.member.engine.node).handle_command(number, change, now);
    }

    fn has_listeners(&self, now: Instant) -> bool {
        let own = self.site.presence();
        let is_here =
            |station: &str| (own.station.as_deref()).is_some_and(|own| is_same_name(own, station));
        let presences = self.site.neighbours().map(|node| &node.presence);
        let mut rooms = presences
            .chain([own])
            .filter(|presence| presence.speaker.is_some());
        // Relays and bridges have no speaker, but report what they receive. The first release reports no volume.
        let mut peers = self.participant.member.engine.node.roster().peers();
        rooms.any(|room| room.station.as_deref().is_some_and(is_here))
            || peers.any(|(id, peer)| {
                !peer.fell_silent
                    && (peer.volume.is_some()
                        || (peer.report.as_ref()).is_some_and(|(report, _)| report.listens)
                        || !id.is_current())
            })
            || (self.audience.streamed_at).is_some_and(|at| now < at + STREAMS_FOR)
    }
}

fn plays_from_library(node: &Node) -> bool {
    let (plan, queue) = (node.plan(), node.plan().queue());
    let song = plan
        .scheduled(node.play_position())
        .next()
        .or(queue.next().map(|(song, _)| song));
    song.is_some_and(|song| song.is_pick()) && !plan.timeline.is_live()
}
