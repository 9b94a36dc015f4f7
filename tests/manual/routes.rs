//! The page of routes, generated from the OpenAPI description.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::markdown::{Page, escaped, joined};

const INTRODUCTION: &str = "\
[The HTTP API](api.md) shows how to call these routes, and [openapi.json](../openapi.json) has their parameters and schemas.
GET needs the [permission](api.md#access-control) `read` and other methods need `control`, except where one is named in brackets.
`{station}` is a station's name, or `-` for the main station.";

/// The part of a path that addresses another station.
const AT_STATION: &str = "/stations/{station}";

/// An operation, with the routes that serve it: also by PUT, or also for any station.
struct Operation<'a> {
    methods: Vec<String>,
    path: &'a str,
    /// The same path with [`AT_STATION`], if that is served too.
    path_at_station: Option<&'a str>,
    purpose: String,
}

/// Every route by topic, one a line.
pub(crate) fn page(document: &Value) -> String {
    let mut page = Page::new("Routes", "`docs/openapi.json`");
    page.markdown(INTRODUCTION);
    for (topic, operations) in topics(document) {
        page.markdown(format!("## {topic}"));
        page.markdown(joined(operations.iter().map(line), "\n"));
    }
    page.finish()
}

fn topics(document: &Value) -> BTreeMap<String, Vec<Operation<'_>>> {
    let mut paths = Vec::from_iter(document["paths"].as_object().unwrap());
    paths.sort_by_key(|(path, _)| path.contains(AT_STATION));
    let mut topics = BTreeMap::<_, Vec<Operation<'_>>>::new();
    for (path, item) in paths {
        for (method, fields) in item.as_object().unwrap() {
            let (initial, rest) = fields["tags"][0].as_str().unwrap().split_at(1);
            let operations = topics.entry(initial.to_uppercase() + rest).or_default();
            let method = method.to_uppercase();
            let purpose = purpose(&method, fields);
            let plain_path = path.replace(AT_STATION, "");
            let is_twin =
                |other: &&mut Operation<'_>| other.path == plain_path && other.purpose == purpose;
            match operations.iter_mut().find(is_twin) {
                Some(twin) if twin.path == path => twin.methods.push(method),
                Some(twin) if twin.methods == [method.as_str()] => {
                    twin.path_at_station = Some(path)
                }
                _ => operations.push(Operation {
                    methods: vec![method],
                    path,
                    path_at_station: None,
                    purpose,
                }),
            }
        }
    }
    topics
}

/// The summary, with the permission unless that is the method's usual one.
fn purpose(method: &str, fields: &Value) -> String {
    let summary = escaped(fields["summary"].as_str().unwrap());
    match (method, fields["x-permission"].as_str().unwrap()) {
        ("GET", "read") | ("POST" | "PUT", "control") => summary,
        (_, permission) => format!("{summary} (`{permission}`)"),
    }
}

fn line(operation: &Operation<'_>) -> String {
    let path = match operation.path_at_station {
        Some(path) => path.replace(AT_STATION, &format!("[{AT_STATION}]")),
        None => operation.path.into(),
    };
    let methods = operation.methods.join("|");
    format!("- `{methods} {path}`: {}", operation.purpose)
}
