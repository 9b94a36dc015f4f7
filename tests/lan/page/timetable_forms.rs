//! The timetable's forms in daily use: picking music, two phones at once, and sheets with unknown columns.

use std::fs;

use serde_json::{Value, json};
use testkit::{Process, Studio};

use super::browser::Browser;
use super::timetable::{add, choose_file, open, pick_music, room, schedule};

/// Sends a command as another phone would.
fn post(phone: &Browser, route: &str, body: &Value) {
    phone.wait(&format!("(await fetch('/api/v1/{route}', {{ method: 'POST', body: new Blob([JSON.stringify({body})]) }})).ok"));
}

/// Starts a room with a song in each of the folders `Jazz/Late` and `Party`, and opens a section of the tab.
fn open_with_music(studio: &Studio, section: &str) -> (Process, Browser) {
    for (song, hertz) in [("Jazz/Late/Lullaby", 440.0), ("Party/Birthday", 660.0)] {
        let file = format!("music/{song}.wav");
        fs::create_dir_all(studio.path(&file).parent().unwrap()).unwrap();
        studio.tone(&file, 30_000, hertz);
    }
    let hall = room(studio, "hall", "--clock trusted --library music");
    let phone = open(studio, &hall, section);
    phone.wait("(await (await fetch('/api/v1/site')).json()).library.songs === 2");
    (hall, phone)
}

#[test]
fn music_is_picked_by_search_and_a_folder_is_not_taken_for_the_playlist_of_its_name() {
    let studio = Studio::new();
    let (_hall, phone) = open_with_music(&studio, "rules");
    post(
        &phone,
        "playlists/save",
        &json!({ "name": "Jazz", "folder": "Party" }),
    );
    studio
        .run("radio add <i>Jazzy http://127.0.0.1:9/")
        .exits(0);
    add(
        &studio,
        "2099-01-01 08:00-17:00",
        "--play Party --label Open",
    );
    for (heading, name, play, shown) in [
        ("Playlists", "Jazz", "Jazz", "playlist Jazz"),
        ("Folders", "Jazz", "Jazz", "folder Jazz"),
        ("Folders", "Late", "Jazz/Late", "folder Jazz/Late"),
        ("Radios", "<i>Jazzy", "<i>Jazzy", "radio <i>Jazzy"),
        ("Songs", "Lullaby", "Lullaby", "song Lullaby"),
    ] {
        for label in ["Open", "Edit", "Change"] {
            phone.tap(label);
        }
        pick_music(&phone, heading, name);
        phone.save();
        phone.shows(
            "#rules small",
            &[&format!("Plays the {shown} until 17:00 · 1 Jan 2099")],
        );
        assert_eq!(schedule(&studio)["rules"][0]["play"], play);
    }
    let found = studio.run("search jazz").exits(0);
    for note in ["found the playlist Jazz", "found the radio <i>Jazzy"] {
        assert!(found.stderr.contains(note), "{}", found.stderr);
    }
}

#[test]
fn saving_a_form_keeps_what_another_phone_has_changed() {
    let studio = Studio::new();
    let hall = room(&studio, "hall", "--clock trusted");
    add(&studio, "daily 22:45", "--announce chime --label Closing");
    let phone = open(&studio, &hall, "rules");
    for label in ["Closing", "Edit", "Sun"] {
        phone.tap(label);
    }
    let id = schedule(&studio)["rules"][0]["id"].take();
    let other = json!({ "rule": id, "when": "daily 22:30", "announce": "chime", "label": "Late" });
    post(&phone, "schedule/change", &other);
    phone.tap("Save");
    phone.wait("$('dialog [role=alert]').textContent.includes('Late · 22:30')");
    phone.save();
    let rule = schedule(&studio)["rules"][0].take();
    assert_eq!([&rule["when"], &rule["label"]], ["mon-sat 22:30", "Late"]);

    let fair = |kind| json!({ "days": ["2099-03-02"], "type": kind, "label": "Fair" });
    post(&phone, "schedule/day", &fair("holiday"));
    for label in ["Special days", "Fair", "Edit"] {
        phone.tap(label);
    }
    phone.set("[name=label]", "Book fair");
    post(&phone, "schedule/day", &fair("short"));
    phone.tap("Save");
    phone.wait("$('dialog [role=alert]').textContent.includes('Fair · 2 Mar 2099 · Short day')");
    phone.save();
    phone.shows(
        "#special-days :is(b, small)",
        &["Book fair", "2 Mar 2099 · Short day"],
    );

    phone.tap("More for the timetable");
    phone.tap("Time zone");
    studio.run("schedule zone America/Lima").exits(0);
    phone.save();
    assert_eq!(schedule(&studio)["zone"], "America/Lima");
}

#[test]
fn unknown_columns_are_ignored_only_on_request() {
    let studio = Studio::new();
    let hall = room(&studio, "hall", "--clock trusted");
    let phone = open(&studio, &hall, "rules");
    phone.shows(".empty h2", &["No rules yet"]);
    phone.tap("More for the timetable");
    phone.tap("Import rules from a spreadsheet");
    let sheet = "Módulo;Entrada;Salida;<i>Profesor;Grupo\n1;8:30;9:25;Ruiz;3B\n";
    choose_file(&studio, &phone, "timbres.csv", sheet);
    phone.shows(
        "#unknown-columns b",
        &["2 unknown columns: “<i>Profesor”, “Grupo”"],
    );
    phone.wait("!$('dialog form').checkValidity() && !$('#import-warnings')");
    phone.tap("Ignore these columns");
    phone.save();
    phone.shows("#rules .time", &["08:30", "09:25"]);
    assert_eq!(schedule(&studio)["rules"][0]["when"], "mon-fri 08:30");
}

#[test]
fn week_folds_a_repeating_announcement_and_today_says_whether_the_music_plays() {
    let studio = Studio::new();
    let (_hall, phone) = open_with_music(&studio, "week/2099-03-02");
    // In this zone it is about noon, so the test does not cross midnight.
    let hour = phone
        .run("return new Date().getUTCHours()")
        .as_i64()
        .unwrap();
    studio
        .run(&format!("schedule zone Etc/GMT{:+}", hour - 12))
        .exits(0);
    add(
        &studio,
        "2099-03-02 10:00-18:00 every 20m",
        "--announce chime",
    );
    phone.click("#week [aria-expanded]");
    phone.shows("#week .entry b", &["chime, 25 times"]);

    add(&studio, "daily 08:00-17:00", "--play Jazz");
    phone.tap("Today");
    phone.shows("#today .entry mark", &["Playing"]);
    post(
        &phone,
        "enqueue",
        &json!({ "folder": "Party", "when": "replace" }),
    );
    phone.shows("#today .entry mark", &["Not playing now"]);
}
