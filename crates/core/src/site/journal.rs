//! The document on a node's disk: a journal of fields.
//!
//! An edit appends one record, so it costs one block however large the document is. Reading merges all intact records, and their order does
//! not matter. A record may end with the site's identity.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Deserialize;

use super::document::Document;
use super::framing::{frame, records};
use super::{membership, saved, schema};
use lanradio_wire::appended;
use lanradio_wire::site::{Field, Identity, Key, Storage};
use lanradio_wire::time::Instant;

/// The largest file that is read: twice a full document of the longest fields.
pub const MAX_JOURNAL_BYTES: u64 = 64 << 20;
/// Fields in each record of a rewritten file.
const RECORD_FIELDS: usize = 16;
/// The file is rewritten once its appended records are longer than this, and longer than the rest.
const REWRITE_AFTER_BYTES: usize = 64 << 10;
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// A write that the journal needs. Report its end with `Site::handle_written`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Append this to the file.
    Append(Vec<u8>),
    /// Replace the file atomically.
    Replace(Vec<u8>),
    /// Delete the file.
    Remove,
}

/// The parsed contents of a journal file.
#[derive(Debug, Default)]
pub struct Contents {
    /// The fields of all intact records.
    pub document: Document,
    /// The first record is broken, or an intact record follows a broken one. A power cut causes neither.
    pub is_damaged: bool,
    /// The site's identity, as the file last recorded it.
    pub identity: Option<Identity>,
    /// The file has no broken or torn record, so more can be appended.
    is_intact: bool,
    bytes: usize,
}

#[derive(Deserialize)]
struct Record {
    fields: Vec<(Key, Field)>,
    #[serde(deserialize_with = "appended")]
    identity: Option<Identity>,
}

impl Contents {
    /// Reads a file of version 3. The journal begins by replacing it.
    pub fn parse_version_3(bytes: &[u8]) -> Contents {
        let mut contents = Contents::parse(bytes);
        saved::migrate(&mut contents.document);
        schema::keep_loud_rooms(&mut contents.document);
        // Only a file of version 3 can be from release 0.1.2. A newer file has no identity if its node was stopped before it had a site.
        contents.identity = contents
            .identity
            .or_else(|| membership::inherit(&contents.document));
        contents.is_intact = false;
        contents
    }

    /// Reads a file.
    pub fn parse(bytes: &[u8]) -> Contents {
        let mut contents = Contents {
            is_intact: bytes.last() == Some(&0),
            bytes: bytes.len(),
            ..Contents::default()
        };
        let mut has_gap = false;
        // The first record is written atomically.
        contents.is_damaged = bytes.first() == Some(&0);
        for (number, record) in records(bytes).enumerate() {
            let Some(Record { fields, identity }) = record else {
                contents.is_damaged |= number == 0;
                has_gap = true;
                contents.is_intact = false;
                continue;
            };
            contents.is_damaged |= has_gap;
            contents.identity = identity.or(contents.identity);
            for (key, field) in fields.iter().filter(|(key, field)| field.fits(key)) {
                contents.document.merge(key, field);
            }
        }
        contents
    }
}

/// Decides what to write, and when.
#[derive(Debug)]
pub(super) struct Journal {
    state: State,
    unwritten: BTreeSet<Key>,
    /// The keys of the running write.
    writing: BTreeSet<Key>,
    identity: Option<Identity>,
    /// The identity in the file, or in the running write.
    written_identity: Option<Identity>,
    /// The length of the file; `None` if it has to be rewritten.
    bytes: Option<usize>,
}

#[derive(Debug, PartialEq, Eq)]
enum State {
    Reading,
    Idle,
    Writing,
    /// Nothing is written before this time, because a write has failed. `None` while a hung or retried operation is still running.
    Stalled(Option<Instant>),
    /// The file is being deleted, which ends the journal.
    Removing,
}

impl Default for Journal {
    fn default() -> Journal {
        Journal {
            state: State::Reading,
            unwritten: BTreeSet::new(),
            identity: None,
            written_identity: None,
            bytes: None,
            writing: BTreeSet::new(),
        }
    }
}

impl Journal {
    /// A journal that begins a new file.
    pub(super) fn for_new_file(document: &Document, identity: Identity) -> Journal {
        let mut journal = Journal::default();
        journal.handle_read(&Contents::default(), document);
        journal.set_identity(identity);
        journal
    }

    /// Handles the contents of the file. `document` already includes its fields.
    pub(super) fn handle_read(&mut self, stored: &Contents, document: &Document) {
        self.state = State::Idle;
        self.identity = stored.identity;
        self.written_identity = stored.identity;
        self.bytes = (stored.is_intact && !stored.is_damaged).then_some(stored.bytes);
        let is_missing = |(key, field): &(&Key, &Field)| {
            stored.is_damaged || stored.document.field(key) != Some(field)
        };
        self.unwritten = document
            .fields()
            .filter(is_missing)
            .map(|(key, _)| key.clone())
            .collect();
    }

    pub(super) fn set_identity(&mut self, identity: Identity) {
        // The fields of the former site must leave the file together with its id.
        if self.identity.is_none_or(|old| old.id != identity.id) {
            self.bytes = None;
        }
        self.identity = Some(identity);
    }

    pub(super) fn handle_change(&mut self, key: &Key) {
        if self.unwritten.len() >= super::document::MAX_FIELDS {
            self.bytes = None;
        } else {
            self.unwritten.insert(key.clone());
        }
    }

    /// Replaces the whole file as soon as possible, even if nothing has changed.
    pub(super) fn renew(&mut self, now: Instant) {
        self.bytes = None;
        self.written_identity = None;
        self.retry(now);
    }

    pub(super) fn handle_written(&mut self, has_succeeded: bool, now: Instant) {
        let mut keys = std::mem::take(&mut self.writing);
        self.state = State::Idle;
        if !has_succeeded {
            self.unwritten.append(&mut keys);
            self.state = State::Stalled(Some(now + RETRY_AFTER));
            self.bytes = None;
        }
    }

    /// Marks the running read or write as hung, so that edits do not wait for it.
    pub(super) fn handle_hang(&mut self) {
        self.state = State::Stalled(None);
    }

    /// Repeats a failed write at once. The disk counts as failing until that has succeeded.
    pub(super) fn retry(&mut self, now: Instant) {
        if let State::Stalled(Some(retry_at)) = &mut self.state {
            *retry_at = now;
        }
    }

    /// The write that deletes the file, unless another is running.
    pub(super) fn poll_removal(&mut self) -> Option<Write> {
        self.is_at_rest().then(|| {
            self.state = State::Removing;
            Write::Remove
        })
    }

    /// The next write, if one is due. A write that follows a failure is not urgent, so it has no timer of its own.
    pub(super) fn poll_write(&mut self, document: &Document, now: Instant) -> Option<Write> {
        let is_due = match self.state {
            State::Idle => !self.is_written(),
            State::Stalled(Some(retry_at)) => now >= retry_at,
            _ => false,
        };
        if !is_due {
            return None;
        }
        let write = self.next_write(document);
        self.state = match self.state {
            State::Idle => State::Writing,
            _ => State::Stalled(None),
        };
        Some(write)
    }

    /// Whether the file is still being read, and the read has not hung.
    pub(super) fn is_reading(&self) -> bool {
        self.state == State::Reading
    }

    pub(super) fn is_removing(&self) -> bool {
        self.state == State::Removing
    }

    /// Whether no operation is running.
    pub(super) fn is_at_rest(&self) -> bool {
        matches!(self.state, State::Idle | State::Stalled(Some(_)))
    }

    /// Whether the file has the latest version of this field.
    pub(super) fn has(&self, key: &Key) -> bool {
        let is_listed = self.unwritten.contains(key) || self.writing.contains(key);
        !is_listed && self.unwritten.len() < super::document::MAX_FIELDS && !self.is_removing()
    }

    pub(super) fn storage(&self) -> Storage {
        match self.state {
            State::Idle if self.is_written() => Storage::Stored,
            State::Stalled(_) => Storage::None,
            _ => Storage::Pending,
        }
    }

    fn is_written(&self) -> bool {
        self.unwritten.is_empty() && self.identity == self.written_identity
    }

    fn next_write(&mut self, document: &Document) -> Write {
        self.writing = std::mem::take(&mut self.unwritten);
        let changed = self
            .writing
            .iter()
            .map(|key| Some((key, document.field(key)?)));
        let changed: Option<Vec<_>> = changed.collect();
        let is_new = self.identity != self.written_identity;
        self.written_identity = self.identity;
        // A field that the document has dropped can only be taken out of the file by rewriting that.
        let appended = changed.map(|changed| record(&changed, self.identity.filter(|_| is_new)));
        let Some((before, appended)) = self.bytes.zip(appended) else {
            return self.rewrite(snapshot(document, self.identity));
        };
        let after = before + appended.len();
        // Building a snapshot is slow, so the sizes are compared only once per `REWRITE_AFTER_BYTES`.
        if before / REWRITE_AFTER_BYTES != after / REWRITE_AFTER_BYTES {
            let snapshot = snapshot(document, self.identity);
            if after > 2 * snapshot.len() {
                return self.rewrite(snapshot);
            }
        }
        self.bytes = Some(after);
        Write::Append(appended)
    }

    fn rewrite(&mut self, snapshot: Vec<u8>) -> Write {
        self.bytes = Some(snapshot.len());
        Write::Replace(snapshot)
    }
}

fn snapshot(document: &Document, identity: Option<Identity>) -> Vec<u8> {
    let fields: Vec<_> = document.fields().collect();
    let mut file: Vec<_> = fields.chunks(RECORD_FIELDS).flat_map(frame).collect();
    if identity.is_some() {
        file.extend(record(&[], identity));
    }
    file
}

fn record(fields: &[(&Key, &Field)], identity: Option<Identity>) -> Vec<u8> {
    match identity {
        Some(_) => frame(&(fields, identity)),
        None => frame(fields),
    }
}

#[cfg(test)]
mod tests {
    use lanradio_wire::NodeId;
    use lanradio_wire::site::Value;

    use super::*;

    /// A journal on a disk that works.
    #[derive(Default)]
    struct Bench {
        document: Document,
        journal: Journal,
        file: Vec<u8>,
    }

    impl Bench {
        fn new() -> Bench {
            let mut bench = Bench::default();
            bench
                .journal
                .handle_read(&Contents::default(), &bench.document);
            bench
        }

        fn set(&mut self, row: usize, value: i64, now: Instant) {
            let changes = vec![(
                Key::new("t", &row.to_string(), "c"),
                Some(Value::Number(value)),
            )];
            for (key, field) in self.document.stamp(changes, NodeId(1), None).unwrap() {
                self.document.merge(&key, &field);
                self.journal.handle_change(&key);
            }
            let Some(write) = self.journal.poll_write(&self.document, now) else {
                return;
            };
            let (Write::Append(bytes) | Write::Replace(bytes)) = &write else {
                panic!("{write:?}")
            };
            if matches!(write, Write::Replace(_)) {
                self.file.clear();
            }
            self.file.extend(bytes);
            self.journal.handle_written(true, now);
        }
    }

    #[test]
    fn only_an_old_file_without_an_identity_counts_as_a_site_of_release_0_1_2() {
        let key = Key::new("speakers", "0000000000000005", "resident");
        let changes = vec![(key, Some(Value::Flag(true)))];
        let fields = Document::default().stamp(changes, NodeId(1), None).unwrap();
        let file = frame(&fields);
        assert_eq!(Contents::parse(&file).identity, None);
        let old = Contents::parse_version_3(&file).identity.unwrap();
        assert_eq!((old.id, old.residents), (0, 1));
    }

    #[test]
    fn stored_format_keeps_opening() {
        let mut bench = Bench::new();
        bench.set(7, 50, Instant::default());
        let stored =
            b"\x16\x07\xa7\xb8\xbe\x10\x97\x1ds\x0c\x01\x01t\x017\x01c\x01\x01\x01\x01d\x00";
        assert_eq!(
            bench.file.escape_ascii().to_string(),
            stored.escape_ascii().to_string()
        );
        assert_eq!(
            Contents::parse(stored).document.get("t", "7", "c"),
            Some(&Value::Number(50))
        );
    }

    #[test]
    fn file_with_an_identity_is_intact_for_0_1_2() {
        let mut bench = Bench::new();
        let identity = crate::site::membership::found(9, 1);
        bench.journal.set_identity(identity);
        bench.set(7, 50, Instant::default());
        assert_eq!(Contents::parse(&bench.file).identity, Some(identity));
        let released = records::<Vec<(Key, Field)>>(&bench.file);
        let counts = released.map(|fields| fields.unwrap().len());
        assert_eq!(Vec::from_iter(counts), [1, 0]);
    }

    #[test]
    fn torn_record_loses_only_itself_and_is_no_damage() {
        let mut bench = Bench::new();
        bench.set(0, 1, Instant::default());
        let whole = bench.file.len();
        let digest = bench.document.digest();
        bench.set(1, 2, Instant::default());
        for end in whole + 1..bench.file.len() - 1 {
            let contents = Contents::parse(&bench.file[..end]);
            assert_eq!(contents.document.digest(), digest);
            assert!(!contents.is_damaged && !contents.is_intact);
        }
    }

    #[test]
    fn flipped_bit_is_noticed_and_the_other_records_are_read() {
        let mut bench = Bench::new();
        bench.set(0, 1, Instant::default());
        let first_bytes = bench.file.len() - 1;
        bench.set(1, 2, Instant::default());
        for at in 0..first_bytes {
            let mut file = bench.file.clone();
            file[at] ^= 0x10;
            let contents = Contents::parse(&file);
            assert!(contents.is_damaged, "{at}");
            assert_eq!(contents.document.rows("t"), ["1"]);
        }
    }

    #[test]
    fn endless_edits_are_all_written_to_a_file_of_bounded_size() {
        let mut bench = Bench::new();
        let day = (0..24 * 3_600).step_by(20);
        for second in day {
            let now = Instant::default() + Duration::from_secs(second);
            bench.set(second as usize % 7, second as i64, now);
        }
        assert_eq!(
            Contents::parse(&bench.file).document.digest(),
            bench.document.digest()
        );
        assert!(
            bench.file.len() <= REWRITE_AFTER_BYTES,
            "{}",
            bench.file.len()
        );
    }

    #[test]
    fn file_without_an_intact_record_is_damaged_and_a_damaged_file_is_rewritten() {
        for garbage in [&b"garbage"[..], &[0; 100], b"some\0more\0"] {
            assert!(Contents::parse(garbage).is_damaged);
        }
        assert!(!Contents::parse(b"").is_damaged);
        let mut bench = Bench::new();
        let now = Instant::default();
        bench.set(0, 1, now);
        let contents = Contents::parse(&[b"garbage\0", &bench.file[..]].concat());
        bench.journal.handle_read(&contents, &bench.document);
        let write = bench.journal.poll_write(&bench.document, now);
        assert_eq!(write, Some(Write::Replace(bench.file)));
    }

    #[test]
    fn field_is_not_stored_until_a_write_of_it_has_succeeded() {
        let mut bench = Bench::new();
        let (key, now) = (Key::new("t", "0", "c"), Instant::default());
        bench.set(0, 1, now);
        bench.journal.handle_change(&key);
        for has_succeeded in [false, true] {
            bench.journal.retry(now);
            assert!(bench.journal.poll_write(&bench.document, now).is_some());
            assert!(!bench.journal.has(&key));
            bench.journal.handle_written(has_succeeded, now);
            assert_eq!(bench.journal.has(&key), has_succeeded);
        }
    }

    #[test]
    fn failed_write_is_repeated_as_a_whole_file() {
        let mut bench = Bench::new();
        let now = Instant::default();
        bench.set(0, 1, now);
        bench.journal.handle_written(false, now);
        bench.set(1, 2, now);
        assert_eq!(bench.journal.storage(), Storage::None);
        bench.file = b"half of something".to_vec();
        bench.set(2, 3, now + RETRY_AFTER);
        assert_eq!(
            Contents::parse(&bench.file).document.digest(),
            bench.document.digest()
        );
        assert_eq!(bench.journal.storage(), Storage::Stored);
    }
}
