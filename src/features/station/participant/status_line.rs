//! The contents of the terminal's status line.

use super::Sources;
use crate::base::console::{Kind, Status, title_of};
use crate::features::station::member::Member;
use crate::reporting::monitor::listener_health::{audience, trouble};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::FRAME;

/// Builds the status line. It keeps a listener's titles, which the players announce only once.
#[derive(Debug, Default)]
pub(super) struct StatusLine {
    /// The title of the song that a listener hears.
    title: String,
    /// The title shown for the RTP stream of another program.
    foreign_title: String,
}

impl StatusLine {
    pub(super) fn handle_track(&mut self, title: &str, artist: &str) {
        self.title = sanitize(&title_of(title, artist));
    }

    pub(super) fn handle_foreign_stream(&mut self, title: String) {
        self.foreign_title = title;
    }

    /// Passes a sender's line to `show`, if a song is on air.
    pub(super) fn show_sending(
        member: &Member,
        sources: &Sources,
        sync_us: Option<f64>,
        show: impl FnOnce(&Status<'_>),
    ) {
        let node = member.engine.node();
        let Some(playing) = node.playing() else {
            return;
        };
        show(&Status {
            title: &sanitize(&title_of(&playing.title, &playing.artist)),
            is_paused: is_paused(member),
            is_waiting: false,
            position: playing.position,
            length: playing.duration,
            leader: &sanitize(node.leader_name()),
            next: node.next_title().unwrap_or_default(),
            trouble: trouble(&node.report(), member.network.is_wireless),
            audience: audience(node),
            kind: Kind::Send {
                sent: node.frames_sent(),
                ahead: FRAME * node.ready_ahead(&member.frames) as u32,
                encoded: !sources.music.is_open(),
                sync_us,
            },
        });
    }

    /// Passes a listener's line to `show`, if the listener hears anything.
    pub(super) fn show_listening(
        &self,
        member: &Member,
        sync_us: Option<f64>,
        show: impl FnOnce(&Status<'_>),
    ) {
        let engine = &member.engine;
        if engine.selector().foreign().is_on_air() {
            return self.show_foreign(member, show);
        }
        let player = engine
            .selector()
            .player()
            .filter(|player| !player.is_off_air());
        let Some((player, position)) = player.and_then(|player| Some((player, player.position()?)))
        else {
            return;
        };
        let plan = engine.node().plan();
        let heard = plan.on_air_at(position);
        let length = match heard.and_then(|(on_air, _)| plan.queue().get(on_air.song()?)) {
            Some(listed) => listed.expected_frames(),
            None => player.track().and_then(|track| track.frames),
        };
        let position = heard.map(|(_, frames)| FRAME * frames as u32);
        show(&Status {
            title: &self.title,
            is_paused: is_paused(member),
            is_waiting: false,
            position: position.or(player.track_position()).unwrap_or_default(),
            length: length.map(|frames| FRAME * frames as u32),
            leader: &sanitize(player.leader_name()),
            next: engine.node().next_title().unwrap_or_default(),
            trouble: trouble(&engine.node().report(), member.network.is_wireless),
            audience: audience(engine.node()),
            kind: Kind::Listen {
                held: FRAME * player.buffered_frames() as u32,
                buffer: player.buffer(),
                adapts: engine.selector().adapts(),
                sync_us,
                statistics: &engine.statistics(),
            },
        });
    }

    fn show_foreign(&self, member: &Member, show: impl FnOnce(&Status<'_>)) {
        let engine = &member.engine;
        let foreign = engine.selector().foreign();
        show(&Status {
            title: &self.foreign_title,
            is_paused: false,
            is_waiting: false,
            position: FRAME.saturating_mul(foreign.frames() as u32),
            length: None,
            leader: "",
            next: "",
            trouble: trouble(&engine.node().report(), member.network.is_wireless),
            audience: None,
            kind: Kind::Listen {
                held: foreign.held(),
                buffer: foreign.buffer(),
                adapts: engine.selector().adapts(),
                sync_us: None,
                statistics: &engine.statistics(),
            },
        });
    }
}

/// Whether the station is paused, and no live input plays instead.
fn is_paused(member: &Member) -> bool {
    let node = member.engine.node();
    let plan = node.plan();
    node.followed_term().is_some() && plan.queue().is_paused() && !plan.timeline.is_live()
}
