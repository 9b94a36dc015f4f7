//! The requests that furnish the old site. Each leaves a value that is not the default, so that its loss shows.

use std::fs;

use jiff::Timestamp;
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::Process;
use testkit::music::piece;
use testkit::sound::{tone, wav};

use super::description::Requests;
use super::{OLD, SHED};
use crate::site::building::Building;
use crate::site::client::{Client, column, items};

/// The folder and the title of each song.
pub(super) const SONGS: [(&str, &str); 4] = [
    ("Jazz", "Alto"),
    ("Jazz", "Brass"),
    ("Jazz", "Cymbal"),
    ("Soul", "Diva"),
];
const CALENDAR: &str = "\
BEGIN:VCALENDAR
BEGIN:VEVENT
UID:stocktaking
DTSTART;VALUE=DATE:20970306
SUMMARY:Stocktaking
END:VEVENT
BEGIN:VEVENT
DTSTART;VALUE=DATE:20970307
SUMMARY:Outing
END:VEVENT
END:VCALENDAR
";

pub(super) fn write_music(building: &Building, root: &str) {
    for (number, (album, title)) in SONGS.into_iter().enumerate() {
        let folder = building.lan.dir.join(root).join(album);
        fs::create_dir_all(&folder).unwrap();
        fs::write(
            folder.join("cover.png"),
            [b"\x89PNG\r\n\x1a\n", album.as_bytes()].concat(),
        )
        .unwrap();
        let tags = [
            (b"INAM", title),
            (b"IPRD", album),
            (b"IGNR", album),
            (b"IART", "The Band"),
            (b"ICRD", "1959"),
        ];
        let song = wav(
            48_000,
            &tone(3_000 + 100 * number, 440.0),
            &tags.map(|(tag, text)| (tag, text.as_bytes())),
        );
        fs::write(folder.join(format!("{number:02}.wav")), song).unwrap();
    }
}

/// The path and the body of each upload. Only the first is in a playlist.
pub(super) fn uploads() -> [(String, Vec<u8>); 2] {
    [("jingle", 700.0), ("birthday", 800.0)].map(|(name, hz)| {
        (
            format!("library/uploads/add?name={name}.wav"),
            wav(48_000, &tone(1_000, hz), &[]),
        )
    })
}

/// The request that sets the site's time to a Monday night, hours before any rule is due.
pub(super) fn time() -> Value {
    let time: Timestamp = "2097-03-04T02:00Z".parse().unwrap();
    json!({"unix_ms": time.as_millisecond()})
}

/// Furnishes the site, and leaves nothing on air.
pub(super) fn furnish(building: &Building, shed: Process) -> Requests {
    let mut staff = Staff {
        client: Client::new(&building.lan, OLD.counter),
        requests: Requests::new(),
    };
    staff.send("schedule/time", time());
    staff.name_rooms(building, shed);
    staff.adjust_rooms();
    staff.choose_settings();
    staff.save_music();
    staff.store_sounds();
    staff.add_rules();
    staff.mark_days();
    staff.play(building);
    staff.requests
}

/// A client that records what it has sent.
struct Staff {
    client: Client,
    requests: Requests,
}

impl Staff {
    fn name_rooms(&mut self, building: &Building, shed: Process) {
        self.client
            .wait("site", |site| column(&site["rooms"], "online") == [true; 4]);
        for (host, name) in [
            (OLD.terrace, "Patio"),
            (OLD.cellar, "Cellar"),
            (SHED, "Shed"),
        ] {
            let speaker = Client::new(&building.lan, host).own_speaker();
            self.send("site/rename", json!({"room": speaker["id"], "name": name}));
        }
        self.client.wait("site", |site| {
            column(&site["rooms"], "name") == ["Cellar", "Counter", "Patio", "Shed"]
        });
        self.send("site/rename", json!({"room": "Patio", "name": "Terrace"}));
        shed.signal(Signal::SIGTERM);
        shed.wait_for_code(0);
        self.client.wait("site", |site| {
            column(&site["rooms"], "online") == [true, true, false, true]
        });
        self.send("site/remove", json!({"room": "Shed"}));
        self.send("site/remove-station", json!({"station": "Workshop"}));
    }

    fn adjust_rooms(&mut self) {
        for (room, channel, step) in [
            ("Counter", "mono", 1),
            ("Terrace", "left", 2),
            ("Cellar", "right", 3),
        ] {
            self.send("site/volume", json!({"room": room, "percent": 15 * step}));
            self.send("site/volume", json!({"room": room, "muted": step > 1}));
            self.send("site/channel", json!({"room": room, "channel": channel}));
            self.send("site/delay", json!({"room": room, "delay_ms": 10 * step}));
            self.send("site/bass", json!({"room": room, "bass_db": -step}));
            self.send("site/treble", json!({"room": room, "treble_db": step}));
        }
        self.send("site/tune", json!({"room": "Counter", "station": "-"}));
        self.send("site/tune", json!({"room": "Cellar", "station": "Garden"}));
        self.send("site/tune", json!({"room": "Cellar", "off": true}));
        self.send("site/device", json!({"room": "Cellar", "device": "dac"}));
    }

    fn choose_settings(&mut self) {
        self.send("site/name", json!({"name": "Café Luna"}));
        self.send("site/max-volume", json!({"percent": 80}));
        self.send("site/guests", json!({"on": true, "uploads": true}));
        self.send("site/wish-limit", json!({"limit": 7}));
        self.send("site/networks", json!({"networks": ["10.88.0.0/24"]}));
        self.send("site/crossfade", json!({"crossfade_ms": 3_000}));
        self.send("site/unicast", json!({"on": true}));
        self.send("site/sign-out", json!({"sign_in": "0123456789abcdef"}));
        self.send("schedule/zone", json!({"zone": "Europe/Paris"}));
    }

    fn save_music(&mut self) {
        self.send("library/rescan", json!({}));
        let [kept, _] = uploads().map(|(path, song)| self.send_file(&path, song));
        let mistake = self.send_file(
            "library/uploads/add?name=mistake.wav",
            piece(48_000, 1, 0.5).wav(),
        );
        self.client
            .wait("library", |library| library["songs"] == SONGS.len() + 3);
        self.send("library/uploads/remove", json!({"song": mistake["id"]}));
        self.client
            .wait("library", |library| library["songs"] == SONGS.len() + 2);

        self.send("playlists/save", json!({"name": "Draft", "genre": "Jazz"}));
        self.send("playlists/add", json!({"name": "Draft", "find": "Diva"}));
        self.send(
            "playlists/move",
            json!({"name": "Draft", "position": 3, "to": 1}),
        );
        self.send("playlists/remove", json!({"name": "Draft", "position": 2}));
        self.send(
            "playlists/rename",
            json!({"name": "Draft", "new_name": "Dinner"}),
        );
        for name in ["Jingles", "Mistake"] {
            self.send(
                "playlists/save",
                json!({"name": name, "songs": [kept["id"]]}),
            );
            self.send(
                "radios/save",
                json!({"name": format!("{name} FM"), "address": "http://radio.invalid/live"}),
            );
        }
        self.send("playlists/delete", json!({"name": "Mistake"}));
        self.send("radios/delete", json!({"name": "Mistake FM"}));
    }

    /// The two long sounds make the backup larger than 1 MiB.
    fn store_sounds(&mut self) {
        for (name, seconds) in [("mistake", 0.5), ("closing", 30.0), ("unused", 31.0)] {
            self.send_file(
                &format!("schedule/sounds?name={name}.wav"),
                piece(48_000, 2, seconds).wav(),
            );
        }
        self.send("schedule/remove-sound", json!({"name": "mistake.wav"}));
    }

    fn add_rules(&mut self) {
        let rules = [
            json!({"announce": "closing.wav", "label": "Last orders", "rooms": ["Terrace"], "when": "mon-fri 22:45"}),
            json!({"play": "Dinner", "play_kind": "playlist", "shuffle": true, "station": "Garden", "when": "tue 18:00-22:00"}),
            json!({"volume": 35, "rooms": ["Counter"], "enabled": false, "when": "wed 20:00"}),
        ];
        for mut rule in rules {
            rule["rule"] = self.send("schedule/add", rule.clone())["rules"][0].take();
            rule["label"] = format!("On {}", rule["when"].as_str().unwrap()).into();
            self.send("schedule/change", rule);
        }
        self.send(
            "schedule/add",
            json!({"play": "Jazz", "when": "sat 09:00-12:00"}),
        );
        let sheet = "Label,Time\nFirst,08:00\nSecond,09:00\nThird,10:00\n";
        let rules = self.send_file(
            "schedule/import?announce=bell&days=mon-fri&room=Counter",
            sheet.into(),
        )["rules"]
            .take();
        self.send("schedule/disable", json!({"rules": rules}));
        self.send("schedule/enable", json!({"rules": [rules[0]]}));
        self.send("schedule/remove", json!({"rules": [rules[1]]}));
    }

    fn mark_days(&mut self) {
        for days in ["2097-12-24..2097-12-26", "2097-05-01"] {
            self.send(
                "schedule/day",
                json!({"days": days, "type": "holiday", "label": "Closed"}),
            );
        }
        self.send("schedule/remove-day", json!({"days": "2097-05-01"}));
        self.send_file(
            "schedule/holidays?file=year.ics&type=holiday&map=Stocktaking=short",
            CALENDAR.into(),
        );
        self.send(
            "schedule/silence",
            json!({"date": "2097-03-08", "on": true}),
        );
    }

    /// Uses the site, so that it stores stations, queues and an alarm.
    fn play(&mut self, building: &Building) {
        let on_air = |site: &Value| {
            items(&site["stations"])
                .iter()
                .filter(|station| station["on_air"] == true)
                .count()
        };
        // A station is listed for good if a room is tuned to it while it is on air.
        let music = json!({"playlist": "Dinner", "when": "replace", "repeat": true});
        self.send("stations/Garden/enqueue", music.clone());
        self.client.wait("site", |site| on_air(site) == 1);
        self.send("site/tune", json!({"room": "Terrace", "station": "Garden"}));
        building.run(OLD.counter, "stop --station Garden");
        self.send("enqueue", music);
        self.client
            .wait("/status", |status| status["playing"].is_object());
        self.send("/stop", json!({}));
        self.send("alarm", json!({"sound": "closing.wav", "volume": 50}));
        self.send("alarm/clear", json!({}));
        self.client
            .wait("/status", |status| status["error"].is_string());
        // A room plays its last buffer after the station has ended, and serves the station's clock meanwhile.
        self.client.wait("time", |time| time["error"].is_string());
        self.client.wait("site", |site| {
            on_air(site) == 0 && items(&site["problems"]).is_empty()
        });
    }

    #[track_caller]
    fn send(&mut self, path: &str, body: Value) -> Value {
        let sent = self.requests.entry(path.into()).or_default();
        sent.extend(body.as_object().unwrap().keys().cloned());
        self.client.post(path, body.to_string().into())
    }

    #[track_caller]
    fn send_file(&mut self, target: &str, file: Vec<u8>) -> Value {
        let (path, query) = target.split_once('?').unwrap();
        let names = query
            .split('&')
            .map(|pair| pair.split_once('=').unwrap().0.into());
        self.requests.entry(path.into()).or_default().extend(names);
        self.client.post(target, file)
    }
}
