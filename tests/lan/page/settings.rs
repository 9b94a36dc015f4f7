//! The Settings tab. `cafe` covers the settings of the whole building.

use std::fs;

use serde_json::{Value, json};
use testkit::{Studio, wait_until};

use super::browser::Browser;
use super::cafe::start_box;

fn site(studio: &Studio) -> Value {
    serde_json::from_slice(&studio.run("rooms --json").exits(0).stdout).unwrap()
}

#[test]
fn room_is_set_up_unless_its_flags_decide_and_a_backup_restores_it() {
    let studio = Studio::new();
    let counter = start_box(&studio, "Counter", "");
    let _hall =
        studio.listener("listen --output null --name hall --channel left --bass 3 --max-volume 70");
    let phone = Browser::open(&studio.dir, &counter.page());
    phone.tap("Rooms");
    phone.wait("$(\"[aria-label='Volume, hall']\").ariaValueText === '70 %, the limit'");
    phone.drag(".slider:has([aria-label='Volume, hall'])", "mouse", (80, 0));
    assert_eq!(phone.text(".volume:has(.limit) small"), "70 %limit");
    phone.wait(
        "!performance.getEntriesByType('resource').some(({ name }) => name.includes('/settings/'))",
    );

    phone.tap("Settings");
    phone.tap("hall");
    let fixed =
        "$$('div.setting').filter(row => row.textContent.includes('Set on the computer itself'))";
    phone.wait(&format!(
        "{fixed}.map(row => row.querySelector('b').textContent).join() === 'Name,Sound device,Stereo or mono,Bass' && $$('select').map(list => list.name).join() === 'treble'"
    ));
    let speaker = &site(&studio)["rooms"][1]["speakers"][0];
    let version = format!("lanradio {}", speaker["version"].as_str().unwrap());
    phone.wait(&format!("$('main').textContent.includes({version:?})"));

    phone.tap("Back");
    phone.tap("Counter");
    phone.answer("Name", "<i>Bar");
    phone.shows("h1", &["<i>Bar"]);
    phone.set("[name=channel]", "mono");
    phone.set("[name=bass]", "-6");
    phone.answer("Delay", "-20");
    phone.tap("Play a test sound");
    phone.wait("$('.toast').textContent.startsWith('Sent a chime')");
    let settings = || {
        let room = site(&studio)["rooms"][0].take();
        let speaker = &room["speakers"][0];
        json!([
            room["name"],
            speaker["channel"],
            speaker["bass_db"],
            speaker["delay_ms"].as_f64()
        ])
    };
    let expected = json!(["<i>Bar", "mono", -6, -20.0]);
    assert_eq!(settings(), expected);

    phone.tap("Back");
    let backup = phone.download(&studio.dir, "Download a backup");
    phone.tap("Dismiss");
    studio.run("rooms channel <i>Bar right").exits(0);
    phone.tap("Restore a backup");
    fs::write(studio.path("notes.json"), "no backup").unwrap();
    phone.enter("[name=file]", studio.path("notes.json").to_str().unwrap());
    phone.tap("Restore");
    phone.wait("$('dialog [role=alert]')");
    phone.enter("[name=file]", backup.to_str().unwrap());
    phone.save();
    assert_eq!(settings(), expected);

    // A form that was not edited undoes nothing.
    phone.tap("Volume limit");
    studio.run("site max-volume 90").exits(0);
    phone.save();
    assert_eq!(site(&studio)["max_volume_percent"], 90);

    // Without a passphrase, the switch would lock this phone out too.
    phone.tap("Guests can wish for songs");
    phone.wait("$('#question').textContent.includes('every phone becomes a guest')");
    phone.tap("No, change nothing");
    phone.wait("!$('[role=switch]').checked");
    assert_eq!(site(&studio)["guests"], false);

    for is_on in [true, false] {
        phone.tap("Send to each room separately");
        wait_until("the setting has changed", || {
            site(&studio)["unicast"] == is_on
        });
        phone.wait(&format!("$$('[role=switch]').at(-1).checked === {is_on}"));
    }
}

#[test]
fn music_is_added_without_playing_and_deleted() {
    let studio = Studio::new();
    studio.tone("holiday.wav", 2_000, 440.0);
    let counter = start_box(&studio, "Counter", "");
    let phone = Browser::open(&studio.dir, &counter.page());
    phone.tap("Library");
    phone.tap("Add music");
    phone.wait("/B free on /.test($('#space').textContent)");
    phone.enter("#files", studio.path("holiday.wav").to_str().unwrap());
    phone.shows("#uploads small", &["in the library"]);
    phone.shows("#uploaded b", &["holiday"]);
    phone.shows("#mini b", &["Nothing is playing"]);
    assert_eq!(site(&studio)["stations"][0]["on_air"], false);

    phone.tap("Delete holiday");
    phone.tap("Delete the song");
    phone.wait("$('#space') && !$('#uploaded') && !$('#uploads')");
    assert_eq!(site(&studio)["library"]["songs"], 0);
}
