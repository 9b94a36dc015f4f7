//! The web page under other names: behind nginx with the manual's configuration, and in the resolver's search domains.

use std::fs;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::Command;

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Host, Lan, Process, TIMEOUT, binary, wait_until};

use super::{listener, text};
use crate::page::browser::Browser;

const MANUAL: &str = include_str!("../../../docs/operate/security.md");
/// The host name in the manual.
const NAME: &str = "music.example.org";

#[test]
fn phones_behind_nginx_are_separate_guests_and_get_events_at_once() {
    let lan = Lan::new(3);
    let _room = room(&lan);
    let _nginx = nginx(&lan);
    let at = (lan.hosts[0].ip, 80);
    let ask = |phone: usize, request: &str, body: &[u8]| {
        let head = format!("{request} HTTP/1.1\r\nHost: {NAME}\r\nOrigin: http://{NAME}");
        fetch(&lan.hosts[phone], at, &head, body)
    };
    // nginx refuses more than 1 MB by default.
    let song = wav(48_000, &tone(1_000, 440.0).repeat(60), &[]);
    assert!(song.len() > 1 << 20);
    let (status, body) = ask(1, "POST /api/v1/songs?name=upload.wav", &song);
    assert_eq!(status, 200, "{body}");
    wait_until("the upload to play", || {
        ask(1, "GET /api/v1/queue", b"").1.contains("upload")
    });
    lan.run(0, "pause").exits(0);
    lan.run(0, "site guests wishes").exits(0);
    lan.run(0, "site wish-limit 1").exits(0);

    for request in [
        "POST /api/v1/next",
        "POST /stop",
        "POST /library/rescan",
        "GET /library/manifest",
    ] {
        assert_eq!(ask(1, request, b"").0, 403, "{request}");
    }
    for (phone, song, is_granted) in [(1, "red", true), (1, "blue", false), (2, "blue", true)] {
        let wish = format!(r#"{{"find": "{song}"}}"#);
        let (status, body) = ask(phone, "POST /api/v1/enqueue", wish.as_bytes());
        assert_eq!(status == 200, is_granted, "{phone} {song}: {body}");
    }

    let dir = lan.dir.to_path_buf();
    lan.hosts[1].enter(move || {
        let page = Browser::open(&dir, &format!("http://{}/", at.0));
        page.shows("#title", &["upload"]);
        page.shows("#songs b", &["red", "blue"]);
        page.wait("$('.invitation') && !$('.skip')");
    });
}

#[test]
fn passwords_work_behind_nginx() {
    let lan = Lan::new(2);
    lan.lock();
    let _room = room(&lan);
    let _nginx = nginx(&lan);
    let at = (lan.hosts[0].ip, 80);
    let me = |password: &str| {
        let head =
            format!("GET /api/v1/me HTTP/1.1\r\nHost: {NAME}\r\nAuthorization: Bearer {password}");
        let (status, body) = fetch(&lan.hosts[1], at, &head, b"");
        (status, serde_json::from_str::<Value>(&body).unwrap())
    };
    assert_eq!(me("wrong").0, 401);
    assert_eq!(me(&text(lan.run(0, "key api").exits(0))).1["role"], "staff");

    let password = text(lan.run(0, "key page").exits(0));
    let dir = lan.dir.to_path_buf();
    lan.hosts[1].enter(move || {
        let page = Browser::open(&dir, &format!("http://{}/#key={password}", at.0));
        page.tap("Settings");
        page.tap("Guests can wish for songs");
        page.answer("Guest networks", "10.88.0.0/24, fd00:88::/64");
    });
    let site: Value = serde_json::from_str(&text(lan.run(0, "rooms --json").exits(0))).unwrap();
    assert_eq!(
        site["guest_networks"],
        serde_json::json!(["10.88.0.0/24", "fd00:88::/64"])
    );
}

#[test]
fn page_behind_https_stays_and_retries_while_its_node_is_down() {
    let lan = Lan::new(2);
    let bar = room(&lan);
    let _terrace = listener(&lan, 1, "terrace", "");
    let [key, certificate] = ["key.pem", "certificate.pem"].map(|name| lan.path(name));
    let request = format!("req -x509 -newkey rsa:2048 -nodes -subj /CN={NAME}");
    let files = ["-keyout", &key, "-out", &certificate];
    testkit::run(Command::new("openssl").args(request.split(' ')).args(files));
    let _nginx = nginx_with(
        &lan,
        &format!("listen 443 ssl; ssl_certificate {certificate}; ssl_certificate_key {key};"),
    );
    let (dir, ip) = (lan.dir.to_path_buf(), lan.hosts[0].ip);
    let page = lan.hosts[1].enter(move || {
        let page = Browser::open(&dir, "about:blank");
        let ignore = serde_json::json!({ "ignore": true });
        page.devtools("Security.setIgnoreCertificateErrors", &ignore);
        page.visit(&format!("https://{ip}/#/rooms"));
        page.wait("window.isSamePage = $('main').textContent.includes('terrace')");
        bar.kill();
        let outage = "Cannot reach the computer that serves this page. Trying again…";
        page.shows("#outage", &[outage]);
        page
    });
    let _bar = listener(&lan, 0, "bar", "");
    lan.hosts[1].enter(move || {
        page.wait("window.isSamePage && !$('#outage')");
    });
}

#[test]
fn own_name_works_in_a_search_domain_that_arrives_after_the_start() {
    let lan = Lan::new(2);
    let settings = lan.path("resolv.conf");
    fs::write(&settings, "").unwrap();
    let script = r#"mount --bind "$1" /etc/resolv.conf && hostname kitchen && exec "$2" listen --output null"#;
    let arguments = [
        "--mount",
        "--uts",
        "sh",
        "-c",
        script,
        "sh",
        &settings,
        binary(),
    ];
    let room = lan.start_tool(0, "kitchen", "unshare", &arguments);
    room.wait_stderr("to control the music");
    let open = |path: &str, name: &str| {
        let head = format!("GET {path} HTTP/1.1\r\nHost: {name}:7777\r\nAccept: text/html,*/*");
        fetch(&lan.hosts[1], (lan.hosts[0].ip, 7_777), &head, b"")
    };
    assert_eq!(open("/", "kitchen.fritz.box").0, 421);
    fs::write(&settings, "# search example.org\nsearch home fritz.box.\n").unwrap();
    for (name, status) in [
        ("kitchen.fritz.box", 200),
        ("Kitchen.home", 200),
        ("attic.fritz.box", 421),
        ("kitchen.example.org", 421),
    ] {
        assert_eq!(open("/", name).0, status, "{name}");
    }

    let (_, page) = open("/", "<b>.example.org");
    assert!(
        page.contains("--http-name &lt;b>.example.org") && !page.contains("<b>"),
        "{page}"
    );
    let (_, error) = open("/api/v1/queue", "example.org");
    assert_eq!(
        serde_json::from_str::<Value>(&error).unwrap()["code"],
        "unknown_host"
    );
}

/// Starts a room on the first host, with the songs `red` and `blue`.
fn room(lan: &Lan) -> Process {
    let music = lan.path("music");
    fs::create_dir(&music).unwrap();
    for (name, hz) in [("red", 440.0), ("blue", 660.0)] {
        let song = wav(48_000, &tone(2_000, hz), &[]);
        fs::write(format!("{music}/{name}.wav"), song).unwrap();
    }
    let room = listener(
        lan,
        0,
        "bar",
        &format!("--library {music} --http-name {NAME}"),
    );
    wait_until("the library", || {
        String::from_utf8_lossy(&lan.run(0, "rooms --json").stdout).contains(r#""songs":2"#)
    });
    room
}

/// Starts nginx on the first host, with the manual's `server` block and otherwise its defaults.
fn nginx(lan: &Lan) -> Process {
    nginx_with(lan, "")
}

/// Like [`nginx`], with further directives in the `server` block.
fn nginx_with(lan: &Lan, directives: &str) -> Process {
    let (_, rest) = MANUAL.split_once("```nginx\n").unwrap();
    let (server, _) = rest.split_once("```").unwrap();
    let server = server.replace("listen 80;", &format!("listen 80; {directives}"));
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        .map(|kind| format!("{kind}_temp_path {};", lan.path(kind)))
        .concat();
    let [file, pid] = ["nginx.conf", "nginx.pid"].map(|name| lan.path(name));
    // Without workers, no process outlives the test.
    let settings = format!(
        "user root; daemon off; master_process off; pid {pid}; events {{}} http {{ access_log off; {temporary} {server} }}"
    );
    fs::write(&file, settings).unwrap();
    let nginx = lan.start_tool(
        0,
        "nginx",
        "/usr/sbin/nginx",
        &["-e", "stderr", "-c", &file],
    );
    let at = (lan.hosts[0].ip, 80);
    wait_until("nginx to listen", || {
        lan.hosts[1].enter(move || TcpStream::connect(at).is_ok())
    });
    nginx
}

/// Sends a request, and returns the status and the body of the response.
fn fetch(phone: &Host, at: (Ipv4Addr, u16), head: &str, body: &[u8]) -> (u16, String) {
    let mut stream = phone.enter(move || TcpStream::connect(at).unwrap());
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let length = body.len();
    write!(
        stream,
        "{head}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n"
    )
    .unwrap();
    stream.write_all(body).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let (_, body) = response.split_once("\r\n\r\n").unwrap();
    (response[9..12].parse().unwrap(), body.into())
}
