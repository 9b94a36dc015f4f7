//! Opus encoder and decoder with the settings that every node shares.
//!
//! lanradio always encodes 48 kHz stereo in 20 ms frames with inter-frame prediction disabled, but can decode other Opus streams. Without
//! prediction, a decoder is exact again within four packets of a gap or a join instead of forty, at a cost of 0.06 dB at 128 kbit/s. A lost
//! packet therefore costs one frame, and eight frames of pre-roll are exact. In-band FEC stays off, because it carries nothing for music
//! and forces libopus into hybrid mode.

use opus as libopus;

use lanradio_wire::media::MAX_PAYLOAD_BYTES;

/// Samples of one frame, per channel: 20 ms at 48 kHz.
pub const FRAME_SAMPLES: usize = 960;
/// Values of one frame, interleaved left and right.
pub const FRAME_VALUES: usize = 2 * FRAME_SAMPLES;
/// The largest packet of one 20 ms frame, in bytes (RFC 6716, section 3.4, R2).
pub const MAX_PACKET_BYTES: usize = MAX_PAYLOAD_BYTES;
/// Values of the longest packet that any Opus encoder produces: 120 ms.
pub const LONGEST_VALUES: usize = 6 * FRAME_VALUES;
/// Samples per channel of the shortest frame, 2.5 ms: libopus conceals multiples of it.
const GRAIN_SAMPLES: usize = 120;
/// Samples per channel by which the decoder's output lags behind the encoder's input.
pub const LOOKAHEAD: usize = 312;

/// The limits of `EncoderConfig::bitrate_kbps` (libopus's own).
pub const BITRATE_KBPS: std::ops::RangeInclusive<u32> = 6..=510;
/// The largest `EncoderConfig::complexity` (libopus's own).
pub const MAX_COMPLEXITY: u8 = 10;

/// Higher values add a tonality analysis and a second stereo search, which cost much and gain nothing audible (`docs/design/how-it-works.md#encoder-complexity`).
const DEFAULT_COMPLEXITY: u8 = 6;

/// An error from libopus, or an argument that was rejected before reaching it.
#[derive(Debug, thiserror::Error)]
pub enum OpusError {
    /// A bitrate outside [`BITRATE_KBPS`].
    #[error("a bitrate of {0} kbit/s is out of range: choose 6 to 510")]
    Bitrate(u32),
    /// A complexity above [`MAX_COMPLEXITY`].
    #[error("a complexity of {0} is out of range: choose 0 to 10")]
    Complexity(u8),
    /// A frame to encode that is not [`FRAME_VALUES`] long.
    #[error("cannot encode a frame of {0} values: expected 1920")]
    FrameLength(usize),
    /// An empty packet. Use [`Decoder::conceal`] for a missing one.
    #[error("cannot decode an empty packet")]
    Empty,
    /// A packet whose duration is not 20 ms.
    #[error("cannot decode a packet of {0} samples: expected 960")]
    PacketDuration(usize),
    /// The encoder has an unexpected look-ahead, which would make track lengths wrong.
    #[error("libopus has a look-ahead of {0} samples, but lanradio requires 312")]
    Lookahead(i32),
    /// libopus returned an error.
    #[error("{action}: {cause}")]
    Library {
        /// The operation that failed.
        action: &'static str,
        /// libopus's description of the error.
        cause: &'static str,
    },
}

impl OpusError {
    fn during(action: &'static str) -> impl Fn(libopus::Error) -> OpusError {
        move |error| OpusError::Library {
            action,
            cause: error.description(),
        }
    }
}

/// The encoder settings that a user can choose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EncoderConfig {
    /// Mean bitrate (VBR), 6 to 510 kbit/s.
    pub bitrate_kbps: u32,
    /// 0 (cheapest) to 10 (best).
    pub complexity: u8,
}

impl Default for EncoderConfig {
    fn default() -> Self {
        EncoderConfig {
            bitrate_kbps: 128,
            complexity: DEFAULT_COMPLEXITY,
        }
    }
}

impl EncoderConfig {
    /// Rejects settings that libopus would reject, with an error that states the limits.
    pub fn check(&self) -> Result<(), OpusError> {
        if !BITRATE_KBPS.contains(&self.bitrate_kbps) {
            return Err(OpusError::Bitrate(self.bitrate_kbps));
        }
        if self.complexity > MAX_COMPLEXITY {
            return Err(OpusError::Complexity(self.complexity));
        }
        Ok(())
    }
}

/// Encodes interleaved stereo at 48 kHz as 20 ms packets.
pub struct Encoder {
    inner: libopus::Encoder,
}

impl Encoder {
    /// An encoder at the start of a track.
    ///
    /// # Errors
    /// The config is out of range, memory is exhausted, or libopus has an unexpected look-ahead.
    pub fn new(config: EncoderConfig) -> Result<Encoder, OpusError> {
        config.check()?;
        let failed = OpusError::during("creating an Opus encoder");
        let mut inner = libopus::Encoder::new(
            super::SAMPLE_RATE,
            libopus::Channels::Stereo,
            libopus::Application::Audio,
        )
        .map_err(&failed)?;
        let bits = libopus::Bitrate::Bits(config.bitrate_kbps as i32 * 1000);
        inner.set_bitrate(bits).map_err(&failed)?;
        inner
            .set_complexity(i32::from(config.complexity))
            .map_err(&failed)?;
        inner.set_prediction_disabled(true).map_err(&failed)?;
        inner.set_inband_fec(false).map_err(&failed)?;
        inner.set_packet_loss_perc(0).map_err(&failed)?;
        let lookahead = inner.get_lookahead().map_err(&failed)?;
        if lookahead != LOOKAHEAD as i32 {
            return Err(OpusError::Lookahead(lookahead));
        }
        Ok(Encoder { inner })
    }

    /// Encodes [`FRAME_VALUES`] values into `out`, and returns the packet's length. It is at most [`MAX_PACKET_BYTES`], even if `out` is
    /// longer.
    ///
    /// # Errors
    /// The frame has the wrong length, or `out` is too small for libopus.
    pub fn encode(&mut self, frame: &[f32], out: &mut [u8]) -> Result<usize, OpusError> {
        if frame.len() != FRAME_VALUES {
            return Err(OpusError::FrameLength(frame.len()));
        }
        let room = out.len().min(MAX_PACKET_BYTES);
        self.inner
            .encode_float(frame, &mut out[..room])
            .map_err(OpusError::during("encoding an Opus packet"))
    }
}

/// Decodes 20 ms packets to interleaved stereo at 48 kHz.
pub struct Decoder {
    inner: libopus::Decoder,
}

impl Decoder {
    /// A decoder at the start of a track.
    ///
    /// # Errors
    /// Only if memory is exhausted.
    pub fn new() -> Result<Decoder, OpusError> {
        libopus::Decoder::new(super::SAMPLE_RATE, libopus::Channels::Stereo)
            .map(|inner| Decoder { inner })
            .map_err(OpusError::during("creating an Opus decoder"))
    }

    /// Decodes one packet. The output may exceed ±1.
    ///
    /// # Errors
    /// The packet is empty, does not last 20 ms (which leaves the decoder's state untouched), or cannot be decoded. `out` is then
    /// unspecified.
    pub fn decode(
        &mut self,
        packet: &[u8],
        out: &mut [f32; FRAME_VALUES],
    ) -> Result<(), OpusError> {
        if packet.is_empty() {
            return Err(OpusError::Empty);
        }
        let action = OpusError::during("decoding an Opus packet");
        let samples = self.inner.get_nb_samples(packet).map_err(&action)?;
        if samples != FRAME_SAMPLES {
            return Err(OpusError::PacketDuration(samples));
        }
        match self.inner.decode_float(packet, out, false) {
            Ok(FRAME_SAMPLES) => Ok(()),
            Ok(other) => Err(OpusError::PacketDuration(other)),
            Err(error) => Err(action(error)),
        }
    }

    /// Conceals one missing frame. libopus does not fade out over a long gap, so the caller must.
    ///
    /// # Errors
    /// Only on a fault inside libopus.
    pub fn conceal(&mut self, out: &mut [f32; FRAME_VALUES]) -> Result<(), OpusError> {
        let action = OpusError::during("concealing a frame");
        match self.inner.decode_float(&[], out, false) {
            Ok(FRAME_SAMPLES) => Ok(()),
            Ok(other) => Err(OpusError::PacketDuration(other)),
            Err(error) => Err(action(error)),
        }
    }

    /// Decodes a mono or stereo packet of any duration, and returns the number of values written. The output may exceed ±1.
    ///
    /// # Errors
    /// A packet that is empty or that libopus cannot decode. `out` is then unspecified.
    pub fn decode_any(
        &mut self,
        packet: &[u8],
        out: &mut [f32; LONGEST_VALUES],
    ) -> Result<usize, OpusError> {
        if packet.is_empty() {
            return Err(OpusError::Empty);
        }
        let decoded = self.inner.decode_float(packet, out, false);
        decoded
            .map(|samples| 2 * samples)
            .map_err(OpusError::during("decoding an Opus packet"))
    }

    /// Conceals `samples` missing samples, at most [`FRAME_SAMPLES`], and returns the number of values written.
    ///
    /// # Errors
    /// Only on a fault inside libopus.
    pub fn conceal_any(
        &mut self,
        samples: usize,
        out: &mut [f32; LONGEST_VALUES],
    ) -> Result<usize, OpusError> {
        let samples = samples.min(FRAME_SAMPLES);
        let rounded_up = samples.next_multiple_of(GRAIN_SAMPLES);
        let concealed = self
            .inner
            .decode_float(&[], &mut out[..2 * rounded_up], false)
            .map_err(OpusError::during("concealing samples"))?;
        Ok(2 * concealed.min(samples))
    }

    /// Resets the decoder for the start of a track.
    pub fn reset(&mut self) {
        // OPUS_RESET_STATE cannot fail on a decoder that exists.
        let _ = self.inner.reset_state();
    }
}

/// The 16-bit sample of a decoded float: × 32768, rounded half to even, clamped; identical to libopus's own 16-bit
/// output. NaN becomes 0.
pub fn sample_to_i16(value: f32) -> i16 {
    // `as` saturates at the ends and maps NaN to 0.
    (value * 32768.0).round_ties_even() as i16
}

#[cfg(test)]
mod tests;
