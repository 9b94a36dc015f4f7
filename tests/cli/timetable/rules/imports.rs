//! The imports of spreadsheets and calendars: previews, choices, and the question before rules are removed.

use std::fs::{self, File};
use std::io::Write;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::pseudo_terminal::terminal_stdin;
use testkit::{Process, Studio, wait_until};

use super::scene::{column, hall, page, text, timetable};
use crate::scene::request;

const SHORT_SHEET: &str = "day type,time,label\nshort,08:20,New\n";

/// A calendar whose events each have a title, which is also their `UID`, and a day of March 2090. The first of March is a Wednesday.
fn calendar(events: &[(&str, u8)]) -> String {
    let events = events.iter().map(|(title, day)| {
        format!("BEGIN:VEVENT\nUID:{title}\nSUMMARY:{title}\nDTSTART:209003{day:02}\nEND:VEVENT\n")
    });
    format!(
        "BEGIN:VCALENDAR\n{}END:VCALENDAR\n",
        String::from_iter(events)
    )
}

/// Starts a room with a bell on normal days and another on short ones, and writes a sheet for the latter.
fn school(studio: &Studio) -> Process {
    let room = hall(studio, "");
    for rule in ["mon-fri 08:00 --label Usual", "short 08:10 --label Old"] {
        studio
            .run(&format!("schedule add {rule} --announce bell"))
            .exits(0);
    }
    fs::write(studio.path("short.csv"), SHORT_SHEET).unwrap();
    room
}

fn labels(studio: &Studio) -> String {
    column(&timetable(studio)["rules"], "label").join(" ")
}

/// Starts a command with a terminal as its standard input. Returns it with the user's end of the terminal.
fn at_terminal(studio: &Studio, line: &str) -> (Process, File) {
    let (stdin, keyboard) = terminal_stdin();
    let mut command = studio.command(line.split(' '));
    command.stdin(stdin);
    (Process::spawn(command), File::from(keyboard))
}

#[test]
#[ignore = "slow"]
fn calendar_is_previewed_mapped_and_replaced() {
    let studio = Studio::new();
    let _hall = school(&studio);
    let write = |events| fs::write(studio.path("term.ics"), calendar(events)).unwrap();
    write(&[("Training", 1), ("Early", 2), ("Photos", 3), ("Fair", 4)]);
    let import = "schedule holidays term.ics --map early=short --ignore Photos --type holiday";
    let expected = "\
title     becomes            days
Training  holiday (default)  2090-03-01
Early     short              2090-03-02
Photos    ignored            2090-03-03
Fair      holiday (default)  2090-03-04

school days that lose their bells:
  Training (holiday): 2090-03-01
If school is open on any of them, import the file with --map \"TITLE=TYPE\" or --ignore TITLE.
";
    assert_eq!(text(&studio, &format!("{import} --dry-run")), expected);
    let shown = timetable(&studio);
    assert_eq!(
        [&shown["special_days"], &shown["title_choices"]],
        [&json!([]); 2]
    );
    assert_eq!(text(&studio, import), expected);
    assert!(text(&studio, "schedule day").contains("Photos              ignore"));

    write(&[("Training", 8), ("Early", 9), ("Photos", 10)]);
    let again = studio
        .run("schedule holidays term.ics --type holiday")
        .exits(0);
    let again = again.says(&[
        "added 2 special days; 3 removed",
        "replaces the last import",
    ]);
    let listing = String::from_utf8(again.stdout).unwrap();
    assert!(
        listing.contains("Training (holiday): 2090-03-01"),
        "{listing}"
    );
    let days = &timetable(&studio)["special_days"];
    assert_eq!(column(days, "days"), ["2090-03-08", "2090-03-09"]);
    assert_eq!(column(days, "type"), ["holiday", "short"]);

    studio
        .run("schedule day holiday 2090-03-06..2090-03-10 --label Snow")
        .exits(0)
        .says(&["inside the holiday \"Snow\"", "2090-03-09"]);
}

#[test]
#[ignore = "slow"]
fn title_without_a_choice_is_asked_about_or_refused() {
    let studio = Studio::new();
    let room = school(&studio);
    let file = calendar(&[("Term", 1), ("Break", 2)]);
    fs::write(studio.path("term.ics"), &file).unwrap();
    let line = "schedule holidays term.ics";
    studio
        .run(line)
        .exits(1)
        .says(&["\"Term\", \"Break\"", "--map", "--ignore", "--type holiday"]);
    let path = "/api/v1/schedule/holidays?map=Break%3Dholiday";
    assert_eq!(request(page(&room), path, Some(file.as_bytes())).0, 400);
    assert!(text(&studio, &format!("{line} --dry-run")).contains("Term   undecided"));

    let (interrupted, _keyboard) = at_terminal(&studio, line);
    interrupted.wait_stderr("Is \"Term\" (2090-03-01) a holiday");
    interrupted.signal(Signal::SIGINT);
    interrupted.wait_stderr("nothing has changed");
    assert_eq!(timetable(&studio)["special_days"], json!([]));

    let (command, mut keyboard) = at_terminal(&studio, line);
    // An empty answer decides nothing.
    keyboard.write_all(b"\nn\ny\n").unwrap();
    command.finish().exits(0);
    assert_eq!(
        column(&timetable(&studio)["special_days"], "label"),
        ["Break"]
    );
    studio.run(line).exits(0);
}

#[test]
#[ignore = "slow"]
fn unclear_ends_are_asked_about_or_refused() {
    let studio = Studio::new();
    let room = school(&studio);
    let file = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Break\nDTSTART:20900306\nDTEND:20900308\nEND:VEVENT\n\
        BEGIN:VEVENT\nSUMMARY:Summer\nDTSTART:20900701\nDTEND:20900701\nEND:VEVENT\nEND:VCALENDAR\n";
    fs::write(studio.path("term.ics"), file).unwrap();
    let line = "schedule holidays term.ics --type holiday";
    let run = |flags: &str| studio.run(&format!("{line} {flags}"));
    let days = || column(&timetable(&studio)["special_days"], "days").join(" ");
    run("").exits(1).says(&["Break", "--ends included"]);
    run("--dry-run").exits(0).says(&["--ends included"]);
    run("--ends excluded")
        .exits(1)
        .says(&["Summer", "--last-day"]);
    for (query, question) in [("", "end dates"), ("&ends=excluded", "last day")] {
        let path = format!("/api/v1/schedule/holidays?type=holiday{query}");
        let (status, error) = request(page(&room), &path, Some(file.as_bytes()));
        let error: Value = serde_json::from_slice(&error).unwrap();
        let plain = error["plain"].as_str().unwrap();
        assert_eq!(status, 400);
        assert!(plain.contains(question) && !plain.contains("--"), "{plain}");
    }
    assert_eq!(days(), "");

    let (command, mut keyboard) = at_terminal(&studio, line);
    keyboard.write_all(b"n\nsoon\n2090-08-31\n").unwrap();
    command.finish().exits(0).says(&["Wednesday 2090-03-08"]);
    assert_eq!(days(), "2090-03-06..2090-03-07 2090-07-01..2090-08-31");
    run("--ends included").exits(0);
    assert_eq!(days(), "2090-03-06..2090-03-08 2090-07-01");
}

#[test]
#[ignore = "slow"]
fn choices_survive_a_backup() {
    let studio = Studio::new();
    let first = hall(&studio, "");
    fs::write(studio.path("term.ics"), calendar(&[("Early", 2)])).unwrap();
    studio
        .run("schedule holidays term.ics --map Early=short")
        .exits(0);
    fs::write(studio.path("site.json"), text(&studio, "site export")).unwrap();
    first.signal(Signal::SIGTERM);
    first.wait();

    let _second = hall(&studio, "");
    studio.run("site import site.json").exits(0);
    let choices = json!([{ "title": "Early", "type": "short" }]);
    wait_until("the choices", || {
        timetable(&studio)["title_choices"] == choices
    });
}

#[test]
#[ignore = "slow"]
fn dry_run_of_a_sheet_stores_neither_rules_nor_sounds() {
    let studio = Studio::new();
    let _hall = school(&studio);
    studio.tone("gong.wav", 300, 440.0);
    studio.tone("ding.wav", 300, 550.0);
    fs::write(
        studio.path("bells.csv"),
        "time,sound\n9:00,gong.wav\n9:30,\n",
    )
    .unwrap();
    let before = timetable(&studio);
    let line = "schedule import bells.csv --announce ding.wav --room Attic --replace --dry-run";
    let run = studio.run(line).exits(0);
    let run = run.says(&["would add 2 rules; 2 to remove", "no room named Attic"]);
    let listing = String::from_utf8(run.stdout).unwrap();
    let (added, removed) = listing.split_once("to remove:").unwrap();
    assert!(
        added.contains("gong.wav") && added.contains("ding.wav"),
        "{listing}"
    );
    assert!(
        removed.contains("Usual") && removed.contains("Old"),
        "{listing}"
    );
    let after = timetable(&studio);
    assert_eq!(
        (&after["rules"], &after["sounds"]),
        (&before["rules"], &before["sounds"])
    );

    fs::write(studio.path("music.csv"), "time,play\n9:00,zebra\n").unwrap();
    studio
        .run("schedule import music.csv --dry-run")
        .exits(1)
        .says(&["zebra"]);
}

#[test]
#[ignore = "slow"]
fn sheet_can_replace_only_its_own_day_types() {
    let studio = Studio::new();
    let _hall = school(&studio);
    let removed = text(&studio, "schedule import short.csv --replace-types");
    assert!(
        removed.contains("Old") && !removed.contains("Usual"),
        "{removed}"
    );
    assert_eq!(labels(&studio), "Usual New");
}

#[test]
#[ignore = "slow"]
fn replace_asks_on_a_terminal_before_it_removes_rules() {
    let studio = Studio::new();
    let _hall = school(&studio);
    let line = "schedule import short.csv --replace";
    let ask = || {
        let (command, keyboard) = at_terminal(&studio, line);
        command.wait_stderr("Remove 2 rules?");
        (command, keyboard)
    };
    let (interrupted, _keyboard) = ask();
    interrupted.signal(Signal::SIGINT);
    interrupted.wait_stderr("nothing has changed");
    for (answer, code, left) in [
        ("\n", 1, "Usual Old"),
        ("no\n", 1, "Usual Old"),
        ("y\n", 0, "New"),
    ] {
        let (command, mut keyboard) = ask();
        keyboard.write_all(answer.as_bytes()).unwrap();
        command
            .finish()
            .exits(code)
            .says(&["Usual", "--replace-types"]);
        assert_eq!(labels(&studio), left);
    }

    let (nothing_to_remove, _keyboard) = at_terminal(&studio, line);
    nothing_to_remove.finish().exits(0);
    studio.run("schedule add 09:00 --announce bell").exits(0);
    let (confirmed, _keyboard) = at_terminal(&studio, &format!("{line} --yes"));
    confirmed.finish().exits(0).says(&["1 removed"]);
}

#[test]
#[ignore = "slow"]
fn previews_in_the_api_change_nothing_and_agree_with_the_import() {
    let studio = Studio::new();
    let room = school(&studio);
    let post = |path: &str, file: &str| {
        let path = format!("/api/v1/schedule/{path}");
        let (status, answer) = request(page(&room), &path, Some(file.as_bytes()));
        let answer: Value = serde_json::from_slice(&answer).unwrap();
        assert_eq!(status, 200, "{path}: {answer}");
        answer
    };
    let days = calendar(&[("Training", 1), ("A Day", 2)]);
    for (route, query, file, lists) in [
        (
            "import",
            "replace_types",
            SHORT_SHEET,
            ["added_rules", "removed_rules"],
        ),
        (
            "holidays",
            "map=A%20Day%3Da&type=holiday",
            &days,
            ["titles", "silenced"],
        ),
    ] {
        let before = text(&studio, "site export");
        let preview = post(&format!("{route}/preview?{query}"), file);
        assert_eq!(post(&format!("{route}?dry_run&{query}"), file), preview);
        assert_eq!(text(&studio, "site export"), before);
        let done = post(&format!("{route}?{query}"), file);
        assert!(preview["done"] == false && done["done"] == true);
        for field in lists.into_iter().chain(["added", "removed", "others"]) {
            assert_eq!(preview[field], done[field], "{field}");
        }
        assert!(lists.iter().all(|list| done[list][0].is_object()), "{done}");
    }
}

#[test]
fn mistakes_in_the_flags_of_imports_need_no_node() {
    let studio = Studio::new();
    for (line, remedy) in [
        ("holidays a.ics --map Early", "TITLE=TYPE"),
        ("holidays a.ics --map Early=mon", "cannot name a day type"),
        (
            "holidays a.ics --replace-types",
            "only with schedule import",
        ),
        ("import a.csv --ignore Trip", "only with schedule holidays"),
        (
            "remove 1a --dry-run",
            "only with schedule import or holidays",
        ),
    ] {
        studio
            .run(&format!("schedule {line}"))
            .exits(2)
            .says(&[remedy]);
    }
}
