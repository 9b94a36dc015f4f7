//! State machine that puts an announcement on air.
//!
//! The voice is encoded here. The request to play it is repeated until it appears on the leader's timeline.

use std::time::Duration;

use crossbeam_channel::TryRecvError;

use crate::api::fields::ms_of;
use crate::base::error::{AppError, BEHIND_BRIDGE};
use crate::features::station::member::Member;
use crate::sources::upload::spool::Spool;
use crate::sources::upload::uploads::{Progress, Reply};
use crate::sources::voice::Voice;
use lanradio_core::station::Frames;
use lanradio_core::station::mix::{MAX_VOICE_FRAMES, MAX_VOICES};
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId, Term, TrackId};

/// A station that has not accepted an announcement within this time never will.
const ACCEPT_TIMEOUT: Duration = Duration::from_secs(10);
/// A station that has sent nothing for this long has stopped.
const STALL_TIMEOUT: Duration = Duration::from_secs(20);
/// The interval at which the request is repeated.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

const CANCELLED: &str = "the announcement was cancelled";
const CUT_OFF: &str = "the announcement was cancelled, or its audio did not reach the station in time; check the network";

/// One announcement of this node, from its encoding until it has played or was cancelled.
pub(crate) struct Announcement {
    id: TrackId,
    voice: Voice,
    /// Its length, once all of it is encoded.
    frames: Option<u64>,
    /// The times of the first and the latest request to the leader.
    asked: Option<(Instant, Instant)>,
    /// The station and term on whose timeline it was last seen.
    seen: Option<(StationId, Term)>,
    /// True once it has a start on that timeline, or waits only for another speaker to finish.
    is_accepted: bool,
    /// The station's play position, and the time at which it last changed.
    moved: Option<(FrameIndex, Instant)>,
    /// The file of an uploaded announcement and its uploader, until the station has accepted it.
    upload: Option<(Spool, Reply)>,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The timeline does not have its end yet, so the station must wait for this node.
    Proposing,
    Scheduled,
    Played,
    Cancelled(&'static str),
}

impl Announcement {
    /// An announcement whose packets are stored under the random `id`.
    pub(crate) fn new(id: TrackId, voice: Voice, upload: Option<(Spool, Reply)>) -> Announcement {
        Announcement {
            id,
            voice,
            frames: None,
            asked: None,
            seen: None,
            is_accepted: false,
            moved: None,
            upload,
            state: State::Proposing,
        }
    }

    /// Whether any of it has yet to play.
    pub(crate) fn is_open(&self) -> bool {
        matches!(self.state, State::Proposing | State::Scheduled)
    }

    /// Whether a station must stay on air, or be founded, for this announcement. An upload needs one only once it has yielded audio.
    pub(crate) fn needs_station(&self, member: &Member) -> bool {
        self.state == State::Proposing && (self.upload.is_none() || member.frames.end(self.id) > 0)
    }

    /// Closes the microphone, because the speaker has finished.
    pub(crate) fn end(&mut self) {
        self.voice.microphone = None;
    }

    /// Fails if the announcement was cancelled.
    pub(crate) fn outcome(&self) -> Result<(), AppError> {
        match self.state {
            State::Cancelled(why) => Err(AppError::Refused(why.into())),
            _ => Ok(()),
        }
    }

    /// Like [`Announcement::feed`], for an upload: errors go to the uploader. Returns whether the announcement is still open.
    pub(crate) fn feed_upload(&mut self, member: &mut Member, now: Instant) -> bool {
        let result = self.feed(member, now).and_then(|()| self.outcome());
        match (&result, self.upload.as_ref()) {
            (Err(error), Some((_, reply))) => reply.fail(error.to_string()),
            (Err(error), None) => member.note(error.to_string()),
            (Ok(()), _) => {}
        }
        let is_open = result.is_ok() && self.is_open();
        if !is_open {
            // From now on, its packets are kept only as long as the timeline needs them.
            member.encodings.insert(self.id);
        }
        is_open
    }

    /// Stores what has been encoded, and makes sure that the station has the announcement.
    ///
    /// # Errors
    /// If the voice cannot be read, or the station does not accept it.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        if !self.is_open() {
            return Ok(());
        }
        self.take_packets(member)?;
        let needs_request = self
            .follow_timeline(member, now)
            .map_err(AppError::Refused)?;
        let node = member.engine.node();
        let may_ask = node.followed_term().is_some()
            && !node.is_asking()
            && self
                .asked
                .is_none_or(|(_, last)| now.since(last) >= RETRY_INTERVAL);
        if needs_request && may_ask && member.frames.end(self.id) > 0 {
            self.asked = Some((self.asked.map_or(now, |(first, _)| first), now));
            let change = Change::Announce {
                voice: self.id,
                owner: node.config().node,
                frames: self.frames,
            };
            let number = member.command_number();
            member.engine.handle_command(number, change, now);
        }
        Ok(())
    }

    /// Updates the state from the timeline. Returns whether the leader has yet to learn of the voice or of its length.
    fn follow_timeline(&mut self, member: &Member, now: Instant) -> Result<bool, String> {
        let node = member.engine.node();
        let overlay = node.plan().timeline.overlay();
        let position = node.play_position();
        let term = node
            .followed_term()
            .map(|term| (node.config().station, term));
        let (_, since) = *self.moved.insert(
            self.moved
                .filter(|(before, _)| *before == position)
                .unwrap_or((position, now)),
        );
        if now.since(since) > STALL_TIMEOUT {
            return Err(
                "the station stopped before the announcement finished playing; try again".into(),
            );
        }
        let Some(voice) = overlay.voice(self.id) else {
            let has_expired = self
                .asked
                .is_some_and(|(first, _)| now.since(first) > ACCEPT_TIMEOUT);
            self.state = match self.seen {
                // The station has ended after playing it.
                Some(_) if self.is_accepted && term.is_none() => State::Played,
                // Only a new leader can have lost it.
                Some(_) if self.seen == term => State::Cancelled(CANCELLED),
                _ if node.is_behind_bridge() => return Err(BEHIND_BRIDGE.into()),
                None if overlay.voices_from(position).count() >= MAX_VOICES => {
                    return Err(Refusal::TooManyVoices.to_string());
                }
                _ if has_expired => {
                    let leader = node.leader_name();
                    let port = node.config().http_port;
                    return Err(format!(
                        "{leader} did not accept the announcement; update lanradio on that computer, or open TCP port {port} in this computer's firewall"
                    ));
                }
                _ => State::Proposing,
            };
            return Ok(self.is_open());
        };
        self.seen = term.or(self.seen);
        self.is_accepted |=
            voice.first.is_some() || overlay.voices.iter().any(|other| other.frames.is_none());
        if let Some((_, reply)) = self.upload.take_if(|_| self.is_accepted) {
            reply.send(Progress::Queued {
                id: self.id,
                title: "Announcement".into(),
                artist: String::new(),
                duration_ms: self.frames.map(ms_of),
            });
        }
        let is_cut = voice
            .frames
            .is_some_and(|frames| self.frames.is_none_or(|own| frames < own));
        self.state = match voice.end() {
            _ if is_cut => State::Cancelled(CUT_OFF),
            Some(_) if voice.is_over(position) => State::Played,
            Some(_) => State::Scheduled,
            None => State::Proposing,
        };
        if is_cut {
            self.end();
        }
        Ok(self.is_open() && voice.frames.is_none() && self.frames.is_some())
    }

    fn take_packets(&mut self, member: &mut Member) -> Result<(), AppError> {
        while self.frames.is_none() {
            match self.voice.packets.try_recv() {
                Ok(packets) => {
                    if !member.frames.has(self.id) {
                        member.frames.begin(self.id);
                        if self.voice.microphone.is_some() {
                            member.note("speak now; press Ctrl-C when you have finished");
                        }
                    }
                    for packet in packets.map_err(AppError::Refused)? {
                        member.frames.push_to(self.id, &packet);
                    }
                    // A recording comes in one piece, so its length is known before the leader is asked.
                    if self.voice.is_recording {
                        self.frames = Some(member.frames.end(self.id));
                    }
                }
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => self.frames = Some(member.frames.end(self.id)),
            }
        }
        if self
            .voice
            .microphone
            .take_if(|_| member.frames.end(self.id) >= MAX_VOICE_FRAMES)
            .is_some()
        {
            member.warn("the announcement reached its limit of ten minutes; to speak for longer, use lanradio send --input");
        }
        Ok(())
    }
}
