//! Fuzz target for datagrams on the media port.
//!
//! A datagram is parsed or rejected, and a lanradio packet survives a round trip. Other datagrams are also tried as another program's RTP.
#![no_main]

use lanradio_wire::foreign::ForeignPacket;
use lanradio_wire::media::{MediaError, MediaPacket};
use lanradio_wire::opus;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| match MediaPacket::parse(bytes) {
    Ok(packet) => {
        let mut written = Vec::new();
        packet.write(&mut written);
        assert_eq!(MediaPacket::parse(&written), Ok(packet));
    }
    Err(MediaError::Foreign(source)) => {
        if let Ok(packet) = ForeignPacket::parse(bytes) {
            assert_eq!(packet.source.0, source);
            assert!(packet.samples > 0 && packet.samples <= opus::MAX_SAMPLES);
        }
    }
    Err(_) => {}
});
