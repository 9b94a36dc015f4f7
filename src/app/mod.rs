//! The only place where the layers meet and threads start: one module for each command, and what they share.
//!
//! * [`member`]: what both are: a node of the station, its frames, its connections; [`api`] answers requests
//! * `participant`: the loop of [`send`] and [`listen`]: a member that may have a `music_source` (with the [`encoder`] on a thread of its
//!   own) and a `loudspeaker`
//! * `live_source` and `announcement` come before the music; [`relay`] and [`bridge`] carry it further
//! * `loudspeaker`: `frame_decoder` and the [`output`], `external_rtp` for the streams of other programs; a [`speaker`] supervises a sound
//!   device (`device_feed` is its way to it)
//! * [`control`] asks a station's leader for `status` and `stop`, [`queue`] for other music, [`rooms`] for another volume; `table` is what people see of the first, [`listener_health`] says in
//!   words how a node fares, [`health_details`] what explains it
//! * [`describe`] answers `sdp`, [`devices`] lists what there is
//! * [`remotes`]: what people control a member by; [`page_address`] tells phones where that is
//! * [`key`] keeps the passphrase, [`stations`] lists what is on air, [`doctor`] finds what is wrong; `absences` and `metrics` tell those who watch
//! * [`target`], [`session`], [`events`], [`console`], [`error`]: what every command has

mod absences;
mod announcement;
#[doc(hidden)]
pub mod api;
pub mod bridge;
pub mod console;
pub mod control;
mod debug;
pub mod describe;
mod device_feed;
pub mod devices;
pub mod doctor;
#[doc(hidden)]
pub mod encoder;
pub mod error;
#[doc(hidden)]
pub mod events;
mod external_rtp;
mod frame_decoder;
mod gain;
#[doc(hidden)]
pub mod health_details;
pub mod key;
pub mod listen;
#[doc(hidden)]
pub mod listener_health;
mod live_source;
mod loudspeaker;
#[doc(hidden)]
pub mod member;
mod metrics;
mod music_source;
pub mod output;
pub mod page_address;
mod participant;
pub mod queue;
pub mod relay;
pub mod remotes;
mod room;
pub mod rooms;
pub mod send;
pub mod session;
#[doc(hidden)]
pub mod song_list;
#[doc(hidden)]
pub mod speaker;
pub mod stations;
mod table;
pub mod target;
mod uploads;
mod waiting;
