//! MPEG audio decoder: rusty_mp3 for MP3, and symphonia for layers 1 and 2.
//!
//! symphonia 0.6 rejects MP3 files whose channels switch block length at different times, as recorders write them, and decodes mixed blocks
//! as full-scale noise. rusty_mp3 handles both.

use std::f32::consts::FRAC_1_SQRT_2;

use rusty_mp3::Mp3Decode;
use rusty_mp3::decode::{GranuleWork, TransformState};
use rusty_mp3::frame::{BlockType, ChannelMode, GranuleSideInfo};
use rusty_mp3::header::FrameHeader;
use rusty_mp3::tables::sfb_short_offsets;
use symphonia::core::audio::{AudioSpec, Channels};
use symphonia::core::codecs::audio::{AudioCodecParameters, AudioDecoder};
use symphonia::core::packet::Packet;
use symphonia::core::units::{Duration, Timestamp};

use super::{DecodeFailure, trim};
use crate::readers::{MpegHeader, SyncHeader};

/// The size of the bit reservoir, in bytes: how far back in earlier frames a frame's data may begin.
const MAX_RESERVOIR: usize = 511;

/// Decodes a track of layer 1, 2 or 3, whose rate and channels may change.
#[derive(Default)]
pub(crate) struct MpegTrack {
    layer_3: Mp3Decode,
    filters: TransformState,
    /// Bytes in the bit reservoir that the next frame may refer to.
    reservoir: usize,
    /// The decoder for layers 1 and 2, and the header that it was created for.
    other: Option<(MpegHeader, Box<dyn AudioDecoder>)>,
    /// Scratch planes, so that the partial output of a damaged packet never reaches the caller.
    decoded: Vec<Vec<f32>>,
}

impl MpegTrack {
    /// Decodes a packet, which holds one frame or, in some containers, several.
    pub(crate) fn decode(
        &mut self,
        packet: &Packet,
        planes: &mut Vec<Vec<f32>>,
        spec: &mut AudioSpec,
    ) -> Result<(), DecodeFailure> {
        let mut decoded = std::mem::take(&mut self.decoded);
        for plane in &mut decoded {
            plane.clear();
        }
        let mut rest = &packet.data[..];
        while let Some(header) = MpegHeader::read(rest) {
            let Some((frame, after)) = rest.split_at_checked(header.bytes) else {
                break;
            };
            rest = after;
            let channels = header.channels();
            decoded.resize_with(usize::from(channels), Vec::new);
            match header.layer {
                3 => self.decode_layer_3(frame, &mut decoded)?,
                _ => self.decode_other(header, frame, &mut decoded)?,
            }
            if spec.rate() != header.rate || spec.channels().count() != usize::from(channels) {
                *spec = AudioSpec::new(header.rate, Channels::Discrete(channels));
            }
        }
        if decoded.iter().all(Vec::is_empty) {
            return Err("a packet contains no complete frame".to_owned());
        }
        trim(packet, &mut decoded);
        self.decoded = std::mem::replace(planes, decoded);
        Ok(())
    }

    fn decode_layer_3(
        &mut self,
        frame: &[u8],
        planes: &mut [Vec<f32>],
    ) -> Result<(), DecodeFailure> {
        // If this frame is unreadable, the reservoir stays empty. Older data would decode as noise in the next frame.
        let reservoir = std::mem::take(&mut self.reservoir);
        let header = frame.first_chunk().ok_or("a frame has no header")?;
        let header = FrameHeader::parse(*header).map_err(|error| error.to_string())?;
        let start = if header.crc_protected { 6 } else { 4 };
        let parts = frame
            .get(start..)
            .and_then(|frame| frame.split_at_checked(header.side_info_len()));
        let (side, data) = parts.ok_or("a frame is too short")?;
        // `main_data_begin`, the distance back to this frame's data, has nine bits in MPEG-1 and eight otherwise.
        let is_version_1 = header.version.granules() == 2;
        let begin = if is_version_1 {
            usize::from(side[0]) << 1 | usize::from(side[1] >> 7)
        } else {
            usize::from(side[0])
        };
        let silence;
        let (side, begin) = if begin > reservoir {
            // A file that was cut starts with frames that refer to missing data. Decode such a frame as silence, and keep its data for the
            // next one.
            silence = silent_side_info(side.len(), reservoir, is_version_1);
            (&silence[..], reservoir)
        } else {
            (side, begin)
        };
        let granules = self.layer_3.decode_frame_entropy(&header, side, data);
        let granules = granules.map_err(|error| error.to_string())?;
        self.reservoir = (begin + data.len()).min(MAX_RESERVOIR);
        let channels = planes.len();
        let mut samples: Vec<f32> = Vec::new();
        for mut granule in granules {
            correct_mid_side(&header, &mut granule);
            let GranuleWork { side, spectrum } = &mut granule;
            self.filters
                .granule_to_pcm(side, spectrum, channels, &mut samples);
        }
        for (channel, plane) in planes.iter_mut().enumerate() {
            plane.extend(samples.chunks_exact(channels).map(|frame| frame[channel]));
        }
        Ok(())
    }

    fn decode_other(
        &mut self,
        header: MpegHeader,
        frame: &[u8],
        planes: &mut [Vec<f32>],
    ) -> Result<(), DecodeFailure> {
        let suits = |(made_for, _): &(MpegHeader, _)| {
            made_for.is_same_stream(header) && made_for.channels() == header.channels()
        };
        if !self.other.as_ref().is_some_and(suits) {
            let mut params = AudioCodecParameters::new();
            params
                .for_codec(header.codec())
                .with_sample_rate(header.rate)
                .with_channels(Channels::Discrete(header.channels()));
            let codecs = symphonia::default::get_codecs();
            let decoder = codecs.make_audio_decoder(&params, &Default::default());
            self.other = Some((header, decoder.map_err(|error| error.to_string())?));
        }
        let Some((_, decoder)) = &mut self.other else {
            return Ok(());
        };
        let packet = Packet::new(0, Timestamp::ZERO, Duration::new(header.samples), frame);
        let samples = decoder.decode(&packet).map_err(|error| error.to_string())?;
        let mut new: Vec<Vec<f32>> = Vec::new();
        samples.copy_to_vecs_planar(&mut new);
        for (plane, new) in planes.iter_mut().zip(new) {
            plane.extend(new);
        }
        Ok(())
    }
}

/// Corrects mid/side decoding. The standard applies it to the lines in bitstream order, and reorders short blocks afterwards (ISO 11172-3,
/// 2.4.3.4). rusty_mp3 1.0 reorders first, which gives a different result if only one channel has short blocks.
fn correct_mid_side(header: &FrameHeader, granule: &mut GranuleWork) {
    let is_short = |side: &GranuleSideInfo| side.block_type == BlockType::Short;
    let [first, second] = &granule.side;
    let joint = ChannelMode::JointStereo {
        ms_stereo: true,
        intensity_stereo: false,
    };
    if header.channel_mode != joint || is_short(first) == is_short(second) {
        return;
    }
    let short = usize::from(is_short(second));
    let order = short_block_order(header.sample_rate, granule.side[short].mixed_block);
    let [left, right] = &mut granule.spectrum.lines;
    sum_and_difference(left, right);
    let in_order = granule.spectrum.lines[short];
    for (written, place) in order.iter().enumerate() {
        granule.spectrum.lines[short][written] = in_order[*place];
    }
    let [left, right] = &mut granule.spectrum.lines;
    sum_and_difference(left, right);
    let in_bitstream_order = granule.spectrum.lines[short];
    for (written, place) in order.iter().enumerate() {
        granule.spectrum.lines[short][*place] = in_bitstream_order[written];
    }
}

/// Converts between mid/side and left/right. The transform is its own inverse.
fn sum_and_difference(left: &mut [f32], right: &mut [f32]) {
    for (left, right) in left.iter_mut().zip(right) {
        (*left, *right) = (
            (*left + *right) * FRAC_1_SQRT_2,
            (*left - *right) * FRAC_1_SQRT_2,
        );
    }
}

/// The position of each line of a short block after reordering. A band's three windows are consecutive in the bitstream, and interleaved
/// afterwards.
fn short_block_order(rate: u32, mixed: bool) -> Vec<usize> {
    let bands = sfb_short_offsets(rate).map(usize::from);
    // The first bands of a mixed block are long.
    let first = if mixed { 3 } else { 0 };
    let mut order: Vec<usize> = (0..3 * bands[first]).collect();
    for band in bands[first..].windows(2) {
        let width = band[1] - band[0];
        let lines = (0..3).flat_map(|block| (0..width).map(move |line| block + 3 * line));
        order.extend(lines.map(|line| 3 * band[0] + line));
    }
    order
}

/// Side information for a silent frame, whose data begin `reservoir` bytes earlier and are empty.
fn silent_side_info(length: usize, reservoir: usize, is_version_1: bool) -> Vec<u8> {
    let begin = if is_version_1 {
        reservoir << 7
    } else {
        reservoir.min(255) << 8
    };
    let mut side = vec![0; length];
    side[..2].copy_from_slice(&(begin as u16).to_be_bytes());
    side
}
