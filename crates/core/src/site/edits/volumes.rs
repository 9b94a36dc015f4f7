//! The edits that change the volume of one room, or of several together.
//!
//! What is temporary leaves a room's own choice as it is: a limit applies only when the room plays, and unmuting all rooms undoes only
//! what muting all has done. A room has one volume, so its speakers all get the one that is worked out for its main speaker.

use super::balance::{Balance, Level, SetBy};
use super::{Columns, Editor};
use crate::site::refusal::Refusal;
use crate::site::schema::{self, Mute, Row, number};
use crate::site::view::{Kind, Room, SpeakerView};
use lanradio_wire::room::VolumeChange;

impl Editor<'_> {
    pub(super) fn change_room_volume(
        &mut self,
        room: &str,
        change: VolumeChange,
    ) -> Result<(), Refusal> {
        for room in self.view.find_rooms(room)? {
            self.change_volume(room, change);
        }
        Ok(())
    }

    /// Changes the running rooms on a station, or all. A percentage applies to the loudest, and the others keep their proportion.
    pub(super) fn change_volumes(
        &mut self,
        station: Option<&str>,
        change: VolumeChange,
    ) -> Result<(), Refusal> {
        let is_meant = |speaker: &SpeakerView| station.is_none_or(|name| speaker.is_on(name));
        let rooms = self.view.rooms.iter();
        let (running, offline): (Vec<_>, Vec<_>) = rooms
            .filter(|room| room.speakers.iter().any(is_meant))
            .partition(|room| room.main().is_online());
        match (change, &running[..]) {
            (_, []) => return Err(Refusal::NoRooms),
            (VolumeChange::Mute(true), _) => self.mute_all(&speakers(&running)),
            (VolumeChange::Mute(false), _) => {
                self.unmute_all(&speakers(&running), &speakers(&offline))
            }
            (_, [room]) => self.change_volume(room, change),
            _ => self.scale_all(&running, &offline, change),
        }
        Ok(())
    }

    /// Gives speakers that become one room the lowest of their volumes, and mutes them if one is muted.
    pub(super) fn share_volume(&mut self, speakers: &[&SpeakerView]) {
        let percents = speakers.iter().map(|one| self.level(one).percent);
        let lowest = percents.min().unwrap_or_default();
        let mut mutes = speakers.iter().map(|one| self.mute(one));
        let mute = mutes.find(|mute| *mute != Mute::Off);
        for speaker in speakers {
            let mut columns = volume_columns(lowest, None);
            columns.extend(mute.map(Mute::column));
            self.set_volume(speaker, columns);
        }
    }

    fn scale_all(&mut self, running: &[&Room], offline: &[&Room], change: VolumeChange) {
        let [levels, absent] = [running, offline]
            .map(|rooms| Vec::from_iter(rooms.iter().map(|room| self.level(room.main()))));
        let balance = Balance::new(&levels, &absent);
        let heard = levels.iter().map(Level::heard).max().unwrap_or_default();
        let wanted = wanted_percent(change, heard).unwrap_or(heard);
        let scale = balance.level_for(wanted);
        for ((room, level), weight) in running.iter().zip(&levels).zip(&balance.weights) {
            let percent = within_limit(balance.scale(*weight, scale), level);
            // Turning the rooms up lowers no volume that a limit holds back.
            let floor = if wanted >= heard { level.percent } else { 0 };
            for speaker in &room.speakers {
                let mut columns = volume_columns(percent.max(floor), Some(*weight));
                if matches!(change, VolumeChange::MutedAt(_)) && self.mute(speaker) != Mute::Own {
                    columns.push(Mute::WithAll.column());
                }
                self.set_volume(speaker, columns);
            }
        }
    }

    /// Writes only the affected columns, so that concurrent changes of level and mute both survive.
    fn change_volume(&mut self, room: &Room, change: VolumeChange) {
        let level = self.level(room.main());
        let is_muted = |one: &SpeakerView| one.info.volume.is_muted || self.mute(one) != Mute::Off;
        let mute = match change {
            VolumeChange::To(_) => room.speakers.iter().any(is_muted).then_some(Mute::Off),
            VolumeChange::MutedAt(_) => Some(Mute::Own),
            VolumeChange::By(_) => None,
            VolumeChange::Mute(is_muted) => Some(Mute::own(is_muted)),
        };
        let mut columns = Columns::from_iter(mute.map(Mute::column));
        if let Some(wanted) = wanted_percent(change, level.heard()) {
            // A slider stops at the limit, where the room is already.
            let is_up = matches!(change, VolumeChange::By(0..)) || wanted == level.limit;
            let floor = if is_up { level.percent } else { 0 };
            let percent = within_limit(wanted, &level).max(floor);
            columns.extend(volume_columns(percent, None));
            if percent == 0 && level.percent > 0 {
                columns.push((schema::LAST_VOLUME, Some(number(level.percent))));
            }
        }
        for speaker in &room.speakers {
            self.set_volume(speaker, columns.clone());
        }
    }

    fn mute_all(&mut self, speakers: &[&SpeakerView]) {
        for speaker in speakers {
            if self.mute(speaker) != Mute::Own {
                self.set_volume(speaker, vec![Mute::WithAll.column()]);
            }
        }
    }

    /// Unmutes the speakers that were muted together. If none of them is running, the user can only mean the others.
    fn unmute_all(&mut self, running: &[&SpeakerView], offline: &[&SpeakerView]) {
        let is_muted_with_all = |speaker: &&&SpeakerView| self.mute(speaker) == Mute::WithAll;
        let mut speakers = Vec::from_iter(running.iter().filter(is_muted_with_all));
        if speakers.is_empty() {
            speakers.extend(running);
        }
        speakers.extend(offline.iter().filter(is_muted_with_all));
        for speaker in speakers {
            self.set_volume(speaker, vec![Mute::Off.column()]);
        }
    }

    fn set_volume(&mut self, speaker: &SpeakerView, mut columns: Columns) {
        if let Some(node) = speaker.node.filter(|_| speaker.kind == Kind::Resident) {
            let process = schema::process_value(node.process);
            columns.push((schema::VOLUME_FOR, Some(process)));
        }
        self.set(speaker, columns);
    }

    fn mute(&self, speaker: &SpeakerView) -> Mute {
        let stored = self.row(speaker).mute();
        stored.unwrap_or(Mute::own(speaker.info.volume.is_muted))
    }

    /// The row counts before the beacon, which may be behind the latest change.
    fn level(&self, speaker: &SpeakerView) -> Level {
        let row = self.row(speaker);
        let percent = row.volume(speaker.info.volume).percent;
        let has_changed = match speaker.node {
            Some(node) if speaker.kind == Kind::Resident => row.has_volume_for(node.process),
            _ => row.value(schema::VOLUME).is_some(),
        };
        // A visitor that has restarted at its last volume keeps the weight of its former process.
        let former = Row::of_resident(self.document, speaker.info.id);
        let is_restored = !has_changed && former.volume(speaker.info.volume).percent == percent;
        let weight = row.weight().or(former.weight().filter(|_| is_restored));
        Level {
            percent,
            limit: speaker.info.max_volume,
            weight: weight
                .or((percent > 0).then_some(percent))
                .or(row.last_volume()),
            set_by: match weight {
                Some(_) => SetBy::AllRooms,
                None if has_changed => SetBy::OwnChange,
                None => SetBy::Start,
            },
        }
    }
}

fn speakers<'a>(rooms: &[&'a Room]) -> Vec<&'a SpeakerView> {
    rooms.iter().flat_map(|room| &room.speakers).collect()
}

/// The volume that a change asks of rooms that play at `heard`; `None` if it only mutes or unmutes them.
fn wanted_percent(change: VolumeChange, heard: u16) -> Option<u16> {
    match change {
        VolumeChange::To(percent) | VolumeChange::MutedAt(percent) => Some(percent),
        VolumeChange::By(step) => Some(heard.saturating_add_signed(step)),
        VolumeChange::Mute(_) => None,
    }
}

/// A command never raises a volume beyond the limit, but one that is already there may stay.
fn within_limit(wanted: u16, room: &Level) -> u16 {
    wanted.min(room.limit.max(room.percent))
}

/// The columns of a volume that a person sets. The weight is written even if there is none, which tells the edit from a rule's.
fn volume_columns(percent: u16, weight: Option<u16>) -> Columns {
    vec![
        (schema::VOLUME, Some(number(percent))),
        (schema::WEIGHT, weight.map(number)),
    ]
}
