//! The lanradio protocol and jitter buffer, as state machines without I/O.
//!
//! * [`station`]: a node, with its election, queue, timeline, repair and clock
//! * [`playout`]: a listener's jitter buffer
//! * [`engine`]: one computer, which joins the two
//! * [`site`]: the rooms and stations of a building
//! * [`resume`]: continuing a station after a power cut
//! * [`clips`]: announcements to chosen rooms
//! * [`wording`]: messages with one wording for a terminal, and one for a phone
//! * [`token_bucket`] and [`doubling_delay`]: the rate limit and the back-off that these and the other crates share
//!
//! Time, bytes and random seeds are arguments, so the simulator in `tests/sim` runs the real code in virtual time.
//! `docs/spec/glossary.md` defines the project's own words, such as heir, cover and horizon.
//!
//! # A takeover
//!
//! One computer sends a song and dies after two seconds. The other continues with the next frame. It first *covers* for the leader.
//! When nobody answers its pre-vote, it plays on alone. With a third computer, one of the survivors would be elected.
//! [`engine`] describes the run loop, and [`station::node`] the roles and timers.
//!
//! ```
//! use std::net::SocketAddr;
//! use std::time::Duration;
//!
//! use lanradio_core::engine::{self, Datagram, Engine, EngineOutput};
//! use lanradio_core::station::node::{self, Fetch, NodeOutput};
//! use lanradio_core::station::queue::{EntryId, Label, Place, Turn};
//! use lanradio_core::station::supplier::NewSong;
//! use lanradio_wire::asset::Asset;
//! use lanradio_wire::frames::{Frames, Replica};
//! use lanradio_wire::time::Instant;
//! use lanradio_wire::{Channel, FrameIndex, NodeId, StationId, TrackId};
//!
//! // The store of encoded frames. Here both computers hold the same 20 s from the start, so nothing has to be copied.
//! struct Store;
//! impl Frames for Store {
//!     fn packet(&self, _: TrackId, k: u64) -> Option<&[u8]> { (k < 1_000).then_some(&[0xfc, 0]) }
//!     fn held_from(&self, _: TrackId, k: u64) -> u64 { 1_000_u64.saturating_sub(k) }
//!     fn end(&self, _: TrackId) -> u64 { 1_000 }
//! }
//! impl Replica for Store {
//!     fn store(&mut self, _: Asset, _: u64, _: &[u8]) {}
//! }
//!
//! let mut now = Instant::from_micros(0);
//! let mut engines = [1, 2].map(|id| {
//!     let node = node::Config {
//!         node: NodeId(id << 32),
//!         name: format!("computer {id}"),
//!         station: StationId(id as u32),
//!         sends: id == 1,
//!         standby: true,
//!         priority: 0,
//!         quorum: 1,
//!         http_port: 8_080,
//!         seed: id,
//!         buffer: Duration::from_millis(500),
//!         first_frame: FrameIndex(0),
//!     };
//!     let player = Some(Default::default());
//!     Engine::new(engine::Config { node, player, seed: !id, is_down: false }, now)
//! });
//!
//! let (id, label) = (EntryId([1; 16]), Label::new("Song", "Band"));
//! engines[0].add_song(&NewSong { id, label, source: None, is_listed: true, turn: Turn::Once, place: Place::End, intent: Default::default() });
//! engines[0].begin_encoding(id, 0);
//!
//! // The RTP sequence numbers that each computer has sent.
//! let mut sent = [Vec::new(), Vec::new()];
//! for ms in 0..3_000 {
//!     now += Duration::from_millis(1);
//!     let alive = if ms < 2_000 { 0..2 } else { 1..2 };
//!     for me in alive.clone() {
//!         let other = 1 - me;
//!         engines[me].handle_timeout(now, &Store);
//!         while let Some(output) = engines[me].poll_output() {
//!             let EngineOutput::Node(output) = output else { continue };
//!             let (channel, bytes) = match output {
//!                 NodeOutput::Media(frame) => {
//!                     sent[me].push(frame.packet().seq.0);
//!                     (Channel::Media, frame.to_bytes())
//!                 }
//!                 NodeOutput::Control { to: None, message } => (Channel::Control, message.to_bytes()),
//!                 NodeOutput::Control { to: Some(_), message } => (Channel::Unicast, message.to_bytes()),
//!                 // The program copies the plan, which says what plays when, over HTTP.
//!                 NodeOutput::Fetch(Fetch::Plan { request, .. }) if alive.contains(&other) => {
//!                     let plan = engines[other].plan_bytes(request, now).unwrap();
//!                     engines[me].handle_plan(request.digest, &plan, now).unwrap();
//!                     continue;
//!                 }
//!                 _ => continue,
//!             };
//!             let from = SocketAddr::from(([192, 0, 2, 1 + me as u8], 5_010));
//!             let datagram = Datagram { channel, from, arrived: now, bytes: &bytes };
//!             engines[other].handle_datagram(&datagram, &mut Store, now);
//!         }
//!     }
//! }
//!
//! // The second computer has sent the 20 ms frames of the last second, and no frame was skipped or sent twice.
//! assert_eq!(sent[1].len(), 50);
//! assert_eq!(sent[1][0], sent[0].last().unwrap().wrapping_add(1));
//! assert!(sent.concat().windows(2).all(|pair| pair[1] == pair[0].wrapping_add(1)));
//! ```

pub mod clips;
pub mod doubling_delay;
pub mod engine;
pub mod playout;
pub mod resume;
pub mod site;
pub mod station;
pub mod token_bucket;
pub mod wording;
