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

/// Sentences in an hour, whatever somebody invents.
const MAX_TOLD: usize = 16;
const HOUR: Duration = Duration::from_secs(3_600);
/// Twenty heartbeats.
const OFF_AIR_AFTER: Duration = Duration::from_secs(2);

/// A computer that this one cannot take part with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stranger {
    /// Where its datagrams say that they come from.
    pub at: IpAddr,
    /// What is the matter.
    pub mismatch: Mismatch,
}

/// How a stranger differs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mismatch {
    /// It has a passphrase, and this computer has none.
    HasKey,
    /// The other way round.
    HasNoKey,
    /// It has another one.
    HasOtherKey,
    /// It has the same, and does not show that it is alive.
    DoesNotAnswer,
}

impl Stranger {
    /// What is the matter, in words.
    pub fn trouble(self) -> String {
        let at = self.at;
        match self.mismatch {
            Mismatch::HasKey => format!(
                "the station at {at} has a passphrase and this computer has none, so it can only listen, and not in \
                 sync with other rooms"
            ),
            Mismatch::HasNoKey => format!(
                "{at} has no passphrase, or its lanradio is too old to support one: ignoring its packets"
            ),
            Mismatch::HasOtherKey => format!(
                "{at} has a different passphrase from this computer: one of the two keys is wrong or out of date"
            ),
            Mismatch::DoesNotAnswer => format!(
                "packets from {at} have the right passphrase, but that computer does not answer: ignoring them"
            ),
        }
    }

    /// What to do about it.
    pub fn remedy(self) -> &'static str {
        match self.mismatch {
            Mismatch::HasKey => "set the passphrase with lanradio key enter",
            Mismatch::HasNoKey => {
                "to let that computer join, run lanradio key enter on it unless its key is set already, and restart lanradio there; \
                 to join an open station, use --no-key here"
            }
            Mismatch::HasOtherKey => {
                "show the passphrase with lanradio key, and set it with lanradio key enter"
            }
            Mismatch::DoesNotAnswer => {
                "somebody is replaying recorded packets, or a firewall drops UDP between the two computers"
            }
        }
    }

    /// Both.
    pub fn sentence(self) -> String {
        format!("{} ({})", self.trouble(), self.remedy())
    }
}

/// The strangers that were heard.
#[derive(Debug, Default)]
pub struct Strangers {
    /// One that leads a station on this group.
    pub on_air: Option<Stranger>,
    /// Those that people have not been told of.
    pub untold: Vec<Stranger>,
    known: BTreeSet<Stranger>,
    since: Instant,
    /// When `on_air` was.
    heard_at: Instant,
}

impl Strangers {
    pub(super) fn handle_timeout(&mut self, now: Instant) {
        self.on_air
            .take_if(|_| now.since(self.heard_at) > OFF_AIR_AFTER);
    }

    /// Looks at a datagram that the gate has refused; without a gate, at each. `leads_group` marks a listing from a leader of this
    /// node's group, which is all that a node without multicast hears of a stranger.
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
                (self.on_air, self.heard_at) = (Some(stranger), datagram.arrived)
            }
            None if leads_group && (refusal.is_some() || seal::unchecked(bytes).is_some()) => {
                (self.on_air, self.heard_at) = (Some(stranger), datagram.arrived)
            }
            // Who asks, and not each member of somebody else's station.
            Some(Message::Hello(hello))
                if refusal.is_some() && (hello.station.is_none() || self.on_air.is_none()) => {}
            None if refusal.is_some()
                && matches!(
                    Notice::parse(seal::unchecked(bytes).unwrap_or(bytes)),
                    Ok(Notice::Listing(_))
                ) => {}
            Some(_) if mismatch == Mismatch::DoesNotAnswer => {}
            None if mismatch == Mismatch::HasNoKey && is_music() => {}
            _ => return,
        }
        if datagram.arrived.since(self.since) >= HOUR {
            (self.known, self.since) = (BTreeSet::new(), datagram.arrived);
        }
        if self.known.len() < MAX_TOLD && self.known.insert(stranger) {
            self.untold.push(stranger);
        }
    }
}
