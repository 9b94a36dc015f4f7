//! One GET request, with its redirects, and what its response says about the audio.

use std::io::{self, BufReader, Cursor, ErrorKind, Read};
use std::net::SocketAddr;
use std::time::Duration;

use super::cookies::Cookies;
use super::error::RadioError;
use super::http::{Body, Head};
use super::icy::Icy;
use super::proxy::Proxies;
use super::reach::Reach;
use super::socket::{self, Socket, USER_AGENT};
use super::title;
use crate::base::address::Address;
use lanradio_media::tags::Tags;

/// The same limit as in browsers.
const MAX_REDIRECTS: usize = 20;
/// Live streams claim lengths such as 999,999,999, 2³⁰ or 2³¹ − 1 for players that insist on one.
const MADE_UP_LENGTH: u64 = 999_999_999;

/// The state that is carried from one request to the next.
#[derive(Clone, Default)]
pub(super) struct RadioClient {
    pub(super) proxies: Proxies,
    pub(super) cookies: Cookies,
    pub(super) reach: Reach,
}

/// What a response says about its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Extent {
    /// A radio, which ends only if the connection breaks.
    Live,
    /// The length is unknown, but the end can be told from a broken connection.
    Chunked,
    /// The length is stated. It is certain only for a stored file, which has a date, an ETag or byte ranges.
    Stated { bytes: u64, is_certain: bool },
}

impl Extent {
    /// True if nothing suggests a live stream. Some of those claim byte ranges as well as a made-up length.
    pub(super) fn is_stored_file(self) -> bool {
        matches!(self, Extent::Stated { bytes, is_certain } if is_certain && bytes < MADE_UP_LENGTH)
    }
}

/// A successful response. Reading yields its body, without ICY metadata.
pub(super) struct Connection {
    /// Where the redirects led.
    pub(super) address: Address,
    /// The client, with the cookies that it has received.
    pub(super) client: RadioClient,
    /// The media type, in lower case and without parameters.
    pub(super) kind: String,
    /// What the station calls itself.
    pub(super) name: Option<String>,
    pub(super) extent: Extent,
    /// The position of the body in the file.
    pub(super) offset: u64,
    /// Bytes that were read and put back.
    ahead: Cursor<Vec<u8>>,
    body: Icy<Body<BufReader<Socket>>>,
}

impl Connection {
    /// Requests `address` from the byte `from` on. The server may start earlier: see [`Connection::offset`].
    pub(super) fn open(
        address: &Address,
        from: u64,
        client: &RadioClient,
    ) -> Result<Connection, RadioError> {
        let mut address = address.clone();
        let mut client = client.clone();
        for _ in 0..=MAX_REDIRECTS {
            let mut reader = BufReader::new(request(&address, from, &client)?);
            let head = Head::read(&mut reader)?;
            for cookie in head.all("set-cookie") {
                client.cookies.store(&address, cookie);
            }
            let location = head.all("location").next();
            address = match (head.status, location) {
                (..300, _) => return Ok(Connection::new(address, client, &head, reader)),
                (300..400, Some(location)) => {
                    address.join(location).ok_or(RadioError::BadRedirect)?
                }
                (404, _) if head.text("server").starts_with("icecast") => {
                    return Err(RadioError::OffAir);
                }
                (status, _) => {
                    let retry_after = Duration::from_secs(head.number("retry-after").unwrap_or(0));
                    return Err(RadioError::Rejected {
                        status,
                        retry_after,
                    });
                }
            };
        }
        Err(RadioError::RedirectLoop)
    }

    /// Makes a read fail once the server has sent nothing for this long.
    pub(super) fn set_timeout(&mut self, timeout: Duration) {
        self.body.get_mut().get_mut().get_mut().set_timeout(timeout);
    }

    /// Puts bytes back, so that they are read next.
    pub(super) fn unread(&mut self, bytes: &[u8]) {
        self.ahead = Cursor::new([bytes, self.ahead()].concat());
    }

    /// The bytes that were put back and have not been read again.
    pub(super) fn ahead(&self) -> &[u8] {
        &self.ahead.get_ref()[self.ahead.position() as usize..]
    }

    /// Takes the latest song from the ICY metadata; see [`Icy::take_song`].
    pub(super) fn take_song(&mut self) -> Option<Tags> {
        self.body.take_song()
    }

    fn new(
        address: Address,
        client: RadioClient,
        head: &Head,
        reader: BufReader<Socket>,
    ) -> Connection {
        let kind = head.text("content-type");
        let range = head.text("content-range");
        let start = range.split('-').next().unwrap_or_default();
        let start = start
            .trim_start_matches(|c: char| !c.is_ascii_digit())
            .parse();
        Connection {
            address,
            client,
            kind: kind.split(';').next().unwrap_or_default().trim().to_owned(),
            name: head.all("icy-name").find_map(title::station),
            extent: extent(head),
            offset: start.ok().filter(|_| head.status == 206).unwrap_or(0),
            ahead: Cursor::default(),
            body: Icy::new(
                Body::new(reader, is_chunked(head)),
                head.number("icy-metaint"),
            ),
        }
    }
}

impl Read for Connection {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        match self.ahead.read(out)? {
            0 => self.body.read(out),
            read => Ok(read),
        }
    }
}

/// Connects and sends the request.
fn request(address: &Address, from: u64, client: &RadioClient) -> Result<Socket, RadioError> {
    let pinned = pin(address, client.reach)?;
    let proxy = client.proxies.choose(address)?;
    // An HTTP proxy forwards plain requests itself. Most refuse a tunnel to any port but 443.
    let forwarder = proxy.as_ref().and_then(|proxy| proxy.address.as_ref());
    let forwarder = forwarder.filter(|_| !address.is_secure());
    let (socket, prefix) = match forwarder {
        Some(forwarder) => {
            let origin = pinned
                .first()
                .map_or_else(|| address.origin(), |addr| format!("http://{addr}"));
            (Socket::connect(forwarder, &[], None), origin)
        }
        None => {
            let tunnel = proxy.as_ref().map(|proxy| proxy.tunnel.clone());
            (Socket::connect(address, &pinned, tunnel), String::new())
        }
    };
    let mut socket = socket.map_err(|error| match &proxy {
        _ if address.is_secure() && error.kind() == ErrorKind::InvalidData => {
            RadioError::Tls(error)
        }
        Some(proxy) => RadioError::Proxy(proxy.variable, error),
        None => RadioError::Unreachable(error),
    })?;
    let mut text = format!(
        "GET {prefix}{} HTTP/1.1\r\nHost: {}\r\nUser-Agent: {USER_AGENT}\r\nAccept: */*\r\nAccept-Encoding: identity\r\n\
         Icy-MetaData: 1\r\nConnection: close\r\n",
        address.target(),
        address.authority(),
    );
    for (name, value) in [
        ("Authorization", address.authorization()),
        (
            "Proxy-Authorization",
            forwarder.and_then(Address::authorization),
        ),
        ("Cookie", client.cookies.header(address)),
        ("Range", (from > 0).then(|| format!("bytes={from}-"))),
    ] {
        text.extend(value.map(|value| format!("{name}: {value}\r\n")));
    }
    text.push_str("\r\n");
    socket.send(text.as_bytes())?;
    Ok(socket)
}

/// Resolves and checks the host's addresses, IPv4 first. The list is empty if no check is needed. The caller must connect to exactly these,
/// because a second lookup could give other addresses.
fn pin(address: &Address, reach: Reach) -> Result<Vec<SocketAddr>, RadioError> {
    if !reach.is_limited() {
        return Ok(Vec::new());
    }
    reach.check_host(address)?;
    let mut found = socket::resolve(address)?;
    reach.check_ips(address, found.iter().map(SocketAddr::ip))?;
    // A proxy is given only the first one, and may have no IPv6.
    found.sort_by_key(SocketAddr::is_ipv6);
    Ok(found)
}

fn is_chunked(head: &Head) -> bool {
    head.text("transfer-encoding").contains("chunked")
}

fn extent(head: &Head) -> Extent {
    let is_certain = head.text("accept-ranges") == "bytes"
        || ["last-modified", "etag"]
            .iter()
            .any(|name| head.all(name).next().is_some());
    match head.number("content-length") {
        _ if head.is_radio() => Extent::Live,
        _ if is_chunked(head) => Extent::Chunked,
        Some(bytes @ 1..) if is_certain || bytes < MADE_UP_LENGTH => {
            Extent::Stated { bytes, is_certain }
        }
        _ => Extent::Live,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn length_is_believed_only_where_it_is_plausible() {
        let stated = |bytes, is_certain| Extent::Stated { bytes, is_certain };
        for (headers, expected) in [
            ("Content-Length: 500", stated(500, false)),
            (
                "Content-Length: 2147483647\nETag: a",
                stated(2_147_483_647, true),
            ),
            (
                "Content-Length: 2147483647\nAccept-Ranges: none",
                Extent::Live,
            ),
            ("Content-Length: 500\nicy-br: 128", Extent::Live),
            ("Content-Length: 0", Extent::Live),
            ("Content-Length: -1", Extent::Live),
            ("Content-Length: 99999999999999999999999", Extent::Live),
            (
                "Content-Length: 500\nTransfer-Encoding: Chunked",
                Extent::Chunked,
            ),
            ("Transfer-Encoding: identity", Extent::Live),
        ] {
            let response = format!("HTTP/1.1 200 OK\n{headers}\n\n");
            let head = Head::read(&mut response.as_bytes()).unwrap();
            assert_eq!(extent(&head), expected, "{headers}");
        }
    }
}
