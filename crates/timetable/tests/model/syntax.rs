//! Tests of the syntax of rules, and of the rooms that a rule addresses.

use proptest::prelude::*;

use crate::site::{bell, volume};
use lanradio_timetable::{Action, DayType, Days, Rule, RuleId, SoundId, When, parse_time};
use lanradio_wire::site::SpeakerId;

#[test]
fn lenient_forms_are_shown_in_one_form() {
    for (typed, shown) in [
        ("8:00", "daily 08:00"),
        ("  Monday – Friday   8.05 ", "mon-fri 08:05"),
        ("Sat, Sun 9:30", "sat,sun 09:30"),
        ("mon wed thurs fri 8:05 PM", "mon,wed-fri 20:05"),
        ("fri-mon 12 a.m.", "mon,fri-sun 00:00"),
        ("weekdays 12:30pm", "mon-fri 12:30"),
        ("every day 08:00:30", "daily 08:00:30"),
        ("every Tuesday 9 AM - 5 PM", "tue 09:00-17:00"),
        ("18:00-24:00", "daily 18:00-00:00"),
        (
            "sat 10:00-18:00 every 90 minutes",
            "sat 10:00-18:00 every 1h30m",
        ),
        ("22:00-02:00 every hour", "daily 22:00-02:00 every 1h"),
        ("Short daily 08:00", "short 08:00"),
        ("normal mon 08:00", "mon 08:00"),
        ("late-start mon-fri 10:00", "late-start mon-fri 10:00"),
        ("any 08:00", "any daily 08:00"),
        ("any 2027-12-24 14:00", "2027-12-24 14:00"),
        (
            "normal 2027-12-1 .. 2027-12-24 12:00",
            "normal 2027-12-01..2027-12-24 12:00",
        ),
    ] {
        let when: When = typed.parse().unwrap();
        assert_eq!(when.to_string(), shown);
        assert_eq!(shown.parse(), Ok(when));
    }
}

#[test]
fn mistakes_are_refused_with_an_example() {
    for (typed, reason) in [
        ("", "mon-fri 08:00"),
        ("mon-fri", "no time of day"),
        ("mon-fro 08:00", "cannot read the days"),
        ("mon 8", "like 08:05"),
        ("mon 0800", "like 08:05"),
        ("mon 8:5", "not a time"),
        ("24:00", "not a time"),
        ("08:00:60", "not a time"),
        ("13:00 pm", "not a time"),
        ("1:00-3:00 PM", "ambiguous"),
        ("9:00 AM-5:00", "ambiguous"),
        ("2027-02-29 08:00", "not a date"),
        ("24.12.2027 08:00", "like 2027-12-24"),
        ("2027-12-24..2027-12-01 08:00", "earlier date first"),
        ("08:00 every 20m", "first and a last"),
        ("08:00-09:00 every 9s", "at least 10s"),
        ("08:00-09:00 every 2h", "no longer"),
        ("08:00-09:00 every 20", "such as 30s"),
    ] {
        let refusal = typed.parse::<When>().unwrap_err().to_string();
        assert!(refusal.contains(reason), "{typed}: {refusal}");
    }
    for name in ["", "any", "Monday", "daily", "two words", "8", "a-"] {
        assert!(name.parse::<DayType>().is_err(), "{name}");
    }
}

#[test]
fn day_type_may_begin_with_a_digit_unless_it_is_a_time_or_a_date() {
    for name in [
        "2-hour-delay",
        "90min",
        "10am-start",
        "1st-day",
        "2027-exams",
    ] {
        for text in [format!("{name} 10:00"), format!("{name} mon-fri 10:00")] {
            let when: When = text.parse().unwrap();
            assert_eq!(when.day_type().map(DayType::as_str), Some(name));
            assert_eq!(when.to_string(), text);
        }
    }
    for name in ["8am", "8am-9pm", "8-9", "8h30", "2027-03-01", "1-mar-2027"] {
        assert!(name.parse::<DayType>().is_err(), "{name}");
    }
}

#[test]
fn parts_that_do_not_fit_together_are_refused() {
    let action = Action::Play {
        music: "Jazz".into(),
        shuffle: false,
    };
    let rooms = |count| Vec::from_iter((0..count).map(|room| format!("Room {room}")));
    for (rule, reason) in [
        (bell("08:00-09:00"), "span"),
        (volume("08:00-09:00 every 1m"), "only a sound"),
        (
            Rule {
                action,
                rooms: rooms(1),
                station: Some("Bar".into()),
                ..bell("08:00")
            },
            "station",
        ),
        (
            Rule {
                action: Action::Volume(201),
                ..bell("08:00")
            },
            "0 to 200",
        ),
        (
            Rule {
                label: "a\nb".into(),
                ..bell("08:00")
            },
            "control",
        ),
        (
            Rule {
                rooms: rooms(50),
                ..bell("08:00")
            },
            "too long",
        ),
    ] {
        let refusal = rule.check().unwrap_err().to_string();
        assert!(refusal.contains(reason), "{refusal}");
    }
    assert_eq!(
        Rule {
            rooms: rooms(30),
            ..bell("08:00")
        }
        .check(),
        Ok(())
    );
}

#[test]
fn rule_addresses_its_rooms_or_else_its_station_or_else_all() {
    let id = SpeakerId(0xabcd_ef01_2345_6789);
    let heard = |rule: Rule| {
        [Some(""), Some("Bar"), None].map(|station| rule.addresses("Hall", id, station))
    };
    let named = |room: &str| Rule {
        rooms: vec![room.into()],
        ..bell("08:00")
    };
    assert_eq!(heard(named("HALL")), [true; 3]);
    assert_eq!(heard(named("abcdef01")), [true; 3]);
    assert_eq!(heard(named("a")), [false; 3]);
    assert_eq!(heard(named("ABCD")), [false; 3]);
    assert_eq!(
        heard(Rule {
            station: Some("bar".into()),
            ..bell("08:00")
        }),
        [false, true, false]
    );
    assert_eq!(heard(bell("08:00")), [true, true, false]);
    assert_eq!(heard(volume("08:00")), [true; 3]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    #[ignore = "slow"]
    fn parsed_days_and_times_round_trip_through_text(
        text in "(any |short |normal |[a-zİß]{1,5} )?((mon|wed|fri|sun)([-, ](tue|thu|sat|sun)){0,3} |2027-0[1-9]-[012][1-8](\\.\\.2028-02-29)? )?\
                 [01]?[0-9]:[0-5]0(:30)?( pm)?(-2[0-4]:00( every [0-9]{1,3}[hms](5s)?)?)?"
    ) {
        if let Ok(when) = text.parse::<When>() {
            prop_assert_eq!(when.to_string().parse(), Ok(when));
        }
    }

    #[test]
    #[ignore = "slow"]
    fn no_text_causes_a_panic(text in "(\\PC|[0-9]{1,12}|[-:., ]|every|am|p.m.|mon|[hms]){0,12}") {
        let _ = (text.parse::<When>(), text.parse::<Days>(), parse_time(&text));
        let _ = format!("08:00-09:00 every {text}").parse::<When>();
    }

    #[test]
    fn ids_round_trip_through_text(rule: u32, sound: [u8; 16]) {
        prop_assert_eq!(RuleId(rule).to_string().parse(), Ok(RuleId(rule)));
        prop_assert_eq!(SoundId(sound).to_string().parse(), Ok(SoundId(sound)));
    }
}
