//! The site's log, merged from the records of several rooms.

use super::*;

/// The log of a room, which has no entries if it does not answer.
fn log<'a>(name: &'a str, entries: Option<&'a [Entry]>) -> RoomLog<'a> {
    RoomLog {
        room: Room {
            name,
            id: SpeakerId(1),
            station: Some(""),
        },
        entries: entries.unwrap_or_default(),
        is_complete: entries.is_some(),
    }
}

#[test]
fn room_that_has_yet_to_log_its_downtime_is_not_left_out() {
    let mut rig = Rig::new(&["2027-03-01 08:00", "2027-03-01 09:00"]);
    assert!(crate::bells::Bells::new(true, rig.now).is_catching_up());
    rig.run_to("08:30:00");
    let before = rig.bells.log(10);
    rig.run_to("10:00:00");
    assert!(!rig.bells.is_catching_up());
    let all = rig.bells.log(10);
    let returned = RoomLog {
        is_complete: false,
        ..log("Yard", Some(&before))
    };
    let logs = [returned, log("Hall", Some(&all))];
    let lines = merge(&rig.table, &logs, Some(at("10:00:00")), 10);
    let rooms: Vec<_> = lines.iter().map(|line| &line.rooms[..]).collect();
    let rang = Some(Rang);
    assert_eq!(rooms, [[(0, None), (1, rang)], [(0, rang), (1, rang)]]);
}

#[test]
fn the_merged_log_has_the_rooms_that_do_not_answer() {
    let mut rig = Rig::new(&["2027-03-01 08:00", "2027-03-01 09:00"]);
    rig.edit(|table| table.rules[1].rooms.push("Yard".into()));
    rig.run_to("10:00:00");
    let entries: Vec<Entry> = rig.bells.log(10);
    let logs = [log("Yard", None), log("Hall", Some(&entries[..]))];
    let lines = merge(&rig.table, &logs, Some(at("10:00:00")), 10);
    let rooms: Vec<_> = lines.iter().map(|line| &line.rooms[..]).collect();
    assert_eq!(rooms, [&[(0, None)][..], &[(0, None), (1, Some(Rang))]]);
    assert_eq!(
        merge(&rig.table, &logs, Some(at("10:00:00")), 1),
        lines[..1]
    );
}

#[test]
fn site_log_has_a_silenced_bell_only_if_another_room_rang_it() {
    let [early, late] = ["07:59:50", "08:00:10"].map(|silence_ends| {
        let mut rig = Rig::new(&["2027-03-01 08:00"]);
        rig.edit(|table| table.calendar.silent = vec![jiff::civil::date(2027, 3, 1)]);
        rig.run_to(silence_ends);
        rig.edit(|table| table.calendar.silent.clear());
        rig.run_to("08:01:00");
        rig.bells.log(10)
    });
    let logs = [Some(&early[..]), Some(&late[..]), None].map(|entries| log("Hall", entries));
    let lines = |logs| merge(&table(&["2027-03-01 08:00"]), logs, Some(at("08:01:00")), 1);
    assert_eq!(
        lines(&logs[..2])[0].rooms,
        [(0, Some(Rang)), (1, Some(Outcome::NotDue))]
    );
    assert_eq!(lines(&logs[1..2]), []);
    assert_eq!(lines(&logs[1..]), [], "an offline room changes nothing");
}

#[test]
fn silenced_bells_do_not_count_against_the_limit() {
    let mut rig = Rig::new(&["08:00", "08:05", "08:10"]);
    rig.run_to("08:06:00");
    rig.edit(|table| table.calendar.silent = vec![jiff::civil::date(2027, 3, 1)]);
    rig.run_to("08:10:10");
    rig.edit(|table| table.calendar.silent.clear());
    rig.run_to("08:11:00");
    let entries = rig.bells.log(1);
    let outcomes = Vec::from_iter(entries.iter().map(|entry| entry.outcome));
    assert_eq!(outcomes, [Outcome::NotDue, Rang]);
    let logs = [Some(&entries[..]), None].map(|entries| log("Hall", entries));
    let lines = merge(&rig.table, &logs, Some(at("08:11:00")), 1);
    let times = Vec::from_iter(lines.iter().map(|line| line.bell.at));
    assert_eq!(times, [at("08:05:00")]);
    assert_eq!(lines[0].rooms, [(0, Some(Rang)), (1, None)]);
}
