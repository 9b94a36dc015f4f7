//! The rights of a phone that restores a backup.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use testkit::{Studio, TIMEOUT};

#[test]
fn restore_that_turns_guests_on_runs_to_its_end_and_then_takes_the_rights_of_its_phone() {
    let studio = Studio::new();
    let bar = studio.listener("listen --output null --name bar --resident");
    studio.run("site guests wishes").exits(0);
    studio.run("site export backup.json").exits(0);
    studio.run("site guests off").exits(0);
    let backup = fs::read_to_string(studio.path("backup.json")).unwrap();
    let page = bar.page();
    let at = page.trim_start_matches("http://").trim_end_matches('/');
    // A forwarded request counts as that of a phone, although it comes from this computer.
    let restore = || {
        let mut stream = TcpStream::connect(at).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        let request = format!(
            "POST /api/v1/site/import HTTP/1.1\r\nHost: {at}\r\nX-Forwarded-For: 127.0.0.9\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{backup}",
            backup.len()
        );
        stream.write_all(request.as_bytes()).unwrap();
        let mut status = [0; 12];
        stream.read_exact(&mut status).unwrap();
        String::from_utf8(status.into()).unwrap()
    };
    assert_eq!([restore(), restore()], ["HTTP/1.1 200", "HTTP/1.1 403"]);
}
