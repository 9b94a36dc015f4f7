//! The latest changes of saved things, by which each can be taken back.
//!
//! A change is a row of the document, so it can be undone through any node and after a restart. It has the former values of the fields
//! that the edit wrote. The document itself drops the oldest rows.
//!
//! A radio's former address may have a login. That is kept only under the site's current key.

use std::collections::{BTreeMap, BTreeSet};

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::{Deserialize, Serialize};

use super::change_id::ChangeId;
use super::document::{Changes, Document, HISTORY, PLAYLISTS, RADIOS, SIGN_OUTS, hash};
use super::refusal::Refusal;
use super::room_settings::ROOM_SETTINGS;
use super::schema::{self, NAME, PROCESS, SPEAKERS, STATIONS, VOLUME_FOR, WEIGHT, as_text};
use super::{long_text, saved, stamps};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::keys::Keyring;
use lanradio_wire::site::{Field, Key, Stamp, Value};

/// A revision is the hash of this many of the latest changes' ids. One would not do, because a change from another node can arrive after
/// those with greater ids.
const REVISION_IDS: usize = 8;

/// One edit of saved things.
#[derive(Debug, Serialize, Deserialize)]
pub struct Change {
    /// What it did, as in "deleted the playlist Morning".
    pub what: String,
    /// The change that it took back, if it is an undo.
    undoes: Option<ChangeId>,
    fields: Vec<Written>,
}

/// A field to which a change has given another value.
#[derive(Debug, Serialize, Deserialize)]
struct Written {
    key: Key,
    former: Option<Value>,
    stamp: Stamp,
    /// The hash of the new value.
    value: u64,
}

impl Change {
    /// The change with this id, or else the latest one that can be undone and is no undo itself.
    ///
    /// # Errors
    /// If there is none.
    pub fn find(document: &Document, id: Option<ChangeId>) -> Result<(ChangeId, Change), Refusal> {
        if let Some(id) = id {
            let change = Change::read(document, id).ok_or(Refusal::NoSuchChange)?;
            return Ok((id, change));
        }
        Change::recent(document)
            .find(|(_, change, undo)| undo.is_none() && change.reversal(document).is_ok())
            .map(|(id, change, _)| (id, change))
            .ok_or(Refusal::NothingToUndo)
    }

    /// The changes that are no undos, the latest first. Each has its id, and that of its undo while it stays undone.
    pub fn recent(
        document: &Document,
    ) -> impl Iterator<Item = (ChangeId, Change, Option<ChangeId>)> {
        let mut undos = BTreeMap::new();
        latest_first(document).filter_map(move |(id, change)| {
            let undo = undos.get(&id).copied();
            let Some(target) = change.undoes else {
                return Some((id, change, undo));
            };
            if undo.is_none() {
                undos.entry(target).or_insert(id);
            }
            None
        })
    }

    /// The id of the change that the command with this number has made, at any node. An entry that has been deleted stands for none.
    pub fn of_command(document: &Document, command: u64) -> Option<ChangeId> {
        let has_entry = |id: &ChangeId| document.row(HISTORY, &id.to_string()).next().is_some();
        ids(document).find(|id| id.0 as u32 == hash(&command) as u32 && has_entry(id))
    }

    /// The id of the change that the command with this number has taken back, at any node.
    pub fn undone_by(document: &Document, command: u64) -> Option<ChangeId> {
        Change::read(document, Change::of_command(document, command)?)?.undoes
    }

    /// A number that stands for the changes so far. It is the same on all nodes that have them.
    pub fn revision(document: &Document) -> u64 {
        revision_of(&Vec::from_iter(ids(document).rev()))
    }

    /// The changes after a revision, the latest first; `None` if the history cannot tell.
    pub(super) fn since(
        document: &Document,
        revision: u64,
    ) -> Option<impl Iterator<Item = Change>> {
        let ids = Vec::from_iter(ids(document).rev());
        // The revision of an empty history holds only while the first change is still remembered.
        let has_first = ids.last().is_none_or(|oldest| oldest.0 >> 32 == 1);
        let mut counts = 0..ids.len() + usize::from(has_first);
        let unseen = counts.find(|unseen| revision_of(&ids[*unseen..]) == revision)?;
        let changes = latest_first(document).take(unseen);
        Some(changes.map(|(_, change)| change))
    }

    /// The fields to which it has given another value.
    pub(super) fn keys(&self) -> impl Iterator<Item = &Key> {
        self.fields.iter().map(|field| &field.key)
    }

    /// The values that the remembered changes have replaced in a table, the latest first.
    pub fn former_values(document: &Document, table: &str) -> impl Iterator<Item = Value> {
        let fields = latest_first(document).flat_map(|(_, change)| change.fields);
        fields
            .filter(move |field| field.key.table == table)
            .filter_map(|field| field.former)
    }

    /// The change that merging `fields` into `document` would make; `None` if they have the values that it has already.
    pub(super) fn of(
        what: String,
        undoes: Option<ChangeId>,
        fields: &[(Key, Field)],
        document: &Document,
        keys: Option<&Keyring>,
    ) -> Option<Change> {
        let written = fields.iter().filter_map(|(key, field)| {
            let former = document.value(key);
            (former != field.value.as_ref() && is_restorable(key)).then(|| Written {
                key: key.clone(),
                former: former.cloned(),
                stamp: field.stamp,
                value: hash(&field.value),
            })
        });
        let mut change = Change {
            what,
            undoes,
            fields: written.collect(),
        };
        change.conceal_logins(None, keys);
        (!change.fields.is_empty()).then_some(change)
    }

    /// Whether `document` has all values that it has written, or later ones. Its entry in the history may overtake them.
    pub(super) fn has_arrived(&self, document: &Document) -> bool {
        self.fields.iter().all(|written| {
            let stamp = document.field(&written.key).map(|field| field.stamp);
            stamp >= Some(written.stamp) || written.holds(document)
        })
    }

    /// Whether it has replaced or removed a value.
    pub(super) fn has_replaced(&self) -> bool {
        self.fields.iter().any(|field| field.former.is_some())
    }

    /// A new id, and the changes that add the change of this command to the history under it.
    pub(super) fn recording(&self, document: &Document, command: u64) -> (ChangeId, Changes) {
        let latest = ids(document).max().map_or(0, |id| (id.0 >> 32) as u32);
        let id =
            ChangeId(u64::from(latest.saturating_add(1)) << 32 | u64::from(hash(&command) as u32));
        (
            id,
            long_text::write(document, HISTORY, &id.to_string(), &self.text()),
        )
    }

    /// The changes that take it back. A volume or a station that has been changed since stays as it is.
    ///
    /// # Errors
    /// If something saved has been changed since.
    pub(super) fn reversal(&self, document: &Document) -> Result<Changes, Refusal> {
        let (held, changed): (Vec<_>, Vec<_>) =
            self.fields.iter().partition(|field| field.holds(document));
        if held.is_empty()
            || changed.iter().any(|field| is_saved(&field.key))
            || held.iter().any(|field| self.is_built_on(field, document))
        {
            return Err(Refusal::ChangedSince(self.what.clone()));
        }
        let restored = |field: &Written| (field.key.clone(), field.former.clone());
        Ok(held.into_iter().map(restored).collect())
    }

    /// Whether a later change relies on a name that this one has written: it has given the former name to something else, or has added
    /// songs to the playlist that this one has created.
    fn is_built_on(&self, written: &Written, document: &Document) -> bool {
        let Key { table, row, column } = &written.key;
        if column != NAME {
            return false;
        }
        let Some(former) = as_text(written.former.as_ref()) else {
            let mut values = document.row(table, row);
            return table == PLAYLISTS && values.any(|(key, _)| self.keys().all(|own| own != key));
        };
        document.column(table, NAME).any(|(other, field)| {
            let is_namesake =
                as_text(field.value.as_ref()).is_some_and(|name| is_same_name(name, former));
            other != row && field.stamp > written.stamp && is_namesake
        })
    }

    /// Seals the radios' former addresses with the `new` keys, or removes their logins. Returns the hashes of the values before and after.
    fn conceal_logins(&mut self, old: Option<&Keyring>, new: Option<&Keyring>) -> Vec<(u64, u64)> {
        let mut before = Document::default();
        for written in self.fields.iter().filter(|one| one.key.table == RADIOS) {
            let (stamp, value) = (written.stamp, written.former.clone());
            before.merge(&written.key, &Field { stamp, value });
        }
        let amendments = saved::concealed(&before, old, new);
        let hashes = replaced_hashes(&amendments, &before);
        for (key, amended) in amendments {
            match self.fields.iter_mut().find(|written| written.key == key) {
                Some(written) => written.former = amended.value,
                // The pieces of a long address are named after its checksum.
                None => self.fields.push(Written {
                    key,
                    former: amended.value,
                    stamp: amended.stamp,
                    value: hash(&None::<Value>),
                }),
            }
        }
        hashes
    }

    fn text(&self) -> String {
        BASE64_STANDARD.encode(postcard::to_vec(self).unwrap_or_default())
    }

    pub(super) fn read(document: &Document, id: ChangeId) -> Option<Change> {
        let text = long_text::read(document, HISTORY, &id.to_string())?;
        postcard::from_bytes(&BASE64_STANDARD.decode(text).ok()?).ok()
    }
}

impl Written {
    /// Whether the field is as the change left it. It may have been amended, or restored by the undo of a later change.
    fn holds(&self, document: &Document) -> bool {
        let field = document.field(&self.key);
        field.is_some_and(|field| stamps::is_amended(self.stamp, field.stamp))
            || hash(&document.value(&self.key)) == self.value
    }
}

/// The amendments that put all logins under the `new` keys: those of the radios, and those in the history.
pub(super) fn resealed(
    document: &Document,
    old: Option<&Keyring>,
    new: Option<&Keyring>,
) -> Vec<(Key, Field)> {
    let mut amendments = new.map_or_else(Vec::new, |new| saved::resealed(document, old, new));
    let mut hashes = BTreeMap::from_iter(replaced_hashes(&amendments, document));
    for (id, mut change) in latest_first(document) {
        // A change must still recognise its value, once the undo of a later one has restored that under the new key.
        for written in &mut change.fields {
            written.value = *hashes.get(&written.value).unwrap_or(&written.value);
        }
        hashes.extend(change.conceal_logins(old, new));
        amendments.extend(long_text::amend(
            document,
            HISTORY,
            &id.to_string(),
            &change.text(),
        ));
    }
    amendments
}

/// The hash of each value that `amendments` replace, with that of its replacement.
fn replaced_hashes(amendments: &[(Key, Field)], document: &Document) -> Vec<(u64, u64)> {
    let hashes = amendments
        .iter()
        .filter_map(|(key, field)| Some((hash(&Some(document.value(key)?)), hash(&field.value))));
    hashes.collect()
}

fn ids(document: &Document) -> impl DoubleEndedIterator<Item = ChangeId> {
    let rows = BTreeSet::from_iter(document.keys(HISTORY).map(|key| &key.row));
    rows.into_iter().filter_map(|row| row.parse().ok())
}

/// The revision after these changes, of which the latest is first. JavaScript can hold its 48 bits as a number.
fn revision_of(ids: &[ChangeId]) -> u64 {
    hash(&ids.chunks(REVISION_IDS).next()) >> 16
}

fn latest_first(document: &Document) -> impl Iterator<Item = (ChangeId, Change)> {
    ids(document)
        .rev()
        .filter_map(|id| Some((id, Change::read(document, id)?)))
}

/// Whether a former value still means the same under a new stamp, and for whichever process is running by then. A sign-out
/// stays, even if the restore that brought it is undone.
fn is_restorable(key: &Key) -> bool {
    let is_transient = [PROCESS, VOLUME_FOR, WEIGHT].contains(&key.column.as_str());
    !(schema::depends_on_stamp(key)
        || key.table == SIGN_OUTS
        || key.table == SPEAKERS && is_transient)
}

/// Whether only remembered changes write this field. Volumes, moves and the nodes themselves write the others too.
fn is_saved(key: &Key) -> bool {
    let is_setting = || ROOM_SETTINGS.iter().any(|one| one.column == key.column);
    match key.table.as_str() {
        SPEAKERS => key.column == NAME || is_setting(),
        table => table != STATIONS,
    }
}
