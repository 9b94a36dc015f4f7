//! Generation, entry and storage of the passphrase.
//!
//! The passphrase is generated or typed, and is stored in a file that only its owner can read.

use std::fs::{self, File};
use std::io::{self, BufRead, Read, Write};
use std::path::{Path, PathBuf};

use lanradio_media::text::as_text;
use lanradio_sys::random::{self, RandomError};
use lanradio_sys::system::files::{private, settings_folders};
use lanradio_sys::terminal;
use lanradio_sys::thread::ThreadError;

/// What the file is called, beside the settings.
const NAME: &str = "lanradio.key";
/// A longer file is something else.
const MAX_BYTES: u64 = 4_096;
/// What the services get from systemd where the machine has no such file.
const NO_CREDENTIAL: &[u8] = b"#";

/// 7,772 words, a line each: six of them are 77 bits.
const WORDS: &str = include_str!("../../assets/words.txt");
const WORDS_IN_PHRASE: usize = 6;

/// What a key file says: words in lower case, with one blank between them.
#[derive(Clone, PartialEq, Eq)]
pub struct Phrases {
    /// The one that is used.
    pub first: String,
    /// One that is accepted, too.
    pub second: Option<String>,
}

/// Why there is no key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The file cannot be read.
    #[error("cannot read the passphrase in {}: {}; choose another file with --key-file, or run `lanradio key enter`", .0.display(), .1)]
    Read(PathBuf, io::Error),
    /// It is no key file.
    #[error("{} is not a key file: expected a passphrase on the first line, and optionally another on the second (see `lanradio help key`)", .0.display())]
    Malformed(PathBuf),
    /// It cannot be written.
    #[error("cannot save the passphrase in {}: {}; choose another file with --key-file", .0.display(), .1)]
    Write(PathBuf, io::Error),
    /// This user has no folder for settings.
    #[error(
        "this user has no home folder in which to store a passphrase; choose a file with --key-file"
    )]
    NoHome,
    /// Nothing was typed.
    #[error("no passphrase was entered; to see it, run `lanradio key` on a computer that has it")]
    NotTyped,
    /// Argon2 has failed.
    #[error("cannot derive a key from the passphrase: {0}")]
    Derive(argon2::Error),
    /// The system gives no thread.
    #[error(transparent)]
    Thread(#[from] ThreadError),
}

/// The user's own key file, which need not be there.
///
/// # Errors
/// If this user has no folder for settings.
pub fn of_user() -> Result<PathBuf, KeyError> {
    let [_, user] = settings_folders();
    Ok(user.ok_or(KeyError::NoHome)?.join(NAME))
}

/// The key file that is used unasked: a service's credential, else the user's, else the machine's.
pub fn find() -> Option<PathBuf> {
    let [machine, user] = settings_folders();
    let service = std::env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from);
    let service = service
        .filter(|folder| !fs::read(folder.join(NAME)).is_ok_and(|bytes| bytes == NO_CREDENTIAL));
    let mut paths = [service, user, machine]
        .into_iter()
        .flatten()
        .map(|folder| folder.join(NAME));
    // A link that leads nowhere is an error, not an open station.
    paths.find(|path| path.symlink_metadata().is_ok())
}

/// Reads a key file, whichever editor has saved it. Lines that begin with `#` are comments.
///
/// # Errors
/// If it cannot be read, or has not one or two passphrases.
pub fn read(path: &Path) -> Result<Phrases, KeyError> {
    let bytes = read_short(path).map_err(|error| KeyError::Read(path.into(), error))?;
    let text = as_text(&bytes);
    let mut phrases = text.lines().filter_map(normalize);
    match (phrases.next(), phrases.next(), phrases.next()) {
        (Some(first), second, None) if bytes.len() as u64 <= MAX_BYTES => {
            Ok(Phrases { first, second })
        }
        _ => Err(KeyError::Malformed(path.into())),
    }
}

/// Writes one, for its owner alone. It is there whole or as before, whenever the machine stops.
///
/// # Errors
/// What the system says.
pub fn write(path: &Path, phrases: &Phrases) -> Result<(), KeyError> {
    let lines = std::iter::once(&phrases.first).chain(&phrases.second);
    let text: String = lines.flat_map(|phrase| [phrase, "\n"]).collect();
    write_private(path, text.as_bytes())
}

/// The beginning of a file: one byte more than any of ours has.
pub(crate) fn read_short(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?
        .take(MAX_BYTES + 1)
        .read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Writes any secret as [`write()`] does.
pub(crate) fn write_private(path: &Path, bytes: &[u8]) -> Result<(), KeyError> {
    let path = &fs::canonicalize(path).unwrap_or_else(|_| path.into());
    let new = path.with_extension(format!("{}.new", std::process::id()));
    let replace = || {
        path.parent().map(fs::create_dir_all).transpose()?;
        let mut file = private().open(&new)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&new, path)
    };
    replace().map_err(|error| {
        let _never_made = fs::remove_file(&new);
        KeyError::Write(path.into(), error)
    })
}

/// A new passphrase.
///
/// # Errors
/// If the system has no random numbers.
pub fn draw() -> Result<String, RandomError> {
    let words: Vec<&str> = WORDS.lines().collect();
    let word = |_| random::seed().map(|bits| words[(bits % words.len() as u64) as usize]);
    Ok((0..WORDS_IN_PHRASE)
        .map(word)
        .collect::<Result<Vec<_>, _>>()?
        .join(" "))
}

/// Whether [`draw`] can have made this one. If not, it is mistyped, or somebody's own idea.
pub fn is_drawn(phrase: &str) -> bool {
    let mut words = phrase.split(' ');
    words.clone().count() == WORDS_IN_PHRASE
        && words.all(|word| WORDS.lines().any(|known| known == word))
}

/// Asks for one at the terminal, without an echo; or takes the first line of a pipe, if that `may_be_piped`.
///
/// # Errors
/// If none comes.
pub fn ask(may_be_piped: bool) -> Result<String, KeyError> {
    let typed = match may_be_piped && !terminal::stdin_is_terminal() {
        true => io::stdin()
            .lock()
            .take(MAX_BYTES / 4)
            .lines()
            .next()
            .and_then(Result::ok),
        false => rpassword::prompt_password("Passphrase: ").ok(),
    };
    typed
        .as_deref()
        .and_then(normalize)
        .ok_or(KeyError::NotTyped)
}

/// What is read aloud is the same in capitals, and with dashes between its words.
fn normalize(line: &str) -> Option<String> {
    let words =
        line.split(|c: char| c.is_whitespace() || matches!(c, '-' | ',' | '"' | '\u{feff}'));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    (!words.first()?.starts_with('#')).then(|| words.join(" ").to_lowercase())
}
