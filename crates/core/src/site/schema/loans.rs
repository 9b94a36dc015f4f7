//! The column that lends a speaker to the station of a music rule for its room.
//!
//! A loan overrides the column `station`, and leaves it as it is. So the speaker returns to exactly what it had, even to being off or to a
//! temporary move. The loan names the move that it overrides, and any later move ends it.

use super::{LOAN, Row, is_name, text};
use crate::site::document::Document;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Presence, Value};

/// A speaker's stay on the station of a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loan {
    /// Identifies the rule's start, or a trial of it. A speaker that somebody has moved away is not lent again under the same number.
    pub start: u64,
    /// The rule's station.
    pub station: String,
}

/// A loan as the column holds it.
pub(in crate::site) struct StoredLoan {
    pub(in crate::site) loan: Loan,
    /// The counter in the stamp of the move that it overrides; 0 if there is none. An amendment keeps the counter.
    pub(in crate::site) overrides: u64,
    /// The speaker goes back to sleep afterwards.
    pub(in crate::site) was_asleep: bool,
}

impl Loan {
    /// The loan of a running node's speaker, even if a later move has ended it.
    pub fn of(document: &Document, process: NodeId, node: &Presence) -> Option<Loan> {
        let row = Row::of_running(document, process, node)?;
        Some(row.stored_loan()?.loan)
    }
}

impl StoredLoan {
    pub(in crate::site) fn value(&self) -> Value {
        let Loan { start, station } = &self.loan;
        text(&format!(
            "{start} {} {} {station}",
            self.overrides, self.was_asleep
        ))
    }
}

impl Row<'_> {
    pub(super) fn stored_loan(&self) -> Option<StoredLoan> {
        let mut words = self.text(LOAN)?.splitn(4, ' ');
        let start = words.next()?.parse().ok()?;
        let overrides = words.next()?.parse().ok()?;
        let was_asleep = words.next()?.parse().ok()?;
        let station = words.next().filter(|name| is_name(name))?.into();
        Some(StoredLoan {
            loan: Loan { start, station },
            overrides,
            was_asleep,
        })
    }
}
