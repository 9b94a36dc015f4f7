//! Selection of a part of a file: a track of a cue sheet, or the rest of a song after a seek.

use std::time::Duration;

use super::{Source, State};

impl Source {
    /// Plays only the part from `start` to `end`, or to the end of the file. Call it before the first [`Source::read`].
    ///
    /// The cut is exact to the sample, so consecutive parts join without a gap. The only exception is Vorbis in Matroska, whose timestamps
    /// are rounded to milliseconds. A file is not read up to `start`, unless it is MP3 with a variable bitrate or bare AAC.
    pub fn limit_to(&mut self, start: Duration, end: Option<Duration>) {
        let rate = f64::from(self.playing.rate());
        let samples = |time: Duration| {
            let time = time.saturating_sub(self.external.start);
            (time.as_secs_f64() * rate).round() as u64
        };
        let (first, end) = (samples(start), end.map_or(u64::MAX, samples));
        let length_within = |whole: u64| whole.min(end).saturating_sub(first);
        if self.ends_before(first) {
            self.state = State::Ended;
        }
        self.window.skip = self.window.skip.saturating_add(first);
        self.window.keep = length_within(self.window.keep);
        self.chosen.length.known = self.chosen.length.known.map(length_within);
        self.seek_to_window();
        if self.chosen.decoder.has_independent_packets() {
            self.drop_skipped_packets();
        }
    }

    /// Whether the file declares that it ends before this sample, so that it need not be read. Ogg declares only the first stream of a chain.
    fn ends_before(&self, sample: u64) -> bool {
        let length = self.chosen.length;
        let is_beyond = |known: u64| sample > known.saturating_add(length.slack);
        length.exact && !self.is_ogg() && length.known.is_some_and(is_beyond)
    }

    /// Drops the packets before the window without decoding them, which would take seconds if the input cannot seek.
    fn drop_skipped_packets(&mut self) {
        let primed = self.planes.first().map_or(0, Vec::len) as u64;
        if !matches!(self.state, State::Primed) || primed > self.window.skip {
            return;
        }
        self.state = State::Running;
        self.window.skip -= primed;
        loop {
            let next = self.next_packet();
            let samples = match &next {
                Ok(Ok(Some(packet))) => self.samples_in(packet.dur.get()),
                _ => None,
            };
            match samples.filter(|samples| (1..=self.window.skip).contains(samples)) {
                Some(samples) => self.window.skip -= samples,
                None => return self.ahead.push_front(next),
            }
        }
    }

    /// The samples in a packet of this duration, if the container counts in samples. Matroska rounds to milliseconds.
    pub(super) fn samples_in(&self, duration: u64) -> Option<u64> {
        let counts_samples = self
            .chosen
            .time_base
            .is_none_or(|base| (base.numer.get(), base.denom.get()) == (1, self.playing.rate()));
        counts_samples.then_some(duration)
    }
}
