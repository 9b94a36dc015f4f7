//! `lanradio --mirror COMMAND…`, which the packaged services run as root to reach music in private folders.
//!
//! It takes the service's own command line, so it finds the same folders in the same settings.

use std::io;
use std::path::PathBuf;

use super::commands::Command;
use super::music;
use crate::sources::files::mirror::{self, Mirror};
use lanradio_sys::system::mounts;

/// The flag, which comes before the command.
pub(super) const FLAG: &str = "--mirror";

/// Mounts the private folders of `command`, and keeps them mounted until the process is killed.
///
/// # Errors
/// If no mirror is named, or this process may not mount it.
pub(super) fn serve(command: &mut Command, warn: fn(&str)) -> io::Result<()> {
    let mirror =
        Mirror::of_service().ok_or_else(|| io::Error::other("LANRADIO_MIRROR names no folder"))?;
    let paths = paths_mut(command).into_iter();
    let private = paths.filter(|path| mirror::is_private(path));
    mounts::mirror(
        mirror.root(),
        &outermost(private.map(|path| path.clone()).collect()),
        warn,
    )
}

/// Makes `command` read its private folders in the mirror.
pub(super) fn redirect(command: &mut Command) {
    for path in paths_mut(command) {
        *path = mirror::readable(path);
    }
}

/// Drops the paths that lie inside another one, because that one's mount already covers them.
fn outermost(mut paths: Vec<PathBuf>) -> Vec<PathBuf> {
    paths.sort();
    paths.dedup_by(|later, earlier| later.starts_with(earlier));
    paths
}

/// The paths of all music that `command` sends or offers, with one folder in each value of `--library`.
fn paths_mut(command: &mut Command) -> Vec<&mut PathBuf> {
    let (library, sent) = match command {
        Command::Listen(args) => (&mut args.offer.library, Vec::new()),
        Command::Send(args) => {
            let sent = args.files.iter_mut().chain(&mut args.order.fallback);
            (&mut args.offer.library, sent.collect())
        }
        _ => return Vec::new(),
    };
    *library = music::split_library(library);
    library.iter_mut().chain(sent).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folder_inside_another_one_needs_no_mount_of_its_own() {
        let paths = [
            "/home/a/Jazz",
            "/home/a b",
            "/home/a",
            "/home/a/Pop",
            "/home/a",
        ];
        let outer = outermost(paths.map(PathBuf::from).into());
        assert_eq!(outer, ["/home/a", "/home/a b"].map(PathBuf::from));
    }
}
