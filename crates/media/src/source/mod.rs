//! Decoding of any file or pipe to interleaved 48 kHz stereo.
//!
//! The first packet is decoded when the source is opened. Several containers reveal their rate and channels only then, and data that merely
//! starts like audio (random bytes with an MP3 sync word) is rejected at once instead of in the middle of the queue. After that, everything
//! that can be decoded is delivered, and an error is returned once, after the last good sample.

mod external;
mod file;
mod levelling;
mod metered;
mod opening;
mod part;
mod seek;
pub(crate) mod seekable;
mod survey;

use std::collections::VecDeque;
use std::io::{Cursor, ErrorKind, Read};
use std::path::Path;

use symphonia::core::audio::AudioSpec;
use symphonia::core::errors::Error as SymphoniaError;
use symphonia::core::formats::FormatReader;
use symphonia::core::io::{MediaSource, ReadOnlySource};
use symphonia::core::meta::MetadataRevision;
use symphonia::core::packet::Packet;
use symphonia::core::units::Duration;

use super::SAMPLE_RATE;
use super::container::{Chosen, check_rate, choose, is_mp4, probe};
use super::downmix::Downmix;
use super::edits::{Edit, Window};
use super::format_hints::HEAD_BYTES;
use super::guard::guarded;
use super::head::{Head, read_head};
use super::loudness::Leveller;
use super::resample::{Resampler, interleave, samples_at_48k};
pub use super::source_error::SourceError;
use super::tags::AllTags;
pub use super::tags::Tags;
pub use external::Description;
use external::External;
use metered::Gauge;
pub use survey::{Survey, album_survey};

/// A source counts as broken after this many consecutive packets that cannot be decoded. Fewer are skipped.
pub const MAX_BAD_PACKETS: u32 = 50;
/// Bad packets may cost a source this much of its sound before it counts as damaged, in seconds.
const MAX_LOST_SECONDS: f64 = 1.0;

/// A file or a pipe, decoded as it is read.
pub struct Source {
    format: Box<dyn FormatReader>,
    /// A few packets that were read ahead for inspection, and have not been decoded yet.
    ahead: VecDeque<Next>,
    /// `None` unless the input is a file that can seek.
    gauge: Option<Gauge>,
    chosen: Chosen,
    tags: AllTags,
    /// The part to play according to iTunes's gapless tag.
    edit: Option<Edit>,
    /// The samples that remain to be skipped and played.
    window: Window,
    /// The last decoded packet, with one plane for each channel.
    planes: Vec<Vec<f32>>,
    /// The rate and channels of `planes`.
    spec: AudioSpec,
    /// The rate and channels that `downmix` and `resampler` are set up for.
    playing: AudioSpec,
    downmix: Option<Downmix>,
    /// The last packet mixed to left and right.
    stereo: [Vec<f32>; 2],
    /// `None` at 48 kHz.
    resampler: Option<Resampler>,
    /// True if the resampler is not flushed at the end, so that the next source can continue with it.
    keeps_tail: bool,
    /// Seconds decoded, and seconds lost in packets that were skipped.
    delivered_seconds: f64,
    skipped_seconds: f64,
    /// The number of consecutive packets that could not be decoded.
    bad_packets: u32,
    tap: Option<Tap>,
    leveller: Option<Box<Leveller>>,
    /// True if samples are not clipped although there is no leveller.
    keeps_peaks: bool,
    external: External,
    state: State,
}

/// The result of reading a packet. The outer error is a panic.
type Next = Result<Result<Option<Packet>, SymphoniaError>, String>;

/// An observer of the decoded samples.
type Tap = Box<dyn FnMut(&[f32]) + Send + Sync>;

enum State {
    /// The first packet is decoded and waits in `planes`.
    Primed,
    Running,
    /// All samples were delivered, and the error has yet to be returned.
    Failed(SourceError),
    Ended,
}

/// The outcome of one decoding step.
enum Step {
    Decoded,
    End,
}

impl Source {
    /// Decodes `reader` from its beginning, without seeking. `name` may end in an extension that helps to guess the format. Blocks until
    /// the first packet has arrived.
    ///
    /// # Errors
    /// The errors of [`Source::open`], and also [`SourceError::IndexAtEnd`] and [`SourceError::NeedsFile`].
    pub fn from_reader(
        mut reader: Box<dyn Read + Send + Sync>,
        name: &str,
    ) -> Result<Source, SourceError> {
        let head = read_head(&mut reader, HEAD_BYTES)?;
        let whole = Cursor::new(head.bytes.clone()).chain(reader);
        let extension = Path::new(name).extension().and_then(|e| e.to_str());
        Source::new(Box::new(ReadOnlySource::new(whole)), &head, extension)
    }

    /// The title and artist.
    pub fn tags(&self) -> &Tags {
        &self.tags.names
    }

    /// All tags, including the album and artwork.
    pub fn all_tags(&self) -> &AllTags {
        &self.tags
    }

    /// The track's length in samples at 48 kHz, if the container declares it. It may be an estimate from the bitrate.
    pub fn known_samples(&self) -> Option<u64> {
        let known = self.chosen.length.known?;
        (self.playing.rate() > 0).then(|| samples_at_48k(known, self.playing.rate()))
    }

    /// True if the source contains audio, judging by its first packet.
    ///
    /// # Errors
    /// `Truncated`, if the file ends before its first packet. The source is then at its end.
    pub fn has_sound(&mut self) -> Result<bool, SourceError> {
        match std::mem::replace(&mut self.state, State::Ended) {
            State::Failed(error) => Err(error),
            state => {
                self.state = state;
                Ok(!matches!(self.state, State::Ended))
            }
        }
    }

    /// Appends the next interleaved stereo samples, and returns the number of pairs, or 0 at the end. It returns as soon as it has any
    /// samples, so that a slow pipe plays while it is being written.
    ///
    /// # Errors
    /// `Broken`, `Truncated` or, if an external decoder fails, `Unreadable`. The error comes once, after everything before it was
    /// delivered, and then the source is at its end.
    pub fn read(&mut self, out: &mut Vec<f32>) -> Result<usize, SourceError> {
        let start = out.len();
        while out.len() == start {
            match std::mem::replace(&mut self.state, State::Ended) {
                State::Primed => {
                    self.state = State::Running;
                    self.guard(out, Source::deliver);
                }
                State::Running => self.guard(out, Source::run),
                State::Failed(error) => return Err(error),
                State::Ended => return Ok(0),
            }
        }
        if let Some(tap) = &mut self.tap {
            tap(&out[start..]);
        }
        Ok(self.level(&mut out[start..]))
    }

    /// Makes [`Source::read`] show its samples to `tap` before their loudness is normalised.
    pub fn set_tap(&mut self, tap: impl FnMut(&[f32]) + Send + Sync + 'static) {
        self.tap = Some(Box::new(tap));
    }

    /// Makes [`Source::read`] hold back the final samples, which depend on the audio that follows. That is up to 20 ms when resampling, and
    /// nothing at 48 kHz.
    pub fn keep_tail(&mut self) {
        self.keeps_tail = true;
    }

    /// Appends the samples that were held back, if no source follows, and returns the number of pairs.
    pub fn read_tail(&mut self, out: &mut Vec<f32>) -> usize {
        let start = out.len();
        self.flush(out);
        self.level(&mut out[start..])
    }

    /// Continues from the end of `before`, as if both were one file. Call it before the first read. Returns the number of pairs of `before`
    /// that this source will still deliver. If the rates differ, those are appended to `out` instead.
    pub fn follow(&mut self, mut before: Source, out: &mut Vec<f32>) -> u64 {
        if self.playing.rate() != before.playing.rate() {
            before.read_tail(out);
            self.follow_level(&mut before);
            return 0;
        }
        self.follow_level(&mut before);
        self.resampler = before.resampler;
        self.resampler.as_ref().map_or(0, Resampler::held)
    }

    fn new(
        media: Box<dyn MediaSource>,
        head: &Head,
        extension: Option<&str>,
    ) -> Result<Source, SourceError> {
        Source::with_tags(media, head, extension, None)
    }

    /// Opens `media`, with `tags` from elsewhere in addition to its own.
    fn with_tags(
        media: Box<dyn MediaSource>,
        head: &Head,
        extension: Option<&str>,
        tags: Option<MetadataRevision>,
    ) -> Result<Source, SourceError> {
        let recognised = guarded(|| {
            let mut format = probe(media, head, extension, tags)?;
            let chosen = choose(format.as_ref())?;
            let segment_title = super::matroska::title(&head.bytes);
            let (tags, edit) = super::tags::read(format.as_mut(), chosen.track_id, segment_title);
            let edit = edit.filter(|_| is_mp4(format.as_ref()));
            Ok((format, chosen, tags, edit))
        });
        let (format, chosen, tags, edit) =
            recognised.unwrap_or_else(|what| Err(SourceError::NotAudio { what }))?;
        let mut source = Source {
            format,
            ahead: VecDeque::new(),
            gauge: None,
            chosen,
            tags,
            edit,
            window: Window::ALL,
            planes: Vec::new(),
            spec: AudioSpec::default(),
            playing: AudioSpec::default(),
            downmix: None,
            stereo: [Vec::new(), Vec::new()],
            resampler: None,
            keeps_tail: false,
            delivered_seconds: 0.0,
            skipped_seconds: 0.0,
            bad_packets: 0,
            tap: None,
            leveller: None,
            keeps_peaks: false,
            external: External::default(),
            state: State::Ended,
        };
        let primed = guarded(|| source.prime());
        primed.unwrap_or_else(|what| Err(SourceError::NotAudio { what }))?;
        Ok(source)
    }

    /// Runs `work`. If it panics, the source fails at the current position.
    fn guard(&mut self, out: &mut Vec<f32>, work: fn(&mut Source, &mut Vec<f32>)) {
        if let Err(cause) = guarded(|| work(self, out)) {
            self.state = State::Failed(self.broken(cause));
        }
    }

    /// Decodes and delivers the next packet, or the tail.
    fn run(&mut self, out: &mut Vec<f32>) {
        let stepped = self.step().and_then(|step| match step {
            Step::Decoded if self.spec != self.playing => self.adapt(out).map(|()| step),
            step => Ok(step),
        });
        self.state = match stepped {
            Ok(Step::Decoded) => {
                self.deliver(out);
                State::Running
            }
            Ok(Step::End) => {
                self.end(out);
                self.truncation().map_or(State::Ended, State::Failed)
            }
            Err(error) => {
                self.end(out);
                State::Failed(match error {
                    SourceError::Broken { .. } | SourceError::Unreadable(_) => error,
                    other => self.broken(other.to_string()),
                })
            }
        };
    }

    /// Decodes packets until one gives samples.
    fn step(&mut self) -> Result<Step, SourceError> {
        if self.window.keep == 0 {
            return Ok(Step::End);
        }
        loop {
            let packet = match self.next_packet().map_err(|cause| self.broken(cause))? {
                Ok(Some(packet)) => packet,
                Ok(None) => return Ok(Step::End),
                Err(SymphoniaError::IoError(error)) if error.kind() == ErrorKind::UnexpectedEof => {
                    return Ok(Step::End);
                }
                Err(SymphoniaError::IoError(error))
                    if self.external.is_decoding && error.kind() != ErrorKind::InvalidData =>
                {
                    return Err(SourceError::Unreadable(error));
                }
                Err(SymphoniaError::ResetRequired) => {
                    let chosen = self.choose_again();
                    if (chosen.is_err() || self.is_approximate()) && self.hand_over() {
                        return Ok(Step::Decoded);
                    }
                    chosen?;
                    continue;
                }
                // Junk that a copy or a recorder left after the audio.
                Err(SymphoniaError::DecodeError(_))
                    if self.chosen.length.exact && self.truncation().is_none() =>
                {
                    return Ok(Step::End);
                }
                Err(error) => return Err(self.broken(error.to_string())),
            };
            let decoder = &mut self.chosen.decoder;
            let planes = &mut self.planes;
            let spec = &mut self.spec;
            let decoded = guarded(|| decoder.decode(&packet, planes, spec));
            match decoded.and_then(|outcome| outcome) {
                Ok(()) => {
                    self.bad_packets = 0;
                    if let Some(skip) = self.chosen.begin(packet.pts, self.spec.rate()) {
                        self.window.skip = skip;
                    }
                    if self.chosen.cut_to_duration && !packet.dur.is_zero() {
                        let length = usize::try_from(packet.dur.get()).unwrap_or(usize::MAX);
                        for plane in &mut self.planes {
                            plane.truncate(length);
                        }
                    }
                    if self.planes.first().is_some_and(|plane| !plane.is_empty()) {
                        return Ok(Step::Decoded);
                    }
                }
                Err(cause) => {
                    self.bad_packets += 1;
                    self.skipped_seconds += self.seconds_of(packet.dur);
                    if self.bad_packets >= MAX_BAD_PACKETS {
                        return Err(self.broken(cause));
                    }
                }
            }
        }
    }

    /// Takes the next packet of the chosen track.
    fn next_packet(&mut self) -> Next {
        loop {
            let ahead = self.ahead.pop_front();
            match ahead.unwrap_or_else(|| guarded(|| self.format.next_packet())) {
                Ok(Ok(Some(packet))) if packet.track_id != self.chosen.track_id => {}
                next => return next,
            }
        }
    }

    /// Converts a packet's duration to seconds. A duration of zero, which Matroska may give, stands for that of the last decoded packet.
    fn seconds_of(&self, duration: Duration) -> f64 {
        let samples = |count: u64| count as f64 / f64::from(self.spec.rate().max(1));
        if duration.is_zero() {
            return samples(self.planes.first().map_or(0, |plane| plane.len() as u64));
        }
        match self.chosen.time_base {
            Some(base) => base.calc_duration_saturating(duration).as_secs_f64(),
            None => samples(duration.get()),
        }
    }

    /// Chooses a track again when another stream begins in the same file, as in chained Ogg. The length is then only an estimate.
    fn choose_again(&mut self) -> Result<(), SourceError> {
        let length = self.chosen.length;
        self.chosen = choose(self.format.as_ref())?;
        self.chosen.length = length;
        self.chosen.length.exact = false;
        self.format.metadata().skip_to_latest();
        let (tags, _) = super::tags::read(self.format.as_mut(), self.chosen.track_id, None);
        self.tags.names = tags.names;
        Ok(())
    }

    /// Sets up the downmix and resampler after the rate or channels have changed.
    fn adapt(&mut self, out: &mut Vec<f32>) -> Result<(), SourceError> {
        let rate = self.spec.rate();
        check_rate(rate)?;
        self.downmix = Some(Downmix::new(self.spec.channels())?);
        if rate != self.playing.rate() {
            self.flush(out);
            // After a change of rate, the declared length in samples is no longer reliable.
            self.chosen.length.exact &= self.playing.rate() == 0;
            if rate != SAMPLE_RATE {
                let resampler = Resampler::new(rate).map_err(|cause| self.broken(cause))?;
                self.resampler = Some(resampler);
            }
        }
        self.playing.clone_from(&self.spec);
        Ok(())
    }

    /// Mixes and converts what is in `planes`.
    fn deliver(&mut self, out: &mut Vec<f32>) {
        let Some(downmix) = &self.downmix else {
            return;
        };
        let stereo: [&[f32]; 2] = match self.planes.as_slice() {
            [left, right] if downmix.is_identity() => [left, right],
            planes => {
                downmix.mix(planes, &mut self.stereo);
                [&self.stereo[0], &self.stereo[1]]
            }
        };
        let played = self.window.cut(stereo[0].len());
        let stereo = stereo.map(|side| &side[played.clone()]);
        self.delivered_seconds += stereo[0].len() as f64 / f64::from(self.playing.rate());
        match &mut self.resampler {
            Some(resampler) => resampler.push(stereo, out),
            None => interleave(stereo[0], stereo[1], out),
        }
    }

    fn end(&mut self, out: &mut Vec<f32>) {
        if !self.keeps_tail {
            self.flush(out);
        }
    }

    fn flush(&mut self, out: &mut Vec<f32>) {
        if let Some(mut resampler) = self.resampler.take() {
            resampler.finish(out);
        }
    }

    /// The `Truncated` error for a source that has just ended, if it is shorter than it declared.
    fn truncation(&self) -> Option<SourceError> {
        // A reader that searches for the next intact packet may pass over others, which are not counted.
        let has_recovered = self.skipped_seconds > 0.0 && self.bad_packets == 0;
        let excused = if has_recovered {
            MAX_LOST_SECONDS
        } else {
            self.skipped_seconds.min(MAX_LOST_SECONDS)
        };
        let accounted = self.delivered_seconds + excused;
        let is_whole = self.skipped_seconds == 0.0 && accounted > 0.0;
        let rate = self.playing.rate();
        let promised_seconds = self.chosen.declared_beyond(accounted, rate, is_whole)?;
        Some(SourceError::Truncated {
            at_seconds: self.delivered_seconds,
            promised_seconds,
        })
    }

    fn broken(&self, cause: String) -> SourceError {
        SourceError::Broken {
            at_seconds: self.delivered_seconds,
            cause,
        }
    }
}

#[cfg(test)]
pub(super) mod tests;
