//! The reasons why a rule or an edit of the timetable is refused.

use std::fmt::Display;

use lanradio_core::wording::Wording;

/// Why a rule or an edit is refused. The message includes the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum Refusal {
    #[error("{0}")]
    Invalid(Wording),
    #[error("{0}")]
    NotFound(Wording),
    #[error("{0}")]
    Full(Wording),
}

/// A user's text in quotation marks, short enough for a message.
pub(crate) fn quoted(text: &str) -> String {
    let start = lanradio_wire::clip(text, 64);
    let rest = if start.len() < text.len() { "…" } else { "" };
    format!("\"{}{rest}\"", start.replace(char::is_control, " "))
}

/// A sentence that lists the first few of `names` after `heading`; `None` if there are none.
pub(crate) fn listing(heading: &str, mut names: impl Iterator<Item = String>) -> Option<String> {
    const MAX_LISTED: usize = 8;
    let listed = Vec::from_iter(names.by_ref().take(MAX_LISTED)).join(", ");
    match names.count() {
        _ if listed.is_empty() => None,
        0 => Some(format!("{heading}: {listed}.")),
        more => Some(format!("{heading}: {listed} and {more} more.")),
    }
}

impl Refusal {
    pub(crate) fn invalid(why: impl Into<Wording>) -> Refusal {
        Refusal::Invalid(why.into())
    }

    pub(crate) fn not_found(why: impl Into<Wording>) -> Refusal {
        Refusal::NotFound(why.into())
    }

    pub(crate) fn full(why: impl Into<Wording>) -> Refusal {
        Refusal::Full(why.into())
    }

    /// The refusal of an id that no rule has.
    pub fn no_such_rule(id: impl Display) -> Refusal {
        Refusal::NotFound(Wording::with_command(
            "there is no rule with that id",
            format!("; compare {id} with the list of lanradio schedule"),
        ))
    }

    pub(crate) fn rule_too_long() -> Refusal {
        Refusal::invalid(
            "this rule is too long; shorten its label, or divide its rooms among several rules",
        )
    }
}
