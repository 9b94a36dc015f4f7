//! The site's file, as far as this node keeps one, and the backup of a site that it gives up.

use std::time::Duration;

use crate::base::storage::Storage;
use crate::base::storage::identity::Identity;
use crate::base::storage::site_file::{Backup, SiteFile};
use lanradio_core::site::{Document, Residence, Site, Symptom, Write};
use lanradio_sys::thread::ThreadError;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;

/// How long the list of problems names the backup of a site that was given up.
const BACKUP_LISTED_FOR: Duration = Duration::from_hours(24);

/// Where a node can store its site.
pub(crate) struct SiteDisk {
    pub(crate) storage: Storage,
    pub(crate) residence: Residence,
}

/// Carries out a node's writes of its site.
pub(crate) struct Keeper {
    /// `None` if the node has no disk.
    storage: Option<Storage>,
    /// A node that is not resident opens it only when it has something to read or write.
    file: Option<SiteFile>,
    /// The name of the latest backup, and when it was written.
    backup: Option<(String, Instant)>,
}

impl Keeper {
    /// Reads the node's file into `site`, if it has one. A resident uses `identity` if it has stored none.
    pub(crate) fn start(
        disk: Option<SiteDisk>,
        identity: Identity,
        site: &mut Site,
        now: Instant,
    ) -> Result<Keeper, ThreadError> {
        let mut file = None;
        if let Some(disk) = disk
            .as_ref()
            .filter(|disk| disk.residence != Residence::WithoutFile)
        {
            let identity = (disk.residence == Residence::Resident).then_some(identity);
            file.insert(SiteFile::new(&disk.storage, identity, now)?)
                .read(site, now);
        }
        Ok(Keeper {
            storage: disk.map(|disk| disk.storage),
            file,
            backup: None,
        })
    }

    /// Starts a write that the site has asked for.
    pub(crate) fn handle_write(&mut self, write: Write, site: &mut Site, now: Instant) {
        if let (None, Some(storage)) = (&self.file, &self.storage) {
            self.file = SiteFile::new(storage, None, now).ok();
        }
        match &mut self.file {
            Some(file) => file.write(write, site, now),
            None => site.handle_written(false, now),
        }
    }

    /// Takes a backup, which has to be on the disk before the site's file is written again.
    pub(crate) fn handle_backup(&mut self, backup: Backup) {
        if let Some(file) = &mut self.file {
            file.back_up(backup);
        }
    }

    /// Takes the results of the disk work. Returns a warning once a backup has been written.
    pub(crate) fn poll(&mut self, site: &mut Site, now: Instant) -> Option<String> {
        let file = self.file.as_mut()?;
        file.poll(site, now);
        let path = file.poll_backup()?;
        self.backup = Some((path.file_name()?.to_string_lossy().into(), now));
        Some(format!(
            "this computer has joined another site. Its former rules and settings are in {}",
            path.display()
        ))
    }

    /// The next warning about the disk.
    pub(crate) fn poll_warning(&self) -> Option<String> {
        self.storage.as_ref()?.poll_warning()
    }

    /// Waits a moment for the running writes, before the node exits.
    pub(crate) fn finish_writes(&mut self, site: &mut Site, now: Instant) {
        if let Some(file) = &mut self.file {
            file.finish(site, now);
        }
    }

    /// What is wrong with the stored site.
    pub(crate) fn symptoms(&self, site: &Site, now: Instant) -> impl Iterator<Item = Symptom> {
        let backup = self.backup.as_ref();
        let given_up = backup
            .filter(|(_, at)| now.since(*at) < BACKUP_LISTED_FOR)
            .map(|(name, _)| Symptom::about(Cause::SiteGivenUp, name));
        let is_exposed = self.storage.as_ref().is_some_and(Storage::is_exposed);
        let causes = [
            site.has_unstored_change().then_some(Cause::ChangeNotStored),
            is_exposed.then_some(Cause::StateNotPrivate),
        ];
        causes
            .into_iter()
            .flatten()
            .map(Symptom::from)
            .chain(given_up)
    }
}

/// The name of the file for a backup of this document.
pub(crate) fn backup_name(document: &Document) -> String {
    format!("site-{:08x}.json", document.digest() as u32)
}
