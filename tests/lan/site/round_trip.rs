//! A backup brings a building back on new computers.
//!
//! A site is furnished through every request that stores something, backed up and restored. Then everything that the API shows, and
//! everything on the disks, must be as before. The API's description drives the test, so a new request, field, column or file fails it
//! until the backup holds it, or until `left_out` lists it with a reason.

mod description;
mod furnishing;
mod left_out;
mod shown;
mod stored;

use std::fs;

use serde_json::json;
use testkit::{Process, wait_until};

use super::building::Building;
use super::client::{Client, column, items};
use crate::friends::site_name::resolve;
use shown::Shown;
use stored::Stored;

/// The hosts of the rooms, before and after the restore.
const OLD: Hosts = Hosts {
    counter: 0,
    terrace: 1,
    cellar: 2,
};
const NEW: Hosts = Hosts {
    counter: 3,
    terrace: 4,
    cellar: 5,
};
/// A room that is removed before the backup.
const SHED: usize = 6;
/// The only sound devices of the cellar's computers.
const ALSA_CONFIG: &str = r#"
pcm.default { type plug slave.pcm { type null } }
pcm.dac { type plug slave.pcm { type null } hint { show on description "Acme" } }
"#;

struct Hosts {
    counter: usize,
    terrace: usize,
    cellar: usize,
}

#[test]
fn restored_site_is_the_same_even_after_a_power_cut_right_after_the_import() {
    let (cafe, old_rooms) = Cafe::furnished();
    let building = &cafe.building;
    let backup = building.lan.path("site.json");
    let exported = building
        .lan
        .run(OLD.counter, &format!("site export {backup}"));
    exported
        .exits(0)
        .says(&["uploaded songs", "copy the folder uploads"]);
    drop(old_rooms);

    furnishing::write_music(building, "stick/Music");
    let rooms = cafe.set_up_before_restore();
    let client = Client::new(&building.lan, NEW.counter);
    client.wait("library", |library| {
        library["songs"] == furnishing::SONGS.len()
    });
    let imported = client.post("site/import", cafe.backup());
    drop(rooms);
    assert_eq!(imported["stored"], true, "{imported}");
    let missing = imported["missing"].to_string();
    for absent in ["Terrace", "jingle", "birthday"] {
        assert!(missing.contains(absent), "{missing}");
    }
    for present in ["Cellar", "Dinner", "closing"] {
        assert!(!missing.contains(present), "{missing}");
    }

    let _rooms = [
        counter(building, NEW.counter, "stick/Music"),
        cellar(building, NEW.cellar),
    ];
    cafe.finish_and_compare();
}

#[test]
fn backup_from_the_disk_of_a_stopped_computer_restores_before_the_music_is_back() {
    let (cafe, old_rooms) = Cafe::furnished();
    let building = &cafe.building;
    drop(old_rooms);
    // This computer has neither the music nor the uploads, and has only fetched the sounds.
    building
        .shell(OLD.terrace, "lanradio site export site.json")
        .exits(0)
        .says(&["uploaded songs", "copy the folder uploads"]);
    cafe.backup();

    fs::create_dir_all(building.lan.path("stick/Music")).unwrap();
    let _rooms = cafe.set_up_before_restore();
    let imported = building.shell(NEW.cellar, "lanradio site import site.json");
    imported
        .exits(0)
        .says(&["warning", "Terrace", "Dinner", "jingle", "birthday"]);
    furnishing::write_music(building, "stick/Music");
    Client::new(&building.lan, NEW.counter).post("library/rescan", "{}".into());
    cafe.finish_and_compare();
}

/// A building, and what its site was like before the backup.
struct Cafe {
    building: Building,
    shown: Shown,
    stored: Stored,
}

impl Cafe {
    /// Also returns the old computers, which are still running.
    fn furnished() -> (Cafe, [Process; 3]) {
        let building = Building::new(SHED + 1);
        building.lan.lock();
        fs::write(building.lan.path("asound.conf"), ALSA_CONFIG).unwrap();
        furnishing::write_music(&building, "home/Music");
        let counter = counter(&building, OLD.counter, "home/Music");
        let rooms = [
            counter,
            unnamed(&building, OLD.terrace),
            cellar(&building, OLD.cellar),
        ];
        let shed = boot(
            &building,
            SHED,
            &["--output", "null", "--station", "Workshop"],
        );
        let requests = furnishing::furnish(&building, shed);
        description::assert_all_used(&requests);
        let stored = Stored::once_equal_on(&building, &OLD);
        let shown = Shown::by(&Client::new(&building.lan, OLD.counter));
        fs::remove_dir_all(building.lan.path("home")).unwrap();
        (
            Cafe {
                building,
                shown,
                stored,
            },
            rooms,
        )
    }

    /// Reads the backup, and checks its size, its format, and that it holds no secret.
    fn backup(&self) -> Vec<u8> {
        let lan = &self.building.lan;
        let backup = fs::read_to_string(lan.path("site.json")).unwrap();
        assert!(backup.len() > 1 << 20, "only {} bytes", backup.len());
        assert!(backup.contains(r#""lanradio_site": 3"#));
        let password = String::from_utf8(lan.run(0, "key api").exits(0).stdout).unwrap();
        for secret in [
            fs::read_to_string(lan.path("lanradio.key")).unwrap(),
            password,
        ] {
            assert!(!backup.contains(secret.trim()));
        }
        backup.into()
    }

    fn set_up_before_restore(&self) -> [Process; 2] {
        let rooms = [
            counter(&self.building, NEW.counter, "stick/Music"),
            cellar(&self.building, NEW.cellar),
        ];
        self.name(NEW.cellar, "Cellar");
        for host in [NEW.counter, NEW.cellar] {
            Client::new(&self.building.lan, host).wait("site", |site| {
                column(&site["rooms"], "name") == ["Cellar", "Counter"]
            });
        }
        rooms
    }

    fn name(&self, host: usize, name: &str) {
        let client = Client::new(&self.building.lan, host);
        let rename = json!({"room": client.own_speaker()["id"], "name": name});
        client.post("site/rename", rename.to_string().into());
    }

    /// Sets up the last room, supplies what no backup holds, and compares the site with the old one.
    fn finish_and_compare(&self) {
        let lan = &self.building.lan;
        let _terrace = unnamed(&self.building, NEW.terrace);
        self.name(NEW.terrace, "Terrace");
        let client = Client::new(lan, NEW.counter);
        client.post("schedule/time", furnishing::time().to_string().into());
        for (path, song) in furnishing::uploads() {
            client.post(&path, song);
        }

        self.shown.wait_same(&client);
        self.stored
            .assert_restored(&Stored::once_equal_on(&self.building, &NEW));
        let site = client.get("site");
        for (new, old) in items(&site["rooms"])
            .iter()
            .zip(items(&self.shown.site()["rooms"]))
        {
            assert_eq!(
                items(&new["speakers"][0]["replaces"]),
                column(&old["speakers"], "id")
            );
            assert!(new["speakers"][0]["device"].is_null(), "{new}");
        }
        let printed = self.shown.site()["host_name"].as_str().unwrap();
        wait_until("the printed address", || {
            resolve(&lan.hosts[SHED], printed).is_some()
        });
        let play = json!({"playlist": "Dinner", "when": "now"});
        let added = client.post("enqueue", play.to_string().into());
        assert!(added["added"] == 3 && added["skipped"] == 0, "{added}");
    }
}

fn counter(building: &Building, host: usize, music: &str) -> Process {
    let music = building.lan.path(music);
    boot(
        building,
        host,
        &["--output", "null", "--name", "Counter", "--library", &music],
    )
}

fn unnamed(building: &Building, host: usize) -> Process {
    boot(building, host, &["--output", "null"])
}

/// A room whose sound device can be chosen.
fn cellar(building: &Building, host: usize) -> Process {
    boot(building, host, &[])
}

/// Starts a resident, and waits until it belongs to a site.
fn boot(building: &Building, host: usize, flags: &[&str]) -> Process {
    let lan = &building.lan;
    let arguments = [&["listen", "--resident", "--clock", "untrusted"], flags].concat();
    let room = lan.start_with(host, &format!("host {host}"), &arguments, |command| {
        command.env("XDG_STATE_HOME", building.disk(host));
        command.env("ALSA_CONFIG_PATH", lan.path("asound.conf"));
    });
    Client::new(lan, host).own_speaker();
    room
}
