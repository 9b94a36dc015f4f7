//! Replacing and removing a dead computer on the web page, and restoring a backup there.

use std::fs;

use serde_json::Value;
use testkit::{Process, Studio};

use super::browser::Browser;
use super::cafe::start_box;

const LIBRARY: &str = "(await (await fetch('/api/v1/library')).json())";
const ROOMS: &str = "(await (await fetch('/api/v1/site')).json()).rooms";

#[test]
fn offline_room_is_replaced_from_the_list_of_problems() {
    let site = Outage::new();
    let phone = &site.phone;
    phone.click("#problems > button");
    let entry = "$$('#problem-list li').find(li => li.textContent.startsWith('shed is offline'))";
    phone.click_on(&format!("{entry}?.querySelector('a')"));
    phone.shows("h1", &["shed"]);
    phone.wait("/Replace with Counter[\\d.]+ · id /.test($('main').textContent)");
    phone.tap("Replace with Counter");
    phone.tap("Save");
    phone.tap("Yes, go ahead");
    phone.wait("$('h1').textContent === 'shed' && !$('#replacing')");
}

#[test]
fn new_computer_takes_the_place_of_an_offline_room() {
    let site = Outage::new();
    let phone = &site.phone;
    for label in ["Settings", "<i>attic"] {
        phone.tap(label);
    }
    phone.wait("$('#replacing').textContent.includes('“<i>attic”')");
    phone.answer("Delay", "30");

    for label in ["Back", "Counter", "Name"] {
        phone.tap(label);
    }
    phone.shows("dialog .chips button", &["<i>attic", "shed"]);
    phone.set("[name=value]", " SHED ");
    phone.tap("Save");
    phone.wait("$('#question').textContent.includes('replaces the offline one of “shed”')");
    phone.tap("No, change nothing");
    phone.tap("<i>attic");
    phone.tap("Save");
    phone.wait("$('#question').textContent.includes('<i>attic') && !$('i')");
    phone.tap("Yes, go ahead");
    phone.shows("h1", &["<i>attic"]);
    phone.wait("$('main').textContent.includes('30 ms') && !$('#replacing')");
    phone.wait(&format!(
        "{ROOMS}.flatMap(room => room.speakers).length === 2"
    ));

    site.solve("of <i>attic is unavailable");
    phone.shows("#lost b", &["<i>rare"]);
    phone.save();
    site.has_folders_of("shed");
}

#[test]
fn dead_computer_is_removed_undoably_and_then_only_its_own_folders() {
    let site = Outage::new();
    let phone = &site.phone;
    site.solve("<i>attic is offline");
    phone.shows("#sheet-title", &["Remove <i>attic?"]);
    phone.save();
    phone.wait(&format!("{ROOMS}.length === 2"));
    phone.tap("Undo");
    phone.wait(&format!("{ROOMS}.length === 3"));
    site.has_folders_of("<i>attic,shed");

    site.solve("<i>attic is offline");
    phone.save();
    site.solve("of <i>attic is unavailable");
    phone.shows("#away small", &["<i>attic · 1 song"]);
    phone.shows("#lost b", &["<i>rare"]);
    phone.save();
    site.has_folders_of("shed");
    phone.wait("!$('#problems').textContent.includes('attic')");

    for label in ["Settings", "shed", "Remove this room"] {
        phone.tap(label);
    }
    phone.save();
    phone.wait("!$('#problems') && $('h1').textContent === 'Settings'");
}

#[test]
fn large_backup_is_restored_with_a_passphrase_and_the_page_lists_what_it_lacks() {
    let old = Studio::new();
    old.run("key").exits(0);
    let counter = start_box(&old, "Counter", "");
    let attic = old.listener("listen --resident --output null --page 127.0.0.1:0 --name <i>attic");
    let phone = open_settings(&old, &counter);
    phone.wait("$('main').textContent.includes('<i>attic')");
    let file = phone.download(&old.dir, "Download a backup");
    let text = fs::read_to_string(&file).unwrap();
    let backup: Value = serde_json::from_str(&text).unwrap();
    let left_out = backup["left_out"].as_object().unwrap();
    assert!(!left_out.is_empty());
    for entry in left_out.values() {
        phone.wait(&format!(
            "$$('#backup-notes li').some(item => item.textContent === {})",
            entry["note"]
        ));
    }
    drop((phone, counter, attic));

    // White space stands in for the sounds.
    fs::write(&file, text + &" ".repeat(8 << 20)).unwrap();
    let new = Studio::new();
    new.run("key").exits(0);
    let counter = start_box(&new, "Counter", "");
    let phone = open_settings(&new, &counter);
    phone.tap("Restore a backup");
    phone.enter("[name=file]", file.to_str().unwrap());
    phone.tap("Restore");
    phone.shows("#sheet-title", &["Restored the backup"]);
    phone.wait("$('#backup-notes').textContent.includes('<i>attic')");
    phone.tap("Dismiss");
    phone.wait("!$('dialog[open]')");
}

/// Signs in to the page of a site with a passphrase.
pub(super) fn open_settings(studio: &Studio, node: &Process) -> Browser {
    let password = String::from_utf8(studio.run("key page").exits(0).stdout).unwrap();
    let phone = Browser::open(&studio.dir, &node.page());
    phone.enter("#password", &format!("{}\n", password.trim()));
    phone.tap("Settings");
    phone
}

/// A site in which only Counter runs. The residents `<i>attic` and `shed` have died, and each had a folder with one song.
struct Outage {
    phone: Browser,
    _counter: Process,
    _studio: Studio,
}

impl Outage {
    fn new() -> Outage {
        let studio = Studio::new();
        let counter = start_box(&studio, "Counter", "");
        let rooms = [("<i>attic", "<i>rare", 440.0), ("shed", "other", 660.0)];
        let doomed = rooms.map(|(name, song, hertz)| {
            fs::create_dir(studio.path(song)).unwrap();
            studio.tone(&format!("{song}/{song}.wav"), 1_000, hertz);
            studio.listener(&format!(
                "listen --resident --output null --page 127.0.0.1:0 --name {name} --library {song}"
            ))
        });
        let phone = Browser::open(&studio.dir, &counter.page());
        phone.wait(&format!("{LIBRARY}.songs === 2 && {ROOMS}.length === 3"));
        for process in doomed {
            process.kill();
        }
        phone.wait(&format!(
            "{LIBRARY}.unavailable === 2 && {ROOMS}.filter(room => !room.online).length === 2"
        ));
        Outage {
            phone,
            _counter: counter,
            _studio: studio,
        }
    }

    /// Taps the button of the problem whose text includes `text`.
    #[track_caller]
    fn solve(&self, text: &str) {
        self.phone.click("#problems > button");
        self.phone.click_on(&format!(
            "$$('#problem-list li').find(item => item.textContent.includes({text:?})).querySelector('button')"
        ));
    }

    /// Waits until exactly these computers, joined by commas, have songs in the library.
    #[track_caller]
    fn has_folders_of(&self, computers: &str) {
        self.phone.wait(&format!(
            "{LIBRARY}.sources.filter(source => source.songs).map(source => source.computer).sort().join() === {computers:?}"
        ));
    }
}
