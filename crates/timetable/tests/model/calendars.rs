//! Imports of calendars: titles, holidays, later versions, and days that release 0.1.2 has stored.

use std::collections::BTreeMap;

use jiff::ToSpan;
use jiff::civil::{Date, date};
use jiff::tz::TimeZone;
use proptest::prelude::*;

use crate::site::{Site, at, bell, special};
use lanradio_timetable::calendar_import::{Options, Plan};
use lanradio_timetable::{Edit, MAX_TITLES, Refusal, SpecialDay, Timetable, ics};
use lanradio_wire::site::{Key, Value};

/// Week B is 8 to 12 March, 22 to 26 March, and 5 to 9 April.
const WEEK_B: &str = "b,Week B,20270308,5,RRULE:FREQ=WEEKLY;INTERVAL=2;COUNT=3";
/// 17 March to 6 April.
const BREAK: &str = "s,Spring break,20270317,21";
const WEEK_B_AROUND_BREAK: [&str; 3] = [
    "2027-03-08..2027-03-12 week-b",
    "2027-03-17..2027-04-06 holiday",
    "2027-04-07..2027-04-09 week-b",
];

/// A school on Monday 2027-03-01.
fn school() -> Site {
    Site::new(
        "UTC",
        ["mon-fri 08:30", "short 08:30", "any 18:00"].map(bell),
    )
}

/// The plan for a file whose events are `UID,TITLE,START,DAYS`, perhaps with a further line. `words` are mappings, or `type:`, `file:` and
/// `name:` for the options, or `own:` for the name in the file.
fn plan(site: &Site, events: &[&str], words: &[&str]) -> Plan {
    let mut file = String::from("BEGIN:VCALENDAR\n");
    let mut options = Options::default();
    for word in words {
        match word.split_once(':') {
            Some(("own", name)) => file += &format!("X-WR-CALNAME:{name}\n"),
            Some(("type", name)) => options.default = Some(name.parse().unwrap()),
            Some(("file", name)) => options.file_name = Some(name.into()),
            Some(("name", name)) => options.name = Some(name.into()),
            _ => options.mappings.push(word.parse().unwrap()),
        }
    }
    for event in events {
        let [uid, title, start, days, more @ ..] = &Vec::from_iter(event.split(','))[..] else {
            panic!("{event}");
        };
        file += &format!(
            "BEGIN:VEVENT\nUID:{uid}\nSUMMARY:{title}\nDTSTART:{start}\nDURATION:P{days}D\n"
        );
        file += &format!("{}\nEND:VEVENT\n", more.concat());
    }
    file += "END:VCALENDAR\n";
    let place = ics::Place {
        today: site.now.map(|now| TimeZone::UTC.to_datetime(now).date()),
        zone: TimeZone::UTC,
        find_zone: |_| None,
    };
    let decode = |file: &[u8]| String::from_utf8_lossy(file).into();
    let contents = ics::read(file.as_bytes(), decode, &place, ics::Answers::default()).unwrap();
    Plan::new(&site.table(), &contents, options, place.today)
}

fn import(site: &mut Site, events: &[&str], words: &[&str]) -> Plan {
    let plan = plan(site, events, words);
    site.edit(Edit::ChangeDays(plan.changes.clone())).unwrap();
    plan
}

/// The special days, which release 0.1.2 must read alike.
fn days(site: &Site) -> Vec<String> {
    let special = site.table().calendar.special;
    assert_eq!(special, as_legacy(site));
    special
        .iter()
        .map(|day| format!("{} {}", day.days, day.day_type))
        .collect()
}

/// The special days as release 0.1.2 reads them: it skips unknown members, and the latest row for the same days counts.
fn as_legacy(site: &Site) -> Vec<SpecialDay> {
    let mut fields = Vec::from_iter(
        site.document
            .fields()
            .filter(|(key, _)| key.table == "days"),
    );
    fields.sort_by_key(|(_, field)| field.stamp);
    let mut latest = BTreeMap::new();
    for (_, field) in fields {
        if let Some(Value::Text(text)) = &field.value {
            let day: SpecialDay = serde_json::from_str(text).unwrap();
            latest.insert(day.days, day);
        }
    }
    latest.into_values().collect()
}

fn write_as_legacy(site: &mut Site, row: u32, day_type: &str, days: &str, label: &str) {
    let text = format!(r#"{{"days":"{days}","type":"{day_type}","label":"{label}"}}"#);
    let key = Key::new("days", &format!("{row:06x}"), "day");
    site.write(vec![(key, Some(Value::Text(text)))]);
}

fn silenced(plan: &Plan) -> Vec<String> {
    let groups = plan.silenced.iter();
    let dates = groups.flat_map(|one| one.dates.iter().map(|date| format!("{} {date}", one.label)));
    dates.collect()
}

#[track_caller]
fn assert_says(warnings: &[String], words: &[&str]) {
    let says = |warning: &String| words.iter().all(|word| warning.contains(word));
    assert!(warnings.iter().any(says), "{warnings:#?}");
}

#[test]
fn only_the_user_makes_a_title_a_holiday() {
    let undecided = |plan: Plan| {
        let titles = plan.titles.iter().filter(|one| one.is_undecided);
        let titles = Vec::from_iter(titles.map(|one| one.title.clone()));
        assert_eq!(plan.check().is_ok(), titles.is_empty());
        titles.join(",")
    };
    let mut site = school();
    let term = "t,Summer term,20270407,82";
    let events = [BREAK, term, "c,Concert,20270309T190000,0"];
    for (words, expected) in [
        (&[][..], "Spring break,Summer term"),
        (&["summer term=ignore"], "Spring break"),
        (&["Spring break=holiday", "Summer term=ignore"], ""),
        (&["type:holiday"], ""),
        (&["type:ignore"], ""),
    ] {
        assert_eq!(undecided(plan(&site, &events, words)), expected);
    }
    let refusal = plan(&site, &events, &[]).check().unwrap_err().to_string();
    assert_says(&[refusal], &["Summer term", "--map", "--ignore", "--type"]);

    // The default of the last import settles only the days that it has stored.
    import(&mut site, &[BREAK], &["type:holiday"]);
    assert_eq!(undecided(plan(&site, &[BREAK], &[])), "");
    assert_eq!(undecided(plan(&site, &events, &[])), "Summer term");
    import(&mut site, &events, &["Summer term=ignore"]);
    assert_eq!(undecided(plan(&site, &events, &[])), "");
}

#[test]
fn title_that_names_a_day_type_of_the_site_gets_it() {
    let rules = ["mon-fri 08:30", "short 08:30", "2-hour-delay 10:30"];
    let site = Site::new("UTC", rules.map(bell));
    let events = [
        "1,2-Hour Delay,20270302,1",
        "2,Short Day,20270303,1",
        "3,Regular,20270304,1",
        "4,Exam,20270305,1",
    ];
    for (words, expected) in [
        (&[][..], "2-hour-delay short normal undecided"),
        (&["type:holiday"], "2-hour-delay short normal holiday"),
        (&["type:ignore"], "2-hour-delay short normal ignore"),
        (
            &["short day=ignore"],
            "2-hour-delay ignore normal undecided",
        ),
    ] {
        let titles = plan(&site, &events, words).titles;
        let fates = titles.iter().map(|one| {
            if one.is_undecided {
                "undecided".into()
            } else {
                one.choice.to_string()
            }
        });
        assert_eq!(Vec::from_iter(fates).join(" "), expected);
    }
}

#[test]
fn ends_in_doubt_refuse_the_import_unless_their_events_are_ignored() {
    let summer = "s,Summer,20270703,0,DTEND:20270703";
    for (end, title, flag) in [
        ("0322", "Summer", "--last-day"),
        ("0324", "Spring", "--ends"),
    ] {
        let spring = format!("b,Spring,20270306,0,DTEND:2027{end}");
        let events = [&*spring, summer];
        let refusal = plan(&school(), &events, &["type:holiday"]).check();
        assert_says(&[refusal.unwrap_err().to_string()], &[title, flag]);
        let words = ["type:holiday", &format!("{title}=ignore")];
        assert_eq!(plan(&school(), &events, &words).check(), Ok(()));
    }
}

#[test]
fn plan_lists_each_title_and_each_school_day_that_loses_its_bells() {
    let mut site = school();
    site.assign("holiday", "2027-03-15");
    let events = [
        "1,Half term,20270311,6",
        "2,Early dismissal,20270303,1",
        "3,EARLY  DISMISSAL,20270304,1",
        "4,Picture day,20270305,1",
        "5,Exams,20270308,1",
        "6,Concert,20270309T190000,0",
        "7,Last year,20260309,1",
    ];
    let plan = plan(
        &site,
        &events,
        &["early dismissal=short", "Picture day=ignore", "Exams=exam"],
    );
    let titles = plan.titles.iter();
    let titles = titles.map(|one| format!("{} {} {}", one.title, one.choice, one.days.len()));
    let expected = [
        "Early dismissal short 2",
        "Picture day ignore 1",
        "Exams exam 1",
        "Half term holiday 1",
        "Concert holiday 0",
    ];
    assert_eq!(Vec::from_iter(titles), expected);
    let expected = [
        "Exams 2027-03-08",
        "Half term 2027-03-11",
        "Half term 2027-03-12",
        "Half term 2027-03-16",
    ];
    assert_eq!(silenced(&plan), expected);
}

#[test]
fn weekdays_are_school_days_until_the_site_has_bells() {
    let plan = plan(&Site::new("UTC", []), &["1,Closed,20270226,5"], &[]);
    assert_eq!(silenced(&plan), ["Closed 2027-03-01", "Closed 2027-03-02"]);
}

#[test]
fn choices_are_remembered_at_other_nodes_and_in_backups_until_they_are_forgotten() {
    let mut site = school();
    let events = [
        "1,A Day,20270302,1",
        "2,B Day,20270303,1",
        "3,Trip,20270304,1",
    ];
    let first = import(
        &mut site,
        &events,
        &["A Day=a", "B Day=b", "Trip=ignore", "Tirp=short"],
    );
    assert_says(&first.warnings, &["no event", "\"Tirp\""]);
    let mut backup = Timetable::backup(&site.document);
    backup.retain(|(key, _)| key.table != "settings");
    assert!(
        backup
            .iter()
            .all(|(key, value)| Timetable::is_valid(key, value))
    );
    let mut restored = Site::empty();
    restored.write(
        backup
            .into_iter()
            .map(|(key, value)| (key, Some(value)))
            .collect(),
    );
    for mut other in [site.fork(), restored] {
        let later = [
            "1,A Day,20270309,1",
            "2,b day,20270310,1",
            "3,Trip,20270311,1",
        ];
        import(&mut other, &later, &[]);
        assert_eq!(days(&other), ["2027-03-09 a", "2027-03-10 b"]);
        import(&mut other, &later, &["trip=", "A Day=ignore"]);
        assert_eq!(days(&other), ["2027-03-10 b", "2027-03-11 holiday"]);
        assert_eq!(other.table().title_choices.len(), 3);
    }
}

#[test]
fn type_of_a_calendar_is_remembered() {
    let mut site = school();
    import(&mut site, &["b,Week B,20270308,5"], &["type:week-b"]);
    import(&mut site, &["b,Week B,20270315,5"], &[]);
    assert_eq!(days(&site), ["2027-03-15..2027-03-19 week-b"]);
}

#[test]
fn rarer_title_decides_a_date_that_two_titles_share() {
    let mut site = school();
    let events = [
        "1,A Day,20270302,1,RRULE:FREQ=WEEKLY;COUNT=2",
        "2,Early,20270309,1",
    ];
    let plan = import(&mut site, &events, &["A Day=a", "Early=short"]);
    assert_eq!(days(&site), ["2027-03-02 a", "2027-03-09 short"]);
    assert_says(&plan.warnings, &["another type", "2027-03-09"]);
}

#[test]
fn rotation_is_left_out_of_a_holiday_in_any_order() {
    let rotation = |site: &mut Site| import(site, &[WEEK_B], &["type:week-b"]).warnings;
    let holiday = |site: &mut Site| import(site, &[BREAK], &[]).warnings;
    let both = |site: &mut Site| import(site, &[WEEK_B, BREAK], &["Week B=week-b"]).warnings;
    let by_hand = |site: &mut Site| {
        let day = SpecialDay {
            label: "Spring break".into(),
            ..special("holiday", "2027-03-17..2027-04-06")
        };
        site.edit(Edit::AssignDays(vec![day])).unwrap().warnings
    };
    type Step = fn(&mut Site) -> Vec<String>;
    let orders: [[Step; 2]; 5] = [
        [holiday, rotation],
        [rotation, holiday],
        [by_hand, rotation],
        [rotation, by_hand],
        [both, both],
    ];
    for [first, second] in orders {
        let mut site = school();
        first(&mut site);
        let warnings = second(&mut site);
        assert_eq!(days(&site), WEEK_B_AROUND_BREAK);
        let dates = "2027-03-22..2027-03-26, 2027-04-05..2027-04-06";
        assert_says(&warnings, &["\"Spring break\"", "\"Week B\"", dates]);
    }
}

#[test]
fn holiday_beats_an_imported_day_with_the_same_dates() {
    let mut site = school();
    import(&mut site, &["a,A Day,20270302,1"], &["type:a"]);
    let plan = import(&mut site, &["t,Training,20270302,1"], &[]);
    assert_says(&plan.warnings, &["\"Training\"", "\"A Day\"", "2027-03-02"]);
    import(&mut site, &["a,A Day,20270302,1"], &["type:a"]);
    assert_eq!(days(&site), ["2027-03-02 holiday"]);
}

#[test]
fn rotation_returns_to_the_dates_that_a_holiday_has_left() {
    let mut site = school();
    import(&mut site, &[WEEK_B], &["type:week-b", "own:Weeks"]);
    import(&mut site, &[BREAK], &[]);
    let moved = import(&mut site, &["s,Spring break,20270412,12"], &[]);
    assert_says(&moved.warnings, &["import them again", "\"Weeks\""]);
    import(&mut site, &[WEEK_B], &["own:Weeks"]);
    assert_eq!(
        days(&site)[1..3],
        [
            "2027-03-22..2027-03-26 week-b",
            "2027-04-05..2027-04-09 week-b"
        ]
    );
}

#[test]
fn days_made_by_hand_stay_and_are_named() {
    let mut site = school();
    site.assign("exam", "2027-03-18");
    site.assign("normal", "2027-05-03");
    site.assign("holiday", "2027-05-04");
    let events = [BREAK, "1,May day,20270503,1", "2,Training,20270504,1"];
    let plan = import(&mut site, &events, &["own:School"]);
    assert_says(&plan.warnings, &["keep it: 2027-03-18, 2027-05-03"]);
    import(&mut site, &[], &["own:School"]);
    assert_eq!(
        days(&site),
        ["2027-03-18 exam", "2027-05-03 normal", "2027-05-04 holiday"]
    );
}

#[test]
fn new_version_of_a_calendar_replaces_the_old_one() {
    let first = ["t,Training,20270308,1", "h,Half term,20270531,1"];
    let moved = ["t,Training,20270315,1", "h,Half term,20270531,1"];
    let new_uids = ["x,Training,20270315,1", "y,Half term,20270531,1"];
    let retitled = ["t,Inset day,20270315,1", "h,Break,20270531,1"];
    let unrelated = ["x,Inset day,20270315,1", "y,Break,20270531,1"];
    let one_deleted = ["x,Inset day,20270315,1", "h,Half term,20270531,1"];
    for (before, events, after) in [
        ("file:a.ics", moved, "file:a (1).ics"),
        ("file:a.ics", one_deleted, "file:a (1).ics"),
        ("file:a.ics", new_uids, "file:a.ics"),
        ("file:a.ics", retitled, "file:a.ics"),
        ("own:School", new_uids, "own:school"),
        ("own:School", moved, "own:Our school"),
        ("name:Mine", unrelated, "name:Mine"),
        ("name:Mine", moved, "file:a.ics"),
    ] {
        let mut site = school();
        assert!(!import(&mut site, &first, &[before]).is_known);
        let plan = import(&mut site, &events, &[after]);
        assert_eq!(
            days(&site),
            ["2027-03-15 holiday", "2027-05-31 holiday"],
            "{events:?} {after}"
        );
        let removed = Vec::from_iter(plan.removed.iter().map(|day| day.days.to_string()));
        assert_eq!(removed, ["2027-03-08"]);
        assert_eq!(silenced(&plan).len(), 1);
    }
}

#[test]
fn calendar_that_shares_only_a_name_or_one_event_replaces_nothing() {
    let first = [
        "a,Fair,20270308,1",
        "b,Easter,20270326,1",
        "c,Half term,20270531,1",
    ];
    let next_year = [
        "a,Fair,20280508,1",
        "b,Easter,20280414,1",
        "c,Half term,20280529,1",
    ];
    for (before, events, after) in [
        ("own:Calendar", &["x,Trip,20270406,1"][..], "own:Calendar"),
        ("file:district.ics", &first[..1], "file:fair.ics"),
        ("file:a.ics", &next_year, "file:a.ics"),
    ] {
        let mut site = school();
        import(&mut site, &first, &[before]);
        assert_eq!(import(&mut site, events, &[after]).removed, [], "{after}");
    }
}

#[test]
fn moved_event_is_recognised_although_the_new_version_is_shorter() {
    let mut site = school();
    import(
        &mut site,
        &["t,Training,20270308,1", "x,Trip,20271220,1"],
        &["file:a.ics"],
    );
    import(&mut site, &["t,Training,20270315,1"], &["file:a.ics"]);
    assert_eq!(days(&site), ["2027-03-15 holiday"]);
}

#[test]
fn other_calendar_replaces_nothing() {
    let first = ["1,Half term,20270531,5", "2,Summer,20270722,40"];
    let numbered_alike = ["1,Trip,20270601,1", "2,Fair,20270701,1"];
    let unrelated = ["x,Trip,20270607,1", "y,Fair,20270701,1"];
    let next_year = ["2,Summer,20270722,40", "4,Summer,20280722,40"];
    let same_titles = ["x,Half term,20270524,5", "y,Summer,20270715,40"];
    for (before, events, after) in [
        ("file:a.ics", unrelated, &["file:a.ics"][..]),
        ("file:a.ics", numbered_alike, &["file:b.ics"]),
        ("file:a.ics", same_titles, &["file:b.ics"]),
        ("own:North", same_titles, &["own:South"]),
        ("own:North", numbered_alike, &["own:South"]),
        ("own:School", next_year, &["own:School"]),
        ("own:Calendar", unrelated, &["own:Calendar", "type:short"]),
        ("own:School", first, &["own:School", "name:Second"]),
    ] {
        let mut site = school();
        import(&mut site, &first, &[before]);
        let old = site.table().assignments;
        assert!(
            !import(&mut site, &events, after).is_known,
            "{events:?} {after:?}"
        );
        let new = site.table().assignments;
        assert!(
            old.iter().all(|one| new.contains(one)),
            "{events:?} {after:?}"
        );
    }
}

#[test]
fn day_that_two_calendars_share_stays_until_both_drop_it() {
    let mut site = school();
    import(&mut site, &["n,May day,20270503,1"], &["own:North"]);
    import(&mut site, &["s,Bank holiday,20270503,1"], &["own:South"]);
    let mut removed_by_hand = site.clone();
    assert_eq!(import(&mut site, &[], &["own:South"]).removed, []);
    assert_eq!(days(&site), ["2027-05-03 holiday"]);
    import(&mut site, &[], &["own:North"]);
    assert_eq!(days(&site), [""; 0]);
    removed_by_hand
        .edit(Edit::UnassignDays("2027-05-03".parse().unwrap()))
        .unwrap();
    assert_eq!(days(&removed_by_hand), [""; 0]);
}

#[test]
fn past_days_and_those_of_an_event_that_became_faulty_stay() {
    let mut site = school();
    import(
        &mut site,
        &["1,Past,20270302,1", "2,Odd,20270503,1", "3,Good,20270504,1"],
        &[],
    );
    site.now = Some(at("2027-04-01T06:00Z"));
    import(&mut site, &["2,Odd,20270532,1", "3,Good,20270505,1"], &[]);
    assert_eq!(
        days(&site),
        [
            "2027-03-02 holiday",
            "2027-05-03 holiday",
            "2027-05-05 holiday"
        ]
    );
}

#[test]
fn versions_imported_on_both_sides_of_a_partition_are_replaced_together() {
    let mut left = school();
    let mut right = left.fork();
    import(&mut left, &["t,Training,20270308,1"], &["Training=exam"]);
    import(
        &mut right,
        &["t,Training,20270315,1", "f,Fair,20270316,1"],
        &["Fair=short"],
    );
    left.merge(&right);
    import(
        &mut left,
        &["t,Training,20270322,1", "f,Fair,20270316,1"],
        &[],
    );
    assert_eq!(days(&left), ["2027-03-16 short", "2027-03-22 exam"]);
}

#[test]
fn days_that_an_older_release_imported_are_taken_over_or_named() {
    let mut site = school();
    write_as_legacy(&mut site, 1, "holiday", "2027-03-02", "Early");
    write_as_legacy(&mut site, 2, "holiday", "2027-03-03", "Trip");
    write_as_legacy(&mut site, 3, "holiday", "2027-03-04", "Training");
    write_as_legacy(&mut site, 4, "normal", "2027-03-05", "Fair");
    let events = [
        "1,Early,20270302,1",
        "2,Trip,20270303,1",
        "3,Training,20270311,1",
        "4,Fair,20270305,1",
    ];
    let plan = import(&mut site, &events, &["Early=short", "Trip=ignore"]);
    let expected = [
        "2027-03-02 short",
        "2027-03-04 holiday",
        "2027-03-05 normal",
        "2027-03-11 holiday",
    ];
    assert_eq!(days(&site), expected);
    assert_says(&plan.warnings, &["older lanradio", "2027-03-04"]);
}

#[test]
fn longest_texts_fit_into_a_field() {
    let mut site = school();
    let (quotes, day_type) = ("\"".repeat(200), "x".repeat(32));
    let words = [
        format!("name:{quotes}"),
        format!("type:{day_type}"),
        format!("{quotes}={day_type}"),
    ];
    import(
        &mut site,
        &[&format!("1,{quotes},20270302,2")],
        &words.each_ref().map(|word| &**word),
    );
    assert_eq!(days(&site), [format!("2027-03-02..2027-03-03 {day_type}")]);
}

#[test]
fn calendar_beyond_the_limits_is_previewed_but_refused() {
    let mut site = school();
    let events = [
        "a,A Day,20270301,1,RRULE:FREQ=DAILY;INTERVAL=2",
        "b,B Day,20270302,1,RRULE:FREQ=DAILY;INTERVAL=2",
    ];
    let titles = Vec::from_iter((0..=MAX_TITLES).map(|number| format!("{number}=ignore")));
    let too_many_days = plan(&site, &events, &[]);
    assert_eq!(too_many_days.titles.len(), 2);
    assert_says(&too_many_days.warnings, &["does not fit"]);
    let too_many_titles = plan(
        &site,
        &[],
        &Vec::from_iter(titles.iter().map(String::as_str)),
    );
    for plan in [too_many_days, too_many_titles] {
        assert!(matches!(
            site.edit(Edit::ChangeDays(plan.changes)),
            Err(Refusal::Full(_))
        ));
    }
    import(&mut site, &events, &["B Day=ignore"]);
}

fn march(day: u8) -> Date {
    date(2027, 3, 1) + i64::from(day).days()
}

proptest! {
    /// Each step imports a calendar of its own, or assigns a holiday by hand.
    #[test]
    #[ignore = "slow"]
    fn no_imported_day_rings_in_a_holiday(
        steps in prop::collection::vec((0..4_usize, 0..20_u8, 1..10_u8), 1..8),
    ) {
        let mut site = school();
        for (number, &(kind, start, length)) in steps.iter().enumerate() {
            let event = format!("{number},Event {number},{},{length}", march(start));
            if let Some(day_type) = ["type:a", "type:b", "type:holiday"].get(kind) {
                import(&mut site, &[&event], &[day_type]);
            } else {
                site.assign("holiday", &format!("{}..{}", march(start), march(start + length - 1)));
            }
        }
        days(&site);
        let calendar = site.table().calendar;
        for day in 0..30 {
            let covering = steps.iter().filter(|(_, start, length)| (*start..start + length).contains(&day));
            let highest_kind = covering.map(|(kind, ..)| *kind).max();
            let (day_type, _) = calendar.day(march(day));
            prop_assert_eq!(day_type.is_holiday(), highest_kind >= Some(2), "{}", day);
            prop_assert_eq!(day_type.is_normal(), highest_kind.is_none(), "{}", day);
        }
    }
}
