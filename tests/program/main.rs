//! Does the real program do what it says, in real time? The suites share their instruments, so they are compiled as one.
//!
//! * `cli`, `page`: what people and scripts see, on the loopback interface
//! * `lan`, `takeover`, `repair`, `interop`: what is on the wire, between network namespaces
//! * `friends`: the passphrase and its adversary, names, discovery, the doctor, missing listeners
//! * `sources`, `outlets`: live sound, radio, announcements, loudness; the stream, Icecast, the bridge
//! * `sound`, `insync`: what leaves a sound device
//! * `systems`: the programs for Windows and the Raspberry Pi, emulated
//!
//! One suite: `cargo test --test program takeover::`.
#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "tests of real processes read real clocks and sleep"
)]
#![allow(clippy::unwrap_used, reason = "a test that cannot go on panics")]

mod apps;
mod cli {
    pub(crate) mod network;
    pub(crate) mod pseudo_terminal;
    pub(crate) mod sound;
    pub(crate) mod support;
}
mod friends;
mod insync;
mod interop;
mod lan;
mod loopback;
mod outlets;
mod page;
mod repair;
#[path = "../../benches/figures/report.rs"]
mod report;
mod sound;
mod sources;
mod systems;
mod takeover;

/// Whether the full counts and the figures were asked for (`make proof`). CPU, memory and milliseconds are judged there only: a test has
/// to pass on any machine.
fn in_full() -> bool {
    std::env::var_os("LANRADIO_PROOF").is_some_and(|value| value == "1")
}

/// How long or how often something is tried: in `make test`, and in `make proof`.
fn times(test: usize, proof: usize) -> usize {
    if in_full() { proof } else { test }
}
