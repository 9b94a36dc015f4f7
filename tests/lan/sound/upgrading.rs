//! The state directories of the releases, opened by a resident node.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::sound_server::Server;
use testkit::{Process, Studio};

use crate::sound::command;

/// Format 1: the clock of the default device. `output::device::memory` tests that it is read.
const CLOCK: (&str, &str) = (
    "device-default-f78761cf-48000.json",
    "{\"device\":\"default\",\"rate_hz\":48000,\"slow_ppm\":-12.34,\"sigma_ppm\":1.5}\n",
);
/// Format 2: the volume of the default device.
const VOLUME: (&str, &str) = (
    "volume-f78761cf8c3621e8.json",
    "{\"percent\":35,\"muted\":true}\n",
);

#[test]
fn released_volume_and_device_clock_survive_becoming_resident_and_a_reset() {
    let studio = Studio::new();
    let server = Server::start();
    let state = studio.path("state/lanradio");
    fs::create_dir_all(&state).unwrap();
    for (name, text) in [CLOCK, VOLUME] {
        fs::write(state.join(name), text).unwrap();
    }
    let start = |line| {
        let mut command = command(&studio, &server, 0, line);
        command.env("XDG_STATE_HOME", studio.path("state"));
        Process::spawn(command)
    };
    for resets_afterwards in [false, true, false] {
        let room = start("listen --resident --events -");
        room.wait_events("stats", 2);
        let listed = studio.run("rooms --json").exits(0).stdout;
        let site: Value = serde_json::from_slice(&listed).unwrap();
        assert_eq!(site["rooms"][0]["volume_percent"], 35);
        assert_eq!(site["rooms"][0]["muted"], true);
        room.signal(Signal::SIGTERM);
        room.wait_for_code(0);
        if resets_afterwards {
            start("site reset")
                .finish()
                .exits(0)
                .says(&["has forgotten"]);
        }
        for (name, text) in [CLOCK, VOLUME] {
            assert_eq!(fs::read_to_string(state.join(name)).unwrap(), text);
        }
    }
}
