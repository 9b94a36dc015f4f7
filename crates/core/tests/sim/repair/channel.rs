//! Packet loss models.

use std::collections::VecDeque;

use lanradio_core::station::random::Random;

/// A bursty channel stays open or closed for at least one slot, which is as long as a frame.
pub(crate) const SLOT_US: u64 = 20_000;
const MILLION: u64 = 1_000_000;
/// The number of past bursts that are kept, enough to span many buffers.
const REMEMBERED: usize = 64;

/// What the network drops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Loss {
    /// Drops each packet independently, with this probability in per cent.
    Random(u64),
    /// A Gilbert-Elliott channel that may change state every 20 ms, and drops 5 % of all packets in bursts of this mean length in ms.
    Bursts(u64),
}

impl Loss {
    /// The long-term loss in per cent.
    pub(crate) const fn percent(self) -> u64 {
        match self {
            Loss::Random(percent) => percent,
            Loss::Bursts(_) => 5,
        }
    }
}

/// One direction of a lossy link.
pub(crate) struct Channel {
    loss: Loss,
    random: Random,
    /// The slot up to which the channel has been simulated.
    slot: u64,
    /// The start of the current burst, if there is one.
    bad_since: Option<u64>,
    /// The start and end times of the latest bursts.
    bursts: VecDeque<(u64, u64)>,
}

impl Channel {
    /// A channel that lost nothing before `from_us`.
    pub(crate) fn new(loss: Loss, seed: u64, from_us: u64) -> Channel {
        Channel {
            loss,
            random: Random::new(seed),
            slot: from_us / SLOT_US,
            bad_since: None,
            bursts: VecDeque::new(),
        }
    }

    /// Whether a packet sent at `now_us` is lost. `now_us` must never decrease.
    pub(crate) fn drops(&mut self, now_us: u64) -> bool {
        match self.loss {
            Loss::Random(percent) => self.chance(percent * MILLION / 100),
            Loss::Bursts(_) => self.bad_since(now_us).is_some(),
        }
    }

    /// Whether one burst covered the whole interval, which must lie in the past.
    pub(crate) fn was_closed(&self, from_us: u64, to_us: u64) -> bool {
        let now = self.bad_since.map(|since| (since, u64::MAX));
        let mut bursts = self.bursts.iter().copied().chain(now);
        bursts.any(|(began, ended)| began <= from_us && to_us <= ended)
    }

    /// Advances the channel to `now_us`, and returns the start of the current burst if there is one.
    fn bad_since(&mut self, now_us: u64) -> Option<u64> {
        let Loss::Bursts(mean_ms) = self.loss else {
            return None;
        };
        let ends = SLOT_US * 1_000 / mean_ms; // the chance in a million that a slot is the last of its burst
        let percent = self.loss.percent();
        let begins = ends * percent / (100 - percent);
        while self.slot < now_us / SLOT_US {
            self.slot += 1;
            let changes = self.chance(if self.bad_since.is_some() {
                ends
            } else {
                begins
            });
            let slot_us = self.slot * SLOT_US;
            match self.bad_since.filter(|_| changes) {
                Some(since) => {
                    self.bad_since = None;
                    self.bursts.push_back((since, slot_us));
                    if self.bursts.len() > REMEMBERED {
                        self.bursts.pop_front();
                    }
                }
                None if changes => self.bad_since = Some(slot_us),
                None => {}
            }
        }
        self.bad_since
    }

    fn chance(&mut self, of_a_million: u64) -> bool {
        self.random.bits() % MILLION < of_a_million
    }
}

/// The long-term loss and the mean burst length match the channel's parameters.
#[test]
fn bursts_are_as_long_and_as_many_as_they_should_be() {
    for mean_ms in [60, 100, 200] {
        let mut channel = Channel::new(Loss::Bursts(mean_ms), 1, 0);
        let slots = 2_000_000;
        let (mut lost, mut bursts, mut before) = (0, 0, None);
        for slot in 0..slots {
            let since = channel.bad_since(slot * SLOT_US + 7);
            lost += u64::from(since.is_some());
            bursts += u64::from(since.is_some() && since != before);
            before = since;
        }
        let percent = lost as f64 * 100.0 / slots as f64;
        let ms = lost as f64 * 20.0 / bursts as f64;
        assert!((4.8..5.2).contains(&percent), "{mean_ms}: {percent} %");
        let deviation = ms / mean_ms as f64;
        assert!((0.97..1.03).contains(&deviation), "{mean_ms}: {ms} ms");
    }
}
