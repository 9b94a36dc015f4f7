//! A decoder for the packets of one clip, which can be read from any sample on.

use std::num::NonZeroU64;

use lanradio_media::opus::{Decoder, FRAME_VALUES};
use lanradio_wire::fade::{fade_in_5ms, fade_out};

/// Samples of one channel in a frame.
pub(super) const FRAME_SAMPLES: i64 = FRAME_VALUES as i64 / 2;
/// Frames that are decoded and discarded after a jump, so that the decoder is in the right state.
const PREROLL: i64 = 4;

/// The packets of a clip, and the decoded samples around the last read.
#[derive(Default)]
pub(super) struct Reader {
    packets: Vec<Vec<u8>>,
    /// If set, the packets repeat after this many frames.
    pub(super) period: Option<NonZeroU64>,
    /// Created with the first read. Without one, the clip is silent.
    decoder: Option<Decoder>,
    /// Whole frames, of which the first has the number `first_frame`.
    decoded: Vec<f32>,
    first_frame: i64,
    /// Whether the last frame was decoded from a packet, rather than concealed or silent.
    has_sound: bool,
}

impl Reader {
    pub(super) fn extend(&mut self, packets: Vec<Vec<u8>>) {
        self.packets.extend(packets);
    }

    /// Drops the packets from `frames` on.
    pub(super) fn truncate(&mut self, frames: u64) {
        self.packets.truncate(frames as usize);
    }

    /// Stretches `count` samples from `first` on to one block. There is silence wherever there is no packet.
    pub(super) fn read(&mut self, first: i64, count: i64) -> [f32; FRAME_VALUES] {
        self.decode(
            first.div_euclid(FRAME_SAMPLES),
            (first + count).div_euclid(FRAME_SAMPLES),
        );
        let source = &self.decoded[2 * first.rem_euclid(FRAME_SAMPLES) as usize..];
        std::array::from_fn(|value| {
            let position = value as i64 / 2 * count;
            let at = 2 * (position / FRAME_SAMPLES) as usize + value % 2;
            let fraction = (position % FRAME_SAMPLES) as f32 / FRAME_SAMPLES as f32;
            source[at] + fraction * (source[at + 2] - source[at])
        })
    }

    /// Makes `decoded` begin with frame `first` and include frame `last`.
    fn decode(&mut self, first: i64, last: i64) {
        if !(self.first_frame..=self.next_frame()).contains(&first) || self.decoder.is_none() {
            self.decoder = Decoder::new().ok();
            self.decoded.clear();
            self.first_frame = first - PREROLL;
            self.has_sound = false;
        }
        while self.next_frame() <= last {
            let frame = self.decode_next();
            self.decoded.extend(frame);
        }
        self.decoded
            .drain(..(first - self.first_frame) as usize * FRAME_VALUES);
        self.first_frame = first;
    }

    /// Decodes one frame. The first missing one is extrapolated and faded out, and the first one after a hole is faded in.
    fn decode_next(&mut self) -> [f32; FRAME_VALUES] {
        let k = self.next_frame();
        let mut frame = [0.0; FRAME_VALUES];
        let Some(decoder) = &mut self.decoder else {
            return frame;
        };
        let index = u64::try_from(k).ok();
        let index = index.map(|k| self.period.map_or(k, |period| k % period));
        let packet = index.and_then(|k| self.packets.get(usize::try_from(k).ok()?));
        let has_sound = packet.is_some_and(|packet| decoder.decode(packet, &mut frame).is_ok());
        match (std::mem::replace(&mut self.has_sound, has_sound), has_sound) {
            (false, true) if index != Some(0) => fade_in_5ms(&mut frame),
            (_, true) => {}
            (true, false) if decoder.conceal(&mut frame).is_ok() => fade_out(&mut frame),
            (_, false) => frame.fill(0.0),
        }
        frame
    }

    fn next_frame(&self) -> i64 {
        self.first_frame + (self.decoded.len() / FRAME_VALUES) as i64
    }
}
