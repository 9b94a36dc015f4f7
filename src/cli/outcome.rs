//! The outcome of a command: success, or a last message and an exit code.
//!
//! A command that hears no station cannot tell an idle site from a wrong network. The site is therefore asked before the network is blamed.

use std::cell::OnceCell;

use super::commands::{self, Command};
use super::io::print;
use super::node::network_config;
use super::settings::Source;
use crate::base::console::{Console, NoConsole};
use crate::base::error::AppError;
use crate::features::site::commands::fetch;
use crate::features::timetable::commands::status::{idle_advice, idle_status};
use crate::network::client::CommandClient;
use crate::network::session::{NetworkConfig, Session};
use crate::network::target::Target;
use lanradio_sys::sockets::Join;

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
    let used = OnceCell::new();
    let target =
        || commands::target(command, source).map(|target| used.get_or_init(|| target).clone());
    let Err(error) = commands::run(command, source, &target, verbose, console) else {
        return Ok(());
    };
    let advice = match (&error, used.get()) {
        (AppError::NoStation { .. }, Some(target)) if needs_music(command) => {
            explain_silence(command, target)?
        }
        _ => None,
    };
    Err(Failure {
        message: advice.unwrap_or_else(|| error.to_string()),
        exit_code: error.exit_code(),
    })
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
    let config = NetworkConfig {
        events: None,
        ..network_config(command.common())
    };
    let console = &mut NoConsole;
    let Ok(mut session) = Session::begin(&config, target, Join::CONTROL, console) else {
        return Ok(None);
    };
    let client = &mut CommandClient::new(&mut session, console);
    let report = fetch(client).ok().flatten().unwrap_or_default();
    if let Command::Status(args) = command {
        print(&idle_status(client, &report, args.json))?;
    }
    Ok(idle_advice(&report, client.station()))
}
