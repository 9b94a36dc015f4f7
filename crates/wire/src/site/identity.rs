//! The stored id of a site, by which a computer knows whether it has met this site before.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// A site's id, and the facts that decide which of two sites prevails when they meet. All nodes with one id converge on the same values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Identity {
    /// Chosen by the first node that has stored the site.
    #[n(0)]
    pub id: u64,
    /// The most residents that have been running at once.
    #[n(1)]
    pub residents: u16,
    /// Somebody has chosen a site-wide setting.
    #[n(2)]
    pub has_settings: bool,
    /// The earliest trusted time that the site has had, in minutes since 1970; `u32::MAX` if it has had none.
    #[n(3)]
    pub since_min: u32,
}
