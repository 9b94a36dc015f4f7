//! The length of a ramp or a sleep timer, as people write it.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use jiff::SignedDuration;

use crate::as_text::serde_as_text;
use crate::refusal::{Refusal, quoted};

/// A length in whole seconds, written as `45s`, `2m` or `1h30m`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Length(pub Duration);

serde_as_text!(Length);

impl FromStr for Length {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Length, Refusal> {
        let parsed = text.trim().to_lowercase().parse::<SignedDuration>().ok();
        let length = parsed.and_then(|length| Duration::try_from(length).ok());
        let whole = length.filter(|length| length.subsec_nanos() == 0);
        whole.map(Length).ok_or_else(|| {
            Refusal::invalid(format!(
                "{} is not a length of time; write it with a unit, like 45s, 30m or 1h30m",
                quoted(text)
            ))
        })
    }
}

impl fmt::Display for Length {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.as_secs() {
            seconds if seconds % 60 == 0 => write!(out, "{}m", seconds / 60),
            seconds => write!(out, "{seconds}s"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn length_needs_a_unit_and_whole_seconds() {
        for (text, shown) in [
            ("45s", "45s"),
            (" 2 min", "2m"),
            ("1H30M", "90m"),
            ("1.5m", "90s"),
        ] {
            assert_eq!(text.parse::<Length>().unwrap().to_string(), shown);
        }
        for text in [
            "",
            "30",
            "-5m",
            "0.5s",
            "soon",
            "2d",
            "99999999999999999999h",
        ] {
            assert!(text.parse::<Length>().is_err(), "{text}");
        }
    }
}
