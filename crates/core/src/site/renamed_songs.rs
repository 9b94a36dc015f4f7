//! Updating of the saved playlists after their songs' files were renamed.
//!
//! A song's id is a hash of its path, so renumbering a folder gives one song the id of another. Applying such a change twice would shift
//! the songs again. The document therefore records which version of each folder the playlists have last left behind.

use std::collections::BTreeMap;

use super::membership::BOOTED_WITHIN;
use super::{Refusal, Site, saved};
use lanradio_wire::site::{Key, Value};

impl Site {
    /// Whether this node can expect to have the latest playlists. After a boot, its network may come up later than its disk.
    pub fn has_latest_playlists(&self) -> bool {
        let expects_others = self
            .presence
            .identity
            .is_some_and(|site| site.residents > 1);
        let is_alone = self.neighbours().all(|node| node.presence.is_host);
        let is_current =
            self.is_settled(self.now) && self.has_site_document() && !(expects_others && is_alone);
        is_current || self.now >= self.started + BOOTED_WITHIN
    }

    /// Replaces the ids that songs had in this `version` of a library folder with their `new_ids`, unless that has been done.
    ///
    /// # Errors
    /// If the document is full.
    pub fn handle_renamed_songs(
        &mut self,
        folder: u64,
        version: u64,
        new_ids: &BTreeMap<u64, u64>,
    ) -> Result<(), Refusal> {
        let key = Key::new("renamed", &format!("{folder:016x}"), "version");
        let version = Some(Value::Number(version.cast_signed()));
        if self
            .document
            .field(&key)
            .is_some_and(|done| done.value == version)
        {
            return Ok(());
        }
        let changes = saved::replace_songs(new_ids, &self.document);
        if !changes.is_empty() {
            self.write(vec![(key, version)])?;
            self.amend(changes);
        }
        Ok(())
    }
}
