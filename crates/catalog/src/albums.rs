//! Grouping of songs into albums.
//!
//! Tags alone do not decide it: a compilation often has no album artist, and two albums can share both artist and title. So the songs in one
//! folder with the same album tags form a *piece*. Pieces with the same artist and title are then joined, unless their track numbers clash.

use std::collections::{BTreeMap, BTreeSet};

use crate::groups::Groups;
use crate::ids::{AlbumId, hash};
use crate::text::{disc_number, fold};
use crate::union::{Name, Ranks, Union};
use crate::volume::split;

/// The artist of a compilation that names none.
pub(crate) const VARIOUS_ARTISTS: &str = "Various Artists";
/// Marks a song without an album in `of_song`. An `Option` would double the size of that list.
const NO_ALBUM: u32 = u32::MAX;

#[derive(Debug)]
pub(crate) struct Albums {
    /// The albums, sorted by artist and title.
    pub(crate) list: Vec<AlbumEntry>,
    /// The songs of each album, sorted by disc and track.
    pub(crate) songs: Groups,
    /// Indexes into `list`, sorted by album id.
    by_id: Vec<u32>,
    /// The album of each song, or [`NO_ALBUM`].
    of_song: Vec<u32>,
}

#[derive(Debug)]
pub(crate) struct AlbumEntry {
    pub(crate) id: AlbumId,
    pub(crate) title: Name,
    /// `None` stands for [`VARIOUS_ARTISTS`].
    pub(crate) artist: Option<Name>,
}

/// A song that has an album tag. The fields are ordered so that sorting puts the tracks of a piece next to each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Track {
    /// Identifies the song's folder, or its parent if the folder is a disc such as `CD1`.
    home: u32,
    /// The rank of the album's title. The two artist fields are ranks too.
    album: u32,
    album_artist: u32,
    artist: u32,
    disc: u16,
    /// The track number, or 0 if there is none.
    number: u16,
    song: u32,
}

struct Piece<'a> {
    tracks: &'a [Track],
    artist: Option<Name>,
}

impl Albums {
    pub(crate) fn new(union: &Union, ranks: &Ranks) -> Albums {
        let tracks = tracks(union, ranks);
        let mut pieces = pieces(union, &tracks);
        let key = |piece: &Piece| {
            let artist = piece.artist.map_or(u32::MAX, |name| ranks.of(name));
            (artist, piece.tracks[0].album)
        };
        pieces.sort_by_key(key);
        let mut list = Vec::new();
        let mut members = Vec::with_capacity(tracks.len());
        let mut of_song = vec![NO_ALBUM; union.entries.len()];
        for same_name in pieces.chunk_by(|a, b| key(a) == key(b)) {
            for (ordinal, mut album) in join(same_name).into_iter().enumerate() {
                album
                    .sort_by_key(|track| (track.disc, track.number == 0, track.number, track.song));
                for track in &album {
                    members.push((list.len() as u32, track.song));
                    of_song[track.song as usize] = list.len() as u32;
                }
                let title = union.name(album[0].song, |row| row.album);
                list.push(AlbumEntry::new(union, title, same_name[0].artist, ordinal));
            }
        }
        list.shrink_to_fit();
        let mut by_id: Vec<u32> = (0..list.len() as u32).collect();
        by_id.sort_unstable_by_key(|album| list[*album as usize].id);
        Albums {
            songs: Groups::new(list.len(), &members),
            list,
            by_id,
            of_song,
        }
    }

    pub(crate) fn find(&self, id: AlbumId) -> Option<u32> {
        let found = self
            .by_id
            .binary_search_by_key(&id, |album| self.list[*album as usize].id);
        found.ok().map(|at| self.by_id[at])
    }

    pub(crate) fn of_song(&self, song: u32) -> Option<u32> {
        Some(self.of_song[song as usize]).filter(|album| *album != NO_ALBUM)
    }
}

impl AlbumEntry {
    /// `ordinal` distinguishes albums that share this artist and title.
    fn new(union: &Union, title: Name, artist: Option<Name>, ordinal: usize) -> AlbumEntry {
        // A tab cannot occur in a name.
        let by = artist.map_or("\t", |name| union.text(name));
        let identity = format!("{}\n{}\n{ordinal}", fold(by), fold(union.text(title)));
        AlbumEntry {
            id: AlbumId(hash(identity.as_bytes())),
            title,
            artist,
        }
    }
}

/// The songs that have an album tag, sorted.
fn tracks(union: &Union, ranks: &Ranks) -> Vec<Track> {
    let mut homes: BTreeMap<&str, u32> = BTreeMap::new();
    let mut tracks = Vec::with_capacity(union.entries.len());
    let songs: Vec<u32> = (0..union.entries.len() as u32).collect();
    for songs in songs.chunk_by(|a, b| union.folder(*a) == union.folder(*b)) {
        let folder = union.folder(songs[0]);
        let (above, name) = split(folder);
        let disc = disc_number(name);
        let next = homes.len() as u32;
        let home = *homes.entry(disc.map_or(folder, |_| above)).or_insert(next);
        let of_songs = songs.iter().map(|&song| {
            let row = union.row(song);
            Track {
                home,
                album: ranks.of(union.name(song, |row| row.album)),
                album_artist: ranks.of(union.name(song, |row| row.album_artist)),
                artist: ranks.of(union.name(song, |row| row.artist)),
                // Rippers often tag every disc as disc 1, so the folder's number overrides that.
                disc: disc.filter(|_| row.disc <= 1).unwrap_or(row.disc.max(1)),
                number: row.track,
                song,
            }
        });
        tracks.extend(of_songs.filter(|track| track.album != 0));
    }
    tracks.sort_unstable();
    tracks
}

fn pieces<'a>(union: &Union, tracks: &'a [Track]) -> Vec<Piece<'a>> {
    let tags = |track: &Track| (track.home, track.album, track.album_artist);
    let mut pieces = Vec::new();
    for tracks in tracks.chunk_by(|a, b| tags(a) == tags(b)) {
        if tracks[0].album_artist != 0 {
            let artist = Some(union.name(tracks[0].song, |row| row.album_artist));
            pieces.push(Piece { tracks, artist });
            continue;
        }
        let by_artist = tracks.chunk_by(|a, b| a.artist == b.artist);
        let by_artist: Vec<Piece> = by_artist
            .map(|tracks| Piece {
                tracks,
                artist: Some(union.name(tracks[0].song, |row| row.artist)),
            })
            .collect();
        // Repeated track numbers suggest several albums in one folder, such as two "Greatest Hits". A two-disc compilation may repeat them
        // too, but it has many more artists.
        let repeats = most_repeats(tracks);
        if repeats > 1 && by_artist.len() <= 2 * repeats {
            pieces.extend(by_artist);
        } else {
            let artist = main_artist(union, &by_artist);
            pieces.push(Piece { tracks, artist });
        }
    }
    pieces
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

/// The artist of at least four songs in five, where "A feat. B" counts for A.
fn main_artist(union: &Union, by_artist: &[Piece]) -> Option<Name> {
    let most = by_artist
        .iter()
        .rev()
        .max_by_key(|piece| piece.tracks.len());
    let main = most?.artist?;
    let is_by_main = |piece: &&Piece| {
        let artist = piece.artist.map_or("", |name| union.key(name));
        let rest = artist.strip_prefix(union.key(main));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let songs = |piece: &Piece| piece.tracks.len();
    let own: usize = by_artist.iter().filter(is_by_main).map(songs).sum();
    let all: usize = by_artist.iter().map(songs).sum();
    (5 * own >= 4 * all).then_some(main)
}

/// Makes albums of the pieces that have the same artist and title. Compilations without an album artist are never joined.
fn join(same_name: &[Piece]) -> Vec<Vec<Track>> {
    let mut albums: Vec<Vec<Track>> = Vec::new();
    let mut taken = BTreeSet::new();
    for piece in same_name {
        let clashes = numbers(piece.tracks).any(|number| taken.contains(&number));
        match albums.last_mut() {
            Some(album) if piece.artist.is_some() && !clashes => album.extend(piece.tracks),
            _ => {
                taken.clear();
                albums.push(piece.tracks.to_vec());
            }
        }
        taken.extend(numbers(piece.tracks));
    }
    albums
}
