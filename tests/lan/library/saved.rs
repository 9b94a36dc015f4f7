//! Saved radios on a network whose last host also has a public address, and so stands in for the internet.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};
use std::thread;

use testkit::sound::{tone, wav};
use testkit::{Lan, Process, ip_inside, wait_until};

const PUBLIC: &str = "11.0.0.1";

/// Two hosts and an HTTP server, which reports the path of each request on the channel. `/inside` redirects to its private address.
fn with_server() -> (Lan, Receiver<String>) {
    let lan = Lan::new(3);
    ip_inside(
        &lan.hosts[2].namespace,
        &["addr", "add", PUBLIC, "dev", "lan0"],
    );
    // The route needs a gateway. With only a device, it would share its next hop with the hosts' multicast route, and Linux would refuse
    // a TCP connection whenever that next hop had a multicast packet's route in its cache.
    let gateway = lan.hosts[2].ip.to_string();
    for host in &lan.hosts[..2] {
        ip_inside(&host.namespace, &["route", "add", PUBLIC, "via", &gateway]);
    }
    lan.wait_links();
    let listener = lan.hosts[2].enter(|| TcpListener::bind("0.0.0.0:80").unwrap());
    let private = lan.hosts[2].ip;
    let (to, requests) = channel();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok);
            let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            let path = head[0].split(' ').nth(1).unwrap().to_owned();
            let response = match path.as_str() {
                "/inside" => {
                    format!("HTTP/1.0 302 Found\r\nLocation: http://{private}/secret\r\n\r\n")
                        .into_bytes()
                }
                _ => [
                    b"ICY 200 OK\r\n\r\n".to_vec(),
                    wav(48_000, &tone(1_000, 440.0).repeat(120), &[]),
                ]
                .concat(),
            };
            drop(to.send(path));
            thread::spawn(move || {
                client
                    .write_all(&response)
                    .and_then(|()| client.read(&mut [0]))
            });
        }
    });
    (lan, requests)
}

fn room(lan: &Lan, host: usize, flags: &[&str]) -> Process {
    let arguments = [&["listen", "--output", "null"], flags].concat();
    let room = lan.start_with(host, &format!("room-{host}"), &arguments, |command| {
        command.env("no_proxy", "*");
    });
    wait_until("the room to answer", || {
        !lan.run(host, "radio").stdout.is_empty()
    });
    room
}

#[test]
fn public_radio_plays_but_cannot_redirect_to_a_private_address() {
    let (lan, requests) = with_server();
    let room = room(&lan, 0, &[]);
    for name in ["inside", "live"] {
        lan.run(0, &format!("radio add {name} http://{PUBLIC}/{name}"))
            .exits(0);
    }
    // The refusal may come before or after the command has been answered.
    let said = lan.run(0, "radio play inside").stderr;
    wait_until("the refusal", || {
        (room.stderr() + &said).contains("--allow-private-addresses")
    });
    lan.run(0, "radio play live").exits(0);
    room.wait_event_that("track", |track| track["title"] == "live");
    let paths: Vec<_> = requests.try_iter().collect();
    assert!(
        paths.contains(&"/inside".into()) && !paths.contains(&"/secret".into()),
        "{paths:?}"
    );
}

#[test]
fn node_with_the_flag_follows_a_redirect_to_a_private_address() {
    let (lan, requests) = with_server();
    let room = room(&lan, 0, &["--allow-private-addresses"]);
    lan.run(1, &format!("radio add FM http://{PUBLIC}/inside"))
        .exits(0);
    lan.run(1, "radio play fm").exits(0);
    room.wait_event_that("track", |track| track["title"] == "FM");
    assert!(requests.try_iter().any(|path| path == "/secret"));
}

#[test]
fn public_address_of_the_node_itself_is_refused() {
    let (lan, requests) = with_server();
    let _room = room(&lan, 2, &[]);
    lan.run(2, &format!("radio play http://{PUBLIC}/live"))
        .exits(1)
        .says(&["--allow-private-addresses"]);
    assert!(requests.try_recv().is_err());
}
