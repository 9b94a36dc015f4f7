//! Delay from the return of a sound server to sound.

use std::thread::sleep;
use std::time::{Duration, Instant};

use testkit::figure::{Figure, Goal, Topic};
use testkit::sound_server::Server;
use testkit::{Process, Studio, wait_until};

const RETURNS: usize = 7;

pub(crate) fn scene() -> Vec<Figure> {
    let studio = Studio::new();
    let mut server = Server::start();
    studio.tone("tone.wav", 30_000, 440.0);
    let _sender = studio.start("send --loop tone.wav");
    let mut listen = studio.command(["listen"]);
    server.environment(&mut listen);
    let _listener = Process::spawn(listen);
    ms_to_sound(&server);
    let mut slowest = 0f64;
    for _ in 0..RETURNS {
        sleep(Duration::from_secs(2));
        server.kill();
        sleep(Duration::from_millis(1_500));
        server.run();
        slowest = slowest.max(ms_to_sound(&server));
    }
    vec![Figure {
        topic: Topic::Latency,
        what: "From the return of a sound server to sound".into(),
        unit: "ms",
        values: vec![slowest],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(1_000.0)),
        method: format!(
            "PulseAudio is killed and restarted 1.5 s later. The slowest of {RETURNS} returns, until its sink plays again."
        ),
    }]
}

fn ms_to_sound(server: &Server) -> f64 {
    let began = Instant::now();
    let recorder = server.record("lr");
    wait_until("sound on the device", || {
        let [left, _] = recorder.part(0..recorder.frames());
        left.iter().any(|sample| sample.abs() > 0.01)
    });
    began.elapsed().as_secs_f64() * 1_000.0
}
