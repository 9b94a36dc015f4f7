//! The edits that people make, and their translation into changes of the document.

mod backups;
mod balance;
mod naming;
mod sleep;
mod succession;
mod tuning;
mod volumes;

use std::collections::BTreeSet;
use std::time::Duration;

use super::change_id::ChangeId;
use super::document::{Changes, Document};
use super::guests::{GuestMode, Guests};
use super::history::Change;
use super::networks::{self, Network};
use super::refusal::Refusal;
use super::renames;
use super::room_settings::RoomSetting;
use super::saved::SavedEdit;
use super::schema::{
    self, Loan, MAX_CROSSFADE_MS, MAX_WISH_LIMIT, RoomTunings, Row, checked_name, number, text,
};
use super::sign_outs;
use super::view::{Kind, Room, SpeakerView, View};
use super::visitors::Vacancies;
pub use backups::{backup, backup_with_stations};
use lanradio_wire::NodeId;
use lanradio_wire::keys::Keyring;
use lanradio_wire::room::{MAX_VOLUME, VolumeChange};
use lanradio_wire::site::{Identity, Key, Value};
pub(super) use succession::on_arrival;
pub use tuning::Move;

/// The side effect of turning guests on where nothing tells the phones of staff from others.
const ALL_ARE_GUESTS: &str = "The building has no passphrase, so every phone becomes a guest, and so does this one. \
    Only lanradio’s own computers can then change anything. To keep control from a phone, first set a passphrase on them.";

/// A change of the site. Rooms are given by name or id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit {
    /// Moves a room to a station (empty for the unnamed one), or turns it off.
    Tune(String, Option<String>),
    /// Like `Tune`, but the move or its station may be temporary.
    Move(Move),
    /// Returns a room that is off to its last station. A room that is on stays as it is.
    TurnOn(String),
    /// Sets a room's sleep timer. `None` cancels it, and wakes the room.
    Sleep(String, Option<Duration>),
    /// Lends the speaker with this id to the station of a rule. `None` returns it to what it had.
    Lend(String, Option<Loan>),
    /// Changes the volume of a room.
    Volume(String, VolumeChange),
    /// Changes the volume of the running rooms on a station, or of all, and keeps their balance.
    Volumes(Option<String>, VolumeChange),
    /// Names a room or a speaker. `None` restores its host name.
    Rename(String, Option<String>),
    /// Changes a room setting of a room or a speaker.
    Set(String, &'static RoomSetting, Value),
    /// Removes a room or a speaker that is offline.
    Remove(String),
    /// Removes a station that is not in use.
    RemoveStation(String),
    /// Names the site.
    SiteName(Option<String>),
    /// Limits the volume of all rooms that have no limit of their own, or lifts the limit.
    MaxVolume(Option<u16>),
    /// Chooses what clients that are not staff may do.
    Guests(GuestMode),
    /// Replaces the list of guest networks.
    GuestNetworks(Vec<Network>),
    /// Limits the number of each guest's requests that may wait in a queue.
    WishLimit(u16),
    /// Sets by how many milliseconds songs overlap.
    Crossfade(u16),
    /// Chooses whether new stations keep their media off multicast.
    Unicast(bool),
    /// Ends the web page's sign-in with this id. No undo takes that back.
    SignOut(u64),
    /// Changes a playlist or a radio.
    Saved(SavedEdit),
    /// Writes fields that are nothing saved and concern all rooms, such as the alarm's. Another part of the program has checked them.
    Write(Changes),
    /// Writes checked fields of the timetable. The text says what that does, in the past tense.
    Timetable(Changes, String),
    /// Takes a change back.
    Undo(ChangeId),
    /// Restores the rows of a backup. Other rows stay. The caller has checked the values of the timetable.
    Import(Vec<(Key, Value)>),
}

/// The effect of an edit.
#[derive(Debug, Default)]
pub(super) struct Effect {
    pub(super) changes: Changes,
    /// The fields that past visitors have left in the rows that are used again.
    pub(super) outdated: Vec<Key>,
    /// The running processes that must apply the edit.
    pub(super) targets: BTreeSet<NodeId>,
    /// What it does, in the past tense; `None` unless it changes something saved.
    pub(super) what: Option<String>,
    /// A sentence for each thing that it changes without naming it.
    pub(super) side_effects: Vec<String>,
    /// The change that it takes back.
    pub(super) undoes: Option<ChangeId>,
}

/// What an edit needs to know besides the document and the view.
pub(super) struct Context<'a> {
    pub(super) site: Option<Identity>,
    pub(super) keys: Option<&'a Keyring>,
    /// Makes new ids.
    pub(super) seed: u64,
}

impl Edit {
    /// The guest networks that the edit sets.
    pub fn guest_networks(&self) -> Vec<Network> {
        match self {
            Edit::GuestNetworks(networks) => networks.clone(),
            Edit::Import(values) => {
                let listed = values
                    .iter()
                    .find(|(key, _)| key.column == schema::GUEST_NETWORKS);
                networks::from_value(listed.map(|(_, value)| value)).unwrap_or_default()
            }
            _ => Vec::new(),
        }
    }

    /// What the edit does, if it changes something saved. Volumes, moves and the alarm do not.
    fn describe(&self, view: &View) -> Option<String> {
        let named = |room: &str| view.find_room(room).map_or(room, Room::name).to_owned();
        Some(match self {
            Edit::Tune(..)
            | Edit::Move(_)
            | Edit::TurnOn(_)
            | Edit::Sleep(..)
            | Edit::Lend(..)
            | Edit::Volume(..)
            | Edit::Volumes(..)
            | Edit::SignOut(_)
            | Edit::Write(_) => return None,
            Edit::Rename(room, Some(name)) => format!("renamed {} to {name}", named(room)),
            Edit::Rename(room, None) => format!("removed the name of {}", named(room)),
            Edit::Set(room, setting, _) => format!("set the {} of {}", setting.name(), named(room)),
            Edit::Remove(room) => format!("removed the room {}", named(room)),
            Edit::RemoveStation(name) => format!("removed the station {name}"),
            Edit::SiteName(_) => "set the site's name".into(),
            Edit::MaxVolume(_) => "set the volume limit".into(),
            Edit::Guests(_) => "set what guests may do".into(),
            Edit::GuestNetworks(_) => "set the guest networks".into(),
            Edit::WishLimit(_) => "set the limit of wishes".into(),
            Edit::Crossfade(_) => "set the crossfade".into(),
            Edit::Unicast(_) => "switched separate streams".into(),
            Edit::Saved(edit) => edit.describe(),
            Edit::Timetable(_, what) => what.clone(),
            Edit::Undo(_) => "reversed a change".into(),
            Edit::Import(_) => "restored a backup".into(),
        })
    }
}

/// Works out what `edit` changes.
pub(super) fn effect(
    edit: Edit,
    document: &Document,
    view: &View,
    cx: &Context<'_>,
) -> Result<Effect, Refusal> {
    let mut editor = Editor::new(document, view);
    editor.effect.what = edit.describe(view);
    match edit {
        Edit::Tune(room, station) => editor.tune(&Move::lasting(room, station))?,
        Edit::Move(wanted) => editor.tune(&wanted)?,
        Edit::TurnOn(room) => editor.turn_on(&room)?,
        Edit::Sleep(room, timer) => editor.set_sleep_timer(&room, timer)?,
        Edit::Lend(speaker, loan) => editor.lend(&speaker, loan)?,
        Edit::Volume(room, change) => editor.change_room_volume(&room, change)?,
        Edit::Volumes(station, change) => editor.change_volumes(station.as_deref(), change)?,
        Edit::Rename(room, name) => editor.rename(&room, name.as_deref())?,
        Edit::Set(room, setting, value) => editor.set_room_setting(&room, setting, &value)?,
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
        Edit::MaxVolume(percent) => {
            editor.set_setting(schema::MAX, Some(number(percent.unwrap_or(MAX_VOLUME))))
        }
        Edit::Guests(mode) => {
            editor.note_guests(mode != GuestMode::Off, cx);
            editor.effect.changes = mode.changes();
            editor.target_all();
        }
        Edit::GuestNetworks(list) => {
            editor.set_setting(schema::GUEST_NETWORKS, networks::to_value(&list)?)
        }
        Edit::WishLimit(limit @ 1..=MAX_WISH_LIMIT) => {
            editor.set_setting(schema::WISH_LIMIT, Some(number(limit)))
        }
        Edit::WishLimit(_) => {
            return Err(Refusal::Invalid(format!(
                "use a limit from 1 to {MAX_WISH_LIMIT} wishes"
            )));
        }
        Edit::Crossfade(ms @ ..=MAX_CROSSFADE_MS) => {
            editor.set_setting(schema::CROSSFADE, Some(number(ms)))
        }
        Edit::Crossfade(_) => {
            return Err(Refusal::Invalid(format!(
                "use a crossfade of at most {} seconds",
                MAX_CROSSFADE_MS / 1_000
            )));
        }
        Edit::Unicast(is_on) => editor.set_setting(schema::UNICAST, Some(Value::Flag(is_on))),
        Edit::SignOut(sign_in) => {
            editor.effect.changes = sign_outs::record(document, sign_in);
            editor.target_all();
        }
        Edit::Saved(edit) => {
            editor.effect.side_effects = Vec::from_iter(edit.side_effect(document));
            editor.effect.changes = edit.changes(document, cx.keys, cx.seed)?;
            editor.target_all();
        }
        Edit::Undo(id) => {
            let (_, change) = Change::find(document, Some(id))?;
            let changes = change.reversal(document)?;
            editor.effect.changes = renames::reversals(&changes, document, view);
            editor.effect.changes.retain(|new| !changes.contains(new));
            editor.effect.changes.extend(changes);
            editor.effect.undoes = Some(id);
            editor.target_all();
        }
        Edit::Write(changes) | Edit::Timetable(changes, _) => {
            editor.effect.changes = changes;
            editor.target_all();
        }
        Edit::Import(values) => editor.import(values, cx)?,
    }
    Ok(editor.effect)
}

/// New values for some columns of one speaker.
type Columns = Vec<(&'static str, Option<Value>)>;

struct Editor<'a> {
    document: &'a Document,
    view: &'a View,
    tunings: RoomTunings,
    vacancies: Vacancies<'a>,
    effect: Effect,
}

impl<'a> Editor<'a> {
    fn new(document: &'a Document, view: &'a View) -> Editor<'a> {
        Editor {
            document,
            view,
            tunings: RoomTunings::of(document),
            vacancies: Vacancies::of(document, view),
            effect: Effect::default(),
        }
    }

    /// Notes the side effect of an edit after which guests `are_on`, if it has one.
    fn note_guests(&mut self, are_on: bool, cx: &Context<'_>) {
        if are_on && cx.keys.is_none() && !Guests::of(self.document).is_on {
            self.effect.side_effects.push(ALL_ARE_GUESTS.into());
        }
    }

    fn set_room_setting(
        &mut self,
        room: &str,
        setting: &RoomSetting,
        value: &Value,
    ) -> Result<(), Refusal> {
        let value = setting
            .accept(value)
            .ok_or_else(|| Refusal::Invalid(format!("use {}", setting.range())))?;
        let speakers = self.view.find(room)?;
        if speakers.len() > 1 && setting.is_for_one_speaker(&value) {
            let ids = speakers
                .iter()
                .map(|speaker| speaker.info.id.to_string())
                .collect();
            return Err(Refusal::Ambiguous {
                name: room.into(),
                ids,
            });
        }
        for speaker in speakers {
            if speaker.lacks(setting) {
                return Err(Refusal::Outdated(speaker.name.clone()));
            }
            check_free(speaker, speaker.fixed.get(setting).is_some(), setting.flag)?;
            self.set(speaker, [(setting.column, Some(value.clone()))]);
        }
        Ok(())
    }

    /// Takes a room or speaker off the list. It keeps its settings, in case it returns. If several speakers have this name, only the offline ones are removed.
    fn remove(&mut self, room: &str) -> Result<(), Refusal> {
        let speakers = match self.view.find(room) {
            Err(Refusal::Ambiguous { .. }) => {
                let rooms = self.view.find_rooms(room)?;
                rooms.into_iter().flat_map(|room| &room.speakers).collect()
            }
            Err(Refusal::NoSuchRoom { .. }) if self.is_replaced(room) => return Ok(()),
            speakers => speakers?,
        };
        let offline: Vec<_> = speakers
            .into_iter()
            .filter(|speaker| !speaker.is_online())
            .collect();
        match offline[..] {
            [] => {
                return Err(Refusal::Online(
                    self.view.find_room(room).map_or(room, Room::name).into(),
                ));
            }
            [_, _, ..] => drop(self.view.find_room(room)?),
            [_] => {}
        }
        if let Ok(room) = self.view.find_room(room) {
            self.keep_station(room, &offline);
        }
        for speaker in offline {
            let mut columns = self.way_home(speaker);
            columns.push((schema::RESIDENT, None));
            self.set(speaker, columns);
        }
        Ok(())
    }

    fn remove_station(&mut self, name: &str) -> Result<(), Refusal> {
        let station = self
            .view
            .station(name)
            .ok_or_else(|| Refusal::NoSuchStation(name.into()))?;
        let mut speakers = self.view.rooms.iter().flat_map(|room| &room.speakers);
        if name.is_empty() || station.node.is_some() || speakers.any(|speaker| speaker.needs(name))
        {
            return Err(Refusal::StationInUse(name.into()));
        }
        self.effect.changes.push((schema::station_key(name), None));
        Ok(())
    }

    fn set_setting(&mut self, column: &str, value: Option<Value>) {
        self.effect
            .changes
            .push((Key::new(schema::SETTINGS, schema::SITE, column), value));
        self.target_all();
    }

    fn set(
        &mut self,
        speaker: &SpeakerView,
        columns: impl IntoIterator<Item = (&'static str, Option<Value>)>,
    ) {
        let mut row = self.row(speaker);
        let mut columns = Columns::from_iter(columns);
        if let Some(node) = speaker.node.filter(|_| row.key(schema::PROCESS).is_none()) {
            row = self.vacancies.take(speaker.info.id, node.process);
            self.effect
                .outdated
                .extend(row.clear().into_iter().map(|(key, _)| key));
            columns.push((schema::PROCESS, Some(schema::process_value(node.process))));
        }
        let columns = columns.into_iter();
        let changes = columns.filter_map(|(column, value)| Some((row.key(column)?, value)));
        self.effect.changes.extend(changes);
        self.effect
            .targets
            .extend(speaker.node.map(|node| node.process));
    }

    fn target_all(&mut self) {
        let speakers = self.view.rooms.iter().flat_map(|room| &room.speakers);
        self.effect
            .targets
            .extend(speakers.filter_map(|speaker| Some(speaker.node?.process)));
    }

    fn row(&self, speaker: &SpeakerView) -> Row<'a> {
        let id = speaker.info.id;
        match speaker.node {
            Some(node) if speaker.kind == Kind::Visitor => {
                Row::of_visitor(self.document, id, node.process)
            }
            _ => Row::of_resident(self.document, id),
        }
    }
}

/// Refuses a setting that `flag` has fixed.
fn check_free(speaker: &SpeakerView, is_fixed: bool, flag: &'static str) -> Result<(), Refusal> {
    let room = speaker.name.clone();
    if is_fixed {
        Err(Refusal::Fixed { room, flag })
    } else {
        Ok(())
    }
}
