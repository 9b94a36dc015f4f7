//! Somebody who hears every datagram, also across a partition, and sends with any address. He has no key, unless a test gives it to him.

use lanradio_core::station::random::Random;
use lanradio_wire::control::{EndReason, Message, State};
use lanradio_wire::keys::Key;
use lanradio_wire::seal::{self, Route};

use crate::simulator::host::{GROUP, Host};
use crate::simulator::world::{Channel, Packet, What, World};

/// His own host.
const HIMSELF: usize = 200;

pub(crate) struct Adversary {
    /// All that he has heard, and for whom it was.
    pub(crate) tape: Vec<(usize, Packet)>,
    /// With which he seals what he invents.
    pub(crate) key: Key,
    random: Random,
}

impl Adversary {
    pub(crate) fn new(seed: u64) -> Adversary {
        Adversary {
            tape: Vec::new(),
            key: Key::new([66; 32]),
            random: Random::new(!seed),
        }
    }

    /// What he makes of a datagram, for whom, and how many microseconds later. Without a delay he is faster than the original.
    fn answer(&mut self, to: usize, mut packet: Packet, hosts: usize) -> (usize, Packet, u64) {
        self.tape.push((to, packet.clone()));
        let mut below = |limit: usize| self.random.bits() as usize % limit;
        match below(9) {
            0 => return (to, packet, 10_000 + below(200_000) as u64),
            1 => return (to, packet, below(6_000_000) as u64),
            2 => {
                let (to, old) = self.tape[below(self.tape.len())].clone();
                return (to, old, 0);
            }
            3 => return (below(hosts), packet, 10_000),
            4 => packet.from = [HIMSELF, (packet.from + 1) % hosts][below(2)],
            5 => {
                let at = below(packet.bytes.len());
                packet.bytes[at] ^= 1 << below(8);
            }
            6 => packet.bytes.truncate(below(packet.bytes.len())),
            way => packet.bytes = self.invent(to, &packet, way == 7).unwrap_or_default(),
        }
        (to, packet, 0)
    }

    /// The end of the station in its leader's name, or a better heir than there is.
    fn invent(&mut self, to: usize, packet: &Packet, is_sealed: bool) -> Option<Vec<u8>> {
        let mut message = seal::overhear(&packet.bytes)?;
        match &mut message {
            Message::Heartbeat(beat) => beat.state = State::Over(EndReason::Stopped),
            Message::Hello(hello) => {
                (hello.node.0, hello.standing.priority) = (self.random.bits(), i16::MAX)
            }
            _ => {}
        }
        let route = Route {
            channel: packet.channel,
            from: Host::addr(packet.from),
            to: Host::addr(to),
            group: GROUP,
        };
        let stamp = u64::from_be_bytes(*packet.bytes[packet.bytes.len() - 24..].first_chunk()?);
        let plain = message.to_bytes();
        Some(if is_sealed {
            seal::seal(&self.key, route, stamp, &plain)
        } else {
            plain
        })
    }
}

impl World {
    /// A host sends this; whether it arrives or not, the adversary sends something, too.
    pub(crate) fn overheard(&mut self, from: usize, to: usize, channel: Channel, bytes: &[u8]) {
        if let Some(adversary) = &mut self.adversary {
            let packet = Packet {
                channel,
                from,
                bytes: bytes.to_vec(),
                arrived_us: self.now_us,
            };
            let (to, packet, delay_us) = adversary.answer(to, packet, self.hosts.len());
            self.inject(to, packet, self.now_us + delay_us);
        }
    }

    /// The adversary lets this arrive then.
    pub(crate) fn inject(&mut self, to: usize, packet: Packet, arrived_us: u64) {
        // What bears a node's own address never gets as far as its gate.
        if to != packet.from && to < self.hosts.len() {
            self.count("injected", 1);
            self.at(
                arrived_us,
                What::Arrive(
                    to,
                    Packet {
                        arrived_us,
                        ..packet
                    },
                ),
            );
        }
    }
}
