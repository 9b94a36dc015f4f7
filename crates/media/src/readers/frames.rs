//! Frame synchronisation for MPEG audio and ADTS, whose files may be joined, cut, or have tags in the middle.
//!
//! Each frame states its length, so the reader steps from frame to frame. After any other data it resumes at the first position where two
//! frames follow each other.

use std::io;

use symphonia::core::errors::{Result, SeekErrorKind, seek_error};
use symphonia::core::io::{MediaSourceStream, ReadBytes, ScopedStream};

use super::{Input, id3};

/// The number of consecutive frames that identify a file's format.
const FRAMES: usize = 4;
/// The number of frames that suffice if the file ends sooner.
const MIN_FRAMES: usize = 2;
/// The number of bytes at the start of a file that are examined to estimate how many frames it has.
const ESTIMATE_BYTES: usize = 64 * 1024;
/// A longer file is also examined in this many places, because a variable bitrate follows the music.
const PLACES: u64 = 16;
/// The number of bytes examined in each place.
const PLACE_BYTES: usize = 8 * 1024;
/// The number of bytes in which frames are counted at a time.
const COUNTED_BYTES: usize = 64 * 1024;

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
    /// The offset of the first frame of audio.
    start: u64,
    /// The number of the next frame, counted from there.
    index: u64,
}

impl<H: SyncHeader> Frames<H> {
    /// Begins at the input's position.
    pub(super) fn new(input: &Input<'_>) -> Frames<H> {
        Frames {
            last: None,
            start: input.position(),
            index: 0,
        }
    }

    /// Counts frames from the input's position on, because those before it hold no audio.
    pub(super) fn restart(&mut self, input: &Input<'_>) {
        self.start = input.position();
        self.index = 0;
    }

    /// The offset of the first frame of audio.
    pub(super) fn start(&self) -> u64 {
        self.start
    }

    /// The number of the next frame.
    pub(super) fn index(&self) -> u64 {
        self.index
    }

    /// Continues with frame number `index`, which begins at `offset`.
    pub(super) fn seek_to(&mut self, input: &mut Input<'_>, index: u64, offset: u64) -> Result<()> {
        input.seek(offset)?;
        self.last = None;
        self.index = index;
        Ok(())
    }

    /// Continues about where frame number `index` of `total` frames begins.
    pub(super) fn seek_near(
        &mut self,
        input: &mut Input<'_>,
        index: u64,
        total: u64,
    ) -> Result<()> {
        input.seek_to_share(self.start, index, total)?;
        self.last = None;
        self.index = index;
        Ok(())
    }

    /// Advances to frame number `index`, or to the end. Frames are not numbered, so this reads all of those in between.
    pub(super) fn count_to(&mut self, input: &mut Input<'_>, index: u64) -> Result<()> {
        if index < self.index {
            return seek_error(SeekErrorKind::ForwardOnly);
        }
        while self.index < index && self.next(input)?.is_some() {
            // Regular frames need not be copied.
            let bytes = input.peek(COUNTED_BYTES)?;
            let mut at = 0;
            while self.index < index
                && let Some(header) = H::read(&bytes[at..])
                && self.last.is_some_and(|last| last.is_same_stream(header))
                && at + header.bytes() <= bytes.len()
            {
                at += header.bytes();
                self.index += 1;
            }
            input.skip(at as u64)?;
        }
        Ok(())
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
                self.index += 1;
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

    /// Estimates the number of remaining frames from the sizes of some of them. Returns `None` for a pipe. The input keeps its position.
    pub(super) fn estimate_remaining(input: &mut Input<'_>) -> io::Result<Option<u64>> {
        let Some(length) = input.length() else {
            return Ok(None);
        };
        let start = input.position();
        let left = length.saturating_sub(start);
        let (frames, bytes) = Self::run_at(input.peek(ESTIMATE_BYTES)?);
        let by_start = (left * frames).checked_div(bytes);
        if left < PLACES * PLACE_BYTES as u64 {
            return Ok(by_start);
        }
        let mut by_places = 0;
        for place in 0..PLACES {
            input.seek(start + (left - PLACE_BYTES as u64) / (2 * PLACES) * (2 * place + 1))?;
            let sample = input.peek(PLACE_BYTES)?;
            let mut runs = (0..sample.len()).map(|at| Self::run_at(&sample[at..]));
            let run = runs.find(|(frames, _)| *frames >= FRAMES as u64);
            by_places += run.map_or(0, |(frames, bytes)| left / PLACES * frames / bytes);
        }
        input.seek(start)?;
        // At a constant bitrate the two agree within 1 %, and the longer sample is the more precise.
        let is_constant = |estimate: &u64| estimate.abs_diff(by_places) <= by_places / 100;
        let by_places = Some(by_places).filter(|frames| *frames > 0);
        Ok(by_start.filter(is_constant).or(by_places).or(by_start))
    }

    /// The number and the total length of the consecutive frames whose headers are in `bytes`, from its start on.
    fn run_at(bytes: &[u8]) -> (u64, u64) {
        let mut at = 0;
        let mut frames = 0;
        while let Some(header) = bytes.get(at..).and_then(H::read) {
            at += header.bytes();
            frames += 1;
        }
        (frames, at as u64)
    }
}
