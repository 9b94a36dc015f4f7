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

/// How many packets at the beginning of a track are made a second time, for when it does not follow its neighbour.
const FRESH_FRAMES: usize = BEGINNING_FRAMES as usize;
/// Packets that a new encoder makes for nothing, to be where the old one was.
const RUN_UP: usize = 8;

/// Packets of a source with `samples` samples at 48 kHz.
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
    // 50 frames a second; 2 bytes of offset a frame, and a hash of 32 for 50 frames.
    let per_frame = u64::from(config.bitrate_kbps) * 1000 / 8 / 50 + 3;
    frames_of(samples).saturating_mul(per_frame)
}

/// Encodes a source from its beginning to its end, and others after it.
pub struct TrackEncoder {
    source: Source,
    encoder: Encoder,
    config: EncoderConfig,
    /// Decoded samples, interleaved: from `used` on not yet encoded; of those before, as many as [`Apart`] needs.
    samples: Vec<f32>,
    used: usize,
    packet: Box<[u8; MAX_PACKET_BYTES]>,
    /// Samples per channel read so far, and packets made, of all sources.
    read: u64,
    made: u64,
    input: Input,
    /// Where the source that is read now began, until it has been taken apart from the one before it.
    joint: Option<Joint>,
}

enum Input {
    Open,
    /// No more samples will come; what was wrong is told after the last packet.
    Ended(Option<SourceError>),
}

/// Where two sources meet.
#[derive(Clone, Copy)]
struct Joint {
    /// Packets made before.
    frame: u64,
    /// Samples of the first source in the packets from there on.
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
            made: 0,
            input: Input::Open,
            joint: None,
        })
    }

    /// Title and artist.
    pub fn tags(&self) -> &Tags {
        self.source.tags()
    }

    /// How many packets there will be, if the container knows (see [`Source::known_samples`]).
    pub fn known_frames(&self) -> Option<u64> {
        self.source.known_samples().map(frames_of)
    }

    /// The next packet; `None` at the end. Waits for a slow reader.
    ///
    /// # Errors
    /// What the source says, once, after the packets of everything before, tail included; then `None`.
    pub fn next_packet(&mut self) -> Result<Option<&[u8]>, SourceError> {
        self.read_frame();
        if !self.has_frame() {
            self.complete();
        }
        self.encode()
    }

    /// The next packet that needs nothing of what comes after this source; `None` at the end. Then either another source is to
    /// [follow](TrackEncoder::follow), or [`TrackEncoder::next_packet`] has the last one or two.
    ///
    /// # Errors
    /// What the source says, once, after these packets; then `None`.
    pub fn next_full_packet(&mut self) -> Result<Option<&[u8]>, SourceError> {
        self.read_frame();
        self.encode()
    }

    /// Goes on with `next` where this source has ended, as if both were one. The next packet is the first one of a new track.
    pub fn follow(&mut self, mut next: Source) {
        next.keep_tail();
        let before = std::mem::replace(&mut self.source, next);
        let read = self.samples.len();
        let held = self.source.follow(before, &mut self.samples);
        self.read += ((self.samples.len() - read) / 2) as u64;
        self.joint = Some(Joint {
            frame: self.made,
            rest: (self.samples.len() - self.used) / 2 + held as usize,
        });
        self.input = Input::Open;
    }

    /// The track that is encoded now and the one before it, for when they do not follow each other: to be asked for after each
    /// packet, and there once, after the first [`BEGINNING_FRAMES`]. What is shorter keeps the sound of its neighbours.
    ///
    /// # Errors
    /// If libopus fails.
    pub fn take_apart(&mut self) -> Result<Option<Apart>, OpusError> {
        let is_time = |joint: &mut Joint| self.made == joint.frame + FRESH_FRAMES as u64;
        let Some(joint) = self.joint.take_if(is_time) else {
            return Ok(None);
        };
        let fresh = self.used - FRESH_FRAMES * FRAME_VALUES;
        let meet = fresh + 2 * joint.rest;
        let mut second = vec![0.0; meet - fresh];
        second.extend_from_slice(&self.samples[meet..self.used]);
        Ok(Some(Apart {
            ending: self.ending(fresh, joint.rest)?,
            beginning: encode(&second, 0, self.config)?,
        }))
    }

    /// This source is the last one of a loop, and `first` the one with which it began, anew: what leads from here into its packets,
    /// which lie on another grid. Its `beginning` replaces [`LAP_FRAMES`] of them; there is none if it is too short.
    ///
    /// # Errors
    /// If libopus fails.
    pub fn lap(mut self, first: Source) -> Result<Apart, OpusError> {
        self.follow(first);
        let rest = self.joint.map_or(0, |joint| joint.rest);
        let needed = self.used + 2 * (LAP_FRAMES as usize * FRAME_SAMPLES + rest + stretch::REACH);
        let mut more = true;
        while more && self.samples.len() < needed {
            more = self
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
        let more = (rest + FRAME_SAMPLES / 2) / FRAME_SAMPLES;
        let shift = rest as f64 - (more * FRAME_SAMPLES) as f64;
        let length = (LAP_FRAMES as usize + more) * FRAME_SAMPLES;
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

    /// The packets of a sound of which the last `rest` samples come from `fresh` on, and of nothing after it.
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
            let gone = self.used.saturating_sub(kept);
            self.samples.drain(..gone);
            self.used -= gone;
            match self.source.read(&mut self.samples) {
                Ok(0) => self.input = Input::Ended(None),
                Ok(read) => self.read += read as u64,
                Err(error) => self.input = Input::Ended(Some(error)),
            }
        }
    }

    /// Nothing comes after this source: its last frame is completed with silence, or one of silence added for the look-ahead.
    fn complete(&mut self) {
        self.read += self.source.read_tail(&mut self.samples) as u64;
        if !self.has_frame() && self.made < frames_of(self.read) {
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
        self.made += 1;
        Ok(Some(&self.packet[..length]))
    }
}

/// The packets of a new encoder, without the first `run_up`.
fn encode(
    samples: &[f32],
    run_up: usize,
    config: EncoderConfig,
) -> Result<Vec<Vec<u8>>, OpusError> {
    let mut encoder = Encoder::new(config)?;
    let mut packet = [0; MAX_PACKET_BYTES];
    let mut packets = Vec::new();
    for frame in samples.chunks_exact(FRAME_VALUES) {
        let length = encoder.encode(frame, &mut packet)?;
        packets.push(packet[..length].to_vec());
    }
    Ok(packets.split_off(run_up))
}

#[cfg(test)]
mod tests;
