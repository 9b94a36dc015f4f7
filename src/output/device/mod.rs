//! Playback on a sound device, in step with the station.
//!
//! The [`clock`] estimates when a sample leaves the device, the [`servo`] corrects its drift, and the [`supervisor`] decides
//! when to reopen it. Those three are pure, and are tested in virtual time. [`selection`] decides which device is opened.

pub mod callback;
pub mod clock;
pub(crate) mod desktop;
pub mod fader;
pub(crate) mod feed;
pub mod latency;
pub(crate) mod listing;
pub mod memory;
pub mod playback;
pub mod ring;
pub mod selection;
pub mod servo;
pub mod sound;
pub mod stream;
pub mod supervisor;
