//! `relay`, with Icecast on a host of its own and ffmpeg as its listener.

use std::path::Path;
use std::process::Stdio;

use nix::sys::signal::Signal;
use testkit::capture::Capture;
use testkit::sound::raw_samples;
use testkit::{Lan, Process, on, wait_until};

use crate::sources::signal::{SECOND, assert_unbroken, rising};

const CONFIG: &str = "<icecast>
  <authentication><source-password>sesame</source-password></authentication>
  <listen-socket><port>8000</port></listen-socket>
  <paths><webroot>/nonexistent</webroot></paths>
  <logging><accesslog>-</accesslog><errorlog>-</errorlog></logging>
  <security><changeowner><user>nobody</user><group>daemon</group></changeowner></security>
</icecast>";

fn spawn_on_server(lan: &Lan, program: &str, line: &str) -> Process {
    let mut command = on(&lan.hosts[3], program);
    command
        .args(line.split(' '))
        .current_dir(&lan.dir)
        .env_remove("http_proxy")
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    Process::spawn(command)
}

/// Gives the hosts a passphrase and music, and starts Icecast.
fn prepare(lan: &Lan) -> Process {
    lan.lock();
    rising(&lan.dir.join("music.wav"), 60);
    std::fs::write(lan.dir.join("icecast.xml"), CONFIG).unwrap();
    let server = spawn_on_server(
        lan,
        if Path::new("/usr/bin/icecast2").exists() {
            "icecast2"
        } else {
            "icecast"
        },
        "-c icecast.xml",
    );
    server.wait_stderr("server started");
    server
}

fn connections(node: &Process) -> usize {
    let events = node.events_named("relay");
    events
        .iter()
        .filter(|event| event["connected"] == true)
        .count()
}

/// Starts ffmpeg to record 4 s from Icecast, and waits for its first audio.
fn listener(lan: &Lan, relay: &Process) -> Process {
    wait_until("it relays", || connections(relay) > 0);
    let listener = spawn_on_server(
        lan,
        "ffmpeg",
        "-reconnect_on_http_error 404 -i http://10.77.0.4:8000/school.opus -t 4 -f s16le -",
    );
    listener.wait_stdout_bytes(SECOND / 2);
    listener
}

#[test]
fn relay_survives_a_takeover_and_a_standby_replaces_a_killed_relay() {
    let lan = Lan::new(4);
    let _server = prepare(&lan);
    let capture = Capture::start(&lan);
    let standby = lan.listen(1, "standby", &[]);
    let sender = lan.start(
        0,
        "sender",
        &["send", &lan.path("music.wav"), "--buffer", "1s"],
    );
    let wrong = lan.start(
        2,
        "wrong",
        &[
            "relay",
            "icecast://source:barley@10.77.0.4:8000/school.opus",
        ],
    );
    wrong.wait_for_code(1);
    assert!(wrong.stderr().contains("source-password") && !wrong.stderr().contains("barley"));
    sender.wait_event("safe");
    let relay = lan.start_with(
        2,
        "relay",
        &["relay", "icecast://source@10.77.0.4:8000/school.opus"],
        |command| _ = command.env("LANRADIO_ICECAST_PASSWORD", "sesame"),
    );

    let first = listener(&lan, &relay);
    sender.signal(Signal::SIGKILL);
    assert_unbroken(&raw_samples(&first.finish().exits(0).stdout), 3.0);
    relay.signal(Signal::SIGKILL);
    assert_unbroken(
        &raw_samples(
            &listener(&lan, &standby)
                .finish()
                .exits(0)
                .says(&["music"])
                .stdout,
        ),
        3.7,
    );
    assert!(
        !capture
            .stop()
            .iter()
            .any(|packet| packet.payload.windows(6).any(|word| word == b"sesame"))
    );
}

#[test]
fn a_relay_outlasts_a_new_passphrase_and_a_shutdown_but_not_ctrl_c() {
    let lan = Lan::new(4);
    let _server = prepare(&lan);
    let standby = lan.listen(1, "standby", &[]);
    let sender = lan.start(0, "sender", &["send", "--loop", &lan.path("music.wav")]);
    let begin = |name| {
        let relay = lan.start(
            2,
            name,
            &["relay", "icecast://source:sesame@10.77.0.4:8000/a.opus"],
        );
        wait_until("it relays", || {
            connections(&relay) > 0 && standby.has_copy()
        });
        relay
    };
    let relay = begin("relay");
    let file = lan.dir.join("lanradio.key");
    let old = std::fs::read_to_string(&file).unwrap();
    let new = "other words from now on\n";
    for (step, keys) in [format!("{old}{new}"), format!("{new}{old}"), new.into()]
        .iter()
        .enumerate()
    {
        std::fs::write(file.with_extension("new"), keys).unwrap();
        std::fs::rename(file.with_extension("new"), &file).unwrap();
        wait_until("all have read it", || {
            [&sender, &standby, &relay]
                .iter()
                .all(|node| node.stderr().matches("key file has changed").count() > step)
        });
    }
    relay.signal(Signal::SIGTERM);
    relay.wait_for_code(0);
    wait_until("another one relays", || {
        connections(&standby) + connections(&sender) > 0
    });

    let relay = begin("again");
    let before = connections(&standby) + connections(&sender);
    relay.signal(Signal::SIGINT);
    relay.wait_for_code(0);
    standby.wait_nth_event("stats", standby.events_named("stats").len() + 4);
    assert_eq!(connections(&standby) + connections(&sender), before);
}
