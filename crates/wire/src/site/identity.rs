//! The stored id of a site, by which a computer knows whether it has met this site before.

use serde::{Deserialize, Serialize};

/// A site's id, and the facts that decide which of two sites prevails when they meet. All nodes with one id converge on the same values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Chosen by the site's first resident.
    pub id: u64,
    /// The most residents that have been running at once.
    pub residents: u16,
    /// Somebody has chosen a site-wide setting.
    pub has_settings: bool,
    /// The earliest trusted time that the site has had, in minutes since 1970; `u32::MAX` if it has had none.
    pub since_min: u32,
}
