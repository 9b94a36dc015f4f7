//! The songs and albums that a client selects by artist, genre and year.

use std::collections::BTreeSet;

use serde::Deserialize;

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use lanradio_catalog::{Album, Catalog, List, Song, SongId, Years};

/// Conditions that must all hold.
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Selection {
    /// Lists only the songs or albums of this artist.
    artist: Option<String>,
    /// Lists only the songs or albums of this genre.
    genre: Option<String>,
    /// Lists only the songs or albums from this year, decade or span of years.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Years>"))]
    year: Option<Years>,
}

impl Selection {
    /// The selected songs; `None` if nothing is selected.
    ///
    /// # Errors
    /// If the library has no such artist or genre.
    pub(super) fn songs<'a>(
        &self,
        catalog: &'a Catalog,
    ) -> Result<Option<Vec<Song<'a>>>, RequestError> {
        let mut lists = self.lists(catalog)?.into_iter();
        let Some(first) = lists.next() else {
            return Ok(None);
        };
        let mut songs: Vec<Song<'a>> = first.collect();
        for list in lists {
            let ids: BTreeSet<SongId> = list.map(|song| song.id()).collect();
            songs.retain(|song| ids.contains(&song.id()));
        }
        Ok(Some(songs))
    }

    /// The albums that have a selected song; `None` if nothing is selected.
    ///
    /// # Errors
    /// As [`Selection::songs`].
    pub(super) fn albums<'a>(
        &self,
        catalog: &'a Catalog,
    ) -> Result<Option<Vec<Album<'a>>>, RequestError> {
        Ok(self.songs(catalog)?.map(|songs| {
            let mut seen = BTreeSet::new();
            let ids = songs
                .iter()
                .filter_map(Song::album_id)
                .filter(|id| seen.insert(*id));
            ids.filter_map(|id| catalog.album(id)).collect()
        }))
    }

    /// The songs that meet each condition.
    fn lists<'a>(&self, catalog: &'a Catalog) -> Result<Vec<List<'a, Song<'a>>>, RequestError> {
        let unknown = |kind| {
            let why =
                format!("the library has no such {kind}; GET /api/v1/library/{kind}s lists them");
            RequestError::new(ErrorCode::NotInLibrary, why)
        };
        let mut lists = Vec::new();
        if let Some(name) = &self.artist {
            lists.push(
                catalog
                    .artist(name)
                    .ok_or_else(|| unknown("artist"))?
                    .songs(),
            );
        }
        if let Some(name) = &self.genre {
            lists.push(catalog.genre(name).ok_or_else(|| unknown("genre"))?.songs());
        }
        lists.extend(self.year.map(|years| catalog.songs_from(years)));
        Ok(lists)
    }
}
