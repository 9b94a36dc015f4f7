//! The `status`, `dismiss` and `stop` commands, and the request to the leader that they share.

use std::net::SocketAddr;
use std::time::Duration;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use crate::console::Console;
use crate::discovery::describe;
use crate::error::{AppError, BY_A_BRIDGE};
use crate::monitor::absences;
use crate::monitor::table::table;
use crate::node::http_client::{self, FetchError, Home, Job};
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;

/// How long a station has to be heard, and its leader to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// How long an answer may take: a command waits for a second at most until another computer could go on with the changed queue.
const ANSWERS_WITHIN: Duration = Duration::from_secs(3);
/// The longest status: a thousand nodes.
const MAX_STATUS_BYTES: usize = 2 << 20;

/// The paths used by commands that the first release already served.
const FIRST_RELEASE_PATHS: [&str; 2] = ["/status", "/stop"];

/// What `status` prints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// A table; below those that have trouble, what explains it.
    Table,
    /// The table, and below each listener all that is known of it.
    AllFigures,
    /// The leader's own JSON.
    Json,
}

/// What `status` prints; nothing if it was stopped by Ctrl-C.
///
/// # Errors
/// If no station is heard, or its leader does not answer.
pub fn status(
    config: &CommonConfig,
    form: Form,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let status = Status::of(config, &Target::default(), console)?;
    Ok(status.map(|status| status.text(form)).unwrap_or_default())
}

/// What a leader says of its station.
#[derive(Debug)]
pub struct Status(Value);

impl Status {
    /// Asks for it; none if Ctrl-C came first.
    ///
    /// # Errors
    /// If no station is heard, or its leader does not answer.
    pub fn of(
        config: &CommonConfig,
        target: &Target,
        console: &mut dyn Console,
    ) -> Result<Option<Status>, AppError> {
        let mut session = Session::begin(config, target, Join::CONTROL, console)?;
        let body = ask_leader(&mut session, "/status", None, console)?;
        let status = body.map(|body| serde_json::from_slice(&body).map(Status));
        status.transpose().map_err(|error| {
            AppError::Refused(format!(
                "cannot read the sender's response (does it run another release of lanradio?): {error}"
            ))
        })
    }

    /// What is printed.
    pub fn text(&self, form: Form) -> String {
        match form {
            Form::Json => format!("{}\n", self.0),
            _ => table(&self.0, form == Form::AllFigures),
        }
    }

    /// Whether so many listen, and have sound.
    ///
    /// # Errors
    /// If not: how many do, and who is missing.
    pub fn expect(&self, expected: usize) -> Result<(), AppError> {
        let all = |field| self.0[field].as_array().into_iter().flatten();
        // A new leader knows volumes before it has reports.
        let listens = |node: &&Value| node["listens"] == true || !node["volume_percent"].is_null();
        let count = all("nodes")
            .filter(listens)
            .filter(|node| node["silent"] != true)
            .count();
        if count >= expected {
            return Ok(());
        }
        let mut said = vec![format!(
            "listeners with sound: {count} of {expected} expected"
        )];
        said.extend(all("missing").map(absences::in_words));
        Err(AppError::TooFew(said.join("; ")))
    }
}

/// Takes the listener called `name` off the list of those that are missing, or all of them.
///
/// # Errors
/// If no station is heard, its leader does not answer, or nobody of that name is missing.
pub fn dismiss(
    config: &CommonConfig,
    target: &Target,
    name: Option<&str>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    let query = name.map(|name| format!("?name={}", utf8_percent_encode(name, NON_ALPHANUMERIC)));
    let path = format!("/dismiss{}", query.unwrap_or_default());
    if ask_leader(&mut session, &path, Some(Vec::new()), console)?.is_some() {
        console.note(
            &name.map_or("cleared the list of missing listeners".into(), |name| {
                format!("removed {name} from the list of missing listeners")
            }),
        );
    }
    Ok(())
}

/// Ends the programme.
///
/// # Errors
/// If no station is heard, or its leader does not do it.
pub fn stop(config: &CommonConfig, console: &mut dyn Console) -> Result<(), AppError> {
    stop_at(config, &Target::default(), console)
}

/// The same at a station that may have a name or a passphrase.
///
/// # Errors
/// As above.
pub fn stop_at(
    config: &CommonConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    if ask_leader(&mut session, "/stop", Some(Vec::new()), console)?.is_some() {
        console.note("stopped the music in every room");
    }
    Ok(())
}

/// Why a leader has not done what it was asked for.
pub(crate) enum Unanswered {
    /// It does not answer: a firewall, or it has just died.
    Silent(String),
    /// It does not understand the request (HTTP 400), as when it is too old to know one of the fields.
    NotUnderstood(String),
    /// For another reason: to ask again would not help.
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

/// The leader's answer; none if Ctrl-C came before a station was heard.
pub(crate) fn ask_leader(
    session: &mut Session,
    path: &str,
    body: Option<Vec<u8>>,
    console: &mut dyn Console,
) -> Result<Option<Vec<u8>>, Unanswered> {
    let Some((beat, from)) = describe::ask(session, ANSWER_TIMEOUT, console) else {
        if session.signals.stop_asked() {
            return Ok(None);
        }
        if let Some(stranger) = session.strangers.on_air {
            return Err(Unanswered::For(AppError::Refused(stranger.sentence())));
        }
        if let Some(others) = session.other_stations() {
            console.warn(&others);
        }
        return Err(Unanswered::For(AppError::NoStation {
            timeout: ANSWER_TIMEOUT,
            group: session.group,
            interface: session.interface().to_string(),
        }));
    };
    if beat.succession.is_bridged() {
        return Err(Unanswered::For(AppError::Refused(BY_A_BRIDGE.into())));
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
        limit_bytes: MAX_STATUS_BYTES,
        patience: ANSWERS_WITHIN,
    };
    session.fetch(&job)
        .map(Some)
        .map_err(|error| match error {
            FetchError::Failed { addr, why, .. } => Unanswered::Silent(sanitize(&format!(
                "{} is on air, but does not answer at {addr}: {why} (does a firewall there block TCP port {port}?)",
                beat.name
            ))),
            FetchError::Refused { status: 404, addr, .. } if is_unknown_to(addr, path, session.home()) => Unanswered::For(AppError::Refused(format!(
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
fn is_unknown_to(node: SocketAddr, path: &str, home: Home) -> bool {
    !FIRST_RELEASE_PATHS.contains(&path)
        && matches!(
            http_client::nonce(home, node, ANSWER_TIMEOUT),
            Err(FetchError::Refused { status: 404, .. })
        )
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    use super::*;
    use crate::io::thread;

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
            is_unknown_to(addr, path, Home { addr, media_port })
        };
        let first = node(404, r#"{"error":"any wording"}"#);
        assert!(!is_unknown(first, "/status"));
        assert!(is_unknown(first, "/api/v1/queue"));
        assert!(!is_unknown(node(200, "c0ffee"), "/api/v1/queue"));
    }
}
