//! The songs and albums of each artist. A song belongs both to its own artist and to its album artist.

use crate::albums::Albums;
use crate::groups::Groups;
use crate::text::sort_key;
use crate::union::{Name, Ranks, Union};

#[derive(Debug)]
pub(crate) struct Artists {
    /// In alphabetical order.
    pub(crate) names: Vec<Name>,
    /// The songs of each artist: album by album, followed by the songs without an album.
    pub(crate) songs: Groups,
    pub(crate) albums: Groups,
}

impl Artists {
    pub(crate) fn new(union: &Union, ranks: &Ranks, albums: &Albums) -> Artists {
        let in_albums = (0..albums.list.len() as u32).flat_map(|album| albums.songs.get(album));
        let loose = (0..union.entries.len() as u32).filter(|song| albums.of_song(*song).is_none());
        let mut credits = Vec::with_capacity(union.entries.len());
        for song in in_albums.copied().chain(loose) {
            let artist = ranks.of(union.name(song, |row| row.artist));
            let album_artist = ranks.of(union.name(song, |row| row.album_artist));
            credits.extend((artist != 0).then_some((artist, song)));
            credits.extend((![0, artist].contains(&album_artist)).then_some((album_artist, song)));
        }
        credits.sort_by_key(|(rank, _)| *rank);
        let mut names = Vec::new();
        let mut album_credits = Vec::new();
        for (artist, credits) in (0..).zip(credits.chunk_by_mut(|a, b| a.0 == b.0)) {
            let (rank, first) = credits[0];
            let own = union.name(first, |row| row.artist);
            let name = if ranks.of(own) == rank {
                own
            } else {
                union.name(first, |row| row.album_artist)
            };
            names.push(name);
            for credit in credits {
                credit.0 = artist;
                let of_album = albums.of_song(credit.1).map(|album| (artist, album));
                album_credits.extend(of_album.filter(|pair| album_credits.last() != Some(pair)));
            }
        }
        names.shrink_to_fit();
        Artists {
            songs: Groups::new(names.len(), &credits),
            albums: Groups::new(names.len(), &album_credits),
            names,
        }
    }

    pub(crate) fn find(&self, union: &Union, name: &str) -> Option<u32> {
        let key = |name: &Name| sort_key(union.text(*name));
        let found = self.names.binary_search_by_key(&sort_key(name), key);
        found.ok().map(|artist| artist as u32)
    }
}
