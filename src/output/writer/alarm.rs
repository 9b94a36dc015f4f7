//! The alarm in an output: a sound that repeats in place of everything else, at a volume of its own.
//!
//! It plays only in filler blocks, and the music's blocks are dropped meanwhile. A station that stalls or changes thus cannot disturb it.

use std::sync::Arc;

use crate::output::clip_mixer::ClipMixer;
use crate::output::gain::Gain;
use lanradio_media::opus::FRAME_VALUES;
use lanradio_timetable::alarm::Repeats;
use lanradio_wire::TrackId;
use lanradio_wire::fade::linear_ramp;
use lanradio_wire::room::Volume;
use lanradio_wire::site::Channel;
use lanradio_wire::time::Instant;

/// An alarm that is sounding, or has yet to fade out.
pub(super) struct Alarm {
    /// The instant from which it needs blocks.
    pub(super) from: Instant,
    /// Whether the next block is its last.
    pub(super) is_ending: bool,
    /// Plays the alarm's sound, while any previous sound fades out.
    pub(super) mixer: ClipMixer,
    packets: Arc<Vec<Vec<u8>>>,
    /// Counts the sounds, which gives each its id in the mixer.
    number: u128,
    gain: Gain,
    percent: u16,
    /// The gain of the room's normal sound at the end of the last block.
    pub(super) room_level: f32,
}

impl Alarm {
    pub(super) fn new(from: Instant) -> Alarm {
        Alarm {
            from,
            is_ending: false,
            mixer: ClipMixer::new(),
            packets: Arc::default(),
            number: 0,
            gain: Gain::new(0),
            percent: 0,
            room_level: 1.0,
        }
    }

    pub(super) fn update(&mut self, packets: &Arc<Vec<Vec<u8>>>, repeats: Repeats, percent: u16) {
        if self.packets.is_empty() {
            self.gain = Gain::new(percent);
        }
        if !Arc::ptr_eq(&self.packets, packets) {
            self.mixer.stop(self.id());
            self.packets = Arc::clone(packets);
            self.number += 1;
            self.mixer
                .repeat(self.id(), packets.to_vec(), repeats.period_frames);
        }
        self.mixer.schedule(self.id(), repeats.clock, None);
        if std::mem::replace(&mut self.percent, percent) != percent {
            let is_muted = false;
            self.gain.set(Volume { percent, is_muted });
        }
    }

    /// Replaces the contents of `block`, whose first sample is heard at `at`, with the alarm.
    pub(super) fn replace(
        &mut self,
        block: &mut [f32; FRAME_VALUES],
        channel: Channel,
        at: Instant,
    ) {
        linear_ramp(block, [std::mem::take(&mut self.room_level), 0.0]);
        let mut sound = [0.0; FRAME_VALUES];
        self.mixer.mix(&mut sound, at);
        self.mixer.expire(at);
        self.gain.channel = channel;
        self.gain.apply(&mut sound);
        if self.is_ending {
            linear_ramp(&mut sound, [1.0, 0.0]);
        }
        for (sum, value) in block.iter_mut().zip(sound) {
            *sum += value;
        }
    }

    fn id(&self) -> TrackId {
        TrackId(self.number.to_be_bytes())
    }
}
