//! Tests of the help pages, and of the tables that they are derived from.

use super::flags::POINTER;
use super::overview::RARE;
use super::*;
use crate::cli::actions as table;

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

/// The answer to a command line that asks for help, on a terminal of 100 columns.
fn answer(line: &str) -> Error {
    let cli = Cli::command().term_width(100);
    let words = Vec::from_iter(
        format!("lanradio {line}")
            .split_whitespace()
            .map(OsString::from),
    );
    let error = cli.clone().try_get_matches_from(&words).unwrap_err();
    asked_for(cli, &words, &error).unwrap_or_else(|| panic!("{line}: {error}"))
}

fn help(line: &str) -> String {
    let answer = answer(line);
    assert_eq!(answer.exit_code(), 0, "{line}: {answer}");
    answer.to_string()
}

/// The help of every command and action, with the words that name it.
fn all_pages(length: Length) -> Vec<(String, String)> {
    let mut cli = pages(Cli::command().term_width(100), length);
    cli.build();
    let render = |page: &mut Command| {
        let text = match length {
            Length::Short => page.render_help(),
            Length::Long => page.render_long_help(),
        };
        (
            page.get_bin_name().unwrap_or("lanradio").to_owned(),
            text.to_string(),
        )
    };
    let mut all = vec![render(&mut cli)];
    for command in cli
        .get_subcommands_mut()
        .filter(|command| command.get_name() != "help")
    {
        all.push(render(command));
        all.extend(command.get_subcommands_mut().map(render));
    }
    all
}

fn lists(help: &str, flag: &str) -> bool {
    let flag = flag.split('=').next().unwrap();
    let rows = help.lines().filter(|line| line.trim().starts_with('-'));
    rows.flat_map(|row| row.split_whitespace().take(2))
        .any(|word| word.split(['[', '.']).next() == Some(flag))
}

#[test]
fn every_command_is_in_exactly_one_group() {
    let mut grouped = Vec::from_iter(GROUPS.iter().flat_map(|group| group.commands).copied());
    let cli = Cli::command();
    let mut commands = Vec::from_iter(cli.get_subcommands().map(Command::get_name));
    grouped.sort_unstable();
    commands.sort_unstable();
    assert_eq!(grouped, commands);
}

#[test]
fn overview_lists_the_rare_commands_only_in_the_long_help() {
    let [short, long] = ["-h", "--help"].map(help);
    assert_eq!(help("help"), long);
    for group in GROUPS {
        assert!(short.contains(&format!("\n{}:\n", group.title)), "{short}");
        for name in group.commands {
            let row = format!("\n  {name} ");
            assert!(long.contains(&row), "{name}");
            assert_eq!(short.contains(&row), !RARE.contains(name), "{name}");
        }
    }
    // clap does not wrap the list.
    assert!(
        long.lines().all(|line| line.chars().count() <= 80),
        "{long}"
    );
}

#[test]
fn short_help_fits_a_screen_and_has_no_jargon() {
    for (name, page) in all_pages(Length::Short) {
        assert!(name == "lanradio" || page.lines().count() <= 36, "{page}");
        assert!(
            !page.contains("LANRADIO_") || name == "lanradio relay",
            "{page}"
        );
        let is_advanced = ["lanradio sdp", "lanradio bridge"].contains(&name.as_str());
        for word in ["multicast", "unicast", "standby", "leader"] {
            assert!(is_advanced || !page.contains(word), "{word}: {page}");
        }
    }
}

#[test]
fn help_uses_one_word_for_each_thing() {
    for (_, page) in all_pages(Length::Long) {
        let page = page.replace("--first-box", "");
        for word in page.split(|character: char| !character.is_alphabetic()) {
            let is_avoided = ["listener", "node", "box", "sender", "heir", "unnamed"]
                .contains(&word.trim_end_matches('s'));
            assert!(!is_avoided, "{word}: {page}");
        }
    }
}

#[test]
fn help_of_a_small_command_is_short_and_points_to_the_other_flags() {
    let small = "stop queue next prev pause play toggle seek remove move volume qr clear shuffle repeat dismiss";
    let long = all_pages(Length::Long);
    for command in small.split(' ') {
        let (_, help) = long
            .iter()
            .find(|(name, _)| *name == format!("lanradio {command}"))
            .unwrap();
        assert!(help.lines().count() <= 32, "{help}");
        assert!(lists(help, "--station") && help.contains(POINTER), "{help}");
        assert!(!lists(help, "--ttl") && !lists(help, "--group"), "{help}");
    }
}

#[test]
fn every_flag_is_in_the_help_of_its_command_or_an_action_or_of_send_and_listen() {
    let all = all_pages(Length::Long);
    let of = |command: &str| -> String {
        let own = all
            .iter()
            .filter(|(name, _)| name.split(' ').nth(1) == Some(command));
        own.map(|(_, page)| page.as_str()).collect()
    };
    let [send, listen] = ["send", "listen"].map(of);
    for command in Cli::command().get_subcommands() {
        let own = of(command.get_name());
        for flag in command.get_arguments().filter(|flag| !flag.is_positional()) {
            let long = flag.get_long().unwrap();
            let variable = format!("_{}=", long.to_uppercase().replace('-', "_"));
            let is_in = |help: &str| lists(help, &format!("--{long}")) && help.contains(&variable);
            let is_pointed_to =
                is_shared(flag) && own.contains(POINTER) && is_in(&send) && is_in(&listen);
            assert!(is_in(&own) || is_pointed_to, "{command} --{long}");
        }
    }
}

#[test]
fn table_of_actions_matches_the_parser() {
    for command in Cli::command().get_subcommands() {
        let actions = table::of(command.get_name());
        let argument = command.get_positionals().find(|argument| {
            argument
                .get_value_names()
                .is_some_and(|names| names[0] == "ACTION")
        });
        let values = argument.map(Arg::get_possible_values).unwrap_or_default();
        let mut parsed = Vec::from_iter(values.iter().map(|value| value.get_name()));
        let mut listed = Vec::from_iter(
            actions
                .iter()
                .map(|action| action.name)
                .filter(|name| !name.is_empty()),
        );
        parsed.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, parsed, "{command}");
        for action in &actions {
            assert!(
                action.name.is_empty() || !action.examples.is_empty(),
                "{action:?}"
            );
            for flag in action.flags {
                assert!(
                    command
                        .get_arguments()
                        .any(|one| one.get_long() == Some(flag)),
                    "{command} --{flag}"
                );
            }
            assert!(
                action
                    .flag_help
                    .iter()
                    .all(|(flag, _)| action.flags.contains(flag)),
                "{action:?}"
            );
        }
    }
    reference().debug_assert();
}

#[test]
fn examples_of_actions_are_valid_and_fit_their_usage() {
    let (mut parser, mut documented) = (Cli::command(), reference());
    for command in GROUPS.iter().flat_map(|group| group.commands) {
        for action in table::of(command) {
            for (example, _) in &action.examples {
                let parts = example.split('\'').enumerate();
                let words = parts.flat_map(|(at, part)| match at % 2 {
                    0 => Vec::from_iter(part.split_whitespace()),
                    _ => vec![part],
                });
                let line =
                    Vec::from_iter(["lanradio", command, action.name].into_iter().chain(words));
                let matches = parser.try_get_matches_from_mut(&line).unwrap();
                let parsed = <Cli as clap::FromArgMatches>::from_arg_matches(&matches)
                    .unwrap()
                    .command;
                crate::cli::conflicts::check(command, &parsed).unwrap();
                crate::cli::conflicts::check_sources(&matches, &Default::default(), &parsed)
                    .unwrap();
                // Only the parser knows that a value may be negative.
                let line = line.iter().map(|word| {
                    if word.parse::<i32>().is_ok() {
                        "1"
                    } else {
                        word
                    }
                });
                documented.try_get_matches_from_mut(line).unwrap();
            }
        }
    }
}

#[test]
fn examples_fit_a_terminal_of_80_columns() {
    let cli = reference();
    let commands = cli
        .get_subcommands()
        .flat_map(|command| command.get_subcommands().chain([command]));
    for examples in commands.filter_map(Command::get_before_help) {
        let examples = examples.to_string();
        assert!(
            examples.lines().all(|line| line.chars().count() <= 80),
            "{examples}"
        );
    }
}

#[test]
fn action_has_its_own_help_however_it_is_asked_for() {
    let add = help("help schedule add");
    assert!(
        add.contains("Usage: lanradio schedule add [OPTIONS] <WHEN>..."),
        "{add}"
    );
    assert!(
        lists(&add, "--announce") && !lists(&add, "--dry-run"),
        "{add}"
    );
    for line in [
        "schedule add --help",
        "schedule --help add",
        "schedule --label import add 08:00 --help",
        "help schedule add 08:00",
    ] {
        assert_eq!(help(line), add, "{line}");
    }
    assert_eq!(help("schedule rm -h"), help("schedule remove -h"));
    assert!(help("rooms delay Terrace -qh").contains("Usage: lanradio rooms delay"));
    assert!(help("repeat all -h").contains("Usage: lanradio repeat [OPTIONS] <WHAT>"));
    let parent = help("schedule -h");
    assert!(
        parent.contains("Actions:") && !lists(&parent, "--announce"),
        "{parent}"
    );
    assert_eq!(help("schedule -h dance"), parent);
    assert_eq!(answer("help schedule dance").exit_code(), 2);
}

#[test]
fn missing_command_or_action_shows_the_help_but_is_a_usage_error() {
    for (line, asking) in [("", "-h"), ("site", "site -h"), ("site -q", "site -h")] {
        let answer = answer(line);
        assert!(answer.use_stderr() && answer.exit_code() == 2, "{line}");
        assert_eq!(answer.to_string(), help(asking));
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
    let mut cli = reference();
    let next = cli
        .find_subcommand_mut("next")
        .unwrap()
        .render_long_help()
        .to_string();
    for flag in SHARED {
        let has_effect = !["--buffer=", "--quorum=", "--http="]
            .iter()
            .any(|idle| flag.starts_with(idle));
        assert_eq!(lists(&next, flag), has_effect, "{flag}");
    }
}

#[test]
fn short_help_of_listen_lists_the_buffer() {
    let pages = all_pages(Length::Short);
    let (_, help) = pages
        .iter()
        .find(|(name, _)| name == "lanradio listen")
        .unwrap();
    assert!(lists(help, "--buffer"), "{help}");
}
