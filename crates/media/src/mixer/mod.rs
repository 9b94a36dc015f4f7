//! Mixer for announcements and fades: decodes the songs and the voice, adds them, and encodes the sum (see `station::mix`).
//!
//! The music must not shift by a single sample where mixed frames meet unmixed ones. Decoded audio lags by the encoder's look-ahead, and
//! encoding it again would double that lag. Each frame is therefore built from the end of its own decoded block and the start of the next.

pub mod ducking;

use std::cell::RefCell;
use std::f32::consts::FRAC_PI_2;
use std::ops::Range;

use super::frame_store::FrameStore;
use super::live::LiveBuffer;
use super::opus::{Decoder, Encoder, EncoderConfig, FRAME_VALUES, LOOKAHEAD, MAX_PACKET_BYTES};
use ducking::Ducking;
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::asset::Joint;
use lanradio_wire::fade::linear_ramp;
use lanradio_wire::frames::Frames;
use lanradio_wire::frames::{Outgoing, Recipe, Sound};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, TrackId};

/// Frames that new codecs process and discard. Without prediction, that brings them to the state of codecs that have been running.
const RUN_UP: u64 = 4;

type Block = [f32; FRAME_VALUES];

/// Mixes frames. Consecutive frames are cheapest, because they need no run-up.
#[derive(Default)]
pub struct Mixer {
    /// The encoder's settings.
    pub config: EncoderConfig,
    /// This node's live input.
    pub live: Option<LiveBuffer>,
    codecs: Option<Box<Codecs>>,
}

struct Codecs {
    music: Decoder,
    /// The decoder of the previous song, during a crossfade.
    outgoing: Option<Decoder>,
    voice: Decoder,
    encoder: Encoder,
    ducking: Ducking,
    /// The next frame to encode, and its decoded block.
    next: FrameIndex,
    block: Block,
}

impl Mixer {
    /// Implements [`Frames::mix`]. Returns `None` if libopus fails.
    pub fn mix(
        &mut self,
        index: FrameIndex,
        recipe: &dyn Fn(FrameIndex) -> Recipe,
        live_due: Option<Instant>,
        frames: &dyn Frames,
    ) -> Option<Vec<u8>> {
        let first = index.minus(RUN_UP);
        let mut codecs = match self
            .codecs
            .take()
            .filter(|codecs| (first..=index).contains(&codecs.next))
        {
            Some(codecs) => codecs,
            None => Codecs::at(first, recipe(first), self.config, frames)?,
        };
        let mut live = [0.0; FRAME_VALUES];
        while codecs.next < index {
            codecs.encode(live, recipe(codecs.next.plus(1)), frames)?;
        }
        if let (Some(buffer), Some(due)) = (&mut self.live, live_due) {
            buffer.take(due, &mut live);
            let gain = recipe(index).gain;
            if gain != [1.0; 2] {
                codecs.ducking.add_music(&live);
                linear_ramp(&mut live, codecs.ducking.deepen(gain));
            }
        }
        self.codecs
            .insert(codecs)
            .encode(live, recipe(index.plus(1)), frames)
    }
}

impl Codecs {
    fn at(
        next: FrameIndex,
        recipe: Recipe,
        config: EncoderConfig,
        frames: &dyn Frames,
    ) -> Option<Box<Codecs>> {
        let music = Decoder::new().ok()?;
        let voice = Decoder::new().ok()?;
        let encoder = Encoder::new(config).ok()?;
        let mut codecs = Box::new(Codecs {
            music,
            outgoing: None,
            voice,
            encoder,
            ducking: Ducking::default(),
            next,
            block: [0.0; FRAME_VALUES],
        });
        codecs.block = codecs.decode(recipe, frames);
        Some(codecs)
    }

    fn decode(&mut self, recipe: Recipe, frames: &dyn Frames) -> Block {
        let music = match recipe.music {
            Sound::Stored(asset, k) => asset.packet(k, frames),
            Sound::Live(_) | Sound::Silence => None,
        };
        let voice = recipe.voice.and_then(|(track, k)| frames.packet(track, k));
        let mut block = match recipe.outgoing {
            Some(outgoing) => self.crossfade(outgoing, music, frames),
            None => {
                self.outgoing = None;
                decode_or_silence(&mut self.music, music)
            }
        };
        let spoken = decode_or_silence(&mut self.voice, voice);
        if music.is_some() {
            self.ducking.add_music(&block);
        }
        self.ducking
            .advance(recipe.gain, voice.map(|_| &spoken[..]));
        linear_ramp(&mut block, self.ducking.deepen(recipe.gain));
        for (sum, voice) in block.iter_mut().zip(spoken) {
            *sum += voice;
        }
        block
    }

    /// Decodes both songs of a crossfade, and adds them with equal power.
    fn crossfade(&mut self, old: Outgoing, new: Option<&[u8]>, frames: &dyn Frames) -> Block {
        // The old song keeps its decoder, because a new one would click.
        if self.outgoing.is_none()
            && let Ok(decoder) = Decoder::new()
        {
            self.outgoing = Some(std::mem::replace(&mut self.music, decoder));
        }
        let angle = old.progress.map(|progress| progress * FRAC_PI_2);
        let mut block = decode_or_silence(&mut self.music, new);
        linear_ramp(&mut block, angle.map(f32::sin));
        if let Some(decoder) = &mut self.outgoing {
            let mut fading = decode_or_silence(decoder, frames.packet(old.track, old.packet));
            linear_ramp(&mut fading, angle.map(f32::cos));
            for (sum, fading) in block.iter_mut().zip(fading) {
                *sum += fading;
            }
        }
        block
    }

    /// Adds the next frame's audio to `sum`, and encodes the result. `after` is the recipe of the frame that follows.
    fn encode(&mut self, mut sum: Block, after: Recipe, frames: &dyn Frames) -> Option<Vec<u8>> {
        let after = self.decode(after, frames);
        for (sum, decoded) in sum
            .iter_mut()
            .zip(self.block[2 * LOOKAHEAD..].iter().chain(&after))
        {
            *sum = (*sum + decoded).clamp(-1.0, 1.0);
        }
        self.next = self.next.plus(1);
        self.block = after;
        let mut packet = [0; MAX_PACKET_BYTES];
        let length = self.encoder.encode(&sum, &mut packet).ok()?;
        Some(packet[..length].to_vec())
    }
}

fn decode_or_silence(decoder: &mut Decoder, packet: Option<&[u8]>) -> Block {
    let mut block = [0.0; FRAME_VALUES];
    if packet.is_none_or(|packet| decoder.decode(packet, &mut block).is_err()) {
        decoder.reset();
        block.fill(0.0);
    }
    block
}

/// A frame store together with a mixer, which supply every frame that a node can send.
pub struct StoreAndMixer<'a>(pub &'a FrameStore, pub &'a RefCell<Mixer>);

impl Frames for StoreAndMixer<'_> {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        self.0.packet(track, k)
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        self.0.held_from(track, k)
    }

    fn end(&self, track: TrackId) -> u64 {
        self.0.end(track)
    }

    fn joint_packet(&self, track: TrackId, joint: Joint, k: u64) -> Option<&[u8]> {
        self.0.joint_packet(track, joint, k)
    }

    fn joint_held_from(&self, track: TrackId, joint: Joint, k: u64) -> u64 {
        self.0.joint_held_from(track, joint, k)
    }

    fn artwork_packet(&self, picture: TrackId, k: u64) -> Option<&[u8]> {
        self.0.artwork_packet(picture, k)
    }

    fn artwork_held_from(&self, picture: TrackId, k: u64) -> u64 {
        self.0.artwork_held_from(picture, k)
    }

    fn can_hold(&self, track: TrackId, end: u64) -> bool {
        self.0.can_hold(track, end)
    }

    fn audible(&self, track: TrackId, frames: Range<u64>) -> Option<Range<u64>> {
        self.0.audible(track, frames)
    }

    fn has_room_for(&self, artwork: ArtworkRef) -> bool {
        self.0.has_room_for(artwork)
    }

    fn mix(
        &self,
        index: FrameIndex,
        recipe: &dyn Fn(FrameIndex) -> Recipe,
        live_due: Option<Instant>,
    ) -> Option<Vec<u8>> {
        self.1.borrow_mut().mix(index, recipe, live_due, self.0)
    }

    fn is_live_late(&self) -> bool {
        self.1
            .borrow()
            .live
            .as_ref()
            .is_some_and(LiveBuffer::is_late)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::loudness::tests::{decoded, encoded, peak_db, silence, tone};
    use lanradio_wire::asset::Asset;

    /// Mixes 1 s of a voice from 0.5 s on into 4 s of music, with the timeline's ramps.
    fn announced(music_db: f64, voice: &[f32]) -> Vec<f32> {
        let tracks = [TrackId([1; 16]), TrackId([2; 16])];
        let mut store = FrameStore::new(1 << 20);
        for (track, sound) in tracks.into_iter().zip([&tone(4.0, music_db)[..], voice]) {
            for (packet, k) in encoded(sound).iter().zip(0..) {
                store.keep(Asset::Audio(track), k, packet);
            }
        }
        let gain = |k: u64| {
            let depth = (k as f32 / 25.0).min((175.0 - k as f32) / 75.0);
            10f32.powf(-0.75 * depth.clamp(0.0, 1.0))
        };
        let recipe = |FrameIndex(k)| Recipe {
            music: Sound::Stored(Asset::Audio(tracks[0]), k),
            outgoing: None,
            gain: [gain(k), gain(k + 1)],
            voice: (25..75).contains(&k).then(|| (tracks[1], k - 25)),
        };
        let mut mixer = Mixer::default();
        decoded((0..200).map(|k| mixer.mix(FrameIndex(k), &recipe, None, &store).unwrap()))
    }

    #[test]
    fn loud_music_is_ducked_further_until_the_voice_stands_out() {
        // The levels of the music, of the voice, and of the ducked music.
        for (music_db, voice_db, expected) in [
            (-18.0, -18.0, -33.0),
            (-2.0, -18.0, -31.0),
            (-2.0, -40.0, -32.0),
            (-6.0, -6.0, -21.0),
        ] {
            // The music is measured in a pause of the voice, soon after its beginning, and after its end.
            let voice = [tone(0.06, voice_db), silence(0.14), tone(0.8, voice_db)].concat();
            let heard = announced(music_db, &voice);
            for (from, to) in [(0.62, 0.66), (1.6, 2.0)] {
                let db = peak_db(&heard, from, to);
                assert!(
                    (db - expected).abs() < 1.5,
                    "{music_db}, {voice_db}: {db} at {from} s"
                );
            }
            let rise: Vec<f64> = (100..199)
                .map(|k| peak_db(&heard, f64::from(k) / 50.0, f64::from(k + 1) / 50.0))
                .collect();
            assert!(
                rise.windows(2).all(|two| (two[1] - two[0]).abs() < 1.0),
                "{rise:.1?}"
            );
            assert!((peak_db(&heard, 3.52, 3.6) - music_db).abs() < 0.5);
        }
    }

    #[test]
    fn crossfade_has_equal_power_and_no_click_even_if_an_heir_continues_it() {
        let [old, new] = [TrackId([1; 16]), TrackId([2; 16])];
        let wave = |pitch: f32, n: usize| 0.3 * ((n / 2) as f32 * pitch).sin();
        let mut store = FrameStore::new(1 << 20);
        for (track, pitch) in [(old, 0.13), (new, 0.07)] {
            let sound = Vec::from_iter((0..60 * FRAME_VALUES).map(|n| wave(pitch, n)));
            for (packet, k) in encoded(&sound).iter().zip(0..) {
                store.keep(Asset::Audio(track), k, packet);
            }
        }
        let progress = |k: u64| (k - 20) as f32 / 30.0;
        let recipe = |FrameIndex(k)| Recipe {
            music: match k {
                ..20 => Sound::Stored(Asset::Audio(old), k),
                _ => Sound::Stored(Asset::Audio(new), k - 20),
            },
            outgoing: (20..50).contains(&k).then(|| Outgoing {
                track: old,
                packet: k,
                progress: [progress(k), progress(k + 1)],
            }),
            gain: [1.0; 2],
            voice: None,
        };
        let (mut leader, mut heir) = (Mixer::default(), Mixer::default());
        let heard = decoded((0..60).map(|k| match k {
            ..20 => store.packet(old, k).unwrap().to_vec(),
            20..35 => leader.mix(FrameIndex(k), &recipe, None, &store).unwrap(),
            35..50 => heir.mix(FrameIndex(k), &recipe, None, &store).unwrap(),
            _ => store.packet(new, k - 20).unwrap().to_vec(),
        }));
        for (n, heard) in heard.iter().enumerate().skip(10 * FRAME_VALUES) {
            let faded = n.saturating_sub(20 * FRAME_VALUES);
            let angle = (faded as f32 / (30 * FRAME_VALUES) as f32).min(1.0) * FRAC_PI_2;
            let expected = angle.cos() * wave(0.13, n - 2 * LOOKAHEAD)
                + angle.sin() * wave(0.07, faded.saturating_sub(2 * LOOKAHEAD));
            let frame = n / FRAME_VALUES;
            assert!(
                (heard - expected).abs() < 0.03,
                "frame {frame}: {heard}, not {expected}"
            );
        }
    }

    #[test]
    fn music_stays_aligned_when_mixing_starts_is_taken_over_or_ends() {
        let track = TrackId([1; 16]);
        let mut store = FrameStore::new(1 << 20);
        let tone: Vec<f32> = (0..60 * FRAME_VALUES)
            .map(|n| 0.4 * ((n / 2) as f32 * 0.13).sin())
            .collect();
        let mut encoder = Encoder::new(EncoderConfig::default()).unwrap();
        let mut packet = [0; MAX_PACKET_BYTES];
        for (frame, k) in tone.chunks(FRAME_VALUES).zip(0..) {
            let length = encoder.encode(frame, &mut packet).unwrap();
            store.keep(Asset::Audio(track), k, &packet[..length]);
        }
        let recipe = |index: FrameIndex| Recipe {
            music: Sound::Stored(Asset::Audio(track), index.0),
            outgoing: None,
            gain: [1.0; 2],
            voice: None,
        };
        let (mut leader, mut heir) = (Mixer::default(), Mixer::default());
        let mut decoder = Decoder::new().unwrap();
        for k in 0..60 {
            let packet = match k {
                20..30 => leader.mix(FrameIndex(k), &recipe, None, &store).unwrap(),
                30..40 => heir.mix(FrameIndex(k), &recipe, None, &store).unwrap(),
                _ => store.packet(track, k).unwrap().to_vec(),
            };
            let mut block = [0.0; FRAME_VALUES];
            decoder.decode(&packet, &mut block).unwrap();
            if k >= 10 {
                let sent = &tone[k as usize * FRAME_VALUES - 2 * LOOKAHEAD..];
                let worst = block
                    .iter()
                    .zip(sent)
                    .map(|(heard, sent)| (heard - sent).abs())
                    .fold(0.0, f32::max);
                assert!(
                    worst < 0.03,
                    "frame {k} is off by {worst}; one sample would be 0.05"
                );
            }
        }
    }
}
