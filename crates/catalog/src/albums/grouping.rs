//! Grouping of songs into albums.
//!
//! Tags alone do not decide it: a compilation often has no album artist, and two albums can share both artist and title. So the songs in one
//! folder with the same album tags form a *piece*. Pieces with the same artist and title are then joined, unless their track numbers clash.
//! For pieces that are tagged as a compilation, the same title is enough.

use std::collections::{BTreeMap, BTreeSet};

use crate::discs::{Position, disc_in, disc_number};
use crate::text::{join, split};
use crate::union::{Name, Ranks, Union};

/// The evidence that the grouping uses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rules {
    /// Those of release 0.1.2, which knows no compilation tag, and no discs in names other than folders like `CD1`.
    Legacy,
    Current,
}

/// Songs that belong together: a whole album, or a piece of one.
pub(super) struct Piece {
    /// It is not empty.
    pub(super) tracks: Vec<Track>,
    /// `None` for various artists.
    pub(super) artist: Option<Name>,
    /// Its discs are numbered by [`separate_discs`], and not by tags or names.
    pub(super) is_renumbered: bool,
}

/// A song that has an album tag. The fields are ordered so that sorting puts the tracks of a piece next to each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Track {
    /// Identifies the song's folder. The folders of an album's discs count as one.
    home: u32,
    /// The rank of the album's title. The two artist fields are ranks too.
    album: u32,
    album_artist: u32,
    artist: u32,
    pub(super) disc: u16,
    /// The track number, or 0 if there is none.
    number: u16,
    pub(super) song: u32,
    is_compilation: bool,
}

impl Piece {
    /// The ranks of its artist and its title.
    pub(super) fn name(&self, ranks: &Ranks) -> (u32, u32) {
        let artist = self.artist.map_or(u32::MAX, |name| ranks.of(name));
        (artist, self.tracks[0].album)
    }
}

/// The albums by artist and title, each sorted by disc and track.
pub(super) fn albums(union: &Union, ranks: &Ranks, rules: Rules) -> Vec<Piece> {
    let (mut pieces, mut compilations) = pieces(union, &tracks(union, ranks, rules));
    let title = |piece: &Piece| piece.tracks[0].album;
    compilations.sort_by_key(title);
    for mut compilation in joined(compilations, |a, b| title(a) == title(b)) {
        compilation.tracks.sort_by_key(|track| track.artist);
        compilation.artist = main_artist(union, &compilation.tracks);
        pieces.push(compilation);
    }
    pieces.sort_by_key(|piece| piece.name(ranks));
    // Without the tag, nothing shows that two folders of various artists are one album.
    let mut albums = joined(pieces, |a, b| {
        a.artist.is_some() && a.name(ranks) == b.name(ranks)
    });
    for album in &mut albums {
        album.is_renumbered = rules == Rules::Current && separate_discs(&mut album.tracks);
        let order = |track: &Track| (track.disc, track.number == 0, track.number, track.song);
        album.tracks.sort_by_key(order);
    }
    albums
}

/// Begins a new disc wherever the count starts again in the order of the file names, as it does with a cue sheet for each side. Numbers that
/// clash in any other way say nothing about discs. Returns whether it has added a disc.
fn separate_discs(tracks: &mut [Track]) -> bool {
    if most_repeats(tracks) < 2 {
        return false;
    }
    tracks.sort_by_key(|track| (track.disc, track.number == 0, track.song));
    let goes_back = |a: &Track, b: &Track| a.disc == b.disc && (1..=a.number).contains(&b.number);
    if tracks
        .array_windows()
        .any(|[before, after]| goes_back(before, after) && after.number > 1)
    {
        return false;
    }
    for (added, run) in (0..=u16::MAX).zip(tracks.chunk_by_mut(|a, b| !goes_back(a, b))) {
        for track in run {
            track.disc = track.disc.saturating_add(added);
        }
    }
    true
}

/// The songs that have an album tag, sorted.
fn tracks(union: &Union, ranks: &Ranks, rules: Rules) -> Vec<Track> {
    let mut homes: BTreeMap<String, u32> = BTreeMap::new();
    let mut tracks = Vec::with_capacity(union.entries.len());
    let songs: Vec<u32> = union.songs().collect();
    for songs in songs.chunk_by(|a, b| union.folder(*a) == union.folder(*b)) {
        let (home, disc) = home_of(union.folder(songs[0]), rules);
        let next = homes.len() as u32;
        let home = *homes.entry(home).or_insert(next);
        let of_songs = songs.iter().map(|&song| {
            let row = union.row(song);
            let position = match rules {
                Rules::Current => Position::in_folder(union, song, disc),
                Rules::Legacy => Position {
                    disc: disc.filter(|_| row.disc <= 1).unwrap_or(row.disc),
                    track: row.track,
                },
            };
            let artist = ranks.of(union.name(song, |row| row.artist));
            let album_artist = ranks.of(union.name(song, |row| row.album_artist));
            let is_compilation = rules == Rules::Current && union.is_compilation(song);
            // Some taggers copy each song's artist into its album artist, even in a compilation.
            // Others name "Various Artists" on some songs only.
            let is_various =
                || union.key(union.name(song, |row| row.album_artist)) == "various artists";
            let is_copied = is_compilation && (album_artist == artist || is_various());
            Track {
                home,
                album: ranks.of(union.name(song, |row| row.album)),
                album_artist: if is_copied { 0 } else { album_artist },
                artist,
                disc: disc.map_or(position.disc.max(1), |_| position.disc),
                number: position.track,
                song,
                is_compilation,
            }
        });
        tracks.extend(of_songs.filter(|track| track.album != 0));
    }
    tracks.sort_unstable();
    tracks
}

/// The path of a folder without the disc in its name, and the number of that disc.
fn home_of(folder: &str, rules: Rules) -> (String, Option<u16>) {
    let (above, name) = split(folder);
    let disc = match rules {
        Rules::Current => disc_in(name),
        Rules::Legacy => disc_number(name).map(|disc| ("", disc)),
    };
    match disc {
        None => (folder.into(), None),
        Some(("", disc)) => (above.into(), Some(disc)),
        Some((album, disc)) => (join(above, album), Some(disc)),
    }
}

/// The pieces whose artist is known, and those that are tagged as a compilation and name no album artist.
fn pieces(union: &Union, tracks: &[Track]) -> (Vec<Piece>, Vec<Piece>) {
    let tags = |track: &Track| (track.home, track.album, track.album_artist);
    let piece = |tracks: &[Track], artist| Piece {
        tracks: tracks.to_vec(),
        artist,
        is_renumbered: false,
    };
    let mut pieces = Vec::new();
    let mut compilations = Vec::new();
    for tracks in tracks.chunk_by(|a, b| tags(a) == tags(b)) {
        if tracks[0].album_artist != 0 {
            let artist = union.name(tracks[0].song, |row| row.album_artist);
            pieces.push(piece(tracks, Some(artist)));
        } else if tracks.iter().any(|track| track.is_compilation) {
            compilations.push(piece(tracks, None));
        } else if are_several_albums(tracks) {
            pieces.extend(by_artist(union, tracks).map(|(name, own)| piece(own, Some(name))));
        } else {
            pieces.push(piece(tracks, main_artist(union, tracks)));
        }
    }
    (pieces, compilations)
}

/// Repeated track numbers suggest several albums in one folder, such as two "Greatest Hits". A two-disc compilation may repeat them too, but
/// it has many more artists.
fn are_several_albums(tracks: &[Track]) -> bool {
    let repeats = most_repeats(tracks);
    repeats > 1 && tracks.chunk_by(|a, b| a.artist == b.artist).count() <= 2 * repeats
}

/// How often the most frequent track number occurs on one disc.
fn most_repeats(tracks: &[Track]) -> usize {
    let mut numbers: Vec<_> = numbers(tracks).collect();
    numbers.sort_unstable();
    let repeats = numbers.chunk_by(|a, b| a == b).map(<[_]>::len);
    repeats.max().unwrap_or(0)
}

fn numbers(tracks: &[Track]) -> impl Iterator<Item = (u16, u16)> {
    let numbered = tracks.iter().filter(|track| track.number != 0);
    numbered.map(|track| (track.disc, track.number))
}

/// Each artist with their tracks. The tracks must be sorted by artist.
fn by_artist<'a>(
    union: &Union,
    tracks: &'a [Track],
) -> impl DoubleEndedIterator<Item = (Name, &'a [Track])> {
    let runs = tracks.chunk_by(|a, b| a.artist == b.artist);
    runs.map(|own| (union.name(own[0].song, |row| row.artist), own))
}

/// The artist of at least four songs in five, where "A feat. B" counts for A. The tracks must be sorted by artist.
fn main_artist(union: &Union, tracks: &[Track]) -> Option<Name> {
    let (main, _) = by_artist(union, tracks)
        .rev()
        .max_by_key(|(_, own)| own.len())?;
    let is_main = |artist: Name| {
        let rest = union.key(artist).strip_prefix(union.key(main));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let of_main = by_artist(union, tracks).filter(|(artist, _)| is_main(*artist));
    let songs: usize = of_main.map(|(_, own)| own.len()).sum();
    (5 * songs >= 4 * tracks.len()).then_some(main)
}

/// Joins the neighbouring pieces that `are_alike`, unless their track numbers clash.
fn joined(pieces: Vec<Piece>, are_alike: impl Fn(&Piece, &Piece) -> bool) -> Vec<Piece> {
    let mut albums: Vec<Piece> = Vec::new();
    let mut taken = BTreeSet::new();
    for piece in pieces {
        let clashes = numbers(&piece.tracks).any(|number| taken.contains(&number));
        match albums.last_mut() {
            Some(album) if are_alike(album, &piece) && !clashes => {
                taken.extend(numbers(&piece.tracks));
                album.tracks.extend(piece.tracks);
            }
            _ => {
                taken = numbers(&piece.tracks).collect();
                albums.push(piece);
            }
        }
    }
    albums
}
