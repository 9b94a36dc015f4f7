//! The clip protocol in virtual time, on a network that loses, repeats and reorders datagrams, between clocks that differ.

use std::collections::BTreeMap;
use std::time::Duration;

use proptest::prelude::*;

use super::*;
use crate::station::mix::MAX_VOICES;
use crate::station::random::Random;
use lanradio_wire::site::clip::{MAX_FRAMES, Outcome, Plan, Progress, Sound, State, WINDOW};
use lanradio_wire::site::{Body, Packet, SiteId};
use lanradio_wire::time::ClockMap;

const SECOND: u64 = 1_000_000;
const FRAME_US: u64 = 20_000;
const A: TrackId = TrackId([9; 16]);
const B: TrackId = TrackId([5; 16]);
const C: TrackId = TrackId([1; 16]);

struct Host {
    clips: Clips,
    /// Maps true time to this host's time.
    clock: ClockMap,
    is_up: bool,
    heard: BTreeMap<TrackId, Heard>,
    /// Its outputs as an announcer.
    reports: Vec<Output>,
}

/// What a room's mixer was given for one clip.
#[derive(Default)]
struct Heard {
    packets: Vec<Vec<u8>>,
    clock: Option<ClockMap>,
    /// How long before its start the clip was first scheduled.
    notice_us: Option<i64>,
    /// In true time.
    began: Vec<u64>,
    ended: Vec<(Outcome, u64)>,
}

struct World {
    hosts: Vec<Host>,
    /// True time.
    now: u64,
    /// Datagrams in flight as sender, receiver and message, keyed by arrival time and a random tie-breaker.
    in_flight: BTreeMap<(u64, u64), (usize, usize, Message)>,
    loss_percent: u64,
    /// Datagrams to the last host are held back until the next multiple of this time, as by an access point for a station that sleeps.
    wakes_every_us: u64,
    random: Random,
    /// The number of datagrams with audio packets that were sent to each host.
    data_to: Vec<usize>,
}

fn peer(host: usize) -> Peer {
    Peer {
        process: NodeId(host as u64),
        addr: ([10, 0, 0, host as u8], 5_004).into(),
    }
}

fn packets(frames: std::ops::Range<u32>) -> Vec<Vec<u8>> {
    frames
        .map(|k| k.to_be_bytes().repeat(60 + k as usize % 40))
        .collect()
}

impl Host {
    fn time(&self, now: u64) -> Instant {
        Instant::from_micros(self.clock.shown_us(Instant::from_micros(now)) as u64)
    }
}

impl World {
    fn new(hosts: usize, loss_percent: u64, seed: u64) -> World {
        let mut random = Random::new(seed);
        let host = |n| {
            let (zero, skew_ppm) = (
                random.within(SECOND..=1 << 40),
                random.within(0..=300) as f64 - 150.0,
            );
            let mut clips = Clips::new(peer(n).process);
            clips.set_playback(Playback::default());
            Host {
                clips,
                clock: ClockMap::new(Instant::default(), zero as f64, skew_ppm),
                is_up: true,
                heard: BTreeMap::new(),
                reports: Vec::new(),
            }
        };
        World {
            hosts: (0..hosts).map(host).collect(),
            now: 0,
            in_flight: BTreeMap::new(),
            loss_percent,
            wakes_every_us: 1,
            random,
            data_to: vec![0; hosts],
        }
    }

    /// Announces a recording or, unless `is_last`, the start of a live microphone clip.
    fn announce(&mut self, from: usize, id: TrackId, rooms: &[usize], frames: u32, is_last: bool) {
        let host = &mut self.hosts[from];
        let peers: Vec<Peer> = rooms.iter().copied().map(peer).collect();
        host.clips.announce(id, &peers, host.time(self.now));
        host.clips.extend(id, packets(0..frames), is_last);
    }

    fn cancel(&mut self, from: usize, only: Option<TrackId>) {
        let host = &mut self.hosts[from];
        host.clips
            .cancel(self.random.bits(), only, host.time(self.now));
    }

    fn run(&mut self, us: u64) {
        let until = self.now + us;
        loop {
            let hosts = self.hosts.iter().enumerate().filter(|(_, host)| host.is_up);
            let timers = hosts.filter_map(|(n, host)| {
                Some((
                    host.clock
                        .local(host.clips.poll_timeout()?.as_micros())
                        .as_micros(),
                    Some(n),
                ))
            });
            let arrival = self.in_flight.keys().next().map(|(at, _)| (*at, None));
            let Some((at, timer)) = timers.chain(arrival).min().filter(|(at, _)| *at <= until)
            else {
                self.now = until;
                return;
            };
            self.now = self.now.max(at);
            let n = timer.unwrap_or_else(|| {
                let (_, (from, to, message)) = self.in_flight.pop_first().unwrap();
                let host = &mut self.hosts[to];
                let now = host.time(self.now);
                if host.is_up {
                    host.clips.handle_message(peer(from), message, now, now);
                }
                to
            });
            if self.hosts[n].is_up {
                self.turn(n);
            }
        }
    }

    fn turn(&mut self, n: usize) {
        let now = self.hosts[n].time(self.now);
        self.hosts[n].clips.handle_timeout(now);
        while let Some(output) = self.hosts[n].clips.poll_output(now) {
            match output {
                Output::Send {
                    to: Some(to),
                    message,
                } => self.send(n, to.process.0 as usize, &message),
                Output::Send { to: None, message } => {
                    for to in (0..self.hosts.len()).filter(|to| *to != n) {
                        self.send(n, to, &message);
                    }
                }
                Output::Room(id, event) => {
                    let heard = self.hosts[n].heard.entry(id).or_default();
                    assert!(heard.ended.is_empty(), "{event:?} after the end");
                    match event {
                        RoomEvent::Prepare => {}
                        RoomEvent::Packets(packets) => heard.packets.extend(packets),
                        RoomEvent::Schedule { clock, .. } => {
                            heard.clock = Some(clock);
                            heard.notice_us.get_or_insert(-clock.shown_us(now));
                        }
                        RoomEvent::Began => heard.began.push(self.now),
                        RoomEvent::Ended(outcome) => heard.ended.push((outcome, self.now)),
                    }
                }
                report => self.hosts[n].reports.push(report),
            }
        }
    }

    fn send(&mut self, from: usize, to: usize, message: &Message) {
        if let Message::Packets { packets, .. } = message {
            assert!(packets.iter().map(Vec::len).sum::<usize>() <= 1_100);
            self.data_to[to] += 1;
        }
        let is_repeated = self.random.within(0..=99) < self.loss_percent;
        for is_copy in [false, true].into_iter().take(1 + usize::from(is_repeated)) {
            // Most datagrams are quick, some wait in a queue, and copies may be seconds late.
            let longest = match self.random.within(0..=9) {
                0 if is_copy => 8 * SECOND,
                0 | 1 => 20_000,
                _ => 600,
            };
            let mut at = self.now + self.random.within(200..=longest);
            if to == self.hosts.len() - 1 {
                at = at.next_multiple_of(self.wakes_every_us);
            }
            let key = (at, self.random.bits());
            if self.random.within(0..=99) >= self.loss_percent {
                self.in_flight.insert(key, (from, to, message.clone()));
            }
        }
    }

    fn run_until_begun(&mut self, room: usize, id: TrackId) {
        let limit = self.now + 20 * SECOND;
        while self.hosts[room]
            .heard
            .get(&id)
            .is_none_or(|heard| heard.began.is_empty())
        {
            assert!(self.now < limit, "it never begins");
            self.run(FRAME_US);
        }
    }

    /// The position that a room plays now.
    fn position_us(&self, room: usize, id: TrackId) -> i64 {
        let host = &self.hosts[room];
        host.heard[&id].clock.unwrap().shown_us(host.time(self.now))
    }

    fn spread_us(&self, rooms: &[usize], id: TrackId) -> i64 {
        let positions = || rooms.iter().map(|room| self.position_us(*room, id));
        positions().max().unwrap() - positions().min().unwrap()
    }

    fn outcome(&self, room: usize, id: TrackId) -> Outcome {
        self.hosts[room].heard[&id].ended[0].0
    }

    #[track_caller]
    fn assert_played_once(&self, room: usize, id: TrackId, frames: u32) {
        let heard = &self.hosts[room].heard[&id];
        assert_eq!(
            (heard.began.len(), self.outcome(room, id)),
            (1, Outcome::Played)
        );
        assert!(
            heard.packets == packets(0..frames),
            "room {room} has other packets"
        );
    }

    /// The outcomes that an announcer has reported, and whether the clip was cancelled.
    fn done(&self, from: usize, id: TrackId) -> (Vec<Option<Outcome>>, bool) {
        let done = self.hosts[from]
            .reports
            .iter()
            .find_map(|report| match report {
                Output::Done {
                    clip,
                    receipts,
                    is_cancelled,
                } if *clip == id => Some((
                    receipts.iter().map(|one| one.outcome).collect(),
                    *is_cancelled,
                )),
                _ => None,
            });
        done.expect("the announcer has not finished")
    }

    #[track_caller]
    fn assert_idle(&self) {
        let mut hosts = self.hosts.iter().filter(|host| host.is_up);
        assert!(hosts.all(|host| host.clips.poll_timeout().is_none()));
    }
}

#[test]
fn addressed_rooms_play_once_and_within_a_millisecond_despite_loss() {
    for seed in 0..12 {
        let mut world = World::new(5, 10 * (seed % 3), seed);
        let rooms = [0, 1, 2, 3];
        world.announce(0, A, &rooms, 1_500, true);
        world.run_until_begun(1, A);
        for _ in 0..29 {
            let spread_us = world.spread_us(&rooms, A);
            assert!(spread_us < 1_000, "seed {seed}: {spread_us} µs");
            world.run(SECOND);
        }
        world.run(12 * SECOND);
        for room in rooms {
            world.assert_played_once(room, A, 1_500);
        }
        assert_eq!(world.done(0, A), (vec![Some(Outcome::Played); 4], false));
        assert!(world.hosts[4].heard.is_empty() && world.data_to[4] == 0);
        world.assert_idle();
    }
}

/// A loudspeaker that is ready, and needs this many ms of notice.
fn speaker(lead_ms: u64) -> Playback {
    Playback {
        lead: Duration::from_millis(lead_ms),
        ..Playback::default()
    }
}

/// Announces a recording to rooms with these loudspeakers, and checks that each gets the notice that it needs. Returns the start in ms.
#[track_caller]
fn start_ms(mut world: World, speakers: [Playback; 2]) -> i64 {
    for (room, playback) in (1..).zip(speakers) {
        world.hosts[room].clips.set_playback(playback);
    }
    world.announce(0, A, &[1, 2], 100, true);
    world.run(SECOND / 20);
    for (room, playback) in (1..).zip(speakers) {
        let awake = speaker(playback.lead.as_millis() as u64);
        world.hosts[room].clips.set_playback(awake);
    }
    world.run(8 * SECOND);
    for (room, playback) in (1..).zip(speakers) {
        world.assert_played_once(room, A, 100);
        let notice_us = world.hosts[room].heard[&A].notice_us.unwrap();
        assert!(notice_us >= playback.lead.as_micros() as i64, "{notice_us}");
    }
    (world.now as i64 - world.position_us(1, A)) / 1_000
}

#[test]
fn clip_starts_as_soon_as_the_slowest_room_can_play_it() {
    for lead_ms in [340, 700] {
        let start_ms = start_ms(World::new(3, 0, 1), [speaker(120), speaker(lead_ms)]);
        assert!(start_ms < lead_ms as i64 + 260, "{start_ms}");
    }
}

#[test]
fn room_with_a_lossy_or_slow_link_learns_of_the_start_in_time() {
    for seed in 0..40 {
        start_ms(World::new(3, 20, seed), [speaker(340); 2]);
        let mut world = World::new(3, 0, seed);
        world.wakes_every_us = 100_000 + 5_000 * seed;
        start_ms(world, [speaker(340); 2]);
    }
}

#[test]
fn room_that_has_to_wake_up_gets_a_second() {
    let opening = Playback {
        sound: Sound::Opening,
        ..speaker(340)
    };
    let switching = Playback {
        is_amplifier_off: true,
        ..speaker(340)
    };
    for waking in [opening, switching] {
        let start_ms = start_ms(World::new(3, 0, 1), [speaker(340), waking]);
        assert!((1_000..1_150).contains(&start_ms), "{start_ms}");
    }
}

#[test]
fn a_delay_shifts_the_clip_and_a_negative_one_postpones_the_start() {
    let mut world = World::new(4, 0, 1);
    for (room, delay_us) in [(2, 40_000), (3, -4_000_000)] {
        world.hosts[room].clips.set_playback(Playback {
            delay_us,
            ..Playback::default()
        });
    }
    world.announce(0, A, &[1, 2, 3], 300, true);
    world.run_until_begun(1, A);
    for (room, delay_us) in [(2, 40_000), (3, -4_000_000)] {
        let behind_us = world.position_us(1, A) - world.position_us(room, A);
        assert!((behind_us - delay_us).abs() < 1_500, "{behind_us}");
    }
    world.run(10 * SECOND);
    world.assert_played_once(3, A, 300);
}

#[test]
fn simultaneous_clips_of_different_announcers_never_overlap() {
    for seed in 0..30 {
        let mut world = World::new(6, 10 * (seed % 3), seed);
        for (from, id, rooms) in [(0, A, [3, 4]), (1, B, [4, 5]), (2, C, [5, 3])] {
            world.announce(from, id, &rooms, 100, true);
        }
        world.run(25 * SECOND);
        for room in 3..6 {
            let heard: Vec<_> = world.hosts[room].heard.iter().collect();
            let [(x, first), (y, second)] = heard[..] else {
                panic!("seed {seed}: room {room} has {} clips", heard.len());
            };
            world.assert_played_once(room, *x, 100);
            world.assert_played_once(room, *y, 100);
            assert!(
                first.began[0].abs_diff(second.began[0]) > 2_400_000,
                "seed {seed}"
            );
        }
    }
}

#[test]
fn waiting_clips_play_in_the_order_of_their_arrival() {
    let mut world = World::new(4, 0, 1);
    for (from, id) in [A, B, C].into_iter().enumerate() {
        world.announce(from, id, &[3], 200, true);
        world.run(SECOND / 4);
    }
    world.run(20 * SECOND);
    let [a, b, c] = [A, B, C].map(|id| world.hosts[3].heard[&id].began[0]);
    for gap in [b - a, c - b] {
        assert!((4_400_000..4_700_000).contains(&gap), "{gap}");
    }
}

#[test]
fn recordings_that_have_arrived_outlive_their_announcer() {
    let mut world = World::new(3, 5, 2);
    world.announce(0, A, &[1, 2], 500, true);
    world.announce(0, B, &[1, 2], 100, true);
    world.run_until_begun(1, A);
    world.hosts[0].is_up = false;
    world.run_until_begun(1, B);
    assert!(world.spread_us(&[1, 2], B) < 10_000);
    world.run(5 * SECOND);
    for room in [1, 2] {
        world.assert_played_once(room, A, 500);
        world.assert_played_once(room, B, 100);
    }
    world.assert_idle();
}

#[test]
fn a_microphone_plays_while_it_records_and_ends_when_its_computer_dies() {
    for dies in [false, true] {
        let mut world = World::new(3, 10, 3);
        world.announce(0, A, &[1, 2], 1, false);
        for k in 1..400 {
            world.run(FRAME_US);
            world.hosts[0]
                .clips
                .extend(A, packets(k..k + 1), k == 399 && !dies);
        }
        assert!(world.position_us(1, A) > 6_500_000 && world.spread_us(&[1, 2], A) < 1_000);
        assert!(world.hosts[1].heard[&A].notice_us > Some(700_000));
        world.hosts[0].is_up = !dies;
        world.run(5 * SECOND);
        if dies {
            assert_eq!(world.outcome(1, A), Outcome::Incomplete);
        } else {
            world.assert_played_once(1, A, 400);
        }
        world.assert_idle();
    }
}

#[test]
fn a_dead_room_gets_no_packets_and_holds_nobody_up() {
    let mut world = World::new(3, 0, 4);
    world.hosts[2].is_up = false;
    world.announce(0, A, &[1, 2], 50, true);
    world.announce(0, B, &[2], 50, true);
    world.run(6 * SECOND);
    assert_eq!(world.done(0, A), (vec![Some(Outcome::Played), None], false));
    assert_eq!(world.done(0, B), (vec![None], false));
    assert_eq!(world.data_to[2], 0);
    world.assert_idle();
}

#[test]
fn a_room_that_returns_too_late_or_has_no_sound_reports_it() {
    let mut world = World::new(4, 0, 5);
    world.hosts[2].is_up = false;
    world.hosts[3].clips.set_playback(Playback {
        sound: Sound::Missing,
        ..Playback::default()
    });
    world.announce(0, A, &[1, 2, 3], 250, true);
    world.run_until_begun(1, A);
    let [Output::Accepted { failed, .. }] = &world.hosts[0].reports[..] else {
        panic!("{:?}", world.hosts[0].reports);
    };
    let expected = failed.iter().map(|one| (one.process.0, one.outcome));
    assert!(expected.eq([(2, None), (3, Some(Outcome::NoSound))]));
    world.run(2 * SECOND);
    world.hosts[2].is_up = true;
    world.run(5 * SECOND);
    let outcomes = [Outcome::Played, Outcome::Incomplete, Outcome::NoSound];
    assert_eq!(world.done(0, A).0, outcomes.map(Some));
}

#[test]
fn any_node_cancels_one_clip_or_all_and_later_clips_are_spared() {
    for seed in 0..10 {
        let mut world = World::new(4, 10, seed);
        world.announce(0, A, &[1, 2], 1_000, true);
        world.announce(0, B, &[1, 2], 1_000, true);
        world.run_until_begun(1, A);
        world.cancel(3, Some(A));
        world.run_until_begun(1, B);
        assert_eq!(world.done(0, A), (vec![Some(Outcome::Cancelled); 2], true));
        world.hosts[0].is_up = false;
        world.cancel(3, None);
        world.run(SECOND / 2);
        assert_eq!(
            [1, 2].map(|room| world.outcome(room, B)),
            [Outcome::Cancelled; 2]
        );
        let stopped = world.hosts[3].reports.iter().map(|report| match report {
            Output::Cancelled { clips, .. } => clips.clone(),
            other => panic!("{other:?}"),
        });
        assert_eq!(stopped.collect::<Vec<_>>(), [[A], [B]]);
        world.announce(3, C, &[1], 400, true);
        world.run(12 * SECOND);
        world.assert_played_once(1, C, 400);
    }
}

#[test]
#[ignore = "slow"]
fn a_hundred_rooms_play_a_clip_that_is_still_being_sent() {
    let mut world = World::new(101, 0, 6);
    let rooms = Vec::from_iter(1..=100);
    world.announce(0, A, &rooms, 400, true);
    world.run(SECOND);
    assert!(world.data_to.iter().sum::<usize>() <= 2_600);
    world.run(15 * SECOND);
    assert_eq!(world.done(0, A).0, [Some(Outcome::Played); 100]);
}

fn offer(clip: TrackId, round: u32, frames: Option<u32>, plan: Plan) -> Message {
    Message::Offer(Offer {
        clip,
        to: NodeId(1),
        round,
        sent_us: 0,
        ticket: u32::MAX,
        frames,
        plan,
    })
}

/// Gives a room a message, and returns the states that it answers with.
fn answers(room: &mut Clips, message: Message, now: Instant) -> Vec<State> {
    room.handle_message(peer(0), message, now, now);
    room.handle_timeout(now);
    let states = std::iter::from_fn(|| room.poll_output(now)).filter_map(|output| match output {
        Output::Send {
            message: Message::Status(status),
            ..
        } => Some(status.state),
        _ => None,
    });
    states.collect()
}

#[test]
fn a_flood_gets_few_answers_and_little_memory() {
    let mut room = World::new(2, 0, 0).hosts.remove(1).clips;
    let id = |n: u32| TrackId(u128::from(n).to_be_bytes());
    let at = |n: u32| Instant::from_micros(SECOND + u64::from(n) * 100);
    let flood =
        (0..10_000).flat_map(|n| answers(&mut room, offer(id(n), 1, None, Plan::Wait), at(n)));
    let states: Vec<State> = flood.collect();
    assert!(states.len() <= (ANSWERS_PER_SECOND + ANSWER_BURST + 1) as usize);
    assert_eq!(
        states
            .iter()
            .filter(|state| matches!(state, State::Open(_)))
            .count(),
        MAX_VOICES
    );

    let now = at(10_000);
    for clip in [id(0), id(1)] {
        for first in (0..MAX_FRAMES - WINDOW).step_by(WINDOW as usize) {
            let packets = vec![vec![0; 1_275]; WINDOW as usize];
            answers(
                &mut room,
                Message::Packets {
                    clip,
                    first,
                    packets,
                },
                now,
            );
        }
    }
    let later = now + Duration::from_millis(10);
    let second = answers(&mut room, offer(id(1), 2, None, Plan::Wait), later);
    assert_eq!(second, [State::Closed(Outcome::Busy)]);
}

fn any_message() -> impl Strategy<Value = Message> {
    let time = || prop_oneof![any::<u64>(), 0..9 * SECOND];
    let number = || prop_oneof![any::<u32>(), 0..70_u32];
    let play = (
        time(),
        prop_oneof![any::<i64>(), -99..99_i64],
        -1_000_000..=1_000_000,
    )
        .prop_map(|(at_us, position_us, skew_ppb)| Plan::Play {
            at_us,
            position_us,
            skew_ppb,
        });
    let plan = prop_oneof![Just(Plan::Wait), play];
    let clip = || prop::sample::select(vec![A, B]);
    let status = (number(), [time(), time(), time(), time(), time()], number());
    prop_oneof![
        (clip(), number(), prop::option::of(number()), plan)
            .prop_map(|(clip, round, frames, plan)| offer(clip, round, frames, plan)),
        (clip(), number(), 0..65_usize).prop_map(|(clip, first, count)| Message::Packets {
            clip,
            first,
            packets: vec![vec![1]; count],
        }),
        status.prop_map(
            |(round, [offered_us, arrived_us, sent_us, ahead, earliest_us], held)| {
                Message::Status(Status {
                    clip: C,
                    round,
                    offered_us,
                    arrived_us,
                    sent_us,
                    state: State::Open(Progress {
                        ticket: u32::MAX,
                        held,
                        ahead,
                        sound: Sound::Ready,
                        earliest_us: Some(earliest_us),
                        is_scheduled: false,
                    }),
                })
            }
        ),
    ]
}

proptest! {
    #[test]
    fn no_valid_message_causes_a_panic_or_keeps_a_node_busy(messages in prop::collection::vec(any_message(), 0..80)) {
        let mut node = World::new(2, 0, 0).hosts.remove(1).clips;
        let mut now = Instant::from_micros(SECOND);
        node.announce(C, &[peer(0)], now);
        node.extend(C, packets(0..70), true);
        for message in messages {
            let packet = Packet { site: SiteId::of(peer(0).addr), from: NodeId(0), body: Body::Clip(message.clone()) };
            now += Duration::from_millis(90);
            if Packet::parse(&packet.to_bytes()).is_ok() {
                answers(&mut node, message, now);
            }
        }
        for _ in 0..60 {
            now += Duration::from_secs(1);
            node.handle_timeout(now);
        }
        prop_assert_eq!(node.poll_timeout(), None);
    }
}
