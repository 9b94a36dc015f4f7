//! Test support for lanradio: processes, virtual networks, test signals and measurements.
//!
//! A test starts the real program as a [`Process`], either on the loopback interface ([`Studio`]) or on a host of a virtual network
//! ([`Lan`], which needs root). No packet leaves the machine. Nothing here uses lanradio's own code, so a bug in the program cannot
//! hide itself by also being in the instrument.
//!
//! Every function panics when it cannot do its job, with a message that says what is missing.
//!
//! | variable | effect |
//! |---|---|
//! | `LANRADIO_BINARY` | The program to test. The default is the `lanradio` that Cargo built with the tests |
//! | `LANRADIO_SEED` | Repeats the random choices of an earlier run ([`seed`]) |
//! | `LANRADIO_KEEP` | Keeps each test's folder, with its logs and recordings |
//! | `LANRADIO_LOCKED` | Gives every [`Lan`] a passphrase |
//! | `FIGURES_OUT` | The file to which measurements are appended ([`figure`]) |
#![cfg(unix)]
#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "tests of real processes read real clocks and sleep"
)]
#![allow(clippy::unwrap_used, reason = "a test that cannot continue panics")]

pub mod alignment;
#[cfg(target_os = "linux")]
pub mod capture;
pub mod figure;
pub mod garbage;
pub mod measure;
pub mod music;
pub mod network;
pub mod pseudo_terminal;
pub mod recording;
#[cfg(target_os = "linux")]
pub mod reference;
pub mod seed;
#[cfg(target_os = "linux")]
pub mod slow_link;
pub mod sound;
pub mod sound_server;
pub mod wav;
#[cfg(target_os = "linux")]
pub mod wifi;
#[cfg(target_os = "linux")]
pub mod wifi_link;

mod environment;
mod fake_clock;
#[cfg(target_os = "linux")]
mod host_process;
#[cfg(target_os = "linux")]
mod machine_id;
#[cfg(target_os = "linux")]
mod net;
mod process;
mod studio;
mod wait;

pub use environment::{binary, cache_folder, isolate, require, require_root, run};
pub use fake_clock::FakeClock;
#[cfg(target_os = "linux")]
pub use host_process::{SUSPENDED_S, on};
#[cfg(target_os = "linux")]
pub use net::{Host, Lan, enter, inside, ip, ip_inside, is_always_locked};
pub use process::{Finished, Process, named, parse_events};
pub use studio::Studio;
pub use wait::{TIMEOUT, now_ns, sleep_until, wait_until, wait_until_within};
