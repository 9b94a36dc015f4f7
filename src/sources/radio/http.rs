//! A parser for HTTP/1 responses that is as lenient as a browser's.
//!
//! Radio servers send Shoutcast's `ICY` status line, bare line feeds, station names in legacy code pages, and lines that are not headers.

use std::io::{self, BufRead, ErrorKind, Read};

use super::error::RadioError;

/// The largest response head, including interim responses.
const MAX_HEAD_BYTES: u64 = 256 << 10;
/// The longest line that announces a chunk.
const MAX_CHUNK_LINE_BYTES: u64 = 4_096;

/// The status and the headers of a response.
pub(super) struct Head {
    pub(super) status: u16,
    /// The status line was Shoutcast's.
    is_icy: bool,
    /// The names are in lower case.
    headers: Vec<(String, Vec<u8>)>,
}

impl Head {
    /// Reads up to the body of the final response.
    pub(super) fn read(reader: &mut impl BufRead) -> Result<Head, RadioError> {
        let mut reader = reader.take(MAX_HEAD_BYTES);
        let mut next_line = || match read_line(&mut reader)? {
            Some(line) => Ok(line),
            None if reader.limit() == 0 => Err(RadioError::NotHttp),
            None => Err(RadioError::Unreachable(closed())),
        };
        loop {
            let line = next_line()?;
            if line.is_empty() {
                continue;
            }
            let mut head = Head::from_status_line(&line).ok_or(RadioError::NotHttp)?;
            loop {
                match next_line()? {
                    line if line.is_empty() => break,
                    line => head.add(&line),
                }
            }
            if head.status >= 200 {
                return Ok(head);
            }
        }
    }

    /// The values of all headers with this lower-case name.
    pub(super) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a [u8]> {
        let named = self.headers.iter().filter(move |(own, _)| own == name);
        named.map(|(_, value)| value.as_slice())
    }

    /// The first value of a header in lower case, or the empty string.
    pub(super) fn text(&self, name: &str) -> String {
        String::from_utf8_lossy(self.all(name).next().unwrap_or_default()).to_ascii_lowercase()
    }

    /// The first value of a header, if it is a number.
    pub(super) fn number(&self, name: &str) -> Option<u64> {
        self.text(name).split(',').next()?.trim().parse().ok()
    }

    /// True if the status line or a header is that of Shoutcast or Icecast.
    pub(super) fn is_radio(&self) -> bool {
        self.is_icy
            || self
                .headers
                .iter()
                .any(|(name, _)| name.starts_with("icy-"))
    }

    fn from_status_line(line: &[u8]) -> Option<Head> {
        let line = String::from_utf8_lossy(line).to_ascii_uppercase();
        let mut words = line.split_whitespace();
        let protocol = words.next()?;
        let status = words.next()?.get(..3)?.parse().ok()?;
        let is_icy = protocol.starts_with("ICY");
        (is_icy || protocol.starts_with("HTTP")).then(|| Head {
            status,
            is_icy,
            headers: Vec::new(),
        })
    }

    /// A line without a colon is ignored, unless it is indented to continue a header that has no value yet.
    fn add(&mut self, line: &[u8]) {
        let is_indented = line.first().is_some_and(u8::is_ascii_whitespace);
        if let Some((_, value)) = self.headers.last_mut()
            && is_indented
            && value.is_empty()
        {
            value.extend(line.trim_ascii());
        } else if let Some(colon) = line.iter().position(|byte| *byte == b':') {
            let name = String::from_utf8_lossy(line[..colon].trim_ascii()).to_ascii_lowercase();
            let value = line[colon + 1..].trim_ascii().to_vec();
            self.headers.push((name, value));
        }
    }
}

/// The body of a response, without its chunked framing. Content-Length is left to the caller, because it is often false.
pub(super) struct Body<R> {
    reader: R,
    framing: Framing,
}

enum Framing {
    UntilClose,
    /// The bytes left in the current chunk.
    Chunk(u64),
    Ended,
}

impl<R: BufRead> Body<R> {
    pub(super) fn new(reader: R, is_chunked: bool) -> Body<R> {
        let framing = if is_chunked {
            Framing::Chunk(0)
        } else {
            Framing::UntilClose
        };
        Body { reader, framing }
    }

    pub(super) fn get_mut(&mut self) -> &mut R {
        &mut self.reader
    }

    fn next_chunk(&mut self) -> io::Result<Framing> {
        let mut reader = (&mut self.reader).take(MAX_CHUNK_LINE_BYTES);
        let mut line = Vec::new();
        while line.is_empty() {
            line = read_line(&mut reader)?.ok_or_else(closed)?;
        }
        let line = String::from_utf8_lossy(&line);
        match u64::from_str_radix(line.split(';').next().unwrap_or_default().trim(), 16) {
            Ok(0) => Ok(Framing::Ended),
            Ok(size) => Ok(Framing::Chunk(size)),
            Err(_) => Err(io::Error::other("the server sent a malformed chunk")),
        }
    }
}

impl<R: BufRead> Read for Body<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.framing {
                Framing::UntilClose => return self.reader.read(out),
                Framing::Ended => return Ok(0),
                Framing::Chunk(0) => self.framing = self.next_chunk()?,
                Framing::Chunk(left) => {
                    let read = (&mut self.reader).take(left).read(out)?;
                    self.framing = Framing::Chunk(left - read as u64);
                    return if read > 0 || out.is_empty() {
                        Ok(read)
                    } else {
                        Err(closed())
                    };
                }
            }
        }
    }
}

/// The next line without its ending, or `None` if the input ends before the line does.
fn read_line(reader: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    reader.read_until(b'\n', &mut line)?;
    if line.pop() != Some(b'\n') {
        return Ok(None);
    }
    while line.pop_if(|last| *last == b'\r').is_some() {}
    Ok(Some(line))
}

fn closed() -> io::Error {
    io::Error::new(
        ErrorKind::ConnectionAborted,
        "the server closed the connection",
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn sloppy_heads_are_read_up_to_the_body() {
        let heads: &[&[u8]] = &[
            b"ICY 200 OK\r\nicy-metaint:16\r\n\r\n",
            b"HTTP/1.0 200 OK\nicy-metaint: 16\n\n",
            b"\r\nhttp/1.1  200\r\nICY-MetaInt : 16 \n\r\n",
            b"HTTP/1.0 200 OK\r\nicy-name: K\xfcche\x01\0\r\nno colon\r\n: x\r\na b\xff: c\r\nicy-metaint: 16\r\n\r\n",
            b"HTTP/1.1 200 OK\r\nicy-description: two\r\n lines\r\nicy-metaint:\r\n\t16\r\n\r\n",
            b"HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\nHTTP/1.1 200 OK\r\nicy-metaint: 16, 16\r\r\n\r\n",
        ];
        for head in heads {
            let response = [head, &b"\nbody"[..]].concat();
            let mut rest = response.as_slice();
            let found = Head::read(&mut rest).unwrap();
            assert_eq!((found.status, found.number("icy-metaint")), (200, Some(16)));
            assert_eq!(rest, b"\nbody");
        }
    }

    #[test]
    fn other_protocols_and_endless_heads_are_refused() {
        let endless = b"HTTP/1.1 200 OK\r\n".chain(io::repeat(b'a'));
        let errors = [
            Head::read(&mut &b"SSH-2.0-OpenSSH\r\n"[..]).err(),
            Head::read(&mut io::BufReader::new(endless)).err(),
        ];
        assert!(
            errors
                .iter()
                .all(|error| matches!(error, Some(RadioError::NotHttp)))
        );
    }

    #[test]
    fn chunked_body_ends_only_with_its_last_chunk() {
        let read = |bytes: &[u8]| io::read_to_string(Body::new(bytes, true)).ok();
        let whole = b"2;x=y\r\nab\r\nA \n0123456789\n0\r\n";
        assert_eq!(read(whole).unwrap(), "ab0123456789");
        for length in 0..whole.len() {
            assert_eq!(read(&whole[..length]), None, "{length}");
        }
    }

    proptest! {
        #[test]
        fn any_response_yields_no_more_than_was_sent(text in "(HTTP/1.1 200|ICY 1é0|[0-9a-f]{1,17}|[ :;\r\n]|\\PC){0,40}") {
            let mut rest = text.as_bytes();
            let _ = Head::read(&mut rest);
            let mut body = Vec::new();
            let _ = Body::new(rest, true).read_to_end(&mut body);
            prop_assert!(body.len() <= rest.len());
        }
    }
}
