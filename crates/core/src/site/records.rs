//! Named texts that span several fields, but are replaced atomically.
//!
//! A record has a row of its own, with room for two copies, `a` and `b`. Each copy consists of a head (`a`) and chunks (`a0`, `a1`, …). It
//! is valid only while the chunks match the checksum in the head, so two authors' chunks are never mixed. An edit overwrites the unused
//! copy, and selects it in the column `version`. Until the new copy has fully arrived, which may never happen, the old one stays in use.

use std::collections::{BTreeMap, BTreeSet};

use super::document::{Changes, Document, hash};
use super::refusal::Refusal;
use super::schema::{as_number, as_text, is_name};
use lanradio_wire::clip;
use lanradio_wire::site::{Key, MAX_VALUE_BYTES, Stamp, Value};

/// The rows of deleted records are used again once there are this many. With fewer to choose from, the two sides of a partition would
/// often take the same one.
const MAX_VACANT_ROWS: usize = 128;
/// The checksum of the copy in use; a tombstone once the record is deleted.
pub(super) const VERSION: &str = "version";
const COPIES: [&str; 2] = ["a", "b"];

/// A table of records, and its limits.
#[derive(Debug)]
pub(super) struct Table {
    pub(super) name: &'static str,
    pub(super) max_records: usize,
    /// The limit for all texts together.
    pub(super) max_bytes: usize,
    /// The limit for its fields, including tombstones.
    pub(super) max_fields: usize,
    /// The refusal for an edit that exceeds these limits.
    pub(super) full: Refusal,
}

#[derive(Clone, Debug)]
pub(super) struct Record {
    pub(super) name: String,
    pub(super) text: String,
    /// The checksum of the name and the text.
    pub(super) version: u64,
    row: String,
    /// The index of the copy in use.
    copy: usize,
    stamp: Stamp,
}

/// The records of a table, and the changes that are made to them in one edit.
pub(super) struct Records<'a> {
    document: &'a Document,
    table: &'static Table,
    /// The records by lower-case name. Concurrent edits can give one name to several rows, and the last in the list then counts.
    named: BTreeMap<String, Vec<Record>>,
    /// The rows that are in use, even if their chunks are missing.
    taken: BTreeSet<String>,
    vacant: BTreeSet<&'a str>,
    fields: usize,
    changes: BTreeMap<Key, Option<Value>>,
}

impl<'a> Records<'a> {
    pub(super) fn of(document: &'a Document, table: &'static Table) -> Records<'a> {
        let rows = document.keys(table.name).map(|key| key.row.as_str());
        let is_taken = |row: &&str| document.get(table.name, row, VERSION).is_some();
        let (taken, vacant): (BTreeSet<_>, _) =
            BTreeSet::from_iter(rows).into_iter().partition(is_taken);
        let records = taken
            .iter()
            .filter_map(|row| read(document, table.name, row));
        let mut records: Vec<_> = records.collect();
        records.sort_by_key(|record| record.stamp);
        let mut named: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for record in records {
            named
                .entry(record.name.to_lowercase())
                .or_default()
                .push(record);
        }
        Records {
            document,
            table,
            named,
            taken: taken.into_iter().map(Into::into).collect(),
            vacant,
            fields: document.keys(table.name).count(),
            changes: BTreeMap::new(),
        }
    }

    /// The records, by name.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Record> {
        self.named.values().filter_map(|records| records.last())
    }

    pub(super) fn get(&self, name: &str) -> Option<&Record> {
        self.named.get(&name.to_lowercase())?.last()
    }

    /// Replaces the record named `replaced`, if there is one, with a new one.
    pub(super) fn put(&mut self, replaced: &str, name: &str, text: String) -> Result<(), Refusal> {
        let old = self.get(replaced).cloned();
        let bytes: usize = self.iter().map(|record| record.text.len()).sum();
        // Concurrent edits can exceed the limits, so an edit that does not grow the table is always allowed.
        let is_too_much = match &old {
            Some(old) => {
                text.len() > old.text.len()
                    && bytes - old.text.len() + text.len() > self.table.max_bytes
            }
            None => {
                self.named.len() >= self.table.max_records
                    || bytes + text.len() > self.table.max_bytes
            }
        };
        let (version, values) = encode(name, &text);
        let place = self
            .place(old.as_ref(), name, values.len())
            .filter(|_| !is_too_much);
        let (row, copy) = place.ok_or_else(|| self.table.full.clone())?;
        for other in self.take(replaced).iter().filter(|other| other.row != row) {
            self.clear(&other.row);
        }
        self.fields += self.new_fields(&row, copy, values.len());
        let key = |column: &str| Key::new(self.table.name, &row, column);
        let known = self.document.row(self.table.name, &row);
        let outdated = known.filter(|(key, _)| key.column.starts_with(COPIES[copy]));
        self.changes
            .extend(outdated.map(|(key, _)| (key.clone(), None)));
        let values = values.into_iter().enumerate();
        self.changes
            .extend(values.map(|(at, value)| (key(&column(copy, at)), Some(Value::Text(value)))));
        self.changes
            .insert(key(VERSION), Some(Value::Number(version as i64)));
        self.vacant.remove(row.as_str());
        self.taken.insert(row.clone());
        let stamp = Stamp {
            counter: u64::MAX,
            author: lanradio_wire::NodeId(0),
        };
        let record = Record {
            name: name.into(),
            text,
            version,
            row,
            copy,
            stamp,
        };
        self.named.insert(name.to_lowercase(), vec![record]);
        Ok(())
    }

    /// Deletes a record, and returns whether it existed.
    pub(super) fn delete(&mut self, name: &str) -> bool {
        let records = self.take(name);
        for record in &records {
            self.clear(&record.row);
        }
        !records.is_empty()
    }

    pub(super) fn into_changes(self) -> Changes {
        let mut changes = Changes::from_iter(self.changes);
        // Put `version` first: only the beginning of a large edit is broadcast, and a deletion needs only this column.
        changes.sort_by_key(|(key, _)| key.column != VERSION);
        changes
    }

    /// Chooses the row and copy for a record with this many values. Its own row is preferred. If that cannot grow, a vacant row may have
    /// room.
    fn place(&self, old: Option<&Record>, name: &str, values: usize) -> Option<(String, usize)> {
        let name = name.to_lowercase();
        let is_new = |row: &String| !self.vacant.contains(row.as_str());
        let mut rows = (0_u32..).map(|attempt| format!("{:016x}", hash(&(&name, attempt))));
        let by_name = rows.find(|row| !self.taken.contains(row));
        let by_name = by_name.filter(|row| self.vacant.len() < MAX_VACANT_ROWS || !is_new(row));
        let mut vacant = Vec::from_iter(&self.vacant);
        vacant.sort_by_cached_key(|row| hash(&(&name, row)));
        let others = by_name
            .into_iter()
            .chain(vacant.into_iter().map(|row| (*row).into()));
        let own = old.map(|old| (old.row.clone(), 1 - old.copy));
        let mut places = own.into_iter().chain(others.map(|row| (row, 0)));
        places.find(|(row, copy)| match self.new_fields(row, *copy, values) {
            0 => true,
            new => self.fields + new <= self.table.max_fields,
        })
    }

    fn new_fields(&self, row: &str, copy: usize, values: usize) -> usize {
        let columns = (0..values)
            .map(|at| column(copy, at))
            .chain([VERSION.into()]);
        let keys = columns.map(|column| Key::new(self.table.name, row, &column));
        keys.filter(|key| self.document.field(key).is_none())
            .count()
    }

    fn take(&mut self, name: &str) -> Vec<Record> {
        self.named.remove(&name.to_lowercase()).unwrap_or_default()
    }

    fn clear(&mut self, row: &str) {
        let values = self.document.row(self.table.name, row);
        self.changes
            .extend(values.map(|(key, _)| (key.clone(), None)));
    }
}

/// The column of a copy's value: first the head, then the chunks.
fn column(copy: usize, at: usize) -> String {
    match at.checked_sub(1) {
        None => COPIES[copy].into(),
        Some(chunk) => format!("{}{chunk}", COPIES[copy]),
    }
}

/// The checksum, and the values of a copy.
fn encode(name: &str, text: &str) -> (u64, Vec<String>) {
    let version = checksum(name, text);
    let mut values = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let chunk = clip(rest, MAX_VALUE_BYTES);
        values.push(chunk.into());
        rest = &rest[chunk.len()..];
    }
    values.insert(0, format!("{} {version} {name}", values.len()));
    (version, values)
}

/// A checksum of 48 bits, so that JavaScript can hold it as a number.
fn checksum(name: &str, text: &str) -> u64 {
    hash(&(name, text)) >> 16
}

/// The copy that `version` names, or else the latest one that is complete.
fn read(document: &Document, table: &str, row: &str) -> Option<Record> {
    let wanted = as_number(document.get(table, row, VERSION))?;
    let copies = (0..COPIES.len()).filter_map(|copy| read_copy(document, table, row, copy));
    copies.max_by_key(|record| (record.version as i64 == wanted, record.stamp))
}

fn read_copy(document: &Document, table: &str, row: &str, copy: usize) -> Option<Record> {
    let head = document.field(&Key::new(table, row, COPIES[copy]))?;
    let (chunks, rest) = as_text(head.value.as_ref())?.split_once(' ')?;
    let (version, name) = rest.split_once(' ')?;
    let chunks =
        (1..=chunks.parse().ok()?).map(|at| as_text(document.get(table, row, &column(copy, at))));
    let text = chunks.collect::<Option<String>>()?;
    let version = version.parse().ok()?;
    let is_valid = is_name(name) && !name.trim().is_empty() && checksum(name, &text) == version;
    is_valid.then(|| Record {
        name: name.into(),
        text,
        version,
        row: row.into(),
        copy,
        stamp: head.stamp,
    })
}
