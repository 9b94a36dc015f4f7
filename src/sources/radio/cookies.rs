//! A bounded cookie jar (RFC 6265) that lasts while one address is being played.
//!
//! Servers set a cookie in a redirect or with a playlist, and check it on the stream. Nothing is stored on disk. A cookie does
//! not expire in the jar, because a stream that reconnects hours later does not fetch its playlist again.

use cookie_store::{Cookie, CookieDomain, CookieExpiration, CookieStore};

use crate::base::address::Address;

/// The minimum capacities of RFC 6265, section 6.1. An older cookie makes room for a new one.
const MAX_COOKIES: usize = 50;
const MAX_COOKIE_BYTES: usize = 4_096;

#[derive(Clone, Default)]
pub(super) struct Cookies(CookieStore);

impl Cookies {
    /// Stores the cookie of a Set-Cookie header that came from `origin`, unless it is invalid.
    pub(super) fn store(&mut self, origin: &Address, header: &[u8]) {
        let Some(mut cookie) = parse(origin, header) else {
            return;
        };
        if !cookie.is_expired() {
            cookie.expires = CookieExpiration::SessionEnd;
        }
        _ = self.0.insert(cookie, origin.url());
        if self.0.iter_any().count() > MAX_COOKIES {
            let first = self.0.iter_any().next().cloned();
            if let Some(old) = first {
                self.0
                    .remove(&String::from(&old.domain), &old.path, old.name());
            }
        }
    }

    /// The value of the Cookie header for a request to `address`.
    pub(super) fn header(&self, address: &Address) -> Option<String> {
        let values = self.0.get_request_values(address.url());
        let pairs = Vec::from_iter(values.map(|(name, value)| format!("{name}={value}")));
        (!pairs.is_empty()).then(|| pairs.join("; "))
    }
}

/// `None` for a cookie that could break out of a header, or that would go to a whole top-level domain.
fn parse(origin: &Address, header: &[u8]) -> Option<Cookie<'static>> {
    let header = str::from_utf8(header).ok()?;
    if header.len() > MAX_COOKIE_BYTES || header.contains(char::is_control) {
        return None;
    }
    let cookie = Cookie::parse(header.to_owned(), origin.url()).ok()?;
    match &cookie.domain {
        CookieDomain::Suffix(domain) if !domain.contains('.') && domain != origin.host() => None,
        _ => Some(cookie),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> Address {
        Address::parse(text).unwrap()
    }

    #[test]
    fn cookie_goes_only_where_its_server_may_send_it() {
        for (attributes, to, is_sent) in [
            ("", "http://www.fm.example:8000/a/live", true),
            ("", "https://www.fm.example/other", false),
            ("; Path=/", "https://www.fm.example/other", true),
            ("; Path=/a", "https://www.fm.example/ab", false),
            ("", "https://cdn.www.fm.example/a/", false),
            ("", "https://cdn.fm.example/a/", false),
            ("; Domain=.FM.example", "https://cdn.fm.example/a/", true),
            ("; Domain=fm.example", "https://otherfm.example/a/", false),
            ("; Domain=example", "https://other.example/a/", false),
            ("; Domain=other.example", "https://other.example/a/", false),
            ("; Secure", "http://www.fm.example/a/", false),
            ("; Max-Age=0", "https://www.fm.example/a/", false),
            (
                "; Expires=Thu, 01 Jan 1970 00:00:00 GMT",
                "https://www.fm.example/a/",
                false,
            ),
            ("\rInjected: 1", "https://www.fm.example/a/", false),
        ] {
            let mut cookies = Cookies::default();
            let header = format!("pass=1{attributes}");
            cookies.store(&address("https://www.fm.example/a/b"), header.as_bytes());
            let sent = cookies.header(&address(to));
            assert_eq!(
                sent.as_deref(),
                is_sent.then_some("pass=1"),
                "{header} to {to}"
            );
        }
    }

    #[test]
    fn cookie_lasts_until_its_server_deletes_it() {
        let mut cookies = Cookies::default();
        let server = address("http://x/");
        cookies.store(&server, b"pass=1; Max-Age=60");
        let cookie = cookies.0.get("x", "/", "pass").unwrap();
        assert_eq!(cookie.expires, CookieExpiration::SessionEnd);
        cookies.store(&server, b"pass=; Max-Age=0");
        assert_eq!(cookies.header(&server), None);
    }

    #[test]
    fn newer_cookies_replace_older_ones_and_the_jar_is_bounded() {
        let mut cookies = Cookies::default();
        let server = address("http://x/");
        for header in ["a=1", "b=2", "a=3"] {
            cookies.store(&server, header.as_bytes());
        }
        assert_eq!(cookies.header(&server).unwrap(), "a=3; b=2");
        for number in 0..2 * MAX_COOKIES {
            cookies.store(&server, format!("c{number}=1").as_bytes());
        }
        let newest = Vec::from_iter((MAX_COOKIES..2 * MAX_COOKIES).map(|n| format!("c{n}=1")));
        assert_eq!(cookies.header(&server).unwrap(), newest.join("; "));
    }
}
