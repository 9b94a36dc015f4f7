//! The HTTP client of the `schedule` and `alarm` commands, including their file uploads.

use std::fs::File;
use std::io::Read;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use jiff::Timestamp;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;

use crate::client::leader::parse;
use crate::client::site::{ask_among, find_nodes, no_node};
use crate::console::Console;
use crate::error::AppError;
use crate::network::session::Session;
use crate::timetable::arguments::Arguments;
use crate::timetable::report::{Done, Report};
use crate::timetable::request::MAX_SOUND_FILE_BYTES;
use lanradio_sys::random;
use lanradio_sys::terminal::sanitize;

/// The timeout for a request. The node itself may take six seconds.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// The timeout for an upload. It covers the transfer, and a slow computer may take a minute to encode a sound.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(120);

/// A command's connection to the site, and to its user.
pub(super) struct Client<'a> {
    session: &'a mut Session,
    console: &'a mut dyn Console,
    /// The nodes to ask. They are discovered only once, so that a rule goes to the node that has just received its sound.
    nodes: Vec<SocketAddr>,
}

impl<'a> Client<'a> {
    pub(super) fn new(session: &'a mut Session, console: &'a mut dyn Console) -> Client<'a> {
        let nodes = find_nodes(session);
        Client {
            session,
            console,
            nodes,
        }
    }

    /// The time by this computer's clock.
    pub(super) fn now(&self) -> Timestamp {
        let (_, wall_us) = self.session.clock.now_with_wall_us();
        Timestamp::from_microsecond(wall_us as i64).unwrap_or_default()
    }

    /// Sends a GET request for a path below `/api/v1/`.
    pub(super) fn get(&mut self, path: &str) -> Result<Vec<u8>, AppError> {
        self.request(path, None, REQUEST_TIMEOUT)
    }

    /// The timetable, without any day's events.
    pub(super) fn report(&mut self) -> Result<Report, AppError> {
        parse(&self.get("schedule?days=0")?)
    }

    /// Sends a command.
    pub(super) fn post(&mut self, path: &str, mut arguments: Arguments) -> Result<Done, AppError> {
        arguments.id = Some(command_id()?);
        let body = serde_json::to_vec(&arguments).unwrap_or_default();
        parse(&self.request(path, Some(body), REQUEST_TIMEOUT)?)
    }

    /// Sends an edit to `/api/v1/schedule/{command}`, and shows its warnings.
    pub(super) fn edit(&mut self, command: &str, arguments: Arguments) -> Result<(), AppError> {
        let done = self.post(&format!("schedule/{command}"), arguments)?;
        self.warn_of_edit(&done);
        Ok(())
    }

    /// Sends a file to `/api/v1/schedule/{command}`.
    pub(super) fn send_file<T: for<'de> Deserialize<'de>>(
        &mut self,
        command: &str,
        query: &[(&str, &str)],
        file: Vec<u8>,
    ) -> Result<T, AppError> {
        let query = query
            .iter()
            .map(|(key, value)| format!("&{key}={}", utf8_percent_encode(value, NON_ALPHANUMERIC)));
        let query: String = query.collect();
        let path = format!("schedule/{command}?id={}{query}", command_id()?);
        parse(&self.request(&path, Some(file), UPLOAD_TIMEOUT)?)
    }

    /// Stores the sound in `file`, and returns the name that it got.
    pub(super) fn store_sound(
        &mut self,
        file: &Path,
        name: &str,
        replaces: bool,
    ) -> Result<String, AppError> {
        #[derive(Deserialize)]
        struct Stored {
            name: String,
        }
        let query = [("name", name), ("replace", "1")];
        let query = if replaces { &query[..] } else { &query[..1] };
        let stored: Stored = self.send_file("sounds", query, read(file, MAX_SOUND_FILE_BYTES)?)?;
        Ok(stored.name)
    }

    /// Removes the sounds that were stored for an edit that was then refused.
    pub(super) fn discard_sounds(&mut self, names: Vec<String>) {
        for name in names {
            let arguments = Arguments {
                name: Some(name),
                ..Arguments::default()
            };
            // Ignore a failure: the refusal is the error to report.
            let _ = self.post("schedule/remove-sound", arguments);
        }
    }

    pub(super) fn note(&mut self, text: &str) {
        self.console.note(&sanitize(text));
    }

    pub(super) fn warn_of(&mut self, warnings: &[String]) {
        for warning in warnings {
            self.console.warn(&sanitize(warning));
        }
    }

    /// Shows the warnings about an edit.
    pub(super) fn warn_of_edit(&mut self, done: &Done) {
        self.warn_of(&done.warnings);
        if !done.applied {
            let why =
                "a room has not confirmed the change; it takes effect there when that room is back";
            self.console.warn(why);
        }
    }

    fn request(
        &mut self,
        path: &str,
        body: Option<Vec<u8>>,
        timeout: Duration,
    ) -> Result<Vec<u8>, AppError> {
        let answer = ask_among(
            self.session,
            &mut self.nodes,
            &format!("/api/v1/{path}"),
            body,
            timeout,
        )?;
        answer.ok_or_else(|| no_node(self.session))
    }
}

/// Reads a file of up to `limit_bytes`; `-` is standard input.
pub(super) fn read(file: &Path, limit_bytes: usize) -> Result<Vec<u8>, AppError> {
    let mut bytes = Vec::new();
    let read_limit = limit_bytes as u64 + 1;
    let read = if file.as_os_str() == "-" {
        std::io::stdin().take(read_limit).read_to_end(&mut bytes)
    } else {
        File::open(file).and_then(|file| file.take(read_limit).read_to_end(&mut bytes))
    };
    let why = match read {
        Ok(length) if length <= limit_bytes => return Ok(bytes),
        Ok(_) => format!("it exceeds {} MiB; use a shorter file", limit_bytes >> 20),
        Err(error) => format!("{error}; check its name and permissions"),
    };
    let text = format!("cannot read {}: {why}", file.display());
    Err(AppError::Files(sanitize(&text)))
}

/// The name that the sound in a file gets.
pub(super) fn name_of(file: &Path) -> String {
    let name = file.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

pub(super) fn refusal(why: impl std::fmt::Display) -> AppError {
    AppError::Refused(sanitize(&why.to_string()))
}

fn command_id() -> Result<String, AppError> {
    Ok(format!("{:016x}", random::node_id()?))
}
