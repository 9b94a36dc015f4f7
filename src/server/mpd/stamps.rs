//! Change counters and times for MPD's database and stored playlists, and the state of `update`.

use std::collections::BTreeMap;

use super::database::is_loose;
use super::protocol::{Changes, Subsystem};
use crate::features::station::news::News;
use lanradio_wire::TrackId;

/// When this server saw the library and the playlists change. The site keeps no such times, but clients need them to refresh their caches.
#[derive(Debug, Default)]
pub(super) struct Stamps {
    /// The library's revision, and the loose songs in the order of their ids.
    database: Option<(u64, Vec<TrackId>)>,
    /// When `database` last changed, in seconds since 1970.
    pub(super) database_s: u64,
    /// The revision of each playlist, and when it changed.
    playlists: BTreeMap<String, (u64, u64)>,
    /// The library had playlist files when it last changed.
    has_files: bool,
    /// The names of the radios, and when they changed.
    radios: (Vec<String>, u64),
    /// The number of the latest scan.
    job: u32,
    /// A client has asked for that scan so recently that it may not have begun.
    is_requested: bool,
    is_scanning: bool,
    pub(super) changes: Changes,
}

impl Stamps {
    /// Records a change of the library's revision or of the queue's loose songs.
    pub(super) fn handle_database(&mut self, revision: u64, news: &News, now_s: u64) {
        let loose = news.queue.songs.iter().filter(|song| is_loose(song));
        let mut loose = Vec::from_iter(loose.map(|song| song.id));
        loose.sort_unstable();
        let database = Some((revision, loose));
        if database != self.database {
            self.database = database;
            self.database_s = later(self.database_s, now_s);
            self.count(Subsystem::Database);
        }
    }

    /// Records changes of the site's playlists and radios.
    pub(super) fn handle_site(&mut self, news: &News, now_s: u64) {
        let stamp = |name: &String, revision: u64| match self.playlists.get(name) {
            Some(known) if known.0 == revision => *known,
            known => (revision, later(known.map_or(0, |known| known.1), now_s)),
        };
        let playlists = news.site.playlists.iter();
        let playlists = playlists.map(|list| (list.name.clone(), stamp(&list.name, list.revision)));
        let playlists = BTreeMap::from_iter(playlists);
        if playlists != self.playlists {
            self.playlists = playlists;
            self.count(Subsystem::StoredPlaylist);
        }
        let radios = Vec::from_iter(news.site.radios.iter().map(|radio| radio.name.clone()));
        if radios != self.radios.0 {
            self.radios = (radios, later(self.radios.1, now_s));
            self.count(Subsystem::StoredPlaylist);
        }
    }

    /// Records a change of the library, with which its playlist files may have changed.
    pub(super) fn handle_library(&mut self, has_files: bool) {
        if std::mem::replace(&mut self.has_files, has_files) || has_files {
            self.count(Subsystem::StoredPlaylist);
        }
    }

    pub(super) fn handle_scanning(&mut self, is_scanning: bool) {
        let was_updating = self.updating().is_some();
        self.is_scanning = is_scanning;
        if was_updating != self.updating().is_some() {
            self.job += u32::from(is_scanning);
            self.count(Subsystem::Update);
        }
    }

    /// Records that a client has requested a scan. Returns the scan's number.
    pub(super) fn request_update(&mut self) -> u32 {
        self.job = self.job % i32::MAX as u32 + 1;
        self.is_requested = true;
        self.count(Subsystem::Update);
        self.job
    }

    /// Ends the request for this scan once it has had time to begin. A scan that finds nothing may never be reported as running.
    pub(super) fn end_request(&mut self, job: u32) {
        if job == self.job {
            self.is_requested = false;
            self.count(Subsystem::Update);
        }
    }

    /// The number of the scan that is running.
    pub(super) fn updating(&self) -> Option<u32> {
        (self.is_requested || self.is_scanning).then_some(self.job)
    }

    /// When a playlist changed, in seconds since 1970. Any other name stands for the radios.
    pub(super) fn playlist_s(&self, name: &str) -> u64 {
        self.playlists
            .get(name)
            .map_or(self.radios.1, |known| known.1)
    }

    fn count(&mut self, subsystem: Subsystem) {
        self.changes[subsystem as usize] += 1;
    }
}

/// A new time stamp, which differs from the last one even within the same second.
fn later(last_s: u64, now_s: u64) -> u64 {
    now_s.max(last_s + 1)
}

#[cfg(test)]
mod tests {
    use super::super::view::tests::{news, queue};
    use super::*;

    #[test]
    fn the_database_changes_with_the_library_and_the_loose_songs() {
        let mut stamps = Stamps::default();
        for (revision, letters, changes) in
            [(1, "Ab", 1), (1, "bAzx", 1), (2, "Ab", 2), (2, "Abc", 3)]
        {
            stamps.handle_database(revision, &news(queue(letters), vec![]), 100);
            assert_eq!(
                stamps.changes[Subsystem::Database as usize],
                changes,
                "{letters}"
            );
        }
        assert_eq!(stamps.database_s, 102);
    }

    #[test]
    fn an_update_lasts_until_its_scan_has_ended() {
        let mut stamps = Stamps::default();
        let (first, second) = (stamps.request_update(), stamps.request_update());
        stamps.end_request(first);
        assert_eq!(stamps.updating(), Some(second));
        stamps.handle_scanning(true);
        stamps.end_request(second);
        assert_eq!(stamps.updating(), Some(second));
        let before = stamps.changes;
        stamps.handle_scanning(false);
        assert!(stamps.updating().is_none() && stamps.changes != before);
        stamps.handle_scanning(true);
        assert_eq!(stamps.updating(), Some(second + 1));
    }
}
