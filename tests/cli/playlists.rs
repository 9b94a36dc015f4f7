//! Playlists and cue sheets from other computers, played by the real program.

use std::fs;

use testkit::{Studio, named};

/// The titles that a sender plays, in order.
fn played(studio: &Studio, words: &str, code: i32, says: &[&str]) -> Vec<String> {
    let sender = studio.run(&format!("send {words} --events -"));
    let events = sender.exits(code).says(says).events();
    let tracks = named(&events, "track").into_iter();
    tracks
        .map(|track| track["title"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
#[ignore = "slow"]
fn windows_playlist_plays_under_its_names_and_reports_what_is_ambiguous() {
    let studio = Studio::new();
    for folder in ["Jazz", "Rock"] {
        fs::create_dir(studio.path(folder)).unwrap();
        studio.tone(&format!("{folder}/01.wav"), 200, 440.0);
    }
    let list = "#EXTINF:1,So What\r\nC:\\Music\\jazz\\01.WAV\r\nC:\\Music\\Pop\\01.wav\r\n";
    fs::write(studio.path("party.m3u"), list).unwrap();
    let says = ["could be Jazz/01.wav or Rock/01.wav"];
    assert_eq!(played(&studio, "party.m3u", 1, &says), ["So What"]);
}

#[test]
#[ignore = "slow"]
fn image_and_cue_sheet_play_as_tracks() {
    let studio = Studio::new();
    studio.tone("all.wav", 400, 440.0);
    let sheet = "FILE all.wav WAVE\nTRACK 01 AUDIO\nTITLE One\nINDEX 01 00:00:00\n\
                 TRACK 02 AUDIO\nTITLE Two\nINDEX 01 00:00:15\n";
    fs::write(studio.path("all.cue"), sheet).unwrap();
    assert_eq!(played(&studio, "all.cue all.wav", 0, &[]), ["One", "Two"]);
}

#[test]
#[ignore = "slow"]
fn code_page_of_a_playlist_follows_the_country_of_the_locale() {
    let studio = Studio::new();
    for name in ["Poème.wav", "Počme.wav"] {
        studio.tone(name, 200, 440.0);
    }
    fs::write(studio.path("list.m3u"), b"Po\xE8me.wav\r\n").unwrap();
    for (locale, title) in [("C.UTF-8", "Poème"), ("cs_CZ.UTF-8", "Počme")] {
        let sender = studio.start_with(&[("LC_ALL", locale)], "send list.m3u --events -");
        assert_eq!(sender.wait_event("track")["title"], title);
        sender.finish().exits(0);
    }
}

#[test]
fn address_without_a_scheme_is_refused_before_the_station_starts() {
    let refused = Studio::new().run("send 127.0.0.1:8000/live").exits(1);
    refused
        .says(&["http://127.0.0.1:8000/live"])
        .says_not(&["running on"]);
}
