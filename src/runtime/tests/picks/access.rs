//! The guarded routes, for clients on each kind of network, with and without a proxy.
//!
//! One route stands for each permission. The server's tests check the permission of every command.

use std::net::SocketAddr;

use serde_json::{Value, json};

use super::super::{Flags, Id, World, looped};
use super::on_air;
use lanradio_core::site::{Edit, GuestMode};

const GUEST_NETWORKS: &str = r#"{"networks": ["172.16.88.0/24", "10.0.88.0/24"]}"#;

/// A client's address, its `X-Forwarded-For`, and its roles while guests are off and on. A node runs at 10.0.0.1 and at 10.0.0.2, and
/// 172.16.0.0/16 is behind a router.
const CLIENTS: [(&str, Option<&str>, [&str; 2]); 12] = [
    ("10.0.0.99", None, ["staff", "guest"]),
    ("172.16.1.5", None, ["viewer", "viewer"]),
    ("172.16.88.5", None, ["viewer", "guest"]),
    ("10.0.88.5", None, ["viewer", "guest"]),
    ("127.0.0.1", Some("10.0.0.99"), ["staff", "guest"]),
    ("127.0.0.1", Some("127.0.0.1"), ["staff", "guest"]),
    ("127.0.0.1", Some("172.16.88.5"), ["viewer", "guest"]),
    ("10.0.0.1", Some("10.0.0.2"), ["staff", "guest"]),
    ("10.0.0.2", Some("10.0.0.99"), ["staff", "guest"]),
    ("172.16.88.5", Some("10.0.0.1"), ["viewer", "guest"]),
    ("172.16.1.5", Some("172.16.88.5"), ["viewer", "viewer"]),
    ("172.16.1.5", Some("127.0.0.1"), ["viewer", "viewer"]),
];

/// A route, its body, and the roles that may use it. None of the clients is a computer of the site.
const ROUTES: [(&str, &str, &str); 8] = [
    ("/api/v1/enqueue", r#"{"find": "x"}"#, "staff guest"),
    (
        "/api/v1/stations/-/enqueue",
        r#"{"find": "y"}"#,
        "staff guest",
    ),
    ("/api/v1/resume", "{}", "staff"),
    ("/api/v1/stations/-/resume", "{}", "staff"),
    ("/api/v1/site/networks", GUEST_NETWORKS, "staff"),
    ("/api/v1/site/sign-out", r#"{"sign_in": "ff"}"#, "staff"),
    ("/api/v1/alarm/clear", "{}", "staff"),
    ("/stop", "", ""),
];

#[test]
fn each_client_may_use_exactly_the_routes_of_its_role() {
    let (mut world, hall, bar, _) = on_air(600, &looped());
    let here = ("127.0.0.1", None);
    let (status, _) = ask(
        &mut world,
        bar,
        here,
        "/api/v1/site/networks",
        Some(GUEST_NETWORKS),
    );
    assert_eq!(status, 200);
    for (column, mode) in [GuestMode::Off, GuestMode::Wishes].into_iter().enumerate() {
        world.edit_site(bar, Edit::Guests(mode)).unwrap();
        assert_eq!(
            ask(&mut world, hall, here, "/api/v1/me", None).1["role"],
            "staff"
        );
        for (from, forwarded_for, roles) in CLIENTS {
            let client = (from, forwarded_for);
            let (_, me) = ask(&mut world, hall, client, "/api/v1/me", None);
            assert_eq!(me["role"], roles[column], "{client:?} {mode:?}");
            for (path, body, allowed) in ROUTES {
                let (status, response) = ask(&mut world, hall, client, path, Some(body));
                assert_eq!(
                    status != 403,
                    allowed.contains(roles[column]),
                    "{client:?} {mode:?} {path}: {response}"
                );
            }
        }
    }
}

#[test]
fn guest_network_is_admitted_only_while_it_is_listed_and_a_viewer_learns_why() {
    let (mut world, hall, ..) = on_air(600, &looped());
    let phone = ("172.16.88.5", None);
    let listed = vec!["172.16.88.0/24".parse().unwrap()];
    for (edit, role, network, why) in [
        (
            Edit::Guests(GuestMode::Wishes),
            "viewer",
            "other",
            "site networks",
        ),
        (
            Edit::GuestNetworks(listed),
            "guest",
            "guest",
            "only add songs",
        ),
        (
            Edit::Guests(GuestMode::Off),
            "viewer",
            "guest",
            "turned off",
        ),
        (
            Edit::GuestNetworks(Vec::new()),
            "viewer",
            "other",
            "site networks",
        ),
    ] {
        world.edit_site(hall, edit).unwrap();
        let (_, me) = ask(&mut world, hall, phone, "/api/v1/me", None);
        assert_eq!(
            [&me["role"], &me["network"], &me["address"]],
            [role, network, phone.0]
        );
        let (_, refusal) = ask(&mut world, hall, phone, "/api/v1/next", Some("{}"));
        assert!(
            refusal["error"].as_str().unwrap().contains(why),
            "{refusal}"
        );
    }
}

#[test]
fn guest_network_that_would_lock_every_phone_out_is_refused() {
    let (mut world, hall, ..) = on_air(600, &looped());
    for (from, network) in [
        ("10.0.0.99", "10.0.0.0/24"),
        ("10.0.0.99", "10.0.0.64/26"),
        ("127.0.0.1", "10.0.0.0/8"),
        ("127.0.0.1", "0.0.0.0/0"),
    ] {
        let body = json!({ "networks": ["172.16.88.0/24", network] }).to_string();
        let path = "/api/v1/site/networks";
        let (status, refusal) = ask(&mut world, hall, (from, None), path, Some(&body));
        assert_eq!(status, 409, "{network}");
        assert!(refusal["error"].as_str().unwrap().starts_with(network));
    }
    let (_, site) = ask(&mut world, hall, ("10.0.0.99", None), "/api/v1/site", None);
    assert_eq!(site["guest_networks"], json!([]));
}

#[test]
fn client_that_is_not_local_reads_nothing_until_its_network_is_listed() {
    let (mut world, hall, ..) = on_air(600, &looped());
    let far = ("172.16.88.5", None);
    let paths = "/stream.opus /metrics /status /programme /plan/00 /api/v1/events /api/v1/queue /api/v1/site \
        /api/v1/schedule /api/v1/library /api/v1/site/export";
    for path in paths.split_whitespace() {
        let (status, refusal) = ask(&mut world, hall, far, path, None);
        assert_eq!(status, 403, "{path}");
        let why = refusal["error"].as_str().unwrap();
        assert!(why.contains("site networks") && why.contains("--page"));
    }
    assert_eq!(
        ask(&mut world, hall, far, "/api/v1/me", None).1["may_read"],
        false
    );

    let listed = vec!["172.16.88.0/24".parse().unwrap()];
    world.edit_site(hall, Edit::GuestNetworks(listed)).unwrap();
    assert_eq!(
        ask(&mut world, hall, far, "/api/v1/me", None).1["may_read"],
        true
    );
    assert_eq!(ask(&mut world, hall, far, "/api/v1/site", None).0, 200);
}

#[test]
fn computer_behind_a_router_is_admitted_while_it_runs_a_node() {
    let (mut world, hall, ..) = on_air(600, &looped());
    let far = ("172.16.1.5", None);
    assert_eq!(ask(&mut world, hall, far, "/status", None).0, 403);
    let flags = Flags {
        computer: Some(far.0.parse().unwrap()),
        ..Flags::default()
    };
    world.listen("annex", &flags);
    world.run(3.0);
    assert_eq!(ask(&mut world, hall, far, "/status", None).0, 200);
}

#[test]
fn only_a_proxy_on_the_same_computer_tells_guests_apart() {
    let (mut world, hall, ..) = on_air(600, &looped());
    world
        .edit_site(hall, Edit::Guests(GuestMode::Wishes))
        .unwrap();
    world.edit_site(hall, Edit::WishLimit(1)).unwrap();
    for (client, song, is_granted) in [
        (("127.0.0.1", Some("10.0.0.50")), "x", true),
        (("127.0.0.1", Some("10.0.0.51")), "y", true),
        (("127.0.0.1", Some("10.0.0.52, 10.0.0.50")), "z", false),
        (("10.0.0.50", None), "z", false),
        (("10.0.0.50", Some("10.0.0.52")), "z", false),
        (("10.0.0.52", None), "z", true),
    ] {
        let wish = json!({ "find": song }).to_string();
        let (status, response) = ask(&mut world, hall, client, "/api/v1/enqueue", Some(&wish));
        assert_eq!(status == 200, is_granted, "{client:?}: {response}");
        world.run(1.0);
    }
}

fn ask(
    world: &mut World,
    node: Id,
    (from, forwarded_for): (&str, Option<&str>),
    path: &str,
    body: Option<&str>,
) -> (u16, Value) {
    let from = SocketAddr::new(from.parse().unwrap(), 40_000);
    world.fetch_forwarded((from, forwarded_for), node, path, body)
}
