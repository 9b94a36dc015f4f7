//! Playback over a network, on hosts that share nothing but a switch.
//!
//! Each host is a network namespace with its own clock offset. The tests drive `lanradio` through its command line, and compare what
//! listeners play with the packets on the switch, decoded directly with libopus. They use no code of the program under test.
//!
//! They need root, `ip`, `nft` and `ffmpeg`.

pub(crate) mod common;
mod faults;
mod figures;
mod formats;
mod harness;
mod marks;
mod ports;
mod reception;
mod soak;
mod starting;
mod stations;
mod suffering;
mod timing;
