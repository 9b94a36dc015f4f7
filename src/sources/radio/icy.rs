//! Reader for ICY metadata, the song titles embedded in a radio stream.
//!
//! At a fixed interval of audio bytes the server inserts a length byte, in units of 16 bytes, followed by `StreamTitle='…';`.

use std::io::{self, Read};

use super::title;
use lanradio_media::tags::Tags;

/// Yields the audio of a stream, and keeps its latest title.
pub(super) struct Icy<R> {
    inner: R,
    /// Audio bytes between two blocks of metadata.
    interval: u64,
    left: u64,
    song: Option<Tags>,
}

impl<R> Icy<R> {
    /// `interval` is the value of the `icy-metaint` header. A stream without it has no metadata.
    pub(super) fn new(inner: R, interval: Option<u64>) -> Icy<R> {
        let interval = interval.filter(|bytes| *bytes > 0).unwrap_or(u64::MAX);
        Icy {
            inner,
            interval,
            left: interval,
            song: None,
        }
    }

    /// The latest song since the last call. Its tags are empty if the station has cleared the title.
    pub(super) fn take_song(&mut self) -> Option<Tags> {
        self.song.take()
    }

    pub(super) fn get_mut(&mut self) -> &mut R {
        &mut self.inner
    }
}

impl<R: Read> Read for Icy<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.left == 0 {
            let mut length = [0];
            if self.inner.read(&mut length)? == 0 {
                return Ok(0);
            }
            let mut block = vec![0; 16 * usize::from(length[0])];
            self.inner.read_exact(&mut block)?;
            if let Some(text) = stream_title(&block) {
                self.song = Some(title::song(text));
            }
            self.left = self.interval;
        }
        let read = (&mut self.inner).take(self.left).read(out)?;
        self.left -= read as u64;
        Ok(read)
    }
}

/// The value of `StreamTitle`. Nothing in it is escaped, so it ends only at a `';` that is followed by another field or by nothing.
fn stream_title(block: &[u8]) -> Option<&[u8]> {
    const KEY: &[u8] = b"StreamTitle='";
    let start = block
        .windows(KEY.len())
        .position(|word| word.eq_ignore_ascii_case(KEY))?;
    let rest = block[start + KEY.len()..]
        .split(|byte| *byte == 0)
        .next()?
        .trim_ascii_end();
    let is_end = |at: &usize| {
        rest[*at..].strip_prefix(b"';").is_some_and(|after| {
            let after = after.trim_ascii_start();
            let name = after
                .iter()
                .take_while(|byte| byte.is_ascii_graphic() && **byte != b'=');
            after.is_empty() || after.get(name.count()) == Some(&b'=')
        })
    };
    Some(match (0..rest.len()).find(is_end) {
        Some(end) => &rest[..end],
        None => rest.strip_suffix(b"'").unwrap_or(rest),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn title_keeps_its_quotes_and_semicolons() {
        for (block, title) in [
            (
                "StreamTitle='Guns N' Roses - Don't Cry';StreamUrl='';\0",
                Some("Guns N' Roses - Don't Cry"),
            ),
            (
                "StreamTitle='Rockin'; Rollin'';\0\0",
                Some("Rockin'; Rollin'"),
            ),
            ("StreamUrl='x';streamtitle='a'\0", Some("a")),
            ("StreamTitle='';adw_ad='true';", Some("")),
            ("StreamTitle='Cut off", Some("Cut off")),
            ("StreamUrl='x';", None),
            ("", None),
        ] {
            assert_eq!(
                stream_title(block.as_bytes()),
                title.map(str::as_bytes),
                "{block}"
            );
        }
    }

    #[test]
    fn metadata_is_taken_out_of_the_audio_and_an_empty_block_keeps_the_title() {
        let mut icy = Icy::new(&b"ab\x01StreamTitle='x';cd\0ef"[..], Some(2));
        assert_eq!(io::read_to_string(&mut icy).unwrap(), "abcdef");
        assert_eq!(icy.take_song().unwrap().title.unwrap(), "x");
        assert_eq!(icy.take_song(), None);
    }
}
