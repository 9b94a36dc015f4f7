//! The cost figures of `docs/design/measurements.md`, and the page itself.
//!
//!     cargo bench --bench figures -- SCENE...
//!     cargo bench --bench figures -- scenes
//!     cargo bench --bench figures -- page "WHEN AND WHERE"
//!     cargo bench --bench figures -- update "WHEN AND WHERE"
//!
//! A scene runs the optimised code and records its figures with `testkit::figure`. `scenes` lists the scenes. `page` renders
//! all figures in the file that `FIGURES_OUT` names, and `update` replaces only their rows in the existing page.
//! Without arguments nothing runs, so that `cargo bench` means the criterion benchmarks.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "measures from outside, with the ordinary clock and sockets"
)]
#![allow(clippy::unwrap_used, reason = "a scene that cannot measure panics")]

mod controls;
mod device;
mod ear;
mod edits;
mod floor;
mod hour;
mod idle;
mod library;
mod memory;
mod microphone;
mod music;
mod page;
mod pairs;
mod queue;
mod radio;
mod remote;
mod resident;
mod snapcast;
mod sync;
mod systems;
mod timetable;
mod unicast;
mod waits;

use std::process::ExitCode;

use testkit::figure::{Figure, record_all};

type Scene = fn() -> Vec<Figure>;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/design/measurements.md");

const SCENES: [(&str, Scene); 15] = [
    ("snapcast", snapcast::scene),
    ("resident", resident::scene),
    ("idle", idle::scene),
    ("unicast", unicast::scene),
    ("hour", hour::scene),
    ("memory", memory::scene),
    ("sync", sync::scene),
    ("controls", controls::scene),
    ("waits", waits::scene),
    ("microphone", microphone::scene),
    ("device", device::scene),
    ("queue", queue::scene),
    ("edits", edits::scene),
    ("library", library::scene),
    ("timetable", timetable::scene),
];

fn main() -> ExitCode {
    let arguments = std::env::args().skip(1);
    let names: Vec<String> = arguments.filter(|word| word != "--bench").collect();
    match names.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["page", run] => {
            print!("{}", page::render(run));
            return ExitCode::SUCCESS;
        }
        ["update", run] => {
            let page = std::fs::read_to_string(PAGE).unwrap();
            std::fs::write(PAGE, page::update(&page, run)).unwrap();
            return ExitCode::SUCCESS;
        }
        ["scenes"] => {
            println!("{}", SCENES.map(|(name, _)| name).join("\n"));
            return ExitCode::SUCCESS;
        }
        ["floor", ref role @ ..] => floor::run(role),
        _ => {}
    }
    let find = |name: &String| SCENES.into_iter().find(|(known, _)| known == name);
    let Some(scenes) = names.iter().map(find).collect::<Option<Vec<_>>>() else {
        eprintln!("the scenes are {}", SCENES.map(|(name, _)| name).join(", "));
        return ExitCode::from(2);
    };
    record_all(scenes.into_iter().flat_map(|(_, scene)| scene()));
    ExitCode::SUCCESS
}
