//! Key derivation from the passphrase with Argon2id (RFC 9106).
//!
//! One recorded packet is enough to test guesses offline, so each guess must be expensive.

use std::path::PathBuf;
use std::time::Duration;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use crossbeam_channel::{Receiver, bounded, never, tick};
use tokio::sync::watch;

use super::key_file::{self, KeyError, Phrases};
use lanradio_sys::system::files::state_folder;
use lanradio_sys::thread;
use lanradio_wire::keys::{Key, Keyring};

/// OWASP's minimum, which the smallest Raspberry Pi can afford. Other values would be other keys.
const MEMORY_KIB: u32 = 19_456;
const PASSES: u32 = 2;
/// Asked for, and not touched. After freeing a block of up to 32 MiB, glibc would keep that much from the system for good.
const RESERVED_KIB: usize = 33 << 10;
/// Nodes share nothing else before they meet, and nearly all have the same group.
const SALT: &[u8] = b"lanradio 2026 passphrase";

/// How often a running node looks at its key file.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// In the state directory: the keys that were last made of a file, each with a hash that says of which passphrase.
const CACHE: &str = "keys";

/// This computer's keys, as they are now. Clones have the same.
#[derive(Clone, Debug)]
pub struct Passphrase {
    keys: watch::Receiver<Keyring>,
    trouble: Receiver<KeyError>,
}

impl Passphrase {
    /// Those of the file at `path`, which is read again whenever it changes. If it goes or is spoilt, the last keys stay.
    ///
    /// # Errors
    /// If it cannot be read now, or the system gives no thread.
    pub fn of_file(path: PathBuf) -> Result<Passphrase, KeyError> {
        let mut known = key_file::read(&path)?;
        if !path.is_file() {
            return Passphrase::of(&known); // a pipe
        }
        let ((tell, keys), (complain, trouble)) = (watch::channel(cached(&known)?), bounded(1));
        let mut follow = move |tell: &watch::Sender<Keyring>| {
            let phrases = key_file::read(&path)?;
            if phrases != known {
                tell.send_replace(cached(&phrases)?);
                known = phrases;
            }
            Ok(())
        };
        thread::spawn("passphrase", move || {
            let mut failures = 0_u64;
            for _ in tick(LOOK_EVERY).iter().take_while(|_| !tell.is_closed()) {
                let error = follow(&tell).err();
                failures = if error.is_some() { failures + 1 } else { 0 };
                // The first time, an editor may be at work.
                let _told = error
                    .filter(|_| failures == 2)
                    .map(|error| complain.try_send(error));
            }
        })?;
        Ok(Passphrase { keys, trouble })
    }

    /// Those of passphrases that are not to be written anywhere.
    ///
    /// # Errors
    /// If Argon2 refuses one.
    pub fn of(phrases: &Phrases) -> Result<Passphrase, KeyError> {
        keyring(phrases, stretch).map(Passphrase::from)
    }

    /// The keys.
    pub fn keys(&self) -> Keyring {
        self.keys.borrow().clone()
    }

    /// Why the file cannot be read any more, once.
    pub fn take_trouble(&self) -> Option<KeyError> {
        self.trouble.try_recv().ok()
    }
}

impl From<Keyring> for Passphrase {
    fn from(keys: Keyring) -> Passphrase {
        Passphrase {
            keys: watch::channel(keys).1,
            trouble: never(),
        }
    }
}

/// The keys of a key file. They are kept for the next start, if that is possible: Argon2id takes longer than tuning in.
///
/// # Errors
/// If Argon2 refuses a passphrase.
pub fn cached(phrases: &Phrases) -> Result<Keyring, KeyError> {
    let path = state_folder().map(|folder| folder.join(CACHE));
    let before = path
        .as_deref()
        .and_then(|path| key_file::read_short(path).ok())
        .unwrap_or_default();
    let mut after = Vec::new();
    let keys = keyring(phrases, |phrase| {
        let check =
            |secret: &[u8; 32]| <[u8; 32]>::from(blake3::keyed_hash(secret, phrase.as_bytes()));
        let known = before
            .as_chunks()
            .0
            .chunks_exact(2)
            .find(|entry| check(&entry[0]) == entry[1]);
        let secret = known.map_or_else(|| stretch(phrase), |entry| Ok(entry[0]))?;
        after.extend([secret, check(&secret)].as_flattened());
        Ok(secret)
    })?;
    if let Some(path) = path.filter(|_| after != before) {
        let _made_again = key_file::write_private(&path, &after);
    }
    Ok(keys)
}

fn keyring(
    phrases: &Phrases,
    mut secret: impl FnMut(&str) -> argon2::Result<[u8; 32]>,
) -> Result<Keyring, KeyError> {
    let mut key = |phrase| secret(phrase).map(Key::new).map_err(KeyError::Derive);
    Ok(Keyring {
        first: key(&phrases.first)?,
        second: phrases.second.as_deref().map(key).transpose()?,
    })
}

fn stretch(phrase: &str) -> argon2::Result<[u8; 32]> {
    let (mut memory, mut secret) = (Vec::with_capacity(RESERVED_KIB), [0; 32]);
    memory.resize(MEMORY_KIB as usize, Block::default());
    let argon2 = Argon2::new(
        Algorithm::Argon2id,
        Version::V0x13,
        Params::new(MEMORY_KIB, PASSES, 1, None)?,
    );
    argon2.hash_password_into_with_memory(phrase.as_bytes(), SALT, &mut secret, memory)?;
    Ok(secret)
}
