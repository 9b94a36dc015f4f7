//! Feeds blocks into a sound device's ring buffer: resampled, on time and without clicks.
//!
//! The resampler is a filter, so its latest input comes out 1.3 ms later, with the next block. When no block follows, the remainder is
//! flushed. When a block follows a gap, the remainder is discarded, because the gap has already been heard. Sound that is cut off fades out
//! over 5 ms, and sound that starts fades in.
//!
//! Each block must leave the device at its scheduled instant. The model of the device's clock, which learns from every callback, says when
//! that is. Blocks that arrive before the model is ready are dropped, so the caller holds them back for as long as it can.

use std::sync::atomic::Ordering;
use std::time::Duration;

use ringbuf::traits::Consumer;

use crate::output::device::clock::{DeviceClock, Learned};
use crate::output::device::fader::Scaling;
use crate::output::device::latency;
use crate::output::device::servo::{Placement, Servo, TAIL};
use crate::output::device::stream::Feed;
use lanradio_media::SAMPLE_RATE;
use lanradio_media::device_rate::{DELAY, DeviceRate};
use lanradio_media::opus::FRAME_VALUES;
use lanradio_wire::fade;
use lanradio_wire::ids::FRAME;
use lanradio_wire::report::Timing;
use lanradio_wire::time::Instant;

/// The number of values in a 5 ms fade.
const FADE_VALUES: usize = FRAME_VALUES / 4;
/// The fade of sound that is taken back ends this long before the next block. That leaves room for the resampler's delay, and for a
/// change in the estimate of the device's clock.
const FADE_MARGIN: Duration = DELAY.saturating_add(Duration::from_millis(1));
/// The shortest such fade, for when the device has already taken its beginning.
const MIN_FADE: Duration = Duration::from_millis(5);
/// The chunk in which silence is pushed into the ring.
const SILENCE: [f32; 960] = [0.0; 960];

/// When a block is to be heard.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Due {
    /// When its first sample should leave the device.
    pub(crate) at: Instant,
    /// The current time.
    pub(crate) now: Instant,
    /// How much faster the station clock runs than the local one, in parts per million.
    pub(crate) station_ppm: f64,
}

impl Due {
    /// A block that is due immediately.
    #[cfg(test)]
    pub(crate) fn now(now: Instant) -> Due {
        Due {
            at: now,
            now,
            station_ppm: 0.0,
        }
    }
}

/// A device's synchronisation error and drift.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct InStep {
    /// How late samples leave the device, in µs, averaged over a second.
    pub error_us: f64,
    /// How much faster the station clock runs than the device, in parts per million.
    pub drift_ppm: f64,
}

impl InStep {
    /// The same values as integers, for reports to other nodes.
    pub(crate) fn timing(self) -> Timing {
        Timing {
            sync_us: self.error_us.round() as i32,
            drift_ppb: (self.drift_ppm * 1e3).round() as i32,
        }
    }
}

/// The state that the listener's thread keeps for an open device.
pub(crate) struct DeviceFeed {
    feed: Feed,
    rate: DeviceRate,
    clock: DeviceClock,
    servo: Servo,
    output_latency: Option<Duration>,
    /// The output latency that the playout buffer allows; `None` if there is no limit.
    pub(crate) budget: Option<Duration>,
    /// What the device takes even if the budget is smaller, because it could not keep up with that.
    pub(crate) least_latency: Duration,
    /// How the next block follows the volume.
    pub(crate) scaling: Scaling,
    station_ppm: f64,
    missing_seen: u64,
    moves_seen: u32,
    /// The end of the last block, reversed. It supplies a fade-out when the next block does not arrive.
    reversed_tail: [f32; FADE_VALUES],
}

impl DeviceFeed {
    /// Creates the feed for a newly opened device. `learned` is the device's skew from an earlier run.
    ///
    /// # Errors
    /// The device's sample rate, if it is not supported.
    pub(crate) fn new(feed: Feed, learned: Option<Learned>) -> Result<DeviceFeed, String> {
        Ok(DeviceFeed {
            rate: DeviceRate::new(feed.rate)?,
            clock: DeviceClock::new(feed.rate, learned).of_kind(feed.kind),
            servo: Servo::default(),
            output_latency: None,
            budget: None,
            least_latency: Duration::ZERO,
            scaling: Scaling::PLAIN,
            station_ppm: 0.0,
            missing_seen: 0,
            moves_seen: 0,
            reversed_tail: [0.0; FADE_VALUES],
            feed,
        })
    }

    /// The time from a sample leaving the ring until it is heard.
    pub(crate) fn latency(&self) -> Duration {
        let latency_us = self.clock.latency_us();
        latency_us.map_or(self.feed.period * 3, |us| {
            Duration::from_micros(us as u64) + self.feed.period
        })
    }

    /// How long before its playout time a block has to be written; `None` until that is known.
    pub(crate) fn output_latency(&self) -> Option<Duration> {
        self.output_latency
    }

    /// The synchronisation error and drift; `None` while nothing plays.
    pub(crate) fn in_step(&self) -> Option<InStep> {
        self.servo.error_us().map(|error_us| InStep {
            error_us,
            drift_ppm: self.clock.slow_ppm() + self.station_ppm,
        })
    }

    /// The device's measured skew, to be stored for the next run.
    pub(crate) fn learned(&self) -> Option<Learned> {
        self.clock.learned()
    }

    /// Passes the ticks of new callbacks to the device clock, and updates the output latency.
    pub(crate) fn process_ticks(&mut self) {
        while let Some(tick) = self.feed.ticks.try_pop() {
            self.clock.handle_tick(&tick);
        }
        if self.clock.latency_us().is_some() {
            let allowed = self.budget.map(|budget| budget.max(self.least_latency));
            let latency = latency::output_latency(self.latency(), allowed, self.output_latency);
            self.output_latency = Some(latency);
            let is_slow = allowed.is_some_and(|allowed| latency > allowed);
            self.feed.health.is_slow.store(is_slow, Ordering::Relaxed);
        }
    }

    /// Sets the room's volume as a factor, also for the sound that is in the ring.
    pub(crate) fn set_volume(&self, volume: f32) {
        self.feed.fader.set_volume(volume);
    }

    /// How long after `at` the first sample of a block written now would leave, in µs; `None` until that is known. `missing` is the number
    /// of frames that the device has filled with silence.
    fn error_us(&self, at: Instant, missing: u64) -> Option<f64> {
        let leaves_us = self.clock.leaves_us(self.feed.ring.written() + missing)?;
        Some(leaves_us + DELAY.as_nanos() as f64 / 1e3 - at.as_micros() as f64)
    }

    /// The duration of the sound in the ring.
    pub(crate) fn queued(&self) -> Duration {
        let queued = self.feed.ring.queued();
        let frames = queued.end - queued.start;
        Duration::from_micros(frames * 1_000_000 / u64::from(self.feed.rate))
    }

    /// Whether the ring or the device's own buffer has run empty in the middle of the sound, since the last call.
    pub(crate) fn take_underrun(&mut self) -> bool {
        let was_playing = self.servo.is_playing();
        if self.has_run_dry() && was_playing {
            self.servo.handle_missing();
        }
        let has_underrun = self.feed.health.has_underrun.swap(false, Ordering::Relaxed);
        was_playing && (has_underrun || !self.servo.is_playing())
    }

    /// How often the sound has been cut to get back in step.
    pub(crate) fn cuts(&self) -> u64 {
        self.servo.cuts()
    }

    /// Plays one block.
    pub(crate) fn write(&mut self, block: &mut [f32; FRAME_VALUES], due: Due) {
        self.process_ticks();
        self.station_ppm = due.station_ppm;
        let missing = self.feed.health.missing.load(Ordering::Relaxed);
        if !self.servo.is_playing() {
            // The silence that the device has played so far is no underrun. It only counts towards the device's position.
            self.missing_seen = missing;
        }
        let Some(error_us) = self.error_us(due.at, missing) else {
            if self.servo.is_playing() {
                self.push_fading(block);
                self.servo.handle_missing();
            }
            return;
        };
        if std::mem::replace(&mut self.moves_seen, self.clock.moves()) != self.clock.moves() {
            self.servo.handle_move();
        }
        let ppm = self.clock.slow_ppm() + due.station_ppm;
        match self.servo.handle_block(error_us, ppm) {
            Placement::Play {
                pad,
                trim,
                fade_out,
                fade_in,
                ppm,
            } => {
                let tail = if fade_out {
                    self.push_fading(block)
                } else {
                    Duration::ZERO
                };
                // In continuous sound, the end of the last block is still in the resampler.
                let pending = if fade_in { Duration::ZERO } else { DELAY };
                let from = self.feed.ring.written() + self.frames_in(pending);
                self.feed.fader.mark(from, self.scaling);
                self.push_silence(pad.saturating_sub(tail));
                let trim = (trim + tail).saturating_sub(pad);
                if fade_in {
                    self.rate.reset();
                    let pairs = (trim * SAMPLE_RATE).as_secs() as usize;
                    let (late, rest) = block.split_at_mut(2 * pairs);
                    late.fill(0.0);
                    fade::fade_in_5ms(rest);
                }
                let trimmed = self.values_in(trim);
                // A full ring means that the device has stalled, which the supervisor detects by itself.
                let samples = self.rate.process(block, ppm);
                self.feed.ring.push_slice(&samples[trimmed..]);
                self.save_tail(block);
            }
            Placement::Skip { fade_out: true } => drop(self.push_fading(block)),
            Placement::Skip { fade_out: false } => {}
        }
    }

    /// Fades out the block that is queued for `at`, and takes back all later sound. The next block is placed exactly.
    pub(crate) fn take_back(&mut self, at: Instant) {
        let queued = self.feed.ring.queued();
        let from = self.frame_at(at).max(queued.start);
        let end = self.frame_at(at + FRAME - FADE_MARGIN);
        let end = end.max(from + self.frames_in(MIN_FADE));
        self.feed.ring.truncate(end);
        self.feed.ring.ramp(from, 0.0);
        self.feed.fader.handle_rewind();
        self.rate.reset();
        self.servo.handle_missing();
    }

    /// Lowers the queued sound evenly from `at` on, so that it ends at `gain` times its level. The next block must continue from there.
    pub(crate) fn duck(&mut self, at: Instant, gain: f32) {
        self.feed.ring.ramp(self.frame_at(at), gain);
        self.rate.scale(gain);
        self.reversed_tail = self.reversed_tail.map(|value| value * gain);
    }

    /// The number of the ring's frame that leaves the device at `at`; 0 while the device's clock is not known.
    fn frame_at(&self, at: Instant) -> u64 {
        let missing = self.feed.health.missing.load(Ordering::Relaxed);
        let written = self.feed.ring.written();
        let leaves_us = self.clock.leaves_us(written + missing);
        leaves_us.map_or(0, |leaves_us| {
            let later_s = (at.as_micros() as f64 - leaves_us) / 1e6;
            written.saturating_add_signed((later_s * f64::from(self.feed.rate)) as i64)
        })
    }

    fn frames_in(&self, duration: Duration) -> u64 {
        (duration * self.feed.rate).as_secs()
    }

    /// The number of values in the nearest whole number of frames.
    fn values_in(&self, duration: Duration) -> usize {
        2 * (duration.as_secs_f64() * f64::from(self.feed.rate)).round() as usize
    }

    /// Places the next block exactly, even if that takes a cut.
    pub(crate) fn realign(&mut self) {
        self.servo.handle_realign();
    }

    /// Handles a pause in the blocks. The resampler's remainder is played, unless the ring has already run dry.
    pub(crate) fn pause(&mut self) {
        if self.has_run_dry() && self.servo.is_playing() {
            self.rate.reset();
        } else {
            self.feed.ring.push_slice(self.rate.flush());
        }
        self.servo.handle_pause();
    }

    /// Handles a gap that leaves no block to fade out. The end of the last block is played backwards and faded instead, which continues the
    /// waveform without a step.
    pub(crate) fn interrupt(&mut self) {
        if !self.servo.is_playing() {
            return;
        }
        if self.has_run_dry() {
            self.rate.reset();
        } else {
            let mut block = [0.0; FRAME_VALUES];
            block[..FADE_VALUES].copy_from_slice(&self.reversed_tail);
            self.push_fading(&block);
        }
        self.servo.handle_pause();
    }

    fn save_tail(&mut self, block: &[f32; FRAME_VALUES]) {
        let last = block.rchunks_exact(2);
        for (kept, pair) in self
            .reversed_tail
            .as_chunks_mut::<2>()
            .0
            .iter_mut()
            .zip(last)
        {
            kept.copy_from_slice(pair);
        }
    }

    fn has_run_dry(&mut self) -> bool {
        let missing = self.feed.health.missing.load(Ordering::Relaxed);
        std::mem::replace(&mut self.missing_seen, missing) != missing
    }

    /// Pushes the first 5 ms of a dropped block, faded to silence, so that the cut does not click. Returns the duration that was pushed.
    fn push_fading(&mut self, block: &[f32; FRAME_VALUES]) -> Duration {
        let mut fading = *block;
        fade::fade_out_at_once(&mut fading);
        let samples = self.rate.process(&fading, 0.0);
        let frames = u64::from(self.feed.rate) * TAIL.as_millis() as u64 / 1_000;
        let values = 2 * frames as usize;
        self.feed
            .ring
            .push_slice(&samples[..values.min(samples.len())]);
        Duration::from_nanos(frames * 1_000_000_000 / u64::from(self.feed.rate))
    }

    fn push_silence(&mut self, pad: Duration) {
        let mut values = self.values_in(pad);
        while values > 0 {
            let part = values.min(SILENCE.len());
            values -= part;
            if 2 * self.feed.ring.push_slice(&SILENCE[..part]) < part {
                break;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use ringbuf::HeapRb;
    use ringbuf::traits::Split;

    use super::*;
    use crate::output::device::callback::{DeviceHealth, TickSender, fill};
    use crate::output::device::clock::DeviceKind;
    use crate::output::device::fader::Fader;
    use crate::output::device::ring::{RingReader, ring};

    const RATES: [u32; 3] = [44_100, 48_000, 96_000];
    /// At this volume and 48 kHz, a 5 ms fade changes by 0.003 per sample, whereas a cut jumps by the whole volume.
    const VOLUME: f32 = 0.5;
    const SMOOTH: f32 = 0.01;
    /// The device's period, its output latency, and how long before its play time a block is written, in ms.
    const PERIOD_MS: usize = 20;
    const LATENCY_MS: u64 = 20;
    const LEAD_MS: u64 = 80;

    /// A feed and the simulated device behind it, which records the left channel of its output.
    struct Device {
        feed: DeviceFeed,
        ring: RingReader,
        ticks: TickSender,
        fader: Fader,
        health: Arc<DeviceHealth>,
        rate: u32,
        /// The number of frames that the device consumed before the first block was due.
        before: usize,
        taken: u64,
        /// When the next block is to be heard.
        due: Instant,
        played: Vec<f32>,
    }

    impl Device {
        fn new(rate: u32) -> Device {
            let (producer, ring) = ring(rate as usize);
            let (tick_ring, ticks) = HeapRb::new(256).split();
            let health = Arc::new(DeviceHealth::default());
            let (fader, control) = Fader::new(rate);
            let feed = Feed {
                fader: control,
                ring: producer,
                ticks,
                kind: DeviceKind::Server,
                rate,
                period: Duration::from_millis(PERIOD_MS as u64),
                health: health.clone(),
            };
            let mut device = Device {
                feed: DeviceFeed::new(feed, None).unwrap(),
                ring,
                ticks: TickSender::new(tick_ring).exact(),
                fader,
                health,
                rate,
                before: 0,
                taken: 0,
                due: Instant::default(),
                played: vec![],
            };
            // Enough callbacks for the device clock to find its position.
            device.take(10 * PERIOD_MS);
            device.played = vec![];
            device.before = device.taken as usize;
            device.due = device.now() + Duration::from_millis(LEAD_MS);
            device
        }

        /// The current time, derived from the frames that the device has consumed.
        fn now(&self) -> Instant {
            Instant::from_micros(7_000_000 + self.taken * 1_000_000 / u64::from(self.rate))
        }

        /// Writes one block that is `late_us` late.
        fn write_block(&mut self, block: &mut [f32; FRAME_VALUES], late_us: i64) {
            // `SoundDevice` also does this before each block.
            self.feed.take_underrun();
            let (at, now) = (self.due.offset_by(-late_us), self.now());
            let due = Due {
                at,
                now,
                station_ppm: 0.0,
            };
            self.feed.write(block, due);
            self.wait(20);
        }

        fn write(&mut self, blocks: usize, late_us: i64) {
            for _ in 0..blocks {
                self.write_block(&mut [VOLUME; FRAME_VALUES], late_us);
            }
        }

        /// Delays the next block's play time by `ms`.
        fn wait(&mut self, ms: u64) {
            self.due += Duration::from_millis(ms);
        }

        /// Lets the device consume `ms` of sound.
        fn take(&mut self, ms: usize) {
            for _ in 0..ms / PERIOD_MS {
                let frames = PERIOD_MS * self.rate as usize / 1_000;
                self.ticks.send(self.now(), LATENCY_MS * 1_000_000, frames);
                let mut out = vec![0.0f32; 2 * frames];
                fill(&mut self.ring, &mut self.fader, &mut out, 2, &self.health);
                self.played.extend(out.iter().step_by(2));
                self.taken += frames as u64;
            }
        }

        /// Writes and plays blocks at the pace of real time.
        fn play(&mut self, blocks: usize) {
            for _ in 0..blocks {
                self.write(1, 0);
                self.take(20);
            }
        }

        /// Plays silence with one click in it, and returns when the click should be heard.
        fn play_a_click(&mut self) -> Instant {
            let mut sounds_at = self.due;
            for n in 0..60 {
                let mut block = [0.0; FRAME_VALUES];
                if n == 10 {
                    sounds_at = self.due + Duration::from_millis(10);
                    block[960..962].fill(1.0);
                }
                self.write_block(&mut block, 0);
                self.take(20);
            }
            sounds_at
        }

        #[track_caller]
        fn assert_clicks_at(&self, sounds_at: Instant, samples: f64) {
            let loudest = self.played.iter().enumerate();
            let (at, _) = loudest.max_by(|a, b| a.1.total_cmp(b.1)).unwrap();
            let leaves_us = (self.before + at) as f64 / f64::from(self.rate) * 1e6;
            let leaves_us = leaves_us + 7e6 + LATENCY_MS as f64 * 1e3;
            let off_us = leaves_us - sounds_at.as_micros() as f64;
            let most_us = samples * 1e6 / f64::from(self.rate) + 1.0;
            assert!(off_us.abs() <= most_us, "{} Hz: {off_us} us", self.rate);
        }

        #[track_caller]
        fn assert_smooth(&self, from: usize) {
            let mut before = if from == 0 {
                0.0
            } else {
                self.played[from - 1]
            };
            for (k, sample) in self.played.iter().enumerate().skip(from) {
                let step = (sample - before).abs();
                assert!(step < SMOOTH, "{} Hz: {step} at {k}", self.rate);
                before = *sample;
            }
        }

        fn is_loud(&self, from: usize) -> bool {
            self.played[from..].iter().any(|x| *x > 0.99 * VOLUME)
        }
    }

    #[test]
    fn changed_delay_is_heard_at_once_after_realigning() {
        for change_us in [-25_000, -1_000, 500, 12_000, 28_000] {
            let mut device = Device::new(48_000);
            device.play(50);
            device.due = device.due.offset_by(change_us);
            device.feed.realign();
            device.play(5);
            device.assert_smooth(0);
            assert_eq!(device.feed.cuts(), 0, "the user has asked for this one");
            let sounds_at = device.play_a_click();
            device.assert_clicks_at(sounds_at, 1.0);
        }
    }

    #[test]
    fn change_of_volume_does_not_wait_for_the_sound_in_the_ring() {
        for rate in RATES {
            let mut device = Device::new(rate);
            device.write(20, 0);
            device.take(100);
            for volume in [0.0, 0.5] {
                device.feed.set_volume(volume);
                device.take(PERIOD_MS);
                assert!((device.played.last().unwrap() - volume * VOLUME).abs() < 1e-3);
            }
            device.assert_smooth(0);
        }
    }

    #[test]
    fn last_block_fades_out_to_its_very_end() {
        for rate in RATES {
            let mut device = Device::new(rate);
            device.play(50);
            let mut last = [VOLUME; FRAME_VALUES];
            fade::fade_out_5ms(&mut last);
            device.write_block(&mut last, 0);
            device.feed.pause();
            device.take(300);
            assert!(device.is_loud(0));
            device.assert_smooth(0);
        }
    }

    #[test]
    fn interrupted_sound_fades_out_without_the_next_block_and_resumes_in_place() {
        for rate in RATES {
            let mut device = Device::new(rate);
            let tone = |k: usize| (k as f32 * 0.013).sin() * VOLUME;
            let play = |device: &mut Device, blocks: std::ops::Range<usize>| {
                for n in blocks {
                    let mut block = [0.0; FRAME_VALUES];
                    for (k, pair) in block.as_chunks_mut::<2>().0.iter_mut().enumerate() {
                        pair.fill(tone(960 * n + k));
                    }
                    device.write_block(&mut block, 0);
                    device.take(20);
                }
            };
            play(&mut device, 0..50);
            // The next block comes 160 ms after this one, but only 80 ms of sound are buffered.
            device.feed.interrupt();
            device.feed.interrupt();
            device.take(140);
            device.wait(140);
            let quiet = device.played.len() - rate as usize / 50;
            assert!(device.played[quiet..].iter().all(|x| x.abs() < 1e-3));
            play(&mut device, 50..100);
            device.assert_smooth(0);
            assert!(device.is_loud(quiet) && !device.feed.take_underrun());
            let heard = device.played.iter().filter(|x| x.abs() > 1e-3).count();
            // The sound that is still in the ring has not been heard yet.
            let expected = (100 * 20 - 60) * rate as usize / 1_000;
            assert!(
                heard.abs_diff(expected) < rate as usize / 100,
                "{heard} of {expected}"
            );
        }
    }

    #[test]
    fn callback_just_before_the_first_block_is_not_an_underrun() {
        let mut device = Device::new(48_000);
        assert!(!device.feed.take_underrun());
        // The callback runs between the underrun check and the write.
        device.take(PERIOD_MS);
        device.wait(PERIOD_MS as u64);
        let due = Due {
            at: device.due,
            now: device.now(),
            station_ppm: 0.0,
        };
        device.feed.write(&mut [VOLUME; FRAME_VALUES], due);
        assert!(device.feed.in_step().is_some() && !device.feed.take_underrun());
        // From now on, missing frames are an underrun.
        device.take(500);
        assert!(device.feed.take_underrun());
    }

    #[test]
    fn underrun_of_the_device_itself_is_counted_once_and_only_during_sound() {
        let mut device = Device::new(48_000);
        device.health.has_underrun.store(true, Ordering::Relaxed);
        assert!(!device.feed.take_underrun());
        device.play(50);
        device.health.has_underrun.store(true, Ordering::Relaxed);
        assert!(device.feed.take_underrun());
        assert!(!device.feed.take_underrun());
    }

    #[test]
    fn nothing_old_is_heard_after_an_underrun() {
        for rate in RATES {
            let mut device = Device::new(rate);
            device.play(50);
            device.take(500);
            device.wait(500);
            let resumed = device.played.len();
            device.play(50);
            assert!(device.is_loud(resumed));
            device.assert_smooth(resumed);
        }
    }

    #[test]
    fn nothing_old_is_heard_after_a_pause_or_when_the_device_ran_dry_before_it() {
        for dry_ms in [0, 500] {
            let mut device = Device::new(48_000);
            device.play(50);
            device.take(dry_ms);
            device.wait(dry_ms as u64);
            let paused = device.played.len();
            device.feed.pause();
            device.feed.pause();
            device.take(500);
            device.wait(500);
            let resumed = device.played.len();
            device.play(50);
            assert!(device.is_loud(resumed));
            device.assert_smooth(resumed);
            if dry_ms > 0 {
                device.assert_smooth(paused);
            }
        }
    }

    #[test]
    fn sound_that_ends_is_played_to_its_last_sample() {
        for rate in RATES {
            let mut device = Device::new(rate);
            device.write(3, 0);
            device.feed.pause();
            device.take(300);
            // Three blocks, minus half of a 5 ms fade.
            let heard = device.played.iter().filter(|x| **x > VOLUME / 2.0).count();
            let expected = rate as usize * 115 / 2_000;
            assert!(
                heard.abs_diff(expected) <= 2,
                "{rate} Hz: {heard} of {expected}"
            );
        }
    }

    #[test]
    fn jump_in_either_direction_fades_out_and_in() {
        for rate in RATES {
            for late_us in [400_000, -150_000] {
                let mut device = Device::new(rate);
                device.play(50);
                for _ in 0..50 {
                    device.write(1, late_us);
                    device.take(20);
                }
                let quiet = device.played[rate as usize..]
                    .iter()
                    .any(|x| x.abs() < 1e-3);
                assert!(quiet, "{rate} Hz: there was no jump by {late_us} µs");
                assert_eq!(device.feed.cuts(), 1);
                device.assert_smooth(0);
            }
        }
    }

    #[test]
    fn a_sample_leaves_at_its_instant_at_every_rate() {
        for rate in [8_000, 44_100, 48_000, 96_000, 192_000] {
            let mut device = Device::new(rate);
            let sounds_at = device.play_a_click();
            device.assert_clicks_at(sounds_at, 1.0);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn sound_is_on_time_after_a_clock_move_of_any_size() {
        for rate in RATES {
            for late_us in [-20_000, -7_500, -6_500, -1_600, 1_600, 20_000] {
                let mut device = Device::new(rate);
                device.play(50);
                // Pretend that the device clock has reported a move.
                device.feed.moves_seen = u32::MAX;
                device.due = device.due.offset_by(-late_us);
                let sounds_at = device.play_a_click();
                // The padding before the click is also rounded to whole samples.
                device.assert_clicks_at(sounds_at, 1.5);
            }
        }
    }

    #[test]
    fn block_that_is_just_late_after_silence_loses_only_its_beginning() {
        for rate in RATES {
            let mut device = Device::new(rate);
            device.due = device.now() + Duration::from_millis(LATENCY_MS - 4);
            device.write(1, 0);
            device.play(3);
            let first_block = &device.played[..16 * rate as usize / 1_000];
            assert!(first_block.iter().any(|sample| *sample > 0.99 * VOLUME));
            device.assert_smooth(0);
            let sounds_at = device.play_a_click();
            device.assert_clicks_at(sounds_at, 1.5);
        }
    }

    #[test]
    fn small_correction_is_a_dip_and_no_gap() {
        for late_us in [-4_000, 2_000, 6_000] {
            let mut device = Device::new(48_000);
            device.play(20);
            let from = device.played.len();
            device.feed.realign();
            device.due = device.due.offset_by(-late_us);
            device.play(20);
            device.assert_smooth(0);
            let silent = device.played[from..].iter().filter(|x| x.abs() < 0.001);
            assert!((1..4 * 48).contains(&silent.count()), "{late_us}");
        }
    }

    #[test]
    fn blocks_are_skipped_until_the_device_position_is_known() {
        let mut device = Device::new(48_000);
        device.feed.process_ticks();
        device.feed.clock = DeviceClock::new(48_000, None);
        device.play(5);
        device.take(300);
        assert!(!device.is_loud(0) && device.feed.in_step().is_none());
    }

    /// A device that has taken the first 260 ms of 25 blocks, and the instant of the first block.
    fn filled_device(rate: u32) -> (Device, Instant) {
        let mut device = Device::new(rate);
        let first = device.due;
        device.write(25, 0);
        device.take(320);
        (device, first)
    }

    #[test]
    fn queued_sound_fades_out_at_the_given_time_or_at_once_if_it_has_passed() {
        for rate in RATES {
            for (block, silent_ms) in [(24, 558), (17, 418), (13, 338), (12, 325), (0, 325)] {
                let (mut device, first) = filled_device(rate);
                device.feed.take_back(first + FRAME * block);
                device.feed.interrupt();
                device.feed.pause();
                device.take(400);
                let last = device.played.iter().rposition(|x| x.abs() > 1e-4).unwrap();
                let last_ms = last * 1_000 / rate as usize;
                assert!(last_ms.abs_diff(silent_ms) <= 1, "{rate} Hz: {last_ms}");
                device.assert_smooth(0);
                assert!(!device.feed.take_underrun());
            }
        }
    }

    #[test]
    fn block_right_after_the_fade_is_played_even_if_it_is_written_at_the_last_moment() {
        for rate in RATES {
            let (mut device, first) = filled_device(rate);
            device.feed.take_back(first + FRAME * 17);
            device.take(80);
            device.due = first + FRAME * 18;
            for _ in 0..10 {
                device.write(1, 0);
                device.take(PERIOD_MS);
                assert!(!device.feed.take_underrun());
            }
            let new = &device.played[426 * rate as usize / 1_000..];
            assert!(new.iter().all(|x| *x > 0.99 * VOLUME), "{rate} Hz");
            device.assert_smooth(0);
        }
    }

    #[test]
    fn sound_is_in_step_after_any_rewinds_a_gap_or_late_blocks() {
        for rate in RATES {
            for (blocks, gap_ms, next) in [
                (&[15][..], 0, 16),
                (&[15, 15, 20], 0, 21),
                (&[20, 14], 300, 30),
                (&[15], 160, 16),
                (&[3], 0, 8),
            ] {
                let (mut device, first) = filled_device(rate);
                for block in blocks {
                    device.feed.take_back(first + FRAME * *block);
                }
                device.take(gap_ms);
                device.due = first + FRAME * next;
                device.write(8, 0);
                device.take(40);
                device.assert_smooth(0);
                let sounds_at = device.play_a_click();
                device.assert_clicks_at(sounds_at, 1.0);
                assert!(device.feed.cuts() == 0 && !device.feed.take_underrun());
            }
        }
    }

    #[test]
    fn queued_sound_is_ducked_without_a_step_and_stays_in_place() {
        for rate in RATES {
            let (mut device, first) = filled_device(rate);
            device.feed.duck(first + FRAME * 15, 0.2);
            for _ in 0..5 {
                device.write_block(&mut [0.2 * VOLUME; FRAME_VALUES], 0);
            }
            device.take(300);
            for (ms, gain) in [(355, 1.0), (460, 0.6), (560, 0.2), (600, 0.2)] {
                let heard = device.played[ms * rate as usize / 1_000] / VOLUME;
                assert!((heard - gain).abs() < 0.01, "{heard} at {ms} ms");
            }
            device.assert_smooth(0);
            let sounds_at = device.play_a_click();
            device.assert_clicks_at(sounds_at, 1.0);
        }
    }

    #[test]
    fn scaling_of_sound_that_was_taken_back_does_not_apply_to_its_replacement() {
        for (replacement, level) in [(Scaling::PLAIN, 0.0), (Scaling::Fixed, VOLUME)] {
            let (mut device, first) = filled_device(48_000);
            device.feed.set_volume(0.0);
            device.feed.scaling = Scaling::Fixed;
            device.write(5, 0);
            device.take(PERIOD_MS);
            device.feed.take_back(first + FRAME * 16);
            device.due = first + FRAME * 17;
            device.feed.scaling = replacement;
            device.write(20, 0);
            device.take(400);
            let new = &device.played[48 * 430..];
            assert!(new.iter().all(|x| (x - level).abs() < 1e-3));
        }
    }
}
