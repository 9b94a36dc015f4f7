//! Generation, entry and storage of the passphrase.
//!
//! The passphrase is generated or typed, and is stored in a file that only its owner can read.

use std::fs::{self, File};
use std::io::{self, BufRead, Read};
use std::path::{Path, PathBuf};

use super::encoding::as_text;
use crate::base::atomic_file;
pub use crate::base::error::key::KeyError;
use crate::base::file_kind::FileKind;
use lanradio_sys::random::{self, RandomError};
use lanradio_sys::shares;
use lanradio_sys::system::files::settings_folders;
use lanradio_sys::terminal;

/// The key file's name, in the settings folder.
pub(crate) const NAME: &str = "lanradio.key";
/// A larger file cannot be a key file.
const MAX_BYTES: u64 = 4_096;
/// The placeholder credential that systemd passes to the services if the system has no key file.
const NO_CREDENTIAL: &[u8] = b"#";

/// A short text with at most two passphrases could be a key file, unless they are the lines of a settings file.
pub(super) const KIND: FileKind = FileKind {
    name: "a key file",
    matches: |head| {
        let text = as_text(head);
        head.len() as u64 <= MAX_BYTES
            && text.chars().all(|c| c.is_whitespace() || !c.is_control())
            && text.lines().filter_map(normalize).count() <= 2
            && !text
                .lines()
                .filter_map(normalize)
                .any(|line| line.contains('='))
    },
};

/// 7,772 words, one a line. Six of them have 77 bits of entropy.
const WORDS: &str = include_str!("../../../assets/words.txt");
const WORDS_IN_PHRASE: usize = 6;

/// The passphrases of a key file, normalised to lower-case words that are separated by single spaces.
#[derive(Clone, PartialEq, Eq)]
pub struct Phrases {
    /// The passphrase that is used for sending.
    pub first: String,
    /// A second passphrase that is also accepted.
    pub second: Option<String>,
}

/// The path of the user's own key file, which need not exist.
///
/// # Errors
/// If this user has no folder for settings.
pub fn of_user() -> Result<PathBuf, KeyError> {
    let [_, user] = settings_folders();
    Ok(user.ok_or(KeyError::NoHome)?.join(NAME))
}

/// Finds the default key file: a service's credential, or else the user's file, or else the system's.
pub fn find() -> Option<PathBuf> {
    let [machine, user] = settings_folders();
    let service = std::env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from);
    let service = service
        .filter(|folder| !fs::read(folder.join(NAME)).is_ok_and(|bytes| bytes == NO_CREDENTIAL));
    let mut paths = [service, user, machine]
        .into_iter()
        .flatten()
        .map(|folder| folder.join(NAME));
    // A dangling symlink or a share that hangs must cause an error, not an open station.
    paths.find(|path| shares::run(path, |path| Ok(path.symlink_metadata().is_ok())).unwrap_or(true))
}

/// Reads a key file, in whatever encoding an editor saved it. Lines that begin with `#` are comments.
///
/// # Errors
/// If the file cannot be read, or does not hold one or two passphrases.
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

/// Writes a key file that only its owner can read. The file is replaced atomically, so a crash leaves the old or the new one.
///
/// # Errors
/// If the file cannot be written.
pub fn write(path: &Path, phrases: &Phrases) -> Result<(), KeyError> {
    let lines = std::iter::once(&phrases.first).chain(&phrases.second);
    let text: String = lines.flat_map(|phrase| [phrase, "\n"]).collect();
    write_private(path, text.as_bytes())
}

/// Reads at most one byte more than `MAX_BYTES`, so that the caller can detect an oversized file.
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
    atomic_file::replace_private(path, bytes).map_err(|error| KeyError::Write(path.into(), error))
}

/// Generates a random passphrase.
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

/// Whether [`draw`] could have generated `phrase`. If not, it is mistyped or was chosen by the user.
pub fn is_drawn(phrase: &str) -> bool {
    let mut words = phrase.split(' ');
    words.clone().count() == WORDS_IN_PHRASE
        && words.all(|word| WORDS.lines().any(|known| known == word))
}

/// Prompts for a passphrase on the terminal, without echo. If `may_be_piped` and standard input is a pipe, reads its first line instead.
///
/// # Errors
/// If no passphrase is entered.
pub fn ask(may_be_piped: bool) -> Result<String, KeyError> {
    let typed = if may_be_piped && !terminal::stdin_is_terminal() {
        io::stdin()
            .lock()
            .take(MAX_BYTES / 4)
            .lines()
            .next()
            .and_then(Result::ok)
    } else {
        rpassword::prompt_password("Passphrase: ").ok()
    };
    typed
        .as_deref()
        .and_then(normalize)
        .ok_or(KeyError::NotTyped)
}

/// Normalises case and separators, so that a passphrase that was read aloud can be typed in any style. Returns `None` for a comment or an
/// empty line.
pub(crate) fn normalize(line: &str) -> Option<String> {
    let words =
        line.split(|c: char| c.is_whitespace() || matches!(c, '-' | ',' | '"' | '\u{feff}'));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    (!words.first()?.starts_with('#')).then(|| words.join(" ").to_lowercase())
}

#[cfg(test)]
mod tests {
    use encoding_rs::{SHIFT_JIS, UTF_8, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252};

    use super::*;

    #[test]
    fn stored_passphrase_is_the_same_in_every_encoding() {
        let path = std::env::temp_dir().join(format!("lanradio-{}.key", std::process::id()));
        for (page, phrase) in [
            (UTF_8, "correct horse battery staple"),
            (WINDOWS_1252, "grüße aus der küche"),
            (WINDOWS_1252, "el niño maná"),
            (WINDOWS_1252, "brød mø"),
            (WINDOWS_1250, "zażółć gęślą jaźń"),
            (WINDOWS_1251, "звезда по имени солнце"),
            (SHIFT_JIS, "上を向いて歩こう 坂本九"),
        ] {
            let text = format!("# ours\r\n{phrase}\r\n");
            let mut files = vec![page.encode(&text).0.into_owned()];
            for text in [format!("\u{feff}{text}"), text] {
                files.push(text.encode_utf16().flat_map(u16::to_le_bytes).collect());
                files.push(text.encode_utf16().flat_map(u16::to_be_bytes).collect());
                files.push(text.into_bytes());
            }
            for file in files {
                fs::write(&path, &file).unwrap();
                let Phrases { first, second } = read(&path).unwrap();
                assert_eq!((&*first, second), (phrase, None), "{}", file.escape_ascii());
            }
        }
        fs::remove_file(path).unwrap();
    }
}
