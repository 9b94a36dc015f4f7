//! The page of commands, generated from the definition of the command line.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::builder::StyledStr;
use clap::{Arg, Command};
use lanradio::cli::help::{self, GROUPS};

use crate::markdown::{Page, code, escaped, joined, sentence};

pub(crate) const SOURCE: &str = "the program's help";

const INTRODUCTION: &str = "\
Type `lanradio` before each command. `lanradio help COMMAND` explains its arguments and shows examples.
Flags that several commands take are listed once, under [Shared flags](#shared-flags).
Flags can also be [settings and variables](settings.md), and scripts can rely on [the exit codes](events.md#exit-codes).";

const EVERY_COMMAND: &str = "\
Every command accepts these flags. It ignores those that mean nothing to it, unless [that would widen a change](events.md#refused-arguments).";

/// A command or an action.
struct Entry<'a> {
    /// The words after `lanradio`.
    name: String,
    command: &'a Command,
    /// A line for each flag, except those of every command and those that a command above it has too.
    flags: Vec<String>,
}

/// Every command by group, with its actions and flags.
pub(crate) fn page() -> String {
    let cli = built();
    let named = |name: &str| cli.find_subcommand(name).unwrap();
    let groups = GROUPS.map(|group| {
        let commands = group.commands.iter().map(|name| named(name));
        let all = commands.flat_map(|command| entries(command, "", &[]));
        (group.title, Vec::from_iter(all))
    });
    let all = Vec::from_iter(groups.iter().flat_map(|(_, entries)| entries));
    let owners = |flag: &String| {
        let owners = all.iter().filter(|entry| entry.flags.contains(flag));
        Vec::from_iter(owners.map(|entry| code(&entry.name)))
    };
    let mut page = Page::new("Commands", SOURCE);
    page.markdown(INTRODUCTION);
    let mut shared = BTreeMap::<_, Vec<String>>::new();
    for (title, entries) in &groups {
        let mut lines = Vec::new();
        for entry in entries {
            lines.push(command_line(entry));
            for flag in &entry.flags {
                let owners = owners(flag);
                if owners.len() == 1 {
                    lines.push(format!("  {flag}"));
                } else if owners[0] == code(&entry.name) {
                    shared.entry(owners).or_default().push(flag.clone());
                }
            }
        }
        page.markdown(format!("## {title}"));
        page.markdown(lines.join("\n"));
    }
    page.markdown("## Shared flags");
    page.markdown(EVERY_COMMAND);
    let common = named("listen").get_arguments();
    let common = common.filter(|arg| help::is_shared(arg));
    page.markdown(joined(common.map(flag_line), "\n"));
    for (owners, flags) in shared.iter().rev() {
        page.markdown(format!("For {}:", owners.join(", ")));
        page.markdown(flags.join("\n"));
    }
    page.finish()
}

/// What only the help says of each command, as Markdown, so that the checks of the manual's examples cover it too.
pub(crate) fn help_pages() -> Vec<(PathBuf, String)> {
    let page = |Entry { name, command, .. }| {
        let arguments = command.get_positionals().map(Arg::get_help);
        let texts = arguments.chain([command.get_long_about()]);
        let prose = joined(texts.map(|text| escaped(&plain(text))), "\n\n");
        let examples = plain(command.get_before_help());
        let text = format!("{prose}\n\n~~~text\n{examples}\n~~~\n");
        (format!("the help of {name}").into(), text)
    };
    entries(&built(), "", &[]).into_iter().map(page).collect()
}

/// The tree of commands, without clap's own flags and commands.
fn built() -> Command {
    let mut cli = help::reference()
        .disable_help_flag(true)
        .disable_help_subcommand(true);
    cli.build();
    cli
}

/// A command and all actions below it.
fn entries<'a>(command: &'a Command, parent: &str, inherited: &[String]) -> Vec<Entry<'a>> {
    let name = format!("{parent} {}", command.get_name()).trim().to_owned();
    let is_listed =
        |arg: &&Arg| !arg.is_positional() && !arg.is_hide_set() && !help::is_shared(arg);
    let lines = command.get_arguments().filter(is_listed).map(flag_line);
    let flags = Vec::from_iter(lines.filter(|line| !inherited.contains(line)));
    let inherited = [inherited, &flags].concat();
    let actions = command.get_subcommands();
    let mut all = Vec::from_iter(actions.flat_map(|action| entries(action, &name, &inherited)));
    all.insert(
        0,
        Entry {
            name,
            command,
            flags,
        },
    );
    all
}

fn command_line(Entry { name, command, .. }: &Entry<'_>) -> String {
    let arguments = command.get_positionals().map(ToString::to_string);
    let usage = joined([name.clone()].into_iter().chain(arguments), " ");
    let aliases = joined(command.get_visible_aliases().map(code), ", ");
    let about = escaped(&sentence(&plain(command.get_about())));
    if aliases.is_empty() {
        format!("- **`{usage}`**: {about}")
    } else {
        format!("- **`{usage}`** (also {aliases}): {about}")
    }
}

fn flag_line(flag: &Arg) -> String {
    let short = flag.get_short().map(|short| format!("-{short}, "));
    let spelling = format!("{}{flag}", short.unwrap_or_default());
    let mut meaning = plain(flag.get_help());
    if let [default] = flag.get_default_values()
        && flag.get_action().takes_values()
    {
        meaning += &format!(" (default: {})", default.display());
    }
    format!("- `{spelling}`: {}", escaped(&sentence(&meaning)))
}

fn plain(text: Option<&StyledStr>) -> String {
    text.map(StyledStr::to_string).unwrap_or_default()
}
