//! Tests of the queue while senders join, leave and stall.

use lanradio_core::station::queue::{Entry, Place, SourceId, Turn};
use lanradio_core::station::supplier::NewSong;
use lanradio_wire::command::Change;

use crate::directed::runs;
use crate::scale::seeds;
use crate::simulator::faults::Fault;
use crate::simulator::host::{Heard, name};
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// Whether a sender has left, or its programme is over.
fn is_done(world: &World, number: usize) -> bool {
    world.hosts[number].engine.node().followed_term().is_none()
}

/// A founder dies before its songs have been copied. A sender that joined later is then asked to leave.
fn after_a_lost_founder(world: &mut World) {
    let mut feed = Feed::of(world.pick(&[&[6_000][..], &[5_000, 900], &[400, 5_000, 900]]));
    feed.second_us = world.pick(&[2_000, 10_000, 200_000]);
    world.add_sender(&feed);
    let listeners = 1 + world.random(3);
    for _ in 0..listeners {
        world.add_listener(true);
    }
    let at = 400_000 + world.random(SECOND);
    world.run_for(at);
    world.strike(&Fault::Stingy(0));
    let second = world.add_sender(&Feed::of(&[300]));
    let at = SECOND + world.random(SECOND);
    world.run_for(at);
    world.strike(&Fault::Crash(0));
    let at = world.random(6 * SECOND);
    world.run_for(at);
    world.strike(&Fault::Leave(second));
    world.run_for(15 * SECOND);
    if !is_done(world, second) {
        world.violate("leaves", format!("{second} waits for what nobody has"));
    }
    world.run_for(130 * SECOND);
    let last = world
        .transcript
        .iter()
        .rfind(|line| line.contains(" plays track "));
    let own = format!("track {}0", char::from(b'A' + second as u8));
    if last.is_none_or(|line| !line.contains(&own)) {
        world.violate("leaves", format!("{own} was not played: {last:?}"));
    }
}

#[test]
#[ignore = "slow"]
fn sender_that_joined_a_lost_founder_leaves_when_its_own_songs_are_safe() {
    runs(after_a_lost_founder, seeds(3, 10));
}

/// Ctrl-Z and `fg`: a process is suspended, and then receives everything that the others sent meanwhile in one burst.
fn a_process_that_was_stopped(world: &mut World) {
    world.add_sender(&Feed::of(&[3_000]));
    for _ in 0..2 + world.random(3) {
        world.add_listener(true);
    }
    for _ in 0..4 {
        let at = 2 * SECOND + world.random(4 * SECOND);
        world.run_for(at);
        let stopped = world.random(world.hosts.len() as u64) as usize;
        let for_us = world.pick(&[300_000, SECOND, 4 * SECOND, 9 * SECOND]);
        world.strike(&Fault::Pause(stopped, for_us));
        world.run_for(for_us);
    }
    world.run_for(4 * SECOND);
    let accuses = |line: &&String| line.contains("in this station's name");
    if let Some(line) = world.transcript.iter().find(accuses).cloned() {
        world.violate("accuses", line);
    }
}

#[test]
fn suspended_process_causes_no_forgery_warning() {
    runs(a_process_that_was_stopped, seeds(4, 20));
}

/// The entries that are still to be played, as the leader knows them.
fn upcoming(world: &World) -> impl Iterator<Item = &Entry> {
    let leader = world.leaders().first().copied();
    let queue = leader.map(|leader| world.hosts[leader].engine.node().plan().queue());
    let entries = queue
        .into_iter()
        .flat_map(|queue| queue.entries().filter(|entry| queue.is_upcoming(entry.id)));
    entries.map(|entry| &**entry)
}

/// The source file and the owner's host of each upcoming entry, sorted.
fn listed(world: &World) -> Vec<(Option<SourceId>, Option<usize>)> {
    let songs = upcoming(world).map(|entry| (entry.source, world.host_of(entry.owner)));
    let mut songs: Vec<_> = songs.collect();
    songs.sort();
    songs
}

fn origins(world: &World) -> Vec<Option<u64>> {
    let listed = listed(world).into_iter();
    listed
        .map(|(origin, _)| origin.map(|SourceId(file)| file))
        .collect()
}

fn loop_of(tracks: &[u64], first_file: u64) -> Feed {
    Feed {
        looped: true,
        origin: Some(first_file),
        ..Feed::of(tracks)
    }
}

/// Makes a sender crash or leave, and waits for a random time so that the caller can restart it.
fn end(world: &mut World, sender: usize) {
    let crashes = world.pick(&[true, false]);
    let fault = if crashes {
        Fault::Crash(sender)
    } else {
        Fault::Leave(sender)
    };
    world.strike(&fault);
    // The old process must be gone before it is restarted.
    let deadline = world.now_us + 30 * SECOND;
    while world.hosts[sender].up && !is_done(world, sender) {
        assert!(world.now_us < deadline, "{}", world.told());
        world.run_for(10_000);
    }
    let pause = world.pick(&[100_000, SECOND, 5 * SECOND, 60 * SECOND]);
    world.run_for(pause);
}

fn check_nothing_concealed(world: &mut World) {
    for number in 0..world.hosts.len() {
        let concealed = world.concealed(number);
        if world.hosts[number].up && concealed > 0 {
            world.violate("unheard", format!("{number} conceals {concealed} frames"));
        }
    }
}

fn a_loop_that_is_started_again_and_again(world: &mut World) {
    for _ in 0..2 {
        world.add_listener(true);
    }
    let feed = loop_of(&[300, 400, 250], 10);
    let mut sender = world.add_sender(&feed);
    world.run_for(4 * SECOND);
    for _ in 0..4 {
        end(world, sender);
        sender = world.add_sender(&feed);
        let at = 5 * SECOND + world.random(5 * SECOND);
        world.run_for(at);
        if origins(world) != [Some(10), Some(11), Some(12)] {
            let text = format!("the loop is {:?}", listed(world));
            world.violate("returns", text);
        }
        if is_done(world, sender) {
            world.violate("returns", format!("{sender} does not stay with its loop"));
        }
    }
    check_nothing_concealed(world);
}

#[test]
#[ignore = "slow"]
fn a_sender_that_returns_finds_its_loop() {
    runs(a_loop_that_is_started_again_and_again, seeds(3, 12));
}

/// The last frame that was on air.
fn last_frame(world: &World) -> Option<u64> {
    world.checks.first.keys().map(|(_, index)| index.0).max()
}

fn a_list_that_is_started_again(world: &mut World) {
    for _ in 0..2 {
        world.add_listener(true);
    }
    let mut feed = loop_of(&[3_600, 400], 10);
    feed.looped = false;
    let first = world.add_sender(&feed);
    world.run_for(4 * SECOND);
    end(world, first);
    let again = world.add_sender(&feed);
    world.run_for(85 * SECOND);
    if last_frame(world) != Some(3_999) || !is_done(world, again) {
        let text = format!("the last frame is {:?}, not 3999", last_frame(world));
        world.violate("returns", text);
    }
    check_nothing_concealed(world);
}

#[test]
#[ignore = "slow"]
fn a_sender_that_returns_to_its_songs_does_not_play_them_twice() {
    runs(a_list_that_is_started_again, seeds(3, 12));
}

fn the_same_song_again(world: &mut World) {
    world.add_listener(true);
    let mut feed = loop_of(&[400], 10);
    feed.looped = false;
    let first = world.add_sender(&feed);
    // The song is sent again while the first sender is still present, and once more after it has been played.
    let at = SECOND + world.random(6 * SECOND);
    world.run_for(at);
    let second = world.add_sender(&feed);
    world.run_for(15 * SECOND);
    let third = world.add_sender(&feed);
    world.run_for(12 * SECOND);
    let done = [first, second, third].map(|sender| is_done(world, sender));
    let heard = world.hosts[0].heard.iter();
    let played = heard
        .filter(|heard| matches!(heard, Heard::Played(..)))
        .count();
    if done != [true; 3] || played < 1_195 {
        world.violate(
            "again",
            format!("{played} frames of 1200 are heard, {done:?}"),
        );
    }
}

#[test]
fn song_that_is_sent_again_is_played_again() {
    runs(the_same_song_again, seeds(3, 12));
}

fn another_list_in_its_place(world: &mut World) {
    for _ in 0..2 {
        world.add_listener(true);
    }
    let first = world.add_sender(&loop_of(&[300, 4_000, 250], 10));
    let other = world.add_sender(&loop_of(&[350], 50));
    let at = 4 * SECOND + world.random(9 * SECOND);
    world.run_for(at);
    end(world, first);
    let new = world.add_sender(&loop_of(&[500, 200], 30));
    world.hosts[new].engine.replace_lists();
    // The replacement happens as soon as the old sender counts as gone.
    world.run_for(8 * SECOND);
    // The songs of senders that are still present stay in the loop.
    if origins(world) != [Some(30), Some(31), Some(50)] || is_done(world, other) {
        let text = format!("the loop is {:?}", listed(world));
        world.violate("replaces", text);
    }
    let fault = match world.random(2) {
        0 => Fault::Crash(new),
        _ => Fault::Leave(new),
    };
    world.strike(&fault);
    world.run_for(20 * SECOND);
    check_nothing_concealed(world);
}

#[test]
#[ignore = "slow"]
fn a_list_takes_the_place_of_one_without_a_sender() {
    runs(another_list_in_its_place, seeds(5, 25));
}

/// The number of upcoming entries that are shorter than their original tracks.
fn parts(world: &World) -> usize {
    let is_part =
        |entry: &&Entry| entry.frames() != world.tracks.get(&name(entry.encoding)).copied();
    upcoming(world).filter(is_part).count()
}

fn a_loop_that_was_left_before_it_was_copied(world: &mut World) {
    for _ in 0..2 {
        world.add_listener(true);
    }
    let feed = loop_of(&[900, 400, 250], 10);
    let first = world.add_sender(&feed);
    let at = world.pick(&[0, 350_000]);
    world.run_for(at);
    // From now on, the other nodes hold only the frames that they receive on air.
    world.strike(&Fault::Stingy(first));
    let at = 2 * SECOND + world.random(20 * SECOND);
    world.run_for(at);
    world.strike(&Fault::Crash(first));
    let pause = world.pick(&[100_000, SECOND, 5 * SECOND]);
    world.run_for(pause);
    let again = world.add_sender(&feed);
    world.run_for(80 * SECOND);
    if origins(world) != [Some(10), Some(11), Some(12)] || parts(world) > 0 {
        let text = format!("{} parts in the loop {:?}", parts(world), listed(world));
        world.violate("returns", text);
    }
    if is_done(world, again) {
        world.violate("returns", format!("{again} does not stay with its loop"));
    }
}

#[test]
#[ignore = "slow"]
fn a_sender_that_returns_brings_what_was_lost_of_its_loop() {
    runs(a_loop_that_was_left_before_it_was_copied, seeds(4, 20));
}

/// A user corrects the titles of some songs and restarts the sender.
fn a_loop_whose_files_were_changed(world: &mut World) {
    for _ in 0..2 {
        world.add_listener(true);
    }
    let unchanged = world.add_sender(&loop_of(&[300], 30));
    world.run_for(SECOND);
    let first = world.add_sender(&loop_of(&[350, 400], 10));
    world.run_for(8 * SECOND);
    end(world, first);
    let changed = [(10, 1), (11, 1)].map(|(place, state)| SourceId::new(place, state));
    world.add_sender(&loop_of(&[360, 410], changed[0].0));
    world.run_for(60 * SECOND);
    let expected = [SourceId(30), changed[0], changed[1]].map(|SourceId(file)| Some(file));
    if origins(world) != expected || is_done(world, unchanged) {
        world.violate("returns", format!("the loop is {:?}", listed(world)));
    }
    check_nothing_concealed(world);
}

#[test]
#[ignore = "slow"]
fn changed_file_replaces_its_old_entry() {
    runs(a_loop_whose_files_were_changed, seeds(3, 12));
}

/// The only other node leaves or crashes before the restarted sender knows whether its song will continue.
fn a_sender_that_leads_as_soon_as_it_returns(world: &mut World) {
    world.add_listener(true);
    let mut feed = loop_of(&[1_500], 10);
    feed.looped = false;
    feed.second_us = 200_000;
    let first = world.add_sender(&feed);
    let at = 3 * SECOND + world.random(SECOND);
    world.run_for(at);
    world.strike(&Fault::Crash(first));
    world.run_for(SECOND);
    let again = world.add_sender(&feed);
    let at = SECOND + world.random(2 * SECOND);
    world.run_for(at);
    let fault = match world.random(2) {
        0 => Fault::Crash(0),
        _ => Fault::Leave(0),
    };
    world.strike(&fault);
    world.run_for(70 * SECOND);
    let own = format!("{again} plays track {}0", char::from(b'A' + again as u8));
    let is_played = world.transcript.iter().any(|line| line.contains(&own));
    if !is_played || !is_done(world, again) {
        let text = format!("played: {is_played}, over: {}", is_done(world, again));
        world.violate("returns", text);
    }
}

#[test]
fn a_sender_that_leads_as_soon_as_it_returns_plays_its_song() {
    runs(a_sender_that_leads_as_soon_as_it_returns, seeds(3, 12));
}

/// A sender dies with only the beginning of its list encoded.
fn a_long_list_without_its_sender(world: &mut World) {
    let mut feed = Feed::of(&[400, 250, 600, 300, 90, 500, 350, 200, 450, 700]);
    feed.looped = world.random(2) == 0;
    feed.ready = Some(world.pick(&[500, 900]));
    world.add_sender(&feed);
    let listeners = 1 + world.random(3) as usize;
    for _ in 0..listeners {
        world.add_listener(true);
    }
    let at = 2 * SECOND + world.random(60 * SECOND);
    world.run_for(at);
    world.strike(&Fault::Crash(0));
    let heard = |world: &World, host: usize| {
        let heard = world.hosts[host].heard.iter();
        heard
            .filter(|heard| matches!(heard, Heard::Played(..)))
            .count()
    };
    // After a minute, the copied part of the list has been played.
    world.run_for(60 * SECOND);
    let before: Vec<usize> = (1..=listeners).map(|host| heard(world, host)).collect();
    world.run_for(10 * SECOND);
    for (host, before) in (1..).zip(before) {
        let played = heard(world, host) - before;
        let is_over = world.hosts[host].off_air.is_some();
        if played < 480 && (feed.looped || !is_over) {
            let text = format!("{host} heard {played} frames in 10 s, off air: {is_over}");
            world.violate("lists", text);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_list_that_is_longer_than_what_is_held_outlives_its_sender() {
    runs(a_long_list_without_its_sender, seeds(8, 40));
}

/// A sender is still listing a slow folder when its queue is cleared. The leader may be another node.
fn a_list_that_is_cleared_early(world: &mut World) {
    let listener = world.add_listener(true);
    if world.random(2) == 0 {
        world.add_sender(&Feed::of(&[600]));
        world.run_for(SECOND);
    }
    let feed = Feed {
        origin: Some(10),
        listed_at_once: 1,
        ..Feed::of(&[600; 250])
    };
    let mut sender = world.add_sender(&feed);
    world.run_for(2 * SECOND);
    assert_eq!(world.ask(listener, Change::Clear), Ok(()));
    if world.hosts.len() == 2 && world.random(2) == 0 {
        world.strike(&Fault::Crash(sender));
        sender = world.add_sender(&feed);
    }
    world.run_for(14 * SECOND);
    if !is_done(world, sender) || world.hosts[listener].off_air.is_none() {
        world.violate(
            "Q6",
            "the station does not end with the current song".into(),
        );
    }
    world.run_for(15 * SECOND);
    if last_frame(world) != Some(599) || !world.leaders().is_empty() {
        world.violate("Q6", "more of the list is played".into());
    }
}

#[test]
fn clear_ends_a_list_even_if_its_sender_is_restarted() {
    runs(a_list_that_is_cleared_early, seeds(8, 30));
}

#[test]
fn a_lone_survivor_marks_the_songs_of_its_dead_sender() {
    let mut world = World::new(1);
    let sender = world.add_sender(&Feed {
        ready: Some(500),
        ..loop_of(&[9_000; 20], 10)
    });
    let listener = world.add_listener(true);
    world.run_for(3 * SECOND);
    world.strike(&Fault::Crash(sender));
    world.run_for(5 * SECOND);
    let queue = world.hosts[listener].engine.node().plan().queue();
    assert_eq!(
        queue.count_unavailable().sender_gone,
        19,
        "{}",
        world.told()
    );
    check_nothing_concealed(&mut world);
    assert!(world.violations.is_empty(), "{}", world.told());
}

/// The survivor first waits for an heir that it cannot reach, and sends hellos while it is solo.
fn a_restart_beside_a_lone_survivor(world: &mut World) {
    let feed = loop_of(&[3_000], 10);
    let first = world.add_sender(&feed);
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    world.strike(&Fault::Partition(vec![0, 0, 1, 1]));
    let at = SECOND + world.random(3 * SECOND);
    world.run_for(at);
    world.strike(&Fault::Crash(first));
    let again = world.add_sender(&feed);
    world.run_for(4 * SECOND);
    if is_done(world, again) {
        world.violate("returns", format!("{again} has given up"));
    }
}

#[test]
#[ignore = "slow"]
fn a_sender_that_is_restarted_at_once_joins_a_lone_survivor() {
    runs(a_restart_beside_a_lone_survivor, seeds(10, 40));
}

/// The restarted sender is slow to scan its folder and to fetch, and both computers stall now and then.
fn a_restart_under_heavy_load(world: &mut World) {
    let listener = world.add_listener(true);
    let mut feed = loop_of(&[3_000; 5], 10);
    feed.looped = false;
    let first = world.add_sender(&feed);
    world.run_for(6 * SECOND);
    let fourth = upcoming(world).find(|entry| entry.source == Some(SourceId(13)));
    let fourth = fourth.unwrap().id;
    for change in [Change::Remove(fourth.into()), Change::Next(None)] {
        assert_eq!(world.ask(listener, change), Ok(()));
    }
    world.run_for(2 * SECOND);
    let files = |world: &World| {
        let leader = world.leaders().first().copied();
        let queue = leader.map(|leader| world.hosts[leader].engine.node().plan().queue());
        Vec::from_iter(
            queue
                .into_iter()
                .flat_map(|queue| queue.entries().map(|entry| entry.source)),
        )
    };
    let before = files(world);
    world.strike(&Fault::Leave(first));
    world.run_for(2 * SECOND);
    assert!(is_done(world, first), "{}", world.told());

    world.slowest_fetch_us = world.pick(&[4_000, 300_000, 2 * SECOND]);
    feed.listed_at_once = world.pick(&[1, 5]);
    let again = world.add_sender(&feed);
    for _ in 0..4 {
        let host = world.pick(&[listener, again]);
        let stall_us = world.random(SECOND);
        let gap_us = world.random(600_000);
        world.run_for(gap_us);
        world.strike(&Fault::Pause(host, stall_us));
        world.run_for(stall_us);
    }
    world.slowest_fetch_us = 4_000;
    world.run_for(12 * SECOND);
    if files(world) != before {
        world.violate("Q6", format!("{before:?} has become {:?}", files(world)));
    }
}

#[test]
#[ignore = "slow"]
fn a_restarted_sender_adds_nothing_under_heavy_load() {
    runs(a_restart_under_heavy_load, seeds(40, 2_000));
}

/// The leader's songs in order, including those that have been played, each by the last byte of its id.
fn order(world: &World) -> Vec<u8> {
    let queue = world.hosts[world.leaders()[0]].engine.node().plan().queue();
    queue.entries().map(|entry| entry.id.0[15]).collect()
}

#[test]
fn an_addition_that_the_losing_side_has_skipped_stays_in_the_queue_as_played() {
    let mut world = World::new(1);
    let mut feed = loop_of(&[3_000; 2], 10);
    feed.looped = false;
    world.add_sender(&feed);
    let [_, stray] = [(); 2].map(|()| world.add_listener(true));
    world.run_for(4 * SECOND);
    world.strike(&Fault::Partition(vec![0, 0, 1]));
    world.run_for(2 * SECOND);
    let addition = NewSong {
        place: Place::Next,
        ..world.new_song(stray, 7, 3_000)
    };
    world.start_encoder(stray, &feed);
    world.hosts[stray].engine.add_song(&addition);
    for _ in 0..2 {
        world.run_for(2 * SECOND);
        assert_eq!(world.ask(stray, Change::Next(None)), Ok(()));
    }
    world.run_for(SECOND);
    world.strike(&Fault::Heal);
    world.run_for(4 * SECOND);
    assert_eq!(order(&world), [7, 0, 1], "{}", world.told());
    assert!(upcoming(&world).all(|entry| entry.id != addition.id));
    assert!(world.violations.is_empty(), "{}", world.told());
}

#[test]
fn next_passes_over_an_unavailable_song_and_leaves_the_order_alone() {
    let mut world = World::new(1);
    let feed = Feed {
        ready: Some(500),
        ..loop_of(&[3_000; 3], 10)
    };
    let sender = world.add_sender(&feed);
    let listener = world.add_listener(true);
    world.run_for(4 * SECOND);
    let song = NewSong {
        turn: Turn::Looped,
        ..world.new_song(listener, 7, 3_000)
    };
    world.start_encoder(listener, &feed);
    world.hosts[listener].engine.add_song(&song);
    world.hosts[sender].source.is_away = true;
    world.run_for(SECOND);
    assert_eq!(world.ask(listener, Change::Next(None)), Ok(()));
    world.run_for(3 * SECOND);
    let (current, _) = world.hosts[sender].engine.node().current_song().unwrap();
    assert_eq!(current.song(), Some(song.id), "{}", world.told());
    assert_eq!(order(&world), [0, 1, 2, 7]);
    assert!(world.violations.is_empty(), "{}", world.told());
}
