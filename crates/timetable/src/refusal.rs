//! The reasons why a rule or an edit of the timetable is refused.

/// Why a rule or an edit is refused. The message includes the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum Refusal {
    #[error("{0}")]
    Invalid(String),
    #[error("{0}")]
    NotFound(String),
    #[error("{0}")]
    Full(String),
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
    pub(crate) fn rule_too_long() -> Refusal {
        Refusal::Invalid(
            "this rule is too long; shorten its label, or divide its rooms among several rules"
                .into(),
        )
    }
}
