//! The timetable's HTTP API.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use serde_json::{Value, json};
use testkit::{Studio, TIMEOUT, wait_until};

use super::scene::{column, hall, page, timetable};
use crate::scene::request;

/// Every route that changes something or previews that, with a valid body.
const CHANGES: [(&str, &str); 9] = [
    ("schedule/add", r#"{"when": "08:00", "announce": "bell"}"#),
    ("schedule/try", r#"{"rule": "1a"}"#),
    ("schedule/time", r#"{"unix_ms": 1900000000000}"#),
    ("schedule/import?days=daily", "time\n08:00\n"),
    ("schedule/holidays", "BEGIN:VCALENDAR\nEND:VCALENDAR\n"),
    ("schedule/import/preview?days=daily", "time\n08:00\n"),
    (
        "schedule/holidays/preview",
        "BEGIN:VCALENDAR\nEND:VCALENDAR\n",
    ),
    ("alarm", ""),
    ("alarm/clear", ""),
];

fn call(at: SocketAddr, path: &str, body: Option<&str>) -> (u16, Value) {
    let (status, answer) = request(at, &format!("/api/v1/{path}"), body.map(str::as_bytes));
    (status, serde_json::from_slice(&answer).unwrap_or_default())
}

#[track_caller]
fn post(at: SocketAddr, path: &str, body: &Value) -> Value {
    let (status, answer) = call(at, path, Some(&body.to_string()));
    assert_eq!(status, 200, "{path}: {answer}");
    answer
}

fn connect(at: SocketAddr, head: &str, body: &str) -> TcpStream {
    let mut stream = TcpStream::connect(at).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let length = body.len();
    write!(
        stream,
        "{head}\r\nhost: {at}\r\ncontent-length: {length}\r\n\r\n{body}"
    )
    .unwrap();
    stream
}

#[test]
#[ignore = "slow"]
fn repeated_command_is_carried_out_once() {
    let studio = Studio::new();
    let room = hall(&studio, "");
    let at = page(&room);
    let add =
        json!({ "id": "a1", "when": "mon 08:00", "announce": "bell", "zone": "Europe/Berlin" });
    let added = post(at, "schedule/add", &add);
    let id = &added["rules"][0];
    assert!(
        added["added"] == 1 && added["zone"] == "Europe/Berlin",
        "{added}"
    );
    let change = json!({ "rule": id, "when": "tue 09:00", "volume": 20, "label": "Quiet" });
    post(at, "schedule/change", &change);
    assert_eq!(post(at, "schedule/add", &add)["rules"], added["rules"]);

    // The clocks go forward on the last of these days.
    let (_, week) = call(at, "schedule?from=2030-03-25&days=7", None);
    assert_eq!(column(&week["rules"], "label"), ["Quiet"]);
    assert_eq!(column(&week["days"], "date")[6], "2030-03-31");
    let event = json!({ "at": "2030-03-26T09:00:00+01:00", "rule": id, "edge": "start" });
    assert_eq!(week["days"][1]["events"], json!([event]));
    for path in [
        "schedule/log",
        "schedule/log/own?limit=5",
        "schedule?from=9999-12-29&days=7",
        "schedule?from=-009999-01-01",
    ] {
        assert_eq!(call(at, path, None).0, 200, "{path}");
    }
}

#[test]
#[ignore = "slow"]
fn first_rule_from_an_unknown_zone_comes_with_a_warning() {
    let studio = Studio::new();
    let room = hall(&studio, "");
    let add = json!({ "when": "mon 08:00", "announce": "bell", "zone": "Mars/Olympus" });
    let added = post(page(&room), "schedule/add", &add);
    let warning = added["warnings"][0].as_str().unwrap();
    assert!(warning.contains("Mars/Olympus, is unknown here"), "{added}");
}

#[test]
#[ignore = "slow"]
fn invalid_requests_are_refused_with_a_reason() {
    let studio = Studio::new();
    let room = hall(&studio, "");
    for (path, body, status, reason) in [
        ("schedule?days=8", None, 400, "at most 7"),
        ("schedule?from=soon", None, 400, "from"),
        ("schedule/paint", Some("{}"), 404, "no such path"),
        ("schedule/add", Some("{"), 400, "EOF"),
        ("schedule/add", Some(r#"{"wen": "08:00"}"#), 400, "wen"),
        (
            "schedule/add",
            Some(r#"{"when": "08:00"}"#),
            400,
            "one of announce",
        ),
        (
            "schedule/add",
            Some(r#"{"when": "08:00", "announce": "gong"}"#),
            404,
            "gong",
        ),
        (
            "schedule/add",
            Some(r#"{"when": "08:00", "volume": 999}"#),
            400,
            "200",
        ),
        ("schedule/remove", Some("{}"), 400, "missing field `rules`"),
        (
            "schedule/zone",
            Some(r#"{"zone": "../../etc/passwd"}"#),
            400,
            "Europe/Berlin",
        ),
        (
            "schedule/day",
            Some(r#"{"type": "short", "days": []}"#),
            400,
            "needs days",
        ),
        ("schedule/silence", Some("{}"), 400, "missing field `on`"),
        (
            "schedule/time",
            Some(r#"{"unix_ms": 9000000000000000000}"#),
            400,
            "unix_ms",
        ),
        ("schedule/time", Some(r#"{"unix_ms": -1}"#), 400, ""),
        (
            "schedule/import?days=daily",
            Some("time,sound\n8:00,gong\n"),
            400,
            "line 2",
        ),
        ("schedule/holidays", Some("no calendar"), 400, ""),
        ("schedule/holidays?map=Early", Some(""), 400, "TITLE=TYPE"),
        ("alarm", Some(r#"{"volume": 999}"#), 400, "200"),
    ] {
        let (answered, answer) = call(page(&room), path, body);
        let is_explained = answer["error"]
            .as_str()
            .is_some_and(|why| why.contains(reason));
        assert!(
            answered == status && is_explained,
            "{path} {body:?}: {answered} {answer}"
        );
    }
    assert_eq!(timetable(&studio)["zone"], Value::Null);
}

#[test]
fn forms_and_other_sites_change_nothing() {
    let studio = Studio::new();
    let room = hall(&studio, "");
    for (path, body) in CHANGES {
        for (header, status) in [
            ("content-type: text/plain", 415),
            ("origin: http://example.org", 403),
        ] {
            let head = format!("POST /api/v1/{path} HTTP/1.0\r\n{header}");
            let mut answer = String::new();
            connect(page(&room), &head, body)
                .read_to_string(&mut answer)
                .unwrap();
            assert!(
                answer.starts_with(&format!("HTTP/1.0 {status}")),
                "{path}: {answer}"
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn guests_can_only_read() {
    let studio = Studio::new();
    studio.run("key").exits(0);
    let room = hall(&studio, "");
    let at = page(&room);
    assert_eq!(call(at, "schedule", None).0, 401);
    studio.run("site guests on").exits(0);
    wait_until("guests to be admitted", || {
        call(at, "schedule", None).0 == 200
    });
    for path in ["schedule", "schedule/log", "schedule/export"] {
        assert_eq!(call(at, path, None).0, 200, "{path}");
    }
    for (path, body) in CHANGES {
        let (status, answer) = call(at, path, Some(body));
        assert_eq!(status, 403, "{path}: {answer}");
    }
}

#[test]
#[ignore = "slow"]
fn site_event_follows_the_rules_the_alarm_and_the_clock() {
    let studio = Studio::new();
    let room = hall(&studio, "--clock untrusted");
    let at = page(&room);
    let events = BufReader::new(connect(at, "GET /api/v1/events?site HTTP/1.0", ""));
    let mut states = events.lines().filter_map(|line| {
        let event: Value = serde_json::from_str(line.unwrap().strip_prefix("data: ")?).unwrap();
        event.get("timetable").cloned()
    });
    let first = states.next().unwrap();
    assert_eq!(
        first["clock"],
        json!({ "trusted": false, "source": "untrusted" })
    );
    post(
        at,
        "schedule/add",
        &json!({ "when": "2090-01-01 08:00", "announce": "bell" }),
    );
    let added = states.find(|state| state["rules"] == 1).unwrap();
    assert_ne!(added["revision"], first["revision"]);
    post(at, "alarm", &json!({}));
    states
        .find(|state| state["alarm"]["sound"] == "siren")
        .unwrap();
    post(
        at,
        "schedule/time",
        &json!({ "unix_ms": 1_900_000_000_000_u64 }),
    );
    states
        .find(|state| state["clock"]["source"] == "staff")
        .unwrap();
}

#[test]
#[ignore = "slow"]
fn full_timetable_is_listed_and_refuses_more() {
    let studio = Studio::new();
    let room = hall(&studio, "");
    let at = page(&room);
    let rows = (0..2_500).map(|n| format!("{:02}:{:02}:{:02}\n", n / 120, n / 2 % 60, n % 2 * 30));
    let sheet = format!("time\n{}", String::from_iter(rows));
    let (_, imported) = call(at, "schedule/import?days=2090-01-01", Some(&sheet));
    assert_eq!(imported["added"], 2_500, "{imported}");
    let (_, shown) = call(at, "schedule?from=2090-01-01", None);
    let day = &shown["days"][0];
    assert_eq!(
        (column(&day["events"], "at").len(), &day["more"]),
        (500, &json!(2_000))
    );
    studio
        .run("schedule add 23:00 --announce bell")
        .exits(1)
        .says(&["2500"]);
    let rules = column(&shown["rules"], "id");
    assert_eq!(
        post(at, "schedule/remove", &json!({ "rules": rules }))["others"],
        0
    );
}
