//! `lanradio status` and `lanradio stop`: ask the leader of the station.

use std::time::Duration;

use super::console::Console;
use super::describe;
use super::error::AppError;
use super::session::{CommonConfig, Session};
use super::table::table;
use crate::io::http_client::{self, FetchError, Job};
use crate::io::sockets::Join;
use crate::io::terminal::sanitize;
use crate::wire::at_port;

/// How long a station has to be heard, and its leader to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// How long an answer may take: a command waits for a second at most until another computer could go on with the changed queue.
const ANSWERS_WITHIN: Duration = Duration::from_secs(3);
/// The longest status: a thousand nodes.
const MAX_STATUS_BYTES: usize = 2 << 20;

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
    let mut session = Session::begin(config, Join::CONTROL, console)?;
    let Some(body) = ask_leader(&mut session, "/status", None, console)? else {
        return Ok(String::new());
    };
    let text = String::from_utf8_lossy(&body).into_owned();
    if form == Form::Json {
        return Ok(text + "\n");
    }
    match serde_json::from_str(&text) {
        Ok(status) => Ok(table(&status, form == Form::AllFigures)),
        Err(error) => Err(AppError::Refused(format!(
            "the sender's answer cannot be read (another release of lanradio?): {error}"
        ))),
    }
}

/// Ends the programme.
///
/// # Errors
/// If no station is heard, or its leader does not do it.
pub fn stop(config: &CommonConfig, console: &mut dyn Console) -> Result<(), AppError> {
    let mut session = Session::begin(config, Join::CONTROL, console)?;
    if ask_leader(&mut session, "/stop", Some(Vec::new()), console)?.is_some() {
        console.note("the music is stopped for everybody");
    }
    Ok(())
}

/// Why a leader has not done what it was asked for.
pub(super) enum Unanswered {
    /// It does not answer: a firewall, or it has just died.
    Silent(String),
    /// For another reason: to ask again would not help.
    For(AppError),
}

impl From<Unanswered> for AppError {
    fn from(unanswered: Unanswered) -> AppError {
        match unanswered {
            Unanswered::Silent(text) => AppError::Refused(text),
            Unanswered::For(error) => error,
        }
    }
}

/// The leader's answer; none if Ctrl-C came before a station was heard.
pub(super) fn ask_leader(
    session: &mut Session,
    path: &str,
    body: Option<Vec<u8>>,
    console: &mut dyn Console,
) -> Result<Option<Vec<u8>>, Unanswered> {
    let Some((beat, from)) = describe::ask(session, ANSWER_TIMEOUT, console) else {
        if session.signals.stop_asked() {
            return Ok(None);
        }
        return Err(Unanswered::For(AppError::NoStation {
            timeout: ANSWER_TIMEOUT,
            group: session.group,
            interface: session.interface().to_string(),
        }));
    };
    let port = beat.succession.http_port;
    if port == 0 {
        return Err(Unanswered::For(AppError::Refused(format!(
            "{} is on air, but answers no other computer: start it there without --http",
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
    http_client::fetch_from(Some(session.home()), &job, u32::MAX)
        .map(Some)
        .map_err(|error| match error {
            FetchError::Failed { addr, why, .. } => Unanswered::Silent(sanitize(&format!(
                "{} is on air, but does not answer at {addr}: {why} (does a firewall there block TCP port {port}?)",
                beat.name
            ))),
            FetchError::Refused {
                status: 404, why, ..
            } if why.starts_with("no such path") => Unanswered::For(AppError::Refused(format!(
                "{} runs an older lanradio, which cannot do that; update it",
                sanitize(&beat.name)
            ))),
            error if path.starts_with("/api/") => {
                Unanswered::For(AppError::Refused(sanitize(error.why())))
            }
            error => Unanswered::For(AppError::Refused(sanitize(&error.to_string()))),
        })
}
