//! The requests and files that several of the timetable's commands need.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use jiff::Timestamp;

use crate::api::command::Command;
use crate::base::error::AppError;
use crate::features::timetable::report::{Done, Report};
use crate::features::timetable::request::MAX_SOUND_FILE_BYTES;
use crate::features::timetable::routes::commands::RemoveSound;
use crate::features::timetable::routes::{Period, SCHEDULE, SOUNDS, SoundQuery};
use crate::network::client::CommandClient;
use lanradio_sys::terminal::sanitize;

/// The time by this computer's clock.
pub(super) fn now(client: &CommandClient<'_>) -> Timestamp {
    let (_, wall_us) = client.transport.system.clock.now_with_wall_us();
    Timestamp::from_microsecond(wall_us as i64).unwrap_or_default()
}

/// The timetable, without any day's events.
pub(super) fn report(client: &mut CommandClient<'_>) -> Result<Report, AppError> {
    client.call(
        SCHEDULE,
        &Period {
            from: None,
            days: Some(0),
        },
    )
}

/// Sends an edit, and shows its warnings.
pub(super) fn edit(
    client: &mut CommandClient<'_>,
    command: &impl Command<Response = Done>,
) -> Result<Done, AppError> {
    let done = client.command(command)?;
    warn_of_edit(client, &done);
    Ok(done)
}

/// Stores the sound in `file`, and returns the name that it got.
pub(super) fn upload_sound(
    client: &mut CommandClient<'_>,
    file: &Path,
    name: &str,
    replaces: bool,
) -> Result<String, AppError> {
    let query = SoundQuery {
        name: name.into(),
        replace: replaces.then(|| "1".into()),
        revision: None,
    };
    Ok(client
        .upload(SOUNDS, &query, read(file, MAX_SOUND_FILE_BYTES)?)?
        .name)
}

/// Removes the sounds that were stored for an edit that was then refused.
pub(super) fn discard_sounds(client: &mut CommandClient<'_>, names: Vec<String>) {
    for name in names {
        // Ignore a failure: the refusal is the error to report.
        let _ = client.command(&RemoveSound { name });
    }
}

/// Shows the warnings about an edit.
pub(super) fn warn_of_edit(client: &mut CommandClient<'_>, done: &Done) {
    client.warn_of(&done.warnings);
    if !done.applied {
        let why =
            "a room has not confirmed the change; it takes effect there when that room is back";
        client.console.warn(why);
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
