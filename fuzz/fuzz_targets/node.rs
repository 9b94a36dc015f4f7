//! Fuzz target for a complete node on a hostile network.
//!
//! The node is a leader, a successor or a waiting listener. It has an honest partner that may die, and a third party sends arbitrary
//! messages in the station's name. The node never panics, its output and memory are bounded, and it keeps sending while it leads.
#![no_main]

mod station;

use libfuzzer_sys::fuzz_target;
use station::{Bytes, Part, World};

fuzz_target!(|input: &[u8]| {
    let mut bytes = Bytes(input);
    let part = match bytes.byte().unwrap_or_default() % 3 {
        0 => Part::Leader,
        1 => Part::Heir,
        _ => Part::Waiting,
    };
    let mut world = World::new(part);
    while world.step(&mut bytes) {}
});
