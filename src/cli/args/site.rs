//! The commands `rooms`, `tune` and `site`, and the flags of a resident node.

use std::ffi::OsString;
use std::sync::LazyLock;

use clap::builder::PossibleValue;
use clap::{Args, ValueEnum};

use super::common::CommonArgs;
use crate::cli::values;
use lanradio_core::site::room_settings::{ROOM_SETTINGS, RoomSetting};
use lanradio_wire::site::time::Source;

/// The flags that make `send` or `listen` a permanent part of the building.
#[derive(Debug, Args)]
pub struct ResidentArgs {
    /// Store the rooms, the queue and the songs on this computer, and resume after a power cut.
    #[arg(long, env = "LANRADIO_RESIDENT", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub resident: bool,
    /// Disk space for a resident's songs (default: 2GiB, and at most a quarter of the free space).
    #[arg(long, env = "LANRADIO_DISK_CACHE", value_name = "SIZE", value_parser = disk_cache, hide_short_help = true)]
    pub disk_cache: Option<u64>,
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

fn disk_cache(text: &str) -> Result<u64, String> {
    match text {
        "0" | "off" => Ok(0),
        size => values::size(size),
    }
}

/// `lanradio rooms`.
#[derive(Debug, Args)]
pub struct RoomsArgs {
    /// What to change; omit it to list the rooms.
    #[arg(value_name = "WHAT", requires = "room")]
    pub what: Option<RoomsCommand>,
    /// A room's name, or the id of one speaker.
    #[arg(value_name = "ROOM")]
    pub room: Option<String>,
    /// The new name, delay or channel.
    #[arg(value_name = "VALUE", allow_hyphen_values = true)]
    pub value: Option<String>,
    /// Exit with code 4 unless at least N rooms are online (for cron jobs).
    #[arg(long, env = "LANRADIO_EXPECT", value_name = "N")]
    pub expect: Option<usize>,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `rooms` changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoomsCommand {
    /// Names a room.
    Rename,
    /// Changes a room setting.
    Set(&'static RoomSetting),
    /// Removes a room.
    Remove,
}

impl ValueEnum for RoomsCommand {
    fn value_variants<'a>() -> &'a [RoomsCommand] {
        static ALL: LazyLock<Vec<RoomsCommand>> = LazyLock::new(|| {
            let mut all = vec![RoomsCommand::Rename];
            all.extend(ROOM_SETTINGS.iter().copied().map(RoomsCommand::Set));
            all.push(RoomsCommand::Remove);
            all
        });
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let (name, help) = match self {
            RoomsCommand::Rename => (
                "rename",
                "Name a room. Speakers with the same name form one room; \"\" restores the host name",
            ),
            RoomsCommand::Set(setting) => (setting.name(), setting.action_help),
            RoomsCommand::Remove => ("remove", "Take a room that is offline off the list"),
        };
        Some(PossibleValue::new(name).help(help))
    }
}

/// `lanradio tune`.
#[derive(Debug, Args)]
pub struct TuneArgs {
    /// A room's name or id (see `lanradio rooms`).
    #[arg(value_name = "ROOM")]
    pub room: String,
    /// A station's name, - for the unnamed station, or off.
    #[arg(value_name = "STATION|off")]
    pub to: String,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio site`.
#[derive(Debug, Args)]
pub struct SiteArgs {
    /// What to do.
    #[arg(value_name = "WHAT")]
    pub what: SiteCommand,
    /// The file, name or number; on or off.
    #[arg(value_name = "VALUE")]
    pub value: Option<OsString>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `site` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SiteCommand {
    /// Write a backup of the rooms, stations, playlists, radios and settings to a file, or print it.
    Export,
    /// Restore a backup from a file, or from standard input.
    Import,
    /// Make this computer forget its site, queue and songs, before it moves to another building.
    Reset,
    /// Name the site; "" removes the name.
    Name,
    /// Limit the volume of all rooms that have no --max-volume of their own; 200 removes the limit.
    MaxVolume,
    /// With on, phones and other computers can only search and wish for songs, unless they have the password; off ends that.
    Guests,
    /// Set how many wishes of one guest can wait in a queue (default: 3).
    WishLimit,
    /// Take a station that is not in use off the list.
    RemoveStation,
}
