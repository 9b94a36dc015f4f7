//! A resident [`Site`]'s reading and writing of its file.

use super::journal::{Contents, Journal};
use super::schema::Row;
use super::{Output, Site, membership};
use lanradio_wire::time::Instant;

impl Site {
    /// Handles the contents of a resident's file, which are empty if the file is missing or unreadable.
    pub fn handle_read(&mut self, contents: &Contents) {
        let stored = contents
            .identity
            .or_else(|| membership::inherit(&contents.document));
        // A slow disk may answer only after the node has joined another site.
        let is_foreign = self
            .presence
            .identity
            .zip(stored)
            .is_some_and(|(own, stored)| own.id != stored.id);
        let own_row = self
            .speaker
            .as_ref()
            .map(|own| Row::of_resident(&contents.document, own.id()));
        if own_row.is_some_and(|row| !row.is_resident() && !row.is_removed()) {
            self.arrived_at = Some(self.started);
        }
        let fields = contents.document.fields();
        if self.merge(fields.filter(|(key, _)| !(is_foreign && membership::is_private(key)))) {
            self.beacons.handle_news();
        }
        if let Some(journal) = &mut self.journal {
            journal.handle_read(contents, &self.document);
        }
        if let Some(identity) = self.presence.identity.or(stored) {
            self.set_identity(identity);
        }
        self.handle_change();
    }

    /// Handles the end of the last [`Output::Write`].
    pub fn handle_written(&mut self, has_succeeded: bool, now: Instant) {
        if let Some(journal) = &mut self.journal {
            journal.handle_written(has_succeeded, now);
        }
    }

    /// Reports that a read or write of the file is taking far too long.
    pub fn handle_disk_hang(&mut self) {
        if let Some(journal) = &mut self.journal {
            journal.handle_hang();
        }
    }

    pub(super) fn is_reading(&self) -> bool {
        self.journal.as_ref().is_some_and(Journal::is_reading)
    }

    pub(super) fn store(&mut self) {
        let write = self
            .journal
            .as_mut()
            .and_then(|journal| journal.poll_write(&self.document, self.now));
        self.outputs.extend(write.map(Output::Write));
    }
}
