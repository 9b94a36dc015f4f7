//! Tests of spreadsheets: files as people write them, files that are refused, and exports.

mod languages;
mod memory;
mod remedies;
mod workbooks;
mod xlsx;

use proptest::prelude::*;

use super::*;
use crate::rule::Action;
use crate::table::MAX_RULES;

/// The program's decoder also detects encodings, which `tests/cli/timetable/guides.rs` checks.
fn utf_8(file: &[u8]) -> String {
    let text = String::from_utf8_lossy(file).replace("\r\n", "\n");
    text.trim_start_matches('\u{feff}').replace('\r', "\n")
}

fn sheet(text: &str) -> Result<Sheet, Refusal> {
    read(text.as_bytes(), utf_8, &Defaults::default())
}

/// The days and times of the rules, separated by bars.
fn whens(sheet: &Sheet) -> String {
    Vec::from_iter(sheet.rules.iter().map(|(_, rule)| rule.when.to_string())).join("|")
}

fn assert_read(cases: &[(&str, &str)]) {
    let wrong = cases.iter().filter_map(|(text, expected)| {
        let found = sheet(text).map(|sheet| whens(&sheet));
        (found.as_deref() != Ok(expected)).then(|| format!("{text:?}: {found:?}"))
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Each case has the file, the line, and a part of the message.
fn assert_refused(cases: &[(&str, usize, &str)]) {
    let wrong = cases.iter().filter_map(|(text, line, part)| {
        let found = sheet(text).map_or_else(|refusal| refusal.to_string(), |sheet| whens(&sheet));
        let is_right = found.starts_with(&format!("line {line}: ")) && found.contains(part);
        (!is_right).then(|| format!("{text:?}: {found}"))
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn separators_titles_and_headings_do_not_change_the_rules() {
    let files = [
        "time,days\n8:05,\"mon,tue\"\n13:00,fri\n",
        "days;time\r\nmon,tue;8:05\r\nfri;13:00",
        "\u{feff}TIME\tDay(s)\r8:05\tMonday & Tuesday\r13:00\tFridays\r",
        "| Start time | Weekdays |\n| 08.05 | Mon/Tue |\n| 13.00 | F |\n",
        "sep=;\ntime;days\n8:05;mon,tue\n13:00;fri\n",
        "\"sep=!\"\ntime!days\n8:05!mon,tue\n13:00!fri\n",
        "Hill School, bells;;\nPrinted 2026-09-01 10:30;;\n;;\n;start_time;days\n\n;8:05;mon-tue\n;;\n;13:00;fri\n;;\nAsk the office;;\n",
        "Uhrzeit;Tage\n8:05 Uhr;Mo, Di\n13 Uhr;Fr\n",
        "Heure;Jours\n8h05;lundi, mardi\n13h;vendredi\n",
        "mon,tue;8:05\nfri;13:00\n",
        "mon tue 8:05\nfri 1 PM\n",
        "time,days\n8:05,mon to tue\ntime,days\n# 9:00,wed\n13:00,fri\nNote: the office closes at 15:30\n",
        "time,M,T,W,T,F\n8:05,x,X,,,\n13:00,-,no,0,FALSE,✓\n",
        "Period,Mon-Tue,Friday\n1,8:05,-\n2,,1:00 PM\n",
        ",time,days\n0,\u{a0}8:05\u{a0},mon\u{a0}tue\n1,13:00,fri\n",
    ];
    assert_read(&files.map(|file| (file, "mon,tue 08:05|fri 13:00")));
}

#[test]
fn times_are_read_in_their_usual_spellings() {
    let morning = [
        "8:05",
        "08.05",
        "8.05",
        "8:05 AM",
        "8:05\u{202f}a.m.",
        "8:05a",
        "08:05:00",
        "8:05:00 am",
        "08:05:00.000",
        "'08:05",
        "=\"08:05\"",
    ];
    assert_read(&morning.map(|file| (file, "mon-fri 08:05")));
    assert_read(&[
        (
            "12:30 PM\n12:00 noon\nnoon",
            "mon-fri 12:30|mon-fri 12:00|mon-fri 12:00",
        ),
        (
            "12:30 AM\n1:15 AM\n08:00:30",
            "mon-fri 00:30|mon-fri 01:15|mon-fri 08:00:30",
        ),
        (
            "11:30 – 12:15 PM\n1:15-2 PM",
            "mon-fri 11:30|mon-fri 12:15|mon-fri 13:15|mon-fri 14:00",
        ),
        (
            "start,end,play\n8:00,8:45 AM,a\n11:30,12:15 PM,b\n8:00,3 PM,c",
            "mon-fri 08:00-08:45|mon-fri 11:30-12:15|mon-fri 08:00-15:00",
        ),
        ("time,play\n7:00-9:00 PM,Jazz", "mon-fri 19:00-21:00"),
        ("# Printed,10:30\nlabel,time\nStart,8:00", "mon-fri 08:00"),
        ("01:15-02:00 PM", "mon-fri 13:15|mon-fri 14:00"),
        ("8:00,9a", "mon-fri 08:00"),
        ("22:00\n02:00", "mon-fri 22:00|mon-fri 02:00"),
        ("time (24-hour)\n1:15", "mon-fri 01:15"),
        ("Period,Zeit (24 Std)\n1,1:15", "mon-fri 01:15"),
        (
            "period,regular,saturday\n1,8:00,9:00",
            "mon-fri 08:00|sat 09:00",
        ),
        ("time (24h)\n12:30\n1:15", "mon-fri 12:30|mon-fri 01:15"),
        (
            "15:30\n7:00\n12:30\n8:00",
            "mon-fri 15:30|mon-fri 07:00|mon-fri 12:30|mon-fri 08:00",
        ),
        (
            "when\nsat 10:00-18:00 every 20m",
            "sat 10:00-18:00 every 20m",
        ),
        (
            "time,play\n18:00-24:00,Jazz\n22:00-2:00,Soul",
            "mon-fri 18:00-00:00|mon-fri 22:00-02:00",
        ),
    ]);
}

#[test]
fn dates_and_day_types_are_read() {
    let dates = [
        "2027-12-24",
        "24.12.2027",
        "24/12/2027",
        "12/24/2027",
        "24 Dec 2027",
        "December 24, 2027",
        "2027/12/24",
    ];
    for date in dates {
        assert_read(&[(&format!("date;time\n{date};14:00"), "2027-12-24 14:00")]);
    }
    assert_read(&[
        ("date\n2027-12-24 14:00:00", "2027-12-24 14:00"),
        (
            "days,time\n2027-12-01 to 2027-12-24,14:00",
            "2027-12-01..2027-12-24 14:00",
        ),
        (
            "schedule,time\nRegular,8:00\nShort day,8:10\nLate Start,9:00",
            "mon-fri 08:00|short mon-fri 08:10|late-start mon-fri 09:00",
        ),
        (
            "period,normal,short\n1,8:00,8:10",
            "mon-fri 08:00|short mon-fri 08:10",
        ),
        (
            "period,Early Release,Regular Day\n1,7:30,7:45",
            "early-release mon-fri 07:30|mon-fri 07:45",
        ),
        (
            "days,time\nexam mon-fri,8:00\nany daily,9:00",
            "exam mon-fri 08:00|any daily 09:00",
        ),
    ]);
}

#[test]
fn period_rings_at_both_ends_and_adjacent_periods_share_a_bell() {
    let sheet = sheet("Period,Start,End\n1,8:00,8:45\n2,8:45,9:30\nAssembly,10:00,\n").unwrap();
    let rules = sheet
        .rules
        .iter()
        .map(|(line, rule)| format!("{line} {} {}", rule.when.times(), rule.label));
    let expected = [
        "2 08:00 Period 1",
        "3 08:45 Period 2",
        "3 09:30 Period 2 (end)",
        "4 10:00 Assembly",
    ];
    assert_eq!(Vec::from_iter(rules), expected);
}

#[test]
fn times_that_continue_the_day_are_read_as_pm_with_a_warning() {
    let cases = [
        ("12:25\n1:15", "mon-fri 12:25|mon-fri 13:15"),
        ("12:30:00\n01:15:00", "mon-fri 12:30|mon-fri 13:15"),
        ("8:00\n3:00", "mon-fri 08:00|mon-fri 15:00"),
        ("8.00 AM\n3.00", "mon-fri 08:00|mon-fri 15:00"),
        (
            "12:30\n1:15\n14:00",
            "mon-fri 12:30|mon-fri 13:15|mon-fri 14:00",
        ),
        (
            "12:25-1:15\n1:20-2:10",
            "mon-fri 12:25|mon-fri 13:15|mon-fri 13:20|mon-fri 14:10",
        ),
        (
            "start,end\n12:25,1:15\n5:30,6:15",
            "mon-fri 12:25|mon-fri 13:15|mon-fri 17:30|mon-fri 18:15",
        ),
        (
            "4:00 PM\n5:00\n6:00",
            "mon-fri 16:00|mon-fri 17:00|mon-fri 18:00",
        ),
        ("time,play\n9:00-5:00,Jazz", "mon-fri 09:00-17:00"),
        ("sat 10:00-4:00 every 20m", "sat 10:00-16:00 every 20m"),
        // Sittings of lunch overlap the periods.
        (
            "11:00\n1:20\n11:30\n1:05",
            "mon-fri 11:00|mon-fri 13:20|mon-fri 11:30|mon-fri 13:05",
        ),
        // Each day starts again in the morning.
        (
            "days,time\nmon,8:00\nmon,3:00\ntue,8:00\ntue,2:00",
            "mon 08:00|mon 15:00|tue 08:00|tue 14:00",
        ),
        ("days,time\nmon,12:25\nfri,1:15", "mon 12:25|fri 13:15"),
        (
            "day type,time\nnormal,8:00\nnormal,3:00\nshort,8:00\nshort,1:00",
            "mon-fri 08:00|mon-fri 15:00|short mon-fri 08:00|short mon-fri 13:00",
        ),
        (
            "period,mon-thu,fri\n1,12:25,8:00\n2,1:15,9:00",
            "mon-thu 12:25|fri 08:00|mon-thu 13:15|fri 09:00",
        ),
        ("time\n12:25\ntime\n1:15", "mon-fri 12:25|mon-fri 13:15"),
    ];
    assert_read(&cases);
    for (text, _) in cases {
        let warnings = sheet(text).unwrap().warnings.join("\n");
        assert!(warnings.contains("are read as PM"), "{text:?}: {warnings}");
    }
    assert_eq!(
        sheet("days,start,end\nmon,12:25,1:15\nmon,1:20,2:10 PM")
            .unwrap()
            .warnings,
        [
            "Times without AM or PM are read as PM where they continue the day: 1:15 as 13:15 (line 2), 1:20 as 13:20 (line 3). \
          If that is wrong, write AM after them, or add (24h) to the heading."
        ]
    );
}

#[test]
fn repeated_header_is_skipped_if_the_table_continues() {
    assert_read(&[
        (
            "period,time\n1,8:00\nperiod,time\n2,9:00",
            "mon-fri 08:00|mon-fri 09:00",
        ),
        (
            "days,time\nmon,9:00\n\ndays,time\nfri,8:00",
            "mon 09:00|fri 08:00",
        ),
        ("time\nmon 9:00\ntime\nfri 8:00", "mon 09:00|fri 08:00"),
        (
            "rooms,time\nGym,9:00\nrooms,time\nHall,8:00",
            "mon-fri 09:00|mon-fri 08:00",
        ),
        (
            "Schedule,Regular\nPrinted,2026-09-01 10:30\nperiod,start,end\n1,8:00,8:45",
            "mon-fri 08:00|mon-fri 08:45",
        ),
    ]);
}

#[test]
fn ambiguous_values_are_refused_with_line_value_and_remedy() {
    assert_refused(&[
        (
            "time\n\n\n22:30\n\n1:15",
            6,
            "\"1:15\" can mean 13:15 or 01:15; write 13:15 or 1:15 AM",
        ),
        ("1:15\n2:00", 1, "13:15"),
        ("6:00 PM\n1:15", 2, "13:15"),
        ("8:00\n15:00\n5:30", 3, "17:30"),
        ("days,time\nmon,8:00\nmon,3:00\ntue,5:30", 4, "17:30"),
        ("7:00\n12:00\n5:30\n8:00", 4, "20:00"),
        ("days,time\nmon-fri,3:00 PM\nfri,6:30", 3, "18:30"),
        ("12:30\n01:15\n14:00", 2, "13:15"),
        ("3:00 PM\n6:30", 2, "18:30"),
        ("11:30 AM\n12:15 AM", 2, "write 12:15 or 00:15"),
        ("time,play\n8:00-6:00,Jazz", 2, "18:00"),
        ("start,end\n7:00,7:45 PM", 2, "write 19:00 or 7:00 AM"),
        ("start,end\n07:00,07:45 PM", 2, "19:00"),
        ("time,play\n10:00-2:00 AM,Jazz", 2, "22:00"),
        ("time,play\n08:00-10 PM,Jazz", 2, "20:00"),
        ("period,2027-05-24\n1,1:15", 2, "13:15"),
        ("time\n8:00\n8.5\n9:00", 3, "the number \"8.5\""),
        ("8:00\n8.5", 2, "the number \"8.5\""),
        ("0.336\n0.375", 1, "the number \"0.336\""),
        ("time;label\n0,336;a", 2, "the number \"0,336\""),
        ("time\n0.35", 2, "the number"),
        ("time\n805", 2, "the number"),
        ("time\n01.02.27", 2, "not a time"),
        ("date,time\n01/02/2027,8:00", 2, "2027-01-02 or 2027-02-01"),
        ("time\n01/02/2027 8:00", 2, "2027-01-02 or 2027-02-01"),
        ("date,time\n24/12/27,8:00", 2, "names no days"),
        ("days,time\nT,8:00", 2, "names no days"),
        ("days,time\nMnday,8:00", 2, "\"Mnday\" names no days"),
        ("day type,time\nMonday,8:00", 2, "cannot name a day type"),
    ]);
}

#[test]
fn unclear_columns_are_refused() {
    assert_refused(&[
        (
            "time,wing\n8:00,North",
            1,
            "the column \"wing\" with \"North\"",
        ),
        ("time,Tages\n8:00,mon", 1, "\"Tages\""),
        ("time,\n8:00,AM\n8:00,PM", 2, "column B"),
        ("8:00,Upstairs\n9:00,Upstairs", 1, "column B"),
        ("8:00,Start,Gym\n9:00,Break,Hall", 1, "column C"),
        ("8:00,8:45,8:50", 1, "column C"),
        ("Winter,Summer\n8:00,7:30", 1, "\"Summer\""),
        (
            "start,end,start,end\n8:00,8:45,9:00,9:45",
            1,
            "mean the same",
        ),
        (
            "time,label\n8:00,Start\n12:00,Lunch, first sitting",
            3,
            "column C",
        ),
        ("time,mon,tue\n8:00,x,maybe", 2, "\"maybe\""),
    ]);
}

#[test]
fn faulty_rows_are_not_taken_for_titles_or_notes() {
    assert_refused(&[
        ("8:o5\n9:00", 1, "\"8:o5\" is not a time"),
        ("8;05,Start\n9:00,Break\n10:00,End", 1, "\"8;05\""),
        ("label,time\nStart,8:00\nEnd,25:00", 3, "\"25:00\""),
        ("label,time\nStart,8:00\nEnd;15:00", 3, "\"End;15:00\""),
        ("label,time\nStart,8:00\nEnd,15.OO", 3, "\"15.OO\""),
        (
            "label,time\nStart,8:00\nLunch,\nEnd,15:00",
            3,
            "\"Lunch\" has no start time",
        ),
        ("label,time\nStart,8:00\nEnd,#REF!", 3, "\"#REF!\""),
        ("label,time\nSta\0rt,8:00", 2, "zero byte"),
        ("8:00\nMonday 25:00\n9:00", 2, "is not a time"),
        ("8:00\nFriday\n8:30", 2, "\"Friday\""),
        ("label,time\nShort day\nStart,8:00", 2, "title of a section"),
        ("Start,7:00\nlabel,time\nBreak,8:00", 1, "above the header"),
        (
            "start,end\n8:00,8:45\nday,period,start,end\nfri,1,8:30,9:00",
            3,
            "a second table",
        ),
        (
            "time,label\n8:00,\"Start\n9:00,Break\n",
            2,
            "quotation mark",
        ),
        ("time,label\n8:00,\"Two\nlines\"\n9:0,x", 4, "\"9:0\""),
        (
            "day,day type,time\nfri,normal,8:00\n,normal,9:00",
            3,
            "merged cells",
        ),
        ("period,regular,friday\n1,8:00,8:30\n2,9:00,-", 1, "Mon-Thu"),
        (
            "period,regular,late (2 hours)\n1,8:00,10:00",
            1,
            "Late Start",
        ),
        (
            "fri 8:00\nlabel,time,days\nx,10:00,mon",
            1,
            "above the header",
        ),
        ("period,times 2023-24\n1,1:15", 2, "13:15"),
        ("time,play\n05:00-09:00 PM,Jazz", 2, "17:00"),
        (
            "time,play\n03:00-05:30 PM,Jazz\n18:00-22:00,Rock",
            2,
            "15:00",
        ),
        ("time,volume\n08:00-09:00 PM,50", 2, "20:00"),
        ("days,time\nmon,8:00\n,9:00", 3, "merged cells"),
        ("day type,time\nshort,8:00\n,9:00", 3, "day type is missing"),
        ("time,mon,tue\n8:00,,", 2, "no day is marked"),
        ("start,end\n14:00,13:00", 2, "before the start"),
        ("time,sound,volume\n8:00,bell,30", 2, "only one of"),
        (
            "time,volume\n8:00,\n9:00,30",
            2,
            "no sound, music or volume",
        ),
        ("time,volume\n8:00,0.3", 2, "not a volume"),
        ("time,volume\n8:00,900", 2, "volume from 0"),
    ]);
}

#[test]
fn whatever_is_assumed_or_skipped_gets_a_warning() {
    for (text, part) in [
        ("8:00", "Monday to Friday"),
        ("8:00,Start\n9:00,Break", "column B as labels"),
        (
            "12:25 PM\n1:15 AM",
            "would continue the day as PM: 01:15 (line 2)",
        ),
        (
            "time,label,notes\n8:00,Start,only in winter",
            "ignores the column \"notes\"",
        ),
        ("label,time\nStart,8:00\nEnd,to be decided", "Line 3"),
        ("2027-03-01 8:00\nlabel,time\nStart,9:00", "Line 1"),
        ("time,rooms\n8:00,Gym\n9:00,", "all rooms"),
        ("time,active\n8:00,x\n9:00,", "are enabled"),
        ("time,day type\n8:00,shrot", "\"shrot\""),
    ] {
        let warnings = sheet(text).unwrap().warnings.join("\n");
        assert!(warnings.contains(part), "{text:?}: {warnings}");
    }
    assert_eq!(
        sheet("Bells\ndays,time\nmon,8:00").unwrap().warnings,
        [""; 0]
    );
}

#[test]
fn a_weekday_beside_regular_must_be_outside_the_default_days() {
    let import = |weekday: &str, days: &str| {
        let defaults = Defaults {
            days: Some(days.into()),
            ..Defaults::default()
        };
        let text = format!("period,regular,{weekday}\n1,8:00,9:00");
        read(text.as_bytes(), utf_8, &defaults)
    };
    let sheet = import("friday", "mon-thu").unwrap();
    assert_eq!(whens(&sheet), "mon-thu 08:00|fri 09:00");
    for days in ["mon-sat", "daily"] {
        let refusal = import("saturday", days).unwrap_err().to_string();
        assert!(refusal.contains("may include the days"), "{refusal}");
    }
}

#[test]
fn defaults_apply_only_where_a_row_leaves_them_open() {
    let defaults = Defaults {
        days: Some("sports mon-thu".into()),
        sound: Some("gong.mp3".into()),
        rooms: vec!["Hall".into()],
        ignores_unknown: false,
    };
    let text = b"time,days,sound,rooms\n8:00,,,\n9:00,fri,chime,Gym; Yard\n10:00,2027-03-01,,all";
    let sheet = read(text, utf_8, &defaults).unwrap();
    assert_eq!(
        whens(&sheet),
        "sports mon-thu 08:00|sports fri 09:00|2027-03-01 10:00"
    );
    let rules = sheet
        .rules
        .iter()
        .map(|(_, rule)| format!("{} {}", rule.sound().unwrap(), rule.rooms.join("+")));
    assert_eq!(
        Vec::from_iter(rules),
        ["gong.mp3 Hall", "chime Gym+Yard", "gong.mp3 "]
    );
}

#[test]
fn default_days_do_not_fill_a_merged_cell() {
    let defaults = Defaults {
        days: Some("mon-fri".into()),
        ..Defaults::default()
    };
    let refusal = read(b"day,time\nfri,8:30\n,12:15", utf_8, &defaults).unwrap_err();
    let text = refusal.to_string();
    assert!(
        text.contains("line 3") && text.contains("merged cells"),
        "{text}"
    );
}

#[test]
#[ignore = "slow"]
fn files_beyond_the_limits_or_of_another_kind_are_refused() {
    let rows = |count: usize| -> String {
        (0..count)
            .map(|n| format!("{}:{:02}:{:02}\n", 8 + n / 3600, n / 60 % 60, n % 60))
            .collect()
    };
    assert_eq!(sheet(&rows(MAX_RULES)).unwrap().rules.len(), MAX_RULES);
    for (text, part) in [
        (
            rows(MAX_RULES + 1),
            "line 2501: the file has more than 2500 rules",
        ),
        (rows(10_001), "more than 10000 rows"),
        ("8:00,".repeat(60), "columns"),
        (
            format!("8:00{}x\n", ",".repeat(50)).repeat(2_000),
            "100000 cells",
        ),
        (
            format!("8:00,{}\n", "x".repeat(30_000)).repeat(100),
            "2 MiB of text",
        ),
        ("x".repeat(40_000), "longer than 32 KiB"),
        (" ".repeat(MAX_BYTES + 1), "4 MiB"),
        ("PK\x03\x04".into(), "Save As"),
        ("%PDF-1.7".into(), "PDF file; copy its table"),
        ("\n<HTML><table><td>8:00".into(), "web page"),
        ("{\\rtf1 8:00}".into(), ".rtf"),
        ("BEGIN:VCALENDAR\nVERSION:2.0\n".into(), "schedule holidays"),
        (String::new(), "no times"),
        ("time,label\n".into(), "no times"),
    ] {
        let refusal = sheet(&text).unwrap_err().to_string();
        assert!(refusal.contains(part), "{refusal}");
    }
}

fn assert_round_trip(rules: &[Rule]) {
    let file = write(rules);
    let sheet = read(&file, utf_8, &Defaults::default()).unwrap();
    assert_eq!(
        Vec::from_iter(sheet.rules.into_iter().map(|(_, rule)| rule)),
        rules
    );
    // Excel splits at the list separator of its locale.
    for separator in *b",;" {
        let mut reader = csv::ReaderBuilder::new();
        let reader = reader
            .delimiter(separator)
            .flexible(true)
            .from_reader(&file[..]);
        for record in reader.into_records() {
            let is_formula = |cell: &str| cell.trim_start().starts_with(['=', '+', '-', '@']);
            assert!(!record.unwrap().iter().any(is_formula), "{}", utf_8(&file));
        }
    }
}

#[test]
fn export_of_every_kind_of_rule_is_read_back() {
    let ring = || Action::Announce("bell".into());
    let play = |shuffle| Action::Play {
        music: "Jazz".into(),
        shuffle,
    };
    let kinds = [
        ("mon-fri 12:30", ring()),
        ("01:15:30", ring()),
        ("short 08:00", ring()),
        ("regular mon,wed-fri 08:00", ring()),
        ("any sat 10:00-18:00 every 1h30m", ring()),
        ("2027-12-01..2027-12-24 12:00", ring()),
        ("exam 2027-01-02 00:00", ring()),
        ("08:00-06:00", play(true)),
        ("22:00", play(false)),
        ("22:00-02:00", Action::Volume(0)),
    ];
    let mut rules = kinds.map(|(when, action)| Rule::new(when.parse().unwrap(), action));
    rules[0].rooms = ["all", "Gym, north", "\"Q\"", "-"].map(Into::into).into();
    rules[1].is_enabled = false;
    rules[2].label = "=HYPERLINK(\"x\");+1".into();
    rules[4].label = ";8:00".repeat(20);
    rules[3].label = "7".into();
    rules[7].station = Some("bar".into());
    rules[8].station = Some(String::new());
    assert_round_trip(&rules);
    assert!(write(&rules).starts_with("\u{feff}day type,days,start (24h),".as_bytes()));
}

#[test]
fn row_with_music_rooms_a_volume_and_a_ramp_gives_one_rule_that_is_read_back() {
    let file = |ramp| {
        format!("days,start,end,play,rooms,volume,ramp\nmon-fri,07:00,07:30,Wake,Bedroom,30,{ramp}")
    };
    let rules = Vec::from_iter(
        sheet(&file("2m"))
            .unwrap()
            .rules
            .into_iter()
            .map(|(_, rule)| rule),
    );
    assert_eq!(
        (rules[0].music(), rules[0].ramp),
        (Some("Wake"), "2m".parse().ok())
    );
    assert_eq!((rules.len(), rules[0].volume()), (1, Some(30)));
    assert_eq!(rules[0].rooms, ["Bedroom"]);
    assert_round_trip(&rules);
    assert!(
        sheet(&file("2"))
            .unwrap_err()
            .to_string()
            .contains("with a unit")
    );
}

#[test]
fn music_and_its_volume_in_two_rows_are_joined_if_all_else_agrees() {
    let file = "days,start,end,play,volume,rooms,station\n\
        daily,07:00,07:30,,15,Attic,\n\
        daily,07:00,07:30,Wake,,Attic,\n\
        daily,08:00,23:00,Jazz,,,\n\
        daily,08:00,23:00,,25,,-\n\
        daily,08:00,23:00,,40,all,";
    let rules = sheet(file).unwrap().rules;
    let rules = Vec::from_iter(rules.iter().map(|(_, rule)| (rule.music(), rule.volume())));
    let expected = [(Some("Wake"), 15), (Some("Jazz"), 25), (None, 40)];
    assert_eq!(
        rules,
        expected.map(|(music, percent)| (music, Some(percent)))
    );
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn any_text_is_exported_harmlessly_and_read_back(
        texts in prop::array::uniform4("[=+@'\",;|#a8é-]([=+@'\",;|#a8:0 é-]{0,6}[=+@'\",;a0-])?"),
    ) {
        let [sound, room, other_room, label] = texts;
        let mut rule = Rule::new("mon 08:00".parse().unwrap(), Action::Announce(sound));
        rule.rooms = vec![room, other_room];
        rule.label = label;
        assert_round_trip(&[rule]);
    }

    #[test]
    #[ignore = "slow"]
    fn any_file_is_refused_or_gives_rules_that_can_be_exported(
        text in "(time|end|days|mon|short|rooms|8|12|:05|\\.|-| PM|x|é|\"|,|,|;|\n|\n| ){0,30}",
    ) {
        if let Ok(sheet) = sheet(&text) {
            assert_round_trip(&Vec::from_iter(sheet.rules.into_iter().map(|(_, rule)| rule)));
        }
    }
}
