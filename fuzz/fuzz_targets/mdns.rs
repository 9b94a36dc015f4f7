//! Fuzz target for multicast DNS packets.
//!
//! The responder never panics or loops, and each answer is one small packet.
#![no_main]

use std::sync::LazyLock;

use lanradio_wire::mdns::{Offer, Reaction, Records, Service};
use libfuzzer_sys::fuzz_target;

static RECORDS: LazyLock<Records> = LazyLock::new(|| {
    let services = vec![Service {
        kind: "_http._tcp.local",
        port: 7_777,
        text: vec!["path=/".into()],
    }];
    Records::of(&Offer {
        instance: "bar".into(),
        conflicts: 0,
        address: [10, 0, 0, 1].into(),
        services,
    })
});

fuzz_target!(|bytes: &[u8]| {
    if let Some(Reaction::Answer(answer)) = RECORDS.hear(bytes, true) {
        assert!(answer.len() <= 512);
    }
});
