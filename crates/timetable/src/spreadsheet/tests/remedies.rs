//! Tests that follow the remedy of each refusal, and see that the file then imports as its author meant.

use super::xlsx::Xlsx;
use super::{sheet, utf_8, whens};
use crate::spreadsheet::layout::ONE_TABLE;
use crate::spreadsheet::{Defaults, read};

fn outcome(file: &[u8], days: Option<&str>) -> Result<String, String> {
    let defaults = Defaults {
        days: days.map(Into::into),
        ..Defaults::default()
    };
    let sheet = read(file, utf_8, &defaults).map_err(|refusal| refusal.to_string())?;
    Ok(whens(&sheet))
}

#[track_caller]
fn assert_remedy(file: &[u8], remedy: &str, remedied: &[u8], expected: &str) {
    let refusal = outcome(file, None).expect_err(remedy);
    assert!(refusal.contains(remedy), "{remedy}: {refusal}");
    assert_eq!(
        outcome(remedied, None).as_deref(),
        Ok(expected),
        "{refusal}"
    );
}

#[test]
fn two_tables_get_the_same_remedy_in_every_layout() {
    let layouts = [
        // Beside each other.
        (
            "Regular,,,,Short day\nPeriod,Start,End,,Period,Start,End\n1,8:00,8:45,,1,8:00,8:30",
            2,
        ),
        (
            "Days,Start,End,Days,Start,End\nmon,8:00,8:45,fri,8:00,8:30",
            1,
        ),
        (
            "Period,Regular Start,Regular End,Short Start,Short End\n1,8:00,8:45,8:00,8:30",
            1,
        ),
        ("Period,Start,End,Short\n1,8:00,8:45,8:00-8:30", 2),
        ("Period,Period\n8:00-8:45,8:00-8:30", 1),
        ("8:00,8:45,,8:00,8:30", 1),
        // Below each other.
        (
            "Regular\nPeriod,Start,End\n1,8:00,8:45\n\nShort day\nPeriod,Start,End\n1,8:00,8:30",
            6,
        ),
        (
            "Start,End\n8:00,8:45\nShort day (out at 1:15)\nStart,End\n8:00,8:30",
            4,
        ),
        (
            "Period,Start,End\n1,8:00,8:45\n\nPeriod,Start,End\n1,8:00,8:30",
            4,
        ),
        (
            "Period,Start,End\n1,8:00,8:45\n# Short day\nPeriod,Start,End\n1,8:00,8:30",
            4,
        ),
        ("Period,Start\n1,8:00\n2,3:00\nPeriod,Start\n1,10:00", 4),
        (
            "Period,Start,End\n1,8:00,8:45\nLesson,From,To\n1,8:00,8:30",
            3,
        ),
        ("Period,Regular\n1,8:00-8:45\nPeriod,Short\n1,8:00-8:30", 3),
        ("1,8:00,8:45\n2,9:00,9:45\nPeriod,Start,End\n1,8:00,8:30", 3),
        ("Period,Start,End\n1,8:00,8:45\nShort day\n1,8:00,8:30", 3),
        ("Start,End\n8:00,8:45\n2 Hour Delay\n10:00,10:30", 3),
        ("Time\n8:00\nTime\n8:00", 3),
    ];
    for (text, line) in layouts {
        for file in [text.as_bytes(), &Xlsx::new(text).file()] {
            let refusal = outcome(file, None).expect_err(text);
            let is_right =
                refusal.contains(&format!("line {line}: ")) && refusal.ends_with(ONE_TABLE);
            assert!(is_right, "{text:?}: {refusal}");
        }
    }
}

#[test]
fn each_way_in_the_remedy_for_two_tables_imports() {
    let joined = |heading: &str, first: &str, second: &str| {
        assert!(ONE_TABLE.contains(&format!("\"{heading}\" (such as {first} and {second})")));
        let text = format!(
            "Regular\nPeriod,Start,End,{heading}\n1,8:00,8:45,{first}\n2,12:25,3:00,{first}\n\n1,8:00,8:30,{second}"
        );
        whens(&sheet(&text).unwrap())
    };
    assert_eq!(
        joined("day type", "normal", "short"),
        "mon-fri 08:00|mon-fri 08:45|mon-fri 12:25|mon-fri 15:00|short mon-fri 08:00|short mon-fri 08:30"
    );
    assert_eq!(
        joined("days", "mon-thu", "fri"),
        "mon-thu 08:00|mon-thu 08:45|mon-thu 12:25|mon-thu 15:00|fri 08:00|fri 08:30"
    );
    let own_file = outcome(
        b"Short day\nPeriod,Start,End\n1,8:00,8:30",
        Some("short mon-fri"),
    );
    assert_eq!(own_file.unwrap(), "short mon-fri 08:00|short mon-fri 08:30");
}

#[test]
fn remedies_for_cells_import() {
    // Each case has the file, the remedy, the edit that follows it, and the result.
    let cases = [
        (
            "time\n1:15",
            "write 13:15",
            ("1:15", "13:15"),
            "mon-fri 13:15",
        ),
        (
            "time\n1:15",
            "or 1:15 AM",
            ("1:15", "1:15 AM"),
            "mon-fri 01:15",
        ),
        (
            "time\n1:15",
            "add (24h)",
            ("time", "time (24h)"),
            "mon-fri 01:15",
        ),
        ("fri\n1:15", "add (24h)", ("fri", "fri (24h)"), "fri 01:15"),
        (
            "time\n11:30 AM\n12:15 AM",
            "or 00:15",
            ("12:15 AM", "00:15"),
            "mon-fri 11:30|mon-fri 00:15",
        ),
        (
            "time\n11:30 AM\n12:15 AM",
            "add (24h)",
            ("time", "time (24h)"),
            "mon-fri 11:30|mon-fri 00:15",
        ),
        (
            "start,end\n7:00,7:45 PM",
            "write 19:00",
            ("7:00", "19:00"),
            "mon-fri 19:00|mon-fri 19:45",
        ),
        (
            "time,play\n8:00-6:00,Jazz",
            "write 18:00",
            ("6:00", "18:00"),
            "mon-fri 08:00-18:00",
        ),
        (
            "time,play\n8:00-6:00 AM,Jazz",
            "or 8:00 AM",
            ("8:00", "8:00 AM"),
            "mon-fri 08:00-06:00",
        ),
        (
            "time\n805",
            "with a colon",
            ("805", "8:05"),
            "mon-fri 08:05",
        ),
        (
            "time\n8:o5",
            "like 08:05",
            ("8:o5", "08:05"),
            "mon-fri 08:05",
        ),
        (
            "date,time\n01/02/2027,8:00",
            "or 2027-02-01",
            ("01/02/2027", "2027-02-01"),
            "2027-02-01 08:00",
        ),
        (
            "days,time\nMnday,8:00",
            "like mon-fri",
            ("Mnday", "mon-fri"),
            "mon-fri 08:00",
        ),
        (
            "days,time\nSports,8:00",
            "a column \"day type\"",
            ("days", "day type"),
            "sports mon-fri 08:00",
        ),
        (
            "time,mon\n8:00,maybe",
            "neither yes nor no",
            ("maybe", "yes"),
            "mon 08:00",
        ),
        (
            "time,volume\n8:00,0.3",
            "like 30",
            ("0.3", "30"),
            "mon-fri 08:00",
        ),
        (
            "start,end\n8:00-8:45,8:45",
            "one time in each cell",
            ("-8:45", ""),
            "mon-fri 08:00|mon-fri 08:45",
        ),
        (
            "start,end\n14:00,13:00",
            "correct one",
            ("13:00", "15:00"),
            "mon-fri 14:00|mon-fri 15:00",
        ),
        (
            "time,label\n8:00,\"a\n9:00,b",
            "remove it",
            ("\"", ""),
            "mon-fri 08:00|mon-fri 09:00",
        ),
    ];
    for (text, remedy, (old, new), expected) in cases {
        assert_remedy(
            text.as_bytes(),
            remedy,
            text.replace(old, new).as_bytes(),
            expected,
        );
    }
}

#[test]
fn remedies_for_rows_and_columns_import() {
    let far = format!("{}x", ",".repeat(60));
    let cases = [
        (
            "time,wing\n8:00,North",
            "rooms and label",
            ("wing", "rooms"),
            "mon-fri 08:00",
        ),
        (
            "time,wing\n8:00,North",
            "notes to ignore it",
            ("wing", "notes"),
            "mon-fri 08:00",
        ),
        (
            "time,out\n8:00,8:45",
            "the heading end",
            ("out", "end"),
            "mon-fri 08:00|mon-fri 08:45",
        ),
        (
            "start,end,warning\n8:00,8:45,7:55",
            "notes to ignore it",
            ("warning", "notes"),
            "mon-fri 08:00|mon-fri 08:45",
        ),
        (
            "regular,late (2 hours)\n8:00,10:00",
            "such as Late Start",
            ("late (2 hours)", "Late Start"),
            "mon-fri 08:00|late-start mon-fri 10:00",
        ),
        (
            "mon-thu,last\n8:00,9:00",
            "its weekdays",
            ("last", "fri"),
            "mon-thu 08:00|fri 09:00",
        ),
        (
            "regular,fri\n8:00,9:00",
            "Mon-Thu and Fri",
            ("regular", "Mon-Thu"),
            "mon-thu 08:00|fri 09:00",
        ),
        (
            "time,room,zone\n8:00,Gym,A",
            "delete one",
            (",zone\n8:00,Gym,A", "\n8:00,Gym"),
            "mon-fri 08:00",
        ),
        (
            &format!("8:00{far}"),
            "delete those after column AZ",
            (&far, ""),
            "mon-fri 08:00",
        ),
        (
            "Doors,7:00\nlabel,time\na,8:00",
            "with \"# \"",
            ("Doors", "# Doors"),
            "mon-fri 08:00",
        ),
        (
            "Doors,7:00\nlabel,time\na,8:00",
            "move it below",
            ("Doors,7:00\nlabel,time", "label,time\nDoors,7:00"),
            "mon-fri 07:00|mon-fri 08:00",
        ),
        (
            "8:00\nWe close at 15:30",
            "with \"# \"",
            ("We", "# We"),
            "mon-fri 08:00",
        ),
        (
            "label,time\nLunch,\na,13:00",
            "add one",
            ("Lunch,", "Lunch,12:00"),
            "mon-fri 12:00|mon-fri 13:00",
        ),
        (
            "label,time\nLunch,\na,13:00",
            "delete the row",
            ("Lunch,\n", ""),
            "mon-fri 13:00",
        ),
        (
            "days,time\nmon,8:00\n,9:00",
            "on every row",
            ("\n,", "\nmon,"),
            "mon 08:00|mon 09:00",
        ),
        (
            "day type,time\nshort,8:00\n,9:00",
            "\"normal\"",
            ("\n,", "\nnormal,"),
            "short mon-fri 08:00|mon-fri 09:00",
        ),
        (
            "days,time\nmon,tue 8:00",
            "keep one",
            ("tue ", ""),
            "mon 08:00",
        ),
        (
            "time,mon\n8:00,",
            "put an x",
            ("8:00,", "8:00,x"),
            "mon 08:00",
        ),
        (
            "time,short,exam\n8:00,x,x",
            "a row for each",
            (",x,x", ",x\n8:00,,x"),
            "short mon-fri 08:00|exam mon-fri 08:00",
        ),
        (
            "time,every\n8:00,20m",
            "needs an end time",
            ("8:00", "8:00-9:00"),
            "mon-fri 08:00-09:00 every 20m",
        ),
        (
            "time,volume\n8:00,",
            "fill in one",
            ("8:00,", "8:00,30"),
            "mon-fri 08:00",
        ),
        (
            "time,sound,volume\n8:00,bell,30",
            "a row for each",
            (",30", "\n8:00,,30"),
            "mon-fri 08:00|mon-fri 08:00",
        ),
        ("time\n", "like 08:05", ("\n", "\n08:05"), "mon-fri 08:05"),
    ];
    for (text, remedy, (old, new), expected) in cases {
        assert_remedy(
            text.as_bytes(),
            remedy,
            text.replace(old, new).as_bytes(),
            expected,
        );
    }
}

#[test]
fn remedies_for_workbooks_import() {
    let one = |cells: &str| Xlsx::new(cells).file();
    let two = |first: &str, second: &str| {
        Xlsx::of(&[
            ("Regular", first, "time\n8:00@20"),
            ("Short", second, "time\n8:30@20"),
        ])
        .file()
    };
    let both = two("visible", "visible");
    assert_remedy(
        &both,
        "\"Regular\", \"Short\"; hide all but one",
        &two("visible", "hidden"),
        "mon-fri 08:00",
    );
    assert_eq!(
        outcome(&two("hidden", "visible"), Some("short mon-fri")).unwrap(),
        "short mon-fri 08:30"
    );
    let joined = one("time,day type\n8:00@20,normal\n8:30@20,short");
    assert_remedy(
        &both,
        "move all rows to one sheet",
        &joined,
        "mon-fri 08:00|short mon-fri 08:30",
    );
    assert_remedy(
        &two("hidden", "hidden"),
        "unhide",
        &two("visible", "hidden"),
        "mon-fri 08:00",
    );
    assert_remedy(
        &one("time\n0.375"),
        "format the cell as a time",
        &one("time\n0.375@20"),
        "mon-fri 09:00",
    );
    assert_remedy(
        &one("time\n8.3@20"),
        "with a colon",
        &one("time\n8:30@20"),
        "mon-fri 08:30",
    );
    assert_remedy(
        &one("time\n2:00@20"),
        "add (24h)",
        &one("time (24h)\n2:00@20"),
        "mon-fri 02:00",
    );
    assert_remedy(
        &one("date,time\n46447,8:00"),
        "format the cell as a date",
        &one("date,time\n46447@14,8:00"),
        "2027-03-01 08:00",
    );
    let formula = |value: &str| {
        Xlsx::new("8:00@20")
            .with_rows(&format!(r#"<row><c s="1"><f>A1+1/24</f>{value}</c></row>"#))
            .file()
    };
    assert_remedy(
        &formula(""),
        "recalculate and save",
        &formula("<v>0.375</v>"),
        "mon-fri 08:00|mon-fri 09:00",
    );
}
