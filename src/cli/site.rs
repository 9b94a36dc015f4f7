//! Dispatch of the commands `rooms` and `site`, whose last word means something different for each action.

use std::path::Path;

use serde_json::{Value, json};

use super::args::{RoomsArgs, RoomsCommand, SiteArgs, SiteCommand};
use super::values;
use crate::console::Console;
use crate::error::AppError;
use crate::network::session::Session;
use crate::site::commands::{self, local};
use lanradio_core::site::MAX_WISH_LIMIT;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::Channel;

/// A command of the site's API, and its arguments.
type Edit = (&'static str, Value);

/// The edit that `rooms` requests, or `None` if it only lists the rooms. The error is a usage message.
pub(super) fn room_edit(args: &RoomsArgs) -> Result<Option<Edit>, String> {
    let Some(what) = args.what else {
        return Ok(None);
    };
    let room = &args.room;
    let value = |example: &str| {
        args.value
            .as_deref()
            .ok_or_else(|| format!("give a value after the room, such as {example}"))
    };
    Ok(Some(match what {
        RoomsCommand::Rename => (
            "rename",
            json!({ "room": room, "name": optional_name(value("Kitchen")?)? }),
        ),
        RoomsCommand::Delay => {
            let delay_ms = values::delay_us(value("30ms")?)? as f64 / 1e3;
            ("delay", json!({ "room": room, "delay_ms": delay_ms }))
        }
        RoomsCommand::Channel => (
            "channel",
            json!({ "room": room, "channel": value("left")?.parse::<Channel>()? }),
        ),
        RoomsCommand::Remove if args.value.is_some() => {
            return Err("remove takes one room; put a name with spaces in quotes".into());
        }
        RoomsCommand::Remove => ("remove", json!({ "room": room })),
    }))
}

/// The edit that `site` requests, or `None` for the actions that deal with files. The error is a usage message.
pub(super) fn site_edit(args: &SiteArgs) -> Result<Option<Edit>, String> {
    let text = args.value.as_ref().map(|value| value.to_string_lossy());
    let value = |example: &str| {
        text.as_deref()
            .ok_or_else(|| format!("give a value, such as {example}"))
    };
    Ok(Some(match args.what {
        SiteCommand::Reset if text.is_some() => return Err("reset takes no value".into()),
        SiteCommand::Export | SiteCommand::Import | SiteCommand::Reset => return Ok(None),
        SiteCommand::Name => (
            "name",
            json!({ "name": optional_name(value("\"Café Nord\"")?)? }),
        ),
        SiteCommand::MaxVolume => {
            let percent = values::volume(value("80")?)?;
            (
                "max-volume",
                json!({ "percent": (percent < MAX_VOLUME).then_some(percent) }),
            )
        }
        SiteCommand::Guests => match value("on")?.to_lowercase().as_str() {
            "on" | "yes" | "true" => ("guests", json!({ "on": true })),
            "off" | "no" | "false" => ("guests", json!({ "on": false })),
            _ => return Err("guests takes on or off".into()),
        },
        SiteCommand::WishLimit => match value("3")?.parse::<u16>() {
            Ok(limit @ 1..=MAX_WISH_LIMIT) => ("wish-limit", json!({ "limit": limit })),
            _ => return Err(format!("use a limit from 1 to {MAX_WISH_LIMIT} wishes")),
        },
        SiteCommand::RemoveStation => (
            "remove-station",
            json!({ "station": values::station(value("jazz")?)? }),
        ),
    }))
}

/// Runs `site`, and returns what it prints. `connect` is not called for `reset`, which needs no network.
pub(super) fn run(
    args: &SiteArgs,
    connect: impl FnOnce(&mut dyn Console) -> Result<Session, AppError>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let file = args.value.as_ref().map(Path::new);
    match (site_edit(args).map_err(AppError::Refused)?, args.what) {
        (Some((command, arguments)), _) => {
            commands::edit(&mut connect(console)?, command, arguments, console)?
        }
        (None, SiteCommand::Export) => {
            return commands::export(&mut connect(console)?, file, console);
        }
        (None, SiteCommand::Import) => commands::import(&mut connect(console)?, file, console)?,
        (None, _) => local::reset(console)?,
    }
    Ok(String::new())
}

fn optional_name(text: &str) -> Result<Option<String>, String> {
    (!text.is_empty()).then(|| values::name(text)).transpose()
}
