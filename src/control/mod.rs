//! Remote control: the web page and HTTP API, MPD, and the commands that ask the leader.
//!
//! The servers run on the event loop's thread. They make [`calls`] to the node through a [`handle`], and follow its changes through [`news`].

pub(crate) mod announce;
pub(crate) mod answers;
pub(crate) mod artwork;
pub mod calls;
pub(crate) mod enqueue;
pub(crate) mod everywhere;
pub mod handle;
pub mod json_list;
pub mod leader;
pub(crate) mod library;
pub(crate) mod listing;
pub mod mpd;
pub mod neighbours;
pub mod news;
pub mod page_address;
pub(crate) mod page_url;
pub(crate) mod pending;
pub(crate) mod publisher;
pub mod qr_code;
pub mod queue;
pub mod remotes;
pub mod request;
pub mod rooms;
pub mod site;
pub mod songs;
pub(crate) mod status;
pub mod timetable;
pub(crate) mod view;
pub mod web;
