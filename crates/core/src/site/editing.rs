//! A [`Site`]'s handling of the edits that people make, from the request to its confirmation.
//!
//! An edit is either refused before it changes anything, or it stays in force.

use super::change_id::ChangeId;
use super::document::HISTORY;
use super::history::Change;
use super::pending::{Confirmation, Copies, Made};
use super::schema::{PROCESS, SPEAKERS};
use super::{Edit, Guard, Output, Refusal, Site, edits};
use lanradio_wire::site::{Field, Key};
use lanradio_wire::time::Instant;

impl Site {
    /// Makes an edit. [`Output::Done`] or [`Output::Unstored`] later reports on it under `ticket`.
    ///
    /// # Errors
    /// If the edit is refused; nothing has changed then.
    pub fn handle_edit(&mut self, ticket: u64, edit: Edit, now: Instant) -> Result<(), Refusal> {
        self.handle_guarded_edit(ticket, edit, Guard::default(), now)
    }

    /// Like [`Site::handle_edit`], under a client's conditions.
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
        let made = guard
            .command
            .and_then(|command| Change::of_command(&self.document, command));
        if let Some(id) = made {
            return self.await_change(ticket, id);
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
        let needs_disk =
            effect.what.is_some() && fields.iter().any(|(key, _)| self.is_lasting(key, &fields));
        self.check_room(needs_disk)?;
        if needs_disk {
            self.check_disks()?;
        }
        let change = effect
            .what
            .and_then(|what| Change::of(what, effect.undoes, &fields, &self.document, self.keys()));
        let (confirmation, history) = change
            .and_then(|change| self.remember(&change, guard.command))
            .unwrap_or_default();
        let outdated = effect.outdated.into_iter();
        let retractions = outdated.filter_map(|key| self.document.amendment(key, None));
        let written = Vec::from_iter(fields.iter().cloned().chain(retractions).chain(history));
        self.publish(&written);
        self.conflicts.handle_edit(&fields, self.now);
        let made = Made {
            ticket,
            fields,
            keys: written.into_iter().map(|(key, _)| key).collect(),
            targets: effect.targets,
            needs_disk,
            confirmation,
        };
        self.await_edit(made);
        Ok(())
    }

    /// Whether an edit is still waiting for a disk.
    pub fn awaits_disk(&self) -> bool {
        self.pending.needs_disk()
    }

    /// Repeats, stores and confirms the waiting edits.
    pub(super) fn advance_edits(&mut self) {
        if self.pending.is_empty() {
            return;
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
        if !self.can_store() {
            let tickets = self.pending.give_up_on_disks().into_iter();
            self.outputs.extend(tickets.map(Output::Unstored));
        }
    }

    fn check_room(&self, needs_disk: bool) -> Result<(), Refusal> {
        if self.pending.is_full(needs_disk) {
            return Err(Refusal::Busy);
        }
        Ok(())
    }

    fn await_edit(&mut self, mut made: Made) {
        if made.needs_disk {
            self.retry_write();
        }
        made.targets.remove(&self.process);
        self.pending.push(made, self.now);
    }

    /// Waits for the change that a repeated command has made before. The client has to ask again if parts of it are still on their way.
    fn await_change(&mut self, ticket: u64, id: ChangeId) -> Result<(), Refusal> {
        let change = Change::read(&self.document, id)
            .filter(|change| change.has_arrived(&self.document))
            .ok_or(Refusal::Busy)?;
        let mut keys = Vec::from_iter(change.keys().cloned());
        let needs_disk = keys.iter().any(|key| self.is_lasting(key, &[]));
        self.check_room(needs_disk)?;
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
            needs_disk,
            confirmation: Confirmation {
                change: Some(id),
                has_replaced: change.has_replaced(),
                ..Confirmation::default()
            },
        });
        Ok(())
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

    /// Whether a field outlasts a restart, once `new` has been merged. The row of a speaker that is not resident holds only for its process.
    fn is_lasting(&self, key: &Key, new: &[(Key, Field)]) -> bool {
        if key.table != SPEAKERS {
            return true;
        }
        let process = Key::new(SPEAKERS, &key.row, PROCESS);
        let written = new.iter().find(|(key, _)| *key == process);
        let field = written
            .map(|(_, field)| field)
            .or(self.document.field(&process));
        field.is_none_or(|field| field.value.is_none())
    }
}
