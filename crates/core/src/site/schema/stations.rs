//! The table of named stations.
//!
//! A *temporary* station was started for some rooms only, and ends once nothing needs it. Its mark counts only while it has the same stamp as
//! the name, so a station that is removed and listed again does not inherit it.

use super::{NAME, STATIONS, TEMPORARY, as_text, is_name, text};
use crate::site::document::{Changes, Document};
use lanradio_wire::site::{Key, Value};

/// The listed stations that are temporary, each with the field that lists it.
pub fn temporary_stations(document: &Document) -> impl Iterator<Item = (&str, Key)> {
    let names = stations(document).filter(|name| is_temporary_station(document, name));
    names.map(|name| (name, station_key(name)))
}

/// The names of the stations that the document lists.
pub(in crate::site) fn stations(document: &Document) -> impl Iterator<Item = &str> {
    let rows = document.rows(STATIONS).into_iter();
    let names = rows.filter_map(|row| as_text(document.get(STATIONS, row, NAME)));
    names.filter(|name| is_name(name))
}

pub(in crate::site) fn station_key(name: &str) -> Key {
    Key::new(STATIONS, &name.to_lowercase(), NAME)
}

pub(in crate::site) fn is_temporary_station(document: &Document, name: &str) -> bool {
    let listing = document.field(&station_key(name));
    let mark = document.field(&mark_key(name));
    listing.zip(mark).is_some_and(|(listing, mark)| {
        listing.value.is_some()
            && listing.stamp == mark.stamp
            && mark.value == Some(Value::Flag(true))
    })
}

/// The change that lists a named station for good, unless it is so listed.
pub(in crate::site) fn record_station(document: &Document, name: &str) -> Changes {
    let is_known = name.is_empty() || is_listed_for_good(document, name);
    Vec::from_iter((!is_known).then(|| (station_key(name), Some(text(name)))))
}

/// The changes that list a named station as temporary, unless it is listed for good. They also renew a temporary listing, so that it
/// survives a removal that another node is making at the same time.
pub(in crate::site) fn record_temporary_station(document: &Document, name: &str) -> Changes {
    let mut changes = record_station(document, name);
    if !changes.is_empty() {
        changes.push((mark_key(name), Some(Value::Flag(true))));
    }
    changes
}

pub(in crate::site) fn is_listed_for_good(document: &Document, name: &str) -> bool {
    let listing = document.field(&station_key(name));
    listing.is_some_and(|field| field.value.is_some()) && !is_temporary_station(document, name)
}

/// Whether the station was listed, and has since been removed or has ended.
pub(in crate::site) fn is_removed_station(document: &Document, name: &str) -> bool {
    let listing = document.field(&station_key(name));
    listing.is_some_and(|field| field.value.is_none())
}

fn mark_key(name: &str) -> Key {
    Key::new(STATIONS, &name.to_lowercase(), TEMPORARY)
}
