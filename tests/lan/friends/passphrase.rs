//! The passphrase as users see it: creating, typing, changing and mistyping it.

use std::fs;
use std::io::{Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use nix::pty::OpenptyResult;
use nix::sys::termios::{LocalFlags, tcgetattr};
use testkit::pseudo_terminal::terminal;
use testkit::{FakeClock, Finished, Lan, Process, Studio, named, now_ns, require, wait_until};

use super::{http, listener, run_under, said_after, sender, text};

fn typed(studio: &Studio, line: &str, words: &str) -> Finished {
    let mut command = studio.command(line.split_whitespace());
    command.stdin(Stdio::piped());
    let mut process = Process::spawn(command);
    process.feed(words.into());
    process.finish()
}

fn on_air(flags: &str) -> (Studio, Process) {
    let studio = Studio::new();
    studio.run("key").exits(0);
    studio.tone("tone.wav", 8_000, 440.0);
    let sender = studio.start(&format!(
        "send tone.wav --loop --complexity 0 --events - {flags}"
    ));
    sender.wait_event("track");
    (studio, sender)
}

#[test]
fn passphrase_is_generated_once_kept_private_and_read_in_any_spelling() {
    let studio = Studio::new();
    let words = text(studio.run("key").exits(0).says(&["lanradio.key"]));
    assert_eq!(words.split(' ').count(), 6);
    assert_eq!(text(studio.run("key")), words);
    assert_ne!(text(studio.run("key --key-file other")), words);
    assert_eq!(
        fs::metadata(studio.path("lanradio.key"))
            .unwrap()
            .permissions()
            .mode()
            & 0o777,
        0o600
    );

    typed(
        &studio,
        "key enter --key-file typed",
        &words.to_uppercase().replace(' ', " - "),
    )
    .exits(0)
    .says_not(&["typing errors"]);
    let saved = format!("\u{feff}# ours\r\n\r\n {words} \r\n");
    fs::write(studio.path("notepad"), &saved).unwrap();
    fs::write(
        studio.path("powershell"),
        saved
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect::<Vec<_>>(),
    )
    .unwrap();
    for file in ["typed", "notepad", "powershell"] {
        assert_eq!(
            text(
                studio
                    .start_with(&[("LANRADIO_KEY_FILE", file)], "key")
                    .finish()
            ),
            words
        );
    }
    typed(&studio, "key enter", "\n")
        .exits(1)
        .says(&["no passphrase"]);
    assert_eq!(text(studio.run("key")), words);
    typed(&studio, "key enter --force", "open sesame\n").exits(0);
    // The value comes from the reference implementations of Argon2 and BLAKE3. Later releases must derive the same keys.
    assert_eq!(text(studio.run("key api")), "49ga3vk9mmkfsqdz");
}

#[test]
fn step_that_comes_too_early_is_refused() {
    let lan = Lan::new(2);
    let [here, there] = ["here", "there"].map(|name| format!("--key-file {}", lan.path(name)));
    lan.run(0, &format!("key {here}")).exits(0);
    let copy = || fs::copy(lan.path("here"), lan.path("there")).unwrap();
    copy();
    let _room = listener(&lan, 1, "room", &there);
    wait_until("the room", || {
        lan.run(0, &format!("rooms {here}")).code() == Some(0)
    });
    let step = |action: &str| lan.run(0, &format!("key {action} {here}"));
    step("next").exits(0);
    step("switch").exits(1).says(&["previous step", "--force"]);
    copy();
    wait_until("the switch", || step("switch").code() == Some(0));
    step("retire").exits(1).says(&["previous step"]);
    step("retire --force").exits(0);
}

#[test]
fn unusable_key_file_never_yields_an_open_station() {
    let studio = Studio::new();
    studio
        .run("listen -o null --control key")
        .exits(1)
        .says(&["needs a passphrase"]);
    for file in ["absent", ".", "/dev/zero"] {
        studio
            .run(&format!("listen -o null --key-file {file}"))
            .exits(1)
            .says(&[file, "key"]);
    }
    fs::write(studio.path("lanradio.key"), "").unwrap();
    studio
        .run("listen -o null")
        .exits(1)
        .says(&["not a key file"]);
}

#[test]
fn passphrase_prompt_neither_echoes_nor_saves() {
    let (studio, _sender) = on_air("");
    let words = text(studio.run("key"));
    fs::remove_file(studio.path("lanradio.key")).unwrap();
    let OpenptyResult { master, slave } = terminal(100);
    // The prompt uses the controlling terminal.
    let mut command = studio.program("setsid");
    command
        .arg("--ctty")
        .arg(testkit::binary())
        .args(["status", "--ask-key"]);
    command.stdin(slave);
    let asking = Process::spawn(command);
    let mut screen = fs::File::from(master);
    wait_until("the echo is switched off", || {
        !tcgetattr(&screen)
            .unwrap()
            .local_flags
            .contains(LocalFlags::ECHO)
    });
    writeln!(screen, "{words}").unwrap();
    let finished = asking.finish().exits(0);
    let mut shown = Vec::new();
    let _ = screen.read_to_end(&mut shown); // a closed terminal returns an error, not EOF
    let shown = String::from_utf8_lossy(&shown) + &*finished.stderr;
    assert!(
        shown.contains("Passphrase: ") && !shown.contains(&words),
        "{shown}"
    );
    assert!(text(finished).contains("sent by") && !studio.has("lanradio.key"));
}

#[test]
fn wrong_or_missing_passphrase_is_reported_on_both_sides() {
    let (studio, sender) = on_air("");
    studio.run("key --key-file wrong").exits(0);
    studio
        .run("stop --key-file wrong")
        .exits(1)
        .says(&["a different passphrase", "lanradio key enter"]);
    studio
        .run("listen -o null --key-file wrong --timeout 3s")
        .exits(3)
        .says(&["a different passphrase"]);
    for line in ["stop", "next", "send tone.wav"] {
        studio
            .run(&format!("{line} --no-key"))
            .exits(1)
            .says(&["has a passphrase and this computer has none"]);
    }
    let outsider = studio.start("listen -o null --no-key --once --events -");
    outsider.wait_event("tuned_in");
    outsider.wait_stderr("can only listen");
    sender.wait_stderr("has a different passphrase");
    sender.wait_stderr("has no passphrase");
    studio.run("stop").exits(0);
    let heard = outsider.finish().exits(0).says(&["tone"]).events();
    assert!(named(&heard, "replica").is_empty());
    assert_eq!(
        sender
            .finish()
            .exits(0)
            .stderr
            .matches("has no passphrase")
            .count(),
        1
    );
}

#[test]
fn passphrase_changes_without_a_gap_and_the_old_one_is_reported_as_outdated() {
    let (studio, sender) = on_air("--buffer 2s");
    for file in ["room", "old"] {
        fs::copy(studio.path("lanradio.key"), studio.path(file)).unwrap();
    }
    let room = studio.start("listen -o null --no-standby --once --key-file room --events -");
    room.wait_event("tuned_in");
    let mut new = String::new();
    let old_password = text(studio.run("key api"));
    for (step, [here, there]) in [["next", "enter-next"], ["switch"; 2], ["retire"; 2]]
        .iter()
        .enumerate()
    {
        let has_read =
            |node: &Process| node.stderr().matches("key file has changed").count() > step;
        let printed = text(studio.run(&format!("key {here}")).exits(0));
        if step == 0 {
            new = printed;
        }
        wait_until(here, || has_read(&sender));
        studio.run("status --key-file room").exits(0);
        typed(&studio, &format!("key {there} --key-file room"), &new).exits(0);
        wait_until(there, || has_read(&room));
    }
    fs::rename(studio.path("room"), studio.path("away")).unwrap();
    room.wait_stderr("previous passphrase stays in use");
    fs::rename(studio.path("away"), studio.path("room")).unwrap();
    studio
        .run("status --key-file old")
        .exits(1)
        .says(&["out of date"]);
    assert_eq!(
        http(
            &said_after(&sender, "http://"),
            "GET /status",
            &old_password
        )
        .0,
        401
    );
    assert_eq!(text(studio.run("key --key-file room")), new);
    room.wait_event_that("stats", |stats| stats["received"].as_u64() > Some(200));
    studio.run("stop").exits(0);
    let stats = named(&room.finish().exits(0).events(), "stats")
        .pop()
        .unwrap();
    assert!(
        stats["concealed"] == 0 && stats["received"].as_u64() > Some(200),
        "{stats}"
    );
}

#[test]
fn each_password_grants_access_only_to_its_own_service() {
    require("mpc");
    let (studio, sender) = on_air("--mpd=127.0.0.1:0");
    let [page, api, mpd, metrics] =
        ["page", "api", "mpd", "metrics"].map(|of| text(studio.run(&format!("key {of}"))));
    let address = said_after(&sender, "http://");
    for (request, expected) in [
        ("GET /", [200; 5]),
        ("GET /metrics", [401, 401, 200, 401, 200]),
        ("GET /status", [401, 401, 200, 401, 401]),
        ("POST /api/v1/resume", [401, 401, 200, 401, 401]),
        ("PUT /empty.mp3", [401, 401, 400, 401, 401]),
        ("PUT /api/v1/announce", [401, 401, 400, 401, 401]),
        ("GET /api/v1/sound", [401, 401, 200, 401, 401]),
        ("HEAD /stream.opus", [200; 5]),
        ("POST /queue", [401; 5]),
    ] {
        let got =
            ["", &page, &api, &mpd, &metrics].map(|password| http(&address, request, password).0);
        assert_eq!(got, expected, "{request}");
    }
    let port = said_after(&sender, ", port ");
    let mut flooder = std::net::TcpStream::connect(format!("127.0.0.1:{port}")).unwrap();
    assert!(flooder.write_all(&b"noidle\n".repeat(4 << 20)).is_err());
    for (login, is_let_in) in [
        (String::new(), false),
        (api + "@", false),
        (mpd + "@", true),
    ] {
        let host = format!("--host={login}127.0.0.1");
        let said = studio
            .program("mpc")
            .args([&host, "--port", &port, "pause"])
            .output()
            .unwrap();
        assert_eq!(said.status.success(), is_let_in, "{said:?}");
        assert_eq!(text(studio.run("queue")).contains("paused"), is_let_in);
    }
}

#[test]
fn guests_of_a_locked_station_can_view_and_add_but_not_act_as_nodes() {
    for (control, pause, announce) in [("guests", 403, 403), ("everyone", 200, 400)] {
        let (studio, sender) = on_air(&format!("--control {control}"));
        let address = said_after(&sender, "http://");
        let requests = [
            "GET /api/v1/queue",
            "PUT /empty.mp3",
            "POST /api/v1/pause",
            "PUT /api/v1/announce",
            "POST /stop",
            "POST /queue",
        ];
        assert_eq!(
            requests.map(|request| http(&address, request, "").0),
            [200, 400, pause, announce, 401, 401]
        );
        studio.run("stop").exits(0);
    }
}

#[test]
fn a_computer_whose_clock_says_1970_takes_part_and_says_so() {
    let lan = Lan::new(2);
    let to_january_2_s = 86_400 - now_ns() / 1_000_000_000;
    let clock = FakeClock::new(lan.dir.join("clock"), to_january_2_s);
    let variables = clock
        .variables()
        .map(|(name, value)| format!("{name}={value}"));
    let in_1970 = variables.each_ref().map(String::as_str);
    lan.lock();
    let sender = sender(&lan, 0, "song", "");
    std::thread::scope(|scope| {
        let room = scope.spawn(|| run_under(&lan, 1, &in_1970, "listen -o null --once --events -"));
        sender.wait_event("safe");
        let examined = text(lan.run(0, "doctor -o null --duration 2s"));
        run_under(&lan, 1, &in_1970, "stop").exits(0);
        let heard = room
            .join()
            .unwrap()
            .exits(0)
            .says(&["clock says 1970", "still work"]);
        assert_eq!(named(&heard.events(), "tuned_in").len(), 1);
        assert!(
            examined.contains("days; this does not affect the music"),
            "{examined}"
        );
    });
    assert!(
        text(run_under(&lan, 1, &in_1970, "doctor -o null --duration 2s").exits(1))
            .contains("PROBLEM  the clock says 1970")
    );
}
