//! Songs whose packets come from this node's disk instead of an encoder.
//!
//! A node that has stored a song of its own treats it as freshly encoded. It *lends* the song of another owner while no present node
//! supplies it: the entry keeps its owner and names the lender as its encoder, so that the other nodes copy from there. A restarted sender
//! therefore adopts its list as if nothing had been lent.

use super::Supplier;
use super::proposing::Situation;
use crate::station::plan::Plan;
use crate::station::queue::{Entry, EntryId, Label, Packets, SharedEntry};
use lanradio_wire::TrackId;
use lanradio_wire::artwork::ArtworkRef;

/// A finished encoding that this node holds in full.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recording {
    /// The preferred encoding id, which the joints of its neighbours refer to.
    pub encoding: TrackId,
    /// Its length, hash and joints.
    pub packets: Packets,
    /// Its artwork.
    pub artwork: Option<ArtworkRef>,
}

impl Supplier {
    /// Supplies a song from a recording, and returns the id under which to store the packets. Returns `None` if the song is gone, or
    /// this node already supplies it.
    pub fn supply(&mut self, plan: &Plan, id: EntryId, recording: Recording) -> Option<TrackId> {
        let queue = plan.queue();
        let known = Entry::clone(self.song(plan, id)?);
        let is_own = known.owner == self.me;
        if self.encodings.contains(id) || self.station.loans.contains_key(&id) {
            return None;
        }
        let wanted = recording.encoding;
        let is_taken = queue
            .by_encoding(wanted)
            .is_some_and(|other| other.id != id || other.packets.is_some())
            || wanted != id.into() && queue.knows(EntryId(wanted.0))
            || self.encoded(wanted).is_some();
        let encoding = if known.finished() == recording.packets.finished {
            known.encoding
        } else if is_taken {
            self.random_id().into()
        } else {
            wanted
        };
        let packets = Packets {
            encoder: self.me,
            ..recording.packets
        };
        let entry = with_packets(&known, encoding, Some(packets.into()), recording.artwork);
        if is_own {
            self.keep_own(entry);
        } else {
            self.station.loans.insert(id, entry);
            self.station.has_lent = true;
        }
        self.station.settled = None;
        Some(encoding)
    }

    /// This node's versions of the songs that it lends.
    pub fn loans(&self) -> impl Iterator<Item = &SharedEntry> {
        self.station.loans.values()
    }

    /// Whether this node has a finished or growing encoding of a song, or lends it.
    pub fn has_packets_of(&self, id: EntryId) -> bool {
        self.encodings.contains(id) || self.station.loans.contains_key(&id)
    }

    /// Whether it has lent songs in this station, and so has to keep the queue informed.
    pub fn has_lent(&self) -> bool {
        self.station.has_lent
    }

    /// Ends the loans that are not needed any more. A song that this node has adopted meanwhile becomes its own encoding.
    pub(super) fn review_loans(&mut self, Situation { plan, peers, .. }: Situation<'_>) {
        for (id, loan) in std::mem::take(&mut self.station.loans) {
            let known = plan.queue().get(id);
            let Some(known) = known.filter(|known| known.source == loan.source) else {
                continue;
            };
            let entry = with_packets(
                known,
                loan.encoding,
                loan.packets.clone(),
                loan.label.artwork,
            );
            // The leader discards a partial encoding when its song is to play from the beginning, and it must not be offered again.
            let is_wanted = !peers.is_present(known.supplier())
                && (loan.first_frame() == 0 || plan.queue().is_cued_midway(id));
            if known.owner == self.me && !self.encodings.contains(id) {
                self.keep_own(entry);
            } else if known.owner != self.me && (known.is_encoded_by(self.me) || is_wanted) {
                self.station.loans.insert(id, entry);
            }
        }
    }

    /// The updates for the loans that the queue does not show yet, and for ended loans that it still shows.
    pub(super) fn loan_updates<'a>(&'a self, plan: &'a Plan) -> impl Iterator<Item = SharedEntry> {
        let queue = plan.queue();
        let is_news = |loan: &&SharedEntry| {
            queue
                .get(loan.id)
                .is_some_and(|known| !known.agrees_with(loan))
        };
        let is_over = |entry: &&SharedEntry| {
            entry.is_encoded_by(self.me) && entry.owner != self.me && !self.has_packets_of(entry.id)
        };
        let over = queue
            .encoded()
            .take_while(|_| self.station.has_lent)
            .filter(is_over);
        let over = over.map(|entry| with_packets(entry, entry.encoding, None, None));
        self.loans().filter(is_news).cloned().chain(over)
    }

    pub(super) fn keep_own(&mut self, entry: SharedEntry) {
        self.encodings.mark_used(entry.id);
        self.station.resets.remove(&entry.id);
        self.encodings.insert(entry);
    }
}

fn with_packets(
    entry: &Entry,
    encoding: TrackId,
    packets: Option<Box<Packets>>,
    artwork: Option<ArtworkRef>,
) -> SharedEntry {
    let label = Label {
        artwork: artwork.or(entry.label.artwork),
        ..entry.label.clone()
    };
    let entry = Entry {
        encoding,
        packets,
        label,
        is_missing: false,
        loss: None,
        ..entry.clone()
    };
    entry.into()
}
