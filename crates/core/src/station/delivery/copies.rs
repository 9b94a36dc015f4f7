//! Suppression of frames that a subscriber receives both by multicast and by unicast.
//!
//! The player counts duplicates as a sign of a network loop or a second sender, so it must see only the first copy.

use std::collections::VecDeque;

use lanradio_wire::ids::ShortTerm;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::{Channel, Seq, StationId};

/// How many packets are remembered: 2.5 s, longer than an access point holds multicast back.
const REMEMBERED: usize = 128;

type Key = (StationId, Seq, ShortTerm, Flags);

/// The latest packets, each with the channel on which it arrived.
#[derive(Debug, Default)]
pub(crate) struct Copies(VecDeque<(Key, Channel)>);

impl Copies {
    /// Whether this packet has already arrived on another channel.
    pub(crate) fn is_second(&self, packet: &MediaPacket<'_>, channel: Channel) -> bool {
        let key = key(packet);
        self.0
            .iter()
            .any(|first| first.0 == key && first.1 != channel)
    }

    pub(crate) fn insert(&mut self, packet: &MediaPacket<'_>, channel: Channel) {
        self.0.truncate(REMEMBERED - 1);
        self.0.push_front((key(packet), channel));
    }
}

fn key(packet: &MediaPacket<'_>) -> Key {
    (
        packet.station,
        packet.seq,
        packet.element.term,
        packet.element.flags,
    )
}
