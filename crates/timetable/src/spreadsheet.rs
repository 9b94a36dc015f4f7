//! Rules as a CSV file, in the forms in which schools keep their bell times.

use crate::refusal::Refusal;
use crate::rule::Rule;

/// What applies to the rows that leave it open.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Defaults {
    /// The days, as in a rule: `mon-fri` or `short mon-fri`.
    pub days: Option<String>,
    /// The name of the sound.
    pub sound: Option<String>,
    /// The rooms.
    pub rooms: Vec<String>,
}

/// The rules in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sheet {
    /// Each with its line number. They have passed [`Rule::check`].
    pub rules: Vec<(usize, Rule)>,
    /// Sentences about what was assumed or left out.
    pub warnings: Vec<String>,
}

/// Reads a file.
///
/// # Errors
/// If a row is ambiguous or invalid; the message has its line number.
pub fn read(_file: &[u8], _defaults: &Defaults) -> Result<Sheet, Refusal> {
    todo!()
}

/// Writes a file that [`read`] turns into the same rules. No cell can become a formula.
pub fn write(_rules: &[Rule]) -> Vec<u8> {
    todo!()
}
