//! The Timetable tab and the alarm.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::{Process, Studio};

use super::browser::Browser;

/// Starts a room. It avoids the usual page ports: when a room is killed, a node of another test would take its port and answer instead.
pub(super) fn room(studio: &Studio, name: &str, flags: &str) -> Process {
    studio.listener(&format!(
        "listen --output null --page 127.0.0.1:0 --name {name} {flags}"
    ))
}

/// Opens a section of the tab on a phone that is set to the time zone of Tokyo.
pub(super) fn open(studio: &Studio, room: &Process, section: &str) -> Browser {
    let mut driver = std::process::Command::new("chromedriver");
    driver.env("TZ", "Asia/Tokyo");
    let url = format!("{}/#/timetable/{section}", room.page());
    Browser::open_with(driver, &studio.dir, &url)
}

pub(super) fn schedule(studio: &Studio) -> Value {
    serde_json::from_slice(&studio.run("schedule --json").exits(0).stdout).unwrap()
}

pub(super) fn add(studio: &Studio, when: &str, flags: &str) {
    let words = ["schedule", "add", when].into_iter();
    let command = studio.command(words.chain(flags.split(' ')));
    Process::spawn(command).finish().exits(0);
}

pub(super) fn choose_file(studio: &Studio, phone: &Browser, name: &str, text: &str) {
    fs::write(studio.path(name), text).unwrap();
    phone.enter("[name=file]", studio.path(name).to_str().unwrap());
}

/// Searches for the music of the rule in the open form, and picks it under a heading such as `Folders`.
#[track_caller]
pub(super) fn pick_music(phone: &Browser, heading: &str, name: &str) {
    phone.set("[name=music]", name);
    phone.click_on(&format!("$$('#music [aria-label={heading}] button').find(row => row.querySelector('b')?.textContent === {name:?})"));
    phone.wait("!$('[name=music]')");
}

#[test]
fn bell_is_added_with_its_sound_then_disabled_removed_and_put_back() {
    let studio = Studio::new();
    studio.tone("ding.wav", 500, 880.0);
    let hall = room(&studio, "<i>hall", "--clock trusted");
    let phone = open(&studio, &hall, "today");
    phone.tap("Add a rule");
    phone.tap("Announcement");
    phone.set("[name=start]", "08:05");
    for day in ["Fri", "Sat", "Sun"] {
        phone.tap(day);
    }
    phone.tap("<i>hall");
    phone.enter("[name=upload]", studio.path("ding.wav").to_str().unwrap());
    phone.wait("$('[name=sound]').value === 'ding.wav'");
    phone.enter("[name=label]", "<b>Period 1");
    phone.save();
    phone.tap("Rules");
    let shown = [
        "08:05",
        "<b>Period 1",
        "Plays ding.wav in <i>hall · Normal days, Mon–Thu",
    ];
    phone.shows("#rules :is(.time, b, small)", &shown);
    let added = schedule(&studio);
    assert_eq!(added["zone"], "Asia/Tokyo");
    assert_eq!(added["rules"][0]["when"], "mon-thu 08:05");

    phone.tap("<b>Period 1");
    phone.tap("Disable");
    phone.wait("$('#rules .struck')");
    phone.tap("<b>Period 1");
    phone.tap("Remove");
    phone.shows(".empty h2", &["No rules yet"]);
    phone.tap("Undo");
    phone.shows("#rules .struck b", &["<b>Period 1"]);
}

#[test]
fn editing_a_rule_changes_nothing_else_in_it() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    studio.tone("music/Jazz.wav", 1_000, 440.0);
    let hall = room(&studio, "hall", "--clock trusted --library music");
    let phone = open(&studio, &hall, "rules");
    phone.wait("(await (await fetch('/api/v1/site')).json()).library.songs");
    let rules = [
        (
            "short mon,wed-fri 01:00:30",
            "--announce chime --room attic",
        ),
        ("sat 02:00-18:00 every 90s", "--announce bell --station bar"),
        ("any daily 03:00-18:00 every 1h30m", "--announce bell"),
        (
            "2099-12-01..2099-12-24 04:00-02:00",
            "--play Jazz --shuffle",
        ),
        ("exam 2099-06-01 05:00", "--volume 120"),
    ];
    for (when, flags) in rules {
        add(&studio, when, flags);
    }
    let without_ids = |mut schedule: Value| {
        for rule in schedule["rules"].as_array_mut().unwrap() {
            rule["id"].take();
        }
        schedule["rules"].take()
    };
    let mut expected = without_ids(schedule(&studio));
    phone.wait(&format!("$$('#rules li').length === {}", rules.len()));
    for place in 0..rules.len() {
        let row = format!("$$('#rules li')[{place}]");
        phone.click_on(&format!("{row}.querySelector('button')"));
        phone.tap("Edit");
        phone.enter("[name=label]", "named");
        phone.save();
        phone.wait(&format!("{row}.querySelector('b').textContent === 'named'"));
        expected[place]["label"] = json!("named");
    }
    assert_eq!(without_ids(schedule(&studio)), expected);
}

#[test]
fn files_are_imported_and_a_bad_row_is_named() {
    let studio = Studio::new();
    let hall = room(&studio, "hall", "--clock trusted");
    let event = "BEGIN:VEVENT\nDTSTART;VALUE=DATE:20990302\nDTEND;VALUE=DATE:20990304\nSUMMARY:<u>Break\nEND:VEVENT";
    let calendar = format!("BEGIN:VCALENDAR\n{event}\nEND:VCALENDAR\n");
    let choose = |phone: &Browser, name, text| choose_file(&studio, phone, name, text);
    let phone = open(&studio, &hall, "rules");
    phone.tap("More for the timetable");
    phone.tap("Import rules from a spreadsheet");
    choose(&phone, "bad.csv", "Time,Label\n8:05,First\n25:61,Second\n");
    phone.tap("Import");
    phone.wait("/line 3/i.test($('dialog [role=alert]').textContent)");
    choose(&phone, "merged.csv", "Day,Time\nFri,8:30\n,12:15\n");
    phone.tap("Import");
    phone.wait("/merged cells/.test($('dialog [role=alert]')?.textContent)");
    choose(&phone, "good.csv", "Time,Label\n8:05,First\n9:00,Second\n");
    phone.shows("#import-summary", &["2 new rules"]);
    phone.save();
    phone.shows("#rules b", &["First", "Second"]);
    phone.tap("More for the timetable");
    phone.tap("Import rules from a spreadsheet");
    choose(&phone, "again.csv", "Time,Label\n8:05,First\n");
    let summary = "0 new rules · 1 already there · 1 other kept";
    phone.shows("#import-summary", &[summary]);
    phone.save();
    phone.wait("document.body.textContent.includes('Added 0 rules, 1 already there')");

    phone.tap("Special days");
    phone.tap("Import holidays");
    choose(&phone, "holidays.ics", &calendar);
    phone.wait("$('#titles select')?.value === ''");
    phone.set("#titles select", "holiday");
    phone.save();
    phone.shows("#special-days b", &["<u>Break"]);
    phone.visit(&format!("{}/#/timetable/week/2099-02-25", hall.page()));
    phone.tap("Next week");
    phone.shows("#week mark", &["<u>Break · Holiday"; 2]);
    let [free, normal] = ["Nothing planned", "2 events, 08:05–09:00"];
    let week = [free, free, normal, normal, normal, free, free];
    phone.shows("#week header small", &week);
}

#[test]
fn sheet_is_previewed_and_replacing_all_rules_is_confirmed() {
    let studio = Studio::new();
    let hall = room(&studio, "hall", "--clock trusted");
    add(&studio, "mon-fri 08:00", "--announce bell --label Usual");
    add(&studio, "short 08:10", "--announce bell --label Old");
    let phone = open(&studio, &hall, "rules");
    phone.shows("#rules b", &["Usual", "Old"]);
    phone.shows("#rules h2", &["Normal days", "Short days"]);
    let start = |replace| {
        phone.tap("More for the timetable");
        phone.tap("Import rules from a spreadsheet");
        // The same file is chosen again once it has been corrected.
        choose_file(&studio, &phone, "short.csv", "time\n25:61\n");
        phone.wait("$('dialog [role=alert]')");
        choose_file(
            &studio,
            &phone,
            "short.csv",
            "day type,time,label\nshort,08:20,New\n",
        );
        phone.set("[name=replace]", replace);
    };
    start("replace_types");
    phone.shows("#added-rules b", &["New"]);
    phone.shows("#removed-rules b", &["Old"]);
    phone.tap("Import");
    phone.tap("Yes, go ahead");
    phone.wait("!$('dialog[open]')");
    phone.shows("#rules b", &["Usual", "New"]);

    for (answers, left) in [
        (&["No, change nothing", "Close"][..], &["Usual", "New"][..]),
        (&["Yes, go ahead"], &["New"]),
    ] {
        start("replace");
        phone.shows("#removed-rules b", &["Usual"]);
        phone.tap("Import");
        phone.wait("$('#question').textContent.includes('removed: “Usual”')");
        assert_eq!(schedule(&studio)["rules"].as_array().unwrap().len(), 2);
        for answer in answers {
            phone.tap(answer);
        }
        phone.wait("!$('dialog[open]')");
        phone.shows("#rules b", left);
    }

    // The import can be taken back once its message has gone, and so can the undo.
    phone.tap("Settings");
    phone.tap("Recent changes");
    phone.tap("Undo: Replaced rules with imported ones");
    phone.wait("$('.toast').textContent.startsWith('Undid the change that replaced rules')");
    assert_eq!(schedule(&studio)["rules"].as_array().unwrap().len(), 2);
    phone.click("button.setting");
    phone.tap("Redo");
    phone.wait("$('.toast').textContent.startsWith('Redid the change that replaced rules')");
    assert_eq!(schedule(&studio)["rules"].as_array().unwrap().len(), 1);
}

#[test]
fn calendar_is_previewed_and_its_titles_are_mapped() {
    let studio = Studio::new();
    let hall = room(&studio, "hall", "--clock trusted");
    add(&studio, "mon-fri 08:00", "--announce bell");
    let events = ["<u>Break", "Photos", "A Day"]
        .into_iter()
        .zip(2..)
        .map(|(title, day)| {
            format!("BEGIN:VEVENT\nSUMMARY:{title}\nDTSTART:2099030{day}\nEND:VEVENT\n")
        });
    let calendar = format!(
        "BEGIN:VCALENDAR\n{}END:VCALENDAR\n",
        String::from_iter(events)
    );
    let phone = open(&studio, &hall, "days");
    phone.tap("Import holidays");
    choose_file(&studio, &phone, "term.ics", &calendar);
    phone.shows("#titles .choice b", &["<u>Break", "Photos", "A Day"]);
    phone.wait("$$('#titles select').every(list => list.value === '' && list.required)");
    phone.set("[name=type]", "holiday");
    let lost = [2, 3, 4].map(|day| format!("{day} Mar 2099No bells on 1 day"));
    phone.shows("#titles .choice small", &[&lost[0], &lost[1], &lost[2]]);
    phone.wait("!$('dialog .alert, #silenced-days')");
    phone.set("[name='title:Photos']", "ignore");
    phone.shows("#titles .choice small", &[&lost[0], "3 Mar 2099", &lost[2]]);
    phone.set("[name='title:A Day']", "\tnew");
    phone.enter("[name='new-type:A Day']", "a");
    phone.wait("$('#import-warnings').textContent.includes('Nothing rings on a days')");
    assert_eq!(schedule(&studio)["special_days"], json!([]));
    phone.save();
    phone.shows("#special-days b", &["<u>Break", "A Day"]);

    phone.tap("Import holidays");
    choose_file(&studio, &phone, "term.ics", &calendar);
    phone.wait("$$('#titles select').map(list => list.value).join() === 'holiday,ignore,a'");
    phone.wait("$('#earlier-import').textContent.includes('replaces the last import')");
}

#[test]
fn calendar_with_unclear_ends_is_asked_about() {
    let studio = Studio::new();
    let hall = room(&studio, "hall", "--clock trusted");
    let calendar = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Break\nDTSTART:20990302\nDTEND:20990304\nEND:VEVENT\n\
        BEGIN:VEVENT\nSUMMARY:Summer\nDTSTART:20990704\nDTEND:20990704\nEND:VEVENT\nEND:VCALENDAR\n";
    let phone = open(&studio, &hall, "days");
    phone.tap("Import holidays");
    choose_file(&studio, &phone, "term.ics", calendar);
    phone.wait("$('#unclear-end')?.textContent.includes('Break')");
    phone.set("[name=type]", "holiday");
    phone.set("[name=ends]", "excluded");
    phone.wait("$('#missing-end')?.textContent.includes('Summer')");
    phone.set("[name=last-day]", "2099-08-31");
    phone.wait("!$('dialog .alert, #unclear-end, #missing-end')");
    phone.save();
    phone.shows("#special-days b", &["Break", "Summer"]);
    let days = &schedule(&studio)["special_days"];
    assert_eq!(days[1]["days"], "2099-07-04..2099-08-31");
}

#[test]
fn phone_sets_the_time_silences_the_day_and_ends_the_alarm_at_another_node() {
    let studio = Studio::new();
    let [hall, _gym] = ["hall", "gym"].map(|name| room(&studio, name, "--clock untrusted"));
    studio.tone("music.wav", 10_000, 440.0);
    let _music = studio.start("send music.wav --loop --complexity 0 --clock untrusted");
    let phone = open(&studio, &hall, "today");
    phone.wait("$('#clock').textContent.includes('No rule applies')");
    phone.tap("Use this device’s time");
    phone.wait("!$('#clock')");
    // The site's zone is not the phone's.
    studio.run("schedule zone America/New_York").exits(0);
    add(&studio, "daily 12:00", "--announce bell");
    phone.shows("#next b", &["12:00 bell"]);
    phone.tap("Silence today’s bells");
    phone.shows("#silence", &["Turn the bells back on"]);
    assert_eq!(
        schedule(&studio)["silent_days"].as_array().unwrap().len(),
        1
    );
    phone.tap("Turn the bells back on");
    phone.wait("!$('#today mark')");

    phone.tap("More for the timetable");
    phone.tap("Emergency alarm");
    phone.wait("$('dialog[open]') && !$('#alarm')");
    phone.tap("Yes, sound the alarm");
    phone.wait("$('#alarm') && $('#mini b').textContent === 'music'");
    let before = hall.page();
    hall.signal(Signal::SIGKILL);
    phone.wait(&format!(
        "!location.href.startsWith({before:?}) && $('#next') && $('#alarm')"
    ));
    phone.tap("Library");
    phone.tap("End the alarm");
    phone.tap("Yes, end the alarm");
    phone.wait("!$('#alarm')");
}

#[test]
fn today_warns_of_a_room_that_is_down_while_bells_ring() {
    let studio = Studio::new();
    let [hall, gym] = ["hall", "gym"].map(|name| room(&studio, name, "--resident --clock trusted"));
    add(&studio, "daily 00:00-23:59:50 every 10s", "--announce bell");
    let phone = open(&studio, &hall, "log");
    phone.wait("$('#log .rang').textContent.includes('gym')");
    gym.signal(Signal::SIGKILL);
    phone.tap("Today");
    phone.wait("$('#missed').textContent.includes('1 room did not report')");
    phone.tap("Log");
    phone.wait("$$('#log .outcome').some(outcome => outcome.textContent === 'Rang in hall')");
}

#[test]
fn guest_sees_the_alarm_but_no_timetable() {
    let studio = Studio::new();
    studio.run("key").exits(0);
    let hall = room(&studio, "hall", "--clock trusted");
    studio.run("site guests on").exits(0);
    add(&studio, "daily 00:00-23:59:50 every 10s", "--announce bell");
    let phone = Browser::open(&studio.dir, &hall.page());
    phone.wait("$('.invitation')");
    phone.wait("!performance.getEntriesByType('resource').some(({ name }) => /timetable\\/|schedule/.test(name))");
    phone.wait("$('#tabs a') && !$('#tabs [href*=timetable]')");
    studio.run("alarm siren").exits(0);
    phone.wait("$('#alarm') && !$('#alarm button')");
}
