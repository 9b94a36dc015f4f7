//! Checks for flags that are valid alone but conflict with each other.
//!
//! A conflict ends the program with exit code 2, like clap's own errors.

use std::path::{Path, PathBuf};

use clap::error::{Error, ErrorKind};
use clap::{ArgMatches, CommandFactory};

use super::args::{AddArgs, CommonArgs, SendArgs};
use super::commands::{Cli, Command};
use super::node::buffer_limits;
use super::settings::{Settings, Source};
use super::timetable::{alarm_task, schedule_task};
use super::values::Buffer;
use crate::network::peers::MAX_PEERS;
use crate::output::writer::OutputConfig;
use crate::runtime::commands::relay::Mount;
use lanradio_core::playout::player::LEAST_WAIT;
use lanradio_sys::terminal::{self, sanitize};

/// Builds an error that shows the usage and help of one subcommand.
pub(super) fn error_of(command: &str, kind: ErrorKind, text: &str) -> Error {
    let mut cli = Cli::command();
    cli.build();
    match cli.find_subcommand_mut(command) {
        Some(command) => command.error(kind, text),
        None => cli.error(kind, text),
    }
}

/// Returns `(quiet, verbose)`. If both are set, the stronger source wins: the command line, then a variable, then a file.
pub(super) fn verbosity(
    matches: &ArgMatches,
    settings: &Settings,
    common: &CommonArgs,
) -> Result<(bool, bool), Error> {
    let verbose = common.verbose > 0;
    if !(common.quiet && verbose) {
        return Ok((common.quiet, verbose));
    }
    match ["quiet", "verbose"].map(|flag| settings.source(matches, flag)) {
        [Source::Typed, Source::Typed] => Err(error_of(
            matches.subcommand_name().unwrap_or_default(),
            ErrorKind::ArgumentConflict,
            "--quiet and --verbose cannot be used together",
        )),
        [quiet, verbose] => Ok((quiet >= verbose, verbose >= quiet)),
    }
}

/// Checks the conflicts that depend only on the flags' values, not on where those come from.
pub(super) fn check(name: &str, command: &Command) -> Result<(), Error> {
    let usage = |text: &str| Err(error_of(name, ErrorKind::ValueValidation, text));
    let is_stdout = |path: &Path| path.as_os_str() == "-";
    if command.common().peer.len() > MAX_PEERS {
        return usage(&format!(
            "--peer takes at most {MAX_PEERS} computers; one that takes part in the station is enough"
        ));
    }
    match command {
        Command::Send(SendArgs { files, .. }) | Command::Add(AddArgs { files, .. }) => {
            match files.iter().filter(|file| is_stdout(file)).count() {
                0 => Ok(()),
                1 if terminal::stdin_is_terminal() => usage(
                    "'-' reads music from a pipe, but standard input is a terminal; use PROGRAM | lanradio send -",
                ),
                1 => Ok(()),
                _ => usage("standard input can be read only once; give '-' only once"),
            }
        }
        Command::Listen(args) => {
            let events = args.common.events.as_deref().is_some_and(is_stdout);
            match &args.output {
                OutputConfig::Stdout if events => usage(
                    "--output - and --events - both write to standard output (stdout); send one of them to a file",
                ),
                _ => Ok(()),
            }
        }
        Command::Sdp(_)
        | Command::Rooms(_)
        | Command::Site(_)
        | Command::Schedule(_)
        | Command::Alarm(_)
        | Command::Search(_)
        | Command::Playlist(_)
        | Command::Radio(_)
        | Command::Library(_)
        | Command::Status(_)
        | Command::Queue(_)
        | Command::Stations(_)
        | Command::Doctor(_)
            if command.common().events.as_deref().is_some_and(is_stdout) =>
        {
            usage(&format!(
                "{name} and --events - both write to standard output (stdout); send the events to a file"
            ))
        }
        Command::Rooms(args) => {
            super::site::room_edit(args).map_or_else(|text| usage(&text), |_| Ok(()))
        }
        Command::Playlist(args) => {
            super::saved::playlist_action(args).map_or_else(|text| usage(&text), |_| Ok(()))
        }
        Command::Radio(args) => {
            super::saved::radio_action(args).map_or_else(|text| usage(&text), |_| Ok(()))
        }
        Command::Site(args) => {
            super::site::site_edit(args).map_or_else(|text| usage(&text), |_| Ok(()))
        }
        _ => Ok(()),
    }
}

/// Checks that the command has an audio source, and no conflicting ones. A source may come from a settings file, so clap cannot require it.
pub(super) fn check_sources(
    matches: &ArgMatches,
    settings: &Settings,
    command: &Command,
) -> Result<(), Error> {
    let source = |flag: &str| settings.source(matches, flag);
    let is_pipe = |path: &Option<PathBuf>| path.as_deref() == Some(Path::new("-"));
    let name = matches.subcommand_name().unwrap_or_default();
    let usage = |text: String| error_of(name, ErrorKind::ValueValidation, &sanitize(&text));
    let text = match command {
        Command::Schedule(args) => return schedule_task(args, &source).map(drop).map_err(usage),
        Command::Alarm(args) => return alarm_task(args, &source).map(drop).map_err(usage),
        Command::Send(SendArgs {
            files,
            order,
            offer,
            ..
        }) => match (&order.input, &order.live) {
            (None, None)
                if files.is_empty() && order.fallback.is_none() && offer.library.is_empty() =>
            {
                "a <FILE> is required, or --input, --live, --fallback or --library. Name files or folders, for example: lanradio send Music/"
            }
            (Some(_), Some(_)) if source("input") == source("live") => {
                "--input and --live cannot be used together; start a separate `lanradio send` for each"
            }
            (_, live) if is_pipe(live) && files.iter().any(|file| file == Path::new("-")) => {
                "standard input can be read only once; give '-' only once"
            }
            (_, live) if is_pipe(live) && terminal::stdin_is_terminal() => {
                "standard input is a terminal; use PROGRAM | lanradio send --live -"
            }
            _ if is_pipe(&order.fallback) => "a pipe cannot be repeated; give --fallback a folder",
            _ => return Ok(()),
        },
        Command::Add(args) => match (&args.files[..], &args.find) {
            ([], None) => {
                "a <FILE> is required, or --find. Name files or folders, for example: lanradio add song.mp3"
            }
            ([], Some(_)) => return Ok(()),
            _ if source("find") == Source::Typed => {
                "give either a FILE or --find, not both; put several words in quotes"
            }
            _ if source("now") == Source::Typed => {
                "--now works only with --find; for a file, use --next and then lanradio next"
            }
            _ => return Ok(()),
        },
        Command::Announce(args) => match &args.file {
            _ if args.cancel && (args.file.is_some() || source("input") == Source::Typed) => {
                "--cancel takes no FILE or --input; cancel first, and then announce again"
            }
            _ if args.cancel && [source("room"), source("everywhere")].contains(&Source::Typed) => {
                "--cancel stops the announcements in all rooms; omit --room and --everywhere"
            }
            _ if [source("room"), source("everywhere")] == [Source::Typed; 2] => {
                "give either --room or --everywhere, not both"
            }
            None if args.cancel => return Ok(()),
            None if args.input.is_none() => "name a recording (FILE), or speak with --input",
            Some(_) if source("input") == Source::Typed => {
                "give either a FILE or --input, not both"
            }
            file if is_pipe(file) && terminal::stdin_is_terminal() => {
                "standard input is a terminal; use PROGRAM | lanradio announce -"
            }
            _ => return Ok(()),
        },
        // Parsed here because clap's error would echo the password.
        Command::Relay(args) => match args.server.parse::<Mount>() {
            Ok(_) => return Ok(()),
            Err(text) => return Err(error_of("relay", ErrorKind::ValueValidation, &text)),
        },
        _ => return Ok(()),
    };
    Err(error_of(
        matches.subcommand_name().unwrap_or_default(),
        ErrorKind::ValueValidation,
        text,
    ))
}

/// Checks the buffer flags. Only `listen` accepts `auto`, and the limits apply only to `auto`. A fixed buffer overrides limits from a
/// weaker source.
pub(super) fn check_buffer(
    matches: &ArgMatches,
    settings: &Settings,
    command: &Command,
) -> Result<(), Error> {
    let refuse = |command, text: &str| Err(error_of(command, ErrorKind::ValueValidation, text));
    let source = |flag| settings.source(matches, flag);
    let args = match command {
        // `auto` in a settings file is tolerated, because a listener on the same computer reads that file too.
        Command::Send(_) | Command::Add(_)
            if command.common().buffer == Some(Buffer::Auto)
                && source("buffer") >= Source::Variable =>
        {
            return refuse(
                matches.subcommand_name().unwrap_or_default(),
                "--buffer auto works only with listen; send sets one buffer for all rooms, so give a duration from 40ms to 5s",
            );
        }
        Command::Listen(args) => args,
        _ => return Ok(()),
    };
    let delay_us = args.room.0.delay_us();
    if let Some(Buffer::Fixed(buffer)) = args.common.buffer
        && (buffer.as_micros() as i64).saturating_add(delay_us) < LEAST_WAIT.as_micros() as i64
    {
        return refuse(
            "listen",
            &format!(
                "a negative --delay must leave 40ms of the buffer: with --buffer {buffer:?}, the limit is -{:?}",
                buffer.saturating_sub(LEAST_WAIT)
            ),
        );
    }
    if args.common.buffer == Some(Buffer::Auto) {
        let (min, max) = buffer_limits(args);
        return if min <= max {
            Ok(())
        } else {
            refuse(
                "listen",
                &format!(
                    "--min-buffer {min:?} is longer than --max-buffer {max:?}; set both flags"
                ),
            )
        };
    }
    let is_overridden = source("buffer") > source("min_buffer").max(source("max_buffer"));
    if is_overridden || args.min_buffer.is_none() && args.max_buffer.is_none() {
        return Ok(());
    }
    let flag = if args.min_buffer.is_some() {
        "--min-buffer"
    } else {
        "--max-buffer"
    };
    refuse("listen", &format!("{flag} needs --buffer auto"))
}
