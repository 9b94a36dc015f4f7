//! The status line on a terminal, and the log that replaces it elsewhere.

use std::fs;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use serde_json::Value;
use testkit::{Process, Studio};

use crate::scene::{api, node, status_when, studio_with};

/// The status lines that a process printed, in order, without escape sequences.
fn live_lines(stderr: &str) -> Vec<String> {
    let lines = stderr
        .split('\r')
        .filter_map(|part| part.find('♪').map(|at| &part[at..]));
    lines
        .map(|line| line.split('\u{1b}').next().unwrap_or_default().to_owned())
        .collect()
}

#[test]
#[ignore = "slow"]
fn sender_and_listener_show_the_song_and_what_comes_next_and_no_figures() {
    let studio = Studio::new();
    studio.tone("Take Five.wav", 3_500, 440.0);
    studio.tone("Blue Train.wav", 500, 440.0);
    let listen = studio.command(["listen", "-o", "null", "--once"]);
    let listener = Process::spawn_on_terminal(listen, 100);
    listener.wait_stderr("lo");
    let send = studio.command(["send", "-b", "1s", "Take Five.wav", "Blue Train.wav"]);
    let sender = Process::spawn_on_terminal(send, 100);
    for (process, ends) in [(sender, " · 1 listening"), (listener, "")] {
        let printed = process.finish().exits(0).stderr;
        let lines = live_lines(&printed);
        let end = format!(" / 0:03 · next: Blue Train{ends}");
        let is_whole = |line: &String| line.starts_with("♪ Take Five  0:0") && line.ends_with(&end);
        assert!(lines.iter().any(is_whole), "{end}: {lines:?}");
        for word in ["lost", "repaired", "buffer", "sent ", "sync"] {
            assert!(
                !lines.iter().any(|line| line.contains(word)),
                "{word}: {lines:?}"
            );
        }
        // The status line does not stay on the screen after exit.
        assert!(
            printed.trim_end().ends_with("\u{1b}[J") || printed.ends_with('\n'),
            "{printed:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn terminal_without_utf_8_gets_ascii_and_a_container_without_a_locale_does_not() {
    for (locale, title) in [(Some("C"), "* Fur Elise  0:0"), (None, "♪ Für Elise  0:0")] {
        let studio = Studio::new();
        studio.tone("Für Elise.wav", 1_500, 440.0);
        let mut command = studio.command(["send", "Für Elise.wav"]);
        for name in ["LC_ALL", "LC_CTYPE", "LANG"] {
            command.env_remove(name);
        }
        command.envs(locale.map(|locale| ("LC_ALL", locale)));
        let printed = Process::spawn_on_terminal(command, 80)
            .finish()
            .exits(0)
            .stderr;
        assert!(printed.contains(title), "{printed:?}");
        assert_eq!(printed.is_ascii(), locale.is_some(), "{printed:?}");
    }
}

#[test]
#[ignore = "slow"]
fn log_has_local_timestamps_and_a_status_line_only_on_changes() {
    let studio = Studio::new();
    studio.tone("one.wav", 3_000, 440.0);
    let listener = studio.listener("listen -o null --once --no-standby");
    let mut command = studio.command(["send", "one.wav", "--buffer", "2s"]);
    // UTC-05:30: POSIX counts offsets west of Greenwich as positive.
    command.env("TZ", "XXX5:30");
    let began = Timestamp::now();
    let sender = Process::spawn(command).finish().exits(0);
    let during = began.as_second()..=Timestamp::now().as_second();
    let listener = listener.finish().exits(0);
    for line in sender.stderr.lines().chain(listener.stderr.lines()) {
        let (time, rest) = line.split_at(19);
        let is_time = |(at, c): (usize, char)| match at {
            4 | 7 => c == '-',
            10 => c == ' ',
            13 | 16 => c == ':',
            _ => c.is_ascii_digit(),
        };
        assert!(time.chars().enumerate().all(is_time), "{line}");
        assert!(rest.starts_with(" lanradio: "), "{line}");
    }
    let logged: DateTime = sender.stderr[..19].parse().unwrap();
    let offset = Offset::from_seconds(-330 * 60).unwrap();
    let logged = offset.to_timestamp(logged).unwrap().as_second();
    assert!(during.contains(&logged), "{during:?}: {}", sender.stderr);
    let live = |text: &str| text.lines().filter(|line| line.contains('♪')).count();
    // The sender logs a status line when the listener arrives, and may log another if it leaves first. The listener logs none.
    let status_line = sender
        .stderr
        .lines()
        .find(|line| line.contains('♪'))
        .unwrap();
    assert!(status_line.ends_with(" · 1 listening"), "{status_line}");
    assert!(live(&sender.stderr) <= 2 && live(&listener.stderr) == 0);
}

#[test]
#[ignore = "slow"]
fn broken_alsa_config_is_reported_once_and_sound_returns_when_it_is_fixed() {
    let studio = studio_with(&[("one", 440)]);
    let settings = studio.path(".asoundrc");
    fs::write(&settings, "pcm.!default {\n type null\n").unwrap();
    let mistake = format!("there is an error in {}", settings.display());
    let at_home = |line: &str| {
        let mut command = studio.command(line.split(' '));
        command
            .env("HOME", &studio.dir)
            .env_remove("ALSA_CONFIG_PATH");
        Process::spawn(command)
    };
    let devices = at_home("devices").finish().exits(0);
    let listed = String::from_utf8(devices.stdout).unwrap();
    assert!(
        listed.contains(&mistake) && listed.contains("* lo "),
        "{listed}"
    );

    let sender = format!(
        "send one.wav --buffer 2s --events - --http {}",
        api(&studio)
    );
    let sender = studio.start(&sender);
    sender.wait_event("track");
    let listener = at_home("listen --name attic --events -");
    listener.wait_event("device");
    // The room is reported as silent, however well it receives the stream.
    let is_silent = |status: &Value| {
        let attic = node(status, "attic");
        let fares = attic["fares"].as_str().unwrap_or_default();
        fares.starts_with("no sound: ") && attic["suffers"] == true
    };
    status_when(&studio, is_silent);
    listener.wait_stderr(" · no sound");
    sender.wait_stderr(" · no sound in attic · 1 listening");
    fs::write(&settings, "pcm.!default {\n type null\n}\n").unwrap();
    listener.wait_stderr("there is sound again");
    status_when(&studio, |status| !is_silent(status));
    let printed = listener.stderr();
    assert_eq!(printed.matches(&mistake).count(), 1, "{printed}");
    assert!(
        !printed.contains("panicked") && !printed.contains("ALSA lib"),
        "{printed}"
    );
}
