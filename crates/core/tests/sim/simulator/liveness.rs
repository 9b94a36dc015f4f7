//! Liveness invariants: one stable leader emerges. They are checked periodically and at each election.

use std::collections::{BTreeMap, BTreeSet};

use lanradio_core::station::node::Frames;
use lanradio_core::station::plan::Origin;
use lanradio_wire::control::State;
use lanradio_wire::{NodeId, StationId};

use crate::simulator::excuses;
use crate::simulator::host::{Host, place};
use crate::simulator::world::World;

/// How long a confirmation counts in a contest, and how long the verdict can then take to arrive.
const CONTEST_US: u64 = 100_000;
/// How long a standby that has not fetched the queue waits before it stands for election.
const NO_QUEUE_US: u64 = 3_000_000;

impl World {
    /// L4: no node is elected if a voter heard the leader and refused in time.
    pub(crate) fn elected(&mut self, number: usize) {
        let now = self.now_us;
        let watch = &self.hosts[number].watch;
        // Refusals of the pre-vote that arrive after the vote has been called come too late.
        let refused = |asked: Option<(u32, u64)>, until: u64| {
            let lately = asked.filter(|(_, at)| now < at + 120_000);
            lately.is_some_and(|(attempt, _)| {
                watch
                    .refused
                    .iter()
                    .any(|(refused, at)| *refused == attempt && *at <= until)
            })
        };
        let called_at = watch.vote.map_or(now, |(_, at)| at);
        let recent = watch.pre_vote.filter(|(_, at)| now < at + 120_000);
        if refused(watch.pre_vote, called_at) || recent.is_none() && refused(watch.vote, now) {
            self.violate(
                "L4",
                format!("{number} is elected against a voter that hears the leader"),
            );
        } else if recent.is_some() {
            if refused(recent, now) {
                self.excuse(excuses::LATE_VETO);
            }
        } else {
            // The candidate did not wait for the voters' answers, so answers in flight count as well.
            let must = watch.vote.is_some_and(|(asked, _)| {
                watch
                    .must_refuse
                    .iter()
                    .any(|(attempt, _)| *attempt == asked)
            });
            if must {
                self.violate(
                    "L4",
                    format!("{number} is elected before a voter that hears the leader was heard"),
                );
            }
        }
    }

    /// L5: a lone node never deposes a leader with a supporter.
    pub(crate) fn deposed(&mut self, number: usize) {
        let now = self.now_us;
        let is_hard = self.network.loss_permille > 50 || self.network.bursts > 0;
        let lately = |host: &Host| {
            host.watch
                .disturbed_at
                .is_some_and(|at| now < at + 2_000_000)
        };
        let me = self.hosts[number].engine.node().config().node;
        let Some(new) = self.hosts[number].engine.node().followed_term() else {
            return;
        };
        let supports = |follower: usize, leader: NodeId| {
            let (host, led_by) = (&self.hosts[follower], self.host_of(leader));
            let term = host.engine.node().followed_term();
            host.is_awake(now)
                && term.is_some_and(|term| term.leader == leader)
                && host
                    .engine
                    .node()
                    .roster()
                    .heirs()
                    .contains(&host.engine.node().config().node)
                && led_by.is_some_and(|led_by| {
                    led_by != follower
                        && self.hears(follower, led_by)
                        && self.hears(led_by, follower)
                })
        };
        let others = || (0..self.hosts.len()).filter(|other| *other != number);
        let mine = others().filter(|other| {
            let heard = self.hosts[*other].watch.progress;
            let heard = heard.is_some_and(|heard| {
                heard.term.leader == me.short()
                    && heard.since_us + 1_000_000 < now
                    && heard.at_us + 100_000 > now
            });
            supports(*other, me) && heard
        });
        // A node that crashed during the contest had already been counted.
        let was_counted = |host: &Host| {
            host.watch
                .crashed_at
                .is_some_and(|at| now < at + CONTEST_US)
                && host
                    .engine
                    .node()
                    .followed_term()
                    .is_some_and(|term| term.leader == new.leader)
                && host.engine.node().config().node != new.leader
        };
        if mine.count() == 0 || others().any(|other| supports(other, new.leader)) {
            return;
        }
        let excuse = if self.quorum > 1 {
            Some(excuses::DEPOSED_BY_QUORUM)
        } else if is_hard || !self.cuts.is_empty() || lately(&self.hosts[number]) {
            Some(excuses::DEPOSED_DURING_FAULT)
        } else {
            others()
                .any(|other| was_counted(&self.hosts[other]))
                .then_some(excuses::DEPOSED_BY_THE_DEAD)
        };
        let text = format!("{number} had a supporter, and gave way to a node that has none");
        self.violate_unless(excuse, "L5", text);
    }

    /// L3: nodes that hear each other have one leader.
    pub(crate) fn look(&mut self) {
        let now = self.now_us;
        let is_lossy = self.network.loss_permille > 0 || self.network.bursts > 0;
        // An adversary that forwards some datagrams across a partition turns it into a bad one-way link, like a cut.
        let is_cut = !self.cuts.is_empty()
            || !self.muffled.is_empty()
            || self.adversary.is_some() && !self.is_whole();
        if is_cut {
            self.excuse(excuses::ONE_WAY_CUT);
        }
        if is_cut || now < self.disturbed_at {
            self.checks.odd_since.clear();
            return;
        }
        let mut leaders: BTreeMap<(StationId, u8), (usize, bool, bool)> = BTreeMap::new();
        let mut with_queue = BTreeSet::new();
        let mut awake: BTreeMap<u8, usize> = BTreeMap::new();
        for (host, part) in self.hosts.iter().zip(&self.parts) {
            let counts = host.is_awake(now) && !host.watch.is_done;
            *awake.entry(*part).or_default() += usize::from(counts);
        }
        for (number, host) in self
            .hosts
            .iter()
            .enumerate()
            .filter(|(_, host)| host.is_awake(now))
        {
            let key = (host.engine.node().config().station, self.parts[number]);
            let backs_off = host
                .watch
                .stepped_down_at
                .is_some_and(|at| now < at + 20_000_000);
            let entry = leaders.entry(key).or_default();
            if host.engine.node().term().is_some() {
                // A node that is announcing the end of the station counts too: it no longer leads, but no other node needs to claim.
                entry.0 += 1;
            } else if host.engine.node().followed_term().is_some()
                && host.engine.node().config().standby
            {
                entry.1 = true;
                if *host.engine.node().plan().origin() != Origin::Empty {
                    with_queue.insert(key);
                }
                entry.2 |= backs_off;
                entry.0 += usize::from(host.watch.is_solo);
            }
        }
        let mut broken = Vec::new();
        // The partitions in which some node follows a term other than the leader's.
        let strays: BTreeSet<(StationId, u8)> = self
            .hosts
            .iter()
            .enumerate()
            .filter(|(number, host)| {
                let (station, part) = (host.engine.node().config().station, self.parts[*number]);
                let term = host.engine.node().followed_term();
                let astray = |leader: usize| {
                    let other = self.hosts[leader].engine.node();
                    let same = other.config().station == station && self.parts[leader] == part;
                    let terms = (
                        term.map(|term| term.short()),
                        other.term().map(|term| term.short()),
                    );
                    same && self.hosts[leader].is_awake(now) && terms.0 != terms.1
                };
                host.is_awake(now) && term.is_some() && self.leaders().into_iter().any(astray)
            })
            .map(|(number, host)| (host.engine.node().config().station, self.parts[number]))
            .collect();
        let odd = &mut self.checks.odd_since;
        odd.retain(|key, _| leaders.contains_key(key));
        for (key, (count, may_claim, backs_off)) in leaders {
            let may_claim = may_claim && awake[&key.1] >= usize::from(self.quorum);
            if (count == 1 || count == 0 && !may_claim) && !strays.contains(&key) {
                odd.remove(&key);
                continue;
            }
            let entry = odd.entry(key).or_insert((count, now));
            let bound = match (count, is_lossy) {
                (0, false) => 1_300_000,
                (1, false) if entry.0 == 0 => 1_300_000, // just elected
                (2.., false) if self.healed && self.network.delay_us.1 < 5_000 => 350_000,
                (_, false) => 1_050_000,
                (_, true) if self.network.loss_permille <= 50 && self.network.bursts == 0 => {
                    3_000_000
                }
                (_, true) => 8_000_000,
            };
            let waits_for_queue = entry.0 == 0 && !with_queue.contains(&key);
            let bound = bound
                + if waits_for_queue { NO_QUEUE_US } else { 0 }
                + if backs_off && count == 0 {
                    6_000_000
                } else {
                    0
                };
            // Without multicast, leaders find each other by a broadcast that is sent once a second.
            let bound = bound
                + if self.multicast.is_empty() {
                    0
                } else {
                    1_000_000
                };
            if now.saturating_sub(entry.1) > bound {
                broken.push((key, count));
                entry.1 = now + 60_000_000;
            }
        }
        for ((_, part), count) in broken {
            self.violate(
                "L3",
                format!("part {part} has {count} leaders, or not everybody follows"),
            );
        }
        for number in 0..self.hosts.len() {
            let host = &self.hosts[number];
            let plays = matches!(host.engine.node().state(), Some(State::Playing))
                && host.engine.node().term().is_some();
            let place = place(host.engine.node(), host.engine.node().next());
            let holds = place.is_some_and(|(track, k)| host.shelf.packet(track, k).is_some());
            let since = host
                .watch
                .own_media_at
                .max(host.watch.disturbed_at.unwrap_or(0));
            if !holds {
                // A leader that lacks the frame cannot be blamed for not sending it.
                self.hosts[number].watch.own_media_at = since.max(now);
            } else if host.is_awake(now) && plays && now > since + 350_000 {
                self.hosts[number].watch.own_media_at = now + 60_000_000;
                let node = self.hosts[number].engine.node();
                let (next, run) = (node.next(), node.plan().timeline.last_run());
                self.violate(
                    "L3",
                    format!("{number} leads and does not send frame {next} of {run:?}"),
                );
            }
        }
    }
}
