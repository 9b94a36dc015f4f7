//! A [`Site`]'s reading and writing of its file.
//!
//! A resident always has one. Any other node stores the site only if it accepts an edit that no resident takes, and until one has.

use super::document::HISTORY;
use super::journal::{Contents, Journal};
use super::schema::Row;
use super::{Document, Neighbour, Output, Refusal, SETTLES_AFTER, Site, history};
use lanradio_wire::site::{Cause, Storage};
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
        let sealed = history::resealed(&self.document, None, self.keys());
        self.merge(sealed.iter().map(|(key, field)| (key, field)));
        if let Some(journal) = &mut self.journal {
            journal.handle_read(contents, &self.document);
        }
        if !sealed.is_empty() {
            self.renew_file(self.now);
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
        self.update_journal(|journal| journal.handle_written(has_succeeded, now));
    }

    /// Writes the file anew, which drops its outdated records and shows whether the disk works. Call it on any sign that the disk has failed
    /// or recovered.
    pub fn renew_file(&mut self, now: Instant) {
        self.update_journal(|journal| journal.renew(now));
    }

    /// Reports that a read or write of the file is taking far too long.
    pub fn handle_disk_hang(&mut self) {
        if !self.journal.as_ref().is_some_and(Journal::is_removing) {
            self.update_journal(Journal::handle_hang);
        }
    }

    /// Whether a change of something saved is in force, but every disk has failed before it had that change.
    pub fn has_unstored_change(&self) -> bool {
        let history = self.document.table_digest(HISTORY);
        // A node that cannot store anything may have missed the beacon of one that can.
        self.has_disk && history != 0 && history != self.stored_history && !self.can_store()
    }

    /// Whether a disk works, or may yet turn out to.
    pub(super) fn can_store(&self) -> bool {
        !self.is_settled(self.now)
            || self.can_stand_in()
            || self.storage() != Storage::None
            || self.neighbours().any(|node| node.storage != Storage::None)
    }

    /// Refuses an edit that no disk could store. This node's own disk is then tried again, in case somebody has just mended it.
    pub(super) fn check_disks(&mut self) -> Result<(), Refusal> {
        if self.can_store() {
            return Ok(());
        }
        self.retry_write();
        let refusal = self.faults(self.now).find_map(|reported| {
            let name = reported.node.name.clone();
            match reported.fault.cause {
                Cause::DiskFull => Some(Refusal::DiskFull(name)),
                Cause::DiskReadOnly | Cause::DiskFailing | Cause::CannotStore => {
                    Some(Refusal::DiskBroken(name))
                }
                _ => None,
            }
        });
        Err(refusal.unwrap_or(Refusal::NoDisk))
    }

    pub(super) fn retry_write(&mut self) {
        let now = self.now;
        self.update_journal(|journal| journal.retry(now));
    }

    pub(super) fn is_reading(&self) -> bool {
        self.journal.as_ref().is_some_and(Journal::is_reading)
    }

    pub(super) fn storage(&self) -> Storage {
        self.journal
            .as_ref()
            .map_or(Storage::None, Journal::storage)
    }

    /// Begins to store the site on this node's own disk, unless a resident is likely to take the waiting edits.
    pub(super) fn stand_in_for_residents(&mut self) {
        let is_overdue = self.pending.is_disk_overdue(self.now);
        // A resident that has run for a while without an identity is reading a slow disk. This node must not found a site beside that one.
        let is_reading = |node: &Neighbour| {
            node.presence.identity.is_none() && node.age(node.heard_at()) >= SETTLES_AFTER
        };
        let awaits_resident = self.neighbours().any(|node| {
            let has_disk = node.presence.is_resident && node.storage != Storage::None;
            has_disk && (!is_overdue || self.id().is_none() && is_reading(node))
        });
        if !self.can_stand_in() || awaits_resident {
            return;
        }
        let identity = self.presence.identity.unwrap_or(self.new_identity(0));
        self.journal = Some(Journal::for_new_file(&self.document, identity));
        self.set_identity(identity);
    }

    pub(super) fn store(&mut self) {
        self.note_stored_history();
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

    /// Whether this node has a disk that it does not use. A visitor's file holds another site.
    fn can_stand_in(&self) -> bool {
        self.has_disk && self.journal.is_none() && self.home.is_none()
    }

    /// Records that a disk has all changes of the history, if one does.
    fn note_stored_history(&mut self) {
        let history = self.document.table_digest(HISTORY);
        if history == self.stored_history {
            return;
        }
        let digest = self.document.digest();
        let has_all = |journal: &Journal| self.document.keys(HISTORY).all(|key| journal.has(key));
        let is_stored = self.journal.as_ref().is_some_and(has_all)
            || self
                .neighbours()
                .any(|node| node.digest == digest && node.storage == Storage::Stored);
        if is_stored {
            self.stored_history = history;
        }
    }

    /// Updates the journal, if there is one. The other nodes learn at once that the disk has failed or recovered.
    fn update_journal(&mut self, update: impl FnOnce(&mut Journal)) {
        let Some(journal) = &mut self.journal else {
            return;
        };
        let was_failing = journal.storage() == Storage::None;
        update(journal);
        if was_failing != (journal.storage() == Storage::None) {
            self.beacons.handle_news();
        }
    }
}
