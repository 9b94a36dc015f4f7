//! Random edits and faults, and the invariants of `docs/spec/site-protocol.md`.

use std::collections::{BTreeMap, BTreeSet};

use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Document, Edit, Refusal, Settings, SpeakerView, Tuning};
use lanradio_wire::NodeId;
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::Value;
use lanradio_wire::site::{Field, Key};

use super::disk::Health;
use super::network::Reach;
use super::world::{Counter, MS, SECOND, World};
use crate::scale::{chosen_seed, number_in, sample_size};
use crate::simulator::excuses;

const STEPS: usize = 60;
/// Long enough for a failed write to be repeated, and for lone nodes to search for each other.
const HEALS_WITHIN_US: u64 = 100 * SECOND;

/// The broken invariant, and how it was broken.
type Verdict = Result<(), (&'static str, String)>;

/// A deliberate mistake, to test the invariants themselves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flaw {
    /// Disks report appends that they have not written.
    LyingDisks,
    /// The last power cut wipes the disks.
    Amnesia,
    /// The partition does not heal.
    LastingPartition,
}

/// A setting of a speaker, with a value that no other edit of the run has.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Setting {
    Volume(u16),
    Delay(i64),
    Station(String),
}

/// An edit that waits for its confirmation.
struct Open {
    editor: (usize, NodeId),
    /// The speaker's host, and its process if the editor saw that running.
    target: (usize, Option<NodeId>),
    setting: Setting,
    fields: Vec<(Key, Field)>,
}

struct Run {
    world: World,
    /// How a disk that works may behave. It is slow in every other run.
    working: Health,
    open: BTreeMap<u64, Open>,
    /// All edits so far, each with the host of its speaker.
    edits: Vec<(usize, Setting)>,
    /// The edits that were confirmed as stored, each with the hosts whose disks had it then.
    stored: Vec<(Open, Vec<usize>)>,
}

impl Setting {
    fn edit(&self, id: String) -> Edit {
        match self {
            Setting::Volume(percent) => Edit::Volume(id, VolumeChange::To(*percent)),
            Setting::Delay(us) => Edit::Set(id, &DELAY, Value::Number(*us)),
            Setting::Station(name) => Edit::Tune(id, Some(name.clone())),
        }
    }

    fn is_in(&self, settings: &Settings) -> bool {
        match self {
            Setting::Volume(percent) => settings.speaker.volume.percent == *percent,
            Setting::Delay(us) => settings.speaker.delay_us == *us,
            Setting::Station(name) => settings.tuning == Tuning::Station(name.clone()),
        }
    }

    fn is_like(&self, other: &Setting) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
    }
}

impl Run {
    fn new(seed: u64, flaw: Option<Flaw>) -> Run {
        let mut world = World::new(seed);
        world.network.loss_permille = world.pick(&[0, 20, 100, 300]);
        world.network.duplicate_permille = world.pick(&[0, 100]);
        world.network.max_delay_us = world.pick(&[MS, 20 * MS, 150 * MS]);
        let (good, bad) = (Reach::Multicast, Reach::Unicast);
        let reaches = world.pick(&[[good; 2], [Reach::Broadcast; 2], [good, bad], [bad; 2]]);
        for number in 0..world.random.within(2..=7) {
            let is_resident = number == 0 || world.pick(&[true, true, false]);
            let host = world.add(&format!("room {number}"), is_resident);
            world.hosts[host].reach = world.pick(&reaches);
            if flaw == Some(Flaw::LyingDisks) {
                world.hosts[host].disk.health = Health::Lying;
            }
            world.start(host);
        }
        Run {
            world,
            working: [Health::Good, Health::Slow][seed as usize % 2],
            open: BTreeMap::new(),
            edits: Vec::new(),
            stored: Vec::new(),
        }
    }

    fn play(&mut self, flaw: Option<Flaw>) -> Verdict {
        for _ in 0..STEPS {
            self.act()?;
            // Short pauses put faults in the middle of writes and exchanges.
            let longest_us = self.world.pick(&[5 * MS, 60 * MS, SECOND, 3 * SECOND]);
            let until_us = self.world.now_us + self.world.random.within(0..=longest_us);
            self.check_confirmations()?;
            while self.world.step(until_us) {
                self.check_confirmations()?;
                self.follow_handovers()?;
            }
        }
        self.recover(flaw);
        self.check_agreement()?;
        self.check_survival()
    }

    fn act(&mut self) -> Verdict {
        let world = &mut self.world;
        let all: Vec<usize> = (0..world.hosts.len()).collect();
        let (host, other) = (world.pick(&all), world.pick(&all));
        match world.random.within(0..=19) {
            _ if world.hosts[host].process.is_none() => world.start(host),
            0 | 1 => world.cut_power(host),
            2 => world.stop(host),
            3 if other == 0 => {
                for host in all {
                    world.cut_power(host);
                }
            }
            4 => {
                world.count(Counter::Partitions);
                world.network.apart = BTreeSet::from([host, other]);
            }
            5 => world.network.apart.clear(),
            6 | 7 if world.hosts[host].disk.health != Health::Lying => {
                let healths = [Health::Good, self.working, Health::Failing, Health::Hanging];
                world.hosts[host].disk.health = world.pick(&healths);
            }
            _ => return self.edit(host, other),
        }
        Ok(())
    }

    /// D6: an edit that is refused changes nothing.
    fn edit(&mut self, editor: usize, target: usize) -> Verdict {
        let world = &mut self.world;
        let number = self.edits.len() as u16 + 1;
        let setting = match world.random.within(0..=2) {
            0 => Setting::Volume(number),
            1 => Setting::Delay(number.into()),
            _ => Setting::Station(format!("station {number}")),
        };
        // Either of two overlapping edits may win, so there would be nothing to check.
        let overlaps = |open: &Open| open.target.0 == target && open.setting.is_like(&setting);
        if self.open.values().any(overlaps) {
            world.count(Counter::Excused(excuses::OVERLAPPING_EDIT));
            return Ok(());
        }
        let Some(seen) = world.seen(editor, target) else {
            return Ok(());
        };
        let before = world.site(editor).document().clone();
        let process = world.site(editor).process();
        let ticket = match world.submit(editor, setting.edit(world.id(target))) {
            Ok(ticket) => ticket,
            Err(Refusal::NoDisk)
                if matches!(setting, Setting::Delay(_))
                    && world.site(editor).document().digest() == before.digest() =>
            {
                world.count(Counter::RefusedEdits);
                return Ok(());
            }
            Err(refusal) => return Err(("D6", format!("{setting:?} is refused: {refusal}"))),
        };
        let fields = world
            .site(editor)
            .document()
            .fields()
            .filter(|(key, field)| key.table != "history" && before.field(key) != Some(field))
            .map(|(key, field)| (key.clone(), field.clone()));
        let open = Open {
            editor: (editor, process),
            target: (target, seen.node.map(|node| node.process)),
            setting: setting.clone(),
            fields: fields.collect(),
        };
        self.open.insert(ticket, open);
        self.edits.push((target, setting));
        Ok(())
    }

    /// D1: an edit that is confirmed as stored is on a disk. D2: one that is confirmed as applied has reached its running speaker.
    /// D6: one that no disk has taken stays in force.
    fn check_confirmations(&mut self) -> Verdict {
        let world = &mut self.world;
        while let Some((ticket, confirmation)) = world.done.pop_first() {
            let mut open = self.open.remove(&ticket).unwrap();
            open.follow_repeat(world);
            let target = world.hosts[open.target.0].process.as_ref();
            let target = target.filter(|target| Some(target.site.process()) == open.target.1);
            if let Some(target) = target.filter(|_| confirmation.is_applied) {
                if !target.settings.iter().any(|had| open.setting.is_in(had)) {
                    return Err(("D2", format!("{:?} was not applied", open.setting)));
                }
                world.count(Counter::AppliedEdits);
            }
            if confirmation.is_stored {
                let holders = open.holders(world);
                if holders.is_empty() {
                    return Err(("D1", format!("{:?} is on no disk", open.setting)));
                }
                world.count(Counter::StoredEdits);
                self.stored.push((open, holders));
            }
        }
        while let Some(ticket) = world.unstored.pop_first() {
            let open = self.open.remove(&ticket).unwrap();
            let editor = world.hosts[open.editor.0].process.as_ref();
            if editor.is_some_and(|editor| !open.is_in(editor.site.document())) {
                return Err(("D6", format!("{:?} was taken back", open.setting)));
            }
            world.count(Counter::UnstoredEdits);
        }
        self.open.retain(|_, open| {
            let editor = world.hosts[open.editor.0].process.as_ref();
            editor.is_some_and(|editor| editor.site.process() == open.editor.1)
        });
        Ok(())
    }

    /// D5: a node that is not resident deletes its file once a resident has stored the site. Other disks must have its edits by then.
    fn follow_handovers(&mut self) -> Verdict {
        let hosts = &self.world.hosts;
        let has_handed_over =
            |host: &usize| !hosts[*host].is_resident && hosts[*host].disk.file.is_empty();
        for (open, holders) in &mut self.stored {
            if holders.iter().any(has_handed_over) {
                *holders = open.holders(&self.world);
            }
            if holders.is_empty() {
                return Err((
                    "D5",
                    format!("{:?} was deleted from its last disk", open.setting),
                ));
            }
        }
        Ok(())
    }

    /// Ends the faults. Half of the runs also get a power cut, from which some hosts never return.
    fn recover(&mut self, flaw: Option<Flaw>) {
        let world = &mut self.world;
        let is_cut = world.pick(&[false, true]) || flaw == Some(Flaw::Amnesia);
        for host in 0..world.hosts.len() {
            if is_cut {
                world.cut_power(host);
            }
            if flaw == Some(Flaw::Amnesia) {
                world.hosts[host].disk.file.clear();
            }
            world.hosts[host].disk.health = Health::Good;
            if world.hosts[host].process.is_none() && world.pick(&[true, true, false]) {
                world.start(host);
            }
        }
        if flaw != Some(Flaw::LastingPartition) {
            world.network.apart.clear();
        }
        world.network.loss_permille = 0;
        world.run(HEALS_WITHIN_US);
    }

    /// D3: all nodes and their disks have the same document, and show each speaker as it is. D4: then only beacons are sent.
    fn check_agreement(&mut self) -> Verdict {
        let world = &mut self.world;
        for viewer in world.running() {
            let (host, site) = (&world.hosts[viewer], world.site(viewer));
            let is_stored = host.disk.document().digest() == site.document().digest();
            if !world.has_converged() || host.is_resident && !is_stored {
                return Err(("D3", format!("host {viewer} or its disk differs")));
            }
            for other in 0..world.hosts.len() {
                let seen = world.seen(viewer, other).filter(SpeakerView::is_online);
                let truth = world.hosts[other]
                    .process
                    .as_ref()
                    .map(|_| world.settings(other));
                if seen.map(|seen| seen.info) != truth.map(|truth| truth.speaker) {
                    return Err(("D3", format!("host {viewer} is wrong about host {other}")));
                }
            }
        }
        let work = |world: &World| {
            [Counter::Writes, Counter::Summaries].map(|w| world.counts.get(&w).copied())
        };
        let before = work(world);
        world.run(10 * SECOND);
        if work(world) == before {
            Ok(())
        } else {
            Err(("D4", "the site does not come to rest".into()))
        }
    }

    /// D5: a stored edit, or a rival edit of the same setting, survives if a host that had it on its disk is running.
    fn check_survival(&mut self) -> Verdict {
        let running = self.world.running();
        for (open, holders) in &self.stored {
            let Some(holder) = holders.iter().find(|host| running.contains(host)) else {
                continue;
            };
            let target = open.target.0;
            let lost = || ("D5", format!("{:?} of {target} is lost", open.setting));
            if !open.is_in(self.world.site(*holder).document()) {
                return Err(lost());
            }
            // A visitor starts afresh.
            if !(self.world.hosts[target].is_resident && running.contains(&target)) {
                continue;
            }
            let rivals = self
                .edits
                .iter()
                .filter(|(host, setting)| *host == target && setting.is_like(&open.setting));
            let position = |is_it: &dyn Fn(&Setting) -> bool| {
                rivals.clone().position(|(_, setting)| is_it(setting))
            };
            let shown = position(&|setting| setting.is_in(self.world.settings(target)));
            if Some(shown.ok_or_else(lost)?) < position(&|setting| *setting == open.setting) {
                self.world
                    .count(Counter::Excused(excuses::EARLIER_EDIT_WINS));
            }
        }
        Ok(())
    }
}

impl Open {
    /// Takes the stamps with which the editor has repeated this edit. They are lower if a late read of its file has replaced its document.
    fn follow_repeat(&mut self, world: &World) {
        let Some(editor) = &world.hosts[self.editor.0].process else {
            return;
        };
        for (key, own) in &mut self.fields {
            let is_repeat = |new: &&Field| {
                new.stamp < own.stamp
                    && new.stamp.author == own.stamp.author
                    && new.value == own.value
            };
            if let Some(new) = editor.site.document().field(key).filter(is_repeat) {
                *own = new.clone();
            }
        }
    }

    /// The hosts that have this edit on their disks.
    fn holders(&self, world: &World) -> Vec<usize> {
        let has_it = |host: &usize| self.is_in(&world.hosts[*host].disk.document());
        (0..world.hosts.len()).filter(has_it).collect()
    }

    /// Whether `document` has these fields or later versions of them.
    fn is_in(&self, document: &Document) -> bool {
        self.fields
            .iter()
            .all(|(key, field)| document.field(key) >= Some(field))
    }
}

fn run(seed: u64, flaw: Option<Flaw>) -> (Verdict, World) {
    let mut run = Run::new(seed, flaw);
    (run.play(flaw), run.world)
}

#[test]
fn a_few_seeds_break_no_invariant() {
    for seed in 0..3 {
        let (verdict, _) = run(seed, None);
        assert!(verdict.is_ok(), "seed {seed}: {verdict:?}");
    }
}

/// Seeds beyond the usual sample that once failed.
#[test]
#[ignore = "slow"]
fn regression_seeds_break_no_invariant() {
    for seed in [78, 86] {
        assert_eq!(run(seed, None).0, Ok(()), "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn nodes_converge_and_keep_confirmed_edits_whatever_fails() {
    let first = chosen_seed().or(number_in("LANRADIO_FIRST_SEED"));
    let count = chosen_seed().map(|_| 1).or(number_in("LANRADIO_SEEDS"));
    let (first, count) = (first.unwrap_or(0), count.unwrap_or(sample_size(60, 20_000)));
    let mut counts = BTreeMap::<_, u64>::new();
    let mut failures = Vec::new();
    for seed in first..first + count {
        let (verdict, world) = std::panic::catch_unwind(|| run(seed, None))
            .unwrap_or_else(|_| panic!("LANRADIO_SEED={seed} repeats this"));
        failures.extend(verdict.err().map(|broken| (seed, broken)));
        for (what, count) in world.counts {
            *counts.entry(what).or_default() += count;
        }
    }
    println!("{counts:?}");
    assert!(
        failures.is_empty(),
        "LANRADIO_SEED=n repeats one: {failures:?}"
    );
    assert!(
        !counts.contains_key(&Counter::DamagedFiles),
        "a torn write was taken for damage"
    );
    let uses = |excuse| counts.get(&Counter::Excused(excuse)).copied();
    excuses::assert_rare(uses, count);
    let coverage = [
        Counter::AppliedEdits,
        Counter::StoredEdits,
        Counter::UnstoredEdits,
        Counter::RefusedEdits,
        Counter::Partitions,
        Counter::TornWrites,
        Counter::FailedWrites,
        Counter::Hangs,
    ];
    for what in coverage.into_iter().filter(|_| chosen_seed().is_none()) {
        assert!(counts.contains_key(&what), "no {what:?}");
    }
}

#[test]
fn same_seed_gives_the_same_run() {
    let [once, again] = [7, 7].map(|seed| run(seed, None).1);
    assert_eq!(
        (once.counts, once.network.sent_bytes),
        (again.counts, again.network.sent_bytes)
    );
}

#[test]
fn planted_flaws_are_caught() {
    for (flaw, invariant) in [
        (Flaw::LyingDisks, "D1"),
        (Flaw::LastingPartition, "D3"),
        (Flaw::Amnesia, "D5"),
    ] {
        let is_caught = |seed| run(seed, Some(flaw)).0.is_err_and(|e| e.0 == invariant);
        assert!((0..50).any(is_caught), "{invariant}");
    }
}
