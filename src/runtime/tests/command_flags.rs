//! The flags with which tests start commands.

use std::time::Duration;

use super::storage::Card;
use crate::api::remotes::Control;
use crate::sources::encoder::Encoding;
use lanradio_core::playout::player::BufferChoice;

/// The flags of a command.
pub(super) struct Flags {
    pub(super) standby: bool,
    pub(super) looped: bool,
    /// The buffer of a station that it founds.
    pub(super) buffer: Duration,
    pub(super) listener_buffer: BufferChoice,
    pub(super) quorum: Option<u16>,
    pub(super) control: Control,
    pub(super) cache_bytes: u64,
    pub(super) encoding: Encoding,
    /// Other computers cannot reach the node API.
    pub(super) hides_api: bool,
    pub(super) priority: i16,
    /// The disk of a resident.
    pub(super) card: Option<Card>,
    pub(super) disk_cache_bytes: Option<u64>,
    /// `--library`.
    pub(super) keeps_running: bool,
}

impl Default for Flags {
    fn default() -> Flags {
        Flags {
            standby: true,
            looped: false,
            buffer: Duration::from_millis(500),
            listener_buffer: BufferChoice::Station,
            quorum: None,
            control: Control::Key,
            cache_bytes: 64 << 20,
            encoding: Encoding::default(),
            hides_api: false,
            priority: 0,
            card: None,
            disk_cache_bytes: None,
            keeps_running: false,
        }
    }
}
