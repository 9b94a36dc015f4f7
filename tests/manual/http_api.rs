//! The page of routes and schemas, generated from the OpenAPI description.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::markdown::{Page, anchor, code, escaped, joined, sentence};

/// The part of a path that addresses another station.
const AT_STATION: &str = "/stations/{station}";
/// An argument that this many operations share is explained once, at the top of the page.
const COMMON_FROM: usize = 10;
const ARGUMENT_COLUMNS: [&str; 4] = ["argument", "in", "type", "meaning"];

/// A parameter or a field of a JSON body, as a row under [`ARGUMENT_COLUMNS`].
type Argument = [String; 4];

/// An operation, with the routes that serve it: also by PUT, or also for any station.
struct Operation<'a> {
    routes: Vec<String>,
    fields: &'a Value,
}

/// Every route by topic, and then every schema.
pub(crate) fn page(document: &Value) -> String {
    let topics = topics(document);
    let mut page = Page::new("Routes and schemas", "`docs/openapi.json`");
    page.markdown(
        "[The HTTP API](api.md) shows how to call these routes, and explains [permissions](api.md#access-control) and\n\
         [errors](api.md#errors). In a path, `{station}` is a station's name, or `-` for the main station. Arguments\n\
         are optional unless they are marked as required. Names, titles and labels are untrusted text: never insert them as HTML.",
    );
    let names = topics.keys().map(String::as_str).chain(["Schemas"]);
    let links = names.map(|name| format!("- [{name}](#{})", anchor(name)));
    page.markdown(joined(links, "\n"));
    let common = common_arguments(topics.values().flatten());
    page.markdown("## Common arguments");
    page.markdown("Each route says which of these it takes.");
    page.table(ARGUMENT_COLUMNS, common.iter().cloned());
    for (topic, operations) in &topics {
        page.markdown(format!("## {topic}"));
        let overview = operations.iter().map(|Operation { routes, fields }| {
            let link = format!("[`{}`](#{})", routes[0], anchor(&routes[0]));
            [link, escaped(text(&fields["summary"]))]
        });
        page.table(["route", "purpose"], overview);
        for operation in operations {
            describe(&mut page, operation, &common);
        }
    }
    page.markdown("## Schemas");
    for (name, schema) in members(&document["components"]["schemas"]) {
        page.markdown(format!("### {name}"));
        describe_schema(&mut page, schema);
    }
    page.finish()
}

fn topics(document: &Value) -> BTreeMap<String, Vec<Operation<'_>>> {
    let mut paths = Vec::from_iter(members(&document["paths"]));
    paths.sort_by_key(|(path, _)| path.contains(AT_STATION));
    let mut topics = BTreeMap::<_, Vec<Operation<'_>>>::new();
    for (path, item) in paths {
        for (method, fields) in members(item) {
            let (initial, rest) = text(&fields["tags"][0]).split_at(1);
            let operations = topics.entry(initial.to_uppercase() + rest).or_default();
            let route = format!("{} {path}", method.to_uppercase());
            let twin = route.replace(AT_STATION, "").replace("PUT ", "POST ");
            let is_twin = |other: &&mut Operation<'_>| {
                other.routes[0] == twin && interface(other.fields) == interface(fields)
            };
            match operations.iter_mut().find(is_twin) {
                Some(operation) => operation.routes.push(route),
                None => operations.push(Operation {
                    routes: vec![route],
                    fields,
                }),
            }
        }
    }
    topics
}

/// What two routes must have in common to share a section.
fn interface(operation: &Value) -> Vec<&Value> {
    let fields = ["description", "requestBody", "responses", "x-permission"];
    let fields = fields.into_iter().map(|name| &operation[name]);
    fields.chain(parameters(operation)).collect()
}

/// The parameters, except the station, which the top of the page explains.
fn parameters(operation: &Value) -> impl Iterator<Item = &Value> {
    items(&operation["parameters"]).filter(|one| one["in"] != "path" || one["name"] != "station")
}

fn arguments(operation: &Value) -> impl Iterator<Item = Argument> {
    let parameters = parameters(operation).map(|one| {
        let name = marked(text(&one["name"]), one["required"] == true, "required");
        [
            name,
            text(&one["in"]).into(),
            type_of(&one["schema"]),
            meaning(one),
        ]
    });
    let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
    parameters.chain(members(&schema["properties"]).map(|(name, field)| {
        let name = marked(name, is_required(schema, name), "required");
        [name, "JSON".into(), type_of(field), meaning(field)]
    }))
}

fn common_arguments<'a>(operations: impl Iterator<Item = &'a Operation<'a>>) -> Vec<Argument> {
    let mut counts = BTreeMap::<Argument, usize>::new();
    for argument in operations.flat_map(|operation| arguments(operation.fields)) {
        *counts.entry(argument).or_default() += 1;
    }
    counts.retain(|_, count| *count >= COMMON_FROM);
    counts.into_keys().collect()
}

fn describe(page: &mut Page, Operation { routes, fields }: &Operation<'_>, common: &[Argument]) {
    page.markdown(format!("### `{}`", routes[0]));
    let summary = sentence(text(&fields["summary"]));
    page.text(&format!("{summary} {}", text(&fields["description"])));
    let others = joined(routes[1..].iter().map(|route| code(route)), ", ");
    let body = &fields["requestBody"];
    let successes = members(&fields["responses"]).filter(|(status, _)| !status.ends_with("XX"));
    let (shared, own): (Vec<_>, Vec<_>) = arguments(fields).partition(|one| common.contains(one));
    let shared = shared
        .iter()
        .map(|[name, ..]| format!("[{name}](#common-arguments)"));
    let facts = [
        ("Also at", others),
        ("Permission", code(text(&fields["x-permission"]))),
        ("Common arguments", joined(shared, ", ")),
        ("Body", meaning(body)),
        ("Response", joined(successes.map(response), " ")),
    ];
    let facts = facts.into_iter().filter(|(_, fact)| !fact.is_empty());
    page.markdown(joined(
        facts.map(|(name, fact)| format!("- {name}: {fact}")),
        "\n",
    ));
    page.table(ARGUMENT_COLUMNS, own);
}

fn response((status, response): (&String, &Value)) -> String {
    if status != "200" {
        return format!("Status {status}: {}", meaning(response));
    }
    let forms = members(&response["content"]).map(|(media_type, content)| {
        match (media_type.as_str(), &content["schema"]) {
            (_, Value::Null) => code(media_type),
            ("application/json", schema) => type_of(schema),
            (_, schema) => format!("{} as `{media_type}`", type_of(schema)),
        }
    });
    joined(forms, " or ") + "."
}

fn describe_schema(page: &mut Page, schema: &Value) {
    page.text(text(&schema["description"]));
    if schema["properties"].is_object() {
        let rows = members(&schema["properties"]).map(|(name, field)| {
            let name = marked(name, !is_required(schema, name), "may be absent");
            [name, type_of(field), meaning(field)]
        });
        page.table(["field", "type", "meaning"], rows);
    } else if schema["oneOf"].is_array() {
        let rows = items(&schema["oneOf"]).map(|value| [type_of(value), meaning(value)]);
        page.table(["value", "meaning"], rows);
    } else if schema["anyOf"][0]["properties"].is_object() {
        page.markdown("It has one of these forms.");
        items(&schema["anyOf"]).for_each(|form| describe_schema(page, form));
    } else {
        page.markdown(format!("Type: {}.", type_of(schema)));
    }
}

/// A schema in a few words, with links to the named schemas.
fn type_of(schema: &Value) -> String {
    let each = |key: &str, separator| joined(items(&schema[key]).map(type_of), separator);
    if let Some((_, name)) = text(&schema["$ref"]).rsplit_once('/') {
        format!("[{name}](#{})", anchor(name))
    } else if let Some(value) = schema["const"].as_str() {
        code(value)
    } else if let Some(values) = schema["enum"].as_array() {
        let word = |value: &Value| value.as_str().map_or_else(|| value.to_string(), code);
        joined(values.iter().map(word), " or ")
    } else if schema["anyOf"].is_array() || schema["oneOf"].is_array() {
        each("anyOf", " or ") + &each("oneOf", " or ")
    } else if schema["allOf"].is_array() {
        each("allOf", " and ")
    } else if let Some(kinds) = schema["type"].as_array() {
        joined(
            kinds.iter().map(|kind| type_named(text(kind), schema)),
            " or ",
        )
    } else {
        type_named(schema["type"].as_str().unwrap_or("any"), schema)
    }
}

fn type_named(kind: &str, schema: &Value) -> String {
    match kind {
        "array" => format!("list ({})", type_of(&schema["items"])),
        "string" if schema["pattern"].is_string() => code(text(&schema["pattern"])),
        "string" if schema["format"] == "date" => "date".into(),
        "integer" | "number" if schema["minimum"].as_f64().is_some_and(|least| least < 0.0) => {
            format!("{kind} from {} to {}", schema["minimum"], schema["maximum"])
        }
        "object" if schema["properties"].is_object() => {
            let fields = members(&schema["properties"]);
            let fields = fields.map(|(name, field)| format!("`{name}` ({})", type_of(field)));
            format!("object with {}", joined(fields, ", "))
        }
        "object" if schema["additionalProperties"].is_object() => {
            format!("map ({})", type_of(&schema["additionalProperties"]))
        }
        _ => kind.into(),
    }
}

/// The description of a field, followed by those of its values unless they have a schema of their own.
fn meaning(schema: &Value) -> String {
    let description = |schema: &Value| escaped(&sentence(text(&schema["description"])));
    let forms = items(&schema["anyOf"]).chain([schema]);
    let values = forms.flat_map(|form| items(&form["oneOf"]));
    let values = values.map(|value| format!("{}: {}", type_of(value), description(value)));
    joined([description(schema)].into_iter().chain(values), " ")
}

fn marked(name: &str, is_marked: bool, mark: &str) -> String {
    if is_marked {
        format!("`{name}` ({mark})")
    } else {
        code(name)
    }
}

fn is_required(schema: &Value, field: &str) -> bool {
    items(&schema["required"]).any(|name| name == field)
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
