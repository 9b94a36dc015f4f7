//! Tests that every route which changes something obeys an argument or refuses it.
//!
//! The routes come from the OpenAPI description, so a new command fails here until it has a row.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use crossbeam_channel::Receiver;
use futures_util::FutureExt;
use serde_json::{Value, json};
use tokio::runtime::{Builder, Runtime};

use crate::api::access::Permission;
use crate::api::calls::Envelope;
use crate::api::error::RequestError;
use crate::api::http::limits::Limits;
use crate::features::library::service::{Config, SiteLibrary};
use crate::features::timetable::request::TimetableCall;
use crate::server::backend::Backend;
use crate::server::web::openapi::DOCUMENT;
use crate::server::web::service::HttpService;
use lanradio_sys::wait::Waiter;

const SONG: &str = "000102030405060708090a0b0c0d0e0f";

/// Each command with a valid body, and a part of the request that reaches the node.
const OBEYED: &str = r#"
    next                  | {}                                          | Next(None)
    next                  | {"song":"SONG"}                             | Next(Some(
    previous              | {}                                          | Previous
    play                  | {}                                          | Resume
    play                  | {"song":"SONG"}                             | Play(
    seek                  | {"to_ms":61000}                             | Seek(3050)
    seek                  | {"by_ms":-5010}                             | SeekBy(-250)
    pause                 | {}                                          | Pause
    resume                | {}                                          | Resume
    toggle                | {}                                          | Toggle
    remove                | {"song":"SONG"}                             | Remove(
    move                  | {"song":"SONG"}                             | before: None
    move                  | {"song":"SONG","before":"SONG"}             | before: Some(
    clear                 | {}                                          | Clear
    shuffle               | {}                                          | Shuffle
    repeat                | {"mode":"one"}                              | Repeat(One)
    undo                  | {}                                          | Undo { number: 7, edit: None }
    undo                  | {"edit":"1f"}                               | Undo { number: 7, edit: Some(31) }
    volume                | {"room":"bar","percent":5,"muted":true}     | Room("bar"), change: MutedAt(5)
    volume                | {"all":true,"by":5}                         | Station, change: By(5)
    enqueue               | {"find":"a","when":"now"}                   | Find("a"), start_at: None, start_copy: 0, when: Now
    withdraw              | {"song":"SONG"}                             | Withdraw {
    announce/cancel       | {"announcement":"SONG"}                     | CancelClips(Some(
    site/tune             | {"room":"bar","station":""}                 | Tune("bar", Some(""))
    site/tune             | {"room":"bar","station":"-"}                | Tune("bar", Some(""))
    site/tune             | {"room":"bar","off":true}                   | Tune("bar", None)
    site/tune             | {"room":"bar","off":false}                  | TurnOn("bar")
    site/tune             | {"room":"bar","station":"jazz","off":false} | Tune("bar", Some("jazz"))
    site/tune             | {"room":"bar","off":true,"temporary":true}  | MoveTemporarily
    site/tune             | {"room":"a","station":"b","temporary":true} | is_station_temporary: true
    site/tune             | {"room":"a","station":"b","temporary_station":true} | is_station_temporary: true
    site/tune             | {"room":"a","station":"b","temporary":true,"temporary_station":false} | is_station_temporary: false
    site/volume           | {"room":"bar","by":-5}                      | Volume("bar", By(-5))
    site/volume           | {"station":"-","muted":true}                | Volumes(Some(""), Mute(true))
    site/volume           | {"all":true,"percent":5}                    | Volumes(None, To(5))
    site/sleep            | {"room":"bar","after":"30m"}                | Sleep("bar", Some(1800s))
    site/sleep            | {"room":"bar","after":"off"}                | Sleep("bar", None)
    site/rename           | {"room":"bar","name":"pub"}                 | Rename("bar", Some("pub"))
    site/remove           | {"room":"bar"}                              | Remove("bar")
    site/test-sound       | {"room":"bar"}                              | TestSound("bar")
    site/delay            | {"room":"bar","delay_ms":-20.5}             | Number(-20500)
    site/channel          | {"room":"bar","channel":"left"}             | Text("left")
    site/bass             | {"room":"bar","bass_db":3}                  | Number(3)
    site/treble           | {"room":"bar","treble_db":-3}               | Number(-3)
    site/device           | {"room":"bar"}                              | Text("default")
    site/name             | {"name":"Nord"}                             | SiteName(Some("Nord"))
    site/max-volume       | {"percent":60}                              | MaxVolume(Some(60))
    site/max-volume       | {}                                          | MaxVolume(None)
    site/crossfade        | {"crossfade_ms":5000}                       | Crossfade(5000)
    site/guests           | {"on":true}                                 | Guests(WishesAndUploads)
    site/guests           | {"on":true,"uploads":false}                 | Guests(Wishes)
    site/wish-limit       | {"limit":5}                                 | WishLimit(5)
    site/networks         | {"networks":["10.88.0.0/24"]}               | first: 10.88.0.0, prefix_bits: 24
    site/networks         | {"networks":[]}                             | GuestNetworks([])
    site/unicast          | {"on":true}                                 | Unicast(true)
    site/remove-station   | {"station":"jazz"}                          | RemoveStation("jazz")
    site/sign-out         | {"sign_in":"00000000000000ff"}              | SignOut(255)
    site/undo             | {}                                          | UndoChange
    site/join             | {}                                          | JoinSite
    playlists/save        | {"name":"a","songs":[]}                     | SavePlaylist("a", [])
    playlists/add         | {"name":"a","songs":[]}                     | AddToPlaylist("a", [])
    playlists/remove      | {"name":"a","position":1}                   | RemoveFromPlaylist("a", [1])
    playlists/move        | {"name":"a","position":1,"to":2}            | MoveInPlaylist("a", 1, 2)
    playlists/remove      | {"name":"a","entry":9}                      | RemoveEntry("a", 9)
    playlists/move        | {"name":"a","entry":9,"after":8}            | MoveEntry("a", 9, Some(8))
    radios/save           | {"name":"b","address":"http://example.org","instead_of":"a"} | ChangeRadio("a"
    schedule/day          | {"days":"wed","type":"short","instead_of":"tue"} | ChangeDay(
    site/name             | {"revision":5,"ask_first":true}             | revision: Some(5), asks_first: true
    site/bass             | {"room":"bar","bass_db":3,"revision":5}     | revision: Some(5), asks_first: false
    schedule/remove       | {"rules":["00c0ffee"],"revision":5}         | revision: Some(5)
    playlists/rename      | {"name":"a","new_name":"b"}                 | RenamePlaylist("a", "b")
    playlists/delete      | {"name":"a"}                                | DeletePlaylist("a")
    radios/save           | {"name":"a","address":"http://example.org"} | SaveRadio("a", "http://example.org")
    radios/delete         | {"name":"a"}                                | DeleteRadio("a")
    schedule/add          | {"when":"08:00","volume":5,"station":"b"}   | station: Some("b")
    schedule/change       | {"rule":"00c0ffee","when":"08:00","volume":5} | ChangeRule(
    schedule/remove       | {"rules":["00c0ffee"]}                      | RemoveRules(
    schedule/enable       | {"rules":["00c0ffee"]}                      | ], true)
    schedule/disable      | {"rules":["00c0ffee"]}                      | ], false)
    schedule/try          | {"rule":"00c0ffee"}                         | TryRule {
    schedule/day          | {"days":"wed","type":"short","label":"a"}   | label: "a"
    schedule/remove-day   | {"days":"wed"}                              | UnassignDays(
    schedule/silence      | {"on":true,"date":"2027-03-01"}             | Silence(2027-03-01, true)
    schedule/zone         | {"zone":"Europe/Berlin"}                    | Europe/Berlin
    schedule/time         | {"unix_ms":1800000000000}                   | 2027-01-15T08:00:00Z
    schedule/remove-sound | {"name":"gong"}                             | RemoveSound("gong")
    alarm                 | {"sound":"bell","volume":80}                | sound: "bell", volume: 80
    alarm/clear           | {}                                          | Alarm(None)
"#;

/// Requests that must not reach the node, and a part of the error.
const REFUSED: &str = r#"
    seek                       | {}                                       | to_ms
    seek                       | {"to_ms":18446744073709551615}           | a year
    seek                       | {"by_ms":-9223372036854775808}           | a year
    remove                     | {}                                       | missing field `song`
    remove                     | {"song":"abc"}                           | GET /api/v1/queue
    repeat                     | {"mode":"two"}                           | `off`, `all`, `one`
    clear                      | [1]                                      | a JSON object
    site/tune                  | {"room":"bar","station":"a","off":true}  | either station
    site/tune                  | {"room":"bar"}                           | either station
    site/tune                  | {"station":"jazz"}                       | missing field `room`
    volume                     | {"all":true,"room":"bar","percent":0}    | either room or all
    site/volume                | {"percent":5}                            | one of room
    site/volume                | {"room":"a","room":"b","percent":5}      | duplicate field `room`
    site/device                | {"room":"bar","device":5}                | the id of a sound device
    site/channel               | {"room":"bar","channel":"up"}            | stereo, mono, left or right
    site/delay                 | {"room":"bar"}                           | needs delay_ms
    site/guests                | {}                                       | missing field `on`
    site/networks              | {}                                       | missing field `networks`
    site/networks              | {"networks":["10.88.0.1/24"]}            | did you mean 10.88.0.0/24
    pause                      | {"revision":5}                           | no field `revision`
    playlists/move             | {"name":"a","entry":9,"to":2}            | either position and to
    playlists/remove           | {"name":"a","entry":9,"position":2}      | or else its entry
    site/sign-out              | {"sign_in":"phone"}                      | 16 hexadecimal digits
    site/unicast               | {}                                       | missing field `on`
    site/remove                | {"room":"bar","colour":1}                | no field `colour`
    site/max-volume            | {"limit":60}                             | its JSON body takes percent
    site/name?name=Nord        | {}                                       | its JSON body takes name
    alarm                      | {"on":false}                             | no field `on`
    schedule/enable            | {"rules":["00c0ffee"],"enabled":false}   | no field `enabled`
    schedule/add               | {"when":"08:00","volume":5,"rooms":["a"],"station":"b"} | either rooms or station
    announce?rooms=Gym         | {}                                       | its query takes room
    schedule/import?dry-run    | {}                                       | no parameter `dry-run`
    library/rescan             | {"forget":true,"folder":"a"}             | no field `folder`
    /stop                      | {"station":"jazz"}                       | no field `station`
    /dismiss                   | {"name":"bar"}                           | its query takes name
    /dismiss                   | name=bar                                 | its query takes name
"#;

/// The fields that commands accept with any value although they do not take them, those commands, and the exceptions among them.
const HARMLESS: &str = "
    all percent       | PLAYBACK                               |
    by                | PLAYBACK                               | next previous move undo
    muted             | PLAYBACK                               | toggle
    mode              | PLAYBACK                               | toggle clear shuffle
    to_ms by_ms       | PLAYBACK                               | next previous play resume move
    before            | PLAYBACK                               | play clear shuffle
    song              | previous pause toggle volume           |
    all               | OPTIONS                                |
    station           | site playlists radios                  | OPTIONS site/remove
    name              | site/remove site/tune                  |
    percent           | site                                   | site/test-sound
    by muted          | site                                   | site/max-volume
    on                | site                                   | site/max-volume site/crossfade site/wish-limit site/networks site/tune
    limit             | site                                   | site/max-volume site/guests
    position to       | radios                                 |
    address to        | radios playlists/rename                |
    volume            | schedule alarm                         | schedule/try
    label             | schedule alarm                         | schedule/silence
    type              | schedule/remove-day                    |
    sound             | alarm/clear                            |
    announce play                                        | schedule/remove schedule/enable schedule/disable |
    shuffle play_kind zone                               | schedule alarm                                   |
    uploads temporary_station delay_ms bass_db treble_db | site                                             |
    songs album artist genre year folder find            | radios playlists/remove playlists/move           |
";
const PLAYBACK: &str =
    "next previous play seek pause resume toggle remove move clear shuffle repeat undo volume";
const OPTIONS: &str = "site/name site/max-volume site/crossfade site/guests site/wish-limit site/networks site/unicast site/remove-station site/sign-out";

#[test]
fn every_command_makes_its_request_with_the_described_permission() {
    let server = Server::new();
    let mut commands = commands();
    for [name, body, expected] in rows(OBEYED) {
        let outcome = server.post(name, &with(body, "id", json!("7")));
        assert!(
            outcome.requests.contains(expected),
            "{name} {body}: {outcome:?}"
        );
        let permission = match outcome.permission.unwrap() {
            Permission::AddSongs => "add_songs",
            Permission::Control => "control",
            other => panic!("{name} needs only {other:?}"),
        };
        for (path, operation) in commands.extract_if(.., |(path, _)| name_of(path) == name) {
            assert_eq!(operation["x-permission"], permission, "{path}");
        }
    }
    assert!(commands.is_empty(), "{} has no row", commands[0].0);
}

#[test]
#[ignore = "slow"]
fn field_of_another_command_is_refused_unless_it_is_null_or_harmless() {
    let server = Server::new();
    let commands = commands();
    let all = BTreeSet::from_iter(commands.iter().flat_map(|(_, operation)| fields(operation)));
    for (path, operation) in &commands {
        let name = name_of(path);
        let [_, body, _] = rows(OBEYED).find(|row| row[0] == name).unwrap();
        for field in &all {
            let is_harmless = rows(HARMLESS).any(|[fields, commands, except]| {
                is_among(field, fields) && is_among(name, commands) && !is_among(name, except)
            });
            // No earlier release had these commands, so they need to tolerate nothing.
            let is_harmless = is_harmless && !["site/undo", "site/join"].contains(&name);
            let outcome = server.post(path, &with(body, field, json!("x")));
            if fields(operation).contains(field) {
                assert!(!outcome.is_refused("takes no field"), "{path} {field}");
                continue;
            }
            assert_eq!(
                outcome.is_refused(&format!("no field `{field}`")),
                !is_harmless,
                "{path} {field}: {outcome:?}"
            );
            let outcome = server.post(path, &with(body, field, Value::Null));
            assert!(outcome.permission.is_some(), "{path} {field}: {outcome:?}");
        }
    }
}

#[test]
fn target_in_the_query_is_taken_or_refused_by_every_route() {
    let server = Server::new();
    for (method, path, operation) in changing_operations() {
        let parameters = operation["parameters"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        for name in ["room", "station", "position", "percent"] {
            let is_taken = parameters
                .iter()
                .any(|one| one["name"] == name && one["in"] == "query");
            let outcome = server.send(&method, &format!("{path}?{name}=1"), "{}");
            assert_eq!(
                outcome.is_refused("takes no parameter"),
                !is_taken,
                "{path} {name}: {outcome:?}"
            );
        }
    }
}

#[test]
fn unclear_request_does_not_reach_the_node() {
    let server = Server::new();
    for [name, body, why] in rows(REFUSED) {
        let outcome = server.post(name, body);
        assert!(outcome.is_refused(why), "{name} {body}: {outcome:?}");
    }
}

#[test]
fn ignored_fields_and_parameters_change_nothing() {
    let server = Server::new();
    for [name, body, expected] in rows(OBEYED) {
        let mut body: Value = serde_json::from_str(&with(body, "id", json!("7"))).unwrap();
        if name.starts_with("schedule") || name.starts_with("alarm") {
            for (field, unset) in [
                ("rules", json!([])),
                ("rooms", json!([])),
                ("shuffle", json!(false)),
            ] {
                body.as_object_mut().unwrap().entry(field).or_insert(unset);
            }
        }
        let outcome = server.post(&format!("{name}?_=1&node=2&signature=3"), &body.to_string());
        assert!(outcome.requests.contains(expected), "{name}: {outcome:?}");
    }
}

/// The real router, in front of a node that records the requests for changes.
struct Server {
    service: HttpService,
    requests: Receiver<Envelope>,
    runtime: Runtime,
    _waiter: Waiter,
}

#[derive(Debug, Default)]
struct Outcome {
    status: u16,
    response: String,
    requests: String,
    /// That of the last request.
    permission: Option<Permission>,
}

impl Server {
    fn new() -> Server {
        let waiter = Waiter::new().unwrap();
        let (mut backend, requests) = Backend::new(waiter.waker());
        backend.library = SiteLibrary::new(Config::for_test()).0;
        Server {
            service: HttpService::new(backend, Limits::default()).unwrap(),
            requests,
            runtime: Builder::new_current_thread().enable_time().build().unwrap(),
            _waiter: waiter,
        }
    }

    fn post(&self, path: &str, body: &str) -> Outcome {
        let prefix = if path.starts_with('/') {
            ""
        } else {
            "/api/v1/"
        };
        self.send("POST", &format!("{prefix}{path}"), body)
    }

    fn send(&self, method: &str, path: &str, body: &str) -> Outcome {
        let _context = self.runtime.enter();
        let request = Request::builder()
            .method(method)
            .uri(path.replace(['{', '}'], ""));
        let request = request
            .body(Body::from(body.replace("SONG", SONG)))
            .unwrap();
        let addr = "127.0.0.1:7777".parse().unwrap();
        let mut pending = pin!(self.service.respond(request, addr, addr));
        let mut outcome = Outcome::default();
        let response = loop {
            if let Some(response) = pending.as_mut().now_or_never() {
                break response;
            }
            let mut call = self.requests.try_recv().unwrap().call;
            if call.permission() != Permission::Read {
                outcome.requests += &format!("{call:?}");
                outcome.permission = Some(call.permission());
            }
            if !matches!(call.as_mut_of(), Some(TimetableCall::GetTimetable(_))) {
                call.refuse(RequestError::NothingOnAir);
            } else if let Ok(TimetableCall::GetTimetable(call)) = call.into_of() {
                call.reply.send(Ok((Arc::default(), None)));
            }
        };
        outcome.status = response.status().as_u16();
        let bytes = to_bytes(response.into_body(), usize::MAX).now_or_never();
        outcome.response = String::from_utf8(bytes.unwrap().unwrap().into()).unwrap();
        outcome
    }
}

impl Outcome {
    fn is_refused(&self, why: &str) -> bool {
        self.status == 400 && self.response.contains(why) && self.requests.is_empty()
    }
}

fn rows(table: &str) -> impl Iterator<Item = [&str; 3]> {
    let lines = table.trim().lines();
    lines.map(|line| {
        Vec::from_iter(line.split('|').map(str::trim))
            .try_into()
            .unwrap()
    })
}

/// Whether `list` has this name, or the folder of its path.
fn is_among(name: &str, list: &str) -> bool {
    let list = list
        .replace("PLAYBACK", PLAYBACK)
        .replace("OPTIONS", OPTIONS);
    list.split(' ')
        .any(|one| format!("{name}/").starts_with(&format!("{one}/")))
}

fn with(body: &str, field: &str, value: Value) -> String {
    let mut body: Value = serde_json::from_str(body).unwrap();
    body[field] = value;
    body.to_string()
}

/// The method, the path and the description of each operation that is not a `GET`.
fn changing_operations() -> Vec<(String, String, Value)> {
    let document: Value = serde_json::from_str(DOCUMENT).unwrap();
    let mut all = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            all.push((method.to_uppercase(), path.clone(), operation.clone()));
        }
    }
    all.retain(|(method, ..)| method != "GET");
    all
}

fn commands() -> Vec<(String, Value)> {
    let all = changing_operations()
        .into_iter()
        .map(|(_, path, operation)| (path, operation));
    all.filter(|(_, operation)| fields(operation).contains(&"id"))
        .collect()
}

fn fields(operation: &Value) -> Vec<&str> {
    let fields = &operation["requestBody"]["content"]["application/json"]["schema"]["properties"];
    fields
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, _)| name.as_str())
        .collect()
}

fn name_of(path: &str) -> &str {
    path.trim_start_matches("/api/v1/")
        .trim_start_matches("stations/{station}/")
}
