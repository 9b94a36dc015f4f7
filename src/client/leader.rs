//! A short command's requests to the leader of its station.

use std::net::SocketAddr;
use std::time::Duration;

use serde::de::DeserializeOwned;

use super::find::find_leader;
use super::site::find_nodes;
use crate::api::json_list::MAX_LIST_BYTES;
use crate::console::Console;
use crate::error::{AppError, BEHIND_BRIDGE};
use crate::network::http_client::{self, FetchError, Home, Job};
use crate::network::session::Session;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;

/// How long to wait for a station's heartbeat, and for its leader to serve a nonce.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout for a request. A command waits up to a second until a standby could take over with the changed queue.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for a response that lists the whole queue.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// The paths used by commands that the first release already served.
const FIRST_RELEASE_PATHS: [&str; 2] = ["/status", "/stop"];
/// The path of the queue.
pub(crate) const QUEUE: &str = "/api/v1/queue";
/// The path that cancels announcements. Leaders of the first two releases respond to it with 404.
pub(crate) const CANCEL: &str = "/api/v1/announce/cancel";

/// Parses a leader's response.
pub(crate) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, AppError> {
    serde_json::from_slice(body).map_err(|error| {
        AppError::Refused(sanitize(&format!(
            "cannot read the sender's response (does it run another release of lanradio?): {error}"
        )))
    })
}

/// A leader's response as `--json` prints it.
pub(crate) fn verbatim(body: &[u8]) -> String {
    format!("{}\n", String::from_utf8_lossy(body))
}

/// Why a request to the leader failed.
pub(crate) enum Unanswered {
    /// The leader does not answer: a firewall blocks it, or it has just died.
    Silent(String),
    /// The leader does not understand the request (HTTP 400), as when it is too old to know one of the fields.
    NotUnderstood(String),
    /// Any other failure. A retry would not help.
    For(AppError),
}

impl From<Unanswered> for AppError {
    fn from(unanswered: Unanswered) -> AppError {
        match unanswered {
            Unanswered::Silent(text) | Unanswered::NotUnderstood(text) => AppError::Refused(text),
            Unanswered::For(error) => error,
        }
    }
}

/// Sends a request to the leader and returns the response body. Returns `None` if Ctrl-C came before a station was heard.
pub(crate) fn ask_leader(
    session: &mut Session,
    path: &str,
    body: Option<Vec<u8>>,
    console: &mut dyn Console,
) -> Result<Option<Vec<u8>>, Unanswered> {
    let Some((beat, from)) = find_leader(session, DISCOVERY_TIMEOUT, console) else {
        if session.signals.stop_asked() {
            return Ok(None);
        }
        if let Some(stranger) = session.strangers.on_air {
            if find_nodes(session).is_empty() {
                return Err(Unanswered::For(AppError::Refused(stranger.sentence())));
            }
            // This computer's own site answers. The station is a neighbour's, or that of a box that has lost its key.
            console.warn(&stranger.sentence());
        }
        if let Some(others) = session.other_stations() {
            console.warn(&others);
        }
        return Err(Unanswered::For(AppError::NoStation {
            timeout: DISCOVERY_TIMEOUT,
            group: session.group,
            interface: session.interface().to_string(),
        }));
    };
    if beat.succession.is_bridged() {
        return Err(Unanswered::For(AppError::Refused(BEHIND_BRIDGE.into())));
    }
    let port = beat.succession.http_port;
    if port == 0 {
        return Err(Unanswered::For(AppError::Refused(format!(
            "{} is on air, but does not accept requests from other computers: restart it without --http",
            sanitize(&beat.name)
        ))));
    }
    let job = Job {
        key: 0,
        addr: at_port(from, port),
        path: path.into(),
        body,
        limit_bytes: MAX_LIST_BYTES,
        timeout: if ["/status", QUEUE].contains(&path) {
            LIST_TIMEOUT
        } else {
            REQUEST_TIMEOUT
        },
    };
    let path = path.split_once('?').map_or(path, |(path, _)| path);
    session.fetch(&job)
        .map(Some)
        .map_err(|error| match error {
            FetchError::Failed { addr, why, .. } => Unanswered::Silent(sanitize(&format!(
                "{} is on air, but does not answer at {addr}: {why} (does a firewall there block TCP port {port}?)",
                beat.name
            ))),
            FetchError::Refused { status: 404, addr, .. } if path == CANCEL || lacks_path(addr, path, session.home()) => Unanswered::For(AppError::Refused(format!(
                "{} runs an older lanradio that does not support this command; update it",
                sanitize(&beat.name)
            ))),
            FetchError::Refused { status: 400, why, .. } => Unanswered::NotUnderstood(sanitize(&why)),
            error if !FIRST_RELEASE_PATHS.contains(&path) => {
                Unanswered::For(AppError::Refused(sanitize(error.why())))
            }
            error => Unanswered::For(AppError::Refused(sanitize(&error.to_string()))),
        })
}

/// Whether a 404 from `node` means that it lacks `path`, as opposed to a missing song, room or station.
///
/// Only the first release lacks paths, and it is also the only one that does not serve nonces.
fn lacks_path(node: SocketAddr, path: &str, home: Home) -> bool {
    !FIRST_RELEASE_PATHS.contains(&path)
        && matches!(
            http_client::nonce(home, node, DISCOVERY_TIMEOUT),
            Err(FetchError::Refused { status: 404, .. })
        )
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    use super::*;
    use lanradio_sys::thread;

    /// A node that responds to one request with this status and body.
    fn node(status: u16, body: &'static str) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let addr = listener.local_addr().unwrap();
        let respond = move || {
            let (mut stream, _) = listener.accept().unwrap();
            let mut head = BufReader::new(&stream).lines();
            head.find(|line| line.as_ref().unwrap().is_empty());
            let length = body.len();
            let response = format!("HTTP/1.1 {status} X\r\ncontent-length: {length}\r\n\r\n{body}");
            stream.write_all(response.as_bytes()).unwrap();
        };
        thread::spawn("node", respond).unwrap();
        addr
    }

    #[test]
    fn first_release_is_recognised_whatever_its_errors_say() {
        let is_unknown = |addr, path| {
            let media_port = u16::MAX;
            lacks_path(addr, path, Home { addr, media_port })
        };
        let first = node(404, r#"{"error":"any wording"}"#);
        assert!(!is_unknown(first, "/status"));
        assert!(is_unknown(first, "/api/v1/queue"));
        assert!(!is_unknown(node(200, "c0ffee"), "/api/v1/queue"));
    }
}
