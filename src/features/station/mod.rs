//! A node's part in its station: the music that it holds and brings, and the requests, routes and commands that concern it.
//!
//! A `participant` is the state machine of a running command. It is built on a `member`, which holds the protocol engine and the encoded
//! frames.

pub(crate) mod announcement;
pub(crate) mod answers;
pub(crate) mod artwork;
pub(crate) mod bitrate;
pub mod commands;
pub(crate) mod demands;
pub(crate) mod forwarding;
pub(crate) mod listing;
pub(crate) mod live_source;
pub(crate) mod loudspeaker;
pub(crate) mod member;
pub(crate) mod music_source;
pub mod news;
pub(crate) mod participant;
pub(crate) mod picks;
pub(crate) mod publisher;
pub mod request;
pub(crate) mod rights;
pub(crate) mod room;
pub(crate) mod routes;
pub mod songs;
pub(crate) mod status;
pub(crate) mod tuner;
pub(crate) mod view;
