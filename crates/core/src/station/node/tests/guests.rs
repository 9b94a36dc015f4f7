//! Tests of tracks that play once within a loop.

use super::*;
use crate::station::hints::Turns;

const LEADER: NodeId = NodeId(1 << 32);

/// A station with a loop of tracks 0 and 1, and a sender of track 5 that heard of it.
fn loop_and_guest(looped: bool) -> (Bench, Bench) {
    let config = Config {
        node: LEADER,
        station: StationId(7),
        looped: true,
        ..config()
    };
    let mut leader = Bench::with_tracks(config, &[100, 100]);
    leader.run_until(at_ms(100));
    let mut guest = Bench::new(
        Config {
            looped,
            ..super::config()
        },
        at_ms(100),
    );
    guest.add(5);
    guest.finish(5, 60);
    guest.node.source_finished();
    (leader, guest)
}

/// They hear each other for a time, and the leader takes what is submitted to it, if it comes `as_sent`.
fn go_on(leader: &mut Bench, guest: &mut Bench, ms: u64, as_sent: impl Fn(&[u8]) -> Vec<u8>) {
    for _ in 0..ms / 100 {
        leader.run_until(leader.now + Duration::from_millis(100));
        guest.wake(guest.now.max(leader.now));
        let (_, mut beat) = leader.beats().pop().unwrap();
        beat.succession.http_port = 8_080;
        guest.hear(&beat);
        let plan = as_sent(&leader.node.plan_bytes(beat.plan).unwrap());
        guest.node.handle_plan(beat.plan, &plan, guest.now).unwrap();
        guest.wake(guest.now + Duration::from_millis(1));
        let station = Some(leader.node.config.station);
        let hello = Message::Hello(hello_of(
            guest.node.config.node,
            station,
            TakeoverReadiness::default(),
        ));
        (leader.node).handle_control(addr(8), &hello, leader.now, leader.now);
        let log = std::mem::take(&mut guest.log).into_iter();
        let is_event = |(_, output): &(Instant, Output)| matches!(output, Output::Event(_));
        let (events, outputs): (Vec<_>, Vec<_>) = log.partition(is_event);
        guest.log = events;
        for (_, output) in outputs {
            if let Output::Submit { bytes, .. } = output {
                let bytes = as_sent(&bytes);
                leader.node.handle_submission(&bytes, leader.now).unwrap();
                leader.stock(5, 60);
            }
        }
    }
}

fn tracks(leader: &Bench) -> Vec<u8> {
    let mut tracks: Vec<u8> = leader.media().iter().map(|sent| sent.track).collect();
    tracks.dedup();
    tracks
}

#[test]
fn a_song_sent_to_a_loop_plays_once_and_its_sender_ends() {
    let (mut leader, mut guest) = loop_and_guest(false);
    go_on(&mut leader, &mut guest, 3_000, <[u8]>::to_vec);
    assert!(!guest.node.has_followed_to_own_end(), "not to its end");
    go_on(&mut leader, &mut guest, 7_000, <[u8]>::to_vec);
    assert!(guest.node.has_followed_to_own_end());
    let tracks = tracks(&leader);
    assert!(tracks.starts_with(&[0, 1, 5, 0, 1, 0]), "{tracks:?}");
}

#[test]
fn the_sender_of_a_song_that_cannot_be_copied_is_told_so() {
    let (mut leader, mut guest) = loop_and_guest(false);
    for _ in 0..60 {
        go_on(&mut leader, &mut guest, 100, <[u8]>::to_vec);
        leader.shelf.0.remove(&track(5));
    }
    assert!(tracks(&leader).starts_with(&[0, 1, 0]));
    let events = guest.events().into_iter();
    let told = events
        .filter(|event| matches!(event, Event::Warning(text) if text.contains("cannot copy it")));
    assert_eq!(told.count(), 1);
}

#[test]
fn what_another_loops_joins_the_loop() {
    let (mut leader, mut guest) = loop_and_guest(true);
    go_on(&mut leader, &mut guest, 12_000, <[u8]>::to_vec);
    assert!(!guest.node.has_followed_to_own_end());
    let tracks = tracks(&leader);
    assert!(tracks.starts_with(&[0, 1, 5, 0, 1, 5]), "{tracks:?}");
}

/// A message as a node of the first release understands it, and passes it on.
fn without_hints(bytes: &[u8]) -> Vec<u8> {
    match postcard::from_bytes::<Submission>(bytes) {
        Ok(submission) if submission.owner == NODE => postcard::to_stdvec(&submission).unwrap(),
        _ => postcard::to_stdvec(&postcard::from_bytes::<Programme>(bytes).unwrap()).unwrap(),
    }
}

#[test]
fn the_sender_of_a_song_ends_when_it_was_heard_though_an_old_leader_repeats_it() {
    let (mut leader, mut guest) = loop_and_guest(false);
    go_on(&mut leader, &mut guest, 12_000, without_hints);
    let tracks = tracks(&leader);
    assert!(tracks.starts_with(&[0, 1, 5, 0, 1, 5]), "{tracks:?}");
    let listed = leader.node.programme().listed(track(5)).unwrap();
    assert_eq!(listed.hints.turns, Turns::Unsaid);
    assert!(guest.node.has_followed_to_own_end());
}

#[test]
fn what_was_taken_out_of_a_loop_is_forgotten_when_places_get_scarce() {
    const GONE: NodeId = NodeId(99);
    for (removed, kept) in [(1_000_u32, 1_000), (3_000, 0)] {
        let (mut leader, _) = loop_and_guest(false);
        let pattern = leader.node.programme().list().tracks()[0].clone();
        leader.node.session.programme.change_list(|list| {
            (0..removed).all(|number| {
                let mut track = pattern.clone();
                track.id.0[..4].copy_from_slice(&(number + 1_000).to_be_bytes());
                (track.owner, track.hints.turns) = (GONE, Turns::Removed);
                list.add(track)
            })
        });
        leader.run_until(leader.now + Duration::from_secs(5));
        let places = leader.node.programme().list().tracks().len();
        assert_eq!(places, 2 + kept, "of {removed}");
    }
}

#[test]
fn a_guest_keeps_its_place_while_there_is_time_to_encode_it() {
    for (encoded_ms, order) in [(2_500, [0, 1, 5, 0]), (3_500, [0, 1, 0, 5])] {
        let (mut leader, _) = loop_and_guest(false);
        leader.node.config.looped = false;
        leader.add(5);
        leader.run_until(at_ms(encoded_ms));
        leader.finish(5, 60);
        leader.run_until(at_ms(8_000));
        assert_eq!(tracks(&leader)[..4], order);
    }
}
