//! The flags of the commands, with their help texts. A command whose words need interpreting has its flags beside that code instead.
//!
//! Every flag but [`PLAYBACK_ROOM`] has an environment variable `LANRADIO_…`, and can be set in a file (`settings`).

mod amplifier;
mod common;
mod library;
mod maintenance;
mod queue;
mod remotes;
mod resident;
pub(super) mod schedule;
mod setup;
pub(super) mod sounds;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::{OsStringValueParser, TypedValueParser as _};

use super::room_settings::RoomFlags;
use super::values;
use crate::output::writer::OutputConfig;
pub use amplifier::AmplifierArgs;
pub(super) use common::Format;
pub use common::{Color, CommonArgs};
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::host;
pub(super) use library::LibraryAction;
pub use library::{LibraryArgs, OfferArgs, SearchArgs};
pub(super) use maintenance::KeyAction;
pub use maintenance::{DismissArgs, DoctorArgs, KeyArgs};
pub use queue::{
    MoveArgs, PLAYBACK_ROOM, PlayArgs, PlaybackArgs, QueueArgs, RemoveArgs, RepeatArgs, RepeatMode,
    RoomArg, SeekArgs, VolumeArgs,
};
pub use remotes::RemoteArgs;
pub use resident::ResidentArgs;
pub use setup::SetupArgs;
pub use sounds::{AnnounceArgs, BridgeArgs, LoudnessArgs, OrderArgs, RelayArgs};

/// `lanradio send`.
#[derive(Debug, Args)]
pub struct SendArgs {
    /// Music files, folders, playlists, cue sheets or URLs; - reads from standard input.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Start over when everything has been played.
    #[arg(long, env = "LANRADIO_LOOP")]
    pub r#loop: bool,
    /// Play the songs in random order.
    #[arg(long, env = "LANRADIO_SHUFFLE")]
    pub shuffle: bool,
    /// Replace music whose sending computer has left.
    #[arg(long, env = "LANRADIO_REPLACE", hide_short_help = true)]
    pub replace: bool,
    /// Send to each room separately, never by multicast.
    #[arg(long, env = "LANRADIO_UNICAST", hide_short_help = true)]
    pub unicast: bool,
    /// What comes before the queue, and after it.
    #[command(flatten)]
    pub order: OrderArgs,
    /// How it is encoded.
    #[command(flatten)]
    pub encoder: EncoderArgs,
    /// Also play on this computer.
    #[arg(long, env = "LANRADIO_LISTEN")]
    pub listen: bool,
    /// How the amplifier is switched.
    #[command(flatten)]
    pub amplifier: AmplifierArgs,
    /// What it offers to the library.
    #[command(flatten)]
    pub offer: OfferArgs,
    /// What it stores.
    #[command(flatten)]
    pub residence: ResidentArgs,
    /// What people control it by.
    #[command(flatten)]
    pub remotes: RemoteArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// How music is encoded.
#[derive(Debug, Args)]
pub struct EncoderArgs {
    /// Opus bitrate in kbit/s, 6 to 510.
    #[arg(long, env = "LANRADIO_BITRATE", value_name = "KBPS", default_value = "128", value_parser = values::bitrate, hide_short_help = true)]
    pub bitrate: u32,
    /// The encoder's effort.
    #[arg(long, env = "LANRADIO_COMPLEXITY", value_name = "0..10", default_value_t = EncoderConfig::default().complexity, value_parser = clap::value_parser!(u8).range(0..=10), hide_short_help = true)]
    pub complexity: u8,
    /// Whether all is made equally loud.
    #[command(flatten)]
    pub loudness: LoudnessArgs,
}

/// `lanradio add`.
#[derive(Debug, Args)]
pub struct AddArgs {
    /// Music files, folders, playlists or cue sheets.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Add the library's best match: a song, album, artist, genre, year or decade.
    #[arg(long, env = "LANRADIO_FIND", value_name = "TEXT")]
    pub find: Option<String>,
    /// Play the music now, ahead of the queue.
    #[arg(long, env = "LANRADIO_NOW")]
    pub now: bool,
    /// Insert the music after the current song.
    #[arg(long, env = "LANRADIO_NEXT")]
    pub next: bool,
    /// Insert the music at position N, as numbered by `lanradio queue`.
    #[arg(long, env = "LANRADIO_AT", value_name = "N")]
    pub at: Option<usize>,
    /// How it is encoded.
    #[command(flatten)]
    pub encoder: EncoderArgs,
    /// The room whose music is meant.
    #[command(flatten)]
    pub room: RoomArg,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio listen`.
#[derive(Debug, Args)]
pub struct ListenArgs {
    /// A device from `lanradio devices`, file:PATH.wav, null, or - for standard output (s16le, 48 kHz, stereo).
    #[arg(short, long, env = "LANRADIO_OUTPUT", value_name = "OUTPUT", default_value = "default", value_parser = OsStringValueParser::new().try_map(values::output))]
    pub output: OutputConfig,
    /// Start at this volume, 0 to 200 percent, instead of the last one.
    #[arg(long, env = "LANRADIO_VOLUME", value_name = "PERCENT", default_value = "100", value_parser = values::volume)]
    pub volume: u16,
    /// The room settings that it fixes.
    #[command(flatten)]
    pub room: RoomFlags,
    /// How the amplifier is switched.
    #[command(flatten)]
    pub amplifier: AmplifierArgs,
    /// Exit when the music ends.
    #[arg(long, env = "LANRADIO_ONCE")]
    pub once: bool,
    /// Never take over, and keep no copy of the music.
    #[arg(long, env = "LANRADIO_NO_STANDBY", hide_short_help = true)]
    pub no_standby: bool,
    /// The highest number takes over first.
    #[arg(
        long,
        env = "LANRADIO_PRIORITY",
        value_name = "N",
        default_value_t = 0,
        allow_negative_numbers = true,
        hide_short_help = true
    )]
    pub priority: i16,
    /// Memory for the copy of the music; unless set, a third of all, up to 512MiB.
    #[arg(long, env = "LANRADIO_CACHE", value_name = "SIZE", default_value = format!("{}MiB", host::cache_mib()), value_parser = values::size, hide_short_help = true)]
    pub cache: u64,
    /// Exit with code 3 if nothing is on air for this long.
    #[arg(long, env = "LANRADIO_TIMEOUT", value_name = "DURATION", value_parser = values::duration, hide_short_help = true)]
    pub timeout: Option<Duration>,
    /// The shortest automatic buffer (default: 60ms).
    #[arg(long, env = "LANRADIO_MIN_BUFFER", value_name = "DURATION", value_parser = values::buffer_limit, hide_short_help = true)]
    pub min_buffer: Option<Duration>,
    /// The longest automatic buffer (default: 2s).
    #[arg(long, env = "LANRADIO_MAX_BUFFER", value_name = "DURATION", value_parser = values::buffer_limit, hide_short_help = true)]
    pub max_buffer: Option<Duration>,
    /// Opus bitrate in kbit/s for library songs and uploads, 6 to 510 (default: the station's).
    #[arg(id = "listen_bitrate", long = "bitrate", env = "LANRADIO_LISTEN_BITRATE", value_name = "KBPS", value_parser = values::bitrate, hide_short_help = true)]
    pub bitrate: Option<u32>,
    /// Whether all is made equally loud.
    #[command(flatten)]
    pub loudness: LoudnessArgs,
    /// What it offers to the library.
    #[command(flatten)]
    pub offer: OfferArgs,
    /// What it stores.
    #[command(flatten)]
    pub residence: ResidentArgs,
    /// What people control it by.
    #[command(flatten)]
    pub remotes: RemoteArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio sdp`.
#[derive(Debug, Args)]
pub struct SdpArgs {
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// Exit with code 4 unless at least N rooms have sound (for cron jobs).
    #[arg(
        long,
        env = "LANRADIO_EXPECT",
        value_name = "N",
        hide_short_help = true
    )]
    pub expect: Option<usize>,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON")]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// A command without arguments of its own, such as `lanradio qr`.
#[derive(Debug, Args)]
pub struct PlainArgs {
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio stations`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON")]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio devices`.
#[derive(Debug, Args)]
pub struct DevicesArgs {
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}
