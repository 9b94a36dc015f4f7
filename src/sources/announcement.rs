//! Spoken announcements, from a recording or a microphone.
//!
//! The voice is encoded locally (a microphone on its own thread). The request to play it is repeated until it appears in the leader's plan.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded, select};

use super::encoder::{Encoding, name, open};
use crate::error::{AppError, BY_A_BRIDGE};
use crate::node::member::Member;
use crate::sources::live::capture::{Capture, Captured, Input};
use lanradio_core::station::Frames;
use lanradio_core::station::mix::{MAX_VOICE_FRAMES, MAX_VOICES};
use lanradio_media::resample::Resampler;
use lanradio_media::voice::{self, VoiceEncoder};
use lanradio_sys::{random, thread};
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId, TrackId};

/// A station that has not taken it by then does not.
const TAKEN_WITHIN: Duration = Duration::from_secs(10);
/// How soon the leader is asked again.
const ASK_AGAIN: Duration = Duration::from_millis(500);

/// What is said.
#[derive(Clone, Debug)]
pub enum Speech {
    /// A recording; `-` is standard input.
    File(PathBuf),
    /// Whatever this input hears, until the command is stopped.
    Microphone(String),
}

/// Is told the track and its length in frames, if that is known, as soon as the station has it.
pub(crate) type Taken = Box<dyn FnOnce(TrackId, Option<u64>) + Send>;

type Packets = Result<Vec<Vec<u8>>, String>;

/// An announcement on its way.
pub(crate) struct Announcement {
    id: TrackId,
    packets: Receiver<Packets>,
    /// The microphone is open until this is dropped.
    speaking: Option<Sender<()>>,
    frames: Option<u64>,
    /// When the leader was asked first, and last.
    asked: Option<(Instant, Instant)>,
    /// In whose plan it was seen.
    planned: Option<StationId>,
    /// Where the station was last seen, and since when.
    moved: Option<(FrameIndex, Instant)>,
    taken: Option<Taken>,
    is_over: bool,
}

impl Announcement {
    /// Encodes a recording, or begins to record.
    ///
    /// # Errors
    /// If it cannot be played, or the input cannot be had. A recording is `called` so then, or by its path.
    pub(crate) fn start(
        speech: &Speech,
        called: Option<&Path>,
        chimes: bool,
        encoding: Encoding,
        taken: Taken,
    ) -> Result<Announcement, AppError> {
        let mut encoder = VoiceEncoder::new(encoding.config, chimes)?;
        let (to, packets) = bounded(1_000);
        let speaking = match speech {
            Speech::File(file) => {
                let samples = open(file).and_then(|source| voice::read(source, encoding.levels));
                let samples = samples.map_err(|why| {
                    AppError::Files(format!("{}: {why}", name(called.unwrap_or(file))))
                })?;
                let _has_room = to.send(Ok([encoder.push(&samples)?, encoder.finish()?].concat()));
                None
            }
            Speech::Microphone(device) => {
                let capture = Capture::start(&Input::Device(device.clone()), false)
                    .map_err(AppError::Refused)?;
                let (speaking, stopped) = bounded(0);
                thread::spawn("voice", move || {
                    _ = to.send(record(&capture, encoder, &stopped, &to))
                })?;
                Some(speaking)
            }
        };
        Ok(Announcement {
            id: TrackId(random::track_id()?),
            packets,
            speaking,
            frames: None,
            asked: None,
            planned: None,
            moved: None,
            taken: Some(taken),
            is_over: false,
        })
    }

    /// Whether some of it is still to go on air.
    pub(crate) fn is_open(&self) -> bool {
        !self.is_over
    }

    /// The speaker has finished.
    pub(crate) fn end(&mut self) {
        self.speaking = None;
    }

    /// Takes what was encoded, and sees to it that the station has it.
    ///
    /// # Errors
    /// If the microphone fails, or the station does not take the announcement.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        if self.is_over {
            return Ok(());
        }
        self.take_packets(member)?;
        let number = member.command_number();
        let node = &mut member.engine.node;
        let (overlay, position, station) = (
            node.programme().overlay(),
            node.play_position(),
            node.config().station,
        );
        let voice = overlay.voice(self.id).copied();
        let refused = |why: &str| Err(AppError::Refused(why.into()));
        self.moved = self
            .moved
            .filter(|(before, _)| *before == position)
            .or(Some((position, now)));
        if self
            .moved
            .is_some_and(|(_, since)| now.since(since) > 2 * TAKEN_WITHIN)
        {
            return refused(
                "the station stopped before the announcement finished playing; try again",
            );
        }
        match voice {
            Some(voice) if voice.is_over(position) && self.speaking.is_some() => {
                return refused(
                    "the announcement was cut off because its audio did not reach the station in time; run lanradio doctor to check the network",
                );
            }
            Some(voice) => {
                (self.planned, self.is_over) = (Some(station), voice.is_over(position));
                let waits = overlay.voices.iter().any(|other| other.frames.is_none());
                if let Some(taken) = self.taken.take_if(|_| voice.first.is_some() || waits) {
                    taken(self.id, self.frames);
                }
            }
            // The station has ended with it.
            None if self.taken.is_none()
                && self.planned == Some(station)
                && node.followed_term().is_none() =>
            {
                self.is_over = true
            }
            None if node.is_behind_bridge() => return refused(BY_A_BRIDGE),
            None if self.planned.is_none()
                && overlay.voices_from(position).count() >= MAX_VOICES =>
            {
                return refused(&Refusal::TooManyVoices.to_string());
            }
            None if self
                .asked
                .is_some_and(|(first, _)| now.since(first) > TAKEN_WITHIN) =>
            {
                let (leader, port) = (node.leader_name(), node.config().http_port);
                return refused(&format!(
                    "{leader} did not accept the announcement; update lanradio on that computer, or open TCP port {port} in this computer's firewall"
                ));
            }
            None => {}
        }
        // Once all of it has a place, the plan keeps the station on air.
        node.set_staying(!self.is_over && voice.is_none_or(|voice| voice.end().is_none()));
        let is_news = !self.is_over
            && voice.is_none_or(|voice| voice.frames.is_none() && self.frames.is_some());
        let may_ask = node.followed_term().is_some()
            && !node.is_asking()
            && self
                .asked
                .is_none_or(|(_, last)| now.since(last) >= ASK_AGAIN);
        if is_news && may_ask && member.library.end(self.id) > 0 {
            self.asked = Some((self.asked.map_or(now, |(first, _)| first), now));
            node.handle_command(
                number,
                Change::Announce {
                    voice: self.id,
                    owner: node.config().node,
                    frames: self.frames,
                },
                now,
            );
        }
        Ok(())
    }

    fn take_packets(&mut self, member: &mut Member) -> Result<(), AppError> {
        while self.frames.is_none() {
            match self.packets.try_recv() {
                Ok(packets) => {
                    if !member.library.has(self.id) {
                        member.library.begin(self.id);
                        self.speaking.iter().for_each(|_| {
                            member.note("speak now; press Ctrl-C when you have finished")
                        });
                    }
                    packets
                        .map_err(AppError::Refused)?
                        .iter()
                        .for_each(|packet| _ = member.library.push_to(self.id, packet));
                }
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => self.frames = Some(member.library.end(self.id)),
            }
        }
        if self
            .speaking
            .take_if(|_| member.library.end(self.id) >= MAX_VOICE_FRAMES)
            .is_some()
        {
            member
                .warn("the announcement reached its limit of ten minutes; to speak for longer, use lanradio send --input");
        }
        Ok(())
    }
}

/// Encodes what a microphone hears until it is `stopped`; the last packets.
fn record(
    capture: &Capture,
    mut encoder: VoiceEncoder,
    stopped: &Receiver<()>,
    to: &Sender<Packets>,
) -> Packets {
    let mut resampler = None;
    loop {
        let captured = select! {
            recv(capture.captured) -> captured => captured.ok(),
            recv(stopped) -> _ => None,
        };
        match (captured, &mut resampler) {
            (Some(Captured::Opened(rate)), _) => resampler = Some(Resampler::new(rate)?),
            (Some(Captured::Samples(samples, _)), Some(resampler)) => {
                let [left, right]: [Vec<f32>; 2] =
                    [0, 1].map(|side| samples.iter().skip(side).step_by(2).copied().collect());
                let mut converted = Vec::new();
                resampler.push([&left, &right], &mut converted);
                let _stopped_next =
                    to.send(encoder.push(&converted).map_err(|error| error.to_string()));
            }
            // Ctrl-C ends a recorder that is a program of its own, too, and maybe first.
            (Some(Captured::Failed(why)), _)
                if stopped
                    .recv_timeout(ASK_AGAIN)
                    .is_err_and(|error| error.is_timeout()) =>
            {
                return Err(why);
            }
            _ => return encoder.finish().map_err(|error| error.to_string()),
        }
    }
}
