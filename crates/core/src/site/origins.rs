//! The origins of a site: the facts from which its `.local` names are derived.
//!
//! People print those names, so a site keeps the origin of a backup that it was restored from, and of a small site that has joined it.
//! These are stored under the site's id, so a computer that moves to another building does not take them there.

use std::fmt;

use super::Site;
use super::document::{Changes, Document};
use super::refusal::Refusal;
use super::schema::{Row, as_number, as_text, text};
use lanradio_wire::site::{Identity, Key, Value};
use lanradio_wire::time::Instant;

/// The table of a backup that lists the origins. Its rows are numbered from 0, which is the main one.
pub const ADDRESSES: &str = "addresses";
/// The table in the document, and the column in a backup.
const ORIGIN: &str = "origin";
/// The column with the origin of the latest backup that was restored. Each other column of the row is named after an origin.
const MAIN: &str = "main";
/// The id of all sites that began with 0.1.2.
const INHERITED: u64 = 0;
/// The most origins of a site. Each is a name that all nodes answer.
const MAX_ORIGINS: usize = 8;

/// What distinguishes a site from others with the same group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The id of its identity.
    Identity(u64),
    /// For a site that began with 0.1.2, the id of one of its speakers.
    Speaker(u64),
}

impl Site {
    /// The site's origins, the main one first. There are none until it has had a resident.
    pub fn origins(&self) -> Vec<Origin> {
        let identity = self.presence.identity.filter(|site| site.residents > 0);
        identity.map_or_else(Vec::new, |identity| all(&self.document, identity))
    }

    /// Stores what distinguishes a site of 0.1.2 from its neighbours, unless that has been done. Call it once a second.
    ///
    /// The value is the lowest id of the site's resident speakers, so that computers which are updated separately store the same one.
    pub fn record_origin(&mut self, now: Instant) {
        let lacks_origin = self
            .presence
            .identity
            .is_some_and(|identity| own(&self.document, identity).is_none());
        if lacks_origin && self.presence.is_resident && self.is_settled(now) {
            let lowest = Row::residents(&self.document).map(|row| row.id().0).min();
            let origin = lowest.unwrap_or(self.process.0).cast_signed();
            self.assume(vec![(speaker_key(), Some(Value::Number(origin)))]);
        }
    }
}

impl Origin {
    /// The origins of a site, as the values of a backup.
    pub fn backup(document: &Document, identity: Option<Identity>) -> Vec<(Key, Value)> {
        let origins = identity
            .filter(|site| site.residents > 0)
            .into_iter()
            .flat_map(|identity| all(document, identity));
        let value = |(row, origin): (usize, Origin)| {
            (
                Key::new(ADDRESSES, &row.to_string(), ORIGIN),
                text(&origin.to_string()),
            )
        };
        origins.enumerate().map(value).collect()
    }

    fn parse(text: &str) -> Option<Origin> {
        let (kind, id) = text.split_once(' ')?;
        let id = u64::from_str_radix(id, 16).ok()?;
        match kind {
            "site" => Some(Origin::Identity(id)),
            "speaker" => Some(Origin::Speaker(id)),
            _ => None,
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Identity(id) => write!(out, "site {id:016x}"),
            Origin::Speaker(id) => write!(out, "speaker {id:016x}"),
        }
    }
}

/// The changes that give a site the origins of a backup.
pub(super) fn import(values: &[(Key, Value)], site: Identity) -> Result<Changes, Refusal> {
    let mut changes = Changes::new();
    for (key, value) in values
        .iter()
        .filter(|(key, _)| key.column == ORIGIN)
        .take(MAX_ORIGINS)
    {
        let origin = as_text(Some(value)).and_then(Origin::parse);
        let origin = origin.ok_or_else(|| Refusal::invalid_backup(key))?;
        changes.push(addition(origin, site));
        if key.row == "0" {
            changes.push((Key::new(ORIGIN, &row_of(site), MAIN), Some(value.clone())));
        }
    }
    Ok(changes)
}

/// The change that gives a site a further origin.
pub(super) fn addition(origin: Origin, site: Identity) -> (Key, Option<Value>) {
    let origin = origin.to_string();
    (
        Key::new(ORIGIN, &row_of(site), &origin),
        Some(text(&origin)),
    )
}

fn all(document: &Document, site: Identity) -> Vec<Origin> {
    let row = row_of(site);
    let parse = |value| Origin::parse(as_text(Some(value))?);
    let restored = document.get(ORIGIN, &row, MAIN).and_then(parse);
    let further = document
        .row(ORIGIN, &row)
        .filter_map(|(_, value)| parse(value));
    let mut origins = Vec::new();
    for origin in restored
        .into_iter()
        .chain(own(document, site))
        .chain(further)
    {
        if origins.len() < MAX_ORIGINS && !origins.contains(&origin) {
            origins.push(origin);
        }
    }
    origins
}

fn own(document: &Document, site: Identity) -> Option<Origin> {
    if site.id != INHERITED {
        return Some(Origin::Identity(site.id));
    }
    let speaker = as_number(document.field(&speaker_key())?.value.as_ref())?;
    Some(Origin::Speaker(speaker.cast_unsigned()))
}

fn row_of(site: Identity) -> String {
    format!("{:016x}", site.id)
}

fn speaker_key() -> Key {
    Key::new(ORIGIN, "site", "speaker")
}
