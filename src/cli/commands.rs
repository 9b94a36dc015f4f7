//! The list of commands, with their help texts, and the dispatch to the function of each.

use clap::{CommandFactory, Parser, Subcommand};

use super::args::schedule::ScheduleArgs;
use super::args::{
    AddArgs, AnnounceArgs, BridgeArgs, CommonArgs, DevicesArgs, DismissArgs, DoctorArgs, KeyArgs,
    LibraryAction, LibraryArgs, ListArgs, ListenArgs, MoveArgs, PlainArgs, PlayArgs, PlaybackArgs,
    QueueArgs, RelayArgs, RemoveArgs, RepeatArgs, RepeatMode, RoomArg, SdpArgs, SearchArgs,
    SeekArgs, SendArgs, SetupArgs, StatusArgs, VolumeArgs,
};
use super::io::{print, print_report, with_client};
use super::node::{self, network_config};
use super::saved::{PlaylistArgs, RadioArgs};
use super::settings::Source;
use super::site::{RoomsArgs, SiteArgs, TuneArgs};
use super::sleep::SleepArgs;
use super::timetable::AlarmArgs;
use super::values;
use super::{examples, qr, saved, setup, site, sleep, status, timetable, tree};
use crate::admin::doctor::{self, devices};
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::base::key::command;
use crate::base::key::key_file::{self, Phrases};
use crate::base::key::passphrase::Passphrase;
use crate::features::announce::commands as announce;
use crate::features::library::commands as library;
use crate::features::library::routes::SearchQuery;
use crate::features::site::commands as site_commands;
use crate::features::station::commands::queue::QueueCommand;
use crate::features::station::commands::{enqueue, leader, page_address, queue, rooms};
use crate::features::timetable::commands::run as run_task;
use crate::network::client::lockout;
use crate::network::target::{Station, Target};
use crate::network::transport::{NetworkConfig, Transport};
use crate::runtime::commands::send::Place;
use crate::runtime::commands::{bridge, relay};
use crate::server::discovery::{describe, stations};
use lanradio_sys::sockets::Join;
use lanradio_wire::command::Repeat;

/// Play music in sync in every room, over the local network and with no server.
#[derive(Debug, Parser)]
#[command(name = "lanradio", version = crate::base::version::VERSION, before_help = examples::EXAMPLES, subcommand_required = true, arg_required_else_help = true)]
#[command(mut_subcommands = tree::with_conventions)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Send music from this computer to the rooms.
    ///
    /// If something is already on air, your music is queued after it.
    #[command(before_help = examples::SEND_EXAMPLES)]
    Send(SendArgs),
    /// Add music to the queue, then exit.
    ///
    /// Exits once another computer has copied the music. If nothing is on air, the waiting rooms start playing it.
    #[command(before_help = examples::ADD_EXAMPLES)]
    Add(AddArgs),
    /// Make this computer a room, which plays in sync with the others.
    ///
    /// It plays until Ctrl-C, and can take over if the sending computer drops out.
    #[command(before_help = examples::LISTEN_EXAMPLES)]
    Listen(ListenArgs),
    /// Play an announcement over the music, in every room.
    #[command(before_help = examples::ANNOUNCE_EXAMPLES)]
    Announce(AnnounceArgs),
    /// Show the current song, the rooms and their health.
    ///
    /// A ! marks rooms that have gaps or no sound at all. The statistics below them show why; -v shows them for every room. They
    /// count 20 ms frames since that room started. Repaired: lost in transit but replaced in time, so the loss was inaudible. Late:
    /// arrived too late to play; a longer --buffer helps. Lost: never arrived; check Wi-Fi, cables and switches. Gaps: heard as silence.
    #[command(before_help = examples::STATUS_EXAMPLES)]
    Status(StatusArgs),
    /// Stop a station's music in all its rooms.
    Stop(PlaybackArgs),
    /// List the current and upcoming songs, with their numbers.
    Queue(QueueArgs),
    /// Skip to the next song.
    Next(PlaybackArgs),
    /// Go back to the previous song.
    #[command(visible_alias = "previous")]
    Prev(PlaybackArgs),
    /// Pause a station's music in all its rooms.
    Pause(PlaybackArgs),
    /// Resume after a pause, or play a song from the queue.
    Play(PlayArgs),
    /// Pause or resume the music.
    Toggle(PlaybackArgs),
    /// Jump to a position in the current song.
    Seek(SeekArgs),
    /// Remove songs from the queue.
    Remove(RemoveArgs),
    /// Move a song to another position in the queue.
    Move(MoveArgs),
    /// Search the library for songs.
    #[command(before_help = examples::SEARCH_EXAMPLES)]
    Search(SearchArgs),
    /// List the library's folders, genres or years, or look for new music.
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
    /// List the rooms, or change a room's name or sound.
    #[command(before_help = examples::ROOMS_EXAMPLES)]
    Rooms(RoomsArgs),
    /// Move a room to another station, or turn it off.
    #[command(before_help = examples::TUNE_EXAMPLES)]
    Tune(TuneArgs),
    /// Let a room's music fade out after a while.
    ///
    /// Other rooms play on, and bells and the alarm still sound in the room. It wakes when somebody or a rule starts music there.
    #[command(before_help = examples::SLEEP_EXAMPLES)]
    Sleep(SleepArgs),
    /// Set up guests and the volume limit; back up or restore the site.
    ///
    /// The site is all of a building's rooms and settings.
    #[command(before_help = examples::SITE_EXAMPLES)]
    Site(SiteArgs),
    /// Show or change the timetable: bells, opening hours and holidays.
    #[command(before_help = examples::SCHEDULE_EXAMPLES)]
    Schedule(ScheduleArgs),
    /// Repeat an alarm sound in every room, until it is cleared.
    ///
    /// The alarm silences everything else, and also sounds in rooms that are muted or off. It is not a certified safety system.
    #[command(before_help = examples::ALARM_EXAMPLES)]
    Alarm(AlarmArgs),
    /// Show the address of the web page, as a QR code for phones.
    Qr(PlainArgs),
    /// Empty the queue; the current song plays to its end.
    Clear(PlaybackArgs),
    /// Put back the songs of the latest clear or remove.
    Undo(PlaybackArgs),
    /// Shuffle the upcoming songs.
    Shuffle(PlaybackArgs),
    /// Repeat the queue or the current song.
    Repeat(RepeatArgs),
    /// Print an SDP file that lets ffplay or mpv play the station.
    #[command(before_help = examples::SDP_EXAMPLES)]
    Sdp(SdpArgs),
    /// Send the station to an Icecast server, to be heard anywhere.
    ///
    /// If this computer drops out, another one takes over the relay. Ctrl-C ends the relay.
    Relay(RelayArgs),
    /// Forward the station to a second network.
    Bridge(BridgeArgs),
    /// List sound devices and networks; a star marks the defaults.
    Devices(DevicesArgs),
    /// List the stations that are on air on this network.
    ///
    /// A station is a queue and the rooms that play it. The main station has no name, and is written as `-`.
    Stations(ListArgs),
    /// Make this computer a room that plays whenever it is switched on.
    ///
    /// Asks for the room's name, the sound device, the music and the passphrase; each flag answers one question. Without a terminal, it asks
    /// nothing, and keeps what no flag changes.
    ///
    /// --key-file holds the six words. With --no-key, the first computer gets no passphrase. A computer that is already in use without one
    /// gets one only from --key-file.
    ///
    /// On Windows, it adds a firewall rule, for which Windows asks for an administrator, and a scheduled task that plays while you are logged
    /// on.
    Setup(SetupArgs),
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
    /// Stop showing a room as missing in `lanradio status`.
    Dismiss(DismissArgs),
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
            Command::Queue(args) => &args.common,
            Command::Stations(args) => &args.common,
            Command::Qr(args) => &args.common,
            Command::Key(args) => &args.common,
            Command::Setup(args) => &args.common,
            Command::Doctor(args) => &args.common,
            Command::Dismiss(args) => &args.common,
            Command::Volume(args) => &args.common,
            Command::Rooms(args) => &args.common,
            Command::Tune(args) => &args.common,
            Command::Sleep(args) => &args.common,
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
            | Command::Next(args)
            | Command::Prev(args)
            | Command::Pause(args)
            | Command::Toggle(args)
            | Command::Clear(args)
            | Command::Undo(args)
            | Command::Shuffle(args) => &args.common,
        }
    }

    /// The flag `--room` of a playback or queue command; `None` for any other command.
    pub(super) fn room(&self) -> Option<&RoomArg> {
        Some(match self {
            Command::Add(args) => &args.room,
            Command::Queue(args) => &args.room,
            Command::Play(args) => &args.room,
            Command::Seek(args) => &args.room,
            Command::Remove(args) => &args.room,
            Command::Move(args) => &args.room,
            Command::Repeat(args) => &args.room,
            Command::Stop(args)
            | Command::Next(args)
            | Command::Prev(args)
            | Command::Pause(args)
            | Command::Toggle(args)
            | Command::Clear(args)
            | Command::Undo(args)
            | Command::Shuffle(args) => &args.room,
            _ => return None,
        })
    }
}

/// Runs a command. `source` returns the origin of a flag's value, and `target` the command's station and keys.
pub(super) fn run(
    command: &Command,
    source: &dyn Fn(&str) -> Source,
    target: &dyn Fn() -> Result<Target, AppError>,
    verbose: bool,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let config = &network_config(command.common());
    let connect =
        |console: &mut dyn Console| Transport::begin(config, &target()?, Join::CONTROL, console);
    let change =
        |command, console: &mut dyn Console| queue::change(config, &target()?, &command, console);
    match command {
        Command::Send(args) => node::send(args, target, source, console),
        Command::Announce(args) if args.cancel => announce::cancel(config, &target()?, console),
        Command::Announce(args) => node::announce(args, target, source, console),
        Command::Relay(args) => relay::run(
            config,
            &target()?,
            args.server.parse().map_err(AppError::Refused)?,
            args.password_file.as_deref(),
            console,
        ),
        Command::Bridge(args) => {
            let config = NetworkConfig {
                group: args.carried.unwrap_or(config.group),
                ..config.clone()
            };
            bridge::run(&config, args.to.as_deref(), &target()?, console)
        }
        Command::Add(args) => {
            let place = place(args, source);
            match (&args.find, &args.files[..]) {
                (Some(words), []) => with_client(console, connect, |client| {
                    enqueue::find(client, words, (!args.now).then_some(place))
                }),
                _ => node::add(args, place, target, source, console),
            }
        }
        Command::Listen(args) => node::listen(args, target, source, console),
        Command::Volume(args) => {
            let (room, change) = values::room_volume(&args.words).map_err(AppError::Refused)?;
            print(&rooms::volume(config, &target()?, room, change, console)?)
        }
        Command::Rooms(args) => with_client(console, connect, |client| match &args.action {
            Some(action) => site::edit_room(action, client),
            None => {
                let (text, verdict) = site_commands::rooms(
                    client,
                    args.format.json,
                    args.expect.unwrap_or_default(),
                )?;
                print_report(&text, args.format.json).and(verdict)
            }
        }),
        Command::Tune(args) => with_client(console, connect, |client| {
            site_commands::tune(client, &args.room, &args.to)
        }),
        Command::Sleep(args) => with_client(console, connect, |client| sleep::run(args, client)),
        Command::Site(args) => site::run(&args.action, connect, console),
        Command::Schedule(args) => {
            let task = timetable::schedule_task(args, source).map_err(AppError::Refused)?;
            let is_data = task.prints_data();
            with_client(console, connect, |client| {
                print_report(&run_task(task, client)?, is_data)
            })
        }
        Command::Alarm(args) => {
            let task = timetable::alarm_task(args, source).map_err(AppError::Refused)?;
            with_client(console, connect, |client| print(&run_task(task, client)?))
        }
        Command::Search(args) => {
            let query = SearchQuery {
                q: args.words.join(" "),
                offset: Some(args.offset as usize),
                limit: Some(args.limit.into()),
            };
            with_client(console, connect, |client| {
                print(&library::search(client, &query, args.json)?)
            })
        }
        Command::Library(args) => with_client(console, connect, |client| match &args.action {
            None => print_report(&library::show(client, args.format.json)?, args.format.json),
            Some(LibraryAction::Genres(format)) => print(&library::genres(client, format.json)?),
            Some(LibraryAction::Years(format)) => print(&library::years(client, format.json)?),
            Some(LibraryAction::Rescan) => library::rescan(client, false),
            Some(LibraryAction::Forget) => library::rescan(client, true),
        }),
        Command::Playlist(args) => with_client(console, connect, |client| {
            saved::playlist(args, source, client)
        }),
        Command::Radio(args) => with_client(console, connect, |client| {
            saved::radio(args, source, client)
        }),
        Command::Undo(_) => with_client(console, connect, enqueue::undo),
        Command::Status(args) => with_client(console, connect, |client| {
            status::run(client, args, verbose)
        }),
        Command::Doctor(args) => {
            let findings = doctor::run(config, &target()?, &args.output, args.duration, console)?;
            let text = if args.json {
                findings.to_json()
            } else {
                findings.to_text()
            };
            print_report(&text, args.json)?;
            match findings.problems() {
                0 => Ok(()),
                count => Err(AppError::Refused(format!("problems found: {count}"))),
            }
        }
        Command::Qr(_) => {
            let page = page_address::find(config, &target()?, console)?;
            print(&page.map(|page| qr::text(&page)).unwrap_or_default())
        }
        Command::Sdp(_) => print(&describe::of(config, &target()?, console)?),
        Command::Stop(_) => leader::stop_at(config, &target()?, console),
        Command::Dismiss(args) => {
            leader::dismiss(config, &target()?, args.room.as_deref(), console)
        }
        Command::Queue(args) => print_report(
            &queue::show(config, &target()?, args.json, console)?,
            args.json,
        ),
        Command::Stations(args) => print(&stations::run(config, args.json, console)?),
        Command::Key(args) => {
            let check: command::SiteCheck<'_> = &|change| lockout::check(config, change);
            print(&command::run(
                args.action.map_or(command::Action::Create, Into::into),
                args.common.key_file.clone(),
                (!args.force).then_some(check),
                console,
            )?)
        }
        Command::Devices(_) => print(&devices::run(
            config.group.ip(),
            config.interface.as_deref(),
        )?),
        Command::Next(_) => change(QueueCommand::Next, console),
        Command::Prev(_) => change(QueueCommand::Previous, console),
        Command::Pause(_) => change(QueueCommand::Pause, console),
        Command::Toggle(_) => change(QueueCommand::Toggle, console),
        Command::Clear(_) => change(QueueCommand::Clear, console),
        Command::Shuffle(_) => change(QueueCommand::Shuffle, console),
        Command::Play(args) => change(
            args.song.map_or(QueueCommand::Resume, QueueCommand::Play),
            console,
        ),
        Command::Seek(args) => change(QueueCommand::Seek(args.to), console),
        Command::Remove(args) => change(QueueCommand::Remove(args.songs.clone()), console),
        Command::Move(args) => change(QueueCommand::Move(args.song, args.to), console),
        Command::Repeat(args) => {
            let mode = match args.what {
                RepeatMode::Off => Repeat::Off,
                RepeatMode::All => Repeat::All,
                RepeatMode::One => Repeat::One,
            };
            change(QueueCommand::Repeat(mode), console)
        }
        Command::Setup(args) => setup::run(Cli::command(), args, source),
    }
}

fn place(args: &AddArgs, source: &dyn Fn(&str) -> Source) -> Place {
    match (args.at, args.next) {
        (_, true) if source("next") > source("at") => Place::Next,
        (Some(number), _) => Place::At(number),
        (None, true) => Place::Next,
        (None, false) => Place::End,
    }
}

/// Determines the command's station and keys. The keys are derived here, before any audio buffers are allocated.
pub(super) fn target(
    command: &Command,
    source: &dyn Fn(&str) -> Source,
) -> Result<Target, AppError> {
    let args = command.common();
    let station = match (&args.station, command) {
        (_, Command::Bridge(args)) if args.carried.is_some() => Station::OfGroup,
        // A group on the command line overrides a station name from a settings file or a variable.
        (Some(name), _)
            if source("group") != Source::Typed || source("station") == Source::Typed =>
        {
            Station::Named(name.clone())
        }
        (_, Command::Listen(_)) if source("group") == Source::Default => Station::Any,
        _ => Station::OfGroup,
    };
    // Of conflicting flags, the one from the stronger source wins. In a tie, the safer one wins.
    let given = [
        ("no_key", args.no_key),
        ("key_file", args.key_file.is_some()),
        ("ask_key", args.ask_key),
    ];
    let given = given
        .into_iter()
        .filter_map(|(flag, is_given)| is_given.then_some(flag));
    let passphrase = match given.max_by_key(|flag| source(flag)) {
        Some("no_key") => None,
        Some("ask_key") => Some(Passphrase::of(&Phrases {
            first: key_file::ask(false)?,
            second: None,
        })?),
        _ => args
            .key_file
            .clone()
            .or_else(key_file::find)
            .map(Passphrase::of_file)
            .transpose()?,
    };
    if let Command::Send(SendArgs { remotes, .. }) | Command::Listen(ListenArgs { remotes, .. }) =
        command
        && remotes.control.as_deref() == Some("key")
        && passphrase.is_none()
    {
        return Err(AppError::Refused(
            "--control key needs a passphrase; create one with `lanradio key`".into(),
        ));
    }
    Ok(Target {
        station,
        passphrase,
    })
}
