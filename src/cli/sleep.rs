//! The command `sleep`.

use clap::Args;

use super::args::{CommonArgs, PLAYBACK_ROOM};
use crate::base::error::AppError;
use crate::features::site::commands;
use crate::features::site::report::Report;
use crate::features::site::routes::SITE;
use crate::features::site::routes::rooms::SetSleepTimer;
use crate::network::client::CommandClient;
use lanradio_core::site::{MAX_SLEEP_TIMER, OFF};
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::Length;

/// `lanradio sleep`.
#[derive(Debug, Args)]
pub struct SleepArgs {
    /// How long the room plays on, such as 30m or 1h30m; off cancels the timer and wakes the room.
    #[arg(value_name = "TIME|off", value_parser = after)]
    pub after: String,
    /// The room (default: the only room, or all rooms for off).
    #[arg(id = PLAYBACK_ROOM, long = "room", value_name = "NAME")]
    pub room: Option<String>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// Runs `sleep`.
pub(super) fn run(args: &SleepArgs, client: &mut CommandClient<'_>) -> Result<(), AppError> {
    let rooms = match &args.room {
        Some(room) => vec![room.clone()],
        None => default_rooms(&client.call(SITE, &())?, args.after == OFF)?,
    };
    if rooms.is_empty() {
        client.note("no room has a sleep timer");
    }
    rooms.into_iter().try_for_each(|room| {
        let after = args.after.clone();
        commands::edit(client, &SetSleepTimer { room, after })
    })
}

/// The rooms that are meant without `--room`.
fn default_rooms(report: &Report, is_off: bool) -> Result<Vec<String>, AppError> {
    let rooms = report.rooms.iter();
    let meant = rooms.filter(|room| !is_off || room.asleep || room.sleep_minutes.is_some());
    let names = Vec::from_iter(meant.map(|room| room.name.clone()));
    if is_off || names.len() == 1 {
        return Ok(names);
    }
    Err(AppError::Refused(sanitize(&match names.first() {
        Some(_) => format!(
            "choose a room with --room; the rooms are: {}",
            names.join(", ")
        ),
        None => "there is no room; run lanradio listen on a computer with a loudspeaker".into(),
    })))
}

fn after(text: &str) -> Result<String, String> {
    if text.eq_ignore_ascii_case(OFF) {
        return Ok(OFF.into());
    }
    let length: Length = text.parse().map_err(|why| format!("{why}, or off"))?;
    if length.0.is_zero() || length.0 > MAX_SLEEP_TIMER {
        let hours = MAX_SLEEP_TIMER.as_secs() / 3600;
        return Err(format!("use a time from 1s to {hours}h, or off"));
    }
    Ok(length.to_string())
}
