//! Cancelling announcements from the command line and the API.

use std::net::SocketAddr;

use crate::scene::{request, sender, status_when, studio_with};

#[test]
#[ignore = "slow"]
fn cancel_stops_the_playing_announcement_and_the_waiting_one() {
    let studio = studio_with(&[("music", 440)]);
    studio.tone("voice.wav", 59_000, 1_500.0);
    let room = studio.listener("listen --output null --no-standby --events - --page 127.0.0.1:0");
    let _music = sender(&studio, "music.wav --loop");
    room.wait_event("tuned_in");
    let announce = |count: usize| {
        let voice = studio.start("announce voice.wav");
        status_when(&studio, |status| status["announcements"] == count);
        voice
    };
    let voices = [announce(1), announce(2)];
    let cancelled = studio.run("announce --cancel").exits(0).stderr;
    assert!(
        cancelled.contains("cancelled 2 announcements"),
        "{cancelled}"
    );
    let status = status_when(&studio, |status| status["announcements"] == 0);
    assert_eq!(status["playing"]["title"], "music");
    for voice in voices {
        voice.wait();
    }
    let again = studio.run("announce --cancel").exits(1).stderr;
    assert!(
        again.contains("no announcement is playing or waiting"),
        "{again}"
    );
    studio.run("announce --cancel voice.wav").exits(2);

    // This room has to fetch the timeline first.
    let _voice = announce(1);
    let page: SocketAddr = room
        .page()
        .trim_start_matches("http://")
        .trim_end_matches('/')
        .parse()
        .unwrap();
    let (code, body) = request(page, "/api/v1/announce/cancel", Some(b""));
    assert_eq!(
        (code, &*String::from_utf8_lossy(&body)),
        (200, r#"{"cancelled":1,"done":true}"#)
    );
}
