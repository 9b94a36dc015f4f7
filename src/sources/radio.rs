//! Resolution of an HTTP address into streams: a file, a radio station, or a playlist of them.
//!
//! Addresses come only from the command line, and a remote playlist can lead only to other addresses, never to local files. Nobody else can
//! make this computer fetch anything.

mod connection;
mod icy;
mod stream;

use std::collections::VecDeque;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use super::files::playlists;
use connection::Connection;
use lanradio_sys::system::console;
use lanradio_sys::terminal::sanitize;
pub use stream::Stream;

/// Bytes of a playlist.
const MAX_LIST_BYTES: u64 = 1 << 20;
/// Playlists that one address may lead to, and addresses that are taken of each.
const MAX_LISTS: usize = 8;
const MAX_ENTRIES: usize = 1_000;

/// Why an address yields no stream.
#[derive(Debug, thiserror::Error)]
pub enum RadioError {
    /// The name was not resolved, the connection failed, or the response broke off.
    #[error("{0}; check the address and the network")]
    Unreachable(ureq::Error),
    /// Icecast answers 404 for a mount point while its source is disconnected.
    #[error(
        "the Icecast server has no stream at this address (HTTP 404); check the address and the network"
    )]
    OffAir,
    /// An HTTP status of 500 or above.
    #[error("the server responded with HTTP {0}; check the address and the network")]
    ServerFault(u16),
    /// An HTTP status from 400 to 499.
    #[error("the server responded with HTTP {0}; check the address in a browser")]
    Rejected(u16),
    /// An HTTP Live Streaming playlist.
    #[error(
        "HLS streams are not supported; play this one through ffmpeg: {}",
        pipe_of("ADDRESS")
    )]
    Hls,
    /// The address leads to too many playlists, perhaps in a circle.
    #[error("too many nested playlists; use the address of the stream itself")]
    TooManyPlaylists,
    /// The parser's message about a malformed playlist.
    #[error("{0}")]
    BadPlaylist(String),
}

impl RadioError {
    /// True if the same request may succeed later without the user changing anything.
    pub fn is_transient(&self) -> bool {
        match self {
            RadioError::Unreachable(_) | RadioError::OffAir | RadioError::ServerFault(_) => true,
            RadioError::Rejected(_)
            | RadioError::Hls
            | RadioError::TooManyPlaylists
            | RadioError::BadPlaylist(_) => false,
        }
    }

    /// The failed reconnection behind a read error of a [`Stream`], if there was one.
    pub fn behind(error: &io::Error) -> Option<&RadioError> {
        wrapped(error)
    }
}

impl From<io::Error> for RadioError {
    fn from(error: io::Error) -> RadioError {
        RadioError::Unreachable(error.into())
    }
}

/// The error of type `E` inside one or more layers of `io::Error`.
fn wrapped<E: std::error::Error + 'static>(error: &io::Error) -> Option<&E> {
    let inner = error.get_ref()?;
    inner
        .downcast_ref()
        .or_else(|| wrapped(inner.downcast_ref::<io::Error>()?))
}

/// What happens to a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum News {
    /// This plays from here on: title and artist.
    Title(String, String),
    /// It has broken off, for this reason, and was tried again so often.
    Broken(String, u32),
}

/// Is told of that, and answers whether the stream is still wanted.
pub type Listener = Arc<dyn Fn(News) -> bool + Send + Sync>;

/// The address that a word is, if it is one of HTTP or HTTPS.
pub fn address_of(word: &Path) -> Option<&str> {
    let (scheme, _) = word.to_str()?.split_once("://")?;
    word.to_str().filter(|_| {
        ["http", "https"]
            .iter()
            .any(|ours| ours.eq_ignore_ascii_case(scheme))
    })
}

/// An address as others may see it: without password and query.
pub fn shown(address: &str) -> String {
    let (_, host, path) = parts(address);
    sanitize(&format!(
        "{}{}",
        host.rsplit('@').next().unwrap_or(host),
        percent_encoding::percent_decode_str(path).decode_utf8_lossy()
    ))
}

/// Scheme, authority and path.
fn parts(address: &str) -> (&str, &str, &str) {
    let (scheme, rest) = address.split_once("://").unwrap_or_default();
    let rest = rest.split(['?', '#']).next().unwrap_or(rest);
    let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    (scheme, host, path)
}

/// The address that an entry of the playlist at `base` means; none if it is of another scheme.
fn resolve(base: &str, entry: &str) -> Option<String> {
    let (scheme, host, path) = parts(base);
    let folder = path.rsplit_once('/').unwrap_or_default().0;
    match entry.as_bytes() {
        [b'/', b'/', ..] => Some(format!("{scheme}:{entry}")),
        [b'/', ..] => Some(format!("{scheme}://{host}{entry}")),
        _ if entry.contains("://") => address_of(entry.as_ref()).map(str::to_owned),
        _ => Some(format!("{scheme}://{host}{folder}/{entry}")),
    }
}

/// The streams behind an address, in order; or why one cannot be had.
pub struct Tuner {
    waiting: VecDeque<String>,
    lists: usize,
    listener: Listener,
}

impl Tuner {
    /// Nothing is fetched yet.
    pub fn new(address: &str, listener: Listener) -> Tuner {
        Tuner {
            waiting: [address.to_owned()].into(),
            lists: 0,
            listener,
        }
    }

    fn open(&mut self, address: String) -> Result<Option<Stream>, RadioError> {
        let mut connection = Connection::open(&address, 0, stream::STALLED, &self.listener)?;
        let mut head = Vec::new();
        (&mut connection.body).take(16).read_to_end(&mut head)?;
        let Some(kind) = kind_of_list(&head, &connection) else {
            return Ok(Some(Stream::new(
                address,
                connection,
                head,
                Arc::clone(&self.listener),
            )));
        };
        connection
            .body
            .take(MAX_LIST_BYTES)
            .read_to_end(&mut head)?;
        if head.windows(7).any(|word| word == b"#EXT-X-") {
            return Err(RadioError::Hls);
        }
        self.lists += 1;
        if self.lists > MAX_LISTS {
            return Err(RadioError::TooManyPlaylists);
        }
        let entries = playlists::entries(Path::new(kind), head)
            .map_err(RadioError::BadPlaylist)?
            .into_iter()
            .take(MAX_ENTRIES);
        for entry in entries
            .filter_map(|entry| {
                resolve(&connection.address, String::from_utf8_lossy(&entry).trim())
            })
            .rev()
        {
            self.waiting.push_front(entry);
        }
        Ok(None)
    }
}

impl Iterator for Tuner {
    type Item = Result<Stream, RadioError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let address = self.waiting.pop_front()?;
            if let Some(opened) = self.open(address).transpose() {
                return Some(opened);
            }
        }
    }
}

/// A name that a playlist of this kind might have. Servers give them any media type, so their first bytes count most.
fn kind_of_list(head: &[u8], connection: &Connection) -> Option<&'static str> {
    let head = head
        .strip_prefix(b"\xef\xbb\xbf")
        .unwrap_or(head)
        .trim_ascii_start()
        .to_ascii_lowercase();
    let is = |kind, ending| {
        connection.kind.contains(kind) || parts(&connection.address).2.ends_with(ending)
    };
    if head.starts_with(b"[playlist]") || connection.kind.contains("scpls") {
        Some("a.pls")
    } else if head.starts_with(b"#extm3u")
        || head.starts_with(b"http")
        || is("mpegurl", ".m3u") && !connection.is_radio
    {
        Some("a.m3u")
    } else {
        is("xspf", ".xspf").then_some("a.xspf")
    }
}

/// A shell command that plays an address through ffmpeg.
pub(crate) fn pipe_of(address: &str) -> String {
    let quoted = console::quoted(address);
    format!("ffmpeg -nostdin -v error -i {quoted} -f wav - | lanradio send -")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_playlist_leads_to_addresses_and_never_to_files() {
        for (entry, meant) in [
            ("a.mp3", Some("https://x/y/a.mp3")),
            ("/etc/passwd", Some("https://x/etc/passwd")),
            ("//z/a", Some("https://z/a")),
            ("HTTP://z/a", Some("HTTP://z/a")),
            ("file:///etc/passwd", None),
        ] {
            assert_eq!(
                resolve("https://x/y/list.m3u?a=/b", entry).as_deref(),
                meant
            );
        }
    }

    #[test]
    fn passwords_and_tokens_are_not_shown() {
        assert_eq!(shown("https://me:secret@x:8/a%20b?token=1"), "x:8/a b");
    }
}
