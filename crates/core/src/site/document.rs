//! The site's document: a map of last-writer-wins registers, which is a state-based CRDT (Shapiro et al. 2011).
//!
//! Merging keeps the greater version of each field, so it is commutative, associative and idempotent, and edits of different fields all
//! survive a partition. A deleted field stays as a tombstone, because a node may return with its old copy after any length of time.
//!
//! Three kinds of field are made without end, and only the latest are kept: the history of changes, the sign-outs, and the tombstones of
//! playlists' songs. All nodes drop the same ones, so they still converge.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::stamps;
use lanradio_wire::NodeId;
use lanradio_wire::site::{BUCKETS, Field, Key, Stamp, Value};

/// The most fields, including tombstones. Beyond it, keys are dropped in a fixed order, which keeps the merge associative.
pub const MAX_FIELDS: usize = 44_000;
/// Local edits add no fields beyond this number. The rest is headroom for concurrent edits elsewhere.
pub const FULL_AT: usize = 40_000;
/// The most changes in the history. An undo is one too, so it takes twice as many to undo the 50 that the manual promises.
const MAX_CHANGES: usize = 100;
/// The most fields of the history. They hold the replacement of a full timetable.
const MAX_HISTORY_FIELDS: usize = 8_000;
/// The most tombstones of songs, and of pieces of addresses. A node that has missed more deletions than this brings the earliest ones back.
const MAX_FORGETTABLE: usize = 8_192;
/// The most sign-outs. Every report of the site lists them all.
const MAX_SIGN_OUTS: usize = 100;
/// The table of the latest sign-outs, whose rows sort by age.
pub(super) const SIGN_OUTS: &str = "sign_outs";
/// The table of the latest changes, whose rows sort by age.
pub(super) const HISTORY: &str = "history";
/// The table of renames. It has a row for each kind of thing, and a column for each rename.
pub const RENAMES: &str = "renames";
pub(super) const RULES: &str = "rules";
pub(super) const PLAYLISTS: &str = "playlists";
pub(super) const RADIOS: &str = "radios";
/// The tables that describe the building. When the document overflows, they are dropped last.
pub(super) const ESSENTIAL: [&str; 4] = ["settings", SIGN_OUTS, "speakers", "stations"];
/// The tables of the timetable that belong in a backup. They are dropped last too. This crate does not read their values.
pub const TIMETABLE_TABLES: [&str; 5] = ["calendars", "days", RULES, "sounds", "timetable"];

/// New values for some fields; `None` deletes one.
pub type Changes = Vec<(Key, Option<Value>)>;

/// A position in the order in which fields are exchanged: a bucket, and a key in it.
pub(super) type Place = (u8, Key);

/// One node's copy of the document.
#[derive(Clone, Debug)]
pub struct Document {
    /// Each field with the number of its bucket.
    fields: BTreeMap<Key, (Field, u8)>,
    /// For each bucket, the exclusive or of its fields' hashes.
    sums: [u64; BUCKETS],
    /// For each table that has fields, the exclusive or of their hashes.
    table_sums: BTreeMap<String, u64>,
    /// The highest untimed counter seen.
    clock: u64,
    history_fields: usize,
    /// The tombstones that may be dropped, oldest first.
    forgettable: BTreeSet<(Stamp, Key)>,
}

impl Default for Document {
    fn default() -> Document {
        Document {
            fields: BTreeMap::new(),
            sums: [0; BUCKETS],
            table_sums: BTreeMap::new(),
            clock: 0,
            history_fields: 0,
            forgettable: BTreeSet::new(),
        }
    }
}

impl Document {
    /// Merges one version of a field. Returns whether the document changed.
    pub fn merge(&mut self, key: &Key, field: &Field) -> bool {
        if self.field(key).is_some_and(|known| known >= field) {
            return false;
        }
        if stamps::is_untimed(field.stamp.counter) {
            self.clock = self.clock.max(field.stamp.counter);
        }
        let has_replaced = self.remove(key).is_some();
        let bucket = (hash(key) % BUCKETS as u64) as u8;
        self.toggle(key, field, bucket);
        self.fields.insert(key.clone(), (field.clone(), bucket));
        self.history_fields += usize::from(key.table == HISTORY);
        if field.value.is_none() && is_forgetful(key) {
            self.forgettable.insert((field.stamp, key.clone()));
        }
        while let Some(dropped) = self.excess(&key.table).cloned() {
            self.remove(&dropped);
        }
        has_replaced || self.fields.contains_key(key)
    }

    /// The fields that make `changes` win over all that this copy knows; `None` if they do not fit, or a counter is exhausted.
    ///
    /// `time_us` is the site's time, if that is trusted. The fields of a row share one stamp, so two conflicting edits of a row are never
    /// mixed. A forged counter is not passed on to the row's other fields.
    pub fn stamp(
        &self,
        changes: Changes,
        author: NodeId,
        time_us: Option<u64>,
    ) -> Option<Vec<(Key, Field)>> {
        // A new tombstone must not be the first to be forgotten, and a new value must beat those that have been.
        let tombstones = self.forgettable.iter().map(|(stamp, _)| stamp.counter);
        let floor = tombstones
            .rev()
            .find(|counter| !stamps::is_forged(*counter))
            .unwrap_or(0);
        let known = |key: &Key| {
            let own = self.field(key).map_or(0, |field| field.stamp.counter);
            if is_forgetful(key) {
                own.max(floor)
            } else {
                own
            }
        };
        let row = |key: &Key| (key.table.clone(), key.row.clone());
        let mut highest = BTreeMap::new();
        for (key, _) in &changes {
            let counter = highest.entry(row(key)).or_insert(self.clock);
            if !stamps::is_forged(known(key)) {
                *counter = known(key).max(*counter);
            }
        }
        let fields = changes.into_iter().map(|(key, value)| {
            let counter = stamps::next_counter(known(&key).max(highest[&row(&key)]), time_us)?;
            let stamp = Stamp { counter, author };
            Some((key, Field { stamp, value }))
        });
        let fields: Vec<_> = fields.collect::<Option<_>>()?;
        let new = fields.iter().filter(|(key, _)| self.field(key).is_none());
        let has_room = match new.count() {
            0 => true,
            new => self.fields.len() + new <= FULL_AT,
        };
        (has_room && fields.iter().all(|(key, field)| field.fits(key))).then_some(fields)
    }

    /// Stamps default values. They lose to any explicit choice, even one that this copy has not received yet.
    pub fn assumptions(&self, changes: Changes, author: NodeId) -> Vec<(Key, Field)> {
        let mut fields = self.stamp(changes, author, None).unwrap_or_default();
        for (_, field) in &mut fields {
            field.stamp.counter = 0;
        }
        fields
    }

    /// A version that beats the current one and nothing else, so a simultaneous edit of the field survives it.
    pub fn amendment(&self, key: Key, value: Option<Value>) -> Option<(Key, Field)> {
        let stamp = stamps::of_amendment(self.field(&key)?.stamp)?;
        Some((key, Field { stamp, value }))
    }

    /// Forgets a field without a tombstone, so any other copy can bring it back.
    pub(super) fn remove(&mut self, key: &Key) -> Option<Field> {
        let (field, bucket) = self.fields.remove(key)?;
        self.toggle(key, &field, bucket);
        self.history_fields -= usize::from(key.table == HISTORY);
        if field.value.is_none() {
            self.forgettable.remove(&(field.stamp, key.clone()));
        }
        Some(field)
    }

    /// Whether an edit can add no further field.
    pub fn is_full(&self) -> bool {
        self.fields.len() >= FULL_AT
    }

    /// The current version of a field, which may be a tombstone.
    pub fn field(&self, key: &Key) -> Option<&Field> {
        self.fields.get(key).map(|(field, _)| field)
    }

    /// The value of a field.
    pub fn get(&self, table: &str, row: &str, column: &str) -> Option<&Value> {
        self.value(&Key::new(table, row, column))
    }

    /// The value of the field with this key.
    pub fn value(&self, key: &Key) -> Option<&Value> {
        self.field(key)?.value.as_ref()
    }

    /// All fields, including tombstones.
    pub fn fields(&self) -> impl Iterator<Item = (&Key, &Field)> {
        self.fields.iter().map(|(key, (field, _))| (key, field))
    }

    /// The values of one row.
    pub fn row<'a>(
        &'a self,
        table: &str,
        row: &str,
    ) -> impl Iterator<Item = (&'a Key, &'a Value)> + use<'a> {
        let end = Key::new(table, &format!("{row}\0"), "");
        let fields = self.fields.range(Key::new(table, row, "")..end);
        fields.filter_map(|(key, (field, _))| Some((key, field.value.as_ref()?)))
    }

    /// The changes that delete all values of a row.
    pub fn clearing(&self, table: &str, row: &str) -> Changes {
        self.row(table, row)
            .map(|(key, _)| (key.clone(), None))
            .collect()
    }

    /// The keys of a table, including those of tombstones.
    pub fn keys<'a>(&'a self, table: &'a str) -> impl Iterator<Item = &'a Key> {
        let keys = self
            .fields
            .range(Key::new(table, "", "")..)
            .map(|(key, _)| key);
        keys.take_while(move |key| key.table == table)
    }

    /// The rows of a table that have a value.
    pub fn rows(&self, table: &str) -> Vec<&str> {
        let values = self.values_from(Key::new(table, "", ""));
        let keys = values.take_while(|(key, _)| key.table == table);
        let mut rows: Vec<&str> = keys.map(|(key, _)| key.row.as_str()).collect();
        rows.dedup();
        rows
    }

    /// The rows of a table that have a value in `column`, each with that field.
    pub(super) fn column<'a>(
        &'a self,
        table: &'a str,
        column: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a Field)> {
        self.fields
            .range(Key::new(table, "", "")..)
            .take_while(move |(key, _)| key.table == table)
            .filter(move |(key, (field, _))| key.column == column && field.value.is_some())
            .map(|(key, (field, _))| (key.row.as_str(), field))
    }

    /// A checksum of everything.
    pub fn digest(&self) -> u64 {
        self.sums.iter().fold(0, |digest, sum| digest ^ sum)
    }

    /// A checksum of one table; 0 if it has no fields.
    pub fn table_digest(&self, table: &str) -> u64 {
        self.table_sums.get(table).copied().unwrap_or(0)
    }

    /// The checksum of each bucket.
    pub(super) fn sums(&self) -> &[u64] {
        &self.sums
    }

    /// The fields in the buckets whose checksums differ from `sums`, in the order of their places, beginning after `after` and wrapping.
    pub(super) fn differing(&self, sums: &[u64], after: &Place) -> Vec<(u8, &Key, &Field)> {
        let differs = |bucket: usize| sums.get(bucket) != self.sums.get(bucket);
        let mut fields: Vec<_> = self
            .fields
            .iter()
            .filter(|(_, (_, bucket))| differs(usize::from(*bucket)))
            .map(|(key, (field, bucket))| (*bucket, key, field))
            .collect();
        fields.sort_by_key(|(bucket, ..)| *bucket);
        let start =
            fields.partition_point(|(bucket, key, _)| (*bucket, *key) <= (after.0, &after.1));
        fields.rotate_left(start);
        fields
    }

    /// The key to drop after a field of `table` was added, if that has exceeded a limit.
    fn excess(&self, table: &str) -> Option<&Key> {
        if self.forgettable.len() > MAX_FORGETTABLE {
            return self.forgettable.first().map(|(_, key)| key);
        }
        if table == SIGN_OUTS && self.keys(SIGN_OUTS).count() > MAX_SIGN_OUTS {
            return self.keys(SIGN_OUTS).next();
        }
        if table == HISTORY {
            let first_from = |row: &str| {
                let (key, _) = self.fields.range(Key::new(HISTORY, row, "")..).next()?;
                Some(key).filter(|key| key.table == HISTORY)
            };
            let mut rows =
                std::iter::successors(first_from(""), |key| first_from(&format!("{}\0", key.row)));
            if self.history_fields > MAX_HISTORY_FIELDS || rows.nth(MAX_CHANGES).is_some() {
                return first_from("");
            }
        }
        (self.fields.len() > MAX_FIELDS).then(|| self.least_needed())?
    }

    /// The last key outside the [`ESSENTIAL`] tables and the [`TIMETABLE_TABLES`], or else the last of all.
    fn least_needed(&self) -> Option<&Key> {
        let (last, _) = self.fields.last_key_value()?;
        let mut key = last;
        while is_kept(&key.table) || key.table == RENAMES {
            let mut before = self.fields.range(..Key::new(&key.table, "", ""));
            let Some((previous, _)) = before.next_back() else {
                return Some(last);
            };
            key = previous;
        }
        Some(key)
    }

    fn values_from(&self, first: Key) -> impl Iterator<Item = (&Key, &Value)> {
        self.fields
            .range(first..)
            .filter_map(|(key, (field, _))| Some((key, field.value.as_ref()?)))
    }

    /// Adds a field to the checksums of its bucket and its table, or removes it if it is already included.
    fn toggle(&mut self, key: &Key, field: &Field, bucket: u8) {
        let hash = hash(&(key, field));
        self.sums[usize::from(bucket)] ^= hash;
        let sum = self.table_sums.remove(&key.table).unwrap_or(0) ^ hash;
        if sum != 0 {
            self.table_sums.insert(key.table.clone(), sum);
        }
    }
}

/// Whether a table is one of those that a backup copies field by field, and that an overflow drops last.
pub(super) fn is_kept(table: &str) -> bool {
    ESSENTIAL.contains(&table) || TIMETABLE_TABLES.contains(&table)
}

/// Whether a tombstone with this key is dropped once there are many newer ones. Only songs and pieces have a dot in their columns. The
/// tombstone of a name stays, or a node that was away would bring a deleted playlist or radio back.
fn is_forgetful(key: &Key) -> bool {
    (key.table == PLAYLISTS || key.table == RADIOS) && key.column.contains('.')
}

/// A hash that is the same on every node.
pub fn hash(value: &impl Serialize) -> u64 {
    let hash = blake3::hash(&postcard::to_vec(value).unwrap_or_default());
    u64::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn key(row: usize) -> Key {
        Key::new("t", &format!("{row:05}"), "c")
    }

    fn field(counter: u64, author: u64, value: Option<i64>) -> Field {
        let author = NodeId(author);
        Field {
            stamp: Stamp { counter, author },
            value: value.map(Value::Number),
        }
    }

    fn of(fields: impl IntoIterator<Item = (Key, Field)>) -> Document {
        let mut document = Document::default();
        for (key, field) in fields {
            document.merge(&key, &field);
        }
        document
    }

    fn join(one: &Document, other: &Document) -> Document {
        let mut joined = one.clone();
        for (key, field) in other.fields() {
            joined.merge(key, field);
        }
        joined
    }

    #[track_caller]
    fn assert_same(one: &Document, other: &Document) {
        assert!(one.fields == other.fields && one.sums == other.sums);
    }

    fn edit(document: &mut Document, author: u64, changes: &[(usize, Option<i64>)]) -> bool {
        let changes = changes
            .iter()
            .map(|(row, n)| (key(*row), n.map(Value::Number)));
        let fields = document.stamp(changes.collect(), NodeId(author), None);
        fields.is_some_and(|fields| fields.iter().all(|(key, field)| document.merge(key, field)))
    }

    /// Few keys, counters and authors, so that versions collide in every way.
    fn any_document() -> impl Strategy<Value = Document> {
        let version = (0..6_usize, 0..3_u64, 0..2_u64, prop::option::of(0..3_i64));
        prop::collection::vec(version, 0..12).prop_map(|versions| {
            of(versions
                .into_iter()
                .map(|(row, counter, author, n)| (key(row), field(counter, author, n))))
        })
    }

    proptest! {
        #[test]
        fn merge_is_commutative_associative_and_idempotent(a in any_document(), b in any_document(), c in any_document()) {
            assert_same(&join(&a, &b), &join(&b, &a));
            assert_same(&join(&join(&a, &b), &c), &join(&a, &join(&b, &c)));
            assert_same(&join(&a, &a), &a);
            prop_assert_eq!(a.digest() == b.digest(), a.fields == b.fields);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn merge_keeps_its_laws_and_its_limit_when_it_overflows() {
        let [a, b, c] = [0, 1, 2].map(|third| {
            let rows = (0..FULL_AT * 3 / 2).filter(|row| row % 3 != third);
            let tables = ["playlists", "speakers", "speeches", "timetable", "weather"];
            let key = |row: usize| Key::new(tables[row % 5], &row.to_string(), "c");
            of(rows.map(|row| (key(row), field(third as u64, 0, Some(1)))))
        });
        let all = join(&join(&a, &b), &c);
        assert_eq!(all.fields.len(), MAX_FIELDS);
        assert_same(&all, &join(&c, &join(&b, &a)));
        assert_same(&all, &join(&all, &a));
        for table in ["speakers", "timetable"] {
            assert_eq!(all.rows(table).len(), FULL_AT * 3 / 2 / 5);
        }
    }

    #[test]
    fn edits_on_both_sides_of_a_partition_survive() {
        let mut left = Document::default();
        edit(&mut left, 1, &[(0, Some(1)), (1, Some(1)), (2, Some(1))]);
        let mut right = left.clone();
        edit(&mut left, 1, &[(0, Some(2))]);
        edit(&mut right, 2, &[(1, None), (3, Some(2))]);
        let healed = join(&left, &right);
        let values = [0, 1, 2, 3].map(|row| healed.get("t", &key(row).row, "c").cloned());
        assert_eq!(
            values,
            [Some(2), None, Some(1), Some(2)].map(|n| n.map(Value::Number))
        );
        assert_eq!(healed.rows("t"), ["00000", "00002", "00003"]);
    }

    #[test]
    fn full_document_refuses_new_fields_but_not_changes() {
        let mut document = of((0..FULL_AT).map(|row| (key(row), field(1, 0, Some(1)))));
        assert!(!edit(&mut document, 1, &[(FULL_AT, Some(1))]));
        assert!(edit(&mut document, 1, &[(0, Some(2))]));
    }

    #[test]
    fn forged_counter_does_not_spread_to_the_other_fields_of_an_edit() {
        let mut document = of([(key(0), field(u64::MAX - 1, 9, None))]);
        assert!(edit(&mut document, 1, &[(0, Some(1)), (1, Some(1))]));
        assert!(edit(&mut document, 1, &[(1, Some(0))]));
        assert_eq!(document.stamp(vec![(key(0), None)], NodeId(1), None), None);
    }

    #[test]
    fn forged_counter_blocks_no_other_field() {
        let mut document = of([(key(0), field(u64::MAX, 9, None))]);
        assert!(
            (0..3)
                .rev()
                .all(|n| edit(&mut document, 1, &[(1, Some(n))]))
        );
    }
}
