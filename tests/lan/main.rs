//! Real-time tests of the program that need root or third-party software (`make test-lan`).
//!
//! The suites are one executable, so that they are linked once. cargo-nextest runs each test in a process and a network namespace
//! of its own.
//!
//! * `network`, `takeover`, `repair`: what is on the wire and what is heard, between network namespaces
//! * `controls`: what rooms, recordings and other players hear around a skip
//! * `unicast`: rooms whose multicast is blocked, lossy or bursty
//! * `wifi`: links that roam, stall or are slow, beside Snapcast
//! * `resident`: power cuts, songs on disk, and disks that fail
//! * `interop`, `apps`, `page`: other RTP software, other clients, and the web page in a browser
//! * `loopback`: runs on the loopback interface that `tests/cli` leaves out
//! * `friends`: the passphrase, station names, discovery, the `doctor` command and missing listeners
//! * `site`: rooms that move between stations, partitions, cloned cards, backups and dead computers
//! * `library`: music that is shared between computers, and saved radios
//! * `clips`: announcements to chosen rooms
//! * `timetable`: bells, scheduled music and the alarm, with wrong clocks and failing nodes
//! * `sources`, `outlets`: live input, radio, announcements and loudness; the HTTP stream, Icecast and the bridge
//! * `sound`, `insync`: the output of a sound device
//! * `pipewire`: laptops with the real PipeWire and mock loudspeakers
//! * `boxes`: the Debian package in virtual machines with systemd, ALSA and mock sound cards
//! * `systems`: the builds for Windows and the Raspberry Pi, emulated
//!
//! Modules named `figures` and `soak` hold ignored tests, which `make figures` and `make soak` run.
//!
//! To run one suite: `cargo nextest run --cargo-profile optimised --test lan takeover::`.
#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "tests of real processes read real clocks and sleep"
)]
#![allow(clippy::unwrap_used, reason = "a test that cannot continue panics")]

mod apps;
mod boxes;
mod clips;
mod controls;
mod friends;
mod insync;
mod interop;
mod library;
mod loopback;
mod network;
mod outlets;
mod page;
mod pipewire;
mod repair;
mod resident;
mod site;
mod sound;
mod sources;
mod systems;
mod takeover;
mod timetable;
mod unicast;
mod wifi;
