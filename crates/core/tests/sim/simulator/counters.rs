//! What a run counts.
//!
//! The keys are enums, because a misspelt string would read as 0 and pass every test that expects none.

use std::collections::BTreeMap;

use lanradio_core::engine::gate::Refusal;
use lanradio_wire::control::Message;

use crate::simulator::excuses::Excuse;

/// How often each thing has happened. What has never happened may have no entry.
pub(crate) type Counts = BTreeMap<Counter, u64>;

/// Something that happens in a run, summed over all hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Counter {
    // The nodes' events.
    Covers,
    Claims,
    Solos,
    LeasesLost,
    Merges,
    Handovers,
    IdleTimes,
    OtherEvents,
    MulticastOutages,
    // What the nodes send and play.
    MulticastFrames,
    UnicastFrames,
    Repairs,
    Concealed,
    Vetoes,
    Wraps,
    PlanRequests,
    Submissions,
    Encodings,
    // With a passphrase.
    Greetings,
    Injected,
    NoTag,
    WrongTag,
    Replayed,
    Unproven,
    // What the tests do to the station.
    Heals,
    Edits,
    ClearedLists,
    LeadersKilled,
    Restarts,
    MissingFiles,
    /// A violation that was tolerated.
    Excused(Excuse),
}

impl From<Refusal> for Counter {
    fn from(refusal: Refusal) -> Counter {
        match refusal {
            Refusal::NoTag => Counter::NoTag,
            Refusal::WrongTag => Counter::WrongTag,
            Refusal::Replayed => Counter::Replayed,
            Refusal::Unproven | Refusal::Unanswered => Counter::Unproven,
        }
    }
}

/// The kinds of control messages, by which traffic is counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Traffic {
    Hellos,
    Heartbeats,
    Confirmations,
    AsksAndReplies,
    Nacks,
    Repairs,
    Reports,
    Time,
    Commands,
    Volumes,
    HeldTracks,
    Subscriptions,
    Others,
}

impl Traffic {
    pub(crate) fn of(message: &Message) -> Traffic {
        match message {
            Message::Hello(_) => Traffic::Hellos,
            Message::Heartbeat(_) => Traffic::Heartbeats,
            Message::Confirm(_) => Traffic::Confirmations,
            Message::Ask(_) | Message::Reply(_) => Traffic::AsksAndReplies,
            Message::Nack(_) => Traffic::Nacks,
            Message::Repair(_) => Traffic::Repairs,
            Message::Report(_) => Traffic::Reports,
            Message::Probe(_) | Message::Time(_) => Traffic::Time,
            Message::Command(_) | Message::Done(_) | Message::Hush(_) => Traffic::Commands,
            Message::Loudness(_) => Traffic::Volumes,
            Message::Held(_) => Traffic::HeldTracks,
            Message::Subscribe(_) | Message::Subscription(_) | Message::Forwarded(_) => {
                Traffic::Subscriptions
            }
            _ => Traffic::Others,
        }
    }
}
