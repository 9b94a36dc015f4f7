//! Encodes, decodes and resamples a few frames of synthetic music, for `scripts/instructions.sh` to count the instructions.
//!
//! It prints the name of each stage before it begins, and `-` after it, because the emulator's log shows those system calls.

use std::error::Error;
use std::hint::black_box;

use lanradio_media::device_rate::DeviceRate;
use lanradio_media::opus::{Decoder, Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES};

/// The script divides by this number.
const FRAMES: usize = 10;

fn main() -> Result<(), Box<dyn Error>> {
    let mut blocks: Vec<[f32; FRAME_VALUES]> = (0..FRAMES).map(block).collect();
    let mut packets = vec![vec![0; MAX_PACKET_BYTES]; FRAMES];
    let mut encoder = Encoder::new(EncoderConfig::default())?;
    let mut decoder = Decoder::new()?;
    let mut resampler = DeviceRate::new(48_000)?;

    println!("encode");
    for (block, packet) in blocks.iter().zip(&mut packets) {
        let length = encoder.encode(block, packet)?;
        packet.truncate(length);
    }
    println!("decode");
    for (block, packet) in blocks.iter_mut().zip(&packets) {
        decoder.decode(packet, block)?;
    }
    println!("resample");
    for block in &blocks {
        black_box(resampler.process(block, 50.0));
    }
    println!("-");
    Ok(())
}

/// A different sawtooth in each channel, which fills the whole spectrum.
fn block(number: usize) -> [f32; FRAME_VALUES] {
    std::array::from_fn(|at| {
        let (sample, period) = ((number * FRAME_VALUES + at) / 2, [183, 146][at % 2]);
        0.4 * (sample % period) as f32 / period as f32 - 0.2
    })
}
