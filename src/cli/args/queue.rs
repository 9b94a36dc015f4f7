//! The commands that control the queue and the volume.

use clap::{Args, ValueEnum};

use super::common::CommonArgs;
use crate::cli::values;
use crate::features::station::commands::queue::SeekTo;

/// The id of `--room` on the playback and queue commands. It has no variable and no setting, because those of that name are `announce`'s.
pub const PLAYBACK_ROOM: &str = "playback_room";

/// The flag that chooses a station by one of its rooms.
#[derive(Debug, Args)]
pub struct RoomArg {
    /// Choose the station that this room plays.
    #[arg(id = PLAYBACK_ROOM, long = "room", value_name = "NAME")]
    pub name: Option<String>,
}

/// A playback command without arguments of its own, such as `lanradio pause`.
#[derive(Debug, Args)]
pub struct PlaybackArgs {
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio queue`.
#[derive(Debug, Args)]
pub struct QueueArgs {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON")]
    pub json: bool,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio play`.
#[derive(Debug, Args)]
pub struct PlayArgs {
    /// The song's number in `lanradio queue`; omit it to resume after a pause.
    #[arg(value_name = "N")]
    pub song: Option<usize>,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio seek`.
#[derive(Debug, Args)]
pub struct SeekArgs {
    /// Minutes and seconds from the start of the song (1:30), or seconds forwards (+30) or back (-10).
    #[arg(value_name = "[+|-]TIME", value_parser = values::seek, allow_hyphen_values = true)]
    pub to: SeekTo,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio remove`.
#[derive(Debug, Args)]
pub struct RemoveArgs {
    /// The songs' numbers in `lanradio queue`.
    #[arg(value_name = "N", required = true)]
    pub songs: Vec<usize>,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio move`.
#[derive(Debug, Args)]
pub struct MoveArgs {
    /// The song's number in `lanradio queue`.
    #[arg(value_name = "N")]
    pub song: usize,
    /// The song's new number.
    #[arg(value_name = "TO")]
    pub to: usize,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio volume`.
#[derive(Debug, Args)]
pub struct VolumeArgs {
    /// A room's name and a volume: a percentage, +N, -N, mute or unmute. Omit the room to change all rooms.
    #[arg(value_name = "ROOM|VOLUME", num_args = 0..=2, allow_negative_numbers = true)]
    pub words: Vec<String>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio repeat`.
#[derive(Debug, Args)]
pub struct RepeatArgs {
    /// What to repeat: all (the queue), one (the current song) or off.
    #[arg(value_name = "WHAT", hide_possible_values = true)]
    pub what: RepeatMode,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What to repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RepeatMode {
    /// Nothing.
    Off,
    /// The queue.
    All,
    /// The current song.
    One,
}
