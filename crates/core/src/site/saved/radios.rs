//! The table of radios. Each row has a name and an address, which is [sealed](crate::site::logins) if the site has a passphrase.

use std::collections::BTreeMap;

use super::{RADIOS, Radio, free_row};
use crate::site::document::{Changes, Document};
use crate::site::refusal::Refusal;
use crate::site::schema::checked_name;
use crate::site::{logins, long_text};
use crate::wording::check_line;
use lanradio_wire::keys::Keyring;
use lanradio_wire::site::{Field, Key, Stamp};

/// The longest address of a radio, with room for a signed token.
pub const MAX_ADDRESS_BYTES: usize = 4_096;
/// The most radios.
const MAX_RADIOS: usize = 300;
/// The limit for all addresses together.
const MAX_TOTAL_BYTES: usize = 128 << 10;

/// The radios of a document.
pub(super) struct Radios<'a> {
    document: &'a Document,
    keys: Option<&'a Keyring>,
    /// In the order in which they were written. Of several with one name, the last counts.
    stored: Vec<Stored<'a>>,
}

struct Stored<'a> {
    row: &'a str,
    stamp: Stamp,
    radio: Radio,
}

impl<'a> Radios<'a> {
    /// Reads the radios, and opens their addresses as far as `keys` allow.
    pub(super) fn of(document: &'a Document, keys: Option<&'a Keyring>) -> Radios<'a> {
        let read = |(row, head): (&'a str, &Field)| {
            let text = long_text::read(document, RADIOS, row)?;
            let (name, address) = text.split_once('\n')?;
            let radio = Radio {
                id: row.into(),
                name: checked_name(name).ok()?.into(),
                address: checked_address(&logins::open(address, keys)).ok()?.into(),
            };
            let stamp = head.stamp;
            Some(Stored { row, stamp, radio })
        };
        let mut stored = Vec::from_iter(document.column(RADIOS, long_text::HEAD).filter_map(read));
        stored.sort_by_key(|one| one.stamp);
        Radios {
            document,
            keys,
            stored,
        }
    }

    /// The radios, sorted by name.
    pub(super) fn list(&self) -> Vec<Radio> {
        let mut named = BTreeMap::new();
        for Stored { radio, .. } in &self.stored {
            named.insert(radio.name.to_lowercase(), radio.clone());
        }
        named.into_values().collect()
    }

    /// The changes that create or replace radios, given as names and addresses. An address as a list shows it keeps its login.
    pub(super) fn save(&self, radios: &[(&str, &str)]) -> Result<Changes, Refusal> {
        self.save_in(None, radios)
    }

    /// Like [`Radios::save`], but a new name gets the `vacated` row.
    fn save_in(&self, vacated: Option<&str>, radios: &[(&str, &str)]) -> Result<Changes, Refusal> {
        let known = self.list();
        let mut lengths = BTreeMap::from_iter(
            known
                .iter()
                .map(|one| (one.name.to_lowercase(), one.address.len())),
        );
        let limits = (
            MAX_RADIOS.max(lengths.len()),
            MAX_TOTAL_BYTES.max(lengths.values().sum()),
        );
        let mut changes = BTreeMap::new();
        for (name, address) in radios {
            let name = checked_name(name)?;
            let typed = logins::open(checked_address(address)?, self.keys);
            let alike = known.iter().filter(|one| one.listed_address() == typed);
            let kept = alike.max_by_key(|one| one.is_named(name));
            let address = kept.map_or(typed.as_str(), |one| &one.address);
            let is_new = known.iter().all(|one| one.address != address);
            if self.keys.is_none() && is_new && logins::has_login(address) {
                return Err(Refusal::LoginWithoutPassphrase);
            }
            lengths.insert(name.to_lowercase(), checked_address(address)?.len());
            let row = match self.rows(name).last().or(vacated) {
                Some(row) => row.into(),
                None => free_row(name, &[], |row| {
                    self.stored.iter().any(|one| one.row == row)
                }),
            };
            changes.extend(self.write(&row, name, address));
        }
        if lengths.len() > limits.0 || lengths.values().sum::<usize>() > limits.1 {
            return Err(Refusal::TooManyRadios(MAX_RADIOS));
        }
        Ok(changes.into_iter().collect())
    }

    /// The changes that replace the radio `name` with `new`, which keeps its id.
    pub(super) fn change(&self, name: &str, new: &Radio) -> Result<Changes, Refusal> {
        let mut changes = BTreeMap::from_iter(self.delete(name)?);
        if !new.is_named(name) && self.rows(&new.name).next().is_some() {
            return Err(Refusal::RadioExists(new.name.clone()));
        }
        changes.extend(self.save_in(self.rows(name).last(), &[(&new.name, &new.address)])?);
        Ok(changes.into_iter().collect())
    }

    pub(super) fn delete(&self, name: &str) -> Result<Changes, Refusal> {
        let changes = Changes::from_iter(
            self.rows(name)
                .flat_map(|row| self.document.clearing(RADIOS, row)),
        );
        if changes.is_empty() {
            return Err(Refusal::NoSuchRadio(name.into()));
        }
        Ok(changes)
    }

    /// The amendments that replace each address with the result of `convert`.
    pub(super) fn converted(&self, convert: impl Fn(&str) -> String) -> Vec<(Key, Field)> {
        let amend = |Stored { row, radio, .. }: &Stored<'_>| {
            let text = text_of(&radio.name, &convert(&radio.address));
            long_text::amend(self.document, RADIOS, row, &text)
        };
        self.stored.iter().flat_map(amend).collect()
    }

    fn rows(&self, name: &str) -> impl Iterator<Item = &'a str> {
        let named = self
            .stored
            .iter()
            .filter(move |one| one.radio.is_named(name));
        named.map(|one| one.row)
    }

    fn write(&self, row: &str, name: &str, address: &str) -> Changes {
        let text = text_of(name, &logins::reseal(address, self.keys));
        long_text::write(self.document, RADIOS, row, &text)
    }
}

fn text_of(name: &str, address: &str) -> String {
    format!("{name}\n{address}")
}

fn checked_address(address: &str) -> Result<&str, Refusal> {
    let address = address.trim();
    let is_http = address.split_once("://").is_some_and(|(scheme, rest)| {
        !rest.is_empty()
            && ["http", "https"]
                .iter()
                .any(|ours| ours.eq_ignore_ascii_case(scheme))
    });
    // A sealed address has its public part twice, and the second time in base64.
    let max_bytes = MAX_ADDRESS_BYTES * if logins::is_sealed(address) { 3 } else { 1 };
    if !is_http {
        let why = "use an address that begins with http:// or https://";
        return Err(Refusal::Invalid(why.into()));
    }
    check_line("the address", address, max_bytes).map_err(Refusal::Invalid)?;
    Ok(address)
}
