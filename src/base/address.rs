//! HTTP addresses as people, playlists and redirects write them.
//!
//! Like a browser, the parser escapes spaces and bytes beyond ASCII instead of refusing them. Nothing that it returns can break out of a
//! request line or a header.

use std::net::Ipv6Addr;
use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode, percent_decode_str, percent_encode};
use unicode_normalization::UnicodeNormalization;

use lanradio_sys::system::console;
use lanradio_sys::terminal::sanitize;

/// The characters that a request line cannot contain. `%` is absent, so existing escapes are kept.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`');
/// The longest address, with room for signed tokens.
const MAX_BYTES: usize = 16 << 10;
/// The longest host name (RFC 1035, section 2.3.4).
const MAX_HOST_BYTES: usize = 255;

/// An absolute HTTP or HTTPS address. It has no `Debug` or `Display`, because it may hold a password.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Address {
    is_secure: bool,
    /// `user:password`, with its percent escapes.
    login: Option<String>,
    /// In lower-case ASCII; an IPv6 address has its brackets.
    host: String,
    port: u16,
    /// The escaped path and query.
    target: String,
}

impl Address {
    /// Parses an absolute address. `None` if it is malformed or has another scheme.
    pub(crate) fn parse(address: &str) -> Option<Address> {
        Address::absolute(&escape(address.as_bytes())?)
    }

    /// Resolves a redirect or a playlist entry against this address (RFC 3986, section 5.2).
    ///
    /// The login is kept only for the same server. `None` for any scheme but HTTP and HTTPS, so the result is never a local file.
    pub(crate) fn join(&self, reference: &[u8]) -> Option<Address> {
        let reference = escape(reference)?;
        let mut joined = if reference.starts_with("//") {
            Address::absolute(&format!("{}:{reference}", self.scheme()))?
        } else if has_scheme(&reference) {
            Address::absolute(&reference)?
        } else {
            let base = match reference.as_bytes().first() {
                None => &self.target,
                Some(b'/' | b'\\') => "",
                Some(b'?') => self.path(),
                Some(_) => self.folder(),
            };
            Address {
                target: normalise(&format!("{base}{reference}")),
                ..self.clone()
            }
        };
        let is_upgrade = joined.is_secure && (self.port, joined.port) == (80, 443);
        let is_same_port = (joined.is_secure, joined.port) == (self.is_secure, self.port);
        if joined.login.is_none() && joined.host == self.host && (is_same_port || is_upgrade) {
            joined.login.clone_from(&self.login);
        }
        Some(joined)
    }

    pub(crate) fn is_secure(&self) -> bool {
        self.is_secure
    }

    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    /// The path and the query, for a request line.
    pub(crate) fn target(&self) -> &str {
        &self.target
    }

    pub(crate) fn path(&self) -> &str {
        self.target.split('?').next().unwrap_or_default()
    }

    /// The path up to and including its last slash.
    pub(crate) fn folder(&self) -> &str {
        let path = self.path();
        &path[..path.rfind('/').map_or(0, |slash| slash + 1)]
    }

    /// The host, and the port unless it is the default: the value of a Host header.
    pub(crate) fn authority(&self) -> String {
        match (self.is_secure, self.port) {
            (false, 80) | (true, 443) => self.host.clone(),
            _ => self.server(),
        }
    }

    /// The host and the port.
    pub(crate) fn server(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    /// The scheme and the authority.
    pub(crate) fn origin(&self) -> String {
        format!("{}://{}", self.scheme(), self.authority())
    }

    /// The whole address, including its login.
    pub(crate) fn with_login(&self) -> String {
        let login = self.login.as_ref().map(|login| format!("{login}@"));
        let scheme = self.scheme();
        let login = login.unwrap_or_default();
        format!("{scheme}://{login}{}{}", self.authority(), self.target)
    }

    /// The value of an Authorization header, if the address has a login (RFC 7617).
    pub(crate) fn authorization(&self) -> Option<String> {
        let login = self.login.as_ref()?;
        let mut decoded: Vec<u8> = percent_decode(login.as_bytes()).collect();
        if !login.contains(':') {
            decoded.push(b':');
        }
        Some(format!("Basic {}", BASE64_STANDARD.encode(decoded)))
    }

    /// The address for messages and titles: without scheme, login and query.
    pub(crate) fn shown(&self) -> String {
        let path = Some(self.path()).filter(|path| *path != "/");
        let path = percent_decode_str(path.unwrap_or_default()).decode_utf8_lossy();
        sanitize(&format!("{}{path}", self.authority()))
    }

    fn scheme(&self) -> &'static str {
        if self.is_secure { "https" } else { "http" }
    }

    fn absolute(address: &str) -> Option<Address> {
        let (scheme, rest) = address.split_once("://")?;
        let is_secure = match scheme.to_ascii_lowercase().as_str() {
            "https" => true,
            // Shoutcast's own name for HTTP, in redirects and playlists.
            "http" | "icy" => false,
            _ => return None,
        };
        let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let (login, server) = authority.rsplit_once('@').unwrap_or(("", authority));
        let (host, port) = match server.rsplit_once(':') {
            Some((host, port)) if !port.contains(']') => (host, port),
            _ => (server, ""),
        };
        Some(Address {
            is_secure,
            login: (!login.is_empty()).then(|| login.replace('@', "%40")),
            host: ascii_host(host)?,
            port: match (port, is_secure) {
                ("", false) => 80,
                ("", true) => 443,
                (port, _) => port.parse().ok()?,
            },
            target: normalise(target),
        })
    }
}

/// A command-line argument as text, if it is an HTTP or HTTPS address.
pub(crate) fn address_of(word: &Path) -> Option<&str> {
    let (scheme, _) = word.to_str()?.split_once("://")?;
    word.to_str().filter(|_| {
        ["http", "https"]
            .iter()
            .any(|ours| ours.eq_ignore_ascii_case(scheme))
    })
}

/// Escapes a reference and drops its fragment. `None` if it is too long.
fn escape(reference: &[u8]) -> Option<String> {
    let reference = reference.trim_ascii().split(|byte| *byte == b'#').next()?;
    (reference.len() <= MAX_BYTES).then(|| percent_encode(reference, ESCAPED).to_string())
}

/// True for `file:/a` and `C:\a`, but not for a file name that merely contains a colon.
fn has_scheme(reference: &str) -> bool {
    reference.split_once(':').is_some_and(|(scheme, rest)| {
        let is_name = |c: char| c.is_ascii_alphanumeric() || "+-.".contains(c);
        scheme.chars().all(is_name) && rest.starts_with(['/', '\\'])
    })
}

/// Makes the path absolute, and removes its dot segments. As in a browser, a backslash separates segments too.
fn normalise(target: &str) -> String {
    let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    let mut segments = Vec::new();
    for segment in path.split(['/', '\\']).skip(1) {
        match segment {
            "." => {}
            ".." => _ = segments.pop(),
            segment => segments.push(segment),
        }
    }
    if path.ends_with("/.") || path.ends_with("/..") {
        segments.push("");
    }
    format!("/{}{query}", segments.join("/"))
}

/// The name to look up for an escaped host: lower case, with Punycode for labels beyond ASCII (RFC 3492).
fn ascii_host(host: &str) -> Option<String> {
    if let Some(ip) = host.strip_prefix('[') {
        let ip: Ipv6Addr = ip.strip_suffix(']')?.parse().ok()?;
        return Some(format!("[{ip}]"));
    }
    let host = percent_decode_str(host).decode_utf8().ok()?;
    if !(1..=MAX_HOST_BYTES).contains(&host.len()) {
        return None;
    }
    let host: String = host.to_lowercase().nfc().collect();
    let labels = host.split('.').map(|label| {
        if label.is_ascii() {
            Some(label.to_owned())
        } else {
            Some(format!("xn--{}", punycode::encode(label).ok()?))
        }
    });
    let host = labels.collect::<Option<Vec<_>>>()?.join(".");
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    host.chars().all(is_allowed).then_some(host)
}

/// An address as others may see it: without password and query.
pub(crate) fn shown(address: &str) -> String {
    if let Some(address) = Address::parse(address) {
        return address.shown();
    }
    // An unescaped `/`, `?` or `#` in the password makes an address invalid, so only the last `@` is sure to end the password.
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let rest = rest.rsplit('@').next().unwrap_or_default();
    sanitize(rest.split(['?', '#']).next().unwrap_or_default())
}

/// A shell command that plays an address through ffmpeg.
pub(crate) fn pipe_of(address: &str) -> String {
    let quoted = console::quoted(address);
    format!("ffmpeg -nostdin -v error -i {quoted} -f wav - | lanradio send -")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn joined(base: &str, reference: &[u8]) -> Option<String> {
        let base = Address::parse(base).unwrap();
        base.join(reference).as_ref().map(Address::with_login)
    }

    #[test]
    fn references_resolve_as_in_a_browser() {
        let table: &[(&[u8], &str)] = &[
            (b"a.mp3", "https://x/y/a.mp3"),
            (b"../../a/./b.mp3#top", "https://x/a/b.mp3"),
            (b"disc\\a.mp3", "https://x/y/disc/a.mp3"),
            (b"?b=../c", "https://x/y/list.m3u?b=../c"),
            (b"go?to=http://z/", "https://x/y/go?to=http://z/"),
            (b"Live: a.mp3", "https://x/y/Live:%20a.mp3"),
            (b"/my k\xc3\xbcche%20", "https://x/my%20k%C3%BCche%20"),
            (b"/k\xfcche", "https://x/k%FCche"),
            (b"/a\r\nb: c", "https://x/a%0D%0Ab:%20c"),
            (b"//z/a", "https://z/a"),
            (b" HTTP://Z:80?a ", "http://z/?a"),
            (b"icy://z:8000/;", "http://z:8000/;"),
            (b"http://[0::1]:81", "http://[::1]:81/"),
            (
                "http://MÜNCHEN.example".as_bytes(),
                "http://xn--mnchen-3ya.example/",
            ),
        ];
        for (reference, meant) in table {
            let found = joined("https://x/y/list.m3u?a=/b", reference);
            assert_eq!(found.as_deref(), Some(*meant));
        }
    }

    #[test]
    fn reference_never_leads_to_a_local_file() {
        let base = "http://x/list.m3u";
        assert_eq!(joined(base, b"/etc/passwd").unwrap(), "http://x/etc/passwd");
        for local in ["file:///etc/passwd", "FILE:/etc/passwd", "C:\\a.mp3"] {
            assert_eq!(joined(base, local.as_bytes()), None, "{local}");
        }
    }

    #[test]
    fn malformed_addresses_are_refused() {
        for address in [
            "http://",
            "http://a b/",
            "http://a:99999/",
            "http://[::1",
            "http://a%0d%0a/",
        ] {
            assert!(Address::parse(address).is_none(), "{address}");
        }
    }

    #[test]
    fn login_goes_only_to_the_same_server() {
        for (base, reference, is_kept) in [
            ("http://me:pw@x/", "/a", true),
            ("http://me:pw@x/", "http://X:80/a", true),
            ("http://me:pw@x/", "https://x/a", true),
            ("http://me:pw@x/", "http://x:81/a", false),
            ("http://me:pw@x/", "//y/a", false),
            ("http://me:pw@x/", "http://a.x/a", false),
            ("https://me:pw@x/", "http://x/a", false),
        ] {
            let found = joined(base, reference.as_bytes()).unwrap();
            assert_eq!(found.contains("me:pw@"), is_kept, "{base} to {reference}");
        }
    }

    #[test]
    fn login_is_sent_without_its_escapes() {
        for (login, sent) in [
            ("me:p%40ss%3A%2F", "me:p@ss:/"),
            ("me@home:100% süß", "me@home:100% süß"),
            ("token", "token:"),
        ] {
            let address = Address::parse(&format!("http://{login}@x/")).unwrap();
            let expected = format!("Basic {}", BASE64_STANDARD.encode(sent));
            assert_eq!(address.authorization(), Some(expected));
        }
    }
}
