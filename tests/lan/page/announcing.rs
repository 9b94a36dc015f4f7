//! Announcements from the web page.

use testkit::Studio;

use super::browser::Browser;
use crate::sources::signal::Room;

#[test]
fn a_recording_from_the_page_is_heard_over_the_music() {
    let studio = Studio::new();
    studio.tone("music.wav", 10_000, 400.0);
    studio.tone("voice.wav", 5_000, 1_500.0);
    let room = Room::new(&studio);
    let _music = studio.start("send music.wav --loop");
    let phone = Browser::open(&studio.dir, &room.0.page());
    phone.shows("#title", &["music"]);
    phone.tap("Rooms");
    phone.enter("#voice", studio.path("voice.wav").to_str().unwrap());
    room.await_tone(1_500.0, true);
    phone.wait("$('#announced').textContent.includes('Sent voice.wav')");

    // An announcement for a single room, stopped with the card's own button.
    room.await_tone(1_500.0, false);
    studio.tone("long.wav", 59_000, 2_500.0);
    let only_room = phone.wait("$('#announce option:last-child').value");
    phone.set("#announce select", only_room.as_str().unwrap());
    phone.tap("Library");
    phone.tap("Rooms");
    phone.enter("#voice", studio.path("long.wav").to_str().unwrap());
    phone.wait("$('#announced').textContent.includes('Sent long.wav. It will play in')");
    room.await_tone(2_500.0, true);
    phone.wait("$('.banner')?.textContent.includes('An announcement is playing in')");
    phone.tap("Stop all announcements");
    phone.shows(".toast p", &["Stopped the announcement"]);
    room.await_tone(2_500.0, false);
    phone.wait("!$('#cancel')");
}

#[test]
fn page_of_a_room_without_standby_stops_an_announcement() {
    let studio = Studio::new();
    studio.tone("music.wav", 10_000, 400.0);
    studio.tone("voice.wav", 59_000, 1_500.0);
    let room = Room::without_standby(&studio);
    let _music = studio.start("send music.wav --loop");
    let phone = Browser::open(&studio.dir, &room.0.page());
    phone.shows("#title", &["music"]);
    phone.wait("!$('#cancel')");
    let _voice = studio.start("announce voice.wav --complexity 0");
    room.await_tone(1_500.0, true);
    phone.click("#cancel");
    phone.shows(".toast p", &["Stopped the announcement"]);
    room.await_tone(1_500.0, false);
    phone.wait("!$('#cancel')");
}
