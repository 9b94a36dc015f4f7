//! Detection of values that a node loses when it merges with a node that it has not heard for a while.

use super::TIMETABLE_TABLES;
use super::membership::is_site_wide;

use super::room_settings::ROOM_SETTINGS;
use super::saved;
use super::schema::{MUTED, NAME, SPEAKERS, STATION, VOLUME};
use super::stamps;
use lanradio_wire::site::{Field, Key, Value};

/// A value that a merge has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replacement {
    /// The field.
    pub key: Key,
    /// The previous value; `None` if it was not set.
    pub before: Option<Value>,
    /// The new value; `None` if it was deleted.
    pub after: Option<Value>,
}

impl Replacement {
    /// The effect of `new` on `known`, if it overrules somebody's edit or changes a site-wide setting.
    pub(super) fn of(key: &Key, known: Option<&Field>, new: &Field) -> Option<Replacement> {
        let is_edit = known
            .is_some_and(|known| known.stamp.counter > 0 && !is_return(key, known, new))
            && is_edited(key);
        let before = known.and_then(|known| known.value.as_ref());
        let is_changed = known < Some(new) && before != new.value.as_ref();
        (is_changed && (is_edit || is_site_wide(key))).then(|| Replacement {
            key: key.clone(),
            before: before.cloned(),
            after: new.value.clone(),
        })
    }
}

/// Whether `new` ends the temporary move `known`. Nothing else amends a running speaker's station.
fn is_return(key: &Key, known: &Field, new: &Field) -> bool {
    key.column == STATION && stamps::of_amendment(known.stamp) == Some(new.stamp)
}

/// Whether people edit this field, as opposed to the nodes' own bookkeeping.
fn is_edited(key: &Key) -> bool {
    match key.table.as_str() {
        SPEAKERS => {
            [NAME, STATION, VOLUME, MUTED].contains(&key.column.as_str())
                || ROOM_SETTINGS
                    .iter()
                    .any(|setting| setting.column == key.column)
        }
        table => TIMETABLE_TABLES.contains(&table) || saved::is_head(key),
    }
}
