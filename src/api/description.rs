//! The builder of the API's OpenAPI description.
//!
//! Each file with routes has a `describe` function beside its `routes`, and a test in `server::web::openapi` collects them. Schemas are
//! derived from the routes' serde types. All of this is compiled only for tests, so it adds nothing to the program or to its build time.

use std::collections::BTreeSet;

use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Map, Value, json};

use super::access::Permission;
use super::command::{Command, Route};
use super::endpoint::{Endpoint, Form, UNNAMED};
use super::guard::GuardFields;
use super::http::response::{ErrorBody, JSON};
use super::request::Request;
use super::schema::CommandId;

/// The description, while it is being built.
pub(crate) struct Description {
    /// Makes the schemas of responses, which are named components.
    responses: SchemaGenerator,
    paths: Map<String, Value>,
    /// The method and the router's path of each operation.
    routes: BTreeSet<(&'static str, String)>,
    /// The tag of the operations that are added next.
    tag: &'static str,
}

/// One method of one path. Its methods add details to it.
pub(crate) struct Operation<'a> {
    description: &'a mut Description,
    method: &'static str,
    path: String,
    route: String,
}

impl Description {
    pub(crate) fn new() -> Description {
        let mut settings = SchemaSettings::draft2020_12().for_serialize();
        settings.definitions_path = "/components/schemas".into();
        Description {
            responses: settings
                .with_transform(RecursiveTransform(tidy))
                .into_generator(),
            paths: Map::new(),
            routes: BTreeSet::new(),
            tag: "",
        }
    }

    /// Adds the operations of a feature, under one tag.
    pub(crate) fn feature(&mut self, tag: &'static str, describe: fn(&mut Description)) {
        self.tag = tag;
        describe(self);
    }

    /// Adds an endpoint, with its input and its response.
    pub(crate) fn endpoint<I: JsonSchema, R: JsonSchema>(
        &mut self,
        endpoint: &Endpoint<I, R>,
        summary: &str,
    ) -> Operation<'_> {
        let path = &endpoint.path;
        let operation = match endpoint.form {
            Form::Get => self.get(path, summary).query::<I>(),
            Form::Post => self.post(path, summary).query::<I>(),
            Form::Upload => self.post(path, summary).query::<I>().file(),
            Form::Json | Form::Command => self.post(path, summary).body::<I>(),
        };
        operation.json::<R>()
    }

    /// Adds a table of commands.
    pub(crate) fn commands(&mut self, routes: Vec<Route>) {
        for route in routes {
            route.describe.unwrap()(self, &route.path);
        }
    }

    /// Adds the command `C` at `path`. Its doc comment has the summary, and then any details.
    pub(crate) fn command<C: Command>(&mut self, path: &str) {
        let schema = schemars::schema_for!(C).to_value();
        let text = schema["description"].as_str().unwrap();
        let mut paragraphs = text.split("\n\n").map(|text| text.replace('\n', " "));
        let operation = self
            .post(path, paragraphs.next().unwrap().trim_end_matches('.'))
            .command_body(input_schema::<C>())
            .json::<C::Response>()
            .request::<C::Request>();
        if let Some(details) = paragraphs.next() {
            operation.details(&details);
        }
    }

    /// Adds a GET route that has no endpoint.
    pub(crate) fn get(&mut self, path: &str, summary: &str) -> Operation<'_> {
        self.add("get", path, path, summary)
    }

    /// Adds a POST route that has no endpoint.
    pub(crate) fn post(&mut self, path: &str, summary: &str) -> Operation<'_> {
        self.add("post", path, path, summary)
    }

    /// Adds an operation at `path`, which the router serves with `route`.
    pub(crate) fn add(
        &mut self,
        method: &'static str,
        path: &str,
        route: &str,
        summary: &str,
    ) -> Operation<'_> {
        let error = json!({ "$ref": "#/components/responses/Error" });
        let fields = json!({
            "operationId": operation_id(method, path),
            "tags": [self.tag],
            "summary": summary,
            "x-permission": if method == "get" { "read" } else { "control" },
            "responses": { "4XX": error, "5XX": error },
        });
        let item = self.paths.entry(path).or_insert(Value::Null);
        assert!(item[method].is_null(), "{method} {path} is described twice");
        item[method] = fields;
        self.routes.insert((method, route.into()));
        let mut operation = Operation {
            description: self,
            method,
            path: path.into(),
            route: route.into(),
        };
        if path.contains("{station}") {
            let schema = json!({ "type": "string", "minLength": 1, "examples": [UNNAMED] });
            let meaning = format!("The station's name, or `{UNNAMED}` for the main station.");
            operation.add_parameter("path", "station", true, &meaning, schema);
        }
        operation
    }

    /// The method and the router's path of each operation.
    pub(crate) fn routes(&self) -> &BTreeSet<(&'static str, String)> {
        &self.routes
    }

    /// Completes `document` with the paths and the components.
    pub(crate) fn finish(mut self, mut document: Value) -> Value {
        let error = self.responses.subschema_for::<ErrorBody<'_>>();
        document["paths"] = self.paths.into();
        document["components"]["responses"]["Error"] = json!({
            "description": "The request has failed.",
            "content": { JSON: { "schema": error } },
        });
        document["components"]["schemas"] = self.responses.take_definitions(true).into();
        document
    }
}

impl Operation<'_> {
    /// Adds a longer explanation to the summary.
    pub(crate) fn details(mut self, text: &str) -> Self {
        self.fields()["description"] = text.into();
        self
    }

    /// Marks the operation as one that needs no password, even if the site has a passphrase.
    pub(crate) fn public(mut self) -> Self {
        self.fields()["security"] = json!([]);
        self.fields()["x-permission"] = "none".into();
        self
    }

    /// Describes a parameter of the path.
    pub(crate) fn segment<T: JsonSchema>(mut self, name: &str, meaning: &str) -> Self {
        self.add_parameter("path", name, true, meaning, input_schema::<T>());
        self
    }

    /// Describes an optional parameter of the query that is not a field of any type.
    pub(crate) fn parameter<T: JsonSchema>(mut self, name: &str, meaning: &str) -> Self {
        self.add_parameter("query", name, false, meaning, input_schema::<T>());
        self
    }

    /// Adds the fields of `T` as parameters of the query.
    pub(crate) fn query<T: JsonSchema>(mut self) -> Self {
        let schema = input_schema::<T>();
        let required = schema["required"].as_array().cloned().unwrap_or_default();
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            let mut field = without_null(field.clone());
            let meaning = field.as_object_mut().unwrap().remove("description");
            let meaning = meaning.unwrap_or_else(|| panic!("{name} needs a doc comment"));
            let is_required = required.contains(&json!(name));
            self.add_parameter("query", name, is_required, meaning.as_str().unwrap(), field);
        }
        self
    }

    /// Removes the parameters that this route ignores, because its query type is shared with others.
    pub(crate) fn without(mut self, names: &[&str]) -> Self {
        let parameters = self.fields()["parameters"].as_array_mut().unwrap();
        parameters.retain(|parameter| !names.iter().any(|name| parameter["name"] == *name));
        self
    }

    /// Takes a `T` as the JSON body.
    pub(crate) fn body<T: JsonSchema>(mut self) -> Self {
        let schema = input_schema::<T>();
        self.fields()["requestBody"]["required"] = schema["required"].is_array().into();
        *self.body_schema() = schema;
        self
    }

    /// Takes the body of a command: the fields of `schema`, an `id`, and no others.
    pub(crate) fn command_body(mut self, mut schema: Value) -> Self {
        let mut id = input_schema::<Option<CommandId>>();
        id["description"] = "A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.".into();
        schema["properties"]["id"] = id;
        schema["additionalProperties"] = false.into();
        self.fields()["requestBody"]["required"] = schema["required"].is_array().into();
        *self.body_schema() = schema;
        self
    }

    /// Sets the permission, which is that of the route's request. By default, GET needs `read`, and the other methods need `control`.
    pub(crate) fn permission(mut self, permission: Permission) -> Self {
        let name = match permission {
            Permission::Read => "read",
            Permission::AddSongs => "add_songs",
            Permission::Control => "control",
            Permission::Stop => "stop",
            Permission::Propose => "node",
        };
        self.fields()["x-permission"] = name.into();
        self
    }

    /// Takes the permission from the request that the route makes, and adds the conditions of an edit to its body.
    pub(crate) fn request<R: Request>(mut self) -> Self {
        if R::IS_GUARDED && self.fields()["requestBody"]["content"][JSON].is_object() {
            let guard = input_schema::<GuardFields>();
            for (name, field) in guard["properties"].as_object().unwrap() {
                self.body_schema()["properties"][name] = field.clone();
            }
        }
        self.permission(R::PERMISSION)
    }

    /// Takes a file as the body.
    pub(crate) fn file(mut self) -> Self {
        self.fields()["requestBody"] = json!({
            "description": "The file. Its type may be any that an HTML form cannot send, or any at all with the header `X-Lanradio: 1`.",
            "required": true,
            "content": { "application/octet-stream": { "schema": { "type": "string", "format": "binary" } } },
        });
        self
    }

    /// Responds with a `T`, in place of the endpoint's own response type.
    pub(crate) fn json<T: JsonSchema>(self) -> Self {
        self.typed::<T>(JSON)
    }

    /// Responds with a `T` to some requests.
    pub(crate) fn or_json<T: JsonSchema>(mut self) -> Self {
        let other = self.description.responses.subschema_for::<T>();
        let schema = self.response_schema(JSON);
        if schema["anyOf"].is_null() {
            *schema = json!({ "anyOf": [schema.take()] });
        }
        push(&mut schema["anyOf"], other.into());
        self
    }

    /// Responds with a `JsonList`: the fields of `Head`, and a list of `Item`s under `name`.
    pub(crate) fn json_list<Head: JsonSchema, Item: JsonSchema>(mut self, name: &str) -> Self {
        let head = self.description.responses.subschema_for::<Head>();
        let items = self.description.responses.subschema_for::<Vec<Item>>();
        let list = json!({ "type": "object", "properties": { name: items }, "required": [name] });
        *self.response_schema(JSON) = json!({ "allOf": [head, list] });
        self
    }

    /// Responds with a `T`, or a sequence of them, in this media type.
    pub(crate) fn typed<T: JsonSchema>(mut self, media_type: &str) -> Self {
        let schema = self.description.responses.subschema_for::<T>();
        *self.response_schema(media_type) = schema.into();
        self
    }

    /// Responds with content that has no schema, in one of these media types.
    pub(crate) fn content(mut self, media_types: &[&str]) -> Self {
        let content = media_types.iter().map(|kind| (*kind, json!({})));
        self.fields()["responses"]["200"] =
            json!({ "description": "Success.", "content": Value::from_iter(content) });
        self
    }

    /// Responds without the content if `If-None-Match` has its `ETag`.
    pub(crate) fn revalidated(mut self) -> Self {
        self.fields()["responses"]["304"] = json!({ "description": "The client's copy is current: `If-None-Match` has the content's `ETag`." });
        self
    }

    /// Responds with a part of the content to some requests with a `Range` header.
    pub(crate) fn ranges(mut self) -> Self {
        let responses = &mut self.fields()["responses"];
        responses["206"] = responses["200"].clone();
        responses["206"]["description"] = "The part that `Range` asks for.".into();
        self
    }

    /// Adds a copy of the finished operation for PUT, which is what `curl -T` sends.
    pub(crate) fn also_put(mut self) {
        let mut copy = self.fields().clone();
        copy["operationId"] = operation_id("put", &self.path).into();
        let mut put = self.description.add("put", &self.path, &self.route, "");
        *put.fields() = copy;
    }

    fn fields(&mut self) -> &mut Value {
        &mut self.description.paths[&self.path][self.method]
    }

    fn body_schema(&mut self) -> &mut Value {
        &mut self.fields()["requestBody"]["content"][JSON]["schema"]
    }

    fn response_schema(&mut self, media_type: &str) -> &mut Value {
        let response = &mut self.fields()["responses"]["200"];
        response["description"] = "Success.".into();
        &mut response["content"][media_type]["schema"]
    }

    fn add_parameter(
        &mut self,
        place: &str,
        name: &str,
        is_required: bool,
        meaning: &str,
        schema: Value,
    ) {
        let parameter = json!({ "in": place, "name": name, "required": is_required, "description": meaning, "schema": schema });
        push(&mut self.fields()["parameters"], parameter);
    }
}

/// The schema of an input. It has no references, so that its fields can become parameters.
pub(crate) fn input_schema<T: JsonSchema>() -> Value {
    let mut settings = SchemaSettings::draft2020_12().for_deserialize();
    settings.inline_subschemas = true;
    let mut schema = settings.into_generator().subschema_for::<T>();
    schema.remove("description");
    RecursiveTransform(tidy).transform(&mut schema);
    schema.into()
}

/// Removes what concerns only the Rust code: the defaults for fields that another release lacks, and sentences with links to items.
fn tidy(schema: &mut Schema) {
    schema.remove("default");
    if let Some(Value::String(text)) = schema.remove("description") {
        let text = text.replace('\n', " ").replace("`None`", "null");
        let sentences = text.split_inclusive(". ");
        let kept: String = sentences.filter(|one| !one.contains("[`")).collect();
        if !kept.is_empty() {
            schema.insert("description".into(), kept.trim_end().into());
        }
    }
}

/// The schema of an `Option`'s value.
fn without_null(mut schema: Value) -> Value {
    let fields = schema.as_object_mut().unwrap();
    if let Some(Value::Array(types)) = fields.get("type") {
        fields["type"] = types.iter().find(|kind| *kind != "null").unwrap().clone();
    }
    if let Some(Value::Array(values)) = fields.get_mut("enum") {
        values.retain(|value| !value.is_null());
    }
    if let Some(Value::Array(choices)) = fields.get_mut("anyOf") {
        choices.retain(|choice| choice["type"] != "null");
    }
    schema
}

/// Appends to a list, which is created if necessary.
fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        _ => *list = json!([item]),
    }
}

/// A name for generated clients, such as `get_library_albums_id`.
fn operation_id(method: &str, path: &str) -> String {
    let path = path.strip_prefix("/api/v1").unwrap_or(path);
    let words = path.split(|c: char| !c.is_ascii_alphanumeric());
    let words = words.filter(|word| !word.is_empty());
    Vec::from_iter([method].into_iter().chain(words)).join("_")
}
