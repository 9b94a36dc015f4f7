//! The files that a scan leaves out of the library, and why.
//!
//! They travel in the offering node's manifest and not in its folder index, since a folder index without songs can carry nothing.

use serde::{Deserialize, Serialize};

use lanradio_sys::terminal::sanitize;
use lanradio_wire::clip;

/// The most paths that are kept for one reason. The others are only counted.
const MAX_PATHS: usize = 50;
/// Longer paths are cut.
const MAX_PATH_BYTES: usize = 256;

/// What one offered folder leaves out, sorted by reason.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Omissions(Vec<Omission>);

/// The files and folders that are left out for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Omission {
    /// Why they are left out.
    pub reason: Reason,
    /// How many they are. A folder counts as one.
    pub count: usize,
    /// The first of them, relative to the offered folder. That folder itself has the empty path.
    pub paths: Vec<String>,
}

/// Why a file or a folder is left out. Later releases may add more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "OmissionReason")
)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// lanradio's user may not read it.
    NoPermission,
    /// The disk has failed to deliver it.
    DiskError,
    /// It is damaged, or has no audio.
    Damaged,
    /// Only ffmpeg might decode it, and that is not installed.
    NeedsFfmpeg,
    /// It is copy-protected.
    Protected,
    /// It is a link that leads out of the offered folder, or nowhere.
    BadLink,
    /// Its path is too long, or nested too deeply.
    PathTooLong,
    /// There are too many songs. In a full volume, the path is that of the first song that did not fit.
    TooManySongs,
    /// It is a playlist that exceeds a limit, or whose offered folder has no songs.
    PlaylistTooLarge,
    /// A cloud drive such as OneDrive keeps it only online, and reading it would download it.
    OnlyOnline,
    /// A reason that only a later release can name.
    #[serde(other)]
    Other,
}

impl Omissions {
    /// One entry for each reason that applies.
    pub fn iter(&self) -> impl Iterator<Item = &Omission> {
        self.0.iter()
    }

    /// True if nothing is left out.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn add(&mut self, reason: Reason, path: &str) {
        let at = self.0.partition_point(|known| known.reason < reason);
        if self.0.get(at).is_none_or(|known| known.reason != reason) {
            let omission = Omission {
                reason,
                count: 0,
                paths: Vec::new(),
            };
            self.0.insert(at, omission);
        }
        let omission = &mut self.0[at];
        omission.count += 1;
        if omission.paths.len() < MAX_PATHS {
            omission
                .paths
                .push(clip(&sanitize(path), MAX_PATH_BYTES).into());
        }
    }

    pub(crate) fn remove(&mut self, reason: Reason) {
        self.0.retain(|omission| omission.reason != reason);
    }

    /// A copy with at most `budget` paths, which are subtracted from it.
    pub(crate) fn within(&self, budget: &mut usize) -> Omissions {
        let mut copy = self.clone();
        for omission in &mut copy.0 {
            omission.paths.truncate(*budget);
            *budget -= omission.paths.len();
        }
        copy
    }

    /// A warning about `folder` for each reason that concerns a file which `before` lacks.
    pub(crate) fn warnings_since(&self, before: &Omissions, folder: &str) -> Vec<String> {
        let is_known = |omission: &Omission| {
            let old = before.iter().find(|old| old.reason == omission.reason);
            old.is_some_and(|old| {
                old.count >= omission.count
                    && omission.paths.iter().all(|path| old.paths.contains(path))
            })
        };
        let new = self.iter().filter(|omission| !is_known(omission));
        new.map(|omission| sanitize(&format!("{folder}: {}", omission.text())))
            .collect()
    }
}

impl Omission {
    /// What is left out, why, and the remedy.
    pub(crate) fn text(&self) -> String {
        let names = self.names(self.paths.iter().map(String::as_str));
        format!(
            "left out {names} ({}); {}",
            self.reason.cause(),
            self.reason.remedy()
        )
    }

    /// These names of its first files, and the number of the others.
    pub(crate) fn names<'a>(&self, names: impl Iterator<Item = &'a str>) -> String {
        let names = names.map(|name| if name.is_empty() { "everything" } else { name });
        let names = Vec::from_iter(names);
        match (names.join(", "), self.count.saturating_sub(names.len())) {
            (names, 0) => names,
            (names, 1) if names.is_empty() => "1 file or folder".into(),
            (names, more) if names.is_empty() => format!("{more} files or folders"),
            (names, more) => format!("{names} and {more} more"),
        }
    }
}

impl Reason {
    pub(crate) fn cause(self) -> &'static str {
        match self {
            Reason::NoPermission => "no permission to read",
            Reason::DiskError => "cannot be read from the disk",
            Reason::Damaged => "damaged, or no audio",
            Reason::NeedsFfmpeg => "cannot be read without ffmpeg",
            Reason::Protected => "copy-protected",
            Reason::BadLink => "link that leads out of the folder, or nowhere",
            Reason::PathTooLong => "path too long or too deep",
            Reason::TooManySongs => "too many songs in the folder, so later ones are missing too",
            Reason::PlaylistTooLarge => "playlist too large, or in a folder without songs",
            Reason::OnlyOnline => "stored only online",
            Reason::Other => "for a reason that only a newer lanradio can name",
        }
    }

    pub(crate) fn remedy(self) -> &'static str {
        match self {
            Reason::NoPermission => "if that is music, make it readable for lanradio's user",
            Reason::DiskError => "check the disk, or the server of its share",
            Reason::Damaged => {
                "copy such files again or remove them, and save playlists and cue sheets as UTF-8"
            }
            Reason::NeedsFfmpeg => "install ffmpeg on that computer",
            Reason::Protected => "replace such files with unprotected copies, or remove them",
            Reason::BadLink => "remove such links, and offer their targets as folders of their own",
            Reason::PathTooLong => "move such files into a higher folder",
            Reason::TooManySongs => "offer its subfolders separately",
            Reason::PlaylistTooLarge => {
                "shorten or remove some playlists, or put them into the offered folder that has their songs"
            }
            Reason::OnlyOnline => "right-click the folder, and choose Always keep on this device",
            Reason::Other => "update this computer to see why",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn damaged(paths: impl IntoIterator<Item = usize>) -> Omissions {
        let mut omissions = Omissions::default();
        for path in paths {
            omissions.add(Reason::Damaged, &path.to_string());
        }
        omissions
    }

    #[test]
    fn every_file_is_counted_and_the_first_are_named() {
        let mut omissions = damaged(0..1_000);
        omissions.add(Reason::NoPermission, "Locked");
        let sizes = Vec::from_iter(omissions.iter().map(|one| (one.count, one.paths.len())));
        assert_eq!(sizes, [(1, 1), (1_000, MAX_PATHS)]);
        let texts =
            |mut budget| Vec::from_iter(omissions.within(&mut budget).iter().map(Omission::text));
        assert!(
            texts(3)[0].starts_with("left out Locked (no permission to read); if that is music")
        );
        assert!(texts(3)[1].starts_with("left out 0, 1 and 998 more (damaged"));
        assert!(texts(1)[1].starts_with("left out 1000 files or folders (damaged"));
    }

    #[test]
    fn only_further_files_draw_a_warning() {
        let warnings = |paths| damaged(paths).warnings_since(&damaged(1..4), "/music");
        assert!(warnings(1..4).is_empty() && warnings(2..4).is_empty());
        assert!(warnings(3..5)[0].starts_with("/music: left out 3, 4 ("));
    }
}
