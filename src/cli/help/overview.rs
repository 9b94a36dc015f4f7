//! The top-level help.

use std::fmt::Write as _;

use clap::Command;

use super::Length;
use crate::cli::groups::GROUPS;

/// The commands that the short help leaves out.
pub(super) const RARE: [&str; 3] = ["toggle", "sdp", "dismiss"];

/// Gives `cli` a help that lists the commands by group, which clap cannot do.
pub(super) fn with_list(cli: Command, length: Length) -> Command {
    let heading = *cli.get_styles().get_header();
    let literal = *cli.get_styles().get_literal();
    let is_listed = |name: &&&str| length == Length::Long || !RARE.contains(name);
    let mut text = String::from("{about-with-newline}\n{before-help}{usage-heading} {usage}\n");
    // Writing to a string cannot fail.
    for group in GROUPS {
        let _ = writeln!(text, "\n{heading}{}:{heading:#}", group.title);
        for name in group.commands.iter().filter(is_listed) {
            let summary = cli.find_subcommand(name).and_then(Command::get_about);
            let summary = summary.cloned().unwrap_or_default();
            let _ = writeln!(text, "  {literal}{name:<8}{literal:#}  {summary}");
        }
    }
    let _ = write!(
        text,
        "\n{heading}Options:{heading:#}\n{{options}}{{after-help}}"
    );
    let mut pointers = String::from("Each command has its own help: `lanradio help COMMAND`.");
    if length == Length::Short {
        pointers += "\nFor all commands, see `lanradio --help`.";
    }
    cli.help_template(text).after_help(pointers)
}
