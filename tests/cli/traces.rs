//! Traces on standard error, and the warning about a file that cannot be saved.

use std::fs;

use testkit::{Studio, named};

#[test]
#[ignore = "slow"]
fn traces_appear_only_if_they_are_selected_and_never_among_the_events() {
    for (variable, flags, is_traced) in [
        (("RUST_LOG", ""), "-v", false),
        (("RUST_LOG", ""), "-vv", true),
        (("RUST_LOG", "debug"), "", true),
        (("RUST_LOG", "lanradio_core::station=debug"), "-q", true),
        (("RUST_LOG", "info,other=trace"), "", false),
        (("RUST_LOG", "a=b=c"), "-vv", true),
        (("LANRADIO_VERBOSE", "yes"), "-v", false),
        (("LANRADIO_VERBOSE", "2"), "", true),
        (("LANRADIO_VERBOSE", "2"), "-q", false),
    ] {
        let studio = Studio::new();
        studio.tone("a.wav", 100, 440.0);
        let line = format!("send a.wav --events - {flags}");
        let sender = studio.start_with(&[variable], &line).finish().exits(0);
        let says = |text| sender.stderr.contains(text);
        let case = format!("{variable:?} {flags}: {}", sender.stderr);
        assert_eq!(
            says("lanradio: DEBUG lanradio_core::station"),
            is_traced,
            "{case}"
        );
        assert_eq!(says("ignoring RUST_LOG"), variable.1 == "a=b=c", "{case}");
        assert!(!String::from_utf8_lossy(&sender.stdout).contains("DEBUG"));
        assert_eq!(named(&sender.events(), "on_air").len(), 1);
    }
}

#[test]
#[ignore = "slow"]
fn volume_that_cannot_be_saved_is_warned_of_once() {
    let studio = Studio::new();
    let state = studio.path("state");
    fs::write(&state, "not a folder").unwrap();
    // Only the volume of a sound device is saved, even if the device is missing.
    let room = studio.start_with(
        &[
            ("XDG_STATE_HOME", state.to_str().unwrap()),
            ("ALSA_CONFIG_PATH", "/dev/null"),
        ],
        "listen --name hall --volume 50 -q --events -",
    );
    let warning = "cannot save this room's volume";
    room.wait_event_that("warning", |event| {
        event["text"].to_string().contains(warning)
    });
    studio.run("volume hall 40").exits(0);
    room.wait_events("stats", room.events_named("stats").len() + 3);
    assert_eq!(room.stderr().matches(warning).count(), 1);
}
