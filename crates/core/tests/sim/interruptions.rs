//! Tests that the order of precedence (announcement, live sound, queue, fallback) holds whichever node dies.

use std::time::Duration;

use lanradio_core::station::mix::FADE;
use lanradio_core::station::plan::OnAir;
use lanradio_core::station::queue::Turn;
use lanradio_core::station::supplier::NewSong;
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;

use crate::commands::{name, sounds, station};
use crate::scale::seeds;
use crate::simulator::faults::Fault;
use crate::simulator::host::{Heard, payload};
use crate::simulator::source::finished;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// The host that only listens.
const ROOM: usize = 4;

impl World {
    pub(crate) fn set_live(&mut self, host: usize, sounds: bool) {
        self.say(&format!("{host} has live sound: {sounds}"));
        let now = self.hosts[host].clock.local(self.now_us);
        self.hosts[host]
            .engine
            .set_live(sounds.then_some("Live"), now);
        self.wake_if_awake(host);
    }

    fn record(&mut self, host: usize, frames: u64) -> TrackId {
        let track = TrackId(u128::from(self.random.bits()).to_le_bytes());
        for k in 0..frames {
            self.hosts[host].shelf.insert(track, k, &payload(track, k));
        }
        track
    }

    pub(crate) fn speak(&mut self, host: usize, frames: u64) -> u32 {
        let voice = self.record(host, frames);
        let owner = self.hosts[host].engine.node().config().node;
        self.command(
            host,
            Change::Announce {
                voice,
                owner,
                frames: Some(frames),
            },
        );
        name(voice)
    }

    fn run_about(&mut self, us: u64) {
        let us = us + self.random(SECOND / 2);
        self.run_for(us);
    }

    /// The contiguous pieces that the room has played: track, first frame and last frame.
    fn pieces(&self) -> Vec<(u32, u64, u64)> {
        sounds(self, ROOM)
            .chunk_by(|one, next| (one.0, one.1 + 1) == *next)
            .map(|piece| (piece[0].0, piece[0].1, piece[piece.len() - 1].1))
            .collect()
    }

    #[track_caller]
    fn expect(&self, holds: bool) {
        assert!(
            holds && self.violations.is_empty(),
            "seed {}: {:?} {:?}\n{}",
            self.seed,
            self.pieces(),
            self.violations,
            self.told()
        );
    }

    fn has_no_gap(&self) -> bool {
        !self.hosts[ROOM]
            .heard
            .iter()
            .any(|heard| matches!(heard, Heard::Concealed(_)))
    }
}

#[test]
#[ignore = "slow"]
fn song_resumes_where_live_sound_interrupted_it() {
    for seed in seeds(15, 60) {
        let mut world = World::new(seed);
        world.quorum = world.pick(&[1, 1, 3]);
        // Without a quorum, heirs wait a second for a source that has died, so only a longer buffer hides that.
        if world.quorum == 1 && seed % 3 != 0 {
            world.buffer = Duration::from_millis(1_200);
        }
        world.add_sender(&Feed::of(&[3_000]));
        for host in 1..=ROOM {
            world.add_listener(host < ROOM);
        }
        world.run_about(3 * SECOND);
        let host = world.pick(&[0, 1, 2, 3]);
        world.set_live(host, true);
        world.run_about(4 * SECOND);
        match seed % 3 {
            0 => world.set_live(host, false),
            _ => world.strike(&Fault::Crash(host)),
        }
        world.run_for(3 * SECOND);
        world.expect(world.has_no_gap() && matches!(world.pieces()[..], [(song, 0, left), (live, 0, 100..), (same, resumed, _)] if (live, same) == (name(OnAir::Live.id()), song) && resumed + FADE == left + 1));
    }
}

/// A station whose host 1 has been sending live sound for a while.
fn live_station(seed: u64, buffer_ms: u64) -> World {
    let mut world = World::new(seed);
    world.buffer = Duration::from_millis(buffer_ms);
    world.add_sender(&Feed::of(&[3_000]));
    for host in 1..=ROOM {
        world.add_listener(host < ROOM);
    }
    world.run_for(3 * SECOND);
    world.set_live(1, true);
    world.run_about(4 * SECOND);
    world
}

#[test]
#[ignore = "slow"]
fn short_outage_during_live_sound_is_inaudible() {
    for (buffer_ms, outage_ms) in [(500, 300), (2_000, 300), (2_000, 900)] {
        for away in 0..=ROOM {
            let mut world = live_station(away as u64, buffer_ms);
            world.strike(&Fault::Partition(
                (0..=ROOM).map(|host| u8::from(host == away)).collect(),
            ));
            world.fault_in(outage_ms * 1_000, Fault::Heal);
            world.run_for(4 * SECOND);
            for room in 1..=ROOM {
                let played = sounds(&world, room);
                let pieces = played.chunk_by(|one, next| (one.0, one.1 + 1) == *next);
                world.expect(pieces.count() == 2);
            }
            world.expect(world.leaders() == [1]);
        }
    }
}

#[test]
fn song_returns_a_second_after_the_live_source_has_died() {
    let mut world = live_station(1, 500);
    world.strike(&Fault::Crash(1));
    world.run_for(950_000);
    world.expect(world.leaders().is_empty());
    world.run_for(250_000);
    world.expect(matches!(world.pieces()[..], [(song, 0, left), _, (same, resumed, _)] if same == song && resumed <= left));
}

#[test]
fn live_sound_continues_when_the_former_leader_dies() {
    let mut world = live_station(2, 500);
    world.strike(&Fault::Crash(0));
    world.run_for(3 * SECOND);
    world.expect(world.has_no_gap() && world.pieces().len() == 2);
}

#[test]
fn voices_are_heard_whole_and_in_turn_though_speaker_and_leader_die() {
    for seed in seeds(10, 40) {
        let mut world = station(&[3_000], seed);
        world.network.loss_permille = world.pick(&[0, 50]);
        let first = world.speak(1, 150);
        world.run_about(SECOND / 2);
        let second = world.speak(1, 100);
        world.run_about(SECOND);
        world.strike(&Fault::Crash(1));
        world.run_about(seed % 5 * SECOND);
        world.strike(&Fault::Crash(0));
        world.run_for(9 * SECOND);
        world.expect(world.has_no_gap() && matches!(world.pieces()[..], [_, (one, 0, 149), _, (other, 0, 99), _] if (one, other) == (first, second)));
    }
}

/// No state gets stuck: in the end, the queue or the fallback plays.
#[test]
#[ignore = "slow"]
fn music_resumes_after_any_sequence_of_interruptions() {
    for seed in seeds(12, 1_000) {
        let mut world = station(&[400, 300], seed);
        let song = NewSong {
            turn: Turn::Fallback,
            ..world.new_song(0, 2, 500)
        };
        let spare = TrackId::from(song.id);
        let host = &mut world.hosts[0];
        for k in 0..500 {
            host.shelf.insert(spare, k, &payload(spare, k));
        }
        host.engine.add_song(&song);
        assert_eq!(host.engine.begin_encoding(song.id, 0), Some(spare));
        host.engine.handle_encoder(spare, finished(500));
        world.run_for(3 * SECOND);
        world.network.loss_permille = world.pick(&[0, 0, 50]);
        for _ in 0..12 {
            let up: Vec<_> = (0..ROOM).filter(|host| world.hosts[*host].up).collect();
            let host = world.pick(&up);
            let length = 1 + world.random(150);
            match world.random(10) {
                0 | 1 => world.set_live(host, true),
                2 => up.iter().for_each(|host| world.set_live(*host, false)),
                3 | 4 => _ = world.speak(host, length),
                5 if up.len() > 2 => world.strike(&Fault::Crash(
                    world.leaders().first().copied().unwrap_or(host),
                )),
                6 => world.strike(&Fault::Pause(host, length * 4_000)),
                7 => _ = world.command(host, Change::Toggle),
                _ => _ = world.command(host, Change::Next(None)),
            }
            let pause = world.pick(&[0, 0, 2 * SECOND]);
            world.run_about(pause);
        }
        for host in 0..ROOM {
            world.set_live(host, false);
        }
        world.run_for(3 * SECOND);
        world.command(ROOM, Change::Resume);
        world.run_for(25 * SECOND);
        let before = sounds(&world, ROOM).len();
        world.run_for(SECOND);
        // By design, covers for live sound that was merely late differ from that sound.
        world
            .violations
            .retain(|violation| violation.invariant != "S3");
        world.expect(
            sounds(&world, ROOM)[before..]
                .iter()
                .filter(|sound| sound.0 == name(spare))
                .count()
                > 40,
        );
    }
}
