//! The survey of an album whose tags state no album gain.
//!
//! The result depends on the album, and not on which of its tracks are queued. Tracks therefore meet without a step whenever and wherever
//! they were encoded. An album of files consists of the files in a song's folder, or in the folders of all discs, that were mastered with it.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use crate::sources::files::names::{is_clutter, is_music};
use lanradio_catalog::disc_number;
use lanradio_media::source::{Source, Survey, album_survey};
use lanradio_sys::shares;

/// The most tracks that are measured.
const MAX_TRACKS: usize = 12;
/// The same for tracks that ffmpeg decodes, because it starts twice for each.
const MAX_EXTERNAL_TRACKS: usize = 4;
/// The most entries of a folder that are considered.
const MAX_ENTRIES: usize = 20_000;

/// The most tracks to measure on the album of `song`.
pub(super) fn max_tracks(song: &Source) -> usize {
    if song.is_external() {
        MAX_EXTERNAL_TRACKS
    } else {
        MAX_TRACKS
    }
}

/// At most `count` of the `tracks`, at even distances from the first to the last.
pub(crate) fn sample<T>(tracks: &[T], count: usize) -> impl ExactSizeIterator<Item = &T> {
    let count = count.min(tracks.len());
    (0..count).map(move |n| &tracks[n * (tracks.len() - 1) / (count - 1).max(1)])
}

/// Measures the album of the song in `file`. `open` opens a file if it is on that album. `None` if the song is not among the music of its folder.
pub(super) fn survey_folder(
    file: &Path,
    max_tracks: usize,
    open: impl Fn(&Path) -> Option<Source>,
) -> Option<Survey> {
    let file = std::path::absolute(file).ok()?;
    let files = shares::run(&file, music_beside).ok()?;
    let own = files.iter().position(|other| *other == file)?;
    let track = |file: &PathBuf| open(file);
    let survey = |files: &[PathBuf]| -> Vec<(Survey, u64)> {
        let chosen = sample(files, max_tracks);
        let count = chosen.len() as u32;
        let measure = |source: Source| {
            let length = source.known_samples().unwrap_or(0);
            Some((source.surveyed_among(count)?, length))
        };
        chosen.filter_map(track).filter_map(measure).collect()
    };
    let mut tracks = survey(&files);
    // In a large folder of several albums, the names of an album's files usually sort together.
    if files.len() > max_tracks && 4 * tracks.len() < 3 * max_tracks {
        let first = files[..own].partition_point(|file| track(file).is_none());
        let end = own + files[own..].partition_point(|file| track(file).is_some());
        tracks = survey(&files[first..end]);
    }
    album_survey(&tracks)
}

/// The music files in the folder of `file`, in order. If that folder is a disc, those of the other discs are included.
fn music_beside(file: &Path) -> io::Result<Vec<PathBuf>> {
    let is_disc = |folder: &Path| {
        folder
            .file_name()
            .is_some_and(|name| disc_number(&name.to_string_lossy()).is_some())
    };
    let folder = file.parent().unwrap_or(file);
    let mut files = match folder.parent().filter(|_| is_disc(folder)) {
        Some(album) => {
            let discs = entries(album)?.filter(|folder| is_disc(folder));
            let files = discs.filter_map(|disc| entries(&disc).ok()).flatten();
            files.take(MAX_ENTRIES).collect()
        }
        None => entries(folder)?.collect::<Vec<_>>(),
    };
    files.retain(|file| is_music(file));
    alphanumeric_sort::sort_path_slice(&mut files);
    Ok(files)
}

fn entries(folder: &Path) -> io::Result<impl Iterator<Item = PathBuf> + use<>> {
    let entries = fs::read_dir(folder)?
        .map_while(Result::ok)
        .take(MAX_ENTRIES);
    let entries = entries.inspect(|_| shares::step());
    Ok(entries
        .filter(|entry| !is_clutter(&entry.file_name()))
        .map(|entry| entry.path()))
}

#[cfg(test)]
mod tests {
    use std::f32::consts::TAU;

    use super::*;
    use crate::base::storage::folder::tests::Scratch;
    use crate::sources::encoder::Encoding;
    use crate::sources::item::Item;

    /// Writes a mono WAV with the tags of a numbered track and one second of a tone.
    fn write(file: &Path, artist: &str, db: f32) {
        let chunk = |name: &[u8], content: &[u8]| {
            [name, &(content.len() as u32).to_le_bytes(), content].concat()
        };
        let sample =
            |n: u16| (32_767.0 * 10f32.powf(db / 20.0) * (TAU * f32::from(n) / 48.0).sin()) as i16;
        let samples: Vec<u8> = (0..48_000).map(sample).flat_map(i16::to_le_bytes).collect();
        let chunks = [
            b"WAVE".to_vec(),
            chunk(b"fmt ", b"\x01\0\x01\0\x80\xBB\0\0\0\x77\x01\0\x02\0\x10\0"),
            chunk(
                b"LIST",
                &[
                    b"INFO".to_vec(),
                    chunk(b"IPRD", b"Unknown Album "),
                    chunk(b"IART", artist.as_bytes()),
                    chunk(b"IPRT", b"01"),
                ]
                .concat(),
            ),
            chunk(b"data", &samples),
        ];
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, chunk(b"RIFF", &chunks.concat())).unwrap();
    }

    /// The peak in dBFS of a track that is opened by itself, to be played in its album.
    fn level(file: PathBuf) -> f32 {
        let item = Item {
            is_in_album: true,
            ..file.into()
        };
        let encoding = Encoding {
            levels: true,
            ..Encoding::default()
        };
        let mut source = encoding.open(&item).unwrap().source;
        let mut samples = Vec::new();
        while source.read(&mut samples).unwrap() > 0 {}
        20.0 * samples.into_iter().fold(0.0, f32::max).log10()
    }

    #[test]
    fn tracks_keep_their_relative_levels_across_discs_and_among_other_artists() {
        let folder = Scratch::new("album-level");
        let mut tracks = vec![
            ("discs/CD1/1.wav".to_owned(), "Live", -36.0, -48.0),
            ("discs/CD2/1.wav".to_owned(), "Live", -6.0, -18.0),
            ("mixed/a1.wav".to_owned(), "Soft", -50.0, -38.0),
            ("mixed/a2.wav".to_owned(), "Soft", -30.0, -18.0),
        ];
        tracks.extend((0..14).map(|n| (format!("mixed/b{n}.wav"), "Loud", -6.0, -18.0)));
        for (name, album, db, _) in &tracks {
            write(&folder.0.join(name), album, *db);
        }
        for (name, _, _, expected) in &tracks[..5] {
            let db = level(folder.0.join(name));
            assert!((db - expected).abs() < 0.2, "{name}: {db}");
        }
    }
}
