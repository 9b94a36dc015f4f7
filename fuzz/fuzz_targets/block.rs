//! Fuzz target for blocks of copied frames.
//!
//! A block is parsed or rejected, and never yields more packets than its bytes can hold.
#![no_main]

use lanradio_wire::block::Block;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    if let Ok((block, rest)) = Block::parse(bytes) {
        let packets: usize = block.packets.iter().map(|packet| packet.len() + 2).sum();
        assert!(packets + rest.len() < bytes.len());
    }
});
