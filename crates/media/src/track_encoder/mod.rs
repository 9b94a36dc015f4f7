//! Encoding of a source as Opus packets, and the rule by which every node computes track lengths.
//!
//! N samples make ceil((N + 312) / 960) packets: the decoder's output lags by 312 samples, and packets continue until the last sample has
//! come out. No samples make no packet. Fewer than 960 samples make one, because a second packet would hold only the last 6.5 ms of
//! look-ahead.
//!
//! Consecutive sources are encoded as one sound, so that the join is inaudible. The end of one source and the start of the next share a
//! packet, which is the first packet of the next track. If the two tracks end up not playing consecutively, [`Apart`] holds the frames that
//! each needs to sound right alone.

mod stretch;

use super::opus::{
    Encoder, EncoderConfig, FRAME_SAMPLES, FRAME_VALUES, LOOKAHEAD, MAX_PACKET_BYTES, OpusError,
};
use super::source::{Source, SourceError};
use super::tags::Tags;
use lanradio_wire::apart::{Apart, BEGINNING_FRAMES, LAP_FRAMES};

/// The number of packets at the start of a track that are encoded a second time, for use when it does not follow its predecessor.
const FRESH_FRAMES: usize = BEGINNING_FRAMES as usize;
/// Packets that a new encoder produces and discards, to reach the state of the running one.
const RUN_UP: usize = 8;

/// The number of packets for a source of `samples` samples at 48 kHz.
pub fn frames_of(samples: u64) -> u64 {
    match samples {
        0 => 0,
        n if n < FRAME_SAMPLES as u64 => 1,
        n => n
            .saturating_add(LOOKAHEAD as u64)
            .div_ceil(FRAME_SAMPLES as u64),
    }
}

/// Bytes that `samples` samples at 48 kHz need once encoded, offsets and hashes included. VBR keeps the mean bitrate
/// within a few per cent over a track.
pub fn encoded_bytes_estimate(samples: u64, config: EncoderConfig) -> u64 {
    // There are 50 frames a second. Each adds a 2-byte offset, and its share of a 32-byte hash for 50 frames.
    let per_frame = u64::from(config.bitrate_kbps) * 1000 / 8 / 50 + 3;
    frames_of(samples).saturating_mul(per_frame)
}

/// Encodes a source from start to end, and then any sources that follow it gaplessly.
pub struct TrackEncoder {
    source: Source,
    encoder: Encoder,
    config: EncoderConfig,
    /// Decoded samples, interleaved. Those from `used` on have yet to be encoded. Earlier ones are kept as far as [`Apart`] needs them.
    samples: Vec<f32>,
    used: usize,
    packet: Box<[u8; MAX_PACKET_BYTES]>,
    /// Samples per channel read so far, from all sources.
    read: u64,
    /// Packets encoded so far, from all sources.
    encoded: u64,
    input: Input,
    /// The join with the previous source, until `take_apart` has used it.
    joint: Option<Joint>,
}

enum Input {
    Open,
    /// No more samples will come. The error, if any, is returned after the last packet.
    Ended(Option<SourceError>),
}

/// Where two sources meet.
#[derive(Clone, Copy)]
struct Joint {
    /// The number of packets encoded before the join.
    frame: u64,
    /// The number of samples of the first source that spill into later packets.
    rest: usize,
}

impl TrackEncoder {
    /// An encoder at the start of `source`.
    ///
    /// # Errors
    /// [`SourceError::Opus`], for a config outside its limits.
    pub fn new(mut source: Source, config: EncoderConfig) -> Result<TrackEncoder, SourceError> {
        source.keep_tail();
        Ok(TrackEncoder {
            source,
            encoder: Encoder::new(config)?,
            config,
            samples: Vec::new(),
            used: 0,
            packet: Box::new([0; MAX_PACKET_BYTES]),
            read: 0,
            encoded: 0,
            input: Input::Open,
            joint: None,
        })
    }

    /// Puts a frame of silence before the source, so that there is a packet even if it is empty. Call it before the first packet.
    pub fn begin_with_silence(&mut self) {
        self.samples.resize(FRAME_VALUES, 0.0);
        self.read = FRAME_SAMPLES as u64;
    }

    /// Title and artist.
    pub fn tags(&self) -> &Tags {
        self.source.tags()
    }

    /// The total number of packets, if the container declares a length (see [`Source::known_samples`]).
    pub fn known_frames(&self) -> Option<u64> {
        self.source.known_samples().map(frames_of)
    }

    /// The next packet, or `None` at the end. Blocks while the source has no samples.
    ///
    /// # Errors
    /// The source's error is returned once, after all earlier packets including the tail. Later calls return `None`.
    pub fn next_packet(&mut self) -> Result<Option<&[u8]>, SourceError> {
        self.read_frame();
        if !self.has_frame() {
            self.complete();
        }
        self.encode()
    }

    /// The next packet that does not depend on what follows this source, or `None` if there are no more. After that, either
    /// [follow](TrackEncoder::follow) with another source, or get the last one or two packets from [`TrackEncoder::next_packet`].
    ///
    /// # Errors
    /// The source's error is returned once, after these packets. Later calls return `None`.
    pub fn next_full_packet(&mut self) -> Result<Option<&[u8]>, SourceError> {
        self.read_frame();
        self.encode()
    }

    /// The source that is being encoded.
    pub fn source(&self) -> &Source {
        &self.source
    }

    /// Continues with `next` where this source has ended, without a gap. The next packet is the first of a new track.
    pub fn follow(&mut self, mut next: Source) {
        next.keep_tail();
        let before = std::mem::replace(&mut self.source, next);
        let read = self.samples.len();
        let held = self.source.follow(before, &mut self.samples);
        self.read += ((self.samples.len() - read) / 2) as u64;
        self.joint = Some(Joint {
            frame: self.encoded,
            rest: (self.samples.len() - self.used) / 2 + held as usize,
        });
        self.input = Input::Open;
    }

    /// The frames that the current track and its predecessor need to play separately. Call it after each packet. It returns them once,
    /// after the track's first [`BEGINNING_FRAMES`]. A shorter track gets none, and keeps the overlap with its neighbours.
    ///
    /// # Errors
    /// If libopus fails.
    pub fn take_apart(&mut self) -> Result<Option<Apart>, OpusError> {
        let is_due = |joint: &mut Joint| self.encoded == joint.frame + FRESH_FRAMES as u64;
        let Some(joint) = self.joint.take_if(is_due) else {
            return Ok(None);
        };
        let fresh = self.used - FRESH_FRAMES * FRAME_VALUES;
        let boundary = fresh + 2 * joint.rest;
        let mut second = vec![0.0; boundary - fresh];
        second.extend_from_slice(&self.samples[boundary..self.used]);
        Ok(Some(Apart {
            ending: self.ending(fresh, joint.rest)?,
            beginning: encode(&second, 0, self.config)?,
        }))
    }

    /// Encodes the transition from this source, the last of a loop, back to `first`, the reopened first source. The existing packets of
    /// `first` lie on a different frame grid, so the transition is stretched to meet them. Its `beginning` replaces [`LAP_FRAMES`] of those
    /// packets, and is empty if `first` is too short.
    ///
    /// # Errors
    /// If libopus fails.
    pub fn lap(mut self, first: Source) -> Result<Apart, OpusError> {
        self.follow(first);
        let rest = self.joint.map_or(0, |joint| joint.rest);
        let needed = self.used + 2 * (LAP_FRAMES as usize * FRAME_SAMPLES + rest + stretch::REACH);
        let mut has_more = true;
        while has_more && self.samples.len() < needed {
            has_more = self
                .source
                .read(&mut self.samples)
                .is_ok_and(|read| read > 0);
        }
        let run_up = (self.used / FRAME_VALUES).min(RUN_UP);
        let start = self.used - run_up * FRAME_VALUES;
        let ending = self.ending(self.used, rest)?;
        if self.samples.len() < needed {
            return Ok(Apart {
                ending,
                beginning: Vec::new(),
            });
        }
        let extra_frames = (rest + FRAME_SAMPLES / 2) / FRAME_SAMPLES;
        let shift = rest as f64 - (extra_frames * FRAME_SAMPLES) as f64;
        let length = (LAP_FRAMES as usize + extra_frames) * FRAME_SAMPLES;
        let mut sound = self.samples[start..self.used].to_vec();
        sound.extend(stretch::stretch(
            &self.samples,
            self.used / 2,
            length,
            shift,
        ));
        let beginning = encode(&sound, run_up, self.config)?;
        Ok(Apart { ending, beginning })
    }

    /// Encodes the end of a track as if silence followed. Its last `rest` samples start at index `fresh` of the buffer.
    fn ending(&self, fresh: usize, rest: usize) -> Result<Vec<Vec<u8>>, OpusError> {
        let run_up = (fresh / FRAME_VALUES).min(RUN_UP);
        let end = self.samples.len().min(fresh + 2 * rest);
        let mut sound = self.samples[fresh - run_up * FRAME_VALUES..end].to_vec();
        let frames = (rest + LOOKAHEAD).div_ceil(FRAME_SAMPLES);
        sound.resize((run_up + frames) * FRAME_VALUES, 0.0);
        encode(&sound, run_up, self.config)
    }

    fn has_frame(&self) -> bool {
        self.samples.len() - self.used >= FRAME_VALUES
    }

    fn read_frame(&mut self) {
        while !self.has_frame() && matches!(self.input, Input::Open) {
            let kept = (RUN_UP + FRESH_FRAMES) * FRAME_VALUES;
            let dropped = self.used.saturating_sub(kept);
            self.samples.drain(..dropped);
            self.used -= dropped;
            match self.source.read(&mut self.samples) {
                Ok(0) => self.input = Input::Ended(None),
                Ok(read) => self.read += read as u64,
                Err(error) => self.input = Input::Ended(Some(error)),
            }
        }
    }

    /// Ends the last source. Pads its last frame with silence, or adds a silent frame to flush the look-ahead.
    fn complete(&mut self) {
        self.read += self.source.read_tail(&mut self.samples) as u64;
        if !self.has_frame() && self.encoded < frames_of(self.read) {
            self.samples.resize(self.used + FRAME_VALUES, 0.0);
        }
    }

    fn encode(&mut self) -> Result<Option<&[u8]>, SourceError> {
        if !self.has_frame() {
            return match &mut self.input {
                Input::Ended(failure) => failure.take().map_or(Ok(None), Err),
                Input::Open => Ok(None),
            };
        }
        let frame = &self.samples[self.used..self.used + FRAME_VALUES];
        let length = self.encoder.encode(frame, &mut self.packet[..])?;
        self.used += FRAME_VALUES;
        self.encoded += 1;
        Ok(Some(&self.packet[..length]))
    }
}

/// Encodes `samples` with a new encoder, and drops the first `run_up` packets.
fn encode(
    samples: &[f32],
    run_up: usize,
    config: EncoderConfig,
) -> Result<Vec<Vec<u8>>, OpusError> {
    let mut encoder = Encoder::new(config)?;
    let mut packet = [0; MAX_PACKET_BYTES];
    let mut packets = Vec::new();
    for frame in samples.as_chunks::<FRAME_VALUES>().0 {
        let length = encoder.encode(frame, &mut packet)?;
        packets.push(packet[..length].to_vec());
    }
    Ok(packets.split_off(run_up))
}

#[cfg(test)]
mod tests;
