//! Tests of the help pages.

use super::flags::{POINTER, VARIABLES};
use super::overview::RARE;
use super::*;
use crate::cli::tests::{all_commands, verdict};
use crate::cli::typed;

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
fn answer(line: &str) -> clap::Error {
    answer_at(100, line)
}

fn answer_at(columns: usize, line: &str) -> clap::Error {
    let cli = Cli::command().term_width(columns);
    let words = Vec::from_iter(
        format!("lanradio {line}")
            .split_whitespace()
            .map(OsString::from),
    );
    let words = typed::words(words, &cli);
    laid_out(cli, &words[1..])
        .try_get_matches_from(&words)
        .unwrap_err()
}

fn help(line: &str) -> String {
    let answer = answer(line);
    assert_eq!(answer.exit_code(), 0, "{line}: {answer}");
    answer.to_string()
}

/// The help of every command and action, with the words that name it.
fn all_pages(length: Length) -> Vec<(String, String)> {
    let cli = Cli::command().mut_subcommands(|command| pages(command, length));
    let mut cli = overview::with_list(cli.term_width(100), length);
    cli.build();
    let render = |page: &mut Command| {
        // Only the overview uses clap's long layout.
        let text = match (length, page.get_name()) {
            (Length::Long, "lanradio") => page.render_long_help(),
            _ => page.render_help(),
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
        for action in command.get_subcommands_mut() {
            all.push(render(action));
            all.extend(action.get_subcommands_mut().map(render));
        }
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
    let list = &short[short.find("Usage:").unwrap()..short.find("Options:").unwrap()];
    let listed = Vec::from_iter(list.split([' ', ',', '\n']));
    for group in GROUPS {
        let has_row = short.contains(&format!("\n{}:  ", group.title));
        assert_eq!(has_row, group.title != "Advanced", "{short}");
        for name in group.commands {
            let row = format!("\n  {name} ");
            assert!(long.contains(&row), "{name}");
            assert_eq!(listed.contains(name), !RARE.contains(name), "{name}");
        }
    }
    // clap does not wrap the list.
    assert!(
        long.lines().all(|line| line.chars().count() <= 80),
        "{long}"
    );
}

#[test]
fn bare_command_fits_a_terminal_of_80_by_24_between_two_prompts() {
    let page = answer("").to_string();
    assert!(page.lines().count() <= 22, "{page}");
    assert!(page.lines().all(|line| line.len() < 80), "{page}");
}

#[test]
fn short_help_fits_a_screen_and_has_no_jargon() {
    for (name, page) in all_pages(Length::Short) {
        assert!(page.lines().count() <= 36, "{page}");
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
#[ignore = "slow"]
fn long_help_has_at_most_100_lines_and_explains_variables_once() {
    for (name, _) in all_commands(&Cli::command()) {
        for columns in [80, 100] {
            let page = answer_at(columns, &format!("{name} --help")).to_string();
            let lines = page.lines().count();
            assert!(lines <= 100, "{lines} lines of {columns} columns: {page}");
            assert_eq!(page.matches(VARIABLES).count(), 1, "{page}");
            assert!(!page.contains("[env:"), "{page}");
            // One flag with a long help of its own would bring back clap's long layout.
            assert!(!page.contains("see a summary"), "{page}");
        }
    }
    assert!(answer_at(80, "--help").to_string().lines().count() <= 100);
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
        for flag in tree::flags(command) {
            let long = flag.get_long().unwrap();
            let explanation = match flag.get_env().map(|name| name.to_str().unwrap()) {
                None => format!("--{long} has none"),
                Some(name) if name == variable_of(long) => VARIABLES.into(),
                Some(name) => format!("--{long} is {name}"),
            };
            let has_variable = |help: &str| help.replace('\n', " ").contains(&explanation);
            let is_in = |help: &str| lists(help, &format!("--{long}")) && has_variable(help);
            let is_pointed_to =
                is_shared(flag) && own.contains(POINTER) && is_in(&send) && is_in(&listen);
            assert!(is_in(&own) || is_pointed_to, "{command} --{long}");
        }
    }
}

#[test]
fn every_action_has_examples_and_they_are_valid() {
    reference().debug_assert();
    let mut parser = Cli::command();
    for (name, action) in all_commands(&Cli::command()) {
        if name.contains(' ') {
            let examples = action.get_before_help().expect(&name).to_string();
            for row in examples.lines().skip(1) {
                let example = row.trim().split("  ").next().unwrap();
                let line = example.strip_prefix("lanradio ").unwrap();
                assert!(line.starts_with(&name), "{line}");
                verdict(&mut parser, line).expect(line);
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
fn every_command_parses_every_shared_flag_and_its_variable() {
    let cli = Cli::command();
    let mut parser = cli
        .clone()
        .mut_subcommands(|command| pages(command, Length::Short))
        .no_binary_name(true);
    for (name, command) in all_commands(&cli) {
        let required = command
            .get_positionals()
            .filter(|arg| arg.is_required_set());
        let required = required.map(|_| match command.get_name() {
            "repeat" | "sleep" | "guests" | "separate-streams" => "off",
            "channel" => "left",
            "networks" => "none",
            _ => "1",
        });
        let action = command.is_subcommand_required_set().then_some("export");
        let line = name.split(' ').chain(action).chain(required).chain(SHARED);
        parser.try_get_matches_from_mut(line).expect(&name);
    }
    for flag in tree::flags(&cli) {
        let is_typed_only = flag.get_id() == crate::cli::args::PLAYBACK_ROOM;
        assert_eq!(flag.get_env().is_none(), is_typed_only, "{}", flag.get_id());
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
