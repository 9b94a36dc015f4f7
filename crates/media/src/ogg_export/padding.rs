//! Padding of small Opus packets (RFC 6716 section 3.2.5), which keeps up the byte rate of an endless stream.
//!
//! Players and Icecast buffer by bytes. A silent packet has three, so a buffer that holds seconds of music would hold minutes of silence,
//! and the listener would stay that far behind. Decoders skip the padding.

/// The upper limit of the padded size: 100 kbit/s, at which Icecast's burst of 64 KB lasts five seconds.
const MAX_FLOOR_BYTES: usize = 250;
/// A smaller packet is silence. Sound at the lowest bitrate averages 15 bytes.
const MIN_SOUND_BYTES: usize = 10;
/// The bitrate is measured over this many packets of sound: one second.
const BLOCK_PACKETS: usize = 50;

/// Pads every packet to a floor: four fifths of the highest bitrate that the stream has had, and at most [`MAX_FLOOR_BYTES`].
///
/// The floor follows the bitrate so that a station with a low `--bitrate` still fits a slow uplink.
#[derive(Default)]
pub(super) struct Padder {
    /// The bytes of the largest block so far. Until there is one, the floor is the maximum.
    peak_block_bytes: Option<usize>,
    block_bytes: usize,
    block_packets: usize,
}

impl Padder {
    /// Returns `packet`, padded if it is below the floor. A malformed packet is returned unchanged.
    pub(super) fn pad(&mut self, packet: Vec<u8>) -> Vec<u8> {
        self.measure(packet.len());
        let floor = self.peak_block_bytes.map_or(MAX_FLOOR_BYTES, |bytes| {
            (bytes / BLOCK_PACKETS * 4 / 5).min(MAX_FLOOR_BYTES)
        });
        if packet.len() >= floor {
            return packet;
        }
        let mut padded = packet.clone();
        padded.resize(floor, 0);
        match opus::packet::pad(&mut padded, packet.len()) {
            Ok(_) => padded,
            Err(_) => packet,
        }
    }

    fn measure(&mut self, bytes: usize) {
        if bytes >= MIN_SOUND_BYTES {
            self.block_bytes += bytes;
            self.block_packets += 1;
        }
        if self.block_packets == BLOCK_PACKETS {
            self.peak_block_bytes = self.peak_block_bytes.max(Some(self.block_bytes));
            self.block_bytes = 0;
            self.block_packets = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::opus::{Decoder, Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES};

    /// Three seconds of noise, then two of digital silence.
    fn song(bitrate_kbps: u32) -> Vec<Vec<u8>> {
        let config = EncoderConfig {
            bitrate_kbps,
            ..EncoderConfig::default()
        };
        let mut encoder = Encoder::new(config).unwrap();
        let mut state = 1_u32;
        let encode = |number| {
            let level = if number < 150 { 0.2 } else { 0.0 };
            let frame = [(); FRAME_VALUES].map(|()| {
                state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                level * (state as i32 as f32 / i32::MAX as f32)
            });
            let mut packet = [0; MAX_PACKET_BYTES];
            let length = encoder.encode(&frame, &mut packet).unwrap();
            packet[..length].to_vec()
        };
        (0..250).map(encode).collect()
    }

    fn pad_all(packets: &[Vec<u8>]) -> Vec<Vec<u8>> {
        let mut padder = Padder::default();
        packets.iter().map(|one| padder.pad(one.clone())).collect()
    }

    #[test]
    fn silence_keeps_most_of_the_bitrate_and_music_barely_grows() {
        for kbps in [16, 48, 128, 320] {
            let plain = song(kbps);
            let second = |packets: &[Vec<u8>]| packets.concat().len();
            let padded = pad_all(&plain);
            let music = second(&plain[100..150]);
            assert!(second(&padded[100..150]) <= music * 21 / 20, "{kbps}");
            let expected = (music * 3 / 4).min(12_500)..=music.min(12_500);
            assert!(expected.contains(&second(&padded[200..])), "{kbps}");
        }
    }

    #[test]
    fn padding_changes_no_sample() {
        let decode = |packets: &[Vec<u8>]| {
            let mut decoder = Decoder::new().unwrap();
            let mut samples = Vec::new();
            for packet in packets {
                let mut frame = [0.0; FRAME_VALUES];
                decoder.decode(packet, &mut frame).unwrap();
                samples.extend(frame);
            }
            samples
        };
        for plain in [16, 128].map(song) {
            assert!(decode(&pad_all(&plain)) == decode(&plain));
        }
    }

    #[test]
    fn a_long_quiet_passage_does_not_lower_the_floor() {
        let packets = [vec![vec![0xfc; 320]; 50], vec![vec![0xfc; 20]; 3_000]].concat();
        assert!(pad_all(&packets).iter().all(|one| one.len() >= 250));
    }

    #[test]
    fn every_packet_code_is_padded_and_keeps_its_frames() {
        let table = [
            vec![0xfc],
            vec![0xfc, 0xff, 0xfe],
            vec![0xfc; 248],
            vec![0xfc; 249],
            vec![0xf5, 1, 2, 3, 4],
            vec![0xf6, 1, 7, 8, 9],
            vec![0xef, 4, 1, 2, 3, 4],
            vec![0xf7, 0x82, 1, 7, 8, 9],
            vec![0xff, 0x41, 2, 7, 8, 0, 0],
        ];
        for (plain, padded) in table.iter().zip(pad_all(&table)) {
            let [before, after] = [plain, &padded].map(|one| opus::packet::parse(one).unwrap());
            assert_eq!(padded.len(), 250, "{plain:?}");
            assert_eq!(
                (after.toc >> 2, after.frames),
                (before.toc >> 2, before.frames)
            );
        }
    }

    #[test]
    fn malformed_packets_are_left_alone() {
        let malformed = [vec![], vec![0xfd, 1], vec![0xff, 0]];
        assert_eq!(pad_all(&malformed), malformed);
    }
}
