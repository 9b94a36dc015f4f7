//! Clips in an output: mixed into the music's blocks, or into blocks of silence while there is no music.
//!
//! The silent blocks are called filler. They continue exactly where the music stopped. Music that resumes during a clip has its own
//! block boundaries, so a sound device is cut and realigned once, while a file or a pipe lets the clip catch up gradually.

use std::time::Duration;

use super::{Output, Sink};
use crate::output::clip_mixer::ClipMixer;
use crate::output::device::feed::Due;
use lanradio_media::opus::FRAME_VALUES;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, fade};

/// Filler also replaces music that is this late without having been paused.
const MUSIC_TIMEOUT: Duration = Duration::from_millis(500);
/// After a stall, at most this much overdue filler is written.
const MAX_CATCH_UP: Duration = Duration::from_secs(5);

/// An output's clips, and how far it has been written.
pub(super) struct Clips {
    mixer: ClipMixer,
    flow: Flow,
    /// When the last block ends.
    written_until: Instant,
    /// When the last block of filler ends.
    filled_until: Instant,
}

/// Where the next block is expected from.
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
            flow: Flow::Nowhere,
            written_until: Instant::default(),
            filled_until: Instant::default(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.mixer.is_empty()
    }

    /// Whether a clip needs the block after the last one, so that the device must not be cut off.
    pub(super) fn is_sounding(&self) -> bool {
        self.mixer.next_sound(self.written_until) == Some(self.written_until)
    }

    /// Notes that the music has stopped. Returns false if a clip keeps the output going.
    pub(super) fn handle_music_end(&mut self) -> bool {
        let is_sounding = self.is_sounding();
        self.flow = match self.flow {
            Flow::Music | Flow::Filler if is_sounding => Flow::Filler,
            _ => Flow::Nowhere,
        };
        !is_sounding
    }
}

impl Output {
    /// The clips to play over the music.
    pub(crate) fn mixer(&mut self) -> &mut ClipMixer {
        &mut self.clips.mixer
    }

    /// Writes the filler that is due. Call it after the music of each turn.
    pub(crate) fn fill(&mut self, now: Instant) {
        if self.clips.is_empty() {
            return;
        }
        while self.fill_timeout().is_some_and(|at| at <= now) && self.write_filler(now) {}
        if self.clips.flow == Flow::Filler && !self.clips.is_sounding() {
            self.pause();
        }
        self.clips.mixer.expire(now - MUSIC_TIMEOUT);
    }

    /// When [`Output::fill`] is due; `None` without a clip.
    pub(crate) fn fill_timeout(&self) -> Option<Instant> {
        let at = self.clips.mixer.next_sound(self.clips.written_until)? - self.output_latency();
        Some(match self.clips.flow {
            Flow::Music => at + MUSIC_TIMEOUT,
            Flow::Nowhere | Flow::Filler => at,
        })
    }

    /// Mixes the clips into a block of music. Returns false if filler has taken the block's place.
    pub(super) fn mix_clips(&mut self, samples: &mut [f32; FRAME_VALUES], due: Due) -> bool {
        if self.clips.flow != Flow::Music {
            if due.at + FRAME / 2 < self.clips.filled_until {
                return false;
            }
            let has_room = |clips: &Clips| {
                (clips.mixer.next_sound(clips.written_until))
                    .is_some_and(|at| at + FRAME / 2 < due.at)
            };
            while has_room(&self.clips) && self.write_filler(due.now.min(due.at)) {}
            if self.clips.filled_until == self.clips.written_until && !self.clips.is_empty() {
                fade::fade_in_5ms(samples);
                self.realign();
            }
        }
        self.clips.mixer.mix(samples, due.at);
        (self.clips.flow, self.clips.written_until) = (Flow::Music, due.at + FRAME);
        true
    }

    /// Has a sound device place the next block exactly, with a cut if necessary, instead of drifting towards its time.
    pub(crate) fn realign(&mut self) {
        if let Sink::Device(speaker) = &mut self.sink {
            speaker.realign();
            self.clips.mixer.realign();
        }
    }

    /// Writes the next block of filler. Returns false if no clip needs one.
    fn write_filler(&mut self, now: Instant) -> bool {
        let clips = &mut self.clips;
        let Some(at) = clips
            .mixer
            .next_sound(clips.written_until.max(now - MAX_CATCH_UP))
        else {
            clips.written_until = clips.written_until.max(now - MAX_CATCH_UP);
            return false;
        };
        let mut block = [0.0; FRAME_VALUES];
        clips.mixer.mix(&mut block, at);
        clips.flow = Flow::Filler;
        (clips.written_until, clips.filled_until) = (at + FRAME, at + FRAME);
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
    use lanradio_wire::TrackId;
    use lanradio_wire::time::ClockMap;

    fn ms(ms: u64) -> Instant {
        Instant::from_micros(100_000_000 + 1_000 * ms)
    }

    /// A file with a clip from 1 s to 3 s.
    fn file() -> (Output, Receiver<Block>) {
        let (mut file, blocks) = output(Sink::File);
        let (id, packets) = (TrackId([1; 16]), tone(2));
        let frames = Some(packets.len() as u64);
        file.mixer().extend(id, packets);
        file.mixer()
            .schedule(id, ClockMap::new(ms(1_000), 0.0, 0.0), frames);
        (file, blocks)
    }

    /// Runs a turn every millisecond, with a block of music on the left in every twentieth, or none.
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
        assert_eq!(file.fill_timeout(), Some(ms(500)));
        run(&mut file, 0..6_000, false);
        assert_eq!(assert_whole_clip(&blocks), 25 + 102 + 1);
        assert!(file.fill_timeout().is_none() && file.clips.is_empty());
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
    fn overdue_music_does_not_repeat_what_filler_has_played() {
        let (mut file, blocks) = file();
        run(&mut file, 0..1_500, true);
        file.fill(ms(2_400));
        run(&mut file, 1_500..6_000, true);
        assert_eq!(assert_whole_clip(&blocks), 300);
    }
}
