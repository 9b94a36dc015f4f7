//! The faults that keep running rooms silent.

use super::building::{Building, SONGS, Side};
use super::checks::{Rule, Violation, violated};
use super::model::Music;
use crate::features::station::request::Stop;
use crate::runtime::tests::problems::STATION_CHANNELS;
use crate::runtime::tests::{Id, flags, no_standby};

/// The size of the site during a breakdown, including the laptop that sends.
const NODES: usize = 10;
/// How long a breakdown lasts. That is longer than a silence may go unreported.
const LASTS_S: f64 = 34.0;

/// What breaks.
#[derive(Clone, Copy, Debug)]
pub(super) enum Breakdown {
    /// A room's sound device is unplugged.
    Device,
    /// A firewall in a room drops the station's datagrams.
    Firewall,
    /// The sender is too slow to encode anything.
    Encoder,
}

impl Building {
    /// Adds plain listeners, lets something break, mends it, and stops those listeners again.
    pub(super) fn break_down(
        &mut self,
        whole: &mut Side,
        breakdown: Breakdown,
    ) -> Result<(), Violation> {
        self.note(format!("{breakdown:?} breaks"));
        let names = (whole.rooms.len()..NODES - 1).map(|number| format!("visitor {number}"));
        let visitors = Vec::from_iter(names.map(|name| self.start_listener(name, &no_standby())));
        self.wait(3.0);
        let checked = self.silent_rooms_checked;
        match breakdown {
            Breakdown::Device => {
                self.ensure_playing(whole)?;
                let room = self.choose(&[self.processes(whole), visitors.clone()].concat());
                self.world[room].set_unplugged(true);
                self.wait(LASTS_S);
                self.world[room].set_unplugged(false);
            }
            Breakdown::Firewall => {
                self.ensure_playing(whole)?;
                let room = self.choose(&visitors);
                self.world[room].blocked = STATION_CHANNELS;
                self.wait(LASTS_S);
                self.world[room].blocked = &[];
            }
            Breakdown::Encoder => self.send_without_encoding(whole)?,
        }
        if self.silent_rooms_checked == checked {
            return violated(Rule::Problems, "the breakdown has silenced no room".into());
        }
        self.wait(5.0);
        self.stop_processes(&visitors);
        Ok(())
    }

    fn ensure_playing(&mut self, whole: &mut Side) -> Result<(), Violation> {
        match whole.model.music {
            Music::Off => self.start_music(whole),
            Music::Paused => self.play_song(whole)?,
            Music::Playing => {}
        }
        Ok(())
    }

    fn send_without_encoding(&mut self, whole: &mut Side) -> Result<(), Violation> {
        if whole.model.music != Music::Off {
            self.stop(whole)?;
        }
        self.world.disk.set_stalled(true);
        let laptop = self.world.send("laptop", &SONGS, &flags());
        self.music_due.insert(whole.network);
        self.wait(LASTS_S);
        self.expect_music_of(whole);
        self.world.disk.set_stalled(false);
        self.wait(5.0);
        let stopped = self.world.ask(laptop, Stop);
        stopped.or_else(|error| violated(Rule::Music, format!("the stop is refused: {error}")))?;
        whole.model.stopped_at = Some(self.world.now);
        Ok(())
    }

    fn stop_processes(&mut self, processes: &[Id]) {
        for process in processes {
            self.world[*process].is_stopping = true;
        }
        self.wait(3.0);
    }
}
