//! The commands `rooms`, `tune` and `site`: their arguments, and the requests that they stand for.
//!
//! The last word of `rooms` and `site` means something different for each action.

use std::ffi::OsString;
use std::path::Path;
use std::sync::LazyLock;

use clap::builder::PossibleValue;
use clap::{Args, ValueEnum};

use super::args::CommonArgs;
use super::room_settings;
use super::values;
use crate::client::Client;
use crate::console::Console;
use crate::error::AppError;
use crate::network::session::Session;
use crate::site::commands::{self, Destination, local};
use crate::site::routes::SiteBody;
use crate::site::settings::to_json;
use lanradio_core::site::MAX_WISH_LIMIT;
use lanradio_core::site::room_settings::{ROOM_SETTINGS, RoomSetting};
use lanradio_wire::room::MAX_VOLUME;

/// `lanradio rooms`.
#[derive(Debug, Args)]
pub struct RoomsArgs {
    /// What to change; omit it to list the rooms.
    #[arg(value_name = "ACTION", requires = "room")]
    pub what: Option<RoomsCommand>,
    /// A room's name, or the id of one speaker.
    #[arg(value_name = "ROOM")]
    pub room: Option<String>,
    /// The new name, or the setting's new value.
    #[arg(value_name = "VALUE", allow_hyphen_values = true)]
    pub value: Option<String>,
    /// Exit with code 4 unless at least N rooms are online (for cron jobs).
    #[arg(
        long,
        env = "LANRADIO_EXPECT",
        value_name = "N",
        hide_short_help = true
    )]
    pub expect: Option<usize>,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `rooms` changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoomsCommand {
    /// Names a room.
    Rename,
    /// Changes a room setting.
    Set(&'static RoomSetting),
    /// Removes a room.
    Remove,
}

impl ValueEnum for RoomsCommand {
    fn value_variants<'a>() -> &'a [RoomsCommand] {
        static ALL: LazyLock<Vec<RoomsCommand>> = LazyLock::new(|| {
            let mut all = vec![RoomsCommand::Rename];
            all.extend(ROOM_SETTINGS.iter().copied().map(RoomsCommand::Set));
            all.push(RoomsCommand::Remove);
            all
        });
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let (name, help) = match self {
            RoomsCommand::Rename => ("rename", "Give a room another name"),
            RoomsCommand::Set(setting) => (setting.name(), setting.action_help),
            RoomsCommand::Remove => ("remove", "Take a room that is offline off the list"),
        };
        Some(PossibleValue::new(name).help(help))
    }
}

/// `lanradio tune`.
#[derive(Debug, Args)]
pub struct TuneArgs {
    /// A room's name or id (see `lanradio rooms`).
    #[arg(value_name = "ROOM")]
    pub room: String,
    /// Where it goes.
    #[command(flatten)]
    pub to: DestinationArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// Where `lanradio tune` moves a room, and for how long.
#[derive(Debug, Args)]
pub struct DestinationArgs {
    /// A station's name, - for the main station, or off.
    #[arg(value_name = "STATION|off")]
    pub to: String,
    /// Return the room at the next start or end of the opening hours that it leaves.
    #[arg(long, env = "LANRADIO_TEMPORARY", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub temporary: bool,
}

impl<'a> From<&'a DestinationArgs> for Destination<'a> {
    fn from(args: &'a DestinationArgs) -> Destination<'a> {
        Destination {
            word: &args.to,
            is_temporary: args.temporary,
        }
    }
}

/// `lanradio site`.
#[derive(Debug, Args)]
pub struct SiteArgs {
    /// What to do.
    #[arg(value_name = "ACTION")]
    pub what: SiteCommand,
    /// The file, name or number; on or off.
    #[arg(value_name = "VALUE")]
    pub value: Option<OsString>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `site` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SiteCommand {
    /// Back up the rooms, playlists, radios, timetable and settings.
    Export,
    /// Restore a backup.
    Import,
    /// Make this computer forget the site, its queue and its cached songs.
    Reset,
    /// Name the site, such as your café or school.
    Name,
    /// Limit the volume of all rooms.
    MaxVolume,
    /// Let guests wish for songs, but not control the music.
    Guests,
    /// Set how many wishes of one guest can wait in a queue.
    WishLimit,
    /// Send the music to each room separately, which suits Wi-Fi.
    SeparateStreams,
    /// Take a station that is not in use off the list.
    RemoveStation,
}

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
            (body.on, body.uploads) = match value("on")?.to_lowercase().as_str() {
                "on" | "yes" | "true" => (Some(true), None),
                "wishes" => (Some(true), Some(false)),
                "off" | "no" | "false" => (Some(false), None),
                _ => return Err("guests takes on or off, or wishes to forbid their uploads".into()),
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
        SiteCommand::SeparateStreams => {
            body.on = match value("on")?.to_lowercase().as_str() {
                "on" | "yes" | "true" => Some(true),
                "off" | "no" | "false" => Some(false),
                _ => return Err("separate-streams takes on or off".into()),
            };
            "unicast"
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
