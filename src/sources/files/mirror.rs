//! Access to music in private folders, for the packaged services.
//!
//! A service runs as its own user, which cannot enter a home directory or the folder in which a desktop mounts USB sticks. A second unit,
//! which runs `lanradio --mirror` as root, mounts just the service's music folders below `$LANRADIO_MIRROR`, read-only. The service reads
//! them there. Ids are still made from the original paths, so they do not depend on how a folder is reached.

use std::fs::{self, File};
use std::path::{Component, Path, PathBuf};

use lanradio_sys::shares::{self, Unresponsive};

/// The folders that a service cannot see, or whose subfolders belong to single users.
const PRIVATE: [&str; 3] = ["/home", "/root", "/run/user"];
/// Desktops mount disks in a private folder below these.
const MEDIA: [&str; 2] = ["/media", "/run/media"];

/// The folder below which a service sees its private music folders.
#[derive(Clone, Debug)]
pub(crate) struct Mirror(PathBuf);

impl Mirror {
    /// The mirror of the service that this process belongs to, if any.
    pub(crate) fn of_service() -> Option<Mirror> {
        let root = PathBuf::from(std::env::var_os("LANRADIO_MIRROR")?);
        root.is_absolute().then_some(Mirror(root))
    }

    pub(crate) fn root(&self) -> &Path {
        &self.0
    }

    /// Where `path` is shown in the mirror, if it is there and cannot be opened directly.
    fn find(&self, path: &Path) -> Option<PathBuf> {
        let shown = self.0.join(path.strip_prefix("/").ok()?);
        let fails = |path: &Path| {
            let opened = shares::glance(path, |path| File::open(path).map(drop));
            opened.is_err_and(|error| !shares::is_hang(&error))
        };
        let found = shares::glance(&shown, |shown| fs::metadata(shown));
        let is_shown = found.err().is_none_or(|error| shares::is_hang(&error));
        (is_shown && fails(path)).then_some(shown)
    }

    /// The path of which `path` is the mirror image, or else `path` itself.
    pub(crate) fn original(&self, path: &Path) -> PathBuf {
        path.strip_prefix(&self.0)
            .map_or_else(|_| path.into(), |rest| Path::new("/").join(rest))
    }
}

/// The path at which this process can read `path`.
pub(crate) fn readable(path: &Path) -> PathBuf {
    let shown = Mirror::of_service().and_then(|mirror| mirror.find(path));
    shown.unwrap_or_else(|| path.into())
}

/// Undoes [`readable`]: returns the path as the user knows it.
pub(crate) fn original(path: &Path) -> PathBuf {
    Mirror::of_service().map_or_else(|| path.into(), |mirror| mirror.original(path))
}

/// Whether a service needs the mirror to read `path`, or the folder that it links to.
pub(crate) fn is_private(path: &Path) -> bool {
    // A path with `..` could map to a place outside the mirror.
    let is_plain = path.has_root() && path.components().all(|part| part != Component::ParentDir);
    let leads_there = || match shares::glance(path, |path| fs::canonicalize(path)) {
        Ok(real) => is_private_itself(&real),
        Err(error) => Unresponsive::of(&error).is_some_and(|hang| is_private_itself(&hang.path)),
    };
    is_plain && (is_private_itself(path) || leads_there())
}

fn is_private_itself(path: &Path) -> bool {
    let depth_below = |folder: &str| Some(path.strip_prefix(folder).ok()?.components().count());
    PRIVATE.into_iter().any(|folder| path.starts_with(folder))
        || MEDIA
            .into_iter()
            .any(|folder| depth_below(folder) >= Some(2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn homes_and_the_disks_of_desktops_are_private() {
        for path in [
            "/home/pi/Music",
            "/root/a.wav",
            "/media/pi/STICK",
            "/run/media/pi/STICK/Jazz",
        ] {
            assert!(is_private(path.as_ref()), "{path}");
        }
        for path in [
            "/srv/music",
            "/media/usb",
            "/homes/pi",
            "Music",
            "/home/../../../etc",
        ] {
            assert!(!is_private(path.as_ref()), "{path}");
        }
    }

    #[test]
    fn path_in_the_mirror_leads_back_to_its_original() {
        let mirror = Mirror("/run/lanradio/listen".into());
        let original = |path: &str| mirror.original(path.as_ref());
        assert_eq!(
            original("/run/lanradio/listen/home/pi/a.wav"),
            Path::new("/home/pi/a.wav")
        );
        assert_eq!(original("/srv/a.wav"), Path::new("/srv/a.wav"));
    }
}
