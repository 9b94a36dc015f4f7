//! Invariants of repair.
//!
//! A repair carries what was, or would have been, on the media port. No node repairs a future frame, and nothing is sent twice
//! on the media port.

use lanradio_wire::ids::Numbering;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::{FrameIndex, StationId};

use crate::simulator::checks::Said;
use crate::simulator::counters::Counter;
use crate::simulator::world::World;

impl World {
    /// A host sends a repair, to one host or to the group.
    pub(crate) fn sent_repair(&mut self, number: usize, bytes: &[u8]) {
        self.speaks(number, "a repair");
        let packet = MediaPacket::parse(bytes).expect("our own packet");
        let (station, index) = place(&packet);
        let top = self.checks.tops.get(&station);
        if top.is_none_or(|top| index > *top) {
            let text =
                format!("{number} repairs frame {index}, and nobody has sent more than {top:?}");
            self.violate("R1", text);
        }
        self.has_repaired(number, &packet);
    }

    /// Checks a packet that is not part of the stream: a repair for another host, or one from the host's own copy.
    pub(crate) fn has_repaired(&mut self, number: usize, packet: &MediaPacket<'_>) {
        self.count(Counter::Repairs, 1);
        let (station, index) = place(packet);
        let said = said(packet);
        if let Some((before, by)) =
            self.checks
                .planned
                .get(&(station, packet.element.plan.0, index))
            && *before != said
        {
            let text = format!("{number} repairs frame {index} with what {by} did not plan");
            self.violate("S3", text);
        }
        self.has_said(number, packet);
    }

    /// S3: all hosts send the same frame for a given station, term and index, on whichever channel. Only the plans before and
    /// after a quick cut may differ, up to the horizon.
    pub(crate) fn has_said(&mut self, number: usize, packet: &MediaPacket<'_>) {
        let (station, index) = place(packet);
        let (term, said) = (packet.element.term, said(packet));
        let key = (station, term, index);
        let cut = packet.element.cut;
        let mut cuts = self.checks.quick_cuts.iter();
        let is_cut = cuts.any(|(of, frames)| *of == term && frames.contains(&index));
        let earlier = self.checks.said.entry(key).or_default();
        let mut comparable = earlier.iter().filter(|(of, ..)| !is_cut || *of == cut);
        if let Some((.., by)) = comparable.find(|(_, before, _)| *before != said) {
            let by = *by;
            let text = format!(
                "{number} and {by} differ in frame {index} of term {}",
                self.term_text(term)
            );
            self.violate("S3", text);
        } else if earlier.iter().all(|(of, ..)| *of != cut) {
            earlier.push((cut, said, number));
        }
    }

    /// Records that every frame before `next` was on air, or would have been.
    pub(crate) fn has_passed(&mut self, station: StationId, next: FrameIndex) {
        if let Some(last) = next.0.checked_sub(1).map(FrameIndex) {
            let top = self.checks.tops.entry(station).or_insert(last);
            *top = last.max(*top);
        }
    }

    /// R2: a leader sends each frame to the media port once, and any other sender flags the frame as cover or solo.
    pub(crate) fn is_on_air(&mut self, number: usize, packet: &MediaPacket<'_>) {
        let (station, index) = place(packet);
        let element = packet.element;
        self.has_passed(station, index.plus(1));
        let key = (station, element.plan.0, index);
        let planned = (said(packet), number);
        self.checks.planned.entry(key).or_insert(planned);
        if element.flags.has(Flags::COVER) || element.flags.has(Flags::SOLO) {
            return;
        }
        let host = &mut self.hosts[number];
        let leads = element.term.leader == host.engine.node().config().node.short();
        let before = host.watch.sent.insert((station, element.term), index);
        let again = before.is_some_and(|before| index <= before);
        if again || !leads {
            let text = format!("{number} sends frame {index} after {before:?}, and leads: {leads}");
            self.violate("R2", text);
        }
    }
}

fn place(packet: &MediaPacket<'_>) -> (StationId, FrameIndex) {
    let numbering = Numbering::of(packet.station);
    let index = numbering.index(packet.element.index_high, packet.seq);
    (packet.station, index)
}

fn said(packet: &MediaPacket<'_>) -> Said {
    (packet.seq.0, packet.timestamp.0, packet.payload.to_vec())
}
