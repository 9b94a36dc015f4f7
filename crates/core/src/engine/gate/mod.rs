//! Authentication and replay protection for datagrams, on a station with a passphrase.
//!
//! A datagram is admitted only if a live member sent it recently, and only once.
//!
//! The scheme is Babel's (RFC 8967), with a clock in place of its counter. Each process stamps its datagrams with its own running time,
//! counted from a random origin. A valid tag from an unknown process may be a replay, so the gate holds the datagram and challenges the
//! sender with a greeting. A sender that echoes a fresh stamp is alive, and its answer also reveals its stamp clock. From then on each of
//! its stamps is accepted once, and only while it is fresh. No wall clock is involved.
//!
//! The gate sits in front of the engine and knows nothing of stations, so no protocol rule can be left open to replay by oversight. To the
//! engine, the worst adversary is a network that loses and delays packets. The gate has no timer: each further datagram from an unproven
//! sender can trigger another greeting.

#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use super::receive::Datagram;
use lanradio_wire::Channel;
use lanradio_wire::keys::Keyring;
use lanradio_wire::seal::{self, Content, Greeting, Route, SealError};
use lanradio_wire::time::Instant;

/// The resolution of stamps. Each datagram uses a tick of its own, and the 16 bits that an RTP packet carries span 8 s either way.
const TICK_US: u64 = 250;
/// The bits of a stamp above these identify the process. They change once in eight years.
const CLOCK_BITS: u32 = 40;
/// Datagrams that were in transit for longer are dropped.
const MAX_AGE: Duration = Duration::from_secs(2);
/// The interval between the first [`EAGER_GREETINGS`] greetings to a process that has not answered.
const EAGER_INTERVAL: Duration = Duration::from_millis(10);
const EAGER_GREETINGS: u32 = 16;
/// The interval between later greetings.
const SLOW_INTERVAL: Duration = Duration::from_millis(250);
/// The most processes in each table, proven and unproven. Only members' datagrams, or replays of them, add entries.
const MAX_PEERS: usize = 2_048;

/// Why a datagram is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// It has no tag.
    NoTag,
    /// Its tag was made with another key, for another address or for other bytes.
    WrongTag,
    /// It is a duplicate, or too old.
    Replayed,
    /// Its sender has not yet proved that it is alive.
    Unproven,
    /// Its sender has ignored many greetings: the datagram is a replay, or unicast is blocked.
    Unanswered,
}

impl Refusal {
    /// The name of the counter for this reason.
    pub const fn reason(self) -> &'static str {
        match self {
            Refusal::NoTag => "no_tag",
            Refusal::WrongTag => "wrong_tag",
            Refusal::Replayed => "replayed",
            Refusal::Unproven | Refusal::Unanswered => "unproven",
        }
    }
}

impl From<SealError> for Refusal {
    fn from(error: SealError) -> Refusal {
        match error {
            SealError::Missing => Refusal::NoTag,
            SealError::Wrong => Refusal::WrongTag,
        }
    }
}

/// An admitted datagram: either the one just received, or a held one that a greeting has just released.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Admitted<'a> {
    /// The port on which it arrived.
    pub channel: Channel,
    /// The sender's address.
    pub from: SocketAddr,
    /// The time of arrival.
    pub arrived: Instant,
    /// The authenticated content.
    pub bytes: Cow<'a, [u8]>,
}

impl Admitted<'_> {
    /// Borrows it as input for the engine.
    pub fn datagram(&self) -> Datagram<'_> {
        Datagram {
            channel: self.channel,
            from: self.from,
            arrived: self.arrived,
            bytes: &self.bytes,
        }
    }
}

/// Seals the datagrams that a process sends, and checks those that it receives.
#[derive(Debug)]
pub struct Gate {
    /// The keys, which may be replaced at any time.
    pub keys: Keyring,
    own: SocketAddr,
    group: SocketAddr,
    clock: StampClock,
    last_stamp: u64,
    peers: BTreeMap<SocketAddr, Peer>,
    /// Keyed by address and process, so that a replay cannot use up the greetings of the process that now has that address.
    unproven: BTreeMap<(SocketAddr, u64), Unproven>,
    greeting: Option<(SocketAddr, Greeting)>,
}

/// A process's stamp clock, as one stamp and the local time of that stamp.
#[derive(Clone, Copy, Debug)]
struct StampClock(u64, Instant);

/// A process that has proved that it is alive.
#[derive(Debug)]
struct Peer {
    clock: StampClock,
    /// The newest stamp of ours that it has echoed.
    echo: u64,
    /// Stamps below this are too old.
    floor: u64,
    /// The accepted stamps from `floor` on, sorted.
    seen: VecDeque<u64>,
    heard_at: Instant,
}

/// A process that has not yet proved that it is alive.
#[derive(Debug, Default)]
struct Unproven {
    /// Its newest stamp.
    stamp: u64,
    /// Its newest datagram, with the stamp, which is held until it answers.
    held: Option<(Admitted<'static>, u64)>,
    greetings: u32,
    greet_at: Instant,
}

impl Gate {
    /// A gate for the process at `own`. `nonce` must be a fresh random number at every start.
    pub fn new(
        keys: Keyring,
        nonce: u64,
        own: SocketAddr,
        group: SocketAddr,
        now: Instant,
    ) -> Gate {
        // Clearing two bits leaves headroom: the stamp never overflows, and its process bits stay the same for at least four years.
        let first = nonce & !(1 << 63 | 1 << (CLOCK_BITS - 1));
        Gate {
            keys,
            own,
            group,
            clock: StampClock(first, now),
            last_stamp: first,
            peers: BTreeMap::new(),
            unproven: BTreeMap::new(),
            greeting: None,
        }
    }

    /// Updates the addresses after this process has moved to another address or group.
    pub fn handle_move(&mut self, own: SocketAddr, group: SocketAddr) {
        self.own = own;
        self.group = group;
    }

    /// Seals `plain` for a port of the group, or with [`Channel::Unicast`] for one node.
    pub fn seal(
        &mut self,
        channel: Channel,
        to: Option<SocketAddr>,
        plain: &[u8],
        now: Instant,
    ) -> Vec<u8> {
        let route = self.route(channel, self.own, to.unwrap_or(self.group));
        let stamp = self.stamp(now);
        seal::seal(&self.keys.first, route, stamp, plain)
    }

    /// Seals a copy of `plain` for each of several nodes. No node gets two copies, so they can share a stamp. One stamp for each would
    /// outrun the clock.
    pub fn seal_for_each(&mut self, to: &[SocketAddr], plain: &[u8], now: Instant) -> Vec<Vec<u8>> {
        let stamp = self.stamp(now);
        let seal = |to: &SocketAddr| {
            seal::seal(
                &self.keys.first,
                self.route(Channel::Unicast, self.own, *to),
                stamp,
                plain,
            )
        };
        to.iter().map(seal).collect()
    }

    /// Checks a datagram, and returns the one that is admitted as a result. Returns `None` if the datagram is held, or is a greeting that
    /// releases nothing. Call [`Gate::poll_greeting`] after each call.
    ///
    /// # Errors
    /// Returns the reason for rejecting the datagram. A rejection costs one hash for each key.
    pub fn handle_datagram<'a>(
        &mut self,
        datagram: &Datagram<'a>,
    ) -> Result<Option<Admitted<'a>>, Refusal> {
        let Datagram {
            channel,
            from,
            arrived,
            bytes,
        } = *datagram;
        let route = self.route(channel, from, self.own);
        let (stamp, plain) = match (channel, self.peers.get(&from)) {
            (Channel::Media, Some(peer)) => (
                seal::open_media(&self.keys, route, peer.clock.at(arrived), bytes)?,
                bytes,
            ),
            (Channel::Media, None) if seal::is_tagged(bytes) => return Err(Refusal::Unproven),
            _ => {
                let opened = seal::open(&self.keys, route, bytes)?;
                match opened.content {
                    Content::Plain(plain) => (opened.stamp, plain),
                    Content::Greeting(greeting) => {
                        return self.hear_greeting(opened.from, opened.stamp, greeting, arrived);
                    }
                }
            }
        };
        self.admit(
            stamp,
            Admitted {
                channel,
                from,
                arrived,
                bytes: plain.into(),
            },
        )
    }

    /// The greeting to send in response to the last datagram, with its destination.
    pub fn poll_greeting(&mut self, now: Instant) -> Option<(SocketAddr, Vec<u8>)> {
        let (to, greeting) = self.greeting.take()?;
        let route = self.route(Channel::Unicast, self.own, to);
        let stamp = self.stamp(now);
        Some((to, seal::greet(&self.keys.first, route, stamp, greeting)))
    }

    fn admit<'a>(
        &mut self,
        stamp: u64,
        datagram: Admitted<'a>,
    ) -> Result<Option<Admitted<'a>>, Refusal> {
        let from = datagram.from;
        let arrived = datagram.arrived;
        if let Some(peer) = self
            .peers
            .get_mut(&from)
            .filter(|peer| peer.has_issued(stamp))
        {
            if !peer.is_new(stamp) {
                return Err(Refusal::Replayed);
            }
            let late = peer.clock.at(arrived).saturating_sub(stamp);
            if late <= ticks(MAX_AGE) {
                peer.take(stamp, arrived);
                // The peer's clock may run slower than ours. A greeting resynchronises it before any datagram is dropped.
                if late > ticks(MAX_AGE / 2) {
                    self.challenge(from, stamp, arrived);
                }
                return Ok(Some(datagram));
            }
        }
        let unproven = self.challenge(from, stamp, arrived);
        let is_first = unproven.held.is_none();
        if unproven.stamp == stamp {
            let bytes = Cow::Owned(datagram.bytes.into_owned());
            unproven.held = Some((
                Admitted {
                    channel: datagram.channel,
                    from,
                    arrived,
                    bytes,
                },
                stamp,
            ));
        }
        match unproven.greetings {
            _ if is_first => Ok(None),
            ..EAGER_GREETINGS => Err(Refusal::Unproven),
            _ => Err(Refusal::Unanswered),
        }
    }

    /// Queues a greeting, if one is due, that asks the process which issued `stamp` to prove that it is alive.
    fn challenge(&mut self, from: SocketAddr, stamp: u64, now: Instant) -> &mut Unproven {
        make_room(&mut self.unproven, |unproven| unproven.greet_at);
        let unproven = self.unproven.entry((from, process_of(stamp))).or_default();
        unproven.stamp = unproven.stamp.max(stamp);
        // Each greeting uses a stamp, and stamps must not outrun the clock. That limits greetings to 4,000 a second.
        let has_stamps = self.last_stamp < self.clock.at(now + SLOW_INTERVAL);
        if now >= unproven.greet_at && has_stamps {
            unproven.greetings = unproven.greetings.saturating_add(1);
            let is_eager = unproven.greetings < EAGER_GREETINGS;
            unproven.greet_at = now
                + if is_eager {
                    EAGER_INTERVAL
                } else {
                    SLOW_INTERVAL
                };
            self.greeting = Some((
                from,
                Greeting {
                    echo: unproven.stamp,
                    asks: true,
                },
            ));
        }
        unproven
    }

    fn hear_greeting(
        &mut self,
        from: SocketAddr,
        stamp: u64,
        Greeting { echo, asks }: Greeting,
        arrived: Instant,
    ) -> Result<Option<Admitted<'static>>, Refusal> {
        let round_trip = self.clock.at(arrived).saturating_sub(echo);
        if echo > self.last_stamp || round_trip > ticks(MAX_AGE) {
            return Err(Refusal::Replayed);
        }
        match self.peers.get(&from) {
            Some(peer) if peer.has_issued(stamp) && peer.is_new(stamp) => {}
            Some(peer) if peer.has_issued(stamp) || echo <= peer.echo => {
                return Err(Refusal::Replayed);
            }
            _ => drop(self.peers.remove(&from)),
        }
        make_room(&mut self.peers, |peer| peer.heard_at);
        let clock = StampClock(stamp, arrived);
        let peer = self.peers.entry(from).or_insert_with(|| Peer {
            clock,
            echo,
            // Low enough to admit the held datagram that caused the challenge.
            floor: stamp.saturating_sub(round_trip + ticks(SLOW_INTERVAL)),
            seen: VecDeque::new(),
            heard_at: arrived,
        });
        peer.clock = clock;
        peer.echo = peer.echo.max(echo);
        peer.take(stamp, arrived);
        self.greeting = asks.then_some((
            from,
            Greeting {
                echo: stamp,
                asks: false,
            },
        ));

        let unproven = self.unproven.remove(&(from, process_of(stamp)));
        let held = unproven.and_then(|unproven| unproven.held);
        Ok(held
            .filter(|(_, stamp)| peer.is_new(*stamp))
            .map(|(held, stamp)| {
                peer.take(stamp, arrived);
                held
            }))
    }

    fn stamp(&mut self, now: Instant) -> u64 {
        self.last_stamp = self.clock.at(now).max(self.last_stamp + 1);
        self.last_stamp
    }

    fn route(&self, channel: Channel, from: SocketAddr, to: SocketAddr) -> Route {
        Route {
            channel,
            from,
            to,
            group: self.group,
        }
    }
}

impl StampClock {
    fn at(self, now: Instant) -> u64 {
        let elapsed_ticks = now.micros_after(self.1) / TICK_US as i64;
        self.0.saturating_add_signed(elapsed_ticks)
    }
}

impl Peer {
    fn has_issued(&self, stamp: u64) -> bool {
        process_of(stamp) == process_of(self.clock.0)
    }

    fn is_new(&self, stamp: u64) -> bool {
        stamp >= self.floor && self.seen.binary_search(&stamp).is_err()
    }

    fn take(&mut self, stamp: u64, arrived: Instant) {
        let place = self.seen.partition_point(|seen| *seen < stamp);
        self.seen.insert(place, stamp);
        self.floor = self.floor.max(stamp.saturating_sub(ticks(MAX_AGE)));
        let old = self.seen.partition_point(|seen| *seen < self.floor);
        self.seen.drain(..old);
        self.heard_at = arrived;
        // An attacker can delay a datagram but cannot make it early, so an early stamp safely advances the clock.
        if stamp > self.clock.at(arrived) {
            self.clock = StampClock(stamp, arrived);
        }
    }
}

/// Evicts the older half of a full table, so that a flood does not cause a scan for every datagram.
fn make_room<K: Ord, V>(table: &mut BTreeMap<K, V>, used_at: fn(&V) -> Instant) {
    if table.len() >= MAX_PEERS {
        let mut times: Vec<Instant> = table.values().map(used_at).collect();
        let median = *times.select_nth_unstable(MAX_PEERS / 2).1;
        table.retain(|_, entry| used_at(entry) > median);
    }
}

const fn process_of(stamp: u64) -> u64 {
    stamp >> CLOCK_BITS
}

const fn ticks(time: Duration) -> u64 {
    time.as_micros() as u64 / TICK_US
}
