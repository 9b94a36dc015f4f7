//! Seeks far beyond the part of a song that is encoded.

use super::*;

const MINUTE: u64 = 60 * 50;

/// A room that plays an hour's recording, whose encoder has got only a few minutes in. If it `is_guest`, the sender does not lead.
fn recording(is_guest: bool, sender_flags: &Flags) -> (World, Id) {
    let mut world = World::new();
    world.disk.put("intro", 2);
    world.disk.put("hour", 3_600);
    world.disk.put("next", 10);
    let room = world.listen("room", &flags());
    if is_guest {
        world.send("leader", &["intro"], &looped());
        world.run(1.0);
    }
    world.send("desk", &["hour", "next"], sender_flags);
    world.until("the recording", |world| {
        world[room].songs().contains(&"hour")
    });
    world.run(1.0);
    world.disk.set_stalled(true);
    world[room].heard.clear();
    (world, room)
}

#[test]
#[ignore = "slow"]
fn music_plays_on_until_a_far_seek_is_ready_even_through_a_takeover() {
    for is_guest in [false, true] {
        let (mut world, room) = recording(is_guest, &flags());
        world.change(room, Change::Seek(45 * MINUTE));
        world.run(2.0);
        assert_eq!(world.queue(room)["seeking_to_ms"], 45 * 60_000);
        if is_guest {
            world.kill(world.running()[1]);
            world.run(1.0);
        }
        world.disk.set_stalled(false);
        world.until("the jump", |world| world[room].runs().len() > 1);
        let runs = world[room].runs();
        assert!(
            matches!(runs[..], [("hour", ..MINUTE, 100..), ("hour", to, _)] if to == 45 * MINUTE),
            "{runs:?}"
        );
        assert_eq!(world.queue(room)["seeking_to_ms"], Value::Null);
    }
}

#[test]
#[ignore = "slow"]
fn near_seek_cancels_a_far_one() {
    let (mut world, room) = recording(false, &flags());
    world.change(room, Change::Seek(45 * MINUTE));
    world.change(room, Change::Seek(0));
    assert_eq!(world.queue(room)["seeking_to_ms"], Value::Null);
}

#[test]
#[ignore = "slow"]
fn seek_beyond_the_cache_is_refused_with_a_remedy() {
    let (mut world, room) = recording(
        false,
        &Flags {
            cache_bytes: 1 << 20,
            ..flags()
        },
    );
    let request = ChangeQueue {
        number: 1,
        change: Change::Seek(59 * MINUTE),
    };
    let error = world.ask(room, request).unwrap_err().to_string();
    assert!(error.contains("--cache"), "{error}");
}

#[test]
#[ignore = "slow"]
fn seek_is_cancelled_when_its_sender_dies() {
    let (mut world, room) = recording(false, &flags());
    world.change(room, Change::Seek(45 * MINUTE));
    world.run(1.0);
    world.kill(world.running()[1]);
    world.run(6.0);
    assert_eq!(world.queue(room)["seeking_to_ms"], Value::Null);
    assert!(world[room].says("the seek was cancelled"));
    assert!(matches!(world[room].runs()[..], [("hour", _, 300..)]));
}
