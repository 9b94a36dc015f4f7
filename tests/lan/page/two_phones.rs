//! Two phones on the pages of two rooms, which edit the same thing at once and then undo.

use std::fs;

use serde_json::{Value, json};
use testkit::{Process, Studio, wait_until};

use super::browser::Browser;
use super::cafe::start_box;
use super::timetable::{add, choose_file};

/// Keeps messages on the screen, so that a slow machine still reaches their Undo buttons.
const KEEP_MESSAGES: &str = "const later = setTimeout; window.setTimeout = (run, ms, ...more) => ms >= 8000 ? 0 : later(run, ms, ...more)";
/// Counts the requests to play as they are sent. The browser's own timings list a request only some time after its response.
const COUNT_ENQUEUES: &str = "const send = fetch; window.enqueues = 0; \
    window.fetch = (url, options) => (enqueues += String(url).endsWith('/enqueue'), send(url, options))";
/// Keeps the body of the latest request to skip.
const KEEP_SKIP: &str = "const send = fetch; window.fetch = (url, options) => { \
    if (String(url).endsWith('/next')) window.skip = options.body; return send(url, options) }";
/// Begins the note of a form whose item has been changed.
const CHANGED: &str = "Somebody else has just changed this to";

/// The fields are dropped in this order.
struct Cafe {
    phones: [Browser; 2],
    _rooms: [Process; 2],
    studio: Studio,
}

/// A field of a form that two people fill in differently.
struct Contest<'a> {
    /// The page's address after `#/`.
    view: &'a str,
    /// The taps that open the form.
    taps: &'a [&'a str],
    field: &'a str,
    typed: [&'a str; 2],
    /// A route, and the JSON pointer to the value in its response.
    stored: (&'a str, &'a str),
}

impl Cafe {
    /// The library has the songs "a" to "d".
    fn open() -> Cafe {
        let studio = Studio::new();
        fs::create_dir(studio.path("music")).unwrap();
        for (song, hertz) in [("a", 330.0), ("b", 440.0), ("c", 550.0), ("d", 660.0)] {
            studio.tone(&format!("music/{song}.wav"), 30_000, hertz);
        }
        let rooms = [("Counter", "--library music"), ("Terrace", "")]
            .map(|(name, flags)| start_box(&studio, name, flags));
        let phones = [0, 1].map(|room| Browser::open(&studio.dir, &rooms[room].page()));
        for phone in &phones {
            phone.wait("(await (await fetch('/api/v1/site')).json()).library.songs === 4");
            phone.run(KEEP_MESSAGES);
        }
        Cafe {
            phones,
            _rooms: rooms,
            studio,
        }
    }

    /// Shows a view on both phones, and taps these controls.
    fn both(&self, view: &str, taps: &[&str]) {
        for phone in &self.phones {
            show(phone, view, taps);
        }
    }

    fn get(&self, route: &str) -> Value {
        self.phones[0].wait(&format!("await (await fetch('/api/v1/{route}')).json()"))
    }

    /// Waits until the value at `pointer` in the response of `route` reads like `expected`.
    #[track_caller]
    fn stores(&self, (route, pointer): (&str, &str), expected: &str) {
        wait_until(&format!("{route}{pointer} is {expected}"), || {
            let text = self.get(route).pointer(pointer).map(Value::to_string);
            text.is_some_and(|text| text.trim_matches('"').trim_end_matches(".0") == expected)
        });
    }

    /// The second to save is shown the first one's value, and may then replace it. Only the later change can be undone.
    fn hold(&self, contest: &Contest<'_>) {
        let [first, second] = &self.phones;
        let field = format!("dialog [name={}]", contest.field);
        self.both(contest.view, contest.taps);
        first.set(&field, contest.typed[0]);
        second.set(&field, contest.typed[1]);
        first.save();
        second.tap("Save");
        second.wait(&format!(
            "$('dialog [role=alert]').textContent.startsWith({CHANGED:?})"
        ));
        let note = second.text("dialog [role=alert]");
        assert!(note.contains(contest.typed[0]), "{note}");
        second.wait(&format!("$({field:?}).value === {:?}", contest.typed[1]));
        self.stores(contest.stored, contest.typed[0]);

        second.save();
        first.tap("Undo");
        first.wait("$('.toast').textContent.startsWith('Cannot undo')");
        self.stores(contest.stored, contest.typed[1]);
        undo(second);
        self.stores(contest.stored, contest.typed[0]);
    }

    #[track_caller]
    fn has_playlist(&self, titles: &[&str]) {
        for phone in &self.phones {
            phone.shows(".songs b", titles);
        }
        let songs = self.get("playlists?name=Mix")["songs"].take();
        let stored = songs.as_array().unwrap().iter().map(|song| &song["title"]);
        assert_eq!(json!(Vec::from_iter(stored)), json!(titles));
    }
}

/// Shows a view as it is after all changes so far, and taps these controls.
fn show(phone: &Browser, view: &str, taps: &[&str]) {
    phone.wait(
        "(await import(new URL('model/store.js', $('script[type=module]').src))).state.site.revision \
         === (await (await fetch('/api/v1/site')).json()).revision",
    );
    phone.run("location.hash = '#/rooms'");
    phone.shows("main h1", &["Rooms"]);
    phone.run(&format!("location.hash = '#/{view}'"));
    for label in taps {
        phone.tap(label);
    }
}

#[track_caller]
fn undo(phone: &Browser) {
    phone.tap("Undo");
    phone.wait("$('.toast').textContent.startsWith('Undid the change')");
}

/// Saves the open form, and answers the question, which must contain `words`.
#[track_caller]
fn answer(phone: &Browser, words: &str, label: &str) {
    phone.click("dialog footer button");
    phone.wait(&format!("$('#question').textContent.includes({words:?})"));
    phone.tap(label);
}

#[test]
fn setting_that_another_phone_has_changed_is_shown_before_it_is_replaced() {
    let cafe = Cafe::open();
    for (row, typed, pointer) in [
        ("Name", ["Nord", "Süd"], "/name"),
        ("Volume limit", ["70", "80"], "/max_volume_percent"),
        (
            "Guest networks",
            ["10.88.0.0/24", "10.99.0.0/24"],
            "/guest_networks/0",
        ),
    ] {
        cafe.hold(&Contest {
            view: "settings",
            taps: &[row],
            field: "value",
            typed,
            stored: ("site", pointer),
        });
    }
    for (row, typed, pointer) in [
        ("Delay", ["12", "34"], "/rooms/0/speakers/0/delay_ms"),
        ("Name", ["Bar", "Kiosk"], "/rooms/0/name"),
    ] {
        cafe.hold(&Contest {
            view: "settings",
            taps: &["Counter", row],
            field: "value",
            typed,
            stored: ("site", pointer),
        });
    }
}

#[test]
fn rule_day_zone_or_radio_that_another_phone_has_changed_is_shown_before_it_is_replaced() {
    let cafe = Cafe::open();
    add(&cafe.studio, "daily 03:33", "--announce chime --label Post");
    for line in [
        "schedule day holiday 2099-03-02 --label Fair",
        "radio add Jazz http://old.invalid/",
    ] {
        cafe.studio.run(line).exits(0);
    }
    for contest in [
        Contest {
            view: "timetable/rules",
            taps: &["Post", "Edit"],
            field: "label",
            typed: ["Mail", "Parcels"],
            stored: ("schedule", "/rules/0/label"),
        },
        Contest {
            view: "timetable/days",
            taps: &["Fair", "Edit"],
            field: "label",
            typed: ["Book fair", "Market"],
            stored: ("schedule", "/special_days/0/label"),
        },
        Contest {
            view: "timetable/rules",
            taps: &["Mail", "Close", "More for the timetable", "Time zone"],
            field: "zone",
            typed: ["America/Lima", "Asia/Tokyo"],
            stored: ("schedule", "/zone"),
        },
        Contest {
            view: "library/radios",
            taps: &["Jazz", "Edit"],
            field: "address",
            typed: ["http://one.invalid/", "http://two.invalid/"],
            stored: ("radios", "/radios/0/address"),
        },
    ] {
        cafe.hold(&contest);
    }
    for phone in &cafe.phones {
        phone.shows(".row small", &["http://one.invalid/"]);
    }

    // A radio that has been removed meanwhile can be saved as a new one.
    show(&cafe.phones[1], "library/radios", &["Jazz", "Edit"]);
    cafe.studio.run("radio remove Jazz").exits(0);
    cafe.phones[1].tap("Save");
    cafe.phones[1].wait("$('dialog [role=alert]').textContent.includes('just removed')");
    cafe.phones[1].save();
    cafe.stores(("radios", "/radios/0/address"), "http://one.invalid/");

    // A menu that was opened before a change follows it.
    let [first, second] = &cafe.phones;
    cafe.both("timetable/rules", &["Mail"]);
    first.tap("Disable");
    first.wait("$('#rules .struck')");
    second.tap("Enable");
    cafe.stores(("schedule", "/rules/0/enabled"), "true");

    // A special day that one phone extends while the other renames it stays one.
    cafe.both("timetable/days", &["Book fair", "Edit"]);
    first.set("[name=to]", "2099-03-04");
    second.set("[name=label]", "Snow");
    first.save();
    second.tap("Save");
    second.wait("$('dialog [role=alert]').textContent.includes('4 Mar 2099')");
    second.save();
    first.shows("#special-days b", &["Snow"]);
    cafe.stores(
        ("schedule", "/special_days/0/days"),
        "2099-03-02..2099-03-04",
    );
}

#[test]
fn each_phone_removes_moves_and_puts_back_its_own_song_of_a_playlist() {
    let cafe = Cafe::open();
    let [first, second] = &cafe.phones;
    first.wait("(await fetch('/api/v1/playlists/save', { method: 'POST', body: new Blob(['{\"name\": \"Mix\", \"folder\": \"\"}']) })).ok");
    cafe.both("library/playlists/Mix", &[]);
    first.tap("More for a");
    second.tap("More for c");
    first.tap("Remove from the playlist");
    second.shows(".songs b", &["b", "c", "d"]);
    second.tap("Remove from the playlist");
    second.settle();
    cafe.has_playlist(&["b", "d"]);
    undo(first);
    cafe.has_playlist(&["a", "b", "d"]);
    undo(second);
    cafe.has_playlist(&["a", "b", "c", "d"]);

    first.tap("More for a");
    second.tap("More for d");
    first.tap("Remove from the playlist");
    second.shows(".songs b", &["b", "c", "d"]);
    second.tap("Move up");
    second.settle();
    cafe.has_playlist(&["b", "d", "c"]);
    undo(second);
    cafe.has_playlist(&["b", "c", "d"]);

    // The song would have gone behind the one that is removed.
    second.tap("More for d");
    first.tap("More for b");
    first.tap("Remove from the playlist");
    second.shows(".songs b", &["c", "d"]);
    second.tap("Move up");
    second.settle();
    cafe.has_playlist(&["d", "c"]);
}

#[test]
fn edit_with_side_effects_asks_first_and_the_form_keeps_what_was_typed() {
    let cafe = Cafe::open();
    let phone = &cafe.phones[0];
    show(phone, "settings", &["Counter", "Name"]);
    phone.set("dialog [name=value]", "terrace");
    answer(phone, "become one room", "No, change nothing");
    phone.wait("$('dialog [role=alert]') && $('dialog [name=value]').value === 'terrace'");
    cafe.stores(("site", "/rooms/0/name"), "Counter");
    phone.tap("Close");

    let holiday = "schedule day holiday 2099-03-02 --label Founders";
    cafe.studio.run(holiday).exits(0);
    show(phone, "timetable/days", &["Add a special day"]);
    phone.set("[name=from]", "2099-03-02");
    phone.set("[name=type]", "normal");
    answer(phone, "“Founders”", "Yes, go ahead");
    cafe.stores(("schedule", "/special_days/0/type"), "normal");
    undo(phone);
    cafe.stores(("schedule", "/special_days/0/label"), "Founders");

    add(
        &cafe.studio,
        "mon-fri 13:33",
        "--announce bell --label Assembly",
    );
    let import = ["More for the timetable", "Import rules from a spreadsheet"];
    show(phone, "timetable/rules", &["Assembly", "Disable"]);
    phone.wait("$('#rules .struck')");
    show(phone, "timetable/rules", &import);
    choose_file(
        &cafe.studio,
        phone,
        "bells.csv",
        "start,label\n13:33,Assembly\n",
    );
    let sentence = phone.text("#side-effects span");
    assert!(sentence.contains("enabled again: “Assembly”"), "{sentence}");
    answer(phone, &sentence, "Yes, go ahead");
    cafe.stores(("schedule", "/rules/0/enabled"), "true");

    cafe.studio.run("radio add Jazz http://a.invalid/").exits(0);
    add(&cafe.studio, "2099-01-01 08:00-17:00", "--play Jazz");
    show(phone, "library/radios", &["Jazz", "Delete"]);
    phone.wait("$('#question').textContent.includes('08:00-17:00 loses its music')");
    phone.tap("No, change nothing");
    cafe.stores(("radios", "/radios/0/name"), "Jazz");
}

#[test]
fn switch_and_move_are_undone_unless_another_phone_has_changed_them() {
    let cafe = Cafe::open();
    let phone = &cafe.phones[0];
    show(phone, "settings", &["Send to each room separately"]);
    cafe.stores(("site", "/unicast"), "true");
    undo(phone);
    cafe.stores(("site", "/unicast"), "false");

    show(phone, "rooms", &[]);
    phone.click_on("$$('.room').find(room => room.textContent.includes('Terrace')).querySelector('[aria-label^=Change]')");
    phone.tap("Turn off");
    phone.wait("$('.toast').textContent.startsWith('Terrace is off')");
    cafe.studio.run("tune Terrace jazz").exits(0);
    phone.tap("Undo");
    phone.wait("$('.toast').textContent.startsWith('Cannot undo')");
    cafe.stores(("site", "/rooms/1/station"), "jazz");
}

#[test]
fn replaced_sound_is_put_back_and_a_stale_replacement_is_refused() {
    let cafe = Cafe::open();
    for (name, ms) in [("ding.wav", 1_000), ("dong.wav", 2_000), ("short.wav", 100)] {
        cafe.studio.tone(name, ms, 880.0);
    }
    cafe.studio.run("schedule sound add ding.wav").exits(0);
    let length = || {
        let sounds = cafe.get("schedule")["sounds"].take();
        let mut sounds = sounds.as_array().unwrap().iter();
        let ding = sounds.find(|sound| sound["name"] == "ding.wav").unwrap();
        ding["duration_ms"].as_u64().unwrap() / 1_000
    };
    let [first, second] = &cafe.phones;
    show(first, "timetable", &["More for the timetable", "Sounds"]);
    let seen = cafe.get("site")["revision"].take();
    first.wait("$('#sounds [type=file]')");
    let dong = cafe.studio.path("dong.wav");
    first.enter("#sounds [type=file]", dong.to_str().unwrap());
    first.wait("$('dialog .toast').textContent.startsWith('Replaced')");
    assert_eq!(length(), 2);

    let stale = second.wait(&format!(
        "(await (await fetch('/api/v1/schedule/sounds?name=ding.wav&replace&revision={seen}', \
         {{ method: 'POST', body: new Uint8Array({:?}) }})).json()).code",
        fs::read(cafe.studio.path("short.wav")).unwrap()
    ));
    assert_eq!(stale, "stale_revision");
    first.tap("Undo");
    first.wait("$('dialog .toast').textContent.startsWith('Undid the change')");
    assert_eq!(length(), 1);
}

#[test]
fn second_rename_of_a_playlist_says_that_it_has_been_renamed() {
    let cafe = Cafe::open();
    let [first, second] = &cafe.phones;
    first.wait("(await fetch('/api/v1/playlists/save', { method: 'POST', body: new Blob(['{\"name\": \"Mix\", \"folder\": \"\"}']) })).ok");
    second.wait("(await (await fetch('/api/v1/site')).json()).playlists.length");
    cafe.both("library/playlists/Mix", &["More for Mix", "Rename"]);
    first.set("dialog [name=name]", "Early");
    second.set("dialog [name=name]", "Late");
    first.tap("Rename");
    first.wait("$('.toast').textContent.startsWith('Renamed')");
    second.wait("(await (await fetch('/api/v1/site')).json()).playlists[0].name === 'Early'");
    second.tap("Rename");
    let note = second.text("dialog [role=alert]");
    assert!(
        note.starts_with(CHANGED) && note.contains("Early"),
        "{note}"
    );
    second.shows(".heading h1", &["Early"]);
    second.wait("$('dialog [name=name]').value === 'Late'");
    undo(first);
    cafe.stores(("site", "/playlists/0/name"), "Mix");
    first.shows(".heading h1", &["Mix"]);
}

#[test]
fn card_skips_only_the_song_that_it_shows() {
    let cafe = Cafe::open();
    let phone = &cafe.phones[0];
    phone.wait("(await fetch('/api/v1/enqueue', { method: 'POST', body: new Blob(['{\"folder\": \"\"}']) })).ok");
    show(phone, "rooms", &[]);
    phone.shows(".station header b", &["a"]);
    let shown = cafe.get("queue")["songs"][0]["id"].take();
    phone.run(KEEP_SKIP);
    phone.click_on("$('.station [aria-label^=Next]')");
    assert_eq!(phone.wait("JSON.parse(await skip.text()).song"), shown);
    phone.shows(".station header b", &["b"]);
}

#[test]
fn alarm_is_shown_above_an_open_form() {
    let cafe = Cafe::open();
    let phone = &cafe.phones[0];
    show(phone, "timetable/rules", &["Add a rule"]);
    cafe.phones[1].wait("(await fetch('/api/v1/alarm', { method: 'POST' })).ok");
    phone.tap("End the alarm");
    phone.tap("Yes, end the alarm");
    phone.wait("!$('#alarm')");
}

#[test]
fn double_tap_sends_one_command() {
    let cafe = Cafe::open();
    let phone = &cafe.phones[0];
    phone.wait("(await fetch('/api/v1/playlists/save', { method: 'POST', body: new Blob(['{\"name\": \"Mix\", \"folder\": \"\"}']) })).ok");
    show(phone, "library/playlists/Mix", &[]);
    phone.run(COUNT_ENQUEUES);
    phone.wait("$('#play') && ($('#play').click(), $('#play').click(), true)");
    phone.shows("#mini b", &["a"]);
    phone.wait("$('.toast') && !$('.toast').textContent.startsWith('Starting')");
    phone.settle();
    assert_eq!(phone.run("return enqueues"), 1);
}
