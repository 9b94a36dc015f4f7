//! What a backup holds and leaves out, and how its songs are found in another library.
//!
//! A song's id is a hash of its computer and its path, so it means nothing on a new computer. A backup therefore also has each song's
//! fingerprint, which is the same wherever the file is.

use std::collections::{BTreeMap, BTreeSet};

use crate::reporting::monitor::problem::list;
use lanradio_catalog::{Catalog, FormerSongs, Song, SongId};
use lanradio_core::site::{Saved, logins};
use lanradio_sys::system::advice::{SETTINGS_FILE, STATE_FOLDERS};
use lanradio_timetable::sounds::Recording;
use lanradio_wire::site::{Key, Value};

/// The most bytes of sounds, so that the file stays within its limit. Only a site that was split can have more.
const MAX_SOUND_BYTES: usize = 32 << 20;

/// The name of each sound, and its recording if this computer has that.
pub(crate) type Sounds = Vec<(String, Option<Recording>)>;

/// The contents of a backup.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Contents {
    /// The values of the site's document.
    pub(super) values: Vec<(Key, Value)>,
    /// The songs of the playlists, and the uploads.
    pub(super) songs: FormerSongs,
    pub(super) sounds: Vec<Recording>,
    /// Sentences about what the backup lacks, by topic.
    pub(super) left_out: BTreeMap<String, String>,
}

impl Contents {
    /// Collects a backup. `sounds` is `None` if this node has no timetable.
    pub(super) fn new(
        values: Vec<(Key, Value)>,
        catalog: &Catalog,
        sounds: Option<Sounds>,
    ) -> Contents {
        let mut backup = Contents {
            values,
            ..Contents::default()
        };
        backup.leave_out("files", format!("A backup has no music files, uploads, queues, passphrase or settings files. Keep your own \
                 copy of the music folders and of {SETTINGS_FILE}, and write down the passphrase."));
        backup.add_songs(catalog);
        match sounds {
            Some(sounds) => backup.add_sounds(sounds),
            None => backup.leave_out(
                "sounds",
                "It has no sounds. Use lanradio site export to get them.".into(),
            ),
        }
        backup
    }

    /// Takes the logins out of the radios' addresses, for a reader who has not given the site's password.
    pub(super) fn hide_logins(&mut self) {
        if let Some(names) = remove_logins(Saved::radios_in_backup(&mut self.values)) {
            let note = format!(
                "It lacks the logins of these radios: {names}. A backup has them if it is made with the site's password, or while lanradio is stopped."
            );
            self.leave_out("logins", note);
        }
    }

    /// Gives the playlists the ids that their songs have in `catalog`, and keeps only those `songs` that it lacks.
    pub(super) fn find_songs(&mut self, catalog: &Catalog) {
        let found = catalog.recognise(&self.songs);
        for (key, value) in &mut self.values {
            if let Some(songs) = Saved::songs_in_backup(key, value) {
                let present_id = |id: u64| found.get(&SongId(id)).map_or(id, |id| id.0);
                *value =
                    Saved::songs_for_backup(&Vec::from_iter(songs.into_iter().map(present_id)));
            }
        }
        self.songs = self
            .songs
            .only(|id| !found.contains_key(&id) && catalog.song(id).is_none());
    }

    /// Sentences about the songs that [`Contents::find_songs`] has not found.
    pub(super) fn missing_songs(&self, catalog: &Catalog) -> Vec<String> {
        let mut sentences = Vec::new();
        for (name, mut songs) in self.playlists() {
            let total = songs.len();
            songs.retain(|id| catalog.song(*id).is_none());
            if songs.is_empty() {
                continue;
            }
            let lack = format!(
                "The playlist {name} lacks songs ({} of {total})",
                songs.len()
            );
            let titles = songs
                .iter()
                .filter_map(|id| Some(&*self.songs.get(*id)?.title));
            sentences.push(match list(titles) {
                Some(titles) => {
                    format!("{lack}: {titles}. They return once their files are in the library or are uploaded again.")
                }
                None => format!("{lack}, and this backup does not say which. Add them again unless they return when the music has been scanned."),
            });
        }
        let listed = self.playlist_songs();
        let uploads = self.songs.iter().filter(|(id, _)| !listed.contains(id));
        if let Some(titles) = list(uploads.map(|(_, song)| &*song.title)) {
            sentences.push(format!(
                "Uploaded songs are missing: {titles}. Upload them again."
            ));
        }
        sentences
    }

    fn add_songs(&mut self, catalog: &Catalog) {
        let listed = self.playlist_songs();
        let uploads: Vec<_> = catalog
            .songs()
            .filter(Song::is_uploaded)
            .map(|song| song.id())
            .collect();
        let described = listed
            .iter()
            .chain(&uploads)
            .filter_map(|id| Some((*id, catalog.describe(*id)?)));
        self.songs = described.collect();
        let count = uploads.len();
        if count > 0 {
            self.leave_out("uploads", format!("It leaves out the uploaded songs, of which the site has {count}. To keep them, copy the \
                 folder uploads from the computer that received them: it is below {STATE_FOLDERS}."));
        }
        let unknown = listed
            .iter()
            .filter(|id| self.songs.get(**id).is_none())
            .count();
        if unknown > 0 {
            let note = format!(
                "This computer does not know {unknown} of the playlists' songs, so new computers will not find them. Make another backup while the computers with the music are running."
            );
            self.leave_out("songs", note);
        }
    }

    fn add_sounds(&mut self, sounds: Sounds) {
        let mut lacking = Vec::new();
        let mut bytes = 0;
        for (name, recording) in sounds {
            bytes += recording.as_ref().map_or(0, |sound| sound.to_file().len());
            match recording.filter(|_| bytes <= MAX_SOUND_BYTES) {
                Some(sound) if self.sounds.contains(&sound) => {}
                Some(sound) => self.sounds.push(sound),
                None => lacking.push(name),
            }
        }
        if let Some(names) = list(lacking.iter().map(String::as_str)) {
            self.leave_out(
                "sounds",
                format!("Keep the files of these sounds, which it lacks: {names}."),
            );
        }
    }

    fn leave_out(&mut self, topic: &str, note: String) {
        self.left_out.insert(topic.into(), note);
    }

    fn playlists(&self) -> impl Iterator<Item = (&str, Vec<SongId>)> {
        self.values.iter().filter_map(|(key, value)| {
            let songs = Saved::songs_in_backup(key, value)?;
            Some((key.row.as_str(), songs.into_iter().map(SongId).collect()))
        })
    }

    fn playlist_songs(&self) -> BTreeSet<SongId> {
        self.playlists().flat_map(|(_, songs)| songs).collect()
    }
}

/// Takes the logins out of the radios of a backup that a site without a passphrase restores. Returns a sentence about that.
pub(super) fn refuse_logins<'a>(
    radios: impl Iterator<Item = (&'a str, &'a mut String)>,
) -> Option<String> {
    let names = remove_logins(radios)?;
    Some(format!(
        "The logins of these radios were not restored: {names}. Give the site a passphrase, and restore the backup again."
    ))
}

/// Returns the names of the radios that had a login, as a list.
fn remove_logins<'a>(radios: impl Iterator<Item = (&'a str, &'a mut String)>) -> Option<String> {
    let mut names = Vec::new();
    for (name, address) in radios.filter(|(_, address)| logins::has_login(address)) {
        *address = logins::without_login(address);
        names.push(name);
    }
    list(names.into_iter())
}
