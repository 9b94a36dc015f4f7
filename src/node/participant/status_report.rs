//! Status reports, sent once a second to other nodes, scripts and the terminal.

use std::time::Duration;

use serde_json::json;

use super::Participant;
use crate::console::{Console, Kind, Status, title_of};
use crate::monitor::events::{StatsState, stats_json};
use crate::monitor::health_details::clock;
use crate::monitor::listener_health::{audience, trouble};
use crate::output::device::feed::InStep;
use crate::output::writer::Output;
use lanradio_core::playout::Statistics;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::FRAME;
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;

/// How often somebody who waits for the end is told how long it takes.
const WAITS: Duration = Duration::from_secs(10);

/// What was told once.
#[derive(Debug, Default)]
pub(super) struct Told {
    /// That a song has been copied: more of them are details.
    pub(super) song_copied: bool,
    /// That all of them have been.
    all_copied: bool,
    /// When it was last said why it does not end yet.
    pub(super) waiting_at: Option<Instant>,
    /// How many stations there are to choose from.
    pub(super) choices: usize,
    /// That the buffer is short.
    short: bool,
    /// That somebody has paused the music.
    paused: bool,
    /// What plays, as a listener hears it.
    pub(super) title: String,
}

impl Told {
    pub(super) fn new(short: bool) -> Told {
        Told {
            short,
            ..Told::default()
        }
    }
}

impl Participant {
    pub(super) fn every_second(&mut self, console: &mut dyn Console) {
        self.session.look_after(console);
        self.member.look_after(&mut self.session, console);
        self.report();
        self.judge_output(console);
        if self.source.is_none()
            && !self.heard
            && let Some(text) = (self.waiting).line(
                self.session.clock.now(),
                &self.session,
                self.member.engine.unplayable(),
            )
        {
            console.note(&text);
        }
        self.tell_pause(console);
        self.write_stats();
        self.tell_all_copied(console);
        if self.member.engine.node.is_leaving() {
            self.tell_of_waiting(console);
        } else if self.source.is_some() {
            self.show_programme(console);
        } else {
            self.show_sound(console);
        }
    }

    /// What others are told of this node.
    pub(super) fn report(&mut self) {
        let statistics = self.statistics();
        let lately = self.recent.update(&statistics, self.session.clock.now());
        let output = self.speaker.as_ref().map(|speaker| &speaker.output);
        let lately = output.map_or(lately, |output| output.heard(lately));
        let player = self.member.engine.selector.player();
        let jitter_us = player.map_or(0, |player| player.jitter_us());
        let buffer = match &self.source {
            Some(_) => Some(self.buffer()),
            None => player.map(|player| player.buffer()),
        };
        let in_step = player.and(output).and_then(Output::in_step);
        self.member.engine.node.set_report(Report {
            listens: output.is_some(),
            jitter_us: u32::try_from(jitter_us).unwrap_or(u32::MAX),
            buffer_ms: buffer.map_or(0, |buffer| buffer.as_millis() as u32),
            replica_percent: self.member.replica_percent(),
            timing: in_step.map(InStep::timing),
            ..statistics.report(lately)
        });
    }

    /// What was counted since the start, by the players and by the output.
    fn statistics(&self) -> Statistics {
        let mut statistics = self.member.statistics();
        let output = self.speaker.as_ref().map(|speaker| &speaker.output);
        statistics.underruns += output.map_or(0, Output::underruns);
        statistics
    }

    /// What is wrong with the sound: a device that is late, a disk that is full, or a buffer that adapts and has become so short that a
    /// takeover is heard, which adapting does not foresee. Each is said once.
    fn judge_output(&mut self, console: &mut dyn Console) {
        let Some(speaker) = &mut self.speaker else {
            return;
        };
        let selector = &self.member.engine.selector;
        let adapting = selector.player().filter(|_| selector.adapts());
        if let Some(player) = adapting.filter(|_| !self.told.short) {
            self.told.short = (self.session).judge_adapted_buffer(player.buffer(), console);
        }
        (speaker.output).judge(selector.player(), &mut self.session, console);
        if let Some(text) = speaker.output.poll_failure() {
            self.session.warn(console, &text);
        }
    }

    pub(super) fn write_stats(&mut self) {
        let statistics = self.statistics();
        let (selector, node) = (&self.member.engine.selector, &self.member.engine.node);
        let (player, foreign) = (selector.player(), selector.foreign());
        let jitter_us = player.map(|player| player.jitter_us());
        let foreign = foreign
            .is_on_air()
            .then(|| (foreign.buffer(), foreign.jitter_us()));
        let heard = match &self.source {
            Some(_) => Some((self.buffer(), jitter_us.unwrap_or_default())),
            None => player
                .map(|player| player.buffer())
                .zip(jitter_us)
                .or(foreign),
        };
        let term = match &self.source {
            Some(_) => node.followed_term(),
            None => player.and_then(|player| player.term()),
        };
        let in_step = self.in_step();
        let state = heard.map_or_else(StatsState::default, |(buffer, jitter_us)| StatsState {
            buffer_ms: buffer.as_millis() as u64,
            jitter_ms: jitter_us as f64 / 1000.0,
            drift_ppm: in_step.map(|in_step| in_step.drift_ppm),
            sync_us: in_step.map(|in_step| in_step.error_us),
            term,
        });
        let mut stats = stats_json(&statistics, state);
        if self.source.is_some() {
            stats["sent"] = json!(node.frames_sent());
            stats["skipped"] = json!(node.skipped());
        }
        self.session.events.write("stats", stats);
    }

    /// How well what is heard here is in step.
    fn in_step(&self) -> Option<InStep> {
        let speaker = self.speaker.as_ref();
        speaker.and_then(|speaker| speaker.output.in_step())
    }

    /// Says that somebody has paused the music, and when it goes on.
    fn tell_pause(&mut self, console: &mut dyn Console) {
        let node = &self.member.engine.node;
        if node.followed_term().is_none() {
            self.told.paused = false;
            return;
        }
        let paused = node.programme().wishes().paused;
        if std::mem::replace(&mut self.told.paused, paused) == paused {
            return;
        }
        let fields = json!({ "paused": paused });
        self.session.events.write("paused", fields);
        console.note(match paused {
            true => "paused (resume with lanradio play)",
            false => "resumed",
        });
    }

    fn tell_all_copied(&mut self, console: &mut dyn Console) {
        let Some(source) = &self.source else { return };
        let is_through = !source.is_open() && self.told.song_copied && source.tracks() > 1;
        if is_through
            && !self.told.all_copied
            && (self.member.engine.node)
                .unsafe_music(&self.member.library)
                .is_zero()
        {
            self.told.all_copied = true;
            console.note(&format!("all {} songs are copied", source.tracks()));
        }
    }

    /// There is no live line then: it would be in the way of the next prompt, if Ctrl-C is pressed again.
    fn tell_of_waiting(&mut self, console: &mut dyn Console) {
        let now = self.session.clock.now();
        let told = self.told.waiting_at.get_or_insert(now);
        if now.since(*told) < WAITS {
            return;
        }
        *told = now;
        let still = self
            .still_to_copy()
            .unwrap_or_else(|| "the other computers are not ready yet".into());
        console.note(&format!("{still}; press Ctrl-C again to leave now"));
    }

    /// What would be lost if this node left now.
    pub(super) fn still_to_copy(&self) -> Option<String> {
        if self.source.as_ref().is_some_and(|source| source.is_open()) {
            return Some("not all songs have been copied yet".into());
        }
        let music = self.member.engine.node.unsafe_music(&self.member.library);
        let music = (!music.is_zero()).then(|| clock(music));
        music.map(|music| format!("{music} of music has not been copied yet"))
    }

    /// The live line of who sends: what is on air.
    fn show_programme(&mut self, console: &mut dyn Console) {
        let node = &self.member.engine.node;
        let (Some(playing), Some(source)) = (node.playing(), &self.source) else {
            return;
        };
        let ahead = node.ready_ahead(&self.member.library);
        console.status(&Status {
            title: &sanitize(&title_of(&playing.title, &playing.artist)),
            position: playing.position,
            length: playing.duration,
            leader: &sanitize(node.leader_name()),
            next: node.next_title().unwrap_or_default(),
            trouble: trouble(&node.report(), self.session.sockets.interface().wireless),
            audience: audience(node),
            kind: Kind::Send {
                sent: node.frames_sent(),
                ahead: FRAME * ahead as u32,
                encoded: !source.is_open(),
                sync_us: self.in_step().map(|in_step| in_step.error_us),
            },
        });
    }

    /// The live line of who only listens: what is heard.
    fn show_sound(&mut self, console: &mut dyn Console) {
        let engine = &self.member.engine;
        let (statistics, adapts) = (engine.statistics(), engine.selector.adapts());
        let trouble = trouble(
            &engine.node.report(),
            self.session.sockets.interface().wireless,
        );
        let said = (&statistics, trouble.clone());
        if (self.speaker.as_ref())
            .is_some_and(|speaker| speaker.show_external(&engine.selector, said, console))
        {
            return;
        }
        let player = (engine.selector.player()).filter(|player| !player.is_off_air());
        // What is not heard yet is not worth a line.
        let Some(player) = player.filter(|player| player.position().is_some()) else {
            return;
        };
        let programme = engine.node.programme();
        let heard = (player.position()).and_then(|index| programme.song_at(index));
        let listed = heard.and_then(|(song, _)| programme.listed(song));
        let length = match listed {
            Some(listed) => listed.expected_frames(),
            None => player.track().and_then(|track| track.frames),
        };
        let position = heard.map(|(_, frames)| FRAME * frames as u32);
        console.status(&Status {
            title: &self.told.title,
            position: position.or(player.track_position()).unwrap_or_default(),
            length: length.map(|frames| FRAME * frames as u32),
            leader: &sanitize(player.leader_name()),
            next: engine.node.next_title().unwrap_or_default(),
            trouble,
            audience: audience(&engine.node),
            kind: Kind::Listen {
                held: FRAME * player.buffered_frames() as u32,
                buffer: player.buffer(),
                adapts,
                sync_us: self.in_step().map(|in_step| in_step.error_us),
                statistics: &statistics,
            },
        });
    }
}
