//! Recording of the beginning of a stream, so that a second decoder can start where the first one did.
//!
//! The first decoder's [`Tap`] locks the stream for each read, until [`Replay::take`] removes it.

use std::io::{self, ErrorKind, Read};
use std::sync::{Arc, Mutex, MutexGuard};

use lanradio_media::format_hints::has_signature;

/// A decoder that has read this much without finding sound is stopped. There is room for a tag with the largest picture.
const MAX_RECORDED_BYTES: usize = 24 << 20;
/// The limit for a stream that begins without a header. Frames follow within a few kilobytes, and a radio sends no faster than it plays.
const MAX_SEARCHED_BYTES: usize = 32 << 10;
/// The read size while a second decoder may have to take over. It bounds the audio lost in the handover: 0.2 s at 48 kbit/s.
const SMALL_READ_BYTES: usize = 1_024;

/// A stream of bytes in an unknown format.
pub(super) type Input = Box<dyn Read + Send + Sync>;

/// A handle that can take a stream away from its first decoder.
pub(super) struct Replay(Slot);

/// The stream as its first decoder reads it.
pub(super) struct Tap(Slot);

/// Empty once the stream has been taken.
type Slot = Arc<Mutex<Option<Stream>>>;

struct Stream {
    input: Input,
    /// `None` once the first decoder has been accepted.
    recording: Option<Vec<u8>>,
    /// The error of `input` during the recording. A decoder that is guessing the format would keep only its text.
    error: Option<io::Error>,
    max_read_bytes: usize,
}

impl Replay {
    /// Starts to record whatever is read from the returned tap.
    pub(super) fn new(input: Input) -> (Replay, Tap) {
        let slot = Arc::new(Mutex::new(Some(Stream {
            input,
            recording: Some(Vec::new()),
            error: None,
            max_read_bytes: SMALL_READ_BYTES,
        })));
        (Replay(slot.clone()), Tap(slot))
    }

    /// Frees the recording. `may_be_taken` keeps the reads small, for a later [`Replay::take`].
    pub(super) fn stop_recording(&self, may_be_taken: bool) {
        if let Ok(Some(stream)) = lock(&self.0).as_deref_mut() {
            stream.recording = None;
            if !may_be_taken {
                stream.max_read_bytes = usize::MAX;
            }
        }
    }

    /// Returns the recording and the rest of the stream. The tap fails from now on.
    ///
    /// # Errors
    /// The stream's own error, if it failed during the recording.
    pub(super) fn take(self) -> io::Result<(Vec<u8>, Input)> {
        let stream = lock(&self.0)?.take().ok_or_else(taken)?;
        let parts = (stream.recording.unwrap_or_default(), stream.input);
        stream.error.map_or(Ok(parts), Err)
    }
}

impl Read for Tap {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        lock(&self.0)?.as_mut().ok_or_else(taken)?.read(out)
    }
}

impl Stream {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let wanted = out.len().min(self.max_read_bytes);
        let out = &mut out[..wanted];
        let Some(recording) = &mut self.recording else {
            return self.error.take().map_or_else(|| self.input.read(out), Err);
        };
        let limit = if has_signature(recording) {
            MAX_RECORDED_BYTES
        } else {
            MAX_SEARCHED_BYTES
        };
        if recording.len() >= limit {
            return Err(io::Error::other("unknown format"));
        }
        let error = match self.error.take() {
            Some(error) => error,
            None => match self.input.read(out) {
                Ok(count) => {
                    recording.extend(&out[..count]);
                    return Ok(count);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => return Err(error),
                Err(error) => error,
            },
        };
        let error = self.error.insert(error);
        Err(io::Error::new(error.kind(), error.to_string()))
    }
}

/// Locks the slot without waiting, because a read that holds the lock may never return.
fn lock(slot: &Slot) -> io::Result<MutexGuard<'_, Option<Stream>>> {
    slot.try_lock().map_err(|_| taken())
}

fn taken() -> io::Error {
    io::Error::other("the format changed, and ffmpeg could not decode the rest")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recording_and_rest_make_up_the_stream() {
        let (replay, mut tap) = Replay::new(Box::new(&b"abcdef"[..]));
        tap.read_exact(&mut [0; 4]).unwrap();
        let (recording, rest) = replay.take().unwrap();
        assert_eq!(recording, b"abcd");
        assert_eq!(io::read_to_string(rest).unwrap(), "ef");
        assert!(tap.read(&mut [0]).is_err());
    }

    #[test]
    fn recording_is_bounded_but_an_accepted_stream_is_not() {
        for (head, limit) in [(b"RIFF", MAX_RECORDED_BYTES), (b"junk", MAX_SEARCHED_BYTES)] {
            let (replay, mut tap) = Replay::new(Box::new(head.chain(io::repeat(0))));
            assert!(io::copy(&mut tap, &mut io::sink()).is_err());
            let recorded = replay.take().unwrap().0.len();
            assert!((limit..limit + SMALL_READ_BYTES).contains(&recorded));
        }

        let length = 2 * MAX_RECORDED_BYTES as u64;
        let (replay, mut tap) = Replay::new(Box::new(io::repeat(0).take(length)));
        replay.stop_recording(false);
        drop(replay);
        assert_eq!(io::copy(&mut tap, &mut io::sink()).unwrap(), length);
    }
}
