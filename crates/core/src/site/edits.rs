//! The edits that people make, and their translation into changes of the document.

use std::collections::BTreeSet;

use super::document::{Changes, Document};
use super::refusal::Refusal;
use super::schema::{self, OFF, Row, number, speaker_key, text};
use super::view::{Kind, Member, View};
use crate::station::room::{self, balance::Weights};
use lanradio_wire::NodeId;
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::{MAX_VOLUME, Volume, VolumeChange, Weight};
use lanradio_wire::site::{Channel, Key, MAX_DELAY_US, Value, is_name};

/// The tables of a backup.
const BACKED_UP: [&str; 3] = [schema::SETTINGS, schema::SPEAKERS, schema::STATIONS];

/// A change of the site. Rooms are given by name or id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit {
    /// Moves a room to a station (empty for the unnamed one), or turns it off.
    Tune(String, Option<String>),
    /// Changes the volume of a room.
    Volume(String, VolumeChange),
    /// Changes the volume of the running rooms on a station, or of all, and keeps their balance.
    Volumes(Option<String>, VolumeChange),
    /// Names a room or a speaker. Without a name, it gets that of its host again.
    Rename(String, Option<String>),
    /// Sets the delay of a room or a speaker, in microseconds.
    Delay(String, i64),
    /// Sets the channel of a room or a speaker.
    Channel(String, Channel),
    /// Removes a room or a speaker that is offline.
    Remove(String),
    /// Removes a station that is not in use.
    RemoveStation(String),
    /// Names the site.
    SiteName(Option<String>),
    /// Limits the volume of all rooms that have no limit of their own.
    MaxVolume(Option<u16>),
    /// Restores the rows of a backup. Other rows stay.
    Import(Vec<(Key, Value)>),
}

/// The effect of an edit.
#[derive(Debug, Default)]
pub(super) struct Effect {
    pub(super) changes: Changes,
    /// The running processes that have to apply it.
    pub(super) targets: BTreeSet<NodeId>,
}

/// The values that belong in a backup: the settings, the stations and the resident speakers.
pub fn backup(document: &Document) -> Vec<(&Key, &Value)> {
    let residents: BTreeSet<_> = Row::residents(document)
        .map(|row| row.id().to_string())
        .collect();
    let is_kept = |key: &Key| match key.table.as_str() {
        schema::SPEAKERS => residents.contains(&key.row) && key.column != schema::WEIGHT,
        table => BACKED_UP.contains(&table),
    };
    (document.fields().filter(|(key, _)| is_kept(key)))
        .filter_map(|(key, field)| Some((key, field.value.as_ref()?)))
        .collect()
}

/// Works out what `edit` changes.
pub(super) fn effect(edit: Edit, document: &Document, view: &View) -> Result<Effect, Refusal> {
    let mut editor = Editor {
        document,
        view,
        effect: Effect::default(),
    };
    match edit {
        Edit::Tune(room, station) => editor.tune(&room, station.as_deref())?,
        Edit::Volume(room, change) => editor.turn_room(&room, change)?,
        Edit::Volumes(station, change) => editor.turn_rooms(station.as_deref(), change)?,
        Edit::Rename(room, name) => editor.rename(&room, name.as_deref())?,
        Edit::Delay(room, delay_us) => editor.set_delay(&room, delay_us)?,
        Edit::Channel(room, channel) => editor.set_channel(&room, channel)?,
        Edit::Remove(room) => editor.remove(&room)?,
        Edit::RemoveStation(name) => editor.remove_station(&name)?,
        Edit::SiteName(name) => editor.set_setting(
            schema::NAME,
            name.as_deref().map(checked_name).transpose()?.map(text),
        ),
        Edit::MaxVolume(Some(percent)) if percent > MAX_VOLUME => {
            return Err(Refusal::Invalid(format!(
                "use a volume from 0 to {MAX_VOLUME}"
            )));
        }
        Edit::MaxVolume(percent) => editor.set_setting(schema::MAX, percent.map(number)),
        Edit::Import(values) => editor.import(values)?,
    }
    Ok(editor.effect)
}

struct Editor<'a> {
    document: &'a Document,
    view: &'a View,
    effect: Effect,
}

impl<'a> Editor<'a> {
    fn tune(&mut self, room: &str, station: Option<&str>) -> Result<(), Refusal> {
        let station = match station {
            None => OFF,
            Some("") => "",
            Some(name) if is_same_name(name.trim(), OFF) => {
                return Err(Refusal::Invalid(
                    "a room cannot be tuned to a station named off; choose another name".into(),
                ));
            }
            Some(name) => {
                let name = checked_name(name)?;
                let name = self.view.station(name).map_or(name, |known| &known.name);
                (self.effect.changes).extend(schema::record_station(self.document, name));
                name
            }
        };
        for member in &self.view.find_room(room)?.members {
            if !member.speaker.fixed.station || member.is_released() {
                self.set(member, [(schema::STATION, Some(text(station)))])?;
            } else if !member.is_on(station) {
                return Err(Refusal::Tied(member.name.clone()));
            }
        }
        Ok(())
    }

    fn turn_room(&mut self, room: &str, change: VolumeChange) -> Result<(), Refusal> {
        for member in self
            .view
            .find_rooms(room)?
            .iter()
            .flat_map(|room| &room.members)
        {
            self.set(member, schema::volume_columns(changed(member, change)))?;
        }
        Ok(())
    }

    fn turn_rooms(&mut self, station: Option<&str>, change: VolumeChange) -> Result<(), Refusal> {
        let members: Vec<&Member> = (self.view.rooms.iter().flat_map(|room| &room.members))
            .filter(|member| member.node.is_some() && station.is_none_or(|name| member.is_on(name)))
            .collect();
        if members.is_empty() {
            return Err(Refusal::NoRooms);
        }
        let mut weights = Weights::default();
        let mut rooms = Vec::new();
        for member in &members {
            let (row, volume) = (self.row(member), member.speaker.volume);
            let weight = row
                .weight()
                .filter(|_| row.volume(volume).percent == volume.percent);
            let id = NodeId(member.speaker.id.0);
            weights.handle_volume(id, volume.percent, weight.map(Weight));
            rooms.push((id, volume));
        }
        for (member, command) in members.into_iter().zip(weights.plan(0, &rooms, change)) {
            let weight = match change {
                VolumeChange::Mute(_) => self.row(member).weight(),
                _ => Weight::from_number(command.number).map(|weight| weight.0),
            };
            let [volume, muted] = schema::volume_columns(changed(member, command.change));
            self.set(
                member,
                [volume, muted, (schema::WEIGHT, weight.map(number))],
            )?;
        }
        Ok(())
    }

    fn rename(&mut self, room: &str, name: Option<&str>) -> Result<(), Refusal> {
        let name = name.map(checked_name).transpose()?;
        let joined = name.and_then(|name| {
            let mut others = self.view.rooms.iter().map(|room| room.main());
            others.find(|other| other.speaker.is_named && is_same_name(&other.name, name))
        });
        for member in self.view.find(room)? {
            check_free(member, member.speaker.fixed.name, "--name")?;
            let mut columns = vec![(schema::NAME, name.map(text))];
            if let Some(other) = joined.filter(|other| !is_same_name(&other.name, &member.name)) {
                columns.push((
                    schema::STATION,
                    Some(text(other.station.as_deref().unwrap_or(OFF))),
                ));
            }
            self.set(member, columns)?;
        }
        Ok(())
    }

    fn set_delay(&mut self, room: &str, delay_us: i64) -> Result<(), Refusal> {
        if !(-MAX_DELAY_US..=MAX_DELAY_US).contains(&delay_us) {
            return Err(Refusal::Invalid("use a delay from -5 s to 5 s".into()));
        }
        for member in self.view.find(room)? {
            check_free(member, member.speaker.fixed.delay, "--delay")?;
            self.set(member, [(schema::DELAY, Some(Value::Number(delay_us)))])?;
        }
        Ok(())
    }

    fn set_channel(&mut self, room: &str, channel: Channel) -> Result<(), Refusal> {
        let members = self.view.find(room)?;
        if members.len() > 1 && matches!(channel, Channel::Left | Channel::Right) {
            let ids = members
                .iter()
                .map(|member| member.speaker.id.to_string())
                .collect();
            return Err(Refusal::Ambiguous {
                name: room.into(),
                ids,
            });
        }
        for member in members {
            check_free(member, member.speaker.fixed.channel, "--channel")?;
            self.set(member, [(schema::CHANNEL, Some(text(channel.as_str())))])?;
        }
        Ok(())
    }

    /// Of several speakers with one name, only those that are offline are meant.
    fn remove(&mut self, room: &str) -> Result<(), Refusal> {
        let members = match self.view.find(room) {
            Err(Refusal::Ambiguous { .. }) => {
                let rooms = self.view.find_rooms(room)?;
                rooms.into_iter().flat_map(|room| &room.members).collect()
            }
            members => members?,
        };
        let offline: Vec<_> = members
            .iter()
            .filter(|member| !member.is_online())
            .collect();
        match offline[..] {
            [] => return Err(Refusal::Online(room.into())),
            [_, _, ..] => drop(self.view.find_room(room)?),
            [_] => {}
        }
        for member in offline {
            self.effect.changes.extend(self.row(member).clear());
        }
        Ok(())
    }

    fn remove_station(&mut self, name: &str) -> Result<(), Refusal> {
        let station =
            (self.view.station(name)).ok_or_else(|| Refusal::NoSuchStation(name.into()))?;
        let mut members = self.view.rooms.iter().flat_map(|room| &room.members);
        if name.is_empty() || station.node.is_some() || members.any(|member| member.is_on(name)) {
            return Err(Refusal::StationInUse(name.into()));
        }
        self.effect.changes.push((schema::station_key(name), None));
        Ok(())
    }

    fn set_setting(&mut self, column: &str, value: Option<Value>) {
        (self.effect.changes).push((Key::new(schema::SETTINGS, schema::SITE, column), value));
        self.target_all();
    }

    fn import(&mut self, values: Vec<(Key, Value)>) -> Result<(), Refusal> {
        let is_invalid = |(key, value): &&(Key, Value)| {
            !BACKED_UP.contains(&key.table.as_str()) || !schema::is_valid(key, value)
        };
        if let Some((Key { table, row, column }, _)) = values.iter().find(is_invalid) {
            return Err(Refusal::Invalid(format!(
                "{table}.{row}.{column} is not valid; compare it with the output of lanradio site export"
            )));
        }
        let keys: BTreeSet<&Key> = values.iter().map(|(key, _)| key).collect();
        let mut rows: BTreeSet<_> = keys
            .iter()
            .map(|key| (key.table.as_str(), key.row.as_str()))
            .collect();
        rows.insert((schema::SETTINGS, schema::SITE));
        let known = rows
            .into_iter()
            .flat_map(|(table, row)| self.document.row(table, row));
        let dropped = known.filter(|(key, _)| !keys.contains(key));
        self.effect.changes = dropped.map(|(key, _)| (key.clone(), None)).collect();
        // Even values that are already there get a new stamp, so that they beat the edits of a box that is offline.
        (self.effect.changes).extend(values.into_iter().map(|(key, value)| (key, Some(value))));
        self.target_all();
        Ok(())
    }

    fn set(
        &mut self,
        member: &Member,
        columns: impl IntoIterator<Item = (&'static str, Option<Value>)>,
    ) -> Result<(), Refusal> {
        if member.is_released() {
            return Err(Refusal::Released(member.name.clone()));
        }
        let id = member.speaker.id;
        let mut changes: Changes = (columns.into_iter())
            .map(|(column, value)| (speaker_key(id, column), value))
            .collect();
        let row = self.row(member);
        if let Some(node) = member.node.filter(|_| !row.is_current()) {
            changes.push((
                speaker_key(id, schema::PROCESS),
                Some(text(&node.process.to_string())),
            ));
            let mut outdated = row.clear();
            outdated.retain(|(old, _)| changes.iter().all(|(key, _)| key != old));
            changes.extend(outdated);
        }
        self.effect.changes.extend(changes);
        self.effect
            .targets
            .extend(member.node.map(|node| node.process));
        Ok(())
    }

    fn target_all(&mut self) {
        let members = self.view.rooms.iter().flat_map(|room| &room.members);
        (self.effect.targets).extend(members.filter_map(|member| Some(member.node?.process)));
    }

    fn row(&self, member: &Member) -> Row<'a> {
        let id = member.speaker.id;
        match member.node {
            Some(node) if member.kind == Kind::Visitor => {
                Row::of_visitor(self.document, id, &node.process.to_string())
            }
            _ => Row::of_resident(self.document, id),
        }
    }
}

/// Refuses a setting that `flag` has fixed. A released speaker is refused for being released instead.
fn check_free(member: &Member, is_fixed: bool, flag: &'static str) -> Result<(), Refusal> {
    let room = member.name.clone();
    match is_fixed && !member.is_released() {
        true => Err(Refusal::Fixed { room, flag }),
        false => Ok(()),
    }
}

fn changed(member: &Member, change: VolumeChange) -> Volume {
    room::changed(member.speaker.volume, change, member.speaker.max_volume)
}

fn checked_name(name: &str) -> Result<&str, Refusal> {
    let name = name.trim();
    match is_name(name) && !name.is_empty() && !name.contains(char::is_control) {
        true => Ok(name),
        false => Err(Refusal::Invalid(format!(
            "use a name of 1 to {MAX_NAME_BYTES} bytes, without control characters"
        ))),
    }
}
