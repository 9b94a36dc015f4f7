//! The web page, where people control the queue and the volume.
//!
//! It is served as one file with inline script and style, assembled here from one source file per part, and uses only the HTTP API. The
//! browser runs only code that carries the response's nonce, so HTML in a title cannot run even if the script fails to treat it as text.

use std::net::SocketAddr;
use std::sync::LazyLock;

use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::http::{HeaderValue, header};
use axum::response::Response;
use serde::Deserialize;

use super::{Client, content, refused};
use crate::control::qr_code;
use lanradio_sys::random;

/// All of it, but for the nonce and whether there is a key.
static PAGE: LazyLock<String> = LazyLock::new(|| {
    let script = concat!(
        "'use strict';\n",
        include_str!("page/show.js"),
        include_str!("page/blake3.js"),
        include_str!("page/key.js"),
        include_str!("page/station.js"),
        include_str!("page/now.js"),
        include_str!("page/rooms.js"),
        include_str!("page/site.js"),
        include_str!("page/queue.js"),
        include_str!("page/add.js"),
        include_str!("page/announce.js"),
        include_str!("page/here.js"),
    );
    include_str!("page/page.html")
        .replace("{{style}}", include_str!("page/style.css"))
        .replace("{{script}}", script)
});

/// `GET /`.
pub(super) async fn page(State(client): State<Client>) -> Response {
    let key = match &client.shared.node {
        node if node.is_locked() => "needed",
        node if node.keys().is_some() => "optional",
        _ => "none",
    };
    let (Ok(one), Ok(other)) = (random::node_id(), random::node_id()) else {
        return refused(500, "cannot get random numbers from the operating system");
    };
    let nonce = format!("{one:016x}{other:016x}");
    // `http:` for the way to another node when this one is gone.
    let policy = format!(
        "default-src 'none'; script-src 'nonce-{nonce}' 'wasm-unsafe-eval'; style-src 'nonce-{nonce}'; img-src 'self' data:; connect-src 'self' http:; \
         frame-ancestors 'none'; base-uri 'none'; form-action 'none'"
    );
    let mut response = content(
        "text/html; charset=utf-8",
        PAGE.replace("{{nonce}}", &nonce).replace("{{key}}", key),
    );
    let headers = response.headers_mut();
    if let Ok(policy) = HeaderValue::from_str(&policy) {
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
    }
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// `GET /opus-decoder.js`: libopus as WebAssembly, which the page loads when somebody wants to listen. See the licence beside it.
pub(super) async fn decoder() -> Response {
    content(
        "text/javascript; charset=utf-8",
        include_str!("page/opus-decoder.min.js"),
    )
}

#[derive(Deserialize)]
pub(super) struct Of {
    address: SocketAddr,
}

/// `GET /qr.svg?address=192.0.2.7:7777`: the address of a page, to be read by a camera.
pub(super) async fn qr_code(of: Result<Query<Of>, QueryRejection>) -> Response {
    let svg = of
        .ok()
        .and_then(|Query(of)| qr_code::svg(&format!("http://{}", of.address)));
    match svg {
        Some(svg) => content("image/svg+xml", svg),
        None => refused(
            400,
            "address must be an IP address and a port, as in ?address=192.0.2.7:7777",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_whole_and_small_and_asks_for_nothing_elsewhere() {
        let page = &*PAGE;
        assert!(page.len() < 100_000, "{} bytes", page.len());
        assert!(!page.contains("{{s"), "a part is missing");
        assert_eq!(page.matches("{{nonce}}").count(), 3); // style, script, decoder
        for elsewhere in ["src=\"http", "href=\"http", "@import", "innerHTML"] {
            assert!(!page.contains(elsewhere), "{elsewhere}");
        }
    }
}
