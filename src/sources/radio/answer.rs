//! Classification of a response as audio, a playlist, HLS or a web page.
//!
//! Servers label playlists and streams with arbitrary media types, so the first bytes take precedence.

use std::io::Read;
use std::path::Path;

use super::connection::{Connection, Extent, RadioClient};
use super::error::RadioError;
use super::socket::ANSWER_TIMEOUT;
use crate::base::address::Address;
use crate::sources::files::playlists::{self, Kind};
use lanradio_sys::clock::Clock;

/// Bytes that are read to classify a response.
const HEAD_BYTES: u64 = 1_024;
const MAX_LIST_BYTES: usize = 4 << 20;
const MAX_ENTRIES: usize = 10_000;
/// The maximum number of addresses tried for one stream. Each may take a thread.
pub(super) const MAX_MIRRORS: usize = 16;
/// One of these tags is in every HLS playlist (RFC 8216, sections 4.3.3.1 and 4.3.4.2).
const MEDIA_TAG: &str = "#EXT-X-TARGETDURATION";
const MASTER_TAG: &str = "#EXT-X-STREAM-INF";

/// The classified response from an address.
pub(super) enum Answer {
    /// Possibly audio. Its first bytes are in [`Connection::ahead`].
    Audio(Box<Connection>),
    Hls(Hls),
    /// A playlist with at least one entry, and the client with the cookies that came with it.
    List(Vec<Entry>, RadioClient),
}

/// A stream that ffmpeg has to fetch.
pub(crate) struct Hls {
    /// The address of its playlist, with the login.
    pub(crate) address: String,
    /// The HTTP proxy to use, with its login.
    pub(crate) proxy: Option<String>,
    /// False for a finished recording.
    pub(crate) is_live: bool,
}

/// A file or a radio.
pub(super) struct Entry {
    /// Its address, followed by its mirrors.
    pub(super) addresses: Vec<Address>,
    /// Its name in a playlist.
    pub(super) name: Option<String>,
}

/// Requests an address and classifies the response.
pub(super) fn fetch(address: &Address, client: &RadioClient) -> Result<Answer, RadioError> {
    let mut connection = Connection::open(address, 0, client)?;
    let mut head = Vec::new();
    let wanted = stated_length(&connection).min(HEAD_BYTES);
    let read = (&mut connection).take(wanted).read_to_end(&mut head);
    connection.unread(&head);
    let Some(kind) = kind_of_list(&head, &connection) else {
        read?;
        return if head.is_empty() {
            Err(RadioError::Empty)
        } else if is_page(&head, &connection) {
            Err(RadioError::WebPage)
        } else {
            Ok(Answer::Audio(Box::new(connection)))
        };
    };
    let bytes = read_list(&mut connection)?;
    let text = String::from_utf8_lossy(&bytes);
    if text.contains(MEDIA_TAG) || text.contains(MASTER_TAG) {
        return hls(address, &connection, &text).map(Answer::Hls);
    }
    let entries = playlists::parse(kind, &bytes, MAX_ENTRIES)
        .map_err(|error| RadioError::BadPlaylist(error.to_string()))?;
    let entries = entries
        .into_iter()
        .filter_map(|entry| resolve(entry, &connection.address));
    match entries.collect::<Vec<_>>() {
        entries if entries.is_empty() => Err(RadioError::EmptyPlaylist),
        entries => Ok(Answer::List(entries, connection.client)),
    }
}

fn stated_length(connection: &Connection) -> u64 {
    match connection.extent {
        Extent::Stated { bytes, .. } => bytes,
        Extent::Live | Extent::Chunked => u64::MAX,
    }
}

/// True if there is no control character, of which compressed audio has plenty.
fn is_text(head: &[u8]) -> bool {
    head.iter()
        .all(|byte| *byte >= b' ' || byte.is_ascii_whitespace())
}

fn is_page(head: &[u8], connection: &Connection) -> bool {
    is_text(head) && (head.trim_ascii_start().starts_with(b"<") || connection.kind == "text/html")
}

/// The format of a playlist: by its content, or else by its media type or its extension.
fn kind_of_list(head: &[u8], connection: &Connection) -> Option<Kind> {
    const TYPES: [(&str, Kind); 5] = [
        ("mpegurl", Kind::M3u),
        ("scpls", Kind::Pls),
        ("xspf", Kind::Xspf),
        ("x-ms-asf", Kind::Asx),
        ("x-ms-wax", Kind::Asx),
    ];
    let by_type = TYPES
        .iter()
        .find(|(word, _)| connection.kind.contains(word));
    let declared = by_type.map(|(_, kind)| *kind);
    let declared = declared.or_else(|| Kind::of_path(Path::new(connection.address.path())));
    // An error page may be served under a playlist's name.
    let is_plausible = |kind: &Kind| match kind {
        Kind::M3u | Kind::Pls => !head.trim_ascii_start().starts_with(b"<"),
        _ => connection.kind != "text/html",
    };
    Kind::sniff(head).or(declared.filter(is_plausible).filter(|_| is_text(head)))
}

fn read_list(connection: &mut Connection) -> Result<Vec<u8>, RadioError> {
    let length = stated_length(connection);
    let clock = Clock::new();
    let deadline = clock.now() + 3 * ANSWER_TIMEOUT;
    let mut body = connection.take(length);
    let mut bytes = Vec::new();
    let mut piece = [0; 4_096];
    while bytes.len() <= MAX_LIST_BYTES && clock.now() < deadline {
        match body.read(&mut piece)? {
            0 => return Ok(bytes),
            read => bytes.extend(&piece[..read]),
        }
    }
    Err(RadioError::EndlessPlaylist)
}

/// Keeps the HTTP addresses of an entry. `None` if it has none.
fn resolve(entry: playlists::Entry, base: &Address) -> Option<Entry> {
    let locations = std::iter::once(&entry.location).chain(&entry.mirrors);
    let addresses = locations.filter_map(|location| base.join(location));
    let addresses: Vec<_> = addresses.take(MAX_MIRRORS).collect();
    let name = entry.title;
    (!addresses.is_empty()).then_some(Entry { addresses, name })
}

/// Describes an HLS stream for ffmpeg. `text` is the playlist that the server returned for `requested`.
fn hls(requested: &Address, connection: &Connection, text: &str) -> Result<Hls, RadioError> {
    let client = &connection.client;
    client.reach.check_ffmpeg()?;
    // ffmpeg gets the cookies of a redirect only by following it.
    let address = match client.cookies.header(&connection.address) {
        Some(_) => requested,
        None => &connection.address,
    };
    let proxy = client.proxies.choose(address)?.map(|proxy| {
        let plain = proxy.address.filter(|address| !address.is_secure());
        plain.ok_or(RadioError::HlsProxy(proxy.variable))
    });
    let variant = first_variant(connection, text);
    let media = variant.as_deref().unwrap_or(text);
    Ok(Hls {
        address: address.with_login(),
        proxy: proxy
            .transpose()?
            .map(|proxy| proxy.with_login().trim_end_matches('/').to_owned()),
        is_live: !media.contains("#EXT-X-ENDLIST") && !media.contains("#EXT-X-PLAYLIST-TYPE:VOD"),
    })
}

/// Fetches a media playlist, if `text` is a master playlist. Only a media playlist tells a recording from a radio.
fn first_variant(connection: &Connection, text: &str) -> Option<String> {
    let mut lines = text.split_once(MASTER_TAG)?.1.lines().skip(1);
    let location = lines.find(|line| !line.trim().is_empty() && !line.starts_with('#'))?;
    let address = connection.address.join(location.as_bytes())?;
    let mut variant = Connection::open(&address, 0, &connection.client).ok()?;
    Some(String::from_utf8_lossy(&read_list(&mut variant).ok()?).into_owned())
}
