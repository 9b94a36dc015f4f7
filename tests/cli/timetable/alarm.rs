//! The alarm, as rooms on one computer record it.

use nix::sys::signal::Signal;
use testkit::sound::strength;
use testkit::{Process, Studio, wait_until};

const MUSIC_HZ: f64 = 450.0;
const ALARM_HZ: f64 = 1_500.0;

fn room(studio: &Studio, name: &str, flags: &str) -> Process {
    let line = format!("listen --name {name} --output file:{name}.wav --events - {flags}");
    let room = studio.listener(&line);
    room.wait_event("stats");
    room
}

/// The amplitudes of the music and of the alarm in each block that a room has recorded so far.
fn heard(studio: &Studio, name: &str) -> Vec<[f64; 2]> {
    let samples = studio.recording(&format!("{name}.wav"));
    let levels = |block: &[i16]| [MUSIC_HZ, ALARM_HZ].map(|hz| strength(block, hz) / 32_768.0);
    samples
        .as_chunks::<1_920>()
        .0
        .iter()
        .map(|chunk| levels(chunk))
        .collect()
}

/// The length in blocks and the median amplitude of each repeat.
fn repeats(heard: &[[f64; 2]]) -> Vec<(usize, f64)> {
    let runs = heard.split(|[_, alarm]| *alarm < 0.015);
    let runs = runs.filter(|run| run.len() > 2);
    runs.map(|run| (run.len(), run[run.len() / 2][1])).collect()
}

#[test]
#[ignore = "slow"]
fn alarm_overrides_mute_off_music_and_the_site_limit_but_not_a_room_limit() {
    let studio = Studio::new();
    studio.tone("music.wav", 20_000, MUSIC_HZ);
    studio.tone("leave.wav", 500, ALARM_HZ);
    let names = ["hall", "muted", "dark", "capped"];
    let flags = ["", "", "", "--max-volume 20"];
    let rooms = [0, 1, 2, 3].map(|n| room(&studio, names[n], flags[n]));
    let _music = studio.start("send music.wav --loop --buffer 2s");
    rooms[0].wait_event("tuned_in");
    for line in [
        "volume muted mute",
        "tune dark off",
        "site max-volume 50",
        "alarm leave.wav --volume 80",
    ] {
        studio.run(line).exits(0);
    }
    let wait_repeats = |count| {
        let has_them = |name: &&str| repeats(&heard(&studio, name)).len() >= count;
        wait_until("repeats in all rooms", || names.iter().all(has_them));
    };
    for room in &rooms {
        assert_eq!(room.wait_event("alarm")["sound"], "leave.wav");
        room.wait_stderr("lanradio alarm --clear");
    }
    wait_repeats(2);
    studio.run("volume hall 25").exits(0);
    studio.run("tune capped elsewhere").exits(0);
    wait_repeats(repeats(&heard(&studio, "hall")).len() + 3);
    studio.run("alarm --clear").exits(0);
    for room in &rooms {
        assert_eq!(room.wait_nth_event("alarm", 2)["on"], false);
    }
    wait_until("the music", || {
        let heard = heard(&studio, "hall");
        heard.iter().rev().take(75).all(|[music, _]| *music > 0.01)
    });
    for room in &rooms {
        room.signal(Signal::SIGINT);
        room.wait_for_code(0);
    }

    let heard = names.map(|name| heard(&studio, name));
    let full = repeats(&heard[0])[1].1;
    for (heard, share) in heard.iter().zip([1.0, 1.0, 1.0, 0.25]) {
        // On a busy machine, a room may hear of the alarm during its first repeat. The last one is cut off.
        let repeats = repeats(heard);
        let is_whole = |(blocks, level): &(usize, f64)| {
            (24..=28).contains(blocks) && (level / full / share - 1.0).abs() < 0.1
        };
        let inner = &repeats[1..repeats.len() - 1];
        assert!(inner.iter().all(is_whole), "{repeats:.3?}");
    }
    let is_alarm = |[_, alarm]: &[f64; 2]| *alarm > full / 2.0;
    let hall = &heard[0];
    let during = hall.iter().position(is_alarm).unwrap()..hall.iter().rposition(is_alarm).unwrap();
    let loud = hall[during].iter().filter(|[music, _]| *music > 0.03);
    assert_eq!(loud.count(), 0, "{hall:.2?}");
    let last = |heard: &[[f64; 2]]| heard[heard.len() - 10];
    assert!(last(hall)[1] < 0.005 && last(&heard[1]) == [0.0; 2]);
    assert_eq!(
        rooms[0].events_named("volume").last().unwrap()["percent"],
        25
    );
}
