//! Decoder for the frames that the player schedules.
//!
//! Each frame is decoded or concealed, then passed to the output with the instant at which it must be heard.

use super::device::feed::Due;
use super::writer::Output;
use crate::error::AppError;
use lanradio_core::playout::player::Output as Decision;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_media::opus::{Decoder, FRAME_VALUES};
use lanradio_wire::FrameIndex;
use lanradio_wire::fade::{self, Concealment};
use lanradio_wire::time::Instant;

/// The decoder and the block that it writes to.
pub(crate) struct FrameDecoder {
    decoder: Decoder,
    block: [f32; FRAME_VALUES],
    /// The last block ended in silence, for want of a packet or of one that decodes.
    silent: bool,
    /// What is played now is the last block.
    leaving: bool,
    /// The last block was not to be heard.
    hushed: bool,
}

impl FrameDecoder {
    /// A decoder that has played nothing yet.
    ///
    /// # Errors
    /// If the decoder cannot be made.
    pub(crate) fn new() -> Result<FrameDecoder, AppError> {
        Ok(FrameDecoder {
            decoder: Decoder::new()?,
            block: [0.0; FRAME_VALUES],
            silent: false,
            leaving: false,
            hushed: false,
        })
    }

    /// What is played from now on is the last block: it fades out.
    pub(crate) fn leave(&mut self) {
        self.leaving = true;
    }

    /// The programme is over. What plays next is a beginning, not the end of a hole.
    pub(crate) fn end(&mut self) {
        self.silent = false;
    }

    /// Does what the player has decided of a frame; `false` if it is about something else.
    pub(crate) fn act(
        &mut self,
        decision: &Decision,
        selector: &mut StationSelector,
        (output, now): (&mut Output, Instant),
    ) -> bool {
        match *decision {
            Decision::Reset => self.decoder.reset(),
            Decision::Preroll { index } => self.decode_unheard(index, selector),
            Decision::Play { index } => self.play(index, selector, (output, now)),
            Decision::Conceal { index, concealment } => {
                self.conceal(concealment, output, due(selector, index, now));
            }
            _ => return false,
        }
        true
    }

    fn decode(&mut self, index: FrameIndex, selector: &StationSelector) -> bool {
        let payload = selector.player().and_then(|player| player.payload(index));
        payload.is_some_and(|payload| self.decoder.decode(payload, &mut self.block).is_ok())
    }

    /// Brings the decoder to where it would be if it had listened all along; a hole there is a hole, too.
    fn decode_unheard(&mut self, index: FrameIndex, selector: &StationSelector) {
        if !self.decode(index, selector) {
            drop(self.decoder.conceal(&mut self.block));
        }
    }

    fn play(
        &mut self,
        index: FrameIndex,
        selector: &mut StationSelector,
        (output, now): (&mut Output, Instant),
    ) {
        if !self.decode(index, selector) {
            let concealment = selector
                .player_mut()
                .map_or(Concealment::Silence, |player| player.undecodable(index));
            return self.conceal(concealment, output, due(selector, index, now));
        }
        let is_hushed = selector
            .player()
            .is_some_and(|player| player.is_hushed(index));
        let was_hushed = std::mem::replace(&mut self.hushed, is_hushed);
        match (was_hushed, is_hushed) {
            (false, true) => fade::fade_out(&mut self.block),
            (true, true) => self.block.fill(0.0),
            (true, false) => fade::fade_in_5ms(&mut self.block),
            (false, false) => {}
        }
        if std::mem::take(&mut self.silent) {
            fade::fade_in_5ms(&mut self.block);
        }
        self.write_block(output, due(selector, index, now));
    }

    fn conceal(&mut self, concealment: Concealment, output: &mut Output, due: Due) {
        let spoken = match concealment {
            Concealment::Extrapolate { .. } => self.decoder.conceal(&mut self.block).is_ok(),
            Concealment::Silence => false,
        };
        if spoken {
            concealment.apply(&mut self.block);
            self.write_block(output, due);
        } else {
            output.write_silence(due);
        }
        self.silent = !spoken || concealment.ends_in_silence();
    }

    fn write_block(&mut self, output: &mut Output, due: Due) {
        if self.leaving {
            fade::fade_out_5ms(&mut self.block);
        }
        output.write(&mut self.block, due);
    }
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
