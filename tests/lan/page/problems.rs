//! The site's problems on the web page.

use std::fs;
use std::time::{Duration, SystemTime};

use testkit::{Process, Studio};

use super::browser::Browser;
use super::recovery::open_settings;

#[test]
fn problem_shows_on_every_tab_and_at_its_room_until_it_is_solved() {
    let studio = Studio::new();
    let flags = "listen --resident --page 127.0.0.1:0";
    let counter = studio.listener(&format!("{flags} --output null --name counter"));
    let phone = Browser::open(&studio.dir, &counter.page());
    phone.shows("#now .where", &["counter"]);
    phone.wait("!$('#problems')");

    let porch = studio.listener(&format!("{flags} --output no-such-device --name <i>porch"));
    let listed = "(await (await fetch('/api/v1/problems')).json()).problems";
    let problem = phone.wait(&format!(
        "{listed}.find(({{ code }}) => code === 'no_device')"
    ));
    let [text, remedy] = ["text", "remedy"].map(|field| problem[field].as_str().unwrap());
    assert!(text.contains("<i>porch"), "{text}");
    for tab in ["Library", "Timetable", "Settings", "Playing", "Rooms"] {
        phone.tap(tab);
        phone.shows("#tabs [aria-current]", &[tab]);
        phone.shows("#problems li p", &[&format!("{text} {remedy}")]);
    }
    phone.shows(".room:has(.problem) :is(b, .problem)", &["<i>porch", text]);
    phone.tap("Details");
    phone.shows("#problem-list :is(b, span)", &[text, remedy]);
    phone.wait("/^Since .*\\d:\\d\\d$/.test($('#problem-list small').textContent) && !$('#app i')");
    // Back closes the list, and stays on the tab.
    phone.back();
    phone.wait("!$('dialog[open]') && location.hash === '#/rooms' && $('.room')");

    phone.tap("Choose a device");
    phone.shows("h1", &["<i>porch"]);

    porch.kill();
    phone.wait("$('#problems').textContent.includes('<i>porch is offline')");
    for label in ["Settings", "<i>porch", "Remove this room", "Remove it"] {
        phone.tap(label);
    }
    phone.wait("!$('#problems') && $('h1').textContent === 'Settings'");
}

#[test]
fn damaged_file_is_a_note_of_the_library_and_guests_see_no_problems() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    studio.tone("music/song.wav", 1_000, 440.0);
    let damaged = fs::File::create(studio.path("music/<i>half.mp3")).unwrap();
    // A new file may still be being copied.
    damaged
        .set_modified(SystemTime::now() - Duration::from_secs(1_000))
        .unwrap();
    studio.run("key").exits(0);
    let counter = studio.listener("listen --output null --name counter --library music");
    let phone = open_settings(&studio, &counter);
    phone.tap("Guests can wish for songs");
    phone.settle();
    phone.tap("Library");
    phone.tap("1 note");
    phone.wait(
        "!$('#problems, #app i') && !$('#problem-list span').textContent.includes('lanradio')",
    );
    phone.tap("Show the files");
    phone.shows(".setting b", &["<i>half.mp3"]);
    phone.tap("Playing");
    phone.wait("$('#now') && !$('#notes')");

    let _porch = studio
        .listener("listen --resident --page 127.0.0.1:0 --output no-such-device --name porch");
    phone.tap("Library");
    phone.wait("$('#problems') && $('#notes')");
    phone.sign_out();
    phone.shows("#tabs a", &["Playing", "Library"]);
    phone.wait("$('.sections') && !$('#problems, #notes')");
}

#[test]
fn room_that_swallowed_a_bell_is_made_audible_from_the_banner() {
    let studio = Studio::new();
    let gym = studio
        .listener("listen --resident --page 127.0.0.1:0 --output null --name gym --clock trusted");
    let phone = Browser::open(&studio.dir, &gym.page());
    phone.set("#now .volume input", "0");
    phone.tap("Mute, All rooms");
    let rule = "daily 00:00-23:59:50 every 10s";
    let add = studio.command(["schedule", "add", rule, "--announce", "bell"]);
    Process::spawn(add).finish().exits(0);
    phone.wait("!$('#problems').textContent.includes('lanradio')");
    phone.tap("Unmute gym");
    phone.wait("!$('#problems')");
    phone.settle();
    phone.shows("#now .volume small", &["50 %"]);
}
