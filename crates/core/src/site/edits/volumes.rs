//! The edits that change the volume of one room, or of several together.
//!
//! What is temporary leaves a room's own choice as it is: a limit applies only when the room plays, and unmuting all rooms undoes only
//! what muting all has done.

use super::balance::{Balance, Level, SetBy};
use super::{Columns, Editor};
use crate::site::refusal::Refusal;
use crate::site::schema::{self, Mute, Row, number};
use crate::site::view::{Kind, SpeakerView};
use lanradio_wire::room::{MAX_VOLUME, VolumeChange};

impl Editor<'_> {
    pub(super) fn change_room_volume(
        &mut self,
        room: &str,
        change: VolumeChange,
    ) -> Result<(), Refusal> {
        let rooms = self.view.find_rooms(room)?;
        for speaker in rooms.iter().flat_map(|room| &room.speakers) {
            self.change_volume(speaker, change);
        }
        Ok(())
    }

    /// Changes the running rooms on a station, or all. A percentage applies to the loudest, and the others keep their proportion.
    pub(super) fn change_volumes(
        &mut self,
        station: Option<&str>,
        change: VolumeChange,
    ) -> Result<(), Refusal> {
        let speakers = self.view.speakers();
        let (running, offline): (Vec<_>, Vec<_>) = speakers
            .filter(|speaker| station.is_none_or(|name| speaker.is_on(name)))
            .partition(|speaker| speaker.is_online());
        let levels = |speakers: &[&SpeakerView]| {
            Vec::from_iter(speakers.iter().map(|speaker| self.level(speaker)))
        };
        let (rooms, absent) = (levels(&running), levels(&offline));
        let balance = Balance::new(&rooms, &absent);
        match (change, &running[..]) {
            (_, []) => return Err(Refusal::NoRooms),
            (VolumeChange::Mute(true), _) => self.mute_all(&running),
            (VolumeChange::Mute(false), _) => self.unmute_all(&running, &offline),
            (_, [speaker]) => self.change_volume(speaker, change),
            (VolumeChange::To(level) | VolumeChange::MutedAt(level), _) => {
                self.scale_all(&running, &balance, level, change)
            }
            (VolumeChange::By(step), _) => {
                let level = balance.level().saturating_add_signed(step);
                self.scale_all(&running, &balance, level, change);
            }
        }
        Ok(())
    }

    fn scale_all(
        &mut self,
        speakers: &[&SpeakerView],
        balance: &Balance<'_>,
        level: u16,
        change: VolumeChange,
    ) {
        for (speaker, weight) in speakers.iter().zip(&balance.weights) {
            let percent = balance.scale(*weight, level.min(MAX_VOLUME));
            let percent = self.percent_to_store(speaker, percent, change);
            let mut columns = vec![
                (schema::VOLUME, Some(number(percent))),
                (schema::WEIGHT, Some(number(*weight))),
            ];
            if matches!(change, VolumeChange::MutedAt(_)) && self.mute(speaker) != Mute::Own {
                columns.push(Mute::WithAll.column());
            }
            self.set_volume(speaker, columns);
        }
    }

    /// Writes only the affected columns, so that concurrent changes of level and mute both survive.
    fn change_volume(&mut self, speaker: &SpeakerView, change: VolumeChange) {
        let before = self.level(speaker).percent;
        let is_muted = speaker.info.volume.is_muted || self.mute(speaker) != Mute::Off;
        let (percent, mute) = match change {
            VolumeChange::To(percent) => (Some(percent), is_muted.then_some(Mute::Off)),
            VolumeChange::MutedAt(percent) => (Some(percent), Some(Mute::Own)),
            VolumeChange::By(step) => (Some(before.saturating_add_signed(step)), None),
            VolumeChange::Mute(is_muted) => (None, Some(Mute::own(is_muted))),
        };
        let mut columns = Columns::from_iter(mute.map(Mute::column));
        if let Some(percent) = percent {
            let percent = self.percent_to_store(speaker, percent, change);
            columns.push((schema::VOLUME, Some(number(percent))));
            if percent == 0 && before > 0 {
                columns.push((schema::LAST_VOLUME, Some(number(before))));
            }
        }
        self.set_volume(speaker, columns);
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

    /// What to store for the volume `wanted`. A command never raises a volume beyond the limit, and the limit never lowers one.
    fn percent_to_store(&self, speaker: &SpeakerView, wanted: u16, change: VolumeChange) -> u16 {
        let stored = self.row(speaker).volume(speaker.info.volume).percent;
        let percent = wanted.min(speaker.info.max_volume.max(stored));
        match change {
            VolumeChange::By(0..) => percent.max(stored),
            // A slider stops at the limit, where the room is already.
            _ if wanted == speaker.info.max_volume => percent.max(stored),
            _ => percent,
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
        let stored = row.volume(speaker.info.volume).percent;
        let percent = stored.min(speaker.info.max_volume);
        let has_changed = match speaker.node {
            Some(node) if speaker.kind == Kind::Resident => row.has_volume_for(node.process),
            _ => row.value(schema::VOLUME).is_some(),
        };
        // A visitor that has restarted at its last volume keeps the weight of its former process.
        let former = Row::of_resident(self.document, speaker.info.id);
        let is_restored = !has_changed && former.volume(speaker.info.volume).percent == stored;
        let weight = row.weight().or(former.weight().filter(|_| is_restored));
        Level {
            percent,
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
