//! A resident's check, when it is new in a site, of whether it replaces a speaker that is offline.
//!
//! A rename or an import decides that itself. This covers a speaker that arrives with its name: from `--name`, or from a set-up on a desk.

use super::schema::{MUTED, VOLUME};
use super::{SETTLES_AFTER, Site, edits};

impl Site {
    /// Checks once, as soon as this node has a name and knows the site's document and its running nodes.
    pub(super) fn review_arrival(&mut self) {
        let Some((arrived_at, speaker)) = self.arrived_at.zip(self.speaker.as_ref()) else {
            return;
        };
        let is_named =
            self.presence.is_resident && self.presence.speaker.is_some_and(|own| own.is_named);
        if !is_named || self.now < arrived_at + SETTLES_AFTER || !self.has_site_document() {
            return;
        }
        let mut changes = edits::on_arrival(speaker.id(), &self.document, &self.view());
        if speaker.is_volume_fixed() {
            changes.retain(|(key, _)| ![VOLUME, MUTED].contains(&key.column.as_str()));
        }
        self.arrived_at = None;
        // If the document is full, the two speakers stay listed as one room.
        let _ = self.write(changes);
    }

    /// Whether another node has the same document, or none is running.
    pub(super) fn has_site_document(&self) -> bool {
        let digest = self.document.digest();
        let mut others = self
            .neighbours()
            .filter(|node| !node.presence.is_host)
            .peekable();
        others.peek().is_none() || others.any(|node| node.digest == digest)
    }
}
