//! What can a user say to the commands that look after a station: `key`, `doctor` and `dismiss`?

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
    /// What to do. The passphrase itself is never an argument: other users could see it.
    #[arg(value_name = "WHAT", default_value = "show")]
    pub what: KeyWhat,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `key` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum KeyWhat {
    /// Print the passphrase; make one if there is none.
    Show,
    /// Type the passphrase of the other computers.
    Enter,
    /// Print the password for browsers.
    Page,
    /// Print the password for apps for MPD.
    Mpd,
    /// Print the password for scripts.
    Api,
    /// Print the password for Prometheus.
    Metrics,
    /// To change the passphrase, first: make a second one, which is accepted, too.
    Next,
    /// Then, on the other computers: type that one.
    EnterNext,
    /// Then, on all: use the second one, and still accept the old one.
    Switch,
    /// Last, on all: drop the old one.
    Retire,
}

impl From<KeyWhat> for Action {
    fn from(what: KeyWhat) -> Action {
        match what {
            KeyWhat::Show => Action::Show,
            KeyWhat::Enter => Action::Enter,
            KeyWhat::Page => Action::Password(Password::Page),
            KeyWhat::Mpd => Action::Password(Password::Mpd),
            KeyWhat::Api => Action::Password(Password::Api),
            KeyWhat::Metrics => Action::Password(Password::Metrics),
            KeyWhat::Next => Action::Next,
            KeyWhat::EnterNext => Action::EnterNext,
            KeyWhat::Switch => Action::Switch,
            KeyWhat::Retire => Action::Retire,
        }
    }
}

/// `lanradio doctor`.
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
    /// The sound device to look at; null on a computer that only sends.
    #[arg(short, long, env = "LANRADIO_OUTPUT", value_name = "default|NAME|null", default_value = "default", value_parser = OsStringValueParser::new().try_map(values::output))]
    pub output: OutputConfig,
    /// For how long the network is looked at, 2s to 10min.
    #[arg(long, env = "LANRADIO_DURATION", value_name = "DURATION", default_value = "10s", value_parser = duration)]
    pub duration: Duration,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration = values::duration(text)?;
    ((2..=600).contains(&duration.as_secs()).then_some(duration))
        .ok_or_else(|| "write a time from 2s to 10min".into())
}

/// `lanradio dismiss`.
#[derive(Debug, Args)]
pub struct DismissArgs {
    /// The name of a listener that lanradio status shows as missing; without one, all of them.
    #[arg(value_name = "ROOM")]
    pub room: Option<String>,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}
