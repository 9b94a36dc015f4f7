//! The `key` command: creates, shows, enters and changes the passphrase.

use std::path::{Path, PathBuf};

use crate::base::console::Console;
use crate::base::error::AppError;
use crate::base::key::key_file::{self, KeyError, Phrases};
use crate::base::key::passphrase::{Passphrase, cached};
use crate::base::key::user_copy;
use lanradio_sys::system::advice::{AS_ADMINISTRATOR, SHOW_PASSPHRASE};
use lanradio_sys::system::files::settings_folders;
use lanradio_sys::system::users::SudoUser;
use lanradio_wire::keys::{Keyring, Password};

/// An action of the `key` command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Print the passphrase, creating one if there is none.
    Create,
    /// Print the passphrase.
    Show,
    /// Prompt for a passphrase, and store it in place of all others.
    Enter,
    /// Print the second passphrase, creating one if there is none.
    Next,
    /// Prompt for the second passphrase.
    EnterNext,
    /// Swap the two passphrases.
    Switch,
    /// Remove the second passphrase.
    Retire,
    /// Print a password that is derived from the first passphrase.
    Password(Password),
}

/// A change of the key file that may separate this computer from its site.
#[derive(Debug)]
pub struct Change {
    /// The keys so far; `None` if the file is new or unreadable.
    pub before: Option<Keyring>,
    /// The keys that the file will have.
    pub after: Keyring,
    /// Whether the file loses all its passphrases, rather than taking a step in their orderly change.
    pub replaces_all: bool,
}

/// Refuses a [`Change`] that the running site would not accept.
pub type SiteCheck<'a> = &'a dyn Fn(Change) -> Result<(), AppError>;

/// Runs `action` on the key file at `path`, or on the default key file. Returns the text to print.
///
/// Without `check`, the action is forced: it takes any words, and ignores the running site.
///
/// # Errors
/// If the file cannot be read or written, or lacks the passphrase that the action needs, or if the change is refused.
pub fn run(
    action: Action,
    path: Option<PathBuf>,
    check: Option<SiteCheck<'_>>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    if let Some(path) = path.as_ref().filter(|_| action == Action::Enter) {
        key_file::KIND
            .check(path)
            .map_err(|error| KeyError::Write(path.clone(), error))?;
    }
    // `enter` uses a per-user key file if the system's is unreadable.
    let found = || {
        key_file::find().filter(|found| action != Action::Enter || key_file::read(found).is_ok())
    };
    let is_default = path.is_none();
    let path = path.or_else(found).map_or_else(key_file::of_user, Ok)?;
    let is_new = action == Action::Enter || action == Action::Create && !path.exists();
    if action == Action::Show && !path.exists() {
        return Err(AppError::Refused(
            "this computer has no passphrase; enter your building's with `lanradio key enter`, or create one with `lanradio key`".into(),
        ));
    }
    let before = (!is_new).then(|| key_file::read(&path)).transpose()?;
    let (first, second) = before
        .map(|before| (before.first, before.second))
        .unwrap_or_default();

    let (first, second, next_step) = match (action, second) {
        (Action::Show | Action::Create, _) if !is_new => return Ok(first + "\n"),
        (Action::Next, Some(second)) => return Ok(second + "\n"),
        (Action::Password(of), second) => {
            if matches!(of, Password::Api | Password::Mpd) {
                console.note("this password is sent unencrypted, and anyone who intercepts it can control the music");
            }
            return Ok(keys_of(&Phrases { first, second })?.first.password(of) + "\n");
        }
        (Action::Switch | Action::Retire, None) => {
            return Err(AppError::Refused(
                "this computer has no second passphrase; create one with `lanradio key next`"
                    .into(),
            ));
        }
        (Action::Show | Action::Create, _) => (
            key_file::draw()?,
            None,
            "To use it, enter it on the other computers with `lanradio key enter`, then restart lanradio on every computer",
        ),
        (Action::Enter, _) => (
            prompt(check.is_none())?,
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
            Some(prompt(check.is_none())?),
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
    // No running node can be using a file that the user names for the first time.
    if let Some(check) = check.filter(|_| is_default || path.exists()) {
        check_change(&path, &phrases, is_new, check)?;
    }
    store(&path, &phrases, console)?;
    cached(&phrases)?;
    if action == Action::Create {
        console.note(&format!("created a new passphrase, because this computer had none. If your building already has one, show it with `{SHOW_PASSPHRASE}` on one of its computers, and type it here with `lanradio key enter`"));
    }
    console.note(&format!(
        "the passphrase is stored in {}. {next_step}",
        path.display()
    ));
    Ok(match action {
        Action::Create | Action::Next => phrases.second.unwrap_or(phrases.first) + "\n",
        Action::Switch => phrases.first + "\n",
        _ => String::new(),
    })
}

/// Passes the change of the file at `path` to `check`, unless the file only gains a second passphrase or stays as it is.
fn check_change(
    path: &Path,
    after: &Phrases,
    replaces_all: bool,
    check: SiteCheck<'_>,
) -> Result<(), AppError> {
    let before = key_file::read(path).ok();
    let keeps_all = before.as_ref().is_some_and(|before| {
        before.first == after.first && (before.second.is_none() || before.second == after.second)
    });
    if keeps_all {
        return Ok(());
    }
    check(Change {
        before: before.as_ref().map(keys_of).transpose()?,
        after: keys_of(after)?,
        replaces_all,
    })
}

/// Derives the keys without their cache, so that a command that shows something, or is refused, writes nothing.
fn keys_of(phrases: &Phrases) -> Result<Keyring, KeyError> {
    Ok(Passphrase::of(phrases)?.keys())
}

/// Writes the key file. A change of the system's file also reaches the copy of the user behind sudo, but not the other way round.
fn store(path: &Path, phrases: &Phrases, console: &mut dyn Console) -> Result<(), AppError> {
    let [system, own] = settings_folders().map(|folder| Some(folder?.join(key_file::NAME)));
    let Some(system) = system.filter(|system| system.is_file()) else {
        return Ok(key_file::write(path, phrases)?);
    };
    let before = key_file::read(&system).ok();
    key_file::write(path, phrases)?;
    if path == system {
        update_copy(before.as_ref(), phrases, console);
    } else if before.is_none() && own.as_deref() == Some(path) {
        console.warn(&format!(
            "this changes only your own passphrase; the system's in {} changes only {AS_ADMINISTRATOR}, and needs the same words",
            system.display()
        ));
    }
    Ok(())
}

/// Updates the key file of the user behind sudo, if it is a copy of what the system had `before`.
fn update_copy(before: Option<&Phrases>, phrases: &Phrases, console: &mut dyn Console) {
    let Some(user) = SudoUser::find() else {
        return;
    };
    let why = match user_copy::read(&user) {
        Ok(Some(copy)) if Some(&copy) == before => match user_copy::write(&user, phrases) {
            Ok(()) => return,
            Err(error) => error.to_string(),
        },
        Ok(Some(copy)) if copy != *phrases => "it holds another passphrase".into(),
        _ => return,
    };
    console.warn(&format!(
        "{} is unchanged: {why}; to change it, run `lanradio key enter` without sudo",
        user_copy::path(&user).display()
    ));
}

fn prompt(is_forced: bool) -> Result<String, AppError> {
    let phrase = key_file::ask(true)?;
    if is_forced || key_file::is_drawn(&phrase) {
        return Ok(phrase);
    }
    Err(AppError::Refused(
        "these are not six words from `lanradio key`, so nothing has changed; check for typing errors. For a passphrase of your own, which may be easier to guess, add --force".into(),
    ))
}
