//! Mixing of clips into an output: into the music's blocks, or into blocks of silence while there is no music.
//!
//! The silent blocks are called *filler*. They start exactly where the music stopped. If music resumes during a clip, its block boundaries
//! differ from the filler's. A sound device then realigns with one cut. In a file or a pipe, the clip catches up gradually instead.

use std::sync::Arc;
use std::time::Duration;

use super::alarm::Alarm;
use super::{Output, Sink};
use crate::output::clip_mixer::{ClipMixer, FADE_DOWN};
use crate::output::device::feed::Due;
use crate::output::gain::Gain;
use lanradio_media::opus::FRAME_VALUES;
use lanradio_timetable::alarm::Repeats;
use lanradio_wire::room::Volume;
use lanradio_wire::site::Channel;
use lanradio_wire::time::{ClockMap, Instant};
use lanradio_wire::{FRAME, TrackId, fade};

/// If the music is this late although it was not paused, filler takes its place.
const MUSIC_TIMEOUT: Duration = Duration::from_millis(500);
/// After a stall, at most this much overdue filler is written.
const MAX_CATCH_UP: Duration = Duration::from_secs(5);

/// Music that resumes this close to the end of the filler continues it, so a sound device need not realign.
const SEAMLESS_US: u64 = 100;

/// An output's clips and alarm, and its write position.
pub(super) struct Clips {
    mixer: ClipMixer,
    /// Applies to the music before the clips are mixed into it.
    music_gain: Gain,
    alarm: Option<Box<Alarm>>,
    /// The alarm has replaced the music, so the music must fade in when it resumes.
    has_cut_music: bool,
    flow: Flow,
    /// When the last block ends.
    written_until: Instant,
    /// When the last block ends that music cannot replace: filler, or music that could not be taken back.
    filled_until: Instant,
    /// The last stereo pair of music that has broken off under a clip. The next block fades it out, since a step would click.
    loose_end: Option<[f32; 2]>,
    /// The last stereo pair of the music.
    last_pair: [f32; 2],
}

/// The source from which the next block is expected.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flow {
    Nowhere,
    Music,
    Filler,
}

impl Clips {
    pub(super) fn new() -> Clips {
        Clips {
            mixer: ClipMixer::new(),
            music_gain: Gain::new(100),
            alarm: None,
            has_cut_music: false,
            flow: Flow::Nowhere,
            written_until: Instant::default(),
            filled_until: Instant::default(),
            loose_end: None,
            last_pair: [0.0; 2],
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.mixer.is_empty() && self.alarm.is_none()
    }

    /// Whether a clip needs the block after the last one, so that the device must not be cut off.
    pub(super) fn is_sounding(&self) -> bool {
        self.next_sound(self.written_until) == Some(self.written_until)
    }

    /// Notes that the music has stopped. Returns false if a clip keeps the output going.
    pub(super) fn handle_music_end(&mut self) -> bool {
        let is_sounding = self.is_sounding();
        self.flow = match self.flow {
            Flow::Music | Flow::Filler if is_sounding => Flow::Filler,
            _ => Flow::Nowhere,
        };
        self.loose_end.take_if(|_| !is_sounding);
        !is_sounding
    }

    /// Moves the write position back to the end of the block for `at`. Returns false if that block has not been written, or if the
    /// blocks from there on must stay because a clip or the alarm needs them. Filler then follows them until the music catches up.
    pub(super) fn take_back(&mut self, at: Instant) -> bool {
        let middle = at + FRAME / 2;
        if middle >= self.written_until {
            return false;
        }
        let needed_from = self.next_sound(at);
        if middle < self.filled_until || needed_from.is_some_and(|from| from < self.written_until) {
            if self.flow == Flow::Music {
                self.flow = Flow::Filler;
                self.loose_end = Some(self.last_pair);
            }
            self.filled_until = self.written_until;
            return false;
        }
        self.flow = Flow::Nowhere;
        self.written_until = at + FRAME;
        true
    }

    /// Whether the next block is the alarm's, but neither its first nor its last. Those two border on the room's own sound.
    pub(super) fn is_amid_alarm(&self) -> bool {
        self.alarm
            .as_ref()
            .is_some_and(|alarm| alarm.room_level == 0.0 && !alarm.is_ending)
    }

    /// Replaces a block that is heard at `at` with the alarm, if the alarm is on.
    pub(super) fn put_alarm(
        &mut self,
        block: &mut [f32; FRAME_VALUES],
        channel: Channel,
        at: Instant,
    ) {
        if let Some(alarm) = &mut self.alarm {
            alarm.replace(block, channel, at);
            self.has_cut_music = true;
            self.alarm.take_if(|alarm| alarm.is_ending);
        }
    }

    /// Mixes the clips into a block of music or filler that is heard at `at`.
    fn mix(&mut self, block: &mut [f32; FRAME_VALUES], at: Instant) {
        self.last_pair = [block[FRAME_VALUES - 2], block[FRAME_VALUES - 1]];
        if let Some(pair) = self.loose_end.take() {
            let mut fading: [f32; FRAME_VALUES] = std::array::from_fn(|value| pair[value % 2]);
            fade::fade_out_at_once(&mut fading);
            for (sum, value) in block.iter_mut().zip(fading) {
                *sum += value;
            }
        }
        self.mixer.mix(block, at);
        self.written_until = at + FRAME;
    }

    /// The earliest time, not before `from`, at which a clip or the alarm needs a block.
    fn next_sound(&self, from: Instant) -> Option<Instant> {
        match &self.alarm {
            Some(alarm) => Some(from.max(alarm.from)),
            None => self.mixer.next_sound(from),
        }
    }
}

impl Output {
    /// The clips to play over the music.
    pub(crate) fn mixer(&mut self) -> &mut ClipMixer {
        &mut self.clips.mixer
    }

    /// Changes the volume. During silence the change is immediate, or the next sound would begin at the old volume.
    pub fn set_volume(&mut self, volume: Volume) {
        self.gain.set(self.sink.set_volume(volume));
        if self.clips.flow == Flow::Nowhere {
            self.gain.settle();
        }
    }

    /// Changes the gain of the music, but not of clips and the alarm.
    pub(crate) fn set_music_gain(&mut self, gain: f32) {
        self.clips.music_gain.set_factor(gain);
        if self.clips.flow != Flow::Music {
            self.clips.music_gain.settle();
        }
    }

    /// Sets when a clip plays, and its length if that is known. Music that a sound device has already queued is ducked too.
    pub(crate) fn schedule_clip(&mut self, id: TrackId, clock: ClockMap, frames: Option<u64>) {
        let clips = &mut self.clips;
        clips.mixer.schedule(id, clock, frames);
        if let Sink::Device(device) = &mut self.sink
            && clips.flow == Flow::Music
            && let Some((from, gain)) = clips.mixer.catch_up(id, clips.written_until)
        {
            device.duck(from, gain);
            self.tone.scale(gain);
        }
    }

    /// How long before its start a clip must be scheduled for the music to fade down in full. It is zero without music.
    pub(crate) fn fade_lead(&self) -> Duration {
        match self.clips.flow {
            Flow::Music => self.least_latency() + FADE_DOWN,
            Flow::Nowhere | Flow::Filler => Duration::ZERO,
        }
    }

    /// Silences the music and the clips until [`Output::end_alarm`].
    pub(crate) fn silence_for_alarm(&mut self, now: Instant) {
        let from = match self.clips.flow {
            Flow::Nowhere => now + self.output_latency(),
            Flow::Music | Flow::Filler => self.clips.written_until.max(now - FRAME),
        };
        let alarm = self
            .clips
            .alarm
            .get_or_insert_with(|| Box::new(Alarm::new(from)));
        alarm.is_ending = false;
    }

    /// Repeats a sound during the silence that [`Output::silence_for_alarm`] began. It plays at `percent`, regardless of the room's volume.
    /// Call this again at any time to change the arguments.
    pub(crate) fn sound_alarm(
        &mut self,
        packets: &Arc<Vec<Vec<u8>>>,
        repeats: Repeats,
        percent: u16,
    ) {
        if let Some(alarm) = &mut self.clips.alarm {
            alarm.update(packets, repeats, percent);
        }
    }

    /// Fades the alarm out with the next block.
    pub(crate) fn end_alarm(&mut self) {
        if let Some(alarm) = &mut self.clips.alarm {
            alarm.is_ending = true;
        }
    }

    /// Writes the filler that is due. Call it in each iteration of the event loop, after the music has been written.
    pub(crate) fn fill(&mut self, now: Instant) {
        if self.clips.is_empty() {
            return;
        }
        while self.fill_timeout().is_some_and(|at| at <= now) && self.write_filler(now) {}
        if self.clips.flow == Flow::Filler && !self.clips.is_sounding() {
            if self.clips.loose_end.is_some() {
                self.interrupt();
            }
            self.pause();
        }
        self.clips.mixer.expire(now - MUSIC_TIMEOUT);
    }

    /// When [`Output::fill`] is due; `None` without a clip.
    pub(crate) fn fill_timeout(&self) -> Option<Instant> {
        let at = self.clips.next_sound(self.clips.written_until)? - self.write_ahead();
        Some(match self.clips.flow {
            Flow::Music => at + MUSIC_TIMEOUT,
            Flow::Nowhere | Flow::Filler => at,
        })
    }

    /// Mixes the clips into a block of music. Returns false if filler has taken the block's place.
    pub(super) fn mix_clips(&mut self, samples: &mut [f32; FRAME_VALUES], due: Due) -> bool {
        self.clips.music_gain.apply(samples);
        if self.clips.flow != Flow::Music {
            if self.clips.alarm.is_some() || due.at + FRAME / 2 < self.clips.filled_until {
                return false;
            }
            // The music is resuming. First fill any gap before it in which a clip sounds.
            let filler_fits = |clips: &Clips| {
                clips
                    .mixer
                    .next_sound(clips.written_until)
                    .is_some_and(|at| at + FRAME / 2 < due.at)
            };
            while filler_fits(&self.clips) && self.write_filler(due.now.min(due.at)) {}
            let follows_filler =
                self.clips.filled_until == self.clips.written_until && !self.clips.is_empty();
            if std::mem::take(&mut self.clips.has_cut_music) || follows_filler {
                fade::fade_in_5ms(samples);
                if due.at.micros_after(self.clips.written_until).unsigned_abs() > SEAMLESS_US {
                    self.realign();
                }
            }
        }
        self.clips.mix(samples, due.at);
        // An alarm fades the music out in this block, so filler comes next.
        self.clips.flow = match self.clips.alarm {
            Some(_) => Flow::Filler,
            None => Flow::Music,
        };
        true
    }

    /// Makes a sound device place the next block exactly, with a cut if necessary, instead of drifting towards its time.
    pub(crate) fn realign(&mut self) {
        if let Sink::Device(device) = &mut self.sink {
            device.realign();
            self.clips.mixer.realign();
            if let Some(alarm) = &mut self.clips.alarm {
                alarm.mixer.realign();
            }
        }
    }

    /// Writes the next block of filler. Returns false if no clip needs one.
    fn write_filler(&mut self, now: Instant) -> bool {
        let clips = &mut self.clips;
        let Some(at) = clips.next_sound(clips.written_until.max(now - MAX_CATCH_UP)) else {
            clips.written_until = clips.written_until.max(now - MAX_CATCH_UP);
            return false;
        };
        let mut block = [0.0; FRAME_VALUES];
        clips.mix(&mut block, at);
        clips.flow = Flow::Filler;
        clips.filled_until = at + FRAME;
        let due = Due {
            at,
            now,
            station_ppm: 0.0,
        };
        self.emit(&mut block, due);
        true
    }
}

#[cfg(test)]
mod tests {
    use crossbeam_channel::Receiver;

    use super::super::Block;
    use super::super::tests::output;
    use super::*;
    use crate::output::clip_mixer::tests::tone;
    use lanradio_core::station::mix::ATTACK;

    fn ms(ms: u64) -> Instant {
        Instant::from_micros(100_000_000 + 1_000 * ms)
    }

    /// A file output with a clip scheduled from 1 s to 3 s.
    fn file() -> (Output, Receiver<Block>) {
        let (mut file, blocks) = output(Sink::File);
        let id = TrackId([1; 16]);
        let packets = tone(2);
        let frames = Some(packets.len() as u64);
        file.mixer().extend(id, packets);
        file.mixer()
            .schedule(id, ClockMap::new(ms(1_000), 0.0, 0.0), frames);
        (file, blocks)
    }

    /// Calls `fill` every millisecond. If `has_music`, it also writes a block of music on the left channel every 20 ms.
    fn run(file: &mut Output, time: std::ops::Range<u64>, has_music: bool) {
        for at in time.clone() {
            if !has_music {
                file.pause();
            } else if (at - time.start).is_multiple_of(20) {
                file.write(
                    &mut std::array::from_fn(|n| 0.1 * (1 - n % 2) as f32),
                    Due::now(ms(at)),
                );
            }
            file.fill(ms(at));
        }
    }

    /// Checks that the tone is there once and without a click, and returns the number of blocks.
    #[track_caller]
    fn assert_whole_clip(blocks: &Receiver<Block>) -> usize {
        let right: Vec<i16> = blocks
            .try_iter()
            .flat_map(|block| block.into_iter().skip(1).step_by(2))
            .collect();
        let cycles = right
            .windows(2)
            .filter(|two| two[0] < 3_000 && two[1] >= 3_000)
            .count();
        assert!((997..=1_000).contains(&cycles), "{cycles}");
        assert!(right.windows(2).all(|two| two[0].abs_diff(two[1]) < 900));
        right.len() / 960
    }

    #[test]
    fn without_music_the_clip_gets_filler_and_then_no_deadline_is_left() {
        let (mut file, blocks) = file();
        assert_eq!(file.fill_timeout(), Some(ms(1_000) - FADE_DOWN));
        run(&mut file, 0..6_000, false);
        assert_eq!(assert_whole_clip(&blocks), ATTACK as usize + 102 + 1);
        assert!(file.fill_timeout().is_none() && file.clips.is_empty());
    }

    #[test]
    fn clip_waits_for_a_fade_only_while_there_is_music() {
        let (mut file, _blocks) = output(Sink::File);
        run(&mut file, 0..100, true);
        assert_eq!(file.fade_lead(), FADE_DOWN);
        run(&mut file, 100..200, false);
        assert_eq!(file.fade_lead(), Duration::ZERO);
    }

    #[test]
    fn music_gain_silences_the_music_from_its_first_block_but_not_a_clip() {
        let loudest = |gain, has_music| {
            let (mut file, blocks) = file();
            file.set_music_gain(gain);
            run(&mut file, 0..4_000, has_music);
            let [left, right] = channels(&blocks);
            (peak(&left, 0..500), right.into_iter().max().unwrap())
        };
        let (music, clip) = loudest(0.0, true);
        assert_eq!(music, 0);
        assert!(clip.abs_diff(loudest(1.0, false).1) < 100, "{clip}");
    }

    #[test]
    fn steady_music_gets_no_filler() {
        let (mut file, blocks) = file();
        run(&mut file, 0..6_000, true);
        assert_eq!(assert_whole_clip(&blocks), 300);
    }

    #[test]
    fn clip_is_whole_when_the_music_stops_and_resumes_on_other_boundaries() {
        for resumes in [2_001, 2_009, 2_013] {
            let (mut file, blocks) = file();
            run(&mut file, 0..1_500, true);
            run(&mut file, 1_500..resumes, false);
            run(&mut file, resumes..6_000, true);
            assert!((300..=301).contains(&assert_whole_clip(&blocks)));
        }
    }

    #[test]
    fn music_is_taken_back_only_if_it_was_written_and_carries_no_clip() {
        for (until, at, is_taken) in [
            (400, 200, true),
            (400, 400, false),
            (1_500, 1_300, false),
            (3_200, 3_000, false),
            (3_400, 3_200, true),
        ] {
            let (mut file, _blocks) = file();
            run(&mut file, 0..until, true);
            assert_eq!(file.clips.take_back(ms(at)), is_taken, "{at}");
            let written_until = if is_taken { at + 20 } else { until };
            assert_eq!(file.clips.written_until, ms(written_until));
        }
    }

    #[test]
    fn clip_is_whole_and_the_music_has_no_click_when_it_cannot_be_taken_back() {
        for resumes in [1_320, 1_500, 1_800] {
            let [whole, smooth] = [(); 2].map(|()| {
                let (mut file, blocks) = file();
                run(&mut file, 0..1_500, true);
                assert!(!file.clips.take_back(ms(1_300)));
                for at in 1_500..resumes {
                    file.fill(ms(at));
                }
                run(&mut file, resumes..6_000, true);
                blocks
            });
            assert_eq!(assert_whole_clip(&whole), 300);
            let [left, _] = channels(&smooth);
            assert!(left.windows(2).all(|two| two[0].abs_diff(two[1]) < 100));
        }
    }

    #[test]
    fn overdue_music_does_not_repeat_what_filler_has_played() {
        let (mut file, blocks) = file();
        run(&mut file, 0..1_500, true);
        file.fill(ms(2_400));
        run(&mut file, 1_500..6_000, true);
        assert_eq!(assert_whole_clip(&blocks), 300);
    }

    /// Repeats a second of the tone every 1.54 s from `start` on, at half its volume.
    fn sound_alarm(file: &mut Output, start: Instant, now: Instant) {
        let repeats = Repeats {
            clock: ClockMap::new(start, 0.0, 0.0),
            period_frames: 77,
        };
        file.silence_for_alarm(now);
        file.sound_alarm(&Arc::new(tone(1)), repeats, 50);
    }

    fn channels(blocks: &Receiver<Block>) -> [Vec<i16>; 2] {
        let samples: Vec<i16> = blocks.try_iter().flat_map(|block| *block).collect();
        [0, 1].map(|side| samples.iter().skip(side).step_by(2).copied().collect())
    }

    fn peak(samples: &[i16], ms: std::ops::Range<usize>) -> u16 {
        let part = samples[48 * ms.start..48 * ms.end].iter();
        part.map(|value| value.unsigned_abs()).max().unwrap()
    }

    #[test]
    fn alarm_repeats_in_a_muted_room_and_leaves_no_deadline() {
        let (mut file, blocks) = output(Sink::File);
        file.gain = crate::output::gain::Gain::new(0);
        sound_alarm(&mut file, ms(1_000), ms(0));
        run(&mut file, 0..5_000, false);
        file.end_alarm();
        run(&mut file, 5_000..6_000, false);
        assert!(file.fill_timeout().is_none() && file.clips.is_empty());
        let [_, right] = channels(&blocks);
        assert_eq!(right.len(), 48 * 5_020);
        for start in [1_000, 2_540] {
            assert_eq!(peak(&right, start - 400..start), 0);
            assert!((4_700..5_300).contains(&peak(&right, start + 10..start + 20)));
        }
        assert!(right.windows(2).all(|two| two[0].abs_diff(two[1]) < 450));
    }

    #[test]
    fn alarm_replaces_music_and_clips_whatever_they_and_the_volume_do() {
        let (mut file, blocks) = file();
        run(&mut file, 0..200, true);
        sound_alarm(&mut file, ms(500), ms(200));
        run(&mut file, 200..700, true);
        file.set_volume(Volume {
            percent: 200,
            is_muted: false,
        });
        // The music stalls, ends, and continues on other boundaries.
        for at in 700..1_000 {
            file.fill(ms(at));
        }
        run(&mut file, 1_000..1_207, false);
        run(&mut file, 1_207..6_007, true);
        file.end_alarm();
        run(&mut file, 6_007..7_000, true);
        let [left, right] = channels(&blocks);
        assert!(left.len().abs_diff(48 * 7_000) <= 48 * 20);
        assert!(peak(&left, 220..6_000) < 100);
        assert_eq!(peak(&left, 6_100..6_900), 6_554);
        for start in [500, 2_040, 3_580] {
            let levels = (start + 10..start + 990).step_by(10);
            let mut levels = levels.map(|at| peak(&right, at..at + 10));
            assert!(levels.all(|level| (4_600..5_300).contains(&level)));
            assert_eq!(peak(&right, start + 1_100..start + 1_500), 0);
        }
        for side in [left, right] {
            assert!(side.windows(2).all(|two| two[0].abs_diff(two[1]) < 450));
        }
    }

    #[test]
    fn tone_shapes_a_clip_but_not_the_alarm() {
        let play = |db: f32, has_alarm: bool| {
            let (mut file, blocks) = file();
            file.set_tone(db, db);
            if has_alarm {
                sound_alarm(&mut file, ms(500), ms(0));
            }
            run(&mut file, 0..2_000, false);
            let [_, right] = channels(&blocks);
            right
        };
        // At full volume, a boost of 10 dB leaves a third of the level to the middle frequencies.
        let start = FADE_DOWN.as_millis() as usize;
        let [flat, boosted] =
            [0.0, 10.0].map(|db| peak(&play(db, false), start + 500..start + 900));
        assert!((0.3..0.35).contains(&(f32::from(boosted) / f32::from(flat))));
        let alarm = play(0.0, true);
        assert!(peak(&alarm, 600..700) > 4_600);
        assert!(play(10.0, true) == alarm && play(-10.0, true) == alarm);
    }

    #[test]
    fn alarm_can_be_joined_late_and_change_its_sound() {
        let (mut file, blocks) = output(Sink::File);
        let start = ms(0) - 60 * 77 * FRAME - Duration::from_millis(500);
        sound_alarm(&mut file, start, ms(0));
        for at in (100..2_000).step_by(100) {
            run(&mut file, at - 100..at, false);
            sound_alarm(&mut file, ms(at + 50), ms(at));
        }
        run(&mut file, 1_900..3_000, false);
        let [_, right] = channels(&blocks);
        assert!(peak(&right, 0..10) > 4_600 && peak(&right, 2_800..2_900) > 4_600);
        assert!(peak(&right, 0..3_000) < 5_500);
    }
}
