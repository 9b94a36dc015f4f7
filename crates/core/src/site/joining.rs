//! How a [`Site`] applies the rules of `membership`: it founds a site or joins one, and keeps out the settings of others.

use super::membership;
use super::merges::Replacement;
use super::{Output, Site};
use lanradio_wire::site::Identity;

impl Site {
    /// Takes the id of the greatest site that is running, or founds one.
    pub(super) fn review_identity(&mut self) {
        if self.is_reading() {
            return;
        }
        let others = self.neighbours.iter().map(|node| &node.presence);
        let greatest =
            (others.clone().filter_map(|node| node.identity)).max_by_key(membership::rank);
        let own = self.presence.identity.map(|own| {
            let nodes = others.chain([&self.presence]);
            membership::updated(own, nodes, &self.document, self.time_us())
        });
        // Until then, the node may not have heard how its own site has grown.
        let is_settled = self.is_settled(self.now);
        match (own, greatest) {
            (Some(own), Some(other))
                if is_settled && membership::rank(&other) > membership::rank(&own) =>
            {
                self.give_up_settings(own, other);
                self.set_identity(other);
            }
            (Some(identity), _) | (None, Some(identity)) => self.set_identity(identity),
            (None, None) if is_settled && self.presence.is_resident => {
                let id = self.random.bits();
                self.set_identity(membership::found(id));
            }
            (None, None) => {}
        }
    }

    pub(super) fn set_identity(&mut self, identity: Identity) {
        if let Some(journal) = &mut self.journal {
            journal.set_identity(identity);
        }
        if self.presence.identity.replace(identity) != Some(identity) {
            self.beacons.handle_news();
        }
    }

    fn give_up_settings(&mut self, own: Identity, other: Identity) {
        let settings = membership::private_fields(&self.document);
        let settings: Vec<_> =
            (settings.map(|(key, field)| (key.clone(), field.clone()))).collect();
        for (key, field) in settings {
            self.document.remove(&key);
            let before = field.value.clone();
            if let Some(remnant) = membership::remnant(&key, field, own, other) {
                self.document.merge(&key, &remnant);
            } else if before.is_some() && membership::is_site_wide(&key) {
                let after = None;
                let replacement = Replacement { key, before, after };
                self.outputs.push_back(Output::Replaced(replacement));
            }
        }
        self.handle_change();
    }
}
