//! The JSON form of a response's warnings. A field gets it with `#[serde(flatten, with = "crate::api::warnings")]`.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use lanradio_core::wording::Wording;

/// A response's warnings in both wordings.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Warnings {
    /// Sentences about what will not work, or may come as a surprise.
    warnings: Vec<String>,
    /// If `warnings` name a command or a flag: the sentences without those, for a reader who has no terminal.
    #[serde(skip_serializing_if = "Option::is_none")]
    plain_warnings: Option<Vec<String>>,
}

pub(crate) fn serialize<S: Serializer>(messages: &[Wording], to: S) -> Result<S::Ok, S::Error> {
    let warnings = Vec::from_iter(messages.iter().map(Wording::to_string));
    let plain = Vec::from_iter(messages.iter().map(|one| one.plain().to_owned()));
    Warnings {
        plain_warnings: (plain != warnings).then_some(plain),
        warnings,
    }
    .serialize(to)
}

/// Reads only the wording for a terminal.
pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Wording>, D::Error> {
    // A response that can have no warnings lacks the field.
    let read = Option::<Warnings>::deserialize(from)?;
    let warnings = read.into_iter().flat_map(|read| read.warnings);
    Ok(warnings.map(Wording::from).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn warnings_get_a_second_wording_only_if_they_name_a_command() {
        let json = |message| serialize(&[message], serde_json::value::Serializer).unwrap();
        assert_eq!(
            json("`Round Midnight is away".into()),
            json!({ "warnings": ["`Round Midnight is away"] })
        );
        assert_eq!(
            json(Wording::with_command("it is late", "; see lanradio status")),
            json!({ "warnings": ["it is late; see lanradio status"], "plain_warnings": ["it is late"] })
        );
    }
}
