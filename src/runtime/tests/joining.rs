//! A sender that joins a running station: what it reports, and when it may exit.

use super::{Flags, World, flags, no_standby};
use lanradio_wire::Channel;

#[test]
fn music_for_a_leader_without_an_api_is_reported_and_plays_after_that_station() {
    let mut world = World::new();
    world.disk.put("a", 6);
    world.disk.put("b", 2);
    let room = world.listen("room", &no_standby());
    let leader = world.send(
        "kitchen",
        &["a"],
        &Flags {
            hides_api: true,
            ..flags()
        },
    );
    world.wait_event(leader, "track");
    let joiner = world.send("hall", &["b"], &flags());
    world.wait_success(leader);
    world.wait_success(joiner);
    let warnings = world[joiner].warnings();
    assert!(
        matches!(warnings[..], [text] if text.contains("without --http")),
        "{warnings:?}"
    );
    assert_eq!(
        world[joiner].events("off_air").len(),
        2,
        "the other station, and its own"
    );
    assert_eq!(world[room].runs(), [("a", 0, 300), ("b", 0, 100)]);
    assert_eq!(world[room].events("on_air").len(), 2);
}

#[test]
fn leader_leaves_after_its_own_files_and_the_songs_of_others_continue() {
    let mut world = World::new();
    world.disk.put("a", 6);
    world.disk.put("b", 4);
    let room = world.listen_once("room", &flags());
    let leader = world.send("kitchen", &["a"], &flags());
    world.wait_event(room, "tuned_in");
    let other = world.send("hall", &["b"], &flags());
    world.wait_event(other, "safe");
    assert!(world[other].says("kitchen is on air with \"a\": your music joins the queue"));
    world.wait_success(leader);
    assert_eq!(world[leader].events("handed_over").len(), 1);
    assert!(world[room].exit.is_none() && world[other].exit.is_none());
    world.wait_success(other);
    world.wait_success(room);
    assert_eq!(world[room].events("off_air")[0]["reason"], "ended");
    assert_eq!(world[room].runs(), [("a", 0, 300), ("b", 0, 200)]);
    assert_eq!(world[room].heard.len(), 500, "no gap");
}

#[test]
#[ignore = "slow"]
fn leader_leaves_after_its_own_files_while_another_sender_is_still_encoding() {
    let mut world = World::new();
    world.disk.put("a", 10);
    let list = ["b", "c", "d", "e", "f", "g"];
    for song in &list {
        world.disk.put(song, 200);
    }
    let room = world.listen("room", &flags());
    let leader = world.send("kitchen", &["a"], &flags());
    world.wait_event(room, "tuned_in");
    world.send("hall", &list, &flags());
    world.wait_success(leader);
    let queue = world[room].member().engine.node().plan().queue();
    assert!(queue.encoded().any(|entry| entry.frames().is_none()));
    world.run(210.0);
    assert_eq!(world[room].runs()[..2], [("a", 0, 500), ("b", 0, 10_000)]);
    assert!(world[room].heard.iter().all(Option::is_some));
}

#[test]
fn station_with_a_quorum_plays_only_while_enough_nodes_agree() {
    let mut world = World::new();
    world.disk.put("a", 8);
    let sender = world.send(
        "kitchen",
        &["a"],
        &Flags {
            quorum: Some(2),
            ..flags()
        },
    );
    world.wait_event(sender, "warning");
    assert!(world[sender].warnings()[0].contains("2 nodes must agree"));
    assert!(world[sender].events("on_air").is_empty());
    // Any node counts towards the quorum, even one that never takes over. Its own quorum setting has no effect.
    let first = world.listen(
        "hall",
        &Flags {
            quorum: Some(3),
            ..no_standby()
        },
    );
    world.wait_event(sender, "on_air");
    world.wait_event(first, "tuned_in");
    world.until("a warning", |world| {
        world[first]
            .warnings()
            .iter()
            .any(|text| text.contains("set it to 2"))
    });
    assert_eq!(world.status(sender)["quorum"], 2);

    world.kill(first);
    world.wait_event(sender, "stepped_down");
    let before = world[sender].events("took_over").len();
    world.run(1.0);
    assert_eq!(world[sender].member().engine.node().term(), None);
    let second = world.listen_once("bar", &flags());
    let took_over = world.wait_events(sender, "took_over", before + 1);
    assert!(took_over["silence_ms"].as_u64() > Some(200), "{took_over}");
    world.wait_success(second);
    world.wait_success(sender);
    assert_eq!(world[sender].events("off_air")[0]["reason"], "ended");
}

#[test]
fn leader_and_a_sender_that_is_encoding_do_not_keep_each_other_from_leaving() {
    for does_sender_leave in [true, false] {
        let mut world = World::new();
        world.disk.put("a", 300);
        world.disk.put("b", 100);
        let leader = world.send("leader", &["a"], &flags());
        world.run(20.0);
        let sender = world.send("sender", &["b"], &flags());
        world.until("a growing song", |world| {
            let mut encoded = world[leader]
                .member()
                .engine
                .node()
                .plan()
                .queue()
                .encoded();
            encoded.any(|entry| entry.finished().is_none())
        });
        world[leader].is_stopping = true;
        world[sender].is_stopping = does_sender_leave;
        world.run(60.0);
        let have_left = [leader, sender].map(|id| world[id].exit.is_some());
        assert_eq!(have_left, [true, does_sender_leave]);
    }
}

#[test]
#[ignore = "slow"]
fn leaving_sender_that_misses_a_successors_first_heartbeats_loses_no_song() {
    let mut world = World::new();
    world.disk.put("a", 60);
    let list = ["b", "c", "d", "e", "f", "g"];
    for song in &list {
        world.disk.put(song, 200);
    }
    let first_heir = Flags {
        priority: flags().priority + 1,
        ..flags()
    };
    let room = world.listen("room", &first_heir);
    let leader = world.send("leader", &["a"], &flags());
    world.run(20.0);
    let sender = world.send("sender", &list, &flags());
    world.until("a growing song", |world| {
        let mut encoded = world[leader]
            .member()
            .engine
            .node()
            .plan()
            .queue()
            .encoded();
        encoded.any(|entry| entry.finished().is_none())
    });
    world[leader].is_stopping = true;
    world[sender].is_stopping = true;
    world.until("an offer", |world| {
        world[leader].member().engine.node().is_handing_over()
    });
    world[sender].blocked = &[Channel::Control];
    world.run(0.6);
    world[sender].blocked = &[];
    assert!(world[room].member().engine.node().term().is_some());
    assert!(world[sender].exit.is_none(), "its songs are not copied yet");
    world.wait_success(sender);
    world.run(1_260.0);
    assert_eq!(world[room].runs()[1..], list.map(|song| (song, 0, 10_000)));
}
