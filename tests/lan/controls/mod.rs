//! What listeners hear around a skip, judged frame by frame.
//!
//! Every frame of the songs carries its own number ([`numbered`]), so a lost, doubled or stale frame shows in any decoded output. These
//! tests assert content and order. The scene `controls` of `benches/figures` measures how soon a command is heard.

mod figures;
mod numbered;
mod skips;
mod soak;
mod station;
