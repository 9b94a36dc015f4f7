//! A [`Site`]'s handling of the edits that people make, from the request to its confirmation or refusal.

use super::change_id::ChangeId;
use super::document::HISTORY;
use super::history::Change;
use super::pending::{Confirmation, Copies, Made, Overwritten};
use super::schema::{PROCESS, SPEAKERS};
use super::{Edit, Guard, Output, Refusal, Site, edits};
use lanradio_wire::site::{Field, Key, Storage};
use lanradio_wire::time::Instant;

impl Site {
    /// Makes an edit. [`Output::Done`] or [`Output::Unstored`] later reports on it under `ticket`.
    ///
    /// # Errors
    /// If the edit is refused; nothing has changed then.
    pub fn handle_edit(&mut self, ticket: u64, edit: Edit, now: Instant) -> Result<(), Refusal> {
        self.handle_guarded_edit(ticket, edit, Guard::default(), now)
    }

    /// Like [`Site::handle_edit`], under a client's conditions. With a revision, the outcome can also be [`Output::Overruled`].
    ///
    /// # Errors
    /// If the edit is refused; nothing has changed then.
    pub fn handle_guarded_edit(
        &mut self,
        ticket: u64,
        edit: Edit,
        guard: Guard,
        now: Instant,
    ) -> Result<(), Refusal> {
        self.now = self.now.max(now);
        if self.pending.is_full() {
            return Err(Refusal::Busy);
        }
        let made = guard
            .command
            .and_then(|command| Change::of_command(&self.document, command));
        if let Some(id) = made {
            self.await_change(ticket, id);
            return Ok(());
        }
        let cx = edits::Context {
            site: self.presence.identity,
            keys: self.keys.as_ref(),
            seed: self.random.bits(),
        };
        let effect = edits::effect(edit, &self.document, &self.view(), &cx)?;
        let fields = self.stamp(effect.changes)?;
        guard.check_revision(&fields, &self.document)?;
        guard.check_side_effects(effect.side_effects)?;
        let is_saved = effect.what.is_some();
        let change = effect
            .what
            .and_then(|what| Change::of(what, effect.undoes, &fields, &self.document));
        let (confirmation, history) = change
            .and_then(|change| self.remember(&change, guard.command))
            .unwrap_or_default();
        let outdated = effect.outdated.into_iter();
        let retractions = outdated.filter_map(|key| self.document.amendment(key, None));
        let written = Vec::from_iter(fields.iter().cloned().chain(retractions).chain(history));
        let overwritten = Vec::from_iter(written.iter().map(|(key, field)| Overwritten {
            key: key.clone(),
            before: self.document.field(key).cloned(),
            after: field.value.clone(),
        }));
        self.publish(&written);
        self.conflicts.handle_edit(&fields, self.now);
        let needs_disk = is_saved && fields.iter().any(|(key, _)| self.is_lasting(key));
        let made = Made {
            ticket,
            fields,
            keys: written.into_iter().map(|(key, _)| key).collect(),
            targets: effect.targets,
            overwritten,
            needs_disk,
            yields: is_saved && guard.revision.is_some(),
            confirmation,
        };
        self.await_edit(made);
        Ok(())
    }

    /// Whether an edit is still waiting for a disk.
    pub fn awaits_disk(&self) -> bool {
        self.pending.needs_disk()
    }

    /// Repeats, stores, confirms and refuses the waiting edits.
    pub(super) fn advance_edits(&mut self) {
        if self.pending.is_empty() {
            return;
        }
        for mut edit in self.pending.poll_overruled(&self.document, self.process) {
            // The winner may have written the same value to some of the fields.
            edit.overwritten.retain(|written| {
                let field = self.document.field(&written.key);
                field.is_some_and(|field| field.stamp.author == self.process)
            });
            self.take_back(edit.overwritten, true);
            self.outputs.push_back(Output::Overruled(edit.ticket));
        }
        let time_us = self.time_us();
        let repeated = self
            .pending
            .poll_repeats(&self.document, self.process, time_us);
        self.publish(&repeated);
        let is_settled = self.is_settled(self.now);
        let copies = Copies {
            digest: self.document.digest(),
            journal: self.journal.as_ref(),
            neighbours: self.neighbours.of_site(self.presence.identity).collect(),
            is_settled,
        };
        for (ticket, confirmation) in self.pending.poll_done(&copies, self.now) {
            self.outputs.push_back(Output::Done(ticket, confirmation));
        }
        if is_settled && self.pending.needs_disk() {
            self.stand_in_for_residents();
        }
        let can_store = !is_settled
            || self.storage() != Storage::None
            || self.neighbours().any(|node| node.storage != Storage::None);
        for (edit, has_spread) in self.pending.poll_refused(can_store, self.now) {
            self.take_back(edit.overwritten, has_spread);
            self.outputs.push_back(Output::Unstored(edit.ticket));
        }
    }

    fn await_edit(&mut self, mut made: Made) {
        if let Some(journal) = self.journal.as_mut().filter(|_| made.needs_disk) {
            journal.retry();
        }
        made.targets.remove(&self.process);
        self.pending.push(made, self.now);
    }

    /// Waits for the change that a repeated command has made before. It is never taken back here, because its author may have confirmed it.
    fn await_change(&mut self, ticket: u64, id: ChangeId) {
        let change = Change::read(&self.document, id);
        let mut keys = Vec::from_iter(change.iter().flat_map(Change::keys).cloned());
        let needs_disk = change.is_none() || keys.iter().any(|key| self.is_lasting(key));
        let concerns_speakers = keys.iter().any(|key| key.table == SPEAKERS);
        let targets = self
            .neighbours()
            .filter(|node| concerns_speakers && node.presence.speaker.is_some());
        let targets = targets.map(|node| node.process).collect();
        let row = id.to_string();
        keys.extend(self.document.row(HISTORY, &row).map(|(key, _)| key.clone()));
        self.await_edit(Made {
            ticket,
            fields: Vec::new(),
            keys,
            targets,
            overwritten: Vec::new(),
            needs_disk,
            yields: false,
            confirmation: Confirmation {
                change: Some(id),
                has_replaced: change.is_some_and(|change| change.has_replaced()),
                ..Confirmation::default()
            },
        });
    }

    /// Takes back a refused edit. One that no other node has is erased, so that it overrules nobody's edit beyond a partition.
    fn take_back(&mut self, mut fields: Vec<Overwritten>, has_spread: bool) {
        fields.retain(|field| self.document.value(&field.key) == field.after.as_ref());
        if has_spread {
            let restored =
                |field: Overwritten| (field.key, field.before.and_then(|before| before.value));
            return self.amend(fields.into_iter().map(restored).collect());
        }
        for Overwritten { key, before, .. } in fields {
            self.document.remove(&key);
            if let Some(before) = before {
                self.document.merge(&key, &before);
            }
            if let Some(journal) = &mut self.journal {
                journal.handle_erasure(&key);
            }
        }
        self.saved.take();
        self.handle_change();
    }

    /// What to confirm of a change, and the fields that add it to the history; `None` if the document is full.
    fn remember(
        &mut self,
        change: &Change,
        command: Option<u64>,
    ) -> Option<(Confirmation, Vec<(Key, Field)>)> {
        let command = command.unwrap_or(self.random.bits());
        let (id, changes) = change.recording(&self.document, command);
        let confirmation = Confirmation {
            change: Some(id),
            has_replaced: change.has_replaced(),
            ..Confirmation::default()
        };
        Some((confirmation, self.stamp(changes).ok()?))
    }

    /// Whether a field outlasts a restart. The row of a speaker that is not resident holds only for its process.
    fn is_lasting(&self, key: &Key) -> bool {
        key.table != SPEAKERS || self.document.get(SPEAKERS, &key.row, PROCESS).is_none()
    }
}
