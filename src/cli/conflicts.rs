//! Checks for flags that are valid alone but conflict with each other.
//!
//! A conflict ends the program with exit code 2, like clap's own errors.

use std::path::{Path, PathBuf};

use super::args::{AddArgs, CommonArgs, SendArgs};
use super::commands::Command;
use super::node::{buffer_limits, live};
use super::saved::{PlaylistAction, RadioAction};
use super::scope;
use super::settings::{Source, Sources};
use super::timetable::{alarm_task, schedule_task};
use super::values::{self, Buffer};
use crate::network::peers::MAX_PEERS;
use crate::output::writer::OutputConfig;
use crate::runtime::commands::relay::Mount;
use crate::sources::live::config::LiveConfig;
use crate::sources::radio::Reach;
use lanradio_core::playout::player::LEAST_WAIT;
use lanradio_sys::terminal;

/// Checks the arguments of the command `name`. The error is a usage message.
pub(super) fn check(name: &str, command: &Command, source: Sources<'_>) -> Result<(), String> {
    check_values(name, command)?;
    check_sources(command, source)?;
    check_live(command, source)?;
    check_buffer(command, source)?;
    check_sender_flags(command, source)?;
    check_alternatives(command, source)?;
    scope::check(command, source)
}

/// Turns off a switch from a file or a variable that would override a typed flag.
pub(super) fn prefer_typed(command: &mut Command, source: Sources<'_>) {
    let is_typed = |flag| source(flag) == Source::Typed;
    match command {
        // A stored `now` is meant for `--find`, and must not make every added file interrupt the music.
        Command::Add(args) if is_typed("next") || is_typed("at") || !args.files.is_empty() => {
            args.now &= is_typed("now");
        }
        Command::Announce(args) if is_typed("station") => args.everywhere &= is_typed("everywhere"),
        _ => {}
    }
}

/// Returns `(quiet, verbose)`. If both are set, the stronger source wins: the command line, then a variable, then a file.
pub(super) fn verbosity(common: &CommonArgs, source: Sources<'_>) -> (bool, bool) {
    let verbose = common.verbose > 0;
    if !(common.quiet && verbose) {
        return (common.quiet, verbose);
    }
    let [quiet, verbose] = ["quiet", "verbose"].map(source);
    (quiet >= verbose, verbose >= quiet)
}

/// Refuses two typed flags of which only one could be obeyed. clap's `conflicts_with` would refuse variables too.
fn check_alternatives(command: &Command, source: Sources<'_>) -> Result<(), String> {
    let own: &[&str] = match command {
        Command::Add(_) => &["now", "next", "at"],
        Command::Announce(_) => &["everywhere", "station"],
        Command::Playlist(args) if matches!(args.action, Some(PlaylistAction::Play { .. })) => {
            &["next", "end"]
        }
        Command::Radio(args) if matches!(args.action, Some(RadioAction::Play { .. })) => {
            &["next", "end"]
        }
        _ => &[],
    };
    if command.room().is_some_and(|room| room.name.is_some()) && source("station") == Source::Typed
    {
        return Err("--room and --station cannot be used together; omit one of them".into());
    }
    for flags in [own, &["quiet", "verbose"]] {
        let mut typed = flags.iter().filter(|flag| source(flag) == Source::Typed);
        if let (Some(first), Some(second)) = (typed.next(), typed.next()) {
            return Err(format!(
                "--{first} and --{second} cannot be used together; omit one of them"
            ));
        }
    }
    Ok(())
}

/// Checks the conflicts that depend only on the flags' values, not on where those come from.
fn check_values(name: &str, command: &Command) -> Result<(), String> {
    let usage = |text: &str| Err(text.to_owned());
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
        Command::Volume(args) => values::room_volume(&args.words).map(drop),
        // Addresses are parsed here because clap's error would echo their password.
        Command::Relay(args) => args.server.parse::<Mount>().map(drop),
        Command::Radio(args) => match &args.action {
            Some(RadioAction::Add { address, .. }) => {
                let checked = Reach::default().check(address.trim());
                checked.map(drop).map_err(|error| error.to_string())
            }
            _ => Ok(()),
        },
        _ => Ok(()),
    }
}

/// Checks that the command has an audio source, and no conflicting ones. A source may come from a settings file, so clap cannot require it.
fn check_sources(command: &Command, source: Sources<'_>) -> Result<(), String> {
    let is_pipe = |path: &Option<PathBuf>| path.as_deref() == Some(Path::new("-"));
    let text = match command {
        Command::Schedule(args) => return schedule_task(args, source).map(drop),
        Command::Alarm(args) => return alarm_task(args, source).map(drop),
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
            ([], Some(_)) if source("bitrate").max(source("no_loudness")) == Source::Typed => {
                "another computer encodes the music of --find; omit --bitrate and --no-loudness, or add a FILE"
            }
            ([], Some(_)) => return Ok(()),
            _ if source("find") == Source::Typed => {
                "give either a FILE or --find, not both; put several words in quotes"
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
        Command::Bridge(args) => match args.carried {
            Some(group) if source("group") == Source::Typed && group != args.common.group => {
                "give either a GROUP or --group, not both"
            }
            _ => return Ok(()),
        },
        _ => return Ok(()),
    };
    Err(text.into())
}

/// Refuses typed flags for live sound that the input of `send` cannot obey.
fn check_live(command: &Command, source: Sources<'_>) -> Result<(), String> {
    let Command::Send(args) = command else {
        return Ok(());
    };
    let is_typed = |flag| source(flag) == Source::Typed;
    let live = live(&args.order, source);
    if is_typed("input_channel") && !live.as_ref().is_some_and(LiveConfig::is_device) {
        return Err(
            "--input-channel works only with --input; add that flag, or omit this one".into(),
        );
    }
    let text = match live {
        _ if !is_typed("live_threshold") => return Ok(()),
        None => "--live-threshold works only with --input or --live; add one of them, or omit it",
        Some(live) if live.is_device() && live.idle_time().is_none() => {
            "--live-threshold needs an idle time with --input; add --live-idle 30s, for example"
        }
        Some(_) => return Ok(()),
    };
    Err(text.into())
}

/// Refuses typed flags of a sender that this command cannot obey, although it brings sound or passes it on.
fn check_sender_flags(command: &Command, source: Sources<'_>) -> Result<(), String> {
    let is_typed = |flag: &&str| source(flag) == Source::Typed;
    let is_no_sender = match command {
        Command::Send(args) if !args.listen && is_typed(&"amplifier") => {
            return Err(
                "--amplifier works only with --listen; add that flag, or omit this one".into(),
            );
        }
        Command::Add(args) => args.files.is_empty(),
        Command::Announce(args) => args.address(false).is_some(),
        Command::Playlist(_) | Command::Radio(_) | Command::Relay(_) | Command::Bridge(_) => true,
        _ => false,
    };
    match ["buffer", "quorum"].into_iter().find(is_typed) {
        Some(flag) if is_no_sender => Err(format!(
            "--{flag} cannot be used here, because another computer sends the station; give it to lanradio send"
        )),
        _ => Ok(()),
    }
}

/// Checks the buffer flags. Only `listen` accepts `auto`, and the limits apply only to `auto`. A fixed buffer overrides limits from a
/// weaker source.
fn check_buffer(command: &Command, source: Sources<'_>) -> Result<(), String> {
    let refuse = |text: &str| Err(text.to_owned());
    let args = match command {
        // `auto` in a setting or a variable is tolerated, because a listener on the same computer may read it too.
        Command::Send(_) | Command::Add(_) | Command::Announce(_)
            if command.common().buffer == Some(Buffer::Auto)
                && source("buffer") == Source::Typed =>
        {
            return refuse(
                "--buffer auto works only with listen; send sets one buffer for all rooms, so give a duration from 20ms to 5s",
            );
        }
        Command::Listen(args) => args,
        _ => return Ok(()),
    };
    let delay_us = args.room.0.delay_us();
    if let Some(Buffer::Fixed(buffer)) = args.common.buffer
        && delay_us < -(buffer.saturating_sub(LEAST_WAIT).as_micros() as i64)
    {
        let limit_ms = -(buffer.saturating_sub(LEAST_WAIT).as_millis() as i64);
        return Err(format!(
            "a negative --delay must leave 40ms of the buffer: with --buffer {buffer:?}, the limit is {limit_ms}ms"
        ));
    }
    if args.common.buffer == Some(Buffer::Auto) {
        let (min, max) = buffer_limits(args);
        return if min <= max {
            Ok(())
        } else {
            Err(format!(
                "--min-buffer {min:?} is longer than --max-buffer {max:?}; set both flags"
            ))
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
    Err(format!("{flag} needs --buffer auto"))
}
