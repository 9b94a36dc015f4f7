//! The id of a loudspeaker.
//!
//! An id is derived from the computer's hardware address and the command's flags, so it is stable even where nothing is stored. A resident
//! node also stores it, and so keeps it when its flags or adapters change. The stored id counts only on the hardware that stored it, so the
//! clone of an SD card gets another one. Ids that still collide are separated by the site's protocol.

use serde::{Deserialize, Serialize};

use super::folder::{Folder, Format, StorageError};
use lanradio_wire::site::SpeakerId;

const FILE: &str = "identity";
const FORMAT: Format = Format {
    kind: "identity",
    version: 3,
};
const MAX_BYTES: u64 = 16 << 10;
/// Adapters that are remembered. A host of containers has many more, which come and go.
const MAX_ADDRESSES: usize = 32;

/// What tells the nodes of one computer apart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Label {
    /// `send` or `listen`.
    pub(crate) command: String,
    /// The sound device or file; empty without one.
    pub(crate) output: String,
    /// A listener's `--name`, or a sender's `--station`.
    pub(crate) name: Option<String>,
}

/// Who a node is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) speaker: SpeakerId,
    pub(crate) label: Label,
    /// The hardware addresses of the computer.
    addresses: Vec<[u8; 6]>,
}

impl Identity {
    /// The identity that follows from these facts alone. The first of `addresses` determines the id.
    pub(crate) fn derive(label: Label, is_resident: bool, mut addresses: Vec<[u8; 6]>) -> Identity {
        addresses.truncate(MAX_ADDRESSES);
        let facts = serde_json::to_vec(&(&label, is_resident, addresses.first()));
        let hash = blake3::derive_key("lanradio 2026 speaker id", &facts.unwrap_or_default());
        Identity {
            speaker: SpeakerId(u64::from_be_bytes(std::array::from_fn(|at| hash[at]))),
            label,
            addresses,
        }
    }

    /// Takes over the id of `stored`, unless that comes from other hardware.
    pub(crate) fn continuing(self, stored: Option<&Identity>) -> Identity {
        let is_same_computer = |stored: &&Identity| {
            let mut addresses = stored.addresses.iter();
            // An adapter may be missing for a while at boot.
            stored.addresses.is_empty()
                || self.addresses.is_empty()
                || addresses.any(|address| self.addresses.contains(address))
        };
        match stored.filter(is_same_computer) {
            Some(stored) if self.addresses.is_empty() => Identity {
                label: self.label,
                ..stored.clone()
            },
            Some(stored) => Identity {
                speaker: stored.speaker,
                ..self
            },
            None => self,
        }
    }

    /// Reads the stored identity, if there is one.
    pub(crate) fn read(folder: &Folder) -> Result<Option<Identity>, StorageError> {
        let Some(bytes) = folder.read(FILE, FORMAT, MAX_BYTES)? else {
            return Ok(None);
        };
        let damaged = StorageError::Damaged(folder.path(FILE)?);
        serde_json::from_slice(&bytes).map_err(|_| damaged)
    }

    pub(crate) fn write(&self, folder: &Folder) -> Result<(), StorageError> {
        folder.replace(FILE, FORMAT, &serde_json::to_vec(self).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn identity(output: &str, addresses: &[u8]) -> Identity {
        let label = Label {
            output: output.into(),
            ..Label::default()
        };
        Identity::derive(label, true, addresses.iter().map(|n| [*n; 6]).collect())
    }

    #[test]
    fn id_survives_new_flags_and_adapters_but_not_cloning() {
        let stored = identity("default", &[1, 2]);
        let id_of = |now: Identity| now.continuing(Some(&stored)).speaker;
        assert_eq!(id_of(identity("USB", &[3, 2])), stored.speaker);
        assert_eq!(id_of(identity("default", &[])), stored.speaker);
        assert_ne!(id_of(identity("default", &[3, 4])), stored.speaker);
    }

    #[test]
    fn outputs_of_one_computer_have_distinct_and_repeatable_ids() {
        assert_eq!(
            identity("USB", &[1]).speaker,
            identity("USB", &[1, 2]).speaker
        );
        assert_ne!(
            identity("USB", &[1]).speaker,
            identity("HDMI", &[1]).speaker
        );
    }
}
