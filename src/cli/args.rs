//! Commands and flags of the command line, with their help texts.
//!
//! Every flag has an environment variable `LANRADIO_…`, and can be set in a file (`settings`).

mod common;
mod examples;
mod library;
mod maintenance;
mod queue;
mod remotes;
mod saved;
mod site;
mod sounds;
mod timetable;

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{OsStringValueParser, TypedValueParser as _};
use clap::{Args, Parser, Subcommand};

use super::room_settings::RoomFlags;
use super::values;
use crate::output::writer::OutputConfig;
use crate::station::commands::queue::Wish;
pub use common::{Color, CommonArgs};
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::host;
pub use library::{LibraryArgs, LibraryCommand, OfferArgs, SearchArgs};
pub use maintenance::{DismissArgs, DoctorArgs, KeyArgs, KeyCommand};
pub use queue::{MoveArgs, PlayArgs, RemoveArgs, RepeatArgs, RepeatMode, SeekArgs, VolumeArgs};
pub use remotes::RemoteArgs;
pub use saved::{PlaylistArgs, PlaylistCommand, RadioArgs, RadioCommand, SavedArgs};
pub use site::{ResidentArgs, RoomsArgs, RoomsCommand, SiteArgs, SiteCommand, TuneArgs};
pub use sounds::{AnnounceArgs, BridgeArgs, LoudnessArgs, OrderArgs, RelayArgs};
pub use timetable::{AlarmArgs, ScheduleArgs, ScheduleCommand};

/// A radio station on the local network that nobody can knock off the air.
#[derive(Debug, Parser)]
#[command(name = "lanradio", version = crate::version::VERSION, before_help = examples::EXAMPLES, subcommand_required = true, arg_required_else_help = true)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Play music to everybody on this network.
    ///
    /// If something is already on air, your music is queued after it.
    #[command(before_help = examples::SEND_EXAMPLES)]
    Send(SendArgs),
    /// Add music to the queue, then exit.
    ///
    /// Exits once another computer has copied the music. If nothing is on air, the waiting listeners start playing it.
    #[command(before_help = examples::ADD_EXAMPLES)]
    Add(AddArgs),
    /// Play what is on air, in sync with the other rooms.
    ///
    /// Waits for music and plays it until you press Ctrl-C. If the sender drops out, this computer can take over. Also plays Opus over RTP
    /// from ffmpeg or GStreamer.
    #[command(before_help = examples::LISTEN_EXAMPLES)]
    Listen(ListenArgs),
    /// Play an announcement over the music, in every room.
    #[command(before_help = sounds::ANNOUNCE_EXAMPLES)]
    Announce(AnnounceArgs),
    /// Show the current song, the listeners and their health.
    ///
    /// A ! marks listeners that hear gaps or no sound at all. The statistics below them show why; -v shows them for every listener. They
    /// count 20 ms frames since that listener started. Repaired: lost in transit but replaced in time, so the loss was inaudible. Late:
    /// arrived too late to play; a longer --buffer helps. Lost: never arrived; check Wi-Fi, cables and switches. Gaps: heard as silence.
    #[command(before_help = examples::STATUS_EXAMPLES)]
    Status(StatusArgs),
    /// Stop a station's music in all its rooms.
    Stop(PlainArgs),
    /// List the current and upcoming songs, with their numbers.
    Queue(ListArgs),
    /// Skip to the next song.
    Next(PlainArgs),
    /// Go back to the previous song.
    #[command(visible_alias = "previous")]
    Prev(PlainArgs),
    /// Pause a station's music in all its rooms.
    Pause(PlainArgs),
    /// Resume after a pause, or play a song from the queue.
    Play(PlayArgs),
    /// Pause or resume the music.
    Toggle(PlainArgs),
    /// Jump to a position in the current song: 1:30, +30 or -10 (seconds).
    Seek(SeekArgs),
    /// Remove songs from the queue.
    Remove(RemoveArgs),
    /// Move a song to another position in the queue.
    Move(MoveArgs),
    /// Search the library for songs.
    #[command(before_help = examples::SEARCH_EXAMPLES)]
    Search(SearchArgs),
    /// List the library's folders, or check them for changes now.
    #[command(before_help = examples::LIBRARY_EXAMPLES)]
    Library(LibraryArgs),
    /// List, save, edit or play the building's playlists.
    #[command(before_help = examples::PLAYLIST_EXAMPLES)]
    Playlist(PlaylistArgs),
    /// List, save or play the building's internet radios.
    #[command(before_help = examples::RADIO_EXAMPLES)]
    Radio(RadioArgs),
    /// Show or change the volume of each room.
    #[command(before_help = examples::VOLUME_EXAMPLES)]
    Volume(VolumeArgs),
    /// List the rooms, or change one's name, delay or channel.
    #[command(before_help = examples::ROOMS_EXAMPLES)]
    Rooms(RoomsArgs),
    /// Move a room to another station, or turn it off.
    #[command(before_help = examples::TUNE_EXAMPLES)]
    Tune(TuneArgs),
    /// Back up, restore or reset the building's rooms and settings.
    #[command(before_help = examples::SITE_EXAMPLES)]
    Site(SiteArgs),
    /// Show or change the timetable: bells, opening hours and holidays.
    ///
    /// A rule's days are mon-fri, sat,sun, daily, 2027-12-24 or 2027-12-01..2027-12-24. Its times are 08:00, 08:00-23:00, or 10:00-18:00
    /// every 20m. A rule runs on normal days, unless it has a date or begins with a day type, as in 'short 08:00' or 'any daily 08:00'.
    #[command(before_help = timetable::SCHEDULE_EXAMPLES)]
    Schedule(ScheduleArgs),
    /// Repeat an alarm sound in every room, until it is cleared.
    ///
    /// The alarm silences everything else, and also sounds in rooms that are muted or off. It is not a certified safety system.
    #[command(before_help = timetable::ALARM_EXAMPLES)]
    Alarm(AlarmArgs),
    /// Show the address of the web page that controls the music, as a QR code.
    Qr(PlainArgs),
    /// Empty the queue; the current song plays to its end.
    Clear(PlainArgs),
    /// Put back the songs of the latest clear or remove.
    Undo(PlainArgs),
    /// Shuffle the upcoming songs.
    Shuffle(PlainArgs),
    /// Repeat the queue or the current song.
    Repeat(RepeatArgs),
    /// Print an SDP file that lets VLC, ffplay and other players tune in.
    #[command(before_help = examples::SDP_EXAMPLES)]
    Sdp(SdpArgs),
    /// Send the station to an Icecast server, for listeners anywhere.
    ///
    /// If this computer drops out, another one takes over the relay. Ctrl-C ends the relay.
    Relay(RelayArgs),
    /// Forward the station to a second network.
    Bridge(BridgeArgs),
    /// List sound devices and networks; a star marks the defaults.
    Devices(DevicesArgs),
    /// List the stations that are on air on this network.
    Stations(ListArgs),
    /// Create, show or enter the passphrase that keeps strangers out.
    ///
    /// Every command then uses the passphrase. Computers without it can only listen. The words come from the Electronic Frontier
    /// Foundation's list (eff.org/dice, CC BY 3.0 US).
    #[command(before_help = examples::KEY_EXAMPLES)]
    Key(KeyArgs),
    /// Find out why there is no sound, or why the sound has gaps.
    ///
    /// Checks this computer, and its connection to every other computer that runs lanradio. Exits with code 0 if it finds no problem.
    Doctor(DoctorArgs),
    /// Stop showing a listener as missing.
    Dismiss(DismissArgs),
}

/// `lanradio send`.
#[derive(Debug, Args)]
pub struct SendArgs {
    /// Music files, folders, playlists, cue sheets or URLs, played in order; - reads from standard input.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Start over when everything has been played.
    #[arg(long, env = "LANRADIO_LOOP", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub r#loop: bool,
    /// Play the songs in random order.
    #[arg(long, env = "LANRADIO_SHUFFLE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub shuffle: bool,
    /// Replace music whose sender has left.
    ///
    /// When a sender is stopped with Ctrl-C or drops out, the other computers play its music to the end. With --replace, your music replaces
    /// that music within seconds, whoever sent it. Music whose `send` is still running is kept.
    #[arg(long, env = "LANRADIO_REPLACE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub replace: bool,
    /// Send the music to each room separately, never by multicast.
    ///
    /// On Wi-Fi with few rooms, this takes less airtime. Rooms that get no multicast switch to unicast by themselves, without this flag. VLC
    /// and other RTP players cannot play such a station. The first sender decides for everybody.
    #[arg(long, env = "LANRADIO_UNICAST", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub unicast: bool,
    /// What comes before the queue, and after it.
    #[command(flatten)]
    pub order: OrderArgs,
    /// How it is encoded.
    #[command(flatten)]
    pub encoder: EncoderArgs,
    /// Also play on this computer's default sound device, in sync with the other rooms.
    #[arg(long, env = "LANRADIO_LISTEN", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub listen: bool,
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
    /// Opus bitrate in kbit/s, 6 to 510; higher sounds better.
    #[arg(long, env = "LANRADIO_BITRATE", value_name = "KBPS", default_value = "128", value_parser = values::bitrate)]
    pub bitrate: u32,
    /// Encoder effort, 0 to 10; more than the default is rarely audible.
    #[arg(long, env = "LANRADIO_COMPLEXITY", value_name = "0..10", default_value_t = EncoderConfig::default().complexity, value_parser = clap::value_parser!(u8).range(0..=10))]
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
    /// Add the library's best match for these words: a song, or an album or artist of this name.
    #[arg(long, env = "LANRADIO_FIND", value_name = "TEXT")]
    pub find: Option<String>,
    /// With --find: play it now, and keep the songs that were waiting.
    #[arg(long, env = "LANRADIO_NOW", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub now: bool,
    /// Insert the music after the current song.
    #[arg(long, env = "LANRADIO_NEXT", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub next: bool,
    /// Insert the music at position N, as numbered by `lanradio queue`.
    #[arg(long, env = "LANRADIO_AT", value_name = "N")]
    pub at: Option<usize>,
    /// How it is encoded.
    #[command(flatten)]
    pub encoder: EncoderArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio listen`.
#[derive(Debug, Args)]
pub struct ListenArgs {
    /// Where to play: a sound device (its name, or a word of its description; see `lanradio devices`), a WAV file, - for standard output (s16le,
    /// 48 kHz, stereo), or null to discard the sound.
    #[arg(short, long, env = "LANRADIO_OUTPUT", value_name = "default|NAME|null|file:PATH.wav|-", default_value = "default", value_parser = OsStringValueParser::new().try_map(values::output))]
    pub output: OutputConfig,
    /// Volume, 0 to 200 percent; 100 leaves the level unchanged. Without this flag, the last volume is restored.
    #[arg(long, env = "LANRADIO_VOLUME", value_name = "PERCENT", default_value = "100", value_parser = values::volume)]
    pub volume: u16,
    /// The room settings that it fixes.
    #[command(flatten)]
    pub room: RoomFlags,
    /// Exit when the music ends, instead of waiting for more.
    #[arg(long, env = "LANRADIO_ONCE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub once: bool,
    /// Never take over when the sender drops out, and keep no copy of the music.
    #[arg(long, env = "LANRADIO_NO_STANDBY", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub no_standby: bool,
    /// Takeover priority: when the sender drops out, the computer with the highest number takes over.
    #[arg(
        long,
        env = "LANRADIO_PRIORITY",
        value_name = "N",
        default_value_t = 0,
        allow_negative_numbers = true,
        hide_short_help = true
    )]
    pub priority: i16,
    /// Memory for the copy of the music; 512MiB holds about nine hours.
    #[arg(long, env = "LANRADIO_CACHE", value_name = "SIZE", default_value = format!("{}MiB", host::cache_mib()), value_parser = values::size, hide_short_help = true)]
    pub cache: u64,
    /// Give up, with exit code 3, if nothing is on air for this long (default: wait forever).
    #[arg(long, env = "LANRADIO_TIMEOUT", value_name = "DURATION", value_parser = values::duration)]
    pub timeout: Option<Duration>,
    /// The shortest buffer that --buffer auto may choose (default 60ms).
    #[arg(long, env = "LANRADIO_MIN_BUFFER", value_name = "DURATION", value_parser = values::buffer_limit, hide_short_help = true)]
    pub min_buffer: Option<Duration>,
    /// The longest buffer that --buffer auto may choose (default 2s).
    #[arg(long, env = "LANRADIO_MAX_BUFFER", value_name = "DURATION", value_parser = values::buffer_limit, hide_short_help = true)]
    pub max_buffer: Option<Duration>,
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
    /// Exit with code 4 unless at least N listeners have sound (for cron jobs).
    #[arg(long, env = "LANRADIO_EXPECT", value_name = "N")]
    pub expect: Option<usize>,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// A command without arguments of its own, such as `lanradio stop`.
#[derive(Debug, Args)]
pub struct PlainArgs {
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio queue` and `lanradio stations`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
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

impl Command {
    /// The flags that all commands have.
    pub fn common(&self) -> &CommonArgs {
        match self {
            Command::Send(args) => &args.common,
            Command::Add(args) => &args.common,
            Command::Announce(args) => &args.common,
            Command::Relay(args) => &args.common,
            Command::Bridge(args) => &args.common,
            Command::Listen(args) => &args.common,
            Command::Status(args) => &args.common,
            Command::Queue(args) | Command::Stations(args) => &args.common,
            Command::Key(args) => &args.common,
            Command::Doctor(args) => &args.common,
            Command::Dismiss(args) => &args.common,
            Command::Volume(args) => &args.common,
            Command::Rooms(args) => &args.common,
            Command::Tune(args) => &args.common,
            Command::Site(args) => &args.common,
            Command::Schedule(args) => &args.common,
            Command::Alarm(args) => &args.common,
            Command::Search(args) => &args.common,
            Command::Playlist(args) => &args.common,
            Command::Radio(args) => &args.common,
            Command::Library(args) => &args.common,
            Command::Play(args) => &args.common,
            Command::Seek(args) => &args.common,
            Command::Remove(args) => &args.common,
            Command::Move(args) => &args.common,
            Command::Repeat(args) => &args.common,
            Command::Sdp(args) => &args.common,
            Command::Devices(args) => &args.common,
            Command::Stop(args)
            | Command::Qr(args)
            | Command::Next(args)
            | Command::Prev(args)
            | Command::Pause(args)
            | Command::Toggle(args)
            | Command::Clear(args)
            | Command::Undo(args)
            | Command::Shuffle(args) => &args.common,
        }
    }

    /// The queue command that this is, or `None` for any other command.
    pub fn wish(&self) -> Option<Wish> {
        Some(match self {
            Command::Next(_) => Wish::Plain("next"),
            Command::Prev(_) => Wish::Plain("previous"),
            Command::Pause(_) => Wish::Plain("pause"),
            Command::Toggle(_) => Wish::Plain("toggle"),
            Command::Clear(_) => Wish::Plain("clear"),
            Command::Shuffle(_) => Wish::Plain("shuffle"),
            Command::Play(args) => args.song.map_or(Wish::Plain("resume"), Wish::Play),
            Command::Seek(args) => Wish::Seek(args.to),
            Command::Remove(args) => Wish::Remove(args.songs.clone()),
            Command::Move(args) => Wish::Move(args.song, args.to),
            Command::Repeat(args) => Wish::Repeat(match args.what {
                RepeatMode::Off => "off",
                RepeatMode::All => "all",
                RepeatMode::One => "one",
            }),
            _ => return None,
        })
    }
}
