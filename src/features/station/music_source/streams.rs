//! Addresses and saved radios as picks.

use std::path::PathBuf;

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::base::address::shown;
use crate::sources::item::Item;
use crate::sources::radio::Reach;
use lanradio_core::site::Radio;
use lanradio_core::station::queue::{Label, SourceId};

/// An address that has arrived over the network.
#[derive(PartialEq)]
pub(super) struct Stream {
    /// Derived from the address alone, so every node recognises a saved radio in the queue.
    pub(super) source: SourceId,
    pub(super) item: Item,
    pub(super) label: Label,
}

impl Stream {
    /// Makes a pick from an address. `saved` is given for a saved radio.
    ///
    /// # Errors
    /// If it is not an HTTP address, or this node may not connect to it.
    pub(super) fn new(
        address: &str,
        saved: Option<&Radio>,
        reach: Reach,
    ) -> Result<Stream, RequestError> {
        reach
            .check(address)
            .map_err(|error| RequestError::new(ErrorCode::InvalidRequest, error.wording()))?;
        let hash = blake3::derive_key("lanradio 2026 source of an address", address.as_bytes());
        let name = saved.map(|radio| radio.name.as_str());
        Ok(Stream {
            source: SourceId(u64::from_be_bytes(std::array::from_fn(|at| hash[at]))),
            item: Item {
                title: name.map(Into::into),
                saved_radio: saved.map(|radio| radio.id.as_str().into()),
                reach,
                ..PathBuf::from(address).into()
            },
            // The songs that a radio plays replace the title.
            label: Label {
                album: name.unwrap_or_default().into(),
                ..Label::new(name.unwrap_or(&shown(address)), "")
            },
        })
    }
}
