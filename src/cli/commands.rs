//! Dispatch from a parsed command line to the function and configuration of each command.

use std::io::{IsTerminal, Write};
use std::time::Duration;

use super::args::{
    Command, CommonArgs, EncoderArgs, LibraryCommand, ListenArgs, LoudnessArgs, RemoteArgs,
    ResidentArgs, SendArgs, StatusArgs,
};
use super::conflicts::buffer_limits;
use super::music::{self, fallback, find_music, shuffled_if};
use super::settings::Source;
use super::values::{self, Buffer};
use super::{qr, saved, site, timetable};
use crate::announce::commands as announce;
use crate::api::remotes::{Control, Remotes, ServerAt};
use crate::client::Client;
use crate::console::Console;
use crate::discovery::{describe, stations};
use crate::doctor::{self, devices};
use crate::error::AppError;
use crate::key::command;
use crate::key::key_file::{self, Phrases};
use crate::key::passphrase::Passphrase;
use crate::library::commands as library;
use crate::library::offer::{LibraryOptions, Offer};
use crate::library::routes::SearchQuery;
use crate::network::peers;
use crate::network::session::{CommonConfig, Session};
use crate::network::target::{Station, Target};
use crate::runtime::commands::listen::{ListenConfig, Room};
use crate::runtime::commands::send::{Extras, Input, Options, Place, SendConfig, Speech};
use crate::runtime::commands::{bridge, relay};
use crate::runtime::commands::{listen, send};
use crate::runtime::config::SiteOptions;
use crate::site::commands as site_commands;
use crate::sources::encoder::Encoding;
use crate::sources::voice::Voice;
use crate::station::commands::leader::{Form, Status};
use crate::station::commands::{enqueue, leader, page_address, queue, rooms};
use crate::timetable::commands::run as run_task;
use crate::timetable::commands::status::{idle_status, with_timetable};
use lanradio_core::playout::player::BufferChoice;
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::sockets::Join;
use lanradio_sys::standard_error;

/// The station's buffer, unless the first sender chooses another.
const DEFAULT_BUFFER: Duration = Duration::from_millis(500);

/// Runs a command. `source` returns the origin of a flag's value.
pub(super) fn run(
    command: &Command,
    source: &dyn Fn(&str) -> Source,
    verbose: bool,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let config = &common_config(command.common());
    peers::configure(&command.common().peer);
    let target = || target(command, source);
    let room = |args: &RemoteArgs, ignores_stored| Room {
        most: args.max_volume,
        remembers: true,
        ignores_stored,
    };
    let site_options = |remotes: &RemoteArgs, residence: &ResidentArgs| SiteOptions {
        is_resident: residence.resident,
        clock: residence.clock.source(),
        disk_cache_bytes: residence.disk_cache,
        max_volume: (source("max_volume") > Source::Default).then_some(remotes.max_volume),
        ..SiteOptions::default()
    };
    let connect =
        |console: &mut dyn Console| Session::begin(config, &target()?, Join::CONTROL, console);
    match command {
        Command::Send(args) => {
            let order = &args.order;
            let pipe = order
                .live
                .clone()
                .map(|path| Input::Pipe(path, order.live_rate));
            let device = order
                .input
                .clone()
                .filter(|_| source("input") > source("live"))
                .map(Input::Device);
            let options = Options {
                replaces: args.replace,
                live: device.or(pipe),
                room: room(&args.remotes, false),
                remotes: remotes(&args.remotes, &args.encoder.loudness),
                ..options(&args.encoder)
            };
            let fallback = fallback(args, console)?;
            let items = shuffled_if(args.shuffle, find_music(&args.files, console)?)?;
            let offer = music::offer(args, items.iter().chain(&fallback), console)?;
            let extras = Extras {
                fallback,
                items,
                folders: music::watched_folders(&args.files),
                fallback_folders: music::watched_folders(order.fallback.as_slice()),
                is_shuffled: args.shuffle,
                live_format: order.live_format,
                live_idle: order.live_idle,
                is_unicast_only: args.unicast,
                site: SiteOptions {
                    library: LibraryOptions::Own(offer),
                    allows_private_addresses: args.offer.allow_private_addresses,
                    ..site_options(&args.remotes, &args.residence)
                },
            };
            let config = SendConfig {
                looped: args.r#loop,
                listens: args.listen,
                ..send_config(&args.encoder, &args.common)
            };
            send::run_with_extras(&config, &target()?, &options, extras, console)
        }
        Command::Announce(args) if args.cancel => announce::cancel(config, &target()?, console),
        Command::Announce(args) => {
            let speech = args.file.clone().map_or_else(
                || Speech::Microphone(args.input.clone().unwrap_or_default()),
                Speech::File,
            );
            let config = send_config(&args.encoder, &args.common);
            if let Some(address) = args.address(source("everywhere") > source("room")) {
                let encoding = Encoding {
                    config: config.encoder,
                    levels: options(&args.encoder).levels,
                    has_fallback: false,
                };
                let open = || Voice::open(&speech, args.chime, encoding);
                let voice = (&speech, open);
                return announce::run(&config.common, &target()?, &address, voice, console);
            }
            send::announce(
                &config,
                &target()?,
                &options(&args.encoder),
                (&speech, args.chime),
                console,
            )
        }
        Command::Relay(args) => relay::run(
            config,
            &target()?,
            args.server.parse().map_err(AppError::Refused)?,
            args.password_file.as_deref(),
            console,
        ),
        Command::Bridge(args) => {
            let config = CommonConfig {
                group: args.carried.unwrap_or(config.group),
                ..config.clone()
            };
            bridge::run(&config, args.to.as_deref(), &target()?, console)
        }
        Command::Add(args) => {
            let place = match (args.at, args.next) {
                (_, true) if source("next") > source("at") => Place::Next,
                (Some(number), _) => Place::At(number),
                (None, true) => Place::Next,
                (None, false) => Place::End,
            };
            if let (Some(words), []) = (&args.find, &args.files[..]) {
                let place = (!args.now).then_some(place);
                return with_client(console, connect, |client| {
                    enqueue::find(client, words, place)
                });
            }
            let extras = Extras {
                items: find_music(&args.files, console)?,
                ..Extras::default()
            };
            send::add_with_extras(
                &send_config(&args.encoder, &args.common),
                &target()?,
                &options(&args.encoder),
                place,
                extras,
                console,
            )
        }
        Command::Listen(args) => {
            let room = room(&args.remotes, source("volume") > Source::Default);
            let site = SiteOptions {
                room: args.room.0.clone(),
                library: LibraryOptions::Own(Offer {
                    folders: music::library_folders(&args.offer.library, console)?,
                    ..Offer::default()
                }),
                allows_private_addresses: args.offer.allow_private_addresses,
                ..site_options(&args.remotes, &args.residence)
            };
            listen::in_site(
                &listen_config(args),
                &target()?,
                room,
                site,
                &remotes(&args.remotes, &args.loudness),
                console,
            )
        }
        Command::Volume(args) => {
            let (room, change) = values::room_volume(&args.words).map_err(AppError::Refused)?;
            print(&rooms::volume(config, &target()?, room, change, console)?)
        }
        Command::Rooms(args) => with_client(console, connect, |client| {
            match site::room_edit(args).map_err(AppError::Refused)? {
                Some((command, body)) => site_commands::edit(client, command, &body),
                None => {
                    let (text, verdict) =
                        site_commands::rooms(client, args.json, args.expect.unwrap_or_default())?;
                    print(&text).and(verdict)
                }
            }
        }),
        Command::Tune(args) => with_client(console, connect, |client| {
            site_commands::tune(client, &args.room, &args.to)
        }),
        Command::Site(args) => print(&site::run(args, connect, console)?),
        Command::Schedule(args) => {
            let task = timetable::schedule_task(args, source).map_err(AppError::Refused)?;
            with_client(console, connect, |client| print(&run_task(task, client)?))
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
        Command::Library(args) => with_client(console, connect, |client| match args.what {
            None => print(&library::show(client, args.json)?),
            Some(what) => library::rescan(client, what == LibraryCommand::Forget),
        }),
        Command::Playlist(args) => {
            let action = saved::playlist_action(args).map_err(AppError::Refused)?;
            with_client(console, connect, |client| {
                print(&saved::run(action, &args.saved, source, client)?)
            })
        }
        Command::Radio(args) => {
            let action = saved::radio_action(args).map_err(AppError::Refused)?;
            with_client(console, connect, |client| {
                print(&saved::run(action, &args.saved, source, client)?)
            })
        }
        Command::Undo(_) => with_client(console, connect, enqueue::undo),
        Command::Status(args) => {
            with_client(console, connect, |client| status(client, args, verbose))
        }
        Command::Doctor(args) => {
            let findings = doctor::run(config, &target()?, &args.output, args.duration, console)?;
            let text = if args.json {
                findings.to_json()
            } else {
                findings.to_text()
            };
            print(&text)?;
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
        Command::Queue(args) => print(&queue::show(config, &target()?, args.json, console)?),
        Command::Stations(args) => print(&stations::run(config, args.json, console)?),
        Command::Key(args) => print(&command::run(
            args.what.into(),
            args.common.key_file.clone(),
            console,
        )?),
        Command::Devices(_) => print(&devices::run(
            config.group.ip(),
            config.interface.as_deref(),
        )?),
        command => match command.wish() {
            Some(wish) => queue::change(config, &target()?, &wish, console),
            None => Ok(()),
        },
    }
}

/// Runs a command that asks a node.
fn with_client(
    console: &mut dyn Console,
    connect: impl FnOnce(&mut dyn Console) -> Result<Session, AppError>,
    command: impl FnOnce(&mut Client<'_>) -> Result<(), AppError>,
) -> Result<(), AppError> {
    let mut session = connect(console)?;
    command(&mut Client::new(&mut session, console))
}

fn status(client: &mut Client<'_>, args: &StatusArgs, verbose: bool) -> Result<(), AppError> {
    let form = match (args.json, verbose) {
        (true, _) => Form::Json,
        (false, true) => Form::AllFigures,
        (false, false) => Form::Table,
    };
    let status = Status::for_form(client, form);
    if matches!(status, Err(AppError::NoStation { .. })) {
        print(&idle_status(client, args.json))?;
    }
    let Some(status) = status? else {
        return Ok(());
    };
    print(&with_timetable(client, status.text(form), args.json))?;
    status.expect(args.expect.unwrap_or_default())
}

/// Determines the command's station and keys. The keys are derived here, before any audio buffers are allocated.
fn target(command: &Command, source: &dyn Fn(&str) -> Source) -> Result<Target, AppError> {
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

fn common_config(args: &CommonArgs) -> CommonConfig {
    CommonConfig {
        group: args.group,
        interface: args.interface.clone(),
        ttl: args.ttl,
        name: args.name.clone(),
        events: args.events.clone(),
        http: args.http,
        quorum: args.quorum,
    }
}

fn options(args: &EncoderArgs) -> Options {
    Options {
        levels: !args.loudness.no_loudness,
        ..Options::default()
    }
}

fn remotes(args: &RemoteArgs, loudness: &LoudnessArgs) -> Remotes {
    Remotes {
        levels: !loudness.no_loudness,
        page: args.page.unwrap_or(ServerAt::OwnPort),
        names: args.http_name.clone(),
        mpd: args.mpd.unwrap_or_default(),
        control: match args.control.as_deref() {
            Some("everyone") => Control::Everyone,
            Some("guests") => Control::Guests,
            _ => Control::Key,
        },
    }
}

/// The settings that `send`, `add` and `announce` share. The music goes into [`Extras`].
fn send_config(encoder: &EncoderArgs, common: &CommonArgs) -> SendConfig {
    SendConfig {
        common: common_config(common),
        files: Vec::new(),
        looped: false,
        encoder: EncoderConfig {
            bitrate_kbps: encoder.bitrate,
            complexity: encoder.complexity,
        },
        buffer: match common.buffer {
            Some(Buffer::Fixed(buffer)) => buffer,
            Some(Buffer::Auto) | None => DEFAULT_BUFFER,
        },
        listens: false,
    }
}

fn listen_config(args: &ListenArgs) -> ListenConfig {
    ListenConfig {
        common: common_config(&args.common),
        output: args.output.clone(),
        volume: args.volume,
        once: args.once,
        timeout: args.timeout,
        buffer: match args.common.buffer {
            None => BufferChoice::Station,
            Some(Buffer::Fixed(buffer)) => BufferChoice::Fixed(buffer),
            Some(Buffer::Auto) => {
                let (min, max) = buffer_limits(args);
                BufferChoice::Auto { min, max }
            }
        },
        delay_us: args.room.0.delay_us(),
        standby: !args.no_standby,
        priority: args.priority,
        cache_bytes: args.cache,
    }
}

/// Writes to standard output. A closed pipe is not an error, but a full disk is.
fn print(text: &str) -> Result<(), AppError> {
    let mut out = std::io::stdout();
    let ascii = (out.is_terminal() && !standard_error::knows_utf8())
        .then(|| standard_error::in_ascii(text));
    let text = ascii.as_deref().unwrap_or(text);
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    match written {
        Err(source) if source.kind() != std::io::ErrorKind::BrokenPipe => Err(AppError::Os {
            action: "writing to standard output",
            source,
        }),
        _ => Ok(()),
    }
}
