//! The driver's part of the timetable's sounds.

use super::super::Driver;
use crate::control::request::Request;
use crate::error::AppError;
use crate::node::session::Session;
use crate::sources::upload::spool::Spool;
use crate::storage::Storage;
use crate::timetable::sounds::Packets;
use lanradio_timetable::SoundId;
use lanradio_wire::time::Instant;

pub(in super::super) struct Sounds;

impl Sounds {
    pub(super) fn start(
        _session: &Session,
        _storage: Option<&Storage>,
    ) -> Result<Sounds, AppError> {
        Ok(Sounds)
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        None
    }

    /// The digest of the sounds that this node holds.
    pub(in super::super) fn digest(&self) -> u64 {
        0
    }
}

impl Driver<'_> {
    pub(super) fn run_sounds(&mut self) {}

    /// This node's copy of the stored or built-in sound with this name. It is cheap, and never blocks.
    pub(super) fn sound(&self, _name: &str) -> Option<Packets> {
        None
    }

    /// Sentences about the sounds that running rooms lack, each with a remedy.
    pub(super) fn sound_warnings(&self) -> Vec<String> {
        Vec::new()
    }

    /// Answers `MayAddSound`.
    pub(super) fn may_add_sound(&mut self, _request: Request) {}

    /// Answers `AddSound`, now or later.
    pub(super) fn add_sound(
        &mut self,
        _file: Spool,
        _name: String,
        _replaces: bool,
        _request: Request,
    ) {
    }

    /// Answers `Sound`.
    pub(super) fn serve_sound(&mut self, _id: SoundId, _request: Request) {}
}
