//! Safety invariants, checked on every packet and every wake-up.
//!
//! A violation is recorded and the run continues, so that tests of flawed nodes can ask which invariant caught them.

use std::collections::{BTreeMap, HashSet};

use lanradio_core::station::node::{Event, Frames, HORIZON_FRAMES};
use lanradio_core::station::queue::EntryId;
use lanradio_wire::control::{Message, State};
use lanradio_wire::cut::ShortCut;
use lanradio_wire::election::{Refusal, Round, VoteResponse};
use lanradio_wire::ids::{Numbering, ShortTerm};
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::seal;
use lanradio_wire::{FrameIndex, NodeId, StationId};

use crate::simulator::counters::{Counter, Traffic};
use crate::simulator::excuses::{self, Excuse};
use crate::simulator::host::{Host, place};
use crate::simulator::world::{Channel, Packet, World};

/// How long a node must listen after a stall before it sends.
const LISTENS_US: u64 = 44_950; // 45 ms on a clock that is 200 ppm fast, and a little
/// How long a higher term may be ignored.
const IGNORED_US: u64 = 450_000;
/// How far a frame may be ahead of the last one seen.
const PLAUSIBLE_FRAMES: u64 = 200;
/// The number of upcoming frames that an heir must hold: 5 s.
const NEXT_FRAMES: u64 = 250;

/// A broken invariant.
#[derive(Clone, Debug)]
pub(crate) struct Violation {
    pub(crate) invariant: &'static str,
    pub(crate) text: String,
}

/// The contents of a media packet: sequence number, timestamp and payload.
pub(crate) type Said = (u16, u32, Vec<u8>);

/// A packet's cut number, its contents, and the host that sent it.
type Version = (ShortCut, Said, usize);

/// The history that the checks compare each packet with.
#[derive(Default)]
pub(crate) struct Checks {
    /// With a passphrase: the packets that members have sent. Seals are removed, except from RTP packets.
    pub(crate) genuine: HashSet<(usize, Vec<u8>)>,
    /// The first packet of each frame, for each cut number.
    pub(crate) said: BTreeMap<(StationId, ShortTerm, FrameIndex), Vec<Version>>,
    /// The frames that each cut may have changed within the horizon.
    pub(crate) quick_cuts: Vec<(ShortTerm, std::ops::Range<FrameIndex>)>,
    /// Like `said`, but keyed by plan digest, and only for the media port.
    pub(crate) planned: BTreeMap<(StationId, u32, FrameIndex), (Said, usize)>,
    /// The highest frame that was on air, or that a leader skipped because it did not hold it.
    pub(crate) tops: BTreeMap<StationId, FrameIndex>,
    votes: BTreeMap<(NodeId, StationId, u32), NodeId>,
    /// When each frame was first on air.
    pub(crate) first: BTreeMap<(StationId, FrameIndex), u64>,
    /// How often each frame was on the media port.
    pub(crate) times_sent: BTreeMap<(StationId, FrameIndex), u32>,
    /// The frames at which each station's sequence number or timestamp wraps.
    wraps: BTreeMap<StationId, Vec<FrameIndex>>,
    /// The parts of the network that do not have exactly one leader: how many each has, and since when.
    pub(crate) odd_since: BTreeMap<(StationId, u8), (usize, u64)>,
}

impl Checks {
    /// Records the first frames at or after `first` at which the station's sequence number and timestamp wrap.
    pub(crate) fn wraps_of(&mut self, station: StationId, first: u64) {
        self.wraps.insert(station, wraps(station, first).to_vec());
    }
}

/// The first frames at or after `first` at which the sequence number and the timestamp wrap.
pub(crate) fn wraps(station: StationId, first: u64) -> [FrameIndex; 2] {
    let seq = u64::from(station.first_seq().0);
    let ticks = u64::from(station.first_timestamp().0);
    let seq_wrap = (seq + first).next_multiple_of(1 << 16) - seq;
    let ts_wrap = ((ticks + first * 960).next_multiple_of(1 << 32) - ticks).div_ceil(960);
    [FrameIndex(seq_wrap), FrameIndex(ts_wrap)]
}

impl World {
    pub(crate) fn violate(&mut self, invariant: &'static str, text: String) {
        self.say(&format!("!! {invariant}: {text}"));
        self.violations.push(Violation { invariant, text });
    }

    /// Records a violation, or counts its excuse if it has one.
    pub(crate) fn violate_unless(
        &mut self,
        excuse: Option<Excuse>,
        invariant: &'static str,
        text: String,
    ) {
        match excuse {
            Some(excuse) => self.excuse(excuse),
            None => self.violate(invariant, text),
        }
    }

    pub(crate) fn excuse(&mut self, excuse: Excuse) {
        self.count(Counter::Excused(excuse), 1);
    }

    /// Checks a media packet that a host sends.
    pub(crate) fn sent_media(&mut self, number: usize, bytes: &[u8]) {
        self.speaks(number, "media");
        let packet = MediaPacket::parse(bytes).expect("our own packet");
        let numbering = Numbering::of(packet.station);
        let index = numbering.index(packet.element.index_high, packet.seq);
        let at_us = self.now_us;
        self.checks
            .first
            .entry((packet.station, index))
            .or_insert(at_us);
        *(self.checks.times_sent.entry((packet.station, index))).or_default() += 1;
        self.is_on_air(number, &packet);
        let flags = packet.element.flags;
        if flags.has(Flags::SOLO) {
            return;
        }
        if !flags.has(Flags::COVER) {
            self.hosts[number].watch.own_media_at = at_us;
            let until = self.hosts[number].engine.node().lease_until();
            if until.is_some_and(|until| self.hosts[number].clock.local(at_us) >= until) {
                self.violate(
                    "S8",
                    format!("{number} sends frame {index} after its lease"),
                );
            }
        }
        self.has_said(number, &packet);
    }

    /// Counts and checks a control message that a host sends.
    pub(crate) fn sent_control(&mut self, number: usize, bytes: &[u8]) {
        let me = self.hosts[number].engine.node().config().node;
        let message = Message::parse(bytes).expect("our own message");
        let sent = self.sent.entry(Traffic::of(&message)).or_default();
        *sent = (sent.0 + 1, sent.1 + bytes.len() as u64);
        match message {
            Message::Heartbeat(beat) => {
                self.speaks(number, "a heartbeat");
                self.has_passed(beat.station, beat.next);
            }
            Message::Hush(hush) if hush.cut.number > 0 => {
                let horizon = hush.cut.until.plus(HORIZON_FRAMES);
                self.checks
                    .quick_cuts
                    .push((hush.term.short(), hush.cut.at..horizon));
            }
            Message::Repair(repair) => self.sent_repair(number, &repair.packet),
            Message::Ask(ask) => {
                self.speaks(number, "a question");
                let now = self.now_us;
                let watch = &mut self.hosts[number].watch;
                let asked = match ask.round {
                    Round::PreVote => &mut watch.pre_vote,
                    Round::Vote { .. } => &mut watch.vote,
                };
                if asked.is_none_or(|(attempt, _)| attempt != ask.attempt) {
                    *asked = Some((ask.attempt, now));
                }
                if let Round::Vote { counter } = ask.round {
                    self.voted(me, (ask.station, counter), me);
                }
            }
            Message::Reply(VoteResponse {
                station,
                node,
                candidate,
                refusal: None,
                round: Round::Vote { counter },
                ..
            }) => {
                self.voted(node, (station, counter), candidate);
            }
            _ => {}
        }
    }

    /// S1: each process votes for at most one candidate in each term counter of a station.
    fn voted(&mut self, voter: NodeId, (station, counter): (StationId, u32), candidate: NodeId) {
        let before = *self
            .checks
            .votes
            .entry((voter, station, counter))
            .or_insert(candidate);
        if before != candidate {
            let who = self.host_of(voter);
            self.violate("S1", format!("{who:?} votes twice in counter {counter}"));
        }
    }

    /// S5: after a stall, a node reads its pending packets and listens before it sends.
    pub(crate) fn speaks(&mut self, number: usize, what: &str) {
        let resumed_at = self.hosts[number].watch.resumed_at;
        if resumed_at.is_some_and(|at| self.now_us >= at && self.now_us < at + LISTENS_US) {
            self.violate(
                "S5",
                format!("{number} sends {what} right after standing still"),
            );
        }
    }

    /// Records a packet that a host receives.
    pub(crate) fn delivered(&mut self, number: usize, packet: &Packet) {
        let now = self.now_us;
        match packet.channel {
            Channel::Media => self.delivered_media(number, &packet.bytes),
            Channel::Rtcp | Channel::Directory => {}
            // A host without the passphrase gets a neighbour's messages with their seals.
            Channel::Control | Channel::Unicast if seal::overhear(&packet.bytes).is_some() => {}
            Channel::Control | Channel::Unicast => {
                match Message::parse(&packet.bytes).expect("our own message") {
                    Message::Ask(ask) => {
                        let host = &mut self.hosts[number];
                        let same = host.engine.node().followed_term().map(|term| term.short())
                            == Some(ask.term.short());
                        let follows = host.engine.node().term().is_none()
                            && host.engine.node().config().station == ask.station;
                        let lately = host.watch.disturbed_at.is_some_and(|at| now < at + 500_000);
                        if same
                            && follows
                            && host.watch.has_heard(ask.term.short(), 110_000, now)
                            && let Some(candidate) = self.host_of(ask.node)
                        {
                            if lately {
                                return self.excuse(excuses::DISTURBED_OWES_NO_VETO);
                            }
                            let must = &mut self.hosts[candidate].watch.must_refuse;
                            must.push((ask.attempt, number));
                        }
                    }
                    Message::Frame(frame) => self.delivered_media(number, &frame.packet),
                    Message::Reply(reply) => self.replied(number, &reply),
                    _ => {}
                }
            }
        }
    }

    fn delivered_media(&mut self, number: usize, bytes: &[u8]) {
        let media = MediaPacket::parse(bytes).expect("our own packet");
        let index = Numbering::of(media.station).index(media.element.index_high, media.seq);
        let host = &mut self.hosts[number];
        if host.engine.node().config().station == media.station && !media.element.flags.stands_in()
        {
            host.watch
                .hear_leader(media.element.term, index, self.now_us);
            // Frames that are implausibly far ahead must be dropped, so only heartbeats, which can be lost, announce such a leader.
            if index <= host.engine.node().play_position().plus(PLAUSIBLE_FRAMES) {
                self.heard_term(number, media.element.term);
            }
        }
    }

    fn replied(&mut self, number: usize, reply: &VoteResponse) {
        if matches!(reply.refusal, Some(Refusal::LeaderHeard | Refusal::Leads)) {
            self.count(Counter::Vetoes, 1);
        }
        let now = self.now_us;
        let Some(voter) = self.host_of(reply.node) else {
            return;
        };
        let watch = &mut self.hosts[number].watch;
        if watch.must_refuse.contains(&(reply.attempt, voter)) {
            watch.refused.push((reply.attempt, now));
        }
    }

    /// S4: a node that hears a higher term from that term's own leader follows it within the grace period.
    fn heard_term(&mut self, number: usize, term: ShortTerm) {
        let now = self.now_us;
        let host = &mut self.hosts[number];
        let followed = host.engine.node().followed_term().map(|term| term.short());
        if host.engine.node().term().is_some() || followed.is_none_or(|followed| followed >= term) {
            host.watch
                .ignored
                .take_if(|ignored| followed >= Some(ignored.0));
            return;
        }
        match &mut host.watch.ignored {
            Some((ignored, since, count, last)) if *ignored == term && now < *last + 60_000 => {
                (*count, *last) = (*count + 1, now);
                let lately = host.watch.disturbed_at.is_some_and(|at| now < at + 500_000);
                if now - *since > IGNORED_US && *count > 15 {
                    if lately {
                        return self.excuse(excuses::DISTURBED_IGNORES_TERM);
                    }
                    host.watch.ignored = None;
                    let text = format!("{number} does not follow term {}", self.term_text(term));
                    self.violate("S4", text);
                }
            }
            Some((ignored, ..)) if *ignored > term => {}
            ignored => *ignored = Some((term, now, 1, now)),
        }
    }

    /// S8: two nodes never hold unexpired leases at once, provided that the quorum is a majority.
    ///
    /// The majority is counted in hosts, since a restarted process does not vote until its earlier promise has expired. A leader that is
    /// handing over is excused, because its lease passes to the successor.
    fn leases(&mut self, number: usize) {
        let hosts = &self.hosts;
        if usize::from(self.quorum) * 2 <= hosts.len() {
            return;
        }
        let until_us = |number: usize| {
            let host = &hosts[number];
            let until = host.engine.node().lease_until().filter(|_| host.up)?;
            Some(host.clock.true_us(until))
        };
        if until_us(number).is_none_or(|until| until <= self.now_us) {
            return;
        }
        let valid = |other: &usize| until_us(*other).is_some_and(|until| until > self.now_us);
        let hands_over = |host: &usize| hosts[*host].engine.node().is_handing_over();
        let others = (0..hosts.len()).filter(|other| *other != number && valid(other));
        if let Some(other) = others.min_by_key(hands_over) {
            let excuse = [number, other]
                .iter()
                .any(hands_over)
                .then_some(excuses::LEASES_IN_HANDOVER);
            self.violate_unless(excuse, "S8", format!("{number} and {other} have a lease"));
        }
    }

    /// S9: a leader's plan has the digest that the leader announces. The same holds for an up-to-date copy.
    fn digest_matches(&mut self, number: usize) {
        let state = |host: &Host| {
            let plan = host.engine.node().plan();
            (plan.digest(), plan.version(), plan.queue().stamp())
        };
        let now = state(&self.hosts[number]);
        if self.hosts[number].watch.plan.replace(now) == Some(now) {
            return;
        }
        let is_published = |host: &Host| {
            matches!(
                host.engine.node().state(),
                Some(State::Playing | State::Idle)
            ) && state(host) == now
        };
        let plan = self.hosts[number].engine.node().plan();
        if self.hosts.iter().any(is_published) && !plan.matches_name() {
            self.violate("S9", format!("{number} has a stale digest"));
        }
    }

    /// Checks a host after each turn of its run loop.
    pub(crate) fn woken(&mut self, number: usize) {
        self.digest_matches(number);
        self.leases(number);
        let host = &mut self.hosts[number];
        if host.engine.node().term().is_none()
            || !matches!(host.engine.node().state(), Some(State::Playing))
        {
            host.watch.own_media_at = self.now_us;
        }
        // S2: a node's term never falls.
        let Some(term) = host.engine.node().followed_term().map(|term| term.short()) else {
            host.watch.terms.clear(); // the station that it followed has ended
            return;
        };
        let station = host.engine.node().config().station;
        let highest = host.watch.terms.entry(station).or_insert(term);
        if term < *highest {
            let (from, to) = (*highest, term);
            *highest = term;
            let text = format!(
                "{number} goes from term {} back to {}",
                self.term_text(from),
                self.term_text(to)
            );
            self.violate("S2", text);
        } else {
            *highest = term;
        }
    }

    /// Records and checks an event that a host reports.
    pub(crate) fn noted(&mut self, number: usize, event: &Event) {
        match event {
            Event::Solo { .. } => self.hosts[number].watch.is_solo = true,
            Event::Done => self.hosts[number].watch.is_done = true,
            Event::CoverEnd { .. } => self.hosts[number].watch.is_solo = false,
            // `woken` misses the end of a station if the node joins another leader in the same turn, so S2 is reset here too.
            Event::OffAir { .. } => self.hosts[number].watch.terms.clear(),
            Event::TookOver { frame, .. } => {
                let watch = &mut self.hosts[number].watch;
                watch.is_solo = false;
                watch.has_taken_over = true;
                watch.own_media_at = self.now_us;
                let station = self.hosts[number].engine.node().config().station;
                let wraps = self.checks.wraps.get(&station);
                let near = wraps
                    .is_some_and(|wraps| wraps.iter().any(|wrap| wrap.0.abs_diff(frame.0) < 50));
                self.count(Counter::Wraps, near.into());
            }
            Event::Leader {
                reason: "elected", ..
            } => {
                self.elected(number);
                self.holds_what_comes(number);
            }
            Event::Safe { song, nodes, .. } => self.is_safe(number, *song, *nodes),
            Event::Renamed { from, to } => self.hosts[number].source.rename(*from, *to),
            Event::Commanded {
                number: command,
                outcome,
            } => {
                let before = self.outcomes.insert(*command, *outcome);
                if before.is_some() {
                    self.violate("commands", format!("{number} is answered twice"));
                }
            }
            Event::SteppedDown { reason } => {
                self.hosts[number].watch.stepped_down_at = Some(self.now_us);
                if *reason != "handed over" {
                    self.deposed(number);
                }
            }
            _ => {}
        }
    }

    /// Checks that a song reported as safe on `nodes` nodes is held by that many, as far as it is still to be played.
    fn is_safe(&mut self, number: usize, song: EntryId, nodes: usize) {
        let entry = self.hosts[number].engine.node().plan().queue().get(song);
        let Some(entry) = entry else {
            return;
        };
        let holds = |host: &Host| {
            let plan = host.engine.node().plan();
            let now = host.engine.node().play_position();
            let mut positions = plan
                .timeline
                .spans_from(now)
                .filter_map(|span| span.position_at(now));
            let played = positions
                .find(|(id, _)| *id == song)
                .map_or(0, |(_, frames)| frames);
            let held = played + host.shelf.held_from(entry.encoding, played);
            !plan.is_to_come(song, now) || entry.frames().is_some_and(|length| held >= length)
        };
        let others = self
            .hosts
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != number);
        let holders = others.clone().filter(|(_, host)| holds(host)).count();
        // A crashed process still counts as a holder for 3 s, in addition to its replacement, which holds nothing yet.
        let restarted = self.hosts.iter().filter(|host| host.lives > 0).count();
        let emptied = others
            .filter(|(_, host)| host.lives > 0 && !holds(host))
            .count();
        // A hello names no term, so until the parts of a network have merged, a watermark may refer to the other part's queue.
        let excuse = if self.is_merging() {
            Some(excuses::HOLDERS_IN_MERGE)
        } else {
            (nodes <= holders + restarted + emptied).then_some(excuses::HOLDERS_AFTER_RESTART)
        };
        if nodes > holders {
            let text = format!("{number} counts {nodes} holders, not {holders}");
            self.violate_unless(excuse, "safe", text);
        }
    }

    /// S6: a node that lacks the next 5 s is not elected if another node holds them.
    fn holds_what_comes(&mut self, number: usize) {
        let lossy = self.network.loss_permille > 50 || self.network.bursts > 0 || !self.is_whole();
        let is_disturbed = lossy || self.now_us < self.disturbed_at + 100_000;
        let holds = |host: &Host, from: FrameIndex| {
            let held = |index: FrameIndex| {
                let place = place(host.engine.node(), index);
                place.is_none_or(|(track, k)| host.shelf.packet(track, k).is_some())
            };
            (from.0..from.0 + NEXT_FRAMES).all(|index| held(FrameIndex(index)))
        };
        let me = &self.hosts[number];
        let next = me.engine.node().play_position();
        let digest = me.engine.node().plan().digest();
        let station = me.engine.node().config().station;
        if holds(me, next) {
            return;
        }
        let able = |other: &Host| {
            let awake = other.is_awake(self.now_us)
                && other
                    .watch
                    .disturbed_at
                    .is_none_or(|at| self.now_us > at + 2_000_000);
            let follows = other.engine.node().config().standby
                && other.engine.node().config().station == station;
            let settled = other.engine.node().followed_term().is_some()
                && other.engine.node().term().is_none();
            awake
                && follows
                && settled
                && other.engine.node().plan().digest() == digest
                && holds(other, next)
                && !runs_out_after_timeline(other, next)
        };
        // A leader that dies just after naming a new plan leaves no standby eligible.
        let is_behind = |other: &usize| {
            let term = self.hosts[*other].engine.node().followed_term();
            term.and_then(|term| self.host_of(term.leader))
                .is_some_and(|leader| {
                    leader != number && self.hosts[leader].engine.node().plan().digest() != digest
                })
        };
        let better =
            (0..self.hosts.len()).filter(|other| *other != number && able(&self.hosts[*other]));
        if let Some(other) = better.min_by_key(is_behind) {
            let excuse = if is_disturbed {
                Some(excuses::LACKS_SONG_AFTER_FAULT)
            } else {
                is_behind(&other).then_some(excuses::LACKS_SONG_OF_OLD_PLAN)
            };
            let text = format!("{number} leads and does not hold what {other} holds");
            self.violate_unless(excuse, "S6", text);
        }
    }
}

/// Whether the timeline ends within 5 s of `from`, and `host` lacks the songs that would fill the rest of that time.
fn runs_out_after_timeline(host: &Host, from: FrameIndex) -> bool {
    let plan = host.engine.node().plan();
    let Some(end) = plan.timeline.closed_end() else {
        return false;
    };
    let queue = plan.queue();
    let mut held = end.since(from);
    for song in queue.playable().chain(queue.playable_fallback()) {
        // Any successor can encode a pick.
        if song.is_pick() && song.packets.is_none() {
            return false;
        }
        let cue = queue.cued().filter(|(id, _)| *id == song.id);
        let start = cue.map_or(0, |(_, frame)| frame);
        let frames = host.shelf.held_from(song.encoding, start);
        held += frames;
        if song.frames().is_none_or(|length| start + frames < length) {
            return held < NEXT_FRAMES;
        }
    }
    let is_list_unfinished = !queue.state().adding.is_empty();
    held < NEXT_FRAMES && is_list_unfinished
}
