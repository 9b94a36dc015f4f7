//! The wording of a message for a reader who has no terminal.
//!
//! A message says what is wrong, and then lists remedies as clauses. Those that name a command or a flag are of no use on a phone, so the
//! API sends a second wording without them.

use serde::{Deserialize, Serialize};

/// What separates the clauses of a message.
const SEPARATORS: [&str; 3] = ["; ", ", or ", ". "];
/// What joins a remedy to the command that carries it out. The remedy makes sense without the command.
const MEANS: [&str; 7] = [
    " on the web page or with ",
    " in the web page's settings or with ",
    " probably with ",
    " with lanradio ",
    " as in",
    " or give ",
    ", and ",
];
/// The commands that messages name. The word `lanradio` alone is also the program's name, as in "restart lanradio there".
const COMMANDS: &str = "add alarm announce devices dismiss doctor help key library listen next play playlist qr radio rooms schedule \
                        search send setup site status stop tune volume";

/// A response's warnings in both wordings. A field gets this form with `#[serde(flatten, with = "plain::warnings")]`.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Warnings {
    /// Sentences about what will not work, or may come as a surprise.
    warnings: Vec<String>,
    /// If `warnings` name a command or a flag: the sentences without those, for a reader who has no terminal.
    #[serde(skip_serializing_if = "Option::is_none")]
    plain_warnings: Option<Vec<String>>,
}

/// The conversions for serde's `with`.
pub(crate) mod warnings {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Warnings, all_without_commands};

    pub(crate) fn serialize<S: Serializer>(warnings: &[String], to: S) -> Result<S::Ok, S::Error> {
        let plain_warnings = Some(all_without_commands(warnings)).filter(|plain| plain != warnings);
        let warnings = warnings.into();
        Warnings {
            warnings,
            plain_warnings,
        }
        .serialize(to)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<String>, D::Error> {
        // A response that can have no warnings lacks the field.
        let warnings = Option::<Warnings>::deserialize(from)?;
        Ok(warnings.map(|read| read.warnings).unwrap_or_default())
    }
}

/// The messages without the clauses that need a terminal.
fn all_without_commands(messages: &[String]) -> Vec<String> {
    let plain = |message: &String| without_commands(message).unwrap_or_else(|| message.clone());
    messages
        .iter()
        .map(plain)
        .filter(|one| !one.is_empty())
        .collect()
}

/// The message without the clauses that need a terminal; `None` if it has none. The result is empty if no other clause is left.
pub(crate) fn without_commands(message: &str) -> Option<String> {
    if !names_command(message) {
        return None;
    }
    let message = without_asides(message);
    let mut plain = String::new();
    for (separator, clause) in clauses(&message) {
        let end = MEANS.iter().find_map(|means| clause.find(means));
        let end = end.or(clause.rfind(": ")).unwrap_or(clause.len());
        let shortened = clause[..end].trim_end_matches(',');
        let Some(kept) = [clause, shortened]
            .into_iter()
            .find(|text| !names_command(text))
        else {
            continue;
        };
        if !plain.is_empty() {
            plain += separator;
        } else if separator == "; " {
            // The rest only explains the command.
            break;
        }
        plain += kept;
    }
    Some(plain)
}

fn names_command(text: &str) -> bool {
    let words = Vec::from_iter(text.split([' ', '(', ')', ',', ';', '.', '`']));
    let is_flag = |word: &str| word.len() > 2 && word.starts_with("--");
    // The commands of other programs are set in backticks.
    text.contains('`')
        || words.windows(2).any(|pair| match pair[0] {
            "lanradio" => COMMANDS.split(' ').any(|command| command == pair[1]),
            "ffmpeg" => pair[1].starts_with('-'),
            word => is_flag(word) || is_flag(pair[1]),
        })
}

/// Leaves out the remarks in parentheses that name a command.
fn without_asides(message: &str) -> String {
    let mut parts = message.split(" (");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once(')') {
            Some((aside, rest)) if names_command(aside) => plain += rest,
            _ => plain += &format!(" ({part}"),
        }
    }
    plain
}

/// The clauses of a message, each with the separator before it.
fn clauses(mut message: &str) -> Vec<(&str, &str)> {
    let mut clauses = Vec::new();
    let mut before = "";
    loop {
        let found = SEPARATORS.map(|separator| Some((message.find(separator)?, separator)));
        let Some((at, separator)) = found.into_iter().flatten().min() else {
            clauses.push((before, message));
            return clauses;
        };
        clauses.push((before, &message[..at]));
        before = separator;
        message = &message[at + separator.len()..];
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clauses_that_need_a_terminal_are_left_out() {
        for (message, plain) in [
            (
                "there is no radio named \"A\"; lanradio radio lists them",
                "there is no radio named \"A\"",
            ),
            (
                "live sound is on air; skip it first (lanradio next)",
                "live sound is on air; skip it first",
            ),
            (
                "check its network, or run lanradio doctor there",
                "check its network",
            ),
            (
                "set the time on the web page or with lanradio schedule time, or use NTP",
                "set the time, or use NTP",
            ),
            (
                "remove it in the web page's settings or with lanradio rooms remove 1a2b",
                "remove it",
            ),
            (
                "it is too far (3 h); seek in smaller steps, or give it a larger --cache",
                "it is too far (3 h); seek in smaller steps",
            ),
            (
                "a: has 9 channels: convert it, as in `ffmpeg -i IN -ac 2 OUT.flac`",
                "a: has 9 channels: convert it",
            ),
            (
                "run lanradio listen in a room, or switch one on",
                "switch one on",
            ),
            (
                "it is OGM: install ffmpeg (`brew install ffmpeg`), and retry",
                "it is OGM: install ffmpeg, and retry",
            ),
            (
                "correct it or give that computer --clock untrusted",
                "correct it",
            ),
            ("run lanradio site join there; it leaves a backup", ""),
        ] {
            assert_eq!(without_commands(message).as_deref(), Some(plain));
        }
    }

    #[test]
    fn warnings_get_a_second_wording_only_if_they_name_a_command() {
        let json = |text: &str| {
            warnings::serialize(&[text.into()], serde_json::value::Serializer).unwrap()
        };
        assert_eq!(
            json("it is late"),
            serde_json::json!({ "warnings": ["it is late"] })
        );
        assert_eq!(
            json("it is late; see lanradio status")["plain_warnings"][0],
            "it is late"
        );
    }

    #[test]
    fn the_name_of_the_program_is_not_a_command() {
        for message in [
            "upgrade lanradio on Bar, and restart lanradio there",
            "A -- B is not in the library",
        ] {
            assert_eq!(without_commands(message), None);
        }
    }
}
