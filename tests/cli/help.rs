//! Help texts, man pages and completions.

use testkit::{Process, Studio};

const COMMANDS: [&str; 8] = [
    "",
    "send",
    "listen",
    "sdp",
    "schedule",
    "schedule add",
    "alarm",
    "setup",
];

/// Stdout of `line`, which must succeed and be silent on stderr.
fn text(studio: &Studio, line: &str) -> String {
    let finished = studio.run(line).exits(0);
    assert_eq!(finished.stderr, "", "{line}: help goes to stdout");
    String::from_utf8(finished.stdout).unwrap()
}

#[test]
fn two_examples_come_before_the_options() {
    let studio = Studio::new();
    for command in COMMANDS {
        for flag in ["-h", "--help"] {
            let help = text(&studio, &format!("{command} {flag}"));
            let options = help
                .find("Options:")
                .unwrap_or_else(|| panic!("no options in `{command} {flag}`:\n{help}"));
            let example = format!("lanradio {command}");
            let examples = help[..options]
                .lines()
                .filter(|line| line.contains(example.trim_end()))
                .filter(|line| !line.to_lowercase().contains("usage:"))
                .count();
            assert!(
                examples >= 2,
                "`{command} {flag}` has {examples} examples before the options:\n{help}"
            );
        }
    }
}

#[test]
fn short_help_is_shorter_than_the_long_one() {
    let studio = Studio::new();
    for command in ["send", "listen"] {
        let short = text(&studio, &format!("{command} -h"));
        let long = text(&studio, &format!("{command} --help"));
        let lines = |text: &str| text.lines().count();
        assert!(
            lines(&short) < lines(&long),
            "{command}: -h has {} lines, --help {}",
            lines(&short),
            lines(&long)
        );
    }
}

#[test]
fn long_help_explains_the_variable_of_every_flag() {
    let studio = Studio::new();
    for command in ["send", "listen", "sdp"] {
        let help = text(&studio, &format!("{command} --help"));
        let mut flags = 0;
        for line in help.lines() {
            let line = line.trim_start();
            if !line.starts_with('-') {
                continue;
            }
            let Some(flag) = line.split_whitespace().find(|word| word.starts_with("--")) else {
                continue;
            };
            // A flag's value may be optional: `--mpd[=<ADDR:PORT>]`.
            let flag = flag.split('[').next().unwrap_or(flag);
            let flag = flag.trim_end_matches("...").trim_end_matches(',');
            if flag == "--help" || flag == "--version" || flag == "--" {
                continue;
            }
            flags += 1;
            let explanation = match (command, flag) {
                // A listener has always ignored the senders' variable.
                ("listen", "--bitrate") => "--bitrate is LANRADIO_LISTEN_BITRATE",
                _ => "--key-file is LANRADIO_KEY_FILE, and so on",
            };
            assert!(
                help.contains(explanation),
                "`{command} --help` does not explain the variable of {flag}:\n{help}"
            );
        }
        assert!(flags >= 6, "{command}: {flags} flags in the help:\n{help}");
    }
}

#[test]
fn every_flag_of_the_contract_is_in_the_help() {
    let studio = Studio::new();
    let common = [
        "--group",
        "--interface",
        "--ttl",
        "--name",
        "--events",
        "--color",
        "--verbose",
        "--quiet",
    ];
    let own: [(&str, &[&str]); 3] = [
        ("send", &["--loop", "--bitrate", "--complexity", "--buffer"]),
        (
            "listen",
            &[
                "--output",
                "--volume",
                "--once",
                "--timeout",
                "--buffer",
                "--min-buffer",
                "--max-buffer",
            ],
        ),
        ("sdp", &[]),
    ];
    for (command, flags) in own {
        let help = text(&studio, &format!("{command} --help"));
        for flag in flags.iter().chain(&common) {
            assert!(help.contains(flag), "`{command} --help` lacks {flag}");
        }
    }
}

#[test]
fn help_shows_the_defaults() {
    let studio = Studio::new();
    let send = text(&studio, "send --help");
    for default in ["128", "10", "500ms", "239.255.77.77:5004"] {
        assert!(
            send.contains(default),
            "`send --help` does not tell {default}"
        );
    }
    let listen = text(&studio, "listen --help");
    for default in ["100", "500ms", "60ms", "2s", "239.255.77.77:5004"] {
        assert!(
            listen.contains(default),
            "`listen --help` does not tell {default}"
        );
    }
}

#[test]
fn site_without_an_action_lists_them_and_fails() {
    let finished = Studio::new()
        .run("site")
        .exits(2)
        .says(&["Actions:", "guests", "max-volume"]);
    assert!(finished.stdout.is_empty());
}

#[test]
fn missing_command_or_action_shows_the_help_but_is_a_usage_error() {
    let studio = Studio::new();
    for (line, asking) in [("", "-h"), ("site", "site -h"), ("site -q", "site -h")] {
        assert_eq!(studio.run(line).exits(2).stderr, text(&studio, asking));
    }
}

#[test]
fn mistyped_command_or_action_gets_a_suggestion_in_a_few_lines() {
    let studio = Studio::new();
    for (line, meant) in [
        ("shedule", "'schedule'"),
        ("schedule nobells", "'no-bells'"),
        ("site dance", "max-volume"),
        ("help site gests", "'gests'"),
        ("volume 10 --room hall", "lanradio volume kitchen 40"),
    ] {
        let refused = studio
            .run(line)
            .exits(2)
            .says(&[meant])
            .says_not(&["'-- ", "are: ."]);
        assert!(refused.stderr.lines().count() < 10, "{}", refused.stderr);
    }
}

#[test]
fn version_is_the_package_version() {
    let studio = Studio::new();
    for flag in ["--version", "-V"] {
        assert_eq!(
            text(&studio, flag).trim(),
            concat!("lanradio ", env!("BUILD_VERSION"))
        );
    }
}

#[test]
fn help_needs_no_terminal_and_survives_a_closed_pipe() {
    let studio = Studio::new();
    let (process, pipe) = Process::spawn_unread(studio.command(["listen", "--help"]));
    drop(pipe);
    process
        .finish()
        .exits(0)
        .says_not(&["panic", "broken pipe"]);
}

#[test]
fn man_pages_and_completions_know_every_flag_of_the_help() {
    let studio = Studio::new();
    studio.run("--generate share").exits(0);
    let read = |file| std::fs::read_to_string(studio.path("share").join(file)).unwrap();
    let page = read("man/man1/lanradio-listen.1").replace(r"\-", "-");
    let bash = read("bash-completion/completions/lanradio");
    let help = String::from_utf8(studio.run("listen -h").exits(0).stdout).unwrap();
    let words = help.split(|c: char| c != '-' && !c.is_ascii_lowercase());
    let flags: Vec<_> = words.filter(|word| word.starts_with("--")).collect();
    assert!(flags.len() > 10, "{help}");
    for flag in flags {
        assert!(page.contains(flag) && bash.contains(flag), "{flag}");
    }
    let fish = read("fish/vendor_completions.d/lanradio.fish");
    let zsh = read("zsh/vendor-completions/_lanradio");
    for action in ["no-bells", "wish-limit", "enter-next", "rescan"] {
        assert!(
            [&bash, &fish, &zsh]
                .iter()
                .all(|script| script.contains(action)),
            "{action}"
        );
    }
    let add = read("man/man1/lanradio-schedule-add.1").replace(r"\-", "-");
    assert!(
        add.contains("--announce") && !add.contains("--dry-run"),
        "{add}"
    );
    studio
        .run("--generate /dev/null")
        .exits(1)
        .says(&["/dev/null"]);
}
