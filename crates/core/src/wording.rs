//! The wording of messages for people.
//!
//! A remedy that names a command or a flag is of no use on a phone. The author of such a message gives that part separately, so that the
//! web page can show the rest.

use std::fmt;
use std::ops::Deref;

use lanradio_wire::clip;

/// A message in two wordings. It displays as the one for a terminal, and dereferences to that.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Wording {
    full: String,
    plain: String,
}

impl Wording {
    /// A message with one wording for a terminal, and another for readers who have none.
    pub fn new(full: impl Into<String>, plain: impl Into<String>) -> Wording {
        Wording {
            full: full.into(),
            plain: plain.into(),
        }
    }

    /// `text`, which only a terminal continues with `command`. That part begins with its own punctuation.
    pub fn with_command(text: impl Into<String>, command: impl fmt::Display) -> Wording {
        let plain = text.into();
        Wording::new(format!("{plain}{command}"), plain)
    }

    /// The wording for a reader who has no terminal.
    pub fn plain(&self) -> &str {
        &self.plain
    }

    /// Makes the same change to both wordings.
    #[must_use]
    pub fn map(&self, change: impl Fn(&str) -> String) -> Wording {
        Wording::new(change(&self.full), change(&self.plain))
    }

    /// The messages that a reader has a wording for, with `separator` between them.
    pub fn join(messages: &[Wording], separator: &str) -> Wording {
        let join = |wording: fn(&Wording) -> &str| {
            let texts = messages.iter().map(wording);
            Vec::from_iter(texts.filter(|text| !text.is_empty())).join(separator)
        };
        Wording::new(join(|one| &one.full), join(Wording::plain))
    }
}

impl From<String> for Wording {
    fn from(text: String) -> Wording {
        Wording::new(text.clone(), text)
    }
}

impl From<&str> for Wording {
    fn from(text: &str) -> Wording {
        Wording::new(text, text)
    }
}

impl Deref for Wording {
    type Target = str;

    fn deref(&self) -> &str {
        &self.full
    }
}

impl fmt::Display for Wording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.full)
    }
}

/// Checks that `text` has at most `max_bytes`.
///
/// # Errors
/// The message begins with `what`, and counts in characters, because people cannot count bytes.
pub fn check_length(what: &str, text: &str, max_bytes: usize) -> Result<(), String> {
    if text.len() <= max_bytes {
        return Ok(());
    }
    let [all, fitting] = [text, clip(text, max_bytes)].map(|part| part.chars().count());
    Err(format!(
        "{what} has {all} characters, but only {fitting} of them fit; shorten it"
    ))
}

/// Like [`check_length`], for text that must be one line.
///
/// # Errors
/// Also if it has a control character.
pub fn check_line(what: &str, text: &str, max_bytes: usize) -> Result<(), String> {
    if text.contains(char::is_control) {
        return Err(format!(
            "{what} has a line break, a tab or another control character; remove that"
        ));
    }
    check_length(what, text, max_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_part_that_its_author_names_is_left_out() {
        let title = "`Round --Midnight; lanradio play (live)";
        let message = Wording::with_command(format!("{title} is away"), "; see lanradio library");
        assert_eq!(message.plain(), format!("{title} is away"));
        assert_eq!(*message, format!("{title} is away; see lanradio library"));
    }

    #[test]
    fn joined_wording_has_no_separator_for_a_part_that_is_only_a_command() {
        let parts = ["it is off".into(), Wording::with_command("", "run doctor")];
        let joined = Wording::join(&parts, "; ");
        assert_eq!(joined, Wording::new("it is off; run doctor", "it is off"));
    }

    #[test]
    fn limit_is_named_in_the_characters_of_the_text() {
        let check = |text: &str| check_line("the name", text, 64);
        assert_eq!(check(&"я".repeat(32)), Ok(()));
        assert_eq!(
            check(&"я".repeat(41)).unwrap_err(),
            "the name has 41 characters, but only 32 of them fit; shorten it"
        );
        assert!(check("a\tb").unwrap_err().contains("a tab"));
    }
}
