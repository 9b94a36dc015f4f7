//! Warnings about computers whose passphrase differs from this one's.
//!
//! Both sides warn, once an hour. Each detects the mismatch in the other's packets, so no node has to answer a stranger.
//! Names in such packets are not authenticated and are left out.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use lanradio_core::engine::Datagram;
use lanradio_core::engine::gate::Refusal;
use lanradio_wire::control::{Message, State};
use lanradio_wire::directory::Notice;
use lanradio_wire::foreign::ForeignPacket;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, seal};

/// The most warnings per hour, which bounds the effect of forged packets.
const MAX_WARNINGS_PER_HOUR: usize = 16;
const HOUR: Duration = Duration::from_secs(3_600);
/// A stranger's station counts as off air after twenty missed heartbeats.
const OFF_AIR_AFTER: Duration = Duration::from_secs(2);

/// A computer that fails authentication with this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stranger {
    /// The source address of its datagrams, which may be forged.
    pub at: IpAddr,
    /// Why authentication fails.
    pub mismatch: Mismatch,
}

/// How a stranger's passphrase relates to this computer's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mismatch {
    /// It has a passphrase, and this computer has none.
    HasKey,
    /// It has no passphrase, and this computer has one.
    HasNoKey,
    /// It has a different passphrase.
    HasOtherKey,
    /// It has the same passphrase, but does not answer the greeting that would prove its packets are not replayed.
    DoesNotAnswer,
}

impl Stranger {
    /// Whether it has a passphrase, whichever that is.
    pub fn has_passphrase(self) -> bool {
        self.mismatch != Mismatch::HasNoKey
    }

    /// Describes the problem.
    pub fn trouble(self) -> String {
        let at = self.at;
        match self.mismatch {
            Mismatch::HasKey => format!(
                "the station at {at} has a passphrase and this computer has none, so it can only listen, and not in \
                 sync with other rooms"
            ),
            Mismatch::HasNoKey => format!("{at} has no passphrase: ignoring its packets"),
            Mismatch::HasOtherKey => format!(
                "{at} has a different passphrase from this computer: one of the two keys is wrong or out of date"
            ),
            Mismatch::DoesNotAnswer => format!(
                "packets from {at} have the right passphrase, but that computer does not answer: ignoring them"
            ),
        }
    }

    /// Describes the remedy.
    pub fn remedy(self) -> &'static str {
        match self.mismatch {
            Mismatch::HasKey => "set the passphrase with lanradio key enter",
            Mismatch::HasNoKey => {
                "to let that computer join, run lanradio key enter on it unless its key is set already, and restart lanradio there; \
                 to join an open station, use --no-key here"
            }
            Mismatch::HasOtherKey => {
                "print the passphrase with lanradio key show, and set it with lanradio key enter"
            }
            Mismatch::DoesNotAnswer => {
                "somebody is replaying recorded packets, or a firewall drops UDP between the two computers"
            }
        }
    }

    /// Describes the problem and its remedy in one sentence.
    pub fn sentence(self) -> String {
        format!("{} ({})", self.trouble(), self.remedy())
    }
}

/// The strangers that were heard.
#[derive(Debug, Default)]
pub struct Strangers {
    /// A stranger that leads a station on this group.
    pub on_air: Option<Stranger>,
    /// The strangers that have not been reported to the user yet.
    pub unreported: Vec<Stranger>,
    /// The strangers that were heard in the current hour.
    known: BTreeSet<Stranger>,
    /// The start of that hour.
    since: Instant,
    /// When `on_air` was last heard.
    heard_at: Instant,
}

impl Strangers {
    pub(super) fn handle_timeout(&mut self, now: Instant) {
        self.on_air
            .take_if(|_| now.since(self.heard_at) > OFF_AIR_AFTER);
    }

    /// Inspects a datagram that the gate has refused, or any datagram if there is no gate. `leads_group` marks a listing from a leader of
    /// this node's group, which is all that a node without multicast hears of a stranger.
    pub(super) fn note(
        &mut self,
        refusal: Option<Refusal>,
        datagram: &Datagram<'_>,
        leads_group: bool,
    ) {
        let bytes = datagram.bytes;
        let (mismatch, message) = match refusal {
            None => (Mismatch::HasKey, seal::overhear(bytes)),
            Some(Refusal::NoTag) => (Mismatch::HasNoKey, Message::parse(bytes).ok()),
            Some(Refusal::WrongTag) => (Mismatch::HasOtherKey, seal::overhear(bytes)),
            Some(Refusal::Unanswered) => (Mismatch::DoesNotAnswer, seal::overhear(bytes)),
            Some(Refusal::Replayed | Refusal::Unproven) => return,
        };
        let stranger = Stranger {
            at: datagram.from.ip(),
            mismatch,
        };
        let is_music = || {
            datagram.channel == Channel::Media
                && (MediaPacket::parse(bytes).is_ok() || ForeignPacket::parse(bytes).is_ok())
        };
        match message {
            Some(Message::Heartbeat(beat)) if !matches!(beat.state, State::Over(_)) => {
                self.on_air = Some(stranger);
                self.heard_at = datagram.arrived;
            }
            None if leads_group && (refusal.is_some() || seal::unchecked(bytes).is_some()) => {
                self.on_air = Some(stranger);
                self.heard_at = datagram.arrived;
            }
            // Report a node that is looking for a station, but not every member of a stranger's station.
            Some(Message::Hello(hello))
                if refusal.is_some() && (hello.station.is_none() || self.on_air.is_none()) => {}
            None if refusal.is_some()
                && matches!(
                    Notice::parse(seal::unchecked(bytes).unwrap_or(bytes)),
                    Ok(Notice::Listing(..))
                ) => {}
            Some(_) if mismatch == Mismatch::DoesNotAnswer => {}
            None if mismatch == Mismatch::HasNoKey && is_music() => {}
            _ => return,
        }
        if datagram.arrived.since(self.since) >= HOUR {
            self.known = BTreeSet::new();
            self.since = datagram.arrived;
        }
        if self.known.len() < MAX_WARNINGS_PER_HOUR && self.known.insert(stranger) {
            self.unreported.push(stranger);
        }
    }
}
