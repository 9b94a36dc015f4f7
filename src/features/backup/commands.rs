//! The commands `site export` and `site import`.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use serde_json::Value;

use super::contents::refuse_logins;
use super::file::{self, MAX_BACKUP_BYTES};
use super::routes::{EXPORT, ExportQuery, IMPORT};
use super::stored;
use crate::base::error::AppError;
use crate::base::export_file::{self, Readers};
use crate::features::site::commands::local::stored_folders;
use crate::features::site::commands::{note_replacement, warn_unless_applied};
use crate::network::client::{ClientError, CommandClient};
use lanradio_core::site::{Saved, logins};
use lanradio_sys::terminal::sanitize;

/// Writes a backup to `path`, or returns it, and says what it leaves out. If no node is running, it comes from this computer's disk.
///
/// # Errors
/// If there is no site to back up, or the file cannot be written.
pub(crate) fn export(
    client: &mut CommandClient<'_>,
    path: Option<&Path>,
) -> Result<String, AppError> {
    let mut text = match client.ask_site(EXPORT, &ExportQuery { sealed: true }) {
        Ok(response) => String::from_utf8_lossy(&response.into_bytes()).into_owned(),
        Err(error @ ClientError::NoNode(_)) => {
            let keys = client.keys();
            let (_, contents) =
                stored::read(&stored_folders(), keys.as_ref(), client.console).ok_or(error)?;
            client
                .note("no lanradio is running, so this is the copy that this computer has stored");
            file::write(contents)
        }
        Err(error) => return Err(error.into()),
    };
    match file::parse(text.as_bytes()) {
        Ok(mut backup) => {
            backup.left_out.values().for_each(|note| client.note(note));
            // The logins have crossed the network sealed. The backup must not need the passphrase.
            let keys = client.keys();
            for (_, sealed) in Saved::radios_in_backup(&mut backup.values)
                .filter(|(_, address)| logins::is_sealed(address))
            {
                let [sealed, opened] =
                    [sealed.clone(), logins::open(sealed, keys.as_ref())].map(Value::from);
                text = text.replace(&sealed.to_string(), &opened.to_string());
            }
        }
        Err(error) => client.warn_of(&[format!(
            "this computer could not restore the backup: {error}"
        )]),
    }
    let Some(path) = path.filter(|path| path.as_os_str() != "-") else {
        return Ok(text);
    };
    let cannot = |error| {
        AppError::Files(format!(
            "cannot write {}: {error}; choose another file",
            path.display()
        ))
    };
    // A backup can hold the passwords of radios.
    export_file::write(path, text.as_bytes(), file::KIND, Readers::Owner)
        .map(|()| String::new())
        .map_err(cannot)
}

/// Restores a backup from `path`, or from standard input, and lists what is still missing.
///
/// # Errors
/// If it is not a valid backup, or no node is running. Nothing has changed then.
pub(crate) fn import(client: &mut CommandClient<'_>, path: Option<&Path>) -> Result<(), AppError> {
    let path = path.filter(|path| path.as_os_str() != "-");
    let name = path.map_or("standard input".into(), |path| path.display().to_string());
    let failed =
        |error: &dyn Display| AppError::Files(sanitize(&format!("cannot import {name}: {error}")));
    let text = read(path).map_err(|error| failed(&error))?;
    file::parse(text.as_bytes()).map_err(|error| failed(&error))?;
    let mut tables: Value = serde_json::from_str(&text).map_err(|error| failed(&error))?;
    drop(text);
    protect_logins(&mut tables, client);
    let restored = client.call(IMPORT, &tables)?;
    client.note(&format!("restored the backup from {name}"));
    note_replacement(
        restored.done.has_replaced(),
        "what the site had under the same names",
        client,
    );
    client.warn_of(&restored.missing);
    warn_unless_applied(restored.done, client.console);

    Ok(())
}

/// Seals the radios' logins in a backup before it leaves this computer, or takes them out if the site has no passphrase.
fn protect_logins(tables: &mut Value, client: &mut CommandClient<'_>) {
    let rows = tables.get_mut("radios").and_then(Value::as_object_mut);
    let radios =
        rows.into_iter()
            .flatten()
            .filter_map(|(name, row)| match row.get_mut("address")? {
                Value::String(address) => Some((name.as_str(), address)),
                _ => None,
            });
    match client.keys() {
        Some(keys) => radios.for_each(|(_, address)| *address = logins::seal(address, &keys.first)),
        None => client.warn_of(refuse_logins(radios).as_slice()),
    }
}

/// Reads the text of a backup. PowerShell's `>` writes UTF-16, at twice the size, and Notepad may add a byte order mark.
fn read(path: Option<&Path>) -> io::Result<String> {
    let limit = 2 * MAX_BACKUP_BYTES as u64;
    let mut bytes = Vec::new();
    match path {
        Some(path) => File::open(path)?.take(limit).read_to_end(&mut bytes)?,
        None => io::stdin().take(limit).read_to_end(&mut bytes)?,
    };
    if encoding_rs::Encoding::for_bom(&bytes).is_none() {
        return String::from_utf8(bytes).map_err(|_| {
            io::Error::other("this is not a backup of a site, or was not saved as UTF-8")
        });
    }
    Ok(encoding_rs::UTF_8.decode(&bytes).0.into_owned())
}
