//! The driver's part of announcements to chosen rooms: it joins the clip protocol to the site, the loudspeaker and the HTTP API.

use std::net::SocketAddr;
use std::time::Duration;

use super::Driver;
use crate::announce::outgoing::{Outgoing, sanitized};
use crate::announce::request::AddClip;
use crate::announce::request::ClipCall;
use crate::api::error::RequestError;
use crate::api::fields::ms_of;
use crate::api::request::{self, Call};
use crate::notice::Notice;
use crate::sources::encoder::Encoding;
use crate::sources::upload::spool::Spool;
use crate::sources::upload::uploads::{Place, Progress, Reply, Upload};
use crate::sources::voice::Voice;
use crate::sources::workers::{Threads, Workers};
use lanradio_core::clips::{self, Audience, Output, Peer, Playback, Receipt, RoomEvent};
use lanradio_core::station::mix::MAX_VOICES;
use lanradio_wire::command::Refusal;
use lanradio_wire::site::Body;
use lanradio_wire::site::clip::{Message, Outcome, Sound};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, NodeId, TrackId};

/// The player may write a block this much earlier than the output needs it.
pub(super) const WRITE_AHEAD: Duration = Duration::from_millis(120);
/// The most requests of each kind that may wait for an answer.
const MAX_WAITING: usize = 32;

/// The clips of this node, as a room and as an announcer.
#[derive(Default)]
pub(super) struct Clips {
    /// Created for the first clip.
    protocol: Option<Box<clips::Clips>>,
    /// Uploads that wait until the node knows the rooms.
    early: Vec<Call<AddClip>>,
    uploaded: Vec<Uploaded>,
    /// Cancellations that are waiting for the rooms' answers, with their command numbers.
    cancelling: Vec<(u64, request::Reply<usize>)>,
    deadline: Option<Instant>,
}

/// An announcement that has arrived by HTTP, or a test of a bell.
struct Uploaded {
    outgoing: Outgoing,
    /// The uploaded file and the reply channel, until the rooms have accepted the clip.
    upload: Option<(Spool, Reply)>,
}

impl Clips {
    /// The next deadline; `None` while no clip is open.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.deadline
    }

    fn protocol(&mut self, process: NodeId) -> &mut clips::Clips {
        self.protocol
            .get_or_insert_with(|| Box::new(clips::Clips::new(process)))
    }
}

impl Driver<'_> {
    /// Runs the mixer and the clip protocol. Call it after the turn's music has been written, and after the timetable has given the mixer
    /// its sounds.
    pub(super) fn run_clips(&mut self) {
        let now = self.now();
        if let Some(speaker) = &mut self.speaker {
            speaker.output.fill(now);
        }
        let protocol = self
            .clips
            .protocol
            .is_some()
            .then(|| self.run_clip_protocol(now));
        let filler = self
            .speaker
            .as_ref()
            .and_then(|speaker| speaker.output.fill_timeout());
        self.clips.deadline = protocol.flatten().into_iter().chain(filler).min();
    }

    /// Announces a sound that is encoded already.
    ///
    /// # Errors
    /// If this node has too many announcements open.
    pub(super) fn announce_packets(
        &mut self,
        audience: Audience,
        packets: Vec<Vec<u8>>,
    ) -> Result<(), RequestError> {
        if self.clips.uploaded.len() >= MAX_VOICES {
            return Err(Refusal::TooManyVoices.into());
        }
        let (sender, receiver) = crossbeam_channel::bounded(1);
        // The channel has room for this one message.
        let _ = sender.send(Ok(packets));
        let voice = Voice {
            packets: receiver,
            microphone: None,
            is_recording: true,
        };
        self.clip_protocol();
        let outgoing = Outgoing::new(self.new_clip_id(), audience, voice);
        self.clips.uploaded.push(Uploaded {
            outgoing,
            upload: None,
        });
        Ok(())
    }

    /// Handles a message of the clip protocol, and answers it at once.
    pub(super) fn handle_clip(
        &mut self,
        addr: SocketAddr,
        process: NodeId,
        message: Message,
        arrived: Instant,
    ) {
        let now = self.now();
        self.clip_protocol()
            .handle_message(Peer { process, addr }, message, arrived, now);
        self.flush_clips();
    }

    pub(super) fn handle_clip_request(&mut self, call: ClipCall) {
        let now = self.now();
        match call {
            ClipCall::AddClip(call) if self.clips.early.len() < MAX_WAITING => {
                self.clip_protocol();
                self.clips.early.push(call);
            }
            ClipCall::CancelClips(Call { request, reply })
                if self.clips.cancelling.len() < MAX_WAITING =>
            {
                let number = self.participant.member.command_number();
                self.clip_protocol().cancel(number, request.0, now);
                self.clips.cancelling.push((number, reply));
            }
            call => call.refuse(RequestError::TooManyRequests),
        }
    }

    /// Advances the clip protocol, and returns its next deadline.
    fn run_clip_protocol(&mut self, now: Instant) -> Option<Instant> {
        if self.site.is_settled(now) {
            for call in std::mem::take(&mut self.clips.early) {
                call.respond(|request| self.encode_clip(request));
            }
        }
        self.feed_clips();
        self.clip_protocol().handle_timeout(now);
        self.flush_clips();
        let clips = &self.clips;
        let deadlines = [
            clips
                .protocol
                .as_ref()
                .and_then(|protocol| protocol.poll_timeout()),
            (!clips.early.is_empty()).then(|| now + FRAME),
        ];
        let encoding = clips
            .uploaded
            .iter()
            .map(|one| one.outgoing.poll_timeout(now));
        encoding.chain(deadlines).flatten().min()
    }

    /// Returns the protocol, after updating it with the loudspeaker's current state.
    fn clip_protocol(&mut self) -> &mut clips::Clips {
        let protocol = self.clips.protocol(self.site.process());
        if let Some(speaker) = &self.speaker {
            protocol.set_playback(Playback {
                lead: speaker.output.output_latency() + WRITE_AHEAD,
                delay_us: self
                    .site
                    .presence()
                    .speaker
                    .map_or(0, |speaker| speaker.delay_us),
                sound: match &speaker.output {
                    output if output.is_silent() => Sound::Missing,
                    output if output.is_opening() => Sound::Opening,
                    _ => Sound::Ready,
                },
            });
        }
        protocol
    }

    fn encode_clip(&mut self, AddClip { upload, address }: AddClip) -> Result<(), RequestError> {
        if self.clips.uploaded.len() >= MAX_VOICES {
            return Err(Refusal::TooManyVoices.into());
        }
        let audience = Audience::of(&address, &self.site.view())?;
        let Upload {
            file,
            name,
            place,
            reply,
            ..
        } = *upload;
        let member = &mut self.participant.member;
        let encoding = Encoding {
            config: member.mixer.get_mut().config,
            levels: self.config.remotes.levels,
            has_fallback: false,
        };
        let chimes = place == Place::Over { chimes: true };
        let voice = Threads.encode_voice(file.path().to_owned(), name, chimes, encoding);
        let voice = voice.map_err(|error| RequestError::System(error.to_string()))?;
        let id = self.new_clip_id();
        self.clips.uploaded.push(Uploaded {
            outgoing: Outgoing::new(id, audience, voice),
            upload: Some((file, reply)),
        });
        Ok(())
    }

    fn new_clip_id(&mut self) -> TrackId {
        let member = &mut self.participant.member;
        let id = u128::from(member.command_number()) << 64 | u128::from(member.command_number());
        TrackId(id.to_be_bytes())
    }

    /// Passes encoded uploads to the protocol, and drops those that are not audio.
    fn feed_clips(&mut self) {
        let now = self.now();
        let Some(protocol) = &mut self.clips.protocol else {
            return;
        };
        self.clips.uploaded.retain_mut(|one| {
            match (one.outgoing.feed(protocol, now), &one.upload) {
                (Err(error), Some((_, reply))) => {
                    reply.fail(error);
                    false
                }
                _ => true,
            }
        });
    }

    fn flush_clips(&mut self) {
        let process = self.site.process();
        let clock = self.session.clock;
        while let Some(output) = self.clips.protocol(process).poll_output(clock.now()) {
            match output {
                Output::Send { to, message } => {
                    self.site.send(Peer::destination(to), Body::Clip(message));
                    self.flush_site();
                }
                Output::Room(id, event) => self.mix_clip(id, event),
                Output::Accepted { clip, failed } => self.accept_clip(clip, &failed),
                Output::Done {
                    clip,
                    receipts,
                    is_cancelled,
                } => self.finish_clip(clip, &receipts, is_cancelled),
                Output::Cancelled { number, clips } => {
                    for (_, reply) in self
                        .clips
                        .cancelling
                        .extract_if(.., |(known, _)| *known == number)
                    {
                        reply.send(Ok(clips.len()));
                    }
                }
            }
        }
    }

    fn mix_clip(&mut self, id: TrackId, event: RoomEvent) {
        let Some(output) = self.speaker.as_mut().map(|speaker| &mut speaker.output) else {
            return;
        };
        match event {
            RoomEvent::Prepare => output.prepare(),
            RoomEvent::Packets(packets) => output.mixer().extend(id, packets),
            RoomEvent::Schedule { clock, frames } => {
                output.prepare();
                output.mixer().schedule(id, clock, frames.map(u64::from));
            }
            RoomEvent::Began => self.report(&Notice::Clip {
                id,
                state: "playing",
            }),
            RoomEvent::Ended(outcome) => {
                // A clip that has played ends by itself, also in blocks that are written late.
                if outcome != Outcome::Played {
                    output.mixer().stop(id);
                }
                let state = outcome.as_str();
                self.report(&Notice::Clip { id, state });
            }
        }
    }

    /// Answers the uploader.
    fn accept_clip(&mut self, id: TrackId, failed: &[Receipt]) {
        if let Some(one) = self
            .clips
            .uploaded
            .iter_mut()
            .find(|one| one.outgoing.id == id)
            && let Some((_, reply)) = one.upload.take()
        {
            let audience = &one.outgoing.audience;
            let rooms = sanitized(&audience.reached(failed));
            let warnings = sanitized(&audience.warnings(failed));
            if rooms.is_empty() {
                reply.fail(format!(
                    "no room can play the announcement; {}",
                    warnings.join("; ")
                ));
                return;
            }
            reply.send(Progress::Addressed {
                id,
                title: "Announcement".into(),
                artist: String::new(),
                duration_ms: ms_of(one.outgoing.frames()),
                rooms,
                warnings,
            });
        }
    }

    fn finish_clip(&mut self, id: TrackId, receipts: &[Receipt], is_cancelled: bool) {
        let Some(mut one) = self
            .clips
            .uploaded
            .extract_if(.., |one| one.outgoing.id == id)
            .next()
        else {
            return;
        };
        let warnings = one.outgoing.take_warnings(receipts);
        let (notice, failure) = one.outgoing.conclude(receipts, is_cancelled);
        if let (Some((_, reply)), Some(failure)) = (&one.upload, failure) {
            reply.fail([&[failure], &warnings[..]].concat().join("; "));
        }
        for text in warnings {
            self.report(&Notice::Warning(text));
        }
        self.report(&notice);
    }
}
