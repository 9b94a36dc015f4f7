//! Protection against requests from other web sites (DNS rebinding and CSRF).
//!
//! Any browser on the network could carry a foreign site's requests. The `Host` header exposes a site that points its own name at this
//! computer, so only names that no outsider can register are accepted. The `Origin` header names the page that requests a change, and
//! only a page served from here may make one.

use std::net::IpAddr;

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Response};

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use lanradio_core::wording::Wording;
use lanradio_sys::host;

/// Domains that are reserved for local networks, so nobody can register a name in them on the internet.
const LOCAL_DOMAINS: [&str; 4] = [".local", ".lan", ".internal", ".home.arpa"];

/// The layer that refuses requests from foreign web sites, and restricts what browsers do with every response.
pub(super) async fn protect(client: RouteClient, request: Request, next: Next) -> Response {
    let response = match check(&request, &client.shared.node.names) {
        Ok(()) => next.run(request).await,
        Err(error) if error.code() == ErrorCode::UnknownHost && wants_page(&request) => {
            refusal_page(&error.wording())
        }
        Err(error) => error.into_response(),
    };
    with_security_headers(response)
}

/// Whether a browser is opening the web page. The path counts too, because some HTTP libraries ask for HTML by default.
fn wants_page(request: &Request) -> bool {
    let mut accepted = all(request.headers(), &header::ACCEPT);
    request.uri().path() == "/" && accepted.any(|kinds| kinds.contains("text/html"))
}

/// The refusal of a host name, for people. It loads nothing, because that would be refused too.
fn refusal_page(why: &str) -> Response {
    let why = why.replace('&', "&amp;").replace('<', "&lt;");
    let page = format!(
        r#"<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>lanradio: unknown name</title>
<body style="font: 1rem/1.5 system-ui, sans-serif; max-width: 32rem; margin: auto; padding: 1rem; overflow-wrap: anywhere">
<h1>Use another address</h1>
<p>{why}</p>
<p>lanradio answers only under names that it knows, so that other web sites cannot control the music.</p>
"#
    );
    let policy = [(
        header::CONTENT_SECURITY_POLICY,
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
    )];
    (StatusCode::MISDIRECTED_REQUEST, policy, Html(page)).into_response()
}

/// Adds the headers that restrict what a browser does with a response.
fn with_security_headers(mut response: Response) -> Response {
    // The web page and the stream have policies of their own.
    for (name, value) in [
        (
            header::CONTENT_SECURITY_POLICY,
            "default-src 'none'; frame-ancestors 'none'",
        ),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
    ] {
        response
            .headers_mut()
            .entry(name)
            .or_insert(HeaderValue::from_static(value));
    }
    response
}

/// Refuses a request that a foreign web site may have sent.
fn check(request: &Request, names: &[String]) -> Result<(), RequestError> {
    let headers = request.headers();
    let named = request.uri().authority().map(|name| name.as_str());
    let mut hosts = all(headers, &header::HOST).chain(named);
    if let Some(foreign) = hosts.find(|host| !is_own(host, names)) {
        let name = name_of(foreign);
        let why = Wording::with_command(
            format!("{name} is not a known name of this computer: use its IP address"),
            format!(", or start lanradio with --http-name {name}"),
        );
        return Err(RequestError::new(ErrorCode::UnknownHost, why));
    }
    let changes = ![Method::GET, Method::HEAD, Method::OPTIONS].contains(request.method());
    if changes && !is_from_here(headers) {
        return Err(RequestError::Forbidden(
            "other web sites cannot make changes; use this computer's own web page, or a client such as curl",
        ));
    }
    Ok(())
}

/// All values of a header. A value that is not text becomes a placeholder that matches no host or origin.
fn all<'a>(headers: &'a HeaderMap, name: &HeaderName) -> impl Iterator<Item = &'a str> {
    let values = headers.get_all(name).into_iter();
    values.map(|value| value.to_str().unwrap_or("no.text"))
}

/// The name in `name:port`.
fn name_of(host: &str) -> &str {
    let ip = host.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    match ip {
        Some((ip, _)) => ip.split('%').next().unwrap_or_default(),
        None => host.split(':').next().unwrap_or_default(),
    }
}

/// Whether `host` can only mean this computer or another one on this network: an IP address, a local name, one of `names`, or this
/// computer's name in a search domain.
fn is_own(host: &str, names: &[String]) -> bool {
    let name = name_of(host).trim_end_matches('.').to_lowercase();
    let is_local = !name.contains('.') || LOCAL_DOMAINS.iter().any(|domain| name.ends_with(domain));
    is_local
        || name.parse::<IpAddr>().is_ok()
        || names.contains(&name)
        || host::is_name_in_search_domain(&name)
}

/// Whether the request has no `Origin`, or comes from a page of the same host. `Origin: null` hides the page, and counts as foreign.
fn is_from_here(headers: &HeaderMap) -> bool {
    let is_host = |origin: &str| {
        let mut schemes = ["http://", "https://"].iter();
        let address = schemes.find_map(|scheme| origin.strip_prefix(scheme));
        address.is_some_and(|address| {
            all(headers, &header::HOST).any(|host| host.eq_ignore_ascii_case(address))
        })
    };
    all(headers, &header::ORIGIN).all(is_host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_domain_names_are_foreign_unless_configured() {
        let names = ["radio.example.org".to_owned()];
        for own in [
            "192.168.1.7:7777",
            "127.0.0.1",
            "[fe80::1]:7777",
            "[fe80::1%25eth0]",
            "localhost:7777",
            "kitchen",
            "Kitchen.local:7777",
            "kitchen.local.",
            "lanradio-1a2b3c4d.local:7777",
            "kitchen.lan:7777",
            "Radio.Example.org:80",
            "",
        ] {
            assert!(is_own(own, &names), "{own}");
        }
        for foreign in [
            "example.org",
            "evil.example.org:7777",
            "192.168.1.7.example.org",
            "127.0.0.1.nip.io:7777",
            "local.example",
            "notlocal.org",
            "lan.example.org",
        ] {
            assert!(!is_own(foreign, &names), "{foreign}");
        }
    }

    #[test]
    fn origin_must_match_the_host() {
        let headers = |host: &str, origin: Option<&str>| {
            let mut headers = HeaderMap::new();
            headers.insert(header::HOST, host.parse().unwrap());
            if let Some(origin) = origin {
                headers.insert(header::ORIGIN, origin.parse().unwrap());
            }
            headers
        };
        let host = "kitchen.local:7777";
        for (origin, is_fine) in [
            (None, true),
            (Some("http://kitchen.local:7777"), true),
            (Some("https://Kitchen.local:7777"), true),
            (Some("http://kitchen.local"), false),
            (Some("http://kitchen.local:7778"), false),
            (Some("http://example.org"), false),
            (Some("null"), false),
            (Some("file://"), false),
        ] {
            let is_from_here = is_from_here(&headers(host, origin));
            assert_eq!(is_from_here, is_fine, "{origin:?}");
        }
    }
}
