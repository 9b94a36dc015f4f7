//! Opening of a library song whose file is on another computer.
//!
//! Most formats are decoded as a stream, which needs the fewest requests. MP4 and its kin may have their index at the end, and our own
//! decoders seek to it, so that the sound starts before the file has arrived.

use std::io::{self, Read, Seek};

use crate::sources::ffmpeg::{self, OpenError};
use crate::sources::item::{Item, Located, ReadSeek};
use lanradio_media::format_hints::{HEAD_BYTES, needs_seeking};
use lanradio_media::source::{Source, SourceError};

/// Opens `file`, which was found for `item`. The extension of `name` helps to guess the format.
pub(super) fn open(
    mut file: Box<dyn ReadSeek>,
    name: &str,
    item: &Item,
) -> Result<Source, OpenError> {
    if has_index(&mut file).map_err(SourceError::Unreadable)? {
        match Source::from_seekable(file, name) {
            Ok(source) if !source.is_approximate() => return Ok(source),
            _ => file = find_again(item).map_err(SourceError::Unreadable)?,
        }
    }
    ffmpeg::open_stream(Box::new(file), name)
}

fn has_index(file: &mut Box<dyn ReadSeek>) -> io::Result<bool> {
    let mut head = Vec::new();
    (file.by_ref().take(HEAD_BYTES as u64)).read_to_end(&mut head)?;
    file.rewind()?;
    // An MP4 whose index comes first still has an edit list, which only a reader that seeks applies.
    Ok(head.get(4..8) == Some(b"ftyp") || needs_seeking(&head))
}

fn find_again(item: &Item) -> io::Result<Box<dyn ReadSeek>> {
    match (item.lookup.as_ref())
        .map(|lookup| lookup.0.find())
        .transpose()?
    {
        Some(Located::Stream(stream)) => Ok(stream.reader),
        _ => Err(io::ErrorKind::NotFound.into()),
    }
}
