//! Operations on clap's tree of commands and actions.

use std::ffi::OsString;

use clap::builder::BoolishValueParser;
use clap::{Arg, ArgAction, ArgMatches, Command};

/// Inherited flags follow an action's own in its help. No action has this many.
const INHERITED_ORDER: usize = 100;

/// Applies what holds for every command and action. A switch takes yes or no from a variable or a setting, and subcommands are called actions.
pub(super) fn with_conventions(command: Command) -> Command {
    let command = command.mut_args(|flag| match flag.get_action() {
        ArgAction::SetTrue => flag.value_parser(BoolishValueParser::new()).num_args(0),
        _ => flag,
    });
    command
        .subcommand_value_name("ACTION")
        .subcommand_help_heading("Actions")
        .disable_help_subcommand(true)
        .mut_subcommands(with_conventions)
}

/// Copies the global flags into the actions, and hides the copies unless `is_shown`. clap would copy them too, but too late to adapt them.
pub(super) fn inherit(command: Command, is_shown: fn(&Arg) -> bool) -> Command {
    if !command.has_subcommands() {
        return command;
    }
    let globals = command.get_arguments().filter(|flag| flag.is_global_set());
    let globals = Vec::from_iter(globals.cloned());
    command.mut_subcommands(|mut action| {
        for (flag, place) in globals.iter().zip(INHERITED_ORDER..) {
            if action
                .get_arguments()
                .all(|own| own.get_id() != flag.get_id())
            {
                action = action.arg(flag.clone().hide(!is_shown(flag)).display_order(place));
            }
        }
        inherit(action, is_shown)
    })
}

/// The variable that follows from a flag's long name. A few flags have a longer one.
pub fn variable_of(long: &str) -> String {
    format!("LANRADIO_{}", long.to_uppercase().replace('-', "_"))
}

/// The flags of a command and of all commands below it.
pub(super) fn flags(command: &Command) -> Vec<&Arg> {
    let own = command.get_arguments().filter(|arg| !arg.is_positional());
    own.chain(command.get_subcommands().flat_map(flags))
        .collect()
}

/// Changes the flags of a command and of all commands below it.
pub(super) fn map_flags(command: Command, change: &dyn Fn(Arg) -> Arg) -> Command {
    command
        .mut_args(|arg| {
            if arg.is_positional() {
                arg
            } else {
                change(arg)
            }
        })
        .mut_subcommands(|below| map_flags(below, change))
}

/// The command and the actions that the first of `words` name, the outermost first.
pub(super) fn path<'a>(cli: &'a Command, words: &[OsString]) -> Vec<&'a Command> {
    let path = words.iter().scan(cli, |command, word| {
        *command = command.find_subcommand(word)?;
        Some(*command)
    });
    path.collect()
}

/// The matches of the innermost action. They include the global flags.
pub(super) fn innermost(matches: &ArgMatches) -> &ArgMatches {
    matches
        .subcommand()
        .map_or(matches, |(_, below)| innermost(below))
}
