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
    phone.wait("document.querySelector('#title').textContent === 'music'");
    phone.enter("#voice", studio.path("voice.wav").to_str().unwrap());
    room.await_tone(1_500.0, true);
    phone.wait("document.querySelector('#announced').textContent.includes('Sent voice.wav')");
}

#[test]
fn the_page_of_a_room_that_is_no_standby_stops_an_announcement() {
    let studio = Studio::new();
    studio.tone("music.wav", 10_000, 400.0);
    studio.tone("voice.wav", 59_000, 1_500.0);
    let room = Room::without_standby(&studio);
    let _music = studio.start("send music.wav --loop");
    let phone = Browser::open(&studio.dir, &room.0.page());
    phone.wait("document.querySelector('#title').textContent === 'music'");
    phone.wait("document.querySelector('#cancel').hidden");
    let _voice = studio.start("announce voice.wav --complexity 0");
    room.await_tone(1_500.0, true);
    phone.click("#cancel");
    phone.wait("told.queue.announcements === 0 && document.querySelector('#cancel').hidden");
    room.await_tone(1_500.0, false);
    assert_eq!(phone.text("#line"), "");
}
