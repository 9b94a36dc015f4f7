//! The constants in the protocol's pages, compared with the source.

use std::fs;

use crate::root;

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
