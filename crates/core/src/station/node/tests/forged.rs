//! Tests that the music continues when somebody forges one or a few of the station's messages.

use super::*;
use lanradio_wire::election::{
    Confirm, MAX_LEAP, Offer, Round, Stale, TakeoverReadiness, VoteRequest,
};

/// A leader on air, and a standby that follows it. The leader's datagrams arrive a millisecond later.
struct Pair {
    leader: Bench,
    heir: Bench,
    heard: usize,
    /// The number of the heir's outputs that have been delivered to the leader.
    forwarded: usize,
    unicast: bool,
}

const LEADER: NodeId = NodeId(1 << 32);

impl Pair {
    fn new() -> Pair {
        Pair::with_unicast(true)
    }

    /// `unicast` says whether the leader's unicast reaches the heir.
    fn with_unicast(unicast: bool) -> Pair {
        let config = Config {
            node: LEADER,
            http_port: 8_080,
            ..config()
        };
        let leader = Bench::with_tracks(config.clone(), &[2_000]);
        let heir = Bench::new(
            Config {
                node: NODE,
                sends: false,
                ..config
            },
            START,
        );
        let mut pair = Pair {
            leader,
            heir,
            heard: 0,
            forwarded: 0,
            unicast,
        };
        pair.heir.stock(0, 2_000);
        pair.heir.node.follow(Some(STATION));
        pair.run_until(at_ms(1_000));
        pair
    }

    fn run_until(&mut self, until: Instant) {
        while self.leader.now < until {
            let now = self.leader.now + Duration::from_millis(1);
            self.leader.wake(now);
            self.heir.now = now;
            for (_, output) in self.leader.log.split_off(self.heard) {
                self.leader.log.push((now, output.clone()));
                self.heard += 1;
                self.deliver_to_heir(output);
            }
            self.heir.wake(now);
            for (_, output) in self.heir.log[self.forwarded..].iter().cloned() {
                match output {
                    NodeOutput::Control { message, .. } => {
                        self.leader.node.handle_control(addr(2), &message, now, now);
                    }
                    NodeOutput::Fetch(Fetch::Plan { request, .. }) => {
                        if let Some(plan) = self.leader.node.plan_bytes(request, now) {
                            self.heir
                                .node
                                .handle_plan(request.digest, &plan, now)
                                .unwrap();
                        }
                    }
                    _ => {}
                }
            }
            self.forwarded = self.heir.log.len();
            self.leader.drain();
        }
    }

    fn deliver_to_heir(&mut self, output: NodeOutput) {
        let now = self.heir.now;
        match output {
            NodeOutput::Control { to, message }
                if to.is_none_or(|to| self.unicast && to == addr(2)) =>
            {
                self.heir.node.handle_control(addr(1), &message, now, now);
            }
            NodeOutput::Media(frame) => {
                let packet = frame.packet();
                self.heir.node.handle_media(&packet, now, now);
            }
            _ => {}
        }
        self.heir.drain();
    }

    fn last_beat(&self) -> Heartbeat {
        self.leader.beats().pop().unwrap().1
    }

    /// Delivers a forged message to the heir.
    fn forge(&mut self, from: SocketAddr, message: &Message) {
        let now = self.heir.now;
        self.heir.node.handle_control(from, message, now, now);
        self.heir.drain();
    }

    fn forge_beat(&mut self, host: u8, change: impl FnOnce(&mut Heartbeat)) {
        let mut beat = self.last_beat();
        change(&mut beat);
        self.forge(addr(host), &Message::Heartbeat(Box::new(beat)));
    }

    /// Delivers a forged media packet to the heir, `ahead` frames after the one that the leader sends next.
    fn forge_media(&mut self, ahead: u64, term: Term, flags: Flags) {
        let index = self.leader.node.next().plus(ahead);
        let identity = (term.short(), PlanDigest(1), flags);
        let numbering = Numbering::of(STATION);
        let packet = MediaPacket::place(
            &numbering,
            index,
            Slot(index.0),
            false,
            identity,
            &[0, 0, 0, 0, 9],
        );
        let now = self.heir.now;
        self.heir.node.handle_media(&packet, now, now);
        self.heir.drain();
    }

    /// Runs for three more seconds, and asserts that nothing is disturbed: the leader leads, and the heir follows and confirms.
    fn assert_undisturbed(&mut self) {
        let frames = self.leader.node.frames_sent();
        let heir_log = self.heir.log.len();
        let until = self.leader.now + Duration::from_secs(3);
        self.run_until(until);
        assert_eq!(self.leader.node.frames_sent() - frames, 150);
        let term = self.leader.node.term();
        assert_eq!(self.heir.node.followed_term(), term);
        assert_eq!(self.leader.node.roster().heirs(), [NODE]);
        let outputs: Vec<_> = self.heir.log[heir_log..].iter().collect();
        let is_media = |output: &NodeOutput| matches!(output, NodeOutput::Media(_));
        assert!(
            !outputs.iter().any(|(_, output)| is_media(output)),
            "nothing to cover"
        );
        let confirmed = self.heir.node.ctx.voter.confirmed_at();
        assert!(confirmed.is_some_and(|at| until.since(at) < Duration::from_millis(200)));
    }

    fn rejected(&self, reason: &str) -> u64 {
        self.heir
            .node
            .rejected()
            .get(reason)
            .copied()
            .unwrap_or_default()
    }
}

fn highest(counter: u32) -> Term {
    Term {
        counter,
        leader: NodeId(9 << 32),
    }
}

#[test]
fn pair_without_a_forger_rejects_nothing() {
    let mut pair = Pair::new();
    pair.assert_undisturbed();
    assert!(pair.heir.node.rejected().is_empty() && pair.leader.node.rejected().is_empty());
}

#[test]
fn a_term_that_leaps_is_counted_and_forbids_no_claim() {
    for counter in [1 + MAX_LEAP + 1, u32::MAX] {
        let mut pair = Pair::new();
        let term = highest(counter);
        let station = STATION;
        let node = term.leader;
        for _ in 0..20 {
            pair.forge_beat(7, |beat| {
                beat.term = term;
                beat.succession.over = None;
            });
            pair.forge(
                addr(7),
                &Message::Stale(Stale {
                    station,
                    node,
                    term,
                }),
            );
            let ask = VoteRequest {
                station,
                node,
                term,
                attempt: 1,
                round: Round::Vote { counter },
                rank: 0,
                eligible: true,
                plan: PlanDigest(1),
                version: 1 << 40,
                quorum: 1,
            };
            pair.forge(addr(7), &Message::Ask(ask));
            pair.forge_media(0, term, Flags::default());
            pair.forge_media(0, term, Flags::COVER);
            pair.run_until(pair.leader.now + Duration::from_millis(50));
        }
        pair.assert_undisturbed();
        assert_eq!(pair.rejected("term_leap"), 100);
        assert_eq!(pair.heir.node.ctx.voter.counter(STATION), 0);
        let warnings = pair.heir.events();
        let warnings = warnings
            .iter()
            .filter(|event| matches!(event, Event::Warning(_)));
        assert_eq!(warnings.count(), 1, "once a minute is enough");
    }
}

#[test]
fn a_leader_does_not_follow_a_term_that_leaps_either() {
    let mut pair = Pair::new();
    let mine = pair.leader.node.term().unwrap();
    let term = highest(u32::MAX);
    let station = STATION;
    let node = term.leader;
    let now = pair.leader.now;
    let stale = Message::Stale(Stale {
        station,
        node,
        term,
    });
    let mut beat = pair.last_beat();
    beat.term = term;
    beat.succession.over = Some(mine);
    let beat = Message::Heartbeat(Box::new(beat));
    for message in [&stale, &beat] {
        pair.leader.node.handle_control(addr(7), message, now, now);
    }
    assert_eq!(pair.leader.node.term(), Some(mine));
    assert_eq!(pair.leader.node.rejected()["term_leap"], 2);
    pair.assert_undisturbed();
}

#[test]
fn stale_terms_within_reach_raise_the_term_once_a_second_at_most() {
    let mut pair = Pair::new();
    let mut counter = 1;
    for _ in 0..1_000 {
        let now = pair.leader.now;
        counter += MAX_LEAP - 1;
        let station = STATION;
        let term = highest(counter);
        let node = term.leader;
        let stale = Message::Stale(Stale {
            station,
            node,
            term,
        });
        pair.leader.node.handle_control(addr(7), &stale, now, now);
        pair.run_until(now + Duration::from_millis(1));
    }
    let raised = pair.leader.node.term().unwrap().counter;
    assert!(raised <= 1 + 2 * MAX_LEAP, "{raised}");
    pair.assert_undisturbed();
}

#[test]
fn a_heartbeat_that_leaps_does_not_make_the_true_ones_old() {
    let mut pair = Pair::new();
    for number in [u64::MAX, 10_000] {
        pair.forge_beat(1, |beat| {
            beat.number = number;
            beat.succession.heirs = vec![];
        });
    }
    assert_eq!(pair.rejected("heartbeat_number"), 2);
    pair.assert_undisturbed();
    // Two consecutive numbers are accepted, because a stalled leader may have sent many. Two real heartbeats then restore the count.
    for number in [1 << 60, (1 << 60) + 1] {
        pair.forge_beat(1, |beat| beat.number = number);
    }
    pair.assert_undisturbed();
}

#[test]
fn heartbeat_in_the_leaders_name_from_another_address_is_rejected() {
    for state in [State::Playing, State::Idle, State::Over(EndReason::Ended)] {
        let mut pair = Pair::new();
        let nobody = NodeId(77 << 32);
        pair.forge_beat(7, |beat| {
            beat.number += 1;
            beat.state = state;
            beat.plan = PlanDigest(5);
            beat.succession.heirs = vec![nobody];
            beat.succession.offer = Some(Offer {
                successor: nobody,
                first: beat.next,
                lease_until_us: None,
            });
        });
        assert_eq!(pair.rejected("heartbeat_sender"), 1);
        pair.assert_undisturbed();
    }
}

#[test]
fn a_leader_that_got_another_address_is_believed_with_its_second_heartbeat() {
    let mut pair = Pair::new();
    for more in [1, 2] {
        pair.forge_beat(3, |beat| beat.number += more);
    }
    let Role::Following(following) = &pair.heir.node.role else {
        panic!("it follows")
    };
    assert_eq!(following.addr, Some(addr(3)));
    assert_eq!(warnings(&pair), 0, "an honest change is no crime");
}

#[test]
fn behind_a_bridge_another_bridge_is_believed_with_its_first_heartbeat() {
    let mut pair = Pair::new();
    let mut asked_after = |bridge, more| {
        pair.forge_beat(bridge, |beat| {
            beat.number += more;
            beat.succession = beat.succession.bridged();
        });
        let Role::Following(following) = &pair.heir.node.role else {
            panic!("it follows")
        };
        following.addr
    };
    assert_eq!(asked_after(3, 1), Some(addr(1)), "the leader is here");
    assert_eq!(asked_after(3, 2), Some(addr(3)));
    assert_eq!(asked_after(4, 3), Some(addr(4)));
    assert_eq!(asked_after(3, 3), Some(addr(4)), "the same one again");
    assert_eq!(asked_after(5, 1 << 60), Some(addr(4)), "a leap");
}

fn warnings(pair: &Pair) -> usize {
    let events = pair.heir.events().into_iter();
    let warned = events.filter(|event| matches!(event, Event::Warning(_)));
    warned.count()
}

#[test]
fn repeated_impersonation_of_the_leader_is_reported_once() {
    let mut pair = Pair::new();
    for n in 0..5 {
        pair.forge_beat(7, |beat| beat.number += 1);
        pair.assert_undisturbed();
        assert_eq!(warnings(&pair), usize::from(n > 0), "after {n} before it");
    }
}

#[test]
fn heirs_that_name_nobody_are_forgotten_with_the_next_heartbeat() {
    let mut pair = Pair::new();
    pair.forge_beat(1, |beat| {
        beat.number += 1;
        beat.succession.heirs = (70..78).map(|id| NodeId(id << 32)).collect();
    });
    assert!(!pair.heir.node.roster().heirs().contains(&NODE));
    pair.assert_undisturbed();
}

#[test]
fn a_wrong_quorum_is_forgotten_with_the_next_heartbeat() {
    let mut pair = Pair::new();
    pair.forge_beat(1, |beat| {
        beat.number += 1;
        beat.succession.quorum = 1_000;
    });
    pair.assert_undisturbed();
    assert_eq!(pair.heir.node.station_quorum(), Some(1));
}

#[test]
fn frames_of_the_future_do_not_move_what_comes_next() {
    for flags in [Flags::default(), Flags::COVER, Flags::SOLO] {
        for ahead in [10, 100, 190, 400, 1 << 30] {
            let mut pair = Pair::new();
            let term = pair.leader.node.term().unwrap();
            pair.forge_media(ahead, term, flags);
            let next = pair.leader.node.next();
            assert!(pair.heir.node.play_position() <= next, "{flags:?} {ahead}");
            assert_eq!(pair.rejected("frame_too_early"), 1, "{flags:?} {ahead}");
            pair.assert_undisturbed();
        }
    }
}

#[test]
fn early_solo_frames_are_accepted_only_in_a_current_term_whose_leader_is_silent() {
    // The kind of frame, the leader's silence, the frames' term counter, and how many of the three frames are rejected.
    for (flags, silent_ms, counter, rejected) in [
        (Flags::SOLO, 100, 2, 1),
        (Flags::SOLO, 0, 2, 3),
        (Flags::SOLO, 100, 0, 3),
        (Flags::COVER, 100, 2, 3),
    ] {
        let mut pair = Pair::new();
        pair.heir.now += Duration::from_millis(silent_ms);
        for ahead in 50..53 {
            pair.forge_media(ahead, highest(counter), flags);
            pair.heir.now += FRAME / 2;
        }
        assert_eq!(
            pair.rejected("frame_too_early"),
            rejected,
            "{flags:?}, {silent_ms} ms, term {counter}"
        );
    }
}

#[test]
fn solo_frames_from_the_far_future_cause_at_most_a_buffer_of_covers() {
    // Frame by frame, a solo node would take minutes to skip the last of these distances.
    for ahead in [1_000, 1 << 36] {
        let mut pair = Pair::new();
        let term = pair.leader.node.term().unwrap();
        pair.heir.run_until(at_ms(1_400));
        let is_solo = |event: &Event| matches!(event, Event::Solo { .. });
        assert!(pair.heir.events().iter().any(is_solo));
        let before = pair.heir.log.len();
        for ahead in [ahead, ahead + 1] {
            pair.forge_media(ahead, term, Flags::SOLO);
        }
        pair.heir.wake(pair.heir.now);
        let outputs = pair.heir.log[before..].iter();
        let frames = outputs.filter(|(_, output)| matches!(output, NodeOutput::Media(_)));
        assert!(frames.count() <= 25, "{ahead}");
    }
}

#[test]
fn vote_request_to_a_solo_node_that_has_stalled_causes_at_most_a_buffer_of_covers() {
    let mut pair = Pair::new();
    let term = pair.leader.node.term().unwrap();
    pair.heir.run_until(at_ms(1_400));
    let before = pair.heir.log.len();
    pair.heir.wake(at_ms(11_400));
    pair.heir.now = at_ms(11_445);
    // A granted vote holds the covers back for a moment, which must not make old frames count as new.
    let ask = VoteRequest {
        station: STATION,
        node: NodeId(9 << 32),
        term,
        attempt: 1,
        round: Round::Vote { counter: 2 },
        rank: 0,
        eligible: true,
        plan: PlanDigest(1),
        version: 1 << 40,
        quorum: 1,
    };
    pair.forge(addr(7), &Message::Ask(ask));
    assert_eq!(pair.heir.node.ctx.voter.counter(STATION), 2);
    pair.heir.run_until(at_ms(11_465));
    let outputs = pair.heir.log[before..].iter();
    let frames = outputs.filter(|(_, output)| matches!(output, NodeOutput::Media(_)));
    assert_eq!(frames.count(), 25);
}

#[test]
fn new_leaders_first_heartbeat_is_rejected_if_too_far_ahead() {
    let ms = Duration::from_millis;
    // The leader falls silent, and another node claims to lead.
    for (ahead, believed) in [(1, true), (25, true), (60, false), (150, false)] {
        let mut pair = Pair::new();
        let next = pair.last_beat().next;
        let term = highest(2);
        let claims = |pair: &mut Pair, ahead: u64| {
            pair.heir.now += ms(60);
            pair.forge_beat(9, |beat| {
                beat.term = term;
                beat.number += ahead;
                beat.next = next.plus(ahead);
            });
            pair.heir.node.followed_term() == Some(term)
        };
        assert_eq!(claims(&mut pair, ahead), believed, "{ahead}");
        let refused = pair.rejected("frame_too_early");
        assert_eq!(refused, u64::from(!believed), "{ahead}");
        // A second, consistent claim is accepted, because it shows that the sender has advanced.
        assert!(claims(&mut pair, ahead + 3), "{ahead}");
    }
}

#[test]
fn flood_of_vote_requests_is_rate_limited() {
    let mut pair = Pair::new();
    let before = pair.heir.log.len();
    for attempt in 0..5_000 {
        let ask = VoteRequest {
            station: STATION,
            node: NodeId(9 << 32),
            term: highest(1),
            attempt,
            round: Round::PreVote,
            rank: 0,
            eligible: true,
            plan: PlanDigest(1),
            version: 1,
            quorum: 1,
        };
        pair.forge(addr(7), &Message::Ask(ask));
    }
    let answers = pair.heir.log.len() - before;
    assert!(answers <= MAX_REPLIES_PER_SECOND + 1, "{answers}");
    assert!(pair.rejected("answer_flood") >= 4_000);
    pair.assert_undisturbed();
}

#[test]
fn confirmations_from_unknown_nodes_add_no_supporters() {
    let mut pair = Pair::new();
    let now = pair.leader.now;
    let term = pair.leader.node.term().unwrap();
    for id in 0..5_000 {
        let confirm = Confirm {
            station: STATION,
            node: NodeId(id << 32 | 5),
            term,
            number: 1,
            plan: PlanDigest(1),
            standing: TakeoverReadiness::default(),
            accepts: None,
        };
        pair.leader
            .node
            .handle_control(addr(7), &Message::Confirm(confirm), now, now);
    }
    assert_eq!(pair.leader.node.rejected()["confirm_stranger"], 5_000);
    assert_eq!(
        pair.leader
            .node
            .role
            .leader()
            .unwrap()
            .supporters(&pair.leader.node.ctx),
        1
    );
    pair.assert_undisturbed();
}

#[test]
fn joiner_misled_by_a_forged_leader_finds_the_real_one() {
    let mut pair = Pair::new();
    let mut late = Bench::new(
        Config {
            node: NodeId(3 << 32),
            sends: false,
            ..config()
        },
        pair.leader.now,
    );
    late.node.follow(Some(STATION));
    let mut beat = pair.last_beat();
    beat.term = highest(u32::MAX);
    late.hear(&beat);
    assert_eq!(late.node.followed_term(), Some(beat.term));
    let mut forwarded = 0;
    while pair.leader.now < at_ms(1_600) {
        let now = pair.leader.now + Duration::from_millis(1);
        let beats = pair.leader.log.len();
        pair.run_until(now);
        late.now = now;
        for (_, output) in pair.leader.log[beats..].iter().cloned() {
            if let NodeOutput::Control { message, .. } = output {
                late.node.handle_control(addr(1), &message, now, now);
            }
        }
        late.wake(now);
        for (_, output) in late.log.split_off(forwarded) {
            if let NodeOutput::Control { message, .. } = &output {
                pair.leader.node.handle_control(addr(3), message, now, now);
            }
            late.log.push((now, output));
            forwarded += 1;
        }
    }
    assert_eq!(late.node.followed_term(), pair.leader.node.term());
}

#[test]
fn heir_without_clock_sync_reports_that_it_is_not_eligible() {
    for unicast in [false, true] {
        let mut pair = Pair::with_unicast(unicast);
        pair.assert_undisturbed();
        let readiness = pair
            .leader
            .node
            .roster()
            .get(NODE)
            .expect("the heir")
            .readiness;
        assert_eq!(readiness.eligible, unicast, "{readiness:?}");
        assert!(readiness.complete, "it holds everything");
        assert_eq!(pair.heir.node.clock_estimate().is_some(), unicast);
    }
}

/// A hello of a node that follows the station and says that it could take over at once.
fn hello(id: u64) -> Message {
    Message::Hello(hello_of(
        NodeId(id),
        Some(STATION),
        TakeoverReadiness {
            standby: true,
            eligible: true,
            complete: true,
            priority: i16::MAX,
            age_s: u32::MAX,
            http_port: 1,
            by_unicast: false,
            notice_frames: None,
        },
    ))
}

#[test]
fn a_crowd_of_hellos_fills_the_roster_and_no_more() {
    let mut pair = Pair::new();
    pair.assert_undisturbed();
    let mut id = 1_000;
    for _ in 0..100 {
        let now = pair.leader.now;
        for _ in 0..1_000 {
            id += 1;
            let from = SocketAddr::from(([192, 0, (id % 251) as u8, (id % 241) as u8], 40_000));
            let message = hello(id << 32 | 1);
            pair.leader.node.handle_control(from, &message, now, now);
            pair.forge(from, &message);
        }
        let until = now + Duration::from_millis(20);
        pair.run_until(until);
        assert!(pair.leader.node.roster().get(NODE).is_some());
        assert!(pair.leader.node.roster().len() <= crate::station::roster::MAX_NODES);
    }
    assert!(pair.leader.node.rejected()["roster_full"] > 90_000);
}

#[test]
fn a_heartbeat_from_the_future_moves_no_clock() {
    for far_us in [2_000_000, 1 << 53] {
        let mut pair = Pair::new();
        pair.forge_beat(1, |beat| {
            beat.number += 1;
            beat.sent_at_us += far_us;
            beat.state = State::Idle;
        });
        assert_eq!(pair.rejected("heartbeat_clock"), 1);
        pair.assert_undisturbed();
    }
}
