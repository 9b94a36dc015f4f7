//! Tests of tracks that one node supplies and another plays.

use super::*;
use crate::station::queue::MAX_PLAYED;
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::asset::Asset;
use lanradio_wire::election::Succession;

/// The last heartbeat of `leader`, changed to announce an HTTP port.
fn last_beat(leader: &Bench) -> Heartbeat {
    let (_, mut beat) = leader.beats().pop().unwrap();
    beat.succession.http_port = 8_080;
    beat
}

/// Delivers the last heartbeat and the plan of `leader` to `joiner`.
fn joins(joiner: &mut Bench, leader: &mut Bench) {
    let beat = last_beat(leader);
    joiner.hear(&beat);
    joiner.fetch_plan(leader, joiner.now);
    joiner.wake(joiner.now + Duration::from_millis(1));
}

fn proposals(bench: &Bench) -> Vec<Vec<u8>> {
    let proposed = bench.log.iter().filter_map(|(_, output)| match output {
        NodeOutput::Propose { bytes, .. } => Some(bytes.clone()),
        _ => None,
    });
    proposed.collect()
}

/// Delivers a hello from `joiner` to `leader`.
fn meets(leader: &mut Bench, joiner: &Bench) {
    let config = joiner.node.config();
    let hello = Message::Hello(hello_of(
        config.node,
        Some(leader.node.config().station),
        Default::default(),
    ));
    let now = leader.now;
    leader.node.handle_control(addr(8), &hello, now, now);
}

fn leader() -> Bench {
    let config = Config {
        node: NodeId(1 << 32),
        station: StationId(7),
        ..config()
    };
    let mut leader = Bench::with_tracks(config, &[100]);
    leader.run_until(at_ms(100));
    leader
}

#[test]
fn a_sender_that_joins_stays_until_its_tracks_were_planned_and_played() {
    let mut leader = leader();
    let mut joiner = Bench::new(config(), at_ms(100));
    joiner.add(5);
    joiner.finish(5, 60);
    joiner.node.set_listing(false);
    joins(&mut joiner, &mut leader);
    assert!(!joiner.node.has_followed_to_own_end(), "not even known");
    let bytes = proposals(&joiner).pop().unwrap();
    let now = leader.now;
    let refused = leader.node.handle_proposal(&bytes, now);
    assert_eq!(refused, Err(ProposalError::Stranger), "no hello yet");
    meets(&mut leader, &joiner);
    // A proposal can arrive twice.
    for _ in 0..2 {
        leader.node.handle_proposal(&bytes, leader.now).unwrap();
    }
    leader.stock(5, 60);
    leader.run_until(at_ms(200));
    let before = proposals(&joiner).len();
    joins(&mut joiner, &mut leader);
    joiner.wake(joiner.now + Duration::from_secs(1));
    assert_eq!(proposals(&joiner).len(), before, "it is known");
    assert!(!joiner.node.has_followed_to_own_end(), "not played");
    leader.run_until(at_ms(3_150));
    joins(&mut joiner, &mut leader);
    assert!(!joiner.node.has_followed_to_own_end(), "not to its end");
    leader.run_until(at_ms(10_000));
    let sent = leader.media();
    assert_eq!((sent.len(), sent[100].track, sent[159].k), (160, 5, 59));
}

#[test]
fn a_leader_that_is_deposed_does_not_propose_what_it_has_played() {
    // The queue remembers only the last `MAX_PLAYED` played songs.
    let mut tracks = vec![1; MAX_PLAYED + 1];
    tracks.extend([700, 100, 2_000]);
    let mut bench = Bench::with_tracks(config(), &tracks);
    bench.run_until(at_ms(17_000));
    assert_eq!(bench.node.plan().queue().get(song(0)), None, "forgotten");
    let mut beat = last_beat(&bench);
    let mine = beat.term;
    beat.term = Term {
        counter: 2,
        leader: NodeId(9 << 32),
    };
    beat.succession = Succession {
        over: Some(mine),
        http_port: 8_080,
        ..beat.succession
    };
    bench.hear(&beat);
    assert_eq!(bench.node.followed_term(), Some(beat.term));
    bench.wake(bench.now + Duration::from_millis(1));
    assert!(proposals(&bench).is_empty());
    assert!(!bench.node.has_followed_to_own_end());
}

/// The configuration of a node from which others can copy.
fn reachable() -> Config {
    Config {
        http_port: 8_080,
        ..config()
    }
}

/// Runs both nodes for 700 ms, with `joiner` receiving the heartbeats and plans of `leader`.
fn run(leader: &mut Bench, joiner: &mut Bench) {
    for _ in 0..7 {
        leader.run_until(leader.now + Duration::from_millis(100));
        joiner.wake(joiner.now + Duration::from_millis(99));
        joins(joiner, leader);
    }
}

#[test]
fn joining_sender_leaves_once_its_tracks_are_safe() {
    let mut leader = leader();
    let mut joiner = Bench::new(reachable(), at_ms(100));
    joiner.add(5);
    joiner.grow(5, 30);
    joins(&mut joiner, &mut leader);
    joiner.node.handle_leave(joiner.now);
    run(&mut leader, &mut joiner);
    assert!(
        joiner.node.is_leaving() && !joiner.is_done(),
        "still encoded"
    );
    joiner.finish(5, 60);
    joiner.node.set_listing(false);
    run(&mut leader, &mut joiner);
    let bytes = proposals(&joiner).pop().unwrap();
    meets(&mut leader, &joiner);
    leader.node.handle_proposal(&bytes, leader.now).unwrap();
    let music = joiner.node.uncopied_music(&joiner.shelf);
    assert!(!joiner.is_done() && music == Duration::from_millis(1_200));
    leader.stock(5, 60);
    run(&mut leader, &mut joiner);
    let safe = joiner.events().into_iter().find_map(|event| match event {
        Event::Safe { song, nodes, .. } => Some((song, nodes)),
        _ => None,
    });
    assert_eq!(safe, Some((song(5), 1)));
    assert!(joiner.is_done());
}

#[test]
fn a_sender_that_joins_and_is_asked_to_leave_twice_leaves_at_once() {
    let mut leader = leader();
    let mut joiner = Bench::new(reachable(), at_ms(100));
    joiner.add(5);
    joins(&mut joiner, &mut leader);
    joiner.node.handle_leave(joiner.now);
    assert!(joiner.node.is_leaving());
    joiner.node.handle_leave(joiner.now);
    joiner.wake(joiner.now + Duration::from_millis(1));
    assert!(joiner.is_done());
}

/// The hello of a node that follows the station of these tests.
fn hello(node: NodeId) -> Message {
    Message::Hello(hello_of(node, Some(StationId(7)), Default::default()))
}

#[test]
fn node_cannot_end_the_track_of_another() {
    let (me, other, third) = (NodeId(1 << 32), NodeId(5 << 32), NodeId(6 << 32));
    let config = Config {
        node: me,
        station: StationId(7),
        ..config()
    };
    let mut leader = Bench::new(config, START);
    leader.add(0);
    leader.grow(0, 200);
    leader.run_until(at_ms(1_000));
    let now = leader.now;
    for node in [other, third] {
        leader.node.handle_control(addr(5), &hello(node), now, now);
    }
    leader
        .is_offered(&[encoded_entry(other, 5, None)], false)
        .unwrap();
    let before = leader.node.plan().queue().snapshot();
    for (forger, n) in [(third, 0), (me, 0), (third, 5), (me, 5)] {
        let result = leader.is_offered(&[encoded_entry(forger, n, Some(1))], false);
        // A restarted sender may ask for the entry of another node, so the planner decides about that.
        let is_malformed = forger == me;
        assert_eq!(
            matches!(result, Err(ProposalError::Malformed(_))),
            is_malformed
        );
    }
    assert_eq!(leader.node.plan().queue().snapshot(), before);
    assert_eq!(leader.node.rejected()["submission_malformed"], 2);
    leader.finish(0, 200);
    leader.node.set_listing(false);
    leader.stock(5, 60);
    leader
        .is_offered(&[encoded_entry(other, 5, Some(60))], false)
        .unwrap();
    leader.run_until(at_ms(10_000));
    assert_eq!(leader.indices(), (0..260).collect::<Vec<_>>());
}

#[test]
fn a_track_is_copied_from_its_owner_on_the_interface_that_leads_there() {
    let owner = NodeId(5 << 32);
    let readiness = TakeoverReadiness {
        http_port: 5_011,
        ..Default::default()
    };
    let hello = Message::Hello(hello_of(owner, Some(StationId(7)), readiness));
    let mut leader = leader();
    let (now, from) = (leader.now, "[fe80::5%3]:5010".parse().unwrap());
    leader.node.handle_control(from, &hello, now, now);
    let theirs = [encoded_entry(owner, 5, Some(60))];
    leader.is_offered(&theirs, false).unwrap();
    leader.run_until(now + Duration::from_secs(1));
    let asked = leader.log.iter().find_map(|(_, output)| match output {
        NodeOutput::Fetch(Fetch::Frames { from, .. }) => Some(from.to_string()),
        _ => None,
    });
    assert_eq!(asked.as_deref(), Some("[fe80::5%3]:5011"));
}

#[test]
fn artwork_is_copied_once_its_song_could_begin_and_skipped_if_nobody_has_it() {
    let owner = NodeId(5 << 32);
    let readiness = TakeoverReadiness {
        http_port: 5_011,
        ..Default::default()
    };
    let hello = Message::Hello(hello_of(owner, Some(StationId(7)), readiness));
    let mut leader = leader();
    let now = leader.now;
    leader.node.handle_control(addr(5), &hello, now, now);
    let artwork = ArtworkRef::of(b"picture").unwrap();
    let mut theirs = encoded_entry(owner, 5, Some(900));
    theirs.label.artwork = Some(artwork);
    leader.is_offered(&[theirs], false).unwrap();
    let asked = |leader: &mut Bench, came| {
        leader.node.handle_frames(came, None, leader.now);
        leader.run_until(leader.now + Duration::from_millis(110));
        let asked = leader
            .log
            .iter()
            .rev()
            .find_map(|(_, output)| match output {
                NodeOutput::Fetch(Fetch::Frames { asset, first, .. }) => Some((*asset, *first)),
                _ => None,
            });
        asked.unwrap()
    };
    assert_eq!(asked(&mut leader, false), (Asset::Audio(track(5)), 0));
    leader.stock(5, 249);
    assert_eq!(asked(&mut leader, true), (Asset::Audio(track(5)), 249));
    leader.stock(5, 500);
    for _ in 0..3 {
        assert_eq!(asked(&mut leader, true), (Asset::Artwork(artwork.id), 0));
        leader.node.handle_frames(false, None, leader.now);
    }
    assert_eq!(asked(&mut leader, false), (Asset::Audio(track(5)), 500));
    leader.stock(5, 700);
    assert_eq!(asked(&mut leader, true), (Asset::Audio(track(5)), 700));
}

#[test]
fn a_track_is_not_shorter_than_what_was_sent_of_it() {
    let owner = NodeId(5 << 32);
    let mut leader = leader();
    let now = leader.now;
    // The owner counts as present only while it sends hellos.
    leader.node.handle_control(addr(5), &hello(owner), now, now);
    leader
        .is_offered(&[encoded_entry(owner, 5, None)], false)
        .unwrap();
    leader.stock(5, 600);
    for ms in (100..8_000).step_by(500) {
        let now = leader.now;
        leader.node.handle_control(addr(5), &hello(owner), now, now);
        leader.run_until(at_ms(ms));
    }
    let sent = leader.indices().len();
    assert!(sent > 300, "{sent}");
    let entries = [
        encoded_entry(owner, 5, Some(10)),
        encoded_entry(owner, 6, Some(60)),
    ];
    leader.stock(6, 60);
    leader.is_offered(&entries, false).unwrap();
    leader.run_until(at_ms(20_000));
    let indices = leader.indices();
    assert_eq!(indices, (0..indices.len() as u64).collect::<Vec<_>>());
    let media = leader.media();
    let of_next: Vec<_> = media.iter().filter(|sent| sent.track == 6).collect();
    assert!(of_next.iter().map(|sent| u64::from(sent.k)).eq(0..60));
    assert!(leader.is_done());
}

#[test]
fn joints_that_nobody_has_are_given_up_when_a_sender_waits_to_leave() {
    let owner = NodeId(5 << 32);
    let mut leader = leader();
    let now = leader.now;
    leader.node.handle_control(addr(5), &hello(owner), now, now);
    let mut entries = [5, 6].map(|n| encoded_entry(owner, n, Some(60)));
    entries[1].packets.as_mut().unwrap().follows = Some(track(5));
    entries[0].packets.as_mut().unwrap().has_ending = true;
    leader.stock(5, 60);
    leader.stock(6, 60);
    leader.is_offered(&entries, false).unwrap();
    leader.run_until(at_ms(600));
    assert_eq!(
        leader.node.ctx.session.held_to,
        Some(track(5)),
        "the rest may come"
    );
    leader.is_offered(&entries, true).unwrap();
    leader.run_until(at_ms(1_100));
    assert_eq!(leader.node.ctx.session.held_to, Some(track(6)));
}

#[test]
fn empty_track_does_not_affect_other_tracks() {
    let owner = NodeId(5 << 32);
    let mut leader = leader();
    let now = leader.now;
    leader.node.handle_control(addr(5), &hello(owner), now, now);
    leader
        .is_offered(&[encoded_entry(owner, 5, None)], false)
        .unwrap();
    leader.stock(5, 600);
    leader.run_until(at_ms(500));
    leader
        .is_offered(&[encoded_entry(owner, 5, Some(0))], false)
        .unwrap();
    leader.run_until(at_ms(10_000));
    assert_eq!(leader.indices(), (0..100).collect::<Vec<_>>());
}

/// Returns a sender with a 60-frame file that has followed `leader` to the end of its programme, unable to reach its API.
fn sender_without_api_access(leader: &mut Bench) -> Bench {
    let mut joiner = Bench::new(reachable(), at_ms(100));
    joiner.add(5);
    joiner.finish(5, 60);
    joiner.node.set_listing(false);
    while !matches!(leader.node.state(), Some(State::Over(_))) {
        let (_, beat) = leader.beats().pop().unwrap();
        joiner.hear(&beat);
        leader.run_until(leader.now + Duration::from_millis(100));
        joiner.run_until(leader.now);
    }
    assert!(joiner.node.followed_term().is_some() && joiner.media().is_empty());
    joiner
}

#[test]
fn sender_that_cannot_reach_the_leader_warns_and_founds_the_next_station() {
    let config = Config {
        node: NodeId(1 << 32),
        station: StationId(7),
        ..config()
    };
    let mut leader = Bench::with_tracks(config, &[200]);
    leader.run_until(at_ms(100));
    let mut joiner = sender_without_api_access(&mut leader);
    joiner.hear(&leader.beats().pop().unwrap().1);
    assert!(joiner.node.is_founding());
    joiner.run_until(joiner.now + Duration::from_secs(10));
    assert_ne!(joiner.node.config().station, StationId(7));
    let sent: Vec<_> = joiner
        .media()
        .iter()
        .map(|sent| (sent.track, sent.k))
        .collect();
    assert_eq!(sent, (0..60).map(|k| (5, k)).collect::<Vec<_>>());
    let said = joiner.warnings();
    assert!(
        said.len() == 1 && said[0].contains("this computer cannot reach"),
        "{said:?}"
    );
    assert!(joiner.is_done());
}

#[test]
fn sender_that_cannot_reach_the_leader_founds_nothing_after_a_stop() {
    let mut leader = leader();
    let mut joiner = sender_without_api_access(&mut leader);
    let (_, mut beat) = leader.beats().pop().unwrap();
    beat.state = State::Over(EndReason::Stopped);
    joiner.hear(&beat);
    assert!(!joiner.node.is_founding() && joiner.node.followed_term().is_none());
}

#[test]
fn a_leader_that_was_away_until_its_songs_had_been_played_does_not_play_them_again() {
    let mut bench = Bench::with_tracks(config(), &[200, 100]);
    bench.run_until(at_ms(1_000));
    let mut beat = last_beat(&bench);
    beat.term = Term {
        counter: 2,
        leader: NodeId(9 << 32),
    };
    beat.state = State::Over(EndReason::Ended);
    bench.hear(&beat);
    assert!(!bench.node.is_founding() && bench.node.term().is_none());
}
