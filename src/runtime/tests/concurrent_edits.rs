//! Random edits of every table through several nodes, with partitions, power cuts and a full disk.
//!
//! Each edit sets one fact, and is made after the previous one by clocks that agree. So every fact must end as the latest acknowledged edit
//! left it, wherever that was made.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::storage::{Card, Fault};
use super::{Flags, Id, World, flags, resident};
use crate::api::error::RequestError;
use crate::features::site::request::UndoChange;
use crate::features::timetable::request::{EditTimetable, GetTimetable};
use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Edit, SavedEdit};
use lanradio_core::station::random::Random;
use lanradio_timetable::{self as timetable, Action, Rule, RuleId, SpecialDay, Timetable};
use lanradio_wire::site::Value;

const RESIDENTS: usize = 3;
const STEPS: u64 = 40;

/// The facts that are set, each under a name.
type Facts = BTreeMap<String, String>;

struct Run {
    world: World,
    random: Random,
    cards: [Card; RESIDENTS],
    /// The residents, and then a plain listener.
    nodes: Vec<Id>,
    speakers: Vec<String>,
    /// One rule for each resident's room. These are changed, but never removed.
    anchors: Vec<RuleId>,
    /// The room of each added rule, by its label.
    added: BTreeMap<String, usize>,
    expected: Facts,
    log: Vec<String>,
}

fn bell(minute: u64, room: &str, label: &str) -> Rule {
    let when = format!("2030-01-01 {:02}:{:02}", 8 + minute / 60, minute % 60);
    Rule {
        rooms: vec![room.into()],
        label: label.into(),
        ..Rule::new(when.parse().unwrap(), Action::Announce("bell".into()))
    }
}

fn add(rule: Rule) -> timetable::Edit {
    timetable::Edit::AddRules {
        rules: vec![rule],
        replaces: false,
        zone: Some(jiff::tz::TimeZone::UTC),
    }
}

impl Run {
    fn new(seed: u64) -> Run {
        let mut world = World::new();
        world.random = Random::new(seed);
        let cards: [Card; RESIDENTS] = Default::default();
        let mut nodes = Vec::from_iter(
            (0..RESIDENTS).map(|at| world.listen(&format!("pi {at}"), &resident(&cards[at]))),
        );
        nodes.push(world.listen("laptop", &flags()));
        world.run(5.0);
        let id = |node: &Id| {
            world[*node]
                .services()
                .site()
                .presence()
                .speaker
                .unwrap()
                .id
                .to_string()
        };
        let speakers = nodes.iter().map(id).collect();
        let mut run = Run {
            world,
            random: Random::new(seed),
            cards,
            nodes,
            speakers,
            anchors: Vec::new(),
            added: BTreeMap::new(),
            expected: Facts::new(),
            log: Vec::new(),
        };
        let node = run.nodes[0];
        for at in 0..RESIDENTS {
            run.edit_timetable(node, add(bell(at as u64, &format!("pi {at}"), "")))
                .unwrap();
        }
        run.anchors = run.table(node).rules.iter().map(|rule| rule.id).collect();
        let playlist = SavedEdit::SavePlaylist("Mix".into(), (1_000..1_050).collect());
        run.world.edit_site(node, Edit::Saved(playlist)).unwrap();
        run.world.run(2.0);
        run.expected = run.facts(node);
        run
    }

    fn below(&mut self, count: usize) -> usize {
        self.random.bits() as usize % count
    }

    fn table(&mut self, node: Id) -> Arc<Timetable> {
        self.world.ask(node, GetTimetable).unwrap().0
    }

    fn edit_timetable(&mut self, node: Id, edit: timetable::Edit) -> Result<(), RequestError> {
        // Both generators have one seed, and a number that is used twice would mark a repeated command.
        let (number, edit) = (!self.random.bits(), Box::new(edit));
        self.world
            .ask(
                node,
                EditTimetable {
                    number,
                    edit,
                    guard: Default::default(),
                },
            )
            .map(drop)
    }

    fn fault(&mut self) {
        let at = self.below(RESIDENTS);
        match self.below(4) {
            0 | 1 => {
                let networks = [(); RESIDENTS].map(|()| self.below(2));
                // The laptop is never alone with the full disk, whose refusal it would then have to be told of.
                let laptop = [networks[1], 2][self.below(2)];
                for (node, network) in self.nodes.iter().zip(networks.into_iter().chain([laptop])) {
                    self.world[*node].network = network;
                }
                self.log.push(format!("networks {networks:?}, {laptop}"));
            }
            2 => {
                let network = self.world[self.nodes[at]].network;
                self.world.kill(self.nodes[at]);
                let flags = Flags {
                    network,
                    ..resident(&self.cards[at])
                };
                self.nodes[at] = self.world.listen(&format!("pi {at}"), &flags);
                self.world.run(3.0);
                self.log.push(format!("{at} loses power"));
            }
            _ => {
                self.cards[0].contents().fault = [Fault::Full, Fault::Full, Fault::None][at];
                self.log.push(format!(
                    "the disk of 0: {:?}",
                    self.cards[0].contents().fault
                ));
            }
        }
    }

    /// Makes an edit whose values have this `number`, which no other edit has.
    fn edit(&mut self, number: u64) {
        let editor = self.below(self.nodes.len());
        let node = self.nodes[editor];
        let (fact, value, result) = if self.below(2) == 0 {
            let (fact, value, edit) = self.choose_for_site(node, number);
            (fact, value, self.world.edit_site(node, edit).map(drop))
        } else {
            let (fact, value, edit) = self.choose_for_timetable(node, number);
            (fact, value, self.edit_timetable(node, edit))
        };
        self.log
            .push(format!("{editor} sets {fact} to {value:?}: {result:?}"));
        assert!(result.is_ok() || editor == 0, "{:#?}", self.log);
        match (result, value) {
            (Ok(()) | Err(RequestError::NotStored), Some(value)) => {
                self.expected.insert(fact, value);
                self.mend_disk_if_needed();
            }
            (Ok(()) | Err(RequestError::NotStored), None) => {
                self.expected.remove(&fact);
                self.mend_disk_if_needed();
            }
            (Err(error), _) => assert!(
                error.to_string().starts_with("nothing was changed"),
                "{:#?}",
                self.log
            ),
        }
    }

    /// An edit that is in force but not stored would be lost in a power cut, so somebody frees some space.
    fn mend_disk_if_needed(&mut self) {
        if self.world[self.nodes[0]]
            .services()
            .site()
            .has_unstored_change()
        {
            self.cards[0].contents().fault = Fault::None;
            self.world.run(32.0);
        }
    }

    fn choose_for_site(&mut self, node: Id, number: u64) -> (String, Option<String>, Edit) {
        let saved = self.world[node].services().site().saved();
        let playlist = &saved.playlists[0];
        let (list, at, text) = (
            playlist.name.clone(),
            self.below(RESIDENTS),
            format!("text {number}"),
        );
        let speaker = self.speakers[at].clone();
        let (fact, value, edit) = match self.below(9) {
            0 => (
                "site".into(),
                Some(text.clone()),
                Edit::SiteName(Some(text)),
            ),
            1 | 2 => (
                format!("room {at}"),
                Some(text.clone()),
                Edit::Rename(speaker, Some(text)),
            ),
            3 => {
                let edit = Edit::Set(speaker, &DELAY, Value::Number(number as i64));
                (format!("delay {at}"), Some(number.to_string()), edit)
            }
            4 => {
                let edit = SavedEdit::InsertIntoPlaylist(list, at, vec![number]);
                (
                    format!("song {number}"),
                    Some(String::new()),
                    Edit::Saved(edit),
                )
            }
            5 => {
                let edit = SavedEdit::RemoveFromPlaylist(list, vec![at]);
                (
                    format!("song {}", playlist.songs[at]),
                    None,
                    Edit::Saved(edit),
                )
            }
            6 => (
                "playlist".into(),
                Some(text.clone()),
                Edit::Saved(SavedEdit::RenamePlaylist(list, text)),
            ),
            7 if saved.radio(&at.to_string()).is_some() => (
                format!("radio {at}"),
                None,
                Edit::Saved(SavedEdit::DeleteRadio(at.to_string())),
            ),
            _ => {
                let address = format!("http://radio.example/{}", number.to_string().repeat(400));
                let edit = SavedEdit::SaveRadio(at.to_string(), address.clone());
                (format!("radio {at}"), Some(address), Edit::Saved(edit))
            }
        };
        (fact, value, edit)
    }

    fn choose_for_timetable(
        &mut self,
        node: Id,
        number: u64,
    ) -> (String, Option<String>, timetable::Edit) {
        let table = self.table(node);
        let (at, text) = (self.below(RESIDENTS), format!("text {number}"));
        let anchor = table.rule(self.anchors[at]).unwrap().clone();
        let removable = table
            .rules
            .iter()
            .find(|rule| !self.anchors.contains(&rule.id));
        match (self.below(7), removable) {
            (0, _) => (
                format!("label {at}"),
                Some(text.clone()),
                timetable::Edit::ChangeRule(Rule {
                    label: text,
                    ..anchor
                }),
            ),
            (1, _) => {
                let when = bell(10 + number, "", "").when;
                (
                    format!("when {at}"),
                    Some(when.to_string()),
                    timetable::Edit::ChangeRule(Rule { when, ..anchor }),
                )
            }
            (2, _) => {
                let is_enabled = number.is_multiple_of(2);
                (
                    format!("enabled {at}"),
                    Some(is_enabled.to_string()),
                    timetable::Edit::EnableRules(vec![anchor.id], is_enabled),
                )
            }
            (3, Some(rule)) => (
                format!("rule {}", rule.label),
                None,
                timetable::Edit::RemoveRules(vec![rule.id]),
            ),
            (4, _) => {
                let date = format!("2030-02-0{}", at + 1);
                let day = SpecialDay {
                    days: date.parse().unwrap(),
                    day_type: "holiday".parse().unwrap(),
                    label: text.clone(),
                };
                (
                    format!("day {date}"),
                    Some(text),
                    timetable::Edit::AssignDays(vec![day]),
                )
            }
            _ => {
                self.added.insert(text.clone(), at);
                (
                    format!("rule {text}"),
                    Some(String::new()),
                    add(bell(10 + number, &anchor.rooms[0], &text)),
                )
            }
        }
    }

    /// The facts as a node has them. Every rule must address its room, whatever that is called by now.
    fn facts(&mut self, node: Id) -> Facts {
        let table = self.table(node);
        let site = self.world[node].services().site();
        let (view, saved) = (site.view(), site.saved());
        let mut facts = Facts::from_iter(view.name.clone().map(|name| ("site".into(), name)));
        let speaker = |at: usize| view.find(&self.speakers[at]).unwrap()[0];
        for at in 0..RESIDENTS {
            let rule = table.rule(self.anchors[at]).unwrap();
            assert_eq!(rule.rooms, [speaker(at).name.as_str()], "{:#?}", self.log);
            facts.extend([
                (format!("room {at}"), speaker(at).name.clone()),
                (format!("delay {at}"), speaker(at).info.delay_us.to_string()),
                (format!("label {at}"), rule.label.clone()),
                (format!("when {at}"), rule.when.to_string()),
                (format!("enabled {at}"), rule.is_enabled.to_string()),
            ]);
        }
        for rule in table
            .rules
            .iter()
            .filter(|rule| !self.anchors.contains(&rule.id))
        {
            assert_eq!(
                rule.rooms,
                [speaker(self.added[&rule.label]).name.as_str()],
                "{:#?}",
                self.log
            );
            facts.insert(format!("rule {}", rule.label), String::new());
        }
        let [playlist] = &saved.playlists[..] else {
            panic!("{saved:?}")
        };
        facts.insert("playlist".into(), playlist.name.clone());
        facts.extend(
            playlist
                .songs
                .iter()
                .map(|song| (format!("song {song}"), String::new())),
        );
        facts.extend(
            saved
                .radios
                .iter()
                .map(|radio| (format!("radio {}", radio.name), radio.address.clone())),
        );
        facts.extend(
            table
                .calendar
                .special
                .iter()
                .map(|day| (format!("day {}", day.days), day.label.clone())),
        );
        facts
    }
}

fn assert_holds(seed: u64) {
    let mut run = Run::new(seed);
    for number in 1..=STEPS {
        if run.below(3) == 0 {
            run.fault();
        }
        run.edit(number);
        let pause_s = [0.3, 1.0, 12.0][run.below(3)];
        run.world.run(pause_s);
    }
    run.cards[0].contents().fault = Fault::None;
    for node in &run.nodes {
        run.world[*node].network = 0;
    }
    run.world.run(40.0);
    for node in run.nodes.clone() {
        assert_eq!(run.facts(node), run.expected, "seed {seed}: {:#?}", run.log);
    }
}

#[test]
#[ignore = "slow"]
fn no_acknowledged_edit_is_lost_unless_a_later_one_contradicts_it() {
    let count = std::env::var("LANRADIO_SEEDS").map_or(12, |count| count.parse().unwrap());
    (0..count).for_each(assert_holds);
}

#[test]
#[ignore = "slow"]
fn every_change_is_undone_in_turn_through_another_room_after_a_restart() {
    for seed in 0..3 {
        let mut run = Run::new(seed);
        let mut states = vec![run.expected.clone()];
        for number in 1..=20 {
            run.edit(number);
            run.world.run(1.0);
            states.push(run.expected.clone());
        }
        states.dedup();
        run.world.kill(run.nodes[1]);
        run.nodes[1] = run.world.listen("pi 1", &resident(&run.cards[1]));
        run.world.run(3.0);
        for before in states.iter().rev().skip(1) {
            let present = run.facts(run.nodes[0]);
            // An edit that sets what is set already may still be a change.
            while run.facts(run.nodes[0]) == present {
                let undo = UndoChange {
                    number: run.random.bits(),
                    change: None,
                };
                run.world.ask(run.nodes[1], undo).unwrap();
                run.world.run(1.0);
            }
            assert_eq!(
                run.facts(run.nodes[0]),
                *before,
                "seed {seed}: {:#?}",
                run.log
            );
        }
    }
}
