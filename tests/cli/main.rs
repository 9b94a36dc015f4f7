//! Black-box tests of the command line: exit codes, messages, variables, events and files.
//!
//! Each test drives the real binary on the loopback interface, with a group and ports of its own. They need no root and no
//! program but ffmpeg. Packets on a real network and sound devices are tested in `tests/program`.

mod covers;
mod disk;
mod encoding;
mod environment;
mod events;
mod failures;
mod foreign;
mod forged;
mod help;
mod joining;
mod keys;
mod live_line;
mod members;
mod mpd;
pub(crate) mod network;
mod playing;
pub(crate) mod pseudo_terminal;
mod queue;
mod remedies;
mod remotes;
mod scene;
mod sdp;
mod settings;
mod signals;
mod slow_readers;
mod smoke;
pub(crate) mod sound;
mod station;
mod stopping;
mod suffering;
pub(crate) mod support;
mod terminal;
mod typed;
mod uploads;
mod usage;
