//! The site's settings for guests.

use super::document::{Changes, Document};
use super::schema::{GUEST_UPLOADS, GUESTS, SETTINGS, SITE, WISH_LIMIT, as_wish_limit};
use lanradio_wire::site::{Key, Value};

const DEFAULT_WISH_LIMIT: u16 = 3;

/// The site's settings for guests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Guests {
    /// Clients that are not staff can only search for songs and request them.
    pub is_on: bool,
    /// They can also upload songs. That holds unless somebody has forbidden it.
    pub may_upload: bool,
    /// How many requests of one guest can wait in a queue.
    pub wish_limit: u16,
}

/// What clients that are not staff may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GuestMode {
    /// The site has no guests.
    Off,
    /// They can search for songs and request them.
    Wishes,
    /// They can also upload songs.
    WishesAndUploads,
}

impl Guests {
    pub(super) fn of(document: &Document) -> Guests {
        let setting = |column| document.get(SETTINGS, SITE, column);
        Guests {
            is_on: setting(GUESTS) == Some(&Value::Flag(true)),
            may_upload: setting(GUEST_UPLOADS) != Some(&Value::Flag(false)),
            wish_limit: as_wish_limit(setting(WISH_LIMIT)).unwrap_or(DEFAULT_WISH_LIMIT),
        }
    }

    /// Whether guests may upload songs, or could when they were last on. It is false for a site that has never had guests.
    pub fn has_allowed_uploads(document: &Document) -> bool {
        let has_had_guests = document.get(SETTINGS, SITE, GUESTS).is_some();
        has_had_guests && Guests::of(document).may_upload
    }
}

impl GuestMode {
    /// The changes that choose this mode.
    pub fn changes(self) -> Changes {
        let set = |column, flag| (Key::new(SETTINGS, SITE, column), Some(Value::Flag(flag)));
        match self {
            GuestMode::Off => vec![set(GUESTS, false)],
            GuestMode::Wishes => vec![set(GUESTS, true), set(GUEST_UPLOADS, false)],
            GuestMode::WishesAndUploads => vec![set(GUESTS, true), set(GUEST_UPLOADS, true)],
        }
    }
}
