//! The backups that stay on this computer: from its files if no node is running, and of a site that it gives up.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use super::contents::{Contents, Sounds};
use super::file;
use crate::base::console::Console;
use crate::base::key::{key_file, passphrase};
use crate::base::storage::site_file::{self, Backup};
use crate::base::storage::{Folder, StorageError};
use crate::features::library::service::files as library_files;
use crate::features::site::keeping::backup_name;
use crate::features::site::service::backup_values;
use crate::features::timetable::find_zone;
use crate::features::timetable::sounds::files::{self as sound_files, Done};
use lanradio_catalog::{Catalog, FormerSongs};
use lanradio_core::site::Document;
use lanradio_timetable::Timetable;
use lanradio_timetable::sounds::DiskJob;
use lanradio_wire::keys::Keyring;
use lanradio_wire::site::Identity;

/// Writes a backup of the site in a folder, and returns its path; `None` if the folder has no site.
pub(crate) fn keep(
    folder: &Folder,
    console: &mut dyn Console,
) -> Result<Option<PathBuf>, StorageError> {
    // Without the passphrase, the radios' logins stay sealed.
    let keys =
        key_file::find().and_then(|path| passphrase::cached(&key_file::read(&path).ok()?).ok());
    let stored = read(std::slice::from_ref(folder), keys.as_ref(), console);
    let write =
        |(name, contents): (String, _)| folder.keep_backup(&name, file::write(contents).as_bytes());
    stored.map(write).transpose()
}

/// The backup of a site that a running node has given up.
pub(crate) fn of_given_up(
    document: &Document,
    identity: Identity,
    keys: Option<&Keyring>,
    catalog: Arc<Catalog>,
    sounds: Sounds,
) -> Backup {
    let values = backup_values(document, Some(identity), keys);
    let text = move || {
        file::write(Contents::new(
            values.clone(),
            &catalog,
            Some(sounds.clone()),
        ))
    };
    Backup {
        name: backup_name(document),
        text: Arc::new(text),
    }
}

/// The first site that these folders have stored, and a name for its backup; `None` if this user can read none.
pub(super) fn read(
    folders: &[Folder],
    keys: Option<&Keyring>,
    console: &mut dyn Console,
) -> Option<(String, Contents)> {
    let mut warn = |error: StorageError| console.warn(&error.to_string());
    let mut document = Document::default();
    let mut identity: Option<Identity> = None;
    let mut indexes = Vec::new();
    let mut former = FormerSongs::default();
    let mut recordings = Vec::new();
    for folder in folders {
        let (stored, error) = site_file::read(folder);
        error.into_iter().for_each(&mut warn);
        if identity
            .zip(stored.identity)
            .is_some_and(|(first, other)| first.id != other.id)
        {
            continue;
        }
        for (key, field) in stored.document.fields() {
            document.merge(key, field);
        }
        identity = identity.or(stored.identity);
        let library = library_files::load(folder, &mut warn).indexes.into_iter();
        indexes.extend(library.map(|(version, _)| (version.index, true)));
        former.extend(
            library_files::load_former(folder, &mut warn),
            &BTreeSet::new(),
        );
        if let Ok(Done::Read(sounds, errors)) = sound_files::run(&DiskJob::Read, folder) {
            errors.into_iter().for_each(&mut warn);
            recordings.extend(sounds.into_iter().map(|(_, recording)| recording));
        }
    }
    document.fields().next()?;
    let values = backup_values(&document, identity, keys);
    let catalog = Catalog::new(indexes, &BTreeSet::new()).remembering(Arc::new(former));
    let sounds = Timetable::of(&document, find_zone)
        .sounds
        .into_iter()
        .map(|sound| {
            let recording = recordings
                .iter()
                .find(|recording| recording.id() == sound.id);
            (sound.name, recording.cloned())
        });
    Some((
        backup_name(&document),
        Contents::new(values, &catalog, Some(sounds.collect())),
    ))
}
