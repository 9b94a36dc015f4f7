//! The invariants: what the rooms play and report, compared with the model.

use std::collections::BTreeSet;
use std::time::Duration;

use super::building::{Building, SONG_S, SONGS, Side};
use super::model::{Music, Setting};
use crate::features::site::request::GetSite;
use crate::features::station::request::GetQueue;
use crate::features::station::songs::Selection;
use crate::runtime::tests::{Id, to_json, track_id};
use lanradio_wire::TrackId;
use lanradio_wire::time::Instant;

/// Rooms play in step if their last frames are at most this far apart. They are not woken at the same instants.
const IN_STEP_FRAMES: u64 = 6;
/// A node that has run this long holds back an alarm that another has only read from its disk.
const HOLDS_BACK_AFTER: Duration = Duration::from_secs(120);

/// The rules for mishaps, as the manual states them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    Alarm,
    Edits,
    Music,
    Loudness,
    PowerCuts,
    Clocks,
    Neighbours,
    Problems,
}

/// A broken rule.
#[derive(Debug)]
pub(super) struct Violation {
    pub(super) rule: Rule,
    #[expect(dead_code, reason = "a failed test prints it")]
    what: String,
}

pub(super) fn violated<T>(rule: Rule, what: String) -> Result<T, Violation> {
    Err(Violation { rule, what })
}

/// A station's queue, as a client sees it.
#[derive(Debug)]
pub(super) struct Queue {
    pub(super) songs: Vec<(TrackId, String)>,
    pub(super) is_paused: bool,
    /// The current song, and the position in it in milliseconds.
    pub(super) position: Option<(String, u64)>,
}

impl Building {
    pub(super) fn queue(&mut self, process: Id, rule: Rule) -> Result<Queue, Violation> {
        let queue = self.ask(process, rule, GetQueue)?;
        let json = to_json(queue.to_json(&Selection::default(), queue.at));
        let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
        let songs = json["songs"].as_array().unwrap();
        let current = songs.iter().find(|song| song["state"] == "playing");
        Ok(Queue {
            songs: songs
                .iter()
                .map(|song| (track_id(&text(&song["id"])), text(&song["title"])))
                .collect(),
            is_paused: queue.paused,
            position: current
                .map(|song| text(&song["title"]))
                .zip(queue.position_ms),
        })
    }

    /// No mishap ends a listener.
    pub(super) fn check_running(&self, processes: &[Id]) -> Result<(), Violation> {
        match processes
            .iter()
            .find_map(|process| self.world[*process].exit.as_ref())
        {
            Some(exit) => violated(Rule::Neighbours, format!("a room has exited: {exit:?}")),
            None => Ok(()),
        }
    }

    /// Every room reports the model's settings, and has every addition.
    pub(super) fn check_edits(&mut self, side: &Side) -> Result<(), Violation> {
        for process in self.processes(side) {
            let report = self.ask(process, Rule::Edits, GetSite)?;
            for (setting, (_, value)) in &side.model.settings {
                let is_kept = match setting {
                    Setting::Name => report.name == Some(value.to_string()),
                    Setting::MaxVolume => report.max_volume_percent == Some(*value),
                    Setting::WishLimit => report.wish_limit == value % 10 + 1,
                };
                if !is_kept {
                    return violated(
                        Rule::Edits,
                        format!("{setting:?} is not that of the edit to {value}: {report:?}"),
                    );
                }
            }
            let signed_out = BTreeSet::from_iter(report.signed_out);
            let expected = &side.model.signed_out;
            if signed_out != *expected {
                return violated(
                    Rule::Edits,
                    format!("the sign-outs are {signed_out:?}, not {expected:?}"),
                );
            }
            let radios = BTreeSet::from_iter(report.radios.into_iter().map(|radio| radio.name));
            if radios != side.model.radios {
                return violated(
                    Rule::Edits,
                    format!("the radios are {radios:?}, not {:?}", side.model.radios),
                );
            }
        }
        Ok(())
    }

    /// Every room of the side sounds the alarm if it has a raise, and none does otherwise.
    pub(super) fn check_alarm(&self, side: &Side) -> Result<(), Violation> {
        self.check_sounding(side, !side.model.raises.is_empty())
    }

    /// Checks the alarm of a side that has met another at `met_at`. `merged` is what both know together.
    pub(super) fn check_alarm_after_meeting(
        &self,
        side: &Side,
        merged: &Side,
        met_at: Instant,
    ) -> Result<(), Violation> {
        let raises = &merged.model.raises;
        let was_sounding = raises.keys().any(|at| side.model.raises.contains_key(at));
        let has_witness = raises
            .values()
            .flatten()
            .any(|process| self.world[*process].is_running());
        if raises.is_empty() || was_sounding || has_witness {
            return self.check_sounding(side, !raises.is_empty());
        }
        // The other side has only read its raises from its disks. This side's age decides, unless it is too close to call.
        let oldest = side
            .rooms
            .iter()
            .map(|room| self.rooms[*room].booted_at)
            .min()
            .unwrap();
        if met_at.since(oldest) >= HOLDS_BACK_AFTER {
            self.check_sounding(side, false)
        } else if self.world.now.since(oldest) < HOLDS_BACK_AFTER {
            self.check_sounding(side, true)
        } else {
            Ok(())
        }
    }

    /// Listens for two seconds. The rooms must play the model's music in step, from one whole queue.
    pub(super) fn check_music(&mut self, side: &Side, rule: Rule) -> Result<(), Violation> {
        let music = self.observe_music(side, rule)?;
        if music == side.model.music {
            Ok(())
        } else {
            violated(
                rule,
                format!("the music is {music:?}, not {:?}", side.model.music),
            )
        }
    }

    /// Listens for two seconds, and returns the state of the music if all rooms agree on it.
    pub(super) fn observe_music(&mut self, side: &Side, rule: Rule) -> Result<Music, Violation> {
        let processes = self.processes(side);
        self.forget_heard();
        self.world.run(2.0);
        let last_frame = |process: &Id| {
            let (song, first, count) = *self.world[*process].runs().last()?;
            Some(place_in_loop(song, first + count))
        };
        let frames = Vec::from_iter(processes.iter().map(last_frame));
        let is_in_step = frames.iter().all(|other| match (frames[0], *other) {
            (Some(one), Some(other)) => distance_in_loop(one, other) <= IN_STEP_FRAMES,
            (one, other) => one == other,
        });
        if !is_in_step {
            return violated(rule, format!("the rooms play the frames {frames:?}"));
        }
        let mut states = Vec::new();
        for process in processes {
            self.check_running(&[process])?;
            let queue = self
                .queue(process, rule)
                .ok()
                .filter(|queue| !queue.songs.is_empty());
            let titles = queue
                .iter()
                .flat_map(|queue| &queue.songs)
                .map(|(_, title)| title);
            if queue.is_some() && !BTreeSet::from_iter(titles).into_iter().eq(SONGS) {
                return violated(rule, format!("songs are lost: {queue:?}"));
            }
            states.push(match queue {
                None if frames[0].is_none() => Music::Off,
                Some(queue) if queue.is_paused && frames[0].is_none() => Music::Paused,
                Some(queue) if !queue.is_paused && frames[0].is_some() => Music::Playing,
                queue => return violated(rule, format!("the rooms play {frames:?} of {queue:?}")),
            });
        }
        if states.iter().all(|state| *state == states[0]) {
            Ok(states[0])
        } else {
            violated(rule, format!("the rooms disagree: {states:?}"))
        }
    }

    fn check_sounding(&self, side: &Side, is_expected: bool) -> Result<(), Violation> {
        let sounds = |room: &usize| self.world[self.rooms[*room].process].sounds_alarm();
        match side.rooms.iter().find(|room| sounds(room) != is_expected) {
            Some(room) if is_expected => {
                violated(Rule::Alarm, format!("room {room} does not sound the alarm"))
            }
            Some(room) => violated(Rule::Alarm, format!("room {room} sounds the alarm")),
            None => Ok(()),
        }
    }
}

/// The number of a song's frame, counted from the beginning of the loop.
pub(super) fn place_in_loop(song: &str, frame: u64) -> u64 {
    let index = SONGS.iter().position(|known| *known == song);
    index.map_or(u64::MAX / 2, |index| index as u64 * SONG_S * 50) + frame
}

pub(super) fn distance_in_loop(one: u64, other: u64) -> u64 {
    let lap = SONGS.len() as u64 * SONG_S * 50;
    let distance = one.abs_diff(other) % lap;
    distance.min(lap - distance)
}
