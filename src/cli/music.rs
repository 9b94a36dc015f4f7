//! The music that a command line names: the files to send, and the folders to offer.

use std::fs;
use std::path::{Path, PathBuf};

use super::args::SendArgs;
use crate::base::address::address_of;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::base::error::music::MusicError;
use crate::features::library::offer::Offer;
use crate::features::station::music_source::MAX_FALLBACK;
use crate::sources::encoder::is_stdin;
use crate::sources::files::{mirror, music_files};
use crate::sources::item::Item;
use crate::sources::shuffle::shuffled;
use lanradio_sys::random;
use lanradio_sys::shares::{self, Unresponsive};

/// The most skipped files that are listed by name.
const MAX_NAMED: usize = 3;
/// A sender watches at most this many folders, each on a thread. With more, it offers their files instead.
const MAX_WATCHED: usize = 32;

const PLAYS_LATER: &str = "Its music plays once it is back";

/// The folders of `--library`. One that is missing or hangs gets only a warning, because its disk may be mounted later.
pub(super) fn library_folders(
    words: &[PathBuf],
    console: &mut dyn Console,
) -> Result<Vec<PathBuf>, AppError> {
    let mut folders = Vec::new();
    for folder in words {
        let name = folder.display();
        let examine = |folder: &Path| Ok((fs::canonicalize(folder), folder.is_file()));
        let (real, is_file) =
            shares::glance(folder, examine).unwrap_or_else(|error| (Err(error), false));
        if is_file {
            return Err(AppError::Files(format!(
                "--library: {name} is a file; name the folder that holds the music"
            )));
        }
        let path = real.or_else(|error| {
            console.warn(&format!("--library: cannot open {name} ({error}); its music appears once the folder is there"));
            std::path::absolute(Unresponsive::of(&error).map_or(folder, |hang| &hang.path))
        });
        folders.extend(path.ok().filter(|path| !folders.contains(path)));
    }
    Ok(folders)
}

/// The folders that the values of `--library` list. A variable or a setting has one value, which may list several as PATH does.
pub(super) fn split_library(words: &[PathBuf]) -> Vec<PathBuf> {
    let split = |word: &PathBuf| {
        // The path of a share may have a colon. If that share hangs, only absolute parts show that the word is a list.
        let is_list = || std::env::split_paths(word).all(|part| part.is_absolute());
        let found = shares::glance(&mirror::readable(word), |path| fs::metadata(path));
        if found.map_or_else(|error| shares::is_hang(&error) && !is_list(), |_| true) {
            vec![word.clone()]
        } else {
            std::env::split_paths(word).collect()
        }
    };
    words.iter().flat_map(split).collect()
}

/// The folders among a sender's arguments that it watches, as canonical paths.
pub(super) fn watched_folders(words: &[PathBuf]) -> Vec<PathBuf> {
    let folders: Vec<_> = words.iter().filter_map(|word| real_folder(word)).collect();
    if folders.len() > MAX_WATCHED {
        Vec::new()
    } else {
        folders
    }
}

/// The canonical path of an argument that is a folder. While its share hangs, its name has to tell.
fn real_folder(word: &Path) -> Option<PathBuf> {
    if is_stdin(word) || address_of(word).is_some() {
        return None;
    }
    let examine = |word: &Path| word.is_dir().then(|| fs::canonicalize(word)).transpose();
    shares::run(word, examine).unwrap_or_else(|error| {
        let hang = Unresponsive::of(&error).filter(|_| music_files::may_be_folder(word))?;
        Some(hang.path.clone())
    })
}

/// The folders and files that a sender of `items` offers to the library.
pub(super) fn offer<'a>(
    args: &SendArgs,
    items: impl Iterator<Item = &'a Item>,
    console: &mut dyn Console,
) -> Result<Offer, AppError> {
    let sent_folders = [
        watched_folders(&args.files),
        watched_folders(args.order.fallback.as_slice()),
    ]
    .concat();
    let is_watched = |word: &&PathBuf| {
        !sent_folders.is_empty()
            && real_folder(word).is_some_and(|path| sent_folders.contains(&path))
    };
    let words: Vec<_> = args
        .files
        .iter()
        .chain(&args.order.fallback)
        .filter(is_watched)
        .collect();
    let is_loose = |path: &Path| {
        !is_stdin(path)
            && address_of(path).is_none()
            && !words.iter().any(|word| path.starts_with(word))
    };
    Ok(Offer {
        folders: library_folders(&args.offer.library, console)?,
        sent_files: items.filter(|item| is_loose(&item.path)).cloned().collect(),
        sent_folders,
        upload_quota_bytes: args.residence.upload_quota,
    })
}

/// Finds the music files of `--fallback`.
pub(super) fn fallback(args: &SendArgs, console: &mut dyn Console) -> Result<Vec<Item>, AppError> {
    let Some(folder) = &args.order.fallback else {
        return Ok(Vec::new());
    };
    let has_other_work = !args.files.is_empty()
        || !args.offer.library.is_empty()
        || args.order.live.is_some()
        || args.order.input.is_some();
    let music = match music_files::find(std::slice::from_ref(folder)) {
        // A fallback follows its folder, so the songs join it later.
        Err(error) if error.is_hang() && has_other_work && music_files::may_be_folder(folder) => {
            console.warn(&format!("--fallback: {error}. {PLAYS_LATER}"));
            return Ok(Vec::new());
        }
        music => music?,
    };
    for text in &music.warnings {
        console.warn(text);
    }
    let mut files = shuffled_if(args.shuffle, music.files, true)?;
    // Check now, because a missing fallback would otherwise go unnoticed until it is needed.
    let may_exist = |item: &Item| {
        shares::metadata(&item.path)
            .err()
            .is_none_or(|error| shares::is_hang(&error))
    };
    if !files.iter().any(may_exist) {
        return Err(AppError::Files(format!(
            "--fallback: there is no music in {}; name a folder on this computer",
            folder.display()
        )));
    }
    if files.len() > MAX_FALLBACK {
        console.warn(&format!(
            "the fallback plays only the first {MAX_FALLBACK} of {} songs",
            files.len()
        ));
        files.truncate(MAX_FALLBACK);
    }
    Ok(files)
}

fn shuffled_if(shuffles: bool, items: Vec<Item>, is_looped: bool) -> Result<Vec<Item>, AppError> {
    if shuffles {
        return Ok(shuffled(items, is_looped, random::node_id()?));
    }
    Ok(items)
}

/// The songs that `send` starts with, and the arguments that it waits for. A loop waits if a share that hangs has all of its music.
pub(super) fn to_send(
    args: &SendArgs,
    console: &mut dyn Console,
) -> Result<(Vec<Item>, Vec<PathBuf>), AppError> {
    match find_music(&args.files, console) {
        Err(error) if error.is_hang() && args.r#loop => {
            console.warn(&format!("{error}. {PLAYS_LATER}"));
            Ok((Vec::new(), args.files.clone()))
        }
        items => Ok((shuffled_if(args.shuffle, items?, args.r#loop)?, Vec::new())),
    }
}

/// Finds the music files that the arguments name, and reports the files that it skips.
pub(super) fn find_music(
    words: &[PathBuf],
    console: &mut dyn Console,
) -> Result<Vec<Item>, MusicError> {
    if words.is_empty() {
        return Ok(Vec::new());
    }
    let music = music_files::find(words)?;
    for text in &music.warnings {
        console.warn(text);
    }
    if !music.left_out.is_empty() {
        let names = music.left_out.iter().take(MAX_NAMED);
        let names: Vec<_> = names.map(|path| path.display().to_string()).collect();
        let more = match music.left_out.len() - names.len() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        console.note(&format!(
            "skipping files that are not music: {}{more}",
            names.join(", ")
        ));
    }
    Ok(music.files)
}
