//! A mock internet radio that is slow to answer, and plays the high tone.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::thread::{sleep, spawn};
use std::time::Duration;

use testkit::Lan;

use crate::ear::Pitch;
use crate::music;

const DELAY: Duration = Duration::from_millis(500);
/// A second of 128 kbit/s.
const SECOND_BYTES: usize = 16_000;
/// The first two frames, which hold the encoder's delay: 23 ms of silence that a broadcast in progress does not have.
const DELAY_BYTES: usize = 2 * 384;
/// Like Icecast, it sends the first seconds at once.
const BURST_S: usize = 4;

/// Starts the radio on a host of the network, and returns its address.
pub(crate) fn start(lan: &Lan, host: usize) -> String {
    let input = format!("-f lavfi -i sine={}:d=30:r=48000", Pitch::High.hz());
    // Without headers and without a reservoir, the stream can begin at any frame.
    let format = "-ac 2 -b:a 128k -write_xing 0 -id3v2_version 0 -reservoir 0";
    music::ffmpeg(&lan.dir, &format!("{input} {format} radio.mp3"));
    let sound = std::fs::read(lan.path("radio.mp3"))
        .unwrap()
        .split_off(DELAY_BYTES);
    let ip = lan.hosts[host].ip;
    let listener = lan.hosts[host].enter(move || TcpListener::bind((ip, 0)).unwrap());
    let address = format!("http://{}/radio", listener.local_addr().unwrap());
    spawn(move || {
        for client in listener.incoming().map_while(Result::ok) {
            let sound = sound.clone();
            spawn(move || play(client, &sound));
        }
    });
    address
}

fn play(mut client: TcpStream, sound: &[u8]) -> io::Result<()> {
    let mut request = BufReader::new(&client).lines().map_while(Result::ok);
    request.find(String::is_empty);
    sleep(DELAY);
    client.write_all(b"HTTP/1.0 200 OK\r\nContent-Type: audio/mpeg\r\nicy-name: Mock\r\n\r\n")?;
    for (second, piece) in sound.chunks(SECOND_BYTES).enumerate() {
        if second >= BURST_S {
            sleep(Duration::from_secs(1));
        }
        client.write_all(piece)?;
    }
    Ok(())
}
