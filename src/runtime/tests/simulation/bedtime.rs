//! A night with volumes, a limit, a sleeping room and wake-up music, through an outage. No room is ever louder than anybody asked.

use std::time::Duration;

use jiff::tz::TimeZone;

use super::building::{Building, Side, true_time};
use super::checks::{Rule, Violation, violated};
use super::model::{Music, Setting};
use super::{Mishap, assert_holds};
use crate::features::site::request::{EditSite, GetSite};
use lanradio_core::site::Edit;
use lanradio_timetable::{self as timetable, Action};
use lanradio_wire::room::VolumeChange;

/// The wake-up music starts this long after its rule is added, and plays for as long.
const WAKES_AFTER: Duration = Duration::from_secs(20);
/// A room has faded out and moved within this time of a boundary.
const MOVES_WITHIN_S: f64 = 12.0;

/// What keeps the rooms from hearing each other for a while.
#[derive(Clone, Copy, Debug)]
pub(super) enum Outage {
    PowerCut,
    /// A room that is awake reboots, which may cause a takeover.
    Reboot,
    /// The sleeping room loses its network.
    CutOff,
}

impl Building {
    pub(super) fn spend_night(
        &mut self,
        whole: &mut Side,
        outage: Outage,
    ) -> Result<(), Violation> {
        if whole.model.music == Music::Off {
            self.start_music(whole);
        }
        let mut volumes = Vec::new();
        for room in 0..self.rooms.len() {
            let percent = self.choose(&[10, 40, 70, 100]);
            self.edit_rooms(whole, Edit::Volume(name(room), VolumeChange::To(percent)))?;
            volumes.push(percent);
        }
        self.edit(whole, Setting::MaxVolume)?;
        let (_, limit) = whole.model.settings[&Setting::MaxVolume];
        let volumes = Vec::from_iter(volumes.iter().map(|percent| limit.min(*percent)));
        let order = self.shuffled(&whole.rooms);
        let sleeper = order[0];
        self.edit_rooms(
            whole,
            Edit::Sleep(name(sleeper), Some(Duration::from_secs(1))),
        )?;
        self.wait(3.0);
        let mut at_night = volumes.clone();
        at_night[sleeper] = 0;

        self.suffer(whole, outage, &order, &at_night)?;
        self.check_volumes(whole, &volumes)?;

        let riser = self.choose(&order[..2]);
        let percent = self.choose(&[15, 60, 100]);
        self.add_wake_up_music(whole, riser, percent)?;
        self.watch_loudness(WAKES_AFTER.as_secs_f64() - 5.0, &at_night)?;
        let mut during_rule = volumes.clone();
        during_rule[riser] = limit.min(percent);
        let mut in_the_morning = at_night.clone();
        in_the_morning[riser] = volumes[riser].max(during_rule[riser]);
        self.watch_loudness(3.0 + MOVES_WITHIN_S, &in_the_morning)?;
        self.check_volumes(whole, &during_rule)?;
        if self.loudness(riser) == 0.0 {
            return violated(Rule::Loudness, format!("room {riser} has not woken"));
        }
        self.watch_loudness(WAKES_AFTER.as_secs_f64(), &in_the_morning)?;
        self.watch_loudness(5.0, &at_night)?;
        self.check_volumes(whole, &volumes)?;
        self.edit_rooms(whole, Edit::Sleep(name(sleeper), None))?;
        self.check_music(whole, Rule::Music)
    }

    /// The first room in the `order` is asleep.
    fn suffer(
        &mut self,
        whole: &Side,
        outage: Outage,
        order: &[usize],
        allowed: &[u16],
    ) -> Result<(), Violation> {
        let rebooting = match outage {
            Outage::PowerCut => order,
            Outage::Reboot => &order[1..2],
            Outage::CutOff => {
                self.connect(&Side {
                    rooms: order[..1].to_vec(),
                    network: 1,
                    ..whole.clone()
                });
                self.watch_loudness(10.0, allowed)?;
                self.connect(whole);
                &[]
            }
        };
        self.cut_power(rebooting);
        for room in rebooting {
            self.watch_loudness(2.0, allowed)?;
            self.boot(*room, whole);
        }
        self.watch_loudness(20.0, allowed)
    }

    /// Returns 2 s after the rule was added.
    fn add_wake_up_music(
        &mut self,
        whole: &Side,
        room: usize,
        percent: u16,
    ) -> Result<(), Violation> {
        self.world.disk.put("birds", 30);
        self.world.offer(self.rooms[0].process, &["birds"]);
        self.world.allow_hosts();
        let time = |after| true_time(self.world.now + after).strftime("%T");
        let when = format!("{}-{}", time(WAKES_AFTER), time(2 * WAKES_AFTER));
        let action = Action::Play {
            music: "birds".into(),
            shuffle: false,
        };
        let rule = timetable::Rule {
            rooms: vec![name(room)],
            music_volume: Some(percent),
            ..timetable::Rule::new(when.parse().unwrap(), action)
        };
        let edit = timetable::Edit::AddRules {
            rules: vec![rule],
            replaces: false,
            zone: Some(TimeZone::get("UTC").unwrap()),
        };
        self.edit_timetable(whole, Rule::Loudness, edit)
    }

    fn edit_rooms(&mut self, whole: &Side, edit: Edit) -> Result<(), Violation> {
        self.command(whole, Rule::Loudness, |number| EditSite::new(number, edit))
    }

    /// Lets time pass, in which no room may be louder than is `allowed` for it.
    fn watch_loudness(&mut self, seconds: f64, allowed: &[u16]) -> Result<(), Violation> {
        for _ in 0..(seconds * 10.0) as usize {
            self.forget_heard();
            self.world.run(0.1);
            for (room, allowed) in allowed.iter().enumerate() {
                let percent = self.loudness(room);
                if percent > f32::from(*allowed) {
                    self.note("a room is too loud");
                    let what =
                        format!("room {room} plays at {percent} %, and not at most {allowed} %");
                    return violated(Rule::Loudness, what);
                }
            }
        }
        Ok(())
    }

    /// How loud a room's music has just been, in per cent.
    fn loudness(&mut self, room: usize) -> f32 {
        let host = &mut self.world[self.rooms[room].process];
        if !host.is_running() || host.heard.is_empty() {
            return 0.0;
        }
        let levels = host.output().levels.unwrap();
        let speaker = host.services().site().presence().speaker.unwrap();
        f32::from(levels.percent.unwrap_or(speaker.volume.percent)) * levels.music
    }

    /// The rooms have exactly these volumes.
    fn check_volumes(&mut self, whole: &Side, expected: &[u16]) -> Result<(), Violation> {
        let report = self.ask(self.processes(whole)[0], Rule::Loudness, GetSite)?;
        let volumes = Vec::from_iter(report.rooms.iter().filter_map(|room| room.volume_percent));
        if volumes == expected {
            Ok(())
        } else {
            violated(
                Rule::Loudness,
                format!("the volumes are {volumes:?}, not {expected:?}"),
            )
        }
    }
}

fn name(room: usize) -> String {
    format!("room {room}")
}

#[test]
#[ignore = "slow"]
fn no_room_is_louder_than_anybody_asked() {
    let outages = [Outage::PowerCut, Outage::Reboot, Outage::CutOff];
    for (seed, outage) in (0..).zip(outages) {
        assert_holds(seed, false, Some(&[Mishap::Bedtime(outage)]));
    }
}
