//! Fuzz target for datagrams on the control port.
//!
//! A datagram is parsed or rejected, and a parsed message survives a round trip.
#![no_main]

use lanradio_wire::control::Message;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    if let Ok(message) = Message::parse(bytes) {
        assert_eq!(Message::parse(&message.to_bytes()), Ok(message));
    }
});
