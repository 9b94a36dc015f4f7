//! The layout of the help, which clap renders from the parser's own tree.
//!
//! It lists the commands in [`GROUPS`], and leaves out the flags that a command rarely needs (`flags`).

mod flags;
mod overview;
#[cfg(test)]
mod tests;

use std::ffi::OsString;

use clap::{Arg, Command, CommandFactory};

use super::commands::Cli;
pub use super::groups::{GROUPS, Group};
use super::tree;
pub use super::tree::variable_of;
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

/// The complete tree of commands and actions, for the manual, the man pages and the completions.
///
/// It depends neither on the environment nor on this computer.
pub fn reference() -> Command {
    let neutral = |flag: Arg| match flag.get_id().as_str() {
        // Its default depends on this computer's memory.
        "cache" => flag.default_value(None::<&str>).hide_env_values(true),
        _ => flag.hide_env_values(true),
    };
    tree::map_flags(Cli::command(), &neutral).mut_subcommands(|command| {
        each_page(command, &|page, path| {
            flags::with_headings(flags::without_idle(page, path))
        })
    })
}

/// Lays out the help of `cli` at the length that `words` would ask for. The layout does not change what `cli` accepts.
pub(super) fn laid_out(cli: Command, words: &[OsString]) -> Command {
    let flag = words.iter().find(|word| *word == "-h" || *word == "--help");
    let is_long = words.first().is_some_and(|word| word == "help")
        || flag.is_some_and(|flag| flag == "--help");
    let length = if is_long { Length::Long } else { Length::Short };
    // Laying out the actions of all commands would double the time that parsing takes.
    let cli = cli.mut_subcommands(|command| {
        let names = command.get_name_and_visible_aliases();
        let is_named = words
            .iter()
            .any(|word| names.iter().any(|name| word == name));
        if is_named {
            pages(command, length)
        } else {
            command
        }
    });
    overview::with_list(cli, length)
}

fn pages(command: Command, length: Length) -> Command {
    each_page(command, &|page, path| {
        let page = flags::without_rare(flags::without_idle(page, path), path);
        let page = match length {
            // One list reads better than headings with a flag or two each.
            Length::Short => page,
            Length::Long => in_columns(flags::with_headings(page)),
        };
        let page = page.mut_args(|flag| flag.hide_env(true));
        flags::with_footer(page, path, length).help_template(TEMPLATE)
    })
}

/// Moves everything into the short help, which clap then prints for `--help` too. Its long layout would take four lines for each flag.
fn in_columns(page: Command) -> Command {
    let about = page.get_long_about().map(ToString::to_string);
    let details = about.as_deref().and_then(|about| about.split_once("\n\n"));
    let page = match (details, page.get_before_help().cloned()) {
        (Some((_, details)), Some(examples)) => {
            page.before_help(format!("{details}\n\n{examples}"))
        }
        (Some((_, details)), None) => page.before_help(details.to_owned()),
        (None, _) => page,
    };
    page.long_about(None::<&str>)
        .mut_args(|flag| flag.hide_short_help(false))
}

/// Changes the page of a command or an action, given its names, such as `["schedule", "add"]`.
type Layout<'a> = &'a dyn Fn(Command, &[&str]) -> Command;

/// Applies `layout` to a command and its actions, each with the flags that it inherits.
fn each_page(command: Command, layout: Layout<'_>) -> Command {
    fn visit(page: Command, parents: &[&str], layout: Layout<'_>) -> Command {
        let name = page.get_name().to_owned();
        let path = [parents, &[&name]].concat();
        layout(page, &path).mut_subcommands(|action| visit(action, &path, layout))
    }
    visit(tree::inherit(command, is_shared), &[], layout)
}
