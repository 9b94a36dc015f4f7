//! How long music rules hold a room.

use super::{Site, at, play};
use crate::states::RoomRules;
use lanradio_wire::site::SpeakerId;

/// A site with these rules for the room "bed", and these opening hours.
fn site(for_room: &[&str], hours: &[&str]) -> Site {
    let mut site = Site::new(1, "1 00:00", &[]);
    for when in for_room {
        let rule = site.add(when, play("wake"));
        site.change(rule, |rule| rule.rooms = vec!["bed".into()]);
    }
    for when in hours {
        site.add(when, play("jazz"));
    }
    site
}

fn rules<'a>(site: &'a Site, usual: Option<&'a str>) -> RoomRules<'a> {
    RoomRules {
        table: &site.table,
        room: "Bed",
        speaker: SpeakerId(0),
        usual,
    }
}

#[test]
fn room_returns_when_no_rule_holds_it_any_more() {
    const MAIN: Option<&str> = Some("");
    #[rustfmt::skip]
    let table: [(&str, &[&str], &[&str], _, _); 8] = [
        ("a span",                         &["07:00-07:30"],                &[],              MAIN,         Some("1 07:30")),
        ("a span outlasts the opening",    &["07:00-09:00"],                &["08:00-23:00"], MAIN,         Some("1 09:00")),
        ("two spans in a row",             &["07:00-08:00", "08:00-09:00"], &[],              MAIN,         Some("1 09:00")),
        ("a single time, until opening",   &["07:00"],                      &["08:00-23:00"], MAIN,         Some("1 08:00")),
        ("a single time at opening",       &["07:00"],                      &["07:00-23:00"], MAIN,         Some("1 23:00")),
        ("a single time, then a span",     &["07:00", "10:00-11:00"],       &[],              MAIN,         Some("1 11:00")),
        ("the hours of another station",   &["07:00"],                      &["08:00-23:00"], Some("news"), None),
        ("a room that is usually off",     &["07:00"],                      &["08:00-23:00"], None,         None),
    ];
    for (name, for_room, hours, usual, expected) in table {
        let site = site(for_room, hours);
        let returns_at = rules(&site, usual).returns_at(at("1 07:10"));
        assert_eq!(returns_at, expected.map(at), "{name}");
    }
}

#[test]
fn trial_lasts_until_the_next_boundary_of_the_room_or_its_usual_station() {
    let site = site(&["07:00-07:30"], &["08:00-23:00"]);
    let trial = |time| rules(&site, Some("")).trial("bed (timetable)", at(time));
    assert_eq!(trial("1 12:00"), trial("1 22:59"));
    assert_ne!(trial("1 12:00"), trial("1 23:00"));
    assert_ne!(trial("2 06:00"), trial("2 07:00"));
}
