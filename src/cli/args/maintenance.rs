//! Flags of the maintenance commands `key`, `doctor` and `dismiss`.

use std::time::Duration;

use clap::builder::{OsStringValueParser, TypedValueParser as _};
use clap::{Args, ValueEnum};

use super::common::CommonArgs;
use crate::cli::values;
use crate::key::command::Action;
use crate::output::writer::OutputConfig;
use lanradio_wire::keys::Password;

/// `lanradio key`.
#[derive(Debug, Args)]
pub struct KeyArgs {
    /// What to do. The passphrase is never given as an argument, because other users could see it.
    #[arg(value_name = "ACTION", default_value = "show")]
    pub what: KeyCommand,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `key` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum KeyCommand {
    /// Print the passphrase; create one if there is none.
    Show,
    /// Enter the passphrase that the other computers use.
    Enter,
    /// Print the password for the web page.
    Page,
    /// Print the password for MPD clients.
    Mpd,
    /// Print the password for scripts.
    Api,
    /// Print the password for Prometheus.
    Metrics,
    /// Change the passphrase, step 1: create a second one.
    Next,
    /// Step 2: enter the second passphrase on the other computers.
    EnterNext,
    /// Step 3: use the second passphrase, but still accept the old one.
    Switch,
    /// Step 4: stop accepting the old passphrase.
    Retire,
}

impl From<KeyCommand> for Action {
    fn from(what: KeyCommand) -> Action {
        match what {
            KeyCommand::Show => Action::Show,
            KeyCommand::Enter => Action::Enter,
            KeyCommand::Page => Action::Password(Password::Page),
            KeyCommand::Mpd => Action::Password(Password::Mpd),
            KeyCommand::Api => Action::Password(Password::Api),
            KeyCommand::Metrics => Action::Password(Password::Metrics),
            KeyCommand::Next => Action::Next,
            KeyCommand::EnterNext => Action::EnterNext,
            KeyCommand::Switch => Action::Switch,
            KeyCommand::Retire => Action::Retire,
        }
    }
}

/// `lanradio doctor`.
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
    /// The sound device to check, or null on a computer that only sends.
    #[arg(short, long, env = "LANRADIO_OUTPUT", value_name = "DEVICE", default_value = "default", value_parser = OsStringValueParser::new().try_map(values::output))]
    pub output: OutputConfig,
    /// How long to test the network, 2s to 10min.
    #[arg(long, env = "LANRADIO_DURATION", value_name = "DURATION", default_value = "10s", value_parser = duration)]
    pub duration: Duration,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration = values::duration(text)?;
    (2..=600)
        .contains(&duration.as_secs())
        .then_some(duration)
        .ok_or_else(|| "use a duration from 2s to 10min".into())
}

/// `lanradio dismiss`.
#[derive(Debug, Args)]
pub struct DismissArgs {
    /// A room that `lanradio status` shows as missing; omit it to dismiss all of them.
    #[arg(value_name = "ROOM")]
    pub room: Option<String>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}
