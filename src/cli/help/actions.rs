//! Conversion of a command's actions into subcommands, so that each has a help and a man page of its own.

use std::ffi::OsStr;

use clap::builder::PossibleValue;
use clap::{Arg, Command};

use super::flags::is_shared;
use crate::cli::actions::{self, ARGUMENT, Action};

/// Explanations start in the same column as in the commands' examples, so that they do not read as further arguments.
const MIN_EXAMPLE_WIDTH: usize = 39;

/// Replaces the arguments of a command that has actions with one subcommand for each. Other commands stay as they are.
pub(super) fn nest(command: Command) -> Command {
    let all = actions::of(command.get_name());
    if all.is_empty() {
        return command;
    }
    let values = values(&command);
    let subcommands = all.iter().filter_map(|action| {
        let value = values
            .iter()
            .find(|value| value.get_name() == action.name)?;
        Some(subcommand(&command, action, value))
    });
    let bare = all.iter().find(|action| action.name.is_empty());
    let flags = flags(&command, &bare.cloned().unwrap_or_default(), &all);
    // clap cannot remove arguments, so the command is built anew.
    let mut nested = Command::new(command.get_name().to_owned())
        .display_order(command.get_display_order())
        .args(flags)
        .subcommands(subcommands)
        .subcommand_value_name("ACTION")
        .subcommand_help_heading("Actions")
        .subcommand_required(is_required(&command))
        .arg_required_else_help(is_required(&command))
        .disable_help_subcommand(true);
    if let Some(about) = command.get_about() {
        nested = nested.about(about.clone());
    }
    if let Some(about) = command.get_long_about() {
        nested = nested.long_about(about.clone());
    }
    if let Some(examples) = command.get_before_help() {
        nested = nested.before_help(examples.clone());
    }
    nested
}

/// Whether `word` names an action of the parser's `command`.
pub(super) fn has(command: &Command, word: &OsStr) -> bool {
    let word = word.to_string_lossy();
    values(command)
        .iter()
        .any(|value| value.matches(&word, false))
}

/// Whether the parser's `command` does nothing without an action.
pub(super) fn is_required(command: &Command) -> bool {
    argument(command).is_some_and(Arg::is_required_set)
}

fn argument(command: &Command) -> Option<&Arg> {
    let has_actions = !actions::of(command.get_name()).is_empty();
    command
        .get_positionals()
        .find(|argument| has_actions && argument.get_id() == ARGUMENT)
}

fn values(command: &Command) -> Vec<PossibleValue> {
    argument(command)
        .map(Arg::get_possible_values)
        .unwrap_or_default()
}

fn subcommand(command: &Command, action: &Action, value: &PossibleValue) -> Command {
    let summary = value.get_help().cloned().unwrap_or_default();
    let aliases = value.get_name_and_aliases().skip(1).map(str::to_owned);
    let flags = flags(command, action, &actions::of(command.get_name()));
    let flags = flags.into_iter().filter(|flag| !flag.is_hide_set());
    let subcommand = Command::new(action.name)
        .about(summary.clone())
        .visible_aliases(aliases)
        .before_help(examples(command.get_name(), action))
        .args(
            action
                .arguments
                .iter()
                .map(|(usage, help)| positional(usage).help(help)),
        )
        .args(flags);
    match action.details {
        "" => subcommand,
        details => subcommand.long_about(format!("{summary}.\n\n{details}")),
    }
}

/// The flags of `command` as `action` shows them. It hides the command's own flags that it does not use, and the shared flags that only
/// others among `all` use.
fn flags(command: &Command, action: &Action, all: &[Action]) -> Vec<Arg> {
    let adapt = |flag: &Arg| {
        let long = flag.get_long()?;
        let is_for_all = is_shared(flag) && !all.iter().any(|other| other.flags.contains(&long));
        let flag = match action.flags.iter().position(|used| *used == long) {
            Some(place) => flag.clone().display_order(place),
            None if is_for_all => flag
                .clone()
                .display_order(action.flags.len() + flag.get_display_order()),
            None => flag.clone().hide(true),
        };
        Some(
            match action.flag_help.iter().find(|(name, _)| *name == long) {
                Some((_, help)) => flag.help(help).long_help(None::<&str>),
                None => flag,
            },
        )
    };
    command.get_arguments().filter_map(adapt).collect()
}

/// The argument that a usage line shows as `<NAME>`, `[FILE]` or `<ID>...`.
fn positional(usage: &'static str) -> Arg {
    let name = usage.trim_matches(['<', '>', '[', ']', '.']);
    let argument = Arg::new(name).required(usage.starts_with('<'));
    if usage.ends_with("...") {
        argument.num_args(1..)
    } else {
        argument
    }
}

fn examples(command: &str, action: &Action) -> String {
    let line = |words: &str| {
        format!("lanradio {command} {} {words}", action.name)
            .trim_end()
            .to_owned()
    };
    let explained = action
        .examples
        .iter()
        .filter(|(_, effect)| !effect.is_empty());
    let width = explained
        .map(|(words, _)| line(words).chars().count())
        .max()
        .unwrap_or_default()
        .max(MIN_EXAMPLE_WIDTH);
    let mut text = String::from("Examples:\n");
    for (words, effect) in &action.examples {
        text += format!("  {:width$}  {effect}", line(words)).trim_end();
        text.push('\n');
    }
    text
}
