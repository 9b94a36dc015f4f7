//! Decoder for the frames that the player schedules.
//!
//! Each frame is decoded or concealed, then passed to the output with the instant at which it must be heard.

use super::device::feed::Due;
use super::writer::Output;
use crate::base::error::AppError;
use lanradio_core::playout::player::Decision;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_media::opus::{Decoder, FRAME_VALUES};
use lanradio_wire::FrameIndex;
use lanradio_wire::fade::{self, Concealment};
use lanradio_wire::time::Instant;

/// The decoder and the block that it writes to.
pub(crate) struct FrameDecoder {
    decoder: Decoder,
    block: [f32; FRAME_VALUES],
    /// Whether the last block ended in silence because a packet was missing or undecodable.
    silent: bool,
    /// Whether the next block is the last one, and fades out.
    leaving: bool,
    /// Whether the last block was muted by a hush.
    hushed: bool,
}

impl FrameDecoder {
    /// A decoder that has played nothing yet.
    ///
    /// # Errors
    /// If the Opus decoder cannot be created.
    pub(crate) fn new() -> Result<FrameDecoder, AppError> {
        Ok(FrameDecoder {
            decoder: Decoder::new()?,
            block: [0.0; FRAME_VALUES],
            silent: false,
            leaving: false,
            hushed: false,
        })
    }

    /// Makes the next block the last one, which fades out.
    pub(crate) fn leave(&mut self) {
        self.leaving = true;
    }

    /// Notes that the programme is over. The next sound is a fresh start rather than the end of a gap, so it does not fade in.
    pub(crate) fn end(&mut self) {
        self.silent = false;
    }

    /// Carries out the player's decision about a frame. Returns false if the decision is about something else.
    pub(crate) fn act(
        &mut self,
        decision: &Decision,
        selector: &mut StationSelector,
        output: &mut Output,
        now: Instant,
    ) -> bool {
        match *decision {
            Decision::Reset => self.decoder.reset(),
            Decision::TakeBack { first } => self.take_back(first, selector, output),
            Decision::Preroll { index } => self.preroll(index, selector),
            Decision::Play { index } => self.play(index, selector, output, now),
            Decision::Conceal { index, .. } if is_hushed(selector, index) => {
                self.conceal(Concealment::Silence, output, due(selector, index, now));
            }
            Decision::Conceal { index, concealment } => {
                self.conceal(concealment, output, due(selector, index, now));
            }
            _ => return false,
        }
        true
    }

    /// Fades out the sound that is queued before frame `first`, and drops the rest. A hush may have begun even earlier.
    fn take_back(&mut self, first: FrameIndex, selector: &StationSelector, output: &mut Output) {
        let Some(player) = selector.player() else {
            return;
        };
        let before = first.minus(1);
        self.hushed = player.hushed().contains(&before);
        let last = if self.hushed {
            player.hushed().start
        } else {
            before
        };
        if let Some(at) = player.sounds_at(last) {
            output.take_back(at);
        }
    }

    fn decode(&mut self, index: FrameIndex, selector: &StationSelector) -> bool {
        let payload = selector.player().and_then(|player| player.payload(index));
        payload.is_some_and(|payload| self.decoder.decode(payload, &mut self.block).is_ok())
    }

    /// Decodes a frame only to prime the decoder's state, and discards the sound. A missing frame is concealed as usual.
    fn preroll(&mut self, index: FrameIndex, selector: &StationSelector) {
        if !self.decode(index, selector) {
            drop(self.decoder.conceal(&mut self.block));
        }
    }

    fn play(
        &mut self,
        index: FrameIndex,
        selector: &mut StationSelector,
        output: &mut Output,
        now: Instant,
    ) {
        if !self.decode(index, selector) {
            let concealment = selector
                .player_mut()
                .map_or(Concealment::Silence, |player| player.undecodable(index));
            return self.conceal(concealment, output, due(selector, index, now));
        }
        let is_hushed = is_hushed(selector, index);
        let was_hushed = std::mem::replace(&mut self.hushed, is_hushed);
        match (was_hushed, is_hushed) {
            (false, true) if !self.silent => fade::fade_out(&mut self.block),
            (_, true) => self.block.fill(0.0),
            (true, false) => fade::fade_in_5ms(&mut self.block),
            (false, false) => {}
        }
        if std::mem::take(&mut self.silent) {
            fade::fade_in_5ms(&mut self.block);
        }
        if was_hushed && is_hushed {
            // A shorter buffer makes many of these overdue at once, and they must not pile up in a pipe.
            return output.write_silence(due(selector, index, now));
        }
        self.write_block(output, due(selector, index, now));
    }

    fn conceal(&mut self, concealment: Concealment, output: &mut Output, due: Due) {
        let is_extrapolated = match concealment {
            Concealment::Extrapolate { .. } => self.decoder.conceal(&mut self.block).is_ok(),
            Concealment::Silence => false,
        };
        if is_extrapolated {
            concealment.apply(&mut self.block);
            self.write_block(output, due);
        } else {
            output.write_silence(due);
        }
        self.silent = !is_extrapolated || concealment.ends_in_silence();
    }

    fn write_block(&mut self, output: &mut Output, due: Due) {
        if self.leaving {
            fade::fade_out_5ms(&mut self.block);
        }
        output.write(&mut self.block, due);
    }
}

fn is_hushed(selector: &StationSelector, index: FrameIndex) -> bool {
    selector
        .player()
        .is_some_and(|player| player.is_hushed(index))
}

/// When frame `index` is to be heard.
fn due(selector: &StationSelector, index: FrameIndex, now: Instant) -> Due {
    let player = selector.player();
    Due {
        at: player
            .and_then(|player| player.sounds_at(index))
            .unwrap_or(now),
        now,
        station_ppm: player.map_or(0.0, |player| player.station_ppm()),
    }
}
