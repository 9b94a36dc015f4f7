//! The document's part of a backup, and the edit that restores it.

use std::collections::{BTreeMap, BTreeSet};

use super::{Context, Editor};
use crate::site::document::{self, Document, ESSENTIAL, TIMETABLE_TABLES};
use crate::site::guests::Guests;
use crate::site::origins::{self, ADDRESSES};
use crate::site::refusal::Refusal;
use crate::site::saved::{self, Saved};
use crate::site::schema::{self, Mute, Row, text};
use crate::site::view::View;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Key, Value};

/// The values that belong in a backup: the settings, the stations, the resident speakers, the timetable, the playlists and the radios.
/// Nothing temporary does, so a room that is away is stored with its home. The radios' addresses stay sealed.
pub fn backup(document: &Document) -> Vec<(Key, Value)> {
    backup_with_stations(document, |_| false)
}

/// Like [`backup`], but rooms stay on the temporary stations that `has_rule` accepts, since the timetable starts those again.
pub fn backup_with_stations(
    document: &Document,
    has_rule: impl Fn(&str) -> bool,
) -> Vec<(Key, Value)> {
    let residents: BTreeSet<_> = Row::residents(document)
        .map(|row| row.id().to_string())
        .collect();
    let is_kept = |key: &Key| match key.table.as_str() {
        schema::SPEAKERS => {
            residents.contains(&key.row)
                && ![
                    schema::WEIGHT,
                    schema::LAST_VOLUME,
                    schema::VOLUME_FOR,
                    schema::SLEEP,
                ]
                .contains(&key.column.as_str())
        }
        schema::STATIONS => schema::is_listed_for_good(document, &key.row),
        document::RULES => key.column == "rule",
        table => document::is_kept(table),
    };
    // A backup without a limit is from before there was a default.
    let limit = Key::new(schema::SETTINGS, schema::SITE, schema::MAX);
    let default_limit = document
        .value(&limit)
        .is_none()
        .then(|| (limit, schema::number(schema::DEFAULT_MAX_VOLUME)));
    let lasting = lasting_values(document, has_rule);
    document
        .fields()
        .filter(|(key, _)| is_kept(key) && !schema::depends_on_stamp(key))
        .filter_map(|(key, field)| {
            let value = lasting.get(key).unwrap_or(&field.value).as_ref()?;
            Some((key.clone(), value.clone()))
        })
        .chain(default_limit)
        .chain(Saved::of(document, None).backup())
        .collect()
}

/// What the residents' stations and mute switches are without anything temporary.
fn lasting_values(
    document: &Document,
    has_rule: impl Fn(&str) -> bool,
) -> BTreeMap<Key, Option<Value>> {
    let is_temporary = |name: &str| schema::is_temporary_station(document, name) && !has_rule(name);
    let view = View::new(document, &[]);
    let editor = Editor::new(document, &view);
    let mut values = BTreeMap::new();
    for speaker in view.speakers() {
        let row = editor.row(speaker);
        let home = editor.choice(speaker, None).home(is_temporary);
        let mut columns = vec![(schema::STATION, home.as_deref().map(text))];
        if row.mute() == Some(Mute::WithAll) {
            columns.push(Mute::Off.column());
        }
        let columns = columns.into_iter();
        values.extend(columns.filter_map(|(column, value)| Some((row.key(column)?, value))));
    }
    values
}

/// A document with the speakers and the settings of a backup.
pub(super) fn document_of(values: &[(Key, Value)]) -> Document {
    let rows = values
        .iter()
        .filter(|(key, _)| ESSENTIAL.contains(&key.table.as_str()));
    let rows = rows.map(|(key, value)| (key.clone(), Some(value.clone())));
    let mut document = Document::default();
    for (key, field) in document.assumptions(rows.collect(), NodeId(0)) {
        document.merge(&key, &field);
    }
    document
}

impl Editor<'_> {
    pub(super) fn import(
        &mut self,
        mut values: Vec<(Key, Value)>,
        cx: &Context<'_>,
    ) -> Result<(), Refusal> {
        // A backup from release 0.1.2 has these even when they no longer count, and a new stamp would revive them.
        values.retain(|(key, _)| !schema::depends_on_stamp(key));
        let addresses: Vec<_> = values
            .extract_if(.., |(key, _)| key.table == ADDRESSES)
            .collect();
        let (saved, mut values): (Vec<_>, Vec<_>) =
            values.into_iter().partition(|(key, _)| Saved::has_key(key));
        let is_invalid = |(key, value): &&(Key, Value)| {
            let table = key.table.as_str();
            !(TIMETABLE_TABLES.contains(&table)
                || ESSENTIAL.contains(&table) && schema::is_valid(key, value))
        };
        if let Some((key, _)) = values.iter().find(is_invalid) {
            return Err(Refusal::invalid_backup(key));
        }
        let limit = Key::new(schema::SETTINGS, schema::SITE, schema::MAX);
        let mut backed_up = document_of(&values);
        self.note_guests(Guests::of(&backed_up).is_on, cx);
        if backed_up.value(&limit).is_none() {
            schema::keep_loud_rooms(&mut backed_up);
            values.extend(backed_up.value(&limit).cloned().map(|value| (limit, value)));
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
        // Even unchanged values get a new stamp, so that they beat the edits of a node that is offline.
        self.effect.changes.extend(
            values
                .iter()
                .cloned()
                .map(|(key, value)| (key, Some(value))),
        );
        self.succeed_backup(&values);
        if let Some(site) = cx.site {
            self.effect
                .changes
                .extend(origins::import(&addresses, site)?);
        }
        self.effect
            .changes
            .extend(saved::import(&saved, self.document, cx.keys, cx.seed)?);
        self.target_all();
        Ok(())
    }
}
