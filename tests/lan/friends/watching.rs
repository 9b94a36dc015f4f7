//! Listeners that die or fall silent are reported in messages, exit codes and Prometheus metrics.

use std::process::{Command, Stdio};

use nix::sys::signal::Signal;
use testkit::{Process, Studio, named, require, wait_until};

use super::{http, json, said_after, text};
use testkit::sound_server::Server;

fn on_air() -> (Studio, Process) {
    let studio = Studio::new();
    studio.tone("tone.wav", 8_000, 440.0);
    let sender = studio.start("send tone.wav --loop --complexity 0 --events -");
    sender.wait_event("track");
    (studio, sender)
}

fn room(studio: &Studio, name: &str) -> Process {
    studio.start(&format!("listen -o null --events - --name {name}"))
}

fn missing(studio: &Studio) -> Vec<String> {
    let status = json(studio.run("status --json").exits(0));
    status["missing"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one["name"].as_str().unwrap().into())
        .collect()
}

#[test]
fn dead_listeners_stay_missing_through_a_takeover_until_they_return_or_are_dismissed() {
    let (studio, sender) = on_air();
    let heir = room(&studio, "heir");
    let [attic, cellar, guest] =
        ["attic", "cellar&co", "guest"].map(|name| room(&studio, &format!("{name} --no-standby")));
    sender.wait_events("joined", 4);
    studio.run("status --expect 4").exits(0);
    guest.signal(Signal::SIGINT);
    assert_eq!(sender.wait_event("left")["reason"], "quit");
    let killed_at = jiff::Timestamp::now();
    drop((attic, cellar));
    let told = sender.wait_events("missing", 2).remove(0);
    let since: jiff::Timestamp = told["since"].as_str().unwrap().parse().unwrap();
    assert!(
        (killed_at.as_second() - 3..=jiff::Timestamp::now().as_second() - 1)
            .contains(&since.as_second())
            && told["reason"] == "lost",
        "{told}"
    );
    sender.wait_stderr("attic has been missing since 20");
    wait_until("status has the site's problem", || {
        let status = studio.run("status --expect 2").exits(4);
        text(status.says(&["1 of 2", "attic"])).contains("note: attic is offline.")
    });

    sender.signal(Signal::SIGINT);
    assert_eq!(named(&sender.finish().exits(0).events(), "left").len(), 3);
    assert_eq!(missing(&studio).len(), 2);
    let _attic = room(&studio, "attic");
    assert_eq!(heir.wait_event("returned")["name"], "attic");
    studio
        .run("dismiss guest")
        .exits(1)
        .says(&["no room with that name"]);
    assert_eq!(missing(&studio), ["cellar&co"]);
    studio.run("stop").exits(0);
    heir.wait_event_after("off_air", "stats");
    let next = studio.start("send tone.wav --loop --complexity 0 --events -");
    next.wait_event("track");
    wait_until("the next programme misses it", || {
        missing(&studio) == ["cellar&co"]
    });
    studio.run("dismiss Cellar&co").exits(0);
    assert!(missing(&studio).is_empty());
}

#[test]
fn listener_without_its_sound_device_is_reported_silent_until_it_returns() {
    let (studio, sender) = on_air();
    let mut server = Server::start();
    let _room = crate::sound::start(&studio, &server, 1, "listen --name bar --no-standby");
    sender.wait_event("joined");
    server.kill();
    assert_eq!(sender.wait_event("missing")["reason"], "silent");
    studio
        .run("status --expect 1")
        .exits(4)
        .says(&["bar has been silent since"]);
    server.run();
    sender.wait_stderr("bar is back");
    studio.run("status --expect 1").exits(0);
}

#[test]
fn metrics_pass_promtool_and_follow_changes() {
    require("promtool");
    let (studio, sender) = on_air();
    let [_odd, gone] =
        [r#"a"b\c}"#, "gone"].map(|name| room(&studio, &format!("{name} --no-standby")));
    let address = said_after(&sender, "http://");
    let metrics = || http(&address, "GET /metrics", "").1;
    let value = |start: &str| {
        metrics()
            .lines()
            .find(|line| line.starts_with(start))?
            .rsplit(' ')
            .next()?
            .parse::<f64>()
            .ok()
    };
    sender.wait_events("joined", 2);
    assert_eq!(value("lanradio_listeners "), Some(2.0));
    drop(gone);
    wait_until("an absence", || {
        value("lanradio_missing_seconds{name=\"gone\"}").is_some()
    });
    wait_until("frames", || {
        value(r#"lanradio_frames_received_total{name="a\"b\\c}""#) > Some(100.0)
    });
    assert_eq!(value("lanradio_listeners "), Some(1.0));

    let mut check = Command::new("promtool");
    check
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .stderr(Stdio::piped());
    let mut check = Process::spawn(check);
    check.feed(metrics().into());
    assert_eq!(check.finish().exits(0).stderr, "");
}
