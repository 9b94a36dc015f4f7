//! The boxes of a simulated site, and what people do with them.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::checks::{Rule, Violation, violated};
use super::model::{Model, Music, Setting};
use crate::api::calls::AnyCall;
use crate::api::request::{Call, Request};
use crate::features::site::request::EditSite;
use crate::features::station::request::{ChangeQueue, Stop};
use crate::features::timetable::request::EditTimetable;
use crate::runtime::tests::storage::Card;
use crate::runtime::tests::world::{EPOCH_US, WallClock};
use crate::runtime::tests::{Flags, Id, World, looped, resident};
use lanradio_core::site::{Edit, SavedEdit};
use lanradio_core::station::random::Random;
use lanradio_timetable::{self as timetable, Alarm};
use lanradio_wire::command::Change;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

pub(super) const SONGS: [&str; 4] = ["a", "b", "c", "d"];
pub(super) const SONG_S: u64 = 30;
/// The time within which a command has reached every room of its side, and their disks.
const SETTLES_S: f64 = 2.0;

/// One box.
pub(super) struct Room {
    pub(super) card: Card,
    clock: WallClock,
    /// Its latest process, which may have lost power.
    pub(super) process: Id,
    pub(super) booted_at: Instant,
}

/// A running process that has a loudspeaker.
pub(super) struct Listener {
    pub(super) name: String,
    pub(super) started_at: Instant,
    /// When it last sounded, or had no reason to.
    pub(super) is_fine_at: Instant,
}

/// Some rooms that reach each other, and what they should know.
#[derive(Clone, Default)]
pub(super) struct Side {
    pub(super) rooms: Vec<usize>,
    pub(super) network: usize,
    pub(super) model: Model,
}

/// A simulated site.
pub(super) struct Building {
    pub(super) world: World,
    pub(super) rooms: Vec<Room>,
    /// The whole site, between mishaps.
    pub(super) whole: Side,
    pub(super) is_long: bool,
    pub(super) listeners: BTreeMap<Id, Listener>,
    /// The networks on which the model has music playing, so that all their rooms should sound even if none does.
    pub(super) music_due: BTreeSet<usize>,
    /// Nothing is broken, so the list of problems must be empty at every moment.
    pub(super) is_intact: bool,
    /// How often a room was found silent for so long that a problem had to name it.
    pub(super) silent_rooms_checked: usize,
    /// A rule that was broken while time passed.
    pub(super) violation: Option<Violation>,
    /// Chooses the history. The world has its own generator, so that a flaw leaves the history as it is.
    random: Random,
    log: Vec<String>,
}

impl Building {
    pub(super) fn new(seed: u64, is_long: bool) -> Building {
        let mut world = World::new();
        let mut random = Random::new(seed);
        world.random = Random::new(random.bits());
        for song in SONGS {
            world.disk.put(song, SONG_S);
        }
        Building {
            world,
            rooms: Vec::new(),
            whole: Side::default(),
            is_long,
            listeners: BTreeMap::new(),
            music_due: BTreeSet::new(),
            is_intact: false,
            silent_rooms_checked: 0,
            violation: None,
            random,
            log: Vec::new(),
        }
    }

    /// Installs the boxes, names the site, and starts its music.
    pub(super) fn open(&mut self) -> Result<(), Violation> {
        let mut whole = Side::default();
        for _ in 0..self.choose(&[3, 3, 4, 5]) {
            self.install(&mut whole);
        }
        self.wait(5.0);
        self.edit(&mut whole, Setting::Name)?;
        self.start_music(&mut whole);
        // Boxes hold back a stray's alarm only once they have run for two minutes.
        let age_s = self.choose(&[0.0, 120.0]);
        self.wait(age_s);
        self.whole = whole;
        Ok(())
    }

    pub(super) fn choose<T: Copy>(&mut self, options: &[T]) -> T {
        options[(self.random.bits() % options.len() as u64) as usize]
    }

    pub(super) fn shuffled(&mut self, rooms: &[usize]) -> Vec<usize> {
        let mut rooms = rooms.to_vec();
        self.random.shuffle(&mut rooms);
        rooms
    }

    pub(super) fn note(&mut self, text: impl AsRef<str>) {
        let seconds = self.world.now.as_micros() as f64 / 1e6;
        self.log.push(format!("{seconds:10.3} {}", text.as_ref()));
    }

    /// What has happened, and the last lines of each room's console.
    pub(super) fn history(&self) -> String {
        let consoles = self.rooms.iter().enumerate().map(|(number, room)| {
            let lines = &self.world[room.process].lines;
            format!(
                "room {number}: {:#?}",
                &lines[lines.len().saturating_sub(12)..]
            )
        });
        Vec::from_iter(self.log.iter().cloned().chain(consoles)).join("\n")
    }

    /// Lets time pass, without keeping what the rooms have played.
    pub(super) fn wait(&mut self, mut seconds: f64) {
        while seconds > 0.0 {
            self.world.run(seconds.min(1.0));
            seconds -= 1.0;
            self.forget_heard();
        }
    }

    pub(super) fn forget_heard(&mut self) {
        self.watch_silence();
        for id in self.world.running() {
            self.world[id].heard.clear();
        }
    }

    /// Adds a new box, with a hardware clock that is a little off.
    pub(super) fn install(&mut self, side: &mut Side) {
        let clock = WallClock {
            source: Source::Battery,
            ahead_us: self.choose(&[-300_000, -20_000, 0, 50_000, 200_000]),
        };
        let card = Card::default();
        let number = self.rooms.len();
        let process = self.listen(number, &card, clock, side);
        self.rooms.push(Room {
            card,
            clock,
            process,
            booted_at: self.world.now,
        });
        side.rooms.push(number);
    }

    pub(super) fn boot(&mut self, number: usize, side: &Side) {
        let Room { card, clock, .. } = &self.rooms[number];
        self.rooms[number].process = self.listen(number, &card.clone(), *clock, side);
        self.rooms[number].booted_at = self.world.now;
    }

    pub(super) fn cut_power(&mut self, rooms: &[usize]) {
        self.note(format!("rooms {rooms:?} lose power"));
        for room in rooms {
            self.world.kill(self.rooms[*room].process);
        }
    }

    /// Plugs the rooms of a side into its network.
    pub(super) fn connect(&mut self, side: &Side) {
        self.note(format!(
            "rooms {:?} are on network {}",
            side.rooms, side.network
        ));
        for process in self.processes(side) {
            self.world[process].network = side.network;
        }
        self.expect_music_of(side);
    }

    pub(super) fn processes(&self, side: &Side) -> Vec<Id> {
        side.rooms
            .iter()
            .map(|room| self.rooms[*room].process)
            .collect()
    }

    /// A laptop sends a loop, and leaves once the rooms have stored it.
    pub(super) fn start_music(&mut self, side: &mut Side) {
        self.note(format!(
            "a laptop starts the music on network {}",
            side.network
        ));
        let flags = Flags {
            network: side.network,
            clock: WallClock {
                source: Source::Untrusted,
                ahead_us: 0,
            },
            ..looped()
        };
        let laptop = self.world.send("laptop", &SONGS, &flags);
        let cards = Vec::from_iter(side.rooms.iter().map(|room| self.rooms[*room].card.clone()));
        self.wait(10.0);
        self.world.until("the songs on disk", |_| {
            cards
                .iter()
                .all(|card| card.names("songs").len() == SONGS.len())
        });
        self.world.kill(laptop);
        self.wait(3.0);
        side.model.music = Music::Playing;
        side.model.stopped_at = None;
        side.model.resumed_at = None;
        self.expect_music_of(side);
    }

    /// Somebody uses one of the side's rooms for something.
    pub(super) fn use_site(&mut self, side: &mut Side) -> Result<(), Violation> {
        let music = side.model.music;
        match self.choose(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]) {
            0 | 1 if music != Music::Off => self.play_song(side),
            2 if music == Music::Playing => self.change(side, Change::Pause, Music::Paused),
            2 | 3 if music == Music::Paused => self.change(side, Change::Resume, Music::Playing),
            3 if music == Music::Playing => self.stop(side),
            4 => self.save_radio(side),
            5 => self.raise_alarm(side),
            6 if !side.model.raises.is_empty() => self.clear_alarm(side),
            9 => self.sign_out(side),
            _ => {
                let setting = self.choose(&[
                    Setting::Name,
                    Setting::Name,
                    Setting::MaxVolume,
                    Setting::WishLimit,
                ]);
                self.edit(side, setting)
            }
        }
    }

    pub(super) fn edit(&mut self, side: &mut Side, setting: Setting) -> Result<(), Violation> {
        let value = 50 + (self.random.bits() % 50) as u16;
        let edit = match setting {
            Setting::Name => Edit::SiteName(Some(value.to_string())),
            Setting::MaxVolume => Edit::MaxVolume(Some(value)),
            Setting::WishLimit => Edit::WishLimit(value % 10 + 1),
        };
        side.model.settings.insert(setting, (self.world.now, value));
        self.command(side, Rule::Edits, |number| EditSite::new(number, edit))
    }

    pub(super) fn save_radio(&mut self, side: &mut Side) -> Result<(), Violation> {
        let name = format!("radio {}", self.log.len());
        side.model.radios.insert(name.clone());
        let edit = Edit::Saved(SavedEdit::SaveRadio(
            name,
            "http://radio.example/live".into(),
        ));
        self.command(side, Rule::Edits, |number| EditSite::new(number, edit))
    }

    /// A new phone signs out, or one that may have done so before, perhaps on another side.
    fn sign_out(&mut self, side: &mut Side) -> Result<(), Violation> {
        let new = self.random.bits();
        let sign_in = self.choose(&[new, new, 1]);
        side.model.signed_out.insert(format!("{sign_in:016x}"));
        let edit = Edit::SignOut(sign_in);
        self.command(side, Rule::Edits, |number| EditSite::new(number, edit))
    }

    pub(super) fn raise_alarm(&mut self, side: &mut Side) -> Result<(), Violation> {
        side.model
            .raises
            .insert(self.world.now, self.processes(side));
        let alarm = Alarm {
            sound: "siren".into(),
            volume: 100,
            start_us: 0,
        };
        self.edit_timetable(side, Rule::Alarm, timetable::Edit::Alarm(Some(alarm)))
    }

    pub(super) fn clear_alarm(&mut self, side: &mut Side) -> Result<(), Violation> {
        side.model.clear_alarm();
        self.edit_timetable(side, Rule::Alarm, timetable::Edit::Alarm(None))
    }

    pub(super) fn edit_timetable(
        &mut self,
        side: &Side,
        rule: Rule,
        edit: timetable::Edit,
    ) -> Result<(), Violation> {
        let edit = Box::new(edit);
        self.command(side, rule, |number| EditTimetable {
            number,
            edit,
            guard: Default::default(),
        })
    }

    pub(super) fn play_song(&mut self, side: &mut Side) -> Result<(), Violation> {
        let title = self.choose(&SONGS);
        let queue = self.queue(self.rooms[side.rooms[0]].process, Rule::Music)?;
        let song = queue.songs.iter().find(|song| song.1 == title);
        let Some((song, _)) = song else {
            return violated(Rule::Music, format!("the queue has lost {title}"));
        };
        self.change(side, Change::Play(*song), Music::Playing)
    }

    pub(super) fn stop(&mut self, side: &mut Side) -> Result<(), Violation> {
        side.model.music = Music::Off;
        side.model.stopped_at = Some(self.world.now);
        self.expect_music_of(side);
        self.note(format!("the music on network {} is stopped", side.network));
        // Only the leader accepts it.
        let mut processes = self.processes(side).into_iter();
        if !processes.any(|process| self.world.ask(process, Stop).is_ok()) {
            return violated(Rule::Music, "no room leads the station".into());
        }
        self.wait(SETTLES_S);
        Ok(())
    }

    /// Makes a request at a room. Its refusal violates `rule`.
    pub(super) fn ask<R: Request>(
        &mut self,
        process: Id,
        rule: Rule,
        request: R,
    ) -> Result<R::Response, Violation>
    where
        AnyCall: From<Call<R>>,
    {
        self.check_running(&[process])?;
        let text = format!("{request:?}");
        self.world
            .ask(process, request)
            .or_else(|error| violated(rule, format!("{text} is refused: {error}")))
    }

    fn change(&mut self, side: &mut Side, change: Change, music: Music) -> Result<(), Violation> {
        side.model.music = music;
        side.model.resumed_at = None;
        self.expect_music_of(side);
        self.command(side, Rule::Music, |number| ChangeQueue { number, change })
    }

    /// Makes a request at any room of the side, and waits for its effect.
    pub(super) fn command<R: Request>(
        &mut self,
        side: &Side,
        rule: Rule,
        request: impl FnOnce(u64) -> R,
    ) -> Result<(), Violation>
    where
        AnyCall: From<Call<R>>,
    {
        let room = self.choose(&side.rooms);
        let request = request(self.random.bits());
        self.note(format!("room {room}: {request:?}"));
        self.ask(self.rooms[room].process, rule, request)?;
        self.wait(SETTLES_S);
        Ok(())
    }

    fn listen(&mut self, number: usize, card: &Card, clock: WallClock, side: &Side) -> Id {
        self.note(format!("room {number} boots on network {}", side.network));
        let flags = Flags {
            clock,
            network: side.network,
            ..resident(card)
        };
        self.start_listener(format!("room {number}"), &flags)
    }

    /// Starts `lanradio listen`, and watches its silences.
    pub(super) fn start_listener(&mut self, name: String, flags: &Flags) -> Id {
        let process = self.world.listen(&name, flags);
        let listener = Listener {
            name,
            started_at: self.world.now,
            is_fine_at: self.world.now,
        };
        self.listeners.insert(process, listener);
        process
    }
}

pub(super) fn true_time(at: Instant) -> Timestamp {
    Timestamp::from_microsecond((EPOCH_US + at.as_micros()) as i64).unwrap()
}
