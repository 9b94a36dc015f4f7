//! The help: which page a command line asks for, and the tree of commands from which the pages are rendered.
//!
//! That tree is derived from the parser's, but parses no real command line. It has each action as a subcommand (`actions`), lists the
//! commands in [`GROUPS`], and leaves out the flags that a command rarely needs (`flags`).

mod actions;
mod flags;
mod overview;
#[cfg(test)]
mod tests;

use std::ffi::{OsStr, OsString};

use clap::error::ErrorKind;
use clap::{Arg, Command, CommandFactory, Error};

use super::commands::Cli;
pub use super::groups::{GROUPS, Group};
use super::typed;
pub use flags::is_shared;

/// The summary comes first, and then the examples.
const TEMPLATE: &str =
    "{about-with-newline}\n{before-help}{usage-heading} {usage}\n\n{all-args}{after-help}";

/// How much a help shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Length {
    /// `-h`: the common commands and flags.
    Short,
    /// `--help` and `lanradio help`.
    Long,
}

/// The complete tree of commands and actions, for the manual and the man pages. It depends neither on the environment nor on this computer.
pub fn reference() -> Command {
    let neutral = |flag: Arg| match flag.get_id().as_str() {
        // Its default depends on this computer's memory.
        "cache" => flag.default_value(None::<&str>).hide_env_values(true),
        _ => flag.hide_env_values(true),
    };
    complete(Cli::command())
        .mut_subcommands(|command| actions::nest(flags::with_headings(command.mut_args(neutral))))
}

/// The parser's tree without the shared flags that have no effect on a command. Completions offer all the others.
pub(super) fn complete(cli: Command) -> Command {
    cli.mut_subcommands(flags::without_idle)
}

/// Also hides the shared flags that a command rarely needs, from its help and from the usage lines of its errors.
pub(super) fn concise(cli: Command) -> Command {
    complete(cli).mut_subcommands(flags::without_rare)
}

/// The help that `words` ask for, given the error with which the parser `cli` stopped. `None` if they ask for none.
///
/// As in clap, the help is an error value, which knows its output stream and its exit code.
pub(super) fn asked_for(cli: Command, words: &[OsString], error: &Error) -> Option<Error> {
    let (program, words) = words.split_first()?;
    let has = |flag: &str| words.iter().any(|word| word == flag);
    let command = words.first().and_then(|word| cli.find_subcommand(word));
    let action = typed::first_argument(words, &cli);
    let mut line = vec![program.as_os_str()];
    line.extend(command.map(|command| OsStr::new(command.get_name())));
    let length = match error.kind() {
        _ if words.first().is_some_and(|word| word == "help") => {
            // Words after an action are its arguments, as in `help schedule sound add`.
            line.extend(words.iter().take(3).map(OsString::as_os_str));
            Length::Long
        }
        ErrorKind::DisplayHelp => {
            line.extend(
                action.filter(|word| command.is_some_and(|command| actions::has(command, word))),
            );
            let (flag, length) = if has("--help") && !has("-h") {
                ("--help", Length::Long)
            } else {
                ("-h", Length::Short)
            };
            line.push(OsStr::new(flag));
            length
        }
        // A missing command or action is still a usage error.
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => Length::Short,
        ErrorKind::MissingRequiredArgument
            if action.is_none() && command.is_some_and(actions::is_required) =>
        {
            Length::Short
        }
        _ => return None,
    };
    let line = Vec::from_iter(line.into_iter().map(OsString::from));
    pages(cli, length).try_get_matches_from(line).err()
}

/// The tree whose help is shown. It keeps the defaults that `cli` has from the settings files.
fn pages(cli: Command, length: Length) -> Command {
    let page = |command: Command| {
        let name = command.get_name().to_owned();
        let command = match length {
            // One list reads better than headings with a flag or two each.
            Length::Short => command.mut_args(|flag| flag.env(None::<&str>)),
            Length::Long => flags::with_headings(command),
        };
        let command = actions::nest(command);
        let finish =
            |command: Command| flags::with_pointer(command, &name, length).help_template(TEMPLATE);
        finish(command).mut_subcommands(finish)
    };
    overview::with_list(concise(cli).mut_subcommands(page), length)
}
