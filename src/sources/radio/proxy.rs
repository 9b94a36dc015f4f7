//! Choice of a proxy from the environment, by the conventions of curl.

use std::net::IpAddr;

use super::error::RadioError;
use crate::base::address::Address;

/// The variables for each scheme, in order of precedence.
const FOR_HTTP: [&str; 4] = ["http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"];
const FOR_HTTPS: [&str; 4] = ["https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];

/// The proxy variables. The default has none.
#[derive(Clone, Default)]
pub(super) struct Proxies {
    http: Option<(&'static str, String)>,
    https: Option<(&'static str, String)>,
    /// The entries of `no_proxy` and `NO_PROXY`, in lower case.
    exceptions: String,
}

/// The proxy for one request.
pub(super) struct Proxy {
    /// The variable that names it, for messages.
    pub(super) variable: &'static str,
    /// Its address, if it is an HTTP proxy and not SOCKS.
    pub(super) address: Option<Address>,
    /// What ureq needs to open a tunnel.
    pub(super) tunnel: ureq::Proxy,
}

impl Proxies {
    /// Reads the variables through `lookup`. An empty one counts as unset.
    pub(super) fn read(lookup: impl Fn(&str) -> Option<String>) -> Proxies {
        let set = |name: &'static str| {
            let value = lookup(name)?.trim().to_owned();
            (!value.is_empty()).then_some((name, value))
        };
        let exceptions = ["no_proxy", "NO_PROXY"].map(|name| lookup(name).unwrap_or_default());
        Proxies {
            http: FOR_HTTP.into_iter().find_map(&set),
            https: FOR_HTTPS.into_iter().find_map(&set),
            exceptions: exceptions.join(",").to_ascii_lowercase(),
        }
    }

    /// The proxy for `address`, or `None` to connect directly.
    pub(super) fn choose(&self, address: &Address) -> Result<Option<Proxy>, RadioError> {
        let setting = if address.is_secure() {
            &self.https
        } else {
            &self.http
        };
        let mut exceptions = self.exceptions.split([',', ' ']);
        let is_excepted = exceptions.any(|entry| matches(entry, address));
        let Some((variable, value)) = setting.as_ref().filter(|_| !is_excepted) else {
            return Ok(None);
        };
        let value = if value.contains("://") {
            value.clone()
        } else {
            format!("http://{value}")
        };
        let address = Address::parse(&value);
        let escaped = address.as_ref().map_or(value, Address::with_login);
        Ok(Some(Proxy {
            variable,
            address,
            tunnel: tunnel_through(&escaped).map_err(|_| RadioError::BadProxy(variable))?,
        }))
    }
}

/// The proxy at `address`, set to open a tunnel even to an `http` address, because TLS is added afterwards. Only ureq's builder can set that.
fn tunnel_through(address: &str) -> Result<ureq::Proxy, ureq::Error> {
    let parsed = ureq::Proxy::new(address)?;
    let mut proxy = ureq::Proxy::builder(parsed.protocol())
        .host(parsed.host())
        .port(parsed.port())
        .force_tunnel(true);
    if let Some(username) = parsed.username() {
        let password = parsed.password().unwrap_or_default();
        proxy = proxy.username(username).password(password);
    }
    proxy.build()
}

/// True if an entry of `no_proxy` covers the address: `*`, a domain with its subdomains, an IP address or a network, or `host:port`.
fn matches(entry: &str, address: &Address) -> bool {
    let port = format!(":{}", address.port());
    let host = address.host();
    let brackets = ['[', ']'];
    let names = [Some(entry), entry.strip_suffix(&port)];
    names.into_iter().flatten().any(|name| {
        if let Some(prefix) = name.strip_suffix('*') {
            return host.starts_with(prefix);
        }
        if let Ok(ip) = host.trim_matches(brackets).parse() {
            return is_in_network(ip, name.trim_matches(brackets)).unwrap_or(false);
        }
        let domain = name.trim_matches(['*', '.']);
        let sub = host.trim_end_matches('.').strip_suffix(domain);
        sub.is_some_and(|sub| sub.is_empty() || sub.ends_with('.'))
    })
}

/// `None` unless `network` is an address of the same family, with an optional prefix length.
fn is_in_network(ip: IpAddr, network: &str) -> Option<bool> {
    let (base, prefix) = network.split_once('/').unwrap_or((network, "128"));
    let (common_bits, all_bits) = match (ip, base.parse().ok()?) {
        (IpAddr::V4(ip), IpAddr::V4(base)) => ((ip.to_bits() ^ base.to_bits()).leading_zeros(), 32),
        (IpAddr::V6(ip), IpAddr::V6(base)) => {
            ((ip.to_bits() ^ base.to_bits()).leading_zeros(), 128)
        }
        _ => return None,
    };
    Some(common_bits >= prefix.parse::<u32>().ok()?.min(all_bits))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(
        variables: &[(&str, &str)],
        address: &str,
    ) -> Result<Option<&'static str>, RadioError> {
        let proxies = Proxies::read(|name| {
            let found = variables.iter().find(|(set, _)| *set == name);
            found.map(|(_, value)| (*value).to_owned())
        });
        let proxy = proxies.choose(&Address::parse(address).unwrap())?;
        Ok(proxy.map(|proxy| proxy.variable))
    }

    #[test]
    fn variable_is_chosen_by_scheme() {
        let table: [(&[&str], _, _); 5] = [
            (&["http_proxy"], Some("http_proxy"), None),
            (&["HTTPS_PROXY"], None, Some("HTTPS_PROXY")),
            (&["HTTP_PROXY", "http_proxy"], Some("http_proxy"), None),
            (
                &["ALL_PROXY", "https_proxy"],
                Some("ALL_PROXY"),
                Some("https_proxy"),
            ),
            (&[], None, None),
        ];
        for (names, for_http, for_https) in table {
            let variables: Vec<_> = names.iter().map(|name| (*name, "proxy:3128")).collect();
            assert_eq!(chosen(&variables, "http://x/").unwrap(), for_http);
            assert_eq!(chosen(&variables, "https://x/").unwrap(), for_https);
        }
        assert_eq!(chosen(&[("http_proxy", "")], "http://x/").unwrap(), None);
    }

    #[test]
    fn no_proxy_covers_domains_addresses_and_networks() {
        for (exceptions, host, is_direct) in [
            ("*", "x", true),
            ("a, FM.example", "fm.example", true),
            ("fm.example", "cdn.fm.example", true),
            (".fm.example", "fm.example", true),
            ("*.fm.example", "cdn.fm.example", true),
            ("fm.example", "otherfm.example", false),
            ("nas:8000", "nas:8000", true),
            ("nas:8000", "nas", false),
            ("192.168.0.0/16", "192.168.7.9", true),
            ("192.168.0.0/16", "192.169.0.1", false),
            ("192.168.*", "192.168.7.9", true),
            ("127.0.0.1", "127.0.0.1:8000", true),
            ("0.0.1", "127.0.0.1", false),
            ("::1", "[::1]:8000", true),
            (",", "x", false),
        ] {
            let variables = [("http_proxy", "proxy:3128"), ("NO_PROXY", exceptions)];
            let proxy = chosen(&variables, &format!("http://{host}/")).unwrap();
            assert_eq!(proxy.is_none(), is_direct, "{host} with {exceptions}");
        }
    }

    #[test]
    fn malformed_proxy_is_named_without_its_password() {
        let error = chosen(&[("http_proxy", "ftp://me:secret@proxy")], "http://x/").unwrap_err();
        let message = error.to_string();
        assert!(message.starts_with("http_proxy ") && !message.contains("secret"));
    }
}
