//! Flags for live input, fallback music, loudness, announcements, the Icecast relay and the bridge.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::{CommonArgs, EncoderArgs};
use crate::cli::values;
use crate::sources::live::channel::InputChannel;
use crate::sources::live::sample_format::SampleFormat;
use lanradio_core::clips::Address;

/// What `send` has before the queue, and after it.
#[derive(Debug, Args)]
pub struct OrderArgs {
    /// Send a microphone or line-in; the device "lanradio" is whatever this computer plays.
    #[arg(long, env = "LANRADIO_INPUT", value_name = "DEVICE", num_args = 0..=1, default_missing_value = "default")]
    pub input: Option<String>,
    /// What to send of --input: stereo, left, right or mono.
    #[arg(
        long,
        env = "LANRADIO_INPUT_CHANNEL",
        value_name = "WHICH",
        value_enum,
        default_value_t,
        ignore_case = true,
        hide_possible_values = true,
        hide_short_help = true
    )]
    pub input_channel: InputChannel,
    /// Send live sound from standard input (-) or a named pipe, in a file format or as raw stereo PCM.
    #[arg(
        long,
        env = "LANRADIO_LIVE",
        value_name = "-|PIPE",
        hide_short_help = true
    )]
    pub live: Option<PathBuf>,
    /// The sample rate of raw PCM.
    #[arg(long, env = "LANRADIO_LIVE_RATE", value_name = "HZ", default_value_t = 44_100, value_parser = clap::value_parser!(u32).range(8_000..=384_000), hide_short_help = true)]
    pub live_rate: u32,
    /// The format of raw PCM: s16le, s24le, s24-32le, s32le, f32le or f64le.
    #[arg(long, env = "LANRADIO_LIVE_FORMAT", value_name = "FORMAT", default_value = "s16le", value_parser = str::parse::<SampleFormat>, hide_short_help = true)]
    pub live_format: SampleFormat,
    /// Resume the music after this much silence; 0 means never (default: 5s for --live, 0 for --input).
    #[arg(long, env = "LANRADIO_LIVE_IDLE", value_name = "TIME", value_parser = values::duration, hide_short_help = true)]
    pub live_idle: Option<Duration>,
    /// The level that counts as silence (default: -55 for --input, digital silence for --live).
    #[arg(long, env = "LANRADIO_LIVE_THRESHOLD", value_name = "DBFS", value_parser = values::threshold, allow_hyphen_values = true, hide_short_help = true)]
    pub live_threshold: Option<f32>,
    /// Music to repeat whenever there is nothing else.
    #[arg(long, env = "LANRADIO_FALLBACK", value_name = "FOLDER")]
    pub fallback: Option<PathBuf>,
}

/// Whether all is made equally loud.
#[derive(Debug, Args)]
pub struct LoudnessArgs {
    /// Do not normalise the loudness of songs and uploads.
    #[arg(long, env = "LANRADIO_NO_LOUDNESS", hide_short_help = true)]
    pub no_loudness: bool,
}

/// `lanradio announce`.
#[derive(Debug, Args)]
pub struct AnnounceArgs {
    /// The recording to play; - reads from standard input.
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Speak into this microphone instead, until Ctrl-C (see `lanradio devices`).
    #[arg(long, env = "LANRADIO_INPUT", value_name = "DEVICE", num_args = 0..=1, default_missing_value = "default")]
    pub input: Option<String>,
    /// Play a chime first.
    #[arg(long, env = "LANRADIO_CHIME")]
    pub chime: bool,
    /// Play it only in this room, on any station; can be repeated.
    #[arg(long, env = "LANRADIO_ROOM", value_name = "NAME")]
    pub room: Vec<String>,
    /// Play it in the rooms of all stations, except those that are off.
    #[arg(long, env = "LANRADIO_EVERYWHERE")]
    pub everywhere: bool,
    /// Stop the announcement that is playing, and drop those that are waiting.
    #[arg(long, env = "LANRADIO_CANCEL")]
    pub cancel: bool,
    /// How it is encoded.
    #[command(flatten)]
    pub encoder: EncoderArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

impl AnnounceArgs {
    /// The chosen rooms; `None` for an announcement in the station's stream. `prefers_everywhere` decides if both flags are set.
    pub(crate) fn address(&self, prefers_everywhere: bool) -> Option<Address> {
        match (self.everywhere, self.room.is_empty()) {
            (true, is_alone) if is_alone || prefers_everywhere => Some(Address::Everywhere),
            (_, false) => Some(Address::Rooms(self.room.clone())),
            (_, true) => None,
        }
    }
}

/// `lanradio relay`.
#[derive(Debug, Args)]
pub struct RelayArgs {
    /// The Icecast server. lanradio prompts for the password, or reads it from LANRADIO_ICECAST_PASSWORD. USER:PASSWORD@ also works, but other
    /// users of this computer can see it.
    #[arg(value_name = "icecast://USER@HOST:PORT/MOUNT")]
    pub server: String,
    /// Read the password from the first line of this file.
    #[arg(long, env = "LANRADIO_PASSWORD_FILE", value_name = "PATH")]
    pub password_file: Option<PathBuf>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio bridge`.
#[derive(Debug, Args)]
pub struct BridgeArgs {
    /// The station's multicast group, as for --group.
    #[arg(value_name = "GROUP", value_parser = values::group)]
    pub carried: Option<SocketAddr>,
    /// The second network's interface, if this computer has more than two; --interface names the first.
    #[arg(long, env = "LANRADIO_TO", value_name = "NAME|ADDR")]
    pub to: Option<String>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}
