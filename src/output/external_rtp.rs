//! Playback of RTP streams from other programs.
//!
//! Packets of any duration are decoded in order and cut into the 20 ms blocks that outputs take.

use std::collections::VecDeque;

use super::device::feed::Due;
use super::writer::Output;
use crate::error::AppError;
use lanradio_core::playout::external_rtp::{ExternalRtp, Output as Decision};
use lanradio_media::opus::{Decoder, FRAME_VALUES, LONGEST_VALUES};
use lanradio_wire::fade::{self, Concealment};
use lanradio_wire::time::Instant;

/// The decoder of foreign streams and what of its sound is not a whole block yet.
pub(crate) struct ExternalDecoder {
    decoder: Decoder,
    scratch: Box<[f32; LONGEST_VALUES]>,
    /// At most the longest packet and a block.
    waiting: VecDeque<f32>,
    block: Box<[f32; FRAME_VALUES]>,
    /// The last samples were silence, for want of packets: what follows fades in.
    silent: bool,
    /// The next block is the last one, and fades out.
    is_leaving: bool,
}

impl ExternalDecoder {
    /// Nothing decoded yet.
    ///
    /// # Errors
    /// Only if memory is exhausted.
    pub(crate) fn new() -> Result<ExternalDecoder, AppError> {
        Ok(ExternalDecoder {
            decoder: Decoder::new()?,
            scratch: Box::new([0.0; LONGEST_VALUES]),
            waiting: VecDeque::with_capacity(LONGEST_VALUES + FRAME_VALUES),
            block: Box::new([0.0; FRAME_VALUES]),
            silent: false,
            is_leaving: false,
        })
    }

    /// Does what was decided.
    pub(crate) fn play(
        &mut self,
        decision: Decision,
        foreign: &mut ExternalRtp,
        output: &mut Output,
        now: Instant,
    ) {
        match decision {
            Decision::OnAir { .. } => output.prepare(),
            Decision::TunedIn { .. } => self.begin(),
            Decision::Decode {
                payload,
                samples,
                skip,
            } => {
                if !self.decode(&payload, samples, skip) {
                    foreign.undecodable();
                }
            }
            Decision::Conceal {
                samples,
                concealment,
            } => self.conceal(samples, concealment),
            Decision::Pad { samples } => {
                (self.waiting).extend(std::iter::repeat_n(0.0, 2 * samples as usize))
            }
            Decision::Play { due, silence, .. } => {
                // No other room has to be in step, so the block is heard when the device is ready.
                let at = due + output.output_latency();
                self.write(
                    silence,
                    Due {
                        at,
                        now,
                        station_ppm: 0.0,
                    },
                    output,
                );
            }
            Decision::OffAir { .. } => output.pause(),
        }
    }

    /// What is played from now on is the last block.
    pub(crate) fn leave(&mut self) {
        self.is_leaving = true;
    }

    /// The first packet heard is usually one from the middle: it must not begin with a click.
    fn begin(&mut self) {
        self.decoder.reset();
        self.waiting.clear();
        self.silent = true;
    }

    fn decode(&mut self, payload: &[u8], samples: u32, skip: u32) -> bool {
        let values = 2 * samples as usize;
        let decoded = self.decoder.decode_any(payload, &mut self.scratch);
        if !decoded.is_ok_and(|made| made == values) {
            return false;
        }
        let heard = &mut self.scratch[2 * skip as usize..values];
        if std::mem::take(&mut self.silent) {
            fade::fade_in_5ms(heard);
        }
        self.waiting.extend(heard.iter());
        true
    }

    fn conceal(&mut self, samples: u32, concealment: Concealment) {
        let values = 2 * samples as usize;
        let spoken = match concealment {
            Concealment::Silence => false,
            Concealment::Extrapolate { .. } => {
                let made = self
                    .decoder
                    .conceal_any(samples as usize, &mut self.scratch);
                made.is_ok_and(|made| made == values)
            }
        };
        let sound = &mut self.scratch[..values];
        if spoken {
            concealment.apply(sound);
        } else {
            sound.fill(0.0);
        }
        self.silent = !spoken || concealment.ends_in_silence();
        self.waiting.extend(sound.iter());
    }

    fn write(&mut self, silence: bool, due: Due, output: &mut Output) {
        for value in self.block.iter_mut() {
            *value = self.waiting.pop_front().unwrap_or(0.0);
        }
        if silence {
            return output.write_silence(due);
        }
        if self.is_leaving {
            fade::fade_out_5ms(&mut self.block[..]);
        }
        output.write(&mut self.block, due);
    }
}
