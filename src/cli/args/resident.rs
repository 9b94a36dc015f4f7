//! The flags of a resident node.

use clap::{Args, ValueEnum};

use crate::cli::values;
use lanradio_wire::site::time::Source;

/// The flags that make `send` or `listen` a permanent part of the building.
#[derive(Debug, Args)]
pub struct ResidentArgs {
    /// Remember everything, and resume after a power cut.
    ///
    /// A resident computer stores the rooms, the settings, the queue and its songs.
    #[arg(long, env = "LANRADIO_RESIDENT")]
    pub resident: bool,
    /// With --resident: disk space for the queue's songs (default: 2GiB, and at most a quarter of the free space).
    #[arg(long, env = "LANRADIO_DISK_CACHE", value_name = "SIZE", value_parser = size_or_off, hide_short_help = true)]
    pub disk_cache: Option<u64>,
    /// With --resident: disk space for the songs that staff upload (default: 4GiB, and at most half of the free space).
    #[arg(long, env = "LANRADIO_UPLOAD_QUOTA", value_name = "SIZE", value_parser = size_or_off, hide_short_help = true)]
    pub upload_quota: Option<u64>,
    /// Whether the timetable may use this computer's clock; auto trusts network time, a battery clock and a virtual machine.
    #[arg(
        long,
        env = "LANRADIO_CLOCK",
        value_name = "TRUST",
        default_value = "auto",
        ignore_case = true,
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
