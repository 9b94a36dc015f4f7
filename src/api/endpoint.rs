//! Endpoints: the routes that commands use, each with the types of its input and its response.
//!
//! A feature declares an endpoint beside its handler. The router takes the path from it, and `network::client::CommandClient` builds the
//! request.

use std::borrow::Cow;
use std::marker::PhantomData;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde_json::{Map, Value};

/// What stands for the unnamed station, which a path or a command line cannot name otherwise.
pub(crate) const UNNAMED: &str = "-";

/// A route that takes an `I` and responds with an `R`.
pub(crate) struct Endpoint<I, R> {
    /// The path, with parameters in braces until they are filled in.
    pub(crate) path: Cow<'static, str>,
    pub(crate) form: Form,
    pub(crate) timeout: Timeout,
    types: PhantomData<fn(I) -> R>,
}

/// How an endpoint takes its input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// As the query of a GET request.
    Get,
    /// As the query of a POST request without a body.
    Post,
    /// As a JSON body.
    Json,
    /// As a JSON body, to which the client adds an `id`, so that a repeated command runs only once.
    Command,
    /// As the query of a POST request whose body is a file. The client adds an `id`.
    Upload,
}

/// How long a client waits for a response. `client` has the durations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timeout {
    /// The command can do without the response.
    Optional,
    /// The node responds at once, or as soon as other nodes have confirmed a change.
    Ordinary,
    /// The node may have to wait for other nodes more than once.
    Slow,
    /// The response lists the whole queue.
    List,
    /// The request carries a file.
    Upload,
}

impl<I, R> Endpoint<I, R> {
    pub(crate) const fn new(form: Form, path: &'static str, timeout: Timeout) -> Endpoint<I, R> {
        Endpoint {
            path: Cow::Borrowed(path),
            form,
            timeout,
            types: PhantomData,
        }
    }

    /// The same endpoint at another path.
    pub(crate) fn at(self, path: String) -> Endpoint<I, R> {
        Endpoint {
            path: path.into(),
            ..self
        }
    }

    /// The route that does the same at any station; `None` is the unnamed station.
    pub(crate) fn at_station(self, name: Option<&str>) -> Endpoint<I, R> {
        let path = at_any_station(&self.path);
        self.at(path).station(name)
    }

    /// Fills in the parameter `{station}`; `None` is the unnamed station.
    pub(crate) fn station(self, name: Option<&str>) -> Endpoint<I, R> {
        let path = self
            .path
            .replace("{station}", &escaped(name.unwrap_or(UNNAMED)))
            .into();
        Endpoint { path, ..self }
    }

    /// Replaces the timeout for one request.
    pub(crate) fn within(self, timeout: Timeout) -> Endpoint<I, R> {
        Endpoint { timeout, ..self }
    }

    /// The same route, for an input to which it responds with another type.
    pub(crate) fn responding<T>(self) -> Endpoint<I, T> {
        Endpoint {
            path: self.path,
            form: self.form,
            timeout: self.timeout,
            types: PhantomData,
        }
    }

    /// The path with a query of these fields. The name of a list is repeated for each of its items.
    pub(crate) fn with_query(&self, fields: &Map<String, Value>) -> String {
        let mut target = self.path.to_string();
        let mut separator = '?';
        for (name, value) in fields {
            for item in value
                .as_array()
                .map_or(std::slice::from_ref(value), Vec::as_slice)
            {
                let text = item.as_str().map_or_else(|| item.to_string(), escaped);
                target += &format!("{separator}{name}={text}");
                separator = '&';
            }
        }
        target
    }
}

impl<I, R> Clone for Endpoint<I, R> {
    fn clone(&self) -> Endpoint<I, R> {
        Endpoint {
            path: self.path.clone(),
            ..*self
        }
    }
}

/// The fields of `input` that are set.
pub(crate) fn set_fields(input: &impl Serialize) -> Map<String, Value> {
    let Ok(Value::Object(mut fields)) = serde_json::to_value(input) else {
        return Map::new();
    };
    fields.retain(|_, value| !value.is_null());
    fields
}

/// The fields of `input` that are set, and the `id` of the command with this number.
pub(crate) fn with_id(input: &impl Serialize, number: u64) -> Map<String, Value> {
    let mut fields = set_fields(input);
    fields.insert("id".into(), format!("{number:x}").into());
    fields
}

/// The path that reaches any station, for a `path` that reaches the node's own.
pub(crate) fn at_any_station(path: &str) -> String {
    path.replacen("/api/v1", "/api/v1/stations/{station}", 1)
}

fn escaped(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn parameters_and_queries_are_escaped_and_unset_fields_left_out() {
        const ANY: Endpoint<(), ()> =
            Endpoint::new(Form::Get, "/{station}/remove-day", Timeout::Ordinary);
        let endpoint = ANY.station(Some("a/b"));
        assert_eq!(endpoint.with_query(&set_fields(&())), "/a%2Fb/remove-day");
        let query = json!({ "limit": 5, "name": null, "room": ["a b", "c&d"] });
        assert_eq!(
            endpoint.with_query(&set_fields(&query)),
            "/a%2Fb/remove-day?limit=5&room=a%20b&room=c%26d"
        );
    }
}
