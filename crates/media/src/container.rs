//! Container detection, the choice of the audio track, and its declared length.

use symphonia::core::codecs::CodecParameters;
use symphonia::core::codecs::audio::AudioCodecParameters;
use symphonia::core::codecs::audio::well_known::CODEC_ID_OPUS;
use symphonia::core::errors::Error as SymphoniaError;
use symphonia::core::formats::probe::Hint;
use symphonia::core::formats::well_known::*;
use symphonia::core::formats::{FormatOptions, FormatReader, Track, TrackType};
use symphonia::core::io::{MediaSource, MediaSourceStream};
use symphonia::core::meta::{MetadataOptions, MetadataRevision};
use symphonia::core::units::{Duration, TimeBase, Timestamp};

use std::io::ErrorKind;

use super::decoder::{MAX_OPUS_SAMPLES, PacketDecoder};
use super::format_hints::begins_like_mp4;
use super::head::Head;
use super::resample::RATES;
use super::source_error::SourceError;

/// The longest packet of a CAF, in samples: ALAC's.
const MAX_CAF_PACKET: u64 = 4096;

/// A source counts as truncated only if it falls short of its declared length by more than this.
const TRUNCATION_SLACK_SECONDS: f64 = 0.05;

// symphonia reports both of these as `Unsupported`, and only the text tells them apart. A test pins the texts to the locked version.
const NO_FORMAT_FOUND: &str = "core (probe): no suitable format reader found";
const NO_MP4_INDEX: &str = "isomp4: missing moov atom";

/// The track's length as the container declares it, in samples at the track's rate.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Length {
    /// The length, if known. Never 0, which means "unknown" in several formats.
    pub(super) known: Option<u64>,
    /// True if the length is declared, false if it is estimated from the bitrate.
    pub(super) exact: bool,
    /// How much a declared length may exceed the real one.
    pub(super) slack: u64,
    /// True if intact packets prove that the file is complete. An excerpt of a FLAC file keeps the original's header.
    pub(super) trusts_intact_end: bool,
}

/// A track that can be played.
pub(super) struct Chosen {
    pub(super) track_id: u32,
    pub(super) decoder: PacketDecoder,
    /// The sample rate that the container declares, in Hz.
    pub(super) nominal_rate: Option<u32>,
    pub(super) length: Length,
    /// The unit of a packet's time and duration: often a sample, in Matroska 1 ms.
    pub(super) time_base: Option<TimeBase>,
    /// Samples at the start that the decoder drops by itself.
    pub(super) hidden: u64,
    /// For Matroska, the time base of the first packet. `None` once that packet has been read.
    pub(super) begins: Option<TimeBase>,
    /// True if decoded packets must be trimmed to their declared duration.
    pub(super) cut_to_duration: bool,
    /// True if it may be HE-AAC that plays without its treble, or if it replaces a default track that cannot be decoded.
    pub(super) is_approximate: bool,
}

/// Detects the format from the content, with the extension as a hint. `media` begins behind the tags of `head`. Those and `tags` are placed
/// before the media's own tags.
///
/// # Errors
/// `NotAudio`, `IndexAtEnd`, `IndexMissing`, `NeedsFile` or `Unreadable`.
pub(super) fn probe(
    media: Box<dyn MediaSource>,
    head: &Head,
    extension: Option<&str>,
    tags: Option<MetadataRevision>,
) -> Result<Box<dyn FormatReader>, SourceError> {
    let seekable = media.is_seekable();
    let mut hint = Hint::new();
    if let Some(extension) = extension {
        hint.with_extension(extension);
    }
    let stream = MediaSourceStream::new(media, Default::default());
    let mut format = FormatOptions::default();
    let metadata = MetadataOptions::default();
    for tags in head.tags().chain(tags) {
        let log = format.external_data.metadata.get_or_insert_default();
        log.push(tags);
    }
    super::readers::probe()
        .probe(&hint, stream, format, metadata)
        .map_err(|error| unrecognised(error, &head.bytes, seekable))
}

fn unrecognised(error: SymphoniaError, head: &[u8], seekable: bool) -> SourceError {
    let (what, no_index) = match error {
        SymphoniaError::IoError(error) if error.kind() != ErrorKind::UnexpectedEof => {
            // symphonia's readers also report parse failures as I/O errors. Only errors from the system have an OS error code.
            if error.raw_os_error().is_some() {
                return SourceError::Unreadable(error);
            }
            (error.to_string(), false)
        }
        SymphoniaError::IoError(_) => ("the file ends before the audio begins".to_owned(), true),
        SymphoniaError::Unsupported(NO_FORMAT_FOUND) => ("unknown format".to_owned(), false),
        SymphoniaError::Unsupported(text) => (text.to_owned(), text == NO_MP4_INDEX),
        error => (error.to_string(), false),
    };
    if head.starts_with(b"caff") && !seekable {
        return SourceError::NeedsFile;
    }
    if begins_like_mp4(head) && (no_index || !seekable) {
        return if seekable {
            SourceError::IndexMissing
        } else {
            SourceError::IndexAtEnd
        };
    }
    SourceError::NotAudio { what }
}

impl Chosen {
    /// Handles the first packet's timestamp, and returns the number of samples to skip. A negative timestamp is the encoder delay, rounded
    /// to 1 ms (Opus declares its own). A positive one marks an excerpt of a longer recording: the declared length is then the end time, so
    /// the start is subtracted from it.
    pub(super) fn begin(&mut self, start: Timestamp, rate: u32) -> Option<u64> {
        let base = self.begins.take()?;
        let late = samples_before_zero(Timestamp::new(start.get().saturating_neg()), base, rate);
        let known = self.length.known.and_then(|known| known.checked_sub(late));
        self.length.known = known.filter(|known| *known > 0);
        let is_opus = matches!(self.decoder, PacketDecoder::Opus(_));
        (!is_opus).then(|| samples_before_zero(start, base, rate))
    }

    /// The declared length in seconds, if the source ended early, after `seconds`. `is_whole` is true if all its packets were intact.
    /// A `rate` of 0 means that the file ended before its first packet, and selects the container's rate.
    pub(super) fn declared_beyond(&self, seconds: f64, rate: u32, is_whole: bool) -> Option<f64> {
        let length = self.length;
        let samples = length.known.filter(|_| length.exact)?;
        let rate = if rate == 0 { self.nominal_rate? } else { rate };
        let in_seconds = |samples: u64| samples as f64 / f64::from(rate);
        let accounted = seconds + in_seconds(length.slack);
        let is_less = in_seconds(samples) > accounted + TRUNCATION_SLACK_SECONDS;
        (is_less && !(length.trusts_intact_end && is_whole)).then(|| in_seconds(samples))
    }
}

/// The default audio track if it can be decoded, else the first that can.
///
/// # Errors
/// `NoAudioTrack`, or the reason why the default track was rejected: `SampleRate` or `Codec`.
pub(super) fn choose(format: &dyn FormatReader) -> Result<Chosen, SourceError> {
    let mut refused = None;
    let default = format.default_track(TrackType::Audio);
    for track in default.into_iter().chain(format.tracks()) {
        let Some(CodecParameters::Audio(params)) = &track.codec_params else {
            continue;
        };
        let params = &with_rate(format, track, params);
        let decoder = params
            .sample_rate
            .map_or(Ok(()), check_rate)
            .and_then(|()| PacketDecoder::new(track, params));
        match decoder {
            Ok(decoder) => {
                let mut length = length_of(format, track, params);
                let hidden = decoder.hidden_samples();
                length.known = length.known.map(|samples| samples.saturating_sub(hidden));
                return Ok(Chosen {
                    track_id: track.id,
                    decoder,
                    nominal_rate: params.sample_rate,
                    length,
                    time_base: track.time_base,
                    hidden,
                    begins: track
                        .time_base
                        .filter(|_| format.format_info().format == FORMAT_ID_MKV),
                    cut_to_duration: durations_are_samples(format, track, params),
                    is_approximate: refused.is_some() || super::aac::may_hide_sbr(params),
                });
            }
            Err(error) => refused = refused.or(Some(error)),
        }
    }
    Err(refused.unwrap_or(SourceError::NoAudioTrack))
}

/// Fills in a missing MP4 sample rate from the timescale. The sample entry cannot hold rates above 65,535 Hz, and then contains 0.
fn with_rate(
    format: &dyn FormatReader,
    track: &Track,
    params: &AudioCodecParameters,
) -> AudioCodecParameters {
    let mut params = params.clone();
    if params.sample_rate == Some(0) && is_mp4(format) {
        params.sample_rate = ticks_per_second(track).or(params.sample_rate);
    }
    params
}

fn ticks_per_second(track: &Track) -> Option<u32> {
    let base = track.time_base.filter(|base| base.numer.get() == 1)?;
    Some(base.denom.get())
}

/// # Errors
/// `SampleRate`, if no recording can have this rate.
pub(super) fn check_rate(rate: u32) -> Result<(), SourceError> {
    if RATES.contains(&rate) {
        Ok(())
    } else {
        Err(SourceError::SampleRate(rate))
    }
}

pub(super) fn length_of(
    format: &dyn FormatReader,
    track: &Track,
    params: &AudioCodecParameters,
) -> Length {
    let kind = format.format_info().format;
    let known = track
        .num_frames
        .filter(|&frames| frames > 0)
        .or_else(|| samples_of(track.duration, track.time_base, params))
        .or_else(|| {
            let media = format.media_info();
            samples_of(media.duration, media.time_base, params)
        });
    let Some(samples) = known else {
        return Length::default();
    };
    // A recording of an Ogg radio stream starts at the stream position at which the recorder tuned in.
    let begin = match kind {
        FORMAT_ID_OGG => u64::try_from(track.start_ts.get()).unwrap_or(0),
        _ => 0,
    };
    let exact = match kind {
        // Without the encoder's own header the reader estimates from the bitrate.
        _ if is_mpeg(format) => track.padding.is_some(),
        FORMAT_ID_ADTS => false,
        // Matroska declares the duration of the longest track, which may be the video.
        FORMAT_ID_MKV => format.tracks().len() == 1,
        _ => true,
    };
    Length {
        known: samples.checked_sub(begin),
        exact,
        slack: match kind {
            // The header may be miscounted, or leave out a short part that was joined to the file.
            _ if is_mpeg(format) && track.delay.is_none() => {
                samples / 20 + u64::from(params.sample_rate.unwrap_or(0))
            }
            // ffmpeg counts the last packet as full.
            FORMAT_ID_CAF => MAX_CAF_PACKET,
            FORMAT_ID_MKV if params.codec == CODEC_ID_OPUS => MAX_OPUS_SAMPLES as u64,
            _ => 0,
        },
        trusts_intact_end: kind == FORMAT_ID_FLAC,
    }
}

pub(super) fn is_mp4(format: &dyn FormatReader) -> bool {
    format.format_info().format == FORMAT_ID_ISOMP4
}

fn is_mpeg(format: &dyn FormatReader) -> bool {
    let kind = format.format_info().format;
    [FORMAT_ID_MP1, FORMAT_ID_MP2, FORMAT_ID_MP3].contains(&kind)
}

fn samples_of(
    duration: Option<Duration>,
    time_base: Option<TimeBase>,
    params: &AudioCodecParameters,
) -> Option<u64> {
    let duration = duration.filter(|duration| !duration.is_zero())?;
    let seconds = time_base?.calc_duration(duration)?.as_secs_f64();
    let samples = (seconds * f64::from(params.sample_rate?)).round();
    (samples >= 1.0).then_some(samples as u64)
}

/// The number of samples at `rate` between `start` and time 0, or 0 if `start` is not negative.
pub(super) fn samples_before_zero(start: Timestamp, base: TimeBase, rate: u32) -> u64 {
    let ticks = u128::from(start.get().min(0).unsigned_abs());
    let scaled = ticks * u128::from(base.numer.get()) * u128::from(rate);
    u64::try_from(scaled / u128::from(base.denom.get())).unwrap_or(0)
}

/// MP4 shortens the last packet's duration where the encoder padded it; its reader does not trim.
fn durations_are_samples(
    format: &dyn FormatReader,
    track: &Track,
    params: &AudioCodecParameters,
) -> bool {
    let per_second = ticks_per_second(track);
    is_mp4(format) && per_second.is_some() && per_second == params.sample_rate
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    #[test]
    fn unknown_format_and_missing_index_are_recognised_in_symphonias_errors() {
        let error_of = |bytes: &[u8]| {
            let head = Head::read(&mut &*bytes, bytes.len()).unwrap();
            probe(Box::new(Cursor::new(bytes.to_vec())), &head, None, None).err()
        };
        let error = error_of(&[b'x'; 4_096]);
        assert!(
            matches!(&error, Some(SourceError::NotAudio { what }) if what == "unknown format"),
            "{error:?}"
        );
        let error = error_of(b"\0\0\0\x14ftypM4A \0\0\0\0M4A \0\0\0\x10free\0\0\0\0\0\0\0\0");
        assert!(
            matches!(error, Some(SourceError::IndexMissing)),
            "{error:?}"
        );
    }
}
