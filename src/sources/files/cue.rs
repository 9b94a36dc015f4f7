//! Parser for cue sheets, which divide the files of an album into tracks.
//!
//! A track runs from its `INDEX 01` to that of the next track in the same file. Gaps thus belong to the track before them, and an album plays
//! without a break. The first track of a file also has whatever comes before its `INDEX 01`.

use std::collections::BTreeMap;
use std::time::Duration;

use super::playlists::text::Text;
use crate::base::error::music::{CueError, MAX_CUE_TRACKS};
use lanradio_media::tags::clean;

/// Times are given in minutes, seconds and CD sectors.
pub(super) const SECTORS_PER_SECOND: u32 = 75;
/// The remarks that are tags.
const TAGS: [&str; 3] = ["GENRE", "DATE", "DISCNUMBER"];

/// An album.
#[derive(Debug, Default)]
pub(super) struct Sheet {
    pub(super) title: Option<String>,
    pub(super) performer: Option<String>,
    /// The names and values of the album's remarks that are [`TAGS`]. The last of each name counts.
    pub(super) remarks: BTreeMap<&'static str, String>,
    /// The files that have audio tracks, in order.
    pub(super) files: Vec<File>,
}

/// A `FILE` command and its tracks.
#[derive(Debug)]
pub(super) struct File {
    /// As written in the sheet.
    pub(super) name: String,
    pub(super) tracks: Vec<Track>,
}

/// An audio track.
#[derive(Debug, Default)]
pub(super) struct Track {
    /// Its position in the sheet, from 1.
    pub(super) number: usize,
    pub(super) title: Option<String>,
    pub(super) performer: Option<String>,
    pub(super) start: Duration,
    /// `None` is the end of the file.
    pub(super) end: Option<Duration>,
}

/// A `TRACK` command and what follows it.
#[derive(Default)]
struct Draft {
    track: Track,
    is_audio: bool,
    /// The file that was current at `INDEX 01`. Some rippers put `INDEX 00` in the file before.
    file: Option<String>,
}

/// Parses a sheet in any text encoding. Unknown commands are ignored.
pub(super) fn parse(bytes: &[u8]) -> Result<Sheet, CueError> {
    let text = Text::new(bytes)?;
    let mut sheet = Sheet::default();
    let mut file = None;
    let mut drafts: Vec<Draft> = Vec::new();
    for line in text.lines() {
        let Some(at) = line.iter().position(u8::is_ascii_whitespace) else {
            continue;
        };
        let command = line[..at].to_ascii_uppercase();
        let value = line[at..].trim_ascii();
        let name = || clean(unquoted(&text.decode(value)));
        let number = drafts.len();
        match (&command[..], drafts.last_mut()) {
            (b"FILE", _) => file = Some(file_name(&text.decode(value)).to_owned()),
            (b"TRACK", _) if number == MAX_CUE_TRACKS => return Err(CueError::TooLong),
            (b"TRACK", _) => {
                let mut draft = Draft::default();
                draft.track.number = number + 1;
                draft.is_audio = !text.decode(value).to_uppercase().contains("MODE");
                drafts.push(draft);
            }
            (b"TITLE", None) => sheet.title = name(),
            (b"TITLE", Some(draft)) => draft.track.title = name(),
            (b"PERFORMER", None) => sheet.performer = name(),
            (b"PERFORMER", Some(draft)) => draft.track.performer = name(),
            (b"REM", None) => sheet.remarks.extend(tag_in(&text.decode(value))),
            (b"INDEX", Some(draft)) => {
                if let Some(start) = start_of(&text.decode(value)) {
                    draft.track.start = start;
                    draft.file.clone_from(&file);
                }
            }
            _ => {}
        }
    }
    let data = drafts.iter().filter(|draft| !draft.is_audio);
    let data_tracks = Vec::from_iter(data.map(|draft| draft.track.number));
    sheet.files = files_of(drafts)?;
    for first in sheet
        .files
        .iter_mut()
        .filter_map(|file| file.tracks.first_mut())
    {
        if !data_tracks.contains(&(first.number - 1)) {
            first.start = Duration::ZERO;
        }
    }
    Ok(sheet)
}

/// Groups the audio tracks by file, and ends each where the next track begins.
fn files_of(drafts: Vec<Draft>) -> Result<Vec<File>, CueError> {
    let mut files: Vec<File> = Vec::new();
    for draft in drafts {
        let track = draft.track;
        let name = draft.file.ok_or(CueError::BadTrack(track.number))?;
        let mut file = files.last_mut().filter(|file| file.name == name);
        if let Some(previous) = file.as_mut().and_then(|file| file.tracks.last_mut()) {
            if track.start <= previous.start {
                return Err(CueError::BadTrack(track.number));
            }
            previous.end.get_or_insert(track.start);
        }
        match file {
            _ if !draft.is_audio => {}
            Some(file) => file.tracks.push(track),
            None => files.push(File {
                name,
                tracks: vec![track],
            }),
        }
    }
    if files.is_empty() {
        Err(CueError::Empty)
    } else {
        Ok(files)
    }
}

/// The name and the value in `GENRE "Hard Bop"`. `None` for any other remark.
fn tag_in(remark: &str) -> Option<(&'static str, String)> {
    let (name, value) = remark.split_once(char::is_whitespace)?;
    let name = TAGS
        .into_iter()
        .find(|tag| tag.eq_ignore_ascii_case(name))?;
    Some((name, clean(unquoted(value.trim()))?))
}

/// The name in `"My Album.wav" WAVE`. The quotes and the type are optional.
fn file_name(value: &str) -> &str {
    let quoted = value
        .strip_prefix('"')
        .and_then(|rest| rest.rsplit_once('"'));
    let before_type = || {
        let split = value.rsplit_once(char::is_whitespace);
        split.filter(|(_, kind)| !kind.contains('.'))
    };
    let name = quoted.or_else(before_type);
    name.map_or(value, |(name, _)| name.trim_end())
}

fn unquoted(value: &str) -> &str {
    let inner = value.strip_prefix('"');
    inner.map_or(value, |inner| inner.strip_suffix('"').unwrap_or(inner))
}

/// The time in `01 74:59:74`. `None` for any other index.
fn start_of(value: &str) -> Option<Duration> {
    let fields = value
        .split([' ', '\t', ':'])
        .filter(|field| !field.is_empty());
    let numbers: Option<Vec<u32>> = fields.map(|field| field.parse().ok()).collect();
    let [1, minutes, seconds, sectors] = numbers?[..] else {
        return None;
    };
    let whole = Duration::from_secs(u64::from(minutes) * 60 + u64::from(seconds));
    Some(whole + Duration::from_secs(sectors.into()) / SECTORS_PER_SECOND)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each track as `file title start..end`, in milliseconds.
    fn tracks(sheet: &Sheet) -> Vec<String> {
        let line = |file: &File, track: &Track| {
            let title = track.title.as_deref().unwrap_or("?");
            let end = track.end.map(|end| end.as_millis().to_string());
            let start = track.start.as_millis();
            let end = end.unwrap_or_default();
            format!("{} {title} {start}..{end}", file.name)
        };
        let files = sheet.files.iter();
        files
            .flat_map(|file| file.tracks.iter().map(move |track| line(file, track)))
            .collect()
    }

    #[test]
    fn track_runs_to_the_next_index_01() {
        let sheet = parse(
            b"REM DATE 1999\r\nPERFORMER \"Die \xC4rzte\"\r\nTITLE \"Gr\xFC\xDFe\"\r\nFILE \"a b.wav\" WAVE\r\n\
              TRACK 01 AUDIO\r\n TITLE \"One\"\r\n INDEX 01 00:00:00\r\n\
              track 02 audio\r\n\ttitle Two words\r\n INDEX 00 02:58:00\r\n INDEX 01 03:00:15\r\n INDEX 02 04:00:00\r\n\
              TRACK 03 AUDIO\r\n INDEX 01 100:00:00\r\n TRACK 04 MODE1/2352\r\n INDEX 01 101:00:00\r\n",
        )
        .unwrap();
        assert_eq!(sheet.performer.as_deref(), Some("Die Ärzte"));
        assert_eq!(sheet.title.as_deref(), Some("Grüße"));
        let expected = [
            "a b.wav One 0..180200",
            "a b.wav Two words 180200..6000000",
            "a b.wav ? 6000000..6060000",
        ];
        assert_eq!(tracks(&sheet), expected);
    }

    #[test]
    fn track_belongs_to_the_file_of_its_index_01() {
        let sheet = parse(
            b"FILE 1.wav WAVE\nTRACK 01 AUDIO\nINDEX 01 00:00:00\nTRACK 02 AUDIO\nTITLE Two\nINDEX 00 03:00:00\n\
              FILE no 2.wav\nINDEX 01 00:00:00\n",
        );
        assert_eq!(tracks(&sheet.unwrap()), ["1.wav ? 0..", "no 2.wav Two 0.."]);
    }

    #[test]
    fn sound_before_the_first_index_belongs_to_the_first_track_but_data_does_not() {
        let rest = "INDEX 00 00:00:00\nINDEX 01 00:30:00\nTRACK 02 AUDIO\nINDEX 01 01:00:00\n";
        let of = |kind| {
            tracks(&parse(format!("FILE a.bin\nTRACK 01 {kind}\n{rest}").as_bytes()).unwrap())
        };
        assert_eq!(of("AUDIO"), ["a.bin ? 0..60000", "a.bin ? 60000.."]);
        assert_eq!(of("MODE1/2352"), ["a.bin ? 60000.."]);
    }

    #[test]
    fn broken_sheet_names_the_track() {
        let first = "FILE a.wav WAVE\nTRACK 01 AUDIO\nINDEX 01 01:00:00\n";
        for second in ["INDEX 01 00:30:00", "INDEX 01 soon", "INDEX 00 02:00:00"] {
            let sheet = format!("{first}TRACK 02 AUDIO\n{second}");
            assert_eq!(parse(sheet.as_bytes()).unwrap_err(), CueError::BadTrack(2));
        }
        assert_eq!(parse(b"not a sheet").unwrap_err(), CueError::Empty);
        let wide = Vec::from_iter(first.encode_utf16().flat_map(u16::to_le_bytes));
        assert!(matches!(parse(&wide), Err(CueError::NotText(_))));
        let endless = "TRACK 01 AUDIO\n".repeat(MAX_CUE_TRACKS + 1);
        assert_eq!(parse(endless.as_bytes()).unwrap_err(), CueError::TooLong);
    }
}
