//! Key derivation from the passphrase with Argon2id (RFC 9106).
//!
//! One recorded packet is enough to test guesses offline, so each guess must be expensive.

use std::path::{Path, PathBuf};
use std::time::Duration;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use crossbeam_channel::{Receiver, bounded, never, tick};
use tokio::sync::watch;

use super::key_file::{self, KeyError, Phrases};
use lanradio_sys::system::files::state_folder;
use lanradio_sys::{shares, thread};
use lanradio_wire::keys::{Key, Keyring};

/// OWASP's minimum, which the smallest Raspberry Pi can afford. Changing these parameters would change every key.
const MEMORY_KIB: u32 = 19_456;
const PASSES: u32 = 2;
/// Reserved but never written beyond `MEMORY_KIB`. After freeing a block of up to 32 MiB, glibc would never return that much to the system.
const RESERVED_KIB: usize = 33 << 10;
/// The salt is fixed, because nodes share nothing else before they meet. The group would not help, since nearly all use the default.
const SALT: &[u8] = b"lanradio 2026 passphrase";

/// How often a running node rereads its key file.
const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

/// The file in the state folder that caches the derived keys. Each has a hash that identifies its passphrase.
const CACHE: &str = "keys";

/// A handle to this computer's current keys. Clones share them.
#[derive(Clone, Debug)]
pub struct Passphrase {
    keys: watch::Receiver<Keyring>,
    trouble: Receiver<KeyError>,
}

impl Passphrase {
    /// Loads the keys from the file at `path`, and reloads them whenever it changes. If the file vanishes or becomes invalid, the last keys
    /// stay in use.
    ///
    /// # Errors
    /// If the file cannot be read now, or a thread cannot be spawned.
    pub fn of_file(path: PathBuf) -> Result<Passphrase, KeyError> {
        // A pipe may take as long as it likes, for example to ask for a password.
        let read_file = |path: &Path| Ok(path.is_file().then(|| key_file::read(path)));
        let read = shares::run(&path, read_file);
        let Some(known) = read.map_err(|error| KeyError::Read(path.clone(), error))? else {
            return Passphrase::of(&key_file::read(&path)?);
        };
        let mut known = known?;
        let (key_sender, keys) = watch::channel(cached(&known)?);
        let (error_sender, trouble) = bounded(1);
        let mut reload = move |key_sender: &watch::Sender<Keyring>| {
            let phrases = key_file::read(&path)?;
            if phrases != known {
                key_sender.send_replace(cached(&phrases)?);
                known = phrases;
            }
            Ok(())
        };
        thread::spawn("passphrase", move || {
            let mut failures = 0_u64;
            for _ in tick(RELOAD_INTERVAL)
                .iter()
                .take_while(|_| !key_sender.is_closed())
            {
                let error = reload(&key_sender).err();
                failures = if error.is_some() { failures + 1 } else { 0 };
                // Report only the second failure in a row: during the first, an editor may be saving the file.
                if let Some(error) = error.filter(|_| failures == 2) {
                    let _ = error_sender.try_send(error);
                }
            }
        })?;
        Ok(Passphrase { keys, trouble })
    }

    /// Derives the keys of `phrases`, without caching them on disk.
    ///
    /// # Errors
    /// If Argon2 rejects a passphrase.
    pub fn of(phrases: &Phrases) -> Result<Passphrase, KeyError> {
        keyring(phrases, stretch).map(Passphrase::from)
    }

    /// The current keys.
    pub fn keys(&self) -> Keyring {
        self.keys.borrow().clone()
    }

    /// Takes the error that keeps the file from being reloaded. Each failure is returned once.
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

/// Derives the keys of a key file. They are cached for the next start if possible, because Argon2id takes longer than tuning in.
///
/// # Errors
/// If Argon2 rejects a passphrase.
pub fn cached(phrases: &Phrases) -> Result<Keyring, KeyError> {
    let path = state_folder().map(|folder| folder.join(CACHE));
    let before = path
        .as_deref()
        .and_then(|path| shares::glance(path, key_file::read_short).ok())
        .unwrap_or_default();
    let mut after = Vec::new();
    let keys = keyring(phrases, |phrase| {
        let check =
            |secret: &[u8; 32]| <[u8; 32]>::from(blake3::keyed_hash(secret, phrase.as_bytes()));
        let known = before
            .as_chunks()
            .0
            .as_chunks::<2>()
            .0
            .iter()
            .find(|entry| check(&entry[0]) == entry[1]);
        let secret = known.map_or_else(|| stretch(phrase), |entry| Ok(entry[0]))?;
        after.extend([secret, check(&secret)].as_flattened());
        Ok(secret)
    })?;
    if let Some(path) = path.filter(|_| after != before) {
        // Without the cache, the next start derives the keys again.
        let _ = shares::glance(&path, move |path| Ok(key_file::write_private(path, &after)));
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
    let mut memory = Vec::with_capacity(RESERVED_KIB);
    let mut secret = [0; 32];
    memory.resize(MEMORY_KIB as usize, Block::default());
    let argon2 = Argon2::new(
        Algorithm::Argon2id,
        Version::V0x13,
        Params::new(MEMORY_KIB, PASSES, 1, None)?,
    );
    argon2.hash_password_into_with_memory(phrase.as_bytes(), SALT, &mut secret, memory)?;
    Ok(secret)
}
