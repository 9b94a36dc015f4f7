//! Handling of the engine's outputs: playback, messages and events.
//!
//! A sender reports a song when it goes on air; a listener reports it when it is heard.

use serde_json::json;

use super::Participant;
use crate::console::{Console, title_of};
use crate::control::artwork::cover_path;
use crate::node::waiting::off_air;
use lanradio_core::engine::Output;
use lanradio_core::playout::player::Output as Decision;
use lanradio_core::station::node::{self, Event};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::FrameIndex;
use lanradio_wire::control::EndReason;
use lanradio_wire::room::Volume;

/// So many other computers; what runs on this one is none.
fn others(computers: usize) -> String {
    match computers {
        0 => "another program on this computer".into(),
        1 => "1 other computer".into(),
        count => format!("{count} other computers"),
    }
}

impl Participant {
    /// Does what the engine has decided.
    pub(super) fn act(&mut self, console: &mut dyn Console) {
        while let Some(output) = self.member.act(&mut self.session, console) {
            match output {
                Output::Prepare => {
                    if let Some(speaker) = &mut self.speaker {
                        speaker.output.prepare();
                    }
                }
                Output::Player(decision) => self.play(&decision, console),
                Output::Node(node::Output::Event(Event::Volume(volume))) => {
                    self.turn(volume, console);
                }
                Output::Node(node::Output::Event(event)) if self.source.is_some() => {
                    self.tell_as_sender(event, console);
                }
                Output::Node(node::Output::Event(event)) => self.tell_as_listener(event, console),
                Output::OtherRelease(error) => {
                    let text = format!(
                        "another computer on this network runs a different release of lanradio; update the older one ({error})"
                    );
                    self.session.warn(console, &text);
                }
                // Done already, as every member does.
                Output::Node(_)
                | Output::Multicast(_)
                | Output::Attendance(_)
                | Output::Ping(..) => {}
            }
        }
        let Some(speaker) = &mut self.speaker else {
            return;
        };
        let selector = &mut self.member.engine.selector;
        speaker.attend(selector, &mut self.session, console);
        let told = speaker.act_external(selector, self.fades_out, (&mut self.session, console));
        self.heard |= told.heard;
        self.over |= told.over && self.once;
    }

    /// Somebody wants it louder here, or less loud.
    fn turn(&mut self, volume: Volume, console: &mut dyn Console) {
        if let Some(speaker) = &mut self.speaker {
            speaker.set_volume(volume);
        }
        let fields = json!({ "percent": volume.percent, "muted": volume.is_muted });
        self.session.events.write("volume", fields);
        console.note(&match volume.is_muted {
            true => "muted".into(),
            false => format!("volume {} %", volume.percent),
        });
    }

    fn play(&mut self, decision: &Decision, console: &mut dyn Console) {
        let (selector, now) = (&mut self.member.engine.selector, self.session.clock.now());
        if let Some(speaker) = &mut self.speaker {
            speaker.act(decision, selector, now);
        }
        let player = selector.player();
        self.heard |= player.is_some();
        match decision {
            Decision::TunedIn { first } => self.session.tell_tuned_in(first.0),
            _ if self.source.is_some() => {}
            Decision::Track(track) => {
                let (title, artist) = (sanitize(&track.title), sanitize(&track.artist));
                self.told.title = title_of(&title, &artist);
                let labels = self.labels(&track.title, track.first);
                let events = &mut self.session.events;
                events.track(&title, &artist, labels, track.first.0);
                console.note(&format!("now playing: {}", self.told.title));
            }
            Decision::Leader { term, reason } => {
                if let Some(player) = player.filter(|_| *reason == "first") {
                    self.session.events.on_air(player.station(), *term);
                }
                self.session.events.leader(*term, reason);
                self.heard = true;
            }
            Decision::OffAir { reason } => {
                self.session.events.off_air(reason.as_str());
                console.note(off_air(reason.as_str()));
                self.over |= self.once;
            }
            Decision::Reset
            | Decision::Preroll { .. }
            | Decision::Play { .. }
            | Decision::Conceal { .. } => {}
        }
    }

    /// The album of the song that begins with this frame, and the path of its cover. Only the plan has them: heartbeats are short.
    fn labels(&self, title: &str, first: FrameIndex) -> [Option<String>; 2] {
        let programme = self.member.engine.node.programme();
        let song = programme.songs_from(first).next();
        let song = song.filter(|song| song.title == title);
        let Some(song) = song.and_then(|song| programme.listed(song.track)) else {
            return [None, None];
        };
        let (album, _) = self.member.artwork.labels(&song.hints);
        [album, song.hints.cover.map(|_| cover_path(song.id))]
    }

    fn tell_as_listener(&mut self, event: Event, console: &mut dyn Console) {
        match event {
            Event::Warning(text) => self.session.warn(console, &sanitize(&text)),
            Event::Done => self.done = true,
            // It led, nobody could go on, and it will be gone before its own player says so.
            Event::OffAir {
                reason: EndReason::Left,
            } if self.leaving => self.session.events.off_air("left"),
            _ => {}
        }
    }

    fn tell_as_sender(&mut self, event: Event, console: &mut dyn Console) {
        match event {
            Event::OnAir { station, term } => {
                self.session.events.on_air(station, term);
                console.note(&format!("on air as {}", self.session.name));
                console.detail(&format!("station {station}"));
                if self.member.engine.unplayable() > 0 {
                    self.session.warn(console, "another program is sending to the same group; give one of the two a different --group");
                }
            }
            Event::Leader { term, reason } => self.session.events.leader(term, reason),
            Event::Track {
                title,
                artist,
                first_frame,
            } => {
                let labels = self.labels(&title, first_frame);
                let events = &mut self.session.events;
                events.track(&title, &artist, labels, first_frame.0);
                console.note(&format!("now playing: {}", title_of(&title, &artist)));
            }
            Event::OffAir { reason } => {
                self.session.events.off_air(reason.as_str());
                console.note(off_air(reason.as_str()));
                self.stopped |= reason == EndReason::Stopped;
                let founds = self.member.engine.node.is_founding();
                if founds {
                    console.note("your music now plays from this computer");
                }
                self.done |= !founds && self.member.engine.node.followed_term().is_none();
            }
            Event::Warning(text) => self.session.warn(console, &sanitize(&text)),
            Event::Joined {
                name,
                title,
                artist,
                station,
                addr,
            } => {
                let what = title_of(&title, &artist);
                let yours = match self.is_speaking() {
                    true => "your audio interrupts it",
                    false => "your music joins the queue",
                };
                if self.live.is_some() && self.buffer < self.buffer() {
                    let text = format!(
                        "the station keeps its buffer of {} ms; for less delay, pass --buffer to the lanradio send that \
                         starts the station",
                        self.buffer().as_millis()
                    );
                    self.session.warn(console, &text);
                }
                let what = if what.is_empty() {
                    String::new()
                } else {
                    format!(" with \"{what}\"")
                };
                let text = format!("{name} is on air{what}: {yours}");
                console.note(&sanitize(&text));
                console.detail(&format!("station {station}, led from {addr}"));
            }
            Event::Busy { station } => {
                self.busy = Some(format!(
                    "another computer is on air on {} (station {station}) but does not answer; open UDP port {} on that \
                     computer, or choose a different --group",
                    self.session.group,
                    self.session.group.port() + 2
                ));
            }
            Event::Safe {
                track,
                title,
                artist,
                nodes,
                addrs,
            } => {
                let fields = json!({ "track": track.to_string(), "title": title, "artist": artist, "nodes": nodes });
                let own = self.session.sockets.local_addr().ip();
                let text = format!(
                    "{}: copied to {}",
                    title_of(&title, &artist),
                    others(addrs.iter().filter(|addr| **addr != own).count())
                );
                // Before the event: who acts on that finds this said.
                match std::mem::replace(&mut self.told.song_copied, true) {
                    false => console.note(&text),
                    true => console.detail(&text),
                }
                self.session.events.write("safe", fields);
            }
            Event::Found => console.note(
                "music sent earlier from this computer is still playing; adding only the new songs (use --replace to \
                 play this playlist instead)",
            ),
            Event::LiveSkipped => {
                console.note("somebody skipped the live input");
                if let Some(live) = &mut self.live {
                    live.skip(&mut self.member, &self.session);
                }
            }
            Event::Idle if self.announcement.is_none() => {
                console.note("waiting for more music to send");
            }
            Event::Done => {
                self.done = true;
                if self.departs {
                    console.note("your music keeps playing without this computer (lanradio stop ends it for everybody)");
                }
            }
            // Told already, as every member does.
            _ => {}
        }
    }
}
