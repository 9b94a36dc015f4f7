//! Main loop of `send` and `listen`.
//!
//! A participant is a node that may have music to send and may have a loudspeaker.
//!
//! One thread owns all of its state. It sleeps until a timer is due or input arrives, and handles everything else in the
//! same wake-up: packets from the encoder, heartbeats and requests to the node API. It polls the encoder on a timer only
//! while there is something to encode and nothing to send.

mod acting;
mod adding;
mod keys;
mod status_report;
mod tuning;

use std::time::Duration;

use super::member::{HANDING_OVER, Member};
use super::session::Session;
use super::waiting::Waiting;
use crate::console::Console;
use crate::error::AppError;
use crate::output::loudspeaker::Loudspeaker;
use crate::sources::announcement::Announcement;
use crate::sources::live::live_source::LiveSource;
use crate::sources::music_source::MusicSource;
use lanradio_core::playout::recent::Recent;
use lanradio_core::station::node::HEARTBEAT;
use lanradio_sys::keys::Keys;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, StationId};

pub use adding::Place;
pub(crate) use adding::{Added, Adding};
use status_report::Told;

const SECOND: Duration = Duration::from_secs(1);

/// What a participant is there for.
#[derive(Default)]
pub(crate) struct Purpose {
    /// What it has to send.
    pub(crate) source: Option<MusicSource>,
    /// Sound that comes in here as it is made.
    pub(crate) live: Option<LiveSource>,
    /// What it has to say over the music.
    pub(crate) announcement: Option<Announcement>,
    /// What is on air is heard here.
    pub(crate) speaker: Option<Loudspeaker>,
    /// So long after its due time a frame is heard, as long as no station says that.
    pub(crate) buffer: Duration,
    /// It leaves when others have what it sends.
    pub(crate) adding: Option<Adding>,
    /// It ends with the programme that it hears.
    pub(crate) once: bool,
    /// It gives up if nothing is heard in this time.
    pub(crate) timeout: Option<Duration>,
    /// That the buffer is short was said.
    pub(crate) short_told: bool,
}

/// A node, its source and its loudspeaker. See the module.
pub(crate) struct Participant {
    session: Session,
    member: Member,
    source: Option<MusicSource>,
    speaker: Option<Loudspeaker>,
    adding: Option<Adding>,
    live: Option<LiveSource>,
    announcement: Option<Announcement>,
    keys: Option<Keys>,
    buffer: Duration,
    once: bool,
    timeout: Option<Duration>,
    waiting: Waiting,
    /// What was counted in the last ten seconds, for the others.
    recent: Recent,
    told: Told,
    /// A station was heard at least once.
    heard: bool,
    /// The station for which others were told how it plays.
    tuned_to: Option<StationId>,
    /// With `once`: the programme has ended.
    over: bool,
    /// Somebody asked for the end, here or with `lanradio stop`.
    stopped: bool,
    /// The node was told to leave.
    leaving: bool,
    /// It follows, and waits until others have what it sends.
    departs: bool,
    /// Since when all that this node came to send is over.
    own_end: Option<Instant>,
    /// Another station is on air here, and does not answer.
    busy: Option<String>,
    /// What is played now is the last block.
    fades_out: bool,
    /// Nothing is left to do.
    done: bool,
}

/// Takes part until that is over, or somebody asks for the end.
///
/// # Errors
/// If no station was heard in time, if another one is on air that does not answer, if a file could not be played, or if the output failed
/// on the way.
pub(crate) fn run(
    session: Session,
    member: Member,
    purpose: Purpose,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut participant = Participant {
        waiting: Waiting::new(session.started),
        session,
        member,
        source: purpose.source,
        speaker: purpose.speaker,
        adding: purpose.adding,
        live: purpose.live,
        announcement: purpose.announcement,
        keys: None,
        buffer: purpose.buffer,
        once: purpose.once,
        timeout: purpose.timeout,
        recent: Recent::default(),
        told: Told::new(purpose.short_told),
        heard: false,
        tuned_to: None,
        over: false,
        stopped: false,
        leaving: false,
        departs: false,
        own_end: None,
        busy: None,
        fades_out: false,
        done: false,
    };
    participant.take_keys(console);
    let outcome = participant.take_part(console);
    participant.finish(outcome, console)
}

impl Participant {
    fn take_part(&mut self, console: &mut dyn Console) -> Result<(), AppError> {
        let mut next_second = self.session.started + SECOND;
        let open_ones_heard_at = self.session.clock.now() + HEARTBEAT;
        loop {
            self.sleep(next_second);
            self.member.drain(&mut self.session);
            if self.session.clock.now() >= open_ones_heard_at && self.is_locked_out() {
                return Ok(());
            }
            if std::mem::take(&mut self.session.has_listings) {
                self.retune(console);
            }
            if let Some(source) = &mut self.source {
                source.feed(&mut self.member, (&mut self.session, console))?;
            }
            if let Some(live) = &mut self.live {
                live.feed(&mut self.member, &mut self.session, console)?;
            }
            if let Some(announcement) = &mut self.announcement {
                announcement.feed(&mut self.member, &self.session, console)?;
            }
            self.member.relay(&mut self.session, console)?;
            self.introduce();
            self.obey_keys(console);
            self.member.turn(&mut self.session, console);
            self.act(console);
            let now = self.session.clock.now();
            if now >= next_second {
                next_second = now + SECOND;
                self.every_second(console);
                self.retune(console);
                self.ask_for_stations();
                self.notice_own_end(now, console);
                if self.has_added()? && !std::mem::replace(&mut self.leaving, true) {
                    console.note("added; the station no longer needs this computer to play it");
                    self.leave(console);
                    self.act(console);
                }
            }
            self.end_if_asked(console)?;
            if self.done || self.has_nothing_to_play() {
                return Ok(());
            }
            self.give_up(now)?;
        }
    }

    /// A sender without a passphrase does not talk over a station that has one. One with a passphrase is stopped by nobody who lacks it.
    fn is_locked_out(&mut self) -> bool {
        let gives_way =
            self.session.target.passphrase.is_none() && self.member.engine.node.is_founding();
        let Some(stranger) = self.session.strangers.on_air.filter(|_| gives_way) else {
            return false;
        };
        self.busy = Some(stranger.sentence());
        true
    }

    /// Sleeps until there is something to do.
    fn sleep(&mut self, next_second: Instant) {
        let engine = &self.member.engine;
        let now = self.session.clock.now();
        let wishes = [
            engine.poll_timeout(),
            (self.source.as_ref()).and_then(|source| source.looks_at(now)),
            self.is_speaking().then_some(now + FRAME),
            self.gives_up_at(),
        ];
        let until = wishes.into_iter().flatten().fold(next_second, Instant::min);
        self.session.wait(until, engine.is_media_urgent());
    }

    /// Whether live sound or an announcement may still come from here.
    fn is_speaking(&self) -> bool {
        self.live.as_ref().is_some_and(LiveSource::is_open)
            || self
                .announcement
                .as_ref()
                .is_some_and(Announcement::is_open)
    }

    fn gives_up_at(&self) -> Option<Instant> {
        let timeout = self.timeout.filter(|_| !self.heard)?;
        Some(self.session.started + timeout)
    }

    fn give_up(&self, now: Instant) -> Result<(), AppError> {
        match (self.timeout, self.gives_up_at()) {
            (Some(timeout), Some(at)) if now >= at => Err(AppError::NoStation {
                timeout,
                group: self.session.group,
                interface: self.session.interface().to_string(),
            }),
            _ => Ok(()),
        }
    }

    /// Who has tuned in tells the station at once how it plays.
    fn introduce(&mut self) {
        let player = self.member.engine.selector.player();
        let station = player.map(|player| player.station());
        let before = std::mem::replace(&mut self.tuned_to, station);
        if station.is_some() && station != before {
            self.report();
        }
    }

    /// Leaves if somebody wants that, or if what was to be heard once is over. Whoever read the events or the sound and has gone ends this
    /// command, and not the music.
    fn end_if_asked(&mut self, console: &mut dyn Console) -> Result<(), AppError> {
        let output = self.speaker.as_ref().map(|speaker| &speaker.output);
        let asked = self.session.signals.stop_asked()
            || self.session.events.is_closed()
            || output.is_some_and(|output| output.is_closed());
        if let Some(announcement) = self
            .announcement
            .as_mut()
            .filter(|announcement| asked && announcement.is_open())
        {
            announcement.end();
            if !std::mem::replace(&mut self.stopped, true) {
                console.note("waiting for the announcement to finish");
            }
            return Ok(()); // what was said is heard to its end
        }
        if asked {
            self.stopped = true;
            if let Some(live) = &mut self.live {
                live.end(&mut self.member, &self.session);
            }
            if let Some(source) = &mut self.source {
                source.end_standard_input(&mut self.member, (&mut self.session, console));
            }
        }
        // A node that leads says first that the programme is over; one that has handed over stays for a moment, to cover for its successor.
        let node = &self.member.engine.node;
        let is_over = self.over && node.term().is_none() && !node.is_relieved();
        if (asked || is_over) && !std::mem::replace(&mut self.leaving, true) {
            self.leave(console);
            self.act(console);
        }
        Ok(())
    }

    /// Leaves at once, or says what it waits for.
    fn leave(&mut self, console: &mut dyn Console) {
        let now = self.session.clock.now();
        let node = &mut self.member.engine.node;
        let leads = node.term().is_some();
        node.handle_leave(now);
        if !node.is_leaving() {
            return;
        }
        let still = self.still_to_copy();
        let still = still.map_or_else(String::new, |still| still + "; ");
        let then = if leads {
            HANDING_OVER
        } else {
            "press Ctrl-C again to leave now"
        };
        self.departs = !leads;
        console.note(&format!("{still}{then}"));
        self.told.waiting_at = Some(now);
    }

    /// What this node came to send is over, and others send, or could go on with what plays.
    fn notice_own_end(&mut self, now: Instant, console: &mut dyn Console) {
        let Some(source) = self.source.as_ref().filter(|_| !self.is_speaking()) else {
            return;
        };
        let node = &mut self.member.engine.node;
        let leads = node.has_led_to_own_end();
        let over = !source.is_open() && (node.has_followed_to_own_end() || leads);
        let is_leaving = node.is_leaving();
        self.own_end = over.then(|| self.own_end.unwrap_or(now));
        let played = self.buffer() + SECOND;
        if self.own_end.is_none_or(|since| now.since(since) < played) {
            return;
        }
        if !leads {
            self.done = true;
        } else if !is_leaving {
            self.leave(console);
        }
    }

    /// Every file turned out to be unplayable before anything was sent.
    fn has_nothing_to_play(&self) -> bool {
        let source = self
            .source
            .as_ref()
            .filter(|_| self.live.is_none() && self.announcement.is_none());
        source.is_some_and(|source| !source.is_open() && source.tracks() == 0)
    }

    /// The station's buffer; until it is known, the one that was asked for.
    fn buffer(&self) -> Duration {
        let stations = self.member.engine.node.station_buffer();
        stations.unwrap_or(self.buffer)
    }

    /// Ends the sound without a click where it is heard, settles the counters, and waits for the writer.
    fn finish(
        mut self,
        outcome: Result<(), AppError>,
        console: &mut dyn Console,
    ) -> Result<(), AppError> {
        if let Some(text) = self.busy.take() {
            console.finish();
            return Err(AppError::Busy(text));
        }
        if self.source.is_some() {
            self.every_second(console);
        }
        self.member.end_relay(&mut self.session, console);
        if outcome.is_ok() {
            self.member.engine.say_goodbye();
        }
        self.member.engine.selector.handle_finish();
        self.fades_out = true;
        if let Some(speaker) = &mut self.speaker {
            speaker.leave();
        }
        self.act(console);
        if self.source.is_none() {
            self.write_stats();
        }
        console.finish();
        let finished = self.speaker.map(|speaker| speaker.output.finish());
        let (failed, untold) = finished.unwrap_or_default();
        if let Some(text) = untold {
            console.warn(&text);
            self.session.events.warning(&text);
        }
        outcome?;
        if let Some(source) = &self.source {
            source.outcome(self.stopped)?;
        }
        match failed {
            true => Err(AppError::Files(
                "the recording is incomplete, see above".into(),
            )),
            false => Ok(()),
        }
    }
}
