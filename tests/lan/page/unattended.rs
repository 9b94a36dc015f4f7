//! The web page leaves nothing behind that somebody must undo later: no silent room, no music that plays all night, and no lasting banner.

use std::fs;
use std::net::TcpListener;

use serde_json::{Value, json};
use testkit::{Process, Studio, wait_until};

use super::browser::Browser;
use super::library::write_song;

/// A bar and a terrace during their opening hours, and a phone with the terrace's page. The fields are dropped in this order.
struct Cafe {
    phone: Browser,
    _boxes: [Process; 2],
    studio: Studio,
}

#[test]
fn chosen_music_plays_once_and_the_usual_music_and_rooms_return() {
    let cafe = Cafe::open();
    let phone = &cafe.phone;
    for rooms in [&["terrace"][..], &["bar", "terrace"]] {
        cafe.play_in("Dusk", rooms);
        let message = format!(
            "Playing “Dusk” in {}. The usual music follows.",
            rooms.join(" + ")
        );
        phone.shows(".toast span", &[&message]);
        phone.tap("Playing");
        phone.shows("#title, #source button", &["Lullaby", "Back to Morning"]);
        phone.wait("$('.repeat-off')");
        phone.tap("Next song");
        cafe.wait_for_usual_music();
    }
}

#[test]
fn player_leads_back_from_another_station_other_music_and_silence() {
    let cafe = Cafe::open();
    let phone = &cafe.phone;
    for rooms in [&["terrace"][..], &["bar", "terrace"]] {
        cafe.play_in("Dusk", rooms);
        phone.wait("$('.toast span').textContent.startsWith('Playing “Dusk”')");
        phone.tap("Playing");
        phone.tap("Back to Morning");
        cafe.wait_for_usual_music();
    }
    cafe.studio.run("stop").exits(0);
    phone.shows(
        "#title, #source button",
        &["Nothing is playing", "Back to Morning"],
    );
    phone.tap("Play");
    cafe.wait_for_usual_music();
}

#[test]
fn album_plays_once_after_closing_time() {
    let cafe = Cafe::open();
    cafe.schedule(&["time", "2097-03-05 23:15"]);
    cafe.phone
        .wait("/^Opening hours start: .*08:00$/.test($('#source').textContent)");
    cafe.phone
        .wait("(await (await fetch('/api/v1/queue')).json()).paused");
    cafe.play_in("Dusk", &["bar", "terrace"]);
    cafe.phone
        .shows(".toast span", &["Playing “Dusk” in bar + terrace"]);
    assert_eq!(cafe.repeat_mode("-"), "off");
}

#[test]
fn room_that_was_off_plays_an_album_once_and_is_said_to_stay() {
    let cafe = Cafe::open();
    cafe.studio.run("tune terrace off").exits(0);
    cafe.phone.shows("#now .where", &["bar"]);
    cafe.play_in("Dusk", &["terrace"]);
    let message = "Playing “Dusk” in terrace. terrace will not go back automatically.";
    cafe.phone.shows(".toast span", &[message]);
    assert_eq!(cafe.repeat_mode("terrace music"), "off");

    // Under the site's name, a browser that has not chosen shows the unnamed station, whichever box answers.
    let shown = cafe.phone.run(
        "const main = document.querySelector('script[type=module]').src;
         const load = name => import(new URL(`model/${name}.js`, main));
         const [{ state }, { shownStation }] = [await load('store'), await load('stations')];
         state.chosen = null;
         const own = shownStation().name;
         state.site.host_name = location.hostname;
         return [own, shownStation().name]",
    );
    assert_eq!(shown, json!(["terrace music", null]));
}

#[test]
fn room_goes_back_from_a_dead_radio_and_after_one_song() {
    let cafe = Cafe::open();
    let phone = &cafe.phone;
    // It takes connections, and never answers.
    let radio = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = radio.local_addr().unwrap();
    cafe.studio
        .run(&format!("radio add Gone http://{address}/"))
        .exits(0);
    for label in ["Rooms", "Change what terrace plays", "Gone"] {
        phone.tap(label);
    }
    phone.wait("$('.toast span').textContent.endsWith('. Moved terrace back.')");
    phone.shows("[aria-label='bar + terrace'] .state", &["", ""]);

    phone.enter("#search", "Lullaby");
    for label in ["Lullaby", "Play in…", "terrace", "Play in terrace"] {
        phone.tap(label);
    }
    let message = "Playing “Lullaby” in terrace. The usual music follows.";
    phone.shows(".toast span", &[message]);
    phone.tap("Playing");
    phone.shows("#title", &["Lullaby"]);
    phone.tap("Next song");
    cafe.wait_for_usual_music();
}

#[test]
fn vanished_laptop_and_its_folder_are_cleared_from_the_phone() {
    let cafe = Cafe::open();
    let phone = &cafe.phone;
    fs::create_dir(cafe.studio.path("old")).unwrap();
    cafe.studio.tone("old/song.wav", 1_000, 440.0);
    let laptop = cafe
        .studio
        .listener("listen --output null --name lap&top --library old");
    phone.wait("(await (await fetch('/api/v1/library')).json()).songs === 3");
    // The leader misses only a listener that has reported to it.
    wait_until("the leader lists the laptop", || {
        String::from_utf8_lossy(&cafe.studio.run("status").stdout).contains("3 listening")
    });
    laptop.kill();

    for label in ["Details", "Dismiss lap&top", "Remove from the library"] {
        phone.tap(label);
    }
    phone.shows("#away small", &["lap&top · 1 song"]);
    phone.shows("#lost b", &["song"]);
    phone.tap("Remove it");
    phone.tap("Library");
    phone.wait("$('.albums') && !$('#problems, #notes')");
}

impl Cafe {
    /// The library has the albums "Dawn", which the opening hours play, and "Dusk".
    fn open() -> Cafe {
        let studio = Studio::new();
        for folder in ["music/Morning", "music/Jazz/Late"] {
            fs::create_dir_all(studio.path(folder)).unwrap();
        }
        write_song(&studio, "Morning/one", 120, ["One", "Dawn", "1"]);
        write_song(&studio, "Jazz/Late/lullaby", 120, ["Lullaby", "Dusk", "1"]);
        let flags = "--resident --output null --page 127.0.0.1:0 --clock untrusted --allow-private-addresses";
        let boxes = ["bar --library music", "terrace"]
            .map(|name| studio.listener(&format!("listen {flags} --name {name}")));
        let phone = Browser::open(&studio.dir, &boxes[1].page());
        phone.shows("#now .where", &["bar + terrace"]);
        phone.wait("(await (await fetch('/api/v1/library')).json()).songs === 2");
        let cafe = Cafe {
            phone,
            _boxes: boxes,
            studio,
        };
        cafe.schedule(&["zone", "UTC"]);
        cafe.schedule(&["time", "2097-03-05 12:00"]);
        cafe.schedule(&["add", "daily 08:00-23:00", "--play", "Morning"]);
        cafe.wait_for_usual_music();
        cafe
    }

    #[track_caller]
    fn wait_for_usual_music(&self) {
        self.phone
            .shows("#now .where, #title", &["bar + terrace", "One"]);
        self.phone
            .wait("/^Morning, until .*23:00$/.test($('#source').textContent) && $('.repeat-all')");
    }

    fn schedule(&self, args: &[&str]) {
        let command = self.studio.command(["schedule"].iter().chain(args));
        Process::spawn(command).finish().exits(0);
    }

    fn play_in(&self, album: &str, rooms: &[&str]) {
        for label in ["Library", album, "Play in…"].iter().chain(rooms) {
            self.phone.tap(label);
        }
        self.phone.tap(&format!("Play in {}", rooms.join(" + ")));
    }

    fn repeat_mode(&self, station: &str) -> Value {
        self.phone.wait(&format!(
            "(await (await fetch('/api/v1/stations/{station}/queue')).json()).repeat"
        ))
    }
}
