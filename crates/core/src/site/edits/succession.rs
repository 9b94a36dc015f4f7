//! Succession: a resident speaker that gets the name of exactly one offline resident takes that one's place.
//!
//! The successor gets the room's settings, but not the sound device, which belongs to the hardware. The predecessor leaves the list and
//! keeps the rest of its row. If it returns, it lists itself again, and the two play as one room.

use std::collections::BTreeMap;

use super::{Columns, Editor};
use crate::site::document::{Changes, Document};
use crate::site::renames::Renames;
use crate::site::room_settings::{CHANNEL, DEVICE, ROOM_SETTINGS, RoomSetting};
use crate::site::schema::{self, Mute, number, text};
use crate::site::view::{FULL_VOLUME, Kind, SpeakerView, View, has_id};

use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Key, SpeakerId, Value};

/// The most predecessors that a speaker records. Their ids fit one field.
const MAX_PREDECESSORS: usize = 30;

/// The changes by which the speaker `id`, which is new in the site, succeeds its namesake.
pub(in crate::site) fn on_arrival(id: SpeakerId, document: &Document, view: &View) -> Changes {
    let mut editor = Editor::new(document, view);
    if let Some(speaker) = view.speakers().find(|speaker| speaker.info.id == id)
        && let Some(old) = editor.predecessor(speaker, &speaker.name)
        && !editor.may_be_partner(speaker, old)
    {
        editor.succeed(speaker, old, editor.inheritance(old));
    }
    editor.effect.changes
}

impl<'a> Editor<'a> {
    /// The speaker that `speaker` replaces if it gets this name.
    pub(super) fn predecessor(&self, speaker: &SpeakerView, name: &str) -> Option<&'a SpeakerView> {
        let offline = self.view.speakers().filter(|other| !other.is_online());
        only_one_called(name, offline)
            .filter(|_| speaker.kind == Kind::Resident && speaker.is_online())
    }

    /// The settings that a successor of `old` gets. They include what the old computer's flags had fixed.
    pub(super) fn inheritance(&self, old: &SpeakerView) -> Columns {
        let row = self.row(old);
        let percent = row.volume(FULL_VOLUME).percent;
        let percent = percent.min(row.flags().max_volume.unwrap_or(u16::MAX));
        let mut columns = self.chosen_station(old).columns();
        columns.push((schema::VOLUME, Some(number(percent))));
        columns.push(row.mute().unwrap_or(Mute::Off).column());
        columns.extend(
            inherited_settings().map(|setting| (setting.column, old.values.get(setting).cloned())),
        );
        columns
    }

    /// `columns`, without the settings that somebody has chosen for `speaker` itself.
    pub(super) fn without_own_settings(
        &self,
        speaker: &SpeakerView,
        mut columns: Columns,
    ) -> Columns {
        for setting in
            inherited_settings().filter(|setting| self.row(speaker).chosen(setting).is_some())
        {
            columns.retain(|(column, _)| *column != setting.column);
        }
        columns
    }

    /// Gives `speaker` these columns, and the place of `old`.
    pub(super) fn succeed(
        &mut self,
        speaker: &SpeakerView,
        old: &SpeakerView,
        mut columns: Columns,
    ) {
        let mut ids = old.replaces.clone();
        ids.push(old.info.id);
        ids.retain(|id| *id != speaker.info.id);
        if ids.len() > MAX_PREDECESSORS {
            // Home Assistant knows a room by its first speaker.
            ids.remove(1);
        }
        let ids: Vec<_> = ids.iter().map(SpeakerId::to_string).collect();
        columns.push((schema::REPLACES, Some(text(&ids.join(" ")))));
        self.set(speaker, columns);
        let [from, to] = [old, speaker].map(|one| one.info.id.to_string());
        self.effect
            .changes
            .push(Renames::of_rooms(self.document).record(&from, &to));
        // A speaker that had only its host name needs a chosen one, to be in the same room when it returns.
        self.set(
            old,
            [
                (schema::RESIDENT, None),
                (schema::NAME, Some(text(&old.name))),
            ],
        );
    }

    /// Lets the residents that a backup does not know succeed their namesakes in it. Call it after restoring the backup's own rows.
    pub(super) fn succeed_backup(&mut self, values: &[(Key, Value)]) {
        let document = super::backups::document_of(values);
        let backed_up = View::new(&document, &[]);
        let backup = Editor::new(&document, &backed_up);
        for old in backed_up.speakers() {
            if let Some(speaker) = self.successor_of(old, &backed_up) {
                let mut columns = backup.inheritance(old);
                columns.push((schema::NAME, Some(text(&old.name))));
                self.succeed(speaker, old, columns);
            }
        }
        // Where the backup and a succession both change a field, the succession counts.
        let changes: BTreeMap<_, _> = self.effect.changes.drain(..).collect();
        self.effect.changes.extend(changes);
    }

    /// Whether `text` is the id of a speaker that has left the list because it was replaced.
    pub(super) fn is_replaced(&self, text: &str) -> bool {
        let mut ids = self.view.speakers().flat_map(|speaker| &speaker.replaces);
        ids.any(|id| has_id(&id.to_string(), text))
    }

    /// The resident that has already replaced the speaker `old` of a backup, or else the only new one with its name.
    fn successor_of(&self, old: &SpeakerView, backup: &View) -> Option<&'a SpeakerView> {
        let is_gone =
            |one: &&SpeakerView| !listed(self.view, one).is_some_and(SpeakerView::is_online);
        let new = || {
            self.view
                .speakers()
                .filter(|one| one.kind == Kind::Resident && listed(backup, one).is_none())
        };
        let is_listed = listed(self.view, old).is_some();
        if !is_listed && let Some(speaker) = new().find(|one| one.replaces.contains(&old.info.id)) {
            return Some(speaker);
        }
        only_one_called(&old.name, backup.speakers().filter(is_gone))
            .filter(|gone| *gone == old)?;
        only_one_called(&old.name, new())
            .filter(|speaker| !(is_listed && self.may_be_partner(speaker, old)))
    }

    /// Whether `speaker` has settings of its own, as the other half of a stereo pair would.
    fn may_be_partner(&self, speaker: &SpeakerView, old: &SpeakerView) -> bool {
        let has_other_channel =
            speaker.fixed.get(&CHANNEL).is_some() && speaker.info.channel != old.info.channel;
        has_other_channel
            || inherited_settings().any(|setting| self.row(speaker).chosen(setting).is_some())
    }
}

fn inherited_settings() -> impl Iterator<Item = &'static RoomSetting> {
    ROOM_SETTINGS
        .iter()
        .copied()
        .filter(|setting| setting.column != DEVICE.column)
}

fn listed<'a>(view: &'a View, speaker: &SpeakerView) -> Option<&'a SpeakerView> {
    view.speakers()
        .find(|known| known.info.id == speaker.info.id)
}

fn only_one_called<'a>(
    name: &str,
    speakers: impl Iterator<Item = &'a SpeakerView>,
) -> Option<&'a SpeakerView> {
    let mut namesakes = speakers.filter(|speaker| is_same_name(&speaker.name, name));
    namesakes.next().filter(|_| namesakes.next().is_none())
}
