//! Frame synchronisation for MPEG audio and ADTS, whose files may be joined, cut, or have tags in the middle.
//!
//! Each frame states its length, so the reader steps from frame to frame. After any other data it resumes at the first position where two
//! frames follow each other.

use std::io;

use symphonia::core::errors::Result;
use symphonia::core::io::{MediaSourceStream, ReadBytes, ScopedStream};

use super::{Input, id3};

/// Frames in a row by which a file is recognised, unless it ends before that.
const FRAMES: usize = 4;
/// The fewest that do.
const MIN_FRAMES: usize = 2;
/// Bytes by which the number of frames in a file is estimated.
const JUDGED_BYTES: usize = 64 * 1024;

/// The beginning of a frame.
pub(crate) trait Beginning: Copy {
    /// Bytes that say everything.
    const BYTES: usize;

    fn read(bytes: &[u8]) -> Option<Self>;

    /// The length of the frame, header included.
    fn bytes(self) -> usize;

    /// Whether both can be of one stream.
    fn is_like(self, other: Self) -> bool;
}

/// A frame as it is in the file.
pub(super) struct Frame<H> {
    pub(super) header: H,
    /// Header included.
    pub(super) data: Vec<u8>,
    /// Whether it lies right behind the one before.
    pub(super) follows: bool,
}

/// Goes from frame to frame.
pub(super) struct Frames<H> {
    /// The last one, if the next is expected right behind it.
    last: Option<H>,
}

impl<H: Beginning> Frames<H> {
    pub(super) fn new() -> Frames<H> {
        Frames { last: None }
    }

    /// Whether what begins like a frame is followed by others.
    pub(super) fn recognise(input: &mut ScopedStream<&mut MediaSourceStream<'_>>) -> bool {
        let mut first = None;
        for frames in 0..FRAMES {
            let mut bytes = vec![0; H::BYTES];
            // An ID3v1 tag is the end, too.
            if input.read_buf_exact(&mut bytes).is_err() || bytes.starts_with(b"TAG") {
                return frames >= MIN_FRAMES;
            }
            let header = H::read(&bytes);
            let Some(header) =
                header.filter(|header| header.is_like(*first.get_or_insert(*header)))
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
            if let Some(length) = id3::length_behind(bytes) {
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
            let rubbish = 1 + next.unwrap_or(rest.len());
            input.skip(rubbish as u64)?;
        }
    }

    /// Whether a whole frame begins here. One that is like the last one is believed; otherwise another one has to follow it.
    fn is_frame(&self, header: H, input: &mut Input<'_>) -> Result<bool> {
        let length = header.bytes();
        if self.last.is_some_and(|last| last.is_like(header)) {
            return Ok(input.peek(length)?.len() >= length);
        }
        let bytes = input.peek(length + H::BYTES)?;
        let next = bytes.get(length..).and_then(H::read);
        Ok(next.is_some_and(|next| next.is_like(header)) || bytes.len() == length)
    }

    /// About how many frames are left: as many as there would be if all were like the next ones. None in a pipe.
    pub(super) fn left(input: &mut Input<'_>) -> io::Result<Option<u64>> {
        let Some(length) = input.length() else {
            return Ok(None);
        };
        let left = length.saturating_sub(input.position());
        let bytes = input.peek(JUDGED_BYTES)?;
        let (mut at, mut frames) = (0, 0);
        while let Some(header) = bytes.get(at..).and_then(H::read) {
            at += header.bytes();
            frames += 1;
        }
        Ok((at > 0).then(|| left * frames / at as u64))
    }
}
