//! The site's log, merged from the records of several rooms.

use super::*;

#[test]
fn the_merged_log_has_the_rooms_that_do_not_answer() {
    let mut rig = Rig::new(&["2027-03-01 08:00", "2027-03-01 09:00"]);
    rig.edit(|table| table.rules[1].rooms.push("Yard".into()));
    rig.run_to("10:00:00");
    let entries: Vec<Entry> = rig.bells.log(10);
    let log = |name, entries| RoomLog {
        room: Room {
            name,
            id: SpeakerId(1),
            station: Some(""),
        },
        entries,
    };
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
    let (name, id, station) = ("Hall", SpeakerId(1), Some(""));
    let logs = [Some(&early[..]), Some(&late[..]), None].map(|entries| RoomLog {
        room: Room { name, id, station },
        entries,
    });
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
    let (name, id, station) = ("Hall", SpeakerId(1), Some(""));
    let logs = [Some(&entries[..]), None].map(|entries| RoomLog {
        room: Room { name, id, station },
        entries,
    });
    let lines = merge(&rig.table, &logs, Some(at("08:11:00")), 1);
    let times = Vec::from_iter(lines.iter().map(|line| line.bell.at));
    assert_eq!(times, [at("08:05:00")]);
    assert_eq!(lines[0].rooms, [(0, Some(Rang)), (1, None)]);
}
