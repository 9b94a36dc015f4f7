//! The guide `docs/start/cafe.md`, followed on a phone from the moment that `lanradio setup` has finished on both boxes.

use std::fs;

use serde_json::{Value, json};
use testkit::{Process, Studio, wait_until};

use super::browser::Browser;
use super::library::write_song;
use super::timetable::pick_music;

const ROOMS: [&str; 2] = ["Counter", "Terrace"];
/// A Tuesday that is later than any real date on which the test runs.
const TUESDAY: &str = "2097-03-05";

/// Two boxes without a clock that can be trusted, and the owner's phone. The fields are dropped in this order.
struct Cafe {
    phone: Browser,
    boxes: [Process; 2],
    studio: Studio,
}

#[test]
fn cafe_guide_is_followed_on_a_phone() {
    let cafe = Cafe::after_setup();
    cafe.set_zone_and_time();
    cafe.enter_opening_hours();
    cafe.enter_announcements();
    cafe.enter_holidays();
    cafe.change_settings();
    cafe.live_through_a_day();
}

impl Cafe {
    /// Both boxes are resident, share a passphrase, and have their names from the site. The counter has the music.
    fn after_setup() -> Cafe {
        let studio = Studio::new();
        for (folder, song) in [("Morning", "sunrise"), ("Jazz", "nightfall")] {
            fs::create_dir_all(studio.path(&format!("music/{folder}"))).unwrap();
            write_song(&studio, &format!("{folder}/{song}"), 120, [song, song, "1"]);
        }
        for file in ["closing.wav", "offer.wav"] {
            studio.tone(file, 500, 880.0);
        }
        studio.run("key").exits(0);
        let boxes = [(ROOMS[0], "--library music"), (ROOMS[1], "")]
            .map(|(name, flags)| start_box(&studio, name, flags));
        let password = String::from_utf8(studio.run("key page").exits(0).stdout).unwrap();
        let scanned = format!("{}/#key={}", boxes[0].page(), password.trim());
        let phone = Browser::open(&studio.dir, &scanned);
        phone.shows("#now .where", &["Counter + Terrace"]);
        Cafe {
            phone,
            boxes,
            studio,
        }
    }

    fn set_zone_and_time(&self) {
        let phone = &self.phone;
        phone.tap("Timetable");
        phone.tap("Use this device’s time");
        phone.wait("!$('#clock')");
        phone.tap("More for the timetable");
        phone.tap("Time zone");
        phone.set("[name=zone]", "Europe/Paris");
        phone.save();
        phone.wait("$('#zone').textContent.includes('Europe/Paris')");
    }

    /// Each new rule starts as the previous one.
    fn enter_opening_hours(&self) {
        let phone = &self.phone;
        phone.tap("Rules");
        self.begin_rule(&[], &["Shuffle"]);
        pick_music(phone, "Folders", "Morning");
        phone.save();
        self.begin_rule(&[("start", "17:00"), ("end", "23:00")], &["Change"]);
        pick_music(phone, "Folders", "Jazz");
        phone.save();
        self.add_rule(&[("start", "08:00"), ("volume", "60")], &["Volume"]);
        self.add_rule(&[("start", "22:00"), ("volume", "30")], &["Terrace"]);
    }

    fn add_rule(&self, fields: &[(&str, &str)], taps: &[&str]) {
        self.begin_rule(fields, taps);
        self.phone.save();
    }

    fn begin_rule(&self, fields: &[(&str, &str)], taps: &[&str]) {
        self.phone.tap("Add a rule");
        for label in taps {
            self.phone.tap(label);
        }
        for (name, value) in fields {
            self.phone.set(&format!("[name={name}]"), value);
        }
    }

    fn enter_announcements(&self) {
        let phone = &self.phone;
        let save_with = |sound: &str| {
            phone.enter("[name=upload]", self.studio.path(sound).to_str().unwrap());
            phone.wait(&format!("$('[name=sound]').value === {sound:?}"));
            phone.save();
        };
        let closing = [("start", "22:45"), ("label", "Last orders")];
        self.begin_rule(&closing, &["Announcement", "All"]);
        save_with("closing.wav");
        let offer = [("start", "10:00"), ("end", "18:00"), ("every", "20")];
        let only_saturday = ["At intervals", "Mon", "Tue", "Wed", "Thu", "Fri", "Sun"];
        self.begin_rule(&offer, &only_saturday);
        save_with("offer.wav");

        // The new rule appears after its form has closed, and moves the later rows from under a tap.
        let times = ["08:00", "08:00", "10:00", "17:00", "22:00", "22:45"];
        phone.shows("#rules .time", &times);
        phone.tap("Last orders");
        phone.tap("Play it now");
        phone.wait("$('.toast').textContent.startsWith('Trying “Last orders”')");

        let schedule = self.json("schedule");
        assert_eq!(schedule["zone"], "Europe/Paris");
        let rules = schedule["rules"].as_array().unwrap();
        let fields = ["when", "play", "shuffle", "volume", "announce", "rooms"];
        let rules = Vec::from_iter(rules.iter().map(|rule| json!(fields.map(|at| &rule[at]))));
        let expected = [
            json!(["daily 08:00-17:00", "Morning", true, null, null, []]),
            json!(["daily 17:00-23:00", "Jazz", true, null, null, []]),
            json!(["daily 08:00", null, false, 60, null, []]),
            json!(["daily 22:00", null, false, 30, null, ["Terrace"]]),
            json!(["daily 22:45", null, false, null, "closing.wav", []]),
            json!([
                "sat 10:00-18:00 every 20m",
                null,
                false,
                null,
                "offer.wav",
                []
            ]),
        ];
        let has_all = expected.iter().all(|rule| rules.contains(rule));
        assert!(has_all && rules.len() == expected.len(), "{schedule:#}");
    }

    fn enter_holidays(&self) {
        let phone = &self.phone;
        phone.tap("Special days");
        phone.tap("Add a special day");
        phone.tap("Every week");
        phone.tap("Mon");
        phone.enter("[name=label]", "Closed");
        phone.save();
        phone.tap("Add a special day");
        phone.set("[name=from]", "2097-12-24");
        phone.set("[name=to]", "2097-12-26");
        phone.enter("[name=label]", "Christmas");
        phone.save();
        phone.shows("#special-days b", &["Closed", "Christmas"]);
        let special_days = json!([
            { "days": "mon", "type": "holiday", "label": "Closed" },
            { "days": "2097-12-24..2097-12-26", "type": "holiday", "label": "Christmas" },
        ]);
        let mut stored = self.json("schedule")["special_days"].take();
        for day in stored.as_array_mut().unwrap() {
            day.as_object_mut().unwrap().remove("id").unwrap();
        }
        assert_eq!(stored, special_days);
    }

    fn change_settings(&self) {
        let phone = &self.phone;
        phone.tap("Settings");
        phone.answer("Name", "Café Luna");
        phone.answer("Volume limit", "80");
        phone.tap("Guests can wish for songs");
        phone.answer("Wish limit", "2");
        phone.wait(
            "(me => me.role === 'guest' && me.may_upload === false && me.wish_limit === 2)(await (await fetch('/api/v1/me')).json())",
        );
        let site = self.json("rooms");
        assert_eq!(site["name"], "Café Luna");
        assert_eq!(site["max_volume_percent"], 80);

        phone.tap("Card for guests");
        phone.wait("$('#guest-card').textContent.includes('Café Luna')");
        phone.wait(
            "$('#guest-card img') && $$('#guest-card img').every(code => code.naturalWidth > 0)",
        );
    }

    fn live_through_a_day(&self) {
        let phone = &self.phone;
        self.set_time("09:00:00");
        self.wait_until_rooms_play([("sunrise", 60), ("sunrise", 60)]);

        // The terrace gets other music for the afternoon, and returns by itself.
        for label in ["Library", "Folders", "Jazz", "Play in…", "Terrace"] {
            phone.tap(label);
        }
        phone.tap("Play in Terrace");
        self.wait_until_rooms_play([("sunrise", 60), ("nightfall", 60)]);
        phone.tap("Rooms");
        phone.wait("/^goes back by .*17:00$/.test($('[aria-label=Terrace] .state').textContent)");
        self.set_time("22:44:55");
        phone.shows("[aria-label='Counter + Terrace'] .state", &["", ""]);
        self.wait_until_rooms_play([("nightfall", 60), ("nightfall", 30)]);

        phone.tap("Timetable");
        phone.wait("$('#today').textContent.includes('until 23:00') && !/bell/i.test($('main').textContent)");
        phone.tap("Log");
        phone.wait(
            "/^22:45Last orders.*Played in Counter, Terrace$/.test($('#log .entry').textContent)",
        );
    }

    fn set_time(&self, time: &str) {
        let time = format!("{TUESDAY} {time}");
        let command = self.studio.command(["schedule", "time", &time]);
        Process::spawn(command).finish().exits(0);
    }

    /// Waits until each box has this song and this volume.
    #[track_caller]
    fn wait_until_rooms_play(&self, expected: [(&str, u16); 2]) {
        for (room, (song, percent)) in self.boxes.iter().zip(expected) {
            let latest = |name: &str| room.events_named(name).pop().unwrap_or_default();
            wait_until(&format!("{song} at {percent} %"), || {
                latest("track")["title"] == song && latest("volume")["percent"] == percent
            });
        }
    }

    fn json(&self, command: &str) -> Value {
        let output = self.studio.run(&format!("{command} --json")).stdout;
        serde_json::from_slice(&output).unwrap()
    }
}

/// Starts a resident, and names its room through the site, as `lanradio setup` does. All other rooms must be in `ROOMS`.
pub(super) fn start_box(studio: &Studio, name: &str, flags: &str) -> Process {
    let process = studio.listener(&format!(
        "listen --resident --output null --page 127.0.0.1:0 --clock untrusted --events - {flags}"
    ));
    let mut id = None;
    wait_until("the new room is listed", || {
        let site: Value =
            serde_json::from_slice(&studio.run("rooms --json").stdout).unwrap_or_default();
        let mut rooms = site["rooms"].as_array().into_iter().flatten();
        let new = rooms.find(|room| ROOMS.iter().all(|known| room["name"] != *known));
        id = new.and_then(|room| room["id"].as_str()).map(String::from);
        id.is_some()
    });
    studio
        .run(&format!("rooms rename {} {name}", id.unwrap()))
        .exits(0);
    process
}
