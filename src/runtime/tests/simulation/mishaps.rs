//! The mishaps of a history. Each begins and ends with a whole site, and checks the rules that it concerns.

use std::time::Duration;

use jiff::tz::TimeZone;

use super::bedtime::Outage;
use super::breakdowns::Breakdown;
use super::building::{Building, Side, true_time};
use super::checks::{Rule, Violation, distance_in_loop, place_in_loop, violated};
use super::model::{Music, Setting};
use crate::features::timetable::request::GetSituation;
use crate::runtime::tests::{Flags, Id, flags, looped};
use lanradio_timetable::{self as timetable, Action};
use lanradio_wire::keys::{Key, Keyring};
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

const HOUR_S: f64 = 3_600.0;
/// Two sides are one station within this time of hearing each other.
const UNITES_WITHIN_S: f64 = 15.0;
/// A box plays again within this time of its start.
const BOOTS_WITHIN_S: f64 = 12.0;
/// A position that is kept may differ by this much, because a merge can take a moment.
const KEEPS_POSITION_WITHIN_MS: u64 = 1_000;
/// The site has at most this many rooms, so that a run stays fast.
const MAX_ROOMS: usize = 6;

#[derive(Clone, Copy, Debug)]
pub(super) enum Mishap {
    /// Fewer than half of the rooms are cut off, for up to hours. People use both sides, and boxes reboot on both.
    Separation,
    /// The whole building loses power, and the boxes boot in any order. One may have been off for a while before.
    PowerCut,
    /// A box starts its life on a desk elsewhere, and is then installed.
    Newcomer,
    /// A laptop with NTP joins for a moment.
    ClockVisit,
    /// A neighbour with a passphrase plays while the building comes back from a power cut.
    Neighbour,
    /// A bell is due while a room is cut off and another has just rebooted.
    Bell,
    /// The site grows to ten nodes, and something keeps one room or all of them silent for a while.
    Breakdown(Breakdown),
    /// The disks are slow, fail or hang while people make edits, and the building then loses power.
    BadDisks,
    /// People set volumes, a limit, a sleep timer and wake-up music, and the night brings an outage. It leaves a rule and a library behind,
    /// so no other mishap follows it.
    Bedtime(Outage),
    /// Nothing breaks. People use the site, which must never list a problem.
    OrdinaryDay,
}

impl Mishap {
    pub(super) const WEIGHTED: &[Mishap] = &[
        Mishap::Separation,
        Mishap::Separation,
        Mishap::Separation,
        Mishap::Separation,
        Mishap::PowerCut,
        Mishap::PowerCut,
        Mishap::Newcomer,
        Mishap::ClockVisit,
        Mishap::Neighbour,
        Mishap::Bell,
        Mishap::BadDisks,
        Mishap::Breakdown(Breakdown::Device),
        Mishap::Breakdown(Breakdown::Firewall),
        Mishap::Breakdown(Breakdown::Encoder),
    ];

    pub(super) fn happen(self, building: &mut Building) -> Result<(), Violation> {
        building.note(format!("--- {self:?}"));
        let mut whole = building.whole.clone();
        if whole.model.music == Music::Off && building.choose(&[true, true, false]) {
            building.start_music(&mut whole);
        }
        match self {
            Mishap::Separation => building.separate(&mut whole),
            Mishap::PowerCut => building.lose_power(&mut whole),
            Mishap::Newcomer => building.add_newcomer(&mut whole),
            Mishap::ClockVisit => building.visit_with_ntp(&mut whole),
            Mishap::Neighbour => building.boot_beside_neighbour(&mut whole),
            Mishap::Bell => building.ring_bell(&whole),
            Mishap::Breakdown(breakdown) => building.break_down(&mut whole, breakdown),
            Mishap::BadDisks => building.wear_out_disks(&mut whole),
            Mishap::Bedtime(outage) => building.spend_night(&mut whole, outage),
            Mishap::OrdinaryDay => building.use_intact_site(&mut whole),
        }?;
        building.expect_music_of(&whole);
        building.check_edits(&whole)?;
        building.check_healthy()?;
        building.whole = whole;
        Ok(())
    }
}

impl Building {
    fn separate(&mut self, whole: &mut Side) -> Result<(), Violation> {
        let mut rooms = self.shuffled(&whole.rooms);
        let strays = self.choose(&[1, (rooms.len() - 1) / 2]);
        let stray = Side {
            rooms: rooms.split_off(rooms.len() - strays),
            network: 1,
            ..whole.clone()
        };
        let main = Side {
            rooms,
            ..whole.clone()
        };
        self.connect(&stray);
        self.wait(5.0);
        let mut sides = [main, stray];
        for _ in 0..self.choose(&[3, 6, 9]) {
            let side = &mut sides[self.choose(&[0, 1])];
            match self.choose(&[0, 1, 2, 3, 4, 5]) {
                0 => {
                    side.model.resumed_at = Some(self.world.now);
                    self.reboot(side, &side.rooms);
                }
                1 => {
                    let room = self.choose(&side.rooms);
                    self.reboot(side, &[room]);
                }
                _ => self.use_site(side)?,
            }
            self.check_alarm(side)?;
        }
        let has_music = sides.iter().any(|side| side.model.music != Music::Off);
        let longest_s = if has_music && !self.is_long {
            320.0
        } else {
            2.0 * HOUR_S
        };
        let apart_s = self.choose(&[1.0, 30.0, 130.0, longest_s]);
        self.note(format!("{apart_s} s pass"));
        self.wait(apart_s);
        let [main, stray] = sides;
        *whole = self.unite(&main, &stray)?;
        Ok(())
    }

    /// Lets a smaller side meet the building, and returns the whole.
    fn unite(&mut self, main: &Side, stray: &Side) -> Result<Side, Violation> {
        let mut whole = main.clone();
        whole.rooms.extend(&stray.rooms);
        whole.model.merge(stray.model.clone());
        let observer = self.rooms[main.rooms[0]].process;
        let is_open = main.model.may_follow_stop(&stray.model, self.world.now);
        let before = (main.model.music != Music::Off && !is_open).then(|| self.position(observer));
        let met_at = self.world.now;
        self.connect(&whole);
        self.wait(UNITES_WITHIN_S);
        if let Some(before) = before.transpose()? {
            let is_playing = main.model.music == Music::Playing;
            let played = self.world.now.since(met_at) * u32::from(is_playing);
            let after = self.position(observer)?;
            let moved_ms = distance_in_loop(before + played.as_millis() as u64 / 20, after) * 20;
            if moved_ms > KEEPS_POSITION_WITHIN_MS {
                return violated(
                    Rule::Music,
                    format!("the building has jumped from frame {before} to {after}"),
                );
            }
        }
        for side in [main, stray] {
            self.check_alarm_after_meeting(side, &whole, met_at)?;
        }
        self.end_alarm(&mut whole)?;
        if is_open && self.observe_music(&whole, Rule::Music)? == Music::Off {
            self.note("the building has followed the stop");
            whole.model.music = Music::Off;
            self.expect_music_of(&whole);
        }
        self.check_music(&whole, Rule::Music)?;
        Ok(whole)
    }

    fn lose_power(&mut self, whole: &mut Side) -> Result<(), Violation> {
        let mut order = self.shuffled(&whole.rooms);
        let was_off = self.choose(&[false, true]);
        let mut running = whole.clone();
        if was_off {
            self.cut_power(&order[..1]);
            running.rooms.retain(|room| *room != order[0]);
            self.wait(5.0);
        }
        let earlier_music = whole.model.music;
        for _ in 0..3 {
            self.use_site(&mut running)?;
        }
        whole.model = running.model;
        self.cut_power(&running.rooms);
        if was_off {
            // The rules leave open whose state goes on air.
            self.music_due.clear();
        }
        self.wait(10.0);
        if self.choose(&[false, true]) {
            order = self.shuffled(&order);
        }
        whole.model.resumed_at = Some(self.world.now);
        // All boxes are up within two minutes, so none holds an alarm back.
        for room in order {
            self.boot(room, whole);
            let gap_s = self.choose(&[0.0, 0.3, 2.0, 18.0]);
            self.wait(gap_s);
        }
        self.wait(UNITES_WITHIN_S);
        self.check_alarm(whole)?;
        self.end_alarm(whole)?;
        // A box that has missed a pause or its end may have put its own state on air before the others were up.
        let states = [earlier_music, whole.model.music];
        if was_off && !states.contains(&Music::Off) && states[0] != states[1] {
            whole.model.music = self.observe_music(whole, Rule::PowerCuts)?;
            if whole.model.music == Music::Off {
                return violated(Rule::PowerCuts, "the music has ended".into());
            }
        }
        self.check_music(whole, Rule::PowerCuts)
    }

    fn add_newcomer(&mut self, whole: &mut Side) -> Result<(), Violation> {
        if self.rooms.len() == MAX_ROOMS {
            return Ok(());
        }
        let mut desk = Side {
            network: 2,
            ..Side::default()
        };
        self.install(&mut desk);
        self.wait(5.0);
        for _ in 0..self.choose(&[1, 4]) {
            self.edit(&mut desk, Setting::Name)?;
        }
        if whole.model.music != Music::Off && self.choose(&[false, true]) {
            self.start_music(&mut desk);
        }
        let tried_s = self.choose(&[5.0, 130.0]);
        self.wait(tried_s);
        if self.choose(&[false, true]) {
            self.reboot(&desk, &desk.rooms);
        }
        // A box without rules, playlists or radios joins by itself, and overrules no setting.
        desk.model.settings.clear();
        *whole = self.unite(whole, &desk)?;
        Ok(())
    }

    fn visit_with_ntp(&mut self, whole: &mut Side) -> Result<(), Violation> {
        if whole.model.music != Music::Off && !self.is_long {
            self.stop(whole)?;
        }
        let laptop = self.world.listen("laptop", &flags());
        self.wait(30.0);
        self.check_time(whole, Source::Ntp)?;
        self.world.kill(laptop);
        self.wait(HOUR_S + 120.0);
        self.check_time(whole, Source::Battery)
    }

    fn boot_beside_neighbour(&mut self, whole: &mut Side) -> Result<(), Violation> {
        self.cut_power(&whole.rooms);
        let locked = Flags {
            passphrase: Some(Keyring::from(Key::new([7; 32])).into()),
            ..looped()
        };
        self.world.disk.put("next door", 60);
        let neighbour = self.world.send("neighbour", &["next door"], &locked);
        self.wait(3.0);
        for room in whole.rooms.clone() {
            self.boot(room, whole);
        }
        self.wait(UNITES_WITHIN_S);
        self.check_running(&self.processes(whole))?;
        self.edit(whole, Setting::WishLimit)?;
        if whole.model.music != Music::Off {
            self.play_song(whole)?;
        }
        self.world.kill(neighbour);
        self.wait(UNITES_WITHIN_S);
        self.check_music(whole, Rule::Neighbours)
    }

    fn use_intact_site(&mut self, whole: &mut Side) -> Result<(), Violation> {
        self.check_healthy()?;
        self.is_intact = true;
        for _ in 0..12 {
            if whole.model.music == Music::Off {
                self.start_music(whole);
            }
            self.use_site(whole)?;
            self.wait(5.0);
        }
        self.end_alarm(whole)?;
        self.is_intact = false;
        Ok(())
    }

    fn ring_bell(&mut self, whole: &Side) -> Result<(), Violation> {
        // The epoch is a whole minute.
        let due = Instant::default()
            + Duration::from_secs((self.world.now.as_micros() / 60_000_000 + 2) * 60);
        let when = true_time(due).strftime("%Y-%m-%d %H:%M").to_string();
        let edit = timetable::Edit::AddRules {
            rules: vec![timetable::Rule::new(
                when.parse().unwrap(),
                Action::Announce("bell".into()),
            )],
            replaces: false,
            zone: Some(TimeZone::get("UTC").unwrap()),
        };
        self.edit_timetable(whole, Rule::Clocks, edit)?;
        let rooms = self.shuffled(&whole.rooms);
        let stray = Side {
            rooms: rooms[..1].to_vec(),
            network: 1,
            ..whole.clone()
        };
        let main = Side {
            rooms: rooms[1..].to_vec(),
            ..whole.clone()
        };
        self.connect(&stray);
        self.wait(due.since(self.world.now).as_secs_f64() - 20.0);
        self.reboot(&main, &rooms[1..2]);
        for process in self.processes(whole) {
            self.world[process].clips.clear();
        }
        self.wait(20.0);
        for room in rooms {
            let rung = &self.world[self.rooms[room].process].clips;
            if !matches!(rung[..], [at] if at.as_micros().abs_diff(due.as_micros()) <= 500_000) {
                return violated(
                    Rule::Clocks,
                    format!("room {room} has rung the bell of {due:?} at {rung:?}"),
                );
            }
        }
        self.unite(&main, &stray).map(drop)
    }

    pub(super) fn reboot(&mut self, side: &Side, rooms: &[usize]) {
        self.cut_power(rooms);
        self.wait(2.0);
        for room in rooms {
            self.boot(*room, side);
        }
        self.wait(BOOTS_WITHIN_S);
    }

    /// Clears the alarm, if there is one, so that the music can be heard.
    fn end_alarm(&mut self, whole: &mut Side) -> Result<(), Violation> {
        if !whole.model.raises.is_empty() {
            self.clear_alarm(whole)?;
        }
        self.check_alarm(whole)
    }

    /// The station's frame in the loop.
    fn position(&mut self, process: Id) -> Result<u64, Violation> {
        let queue = self.queue(process, Rule::Music)?;
        match &queue.position {
            Some((song, position_ms)) => Ok(place_in_loop(song, position_ms / 20)),
            None => violated(Rule::Music, format!("the building has no song: {queue:?}")),
        }
    }

    /// Every room has the true time, to within the error of the hardware clocks, and names `source`.
    fn check_time(&mut self, whole: &Side, source: Source) -> Result<(), Violation> {
        for process in self.processes(whole) {
            let asked_at = self.world.now;
            let situation = self.ask(process, Rule::Clocks, GetSituation)?;
            let error_ms =
                (situation.now.as_millisecond() - true_time(asked_at).as_millisecond()).abs();
            if situation.source != source || error_ms > 500 {
                return violated(
                    Rule::Clocks,
                    format!(
                        "the time comes from {:?}, and is {error_ms} ms off",
                        situation.source
                    ),
                );
            }
        }
        Ok(())
    }
}
