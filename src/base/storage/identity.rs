//! The id of a loudspeaker.
//!
//! An id is derived from the computer's hardware address and the command's flags, so it is stable even where nothing is stored. A resident
//! node also stores it, and so keeps it when its flags or adapters change. The stored id is valid only on the hardware that stored it, so a
//! cloned SD card gets a new one. Randomised addresses do not identify the hardware, so with those a clone is detected only when it meets
//! its original.

use serde::{Deserialize, Serialize};

use super::disk::Disk;
use super::folder::{Format, StorageError};
use lanradio_wire::site::SpeakerId;

const FILE: &str = "identity";
const FORMAT: Format = Format {
    kind: "identity",
    version: 3,
};
const MAX_BYTES: u64 = 16 << 10;
/// The most hardware addresses that are stored. A host of containers has many more, which come and go.
const MAX_ADDRESSES: usize = 32;

/// The settings that distinguish the nodes of one computer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Label {
    /// `send` or `listen`.
    pub(crate) command: String,
    /// The sound device or file; empty without one.
    pub(crate) output: String,
    /// A listener's `--name`, or a sender's `--station`.
    pub(crate) name: Option<String>,
}

/// A node's speaker id, and the facts from which it was derived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) speaker: SpeakerId,
    pub(crate) label: Label,
    /// The hardware addresses of the computer.
    addresses: Vec<[u8; 6]>,
    /// The id was stored with different addresses, which may be randomised at every boot. This computer may or may not be a clone.
    #[serde(skip)]
    pub(crate) is_doubtful: bool,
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
            is_doubtful: false,
        }
    }

    /// Takes over the id of `stored`, unless that comes from other hardware.
    pub(crate) fn continuing(self, stored: Option<&Identity>) -> Identity {
        let Some(stored) = stored else {
            return self;
        };
        // An adapter may be missing for a while at boot.
        if self.addresses.is_empty() {
            return Identity {
                label: self.label,
                ..stored.clone()
            };
        }
        let is_doubtful = !stored
            .addresses
            .iter()
            .any(|known| self.addresses.contains(known));
        if is_doubtful && self.has_factory_address() && stored.has_factory_address() {
            return self;
        }
        Identity {
            speaker: stored.speaker,
            is_doubtful,
            ..self
        }
    }

    fn has_factory_address(&self) -> bool {
        const LOCALLY_ADMINISTERED: u8 = 0b10;
        self.addresses
            .iter()
            .any(|address| address[0] & LOCALLY_ADMINISTERED == 0)
    }

    /// Reads the stored identity, if there is one.
    pub(crate) fn read(disk: &dyn Disk) -> Result<Option<Identity>, StorageError> {
        let Some(bytes) = disk.read(FILE, FORMAT, MAX_BYTES)? else {
            return Ok(None);
        };
        serde_json::from_slice(&bytes).map_err(|_| disk.damaged(FILE))
    }

    pub(crate) fn write(&self, disk: &dyn Disk) -> Result<(), StorageError> {
        disk.replace(FILE, FORMAT, &serde_json::to_vec(self).unwrap_or_default())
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
        let stored = identity("default", &[4, 8]);
        let id_of = |now: Identity| now.continuing(Some(&stored)).speaker;
        assert_eq!(id_of(identity("USB", &[12, 8])), stored.speaker);
        assert_eq!(id_of(identity("default", &[])), stored.speaker);
        assert_ne!(id_of(identity("default", &[12, 16])), stored.speaker);
    }

    #[test]
    fn id_is_kept_but_doubted_when_a_random_address_changes() {
        let stored = identity("default", &[2]);
        for (address, is_doubtful) in [(2, false), (6, true)] {
            let now = identity("default", &[address]).continuing(Some(&stored));
            assert_eq!(
                (now.speaker, now.is_doubtful),
                (stored.speaker, is_doubtful)
            );
        }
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
