//! A cookie jar (RFC 6265) that lasts while one address is being played.
//!
//! Servers set a cookie in a redirect or with a playlist, and check it on the stream. Nothing is stored on disk, so expiry dates are
//! ignored.

use std::net::Ipv4Addr;

use crate::base::address::Address;

/// The minimum capacities of RFC 6265, section 6.1. The oldest cookie makes room for a new one.
const MAX_COOKIES: usize = 50;
const MAX_COOKIE_BYTES: usize = 4_096;

#[derive(Clone, Default)]
pub(super) struct Cookies(Vec<Cookie>);

#[derive(Clone)]
struct Cookie {
    name: String,
    value: String,
    domain: String,
    /// The server named a domain, so its subdomains get the cookie too.
    is_shared: bool,
    path: String,
    is_secure: bool,
    is_expired: bool,
}

impl Cookies {
    /// Stores the cookie of a Set-Cookie header that came from `origin`.
    pub(super) fn store(&mut self, origin: &Address, header: &[u8]) {
        let Some(cookie) = Cookie::parse(origin, header) else {
            return;
        };
        self.0.retain(|old| old.key() != cookie.key());
        if !cookie.is_expired {
            if self.0.len() == MAX_COOKIES {
                self.0.remove(0);
            }
            self.0.push(cookie);
        }
    }

    /// The value of the Cookie header for a request to `address`.
    pub(super) fn header(&self, address: &Address) -> Option<String> {
        let matching = self.0.iter().filter(|cookie| cookie.is_for(address));
        let pairs: Vec<_> = matching
            .map(|cookie| format!("{}={}", cookie.name, cookie.value))
            .collect();
        (!pairs.is_empty()).then(|| pairs.join("; "))
    }
}

impl Cookie {
    fn parse(origin: &Address, header: &[u8]) -> Option<Cookie> {
        let header = std::str::from_utf8(header).ok()?;
        if header.len() > MAX_COOKIE_BYTES || header.contains(char::is_control) {
            return None;
        }
        let mut parts = header.split(';');
        let (name, value) = parts.next()?.split_once('=')?;
        let mut cookie = Cookie {
            name: name.trim().to_owned(),
            value: value.trim().to_owned(),
            domain: origin.host().to_owned(),
            is_shared: false,
            path: origin.folder().to_owned(),
            is_secure: false,
            is_expired: false,
        };
        for attribute in parts {
            let (key, value) = attribute.split_once('=').unwrap_or((attribute, ""));
            match (key.trim().to_ascii_lowercase().as_str(), value.trim()) {
                ("domain", domain) if !domain.is_empty() => {
                    cookie.domain = domain.trim_start_matches('.').to_ascii_lowercase();
                    cookie.is_shared = cookie.domain.contains('.');
                }
                ("path", path) if path.starts_with('/') => cookie.path = path.to_owned(),
                ("secure", _) => cookie.is_secure = true,
                ("max-age", age) => cookie.is_expired = age.parse().is_ok_and(|age: i64| age <= 0),
                _ => {}
            }
        }
        cookie.is_for_host(origin.host()).then_some(cookie)
    }

    fn key(&self) -> [&str; 3] {
        [&self.name, &self.domain, &self.path].map(String::as_str)
    }

    fn is_for(&self, address: &Address) -> bool {
        let rest = address.path().strip_prefix(self.path.trim_end_matches('/'));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
            && self.is_for_host(address.host())
            && (address.is_secure() || !self.is_secure)
    }

    fn is_for_host(&self, host: &str) -> bool {
        match host.strip_suffix(&self.domain) {
            Some("") => true,
            Some(sub) => self.is_shared && sub.ends_with('.') && host.parse::<Ipv4Addr>().is_err(),
            None => false,
        }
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
    fn newer_cookies_replace_older_ones_and_the_jar_is_bounded() {
        let mut cookies = Cookies::default();
        let server = address("http://x/");
        for header in ["a=1", "b=2", "a=3"] {
            cookies.store(&server, header.as_bytes());
        }
        assert_eq!(cookies.header(&server).unwrap(), "b=2; a=3");
        for number in 0..2 * MAX_COOKIES {
            cookies.store(&server, format!("c{number}=1").as_bytes());
        }
        assert_eq!(cookies.0.len(), MAX_COOKIES);
    }
}
