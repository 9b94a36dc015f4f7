//! The commands `schedule` and `alarm`.

use std::fs;

use serde_json::{Value, json};
use testkit::{Studio, wait_until};

use super::scene::{column, hall, text, timetable};

#[test]
#[ignore = "slow"]
fn adding_a_disabled_rule_again_enables_it_with_a_warning() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio.run("schedule zone UTC").exits(0);
    let add = "schedule add daily 08:00 --announce bell";
    studio.run(add).exits(0);
    let shown = timetable(&studio);
    let id = &column(&shown["rules"], "id")[0];
    studio.run(&format!("schedule disable {id}")).exits(0);
    studio
        .run(add)
        .exits(0)
        .says(&["are enabled again", &format!("with their ids: {id}")]);
    assert!(!text(&studio, "schedule").contains("(disabled)"));
}

#[test]
#[ignore = "slow"]
fn a_rule_whose_weekdays_all_have_another_type_gets_a_remedy() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio.run("schedule zone UTC").exits(0);
    studio.run("schedule day short fri").exits(0);
    let add = studio.run("schedule add fri 12:05 --announce chime");
    add.exits(0)
        .says(&["normal days only", "\"any fri 12:05\""]);
    let remove = studio.run("schedule day remove fri");
    remove.exits(0).says(&["removed the day type of fri"]);
}

#[test]
#[ignore = "slow"]
fn next_event_is_the_rule_that_starts_as_another_ends() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio.run("schedule zone UTC").exits(0);
    for rule in ["08:00-20:00 --volume 60", "20:00-08:00 --volume 30"] {
        studio.run(&format!("schedule add daily {rule}")).exits(0);
    }
    assert_eq!(timetable(&studio)["next"]["edge"], "start");
}

#[test]
#[ignore = "slow"]
fn rules_are_added_listed_disabled_and_removed() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    assert!(text(&studio, "schedule").contains("no rules"));
    let in_zone = |zone, line| studio.start_with(&[("TZ", zone)], line).finish().exits(0);
    let line = "schedule add daily 08:00 --announce bell --room Hall --label First";
    in_zone("Europe/Berlin", line).says(&[
        "added rule",
        "next due on",
        "time zone is now Europe/Berlin",
        "no passphrase",
    ]);
    in_zone("Asia/Tokyo", line).says(&["already has this", "this computer is in Asia/Tokyo"]);
    studio
        .run("schedule add daily 22:00 --volume 30 --room Attic --station bar")
        .exits(2);
    studio
        .run("schedule add daily 22:00 --volume 30 --room Attic")
        .exits(0)
        .says(&["no room named Attic yet", "the rooms are: hall"]);
    studio
        .run("schedule add 2020-01-01 23:00 --announce chime --station bar")
        .exits(0)
        .says(&["no room is on the station bar", "not due within a year"]);

    let shown = timetable(&studio);
    let ids = column(&shown["rules"], "id");
    assert_eq!(column(&shown["days"][0]["events"], "rule"), ids[..2]);
    let at = shown["days"][0]["events"][0]["at"].as_str().unwrap();
    assert!(
        at.ends_with("T08:00:00+01:00") || at.ends_with("T08:00:00+02:00"),
        "{at}"
    );
    let table = text(&studio, "schedule");
    for words in [
        "in Europe/Berlin",
        "announce bell",
        "First",
        "today:",
        "next: ",
    ] {
        assert!(table.contains(words), "{table}");
    }

    studio
        .run(&format!("schedule disable {} {}", ids[0], ids[1]))
        .exits(0);
    studio.run(&format!("schedule enable {}", ids[1])).exits(0);
    assert_eq!(text(&studio, "schedule").matches("(disabled)").count(), 1);
    studio
        .run(&format!("schedule remove {}", ids.join(" ")))
        .exits(0);
    assert_eq!(timetable(&studio)["rules"], json!([]));
    for action in ["remove", "try"] {
        studio
            .run(&format!("schedule {action} {}", ids[0]))
            .exits(1)
            .says(&["no rule"]);
    }
}

#[test]
#[ignore = "slow"]
fn mistakes_in_the_command_line_need_no_node() {
    let studio = Studio::new();
    for (line, code, remedy) in [
        ("schedule", 1, "run lanradio listen"),
        (
            "schedule add 08:00 --announce bell",
            1,
            "run lanradio listen",
        ),
        ("alarm siren", 1, "run lanradio listen"),
        ("alarm --clear", 1, "run lanradio listen"),
        ("schedule add 08:00", 2, "--announce, --play or --volume"),
        ("schedule add 25:00 --announce bell", 2, "25:00"),
        (
            "schedule add 08:00 --announce bell --volume 5",
            2,
            "second rule",
        ),
        (
            "schedule add 08:00 --announce bell --shuffle",
            2,
            "needs --play",
        ),
        (
            "schedule add 08:00 --volume 5 --replace",
            2,
            "only with schedule import",
        ),
        ("schedule remove", 2, "ids"),
        ("schedule day holiday someday", 2, "someday"),
        ("schedule time 2027-03-01", 2, "a date and a time"),
        ("schedule no-bells soon", 2, "one date"),
        ("schedule import nothing.csv", 1, "cannot read nothing.csv"),
        ("alarm off", 2, "--clear"),
        ("alarm siren --clear", 2, "either"),
        ("alarm --volume 80", 2, "give a sound"),
    ] {
        studio.run(line).exits(code).says(&[remedy]);
    }
}

#[test]
#[ignore = "slow"]
fn refused_rule_leaves_no_sound_behind() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio.tone("gong.wav", 300, 440.0);
    fs::write(studio.path("noise.mp3"), "no sound").unwrap();
    for (line, reason) in [
        ("shrot 08:00 --announce gong.wav", "shrot"),
        ("08:00 --announce gnog.wav", "neither a file nor a sound"),
        ("08:00 --announce noise.mp3", "noise.mp3"),
        ("08:00-09:00 --play zebra", "zebra"),
    ] {
        studio
            .run(&format!("schedule add {line}"))
            .exits(1)
            .says(&[reason]);
    }
    let shown = timetable(&studio);
    assert_eq!(column(&shown["sounds"], "name"), ["bell", "chime", "siren"]);
    assert_eq!(shown["rules"], json!([]));
}

#[test]
#[ignore = "slow"]
fn settings_for_other_commands_stay_out_of_rules() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    let settings = "volume = 50\nshuffle\nreplace\nroom = Attic\nstation = bar\n";
    fs::write(studio.path("lanradio.conf"), settings).unwrap();
    fs::write(studio.path("bells.csv"), "time\n09:00\n").unwrap();
    let variables = [("LANRADIO_VOLUME", "20"), ("LANRADIO_REPLACE", "1")];
    for line in [
        "schedule add 2020-01-01 08:00 --announce bell",
        "schedule import bells.csv --days daily",
        "alarm",
        "alarm siren",
    ] {
        studio.start_with(&variables, line).finish().exits(0);
    }
    let shown = timetable(&studio);
    assert_eq!(column(&shown["rules"], "announce"), ["bell", "bell"]);
    let rule = &shown["rules"][0];
    assert_eq!(
        (&rule["rooms"], &rule["station"]),
        (&json!([]), &Value::Null)
    );
    assert_eq!(shown["alarm"], json!({ "sound": "siren", "volume": 100 }));
}

#[test]
#[ignore = "slow"]
fn music_with_a_volume_is_one_rule_and_a_range_with_special_days_gets_a_warning() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio
        .run("radio add Jazz http://127.0.0.1:9/jazz.mp3")
        .exits(0);
    let line = "schedule add 2090-01-01 08:00-23:00 --play Jazz --shuffle --volume 30";
    studio.run(line).exits(0).says(&["added rule "]);
    let rules = timetable(&studio)["rules"].as_array().unwrap().clone();
    let shown = Vec::from_iter(rules.iter().map(|it| json!([it["play"], it["volume"]])));
    assert_eq!(shown, [json!(["Jazz", 30])]);
    let listing = String::from_utf8(studio.run("schedule").stdout).unwrap();
    assert!(
        listing.contains("shuffle Jazz (radio) at 30 %"),
        "{listing}"
    );

    studio.run("schedule day holiday 2090-12-25").exits(0);
    let december = "2090-12-01..2090-12-26 08:00-23:00";
    studio
        .run(&format!("schedule add {december} --play Jazz"))
        .exits(0)
        .says(&["2090-12-25 (holiday)", &format!("normal {december}")]);
    studio
        .run(&format!("schedule add normal {december} --play Jazz"))
        .exits(0)
        .says_not(&["special day"]);
}

#[test]
#[ignore = "slow"]
fn special_days_are_assigned_imported_and_silenced() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio
        .run("schedule add short 08:00 --announce bell")
        .exits(0);
    let short = studio
        .run("schedule day short wed 2090-06-30 --label Sports")
        .exits(0);
    assert!(!short.stderr.contains("nothing rings"), "{}", short.stderr);
    studio
        .run("schedule day exam 2090-05-02..2090-05-05")
        .exits(0)
        .says(&["nothing rings on exam days"]);
    let event = "BEGIN:VEVENT\nSUMMARY:Easter\nDTSTART;VALUE=DATE:20900410\nDTEND;VALUE=DATE:20900415\nEND:VEVENT";
    let calendar = format!("BEGIN:VCALENDAR\n{event}\nEND:VCALENDAR\n");
    fs::write(studio.path("term.ics"), calendar).unwrap();
    studio
        .run("schedule holidays term.ics --map Easter=holiday")
        .exits(0)
        .says(&["added 1 special day"]);
    studio
        .run("schedule day remove wed 2090-05-02..2090-05-05")
        .exits(0);
    studio
        .run("schedule no-bells 2090-09-01")
        .exits(0)
        .says(&["no bells ring on Fri 2090-09-01"]);
    studio.run("schedule no-bells tomorrow --undo").exits(0);
    let expected = "\
days                    type      label
2090-04-10..2090-04-14  holiday   Easter
2090-06-30              short     Sports
2090-09-01              no bells

title in calendars  type
Easter              holiday
";
    assert_eq!(text(&studio, "schedule day"), expected);

    let corrected = "schedule day normal 2090-04-10..2090-04-14";
    studio.run(corrected).exits(0);
    studio
        .run("schedule holidays term.ics")
        .exits(0)
        .says(&["keep it: 2090-04-10..2090-04-14"]);
    assert!(!text(&studio, "schedule day").contains("holiday   Easter"));
}

#[test]
#[ignore = "slow"]
fn day_type_can_be_assigned_to_tomorrow() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    studio.run("schedule zone UTC").exits(0);
    let tomorrow = || {
        let now = jiff::tz::TimeZone::UTC.to_datetime(jiff::Timestamp::now());
        now.date().tomorrow().unwrap().to_string()
    };
    // Midnight may pass meanwhile.
    let before = tomorrow();
    studio
        .run("schedule day holiday tomorrow")
        .exits(0)
        .says(&["assigned the day type holiday"]);
    let listed = text(&studio, "schedule day");
    assert!(
        listed.contains(&before) || listed.contains(&tomorrow()),
        "{listed}"
    );
}

#[test]
#[ignore = "slow"]
fn rule_that_may_surprise_gets_a_warning() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    let add = |rule: &str| studio.run(&format!("schedule add {rule}")).exits(0);
    add("9:00-5:00 --volume 50").says(&["is at night"]);
    add("1:15 --announce bell").says(&["is at night"]);
    add("22:00-02:00 --volume 20").says_not(&["is at night"]);
    add("00:00 --volume 60").says(&["applies at once"]);
    add("00:00 --announce bell").says_not(&["applies at once"]);
}

#[test]
#[ignore = "slow"]
fn import_brings_its_sounds_and_is_all_or_nothing() {
    let studio = Studio::new();
    let _hall = hall(&studio, "");
    fs::create_dir(studio.path("school")).unwrap();
    studio.tone("school/gong.wav", 300, 440.0);
    studio.tone("private.wav", 300, 550.0);
    let import = |last_row: &str, flags: &str| {
        let sheet = format!("time;sound\n8:05;gong.wav\n{last_row}\n");
        fs::write(studio.path("school/bells.csv"), sheet).unwrap();
        studio.run(&format!(
            "schedule import school/bells.csv --days mon-fri {flags}"
        ))
    };
    studio
        .run("schedule add sun 12:00 --announce chime")
        .exits(0);
    let before = timetable(&studio);
    for row in ["8:65;bell", "9:00;lost.wav", "9:00;../private.wav"] {
        import(row, "--replace")
            .exits(1)
            .says(&["bells.csv", "line 3"]);
    }
    let after = timetable(&studio);
    assert_eq!(
        (&after["rules"], &after["sounds"]),
        (&before["rules"], &before["sounds"])
    );

    import("9:00;bell", "")
        .exits(0)
        .says(&["added 2 rules", "1 not in the file"]);
    assert!(text(&studio, "schedule sound").contains("gong.wav"));
    import("9:30;bell", "--replace").exits(0).says(&[
        "added 1 rule;",
        "1 already there",
        "2 removed",
    ]);
    studio.run("schedule export copy.csv").exits(0);
    studio
        .run("schedule import copy.csv")
        .exits(0)
        .says(&["added 0 rules; 2 already there"]);
    studio.run("schedule sound remove gong.wav").exits(1);
}

#[test]
#[ignore = "slow"]
fn long_sound_file_reaches_a_site_with_a_passphrase() {
    let studio = Studio::new();
    studio.run("key").exits(0);
    let _hall = hall(&studio, "");
    studio.tone("gong.wav", 12_000, 440.0);
    assert!(fs::metadata(studio.path("gong.wav")).unwrap().len() > 1 << 20);
    let added = studio
        .run("schedule add 2090-01-01 08:00 --announce gong.wav")
        .exits(0);
    assert!(!added.stderr.contains("no passphrase"), "{}", added.stderr);
    assert_eq!(
        column(&timetable(&studio)["rules"], "announce"),
        ["gong.wav"]
    );
}

#[test]
#[ignore = "slow"]
fn rules_follow_a_renamed_room() {
    let studio = Studio::new();
    let _room = studio.listener("listen --output null --events - --clock trusted");
    let rooms: Value = serde_json::from_str(&text(&studio, "rooms --json")).unwrap();
    let id = rooms["rooms"][0]["id"].as_str().unwrap();
    studio.run(&format!("rooms rename {id} Hall")).exits(0);
    studio
        .run("schedule add 2090-01-01 08:00 --announce bell --room hall")
        .exits(0);
    studio.run("rooms rename Hall Gym").exits(0);
    let shown = timetable(&studio);
    assert_eq!(shown["rules"][0]["rooms"], json!(["Gym"]));
    assert_eq!(shown["warnings"], json!([]));
}

#[test]
#[ignore = "slow"]
fn status_shows_the_alarm_and_an_untrusted_clock() {
    let studio = Studio::new();
    let _hall = hall(&studio, "--clock untrusted");
    studio
        .run("schedule add 08:00 --announce bell")
        .exits(0)
        .says(&["no clock can be trusted"]);
    studio
        .run("schedule no-bells")
        .exits(1)
        .says(&["give a date"]);
    studio.run("alarm klaxon").exits(1).says(&["klaxon"]);
    studio
        .run("alarm chime --volume 40")
        .exits(0)
        .says(&["--clear"]);
    assert!(text(&studio, "alarm").contains("chime at 40 %"));
    let check = |code| {
        let status = String::from_utf8(studio.run("status").exits(code).stdout).unwrap();
        assert!(
            status.contains("ALARM IS ON") && status.contains("No clock can be trusted"),
            "{status}"
        );
        let status = studio.run("status --json").exits(code).stdout;
        let timetable = &serde_json::from_slice::<Value>(&status).unwrap()["timetable"];
        assert!(timetable["alarm"]["volume"] == 40 && timetable["clock"]["trusted"] == false);
    };
    check(3);
    studio.tone("song.wav", 1_000, 440.0);
    let sender = studio.start("send --loop song.wav --events - --clock untrusted");
    sender.wait_event("track");
    check(0);

    studio.run("alarm --clear").exits(0);
    studio.run("schedule zone Asia/Tokyo").exits(0);
    let time = text(&studio, "schedule time 2090-03-01 12:00");
    assert!(
        time.starts_with("Wed 2090-03-01 12:00:") && time.contains("by staff"),
        "{time}"
    );
    wait_until("a status without the timetable", || {
        let status = text(&studio, "status");
        !status.contains("ALARM") && !status.contains("No clock can be trusted")
    });
}

#[test]
#[ignore = "slow"]
fn alarm_names_the_rooms_in_which_it_cannot_sound() {
    let studio = Studio::new();
    let _hall = hall(&studio, "--max-volume 0");
    let gym = hall(&studio, "--name gym --resident");
    wait_until("two rooms", || {
        text(&studio, "rooms").matches("online").count() == 2
    });
    gym.signal(nix::sys::signal::Signal::SIGTERM);
    gym.wait();
    wait_until("gym to be offline", || {
        text(&studio, "rooms").contains("offline")
    });
    for line in ["alarm", "alarm siren"] {
        let rooms = [
            "cannot sound in gym (offline)",
            "cannot sound in hall (its volume limit is 0)",
        ];
        studio.run(line).exits(0).says(&rooms);
    }
}
