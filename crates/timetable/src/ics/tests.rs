//! Tests of the iCalendar reader, on files as common programs write them.

use proptest::prelude::*;

use super::*;

/// Decodes as the program does, which recognises UTF-16 by its byte order mark.
fn decode(file: &[u8]) -> String {
    let units = file
        .as_chunks::<2>()
        .0
        .iter()
        .map(|unit| u16::from_le_bytes([unit[0], unit[1]]));
    let text = if file.starts_with(b"\xff\xfe") {
        String::from_utf16_lossy(&Vec::from_iter(units))
    } else {
        String::from_utf8_lossy(file).into()
    };
    text.replace("\r\n", "\n")
}

fn berlin(today: Option<Date>) -> Place {
    let find_zone = |name: &str| TimeZone::get(name).ok();
    Place {
        today,
        zone: find_zone("Europe/Berlin").unwrap(),
        find_zone,
    }
}

fn read_bytes(file: &[u8]) -> Result<Contents, Refusal> {
    read(
        file,
        decode,
        &berlin(Some(date(2027, 1, 1))),
        Answers::default(),
    )
}

/// A calendar with these events, in which bars separate the lines. The first event begins on line 2.
fn calendar(events: &[&str]) -> String {
    let events: String = events
        .iter()
        .map(|event| ["BEGIN:VEVENT|", event, "|END:VEVENT|"].concat())
        .collect();
    format!("BEGIN:VCALENDAR|{events}END:VCALENDAR|").replace('|', "\r\n")
}

fn holidays(events: &[&str]) -> Contents {
    read_bytes(calendar(events).as_bytes()).unwrap()
}

fn days(contents: &Contents) -> String {
    let days = BTreeSet::from_iter(contents.items.iter().flat_map(|item| &item.days));
    Vec::from_iter(days.iter().map(ToString::to_string)).join(" ")
}

#[test]
fn all_day_events_end_before_their_end_date() {
    for event in [
        "DTSTART;VALUE=DATE:20270301|DTEND;VALUE=DATE:20270306",
        "dtstart:2027-03-01|dtend:2027-03-06",
        "DTSTART;VALUE=DATE:20270301|DURATION:P5D",
        "DTSTART;TZID=\"(UTC+01:00) Berlin\":20270301T000000|DTEND;TZID=x:20270306T000000",
        "DTSTART:20270301T000000|DTEND:20270305T235959",
        "DTSTART:20270301T000000Z|DURATION:PT120H",
        "DTSTART:20270228T230000Z|DTEND:20270305T230000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE",
        "DTSTART:20270301T080000Z|DTEND:20270306T080000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE",
        "BEGIN:VALARM|DURATION:PT5M|END:VALARM|DTSTART:202703| 01|DURATION:P5D",
    ] {
        let holidays = holidays(&[event]);
        assert_eq!(days(&holidays), "2027-03-01..2027-03-05", "{event}");
        assert_eq!(holidays.warnings, [""; 0], "{event}");
    }
    for event in [
        "DTSTART:20270301",
        "DTSTART:20270301|DTEND:20270302",
        "DTSTART:20270301|DTEND:20270301",
    ] {
        assert_eq!(days(&holidays(&[event])), "2027-03-01", "{event}");
    }
}

/// Reads events that are given as `START-END`, in days of March 2027. The first is a Monday. Returns the days, and what is in doubt.
fn march(events: &str, answers: Answers) -> Result<String, Refusal> {
    let events = Vec::from_iter(events.split(' ').map(|event| {
        let (start, end) = event.split_once('-').unwrap();
        format!("DTSTART;VALUE=DATE:202703{start}|DTEND;VALUE=DATE:202703{end}")
    }));
    let file = calendar(&Vec::from_iter(events.iter().map(String::as_str)));
    let contents = read(file.as_bytes(), decode, &berlin(None), answers)?;
    let mut text = days(&contents).replace("2027-03-", "");
    if !contents.doubts.unclear_ends.is_empty() {
        text += " unclear";
    }
    if !contents.doubts.missing_ends.is_empty() {
        text += " missing";
    }
    Ok(text)
}

#[test]
fn meaning_of_end_dates_is_decided_once_for_a_file() {
    for (events, expected) in [
        ("01-05 08-12", "01..04 08..11"),
        ("01-01 08-12 15-21 23-24", "01 08..12 15..21 23..24"),
        ("08-12 31-31", "08..12 31"),
        ("01-01 06-15 18-20 23-24", "01 06..14 18..19 23"),
        ("01-01 03-03", "01 03"),
        ("01-01 08-12 15-20", "01 08..11 15..19 unclear"),
        ("01-01 08-10", "01 08..09 unclear"),
        ("27-27 06-15", "06..14 27 missing"),
    ] {
        let days = march(events, Answers::default());
        assert_eq!(days.as_deref(), Ok(expected), "{events}");
    }
}

#[test]
fn answers_settle_the_ends_or_are_refused() {
    let answers = |ends, day: Option<i8>| Answers {
        ends,
        last_day: day.map(|day| date(2027, 3, day)),
    };
    let (included, excluded) = (Some(Ends::Included), Some(Ends::Excluded));
    for (events, ends, last_day, expected) in [
        ("01-05", included, None, Some("01..05")),
        ("08-10 27-27", included, None, Some("08..10 27")),
        ("08-10 27-27", excluded, None, Some("08..09 27 missing")),
        ("08-10 27-27", excluded, Some(31), Some("08..09 27..31")),
        ("06-15 27-27", None, Some(27), Some("06..14 27")),
        ("06-15 27-27", None, Some(26), None),
        ("01-01 06-15", None, Some(31), None),
    ] {
        let days = march(events, answers(ends, last_day)).ok();
        assert_eq!(days.as_deref(), expected, "{events} {ends:?} {last_day:?}");
    }
}

#[test]
fn labels_are_unfolded_unescaped_and_cut() {
    let label = |summary: &str| {
        holidays(&[&format!("DTSTART:20270301|SUMMARY;LANGUAGE=de:{summary}")])
            .items
            .remove(0)
            .title
    };
    assert_eq!(
        label("Ostern\\, Fe| rien\\;\\nfrei: \\\\\x1b"),
        "Ostern, Ferien; frei: \\"
    );
    assert_eq!(label(&"€".repeat(50)), "€".repeat(33));
    let file = b"BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nDTSTART:20270301\r\nSUMMARY:\xe2\r\n \x82\xac1\r\nEND:VEVENT\r\nEND:VCALENDAR";
    assert_eq!(
        read_bytes(file).unwrap().items[0].title,
        "€1",
        "folded within a character"
    );
}

#[test]
fn events_that_are_left_out_are_named_in_warnings() {
    let holidays = holidays(&[
        "SUMMARY:Concert|DTSTART:20270301T190000|DTEND:20270301T210000",
        "SUMMARY:Trip|DTSTART:20270302|STATUS:CANCELLED",
        "SUMMARY:Autumn|DTSTART:20261020",
        "SUMMARY:Christmas|DTSTART:20261223|DTEND:20270102",
        "SUMMARY:Spring term|DTSTART:20270104|DTEND:20270327",
        "SUMMARY:Odd|DTSTART:20270401|RRULE:FREQ=YEARLY;BYWEEKNO=13",
    ]);
    assert_eq!(
        days(&holidays),
        "2026-12-23..2027-01-01 2027-01-04..2027-03-26 2027-04-01"
    );
    let named = ["Odd", "\"Concert\" (line 2)", "Trip", "Autumn"];
    assert_eq!(holidays.warnings.len(), named.len());
    for (warning, name) in holidays.warnings.iter().zip(named) {
        assert!(warning.contains(name), "{warning}");
    }
}

#[test]
fn repetitions_are_expanded_for_three_years() {
    for (start, rule, expected, continues) in [
        (
            "19700501",
            "YEARLY",
            "2027-05-01 2028-05-01 2029-05-01",
            true,
        ),
        ("20240229", "YEARLY", "2028-02-29", true),
        ("20250501", "YEARLY;COUNT=4", "2027-05-01 2028-05-01", false),
        (
            "20250501",
            "YEARLY;INTERVAL=2;UNTIL=20290501T000000Z",
            "2027-05-01 2029-05-01",
            false,
        ),
        (
            "20201126",
            "YEARLY;BYMONTH=11;BYDAY=4TH",
            "2027-11-25 2028-11-23 2029-11-22",
            true,
        ),
        (
            "20200525",
            "YEARLY;BYDAY=MO;BYMONTH=5;BYSETPOS=-1",
            "2027-05-31 2028-05-29 2029-05-28",
            true,
        ),
        (
            "20270129",
            "MONTHLY;BYDAY=-1FR;COUNT=3",
            "2027-01-29 2027-02-26 2027-03-26",
            false,
        ),
        (
            "20270131",
            "MONTHLY;COUNT=2",
            "2027-01-31 2027-03-31",
            false,
        ),
        (
            "20270303",
            "WEEKLY;INTERVAL=2;BYDAY=MO,WE;COUNT=3",
            "2027-03-03 2027-03-15 2027-03-17",
            false,
        ),
        (
            "20270301",
            "DAILY;UNTIL=20270302",
            "2027-03-01 2027-03-02",
            false,
        ),
    ] {
        let holidays = holidays(&[&format!("DTSTART:{start}|RRULE:FREQ={rule}")]);
        assert_eq!(days(&holidays), expected, "{rule}");
        let is_warned = holidays.warnings.concat().contains("up to 2030-01-01");
        assert_eq!(is_warned, continues, "{rule}");
    }
}

#[test]
fn single_repetitions_can_be_added_excluded_moved_and_cancelled() {
    let holidays = holidays(&[
        "UID:a|RECURRENCE-ID;VALUE=DATE:20270315|DTSTART:20270316",
        "UID:a|DTSTART:20270301|RRULE:FREQ=WEEKLY;COUNT=5|EXDATE:20270308,20270329|RDATE:20270601",
        "UID:a|RECURRENCE-ID:20270322|STATUS:CANCELLED",
    ]);
    assert_eq!(days(&holidays), "2027-03-01 2027-03-16 2027-06-01");
}

#[test]
fn several_calendars_in_a_file_are_merged() {
    let cancelled = calendar(&["DTSTART:20270303"]).replacen('\n', "\nMETHOD:CANCEL\n", 1);
    let both = calendar(&["DTSTART:20270302", "DTSTART:20270301"]);
    let file = [calendar(&["DTSTART:20270301"]), cancelled, both].join("\u{feff}");
    assert_eq!(
        days(&read_bytes(file.as_bytes()).unwrap()),
        "2027-03-01 2027-03-02"
    );
}

#[test]
fn event_with_times_counts_for_its_whole_days() {
    for (event, expected, warning) in [
        (
            "DTSTART:20270305T150000|DTEND:20270315T080000",
            "2027-03-06..2027-03-14",
            "whole days count",
        ),
        (
            "DTSTART:20270308T000000|DTEND:20270312T170000",
            "2027-03-08..2027-03-11",
            "whole days count",
        ),
        (
            "DTSTART:20270308T080000|DTEND:20270312T235900",
            "2027-03-09..2027-03-12",
            "whole days count",
        ),
        (
            "DTSTART:20270308T120000|DURATION:P2D",
            "2027-03-09",
            "whole days count",
        ),
        (
            "DTSTART:20261218T120000|DTEND:20270104T080000",
            "2026-12-19..2027-01-03",
            "whole days count",
        ),
        (
            "DTSTART:20270308T000100|DTEND:20270308T235900",
            "2027-03-08",
            "",
        ),
        // These are Berlin's midnights, before and after the clocks go forward.
        (
            "DTSTART:20270321T230000Z|DTEND:20270402T220000Z",
            "2027-03-22..2027-04-02",
            "",
        ),
        (
            "DTSTART:20270327T230000Z|DTEND:20270328T220000Z",
            "2027-03-28",
            "",
        ),
        (
            "DTSTART;TZID=America/New_York:20270301T200000|DTEND;TZID=\"America/New_York\":20270304T200000",
            "2027-03-03..2027-03-04",
            "whole days count",
        ),
        (
            "DTSTART:20270305T150000|DTEND:20270308T080000|RRULE:FREQ=WEEKLY;COUNT=3|EXDATE:20270312T150000",
            "2027-03-06..2027-03-07 2027-03-20..2027-03-21",
            "whole days count",
        ),
        (
            "DTSTART:20270308T080000|DTEND:20270309T170000",
            "",
            "no whole day",
        ),
        (
            "DTSTART:20200106T080000|DURATION:PT1H|RRULE:FREQ=DAILY",
            "",
            "no whole day",
        ),
        ("DTSTART:20270308T080000", "", "no whole day"),
        ("DTSTART:20261019T080000|DTEND:20261030T170000", "", "Past"),
    ] {
        let contents = holidays(&[event]);
        assert_eq!(days(&contents), expected, "{event}");
        let warnings = contents.warnings.concat();
        assert!(warnings.contains(warning), "{event}: {warnings}");
        assert_eq!(
            warnings.is_empty(),
            warning.is_empty(),
            "{event}: {warnings}"
        );
    }
}

#[test]
fn faulty_event_is_left_out_with_a_warning() {
    for (faulty, reason) in [
        (
            "DTSTART:20190230",
            "line 7: \"DTSTART:20190230\" is not a date",
        ),
        ("DTSTART:20190302|DTEND:20190301", "before its start"),
        ("DTSTART:20190301|DTEND:20910301", "more than a year"),
        (
            "DTSTART:20190301T080000|DTEND:20910301T080000",
            "more than a year",
        ),
        ("DTSTART:20270401|DURATION:soon", "not a duration"),
        ("DTSTART:20270401|EXDATE:never", "not a date"),
        ("DTSTART:99990101", "not a date"),
        ("DTSTART:20270101|RRULE:FREQ=DAILY", "too many repetitions"),
        ("LOCATION:Hall", "has no DTSTART"),
        (
            "DTSTART:20270401|BEGIN:VALARM",
            "\"BEGIN:VALARM\" has no end",
        ),
        (
            "DTSTART:20270401|BEGIN:VEVENT|DTSTART:20270302",
            "\"BEGIN:VEVENT\" has no end",
        ),
    ] {
        let faulty = format!("SUMMARY:Odd|{faulty}");
        let contents = holidays(&["DTSTART:20270301", &faulty, "DTSTART:20270302"]);
        assert_eq!(days(&contents), "2027-03-01 2027-03-02", "{faulty}");
        assert_eq!(contents.items[1].state, State::Faulty, "{faulty}");
        let [warning] = &contents.warnings[..] else {
            panic!("{faulty}: {:?}", contents.warnings);
        };
        assert!(
            warning.contains("\"Odd\"") && warning.contains(reason),
            "{warning}"
        );
    }
    let headless = holidays(&["DTSTART:20270301|END:VEVENT|DTSTART:20270401"]);
    assert_eq!(days(&headless), "2027-03-01");
    assert!(headless.warnings[0].contains("has no beginning"));
}

#[test]
fn warnings_about_faulty_events_are_limited() {
    let mut events = vec!["DTSTART:never"; NAMED_FAULTS + 5];
    events.push("DTSTART:20270301");
    let warnings = holidays(&events).warnings;
    assert_eq!(warnings[NAMED_FAULTS..], ["Further faulty events: 5."]);
}

#[test]
fn zero_bytes_are_skipped_with_a_warning() {
    let file = calendar(&["SUMMARY:Easter|DTSTART:20270301"]);
    let wide = |text: &str| {
        let marked = format!("\u{feff}{text}");
        Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes))
    };
    let unmarked = read_bytes(&wide(&file)[2..]).unwrap_err().to_string();
    assert!(unmarked.contains("without a byte order mark"), "{unmarked}");
    for (bytes, has_zeros) in [
        (format!("{file}\0").into_bytes(), true),
        (format!("\0{file}{}", "\0".repeat(4_000)).into_bytes(), true),
        (
            file.replace("Easter", "Eas\0ter")
                .replace("0301", "0301\0")
                .into_bytes(),
            true,
        ),
        (wide(&file.replace("Easter", "Easter\0")), true),
        (wide(&file), false),
    ] {
        let contents = read_bytes(&bytes).unwrap();
        assert_eq!(days(&contents), "2027-03-01");
        assert_eq!(contents.items[0].title, "Easter");
        assert_eq!(contents.warnings.concat().contains("zero bytes"), has_zeros);
    }
}

#[test]
#[ignore = "slow"]
fn files_without_a_readable_event_are_refused_with_the_line() {
    let never = "DTSTART:19700101|RRULE:FREQ=YEARLY;COUNT=2;BYMONTH=13";
    for (file, expected) in [
        (
            calendar(&["DTSTART:20270230"]),
            "line 3: \"DTSTART:20270230\" is not a date",
        ),
        (calendar(&["DTSTART:01/02/2027"]), "is not a date"),
        (calendar(&["DTSTART:20270302|DTEND:20270301"]), "line 4: "),
        (
            calendar(&["DTSTART:20270301|DTEND:20720301"]),
            "more than a year",
        ),
        (
            calendar(&["DTSTART:20270301|DURATION:P99999999W"]),
            "not a duration",
        ),
        (calendar(&["DTSTART:99991231"]), "line 2: "),
        (calendar(&["SUMMARY:Easter"]), "has no DTSTART"),
        (
            calendar(&["DTSTART:20270301"]).replace("END:VCALENDAR", ""),
            "line 1: \"BEGIN:VCALENDAR\" has no end",
        ),
        (
            calendar(&["DTSTART:20270301"]).replace("END:VEVENT", ""),
            "line 2: ",
        ),
        (calendar(&["DTSTART:20270101|RRULE:FREQ=DAILY"]), "too many"),
        (calendar(&[never; 100]), "too many"),
        (
            calendar(&["DTSTART:20270101|RRULE:FREQ=WEEKLY"; 100]),
            "too many events",
        ),
        (
            "<html>Please sign in</html>".into(),
            "not an iCalendar file",
        ),
        ("a\n".repeat(200_001), "200000 lines"),
        (" ".repeat(MAX_BYTES + 1), "4 MiB"),
    ] {
        let refusal = read_bytes(file.as_bytes()).unwrap_err().to_string();
        assert!(refusal.contains(expected), "{refusal}");
    }
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn dates_and_rules_at_the_ends_of_their_ranges_never_panic(
        start in "(00000101|20270131|99991231)(T000000Z?|T120000Z|T235960Z)?",
        end in "(DTEND:(00000101|20270201|99991231T235959Z)|DURATION:-?P(1D|366D|7304484D|19998Y)|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE)",
        rule in "(DAILY|WEEKLY|MONTHLY|YEARLY)(;(INTERVAL|COUNT|BYMONTH|BYMONTHDAY|BYSETPOS)=(0|2|-32768|65535)|;BYDAY=(-32768|53|é)?SU){0,3}",
        today in prop::option::of(prop::sample::select(vec![Date::MIN, date(2027, 1, 1), Date::MAX])),
    ) {
        let file = calendar(&[&format!("DTSTART:{start}|{end}|RRULE:FREQ={rule};COUNT=9")]);
        let _ = read(file.as_bytes(), decode, &berlin(today), Answers::default());
    }
}
