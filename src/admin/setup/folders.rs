//! The search for folders with music, and the check whether a folder holds anything else.
//!
//! Both judge files by their names, and stop at a limit. The service decides later what it can really play.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use crate::sources::files::names::{has_extension, is_clutter, is_music};
use lanradio_sys::shares;
use lanradio_sys::system::users::{SudoUser, home_of_sudo_user};

/// The most folders that are suggested, so that the list fits a screen.
const MAX_SUGGESTIONS: usize = 15;
/// The most subfolders of one place that are searched.
const MAX_CANDIDATES: usize = 100;
/// The most entries that are read in a place, or below one of its subfolders.
const MAX_SEARCHED: usize = 5_000;
/// The most entries that are read below a folder that the user has named.
const MAX_CHECKED: usize = 200_000;
/// Each level keeps a folder open.
const MAX_DEPTH: usize = 16;
/// lanradio plays the sound of these, but they are more often private films than music.
const VIDEOS: [&str; 8] = ["3g2", "3gp", "m4v", "mkv", "mov", "mp4", "qt", "webm"];
/// The usual names of an album's artwork. Other pictures may be private.
const ARTWORK: [&str; 4] = ["cover.jpg", "cover.png", "folder.jpg", "front.jpg"];

/// What was found in a folder and below it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Contents {
    pub(super) has_music: bool,
    /// Every entry was seen, and all files are songs or their artwork.
    pub(super) has_nothing_else: bool,
}

/// The places whose subfolders may have music: the user's home, and the places where disks are mounted.
pub(super) fn usual_places(user: Option<&SudoUser>) -> Vec<PathBuf> {
    let mut places = Vec::from_iter(home());
    if let Some(user) = user {
        places.extend(["/media", "/run/media"].map(|media| Path::new(media).join(user.name())));
    }
    places.extend(["/media", "/mnt", "/srv"].map(PathBuf::from));
    places
}

/// The subfolders of `places` that have music. A place itself is never suggested.
pub(super) fn with_music(places: &[PathBuf]) -> Vec<PathBuf> {
    places
        .iter()
        .flat_map(|place| shares::run(place, subfolders).unwrap_or_default())
        .filter(|folder| !places.contains(folder) && survey(folder, MAX_SEARCHED).has_music)
        .take(MAX_SUGGESTIONS)
        .collect()
}

/// Looks through a folder that the user has named.
pub(super) fn contents(folder: &Path) -> Contents {
    survey(folder, MAX_CHECKED)
}

/// The home of the user who has typed the command, which under sudo is not root's.
pub(super) fn home() -> Option<PathBuf> {
    home_of_sudo_user().or_else(std::env::home_dir)
}

/// Whether the canonical path `folder` is a home directory, or lies above one.
pub(super) fn covers_a_home(folder: &Path) -> bool {
    let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.into());
    let mut homes = home()
        .into_iter()
        .chain(["/home", "/root"].map(PathBuf::from));
    folder.parent() == Some(&real("/home".as_ref()))
        || homes.any(|home| real(&home).starts_with(folder))
}

fn subfolders(place: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(place)?.take(MAX_SEARCHED).flatten();
    let mut folders: Vec<_> = entries
        .filter(|entry| !is_clutter(&entry.file_name()))
        .filter(|entry| entry.file_type().is_ok_and(|kind| !kind.is_file()))
        .map(|entry| entry.path())
        .collect();
    folders.sort_by_key(|folder| (!folder.ends_with("Music"), folder.clone()));
    folders.truncate(MAX_CANDIDATES);
    Ok(folders)
}

/// Nothing is found on a share that hangs.
fn survey(folder: &Path, max_entries: usize) -> Contents {
    shares::run(folder, move |folder| walk(folder, max_entries)).unwrap_or_default()
}

/// Walks depth first, which reaches the songs of a large collection early. It follows no links, and enters no hidden folders.
fn walk(folder: &Path, max_entries: usize) -> io::Result<Contents> {
    let mut open = vec![fs::read_dir(folder)?];
    let mut has_music = false;
    let mut has_other = false;
    for _ in 0..max_entries {
        let Some(entries) = open.last_mut() else {
            break;
        };
        let Some(entry) = entries.next().transpose()? else {
            open.pop();
            continue;
        };
        shares::step();
        let name = entry.file_name();
        let path = entry.path();
        if is_clutter(&name) {
            has_other = true;
        } else if entry.file_type()?.is_dir() {
            match fs::read_dir(&path) {
                Ok(entries) if open.len() < MAX_DEPTH => open.push(entries),
                _ => has_other = true,
            }
        } else if is_music(&path) && !has_extension(&path, &VIDEOS) {
            has_music = true;
        } else if !ARTWORK.iter().any(|known| name.eq_ignore_ascii_case(known)) {
            has_other = true;
        }
        if has_music && has_other {
            break;
        }
    }
    Ok(Contents {
        has_music,
        has_nothing_else: open.is_empty() && !has_other,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::storage::folder::tests::Scratch;

    fn tree(name: &str, files: &[&str]) -> Scratch {
        let top = Scratch::new(name);
        for file in files.iter().map(|file| top.0.join(file)) {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "").unwrap();
        }
        top
    }

    #[test]
    fn only_visible_folders_with_songs_are_suggested() {
        let files = [
            "Jazz/a.FLAC",
            "Music/b/c/d.mp3",
            "Videos/e.mp4",
            ".cache/f.ogg",
            "Papers/g.txt",
            "h.mp3",
            "pi/STICK/i.wav",
        ];
        let top = tree("folders-suggested", &files);
        let found = with_music(&[top.0.clone(), top.0.join("pi"), top.0.join("gone")]);
        assert_eq!(
            found,
            ["Music", "Jazz", "pi/STICK"].map(|name| top.0.join(name))
        );
    }

    #[test]
    fn folder_that_was_not_read_to_its_end_may_have_other_files() {
        let top = tree("folders-limit", &["a.mp3", "b.mp3", "Cover.jpg"]);
        assert!(contents(&top.0).has_nothing_else);
        assert!(!survey(&top.0, 2).has_nothing_else);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn homes_and_the_folders_above_them_are_recognised() {
        for folder in ["/", "/home", "/home/pi", "/root"] {
            assert!(covers_a_home(folder.as_ref()), "{folder}");
        }
        assert!(!covers_a_home("/home/pi/Music".as_ref()));
    }
}
