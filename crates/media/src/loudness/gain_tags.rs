//! ReplayGain and R 128 tags, read as the loudness of a track and of its album.

use super::level::{Level, TARGET_LUFS};

/// The loudness to which an `R128_*_GAIN` leads (RFC 7845, section 5.2.1).
const R128_LUFS: f64 = -23.0;
/// ReplayGain 1 states its reference as a sound pressure level, of which 89 dB corresponds to −18 LUFS.
const SPL_ABOVE_LUFS: f64 = 107.0;

/// The gain tags of a file.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct GainTags {
    track: Gain,
    album: Gain,
    /// The loudness to which the ReplayGain values lead, if it is stated.
    reference_lufs: Option<f64>,
}

/// The tags for either the track or the album.
#[derive(Clone, Copy, Debug, Default)]
struct Gain {
    replay_db: Option<f64>,
    r128_db: Option<f64>,
    peak: Option<f32>,
}

impl GainTags {
    /// Whether a tag with this name may be a gain tag.
    pub(crate) fn is_key(key: &str) -> bool {
        let key = key.to_ascii_uppercase();
        key.starts_with("REPLAYGAIN_") || key.starts_with("R128_")
    }

    /// Reads one tag. Other tags and implausible values are ignored.
    pub(crate) fn read(&mut self, key: &str, value: &str) {
        let number = value.trim().trim_end_matches(char::is_alphabetic);
        let Ok(number) = number.trim().replace(',', ".").parse::<f64>() else {
            return;
        };
        // MP4 and Matroska put a namespace before the name.
        let key = key.rsplit([':', '@']).next().unwrap_or(key);
        let peak = (0.0..=10.0)
            .contains(&number)
            .then(|| number.min(1.0) as f32);
        match &*key.to_ascii_uppercase() {
            "REPLAYGAIN_TRACK_GAIN" => self.track.replay_db = self.track.replay_db.or(Some(number)),
            "REPLAYGAIN_ALBUM_GAIN" => self.album.replay_db = self.album.replay_db.or(Some(number)),
            "R128_TRACK_GAIN" => self.track.r128_db = Some(number / 256.0),
            "R128_ALBUM_GAIN" => self.album.r128_db = Some(number / 256.0),
            "REPLAYGAIN_TRACK_PEAK" => self.track.peak = peak,
            "REPLAYGAIN_ALBUM_PEAK" => self.album.peak = peak,
            "REPLAYGAIN_REFERENCE_LOUDNESS" => {
                let mut readings = [number, number - SPL_ABOVE_LUFS].into_iter();
                self.reference_lufs = readings.find(|lufs| (-40.0..0.0).contains(lufs));
            }
            _ => {}
        }
    }

    /// These tags, or `others` if these state no gain. Two sets are never mixed, because their references may differ.
    pub(crate) fn or(self, others: GainTags) -> GainTags {
        match self.track().lufs.or(self.album().lufs) {
            Some(_) => self,
            None => others,
        }
    }

    /// The level of the track.
    pub(crate) fn track(self) -> Level {
        self.level(self.track)
    }

    /// The level of its album.
    pub(crate) fn album(self) -> Level {
        self.level(self.album)
    }

    fn level(self, gain: Gain) -> Level {
        let reference = self.reference_lufs.unwrap_or(TARGET_LUFS);
        let readings = [
            gain.r128_db.map(|db| R128_LUFS - db),
            gain.replay_db.map(|db| reference - db),
        ];
        let is_plausible = |lufs: &f64| (-70.0..=10.0).contains(lufs);
        Level {
            lufs: readings.into_iter().flatten().find(is_plausible),
            peak: gain.peak,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads tags of the form `NAME=value;NAME=value`.
    fn tags(text: &str) -> GainTags {
        let mut tags = GainTags::default();
        for (key, value) in text.split(';').filter_map(|tag| tag.split_once('=')) {
            tags.read(key, value);
        }
        tags
    }

    #[test]
    fn track_gain_is_read_as_programs_write_it() {
        for (text, lufs) in [
            ("replaygain_track_gain=-6.50 dB", Some(-11.5)),
            ("com.apple.iTunes:REPLAYGAIN_TRACK_GAIN=+2,5dB", Some(-20.5)),
            ("R128_TRACK_GAIN=-1280", Some(-18.0)),
            ("R128_TRACK_GAIN=0;REPLAYGAIN_TRACK_GAIN=0", Some(-23.0)),
            ("REPLAYGAIN_TRACK_GAIN=1e9", None),
            ("REPLAYGAIN_TRACK_GAIN=NaN dB", None),
            ("REPLAYGAIN_ALBUM_GAIN=-6 dB", None),
        ] {
            assert_eq!(tags(text).track().lufs, lufs, "{text}");
        }
    }

    #[test]
    fn reference_loudness_shifts_replaygain_but_not_r128() {
        for (reference, lufs) in [
            ("-23.00 LUFS", -21.0),
            ("-14 dB", -12.0),
            ("89.0 dB", -16.0),
            ("83 dB", -22.0),
            ("0", -16.0),
            ("loud", -16.0),
        ] {
            let tags = tags(&format!(
                "REPLAYGAIN_TRACK_GAIN=-2 dB;REPLAYGAIN_REFERENCE_LOUDNESS={reference};R128_ALBUM_GAIN=512"
            ));
            assert_eq!(tags.track().lufs, Some(lufs), "{reference}");
            assert_eq!(tags.album().lufs, Some(-25.0), "{reference}");
        }
    }

    #[test]
    fn album_has_its_own_gain_and_peak() {
        let tags =
            tags("REPLAYGAIN_ALBUM_GAIN=-6 dB;REPLAYGAIN_ALBUM_PEAK=1.2;REPLAYGAIN_TRACK_PEAK=0.5");
        assert_eq!(
            (tags.album().lufs, tags.album().peak),
            (Some(-12.0), Some(1.0))
        );
        assert_eq!(tags.track().peak, Some(0.5));
    }
}
