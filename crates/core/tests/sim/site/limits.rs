//! Documents that are large, full or forged.

use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Changes, Edit, FULL_AT, MAX_FIELDS, Refusal};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Body, Field, Key, SpeakerId, Stamp, Value};

use super::world::{MS, SECOND, World};
use crate::scale::size;

fn field_count(world: &World, host: usize) -> usize {
    world.site(host).document().fields().count()
}

/// Adds rows to `table` until the document of `host` is full.
fn fill(world: &mut World, host: usize, table: &str) {
    let value = Some(Value::Text("Some Band/Some Song.flac".into()));
    let rows = field_count(world, host)..FULL_AT;
    let changes: Changes = rows
        .map(|row| (Key::new(table, &row.to_string(), "song"), value.clone()))
        .collect();
    world.input(host, |site, _| site.write(changes)).unwrap();
}

/// A stranger sends one field of the speaker of host 0.
fn forge(world: &mut World, column: &str, counter: u64, value: Value) {
    let author = NodeId(u64::MAX);
    let value = Some(value);
    let key = Key::new("speakers", &world.id(0), column);
    let stamp = Stamp { counter, author };
    let body = Body::Fields {
        fields: vec![(key, Field { stamp, value })],
        site: None,
    };
    let from = ([10, 0, 9, 9], 9).into();
    world
        .input(0, |site, now| site.handle_message(from, author, body, now))
        .unwrap();
    world.wait(10 * SECOND, World::has_converged);
}

#[test]
#[ignore = "slow"]
fn fresh_box_gets_a_full_document_within_seconds() {
    let mut world = World::of(&["bar"]);
    fill(&mut world, 0, "playlists");
    for loss_permille in [0, 50] {
        world.network.loss_permille = loss_permille;
        let fresh = world.add("", true);
        world.start(fresh);
        let took_us = world.wait(15 * SECOND, World::has_converged);
        println!("with {loss_permille} ‰ loss: {} ms", took_us / MS);
        assert!(loss_permille > 0 || took_us < 6 * SECOND);
        world.run(SECOND);
        let stored = world.hosts[fresh].disk.document();
        assert_eq!(stored.digest(), world.site(0).document().digest());
        world.stop(fresh);
    }
}

#[test]
#[ignore = "slow"]
fn two_full_sides_converge_at_the_limit_and_keep_their_rooms() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, Edit::Set("hall".into(), &DELAY, Value::Number(5)));
    world.network.apart.insert(0);
    fill(&mut world, 0, "playlists");
    fill(&mut world, 1, "radios");
    world.network.apart.clear();
    world.wait(60 * SECOND, World::has_converged);
    assert_eq!(field_count(&world, 0), MAX_FIELDS);
    let refusal = world.submit(0, Edit::SiteName(Some("school".into())));
    assert_eq!(refusal, Err(Refusal::Full));
    assert!(
        world
            .edit(0, Edit::Set("hall".into(), &DELAY, Value::Number(9)))
            .is_stored
    );
    world.reboot(&[1]);
    assert_eq!(world.site(1).view().rooms.len(), 2);
    assert_eq!(world.settings(1).speaker.delay_us, 9);
}

#[test]
#[ignore = "slow"]
fn years_of_guests_do_not_fill_the_document() {
    let mut world = World::of(&["bar"]);
    let guest = world.add("guest", false);
    let mut counts = Vec::new();
    for _ in 0..size(300, 3_650) {
        world.hosts[guest].speaker.id = SpeakerId(world.random.bits());
        world.start(guest);
        world.run(10 * MS);
        world.edit(0, Edit::Set("guest".into(), &DELAY, Value::Number(9)));
        assert_eq!(world.settings(guest).speaker.delay_us, 9);
        world.stop(guest);
        world.run(10 * MS);
        counts.push(field_count(&world, 0));
    }
    assert_eq!(counts.last(), Some(&counts[260]));
}

#[test]
fn forged_stamp_freezes_at_most_its_own_field() {
    for counter in [(1 << 48) - 1, 1 << 48, 1 << 63, u64::MAX] {
        let mut world = World::of(&["bar", "hall"]);
        forge(&mut world, "delay_us", counter, Value::Number(1));
        for delay_us in [3, 2] {
            world.edit(0, Edit::Set("hall".into(), &DELAY, Value::Number(delay_us)));
            assert_eq!(world.settings(1).speaker.delay_us, delay_us);
            let result = world.submit(1, Edit::Set("bar".into(), &DELAY, Value::Number(delay_us)));
            world.run(SECOND);
            match counter {
                u64::MAX => assert_eq!(result, Err(Refusal::Full)),
                _ => assert_eq!(world.settings(0).speaker.delay_us, delay_us),
            }
        }
    }
}

#[test]
fn forged_values_count_as_not_set() {
    let mut world = World::of(&["", "hall"]);
    let before = world.settings(0).clone();
    for column in ["name", "station", "volume", "muted", "delay_us", "channel"] {
        let values = [
            Value::Text("\x1b[2J".into()),
            Value::Text("x".repeat(500)),
            Value::Number(i64::MIN),
        ];
        for (counter, value) in (100..).zip(values) {
            forge(&mut world, column, counter, value);
            assert_eq!(*world.settings(0), before, "{column}");
        }
    }
}
