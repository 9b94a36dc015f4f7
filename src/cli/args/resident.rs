//! The flags of a resident node.

use clap::{Args, ValueEnum};

use crate::cli::values;
use lanradio_wire::site::time::Source;

/// The flags that make `send` or `listen` a permanent part of the building.
#[derive(Debug, Args)]
pub struct ResidentArgs {
    /// Remember everything, and resume after a power cut.
    #[arg(long, env = "LANRADIO_RESIDENT")]
    pub resident: bool,
    /// A resident's disk space for queued songs (default: 2GiB, at most a quarter of what is free).
    #[arg(long, env = "LANRADIO_DISK_CACHE", value_name = "SIZE", value_parser = size_or_off, hide_short_help = true)]
    pub disk_cache: Option<u64>,
    /// A resident's disk space for uploads (default: 4GiB, at most half of what is free).
    #[arg(long, env = "LANRADIO_UPLOAD_QUOTA", value_name = "SIZE", value_parser = size_or_off, hide_short_help = true)]
    pub upload_quota: Option<u64>,
    /// Whether the timetable may use this computer's clock: auto, trusted or untrusted.
    #[arg(
        long,
        env = "LANRADIO_CLOCK",
        value_name = "TRUST",
        default_value = "auto",
        ignore_case = true,
        hide_possible_values = true,
        hide_short_help = true
    )]
    pub clock: ClockTrust,
}

/// The values of `--clock`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClockTrust {
    /// Find out.
    Auto,
    /// Count it as a battery clock, if it shows 2026 or later.
    Trusted,
    /// Take the time from other computers only.
    Untrusted,
}

impl ClockTrust {
    /// The clock source that this value forces, or `None` if the source is to be detected.
    pub fn source(self) -> Option<Source> {
        match self {
            ClockTrust::Auto => None,
            ClockTrust::Trusted => Some(Source::Battery),
            ClockTrust::Untrusted => Some(Source::Untrusted),
        }
    }
}

fn size_or_off(text: &str) -> Result<u64, String> {
    match text {
        "0" | "off" => Ok(0),
        size => values::size(size),
    }
}
