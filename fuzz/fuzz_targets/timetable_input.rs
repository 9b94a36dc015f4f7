//! The body and the seeds of the `timetable` fuzz target.

use lanradio_media::text::as_text;
use lanradio_timetable::spreadsheet::{self, Defaults};
use lanradio_timetable::{DayType, MAX_LABEL_BYTES, Refusal, Rule, When, ics, parse_date};

/// Gives the input to the parser that its first byte chooses. Returns that parser's name, and whether it has accepted the input.
pub(crate) fn run(input: &[u8]) -> (&'static str, bool) {
    let (kind, bytes) = input.split_first().unwrap_or((&0, &[]));
    let (name, result) = match kind % 3 {
        0 => ("when", when(bytes)),
        1 => ("spreadsheet", sheet(bytes)),
        _ => ("calendar", calendar(bytes)),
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
        "8:00|Start|chime\n12:30|Lunch|bell\n1:15|End|bell\n",
    ];
    let calendars = [
        "SUMMARY:Easter\\, he| re|DTSTART;VALUE=DATE:20270326|DURATION:P2W|BEGIN:VALARM|END:VALARM",
        "UID:a|DTSTART:20201126T000000|DTEND:20201127T000000|EXDATE:20271125|RDATE:20270301|\
         RRULE:FREQ=YEARLY;INTERVAL=1;BYMONTH=11;BYDAY=4TH;BYSETPOS=-1;WKST=SU;COUNT=9;UNTIL=20300101",
        "DTSTART:20270228T230000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE|RRULE:FREQ=MONTHLY;BYMONTHDAY=-1",
        "RECURRENCE-ID:20270301|STATUS:CANCELLED",
        "DTSTART:20270230",
    ];
    let seed = |kind: u8, text: &str| [&[kind], text.as_bytes()].concat();
    whens
        .iter()
        .map(|text| seed(0, text))
        .chain(sheets.iter().map(|text| seed(1, text)))
        .chain(calendars.iter().map(|lines| seed(2, &event(lines))))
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
    assert_eq!(read(&spreadsheet::write(&rules)), Ok(rules));
    Ok(())
}

fn calendar(file: &[u8]) -> Result<(), Refusal> {
    let today = parse_date("2027-01-01")?;
    for day in ics::read(file, as_text, &DayType::holiday(), Some(today))?.days {
        assert_eq!(day.days.to_string().parse(), Ok(day.days));
        assert!(day.days.last() >= Some(today));
        assert!(day.label.len() <= MAX_LABEL_BYTES && !day.label.contains(char::is_control));
    }
    Ok(())
}
