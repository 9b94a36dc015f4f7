//! The random order of files that are not in the queue yet.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::time::Duration;

use super::encoder::{is_stdin, label_of, open_whole};
use super::item::Item;
use crate::base::address::address_of;
use lanradio_core::station::queue::{Credit, close_loop, shuffle};
use lanradio_sys::clock::Clock;
use lanradio_sys::shares::WatchedFile;

/// The longest list whose tags are read before it is shuffled.
const MAX_READ_FILES: usize = 2_000;
/// The longest time by which reading those tags delays the music.
const MAX_READING_TIME: Duration = Duration::from_millis(500);

/// Shuffles files. Where a file's artist is not known, the highest folder that not all files share stands for the artist, as in
/// `Artist/Album`. Below it, each folder's files are kept apart too, as in `Genre/Artist`.
pub(crate) fn shuffled(items: Vec<Item>, is_looped: bool, seed: u64) -> Vec<Item> {
    let first = items.first().map_or(Path::new(""), |item| &item.path);
    let shared_with_first = |item: &Item| {
        first
            .iter()
            .zip(&item.path)
            .take_while(|(a, b)| a == b)
            .count()
    };
    let shared = items.iter().map(shared_with_first).min().unwrap_or(0);
    let credit = |item: &Item, artist: Option<&str>| {
        let folder = item.path.parent().unwrap_or(&item.path);
        let highest = folder.iter().nth(shared).unwrap_or_default();
        let is_nested = artist.is_none() && folder.iter().nth(shared + 1).is_some();
        let mut song = DefaultHasher::new();
        if is_nested {
            folder.hash(&mut song);
        } else {
            (&item.path, item.part.as_ref().map(|part| part.start)).hash(&mut song);
        }
        let artist = artist.unwrap_or_default();
        Credit::new(artist, &highest.to_string_lossy(), song.finish())
    };
    let mut tagged = tagged_artists(&items).into_iter().flatten();
    let credited = Vec::from_iter(items.into_iter().map(|item| {
        let artist = tagged.next().filter(|artist| !artist.is_empty());
        let credit = credit(&item, artist.as_deref().or(item.artist.as_deref()));
        (item, credit)
    }));
    let mut credited = shuffle(credited, |(_, credit)| *credit, None, seed);
    if is_looped {
        close_loop(&mut credited, |(_, credit)| *credit);
    }
    credited.into_iter().map(|(item, _)| item).collect()
}

/// The artist of each item by its tags, which may be empty. `None` if it would take too long to read them all.
fn tagged_artists(items: &[Item]) -> Option<Vec<Box<str>>> {
    if items.len() > MAX_READ_FILES {
        return None;
    }
    let clock = Clock::new();
    let until = clock.now() + MAX_READING_TIME;
    let artist_of = |item: &Item| {
        if is_stdin(&item.path) || address_of(&item.path).is_some() {
            return None;
        }
        let opened = open_whole(&WatchedFile::new(&item.path), item).ok()?;
        Some(label_of(item, &item.path, &opened).artist)
    };
    let read = |item| (clock.now() < until).then(|| artist_of(item).unwrap_or_default());
    items.iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    #[test]
    fn folder_of_an_artist_does_not_follow_itself_on_any_lap() {
        let by_artist = |n: usize| format!("/music/Artist {}/{n}.mp3", n % 3);
        let by_album = |n: usize| format!("/music/Artist {}/Album {}/{n}.mp3", n % 3, n % 4);
        let by_genre = |n: usize| format!("/music/Genre {}/Artist {}/{n}.mp3", n % 2, n % 4);
        for path in [by_artist, by_album, by_genre] {
            let items = Vec::from_iter((0..24).map(|n| Item::from(PathBuf::from(path(n)))));
            let artist = |item: &Item| {
                let mut names = item.path.iter().filter_map(|name| name.to_str());
                names
                    .find(|name| name.starts_with("Artist"))
                    .map(String::from)
            };
            for seed in 0..20 {
                let lap = shuffled(items.clone(), true, seed);
                let heard = Vec::from_iter(lap.iter().chain(&lap).map(artist));
                assert!(heard.windows(2).all(|two| two[0] != two[1]), "{heard:?}");
            }
        }
    }
}
