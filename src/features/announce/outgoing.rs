//! An announcement from this node to chosen rooms. Passes the voice's packets to the clip protocol, and describes the results.

use crossbeam_channel::TryRecvError;

use crate::reporting::notice::Notice;
use crate::sources::voice::Voice;
use lanradio_core::clips::{Audience, Clips, Receipt};
use lanradio_core::station::mix::MAX_VOICE_FRAMES;
use lanradio_core::wording::Wording;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, TrackId};

/// One clip, from its encoding until the rooms have finished with it.
pub(crate) struct Outgoing {
    pub(crate) id: TrackId,
    pub(crate) audience: Audience,
    voice: Voice,
    /// The number of packets passed to the protocol so far.
    frames: u64,
    is_complete: bool,
    /// The warnings that have been returned already.
    warned: Vec<Wording>,
}

impl Outgoing {
    pub(crate) fn new(id: TrackId, audience: Audience, voice: Voice) -> Outgoing {
        Outgoing {
            id,
            audience,
            voice,
            frames: 0,
            is_complete: false,
            warned: Vec::new(),
        }
    }

    /// Passes the encoded packets to `clips`. The clip is announced to the rooms only once it has a packet.
    ///
    /// # Errors
    /// If the voice cannot be read. The packets passed on so far still play.
    pub(crate) fn feed(&mut self, clips: &mut Clips, now: Instant) -> Result<(), String> {
        while !self.is_complete {
            let (packets, is_last) = match self.voice.packets.try_recv() {
                Ok(Ok(packets)) => (packets, self.voice.is_recording),
                Ok(Err(error)) => {
                    self.is_complete = true;
                    clips.extend(self.id, Vec::new(), true);
                    return Err(error);
                }
                Err(TryRecvError::Disconnected) => (Vec::new(), true),
                Err(TryRecvError::Empty) => break,
            };
            if self.frames == 0 && (is_last || !packets.is_empty()) {
                clips.announce(self.id, &self.audience.peers(), now);
            }
            self.frames += packets.len() as u64;
            self.is_complete = is_last;
            clips.extend(self.id, packets, is_last);
        }
        Ok(())
    }

    /// When to poll for more packets. Polling is needed because the encoder's thread does not wake this one.
    pub(crate) fn poll_timeout(&self, now: Instant) -> Option<Instant> {
        (!self.is_complete).then(|| now + FRAME)
    }

    pub(crate) fn frames(&self) -> u64 {
        self.frames
    }

    /// Whether a microphone is open.
    pub(crate) fn is_recording(&self) -> bool {
        self.voice.microphone.is_some()
    }

    /// Whether a microphone is open and has reached the longest duration.
    pub(crate) fn is_at_limit(&self) -> bool {
        self.is_recording() && self.frames >= MAX_VOICE_FRAMES
    }

    /// Closes the microphone.
    pub(crate) fn end(&mut self) {
        self.voice.microphone = None;
    }

    /// Returns the new warnings about speakers that do not play the clip.
    pub(crate) fn take_warnings(&mut self, receipts: &[Receipt]) -> Vec<Wording> {
        let mut new = warnings(&self.audience, receipts);
        new.retain(|text| !self.warned.contains(text));
        self.warned.extend(new.iter().cloned());
        new
    }

    /// The event for the end of the clip, and the reason if it counts as a failure.
    pub(crate) fn conclude(
        &self,
        receipts: &[Receipt],
        is_cancelled: bool,
    ) -> (Notice, Option<Wording>) {
        let verdict = self.audience.verdict(receipts);
        let [played, missed] = [verdict.played, verdict.missed].map(|names| sanitized(&names));
        let failure = match (&played[..], &missed[..]) {
            _ if is_cancelled => Some("the announcement was cancelled".into()),
            _ if verdict.is_success => None,
            ([], []) => Some(Wording::with_command(
                "no room has heard the announcement",
                "; run lanradio listen in a room, or lanradio rooms to see which are off",
            )),
            ([], _) => Some("no room has heard the announcement".into()),
            _ => Some(format!("the announcement did not play in {}", missed.join(", ")).into()),
        };
        let notice = Notice::Announced {
            id: self.id,
            played,
            missed,
            is_cancelled,
        };
        (notice, failure)
    }
}

/// The warnings about speakers that do not play a clip, safe to print.
pub(crate) fn warnings(audience: &Audience, receipts: &[Receipt]) -> Vec<Wording> {
    let all = audience.warnings(receipts);
    all.iter().map(|text| text.map(sanitize)).collect()
}

/// Makes the names that other nodes have given themselves safe to print.
pub(crate) fn sanitized(names: &[String]) -> Vec<String> {
    names.iter().map(|name| sanitize(name)).collect()
}
