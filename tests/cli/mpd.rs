//! The MPD server's answers to bad requests.
//!
//! Real clients are tested in `tests/lan/apps`.

use std::io::{Read, Write};
use std::net::TcpStream;

use testkit::{Studio, TIMEOUT};

use crate::scene::{api, studio_with};

/// Sends `text` and returns all that the server says until it disconnects.
fn say(studio: &Studio, text: &str) -> String {
    let mut stream = TcpStream::connect(api(studio)).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(text.as_bytes()).unwrap();
    let mut said = Vec::new();
    // A connection that was closed with something unread ends with an error.
    let _reset = stream.read_to_end(&mut said);
    String::from_utf8(said).unwrap()
}

#[test]
fn other_protocols_are_disconnected_and_unsupported_commands_get_errors() {
    let studio = &studio_with(&[("a", 440)]);
    let sender = studio.start(&format!("send a.wav --mpd {} --events -", api(studio)));
    sender.wait_event("track");
    let said = say(studio, "POST / HTTP/1.1\r\nhost: a\r\n\r\nnext\n");
    assert!(["", "OK MPD 0.23.5\n"].contains(&&*said), "{said}");
    let said = say(
        studio,
        "add http://127.0.0.1:1/a.mp3\nadd /etc/passwd\nlsinfo /etc\nupdate\nidle\nping\n",
    );
    let lines: Vec<&str> = said.lines().collect();
    let [greeting, url, path, folder, update] = lines[..] else {
        panic!("{said}");
    };
    assert_eq!(greeting, "OK MPD 0.23.5");
    assert!(
        url.starts_with("ACK [50@0] {add} ") && url.contains("lanradio add"),
        "{url}"
    );
    assert!(path.starts_with("ACK [50@0] {add} ") && folder.starts_with("ACK [50@0] {lsinfo} "));
    assert!(update.starts_with("ACK [5@0] {} "), "{update}");
    let status = say(
        studio,
        "command_list_ok_begin\nping\nplay 9\nping\ncommand_list_end\nclose\n",
    );
    assert!(status.contains("\nlist_OK\nACK [2@1] {play} "), "{status}");
    let taken = studio.run(&format!("listen --mpd {}", api(studio)));
    taken.exits(1).says(&["--mpd"]);
}
