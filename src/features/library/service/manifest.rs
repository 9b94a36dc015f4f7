//! The manifest, in which a node lists what others can fetch from it. Its beacon carries the manifest's digest.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::features::library::omissions::Omissions;
use lanradio_catalog::FolderIndexId;
use lanradio_wire::directory::is_same_name;

/// The most folder indexes in a site, and in each list of a manifest.
pub(crate) const MAX_FOLDER_INDEXES: usize = 512;
/// The most cached copies in a manifest: a full song cache.
pub(crate) const MAX_COPIES: usize = 10_000;
/// The most paths of left-out files in a manifest. Further files are only counted.
const MAX_OMITTED_PATHS: usize = 500;
/// The longest manifest.
pub(crate) const MAX_MANIFEST_BYTES: usize = 1 << 20;
/// The longest name of a computer or folder in a listing.
pub(crate) const MAX_LABEL_BYTES: usize = 256;

/// What other nodes can fetch from a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// The folder indexes that the node offers, and those that it holds while nobody offers them.
    #[serde(rename = "volumes")]
    pub(crate) indexes: Vec<Listing>,
    /// Folder indexes that have left the library, although some node still lists them.
    pub(crate) gone: Vec<FolderIndexId>,
    /// The locations of the unavailable songs of which the node has a copy, in ascending order.
    pub(crate) copies: Vec<u64>,
    /// What the node's own folders leave out.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) omissions: BTreeMap<FolderIndexId, Omissions>,
}

/// The description of one version of a folder index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Listing {
    pub(crate) id: FolderIndexId,
    pub(crate) digest: u64,
    pub(crate) bytes: usize,
    /// When this version was made, by its computer's clock. It only decides between the versions of a folder index that is away.
    pub(crate) changed_s: u64,
    pub(crate) computer: String,
    pub(crate) folder: String,
    /// True for a `--library` folder and for a resident's uploads, which stay in the library when their process exits.
    pub(crate) is_lasting: bool,
    pub(crate) state: State,
}

/// Whether a folder index's files can be read, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    /// Its computer or its disk is away.
    Away,
    /// It is offered, but may lack songs.
    Scanning,
    /// It is offered.
    Ready,
}

impl Manifest {
    /// The encoded manifest and its digest. An empty manifest has the digest 0, so that no node fetches it.
    pub(crate) fn encode(&self) -> (Vec<u8>, u64) {
        let bytes = serde_json::to_vec(self).unwrap_or_default();
        let digest = self.digest_of(&bytes);
        (bytes, digest)
    }

    /// Reads a manifest and its digest. `None` if it is malformed or exceeds a limit.
    pub(crate) fn parse(bytes: &[u8]) -> Option<(Manifest, u64)> {
        let mut manifest: Manifest = serde_json::from_slice(bytes).ok()?;
        let is_valid = manifest.indexes.len().max(manifest.gone.len()) <= MAX_FOLDER_INDEXES
            && manifest.copies.len() <= MAX_COPIES
            && manifest.indexes.iter().all(Listing::is_valid);
        manifest.copies.sort_unstable();
        let digest = manifest.digest_of(bytes);
        is_valid.then_some((manifest, digest))
    }

    /// Whether the node can read the files of this folder index.
    pub(crate) fn offers(&self, id: FolderIndexId) -> bool {
        self.indexes
            .iter()
            .any(|listing| listing.id == id && listing.is_offered())
    }

    fn digest_of(&self, bytes: &[u8]) -> u64 {
        if *self == Manifest::default() {
            return 0;
        }
        let hash = blake3::hash(bytes);
        u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at])).max(1)
    }
}

/// The omissions of a node's folders, as far as they fit into its manifest.
pub(crate) fn listed_omissions<'a>(
    folders: impl Iterator<Item = (FolderIndexId, &'a Omissions)>,
) -> BTreeMap<FolderIndexId, Omissions> {
    let mut budget = MAX_OMITTED_PATHS;
    let folders = folders.filter(|(_, omissions)| !omissions.is_empty());
    folders
        .map(|(id, omissions)| (id, omissions.within(&mut budget)))
        .collect()
}

impl Listing {
    pub(crate) fn is_offered(&self) -> bool {
        self.state != State::Away
    }

    /// Whether it is on the computer with this name; `None` means any computer.
    pub(crate) fn is_on(&self, computer: Option<&str>) -> bool {
        computer.is_none_or(|name| is_same_name(name, &self.computer))
    }

    /// The folder's name without its path, whichever system it is on.
    pub(crate) fn folder_name(&self) -> &str {
        let mut names = self.folder.rsplit(['/', '\\']);
        names.find(|name| !name.is_empty()).unwrap_or_default()
    }

    fn is_valid(&self) -> bool {
        self.computer.len().max(self.folder.len()) <= MAX_LABEL_BYTES
            && self.bytes <= lanradio_catalog::MAX_INDEX_BYTES
    }
}

#[cfg(test)]
impl Listing {
    /// A `--library` folder that is offered.
    pub(crate) fn for_test(id: FolderIndexId) -> Listing {
        Listing {
            id,
            digest: 0,
            bytes: 0,
            changed_s: 0,
            computer: String::new(),
            folder: String::new(),
            is_lasting: true,
            state: State::Ready,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_empty_manifest_has_the_digest_zero() {
        let mut manifest = Manifest::default();
        for is_empty in [true, false] {
            let (bytes, digest) = manifest.encode();
            assert_eq!(digest == 0, is_empty);
            assert_eq!(Manifest::parse(&bytes), Some((manifest.clone(), digest)));
            manifest.copies.push(7);
        }
    }

    #[test]
    fn omissions_are_optional_and_may_have_later_reasons() {
        let read = |omissions: &str| {
            let text = format!(r#"{{"volumes":[],"gone":[],"copies":[]{omissions}}}"#);
            Manifest::parse(text.as_bytes()).unwrap().0.omissions
        };
        assert!(read("").is_empty());
        let later =
            r#","omissions":{"0000000000000007":[{"reason":"wet","count":2,"paths":["a"]}]}"#;
        let text = read(later)[&FolderIndexId(7)].iter().next().unwrap().text();
        assert!(
            text.starts_with("left out a and 1 more (for a reason"),
            "{text}"
        );
    }

    #[test]
    fn malformed_and_oversized_manifests_are_refused() {
        let long = Manifest {
            gone: vec![FolderIndexId(1); MAX_FOLDER_INDEXES + 1],
            ..Manifest::default()
        };
        for bytes in [&b""[..], b"{}", b"\xff", &long.encode().0] {
            assert_eq!(Manifest::parse(bytes), None);
        }
    }
}
