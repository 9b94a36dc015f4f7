//! The virtual network of a site, which delays, drops, duplicates and reorders datagrams.

use std::collections::BTreeSet;

use lanradio_core::station::random::Random;

/// The size of the IPv4 and UDP headers.
const HEADER_BYTES: usize = 28;

/// Which kinds of group traffic a host can send and receive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reach {
    /// Multicast and broadcast both work, so everything arrives twice.
    Multicast,
    /// Only broadcast works.
    Broadcast,
    /// Neither works. The host is configured with the addresses of all others.
    Unicast,
}

impl Reach {
    /// How many copies of a datagram to the group arrive.
    pub(super) fn copies(self) -> usize {
        match self {
            Reach::Multicast => 2,
            Reach::Broadcast => 1,
            Reach::Unicast => 0,
        }
    }
}

#[derive(Debug)]
pub(super) struct Network {
    pub(super) loss_permille: u64,
    pub(super) duplicate_permille: u64,
    pub(super) max_delay_us: u64,
    /// These hosts reach only each other.
    pub(super) apart: BTreeSet<usize>,
    /// The total bytes sent, including headers.
    pub(super) sent_bytes: usize,
}

impl Network {
    /// A wired network without faults.
    pub(super) fn new() -> Network {
        Network {
            loss_permille: 0,
            duplicate_permille: 0,
            max_delay_us: 1_000,
            apart: BTreeSet::new(),
            sent_bytes: 0,
        }
    }

    pub(super) fn count(&mut self, datagram: &[u8]) {
        self.sent_bytes += datagram.len() + HEADER_BYTES;
    }

    /// The delay of each copy that arrives, if `copies` are sent.
    pub(super) fn delays_us(
        &self,
        (from, to): (usize, usize),
        copies: usize,
        random: &mut Random,
    ) -> Vec<u64> {
        if from == to || self.apart.contains(&from) != self.apart.contains(&to) {
            return Vec::new();
        }
        let copies = copies * (1 + usize::from(random.within(0..=999) < self.duplicate_permille));
        let mut delay_us = || {
            let is_lost = random.within(0..=999) < self.loss_permille;
            (!is_lost).then(|| random.within(100..=self.max_delay_us))
        };
        (0..copies).filter_map(|_| delay_us()).collect()
    }
}
