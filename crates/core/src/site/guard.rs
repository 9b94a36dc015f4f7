//! The conditions under which a client wants an edit made.
//!
//! A person edits what a screen shows, and knows only the effect that they asked for. The node checks both, so no client has to.

use std::collections::BTreeSet;

use super::document::{Document, RENAMES, RULES};
use super::history::Change;
use super::refusal::Refusal;
use lanradio_wire::site::{Field, Key};

/// The conditions of an edit. By default, there are none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Guard {
    /// The [revision](Change::revision) that the client saw. The edit is refused if it would overwrite a later change.
    pub revision: Option<u64>,
    /// The edit is refused if it would change anything that it does not name.
    pub asks_first: bool,
    /// The number of the client's command. If any node has made a change for it already, that one is confirmed instead.
    pub command: Option<u64>,
}

impl Guard {
    /// Checks the `side_effects` of an edit, each of which is a sentence.
    ///
    /// # Errors
    /// If there are any, and the client wants to be asked.
    pub fn check_side_effects(self, side_effects: Vec<String>) -> Result<(), Refusal> {
        if self.asks_first && !side_effects.is_empty() {
            return Err(Refusal::SideEffects(side_effects));
        }
        Ok(())
    }

    /// Refuses `fields` if they would overwrite a change that the client has not seen.
    pub(super) fn check_revision(
        self,
        fields: &[(Key, Field)],
        document: &Document,
    ) -> Result<(), Refusal> {
        let differing = fields
            .iter()
            .filter(|(key, field)| document.value(key) != field.value.as_ref());
        let keys = BTreeSet::from_iter(differing.map(|(key, _)| key));
        let Some(revision) = self.revision.filter(|_| !keys.is_empty()) else {
            return Ok(());
        };
        // A rule refers to rooms and playlists by name, so a rename changes it without writing it.
        let has_rules = keys.iter().any(|key| key.table == RULES);
        let is_concerned = |key: &Key| keys.contains(key) || has_rules && key.table == RENAMES;
        let unseen = Change::since(document, revision);
        let mut unseen = unseen.ok_or(Refusal::Stale("made many changes".into()))?;
        match unseen.find(|change| change.keys().any(is_concerned)) {
            Some(change) => Err(Refusal::Stale(change.what)),
            None => Ok(()),
        }
    }
}
