//! The driver's part of a resident node.

use std::net::SocketAddr;

use super::Driver;
use crate::error::AppError;
use crate::storage::Storage;
use lanradio_wire::NodeId;
use lanradio_wire::site::resume;
use lanradio_wire::time::Instant;

pub(super) struct Residence;

impl Residence {
    pub(super) fn new(
        _storage: Option<Storage>,
        _disk_cache_bytes: Option<u64>,
    ) -> Result<Residence, AppError> {
        Ok(Residence)
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        None
    }

    pub(super) fn is_resuming(&self) -> bool {
        false
    }
}

impl Driver<'_> {
    pub(super) fn run_residence(&mut self) {}

    pub(super) fn handle_resume(
        &mut self,
        _from: SocketAddr,
        _process: NodeId,
        _message: resume::Message,
    ) {
    }

    pub(super) fn leave_residence(&mut self, _is_exiting: bool) {}
}
