//! Computers whose clocks are wrong.

use serde_json::Value;
use testkit::{FakeClock, Lan, Process, now_ns, wait_until};

/// Starts a room whose clock is this many seconds ahead, and claims to have a battery.
fn room(lan: &Lan, host: usize, name: &str, ahead_s: i64) -> (Process, FakeClock) {
    let clock = FakeClock::new(lan.dir.join(format!("{name}.clock")), ahead_s);
    let arguments = ["listen", "-o", "null", "--name", name, "--clock", "trusted"];
    let room = lan.start_with(host, name, &arguments, |command| clock.apply(command));
    (room, clock)
}

fn schedule(lan: &Lan, host: usize) -> Value {
    serde_json::from_slice(&lan.run(host, "schedule --json").stdout).unwrap_or_default()
}

/// Waits until the node on `host` has a trusted time that is this many seconds ahead.
#[track_caller]
fn wait_time(lan: &Lan, host: usize, ahead_s: i64) {
    wait_until(&format!("host {host} to be {ahead_s} s ahead"), || {
        let clock = &schedule(lan, host)["clock"];
        let shown_s = clock["unix_ms"].as_i64().unwrap_or(0) / 1_000;
        clock["trusted"] == true && (shown_s - now_ns() / 1_000_000_000 - ahead_s).abs() < 10
    });
}

/// Adds a bell that is due in six seconds by the real clock.
fn add_bell(lan: &Lan, host: usize) {
    lan.run(host, "schedule zone UTC").exits(0);
    let due_s = (now_ns() / 1_000_000_000 + 6) % 86_400;
    let (hour, minute, second) = (due_s / 3_600, due_s / 60 % 60, due_s % 60);
    let line = format!("schedule add {hour:02}:{minute:02}:{second:02} --announce bell");
    lan.run(host, &line).exits(0);
}

#[test]
fn box_in_the_1970s_rings_on_time_after_its_time_source_dies() {
    let lan = Lan::new(2);
    lan.wait_links();
    let (hall, _clock) = room(&lan, 0, "Hall", FakeClock::DECADES_BEHIND_S);
    assert_eq!(hall.wait_event("site_clock")["trusted"], false);
    let (office, _clock) = room(&lan, 1, "Office", 0);
    wait_time(&lan, 0, 0);
    add_bell(&lan, 0);
    wait_time(&lan, 1, 0);
    office.kill();
    assert_eq!(hall.wait_event("bell")["outcome"], "rang");
    wait_time(&lan, 0, 0);
}

#[test]
fn wrong_clock_is_outvoted_and_named() {
    let lan = Lan::new(3);
    lan.wait_links();
    let rooms = [(0, "Gym", 3_600), (1, "Hall", 0), (2, "Office", 0)]
        .map(|(host, name, ahead_s)| room(&lan, host, name, ahead_s));
    for host in 0..3 {
        wait_time(&lan, host, 0);
    }
    add_bell(&lan, 0);
    for (room, _) in &rooms {
        assert_eq!(room.wait_event("bell")["outcome"], "rang");
    }
    let warnings = schedule(&lan, 1)["warnings"].to_string();
    assert!(
        warnings.contains("the clock of Gym is 60 minutes ahead"),
        "{warnings}"
    );
}

#[test]
fn step_of_the_only_trusted_clock_reaches_every_room() {
    let lan = Lan::new(2);
    lan.wait_links();
    let (_hall, _clock) = room(&lan, 0, "Hall", FakeClock::DECADES_BEHIND_S);
    let (_office, clock) = room(&lan, 1, "Office", -7_200);
    wait_time(&lan, 0, -7_200);
    lan.run(0, "schedule add 08:00 --volume 30").exits(0);
    clock.set(0);
    for host in 0..2 {
        wait_time(&lan, host, 0);
    }
}
