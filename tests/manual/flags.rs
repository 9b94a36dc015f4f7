//! The flags that the manual names, compared with the command line.

use std::collections::BTreeSet;

use clap::Command;
use lanradio::cli::help;

use crate::commands::help_pages;
use crate::pages;

/// The examples also show flags of other programs, so only lines and table cells that mention lanradio are checked.
#[test]
fn flags_that_the_manual_names_exist() {
    let mut known = flags_of(&help::reference());
    known.extend(["--help".into(), "--version".into()]);
    let mut unknown = BTreeSet::new();
    for (page, text) in pages().into_iter().chain(help_pages()) {
        for line in text.lines() {
            let commands = line.split('|').filter(|part| part.contains("lanradio "));
            for word in commands.flat_map(str::split_whitespace) {
                let flag: String = word
                    .trim_start_matches(['`', '[', '('])
                    .chars()
                    .take_while(|c| c.is_ascii_lowercase() || *c == '-')
                    .collect();
                if flag.len() > 2 && flag.starts_with("--") && !known.contains(&flag) {
                    unknown.insert(format!("{}: {flag}", page.display()));
                }
            }
        }
    }
    assert!(unknown.is_empty(), "{unknown:#?}");
}

/// The long flags of a command and of all commands below it.
fn flags_of(command: &Command) -> BTreeSet<String> {
    let own = command
        .get_arguments()
        .filter_map(|flag| Some(format!("--{}", flag.get_long()?)));
    own.chain(command.get_subcommands().flat_map(flags_of))
        .collect()
}
