//! The RTP stream of another program on a sound device.

use std::thread;
use std::time::{Duration, Instant};

use lanradio::media::opus::{Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES};
use testkit::network::heckle;
use testkit::recording::song::{self, Playback};
use testkit::{Studio, named};

use crate::sound::start;
use testkit::sound_server::Server;

/// Sends the song in real time as 20 ms packets of source 9, then an RTCP BYE.
pub(super) fn send(studio: &Studio, seconds: usize) {
    let samples: Vec<f32> = song::samples(seconds)
        .iter()
        .map(|sample| f32::from(*sample) / 32_768.0)
        .collect();
    let mut encoder = Encoder::new(EncoderConfig::default()).unwrap();
    let mut payload = [0; MAX_PACKET_BYTES];
    let began = Instant::now();
    for (number, frame) in samples.as_chunks::<FRAME_VALUES>().0.iter().enumerate() {
        let number = number as u32;
        let length = encoder.encode(frame, &mut payload).unwrap();
        let mut packet = vec![0x80, 96];
        packet.extend((number as u16).to_be_bytes());
        packet.extend((number * 960).to_be_bytes());
        packet.extend([0, 0, 0, 9]);
        packet.extend(&payload[..length]);
        let due = began + Duration::from_millis(20) * number;
        thread::sleep(due.saturating_duration_since(Instant::now()));
        heckle(studio, studio.port, &packet);
    }
    heckle(studio, studio.port + 1, &[0x81, 203, 0, 1, 0, 0, 0, 9]);
}

#[test]
fn the_device_plays_the_stream_of_another_program() {
    const SECONDS: usize = 6;
    let studio = Studio::new();
    let server = Server::start();
    let line = "listen --once --buffer 1s --events -";
    let listener = start(&studio, &server, 1_000, line);
    listener.wait_stderr("lo");
    let recorder = server.record("lr");
    send(&studio, SECONDS);
    let events = listener.finish().exits(0).events();
    Playback::of(&recorder.stop()).assert_plays(SECONDS as f64);
    let last = named(&events, "stats").pop().unwrap();
    assert!(
        last["received"] == SECONDS * 50 && last["concealed"] == 0,
        "{last}"
    );
}
