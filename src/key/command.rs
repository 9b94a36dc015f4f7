//! The `key` command: creates, shows, enters and changes the passphrase.

use std::path::PathBuf;

use crate::console::Console;
use crate::error::AppError;
use crate::key::key_file::{self, Phrases};
use crate::key::passphrase::cached;
use lanradio_wire::keys::Password;

/// What is to be done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Print the passphrase; make one if there is none.
    Show,
    /// Ask for one, and keep it in place of all others.
    Enter,
    /// Print the second one; make it if there is none.
    Next,
    /// Ask for the second one.
    EnterNext,
    /// Let the two change places.
    Switch,
    /// Drop the second one.
    Retire,
    /// Print a password that is derived from the first.
    Password(Password),
}

/// Does it with the key file at `path`, or with the one that is used unasked. Returns what is to be printed.
///
/// # Errors
/// If the file cannot be read or written, or lacks the passphrase that this is about.
pub fn run(
    action: Action,
    path: Option<PathBuf>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    // Who may not read the machine's gets one of his own.
    let found = || {
        key_file::find().filter(|found| action != Action::Enter || key_file::read(found).is_ok())
    };
    let path = path.or_else(found).map_or_else(key_file::of_user, Ok)?;
    let is_new = action == Action::Enter || action == Action::Show && !path.exists();
    let before = (!is_new).then(|| key_file::read(&path)).transpose()?;
    let (first, second) = before
        .map(|before| (before.first, before.second))
        .unwrap_or_default();

    let (first, second, then) = match (action, second) {
        (Action::Show, _) if !is_new => return Ok(first + "\n"),
        (Action::Next, Some(second)) => return Ok(second + "\n"),
        (Action::Password(of), second) => {
            if matches!(of, Password::Api | Password::Mpd) {
                console.note("this password is sent unencrypted, and anyone who intercepts it can control the music");
            }
            return Ok(cached(&Phrases { first, second })?.first.password(of) + "\n");
        }
        (Action::Switch | Action::Retire, None) => {
            return Err(AppError::Refused(
                "this computer has no second passphrase; create one with `lanradio key next`"
                    .into(),
            ));
        }
        (Action::Show, _) => (
            key_file::draw()?,
            None,
            "Enter it on the other computers with `lanradio key enter`, then restart lanradio on every computer",
        ),
        (Action::Enter, _) => (
            typed(console)?,
            None,
            "If lanradio is already running here without a passphrase, restart it",
        ),
        (Action::Next, None) => (
            first,
            Some(key_file::draw()?),
            "Enter it on the other computers with `lanradio key enter-next`",
        ),
        (Action::EnterNext, _) => (
            first,
            Some(typed(console)?),
            "When all computers have it, run `lanradio key switch` on each",
        ),
        (Action::Switch, Some(second)) => (
            second,
            Some(first),
            "When all computers use the passphrase below, run `lanradio key retire` on each",
        ),
        (Action::Retire, Some(_)) => (
            first,
            None,
            "The retired passphrase and its passwords are no longer accepted",
        ),
    };
    let phrases = Phrases { first, second };
    key_file::write(&path, &phrases)?;
    cached(&phrases)?;
    console.note(&format!(
        "the passphrase is stored in {}. {then}",
        path.display()
    ));
    Ok(match action {
        Action::Show | Action::Next => phrases.second.unwrap_or(phrases.first) + "\n",
        Action::Switch => phrases.first + "\n",
        _ => String::new(),
    })
}

fn typed(console: &mut dyn Console) -> Result<String, AppError> {
    let phrase = key_file::ask(true)?;
    if !key_file::is_drawn(&phrase) {
        console.warn("this is not a six-word passphrase from `lanradio key`; check for typing errors. A passphrase of your own works, but may be easier to guess");
    }
    Ok(phrase)
}
