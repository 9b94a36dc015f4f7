//! The entries of one playlist, as fields of its row.
//!
//! Songs that are added together form *runs*, each in a column of its own that no edit changes again. An entry's id is its run's column
//! and its index there. Removing or moving an entry writes a column with that name. So edits of different entries never touch the same
//! field. Entries are ordered by sparse positions, between any two of which there is usually room.
//!
//! A list that is saved as a whole counts only while the column `saved` names it, so that of two such lists one wins. Its predecessor
//! stays in use until all of its runs have arrived.

use std::collections::{BTreeMap, BTreeSet};

use base64::prelude::{BASE64_STANDARD, Engine};

use super::PLAYLISTS;
use crate::site::document::{Changes, Document, hash};
use crate::site::schema::{as_text, text};
use lanradio_wire::site::{Key, Value};

/// The column that names the saved list and its predecessor, each with the number of its runs.
const SAVED: &str = "saved";
/// The runs of a saved list begin with this, and those that were added later with [`ADDED`].
const WHOLE: char = 's';
const ADDED: char = 'n';
/// The value of an entry that was removed.
const REMOVED: &str = "-";
/// This many songs fit one field.
const RUN_SONGS: usize = 40;
/// The greatest distance between neighbours. It can be halved 80 times before the list has to be saved anew.
const MAX_STEP: u128 = 1 << 80;
/// The room that is assumed beyond each end of a list.
const MARGIN: u128 = 1 << 104;
const MIDDLE: u128 = 1 << 127;

/// The entries of a playlist.
#[derive(Debug)]
pub(super) struct Entries<'a> {
    document: &'a Document,
    row: String,
    /// The saved list that is in use, as the column `saved` describes it.
    saved: Option<&'a str>,
    /// Parts of the saved list and of its predecessor have yet to arrive.
    pub(super) is_incomplete: bool,
    entries: Vec<Entry<'a>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry<'a> {
    position: u128,
    run: &'a str,
    index: usize,
    song: u64,
}

/// Songs at evenly spaced positions.
struct Run {
    first: u128,
    step: u128,
    songs: Vec<u64>,
}

impl<'a> Entries<'a> {
    pub(super) fn of(document: &'a Document, row: &str) -> Entries<'a> {
        let values = document.row(PLAYLISTS, row);
        let columns = BTreeMap::from_iter(
            values.filter_map(|(key, value)| Some((key.column.as_str(), as_text(Some(value))?))),
        );
        let is_complete = |saved: &&str| {
            let (batch, runs) = saved.split_once(':').unwrap_or_default();
            let has = |run: u16| columns.contains_key(format!("{batch}.{run}").as_str());
            runs.parse().is_ok_and(|runs| (0..runs).all(has))
        };
        let mut lists = columns
            .get(SAVED)
            .into_iter()
            .flat_map(|all| all.split(' '));
        let complete = lists.clone().find(is_complete);
        let saved = complete.or(lists.next());
        let mut entries = Vec::new();
        for (&column, value) in &columns {
            let counts = column.starts_with(ADDED) || is_part_of(saved, column);
            let Some(run) = Run::parse(value).filter(|_| counts) else {
                continue;
            };
            for (index, &song) in run.songs.iter().enumerate() {
                let position = match columns.get(format!("{column}.{index}").as_str()) {
                    Some(moved) => u128::from_str_radix(moved, 16).ok(),
                    None => Some(run.position(index)),
                };
                entries.extend(position.map(|position| Entry {
                    position,
                    run: column,
                    index,
                    song,
                }));
            }
        }
        entries.sort_unstable();
        Entries {
            document,
            row: row.into(),
            saved,
            is_incomplete: saved != complete,
            entries,
        }
    }

    pub(super) fn songs(&self) -> Vec<u64> {
        self.entries.iter().map(|entry| entry.song).collect()
    }

    /// The entries' ids, as numbers that JavaScript can hold.
    pub(super) fn ids(&self) -> Vec<u64> {
        let id = |entry: &Entry<'_>| hash(&(entry.run, entry.index)) >> 16;
        self.entries.iter().map(id).collect()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The changes that replace all entries. `seed` makes the ids of the new ones, here and below.
    pub(super) fn replace(&self, songs: &[u64], seed: u64) -> Changes {
        let batch = batch(WHOLE, seed);
        let mut changes = self.write_runs(&batch, (MIDDLE, MAX_STEP), songs);
        let lists = format!(
            "{batch}:{} {}",
            changes.len(),
            self.saved.unwrap_or_default()
        );
        changes.push((self.key(SAVED), Some(text(lists.trim_end()))));
        let mut outdated = self.document.clearing(PLAYLISTS, &self.row);
        outdated.retain(|(key, _)| {
            key.column.contains('.')
                && !is_part_of(self.saved, &key.column)
                && !key.column.starts_with(&batch)
        });
        changes.extend(outdated);
        changes
    }

    /// The changes that insert songs before the entry `at`; `None` if there is no room.
    pub(super) fn insert(&self, at: usize, songs: &[u64], seed: u64) -> Option<Changes> {
        let spacing = spacing(&self.entries, at, songs.len(), seed)?;
        Some(self.write_runs(&batch(ADDED, seed), spacing, songs))
    }

    /// The change that moves an entry; `None` if there is no room.
    pub(super) fn reorder(&self, from: usize, to: usize, seed: u64) -> Option<Changes> {
        let mut others = self.entries.clone();
        let entry = others.remove(from);
        let (position, _) = spacing(&others, to, 1, seed)?;
        Some(vec![self.mark(&entry, &format!("{position:x}"))])
    }

    /// The changes that remove entries. An added run is deleted if all of its entries go at once. Otherwise it stays, so that each
    /// removal can be undone by itself.
    pub(super) fn remove(&self, removed: &BTreeSet<usize>) -> Changes {
        let mut going = BTreeMap::<_, usize>::new();
        for at in removed {
            *going.entry(self.entries[*at].run).or_default() += 1;
        }
        let goes_whole = |column: &str| {
            let run = as_text(self.document.value(&self.key(column))).and_then(Run::parse);
            column.starts_with(ADDED) && run.is_some_and(|run| run.songs.len() == going[column])
        };
        let (last, marked): (Vec<&Entry<'_>>, Vec<_>) = removed
            .iter()
            .map(|at| &self.entries[*at])
            .partition(|entry| goes_whole(entry.run));
        let emptied = BTreeSet::from_iter(last.iter().map(|entry| entry.run));
        let mut changes = self.document.clearing(PLAYLISTS, &self.row);
        changes.retain(|(key, _)| {
            let run = key.column.rsplit_once('.').unwrap_or_default().0;
            emptied.contains(key.column.as_str()) || emptied.contains(run)
        });
        changes.extend(marked.into_iter().map(|entry| self.mark(entry, REMOVED)));
        changes
    }

    fn write_runs(&self, batch: &str, (first, step): (u128, u128), songs: &[u64]) -> Changes {
        let run = |(number, songs): (usize, &[u64])| {
            let run = Run {
                first: first + step * (number * RUN_SONGS) as u128,
                step,
                songs: songs.into(),
            };
            (self.key(&format!("{batch}.{number}")), Some(run.value()))
        };
        songs.chunks(RUN_SONGS).enumerate().map(run).collect()
    }

    fn mark(&self, entry: &Entry<'_>, value: &str) -> (Key, Option<Value>) {
        let column = format!("{}.{}", entry.run, entry.index);
        (self.key(&column), Some(text(value)))
    }

    fn key(&self, column: &str) -> Key {
        Key::new(PLAYLISTS, &self.row, column)
    }
}

impl Run {
    fn parse(value: &str) -> Option<Run> {
        let (first, rest) = value.split_once(' ')?;
        let (step, songs) = rest.split_once(' ')?;
        let songs = BASE64_STANDARD.decode(songs).ok()?;
        Some(Run {
            first: u128::from_str_radix(first, 16).ok()?,
            step: u128::from_str_radix(step, 16).ok()?,
            songs: songs
                .as_chunks()
                .0
                .iter()
                .copied()
                .map(u64::from_be_bytes)
                .collect(),
        })
    }

    fn value(&self) -> Value {
        let songs = Vec::from_iter(self.songs.iter().flat_map(|song| song.to_be_bytes()));
        let songs = BASE64_STANDARD.encode(songs);
        Value::Text(format!("{:x} {:x} {songs}", self.first, self.step))
    }

    fn position(&self, index: usize) -> u128 {
        self.first
            .saturating_add(self.step.saturating_mul(index as u128))
    }
}

/// The changes that give the songs of all runs their new ids.
pub(in crate::site) fn replace_songs(new_ids: &BTreeMap<u64, u64>, document: &Document) -> Changes {
    let replaced = |key: &Key| {
        let old = document.value(key).filter(|_| key.column.contains('.'))?;
        let mut run = Run::parse(as_text(Some(old))?)?;
        for song in &mut run.songs {
            *song = *new_ids.get(song).unwrap_or(song);
        }
        let new = run.value();
        (new != *old).then(|| (key.clone(), Some(new)))
    };
    document.keys(PLAYLISTS).filter_map(replaced).collect()
}

fn batch(kind: char, seed: u64) -> String {
    format!("{kind}{:012x}", seed % (1 << 48))
}

/// Whether a column belongs to the `saved` list.
fn is_part_of(saved: Option<&str>, column: &str) -> bool {
    let batch = saved.and_then(|saved| saved.split(':').next());
    batch.is_some_and(|batch| column.starts_with(batch))
}

/// The first position and the step for `count` entries before the entry `at`. They begin at random within the spare room, so that songs
/// which two people add at the same place are not interleaved.
fn spacing(entries: &[Entry<'_>], at: usize, count: usize, seed: u64) -> Option<(u128, u128)> {
    let before = entries[..at].last().map(|entry| entry.position);
    let after = entries.get(at).map(|entry| entry.position);
    let low = before.or(after.unwrap_or(MIDDLE + MARGIN).checked_sub(MARGIN))?;
    let room = after.or(low.checked_add(MARGIN))? - low;
    let steps = count as u128 + 1;
    let step = MAX_STEP.min(room / (2 * steps));
    let offset = ((room - step * steps) >> 32) * u128::from(seed >> 32);
    (step > 0).then_some((low + step + offset, step))
}
