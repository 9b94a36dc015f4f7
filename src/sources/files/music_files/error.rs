//! The errors that a search for music tolerates, and their warnings.

use crate::base::error::music::MusicError;
use crate::sources::files::playlists::PlaylistError;

/// Warnings beyond this number are only counted.
const MAX_WARNINGS: usize = 20;

/// The errors that did not end a search.
#[derive(Default)]
pub(super) struct Problems {
    first: Vec<MusicError>,
    count: usize,
}

impl Problems {
    pub(super) fn add(&mut self, problem: MusicError) {
        self.count += 1;
        if self.first.len() < MAX_WARNINGS {
            self.first.push(problem);
        }
    }

    pub(super) fn add_all(&mut self, problems: impl IntoIterator<Item = MusicError>) {
        for problem in problems {
            self.add(problem);
        }
    }

    /// Records an error that concerns only one entry. An error that concerns the whole search is returned instead.
    pub(super) fn tolerate(&mut self, error: MusicError) -> Result<(), MusicError> {
        match error {
            MusicError::TooMany(_)
            | MusicError::TooManyFolders(_)
            | MusicError::TooManyLists
            | MusicError::Playlist {
                source: PlaylistError::TooLong(_),
                ..
            } => Err(error),
            _ => {
                self.add(error);
                Ok(())
            }
        }
    }

    pub(super) fn count(&self) -> usize {
        self.count
    }

    pub(super) fn into_first(self) -> Option<MusicError> {
        self.first.into_iter().next()
    }

    pub(super) fn into_errors(self) -> Vec<MusicError> {
        self.first
    }

    pub(super) fn into_warnings(self) -> Vec<String> {
        let more = self.count - self.first.len();
        let summary = (more > 0).then(|| format!("{more} more problems are not shown"));
        let warnings = self.first.iter().map(MusicError::to_string);
        warnings.chain(summary).collect()
    }
}
