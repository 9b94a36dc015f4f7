//! Authentication and replay protection for datagrams, on a station with a passphrase.
//!
//! A datagram passes if a live member sent it a moment ago, and only once.
//!
//! The scheme is Babel's (RFC 8967), with a clock in place of its counter. Each process stamps its datagrams with its own running time,
//! from a random number on. A right tag from an unknown process may be a recording, so the gate holds the datagram and greets the sender.
//! Whoever echoes a fresh stamp is alive, and that greeting tells how its stamps run: from then on each is taken once, and only in time.
//! No wall clock has a part in it.
//!
//! The gate stands before the engine, and knows nothing of stations. So a rule of the protocol cannot be open to replay by oversight: to
//! the engine, the worst adversary is a network that loses and delays. It has no timer; every datagram that is held is another try.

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

/// Stamps count in steps of this. Each datagram takes a step of its own, and RTP's 16 bits of them reach 8 s either way.
const TICK_US: u64 = 250;
/// The bits of a stamp above these name the process: they change once in eight years.
const CLOCK_BITS: u32 = 40;
/// What is under way for longer is dropped.
const MAX_AGE: Duration = Duration::from_secs(2);
/// A process that has not answered is greeted again after this time, [`EAGER_GREETINGS`] times.
const GREET_AGAIN: Duration = Duration::from_millis(10);
const EAGER_GREETINGS: u32 = 16;
/// And from then on after this.
const GREET_SELDOM: Duration = Duration::from_millis(250);
/// Processes that are remembered, of those that have answered and of those that have not. Only members add to them, or their recordings.
const MAX_PEERS: usize = 2_048;

/// Why a datagram does not get in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// It has no tag.
    NoTag,
    /// Its tag is of another key, another address or other bytes.
    WrongTag,
    /// It was here before, or is too old.
    Replayed,
    /// Its sender has not shown yet that it is alive.
    Unproven,
    /// Its sender has been greeted again and again: a recording, or unicast does not get through.
    Unanswered,
}

impl Refusal {
    /// The name under which it is counted.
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

/// A datagram that has got in: the one that came, or the one that was held for the greeting that came.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Admitted<'a> {
    /// By which port it came.
    pub channel: Channel,
    /// Who sent it.
    pub from: SocketAddr,
    /// When it came.
    pub arrived: Instant,
    /// What it says.
    pub bytes: Cow<'a, [u8]>,
}

impl Admitted<'_> {
    /// As the engine takes it.
    pub fn datagram(&self) -> Datagram<'_> {
        Datagram {
            channel: self.channel,
            from: self.from,
            arrived: self.arrived,
            bytes: &self.bytes,
        }
    }
}

/// Seals what a process sends, and checks what it gets. See the module.
#[derive(Debug)]
pub struct Gate {
    /// May be changed at any time.
    pub keys: Keyring,
    own: SocketAddr,
    group: SocketAddr,
    clock: StampClock,
    last_stamp: u64,
    peers: BTreeMap<SocketAddr, Peer>,
    /// By address and process: a recording must not use up the greetings for whoever is at its address today.
    unproven: BTreeMap<(SocketAddr, u64), Unproven>,
    greeting: Option<(SocketAddr, Greeting)>,
}

/// What a process's stamps were at a local time.
#[derive(Clone, Copy, Debug)]
struct StampClock(u64, Instant);

/// A process that has shown that it is alive.
#[derive(Debug)]
struct Peer {
    clock: StampClock,
    /// The newest stamp of ours that it has echoed.
    echo: u64,
    /// Stamps below this are too old.
    floor: u64,
    /// Those from there on that were taken, in order.
    seen: VecDeque<u64>,
    heard_at: Instant,
}

/// A process that has not.
#[derive(Debug, Default)]
struct Unproven {
    /// Its newest stamp.
    stamp: u64,
    /// Its newest datagram that has not got in, with the stamp.
    held: Option<(Admitted<'static>, u64)>,
    greetings: u32,
    greet_at: Instant,
}

impl Gate {
    /// For the process at `own`. `nonce` has to be drawn by the system at every start.
    pub fn new(
        keys: Keyring,
        nonce: u64,
        own: SocketAddr,
        group: SocketAddr,
        now: Instant,
    ) -> Gate {
        // Room to count on, for ever and for four years under one name.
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

    /// This process has another address, or is on another group.
    pub fn handle_move(&mut self, own: SocketAddr, group: SocketAddr) {
        (self.own, self.group) = (own, group);
    }

    /// `plain` as it is to be sent: to a port of the group, or with [`Channel::Unicast`] to one node.
    pub fn seal(
        &mut self,
        channel: Channel,
        to: Option<SocketAddr>,
        plain: &[u8],
        now: Instant,
    ) -> Vec<u8> {
        let (route, stamp) = (
            self.route(channel, self.own, to.unwrap_or(self.group)),
            self.stamp(now),
        );
        seal::seal(&self.keys.first, route, stamp, plain)
    }

    /// `plain` as it is to be sent to each of several nodes. No node gets two of the copies, so they share a stamp: a stamp each would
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

    /// What gets in because this has come; none if it is held, or only a greeting. Call [`Gate::poll_greeting`] after each.
    ///
    /// # Errors
    /// Why it does not. That has cost one hash for each key.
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

    /// The greeting that the last datagram calls for, and for whom.
    pub fn poll_greeting(&mut self, now: Instant) -> Option<(SocketAddr, Vec<u8>)> {
        let (to, greeting) = self.greeting.take()?;
        let (route, stamp) = (self.route(Channel::Unicast, self.own, to), self.stamp(now));
        Some((to, seal::greet(&self.keys.first, route, stamp, greeting)))
    }

    fn admit<'a>(
        &mut self,
        stamp: u64,
        datagram: Admitted<'a>,
    ) -> Result<Option<Admitted<'a>>, Refusal> {
        let (from, arrived) = (datagram.from, datagram.arrived);
        if let Some(peer) = self
            .peers
            .get_mut(&from)
            .filter(|peer| peer.has_made(stamp))
        {
            if !peer.is_new(stamp) {
                return Err(Refusal::Replayed);
            }
            let late = peer.clock.at(arrived).saturating_sub(stamp);
            if late <= ticks(MAX_AGE) {
                peer.take(stamp, arrived);
                // Its clock may be the slower one: a greeting sets it before anything is lost.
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

    /// Asks the process that has made `stamp` whether it is alive, if it is time to.
    fn challenge(&mut self, from: SocketAddr, stamp: u64, now: Instant) -> &mut Unproven {
        make_room(&mut self.unproven, |unproven| unproven.greet_at);
        let unproven = self.unproven.entry((from, process_of(stamp))).or_default();
        unproven.stamp = unproven.stamp.max(stamp);
        // Each greeting takes a stamp, and those must not run away from the clock: so there are 4,000 a second at most.
        let has_stamps = self.last_stamp < self.clock.at(now + GREET_SELDOM);
        if now >= unproven.greet_at && has_stamps {
            unproven.greetings = unproven.greetings.saturating_add(1);
            let is_eager = unproven.greetings < EAGER_GREETINGS;
            unproven.greet_at = now + if is_eager { GREET_AGAIN } else { GREET_SELDOM };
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
            Some(peer) if peer.has_made(stamp) && peer.is_new(stamp) => {}
            Some(peer) if peer.has_made(stamp) || echo <= peer.echo => {
                return Err(Refusal::Replayed);
            }
            _ => drop(self.peers.remove(&from)),
        }
        make_room(&mut self.peers, |peer| peer.heard_at);
        let clock = StampClock(stamp, arrived);
        let peer = self.peers.entry(from).or_insert_with(|| Peer {
            clock,
            echo,
            // Far enough back for the datagram that this greeting was asked for.
            floor: stamp.saturating_sub(round_trip + ticks(GREET_SELDOM)),
            seen: VecDeque::new(),
            heard_at: arrived,
        });
        (peer.clock, peer.echo) = (clock, peer.echo.max(echo));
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
        (self.0).saturating_add_signed(now.micros_after(self.1) / TICK_US as i64)
    }
}

impl Peer {
    fn has_made(&self, stamp: u64) -> bool {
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
        // Nobody can make a datagram come early.
        if stamp > self.clock.at(arrived) {
            self.clock = StampClock(stamp, arrived);
        }
    }
}

/// Forgets the older half of a full table: so a flood does not have it searched for every datagram.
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
