//! The sign-ins of the web page that have been signed out.
//!
//! A browser stores the page's password once for each address, and one address cannot delete another's copy. So the copies share a random
//! id, and a page that finds its id here forgets the password.
//!
//! Each sign-out is a row of its own, so simultaneous ones all survive. The rows sort by age, and the document itself drops the oldest.

use super::document::{Changes, Document, SIGN_OUTS};
use super::schema::{as_text, text};
use lanradio_wire::site::Key;

const SIGN_IN: &str = "sign_in";

/// The ids of the sign-ins that were signed out last, as 16 hexadecimal digits. The oldest is first.
pub fn signed_out(document: &Document) -> impl Iterator<Item = &str> {
    let fields = document.column(SIGN_OUTS, SIGN_IN);
    fields.filter_map(|(_, field)| as_text(field.value.as_ref()))
}

/// The changes that record a sign-out. A repeated one needs none, and so pushes no other out.
pub(super) fn record(document: &Document, sign_in: u64) -> Changes {
    let id = format!("{sign_in:016x}");
    if signed_out(document).any(|known| known == id) {
        return Changes::new();
    }
    let number_of = |key: &Key| key.row.split_once('-')?.0.parse::<u32>().ok();
    let latest = document.keys(SIGN_OUTS).filter_map(number_of).max();
    let row = format!("{:010}-{id}", latest.unwrap_or(0).saturating_add(1));
    vec![(Key::new(SIGN_OUTS, &row, SIGN_IN), Some(text(&id)))]
}
