//! The volume of rooms under rules, moves, people and limits together. The world begins at 06:16:40.

use super::super::storage::Card;
use super::super::{Id, World, flags, resident};
use super::{add_rules, play};
use lanradio_core::site::Edit;
use lanradio_timetable::{Action, Rule};
use lanradio_wire::room::VolumeChange;

const ROOMS: [&str; 2] = ["hall", "gym"];
/// The length of a step of the random test.
const STEP_S: u64 = 6;
const STEPS: u64 = 20;

/// A resident room and a visitor, at 06:16:45.
fn building() -> (World, [Id; 2]) {
    let mut world = World::with(&["alto"]);
    let hall = world.listen(ROOMS[0], &resident(&Card::default()));
    let gym = world.listen(ROOMS[1], &flags());
    world.offer(hall, &["alto"]);
    world.run(5.0);
    (world, [hall, gym])
}

fn heard(world: &mut World, rooms: [Id; 2]) -> [u16; 2] {
    rooms.map(|room| {
        let speaker = world[room].services().site().presence().speaker;
        speaker.unwrap().volume.percent
    })
}

fn set(room: &str, percent: u16) -> Edit {
    Edit::Volume(room.into(), VolumeChange::To(percent))
}

#[test]
#[ignore = "slow"]
fn moves_and_a_limit_leave_the_volume_that_a_span_restores_but_a_person_does_not() {
    for (person, expected) in [(ROOMS[0], [25, 100]), (ROOMS[1], [100, 25])] {
        let (mut world, rooms) = building();
        let edit = |world: &mut World, edit| {
            world.edit_site(rooms[0], edit).unwrap();
            world.run(3.0);
        };
        edit(&mut world, Edit::MaxVolume(Some(30)));
        edit(&mut world, Edit::Tune(ROOMS[0].into(), None));
        let hours = Rule {
            music_volume: Some(25),
            ..play("06:00-06:17:15", "alto", false)
        };
        add_rules(&mut world, rooms[0], vec![hours]);
        world.run(3.0);
        assert_eq!(heard(&mut world, rooms), [25, 25]);
        edit(&mut world, Edit::Tune(ROOMS[1].into(), Some("bar".into())));
        edit(&mut world, Edit::MaxVolume(Some(100)));
        edit(&mut world, set(person, 25));
        assert_eq!(heard(&mut world, rooms), [25, 25]);
        world.run(15.0);
        assert_eq!(heard(&mut world, rooms), expected);
    }
}

/// A random rule. Its times are the numbers of steps, and a single time has no end.
struct Planned {
    start: u64,
    end: Option<u64>,
    percent: u16,
    room: Option<usize>,
}

impl Planned {
    fn new(world: &mut World) -> Planned {
        let mut below = |limit| world.random.bits() % limit;
        let start = below(STEPS);
        Planned {
            start,
            end: (below(3) > 0).then(|| start + 1 + below(6)),
            percent: below(101) as u16,
            room: Some(below(4) as usize).filter(|room| *room < ROOMS.len()),
        }
    }

    fn rule(&self) -> Rule {
        let time = |step| format!("06:{}:{:02}", 17 + step * STEP_S / 60, step * STEP_S % 60);
        let times = Vec::from_iter([self.start].into_iter().chain(self.end).map(time));
        let when = times.join("-").parse().unwrap();
        Rule {
            rooms: Vec::from_iter(self.room.map(|room| ROOMS[room].into())),
            ..Rule::new(when, Action::Volume(self.percent))
        }
    }
}

#[test]
#[ignore = "slow"]
fn no_room_is_louder_than_anybody_asked_or_than_the_limit() {
    for seed in 0..4 {
        let (mut world, rooms) = building();
        // Each run draws other rules and steps.
        let planned = Vec::from_iter((0..8 * (seed + 1)).map(|_| Planned::new(&mut world)));
        let planned = &planned[8 * seed..];
        add_rules(
            &mut world,
            rooms[0],
            planned.iter().map(Planned::rule).collect(),
        );
        // For each room, the volumes that have been asked for and still count, each with its end.
        let mut asked = [vec![(100, None)], vec![(100, None)]];
        let mut limit = 100;
        world.run(16.0);
        for step in 0..STEPS {
            for (room, asked) in asked.iter_mut().enumerate() {
                let is_due =
                    |one: &&Planned| one.start == step && one.room.is_none_or(|it| it == room);
                let due = planned.iter().filter(is_due);
                if due.clone().any(|one| one.end.is_none()) {
                    asked.clear();
                }
                asked.extend(due.map(|one| (one.percent, one.end)));
                asked.retain(|(_, end)| end.is_none_or(|end| step < end));
            }
            let before = heard(&mut world, rooms);
            for (percent, asked) in before.into_iter().zip(&asked) {
                let is_asked = asked.iter().any(|(asked, _)| percent <= *asked);
                assert!(
                    is_asked && percent <= limit,
                    "seed {seed}, step {step}: {percent}"
                );
            }

            let [choice, room, percent] = [4, 2, 101].map(|limit| world.random.bits() % limit);
            let (room, percent) = (room as usize, percent as u16);
            let edit = match choice {
                0 => {
                    asked[room] = vec![(percent, None)];
                    // At the limit, a slider has not moved.
                    if percent == limit {
                        asked[room].push((100, None));
                    }
                    set(ROOMS[room], percent)
                }
                1 => {
                    limit = percent;
                    Edit::MaxVolume(Some(limit))
                }
                2 => Edit::Tune(ROOMS[room].into(), None),
                _ => Edit::Tune(ROOMS[room].into(), Some("bar".into())),
            };
            let started = world.now;
            world.edit_site(rooms[0], edit).unwrap();
            world.run(2.0);
            if choice > 1 {
                assert_eq!(heard(&mut world, rooms), before, "seed {seed}, step {step}");
            }
            world.run(STEP_S as f64 - world.now.since(started).as_secs_f64());
        }
    }
}
