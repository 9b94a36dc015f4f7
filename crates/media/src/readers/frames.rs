//! Frame synchronisation for MPEG audio and ADTS, whose files may be joined, cut, or have tags in the middle.
//!
//! Each frame states its length, so the reader steps from frame to frame. After any other data it resumes at the first position where two
//! frames follow each other.

use std::io;

use symphonia::core::errors::Result;
use symphonia::core::io::{MediaSourceStream, ReadBytes, ScopedStream};

use super::{Input, id3};

/// The number of consecutive frames that identify a file's format.
const FRAMES: usize = 4;
/// The number of frames that suffice if the file ends sooner.
const MIN_FRAMES: usize = 2;
/// The number of bytes examined to estimate how many frames a file has.
const ESTIMATE_BYTES: usize = 64 * 1024;

/// A frame header by which the reader can synchronise.
pub(crate) trait SyncHeader: Copy {
    /// The number of bytes needed to parse a header.
    const BYTES: usize;

    fn read(bytes: &[u8]) -> Option<Self>;

    /// The length of the frame, header included.
    fn bytes(self) -> usize;

    /// True if both headers can belong to the same stream.
    fn is_same_stream(self, other: Self) -> bool;
}

/// A frame as stored in the file.
pub(super) struct Frame<H> {
    pub(super) header: H,
    /// The frame's bytes, including the header.
    pub(super) data: Vec<u8>,
    /// True if the frame directly follows the previous one.
    pub(super) follows: bool,
}

/// Steps through a stream frame by frame.
pub(super) struct Frames<H> {
    /// The previous frame's header, if the next frame is expected directly after it.
    last: Option<H>,
}

impl<H: SyncHeader> Frames<H> {
    pub(super) fn new() -> Frames<H> {
        Frames { last: None }
    }

    /// True if the input starts with several consecutive frames of one stream.
    pub(super) fn recognise(input: &mut ScopedStream<&mut MediaSourceStream<'_>>) -> bool {
        let mut first = None;
        for frames in 0..FRAMES {
            let mut bytes = vec![0; H::BYTES];
            // An ID3v1 tag also marks the end of the file.
            if input.read_buf_exact(&mut bytes).is_err() || bytes.starts_with(b"TAG") {
                return frames >= MIN_FRAMES;
            }
            let header = H::read(&bytes);
            let Some(header) =
                header.filter(|header| header.is_same_stream(*first.get_or_insert(*header)))
            else {
                return false;
            };
            let rest = header.bytes() - H::BYTES;
            if input.ignore_bytes(rest as u64).is_err() {
                return frames >= MIN_FRAMES;
            }
        }
        true
    }

    /// The next frame; none at the end.
    pub(super) fn next(&mut self, input: &mut Input<'_>) -> Result<Option<Frame<H>>> {
        loop {
            let bytes = input.peek(H::BYTES.max(id3::HEADER_BYTES))?;
            if bytes.len() < H::BYTES {
                return Ok(None);
            }
            if let Some(length) = id3::body_length(bytes) {
                self.last = None;
                input.skip(id3::HEADER_BYTES as u64 + length)?;
                continue;
            }
            if let Some(header) = H::read(bytes)
                && self.is_frame(header, input)?
            {
                return Ok(Some(Frame {
                    header,
                    data: input.take(header.bytes())?,
                    follows: self.last.replace(header).is_some(),
                }));
            }
            self.last = None;
            let rest = &input.peek(0)?[1..];
            let next = rest.iter().position(|byte| matches!(byte, 0xFF | b'I'));
            let junk = 1 + next.unwrap_or(rest.len());
            input.skip(junk as u64)?;
        }
    }

    /// True if a complete frame starts here. A header that matches the previous one is trusted. Any other must be followed by a matching
    /// header, or by the end of the file.
    fn is_frame(&self, header: H, input: &mut Input<'_>) -> Result<bool> {
        let length = header.bytes();
        if self.last.is_some_and(|last| last.is_same_stream(header)) {
            return Ok(input.peek(length)?.len() >= length);
        }
        let bytes = input.peek(length + H::BYTES)?;
        let next = bytes.get(length..).and_then(H::read);
        Ok(next.is_some_and(|next| next.is_same_stream(header)) || bytes.len() == length)
    }

    /// Estimates the number of remaining frames from the sizes of the next ones. Returns `None` for a pipe.
    pub(super) fn estimate_remaining(input: &mut Input<'_>) -> io::Result<Option<u64>> {
        let Some(length) = input.length() else {
            return Ok(None);
        };
        let left = length.saturating_sub(input.position());
        let bytes = input.peek(ESTIMATE_BYTES)?;
        let mut at = 0;
        let mut frames = 0;
        while let Some(header) = bytes.get(at..).and_then(H::read) {
            at += header.bytes();
            frames += 1;
        }
        Ok((at > 0).then(|| left * frames / at as u64))
    }
}
