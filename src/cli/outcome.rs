//! The outcome of a command: success, or a last message and an exit code.
//!
//! A command that hears no station cannot tell an idle site from a wrong network. The site is therefore asked before the network is blamed.

use std::cell::{Cell, OnceCell};

use super::commands::{self, Command};
use super::io::print_report;
use super::node::side_transport;
use super::room_choice;
use super::settings::Source;
use crate::base::console::{Console, NoConsole};
use crate::base::error::AppError;
use crate::features::site::commands::fetch;
use crate::features::site::report::Report;
use crate::features::site::routes::SITE;
use crate::features::site::routes::rooms::Tune;
use crate::features::timetable::commands::status::{idle_advice, idle_status};
use crate::network::client::CommandClient;
use crate::network::target::Target;

/// The exit code for an invalid command line.
pub(super) const USAGE: u8 = 2;

/// The end of a command that has failed.
pub(super) struct Failure {
    pub(super) message: String,
    pub(super) exit_code: u8,
}

impl From<AppError> for Failure {
    fn from(error: AppError) -> Failure {
        Failure {
            message: error.to_string(),
            exit_code: error.exit_code(),
        }
    }
}

/// Runs a command. `source` returns the origin of a flag's value.
pub(super) fn of(
    command: &Command,
    source: &dyn Fn(&str) -> Source,
    verbose: bool,
    console: &mut dyn Console,
) -> Result<(), Failure> {
    // The target is kept, because a passphrase that is typed or piped can be read only once.
    let used = OnceCell::<Target>::new();
    let is_room_asleep = Cell::new(false);
    let target = || match used.get() {
        Some(target) => Ok(target.clone()),
        None => find_target(command, source, &is_room_asleep)
            .map(|target| used.get_or_init(|| target).clone()),
    };
    let typed_name = command.common().name.as_deref();
    if let Some(name) = typed_name.filter(|_| source("name") == Source::Typed)
        && room_choice::mistakes_name(command)
    {
        check_name(name, command, &target()?)?;
    }
    let Err(error) = commands::run(command, source, &target, verbose, console) else {
        if is_room_asleep.get() {
            wake_room(command, &target()?)?;
        }
        return Ok(());
    };
    let mut message = error.to_string();
    if let Some(target) = used.get() {
        let is_silent = matches!(error, AppError::NoStation { .. }) && needs_music(command);
        let takes_room = command.room().is_some();
        if (is_silent || takes_room)
            && source("station") == Source::Typed
            && let Some(hint) = station_hint(command, target)
        {
            // `add` may have failed for another reason, such as a broken file.
            message = match command {
                Command::Add(_) => format!("{message}. Note that {hint}"),
                _ => hint,
            };
        } else if is_silent {
            message = explain_silence(command, target)?.unwrap_or(message);
        }
    }
    Err(Failure {
        message,
        exit_code: error.exit_code(),
    })
}

/// The command's target, with the station of `--room` if that was given. It notes whether that room is asleep.
fn find_target(
    command: &Command,
    source: &dyn Fn(&str) -> Source,
    is_room_asleep: &Cell<bool>,
) -> Result<Target, AppError> {
    let mut target = commands::target(command, source)?;
    if let Some(room) = command.room().and_then(|room| room.name.as_deref()) {
        let report = fetch_site(command, &target)?;
        target.station = room_choice::station_of(room, &report)?;
        is_room_asleep.set(
            report
                .rooms
                .iter()
                .any(|known| known.asleep && known.is_called(room)),
        );
    }
    Ok(target)
}

/// Wakes the room of `--room` if the command has started music for it. The station cannot tell which of its rooms was meant.
fn wake_room(command: &Command, target: &Target) -> Result<(), AppError> {
    let starts_music = matches!(command, Command::Play(_) | Command::Add(_));
    let room = command.room().and_then(|room| room.name.clone());
    match room.filter(|_| starts_music) {
        Some(room) => wake(room, command, target),
        None => Ok(()),
    }
}

fn wake(room: String, command: &Command, target: &Target) -> Result<(), AppError> {
    let turn_on = Tune {
        room,
        station: None,
        off: Some(false),
        temporary: false,
        temporary_station: None,
    };
    let mut transport = side_transport(command.common(), target)?;
    CommandClient::new(&mut transport, &mut NoConsole).command(&turn_on)?;
    Ok(())
}

/// Refuses a `--name` that names a room on another station. Without a site, there is no such room.
fn check_name(name: &str, command: &Command, target: &Target) -> Result<(), Failure> {
    let report = fetch_site(command, target).unwrap_or_default();
    match room_choice::name_refusal(name, target.station.name(), &report) {
        Some(message) => Err(Failure {
            message,
            exit_code: USAGE,
        }),
        None => Ok(()),
    }
}

fn station_hint(command: &Command, target: &Target) -> Option<String> {
    let report = fetch_site(command, target).ok()?;
    room_choice::station_hint(target.station.name()?, command.room().is_some(), &report)
}

fn fetch_site(command: &Command, target: &Target) -> Result<Report, AppError> {
    let mut transport = side_transport(command.common(), target)?;
    CommandClient::new(&mut transport, &mut NoConsole).call(SITE, &())
}

fn needs_music(command: &Command) -> bool {
    matches!(
        command,
        Command::Status(_)
            | Command::Queue(_)
            | Command::Stop(_)
            | Command::Dismiss(_)
            | Command::Next(_)
            | Command::Prev(_)
            | Command::Pause(_)
            | Command::Toggle(_)
            | Command::Clear(_)
            | Command::Shuffle(_)
            | Command::Play(_)
            | Command::Seek(_)
            | Command::Remove(_)
            | Command::Move(_)
            | Command::Repeat(_)
    )
}

/// Returns advice if the site has rooms online. For `status`, it also prints the site's state.
fn explain_silence(command: &Command, target: &Target) -> Result<Option<String>, AppError> {
    let console = &mut NoConsole;
    let Ok(mut transport) = side_transport(command.common(), target) else {
        return Ok(None);
    };
    let client = &mut CommandClient::new(&mut transport, console);
    let report = fetch(client).ok().flatten().unwrap_or_default();
    if let Command::Status(args) = command {
        print_report(&idle_status(client, &report, args.json), args.json)?;
    }
    Ok(idle_advice(&report, client.station()))
}
