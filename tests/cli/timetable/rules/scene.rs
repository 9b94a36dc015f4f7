//! The set-up and the queries that the tests of the commands and the routes share.

use std::net::SocketAddr;

use serde_json::Value;
use testkit::{Process, Studio};

/// Starts a room named hall with a trusted clock, unless `flags` say otherwise.
pub(super) fn hall(studio: &Studio, flags: &str) -> Process {
    let clock = if flags.contains("--clock") {
        ""
    } else {
        "--clock trusted"
    };
    let name = if flags.contains("--name") {
        ""
    } else {
        "--name hall"
    };
    studio.listener(&format!(
        "listen --output null --events - --page 127.0.0.1:0 {name} {clock} {flags}"
    ))
}

/// The address of a room's web page.
pub(super) fn page(room: &Process) -> SocketAddr {
    let page = room.page();
    let address = page.trim_start_matches("http://").split('/').next();
    address.unwrap().parse().unwrap()
}

#[track_caller]
pub(super) fn text(studio: &Studio, line: &str) -> String {
    String::from_utf8(studio.run(line).exits(0).stdout).unwrap()
}

#[track_caller]
pub(super) fn timetable(studio: &Studio) -> Value {
    serde_json::from_str(&text(studio, "schedule --json")).unwrap()
}

/// One field of each item of a list.
pub(super) fn column<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    let items = list.as_array().unwrap().iter();
    items
        .map(|item| item[field].as_str().unwrap_or(""))
        .collect()
}
