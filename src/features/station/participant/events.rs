//! Translation of the engine's outputs into playback, notices and changes of phase.
//!
//! A sender reports a song when it goes on air; a listener reports it when it is heard.

use std::net::SocketAddr;

use super::{Participant, Phase, Role, quorum};
use crate::base::console::title_of;
use crate::base::error::AppError;
use crate::features::station::artwork::{artwork_id, artwork_path, library_song_with_artwork};
use crate::features::station::member::MemberOutput;
use crate::reporting::notice::Notice;
use lanradio_core::engine::EngineOutput;
use lanradio_core::playout::external_rtp::Output as ForeignDecision;
use lanradio_core::playout::player::{Decision, LeaderChange};
use lanradio_core::station::node::Event;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::control::EndReason;
use lanradio_wire::{FrameIndex, StationId};

impl Participant {
    /// Takes the engine's outputs one at a time, because a decision of the player is valid only until the next one.
    pub(super) fn next_output(&mut self) -> Option<MemberOutput> {
        loop {
            match self.member.poll_output() {
                Some(MemberOutput::Upload(upload)) => {
                    self.sources.follow_bitrate(&self.bitrate);
                    self.sources.handle_upload(*upload, &mut self.member);
                    continue;
                }
                Some(output) => return Some(output),
                None => {}
            }
            match self.member.engine.poll_output() {
                Some(output) => self.handle_engine_output(output),
                None => {
                    self.speaker?;
                    let decision = self
                        .member
                        .engine
                        .selector_mut()
                        .foreign_mut()
                        .poll_output()?;
                    self.play_foreign(decision);
                }
            }
        }
    }

    fn handle_engine_output(&mut self, output: EngineOutput) {
        let is_bridge = matches!(self.role, Role::Bridge(_));
        match output {
            EngineOutput::Node(output) => {
                let event = self.member.handle_node_output(output);
                match event.inspect(|event| self.starts.handle_event(event)) {
                    Some(event) if self.role.sends() => self.handle_sender_event(event),
                    Some(event) if !is_bridge => self.handle_listener_event(event),
                    _ => {}
                }
            }
            EngineOutput::Unicast { to, message } => {
                self.member.emit(MemberOutput::Unicast { to, message })
            }
            EngineOutput::Multicast(output) => self.member.handle_multicast(output),
            EngineOutput::Attendance(change) => self.member.handle_attendance(change),
            EngineOutput::Ping(from, ping) => self.member.emit(MemberOutput::Pong(from, ping)),
            _ if is_bridge => {}
            EngineOutput::Prepare => self.member.emit(MemberOutput::PrepareSpeaker),
            EngineOutput::Player(decision) => self.play(decision),
        }
    }

    fn play(&mut self, decision: Decision) {
        let player = self.member.engine.selector().player();
        let station = player.map(|player| player.station());
        self.has_heard |= station.is_some();
        match &decision {
            Decision::TunedIn { first } => self.report_tuned_in(first.0),
            _ if self.role.sends() => {}
            Decision::Track(track) => {
                self.status_line.handle_track(&track.title, &track.artist);
                self.report_track(&track.title, &track.artist, track.first);
            }
            &Decision::Leader { term, reason } => {
                if let Some(station) = station.filter(|_| reason == LeaderChange::First) {
                    self.bitrate = Default::default();
                    let term = Some(term);
                    self.member.notify(Notice::OnAir { station, term });
                }
                let reason = reason.as_str();
                self.member.notify(Notice::Leader { term, reason });
                self.has_heard = true;
                self.end_reason = None;
            }
            Decision::OffAir { reason } => {
                self.end_reason = Some(*reason);
                let lacks_quorum = quorum::is_missing(self.member.engine.node(), self.now);
                self.handle_playback_end(match reason {
                    EndReason::SourceLost if lacks_quorum => Notice::QuorumLost,
                    _ => Notice::OffAir { reason: *reason },
                });
            }
            Decision::Play { index } => {
                if let Some(packet) = player.and_then(|player| player.payload(*index)) {
                    self.bitrate.handle_packet(packet);
                }
            }
            Decision::Reset
            | Decision::Rewound
            | Decision::TakeBack { .. }
            | Decision::Preroll { .. }
            | Decision::Conceal { .. } => {}
        }
        self.member.emit(MemberOutput::Play(decision));
    }

    /// Like `play`, for the RTP stream of another program.
    fn play_foreign(&mut self, decision: ForeignDecision) {
        match &decision {
            &ForeignDecision::OnAir { source, from } => {
                self.has_heard = true;
                let title = format!("stream from {from}");
                self.member.note(format!("now playing: {title}"));
                self.status_line.handle_foreign_stream(title);
                self.member.notify(Notice::OnAir {
                    station: source,
                    term: None,
                });
            }
            ForeignDecision::TunedIn { frame } => self.report_tuned_in(*frame),
            ForeignDecision::OffAir { reason } => {
                self.handle_playback_end(Notice::OffAir { reason: *reason })
            }
            _ => {}
        }
        self.member.emit(MemberOutput::PlayForeign(decision));
    }

    fn handle_playback_end(&mut self, notice: Notice) {
        self.member.notify(notice);
        if let (Role::Listen { once: true, .. }, Phase::Running) = (&self.role, &self.phase) {
            self.phase = Phase::StationEnded;
        }
    }

    fn report_tuned_in(&mut self, frame: u64) {
        let after = self.now.since(self.started);
        self.member.notify(Notice::TunedIn { frame, after });
    }

    /// The album and the artwork come from the plan, because heartbeats have no room for them.
    fn report_track(&mut self, title: &str, artist: &str, first_frame: FrameIndex) {
        let plan = self.member.engine.node().plan();
        let span = plan
            .timeline
            .spans_from(first_frame)
            .find(|span| span.is_beginning() || span.joint().is_none());
        let song = span
            .filter(|span| *span.title == *title)
            .and_then(|span| plan.queue().get(span.entry()?));
        let catalog = self.member.site_library.catalog();
        let with_artwork = song.filter(|song| {
            song.label.artwork.is_some() || library_song_with_artwork(song, &catalog).is_some()
        });
        self.member.notify(Notice::Track {
            title: sanitize(title),
            artist: sanitize(artist),
            album: song
                .map(|song| sanitize(&song.label.album))
                .filter(|album| !album.is_empty()),
            cover: with_artwork.map(|song| artwork_path(artwork_id(song))),
            first_frame,
        });
    }

    fn handle_listener_event(&mut self, event: Event) {
        match event {
            Event::Warning(text) => self.member.warn(sanitize(&text)),
            Event::Done => self.end(Ok(())),
            // This node led, had no successor, and exits before its own player reaches the end.
            Event::OffAir {
                reason: reason @ EndReason::Left,
            } if matches!(self.phase, Phase::Leaving { .. }) => {
                self.member.notify(Notice::OffAir { reason });
            }
            _ => {}
        }
    }

    fn handle_sender_event(&mut self, event: Event) {
        let outlasts_its_music = self.outlasts_its_music();
        let member = &mut self.member;
        match event {
            Event::OnAir { station, term } => {
                member.note(format!("on air as {}", member.engine.node().config().name));
                member.detail(format!("station {station}"));
                let term = Some(term);
                member.notify(Notice::OnAir { station, term });
                if member.engine.unplayable() > 0 {
                    member.warn("another program is sending to the same group; give one of the two a different --group");
                }
            }
            Event::Leader { term, reason } => member.notify(Notice::Leader { term, reason }),
            Event::Track { title, artist, first_frame } => self.report_track(&title, &artist, first_frame),
            Event::OffAir { reason } => self.handle_off_air(reason),
            Event::Warning(text) => member.warn(sanitize(&text)),
            Event::Joined { name, title, artist, station, addr } => {
                self.report_joined(&name, &title_of(&title, &artist), station, addr);
            }
            Event::Busy { station } => {
                let group = member.network.group;
                let why = format!(
                    "another computer is on air on {group} (station {station}) but does not answer; open UDP port {} on that \
                     computer, or choose a different --group",
                    group.port() + 2
                );
                if outlasts_its_music {
                    member.warn(why);
                } else {
                    self.end(Err(AppError::Busy(why)));
                }
            }
            Event::Safe { song, title, artist, nodes, mut addrs } => {
                addrs.remove(&member.network.addr.ip());
                member.notify(Notice::Safe { track: song.into(),
                    title,
                    artist,
                    nodes,
                    other_computers: addrs.len(),
                    is_first: self.reporter.handle_song_copied(),
                });
            }
            Event::Found => member.note(
                "music sent earlier from this computer is still playing; adding only the new songs (use --replace to \
                 play this playlist instead)",
            ),
            Event::LiveSkipped => {
                member.note("somebody skipped the live input");
                if let Some(live) = &mut self.sources.live {
                    live.skip(member, self.now);
                }
            }
            Event::Idle if !matches!(self.role, Role::Announce) => member.note("waiting for more music to send"),
            Event::Done => {
                if let Phase::Leaving { was_follower: true } = self.phase
                    && member.engine.node().left_behind().is_none()
                {
                    member.note("your music keeps playing without this computer (lanradio stop ends it in all rooms of the station)");
                }
                self.end(Ok(()));
            }
            _ => {}
        }
    }

    fn handle_off_air(&mut self, reason: EndReason) {
        self.member.notify(Notice::OffAir { reason });
        if reason == EndReason::Stopped {
            self.sources.music.handle_stop();
            if self.outlasts_its_music()
                && let Some(live) = &mut self.sources.live
            {
                live.end(&mut self.member, self.now);
            }
        }
        let node = self.member.engine.node();
        if node.is_founding() {
            let is_silent = self.sources.live.is_some() && !node.has_live();
            if !is_silent {
                self.member.note("your music now plays from this computer");
            }
        } else if node.followed_term().is_none() && !self.outlasts_its_music() {
            self.end(Ok(()));
        }
    }

    fn report_joined(&mut self, leader: &str, song: &str, station: StationId, addr: SocketAddr) {
        let song = match song {
            "" => String::new(),
            song => format!(" with \"{song}\""),
        };
        let effect = if self.sources.is_speaking() || self.sources.music.is_to_interrupt() {
            "your audio interrupts it"
        } else {
            "your music joins the queue"
        };
        self.member
            .note(sanitize(&format!("{leader} is on air{song}: {effect}")));
        self.member
            .detail(format!("station {station}, led from {addr}"));
    }
}
