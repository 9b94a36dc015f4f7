//! Songs from the library outlive the computer that has added them.

use std::fs;

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Lan, wait_until};

#[test]
fn songs_from_a_third_computer_keep_playing_when_the_room_that_added_them_dies() {
    let lan = Lan::new(3);
    lan.wait_links();
    let folder = lan.path("music");
    fs::create_dir(&folder).unwrap();
    // The last song is too far ahead to be encoded before its owner dies.
    let song = wav(48_000, &tone(1_000, 440.0).repeat(60), &[]);
    fs::write(format!("{folder}/01.wav"), song).unwrap();
    for number in 2..=40 {
        fs::hard_link(
            format!("{folder}/01.wav"),
            format!("{folder}/{number:02}.wav"),
        )
        .unwrap();
    }
    let room = |host, name, flags: &[&str]| {
        let line = ["listen", "--output", "null", "--name", name];
        lan.start_with(host, name, &[&line[..], flags].concat(), |_| {})
    };
    let _attic = room(0, "attic", &["--library", &folder, "--station", "attic"]);
    let (bar, hall) = (room(1, "bar", &[]), room(2, "hall", &[]));
    let url = format!("{}/api/v1", bar.page().trim_end_matches('/'));
    let curl = |arguments: &[&str]| {
        let arguments = [&["-s", "--noproxy", "*"], arguments].concat();
        let answer = lan
            .start_tool(1, "curl", "curl", &arguments)
            .finish()
            .stdout;
        serde_json::from_slice::<Value>(&answer).unwrap_or_default()
    };
    wait_until("the library", || {
        curl(&[&format!("{url}/library")])["songs"] == 40
    });
    let added = curl(&[
        "-d",
        r#"{"folder":""}"#,
        "-H",
        "content-type: application/json",
        &format!("{url}/enqueue"),
    ]);
    assert_eq!(added["added"], 40, "{added}");
    wait_until("a copy", || hall.copied() > 0);

    bar.kill();
    hall.wait_event("took_over");
    wait_until("the adoption", || lan.run(2, "play 40").code() == Some(0));
    hall.wait_event_that("track", |track| track["title"] == "40");
}
