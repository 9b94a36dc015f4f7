//! Selection of the flags that each command's help shows.
//!
//! Every command accepts all shared flags ([`CommonArgs`]), so that one set of flags, variables and settings works everywhere. Listing them
//! all would bury the few that matter to a small command such as `next`. Only the help of `send` and `listen` lists them all; the other
//! commands point there.

mod groups;

use clap::{Arg, Args, Command, CommandFactory};

use super::args::CommonArgs;
use super::commands::Cli;
pub use groups::{GROUPS, Group};

/// The complete tree of commands, for the manual. It depends neither on the environment nor on this computer.
pub fn reference() -> Command {
    let neutral = |flag: Arg| match flag.get_id().as_str() {
        // Its default depends on this computer's memory.
        "cache" => flag.default_value(None::<&str>).hide_env_values(true),
        _ => flag.hide_env_values(true),
    };
    complete(Cli::command().mut_subcommands(|command| command.mut_args(neutral)))
}

/// Whether this is one of the flags that every command accepts.
pub fn is_shared(flag: &Arg) -> bool {
    let shared = CommonArgs::augment_args(Command::new(""));
    let mut shared = shared.get_arguments();
    shared.any(|one| one.get_id() == flag.get_id())
}

/// The last line of a help that leaves out shared flags.
const POINTER: &str = "For more flags (network, passphrase, logging), see `lanradio help listen`.";

/// Hides the shared flags that have no effect on a command. Man pages and completions show all the others.
pub(super) fn complete(cli: Command) -> Command {
    cli.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        hide_shared(command, |flag| has_no_effect(&name, flag))
    })
}

/// Also hides the shared flags that a command rarely needs, and groups those of `send` and `listen` under headings.
pub(super) fn concise(cli: Command) -> Command {
    complete(cli).mut_subcommands(|command| match usual_flags(command.get_name()) {
        Some(usual) => hide_shared(command, |flag| !usual.contains(&flag)).after_help(POINTER),
        None => command.mut_args(with_heading),
    })
}

/// The shared flags that a command's help shows; `None` means all.
fn usual_flags(command: &str) -> Option<&'static [&'static str]> {
    Some(match command {
        "send" | "listen" => return None,
        // These flags either end up in the SDP file or control logging.
        "sdp" => &[
            "station",
            "group",
            "interface",
            "ttl",
            "name",
            "events",
            "verbose",
            "quiet",
            "color",
        ],
        "bridge" => &["station", "interface", "ttl", "quiet"],
        "doctor" => &["station", "group", "interface", "peer"],
        "rooms" | "tune" | "site" | "search" | "library" | "alarm" => &["quiet"],
        "stations" => &["group", "interface", "peer"],
        "devices" => &["group", "interface"],
        "status" => &["station", "verbose"],
        "key" => &["key_file", "quiet"],
        "setup" => &["name", "key_file", "no_key"],
        _ => &["station", "quiet"],
    })
}

fn has_no_effect(command: &str, flag: &str) -> bool {
    match (command, flag) {
        ("send" | "add" | "listen" | "announce", _) | ("relay", "http") => false,
        ("key", _) => !matches!(flag, "key_file" | "quiet" | "color"),
        ("setup", _) => !matches!(flag, "name" | "key_file" | "no_key"),
        ("stations" | "devices", "station" | "key_file" | "ask_key" | "no_key") => true,
        ("devices", "peer") => true,
        _ => matches!(flag, "buffer" | "quorum" | "http"),
    }
}

fn hide_shared(command: Command, is_hidden: impl Fn(&str) -> bool) -> Command {
    let shared = CommonArgs::augment_args(Command::new(""));
    command.mut_args(|flag| {
        let is_shared = shared
            .get_arguments()
            .any(|one| one.get_id() == flag.get_id());
        let hide = flag.is_hide_set() || is_shared && is_hidden(flag.get_id().as_str());
        flag.hide(hide)
    })
}

fn with_heading(flag: Arg) -> Arg {
    let heading = match flag.get_id().as_str() {
        "page" | "http_name" | "max_volume" | "control" | "mpd" => "Remote control",
        "station" | "group" | "interface" | "peer" | "unicast" | "ttl" | "name" | "quorum"
        | "http" => "Network",
        "key_file" | "ask_key" | "no_key" => "Passphrase",
        "library" | "allow_private_addresses" => "Library",
        "resident" | "disk_cache" | "upload_quota" => "Storage",
        "amplifier" | "amplifier_idle" => "Amplifier",
        "clock" => "Timetable",
        "events" | "verbose" | "quiet" | "color" => "Logging",
        _ => return flag,
    };
    flag.help_heading(heading)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::super::commands::Cli;
    use super::*;

    /// The flags that every command accepts, each with a valid value if it takes one.
    const SHARED: [&str; 16] = [
        "--buffer=1s",
        "--station=hall",
        "--group=239.1.2.3",
        "--key-file=key",
        "--ask-key",
        "--no-key",
        "--interface=lo",
        "--peer=kitchen",
        "--ttl=2",
        "--name=bar",
        "--quorum=2",
        "--http=127.0.0.1:8000",
        "--events=log",
        "--verbose",
        "--quiet",
        "--color=never",
    ];

    fn help(cli: Command, line: &[&str]) -> String {
        let cli = cli.no_binary_name(true).term_width(100);
        cli.try_get_matches_from(line).unwrap_err().to_string()
    }

    fn lists(help: &str, flag: &str) -> bool {
        let flag = flag.split('=').next().unwrap();
        let rows = help.lines().filter(|line| line.trim().starts_with('-'));
        rows.flat_map(|row| row.split_whitespace().take(2))
            .any(|word| word.split('[').next() == Some(flag))
    }

    #[test]
    fn help_of_a_small_command_is_short_and_points_to_the_other_flags() {
        let small = "stop queue next prev pause play toggle seek remove move volume qr clear shuffle repeat dismiss";
        for command in small.split(' ') {
            for line in [[command, "-h"], [command, "--help"], ["help", command]] {
                let help = help(concise(Cli::command()), &line);
                assert!(help.lines().count() <= 32, "{help}");
                assert!(
                    lists(&help, "--station") && help.contains(POINTER),
                    "{help}"
                );
                assert!(!lists(&help, "--ttl") && !lists(&help, "--group"), "{help}");
            }
        }
    }

    #[test]
    fn every_flag_is_in_the_help_of_its_command_or_of_send_and_listen() {
        let [send, listen] =
            ["send", "listen"].map(|name| help(concise(Cli::command()), &["help", name]));
        for command in Cli::command().get_subcommands() {
            let own = help(concise(Cli::command()), &["help", command.get_name()]);
            for flag in command.get_arguments().filter_map(Arg::get_long) {
                let variable = format!("_{}=", flag.to_uppercase().replace('-', "_"));
                let is_in =
                    |help: &str| lists(help, &format!("--{flag}")) && help.contains(&variable);
                let is_pointed_to = own.contains(POINTER) && is_in(&send) && is_in(&listen);
                assert!(is_in(&own) || is_pointed_to, "{command} --{flag}");
            }
        }
    }

    #[test]
    fn every_command_accepts_every_shared_flag_and_its_variable() {
        let cli = concise(Cli::command()).no_binary_name(true);
        for command in cli.get_subcommands() {
            let required = command
                .get_positionals()
                .filter(|arg| arg.is_required_set());
            let required = required.map(|arg| match (command.get_name(), arg.get_id().as_str()) {
                ("site", "what") => "export",
                (_, "what") => "off",
                _ => "1",
            });
            let line = [command.get_name()]
                .into_iter()
                .chain(required)
                .chain(SHARED);
            let parsed = cli.clone().try_get_matches_from(line);
            assert!(parsed.is_ok(), "{command}: {parsed:?}");
            let mut flags = command.get_arguments().filter(|arg| !arg.is_positional());
            assert!(flags.all(|flag| flag.get_env().is_some()), "{command}");
        }
    }

    #[test]
    fn man_pages_keep_the_flags_that_the_help_leaves_out() {
        let next = help(complete(Cli::command()), &["help", "next"]);
        for flag in SHARED {
            let has_effect = !["--buffer=", "--quorum=", "--http="]
                .iter()
                .any(|idle| flag.starts_with(idle));
            assert_eq!(lists(&next, flag), has_effect, "{flag}");
        }
    }
}
