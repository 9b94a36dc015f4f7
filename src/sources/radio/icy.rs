//! Reader for ICY metadata, the song titles embedded in a radio stream.
//!
//! At a fixed interval of audio bytes the server inserts a length byte, in units of 16 bytes, followed by `StreamTitle='…';`.

use std::io::{self, Read};

use super::{Listener, News};
use lanradio_media::tags::clean;
use lanradio_media::text::{code_page, decode};

/// The sound of such a stream.
pub(super) struct Icy<R> {
    inner: R,
    every: usize,
    left: usize,
    listener: Listener,
}

impl<R> Icy<R> {
    pub(super) fn new(inner: R, every: usize, listener: Listener) -> Icy<R> {
        Icy {
            inner,
            every,
            left: every,
            listener,
        }
    }
}

impl<R: Read> Read for Icy<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.left == 0 {
            let mut length = [0];
            self.inner.read_exact(&mut length)?;
            let mut block = vec![0; 16 * usize::from(length[0])];
            self.inner.read_exact(&mut block)?;
            title_in(&block).map(&*self.listener);
            self.left = self.every;
        }
        let most = out.len().min(self.left);
        let read = self.inner.read(&mut out[..most])?;
        self.left -= read;
        Ok(read)
    }
}

/// A text in whatever encoding, as it may be shown.
pub(super) fn text(bytes: &[u8]) -> Option<String> {
    clean(&decode(bytes, code_page([bytes])))
}

/// Nothing is escaped there, and by custom the artist comes first.
fn title_in(block: &[u8]) -> Option<News> {
    const KEY: &[u8] = b"StreamTitle='";
    let rest = &block[block.windows(KEY.len()).position(|word| word == KEY)? + KEY.len()..];
    let said = text(&rest[..rest.windows(2).position(|end| end == b"';")?])?;
    let (artist, title) = said.split_once(" - ").unwrap_or(("", &said));
    Some(News::Title(title.into(), artist.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn titles_keep_their_quotes_and_lose_what_a_terminal_would_obey() {
        let title = |title: &str, artist: &str| Some(News::Title(title.into(), artist.into()));
        assert_eq!(
            title_in(b"StreamTitle='Guns N' Roses - Don't Cry';StreamUrl='';\0"),
            title("Don't Cry", "Guns N' Roses")
        );
        assert_eq!(
            title_in(b"StreamTitle='Sch\xf6ne Gr\xfc\xdfe\x07';"),
            title("Schöne Grüße", "")
        );
        assert_eq!(
            [title_in(b"StreamTitle='';"), title_in(b"StreamTitle='a")],
            [None, None]
        );
    }
}
