//! Playback of RTP streams from other programs.
//!
//! Packets of any duration are decoded in order and cut into the 20 ms blocks that outputs take.

use std::collections::VecDeque;

use super::device::feed::Due;
use super::writer::Output;
use crate::base::error::AppError;
use lanradio_core::playout::external_rtp::{ExternalRtp, Output as Decision};
use lanradio_media::opus::{Decoder, FRAME_VALUES, LONGEST_VALUES};
use lanradio_wire::fade::{self, Concealment};
use lanradio_wire::time::Instant;

/// The decoder for foreign streams, with the decoded samples that do not fill a block yet.
pub(crate) struct ExternalDecoder {
    decoder: Decoder,
    scratch: Box<[f32; LONGEST_VALUES]>,
    /// Decoded samples that wait to be played: at most the longest packet plus a block.
    waiting: VecDeque<f32>,
    block: Box<[f32; FRAME_VALUES]>,
    /// Whether the last samples were silence because packets were missing. The next sound then fades in.
    silent: bool,
    /// The next block is the last one, and fades out.
    is_leaving: bool,
}

impl ExternalDecoder {
    /// Creates a decoder with no queued samples.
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

    /// Carries out one of the player's decisions.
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
                self.waiting
                    .extend(std::iter::repeat_n(0.0, 2 * samples as usize));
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

    /// Makes the next block the last one, which fades out.
    pub(crate) fn leave(&mut self) {
        self.is_leaving = true;
    }

    /// Prepares for a new stream. The first packet usually comes from its middle, so it fades in to avoid a click.
    fn begin(&mut self) {
        self.decoder.reset();
        self.waiting.clear();
        self.silent = true;
    }

    fn decode(&mut self, payload: &[u8], samples: u32, skip: u32) -> bool {
        let values = 2 * samples as usize;
        let decoded = self.decoder.decode_any(payload, &mut self.scratch);
        if !decoded.is_ok_and(|count| count == values) {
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
        let is_extrapolated = match concealment {
            Concealment::Silence => false,
            Concealment::Extrapolate { .. } => {
                let concealed = self
                    .decoder
                    .conceal_any(samples as usize, &mut self.scratch);
                concealed.is_ok_and(|count| count == values)
            }
        };
        let sound = &mut self.scratch[..values];
        if is_extrapolated {
            concealment.apply(sound);
        } else {
            sound.fill(0.0);
        }
        self.silent = !is_extrapolated || concealment.ends_in_silence();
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
