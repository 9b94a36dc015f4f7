//! Announcements. Music and voices are tones, whose levels are followed frame by frame.

use std::ops::Range;

use nix::sys::signal::Signal;
use testkit::measure::percentile;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio};

use super::signal::{Room, card, client, levels};

/// The frames in which the voice at `hz` is heard. Asserts that it has no gap.
#[track_caller]
fn spoken(heard: &[i16], hz: f64) -> Range<usize> {
    let levels = levels(heard, hz);
    let speaks = |level: &f64| *level > 12_000.0;
    let frames = levels.iter().position(speaks).unwrap()..levels.iter().rposition(speaks).unwrap();
    assert!(
        levels[frames.clone()].iter().all(speaks),
        "{:.0?}",
        &levels[frames]
    );
    frames
}

#[test]
fn the_music_ducks_and_the_voice_outlives_its_node_and_the_leader() {
    let studio = Studio::new();
    studio.tone("music.wav", 30_000, 400.0);
    studio.tone("voice.wav", 4_000, 1_500.0);
    let rooms = [Room::new(&studio), Room::without_standby(&studio)];
    let music = studio.start("send music.wav --buffer 1s --events -");
    music.wait_event("safe");
    rooms[0].hear(0.5);
    let voice = studio.start("announce voice.wav");
    rooms[0].await_tone(1_500.0, true);
    voice.signal(Signal::SIGKILL);
    music.signal(Signal::SIGKILL);
    rooms[1].hear(7.0);
    rooms[0].0.wait_stdout_bytes(rooms[1].0.stdout().len());
    let [one, other] = rooms.map(|room| {
        let heard = room.heard();
        let (voice, music) = (spoken(&heard, 1_500.0), levels(&heard, 400.0));
        assert!((194..=200).contains(&voice.len()), "{voice:?}");
        let slopes = [
            (voice.start - 14, 0.0),
            (voice.start - 7, -6.5),
            (voice.end + 66, -7.5),
            (voice.end + 105, 0.0),
        ];
        for (frame, expected) in voice.clone().map(|frame| (frame, -15.0)).chain(slopes) {
            let db = 20.0 * (music[frame] / 16_000.0).log10();
            assert!(
                (db - expected).abs() < 1.0,
                "{db} dB in frame {frame}, the voice is in {voice:?}"
            );
        }
        voice
    });
    assert_eq!(one, other);
}

#[test]
fn live_sound_ducks_for_an_announcement_sent_by_http_put() {
    let studio = Studio::new();
    studio.tone("voice.wav", 2_000, 1_500.0);
    let room = Room::new(&studio);
    let (_live, pipe) = studio.start_piped("send --live - --live-rate 48000 --buffer 1s");
    card(pipe, &tone(1_000, 400.0), 0.0, || false);
    room.await_tone(400.0, true);
    let put = client().put(room.0.page() + "/api/v1/announce?chime");
    let answer = put.send(std::fs::read(studio.path("voice.wav")).unwrap());
    assert!(answer.unwrap().status().is_success());
    room.await_tone(1_500.0, true);
    room.hear(6.0);
    let heard = room.heard();
    let (voice, live) = (spoken(&heard, 1_500.0), levels(&heard, 400.0));
    let db = |levels: &[f64]| 20.0 * (percentile(levels, 50.0) / 16_000.0).log10();
    let (under, after) = (db(&live[voice.clone()]), db(&live[voice.end + 105..]));
    assert!(
        (under + 15.0).abs() < 1.0 && after.abs() < 1.0,
        "{under} {after}"
    );
    assert!(
        levels(&heard, 659.0)[..voice.start]
            .iter()
            .any(|level| *level > 4_000.0)
    );
}

#[test]
fn two_http_announcements_play_in_turn_during_a_pause() {
    let studio = Studio::new();
    studio.tone("music.wav", 30_000, 400.0);
    let room = Room::new(&studio);
    let _music = studio.start("send music.wav --buffer 1s");
    room.hear(0.2);
    studio.run("pause").exits(0);
    let post = |bytes: Vec<u8>| {
        let mut answer = client()
            .post(room.0.page() + "/api/v1/announce")
            .header("X-Lanradio", "1")
            .send(bytes)
            .unwrap();
        (answer.status(), answer.body_mut().read_to_string().unwrap())
    };
    assert!(post(b"no sound".to_vec()).0.is_client_error());
    for hz in [1_500.0, 2_500.0] {
        studio.tone("voice.wav", 2_000, hz);
        let (status, text) = post(std::fs::read(studio.path("voice.wav")).unwrap());
        assert!(status.is_success(), "{text}");
    }
    room.await_tone(2_500.0, true);
    let heard = room.heard();
    let first = spoken(&heard, 1_500.0);
    assert!(
        first.len() > 93
            && levels(&heard, 2_500.0)[..first.end]
                .iter()
                .all(|level| *level < 2_000.0)
    );
    assert!(
        levels(&heard, 400.0)[first]
            .iter()
            .all(|level| *level < 500.0),
        "the music stays paused"
    );
}

#[test]
fn chime_and_voice_play_when_nothing_is_on_air() {
    let studio = Studio::new();
    studio.tone("voice.wav", 1_000, 1_500.0);
    let room = studio.listener("listen --once --output file:heard.wav");
    let (voice, mut pipe) = studio.start_piped("announce --chime --buffer 1s -");
    std::io::copy(
        &mut std::fs::File::open(studio.path("voice.wav")).unwrap(),
        &mut pipe,
    )
    .unwrap();
    drop(pipe);
    voice.finish().exits(0);
    room.finish().exits(0);
    let heard = studio.recording("heard.wav");
    let voice = spoken(&heard, 1_500.0);
    assert!(
        voice.len() > 43
            && levels(&heard, 659.0)[..voice.start]
                .iter()
                .any(|level| *level > 4_000.0)
    );
}

#[test]
fn quiet_memo_with_a_click_stands_out_over_loud_live_sound() {
    let studio = Studio::new();
    let mut memo: Vec<i16> = tone(2_000, 1_500.0)
        .iter()
        .map(|value| value / 32)
        .collect();
    memo[..192].fill(30_000);
    std::fs::write(studio.path("memo.wav"), wav(48_000, &memo, &[])).unwrap();
    let room = Room::new(&studio);
    let (_live, pipe) = studio.start_piped("send --live - --live-rate 48000 --buffer 1s");
    card(pipe, &tone(1_000, 400.0), 0.0, || false);
    room.await_tone(400.0, true);
    let mut announce = studio.command(["announce", "memo.wav"]);
    announce.env_remove("LANRADIO_NO_LOUDNESS");
    Process::spawn(announce).finish().exits(0);
    room.hear(1.5);
    let heard = room.heard();
    let frames = levels(&heard, 1_500.0)
        .into_iter()
        .zip(levels(&heard, 400.0));
    let (voice, live): (Vec<f64>, Vec<f64>) = frames.filter(|(voice, _)| *voice > 2_000.0).unzip();
    assert!(voice.len() > 50, "{} frames of the voice", voice.len());
    let ratio = percentile(&voice, 50.0) / percentile(&live, 50.0);
    assert!(ratio > 3.0, "the voice is {ratio} times as strong");
}
