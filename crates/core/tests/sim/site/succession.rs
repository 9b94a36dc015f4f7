//! Tests of new computers that take the place of dead ones.

use lanradio_core::site::room_settings::{BASS, CHANNEL, DELAY, DEVICE};
use lanradio_core::site::{Edit, Guard, Origin, Refusal, Tuning, backup};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::{Channel, Key, Value};

use super::world::{SECOND, World};

const OFFLINE_AFTER_US: u64 = 15 * SECOND;

/// A site whose host 0 is a terrace with settings of its own.
fn cafe() -> World {
    let mut world = World::of(&["", "counter"]);
    name(&mut world, 0, "terrace");
    let room = || "terrace".to_owned();
    for edit in [
        Edit::Volume(room(), VolumeChange::To(30)),
        Edit::Tune(room(), Some("jazz".into())),
        Edit::Set(room(), &DELAY, Value::Number(20_000)),
        Edit::Set(room(), &CHANNEL, Value::Text("left".into())),
        Edit::Set(room(), &BASS, Value::Number(-6)),
        Edit::Set(room(), &DEVICE, Value::Text("plughw:CARD=DAC,DEV=0".into())),
    ] {
        world.edit(0, edit);
    }
    world
}

fn name(world: &mut World, host: usize, name: &str) {
    world.edit(host, Edit::Rename(world.id(host), Some(name.into())));
    world.run(SECOND);
}

fn die(world: &mut World, host: usize) {
    world.cut_power(host);
    world.run(OFFLINE_AFTER_US);
}

/// Starts a new resident. An empty name stands for no `--name`.
fn new_box(world: &mut World, name: &str) -> usize {
    let host = world.add(name, true);
    world.start(host);
    world.run(5 * SECOND);
    host
}

fn speakers_of_terrace(world: &World, viewer: usize) -> usize {
    world.site(viewer).view().find("terrace").unwrap().len()
}

#[track_caller]
fn assert_succeeded(world: &World, host: usize) {
    let settings = world.settings(host);
    let speaker = settings.speaker;
    assert_eq!(
        (speaker.volume.percent, speaker.delay_us, speaker.channel),
        (30, 20_000, Channel::Left)
    );
    assert_eq!(settings.tuning, Tuning::Station("jazz".into()));
    assert_eq!(settings.room.get(&BASS), Some(&Value::Number(-6)));
    assert_eq!(settings.room.get(&DEVICE), None);
    assert_eq!(
        world.seen(host, host).unwrap().replaces[0].to_string(),
        world.id(0)
    );
}

#[test]
fn renamed_speaker_succeeds_the_offline_one_which_loses_nothing_if_it_returns() {
    let mut world = cafe();
    let before = world.settings(0).clone();
    die(&mut world, 0);
    let new = new_box(&mut world, "");
    name(&mut world, new, "Terrace");
    assert_succeeded(&world, new);
    assert_eq!(speakers_of_terrace(&world, 1), 1);
    // A script may still remove the old speaker.
    world.edit(1, Edit::Remove(world.id(0)));

    world.start(0);
    world.run(5 * SECOND);
    assert_eq!(*world.settings(0), before);
    assert_succeeded(&world, new);
    die(&mut world, 0);
    assert_eq!(speakers_of_terrace(&world, 1), 2);
}

#[test]
fn speaker_that_starts_with_the_name_succeeds_and_so_does_the_next() {
    let mut world = cafe();
    let mut last = 0;
    for _ in 0..2 {
        die(&mut world, last);
        last = new_box(&mut world, "terrace");
        assert_succeeded(&world, last);
        assert_eq!(speakers_of_terrace(&world, 1), 1);
    }
}

#[test]
fn speaker_that_was_named_on_a_desk_succeeds_when_it_is_plugged_in() {
    let mut world = cafe();
    die(&mut world, 0);
    world.network.apart.insert(2);
    let new = new_box(&mut world, "");
    name(&mut world, new, "terrace");
    die(&mut world, new);
    world.network.apart.clear();
    world.start(new);
    world.run(10 * SECOND);
    assert_succeeded(&world, new);
}

#[test]
fn half_of_a_pair_never_succeeds_the_other_but_a_third_computer_does() {
    let mut world = cafe();
    let right = new_box(&mut world, "");
    name(&mut world, right, "terrace");
    die(&mut world, 0);
    world.reboot(&[1, right]);
    name(&mut world, right, "terrace");
    world.run(10 * SECOND);
    assert_eq!(world.settings(right).speaker.channel, Channel::Stereo);
    let new = new_box(&mut world, "terrace");
    assert_succeeded(&world, new);
    assert_eq!(speakers_of_terrace(&world, 1), 2);
}

#[test]
fn nobody_succeeds_if_two_speakers_of_the_name_are_offline_or_the_new_one_is_a_visitor() {
    let mut world = cafe();
    let right = new_box(&mut world, "terrace");
    die(&mut world, 0);
    let visitor = world.add("", false);
    world.start(visitor);
    name(&mut world, visitor, "terrace");
    die(&mut world, right);
    let new = new_box(&mut world, "terrace");
    assert_eq!(world.settings(new).speaker.delay_us, 0);
    assert_eq!(speakers_of_terrace(&world, 1), 4);
}

#[test]
fn restore_brings_back_rooms_and_address_whether_computers_are_set_up_before_or_after() {
    for is_before in [true, false] {
        let mut world = cafe();
        let old = world.site(0);
        let origin = old.origins()[0];
        let values = [
            backup(old.document()),
            Origin::backup(old.document(), old.presence().identity),
        ]
        .concat();
        world.reboot(&[]);
        let counter = new_box(&mut world, "counter");
        let early = is_before.then(|| new_box(&mut world, "terrace"));
        world.edit(counter, Edit::Import(values.clone()));
        let terrace = early.unwrap_or_else(|| new_box(&mut world, "terrace"));
        for _ in 0..2 {
            world.reboot(&[counter, terrace]);
            assert_succeeded(&world, terrace);
            assert_eq!(world.site(counter).view().speakers().count(), 2);
            assert_eq!(world.site(terrace).origins()[0], origin);
            world.edit(counter, Edit::Import(values.clone()));
        }
    }
}

#[test]
fn speaker_from_a_desk_succeeds_although_its_own_site_wins() {
    let mut world = cafe();
    die(&mut world, 0);
    world.network.apart.extend([2, 3, 4]);
    let [new, ..] = ["terrace", "hall", "yard"].map(|name| new_box(&mut world, name));
    world.network.apart.clear();
    world.run(20 * SECOND);
    assert_succeeded(&world, new);
}

#[test]
fn renamed_speaker_keeps_what_was_chosen_for_it_as_the_question_says() {
    let mut world = cafe();
    die(&mut world, 0);
    let new = new_box(&mut world, "");
    world.edit(new, Edit::Set(world.id(new), &DELAY, Value::Number(7)));
    let question = |world: &mut World| {
        let rename = Edit::Rename(world.id(new), Some("terrace".into()));
        let guard = Guard {
            asks_first: true,
            ..Guard::default()
        };
        match world.input(new, |site, now| {
            site.handle_guarded_edit(1_000, rename, guard, now)
        }) {
            Err(Refusal::SideEffects(sentences)) => sentences.concat(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(
        question(&mut world),
        "This computer replaces the offline one of “terrace”, which leaves the list. It takes over the volume (30 %), channel, bass, \
        treble, station and Home Assistant player. It keeps its own delay and sound device."
    );
    name(&mut world, new, "patio");
    let rule = (Key::new("rules", "1", "rule"), Some(Value::Flag(true)));
    world.edit(new, Edit::Write(vec![rule]));
    assert!(question(&mut world).ends_with("for “patio” then apply to “terrace”."));
    name(&mut world, new, "terrace");
    let speaker = world.settings(new).speaker;
    assert_eq!((speaker.volume.percent, speaker.delay_us), (30, 7));
}
