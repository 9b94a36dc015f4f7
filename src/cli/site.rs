//! The commands `rooms`, `tune` and `site`: their arguments, and the requests that they stand for.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::args::{CommonArgs, Format};
use super::examples::examples;
use super::io::{print, with_client};
use super::room_settings::SettingAction;
use super::values;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::backup;
use crate::features::site::commands::{self, Destination, local};
use crate::features::site::routes::options::{
    NameSite, RemoveStation, SetCrossfade, SetGuestNetworks, SetGuests, SetMaxVolume, SetUnicast,
    SetWishLimit,
};
use crate::features::site::routes::room_settings::SetRoomSetting;
use crate::features::site::routes::rooms::{RemoveRoom, RenameRoom};
use crate::network::client::CommandClient;
use crate::network::transport::Transport;
use lanradio_core::site::{ChangeId, MAX_CROSSFADE_MS, MAX_WISH_LIMIT, Network};
use lanradio_wire::room::MAX_VOLUME;

/// `lanradio rooms`.
#[derive(Debug, Args)]
pub struct RoomsArgs {
    #[command(subcommand)]
    pub(super) action: Option<RoomsAction>,
    /// Exit with code 4 unless at least N rooms are online (for cron jobs).
    #[arg(
        long,
        global = true,
        env = "LANRADIO_EXPECT",
        value_name = "N",
        hide_short_help = true
    )]
    pub expect: Option<usize>,
    #[command(flatten)]
    pub(super) format: Format,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `rooms`.
#[derive(Debug, Subcommand)]
pub(super) enum RoomsAction {
    /// Give a room another name.
    ///
    /// Two computers to which you give the same name form one room, such as a stereo pair.
    #[command(before_help = examples(&[
        ("rooms rename pi-2 Terrace", ""),
        (r#"rooms rename Terrace "Roof terrace""#, ""),
    ]))]
    Rename {
        /// A room's name or id (see `lanradio rooms`).
        room: String,
        /// Its new name; "" restores the computer's name.
        #[arg(value_name = "NAME", value_parser = new_name, allow_hyphen_values = true)]
        new_name: NewName,
    },
    #[command(flatten)]
    Set(SettingAction),
    /// Take a room that is offline off the list.
    #[command(before_help = examples(&[("rooms remove Cellar", "")]))]
    Remove {
        /// A room's name or id (see `lanradio rooms`).
        room: String,
    },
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
    #[arg(long, env = "LANRADIO_TEMPORARY")]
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
    #[command(subcommand)]
    pub(super) action: SiteAction,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `site`.
#[derive(Debug, Subcommand)]
pub(super) enum SiteAction {
    /// Let guests wish for songs, but not control the music.
    ///
    /// Guests can search and wish for songs, but cannot skip, change a volume or move a room. With a passphrase, whoever has its password
    /// is staff. Without one, only the computers that run `send` or `listen` are staff.
    #[command(before_help = examples(&[
        ("site guests wishes", "guests can only search and wish"),
        ("site guests on", "they can also upload songs"),
    ]))]
    Guests {
        /// With on, guests can wish for songs and upload them; with wishes, they can only wish; with off, nobody is a guest.
        #[arg(value_name = "on|wishes|off", value_parser = guests)]
        mode: Guests,
    },
    /// Let each song fade into the next, except within an album.
    #[command(before_help = examples(&[("site crossfade 5s", ""), ("site crossfade off", "")]))]
    Crossfade {
        /// By how much songs overlap, up to 10s; it is off at first.
        #[arg(value_name = "TIME|off", value_parser = crossfade_ms)]
        ms: u16,
    },
    /// Set how many wishes of one guest can wait in a queue.
    #[command(before_help = examples(&[("site wish-limit 5", "")]))]
    WishLimit {
        /// From 1 to 100; it is 3 at first.
        #[arg(value_name = "N", value_parser = wish_limit)]
        limit: u16,
    },
    /// Let guests wish from further networks, such as a guest Wi-Fi.
    ///
    /// Phones on these networks are guests while guests are on, and can look and listen while they are off. The router must let them reach
    /// TCP port 7777. The list replaces the previous one.
    #[command(before_help = examples(&[
        ("site networks 10.88.0.0/24", "the guest Wi-Fi"),
        ("site networks none", "remove the list"),
    ]))]
    Networks {
        /// Up to 10 networks, each with its prefix length; none removes them all.
        #[arg(value_name = "NETWORK", required = true, value_parser = guest_network)]
        networks: Vec<GuestNetwork>,
    },
    /// Limit the volume of all rooms.
    ///
    /// The limit is 100 at first. A room that was started with --max-volume keeps its own limit.
    #[command(before_help = examples(&[
        ("site max-volume 80", "no room plays louder than 80 %"),
        ("site max-volume 200", "no limit"),
    ]))]
    MaxVolume {
        /// The highest volume that anybody can set; 200 removes the limit.
        #[arg(value_parser = values::volume)]
        percent: u16,
    },
    /// Name the site, such as your café or school.
    #[command(before_help = examples(&[(r#"site name "Café Luna""#, "")]))]
    Name {
        /// The new name; "" removes the name.
        #[arg(value_name = "NAME", value_parser = new_name)]
        new_name: NewName,
    },
    /// Send the music to each room separately, which suits Wi-Fi.
    ///
    /// Every new station then behaves as with `send --unicast`, so VLC and other RTP players cannot play it. A station that is on air
    /// stays as it is until `lanradio stop`.
    #[command(before_help = examples(&[("site separate-streams on", "saves airtime on Wi-Fi")]))]
    SeparateStreams {
        /// It is off at first.
        #[arg(value_name = "on|off", value_parser = on_or_off, action = clap::ArgAction::Set)]
        on: bool,
    },
    /// Take a station that is not in use off the list.
    #[command(before_help = examples(&[("site remove-station jazz", "")]))]
    RemoveStation {
        /// The station's name (see `lanradio rooms`).
        #[arg(id = "STATION", value_parser = values::station)]
        station: String,
    },
    /// Take back the latest change of a rule, playlist, radio or setting.
    ///
    /// It names what it takes back. Run it again for the change before that; the site remembers 50. Volumes, moves and the alarm are never
    /// undone.
    #[command(before_help = examples(&[("site undo", "after a rule was removed by mistake")]))]
    Undo {
        /// The id of a change, as the HTTP API or an earlier undo gives it.
        #[arg(value_name = "CHANGE")]
        change: Option<ChangeId>,
    },
    /// Make this computer join the other site on its network.
    ///
    /// Two sites that both have rules, playlists or radios stay apart. Run this on a computer of the site that is to be given up, while
    /// lanradio is running there. Its other running computers follow, and each first writes a backup.
    #[command(before_help = examples(&[("site join", "on a computer from another building")]))]
    Join,
    /// Back up the rooms, playlists, radios, timetable and settings.
    ///
    /// A backup holds the settings, stations, resident rooms, playlists and radios, the timetable with its sounds, and the web page's address.
    /// It holds no music, queue or passphrase.
    #[command(before_help = examples(&[("site export site.json", "")]))]
    Export {
        /// The file to write; omit it to print the backup.
        file: Option<PathBuf>,
    },
    /// Restore a backup.
    ///
    /// It needs a running `send` or `listen`. Rooms, playlists, radios and rules that are not in the backup stay as they are. A new computer
    /// gets the settings of the room whose name it has.
    #[command(before_help = examples(&[("site import site.json", "")]))]
    Import {
        /// A file from `lanradio site export`; omit it to read standard input.
        file: Option<PathBuf>,
    },
    /// Make this computer forget the site, its queue and its cached songs.
    ///
    /// It first writes a backup. It deletes this computer's copy of the site, its queues and its cached songs, and keeps its uploads and its passphrase. Stop
    /// lanradio on this computer first. If it runs as a service, this command needs an administrator's rights.
    #[command(before_help = examples(&[("site reset", "before it moves to another building")]))]
    Reset,
}

/// What guests may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Guests {
    On,
    Wishes,
    Off,
}

/// A name to set, or `None` to remove the name.
#[derive(Clone, Debug)]
pub(super) struct NewName(Option<String>);

/// A guest network, or `None` for the word that removes them all.
#[derive(Clone, Debug)]
pub(super) struct GuestNetwork(Option<Network>);

/// Runs an action of `rooms`.
pub(super) fn edit_room(
    action: &RoomsAction,
    client: &mut CommandClient<'_>,
) -> Result<(), AppError> {
    match action {
        RoomsAction::Rename { room, new_name } => {
            let command = RenameRoom {
                room: room.clone(),
                name: new_name.0.clone(),
            };
            commands::edit(client, &command)
        }
        RoomsAction::Set(action) => {
            let command = SetRoomSetting {
                room: action.room.clone(),
                setting: action.setting,
                value: action.value.clone(),
            };
            commands::set(client, &command)
        }
        RoomsAction::Remove { room } => commands::edit(client, &RemoveRoom { room: room.clone() }),
    }
}

/// Runs `site`. `connect` is not called for `reset`, which needs no network.
pub(super) fn run(
    action: &SiteAction,
    connect: impl FnOnce(&mut dyn Console) -> Result<Transport, AppError>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    match action {
        SiteAction::Guests { mode } => with_client(console, connect, |client| {
            let on = *mode != Guests::Off;
            let uploads = (*mode == Guests::Wishes).then_some(false);
            commands::edit(client, &SetGuests { on, uploads })
        }),
        SiteAction::Crossfade { ms } => with_client(console, connect, |client| {
            commands::edit(client, &SetCrossfade { crossfade_ms: *ms })
        }),
        SiteAction::WishLimit { limit } => with_client(console, connect, |client| {
            commands::edit(client, &SetWishLimit { limit: *limit })
        }),
        SiteAction::Networks { networks } => {
            let command = set_guest_networks(networks)?;
            with_client(console, connect, |client| {
                commands::edit(client, &command)?;
                let are_guests_off = commands::try_fetch(client).is_some_and(|site| !site.guests);
                if are_guests_off && !command.networks.is_empty() {
                    client.note("guests are off, so nobody there can wish yet; run lanradio site guests wishes");
                }
                Ok(())
            })
        }
        SiteAction::MaxVolume { percent } => with_client(console, connect, |client| {
            let percent = (*percent < MAX_VOLUME).then_some(*percent);
            commands::edit(client, &SetMaxVolume { percent })
        }),
        SiteAction::Name { new_name } => with_client(console, connect, |client| {
            let name = new_name.0.clone();
            commands::edit(client, &NameSite { name })
        }),
        SiteAction::SeparateStreams { on } => with_client(console, connect, |client| {
            commands::edit(client, &SetUnicast { on: *on })
        }),
        SiteAction::RemoveStation { station } => with_client(console, connect, |client| {
            let station = station.clone();
            commands::edit(client, &RemoveStation { station })
        }),
        SiteAction::Export { file } => with_client(console, connect, |client| {
            print(&backup::commands::export(client, file.as_deref())?)
        }),
        SiteAction::Import { file } => with_client(console, connect, |client| {
            backup::commands::import(client, file.as_deref())
        }),
        SiteAction::Reset => local::reset(backup::stored::keep, console),
        SiteAction::Undo { change } => {
            with_client(console, connect, |client| commands::undo(client, *change))
        }
        SiteAction::Join => with_client(console, connect, commands::join),
    }
}

fn set_guest_networks(words: &[GuestNetwork]) -> Result<SetGuestNetworks, AppError> {
    let networks = Vec::from_iter(words.iter().filter_map(|word| Some(word.0?.to_string())));
    if !networks.is_empty() && networks.len() < words.len() {
        return Err(AppError::Refused("give either networks or none".into()));
    }
    Ok(SetGuestNetworks { networks })
}

fn guest_network(text: &str) -> Result<GuestNetwork, String> {
    match text.to_lowercase().as_str() {
        "none" | "off" | "" => Ok(GuestNetwork(None)),
        _ => text.parse().map(|network| GuestNetwork(Some(network))),
    }
}

fn new_name(text: &str) -> Result<NewName, String> {
    let name = (!text.is_empty()).then(|| values::name(text));
    name.transpose().map(NewName)
}

fn guests(text: &str) -> Result<Guests, &'static str> {
    match on_or_off(text) {
        Ok(true) => Ok(Guests::On),
        Ok(false) => Ok(Guests::Off),
        Err(_) if text.eq_ignore_ascii_case("wishes") => Ok(Guests::Wishes),
        Err(_) => Err("use on or off, or wishes to forbid the guests' uploads"),
    }
}

fn on_or_off(text: &str) -> Result<bool, &'static str> {
    match text.to_lowercase().as_str() {
        "on" | "yes" | "true" => Ok(true),
        "off" | "no" | "false" => Ok(false),
        _ => Err("use on or off"),
    }
}

fn crossfade_ms(text: &str) -> Result<u16, String> {
    if on_or_off(text) == Ok(false) {
        return Ok(0);
    }
    match values::duration(text).map(|time| u16::try_from(time.as_millis())) {
        Ok(Ok(ms @ ..=MAX_CROSSFADE_MS)) => Ok(ms),
        _ => Err(format!(
            "use a time of up to {}s, such as 5s, or off",
            MAX_CROSSFADE_MS / 1_000
        )),
    }
}

fn wish_limit(text: &str) -> Result<u16, String> {
    match text.parse() {
        Ok(limit @ 1..=MAX_WISH_LIMIT) => Ok(limit),
        _ => Err(format!("use a limit from 1 to {MAX_WISH_LIMIT} wishes")),
    }
}
