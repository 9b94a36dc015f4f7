//! A [`Site`]'s reading and writing of its file.
//!
//! A resident always has one. Any other node stores the site only if it accepts an edit that no resident takes, and until one has.

use super::journal::{Contents, Journal};
use super::schema::Row;
use super::{Document, Output, Site, saved};
use lanradio_wire::site::Storage;
use lanradio_wire::time::Instant;

impl Site {
    /// Handles the contents of the file, which are empty if it is missing or unreadable.
    pub fn handle_read(&mut self, contents: &Contents) {
        let stored = contents.identity;
        // A slow disk may answer only after the node has joined another site.
        if let Some((own, stored)) = self.presence.identity.zip(stored)
            && own.id != stored.id
        {
            self.replace_document(Document::default(), stored);
        }
        let own_row = self
            .speaker
            .as_ref()
            .map(|own| Row::of_resident(&contents.document, own.id()));
        if own_row.is_some_and(|row| !row.is_resident() && !row.is_removed()) {
            self.arrived_at = Some(self.started);
        }
        if self.merge(contents.document.fields()) {
            self.beacons.handle_news();
        }
        if let Some(keys) = &self.keys {
            let sealed = saved::resealed(&self.document, None, keys);
            self.merge(sealed.iter().map(|(key, field)| (key, field)));
        }
        if let Some(journal) = &mut self.journal {
            journal.handle_read(contents, &self.document);
        }
        self.journal
            .take_if(|_| stored.is_none() && !self.presence.is_resident);
        if let Some(identity) = self.presence.identity.or(stored) {
            self.set_identity(identity);
        }
        self.handle_change();
    }

    /// Handles the end of the last [`Output::Write`].
    pub fn handle_written(&mut self, has_succeeded: bool, now: Instant) {
        self.journal.take_if(|journal| journal.is_removing());
        if let Some(journal) = &mut self.journal {
            journal.handle_written(has_succeeded, now);
        }
    }

    /// Reports that a read or write of the file is taking far too long.
    pub fn handle_disk_hang(&mut self) {
        if let Some(journal) = self
            .journal
            .as_mut()
            .filter(|journal| !journal.is_removing())
        {
            journal.handle_hang();
        }
    }

    pub(super) fn is_reading(&self) -> bool {
        self.journal.as_ref().is_some_and(Journal::is_reading)
    }

    pub(super) fn storage(&self) -> Storage {
        self.journal
            .as_ref()
            .map_or(Storage::None, Journal::storage)
    }

    /// Begins to store the site on this node's own disk, unless a resident is likely to take the waiting edits. A visitor cannot, because its
    /// file holds another site.
    pub(super) fn stand_in_for_residents(&mut self) {
        let has_resident = self
            .neighbours()
            .any(|node| node.presence.is_resident && node.storage != Storage::None);
        let is_free = self.has_disk && self.journal.is_none() && self.home.is_none();
        if !is_free || has_resident && !self.pending.is_disk_overdue(self.now) {
            return;
        }
        let identity = self.presence.identity.unwrap_or(self.new_identity(0));
        self.journal = Some(Journal::for_new_file(&self.document, identity));
        self.set_identity(identity);
    }

    pub(super) fn store(&mut self) {
        let digest = self.document.digest();
        let is_adopted = !self.presence.is_resident
            && self.journal.is_some()
            && self.neighbours().any(|node| {
                node.presence.is_resident
                    && node.digest == digest
                    && node.storage == Storage::Stored
            });
        let write = match &mut self.journal {
            Some(journal) if is_adopted => journal.poll_removal(),
            Some(journal) => journal.poll_write(&self.document, self.now),
            None => None,
        };
        self.outputs.extend(write.map(Output::Write));
    }
}
