//! Sends music files to every listener on the network.
//!
//! `cargo run --example send -- FILE...`

use std::{env, error::Error, path::PathBuf, time::Duration};

use lanradio::app::console::{Console, Status};
use lanradio::app::send::{self, SendConfig};
use lanradio::app::session::CommonConfig;
use lanradio::media::opus::EncoderConfig;

fn main() -> Result<(), Box<dyn Error>> {
    let files: Vec<PathBuf> = env::args_os().skip(1).map(PathBuf::from).collect();
    if files.is_empty() {
        return Err("usage: send FILE...".into());
    }
    let config = SendConfig {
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
        files,
        looped: false,
        encoder: EncoderConfig::default(),
        buffer: Duration::from_millis(500),
        listens: false,
    };
    Ok(send::run(&config, &mut Printer)?)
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
