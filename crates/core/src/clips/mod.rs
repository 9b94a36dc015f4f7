//! Delivery of clips: announcements that the addressed rooms mix into their own sound.
//!
//! The announcer sends a clip's Opus packets to each addressed speaker, measures that speaker's clock, and tells it the start on that
//! clock. No station has a part in it, so it works whatever the rooms are playing. `docs/spec/clip-protocol.md` has the rules.

mod announcer;
mod audience;
mod cancellation;
mod inbox;
mod output;
mod recipient;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::time::Duration;

use crate::token_bucket::TokenBucket;
use announcer::Announcer;
pub use audience::{Address, Audience, Verdict};
use cancellation::Cancellation;
use inbox::Inbox;
pub use inbox::Playback;
use lanradio_wire::site::clip::{MAX_CANCELLED, Message, Offer, Status};
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, TrackId};
pub use output::{Output, Peer, Receipt, RoomEvent};

/// The limit on a node's answers. Sixteen open clips need 160 a second, and a transfer at full speed about as many.
const ANSWERS_PER_SECOND: u32 = 1_000;
const ANSWER_BURST: u32 = 100;
/// Cancellations that are remembered, so that a repetition does not stop a later clip.
const MAX_CANCELLATIONS: usize = 64;

/// One node's part in the clip protocol, as an announcer and as a room.
#[derive(Debug)]
pub struct Clips {
    process: NodeId,
    announcer: Announcer,
    inbox: Inbox,
    /// This node's requests that are still collecting answers.
    cancellations: Vec<Cancellation>,
    /// The numbers of the requests that this node has carried out, and what each one stopped.
    cancelled: VecDeque<(u64, Vec<TrackId>)>,
    has_speaker: bool,
    answers: TokenBucket,
    outputs: VecDeque<Output>,
}

impl Clips {
    /// The state of the node whose id in the site is `process`. It accepts no clips until it has a loudspeaker.
    pub fn new(process: NodeId) -> Clips {
        Clips {
            process,
            announcer: Announcer::new(),
            inbox: Inbox::default(),
            cancellations: Vec::new(),
            cancelled: VecDeque::new(),
            has_speaker: false,
            answers: TokenBucket::new(Duration::from_secs(1) / ANSWERS_PER_SECOND, ANSWER_BURST)
                .initially_empty(),
            outputs: VecDeque::new(),
        }
    }

    /// Updates the state of this room's loudspeaker.
    pub fn set_playback(&mut self, playback: Playback) {
        self.has_speaker = true;
        self.inbox.playback = playback;
    }

    /// Begins to announce a clip with the random `id` to `speakers`, which may include this node. It ends with [`Output::Done`].
    pub fn announce(&mut self, id: TrackId, speakers: &[Peer], now: Instant) {
        self.announcer.announce(id, speakers, now);
    }

    /// Appends Opus packets to a clip of this node. `is_last` completes it.
    pub fn extend(&mut self, id: TrackId, packets: Vec<Vec<u8>>, is_last: bool) {
        self.announcer.extend(id, packets, is_last);
    }

    /// Stops one clip or all, in the whole site. The request with the random `number` ends with [`Output::Cancelled`].
    pub fn cancel(&mut self, number: u64, only: Option<TrackId>, now: Instant) {
        self.cancellations
            .push(Cancellation::new(number, only, now));
    }

    /// Handles a message from another node. Call [`Clips::handle_timeout`] afterwards.
    pub fn handle_message(&mut self, from: Peer, message: Message, arrived: Instant, now: Instant) {
        match message {
            Message::Offer(offer) => self.handle_offer(from, &offer, arrived, now),
            Message::Status(status) => self.announcer.handle_status(from.process, &status, arrived),
            Message::Packets {
                clip,
                first,
                packets,
            } => self
                .inbox
                .handle_packets(from.process, clip, first, packets, now),
            Message::Cancel { number, only } => self.handle_cancel(from, number, only, now),
            Message::Cancelled { number, clips } => {
                for cancellation in &mut self.cancellations {
                    cancellation.handle_answer(number, &clips);
                }
            }
        }
    }

    /// Runs the timers that have expired.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.inbox.handle_timeout(now);
        self.announcer.handle_timeout(now, &mut self.outputs);
        self.cancellations.retain_mut(|cancellation| {
            self.outputs.extend(cancellation.handle_timeout(now));
            !cancellation.is_done()
        });
    }

    /// Whether a clip is being received, is waiting for its turn, or is playing in this room.
    pub fn has_incoming_clip(&self) -> bool {
        self.inbox.poll_timeout().is_some()
    }

    /// The next deadline; `None` while no clip is open.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let cancellations = self.cancellations.iter().map(Cancellation::poll_timeout);
        cancellations
            .chain(self.inbox.poll_timeout())
            .chain(self.announcer.poll_timeout())
            .min()
    }

    /// The next action. A message is stamped with `now`, so read the clock for each call.
    pub fn poll_output(&mut self, now: Instant) -> Option<Output> {
        loop {
            if let Some((id, event)) = self.inbox.poll_event() {
                return Some(Output::Room(id, event));
            }
            let (to, mut message) = match self.outputs.pop_front()? {
                Output::Send { to, message } => (to, message),
                output => return Some(output),
            };
            if let Message::Offer(Offer { sent_us, .. }) | Message::Status(Status { sent_us, .. }) =
                &mut message
            {
                *sent_us = now.as_micros();
            }
            let is_own = to.is_some_and(|to| to.process == self.process);
            if is_own || to.is_none() {
                self.handle_message(Peer::local(self.process), message.clone(), now, now);
                self.handle_timeout(now);
            }
            if !is_own {
                return Some(Output::Send { to, message });
            }
        }
    }

    fn handle_offer(&mut self, from: Peer, offer: &Offer, arrived: Instant, now: Instant) {
        if self.has_speaker
            && offer.to == self.process
            && self.answers.try_spend(now)
            && let Some(state) = self.inbox.handle_offer(from.process, offer, now)
        {
            self.outputs.push_back(Output::Send {
                to: Some(from),
                message: Message::Status(Status {
                    clip: offer.clip,
                    round: offer.round,
                    offered_us: offer.sent_us,
                    arrived_us: arrived.as_micros(),
                    sent_us: now.as_micros(),
                    state,
                }),
            });
        }
    }

    fn handle_cancel(&mut self, from: Peer, number: u64, only: Option<TrackId>, now: Instant) {
        if !self.cancelled.iter().any(|(known, _)| *known == number) {
            let mut clips = [self.announcer.cancel(only, now), self.inbox.cancel(only)].concat();
            clips.truncate(MAX_CANCELLED);
            self.cancelled.truncate(MAX_CANCELLATIONS - 1);
            self.cancelled.push_front((number, clips));
        }
        if let Some((_, clips)) = self.cancelled.iter().find(|(known, _)| *known == number)
            && !clips.is_empty()
            && self.answers.try_spend(now)
        {
            let clips = clips.clone();
            self.outputs.push_back(Output::Send {
                to: Some(from),
                message: Message::Cancelled { number, clips },
            });
        }
    }
}
