//! Sample formats of raw stereo PCM, for `--live-format`.

use std::fmt;
use std::str::FromStr;

/// Floats may exceed full scale, but values beyond this (+24 dB) are not audio.
const MAX_FLOAT: f32 = 16.0;

/// Encoding of one sample. All formats are signed and little-endian.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SampleFormat {
    /// 16-bit integer.
    #[default]
    S16,
    /// 24-bit integer in three bytes (ALSA's `S24_3LE`).
    S24,
    /// 24-bit integer in the low three of four bytes (ALSA's `S24_LE`).
    S24In32,
    /// 32-bit integer.
    S32,
    /// 32-bit float.
    F32,
    /// 64-bit float.
    F64,
}

impl SampleFormat {
    /// Every format.
    pub const ALL: [SampleFormat; 6] = [
        Self::S16,
        Self::S24,
        Self::S24In32,
        Self::S32,
        Self::F32,
        Self::F64,
    ];

    /// Bytes per sample.
    pub fn sample_bytes(self) -> usize {
        match self {
            Self::S16 => 2,
            Self::S24 => 3,
            Self::S24In32 | Self::S32 | Self::F32 => 4,
            Self::F64 => 8,
        }
    }

    /// Bytes per stereo pair.
    pub fn pair_bytes(self) -> usize {
        2 * self.sample_bytes()
    }

    /// Decodes all whole samples, with full scale at 1.0. Bytes that are not a valid sample of this format give NaN.
    pub fn decode(self, bytes: &[u8]) -> impl Iterator<Item = f32> {
        let integer = |bytes| i32::from_le_bytes(bytes) as f32 / 2_147_483_648.0;
        let float = |value: f32| {
            if value.abs() <= MAX_FLOAT {
                value
            } else {
                f32::NAN
            }
        };
        bytes
            .chunks_exact(self.sample_bytes())
            .map(move |sample| match (self, sample) {
                (Self::S16, &[a, b]) => integer([0, 0, a, b]),
                // The fourth byte is either zero or the sign extension.
                (Self::S24, &[a, b, c])
                | (Self::S24In32, &[a, b, c, 0] | &[a, b, c @ 0x80..=0xFF, 0xFF]) => {
                    integer([0, a, b, c])
                }
                (Self::S32, &[a, b, c, d]) => integer([a, b, c, d]),
                (Self::F32, &[a, b, c, d]) => float(f32::from_le_bytes([a, b, c, d])),
                (Self::F64, &[a, b, c, d, e, f, g, h]) => {
                    float(f64::from_le_bytes([a, b, c, d, e, f, g, h]) as f32)
                }
                _ => f32::NAN,
            })
    }

    /// The name that ffmpeg or PulseAudio uses, then those of ALSA (and shairport-sync) and of librespot. `s24le` and `S24_LE` differ.
    fn names(self) -> [&'static str; 3] {
        match self {
            Self::S16 => ["s16le", "S16_LE", "S16"],
            Self::S24 => ["s24le", "S24_3LE", "S24_3"],
            Self::S24In32 => ["s24-32le", "S24_LE", "S24"],
            Self::S32 => ["s32le", "S32_LE", "S32"],
            Self::F32 => ["f32le", "FLOAT_LE", "F32"],
            Self::F64 => ["f64le", "FLOAT64_LE", "F64"],
        }
    }
}

impl fmt::Display for SampleFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.names()[0])
    }
}

impl FromStr for SampleFormat {
    type Err = String;

    fn from_str(text: &str) -> Result<SampleFormat, String> {
        let is_named = |format: &SampleFormat| {
            format
                .names()
                .iter()
                .any(|name| name.eq_ignore_ascii_case(text.trim()))
        };
        Self::ALL.into_iter().find(is_named).ok_or_else(|| {
            let names = Self::ALL.map(|format| format.names()[0]).join(", ");
            format!("'{text}' is not a supported sample format; use one of {names}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::SampleFormat::{self, *};

    #[test]
    fn every_format_decodes_to_the_same_scale() {
        let minus_half: [(SampleFormat, &[u8]); 7] = [
            (S16, &[0, 0xC0]),
            (S24, &[0, 0, 0xC0]),
            (S24In32, &[0, 0, 0xC0, 0xFF]),
            (S24In32, &[0, 0, 0xC0, 0]),
            (S32, &[0, 0, 0, 0xC0]),
            (F32, &(-0.5_f32).to_le_bytes()),
            (F64, &(-0.5_f64).to_le_bytes()),
        ];
        for (format, bytes) in minus_half {
            assert_eq!(format.decode(bytes).collect::<Vec<_>>(), [-0.5], "{format}");
        }
    }

    #[test]
    fn names_of_other_programs_are_accepted() {
        for format in SampleFormat::ALL {
            assert_eq!(format.to_string().parse(), Ok(format));
        }
        for (name, format) in [
            ("S32_LE", S32),
            ("s24_3le", S24),
            ("S24_LE", S24In32),
            ("S24", S24In32),
            ("F32", F32),
        ] {
            assert_eq!(name.parse(), Ok(format));
        }
        let error = "s16be".parse::<SampleFormat>().unwrap_err();
        assert!(error.contains("s16le, s24le, s24-32le"), "{error}");
    }
}
