//! The pause of a hosted station while nobody listens to it.
//!
//! A paused station sends no media and encodes nothing, and the first listener hears its queue from where the last one left. Only music
//! from the library is paused in this way: VLC may be playing a sender's, and it does not report itself.

use std::time::Duration;

use super::Driver;
use lanradio_core::station::Node;
use lanradio_wire::command::Change;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::time::Instant;

/// A browser or a player of the HTTP stream counts as listening for this long after it has asked for sound.
const STREAMS_FOR: Duration = Duration::from_secs(15);
/// How long a pause or a resume may take to show in the queue.
const TAKES_AT_MOST: Duration = Duration::from_millis(500);

/// What a host knows of its audience.
#[derive(Default)]
pub(super) struct Audience {
    /// When a client last asked for sound by HTTP.
    pub(super) streamed_at: Option<Instant>,
    /// The host has paused the station, and no user.
    has_paused: bool,
    commanded_at: Option<Instant>,
}

impl Driver<'_> {
    /// Pauses or resumes the station of a host, as its listeners go and come.
    pub(super) fn watch_audience(&mut self) {
        let now = self.now();
        if !self.participant.is_host()
            || (self.audience.commanded_at).is_some_and(|at| now < at + TAKES_AT_MOST)
        {
            return;
        }
        let node = &self.participant.member.engine.node;
        let is_paused = node.plan().queue().is_paused();
        self.audience.has_paused &= is_paused;
        let change = match self.has_listeners(now) {
            true if self.audience.has_paused => Change::Resume,
            false if !is_paused && node.term().is_some() && plays_from_library(node) => {
                Change::Pause
            }
            _ => return,
        };
        (self.audience.has_paused, self.audience.commanded_at) = (true, Some(now));
        let member = &mut self.participant.member;
        let number = member.command_number();
        member.engine.node.handle_command(number, change, now);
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
                    && (peer.volume.is_some() || peer.report.is_some() || !id.is_current())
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
    song.is_some_and(|song| song.list.is_none()) && !plan.timeline.is_live()
}
