//! The command line: [`commands`], flags ([`args`], [`values`]), help, messages on standard error ([`console`]) and exit codes.

pub mod args;
pub mod commands;
mod conflicts;
pub mod console;
mod examples;
mod explorer;
mod generate;
mod groups;
pub mod help;
mod io;
mod live_line;
mod mirror;
mod music;
mod node;
mod outcome;
mod qr;
mod room_choice;
mod room_settings;
mod saved;
mod scope;
mod screen;
mod settings;
mod settings_files;
mod setup;
mod site;
mod sleep;
mod status;
#[cfg(test)]
mod tests;
mod timetable;
mod traces;
mod tree;
mod typed;
pub mod values;
mod wrap;

use std::ffi::{OsStr, OsString};
use std::io::Write;
use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use clap::{CommandFactory, FromArgMatches};

use crate::base::console::Console;
use commands::{Cli, Command};
use console::StderrConsole;
use explorer::Next;
use lanradio_sys::system::{self, desktop};
use lanradio_sys::terminal::{self, sanitize};
use outcome::USAGE;
use settings::Settings;
use wrap::wrap;

/// The exit code for a failure at run time.
const FAILED: u8 = 1;

/// Where the command line comes from.
#[derive(Clone, Copy)]
enum Origin {
    Shell,
    Explorer,
}

/// Parses the command line, runs the command, and returns the exit code.
pub fn main() -> ExitCode {
    let typed = system::console::arguments();
    let Some(words) = explorer::command_line(&typed).filter(|_| desktop::has_own_window()) else {
        return run(typed, Origin::Shell);
    };
    let code = run(words, Origin::Explorer);
    if code != ExitCode::SUCCESS {
        print_error("press any key to close this window");
        desktop::wait_for_key();
    }
    code
}

fn run(mut words: Vec<OsString>, origin: Origin) -> ExitCode {
    let cli = command_line();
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
        return match generate::write(help::reference(), share.as_ref()) {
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
    let (matches, settings) = match parse(cli, &words) {
        Ok(parsed) => parsed,
        Err(code) => return code,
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
    let source = |flag: &str| settings.source(&matches, flag);
    conflicts::prefer_typed(&mut cli.command, &source);
    if let Err(text) = conflicts::check(name, &cli.command, &source) {
        print_clap_error(&page_of(&words).error(ErrorKind::ValueValidation, sanitize(&text)));
        print_wrapped(&settings.in_use(&matches));
        return ExitCode::from(USAGE);
    }
    let common = cli.command.common();
    let (quiet, verbose) = conflicts::verbosity(common, &source);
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
    for warning in settings_files::misnamed() {
        console.warn(&warning);
    }
    let next = match origin {
        Origin::Shell => Ok(Next::RunCommand),
        Origin::Explorer => commands::target(&cli.command, &source)
            .and_then(|target| explorer::prepare(&mut cli.command, target)),
    };
    let outcome = match next {
        Ok(Next::RunCommand) => outcome::of(&cli.command, &source, verbose, &mut console),
        Ok(Next::Exit) => Ok(()),
        Err(error) => Err(error.into()),
    };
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
    print_wrapped(&format!("lanradio: {text}\n"));
}

/// Writes to standard error, and wraps the lines if that is a terminal.
fn print_wrapped(text: &str) {
    let text = wrap(text, terminal::stderr_columns());
    // A failure to write to standard error cannot be reported anywhere.
    let _ = anstream::stderr().write_all(text.as_bytes());
}

/// Prints clap's error, which may be a help page. clap wraps only those.
fn print_clap_error(error: &Error) {
    if error.use_stderr() && error.kind() != ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        print_wrapped(&error.render().ansi().to_string());
    } else {
        let _ = error.print();
    }
}

/// Builds the clap command. Empty variables count as unset, because they are common in unit and compose files.
fn command_line() -> clap::Command {
    let is_empty = |name: &OsStr| std::env::var_os(name).is_some_and(|value| value.is_empty());
    let adjust_env = move |arg: clap::Arg| match arg.get_env() {
        Some(name) if is_empty(name) => arg.env(None::<&'static str>),
        _ => arg,
    };
    tree::map_flags(Cli::command(), &adjust_env)
}

/// Parses the arguments, with the settings files as defaults. `--help` works even if a file has an error.
///
/// # Errors
/// The exit code, after the help or a mistake has been printed.
fn parse(cli: clap::Command, words: &[OsString]) -> Result<(clap::ArgMatches, Settings), ExitCode> {
    let files = settings_files::read().map_err(|error| error.to_string());
    let settings = files.and_then(|files| Settings::parse(&files, &cli));
    let cli = settings.as_ref().unwrap_or(&Settings::default()).apply(cli);
    let arguments = words.get(1..).unwrap_or_default();
    let mut cli = without_outer_variables(help::laid_out(cli, arguments), arguments);
    match cli.try_get_matches_from_mut(words) {
        Ok(matches) => Ok((matches, settings.map_err(|mistake| fail(mistake, USAGE))?)),
        // clap shows the help for a missing action only if no flag or variable is set.
        Err(error) if error.kind() == ErrorKind::MissingSubcommand => {
            let _ = write!(std::io::stderr(), "{}", page_of(words).render_help());
            Err(USAGE.into())
        }
        Err(error) => Err(print_with_hints(error, &tree::path(&cli, arguments))),
    }
}

/// Leaves the variables to the action that `words` name. Its command would reject an invalid one even if a flag overrides it.
fn without_outer_variables(command: clap::Command, words: &[OsString]) -> clap::Command {
    let Some(inner) = words.first().and_then(|word| command.find_subcommand(word)) else {
        return command;
    };
    let name = inner.get_name().to_owned();
    command
        .mut_args(|flag| flag.env(None::<&str>))
        .mut_subcommands(|inner| {
            if inner.get_name() == name {
                without_outer_variables(inner, &words[1..])
            } else {
                inner
            }
        })
}

/// The command or action that a command line names, for its usage and its short help.
fn page_of(words: &[OsString]) -> clap::Command {
    let cli = help::laid_out(Cli::command(), words.get(1..2).unwrap_or_default());
    let path = tree::path(&cli, words.get(1..).unwrap_or_default());
    let names = Vec::from_iter([&cli].iter().chain(&path).map(|page| page.get_name()));
    let page = path.last().copied().unwrap_or(&cli);
    page.clone().bin_name(names.join(" "))
}

/// Prints clap's error with a hint at what was probably meant, and returns the exit code. If the value came from a variable, it names the
/// variable, because clap's error names a flag that the user never typed.
fn print_with_hints(mut error: Error, path: &[&clap::Command]) -> ExitCode {
    let hint = typed::hint(&error, path);
    // clap suggests "-- --room", which would turn the flag into a name or a file.
    error.remove(ContextKind::Suggested);
    if hint.is_some() && error.remove(ContextKind::SuggestedArg).is_some() {
        // The usage would repeat the flag that clap suggests.
        error.remove(ContextKind::Usage);
    }
    print_clap_error(&error);
    if let Some(hint) = hint {
        print_wrapped(&format!("\n{hint}\n"));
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
        let variable = tree::variable_of(flag);
        if !typed && std::env::var_os(&variable).is_some() {
            let _ = writeln!(
                std::io::stderr(),
                "\nThis value comes from the environment variable {variable}."
            );
        }
    }
    ExitCode::from(if error.use_stderr() { USAGE } else { 0 })
}
