//! The web page, where people browse the library and control the stations and rooms.
//!
//! The page is a set of ES modules that use only the HTTP API. It loads them at once, so it keeps working when its node is gone; only
//! those of the Timetable and Settings tabs, and the guests' languages, wait until they are needed.
//!
//! Their folder is named after their digest, so browsers can cache them and never mix two releases. The content security policy allows no
//! inline code, so HTML in a title cannot run even if a module fails to treat it as text.

use std::net::SocketAddr;
use std::sync::LazyLock;

use axum::Router;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use miniz_oxide::deflate::compress_to_vec_zlib;
use serde::Deserialize;

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{content, refused};
use crate::server::qr_code;

/// The path of one of the page's files, which are in `web/`.
macro_rules! web_path {
    ($name:literal) => {
        concat!(env!("CARGO_MANIFEST_DIR"), "/web/", $name)
    };
}

/// `connect-src http:` lets the page reach another node when its own is gone.
const POLICY: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self' data: blob:; \
                      connect-src 'self' http:; manifest-src 'self'; frame-ancestors 'none'; base-uri 'none'; \
                      form-action 'none'";
const JAVASCRIPT: &str = "text/javascript; charset=utf-8";
/// The name and the content of the icon for a phone's home screen. iOS takes no SVG for that.
const ICON: (&str, &[u8]) = ("icon.png", include_bytes!(web_path!("icon.png")));
/// The longest label of a domain name (RFC 1035, section 2.3.4).
const MAX_LABEL_BYTES: usize = 63;
/// zlib's default. The files are small, and a browser asks for each only once.
const COMPRESSION_LEVEL: u8 = 6;

macro_rules! files {
    ($($name:literal),* $(,)?) => { &[$(($name, include_str!(web_path!($name)))),*] };
}

/// The name and the source of each file that the page loads.
const FILES: &[(&str, &str)] = files![
    "blake3.js",
    "htm.min.js",
    "languages/de.js",
    "languages/es.js",
    "languages/fr.js",
    "main.js",
    "manifest.json",
    "model/address.js",
    "model/announcements.js",
    "model/browser.js",
    "model/clocks.js",
    "model/commands.js",
    "model/covers.js",
    "model/edits.js",
    "model/events.js",
    "model/files.js",
    "model/hand-over.js",
    "model/hours.js",
    "model/language.js",
    "model/library.js",
    "model/listening.js",
    "model/loudness.js",
    "model/node.js",
    "model/play.js",
    "model/player.js",
    "model/problems.js",
    "model/questions.js",
    "model/queue.js",
    "model/removal.js",
    "model/requests.js",
    "model/rooms.js",
    "model/route.js",
    "model/session.js",
    "model/settings/site.js",
    "model/signing.js",
    "model/starting.js",
    "model/stations.js",
    "model/store.js",
    "model/text.js",
    "model/timetable/dates.js",
    "model/timetable/imports.js",
    "model/timetable/schedule.js",
    "model/timetable/when.js",
    "model/timetable/words.js",
    "model/uploads.js",
    "model/wishes.js",
    "preact-hooks.min.js",
    "preact.min.js",
    "retry.js",
    "style.css",
    "vendor.js",
    "views/alarm.js",
    "views/announce.js",
    "views/app.js",
    "views/browse.js",
    "views/fields.js",
    "views/icons.js",
    "views/items.js",
    "views/lazy.js",
    "views/library.js",
    "views/loading.js",
    "views/parts.js",
    "views/play-menu.js",
    "views/player.js",
    "views/playing.js",
    "views/problems.js",
    "views/queue.js",
    "views/removal.js",
    "views/reorder.js",
    "views/rooms.js",
    "views/saved.js",
    "views/search-results.js",
    "views/settings/backup.js",
    "views/settings/card.js",
    "views/settings/changes.js",
    "views/settings/left-out.js",
    "views/settings/music.js",
    "views/settings/room.js",
    "views/settings/rows.js",
    "views/settings/tab.js",
    "views/share.js",
    "views/sheet.js",
    "views/sleep.js",
    "views/timetable/agenda.js",
    "views/timetable/alarm.js",
    "views/timetable/days.js",
    "views/timetable/fields.js",
    "views/timetable/imports.js",
    "views/timetable/log.js",
    "views/timetable/music.js",
    "views/timetable/rule-form.js",
    "views/timetable/rules.js",
    "views/timetable/setup.js",
    "views/timetable/tab.js",
    "views/uploads.js",
    "views/volume.js",
    "views/where.js",
];

/// The path below which `FILES` and `ICON` are served.
static FOLDER: LazyLock<String> = LazyLock::new(|| {
    let mut digest = blake3::Hasher::new();
    for (name, source) in FILES {
        digest.update(served(name, source).as_bytes());
    }
    digest.update(ICON.1);
    format!("/page/{}", &digest.finalize().to_hex()[..12])
});

/// The routes of the page and its files.
pub(super) fn routes() -> Router {
    Router::new()
        .route("/", get(page))
        .route("/qr.svg", get(qr_code))
        .route("/opus-decoder.js", get(decoder))
        .route("/page/{digest}/{*name}", get(file))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.get("/qr.svg", "The address of a web page, as a QR code")
        .public()
        .query::<QrQuery>()
        .content(&["image/svg+xml"]);
}

/// `GET /`.
async fn page(client: RouteClient, request: HeaderMap) -> Response {
    let headers = [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "no-store"),
    ];
    let html = html(client.shared.node.keys().is_some());
    (
        headers,
        compressed("text/html; charset=utf-8", html, &request),
    )
        .into_response()
}

fn html(has_passphrase: bool) -> String {
    let modules = FILES
        .iter()
        .filter(|(name, _)| name.ends_with(".js") && !is_loaded_later(name));
    let preloads: Vec<String> = modules
        .map(|(name, _)| format!(r#"<link rel="modulepreload" href="{}/{name}">"#, *FOLDER))
        .collect();
    include_str!(web_path!("page.html"))
        .replace("{{preloads}}", &preloads.join("\n"))
        .replace("{{folder}}", &FOLDER)
        .replace("{{key}}", if has_passphrase { "set" } else { "none" })
}

/// Whether the page imports this module only when it needs the Timetable tab, the Settings tab, a sleep timer, "Listen here" or a language.
fn is_loaded_later(name: &str) -> bool {
    name.contains("/timetable/")
        || name.contains("/settings/")
        || name.starts_with("languages/")
        || name == "model/files.js"
        || name == "model/player.js"
        || name == "views/sleep.js"
}

/// `GET /page/{digest}/{name}`.
async fn file(Path((digest, name)): Path<(String, String)>, headers: HeaderMap) -> Response {
    let is_current = FOLDER.strip_prefix("/page/") == Some(&digest);
    let caching = [(header::CACHE_CONTROL, "max-age=31536000, immutable")];
    if is_current && name == ICON.0 {
        return (caching, content("image/png", ICON.1)).into_response();
    }
    let Some((_, source)) = FILES.iter().find(|(known, _)| is_current && *known == name) else {
        return refused(
            ErrorCode::NotFound,
            "this release has no such file; reload the web page",
        );
    };
    let kind = match name.rsplit('.').next() {
        Some("css") => "text/css; charset=utf-8",
        Some("json") => "application/manifest+json",
        _ => JAVASCRIPT,
    };
    (caching, compressed(kind, served(&name, source), &headers)).into_response()
}

/// A response with `text`, which is compressed if the headers of the `request` allow that.
fn compressed(kind: &'static str, text: String, request: &HeaderMap) -> Response {
    let vary = [(header::VARY, "accept-encoding")];
    if !accepts_deflate(request) {
        return (vary, content(kind, text)).into_response();
    }
    let bytes = compress_to_vec_zlib(text.as_bytes(), COMPRESSION_LEVEL);
    let encoding = [(header::CONTENT_ENCODING, "deflate")];
    (vary, encoding, content(kind, bytes)).into_response()
}

/// Whether the client accepts `deflate` without a weight, as browsers do. A weight may be meant as a refusal, so it gets plain text.
fn accepts_deflate(headers: &HeaderMap) -> bool {
    let accepted = headers
        .get(header::ACCEPT_ENCODING)
        .and_then(|value| value.to_str().ok());
    accepted.is_some_and(|list| list.split(',').any(|coding| coding.trim() == "deflate"))
}

/// A file as the browser gets it. Vendored files are kept unchanged in the repository, and are adapted to the other modules here.
fn served(name: &str, source: &str) -> String {
    match name {
        "preact-hooks.min.js" => source.replace(r#"from"preact""#, r#"from"./preact.min.js""#),
        _ if name.ends_with(".min.js") => source.into(),
        "style.css" => without_spacing(&without_comments(source)),
        _ => without_comments(source),
    }
}

/// Drops the white space that the formatter puts around a style sheet's punctuation.
fn without_spacing(css: &str) -> String {
    let spacings = [
        (": ", ":"),
        (" {\n", "{"),
        (";\n}", "}"),
        (";\n", ";"),
        (",\n", ","),
        ("}\n", "}"),
    ];
    spacings
        .into_iter()
        .fold(css.into(), |css, (spaced, tight)| {
            css.replace(spaced, tight)
        })
}

/// Empties the lines that hold only a comment, and drops the indentation and the types. They are over a quarter of the page. Line numbers stay.
fn without_comments(source: &str) -> String {
    let is_comment = |line: &str| {
        line == "*"
            || ["//", "* ", "*/"].iter().any(|mark| line.starts_with(mark))
            || line.starts_with("/*") && line.find("*/").is_none_or(|end| end + 2 == line.len())
    };
    let lines = source.lines().map(str::trim_start);
    let lines = lines.map(|line| if is_comment(line) { "" } else { line });
    lines
        .flat_map(|line| without_types(line).chain(["\n"]))
        .collect()
}

/// The parts of a line around its inline JSDoc types.
fn without_types(line: &str) -> impl Iterator<Item = &str> {
    let mut parts = line.split("/** @type ");
    let first = parts.next();
    first
        .into_iter()
        .chain(parts.map(|part| part.split_once("*/ ").map_or(part, |(_, code)| code)))
}

/// `GET /opus-decoder.js`: libopus as WebAssembly, which the page loads when the user starts to listen. Its licence is beside the file.
async fn decoder() -> Response {
    content(JAVASCRIPT, include_str!(web_path!("opus-decoder.min.js")))
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct QrQuery {
    /// An IP address or a `.local` name, and a port.
    #[cfg_attr(test, schemars(example = &"192.0.2.7:7777"))]
    address: String,
}

/// `GET /qr.svg?address=192.0.2.7:7777`: the address of a web page as a QR code.
async fn qr_code(query: Result<Query<QrQuery>, QueryRejection>) -> Response {
    let svg = query
        .ok()
        .filter(|Query(query)| is_page_address(&query.address))
        .and_then(|Query(query)| qr_code::svg(&format!("http://{}", query.address)));
    match svg {
        Some(svg) => content("image/svg+xml", svg),
        None => refused(
            ErrorCode::InvalidRequest,
            "address must be an IP address or a .local name, and a port, as in ?address=192.0.2.7:7777",
        ),
    }
}

/// Whether `address` is an IP address or a `.local` name, with a port. The route is public, so it encodes no other text.
fn is_page_address(address: &str) -> bool {
    let is_label = |label: &str| {
        (1..=MAX_LABEL_BYTES).contains(&label.len())
            && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    let is_named = |(label, port): (&str, &str)| is_label(label) && port.parse::<u16>().is_ok();
    address.parse::<SocketAddr>().is_ok() || address.split_once(".local:").is_some_and(is_named)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    /// The first load may take 150 kB. The rest is for the HTTP headers and the first events.
    const MAX_SENT_BYTES: usize = 90_000;

    /// The status and body of the response to a client that accepts `encodings`.
    fn fetch(digest: &str, name: &str, encodings: &str) -> (u16, Vec<u8>) {
        let headers = HeaderMap::from_iter([(header::ACCEPT_ENCODING, encodings.parse().unwrap())]);
        let response = file(Path((digest.into(), name.into())), headers)
            .now_or_never()
            .unwrap();
        let status = response.status().as_u16();
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).now_or_never();
        (status, body.unwrap().unwrap().into())
    }

    fn digest() -> &'static str {
        FOLDER.strip_prefix("/page/").unwrap()
    }

    #[test]
    fn the_page_is_small() {
        let mut sent_bytes = compress_to_vec_zlib(html(false).as_bytes(), COMPRESSION_LEVEL).len();
        for (name, _) in FILES {
            let (_, compressed) = fetch(digest(), name, "gzip, deflate");
            let inflated = miniz_oxide::inflate::decompress_to_vec_zlib(&compressed).unwrap();
            assert_eq!(
                fetch(digest(), name, "gzip, deflate;q=0"),
                (200, inflated),
                "{name}"
            );
            if !is_loaded_later(name) {
                sent_bytes += compressed.len();
            }
        }
        assert!(sent_bytes < MAX_SENT_BYTES, "{sent_bytes} bytes");
    }

    #[test]
    fn the_page_loads_nothing_from_elsewhere_and_only_five_parts_later() {
        let files = FILES.iter().map(|(name, source)| served(name, source));
        let all = html(false) + &files.collect::<String>();
        for elsewhere in ["src=\"http", "href=\"http", "@import", "url("] {
            assert!(!all.contains(elsewhere), "{elsewhere}");
        }
        assert_eq!(all.matches("import(").count(), 5);
        assert!(!html(false).contains("/languages/"));
        assert!(!html(false).contains("/timetable/"));
        assert!(!html(false).contains("/settings/"));
        assert!(!html(false).contains("{{"), "a placeholder is left");
    }

    #[test]
    fn inline_types_are_not_sent() {
        let source = "  const f = (/** @type {A} */ a) => /** @type {B[]} */ ([a]);";
        assert_eq!(without_comments(source), "const f = (a) => ([a]);\n");
        let own = FILES
            .iter()
            .filter(|(name, _)| name.starts_with("model/") || name.starts_with("views/"));
        for (name, source) in own {
            assert!(!served(name, source).contains("} */"), "{name}");
        }
    }

    #[test]
    fn no_module_inserts_html() {
        for (name, source) in FILES.iter().filter(|(name, _)| *name != "preact.min.js") {
            assert!(!source.to_lowercase().contains("innerhtml"), "{name}");
        }
    }

    #[test]
    fn every_imported_module_is_served() {
        for (name, source) in FILES {
            for rest in served(name, source).split(" from '").skip(1) {
                let (relative, _) = rest.split_once('\'').unwrap();
                let mut parts: Vec<&str> = name.split('/').collect();
                parts.truncate(parts.len() - 1 - relative.matches("../").count());
                parts.push(relative.trim_start_matches(['.', '/']));
                let path = parts.join("/");
                let is_served = FILES.iter().any(|(known, _)| *known == path);
                assert!(is_served, "{name} imports {path}");
                let is_early = is_loaded_later(&path) && !is_loaded_later(name);
                assert!(!is_early, "{name} brings {path} into the first load");
            }
        }
    }

    #[test]
    fn files_of_another_release_are_not_found() {
        assert_eq!(fetch(digest(), "model/node.js", "").0, 200);
        assert_eq!(fetch(digest(), "../page.rs", "").0, 404);
        assert_eq!(fetch("0123456789ab", "model/node.js", "").0, 404);
    }

    #[test]
    fn the_manifest_and_its_icon_are_served() {
        assert!(html(false).contains(&format!("{}/manifest.json", *FOLDER)));
        let (_, manifest) = fetch(digest(), "manifest.json", "");
        let manifest: serde_json::Value = serde_json::from_slice(&manifest).unwrap();
        assert_eq!(manifest["start_url"], "/");
        // An iPhone gives any other kind of app a storage of its own, which lacks the password.
        assert_eq!(manifest["display"], "browser");
        let icon = manifest["icons"][0]["src"].as_str().unwrap();
        let (status, picture) = fetch(digest(), icon, "deflate");
        assert!(status == 200 && picture.starts_with(b"\x89PNG"));
    }

    #[test]
    fn qr_codes_are_only_for_ip_addresses_and_local_names() {
        for address in [
            "192.0.2.7:7777",
            "[2001:db8::7]:80",
            "lanradio-1a2b.local:7777",
        ] {
            assert!(is_page_address(address), "{address}");
        }
        for address in [
            "",
            "192.0.2.7",
            "lanradio.local",
            ".local:7777",
            "example.org:7777",
            "example.org/.local:7777",
            "lanradio.local:7777@example.org",
        ] {
            assert!(!is_page_address(address), "{address}");
        }
    }

    #[test]
    fn only_whole_lines_of_comment_are_dropped() {
        let source = "// a\n/**\n * b\n *\n */\n  /** c */\n  /** d */ (e) // f\n*, g {}\n";
        let expected = "\n\n\n\n\n\n/** d */ (e) // f\n*, g {}\n";
        assert_eq!(without_comments(source), expected);
    }
}
