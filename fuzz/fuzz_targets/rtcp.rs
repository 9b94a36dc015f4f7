//! Fuzz target for datagrams on the RTCP port.
//!
//! A datagram is parsed or rejected, and never yields more goodbyes than its bytes can hold.
#![no_main]

use lanradio_wire::rtcp;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    if let Ok(sources) = rtcp::goodbyes(bytes) {
        assert!(sources.len() * 4 <= bytes.len());
    }
});
