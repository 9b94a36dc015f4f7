//! The announcer's side of the clip protocol: it sends the packets to each speaker, picks one start for all, and collects the outcomes.
//!
//! Everything goes by unicast. Multicast would wake every node, and on Wi-Fi it would take the air time that the music needs.

use std::collections::VecDeque;
use std::time::Duration;

use super::output::{Output, Peer};
use super::recipient::Recipient;
use crate::token_bucket::TokenBucket;
use lanradio_wire::site::clip::{MAX_FRAMES, Message, Offer, Outcome, Plan, Sound, Status, WINDOW};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, NodeId, TrackId};

/// Datagrams with packets, to all speakers together: about 20 Mbit/s. At 128 kbit/s, one speaker needs 17 of them a second.
const DATAGRAMS_PER_SECOND: u32 = 2_500;
const BURST: u32 = 25;
/// After this time a clip starts even if some speakers lack packets or are still opening their devices. It fails if none answers.
const PREPARE_TIMEOUT: Duration = Duration::from_secs(5);
/// Every speaker has finished within this time after a clip's end, whatever its delay.
const FINISH_TIMEOUT: Duration = Duration::from_secs(10);
/// The longest time from choosing a start to the start itself. No speaker's delay and latency require more.
const MAX_LEAD: Duration = Duration::from_secs(10);

/// The clips that this node announces.
#[derive(Debug)]
pub(super) struct Announcer {
    clips: Vec<Clip>,
    pace: TokenBucket,
}

#[derive(Debug)]
struct Clip {
    id: TrackId,
    packets: Vec<Vec<u8>>,
    is_complete: bool,
    recipients: Vec<Recipient>,
    ticket: u32,
    created: Instant,
    is_accepted: bool,
    start: Option<Instant>,
    cancelled_at: Option<Instant>,
}

impl Announcer {
    pub(super) fn new() -> Announcer {
        Announcer {
            clips: Vec::new(),
            pace: TokenBucket::new(Duration::from_secs(1) / DATAGRAMS_PER_SECOND, BURST)
                .initially_empty(),
        }
    }

    pub(super) fn announce(&mut self, id: TrackId, speakers: &[Peer], now: Instant) {
        let tickets = self.clips.iter().map(|clip| clip.ticket.saturating_add(1));
        let clip = Clip {
            id,
            packets: Vec::new(),
            is_complete: false,
            recipients: speakers
                .iter()
                .map(|peer| Recipient::new(*peer, now))
                .collect(),
            ticket: tickets.max().unwrap_or(0),
            created: now,
            is_accepted: false,
            start: None,
            cancelled_at: None,
        };
        self.clips.push(clip);
    }

    pub(super) fn extend(&mut self, id: TrackId, packets: Vec<Vec<u8>>, is_last: bool) {
        if let Some(clip) = self
            .clips
            .iter_mut()
            .find(|clip| clip.id == id && !clip.is_complete)
        {
            clip.packets.extend(packets);
            clip.packets.truncate(MAX_FRAMES as usize);
            clip.is_complete = is_last || clip.packets.len() == MAX_FRAMES as usize;
        }
    }

    pub(super) fn handle_status(&mut self, from: NodeId, status: &Status, arrived: Instant) {
        let Some(clip) = self.clips.iter_mut().find(|clip| clip.id == status.clip) else {
            return;
        };
        let Some(recipient) = clip
            .recipients
            .iter_mut()
            .find(|one| one.peer.process == from)
        else {
            return;
        };
        recipient.handle_status(status, clip.start.is_some(), arrived);
        if let Some(progress) = recipient.progress() {
            clip.ticket = clip.ticket.max(progress.ticket);
        }
        if recipient.outcome() == Some(Outcome::Cancelled) {
            clip.cancel(arrived);
        }
    }

    /// Cancels one clip or all, and returns their ids.
    pub(super) fn cancel(&mut self, only: Option<TrackId>, now: Instant) -> Vec<TrackId> {
        let is_selected =
            |clip: &&mut Clip| clip.cancelled_at.is_none() && only.is_none_or(|id| id == clip.id);
        let cancel = |clip: &mut Clip| {
            clip.cancel(now);
            clip.id
        };
        self.clips
            .iter_mut()
            .filter(is_selected)
            .map(cancel)
            .collect()
    }

    pub(super) fn handle_timeout(&mut self, now: Instant, outputs: &mut VecDeque<Output>) {
        self.clips.retain_mut(|clip| clip.advance(now, outputs));
        while self.pace.is_ready(now)
            && let Some((clip, n)) = self.next_transfer()
        {
            let clip = &mut self.clips[clip];
            let messages = clip.recipients[n].take_missing(clip.id, &clip.packets);
            self.pace.spend(messages.len() as u32 + 1, now);
            let to = Some(clip.recipients[n].peer);
            outputs.extend(
                messages
                    .into_iter()
                    .map(|message| Output::Send { to, message }),
            );
            outputs.push_back(clip.offer(n, now));
        }
        for clip in &mut self.clips {
            for n in 0..clip.recipients.len() {
                if clip.recipients[n].outcome().is_none() && clip.recipients[n].next_round <= now {
                    outputs.push_back(clip.offer(n, now));
                }
            }
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let recipients = self.clips.iter().flat_map(|clip| &clip.recipients);
        let open = recipients.filter(|recipient| recipient.outcome().is_none());
        let data = self.next_transfer().map(|_| self.pace.ready_at());
        open.map(|recipient| recipient.next_round).chain(data).min()
    }

    /// The indices of the clip and recipient to send packets to next: the oldest clip, and the speaker that holds least of it.
    fn next_transfer(&self) -> Option<(usize, usize)> {
        let clips = self.clips.iter().enumerate();
        clips
            .filter(|(_, clip)| clip.cancelled_at.is_none())
            .find_map(|(index, clip)| {
                let recipients = clip.recipients.iter().enumerate();
                let wanted =
                    recipients.filter_map(|(n, one)| Some((one.wanted(clip.available())?, n)));
                wanted.min().map(|(_, n)| (index, n))
            })
    }
}

impl Clip {
    /// Reports acceptance, picks the start, and reports the end. Returns false once the clip is over.
    fn advance(&mut self, now: Instant, outputs: &mut VecDeque<Output>) -> bool {
        if self.is_over(now) {
            outputs.push_back(Output::Done {
                clip: self.id,
                receipts: self.recipients.iter().map(Recipient::receipt).collect(),
                is_cancelled: self.cancelled_at.is_some(),
            });
            return false;
        }
        if self.start.is_some() || self.cancelled_at.is_some() || !self.is_prepared(now) {
            return true;
        }
        if !std::mem::replace(&mut self.is_accepted, true) {
            let failed = self.recipients.iter().filter_map(|one| one.failure(now));
            outputs.push_back(Output::Accepted {
                clip: self.id,
                failed: failed.collect(),
            });
        }
        let is_live = !self.is_complete;
        let latest =
            |start: Instant, one: &Recipient| Some(start.max(one.earliest_start(is_live, now)?));
        let start = self.present(now).try_fold(now, latest);
        if let Some(start) = start {
            self.start = Some(start.min(now + MAX_LEAD));
            self.offer_to_all(now);
        }
        true
    }

    /// Whether the speakers that answer have the packets and are ready to play.
    fn is_prepared(&self, now: Instant) -> bool {
        // A live clip from a microphone keeps growing, so no speaker ever holds all of it.
        let needed = if self.is_complete {
            self.available()
        } else {
            self.available().saturating_sub(WINDOW).max(1)
        };
        let is_overdue = now.since(self.created) >= PREPARE_TIMEOUT;
        let is_prepared = |one: &Recipient| {
            one.progress().is_some_and(|known| {
                is_overdue || known.sound != Sound::Opening && known.held >= needed
            })
        };
        self.present(now).next().is_some() && self.present(now).all(is_prepared)
    }

    fn is_over(&self, now: Instant) -> bool {
        let natural_end = self.start.filter(|_| self.is_complete);
        let end = self
            .cancelled_at
            .or(natural_end.map(|start| start + FRAME * self.available()));
        let mut open = self.recipients.iter().filter(|one| one.outcome().is_none());
        match end {
            Some(end) if now >= end => {
                now >= end + FINISH_TIMEOUT || open.all(|one| !one.is_present(now))
            }
            _ => open.all(|one| self.start.is_none() && one.silence(now) >= PREPARE_TIMEOUT),
        }
    }

    fn cancel(&mut self, now: Instant) {
        if self.cancelled_at.is_none() {
            self.cancelled_at = Some(now);
            self.offer_to_all(now);
        }
    }

    fn offer_to_all(&mut self, now: Instant) {
        for recipient in &mut self.recipients {
            recipient.next_round = now;
        }
    }

    fn offer(&mut self, n: usize, now: Instant) -> Output {
        let frames = self.is_complete.then_some(self.available());
        let recipient = &mut self.recipients[n];
        let offer = Offer {
            clip: self.id,
            to: recipient.peer.process,
            round: recipient.begin_round(self.start, now),
            sent_us: now.as_micros(),
            ticket: self.ticket,
            frames,
            plan: match (self.cancelled_at, self.start) {
                (Some(_), _) => Plan::Stop,
                (None, Some(start)) => recipient.plan(start, now),
                (None, None) => Plan::Wait,
            },
        };
        Output::Send {
            to: Some(recipient.peer),
            message: Message::Offer(offer),
        }
    }

    fn present(&self, now: Instant) -> impl Iterator<Item = &Recipient> {
        self.recipients
            .iter()
            .filter(move |one| one.is_present(now))
    }

    fn available(&self) -> u32 {
        self.packets.len() as u32
    }
}
