//! Checks of the manual against the program: links, flags, events and protocol constants.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on panics")]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use clap::CommandFactory;
use lanradio::cli::commands::Cli;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The README, CONTRIBUTING.md and the pages under `docs`, each with its text.
fn pages() -> Vec<(PathBuf, String)> {
    let docs = walkdir::WalkDir::new(root().join("docs")).into_iter();
    let docs = docs.map(|entry| entry.unwrap().into_path());
    let docs = docs.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    let paths = docs.chain(["README.md", "CONTRIBUTING.md"].map(|name| root().join(name)));
    paths
        .map(|path| (path.clone(), fs::read_to_string(path).unwrap()))
        .collect()
}

/// The anchor by which a link refers to a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().to_lowercase();
    let kept = kept
        .chars()
        .filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

#[test]
fn links_lead_to_pages_and_headings_that_exist() {
    let mut dead = Vec::new();
    for (page, text) in pages() {
        let targets = text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next());
        for target in targets.filter(|target| !target.contains("://")) {
            let (file, heading) = target.split_once('#').unwrap_or((target, ""));
            let file = match file {
                "" => page.clone(),
                file => page.parent().unwrap().join(file),
            };
            let there = fs::read_to_string(&file).unwrap_or_default();
            let has_heading = there
                .lines()
                .filter_map(|line| line.strip_prefix('#'))
                .any(|line| anchor(line.trim_start_matches('#')) == heading);
            if there.is_empty() || !heading.is_empty() && !has_heading {
                dead.push(format!("{}: {target}", page.display()));
            }
        }
    }
    assert!(dead.is_empty(), "{dead:#?}");
}

/// The examples also show flags of other programs, so only lines and table cells that mention lanradio are checked.
#[test]
fn flags_that_the_manual_names_exist() {
    let cli = Cli::command();
    let known: BTreeSet<String> = cli
        .get_subcommands()
        .flat_map(|command| command.get_arguments())
        .filter_map(|flag| Some(format!("--{}", flag.get_long()?)))
        .chain(["--version".into()])
        .collect();
    let mut unknown = BTreeSet::new();
    for (page, text) in pages() {
        for line in text.lines() {
            let commands = line.split('|').filter(|part| part.contains("lanradio "));
            for word in commands.flat_map(str::split_whitespace) {
                let flag: String = word
                    .trim_start_matches('`')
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

#[test]
fn every_event_has_its_row() {
    let source = fs::read_to_string(root().join("src/notice.rs")).unwrap();
    let source: String = source.split_whitespace().collect();
    // An event is a pair of its name and its fields.
    let pairs = source
        .split("(\"")
        .skip(1)
        .filter_map(|rest| rest.split_once('"'));
    let pairs = pairs.filter(|(_, rest)| rest.starts_with(",json!") || rest.starts_with(",fields"));
    let names: BTreeSet<&str> = pairs.map(|(name, _)| name).collect();
    assert!(names.contains("track") && names.len() > 10, "{names:?}");
    let page = fs::read_to_string(root().join("docs/reference/events.md")).unwrap();
    let missing: Vec<_> = names
        .iter()
        .filter(|name| !page.contains(&format!("| `{name}` |")))
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
}

/// Numbers, each with a flag that marks a duration in milliseconds, so that "5 s" does not equal a plain 5,000.
type Amounts = Vec<(u64, bool)>;

/// Parses amounts as the manual writes them: `250 ms`, `1,200`, `2 MiB`, `40 to 5,000`.
fn parse_documented(value: &str) -> Option<Amounts> {
    let amount = |part: &str| {
        let (number, unit) = part.split_once(' ').unwrap_or((part, ""));
        let (factor, is_time) = match unit {
            "" => (1, false),
            "KiB" => (1 << 10, false),
            "MiB" => (1 << 20, false),
            "ms" => (1, true),
            "s" => (1_000, true),
            _ => return None,
        };
        let number: u64 = number.replace(',', "").parse().ok()?;
        Some((number * factor, is_time))
    };
    value
        .replace(", ", " to ")
        .split(" to ")
        .map(amount)
        .collect()
}

/// Parses amounts as the code writes them: `Duration::from_millis(250)`, `1_200`, `2 << 20`, `40..=5_000`, `300.0`.
fn parse_declared(expression: &str) -> Option<Amounts> {
    let amount = |part: &str| {
        let units = [("from_millis", 1), ("from_secs", 1_000)];
        let time = units.into_iter().find_map(|(unit, factor)| {
            let number = part.strip_prefix("Duration::")?.strip_prefix(unit)?;
            Some((number.strip_prefix('(')?.strip_suffix(')')?, factor))
        });
        let (number, factor) = time.unwrap_or((part, 1));
        let (number, shift) = number.split_once(" << ").unwrap_or((number, "0"));
        let number = number.strip_suffix(".0").unwrap_or(number);
        let number: u64 = number.replace('_', "").parse().ok()?;
        let shift: u32 = shift.parse().ok()?;
        Some(((number * factor) << shift, time.is_some()))
    };
    let parts = expression.trim_matches(['[', ']']).replace("..=", ", ");
    parts.split(", ").map(amount).collect()
}

#[test]
fn constants_of_the_protocol_are_those_of_the_code() {
    let pages = [
        "docs/spec/library-protocol.md",
        "docs/spec/protocol.md",
        "docs/spec/queue-protocol.md",
        "docs/spec/resume-protocol.md",
        "docs/spec/site-protocol.md",
        "docs/spec/unicast-protocol.md",
    ];
    let pages = pages.map(|page| fs::read_to_string(root().join(page)).unwrap());
    let lines = pages.iter().flat_map(|page| page.lines());
    let rows = lines.filter(|line| line.contains(".rs` |"));
    let rows: Vec<&str> = rows.collect();
    let mut wrong = Vec::new();
    for row in &rows {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let (name, value, file) = (cells[1].trim_matches('`'), cells[2], cells[3]);
        let path = root().join(file.trim_matches('`'));
        let source = fs::read_to_string(path).unwrap_or_default();
        let declared = source.split_once(&format!("const {name}:"));
        let assigned = declared.and_then(|(_, rest)| rest.split_once('='));
        let expression = assigned.and_then(|(_, rest)| rest.split_once(';'));
        let expression = expression.map_or("nothing", |(expression, _)| expression.trim());
        if parse_documented(value).is_none()
            || parse_documented(value) != parse_declared(expression)
        {
            wrong.push(format!("{name} is {expression}, not {value}"));
        }
    }
    assert!(rows.len() > 100 && wrong.is_empty(), "{wrong:#?}");
}
