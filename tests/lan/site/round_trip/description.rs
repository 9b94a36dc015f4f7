//! The operations in `docs/openapi.json`, and the check that the furnishing has used all that can store something.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::left_out::{self, assert_listed};
use crate::site::client::items;

/// The paths that were posted to, with the names of all fields and parameters that were sent.
pub(super) type Requests = BTreeMap<String, BTreeSet<String>>;

pub(super) struct Operation {
    pub(super) method: String,
    /// Relative to `/api/v1`, if it is below that.
    pub(super) path: String,
    /// The names of its parameters, and of the fields of its body.
    inputs: Vec<String>,
}

pub(super) fn operations() -> Vec<Operation> {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/openapi.json");
    let description: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    let mut operations = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let parameters = items(&operation["parameters"])
                .iter()
                .map(|parameter| parameter["name"].as_str().unwrap().into());
            let mut body = &operation["requestBody"]["content"]["application/json"]["schema"];
            if let Some(reference) = body["$ref"].as_str() {
                body = description.pointer(&reference[1..]).unwrap();
            }
            let fields = body["properties"].as_object().into_iter().flatten();
            operations.push(Operation {
                method: method.to_uppercase(),
                path: path.trim_start_matches("/api/v1/").into(),
                inputs: parameters
                    .chain(fields.map(|(name, _)| name.clone()))
                    .collect(),
            });
        }
    }
    operations
}

/// Asserts that each operation but `GET`, and each input of a used one, was used or is left out on purpose.
pub(super) fn assert_all_used(requests: &Requests) {
    let (mut unused, mut unsent) = (BTreeSet::new(), BTreeSet::new());
    for Operation {
        method,
        path,
        inputs,
    } in operations()
    {
        // These paths only pass a command on to another station.
        let path = path.trim_start_matches("stations/{station}/");
        match (method.as_str(), requests.get(path)) {
            ("GET", _) => {}
            // A path that takes both methods treats them alike.
            ("POST" | "PUT", Some(sent)) => {
                let inputs = inputs.iter().filter(|input| !sent.contains(*input));
                unsent.extend(inputs.map(|input| format!("{path}?{input}")));
            }
            ("POST" | "PUT", None) => unused.extend([path.to_owned()]),
            _ => unused.extend([format!("{method}:{path}")]),
        }
    }
    assert_listed(
        &unused,
        left_out::REQUESTS,
        "send these in `furnishing`, or add them to `left_out::REQUESTS`",
    );
    assert_listed(
        &unsent,
        left_out::INPUTS,
        "send these in `furnishing`, or add them to `left_out::INPUTS`",
    );
}
