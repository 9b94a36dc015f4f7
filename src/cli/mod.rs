//! The command line: [`commands`], flags ([`args`], [`values`]), help, messages on standard error ([`console`]) and exit codes.

mod actions;
pub mod args;
pub mod commands;
mod conflicts;
pub mod console;
mod generate;
mod groups;
pub mod help;
mod live_line;
mod mirror;
mod music;
mod node;
mod outcome;
mod qr;
mod room_settings;
mod saved;
mod screen;
mod settings;
mod settings_files;
mod setup;
mod site;
mod timetable;
mod traces;
mod typed;
pub mod values;

use std::ffi::{OsStr, OsString};
use std::io::Write;
use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use clap::{CommandFactory, FromArgMatches};

use crate::console::Console;
use commands::{Cli, Command};
use conflicts::{check, check_buffer, error_of, verbosity};
use console::StderrConsole;
use lanradio_sys::system;
use settings::Settings;

/// The exit code for an invalid command line.
const USAGE: u8 = 2;
/// The exit code for a failure at run time.
const FAILED: u8 = 1;

/// Parses the command line, runs the command, and returns the exit code.
pub fn main() -> ExitCode {
    let cli = command_line();
    let mut words = Vec::from_iter(system::console::arguments());
    // Only the packaged services use this flag, so the help leaves it out.
    let serves_mirror = words.get(1).is_some_and(|word| word == mirror::FLAG);
    if serves_mirror {
        words.remove(1);
    }
    let words = typed::words(words, &cli);
    // Only packagers use this flag, so the help leaves it out.
    if let [_, flag, share] = &words[..]
        && flag == "--generate"
    {
        return match generate::write(&help::complete(cli), help::reference(), share.as_ref()) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => fail(
                format!("cannot write to {}: {error}", share.display()),
                FAILED,
            ),
        };
    }
    if let Some(answer) = typed::answer(&words, &cli) {
        return fail(answer.trim_end(), USAGE);
    }
    let (matches, settings) = match parse(help::concise(cli), &words) {
        Ok(parsed) => parsed,
        Err(mistake) => return fail(mistake, USAGE),
    };
    let mut cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    if serves_mirror {
        return match mirror::serve(&mut cli.command, print_error) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => fail(
                format!(
                    "cannot mount the service's music folders: {error}; move the music to /srv"
                ),
                FAILED,
            ),
        };
    }
    mirror::redirect(&mut cli.command);
    let name = matches.subcommand_name().unwrap_or_default();
    if let Err(error) = check(name, &cli.command)
        .and_then(|()| conflicts::check_sources(&matches, &settings, &cli.command))
        .and_then(|()| check_buffer(&matches, &settings, &cli.command))
    {
        let _ = error.print();
        let _ = write!(std::io::stderr(), "{}", settings.in_use(&matches));
        return ExitCode::from(USAGE);
    }
    if let Command::Volume(args) = &cli.command
        && let Err(text) = values::room_volume(&args.words)
    {
        error_of(name, ErrorKind::ValueValidation, &text).exit()
    }
    let common = cli.command.common();
    let (quiet, verbose) =
        verbosity(&matches, &settings, common).unwrap_or_else(|error| error.exit());
    let runs_long = matches!(
        cli.command,
        Command::Send(_)
            | Command::Add(_)
            | Command::Listen(_)
            | Command::Announce(_)
            | Command::Relay(_)
            | Command::Bridge(_)
    );
    let console = StderrConsole::new(common.color, quiet, verbose, runs_long);
    let mut console = match console {
        Ok(console) => console,
        Err(error) => return fail(error, FAILED),
    };
    traces::show(verbose && common.verbose > 1, &mut console);
    let source = |flag: &str| settings.source(&matches, flag);
    let outcome = outcome::of(&cli.command, &source, verbose, &mut console);
    console.finish();
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            console.fail(&failure.message);
            ExitCode::from(failure.exit_code)
        }
    }
}

/// Prints a fatal error that occurs before the console exists, and returns the exit code.
fn fail(why: impl std::fmt::Display, code: u8) -> ExitCode {
    print_error(&why.to_string());
    ExitCode::from(code)
}

fn print_error(text: &str) {
    // A failure to write to standard error cannot be reported anywhere.
    let _ = writeln!(std::io::stderr(), "lanradio: {text}");
}

/// Builds the clap command. Empty variables count as unset, because they are common in unit and compose files.
fn command_line() -> clap::Command {
    let is_empty = |name: &OsStr| std::env::var_os(name).is_some_and(|value| value.is_empty());
    let adjust_env = move |arg: clap::Arg| match arg.get_env() {
        Some(name) if is_empty(name) => arg.env(None::<&'static str>),
        _ => arg,
    };
    Cli::command().mut_subcommands(move |command| command.mut_args(adjust_env))
}

/// Parses the arguments, with the settings files as defaults. `--help` works even if a file has an error.
fn parse(cli: clap::Command, words: &[OsString]) -> Result<(clap::ArgMatches, Settings), String> {
    let files = settings_files::read().map_err(|error| error.to_string());
    let settings = files.and_then(|files| Settings::parse(&files, &cli));
    let cli = settings.as_ref().unwrap_or(&Settings::default()).apply(cli);
    let command = words.get(1).cloned().unwrap_or_default();
    let matches = match cli.clone().try_get_matches_from(words) {
        Ok(matches) => matches,
        Err(error) => match help::asked_for(cli, words, &error) {
            Some(help) => help.exit(),
            None => exit_with_hints(error, &command),
        },
    };
    Ok((matches, settings?))
}

/// Prints clap's error with a hint at what was probably meant, and exits. If the value came from a variable, it names the variable, because
/// clap's error names a flag that the user never typed.
fn exit_with_hints(mut error: Error, command: &OsStr) -> ! {
    let hint = typed::hint(&error, command);
    if hint.is_some() {
        error.remove(ContextKind::Suggested); // clap suggests "-- --volume", which would name a file
    }
    let _ = error.print();
    if let Some(hint) = hint {
        let _ = writeln!(std::io::stderr(), "\n{hint}");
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
