//! Plays the network's music until it ends, or records it to a WAV file.
//!
//! `cargo run --example listen -- [FILE]`

use std::{env, error::Error};

use lanradio::app::console::{Console, Status};
use lanradio::app::listen::{self, ListenConfig};
use lanradio::app::output::OutputConfig;
use lanradio::app::session::CommonConfig;
use lanradio::io::sound::DeviceChoice;
use lanradio::playout::player::BufferChoice;

fn main() -> Result<(), Box<dyn Error>> {
    let config = ListenConfig {
        common: CommonConfig {
            group: "239.255.77.77:5004".parse()?,
            // Without the variable, the routing table chooses the interface.
            interface: env::var("LANRADIO_INTERFACE").ok(),
            ttl: 1,
            name: None,
            events: None,
            http: None,
            quorum: None,
        },
        output: match env::args_os().nth(1) {
            Some(path) => OutputConfig::File(path.into()),
            None => OutputConfig::Device(DeviceChoice::Default),
        },
        volume: 100,
        once: true,
        timeout: None,
        buffer: BufferChoice::Station,
        delay_us: 0,
        // Keep a copy of the music, and take over if the sender drops out.
        standby: true,
        priority: 0,
        cache_bytes: 64 << 20,
    };
    Ok(listen::run(&config, &mut Printer)?)
}

/// Prints the command's messages.
struct Printer;

impl Console for Printer {
    fn note(&mut self, text: &str) {
        println!("{text}");
    }
    fn warn(&mut self, text: &str) {
        eprintln!("warning: {text}");
    }
    fn status(&mut self, status: &Status<'_>) {
        println!("{} at {} s", status.title, status.position.as_secs());
    }
    fn detail(&mut self, _: &str) {}
    fn finish(&mut self) {}
}
