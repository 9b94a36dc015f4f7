//! Everything that the API shows of a site: the response to each `GET` operation.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use testkit::wait_until;

use super::description::operations;
use super::left_out::{self, is_listed};
use crate::site::client::{Client, LastSeen, items};

/// Operations that may fail, because nothing is on air. Their errors are compared.
const NEED_MUSIC: [&str; 6] = [
    "queue",
    "sound",
    "stations/{station}/queue",
    "time",
    "/programme",
    "/status",
];

pub(super) struct Shown {
    site: Value,
    /// The leaves of all responses, by `PATH#POINTER`.
    fields: BTreeMap<String, String>,
    /// The operations that should have succeeded, but did not.
    failed: BTreeSet<String>,
}

impl Shown {
    pub(super) fn by(client: &Client) -> Shown {
        let shown = Shown::read(client);
        assert!(
            shown.failed.is_empty(),
            "give these valid arguments in `examples`: {:#?}",
            shown.failed
        );
        shown
    }

    pub(super) fn site(&self) -> &Value {
        &self.site
    }

    /// Waits until `client` is shown the same.
    pub(super) fn wait_same(&self, client: &Client) {
        let mut differences = LastSeen(Value::Null);
        wait_until(
            "the same responses; back up what differs, or add it to `left_out::FIELDS`",
            || {
                let (old, new) = (&self.fields, Shown::read(client).fields);
                let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
                differences.0 = names
                    .into_iter()
                    .filter(|name| {
                        old.get(*name) != new.get(*name) && !is_listed(name, left_out::FIELDS)
                    })
                    .map(|name| {
                        format!("{name} was {:?}, and is {:?}", old.get(name), new.get(name))
                    })
                    .collect();
                items(&differences.0).is_empty()
            },
        );
    }

    fn read(client: &Client) -> Shown {
        let (mut leaves, mut failed) = (Vec::new(), BTreeSet::new());
        for operation in operations() {
            if operation.method != "GET" || is_listed(&operation.path, left_out::RESPONSES) {
                continue;
            }
            let mut has_succeeded = false;
            for path in examples(client, &operation.path) {
                let (status, body) = client.request("GET", &path, Vec::new()).expect(&path);
                has_succeeded |= status == 200;
                leaves.push((format!("{path}#status"), status.to_string()));
                flatten(format!("{path}#"), &readable(body), &mut leaves);
            }
            if !has_succeeded && !NEED_MUSIC.contains(&operation.path.as_str()) {
                failed.insert(operation.path);
            }
        }
        // The id of a song depends on its computer, so its title takes its place.
        let songs = client.get("library/songs");
        let without_ids = |text: String| {
            items(&songs["songs"]).iter().fold(text, |text, song| {
                text.replace(
                    song["id"].as_str().unwrap(),
                    song["title"].as_str().unwrap(),
                )
            })
        };
        Shown {
            site: client.get("site"),
            fields: leaves
                .into_iter()
                .map(|(name, value)| (without_ids(name), without_ids(value)))
                .collect(),
            failed,
        }
    }
}

/// The requests that together show everything behind an operation.
fn examples(client: &Client, path: &str) -> Vec<String> {
    let each = |source: &str, list: &str, field: &str, template: &str| -> Vec<String> {
        let response = client.get(source);
        let values = items(&response[list])
            .iter()
            .map(|item| item[field].as_str().unwrap());
        values
            .map(|value| template.replace("{id}", &value.replace(' ', "%20")))
            .collect()
    };
    let with = |query: &str| vec![format!("{path}?{query}")];
    match path {
        "library/albums/{id}" => each("library/albums", "albums", "id", path),
        "library/songs/{id}" | "library/songs/{id}/cover" => {
            each("library/songs", "songs", "id", path)
        }
        "library/folders" => [
            vec![path.into()],
            each(path, "folders", "path", "library/folders?path={id}"),
        ]
        .concat(),
        "playlists" => [
            vec![path.into()],
            each(path, "playlists", "name", "playlists?name={id}"),
        ]
        .concat(),
        "library/away" => with("computer=Counter"),
        "library/search" => with("q=a"),
        "schedule" => with("days=7"),
        "site/devices" => with("room=Cellar"),
        "/qr.svg" => with("address=192.0.2.7:7777"),
        _ => vec![path.replace("{station}", "-")],
    }
}

/// JSON as it is, a text as its lines, and anything else as its hash.
fn readable(body: Vec<u8>) -> Value {
    serde_json::from_slice(&body).unwrap_or_else(|_| match std::str::from_utf8(&body) {
        Ok(text) => text.lines().collect(),
        Err(_) => json!(blake3::hash(&body).to_string()),
    })
}

fn flatten(name: String, value: &Value, leaves: &mut Vec<(String, String)>) {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            for (field, value) in fields {
                flatten(format!("{name}/{field}"), value, leaves);
            }
        }
        Value::Array(values) if !values.is_empty() => {
            for (index, value) in values.iter().enumerate() {
                flatten(format!("{name}/{index}"), value, leaves);
            }
        }
        leaf => leaves.push((name, leaf.to_string())),
    }
}
