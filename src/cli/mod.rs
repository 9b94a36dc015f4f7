//! What users say and what they are told: flags ([`args`], [`values`]), the lines on standard error ([`console`]), exit codes.

pub mod args;
mod conflicts;
pub mod console;
mod generate;
mod live_line;
mod qr;
mod screen;
mod settings;
mod typed;
pub mod values;

use std::ffi::{OsStr, OsString};
use std::io::{IsTerminal, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use clap::{CommandFactory, FromArgMatches};

use crate::app::console::Console;
use crate::app::control::Form;
use crate::app::error::AppError;
use crate::app::listen::{ListenConfig, Room};
use crate::app::remotes::{Remotes, ServerAt};
use crate::app::send::{Place, SendConfig};
use crate::app::session::CommonConfig;
use crate::app::{control, describe, devices, listen, page_address, queue, rooms, send};
use crate::io::{music_files, random, settings_files, standard_error, system};
use crate::media::opus::EncoderConfig;
use crate::playout::player::BufferChoice;
use crate::station::random::Random;
use args::{AddArgs, Cli, Command, CommonArgs, EncoderArgs, ListenArgs, RemoteArgs, SendArgs};
use conflicts::{buffer_limits, check, check_buffer, error_of, loudness};
use console::StderrConsole;
use settings::{Settings, Source};
use values::Buffer;

/// A station's buffer, unless its founder chooses another.
const DEFAULT_BUFFER: Duration = Duration::from_millis(500);

/// Flags of every command that matter to `send` and `listen` only.
const OF_PLAYING: [&str; 3] = ["buffer", "quorum", "http"];
/// Of what is left out, so many files are named.
const NAMED: usize = 3;
/// The exit code for what cannot be understood.
const USAGE: u8 = 2;
/// That for what the system refuses.
const FAILED: u8 = 1;

/// The whole program: reads the command line, runs the command, answers with the exit code.
pub fn main() -> ExitCode {
    let cli = command_line();
    let words = typed::words(system::console::arguments(), &cli);
    // For whoever makes packages, so the help leaves it out.
    if let [_, flag, share] = &words[..]
        && flag == "--generate"
    {
        return match generate::write(&cli, share.as_ref()) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => fail(format!("writing to {}: {error}", share.display()), FAILED),
        };
    }
    if let Some(answer) = typed::answer(&words, &cli) {
        return fail(answer.trim_end(), USAGE);
    }
    let (matches, settings) = match parse(cli, words) {
        Ok(parsed) => parsed,
        Err(mistake) => return fail(mistake, USAGE),
    };
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let name = matches.subcommand_name().unwrap_or_default();
    if let Err(error) =
        check(name, &cli.command).and_then(|()| check_buffer(&matches, &settings, &cli.command))
    {
        let _ = error.print();
        let _ = write!(std::io::stderr(), "{}", settings.in_use(&matches));
        return ExitCode::from(USAGE);
    }
    let volume = match &cli.command {
        Command::Volume(args) => match values::room_volume(&args.words) {
            Ok(volume) => Some(volume),
            Err(text) => error_of(name, ErrorKind::ValueValidation, &text).exit(),
        },
        _ => None,
    };
    let common = cli.command.common();
    let (quiet, verbose) =
        loudness(&matches, &settings, common).unwrap_or_else(|error| error.exit());
    let runs_long = matches!(
        cli.command,
        Command::Send(_) | Command::Add(_) | Command::Listen(_)
    );
    let console = StderrConsole::new(common.color, quiet, verbose, runs_long);
    let mut console = match console {
        Ok(console) => console,
        Err(error) => return fail(error, FAILED),
    };
    let outcome = match &cli.command {
        Command::Send(args) => {
            let remotes = remotes(&args.remotes);
            let room = Room {
                most: args.remotes.max_volume,
                remembers: true,
                begins_anew: false,
            };
            send_config(args, &mut console).and_then(|config| {
                send::run_with(&config, args.replace, room, &remotes, &mut console)
            })
        }
        Command::Add(args) => {
            let source = |flag| settings.source(&matches, flag);
            let place = match (args.at, args.next) {
                (_, true) if source("next") > source("at") => Place::Next,
                (Some(number), _) => Place::At(number),
                (None, true) => Place::Next,
                (None, false) => Place::End,
            };
            add_config(args, &mut console)
                .and_then(|config| send::add(&config, place, &mut console))
        }
        Command::Listen(args) => {
            let room = Room {
                most: args.remotes.max_volume,
                remembers: true,
                begins_anew: settings.source(&matches, "volume") > Source::Default,
            };
            let remotes = remotes(&args.remotes);
            listen::in_room(&listen_config(args), room, &remotes, &mut console)
        }
        Command::Volume(args) => {
            let (room, change) = volume.unwrap_or_default();
            rooms::volume(&common_config(&args.common), room, change, &mut console)
                .and_then(|text| print(&text))
        }
        Command::Sdp(args) => {
            describe::run(&common_config(&args.common), &mut console).and_then(|text| print(&text))
        }
        Command::Status(args) => {
            let common = common_config(&args.common);
            let form = match (args.json, verbose) {
                (true, _) => Form::Json,
                (false, true) => Form::AllFigures,
                (false, false) => Form::Table,
            };
            control::status(&common, form, &mut console).and_then(|text| print(&text))
        }
        Command::Stop(args) => control::stop(&common_config(&args.common), &mut console),
        Command::Queue(args) => {
            let common = common_config(&args.common);
            queue::show(&common, args.json, &mut console).and_then(|text| print(&text))
        }
        Command::Qr(args) => {
            let page = page_address::find(&common_config(&args.common), &mut console);
            page.and_then(|page| print(&page.map(|page| qr::text(&page)).unwrap_or_default()))
        }
        Command::Devices(args) => {
            let common = &args.common;
            devices::run(common.group.ip(), common.interface.as_deref())
                .and_then(|text| print(&text))
        }
        command => match command.wish() {
            Some(wish) => queue::change(&common_config(common), &wish, &mut console),
            None => Ok(()),
        },
    };
    console.finish();
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            console.fail(&error.to_string());
            ExitCode::from(error.exit_code())
        }
    }
}

/// Says why the program ends before there is a console.
fn fail(why: impl std::fmt::Display, code: u8) -> ExitCode {
    // Nobody can be told that standard error is gone.
    let _ = writeln!(std::io::stderr(), "lanradio: {why}");
    ExitCode::from(code)
}

/// The command line, in which a variable that is set to nothing counts as not set: unit and compose files are full of them. The short help
/// does not name variables, and no help the flags that change nothing.
fn command_line() -> clap::Command {
    let is_empty = |name: &OsStr| std::env::var_os(name).is_some_and(|value| value.is_empty());
    let is_short = std::env::args_os().any(|word| word == "-h");
    let heed = move |arg: clap::Arg| match arg.get_env() {
        Some(name) if is_empty(name) => arg.env(None::<&'static str>),
        _ => arg.hide_env(is_short),
    };
    Cli::command().mut_subcommands(move |command| {
        let plays = matches!(command.get_name(), "send" | "add" | "listen");
        command.mut_args(move |arg| {
            let is_idle = !plays && OF_PLAYING.contains(&arg.get_id().as_str());
            let hidden = is_idle || arg.is_hide_set();
            heed(arg).hide(hidden)
        })
    })
}

/// What the words say, with the settings from files as defaults. A mistake in a file keeps nobody from the help.
fn parse(cli: clap::Command, words: Vec<OsString>) -> Result<(clap::ArgMatches, Settings), String> {
    let files = settings_files::read().map_err(|error| error.to_string());
    let settings = files.and_then(|files| Settings::parse(&files, &cli));
    let cli = settings.as_ref().unwrap_or(&Settings::default()).apply(cli);
    let matches = cli.try_get_matches_from(words);
    Ok((matches.unwrap_or_else(|error| refuse(error)), settings?))
}

/// Ends with clap's error, and with what was probably meant. If a variable is to blame, says which: the error names a flag that nobody
/// typed.
fn refuse(mut error: Error) -> ! {
    let meant = typed::meant(&error);
    if meant.is_some() {
        error.remove(ContextKind::Suggested); // "-- --volume" would be a file
    }
    let _ = error.print();
    if let Some(meant) = meant {
        let _ = writeln!(std::io::stderr(), "\n{meant}");
    }
    if let Some(ContextValue::String(arg)) = error.get(ContextKind::InvalidArg)
        && let Some(flag) = arg
            .split([' ', '='])
            .next()
            .and_then(|arg| arg.strip_prefix("--"))
    {
        let typed = std::env::args_os().any(|word| {
            let word = word.to_string_lossy();
            word.strip_prefix("--")
                .and_then(|word| word.split('=').next())
                == Some(flag)
        });
        let variable = format!("LANRADIO_{}", flag.to_uppercase().replace('-', "_"));
        if !typed && std::env::var_os(&variable).is_some() {
            let _ = writeln!(
                std::io::stderr(),
                "\nThis value comes from the environment variable {variable}."
            );
        }
    }
    std::process::exit(error.exit_code());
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

fn remotes(args: &RemoteArgs) -> Remotes {
    Remotes {
        page: args.page.unwrap_or(ServerAt::OwnPort),
        names: args.http_name.clone(),
        mpd: args.mpd.unwrap_or_default(),
        guests_only_add: args.control == "guests",
    }
}

/// What `send` is to do.
fn send_config(args: &SendArgs, console: &mut dyn Console) -> Result<SendConfig, AppError> {
    let mut config = config_of((&args.files, &args.encoder, &args.common), console)?;
    if args.shuffle {
        Random::new(random::node_id()?).shuffle(&mut config.files);
    }
    Ok(SendConfig {
        looped: args.r#loop,
        listens: args.listen,
        ..config
    })
}

/// What `add` is to do.
fn add_config(args: &AddArgs, console: &mut dyn Console) -> Result<SendConfig, AppError> {
    config_of((&args.files, &args.encoder, &args.common), console)
}

/// To send files once: those that the words mean.
fn config_of(
    (files, encoder, common): (&[PathBuf], &EncoderArgs, &CommonArgs),
    console: &mut dyn Console,
) -> Result<SendConfig, AppError> {
    let music = music_files::find(files)?;
    if !music.left_out.is_empty() {
        let names = music.left_out.iter().take(NAMED);
        let names: Vec<_> = names.map(|path| path.display().to_string()).collect();
        let more = match music.left_out.len() - names.len() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        console.note(&format!(
            "not music files, so left out: {}{more}",
            names.join(", ")
        ));
    }
    Ok(SendConfig {
        common: common_config(common),
        files: music.files,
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
    })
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
        delay_us: args.delay.unwrap_or_default(),
        standby: !args.no_standby,
        priority: args.priority,
        cache_bytes: args.cache,
    }
}

/// Data for standard output; a reader that has gone is no failure, a full disk is one.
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
