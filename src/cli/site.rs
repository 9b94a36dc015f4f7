//! Dispatch of the commands `rooms` and `site`, whose last word means something different for each action.

use std::path::Path;

use super::args::{RoomsArgs, RoomsCommand, SiteArgs, SiteCommand};
use super::room_settings;
use super::values;
use crate::client::Client;
use crate::console::Console;
use crate::error::AppError;
use crate::network::session::Session;
use crate::site::commands::{self, local};
use crate::site::routes::SiteBody;
use crate::site::settings::to_json;
use lanradio_core::site::MAX_WISH_LIMIT;
use lanradio_wire::room::MAX_VOLUME;

/// A command of the site's API, and its body.
type Edit = (&'static str, SiteBody);

/// The edit that `rooms` requests, or `None` if it only lists the rooms. The error is a usage message.
pub(super) fn room_edit(args: &RoomsArgs) -> Result<Option<Edit>, String> {
    let Some(what) = args.what else {
        return Ok(None);
    };
    let body = SiteBody {
        room: args.room.clone(),
        ..SiteBody::default()
    };
    let value = |example: &str| {
        args.value
            .as_deref()
            .ok_or_else(|| format!("give a value after the room, such as {example}"))
    };
    Ok(Some(match what {
        RoomsCommand::Rename => (
            "rename",
            SiteBody {
                name: optional_name(value("Kitchen")?)?,
                ..body
            },
        ),
        RoomsCommand::Set(setting) => {
            let value = room_settings::parse(setting, value(setting.example)?)?;
            let settings = [(setting.field.into(), to_json(setting, &value))]
                .into_iter()
                .collect();
            (setting.name(), SiteBody { settings, ..body })
        }
        RoomsCommand::Remove if args.value.is_some() => {
            return Err("remove takes one room; put a name with spaces in quotes".into());
        }
        RoomsCommand::Remove => ("remove", body),
    }))
}

/// The edit that `site` requests, or `None` for the actions that deal with files. The error is a usage message.
pub(super) fn site_edit(args: &SiteArgs) -> Result<Option<Edit>, String> {
    let text = args.value.as_ref().map(|value| value.to_string_lossy());
    let value = |example: &str| {
        text.as_deref()
            .ok_or_else(|| format!("give a value, such as {example}"))
    };
    let mut body = SiteBody::default();
    let command = match args.what {
        SiteCommand::Reset if text.is_some() => return Err("reset takes no value".into()),
        SiteCommand::Export | SiteCommand::Import | SiteCommand::Reset => return Ok(None),
        SiteCommand::Name => {
            body.name = optional_name(value("\"Café Nord\"")?)?;
            "name"
        }
        SiteCommand::MaxVolume => {
            let percent = values::volume(value("80")?)?;
            body.percent = (percent < MAX_VOLUME).then_some(percent);
            "max-volume"
        }
        SiteCommand::Guests => {
            body.on = match value("on")?.to_lowercase().as_str() {
                "on" | "yes" | "true" => Some(true),
                "off" | "no" | "false" => Some(false),
                _ => return Err("guests takes on or off".into()),
            };
            "guests"
        }
        SiteCommand::WishLimit => {
            body.limit = match value("3")?.parse() {
                Ok(limit @ 1..=MAX_WISH_LIMIT) => Some(limit),
                _ => return Err(format!("use a limit from 1 to {MAX_WISH_LIMIT} wishes")),
            };
            "wish-limit"
        }
        SiteCommand::RemoveStation => {
            body.station = Some(values::station(value("jazz")?)?);
            "remove-station"
        }
    };
    Ok(Some((command, body)))
}

/// Runs `site`, and returns what it prints. `connect` is not called for `reset`, which needs no network.
pub(super) fn run(
    args: &SiteArgs,
    connect: impl FnOnce(&mut dyn Console) -> Result<Session, AppError>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let file = args.value.as_ref().map(Path::new);
    if args.what == SiteCommand::Reset {
        return local::reset(console).map(|()| String::new());
    }
    let edit = site_edit(args).map_err(AppError::Refused)?;
    let mut session = connect(console)?;
    let client = &mut Client::new(&mut session, console);
    match edit {
        Some((command, body)) => commands::edit(client, command, &body)?,
        None if args.what == SiteCommand::Export => return commands::export(client, file),
        None => commands::import(client, file)?,
    }
    Ok(String::new())
}

fn optional_name(text: &str) -> Result<Option<String>, String> {
    (!text.is_empty()).then(|| values::name(text)).transpose()
}
