//! Fuzz target for multicast DNS packets.
//!
//! The responder never panics or loops, and each answer is one small packet.
#![no_main]

use std::sync::LazyLock;

use lanradio_wire::mdns::{Message, Offer, Records, Service};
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
    match Message::parse(bytes) {
        Some(Message::Query(query)) => {
            query.wins_against(&RECORDS);
            let answer = query.plain_response(&RECORDS);
            assert_eq!(answer.is_some(), query.request(&RECORDS).is_some());
            assert!(answer.unwrap_or_default().len() <= 512);
        }
        Some(Message::Response(response)) => {
            let (taken, contradicted) = (response.taken(&RECORDS), response.contradicted(&RECORDS));
            assert!(contradicted.iter().all(|name| taken.contains(name)));
        }
        None => {}
    }
});
