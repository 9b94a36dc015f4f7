//! The body and the seeds of the `timetable` fuzz target.

#[path = "workbook_parts.rs"]
mod workbook_parts;

use jiff::tz::{TimeZone, offset};

use lanradio_core::site::Document;
use lanradio_media::text::as_text;
use lanradio_timetable::calendar_import::{Options, Plan};
use lanradio_timetable::spreadsheet::{self, Defaults};
use lanradio_timetable::{
    Days, Edit, MAX_LABEL_BYTES, Refusal, Rule, SpecialDay, Timetable, When, ics, parse_date,
};
use lanradio_wire::NodeId;

/// A holiday that the site has before a calendar is imported.
const HOLIDAY: &str = "2027-03-08..2027-03-19";

/// Gives the input to the parser that its first byte chooses. Returns that parser's name, and whether it has accepted the input.
pub(crate) fn run(input: &[u8]) -> (&'static str, bool) {
    let (kind, bytes) = input.split_first().unwrap_or((&0, &[]));
    let (name, result) = match kind % 4 {
        0 => ("when", when(bytes)),
        1 => ("spreadsheet", sheet(bytes)),
        2 => ("calendar", calendar(bytes)),
        _ => ("workbook", sheet(&workbook_parts::pack(bytes))),
    };
    if let Err(refusal) = &result {
        assert!(!refusal.to_string().contains(char::is_control), "{refusal}");
    }
    (name, result.is_ok())
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let event = |lines: &str| {
        format!("BEGIN:VCALENDAR|BEGIN:VEVENT|{lines}|END:VEVENT|END:VCALENDAR|")
            .replace('|', "\r\n")
    };
    let whens = [
        "exam mon-wed,fri 8:05 AM",
        "any 2027-12-01..2027-12-24 22:00-02:00:30 every 1h30m",
        "mon-fro 25:00",
    ];
    let sheets = [
        "day type,days,start (24h),end,every,sound,play,shuffle,volume,rooms,station,label,enabled\n\
         normal,sat,10:00,18:00,20m,bell,,,,\"Hall, Gym\",,'=1,yes\nany,daily,08:00,23:00,,,Jazz,yes,,,bar,,no\n\
         short,24.12.2027,22:00,,,,,,30,all,,,\n",
        "sep=;\nBells\n\nPeriod;Start;End;M;T;W;T;F\n1;8.05;8:50 AM;x;;x;;x\n# 2;9:00\nNote: ask the office\n",
        "Stunde\tMo-Do\tFreitag\n1\t11:30-12:15 PM\t-\n",
        "8:00|Start|chime\n12:30|Lunch|bell\n1:15|End|bell\n25:61|Typo|bell\n",
    ];
    let calendars = [
        "SUMMARY:Easter\\, he| re|DTSTART;VALUE=DATE:20270326|DURATION:P2W|BEGIN:VALARM|END:VALARM",
        "UID:a|DTSTART:20201126T000000|DTEND:20201127T000000|EXDATE:20271125|RDATE:20270301|\
         RRULE:FREQ=YEARLY;INTERVAL=1;BYMONTH=11;BYDAY=4TH;BYSETPOS=-1;WKST=SU;COUNT=9;UNTIL=20300101",
        "DTSTART:20270228T230000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE|RRULE:FREQ=MONTHLY;BYMONTHDAY=-1",
        "RECURRENCE-ID:20270301|STATUS:CANCELLED",
        "DTSTART:20270230",
    ];
    // The lines before a calendar map its titles.
    let imports = [
        "Week B=week-b\nTrip=ignore\nOld=\n".to_owned()
            + &event(
                "UID:b|SUMMARY:Week B|DTSTART:20270301|DURATION:P5D|RRULE:FREQ=WEEKLY;COUNT=5|END:VEVENT|\
                 X-WR-CALNAME:School|BEGIN:VEVENT|SUMMARY:Trip|DTSTART:20270302|END:VEVENT|\
                 BEGIN:VEVENT|SUMMARY:Easter|DTSTART:20270326|DTEND:20270401",
            ),
        event(
            "SUMMARY:Break\0|DTSTART;TZID=East:20270402T150000|DTEND:20270412T060000Z|END:VEVENT|\
             BEGIN:VEVENT|DTSTART:20190230|END:VEVENT|BEGIN:VEVENT|BEGIN:VALARM",
        ),
    ];
    let workbooks = [
        r#"<row r="2"><c r="A2" s="1"><v>0.375</v></c><c r="B2" s="2"><v>46447</v></c></row>"#,
        r#"<row r="2" hidden="1"><c r="A2" t="e"><f>A1/0</f><v>#DIV/0!</v></c><c r="B2" t="b"><v>1</v></c></row>"#,
    ]
    .map(workbook_parts::seed);
    let packed = [&[1], &workbook_parts::pack(workbooks[0].as_bytes())[..]].concat();
    let seed = |kind: u8, text: &str| [&[kind], text.as_bytes()].concat();
    whens
        .iter()
        .map(|text| seed(0, text))
        .chain(sheets.iter().map(|text| seed(1, text)))
        .chain(calendars.iter().map(|lines| seed(2, &event(lines))))
        .chain(imports.iter().map(|text| seed(2, text)))
        .chain(workbooks.iter().map(|parts| seed(3, parts)))
        .chain([packed, seed(3, "")])
        .collect()
}

fn when(bytes: &[u8]) -> Result<(), Refusal> {
    let when: When = String::from_utf8_lossy(bytes).parse()?;
    assert_eq!(when.to_string().parse(), Ok(when));
    Ok(())
}

fn sheet(file: &[u8]) -> Result<(), Refusal> {
    let read = |file: &[u8]| -> Result<Vec<Rule>, Refusal> {
        let sheet = spreadsheet::read(file, as_text, &Defaults::default())?;
        Ok(sheet.rules.into_iter().map(|(_, rule)| rule).collect())
    };
    let rules = read(file)?;
    let exported = spreadsheet::write(&rules);
    let again = read(&exported).expect("an export is read");
    assert_eq!(spreadsheet::write(&again), exported);
    let without_kinds = |rules: Vec<Rule>| {
        let without_kind = |rule| Rule {
            music_kind: None,
            ..rule
        };
        Vec::from_iter(rules.into_iter().map(without_kind))
    };
    assert_eq!(without_kinds(again), without_kinds(rules));
    Ok(())
}

/// Imports a calendar twice. No imported day may ring in the holiday, and the second import must change no day.
fn calendar(file: &[u8]) -> Result<(), Refusal> {
    let today = parse_date("2027-01-01")?;
    let place = ics::Place {
        today: Some(today),
        zone: TimeZone::fixed(offset(1)),
        find_zone: |name| Some(TimeZone::fixed(offset(if name == "UTC" { 0 } else { 12 }))),
    };
    let contents = ics::read(file, as_text, &place, ics::Answers::default())?;
    for item in &contents.items {
        assert!(item.title.len() <= MAX_LABEL_BYTES && !item.title.contains(char::is_control));
        for days in &item.days {
            assert_eq!(days.to_string().parse(), Ok(*days));
            assert!(days.last() >= Some(today));
        }
    }
    let text = String::from_utf8_lossy(file);
    let options = Options {
        mappings: text.lines().map_while(|line| line.parse().ok()).collect(),
        ..Options::default()
    };
    let holiday: Days = HOLIDAY.parse()?;
    let mut document = Document::default();
    let by_hand = SpecialDay {
        days: holiday,
        day_type: "holiday".parse()?,
        label: String::new(),
    };
    let before = apply(&mut document, Edit::AssignDays(vec![by_hand]))?;
    let plan = Plan::new(&before, &contents, options.clone(), Some(today));
    assert!(!plan.warnings.concat().contains(char::is_control));
    let after = apply(&mut document, Edit::ChangeDays(plan.changes))?;
    let dates = std::iter::successors(holiday.last(), |date| date.yesterday().ok());
    for date in dates.take_while(|date| holiday.contains(*date)) {
        assert!(after.calendar.day(date).0.is_holiday(), "{date}");
    }
    let again = Plan::new(&after, &contents, options, Some(today));
    assert_eq!((again.silenced, again.removed), (vec![], vec![]));
    assert_eq!(again.changes.count_new(&after), 0);
    Ok(())
}

/// Makes an edit, whose values must fit their fields and a backup. Returns the new timetable.
fn apply(document: &mut Document, edit: Edit) -> Result<Timetable, Refusal> {
    let effect = edit.effect(&Timetable::of(document, |_| None), document, None, 1)?;
    let fields = document.stamp(effect.changes, NodeId(1), None);
    for (key, field) in fields.expect("the values fit") {
        assert!(
            field
                .value
                .iter()
                .all(|value| Timetable::is_valid(&key, value))
        );
        document.merge(&key, &field);
    }
    Ok(Timetable::of(document, |_| None))
}
