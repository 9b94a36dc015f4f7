//! The search for a song's file: on this computer, on the nodes that offer it, and then among the cached copies.
//!
//! Another node's file is never fetched: that node encodes it, as a [`Host`].

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use super::client::Holder;
use super::holders::{self, DISK_TIMEOUT, Offering, holders, offering};
use super::{SiteLibrary, artwork, serving};
use crate::network::http_client::FetchError;
use crate::sources::album::place_of_song;
use crate::sources::encoder::album_level;
use crate::sources::item::{Find, Host, Item, Located, Lookup};
use crate::sources::upload::spool::Spool;
use lanradio_catalog::SongId;
use lanradio_media::picture::Picture;
use lanradio_media::source::{Survey, album_survey};
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;

/// How long a song waits for a holder that fails while it encodes. A service restarts within this time.
const RESUMES_WITHIN: Duration = Duration::from_secs(15);
/// The delay between two attempts to continue the song.
const RESUME_EVERY: Duration = Duration::from_millis(500);
/// The largest copy: more than an hour at 128 kbit/s.
const MAX_COPY_BYTES: usize = 64 << 20;
/// How long a copy may make no progress. Its holder reads and verifies all of it first.
const COPY_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest survey.
const MAX_JSON_BYTES: usize = 4_096;

/// The lookup for one song of the library.
#[derive(Clone, Debug)]
struct SongLookup {
    library: SiteLibrary,
    song: SongId,
    /// Keeps an upload of this process from being evicted while a queue needs it.
    _upload: Option<Arc<Spool>>,
    /// Another node has asked for the song, so only this process's file will do.
    is_for_node: bool,
}

/// A node that encodes its files for this one.
struct EncodingNode {
    library: SiteLibrary,
    holder: Holder,
    /// The latest song that it was given.
    song: SongId,
}

/// The item of an available song. It never blocks.
pub(super) fn item(library: &SiteLibrary, id: SongId) -> Option<Item> {
    item_for(library, id, false)
}

/// Responds to another node's request for an encoder of this process's files. It blocks.
pub(crate) fn encode(library: &SiteLibrary, encoder: u64, body: &[u8]) -> io::Result<Vec<u8>> {
    let shared = library.shared.as_ref().ok_or(ErrorKind::NotFound)?;
    let library = library.clone();
    let item_of = move |song| item_for(&library, song, true);
    shared.hosted.respond(encoder, body, item_of)
}

fn item_for(library: &SiteLibrary, id: SongId, is_for_node: bool) -> Option<Item> {
    let snapshot = library.snapshot();
    let song = snapshot
        .catalog
        .song(id)
        .filter(|song| song.is_available() && !hangs_everywhere(library, id))?;
    let lookup = SongLookup {
        library: library.clone(),
        song: id,
        _upload: snapshot.upload_of(id),
        is_for_node,
    };
    Some(Item {
        path: format!("library/{}", song.path()).into(),
        title: Some(song.title().into()),
        artist: Some(song.artist().into()),
        lookup: Some(Lookup::new(lookup)),
        ..Item::default()
    })
}

/// Whether a node offers a file of the song that is not known to hang. A cached copy does not count.
pub(super) fn has_file(library: &SiteLibrary, song: SongId) -> bool {
    let is_offered = library.is_offered_here(song) || !holders::hanging(library, song).is_empty();
    is_offered && !hangs_everywhere(library, song)
}

/// Whether some nodes offer a song, and all of their files are known to hang.
fn hangs_everywhere(library: &SiteLibrary, song: SongId) -> bool {
    let files = [
        serving::hanging(library, song),
        holders::hanging(library, song),
    ]
    .concat();
    !files.is_empty() && files.iter().all(|hangs| *hangs)
}

impl Find for SongLookup {
    fn song(&self) -> SongId {
        self.song
    }

    fn find(&self) -> io::Result<Located> {
        let mut failure = match serving::readable(&self.library, self.song) {
            Ok(item) => return Ok(Located::File(item)),
            Err(error) if self.is_for_node => return Err(error),
            Err(error) => error,
        };
        for mut offering in offering(&self.library, self.song) {
            if let Err(error) = offering.check() {
                failure = error;
                continue;
            }
            let node = EncodingNode {
                library: self.library.clone(),
                holder: offering.holder,
                song: self.song,
            };
            return Ok(Located::Remote(Box::new(node), offering.file));
        }
        let mut files = self.library.snapshot().files_of(self.song).into_iter();
        let copy = files.find_map(|file| self.copy(file));
        copy.map(Located::Copy).ok_or(failure)
    }

    fn artwork(&self) -> Option<Picture> {
        // The other node fetches the picture separately.
        if self.is_for_node {
            return None;
        }
        artwork::for_encoder(&self.library, self.song)
    }

    fn album(&self) -> Option<String> {
        Some(self.library.catalog().song(self.song)?.album().to_owned())
    }

    fn survey_album(&self, max_tracks: usize) -> Option<Survey> {
        let catalog = self.library.catalog();
        let own = catalog.song(self.song)?;
        let album = catalog.album(own.album_id()?)?;
        let songs: Vec<_> = album
            .songs()
            .filter(|song| place_of_song(own).is_mastered_with(place_of_song(*song)))
            .map(|song| (song.id(), song.frames()))
            .collect();
        let chosen = album_level::sample(&songs, max_tracks);
        let among = chosen.len() as u32;
        let measure = |&(song, frames): &(SongId, u64)| Some((self.survey(song, among)?, frames));
        let available = chosen.filter(|(song, _)| has_file(&self.library, *song));
        album_survey(&available.filter_map(measure).collect::<Vec<_>>())
    }
}

impl SongLookup {
    /// Measures a song as one of `among` tracks, on a computer that has its file.
    fn survey(&self, song: SongId, among: u32) -> Option<Survey> {
        serving::survey(&self.library, song, among).unwrap_or_else(|_| {
            let mut offers = offering(&self.library, song).into_iter();
            offers.find_map(|mut offering| survey_on(&mut offering.holder, offering.file, among))
        })
    }

    /// A cached copy that was made from one of the song's files.
    fn copy(&self, song: SongId) -> Option<Vec<u8>> {
        let location = song.location();
        let fetch = |mut holder: Holder| {
            holder
                .get(&format!("songs/{song}/copy"), MAX_COPY_BYTES, COPY_TIMEOUT)
                .ok()
        };
        let others = holders(&self.library, |one| {
            one.copies.binary_search(&location).is_ok()
        });
        let own = serving::copy(&self.library, song).ok();
        own.or_else(|| others.into_iter().find_map(fetch))
    }
}

impl Host for EncodingNode {
    fn file_of(&mut self, song: SongId) -> Option<SongId> {
        let mut offers = offering(&self.library, song).into_iter();
        let mut own = offers.find(|offering| offering.holder.is_same_node(&self.holder))?;
        own.check().ok()?;
        self.song = song;
        Some(own.file)
    }

    /// Gives up early if the song can be encoded afresh: by another node, or by this one after it has lost the encoder in a restart.
    fn request(&mut self, encoder: u64, body: &[u8]) -> io::Result<Vec<u8>> {
        let clock = Clock::new();
        let began = clock.now();
        loop {
            let error = match self.holder.encode(encoder, body.to_vec()) {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            let is_refused = matches!(error, FetchError::Refused { status: 404, .. });
            let can_start_anew = |mut other: Offering| {
                (is_refused || !other.holder.is_same_node(&self.holder)) && other.check().is_ok()
            };
            let mut offers = offering(&self.library, self.song).into_iter();
            if clock.now().since(began) >= RESUMES_WITHIN || offers.any(can_start_anew) {
                return Err(io::Error::other(error));
            }
            thread::rest(RESUME_EVERY);
        }
    }

    fn notify(&mut self, encoder: u64, body: Vec<u8>) {
        let _ = self.holder.encode(encoder, body);
    }

    fn another(&self) -> Box<dyn Host> {
        Box::new(EncodingNode {
            library: self.library.clone(),
            holder: self.holder.another(),
            song: self.song,
        })
    }
}

/// Asks a node to measure its file of a song, as one of `among` tracks.
fn survey_on(holder: &mut Holder, song: SongId, among: u32) -> Option<Survey> {
    let path = format!("songs/{song}/survey?among={among}");
    serde_json::from_slice(&holder.get(&path, MAX_JSON_BYTES, DISK_TIMEOUT).ok()?).ok()?
}
