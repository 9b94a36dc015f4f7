//! `/stream.opus`, requested the way players request it.

use std::io::Read;

use nix::sys::signal::Signal;
use testkit::Studio;
use testkit::sound::raw_samples;

use crate::sources::signal::{Room, assert_unbroken, client, ffmpeg, rising, stretches};

#[test]
fn any_node_streams_through_a_takeover_and_a_client_that_reconnects_hears_nothing_twice() {
    let studio = Studio::new();
    rising(&studio.path("music.wav"), 40);
    let room = Room::new(&studio);
    let sender = studio.start("send music.wav --buffer 1s --events -");
    sender.wait_event("safe");
    room.hear(0.2);
    let url = room.0.page() + "/stream.opus";
    let before = raw_samples(&ffmpeg(
        &studio,
        &format!("-i {}/stream.opus -t 1 -f s16le -", sender.page()),
    ));
    let mut stream = client().get(&url).call().unwrap().into_body().into_reader();
    let mut bytes = vec![0; 60_000];
    stream.read_exact(&mut bytes[..10_000]).unwrap();
    sender.signal(Signal::SIGKILL);
    stream.read_exact(&mut bytes[10_000..]).unwrap();
    std::fs::write(studio.path("after.opus"), &bytes).unwrap();
    let after = raw_samples(&ffmpeg(&studio, "-c:a libopus -i after.opus -f s16le -"));
    assert_unbroken(&after, 2.0);
    assert!(stretches(&before)[0].1 < stretches(&after)[0].0 + 0.02);
    assert!(String::from_utf8_lossy(&bytes).contains("TITLE=music"));
    // A re-encoded stream would not match the room's samples.
    let is_same = |heard: &[i16]| {
        heard
            .iter()
            .zip(&after[96_000..])
            .all(|(one, other)| one.abs_diff(*other) <= 1)
    };
    room.hear(1.5);
    assert!(room.heard().windows(9_600).any(is_same));

    let mut probe = client()
        .get(&url)
        .header("Range", "bytes=0-1")
        .call()
        .unwrap();
    assert_eq!(probe.status(), 206);
    assert!(
        probe.headers()["content-range"]
            .as_bytes()
            .starts_with(b"bytes 0-1/")
    );
    assert_eq!(probe.body_mut().read_to_vec().unwrap(), b"Og");
    let rest = client()
        .get(&url)
        .header("Range", "bytes=0-")
        .header("User-Agent", "AppleCoreMedia/1.0")
        .call()
        .unwrap();
    assert_eq!(rest.status(), 206);
    rest.into_body()
        .into_reader()
        .read_exact(&mut bytes[..5_000])
        .unwrap();
    assert!(bytes.starts_with(b"OggS"));
}
