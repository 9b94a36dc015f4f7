//! Refusal of the arguments that a route would drop.
//!
//! A dropped `room` or `position` makes a change wider than the client meant. A query, and the body of a few older routes, may also carry
//! things that mean nothing here, such as a cache buster. So only a name that looks like an argument is refused there.

use axum::extract::Query;
use axum::http::Uri;
use serde::de::value::Error;
use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};
use serde_json::{Map, Value};

use super::response::HttpResult;
use crate::api::error::RequestError;

/// The parameters that any request may have.
const COMMON: &[&str] = &["id", "node", "signature"];
/// The words with which the API and the command line say where, when or how much.
const TARGETS_AND_VALUES: &[&str] = &[
    "room", "speaker", "station", "playlist", "folder", "computer", "song", "rule", "position",
    "at", "before", "next", "now", "when", "date", "days", "volume", "percent", "limit", "dry_run",
    "preview",
];

/// The names of the fields of a struct that derives `Deserialize` and flattens nothing.
pub(crate) fn fields_of<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut fields: &[&str] = &[];
    // This always fails, once the type has named its fields.
    let _ = T::deserialize(FieldNames(&mut fields));
    fields
}

/// Checks the query of a route that takes these `parameters`, and these `fields` in its body.
pub(crate) fn check_query(uri: &Uri, parameters: &[&str], fields: &[&str]) -> HttpResult<()> {
    for name in names_in(uri) {
        if is_dropped(&name, parameters, fields) {
            return Err(refusal(
                uri,
                &format!("parameter `{name}`"),
                parameters,
                fields,
            ));
        }
    }
    Ok(())
}

/// Checks the query and the body of such a route, if it is not a `Command`. The body may be JSON, a form, or anything else.
pub(crate) fn check_request(
    uri: &Uri,
    body: &[u8],
    parameters: &[&str],
    fields: &[&str],
) -> HttpResult<()> {
    check_query(uri, parameters, fields)?;
    let names = match serde_json::from_slice::<Map<String, Value>>(body) {
        Ok(given) => given
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, _)| name)
            .collect(),
        Err(_) => Uri::try_from([b"/?", body].concat())
            .map_or_else(|_| Vec::new(), |form| names_in(&form)),
    };
    match names
        .iter()
        .find(|name| is_dropped(name, fields, parameters))
    {
        Some(name) => Err(refusal(uri, &format!("field `{name}`"), parameters, fields)),
        None => Ok(()),
    }
}

/// The error for an `argument` that the route does not take. It lists those that the route does take.
pub(crate) fn refusal(
    uri: &Uri,
    argument: &str,
    parameters: &[&str],
    fields: &[&str],
) -> RequestError {
    let remedy = match (parameters, fields) {
        ([], []) => "it has no arguments".into(),
        ([], _) => format!("its JSON body takes {}", fields.join(", ")),
        _ => format!("its query takes {}", parameters.join(", ")),
    };
    RequestError::Invalid(format!(
        "{} takes no {argument}, so nothing was changed; {remedy}",
        uri.path()
    ))
}

fn names_in(uri: &Uri) -> Vec<String> {
    let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri).unwrap_or_default();
    pairs.into_iter().map(|(name, _)| name).collect()
}

/// Whether `name` looks like an argument, but is not one of those that are `taken` where it stands. The route takes others `elsewhere`.
fn is_dropped(name: &str, taken: &[&str], elsewhere: &[&str]) -> bool {
    let word = name.trim_end_matches("[]").to_lowercase();
    // One edit covers a plural, a hyphen or a typo. Too many names are that close to a short one.
    let resembles =
        |known: &&str| strsim::osa_distance(&word, known) <= usize::from(known.len() > 3);
    let mut arguments = taken.iter().chain(elsewhere).chain(TARGETS_AND_VALUES);
    !taken.contains(&name) && !COMMON.contains(&name) && arguments.any(resembles)
}

/// A deserializer that only records which fields a struct asks for.
struct FieldNames<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for FieldNames<'_> {
    type Error = Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        *self.0 = fields;
        self.deserialize_any(visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("there is no data"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple
        tuple_struct map enum identifier ignored_any
    }
}
