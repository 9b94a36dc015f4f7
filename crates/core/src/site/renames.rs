//! The renames of rooms and playlists, by which a rule finds them without being rewritten.
//!
//! A rule refers to a name, so it also fits a second speaker, a new computer, or a playlist that does not exist yet. Because a name can
//! pass to something else, the reference includes the name's *generation*, which rises whenever a rename leaves the name behind. Each rename
//! links two references. All that are linked stand for one thing, which has the name that the last rename gave it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::document::{Changes, Document, RENAMES, hash};
use super::schema::{NAME, REPLACES, as_text, checked_name, text};
use super::view::{SpeakerView, View};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Key, SpeakerId, Stamp, Value};

/// The digits of an id that `lanradio rooms` shows. With fewer, a rule for the room `B204` or `Cafe` could match another speaker's id.
pub const MIN_ID_DIGITS: usize = 8;

const ROOMS: &str = "rooms";

/// A name in lower case, and its generation.
type Reference = (String, u32);

/// The renames of one kind of thing.
#[derive(Debug)]
pub struct Renames {
    row: &'static str,
    /// The present name for each reference that a rename mentions.
    present: BTreeMap<Reference, String>,
    /// The references that a rename has left behind.
    former: BTreeSet<Reference>,
}

struct Rename {
    from: Reference,
    to: Reference,
    /// The new name as it was typed.
    name: String,
    stamp: Stamp,
}

impl Renames {
    /// The renames of rooms. A speaker that replaces another counts as a rename of its id.
    pub fn of_rooms(document: &Document) -> Renames {
        Renames::of(document, ROOMS)
    }

    /// The renames of saved playlists.
    pub fn of_playlists(document: &Document) -> Renames {
        Renames::of(document, "playlists")
    }

    /// The generation of a reference to whatever has this name now, or gets it next.
    pub fn generation(&self, name: &str) -> u32 {
        let is_current = |generation: &u32| {
            is_same_name(self.resolve(name, *generation), name)
                && !self.former.contains(&(name.to_lowercase(), *generation))
        };
        (0..).find(is_current).unwrap_or_default()
    }

    /// The present name of what a reference stands for. The start of a speaker's id stands for the whole id.
    pub fn resolve<'a>(&'a self, name: &'a str, generation: u32) -> &'a str {
        let wanted = name.to_lowercase();
        let is_meant = |(known, of): &Reference| {
            let is_id = || wanted.len() >= MIN_ID_DIGITS && known.parse::<SpeakerId>().is_ok();
            *of == generation && (*known == wanted || is_id() && known.starts_with(&wanted))
        };
        let next = self.present.range((wanted.clone(), generation)..).next();
        match next {
            Some((known, present)) if is_meant(known) && self.is_outdated(known, present) => {
                present
            }
            _ => name,
        }
    }

    /// The change that records a rename.
    pub(super) fn record(&self, old: &str, new: &str) -> (Key, Option<Value>) {
        let from = self.generation(old);
        let to = self.generation(new) + u32::from(is_same_name(old, new));
        link(self.row, [&from.to_string(), old, &to.to_string(), new])
    }

    fn is_outdated(&self, reference: &Reference, present: &str) -> bool {
        self.former.contains(reference) || !is_same_name(&reference.0, present)
    }

    fn of(document: &Document, row: &'static str) -> Renames {
        let keys = document.row(RENAMES, row).map(|(key, _)| key);
        let mut renames = Vec::from_iter(keys.filter_map(|key| Rename::read(document, key)));
        let former = BTreeSet::from_iter(renames.iter().map(|rename| rename.from.clone()));
        // The last rename is one whose result has not been renamed. Of simultaneous ones it is the later, as for the name itself.
        renames.sort_by_key(|rename| (former.contains(&rename.to), Reverse(rename.stamp)));
        let mut links = BTreeMap::<_, Vec<_>>::new();
        for Rename { from, to, .. } in &renames {
            links.entry(from).or_default().push(to);
            links.entry(to).or_default().push(from);
        }
        let mut present = BTreeMap::new();
        for rename in &renames {
            let mut linked = vec![&rename.to];
            while let Some(reference) = linked.pop() {
                if let Some(next) = links.remove(reference) {
                    present.insert(reference.clone(), rename.name.clone());
                    linked.extend(next);
                }
            }
        }
        Renames {
            row,
            present,
            former,
        }
    }
}

/// The renames that lead back, for an undo that deletes renames by these `changes`. Rules that were written meanwhile have the new names.
///
/// A rename that has made a speaker join or replace another is only deleted, because the name stays in use.
pub(super) fn reversals(changes: &Changes, document: &Document, view: &View) -> Changes {
    let deleted = changes
        .iter()
        .filter(|(key, value)| key.table == RENAMES && value.is_none());
    let [(key, _)] = Vec::from_iter(deleted)[..] else {
        return Vec::new();
    };
    let [from, old, to, new] =
        Vec::from_iter(as_text(document.value(key)).unwrap_or_default().lines())[..]
    else {
        return Vec::new();
    };
    let is_renamed = |speaker: &SpeakerView| {
        changes
            .iter()
            .any(|(key, _)| key.row == speaker.info.id.to_string() && key.column == NAME)
    };
    let is_kept = |speaker: &SpeakerView| is_same_name(&speaker.name, new) && !is_renamed(speaker);
    let is_replacement = changes.iter().any(|(key, _)| key.column == REPLACES);
    let stays = key.row == ROOMS && (is_replacement || view.speakers().any(is_kept));
    Vec::from_iter((!stays).then(|| link(&key.row, [to, new, from, old])))
}

/// The field of a rename: the old generation and name, and then the new ones.
fn link(row: &str, lines: [&str; 4]) -> (Key, Option<Value>) {
    let value = lines.join("\n");
    (
        Key::new(RENAMES, row, &format!("{:016x}", hash(&value))),
        Some(text(&value)),
    )
}

impl Rename {
    fn read(document: &Document, key: &Key) -> Option<Rename> {
        let field = document.field(key)?;
        let [from, old, to, new] = Vec::from_iter(as_text(field.value.as_ref())?.lines())[..]
        else {
            return None;
        };
        Some(Rename {
            from: (old.to_lowercase(), from.parse().ok()?),
            to: (new.to_lowercase(), to.parse().ok()?),
            name: checked_name(new).ok()?.into(),
            stamp: field.stamp,
        })
    }
}
