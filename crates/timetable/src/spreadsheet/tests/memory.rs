//! Tests of the memory that a file takes, counted by the allocator.

// The decoder accounts for much of the memory, so this is the program's own. Its crate is too large to build for that.
#[path = "../../../../media/src/text.rs"]
#[allow(unreachable_pub, reason = "it is public in its own crate")]
mod text;

use super::xlsx::{SHEET, STRINGS, STYLES, Xlsx};
use crate::rule::{Action, Rule};
use crate::spreadsheet::{Defaults, MAX_BYTES, read, write};
use crate::table::MAX_RULES;

/// The memory for the file itself, its text and its rows.
const BUDGET_BYTES: u64 = 20_000_000;
/// What an allocator adds to a small allocation, at most.
const OVERHEAD_BYTES: u64 = 32;
const BELLS: &str = "time\n8:00@20";

/// Reads a file within the budget, and returns its refusal or its number of rules.
#[track_caller]
fn outcome(file: &[u8]) -> String {
    let mut result = None;
    let counted = allocation_counter::measure(|| {
        result = Some(read(file, text::as_text, &Defaults::default()));
    });
    let outcome = match result.unwrap() {
        Ok(sheet) => format!("{} rules", sheet.rules.len()),
        Err(refusal) => refusal.to_string(),
    };
    let bytes = file.len() as u64 + counted.bytes_max + OVERHEAD_BYTES * counted.count_max;
    assert!(bytes < BUDGET_BYTES, "{bytes} bytes for: {outcome}");
    outcome
}

/// A file that repeats `unit` after `start`. It is just within the limit, even if `start` grows in decoding.
fn filled(start: &[u8], unit: &[u8]) -> Vec<u8> {
    [
        start,
        &unit.repeat((MAX_BYTES - 3 * start.len()) / unit.len()),
    ]
    .concat()
}

#[test]
#[ignore = "slow"]
fn large_csv_is_refused_within_the_budget() {
    let wide = |cell: &str| format!("{}\n", cell.repeat(52));
    for (unit, reason) in [
        (",", "no times"),
        (";", "longer than"),
        ("\t", "longer than"),
        ("\n", "no times"),
        ("\r\n", "no times"),
        ("\"\",", "no times"),
        ("\"", "longer than"),
        ("a", "longer than"),
        ("a,", "52 columns"),
        ("a\n", "10000 rows"),
        ("8:00\n", "10000 rows"),
        (&wide("a,"), "100000 cells"),
        (&wide("abcdefghijklmnopqrstu,"), "2 MiB of text"),
        (&format!("{}a\n", ",".repeat(51)), "100000 cells"),
    ] {
        let outcome = outcome(&filled(b"", unit.as_bytes()));
        assert!(outcome.contains(reason), "{unit:?}: {outcome}");
    }
}

#[test]
#[ignore = "slow"]
fn large_csv_in_another_encoding_is_refused_within_the_budget() {
    let wide = format!("{}\r\n", "abcdefghijklmnopqrs,".repeat(52));
    for (start, unit, reason) in [
        (&b"\xff\xfe"[..], &b",\0"[..], "no times"),
        (b"\xfe\xff", b"\0a\0,", "52 columns"),
        (b"\xff\xfe", b"\x2d\x4e\x00\x4e", "4 MiB"),
        (b"", b",\0", "UTF-16 without a byte order mark"),
        (b"\xff\xfe", b"\0", "longer than"),
        (b"Caf\xe9", b",", "no times"),
        (b"Caf\xe9\r\n", wide.as_bytes(), "100000 cells"),
        (b"", b"\x80", "4 MiB"),
        (b"", b"Za\xbf\xf3\xb3\xe6 g\xea\x9cl\xb9\r", "4 MiB"),
    ] {
        let outcome = outcome(&filled(start, unit));
        assert!(outcome.contains(reason), "{unit:?}: {outcome}");
    }
}

#[test]
#[ignore = "slow"]
fn export_of_a_full_timetable_is_read_within_the_budget() {
    let rules = (0..MAX_RULES).map(|at| {
        let when = format!(
            "any 2027-03-01..2027-03-05 08:{:02}:{:02}",
            at / 60,
            at % 60
        );
        let mut rule = Rule::new(when.parse().unwrap(), Action::Announce("s".repeat(64)));
        rule.label = "l".repeat(100);
        rule.rooms = Vec::from_iter((0..8).map(|room| format!("Classroom {room}")));
        rule
    });
    assert_eq!(outcome(&write(&Vec::from_iter(rules))), "2500 rules");
}

#[test]
#[ignore = "slow"]
fn workbook_beyond_a_limit_is_refused_within_the_budget() {
    let with = |part: &str, old: &str, new: String| {
        Xlsx::new(BELLS).edit(part, old, &format!("{new}{old}"))
    };
    let rows = |cell: &str, count: usize| format!("<row>{cell}</row>").repeat(count);
    let long_font = format!(r#"<font><name val="{}"/></font>"#, "f".repeat(1 << 20));
    let many_parts = (0..1_001).fold(Xlsx::new(BELLS), |workbook, at| {
        workbook.with_part(&at.to_string(), "")
    });
    let tall = Xlsx::new(BELLS).with_rows(&rows("<c/><c><v>1</v></c>", 9_000));
    for (workbook, reason) in [
        (
            Xlsx::new(BELLS).with_rows(r#"<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>"#),
            "line 1048576: there are more than 52 columns",
        ),
        (
            Xlsx::new(BELLS).edit(STRINGS, "<sst>", r#"<sst uniqueCount="2000000000">"#),
            "damaged",
        ),
        (
            with(STRINGS, "</sst>", "<si/>".repeat(1_000_000)),
            "100000 texts",
        ),
        (
            with(STYLES, "</cellXfs>", "<xf/>".repeat(1_000_000)),
            "20000 styles",
        ),
        (with(STYLES, "</fonts>", long_font), "damaged"),
        (
            with(SHEET, "</worksheet>", " ".repeat(9 << 20)),
            "unpacks to more than 8 MiB",
        ),
        (
            Xlsx::new(BELLS)
                .with_part("a", &" ".repeat(5 << 20))
                .with_part("b", &" ".repeat(5 << 20)),
            "unpacks to more than 8 MiB",
        ),
        (many_parts, "1000 parts"),
        (Xlsx::of(&[("Bells", "visible", ""); 101]), "100 sheets"),
        (
            Xlsx::new(&"x".repeat(30_000)).with_rows(&rows(r#"<c t="s"><v>0</v></c>"#, 9_000)),
            "2 MiB of text",
        ),
        (tall.merged(&["A2:A9999"; 9_000]), "100000 cells"),
    ] {
        let outcome = outcome(&workbook.file());
        assert!(outcome.contains(reason), "{reason}: {outcome}");
    }
}

#[test]
#[ignore = "slow"]
fn declared_size_of_a_part_is_not_trusted() {
    let size = 30 << 20;
    let mut file = Xlsx::new(BELLS)
        .with_part("xl/theme/theme1.xml", &" ".repeat(size))
        .file();
    let declared = u32::try_from(size).unwrap().to_le_bytes();
    let mut changed = 0;
    while let Some(at) = file.windows(4).position(|bytes| bytes == declared) {
        file[at..at + 4].copy_from_slice(&100u32.to_le_bytes());
        changed += 1;
    }
    assert_eq!(changed, 2, "in the part's header, and in the directory");
    let outcome = outcome(&file);
    assert!(
        outcome.contains("damaged") || outcome.contains("unpacks to"),
        "{outcome}"
    );
}

#[test]
fn empty_cells_in_a_far_corner_take_no_memory() {
    let workbook = Xlsx::new(BELLS)
        .edit(
            SHEET,
            "<sheetData>",
            r#"<dimension ref="A1:XFD1048576"/><sheetData>"#,
        )
        .with_rows(r#"<row r="1048576"><c r="XFD1048576" s="1"/></row>"#);
    assert_eq!(outcome(&workbook.file()), "1 rules");
}
