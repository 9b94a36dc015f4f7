//! Tests of the tuner and its streams against servers on loopback. The bodies are numbered words instead of audio.

mod reach;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::path::PathBuf;
use std::sync::Arc;

use crossbeam_channel::{Receiver, unbounded};

use super::*;
use crate::base::address::shown;
use crate::sources::item::Item;
use lanradio_sys::thread;

const RADIO: &str = "ICY 200 OK";

struct Server {
    address: String,
    requests: Receiver<String>,
}

enum Reply {
    Close(Vec<u8>),
    /// Sends these bytes, and then nothing more.
    Stall(Vec<u8>),
}

impl Server {
    /// `answer` gets the target, the number of earlier requests for it, and the whole request.
    fn new(answer: impl Fn(&str, usize, &str) -> Reply + Send + 'static) -> Server {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let (to, requests) = unbounded();
        let serve = move || {
            let mut targets = Vec::<String>::new();
            let mut stalled = Vec::new();
            for mut client in listener.incoming().flatten() {
                let lines = BufReader::new(&client).lines().map_while(Result::ok);
                let lines: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
                let request = lines.join("\n") + "\n";
                let target = request.split(' ').nth(1).unwrap_or_default().to_owned();
                let earlier = targets.iter().filter(|old| **old == target).count();
                let reply = answer(&target, earlier, &request);
                targets.push(target);
                drop(to.send(request));
                let (Reply::Close(bytes) | Reply::Stall(bytes)) = &reply;
                drop(client.write_all(bytes));
                stalled.extend(matches!(reply, Reply::Stall(_)).then_some(client));
            }
        };
        thread::spawn("server", serve).unwrap();
        Server { address, requests }
    }

    fn item(&self, paths: &[&str]) -> Item {
        let mut addresses = paths.iter().map(|path| format!("{}{path}", self.address));
        Item {
            path: addresses.next().unwrap().into(),
            mirrors: addresses.collect(),
            ..Item::default()
        }
    }
}

fn response(head: &str, body: impl AsRef<[u8]>) -> Vec<u8> {
    [head.as_bytes(), b"\r\n\r\n", body.as_ref()].concat()
}

fn reply(head: &str, body: impl AsRef<[u8]>) -> Reply {
    Reply::Close(response(head, body))
}

fn file(body: impl AsRef<[u8]>) -> Reply {
    reply(
        &format!("HTTP/1.1 200 OK\r\nContent-Length: {}", body.as_ref().len()),
        body,
    )
}

fn redirect(location: &str) -> Reply {
    reply(&format!("HTTP/1.1 302 Found\r\nLocation: {location}"), "")
}

fn missing() -> Reply {
    reply("HTTP/1.1 404 Not Found", "")
}

/// Returns a range of kilobytes from a stream that never repeats.
fn audio(kilobytes: std::ops::Range<u32>) -> Vec<u8> {
    (kilobytes.start * 250..kilobytes.end * 250)
        .flat_map(u32::to_be_bytes)
        .collect()
}

fn tuner_with(item: &Item, variables: &[(&str, &str)]) -> (Tuner, Receiver<StreamEvent>) {
    let (to, news) = unbounded();
    let variable = |name: &str| {
        let found = variables.iter().find(|(set, _)| *set == name);
        found.map(|(_, value)| (*value).to_owned())
    };
    let listener: Listener = Arc::new(move |news| {
        drop(to.send(news));
        true
    });
    let mirrors = item.mirrors.iter().map(String::as_str);
    let wanted = (
        item.path.to_str().into_iter().chain(mirrors),
        item.title.as_deref(),
    );
    (
        Tuner::new(wanted, item.reach, variable, listener).unwrap(),
        news,
    )
}

fn tuner(item: &Item) -> Tuner {
    tuner_with(item, &[]).0
}

fn item(address: String) -> Item {
    PathBuf::from(address).into()
}

/// Asserts that the next stream starts with `expected`, and returns the rest of it.
#[track_caller]
fn plays(tuner: &mut Tuner, expected: &[u8]) -> Box<stream::Stream> {
    let Tuned::Stream(mut stream) = tuner.next().unwrap().unwrap() else {
        panic!("taken for HLS");
    };
    let mut found = vec![0; expected.len()];
    stream.read_exact(&mut found).unwrap();
    assert!(found == expected, "other bytes than expected");
    stream
}

#[track_caller]
fn plays_only(tuner: &mut Tuner, expected: &[u8]) {
    assert_eq!(plays(tuner, expected).read(&mut [0]).unwrap(), 0);
}

#[track_caller]
fn error_of(item: &Item) -> RadioError {
    tuner(item).find_map(Result::err).unwrap()
}

#[test]
fn passwords_and_tokens_are_not_shown() {
    assert_eq!(shown("https://me:secret@x:8/a%20b?token=1"), "x:8/a b");
    assert_eq!(shown("https://me:se/cr?e#t@x/a?token=1"), "x/a");
}

#[test]
fn redirects_carry_login_and_cookies_to_their_own_host_only() {
    let other = Server::new(|_, _, _| file(audio(0..2)));
    let elsewhere = other.address.replace("127.0.0.1", "localhost");
    let server = Server::new(move |target, _, _| match target {
        "/a/listen" => redirect("../my küche\r\nSet-Cookie: pass=1; Path=/"),
        "/my%20k%C3%BCche" => file("#EXTM3U\nlast\n"),
        "/last" => redirect(&elsewhere),
        _ => missing(),
    });
    let address = server.address.replace("//", "//me:p%40ss@") + "/a/listen";
    plays_only(&mut tuner(&item(address)), &audio(0..2));
    let secrets = |request: String| {
        ["Authorization: Basic bWU6cEBzcw==\n", "Cookie: pass=1\n"]
            .map(|line| request.contains(line))
    };
    let sent: Vec<_> = server
        .requests
        .try_iter()
        .chain(other.requests.try_iter())
        .map(secrets)
        .collect();
    assert_eq!(
        sent,
        [[true, false], [true, true], [true, true], [false, false]]
    );
}

#[test]
fn each_dead_end_has_its_own_error() {
    let server = Server::new(|target, _, _| match target {
        "/circle" => redirect("/circle"),
        "/to-file" => redirect("file:///etc/passwd"),
        "/local.m3u" => file("file:///etc/passwd\nC:\\a.mp3\n"),
        "/nested.m3u" => file("nested.m3u\n"),
        "/login.pls" => file("<html>Please log in</html>"),
        "/long.m3u" => file("#EXTM3U\n".repeat(1 << 20)),
        "/idle" => reply("HTTP/1.0 404 Not Found\r\nServer: Icecast 2.4.4", ""),
        "/full" => reply("ICY 401 Service Unavailable", ""),
        _ => file(""),
    });
    let error = |path| error_of(&server.item(&[path]));
    assert!(matches!(error("/circle"), RadioError::RedirectLoop));
    assert!(matches!(error("/to-file"), RadioError::BadRedirect));
    assert!(matches!(error("/local.m3u"), RadioError::EmptyPlaylist));
    assert!(matches!(error("/nested.m3u"), RadioError::TooManyPlaylists));
    assert!(matches!(error("/login.pls"), RadioError::WebPage));
    assert!(matches!(error("/long.m3u"), RadioError::EndlessPlaylist));
    assert!(matches!(error("/idle"), RadioError::OffAir));
    assert!(matches!(
        error("/full"),
        RadioError::Rejected { status: 401, .. }
    ));
    assert!(matches!(error("/empty"), RadioError::Empty));
}

#[test]
fn playlists_are_recognised_and_name_their_streams() {
    let server = Server::new(|target, _, _| match target {
        "/asx" => file(
            r#"<ASX><Entry><Title>A</Title><Ref href="mms://x/"/><Ref href="/live"/></Entry></ASX>"#,
        ),
        "/a.m3u8" => file("# our station\nlive\n"),
        "/named" => file("#EXTM3U\n#EXT-X-VERSION:3\n#EXTINF:-1,Jazz FM\nlive\n"),
        "/live" | "/live.m3u" => reply(
            "ICY 200 OK\r\nContent-Type: text/html\r\nicy-name: Own",
            audio(0..2),
        ),
        _ => missing(),
    });
    for (path, title, name) in [
        ("/asx", None, "A"),
        ("/a.m3u8", None, "Own"),
        ("/named", None, "Jazz FM"),
        ("/named", Some("Mine"), "Mine"),
        ("/live.m3u", None, "Own"),
    ] {
        let item = Item {
            title: title.map(Box::from),
            ..server.item(&[path])
        };
        assert_eq!(plays(&mut tuner(&item), &audio(0..2)).name(), name);
    }
}

#[test]
fn hls_is_live_unless_its_media_playlist_has_ended() {
    let server = Server::new(|target, _, _| match target {
        "/master" => file("#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\nrecording\n"),
        "/recording" => {
            file("#EXTM3U\n#EXT-X-TARGETDURATION:4\n#EXTINF:4,\na.ts\n#EXT-X-ENDLIST\n")
        }
        _ => file("#EXTM3U\n#EXT-X-TARGETDURATION:4\n#EXTINF:4,\na.ts\n"),
    });
    for (path, is_live) in [("/master", false), ("/recording", false), ("/live", true)] {
        let Some(Ok(Tuned::Hls(hls, _))) = tuner(&server.item(&[path])).next() else {
            panic!("{path} is not taken for HLS");
        };
        assert_eq!(
            (hls.address, hls.is_live),
            (server.address.clone() + path, is_live)
        );
    }
}

#[test]
fn proxy_forwards_http_and_tunnels_https() {
    let proxy = Server::new(|target, _, _| match target {
        "http://radio.invalid/a" => file(audio(0..2)),
        _ => reply("HTTP/1.1 403 Forbidden", ""),
    });
    let address = proxy.address.replace("//", "//me:p%40ss@");
    let through = |target: &str| tuner_with(&item(target.into()), &[("all_proxy", &address)]).0;
    plays_only(&mut through("http://radio.invalid/a"), &audio(0..2));
    let refused = through("https://radio.invalid/a").find_map(Result::err);
    assert!(matches!(refused, Some(RadioError::Proxy("all_proxy", _))));
    for start in ["GET http://radio.invalid/a ", "CONNECT radio.invalid:443 "] {
        let request = proxy.requests.try_recv().unwrap();
        assert!(request.starts_with(start), "{request}");
        assert!(
            request.contains("\nProxy-Authorization: Basic bWU6cEBzcw==\n"),
            "{request}"
        );
    }
}

#[test]
fn broken_file_resumes_with_or_without_ranges() {
    const HEAD: &str = "HTTP/1.1 200 OK\r\nContent-Length: 100000";
    let server = Server::new(|target, earlier, request| match (target, earlier) {
        (_, 0) => reply(HEAD, audio(0..70)),
        (_, 1) => reply(
            "HTTP/1.1 200 OK\r\nContent-Type: text/html",
            "Please log in",
        ),
        ("/ranges", _) if request.contains("Range: bytes=70000-\n") => reply(
            "HTTP/1.1 206 Partial\r\nContent-Range: bytes 70000-99999/100000",
            audio(70..100),
        ),
        ("/plain", _) => reply(HEAD, audio(0..100)),
        _ => missing(),
    });
    for path in ["/ranges", "/plain"] {
        plays_only(&mut tuner(&server.item(&[path])), &audio(0..100));
    }
}

#[test]
fn file_with_a_wrong_length_plays_once_and_whole() {
    let server = Server::new(|target, _, request| {
        if request.contains("Range") {
            reply("HTTP/1.1 416 Range Not Satisfiable", "")
        } else {
            reply(
                &format!("HTTP/1.1 200 OK\r\nContent-Length: {}", &target[1..]),
                audio(0..20),
            )
        }
    });
    for path in ["/15000", "/25000"] {
        plays_only(&mut tuner(&server.item(&[path])), &audio(0..20));
    }
}

#[test]
fn file_that_changes_on_the_server_is_not_mixed() {
    let server = Server::new(|_, earlier, _| {
        let from = 100 * earlier as u32;
        reply(
            "HTTP/1.1 200 OK\r\nContent-Length: 50000\r\nETag: a",
            audio(from..from + 20),
        )
    });
    let error = plays(&mut tuner(&server.item(&["/"])), &audio(0..20))
        .read(&mut [0])
        .unwrap_err();
    assert!(matches!(error.downcast(), Ok(RadioError::Changed)));
}

#[test]
fn radio_with_a_made_up_length_continues_live() {
    let server = Server::new(|_, earlier, _| {
        let body = if earlier == 0 {
            audio(0..20)
        } else {
            audio(100..120)
        };
        reply("HTTP/1.1 200 OK\r\nContent-Length: 54000000", body)
    });
    let (mut tuner, news) = tuner_with(&server.item(&["/"]), &[]);
    assert!(plays(&mut tuner, &[audio(0..20), audio(100..120)].concat()).is_radio());
    assert!(news.try_iter().any(|news| news == StreamEvent::Live));
}

#[test]
#[ignore = "slow"]
fn mirror_with_the_same_bytes_takes_over_seamlessly_from_a_server_that_only_repeats_itself() {
    let server = Server::new(|target, earlier, _| match (target, earlier) {
        ("/one", 0) => reply("ICY 200 OK\r\nicy-name: One", audio(0..20)),
        ("/one", _) => Reply::Stall(response(RADIO, audio(10..20))),
        ("/hangs", _) => Reply::Stall(Vec::new()),
        (_, _) => reply("ICY 200 OK\r\nicy-name: Two", audio(15..40)),
    });
    // Entries with different names are not treated as mirrors at first, so a slow machine cannot start with the wrong one.
    let list = format!(
        "#EXTM3U\n#EXTINF:-1,One\n{0}/one\n#EXTINF:-1,Dead\n{0}/hangs\n{0}/two\n",
        server.address
    );
    let lists = Server::new(move |_, _, _| file(&list));
    let (mut tuner, news) = tuner_with(&lists.item(&["/"]), &[]);
    plays(&mut tuner, &audio(0..40));
    let names = news.try_iter().filter_map(|news| match news {
        StreamEvent::Label(label) => Some(label.name),
        _ => None,
    });
    assert_eq!(names.collect::<Vec<_>>(), ["One", "Two"]);
}

#[test]
#[ignore = "slow"]
fn mirror_with_other_bytes_gets_a_new_decoder_on_the_same_connection() {
    let server = Server::new(|target, earlier, _| match (target, earlier) {
        ("/one", 0) => reply(RADIO, audio(0..20)),
        ("/two.m3u", _) => file("song\ntwo\n"),
        ("/song", _) => file(audio(50..60)),
        ("/two", 0) => reply(RADIO, audio(100..120)),
        _ => missing(),
    });
    let mut tuner = tuner(&server.item(&["/gone", "/one", "/two.m3u"]));
    plays_only(&mut tuner, &audio(0..20));
    plays(&mut tuner, &audio(100..120));
}

#[test]
fn mirror_of_a_file_plays_only_if_the_file_did_not() {
    let server = Server::new(|target, _, _| file(audio(if target == "/a" { 0..2 } else { 2..4 })));
    let item = server.item(&["/a", "/b"]);
    let (mut played, mut refused) = (tuner(&item), tuner(&item));
    plays_only(&mut played, &audio(0..2));
    played.skip_mirrors();
    assert!(played.next().is_none());
    plays(&mut refused, &audio(0..2));
    plays_only(&mut refused, &audio(2..4));
}

#[test]
fn dead_mirrors_are_asked_once_in_a_pass() {
    let server = Server::new(|_, _, _| missing());
    let list = format!("{0}/a\n{0}/b\n{0}/c\n", server.address);
    let lists = Server::new(move |_, _, _| file(&list));
    assert!(tuner(&lists.item(&["/"])).all(|tuned| tuned.is_err()));
    assert_eq!(server.requests.len(), 3);
}
