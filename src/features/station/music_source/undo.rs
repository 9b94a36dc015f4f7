//! The choice of an owner for each song that an undo brings back.

use crate::features::station::member::{Member, is_available};
use lanradio_catalog::Catalog;
use lanradio_core::station::queue::{Entry, ListId, Place, Turn};
use lanradio_wire::NodeId;
use lanradio_wire::control::State;

/// Where the sound of a restored song comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Supply {
    /// Its owner encodes it again.
    Owner,
    /// This node still holds its packets, and becomes its owner.
    Packets,
    /// It becomes a pick of this node.
    Library,
}

/// Whether a removed song could play again.
pub(super) fn can_restore(entry: &Entry, catalog: &Catalog, member: &Member) -> bool {
    supply_of(entry, catalog, member).is_some()
}

/// Adds a removed song again. Returns false if it could not play.
pub(super) fn restore(entry: &Entry, turn: Turn, place: Place, member: &mut Member) -> bool {
    let Some(supply) = supply_of(entry, &member.site_library.catalog(), member) else {
        return false;
    };
    let engine = &mut member.engine;
    let mut restored = Entry {
        source: entry.source,
        ..Entry::new(
            entry.id.restored(),
            engine.node().config().node,
            turn,
            &entry.label,
        )
    };
    match supply {
        Supply::Owner => {
            // The queue takes no more songs of a list that was cleared before it was complete.
            let cleared = &engine.node().plan().queue().state().cleared;
            let is_open = |list: &ListId| {
                !cleared.contains(&entry.owner) && !cleared.contains(&NodeId(list.0))
            };
            restored.owner = entry.owner;
            restored.list = entry.list.filter(is_open);
        }
        Supply::Packets => {
            restored.encoding = entry.encoding;
            restored.packets = entry.packets.clone();
            if let Some(packets) = &mut restored.packets {
                packets.encoder = restored.owner;
            }
        }
        Supply::Library => {}
    }
    engine.restore_song(restored, place);
    true
}

fn supply_of(entry: &Entry, catalog: &Catalog, member: &Member) -> Option<Supply> {
    let node = member.engine.node();
    let takes_any = node.followed_term().is_some() && !matches!(node.state(), Some(State::Over(_)));
    let has_owner = entry.owner == node.config().node || takes_any && node.is_present(entry.owner);
    // A sender that has no song left is about to leave, and counts as present for a while after it has.
    let stays = |owner: NodeId| {
        owner == node.config().node || node.plan().owners(node.play_position()).contains(&owner)
    };
    if has_owner && entry.list.is_some() && entry.source.is_some() && stays(entry.owner) {
        Some(Supply::Owner)
    } else if member.holds_all_of(entry) {
        Some(Supply::Packets)
    } else if is_available(catalog, entry) {
        Some(Supply::Library)
    } else {
        // A pick can be adopted, even if it cannot play now.
        (has_owner || takes_any && entry.is_pick()).then_some(Supply::Owner)
    }
}
