//! The jobs that read and write encoded songs: one file for each, in `songs`.
//!
//! A file's name identifies its song, so a starting node knows its cache without opening any file.

use std::fmt;

use crate::base::storage::disk::{self, Disk};
use crate::base::storage::{Format, StorageError};
use lanradio_core::resume::stored_song::StoredSong;
use lanradio_core::station::queue::{Entry, Finished, SourceId};
use lanradio_media::frame_store::WholeTrack;
use lanradio_media::picture::Picture;

const FOLDER: &str = "songs";
const FORMAT: Format = Format {
    kind: "song",
    version: 1,
};
/// The largest file: more than four hours at 128 kbit/s. A job holds a song in memory up to three times.
pub(super) const MAX_SONG_BYTES: u64 = 256 << 20;
/// A name's last number is its extras plus this multiple of its levelling. The names of earlier formats thus stay valid.
const LEVELLING_FACTOR: u8 = 16;

/// Identifies a song regardless of its encoding: by its source file if that is known, and otherwise by its entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SongKey(u128);

/// The name of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SongName {
    pub(super) key: SongKey,
    /// The start of the encoding's hash.
    pub(super) hash: u64,
    /// The number of joints and pictures in the file. Some of them exist only after the song is finished.
    pub(super) extras: u8,
    /// `None` if an earlier release or another node has encoded the song.
    pub(super) levelling: Option<Levelling>,
    /// The first frame. It is 0, and left out of the name, unless the encoding is partial.
    pub(super) first_frame: u64,
}

/// What the gain of an encoding was chosen for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Levelling {
    Song = 1,
    Album = 2,
}

/// Work on the cache.
#[derive(Debug)]
pub(crate) enum SongJob {
    List,
    /// Deletes these files, and then writes the song, if there is one.
    Write(Vec<SongName>, Option<(SongName, Box<StoredSong>)>),
    Read(SongName),
    /// Reads a file only to find out whether it is intact.
    Check(SongName),
}

/// The result of a job.
#[derive(Debug)]
pub(crate) enum SongDone {
    /// The files with their sizes, oldest first, and the free space.
    Listed(Vec<(SongName, u64)>, Option<u64>),
    /// The size of the new file, and the free space.
    Written(u64, Option<u64>),
    /// The song; `None` if its file has gone.
    Read(Option<Box<Loaded>>),
    /// Whether the file is still there.
    Checked(bool),
}

/// A song that has been read and verified.
#[derive(Debug)]
pub(crate) struct Loaded {
    /// Its description and joints.
    pub(super) song: StoredSong,
    pub(super) track: WholeTrack,
    pub(super) picture: Option<Picture>,
}

impl SongKey {
    pub(super) fn of(entry: &Entry) -> SongKey {
        SongKey(
            entry
                .source
                .map_or(u128::from_be_bytes(entry.id.0), |source| source.0.into()),
        )
    }

    /// The song's source file, if that is known.
    pub(super) fn source(self) -> Option<SourceId> {
        self.0.try_into().ok().map(SourceId)
    }
}

impl SongName {
    /// The part of an encoding's hash that a name holds.
    pub(super) fn hash_of(finished: Finished) -> u64 {
        u64::from_be_bytes(std::array::from_fn(|at| finished.hash[at]))
    }

    /// Whether this file is worth writing in place of the `known` one of its song: it is more complete, or is levelled anew.
    pub(super) fn replaces(self, known: SongName) -> bool {
        if self.first_frame != known.first_frame {
            return self.first_frame < known.first_frame;
        }
        known.hash == self.hash && known.extras < self.extras
            || self.levelling.is_some() && self.levelling != known.levelling
    }

    fn parse(name: &str) -> Option<SongName> {
        let mut parts = name.split('-');
        let (key, hash) = (parts.next()?, parts.next()?);
        let number: u8 = parts.next()?.parse().ok()?;
        let parsed = SongName {
            key: SongKey(u128::from_str_radix(key, 16).ok()?),
            hash: u64::from_str_radix(hash, 16).ok()?,
            extras: number % LEVELLING_FACTOR,
            levelling: [Levelling::Song, Levelling::Album]
                .into_iter()
                .find(|levelling| *levelling as u8 == number / LEVELLING_FACTOR),
            first_frame: parts.next().map_or(Ok(0), str::parse).ok()?,
        };
        (parsed.to_string() == name).then_some(parsed)
    }

    fn path(self) -> String {
        format!("{FOLDER}/{self}")
    }
}

impl fmt::Display for SongName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let levelling = self.levelling.map_or(0, |levelling| levelling as u8);
        write!(
            out,
            "{:032x}-{:016x}-{}",
            self.key.0,
            self.hash,
            self.extras + LEVELLING_FACTOR * levelling
        )?;
        if self.first_frame > 0 {
            write!(out, "-{}", self.first_frame)?;
        }
        Ok(())
    }
}

/// Runs a job. It blocks.
pub(crate) fn run(disk: &dyn Disk, job: SongJob) -> Result<SongDone, StorageError> {
    match job {
        SongJob::List => {
            let files = disk::tidy(disk, FOLDER, FORMAT)?.into_iter();
            let songs = files.filter_map(|file| Some((SongName::parse(&file.name)?, file.bytes)));
            Ok(SongDone::Listed(songs.collect(), disk.free_bytes()))
        }
        SongJob::Write(evicted, song) => {
            for name in evicted {
                match disk.remove(&name.path(), FORMAT) {
                    Ok(()) | Err(StorageError::Newer(_)) => {}
                    Err(error) => return Err(error),
                }
            }
            let bytes = song.map_or(Ok(0), |(name, song)| write(disk, name, &song))?;
            Ok(SongDone::Written(bytes, disk.free_bytes()))
        }
        SongJob::Read(name) => load(disk, name).map(SongDone::Read),
        SongJob::Check(name) => load(disk, name).map(|song| SongDone::Checked(song.is_some())),
    }
}

/// Reads a song with its packets. A damaged file is not deleted here, because the cache handles that. It blocks.
pub(crate) fn read(disk: &dyn Disk, name: SongName) -> Option<StoredSong> {
    StoredSong::parse(&disk.read(&name.path(), FORMAT, MAX_SONG_BYTES).ok()??)
}

fn load(disk: &dyn Disk, name: SongName) -> Result<Option<Box<Loaded>>, StorageError> {
    disk::load(disk, &name.path(), FORMAT, MAX_SONG_BYTES, |bytes| {
        parse(name, bytes)
    })
}

/// Writes a song, and returns the file's size. A copy that does not match its hash is not written, and yields 0.
fn write(disk: &dyn Disk, name: SongName, song: &StoredSong) -> Result<u64, StorageError> {
    if track_of(song).is_none() {
        return Ok(0);
    }
    let bytes = song.to_bytes();
    disk.replace(&name.path(), FORMAT, &bytes)?;
    Ok(bytes.len() as u64)
}

fn parse(name: SongName, bytes: &[u8]) -> Option<Box<Loaded>> {
    let mut song = StoredSong::parse(bytes)
        .filter(|song| song.finished().map(SongName::hash_of) == Some(name.hash))?;
    let track = track_of(&song)?;
    let picture = Picture::of(&song.artwork);
    song.audio = Default::default();
    song.artwork = Vec::new();
    Some(Box::new(Loaded {
        song,
        track,
        picture,
    }))
}

fn track_of(song: &StoredSong) -> Option<WholeTrack> {
    let Finished { frames, hash } = song.finished()?;
    WholeTrack::verified(song.audio.iter(), song.first_frame()..frames, hash)
}
