//! The service for announcements to chosen rooms: it joins the clip protocol to the site, the loudspeaker and the clients' requests.

use std::collections::VecDeque;
use std::rc::Rc;

use super::outgoing::{self, Outgoing, sanitized};
use super::request::{AddClip, ClipCall};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::fields::ms_of;
use crate::api::request::{self, Call};
use crate::output::speaker::ClipPlayer;
use crate::reporting::notice::Notice;
use crate::sources::encoder::Encoding;
use crate::sources::upload::spool::Spool;
use crate::sources::upload::uploads::{Place, Progress, Reply, Upload};
use crate::sources::voice::Voice;
use crate::sources::workers::Workers;
use lanradio_core::clips::{self, Audience, Clips, Peer, Playback, Receipt, RoomEvent};
use lanradio_core::site::{Destination, Site};
use lanradio_core::station::mix::MAX_VOICES;
use lanradio_core::station::random::Random;
use lanradio_core::wording::Wording;
use lanradio_wire::command::Refusal;
use lanradio_wire::site::clip::{Message, Outcome};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, TrackId};

/// The most requests of each kind that may wait for an answer.
const MAX_WAITING: usize = 32;

/// The parts of the node that the service uses.
pub(crate) struct Context<'a> {
    pub(crate) site: &'a Site,
    pub(crate) speaker: Option<&'a mut dyn ClipPlayer>,
    /// The room switches its amplifier, and that is not on yet.
    pub(crate) is_amplifier_off: bool,
    pub(crate) now: Instant,
}

/// What the service needs from the rest of the node.
pub(crate) enum Output {
    /// Send this at once, because it may carry a timestamp.
    Send(Destination, Message),
    Notice(Notice),
}

/// The clips of this node, as a room and as an announcer.
pub(crate) struct AnnounceService {
    /// Created for the first clip.
    protocol: Option<Box<Clips>>,
    /// Uploads that wait until the node knows the rooms.
    early: Vec<Call<AddClip>>,
    uploaded: Vec<Uploaded>,
    /// Cancellations that are waiting for the rooms' answers, with their command numbers.
    cancelling: Vec<(u64, request::Reply<usize>)>,
    /// When the uploads were last polled.
    polled_at: Instant,
    workers: Rc<dyn Workers>,
    random: Random,
    notices: VecDeque<Notice>,
}

/// An announcement that has arrived by HTTP, a test of a bell, or a test sound.
struct Uploaded {
    outgoing: Outgoing,
    /// The uploaded file and the reply channel, until the rooms have accepted the clip.
    upload: Option<(Spool, Reply)>,
    /// The client of a test sound, likewise.
    test: Option<request::Reply<()>>,
}

impl AnnounceService {
    pub(crate) fn new(workers: Rc<dyn Workers>, seed: u64) -> AnnounceService {
        AnnounceService {
            protocol: None,
            early: Vec::new(),
            uploaded: Vec::new(),
            cancelling: Vec::new(),
            polled_at: Instant::default(),
            workers,
            random: Random::new(seed),
            notices: VecDeque::new(),
        }
    }

    /// Handles a message of the clip protocol.
    pub(crate) fn handle_message(
        &mut self,
        from: Peer,
        message: Message,
        arrived: Instant,
        cx: &Context<'_>,
    ) {
        self.protocol(cx)
            .handle_message(from, message, arrived, cx.now);
    }

    pub(crate) fn handle_call(&mut self, call: ClipCall, cx: &Context<'_>) {
        match call {
            ClipCall::AddClip(call) if self.early.len() < MAX_WAITING => {
                self.protocol(cx);
                self.early.push(call);
            }
            ClipCall::CancelClips(Call { request, reply })
                if self.cancelling.len() < MAX_WAITING =>
            {
                let number = self.random.bits();
                self.protocol(cx).cancel(number, request.0, cx.now);
                self.cancelling.push((number, reply));
            }
            call => call.refuse(RequestError::TooManyRequests),
        }
    }

    /// Whether this room is playing a clip, or has been offered one.
    pub(crate) fn has_incoming_clip(&self) -> bool {
        self.protocol
            .as_deref()
            .is_some_and(Clips::has_incoming_clip)
    }

    /// Announces a sound that is encoded already.
    ///
    /// # Errors
    /// If this node has too many announcements open.
    pub(crate) fn handle_packets(
        &mut self,
        audience: Audience,
        packets: Vec<Vec<u8>>,
        cx: &Context<'_>,
    ) -> Result<(), RequestError> {
        if self.uploaded.len() >= MAX_VOICES {
            return Err(Refusal::TooManyVoices.into());
        }
        let (sender, receiver) = crossbeam_channel::bounded(1);
        // The channel has room for this one message.
        let _ = sender.send(Ok(packets));
        self.protocol(cx);
        let outgoing = Outgoing::new(self.new_id(), audience, Voice::recording(receiver));
        self.uploaded.push(Uploaded {
            outgoing,
            upload: None,
            test: None,
        });
        Ok(())
    }

    /// Announces a test sound. `reply` learns whether all speakers are about to play it.
    pub(crate) fn handle_test_sound(
        &mut self,
        audience: Audience,
        packets: Vec<Vec<u8>>,
        reply: request::Reply<()>,
        cx: &Context<'_>,
    ) {
        if let Err(error) = self.handle_packets(audience, packets, cx) {
            reply.refuse(error);
        } else if let Some(added) = self.uploaded.last_mut() {
            added.test = Some(reply);
        }
    }

    /// Starts to encode the uploads with `encoding`, feeds them to the protocol, and handles its deadlines.
    pub(crate) fn handle_timeout(&mut self, encoding: Encoding, cx: &Context<'_>) {
        if self.protocol.is_none() {
            return;
        }
        self.polled_at = cx.now;
        if cx.site.is_settled(cx.now) {
            for call in std::mem::take(&mut self.early) {
                call.respond(|request| self.encode(request, encoding, cx.site));
            }
        }
        self.feed(cx.now);
        self.protocol(cx).handle_timeout(cx.now);
    }

    /// The next output. It carries out what concerns only the loudspeaker and the clients.
    pub(crate) fn poll_output(&mut self, cx: &mut Context<'_>) -> Option<Output> {
        loop {
            if let Some(notice) = self.notices.pop_front() {
                return Some(Output::Notice(notice));
            }
            match self.protocol.as_mut()?.poll_output(cx.now)? {
                clips::Output::Send { to, message } => {
                    return Some(Output::Send(Peer::destination(to), message));
                }
                clips::Output::Room(id, event) => {
                    if let Some(speaker) = cx.speaker.as_deref_mut() {
                        self.notices.extend(play(id, event, speaker));
                    }
                }
                clips::Output::Accepted { clip, failed } => self.accept(clip, &failed, cx.now),
                clips::Output::Done {
                    clip,
                    receipts,
                    is_cancelled,
                } => self.finish(clip, &receipts, is_cancelled),
                clips::Output::Cancelled { number, clips } => {
                    for (_, reply) in self
                        .cancelling
                        .extract_if(.., |(known, _)| *known == number)
                    {
                        reply.send(Ok(clips.len()));
                    }
                }
            }
        }
    }

    /// The next deadline; `None` while no clip is open.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let deadlines = [
            self.protocol.as_ref()?.poll_timeout(),
            (!self.early.is_empty()).then(|| self.polled_at + FRAME),
        ];
        let encoding = self
            .uploaded
            .iter()
            .map(|one| one.outgoing.poll_timeout(self.polled_at));
        encoding.chain(deadlines).flatten().min()
    }

    /// Returns the protocol, after updating it with the loudspeaker's current state.
    fn protocol(&mut self, cx: &Context<'_>) -> &mut Clips {
        let protocol = self
            .protocol
            .get_or_insert_with(|| Box::new(Clips::new(cx.site.process())));
        if let Some(speaker) = &cx.speaker {
            let settings = cx.site.presence().speaker;
            protocol.set_playback(Playback {
                lead: speaker.lead().max(speaker.fade_lead()),
                delay_us: settings.map_or(0, |settings| settings.delay_us),
                sound: speaker.readiness(),
                is_amplifier_off: cx.is_amplifier_off,
            });
        }
        protocol
    }

    fn encode(
        &mut self,
        AddClip { upload, address }: AddClip,
        encoding: Encoding,
        site: &Site,
    ) -> Result<(), RequestError> {
        if self.uploaded.len() >= MAX_VOICES {
            return Err(Refusal::TooManyVoices.into());
        }
        let audience = Audience::of(&address, &site.view())?;
        let Upload {
            file,
            name,
            place,
            reply,
            ..
        } = *upload;
        let chimes = place == Place::Over { chimes: true };
        let voice = self
            .workers
            .encode_voice(file.path().to_owned(), name, chimes, encoding);
        let voice = voice.map_err(|error| RequestError::System(error.to_string()))?;
        let outgoing = Outgoing::new(self.new_id(), audience, voice);
        self.uploaded.push(Uploaded {
            outgoing,
            upload: Some((file, reply)),
            test: None,
        });
        Ok(())
    }

    fn new_id(&mut self) -> TrackId {
        let id = u128::from(self.random.bits()) << 64 | u128::from(self.random.bits());
        TrackId(id.to_be_bytes())
    }

    /// Passes encoded uploads to the protocol, and drops those that are not audio.
    fn feed(&mut self, now: Instant) {
        let Some(protocol) = &mut self.protocol else {
            return;
        };
        self.uploaded.retain_mut(
            |one| match (one.outgoing.feed(protocol, now), &one.upload) {
                (Err(error), Some((_, reply))) => {
                    reply.fail(error);
                    false
                }
                _ => true,
            },
        );
    }

    /// Answers the uploader.
    fn accept(&mut self, id: TrackId, failed: &[Receipt], now: Instant) {
        let Some(one) = self.uploaded.iter_mut().find(|one| one.outgoing.id == id) else {
            return;
        };
        // Otherwise a test sound that has failed would play on the device that is tried next.
        if one.test.is_some()
            && one.outgoing.audience.reached(failed).is_empty()
            && let Some(protocol) = &mut self.protocol
        {
            protocol.cancel(self.random.bits(), Some(id), now);
        }
        one.answer_test(failed);
        if let Some((_, reply)) = one.upload.take() {
            let audience = &one.outgoing.audience;
            let rooms = sanitized(&audience.reached(failed));
            let warnings = outgoing::warnings(audience, failed);
            if rooms.is_empty() {
                let why = Wording::join(&warnings, "; ");
                reply.fail(format!(
                    "no room can play the announcement; {}",
                    why.plain()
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

    fn finish(&mut self, id: TrackId, receipts: &[Receipt], is_cancelled: bool) {
        let Some(mut one) = self
            .uploaded
            .extract_if(.., |one| one.outgoing.id == id)
            .next()
        else {
            return;
        };
        one.answer_test(receipts);
        let warnings = one.outgoing.take_warnings(receipts);
        let (notice, failure) = one.outgoing.conclude(receipts, is_cancelled);
        if let (Some((_, reply)), Some(failure)) = (&one.upload, failure) {
            reply.fail(Wording::join(&[&[failure], &warnings[..]].concat(), "; ").plain());
        }
        self.notices.extend(
            warnings
                .iter()
                .map(|text| Notice::Warning(text.to_string())),
        );
        self.notices.push_back(notice);
    }
}

impl Uploaded {
    /// Answers the client of a test sound, with the reasons why a speaker will not be heard.
    fn answer_test(&mut self, receipts: &[Receipt]) {
        let Some(reply) = self.test.take() else {
            return;
        };
        match outgoing::warnings(&self.outgoing.audience, receipts)[..] {
            [] => reply.send(Ok(())),
            ref troubles => reply.refuse(RequestError::new(
                ErrorCode::Conflict,
                Wording::join(troubles, ". "),
            )),
        }
    }
}

/// Carries out an event of this room's part in a clip, and returns the notice that it calls for.
fn play(id: TrackId, event: RoomEvent, speaker: &mut dyn ClipPlayer) -> Option<Notice> {
    match event {
        RoomEvent::Prepare => speaker.prepare(),
        RoomEvent::Packets(packets) => speaker.extend_clip(id, packets),
        RoomEvent::Schedule { clock, frames } => {
            speaker.prepare();
            speaker.schedule_clip(id, clock, frames.map(u64::from));
        }
        RoomEvent::Began => {
            return Some(Notice::Clip { id, outcome: None });
        }
        RoomEvent::Ended(outcome) => {
            // A clip that has played ends by itself, also in blocks that are written late.
            if outcome != Outcome::Played {
                speaker.stop_clip(id);
            }
            let outcome = Some(outcome);
            return Some(Notice::Clip { id, outcome });
        }
    }
    None
}
