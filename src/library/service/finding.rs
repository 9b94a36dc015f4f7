//! The search for a song's file: on this computer, on the nodes that offer it, and then among the cached copies.
//!
//! Another node's file is read in pieces as the decoder needs them, so the sound starts before a large file has arrived.

use std::io::{self, Cursor, ErrorKind, Read, Seek, SeekFrom};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::SiteLibrary;
use super::client::Holder;
use super::manifest::Manifest;
use super::serving::{self, Description, MAX_PIECE_BYTES};
use crate::sources::item::{Find, Item, Located, Lookup, Part, Stream};
use crate::sources::upload::spool::Spool;
use lanradio_catalog::SongId;
use lanradio_media::picture::Picture;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_wire::cover::MAX_COVER_BYTES;

/// The size of the first piece of a file, and of the first after each seek. Each further piece doubles, up to `MAX_PIECE_BYTES`.
const FIRST_PIECE_BYTES: u64 = 128 << 10;
/// The timeout of one request, which allows for a disk to spin up.
const DISK_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a song waits for a holder that fails in the middle of its file. A service restarts within this time.
const RESUMES_WITHIN: Duration = Duration::from_secs(15);
/// The delay between two attempts to continue the file.
const RESUME_EVERY: Duration = Duration::from_millis(500);
/// The largest copy: more than an hour at 128 kbit/s.
const MAX_COPY_BYTES: usize = 64 << 20;
/// The timeout for a copy, which is fetched in one piece.
const COPY_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest description or survey.
const MAX_JSON_BYTES: usize = 4_096;

/// The lookup for one song of the library.
#[derive(Clone, Debug)]
struct SongLookup {
    library: SiteLibrary,
    song: SongId,
    /// Keeps an upload of this process from being evicted while a queue needs it.
    _upload: Option<Arc<Spool>>,
    /// The holder failed in the middle of the file, and none came back in time.
    is_lost: Arc<AtomicBool>,
}

/// A file on another node.
struct RemoteFile {
    lookup: SongLookup,
    holder: Holder,
    description: Description,
    piece: Cursor<Vec<u8>>,
    /// The file offset of the end of `piece`.
    next: u64,
}

/// The item of an available song.
pub(super) fn item(library: &SiteLibrary, id: SongId) -> Option<Item> {
    let snapshot = library.snapshot();
    let song = snapshot
        .catalog
        .song(id)
        .filter(|song| song.is_available())?;
    let lookup = SongLookup {
        library: library.clone(),
        song: id,
        _upload: snapshot.uploads.get(&id).and_then(|file| file.upgrade()),
        is_lost: Arc::default(),
    };
    Some(Item {
        path: format!("library/{}", song.path()).into(),
        title: Some(song.title().into()),
        artist: Some(song.artist().into()),
        lookup: Some(Lookup::new(lookup)),
        ..Item::default()
    })
}

/// A song's artwork.
pub(super) fn cover(library: &SiteLibrary, song: SongId) -> Option<Picture> {
    library
        .catalog()
        .song(song)
        .filter(|song| song.has_cover())?;
    let fetch = |mut holder: Holder| {
        let bytes = holder.get(
            &format!("songs/{song}/cover"),
            MAX_COVER_BYTES,
            DISK_TIMEOUT,
        );
        Picture::of(&bytes.ok()?)
    };
    let local = serving::cover(library, song).ok();
    local.or_else(|| offering(library, song).into_iter().find_map(fetch))
}

impl Find for SongLookup {
    fn find(&self) -> io::Result<Located> {
        let mut failure = match serving::local(&self.library, self.song) {
            Ok(item) => return Ok(Located::File(item)),
            Err(error) => error,
        };
        for holder in offering(&self.library, self.song) {
            match RemoteFile::open(self, holder) {
                Ok(file) => return Ok(Located::Stream(file.into_stream())),
                Err(error) => failure = error,
            }
        }
        self.copy().map(Located::Stream).ok_or(failure)
    }

    fn cover(&self) -> Option<Picture> {
        cover(&self.library, self.song)
    }

    fn album(&self) -> Option<String> {
        Some(self.library.catalog().song(self.song)?.album().to_owned())
    }

    fn is_lost(&self) -> bool {
        self.is_lost.load(Ordering::Relaxed)
    }
}

impl SongLookup {
    fn copy(&self) -> Option<Stream> {
        let song = self.song;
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
        let bytes = own.or_else(|| others.into_iter().find_map(fetch))?;
        Some(Stream {
            reader: Box::new(Cursor::new(bytes)),
            name: "copy.opus".into(),
            part: None,
            survey: None,
        })
    }
}

impl RemoteFile {
    /// Fetches the description and the first piece.
    fn open(lookup: &SongLookup, mut holder: Holder) -> io::Result<RemoteFile> {
        let bytes = holder.get(
            &format!("songs/{}", lookup.song),
            MAX_JSON_BYTES,
            DISK_TIMEOUT,
        );
        let mut file = RemoteFile {
            lookup: lookup.clone(),
            description: serde_json::from_slice(&bytes.map_err(io::Error::other)?)?,
            holder,
            piece: Cursor::default(),
            next: 0,
        };
        file.fetch()?;
        Ok(file)
    }

    fn into_stream(self) -> Stream {
        let path = format!("songs/{}/survey", self.lookup.song);
        let mut holder = self.holder.another();
        let survey = move || {
            let bytes = holder.get(&path, MAX_JSON_BYTES, DISK_TIMEOUT).ok()?;
            serde_json::from_slice(&bytes).ok()?
        };
        Stream {
            name: format!("song.{}", self.description.extension),
            part: self.description.part.map(|(start, end)| {
                Box::new(Part {
                    start,
                    end,
                    album: None,
                })
            }),
            survey: Some(Box::new(survey)),
            reader: Box::new(self),
        }
    }

    fn fetch(&mut self) -> io::Result<()> {
        let song = self.lookup.song;
        let version = self.description.version;
        let from = self.next;
        let bytes =
            (2 * self.piece.get_ref().len() as u64).clamp(FIRST_PIECE_BYTES, MAX_PIECE_BYTES);
        let path = format!("songs/{song}/file?version={version}&from={from}&bytes={bytes}");
        let piece = self.holder.get(&path, bytes as usize, DISK_TIMEOUT);
        let piece = piece.map_err(io::Error::other)?;
        self.next += piece.len() as u64;
        self.piece = Cursor::new(piece);
        Ok(())
    }

    /// Fetches the next piece from any node that offers the song, since its holder may have restarted on another port.
    fn resume(&mut self, failure: io::Error) -> io::Result<()> {
        let clock = Clock::new();
        let until = clock.now() + RESUMES_WITHIN;
        while clock.now() < until {
            for holder in offering(&self.lookup.library, self.lookup.song) {
                self.holder = holder;
                if self.fetch().is_ok() {
                    return Ok(());
                }
            }
            thread::rest(RESUME_EVERY);
        }
        self.lookup.is_lost.store(true, Ordering::Relaxed);
        Err(failure)
    }
}

impl Read for RemoteFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // Decoders may read again after an error. They must neither wait again nor mistake the loss for the end of the file.
        if self.lookup.is_lost() {
            return Err(io::Error::other("its computer or disk has gone away"));
        }
        let is_used_up = self.piece.position() >= self.piece.get_ref().len() as u64;
        if is_used_up && self.next < self.description.bytes {
            self.fetch().or_else(|failure| self.resume(failure))?;
        }
        self.piece.read(buffer)
    }
}

impl Seek for RemoteFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let start = self.next - self.piece.get_ref().len() as u64;
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(offset) => self.description.bytes.checked_add_signed(offset),
            SeekFrom::Current(offset) => (start + self.piece.position()).checked_add_signed(offset),
        };
        let position = position.filter(|at| *at <= i64::MAX as u64);
        let position = position.ok_or(ErrorKind::InvalidInput)?;
        if (start..=self.next).contains(&position) {
            self.piece.set_position(position - start);
        } else {
            self.piece = Cursor::default();
            self.next = position;
        }
        Ok(position)
    }
}

/// The other nodes that offer a song's file.
fn offering(library: &SiteLibrary, song: SongId) -> Vec<Holder> {
    let volumes: Vec<_> = library.catalog().volumes_of(song).collect();
    holders(library, |manifest| {
        volumes.iter().any(|id| manifest.offers(*id))
    })
}

fn holders(library: &SiteLibrary, is_holder: impl Fn(&Manifest) -> bool) -> Vec<Holder> {
    let snapshot = library.snapshot();
    let peers = snapshot
        .peers
        .iter()
        .filter(|(_, manifest)| is_holder(manifest));
    let holder = |(addr, _): &(SocketAddr, _)| Some(Holder::new(library.shared.as_ref()?, *addr));
    peers.filter_map(holder).collect()
}
