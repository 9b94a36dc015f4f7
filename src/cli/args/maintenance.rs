//! Flags of the maintenance commands `key`, `doctor` and `dismiss`.

use std::time::Duration;

use clap::builder::{OsStringValueParser, TypedValueParser as _};
use clap::{Args, Subcommand};

use super::common::CommonArgs;
use crate::base::key::command::Action;
use crate::cli::examples::examples;
use crate::cli::values;
use crate::output::writer::OutputConfig;
use lanradio_wire::keys::Password;

/// `lanradio key`.
#[derive(Debug, Args)]
pub struct KeyArgs {
    #[command(subcommand)]
    pub(in crate::cli) action: Option<KeyAction>,
    /// Accept words of your own, or a change that locks this computer out.
    #[arg(
        id = "key_force",
        long = "force",
        env = "LANRADIO_KEY_FORCE",
        global = true
    )]
    pub force: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `key`.
#[derive(Clone, Copy, Debug, Subcommand)]
pub(in crate::cli) enum KeyAction {
    /// Print the passphrase.
    #[command(before_help = examples(&[("key show", "the words to enter on other computers")]))]
    Show,
    /// Enter the passphrase that the other computers use.
    ///
    /// It asks for the six words, because other users of this computer could see an argument. Restart `send` and `listen` afterwards.
    /// Mistyped words are refused, and so are words that would lock this computer out of its running site.
    #[command(before_help = examples(&[("key enter", "then type the six words")]))]
    Enter,
    /// Print the password for the web page.
    ///
    /// The QR code of `lanradio qr` includes this password, so a phone that scans it needs no typing.
    #[command(before_help = examples(&[("key page", "to sign in as staff")]))]
    Page,
    /// Print the password for MPD clients.
    #[command(before_help = examples(&[("key mpd", "to enter in the app's settings")]))]
    Mpd,
    /// Print the password for scripts.
    #[command(before_help = examples(&[("key api", "for calls of the HTTP API")]))]
    Api,
    /// Print the password for Prometheus.
    #[command(before_help = examples(&[("key metrics", "it gives access to the metrics only")]))]
    Metrics,
    /// Change the passphrase, step 1: create a second one.
    ///
    /// Changing the passphrase takes four steps: `lanradio key next` on one computer, `key enter-next` on the others, `key switch` on
    /// every computer, and then `key retire` on every computer.
    #[command(before_help = examples(&[("key next", "on one computer")]))]
    Next,
    /// Step 2: enter the second passphrase on the other computers.
    ///
    /// `lanradio help key next` describes all four steps.
    #[command(before_help = examples(&[("key enter-next", "on each of the other computers")]))]
    EnterNext,
    /// Step 3: use the second passphrase, but still accept the old one.
    ///
    /// `lanradio help key next` describes all four steps.
    #[command(before_help = examples(&[("key switch", "once on every computer")]))]
    Switch,
    /// Step 4: stop accepting the old passphrase.
    ///
    /// `lanradio help key next` describes all four steps.
    #[command(before_help = examples(&[("key retire", "everywhere, once all have switched")]))]
    Retire,
}

impl From<KeyAction> for Action {
    fn from(action: KeyAction) -> Action {
        match action {
            KeyAction::Show => Action::Show,
            KeyAction::Enter => Action::Enter,
            KeyAction::Page => Action::Password(Password::Page),
            KeyAction::Mpd => Action::Password(Password::Mpd),
            KeyAction::Api => Action::Password(Password::Api),
            KeyAction::Metrics => Action::Password(Password::Metrics),
            KeyAction::Next => Action::Next,
            KeyAction::EnterNext => Action::EnterNext,
            KeyAction::Switch => Action::Switch,
            KeyAction::Retire => Action::Retire,
        }
    }
}

/// `lanradio doctor`.
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON")]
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
