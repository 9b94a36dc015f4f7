//! HTTP addresses as people, playlists and redirects write them.
//!
//! The `url` crate reads them as a browser does. Control characters and bytes beyond ASCII are escaped first, so that a name in any
//! encoding reaches its server unchanged, and nothing can break out of a request line or a header.

use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, percent_encode};
use url::{Position, Url};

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
pub(crate) struct Address(Url);

impl Address {
    /// Parses an absolute address. `None` if it is malformed or has another scheme.
    pub(crate) fn parse(address: &str) -> Option<Address> {
        Address::new(Url::parse(&prepare(address.as_bytes())?).ok()?)
    }

    /// Resolves a redirect or a playlist entry against this address.
    ///
    /// The login is kept only for the same server. `None` for any scheme but HTTP and HTTPS, so the result is never a local file.
    pub(crate) fn join(&self, reference: &[u8]) -> Option<Address> {
        let mut joined = Address::new(self.0.join(&prepare(reference)?).ok()?)?;
        let is_upgrade = joined.is_secure() && (self.port(), joined.port()) == (80, 443);
        let is_same_port = (joined.is_secure(), joined.port()) == (self.is_secure(), self.port());
        if !joined.has_login() && joined.host() == self.host() && (is_same_port || is_upgrade) {
            joined.0.set_username(self.0.username()).ok()?;
            joined.0.set_password(self.0.password()).ok()?;
        }
        Some(joined)
    }

    /// The underlying URL, for other crates. It includes the login, so it must not be shown.
    pub(crate) fn url(&self) -> &Url {
        &self.0
    }

    pub(crate) fn is_secure(&self) -> bool {
        self.0.scheme() == "https"
    }

    /// The host in lower-case ASCII. An IPv4 address is in dotted decimal, and an IPv6 address has its brackets.
    pub(crate) fn host(&self) -> &str {
        &self.0[Position::BeforeHost..Position::AfterHost]
    }

    pub(crate) fn port(&self) -> u16 {
        self.0.port_or_known_default().unwrap_or_default()
    }

    /// The path and the query, for a request line.
    pub(crate) fn target(&self) -> &str {
        &self.0[Position::BeforePath..Position::AfterQuery]
    }

    pub(crate) fn path(&self) -> &str {
        self.0.path()
    }

    /// The host, and the port unless it is the default: the value of a Host header.
    pub(crate) fn authority(&self) -> &str {
        &self.0[Position::BeforeHost..Position::AfterPort]
    }

    /// The host and the port.
    pub(crate) fn server(&self) -> String {
        format!("{}:{}", self.host(), self.port())
    }

    /// The scheme and the authority.
    pub(crate) fn origin(&self) -> String {
        self.0.origin().ascii_serialization()
    }

    /// The whole address, including its login.
    pub(crate) fn with_login(&self) -> String {
        self.0.to_string()
    }

    /// The value of an Authorization header, if the address has a login (RFC 7617).
    pub(crate) fn authorization(&self) -> Option<String> {
        let password = self.0.password().unwrap_or_default();
        let login = format!("{}:{password}", self.0.username());
        let decoded: Vec<u8> = percent_decode_str(&login).collect();
        self.has_login()
            .then(|| format!("Basic {}", BASE64_STANDARD.encode(decoded)))
    }

    /// The address for messages and titles: without scheme, login and query.
    pub(crate) fn shown(&self) -> String {
        let path = Some(self.path()).filter(|path| *path != "/");
        let path = percent_decode_str(path.unwrap_or_default()).decode_utf8_lossy();
        sanitize(&format!("{}{path}", self.authority()))
    }

    /// `None` if the host is a name that no lookup could find. The URL standard allows any length, and most punctuation.
    fn new(url: Url) -> Option<Address> {
        let name = url.domain().unwrap_or_default();
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
        (name.len() <= MAX_HOST_BYTES && name.chars().all(is_allowed)).then_some(Address(url))
    }

    fn has_login(&self) -> bool {
        !self.0.username().is_empty() || self.0.password().is_some()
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

/// Rewrites a reference so that `url` reads it as it was meant. `None` if it is too long, has another scheme or lacks its host.
fn prepare(reference: &[u8]) -> Option<String> {
    let reference = escape(reference)?;
    if !has_scheme(&reference) && !reference.starts_with("//") {
        // The dot keeps the start of `Live: a.mp3` from being read as a scheme.
        let is_name = reference.starts_with(|c: char| c.is_ascii_alphabetic());
        return Some(if is_name {
            format!("./{reference}")
        } else {
            reference
        });
    }
    let (scheme, rest) = reference.split_once("//")?;
    let scheme = match scheme.to_ascii_lowercase().as_str() {
        "" | "http:" | "https:" => scheme,
        // Shoutcast's own name for HTTP, in redirects and playlists.
        "icy:" => "http:",
        _ => return None,
    };
    // `url` skips extra slashes, and ends the authority at a backslash, as in `DOMAIN\user:password`. Either could move a password into
    // the path, which messages show.
    let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let authority = authority.replace('\\', "%5C");
    (!authority.is_empty()).then(|| format!("{scheme}//{authority}{target}"))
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
            (b"\\\\z\\a", "https://z/a"),
            (b"http://0x7f.1/", "http://127.0.0.1/"),
            (b"#top", "https://x/y/list.m3u?a=/b"),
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
            "http://a,b/",
            &format!("http://{}example/", "a.".repeat(MAX_HOST_BYTES / 2)),
            &format!("http://x/{}", "a".repeat(MAX_BYTES)),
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
            ("http://me:pw@x/", "\\\\y\\a", false),
            ("http://me:pw@x/", "/\\y/a", false),
            ("http://me:pw@x/", "//you@x/a", false),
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
            (":a=b;c:d", ":a=b;c:d"),
            ("school\\me:1\\2", "school\\me:1\\2"),
        ] {
            let address = Address::parse(&format!("http://{login}@x/")).unwrap();
            let expected = format!("Basic {}", BASE64_STANDARD.encode(sent));
            assert_eq!(address.authorization(), Some(expected));
        }
    }

    #[test]
    fn login_with_slashes_or_backslashes_is_not_shown() {
        for login in [
            "school\\me:secret",
            "me:1\\secret",
            "me:\\sec/ret",
            "/me:1/secret",
        ] {
            assert_eq!(shown(&format!("http://{login}@x/a")), "x/a");
        }
    }
}
