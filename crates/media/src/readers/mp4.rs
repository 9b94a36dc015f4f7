//! Correction of sample formats in QuickTime (MOV) files, from boxes that symphonia 0.6 skips.
//!
//! symphonia treats all PCM of 24 bits or more as little-endian, which turns big-endian audio into full-scale noise, and finds no codec for
//! ALAC. The tracks of a file are corrected here. Those of a pipe are not, because a pipe cannot be read twice.

use std::io::{Read, Seek, SeekFrom};

use symphonia::core::audio::Channels;
use symphonia::core::codecs::CodecParameters;
use symphonia::core::codecs::audio::well_known::*;
use symphonia::core::codecs::audio::{AudioCodecId, AudioCodecParameters};
use symphonia::core::errors::Result;
use symphonia::core::formats::probe::{ProbeFormatData, ProbeableFormat, Score, Scoreable};
use symphonia::core::formats::{
    FormatInfo, FormatOptions, FormatReader, MediaInfo, SeekMode, SeekTo, SeekedTo, Track,
};
use symphonia::core::io::{
    MediaSource, MediaSourceStream, ReadBytes, ReadOnlySource, ScopedStream,
};
use symphonia::core::meta::Metadata;
use symphonia::core::packet::Packet;
use symphonia::default::formats::IsoMp4Reader;

use super::super::atoms::{Atom, atoms, content, find, top, truncated_box, u32_at};

/// The size of a box's length field. It precedes the name that the probe finds, at which symphonia's reader expects to start.
const LENGTH_BYTES: u64 = 4;
/// The bytes of a sample entry between its header and its child boxes, for each version of the entry.
const ENTRY_BYTES: [u64; 3] = [28, 28 + 16, 28 + 36];

/// Reader for MP4 and QuickTime files, with or without video.
pub(super) struct Mp4<'s> {
    reader: IsoMp4Reader<'s>,
    tracks: Vec<Track>,
}

impl Scoreable for Mp4<'_> {
    fn score(input: ScopedStream<&mut MediaSourceStream<'_>>) -> Result<Score> {
        IsoMp4Reader::score(input)
    }
}

impl ProbeableFormat<'_> for Mp4<'_> {
    fn try_probe_new(
        mut stream: MediaSourceStream<'_>,
        options: FormatOptions,
    ) -> Result<Box<dyn FormatReader + '_>> {
        let mut entries = Vec::new();
        if stream.is_seekable() {
            let begin = stream.pos().saturating_sub(LENGTH_BYTES);
            entries = self::entries(&mut stream);
            let is_cut = is_cut_in_fragment(&mut stream);
            stream.seek(SeekFrom::Start(begin))?;
            if is_cut {
                let pipe = Box::new(ReadOnlySource::new(stream));
                stream = MediaSourceStream::new(pipe, Default::default());
            }
            stream.read_exact(&mut [0; LENGTH_BYTES as usize])?;
        }
        let reader = IsoMp4Reader::try_new(stream, options)?;
        let mut tracks = reader.tracks().to_vec();
        for track in &mut tracks {
            let entry = entries.iter().find(|entry| entry.track_id == track.id);
            if let (Some(CodecParameters::Audio(params)), Some(entry)) =
                (&mut track.codec_params, entry)
            {
                entry.correct(params);
            }
        }
        Ok(Box::new(Mp4 { reader, tracks }))
    }

    fn probe_data() -> &'static [ProbeFormatData] {
        IsoMp4Reader::probe_data()
    }
}

impl FormatReader for Mp4<'_> {
    fn format_info(&self) -> &FormatInfo {
        self.reader.format_info()
    }

    fn media_info(&self) -> &MediaInfo {
        self.reader.media_info()
    }

    fn metadata(&mut self) -> Metadata<'_> {
        self.reader.metadata()
    }

    fn tracks(&self) -> &[Track] {
        &self.tracks
    }

    fn next_packet(&mut self) -> Result<Option<Packet>> {
        self.reader.next_packet()
    }

    fn seek(&mut self, mode: SeekMode, to: SeekTo) -> Result<SeekedTo> {
        self.reader.seek(mode, to)
    }

    fn into_inner<'s>(self: Box<Self>) -> MediaSourceStream<'s>
    where
        Self: 's,
    {
        Box::new(self.reader).into_inner()
    }
}

/// True if the file is truncated in the middle of a fragment. symphonia plays a partial fragment only if it does not know the file's
/// length.
fn is_cut_in_fragment(file: &mut (impl Read + Seek)) -> bool {
    let movie = find(&top(file), b"moov");
    let is_fragmented = movie.is_some_and(|movie| find(&atoms(file, movie), b"mvex").is_some());
    is_fragmented && truncated_box(file).is_some_and(|name| &name == b"mdat")
}

/// The sample format in a track's sample entry.
#[derive(Debug, PartialEq)]
struct Entry {
    track_id: u32,
    codec: AudioCodecId,
    channels: u16,
    /// The ALAC decoder's configuration.
    cookie: Option<Vec<u8>>,
}

impl Entry {
    fn correct(&self, params: &mut AudioCodecParameters) {
        params.for_codec(self.codec);
        if let Some(cookie) = &self.cookie {
            params.with_extra_data(cookie.clone().into());
        } else if params.channels.is_none() {
            params.with_channels(Channels::Discrete(self.channels));
        }
    }
}

/// The sample entries that symphonia misreads. Moves the file position.
fn entries(file: &mut (impl Read + Seek)) -> Vec<Entry> {
    let Some(movie) = find(&top(file), b"moov") else {
        return Vec::new();
    };
    let tracks = atoms(file, movie).into_iter();
    let tracks = tracks.filter(|atom| &atom.name == b"trak");
    tracks.filter_map(|track| entry_of(file, track)).collect()
}

fn entry_of(file: &mut (impl Read + Seek), track: Atom) -> Option<Entry> {
    let mut level = atoms(file, track);
    let header = content(file, find(&level, b"tkhd")?)?;
    let id_at = if header.first() == Some(&1) { 20 } else { 12 };
    for name in [b"mdia", b"minf", b"stbl"] {
        level = atoms(file, find(&level, name)?);
    }
    let mut list = find(&level, b"stsd")?;
    // Skip the version and the number of entries.
    list.from += 8;
    let mut entry = *atoms(file, list).first()?;
    let fields = content(file, entry)?;
    let &[c0, c1] = fields.get(16..18)? else {
        return None;
    };
    let &[_, version] = fields.get(8..10)? else {
        return None;
    };
    // The fields of a version 2 entry describe PCM completely.
    if version == 2 && &entry.name != b"alac" {
        return None;
    }
    entry.from += ENTRY_BYTES.get(usize::from(version))?;
    let boxes = atoms(file, entry);
    let boxes = find(&boxes, b"wave").map_or(boxes, |wave| atoms(file, wave));
    let mut read = |name| find(&boxes, name).and_then(|atom| content(file, atom));
    let is_little = read(b"enda").is_some_and(|order| order.ends_with(&[1]));
    let mut cookie = None;
    let codec = match (&entry.name, is_little) {
        (b"in24", false) => CODEC_ID_PCM_S24BE,
        (b"in32", false) => CODEC_ID_PCM_S32BE,
        (b"fl32", false) => CODEC_ID_PCM_F32BE,
        (b"fl64", false) => CODEC_ID_PCM_F64BE,
        (b"alaw", _) => CODEC_ID_PCM_ALAW,
        (b"ulaw", _) => CODEC_ID_PCM_MULAW,
        (b"alac", _) => {
            // The cookie follows a four-byte version.
            cookie = Some(read(b"alac")?.get(4..)?.to_vec());
            CODEC_ID_ALAC
        }
        _ => return None,
    };
    Some(Entry {
        track_id: u32_at(&header, id_at)?,
        codec,
        channels: u16::from_be_bytes([c0, c1]),
        cookie,
    })
}
