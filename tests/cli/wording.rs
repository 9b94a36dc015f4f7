//! What an ordinary session prints: each change is confirmed, in words that need no knowledge of the network.

use testkit::{Studio, wait_until};

/// Commands that change something, and the line with which each confirms it.
const CHANGES: [(&str, &str); 20] = [
    ("site name Luna", "named the site Luna"),
    ("site max-volume 80", "limited the volume to 80 %"),
    ("site max-volume 200", "removed the volume limit"),
    (
        "site wish-limit 4",
        "set the limit of waiting wishes to 4 for each guest",
    ),
    (
        "site guests wishes",
        "turned guests on: they can search and wish for songs",
    ),
    ("site guests off", "turned guests off"),
    ("rooms delay bar 20ms", "set the delay of bar to 20 ms"),
    ("rooms bass bar -6", "set the bass of bar to -6 dB"),
    ("volume bar 40", "set the volume of bar to 40 %"),
    ("volume -10", "turned the rooms down by 10"),
    ("volume bar mute", "muted bar"),
    ("repeat all", "set repeat to all"),
    ("shuffle", "shuffled the upcoming songs"),
    ("move 3 2", "moved song 3 to position 2"),
    ("remove 3", "removed 1 song"),
    ("clear", "cleared the upcoming songs"),
    (
        "radio add Jazz http://radio.invalid/jazz",
        "saved the radio Jazz",
    ),
    ("radio remove Jazz", "deleted Jazz"),
    ("tune bar off", "turned bar off"),
    ("tune bar -", "moved bar to the main station"),
];

const JARGON: [&str; 6] = ["node", "heir", "standby", "leader", "multicast", "group"];

#[test]
#[ignore = "slow"]
fn changes_are_confirmed_and_nothing_speaks_of_the_network() {
    let studio = Studio::new();
    for (name, hz) in [("a.wav", 440.0), ("b.wav", 550.0), ("c.wav", 660.0)] {
        studio.tone(name, 5_000, hz);
    }
    let sender = studio.start("send a.wav b.wav c.wav --loop --events -");
    sender.wait_event("track");
    studio.run("pause").exits(0);
    let room = studio.listener("listen --output null --name bar --resident");
    wait_until("the room to be in the station", || {
        let status = studio.run("status").stdout;
        String::from_utf8_lossy(&status).contains("1 listening")
    });
    for line in ["rooms", "queue", "volume", "qr", "library", "schedule"] {
        let listed = studio.run(line).exits(0).says_not(&JARGON);
        let text = String::from_utf8(listed.stdout).unwrap();
        assert!(!JARGON.iter().any(|word| text.contains(word)), "{text}");
    }
    for (line, confirmation) in CHANGES {
        let changed = studio.run(line).exits(0);
        let first = changed.stderr.lines().next();
        assert_eq!(first, Some(&*format!("lanradio: {confirmation}")), "{line}");
        assert!(changed.stdout.is_empty(), "{line}");
    }
    studio.run("site name Sol -q").exits(0).says_not(&["Sol"]);
    for log in [sender.stderr(), room.stderr()] {
        assert!(!JARGON.iter().any(|word| log.contains(word)), "{log}");
    }
}
