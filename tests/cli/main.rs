//! Black-box tests of the command line: exit codes, messages, variables, events and files.
//!
//! Each test drives the real binary on the loopback interface, with a group and ports of its own. They need no root and no
//! program but ffmpeg. Packets on a real network and sound devices are tested in `tests/lan`.
#![cfg(target_os = "linux")]
#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "tests of real processes read real clocks and sleep"
)]
#![allow(clippy::unwrap_used, reason = "a test that cannot continue panics")]

mod airplay;
mod amplifier;
mod cancelling;
mod clips;
mod covers;
mod encoding;
mod environment;
mod events;
mod failures;
mod ffmpeg;
mod foreign;
mod forged;
mod help;
mod joining;
mod keys;
mod library;
mod live_line;
mod members;
mod mpd;
mod outputs;
mod picks;
mod playing;
mod playlists;
mod queue;
mod radio;
mod remedies;
mod remotes;
mod resident;
mod restoring;
mod room_choice;
mod saved;
mod scene;
mod sdp;
mod settings;
mod setup;
mod signals;
mod site;
mod smoke;
mod station;
mod stopping;
mod suffering;
mod terminal;
mod timetable;
mod traces;
mod typed;
mod uploads;
mod usage;
mod watchdog;
mod wording;
