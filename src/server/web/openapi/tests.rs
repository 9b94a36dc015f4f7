//! Generation of the OpenAPI description, and its comparison with the committed file and with the router.

use std::collections::BTreeSet;
use std::path::Path;
use std::{env, fs};

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use serde::Serialize;
use serde_json::ser::PrettyFormatter;
use serde_json::{Serializer, Value, json};

use super::{DOCUMENT, PATH};
use crate::api::description::Description;
use crate::api::http::limits::Limits;
use crate::features::{announce, backup, library, outlets, saved, site, station, timetable};
use crate::network::http_client::NONCE;
use crate::server::backend::Backend;
use crate::server::web::router::ROUTER;
use crate::server::web::service::HttpService;
use crate::server::web::{auth, events, page};
use lanradio_sys::wait::Waiter;

/// If this variable is set, the test rewrites the committed file.
const REWRITE: &str = "LANRADIO_REWRITE";

/// The routes that are not part of the API: the web page with its files, and those that only other nodes use.
const UNDESCRIBED: &[(&str, &str)] = &[
    ("get", "/"),
    ("get", "/opus-decoder.js"),
    ("get", "/page/{digest}/{*name}"),
    ("get", "/plan/{digest}"),
    ("post", "/queue"),
    ("post", "/station/{request}"),
    ("get", "/library/manifest"),
    ("get", "/library/volumes/{id}"),
    ("get", "/library/former"),
    ("get", "/library/songs/{id}"),
    ("get", "/library/songs/{id}/cover-version"),
    ("post", "/library/encoders/{id}"),
    ("get", "/library/songs/{id}/survey"),
    ("get", "/library/songs/{id}/cover"),
    ("get", "/library/songs/{id}/copy"),
    ("post", "/library/songs/{id}/remove"),
    ("post", "/library/rescan"),
    ("post", "/library/forget"),
];

#[test]
fn committed_description_is_current() {
    // Tabs make the file a third smaller than spaces, and the program contains it.
    let mut serializer =
        Serializer::with_formatter(Vec::new(), PrettyFormatter::with_indent(b"\t"));
    document().serialize(&mut serializer).unwrap();
    let text = String::from_utf8(serializer.into_inner()).unwrap() + "\n";
    if text == DOCUMENT {
        return;
    }
    assert!(
        env::var_os(REWRITE).is_some(),
        "docs/openapi.json is stale; run make reference"
    );
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    fs::write(root.join("docs/openapi.json"), text).unwrap();
}

#[test]
fn server_sends_the_committed_description() {
    assert_eq!(respond("GET", PATH, ""), DOCUMENT);
}

#[test]
fn description_and_router_have_the_same_routes() {
    let mut served = served_routes();
    // A layer serves this one.
    served.insert(("get", NONCE.into()));
    for (method, path) in UNDESCRIBED {
        let was_served = served.remove(&(*method, (*path).into()));
        assert!(was_served, "{method} {path} is not a route");
    }
    let description = description();
    let missing = Vec::from_iter(served.difference(description.routes()));
    assert!(missing.is_empty(), "not described: {missing:?}");
    let surplus = Vec::from_iter(description.routes().difference(&served));
    assert!(surplus.is_empty(), "not served: {surplus:?}");
}

#[test]
fn unknown_command_is_an_unknown_path() {
    for path in ["nothing", "site/nothing", "stations/bar/nothing"] {
        let response = respond("POST", &format!("/api/v1/{path}"), "{}");
        assert!(response.contains("no_such_path"), "{response}");
    }
}

#[test]
fn operations_have_a_unique_id_a_response_and_their_path_parameters() {
    let document = document();
    let mut ids = BTreeSet::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for operation in item.as_object().unwrap().values() {
            let id = operation["operationId"].as_str().unwrap();
            assert!(ids.insert(id), "{id} is not unique");
            assert!(operation["responses"]["200"].is_object(), "{id}");
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            let in_path = parameters.filter(|parameter| parameter["in"] == "path");
            assert_eq!(in_path.count(), path.matches('{').count(), "{id}");
        }
    }
}

/// schemars numbers the types that share a name, so a new type could rename an old one in every generated client.
#[test]
fn schemas_have_distinct_names() {
    let document = document();
    let names = document["components"]["schemas"]
        .as_object()
        .unwrap()
        .keys();
    let numbered = Vec::from_iter(names.filter(|name| name.ends_with(char::is_numeric)));
    assert!(numbered.is_empty(), "use schemars(rename): {numbered:?}");
}

fn description() -> Description {
    let mut api = Description::new();
    api.feature("announcements", announce::routes::describe);
    api.feature("library", library::routes::describe);
    api.feature("playlists and radios", saved::routes::describe);
    api.feature("server", auth::describe);
    api.feature("server", page::describe);
    api.feature("server", super::describe);
    api.feature("site", site::routes::describe);
    api.feature("site", backup::routes::describe);
    api.feature("station", station::routes::describe);
    api.feature("streams", events::describe);
    api.feature("streams", outlets::routes::describe);
    api.feature("timetable", timetable::routes::describe);
    api
}

fn document() -> Value {
    description().finish(json!({
        "openapi": "3.1.0",
        "info": {
            "title": "lanradio",
            "version": "1",
            "description": "Every computer that sends or listens serves this API, by default on port 7777. Later releases may add fields \
                            and error codes. Names, titles and labels are untrusted text. The manual is docs/reference/api.md, \
                            which also explains the values of `x-permission`.",
            "license": { "name": "MIT or Apache 2.0", "identifier": env!("CARGO_PKG_LICENSE") },
        },
        "servers": [{ "url": "/" }],
        // The empty requirement is for sites without a passphrase, and for guests.
        "security": [{}, { "password": [] }, { "signature": [] }],
        "components": {
            "securitySchemes": {
                "password": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "For a site with a passphrase: the password that `lanradio key api` prints.",
                },
                "signature": {
                    "type": "apiKey",
                    "in": "query",
                    "name": "signature",
                    "description": "Instead of the password, as the last parameter. See \"Signed requests\" in docs/spec/protocol.md.",
                },
            },
        },
    }))
}

/// The methods and paths of the router. axum reveals them only in its debug output, which has one map from ids to handlers, and one from
/// ids to paths.
fn served_routes() -> BTreeSet<(&'static str, String)> {
    let text = format!("{:?}", *ROUTER);
    let (text, _) = text.split_once("fallback_router").unwrap();
    let (handlers, paths) = text.split_once("paths:").unwrap();
    let mut routes = BTreeSet::new();
    for entry in handlers.split("RouteId(").skip(1) {
        let (id, methods) = entry.split_once(')').unwrap();
        let (_, rest) = paths.split_once(&format!("RouteId({id}): \"")).unwrap();
        let (path, _) = rest.split_once('"').unwrap();
        for method in ["get", "post", "put", "patch", "delete"] {
            if !methods.contains(&format!(" {method}: None")) {
                routes.insert((method, path.to_owned()));
            }
        }
    }
    routes
}

/// The body of the response to a request that does not reach the node.
fn respond(method: &str, path: &str, body: &'static str) -> String {
    let waiter = Waiter::new().unwrap();
    let (backend, _requests) = Backend::new(waiter.waker());
    let service = HttpService::new(backend, Limits::default()).unwrap();
    let request = Request::builder().method(method).uri(path);
    let request = request.body(Body::from(body)).unwrap();
    let addr = "127.0.0.1:7777".parse().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build()
        .unwrap();
    let response = runtime.block_on(service.respond(request, addr, addr));
    let bytes = runtime.block_on(to_bytes(response.into_body(), usize::MAX));
    String::from_utf8(bytes.unwrap().into()).unwrap()
}
