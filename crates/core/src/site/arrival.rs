//! A speaker's checks when it is new in a site: whether it replaces one that is offline, or forms a pair with one that is running.
//!
//! A rename or an import decides that itself. This covers a speaker that arrives with its name: from `--name`, or from a set-up on a desk.

use super::schema::{MUTED, VOLUME};
use super::{SETTLES_AFTER, Site, edits};
use lanradio_wire::directory::is_same_name;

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

    /// Turns a new speaker down to the volume of its pair, unless somebody has set its own. This runs only once, because a rule reaches
    /// the halves of a pair at different times.
    pub(super) fn review_pair(&mut self) {
        if !self.is_settled(self.now) || std::mem::replace(&mut self.has_looked_for_pair, true) {
            return;
        }
        let Some((speaker, own)) = self.speaker.as_ref().zip(self.presence.speaker) else {
            return;
        };
        let stamp = speaker.row(&self.document).stamp(VOLUME);
        if !own.is_named
            || speaker.is_volume_fixed()
            || stamp.is_some_and(|stamp| stamp.counter > 0)
        {
            return;
        }
        let others = self.neighbours().map(|node| &node.presence);
        let namesakes = others.filter(|node| is_same_name(&node.name, &self.presence.name));
        let speakers = namesakes
            .filter_map(|node| node.speaker)
            .filter(|other| other.is_named);
        let lowest = speakers.map(|other| other.volume.percent).min();
        if let Some(percent) = lowest.filter(|percent| *percent < own.volume.percent) {
            self.handle_volume_rule(percent);
        }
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
