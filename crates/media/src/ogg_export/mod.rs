//! Ogg Opus writers (RFC 7845), which make a track or the whole station playable in any player without re-encoding it.

mod padding;

use ogg::writing::{PacketWriteEndInfo, PacketWriter};

use padding::Padder;

/// Samples of encoder look-ahead that a player skips at the start (RFC 7845 section 4.2). Ours is flushed at the end of a track.
const PRE_SKIP: u16 = 312;
const CHANNELS: u8 = 2;
const SAMPLE_RATE: u32 = 48_000;
/// Samples in one frame.
const FRAME: u64 = 960;
/// Frames on one page: a second.
const PAGE_FRAMES: u64 = 50;
/// The serial number of the file's only logical stream.
const SERIAL: u32 = 1;

/// An Ogg Opus file that is written packet by packet. The caller takes finished pages, so the whole file is never in memory.
pub struct OggOpus {
    writer: PacketWriter<'static, Vec<u8>>,
    written: u64,
    /// The number of packets in the complete file.
    frames: u64,
}

impl OggOpus {
    /// Starts a file of `frames` packets, with title and artist as comments.
    pub fn new(title: &str, artist: &str, frames: u64) -> OggOpus {
        let mut writer = PacketWriter::new(Vec::new());
        // Writing to memory cannot fail, here and below.
        let _ = writer.write_packet(head(PRE_SKIP), SERIAL, PacketWriteEndInfo::EndPage, 0);
        let _ = writer.write_packet(tags(title, artist), SERIAL, PacketWriteEndInfo::EndPage, 0);
        OggOpus {
            writer,
            written: 0,
            frames,
        }
    }

    /// The number of packets written so far.
    pub fn written(&self) -> u64 {
        self.written
    }

    /// True once all packets are written.
    pub fn is_complete(&self) -> bool {
        self.written >= self.frames
    }

    /// Appends the next packet.
    pub fn push(&mut self, packet: &[u8]) {
        self.written += 1;
        let info = if self.written >= self.frames {
            PacketWriteEndInfo::EndStream
        } else if self.written.is_multiple_of(PAGE_FRAMES) {
            PacketWriteEndInfo::EndPage
        } else {
            PacketWriteEndInfo::NormalPacket
        };
        let position = self.written * FRAME;
        let _ = self
            .writer
            .write_packet(packet.to_vec(), SERIAL, info, position);
    }

    /// Takes the pages that were finished since the last call.
    pub fn take(&mut self) -> Vec<u8> {
        std::mem::take(self.writer.inner_mut())
    }
}

/// An endless Ogg Opus stream. Each title begins a new logical stream, as Icecast expects, with a pre-skip of zero.
///
/// Small packets are padded, so that silence arrives at about the byte rate of music.
pub struct OggChain {
    writer: PacketWriter<'static, Vec<u8>>,
    serial: u32,
    /// Title and artist; none before the first packet.
    title: Option<(String, String)>,
    written: u64,
    /// The newest packet, which is held back because it may have to end its logical stream.
    last: Option<Vec<u8>>,
    padder: Padder,
}

impl OggChain {
    /// Starts a stream. `serial` should be random.
    pub fn new(serial: u32) -> OggChain {
        OggChain {
            writer: PacketWriter::new(Vec::new()),
            serial,
            title: None,
            written: 0,
            last: None,
            padder: Padder::default(),
        }
    }

    /// Appends packets, and returns the finished pages. `title` is the title and artist; `None` keeps the previous ones.
    pub fn push(&mut self, title: Option<(String, String)>, packets: Vec<Vec<u8>>) -> Vec<u8> {
        let title = title.or_else(|| self.title.clone()).unwrap_or_default();
        if !packets.is_empty() && self.title.as_ref() != Some(&title) {
            self.write_last(PacketWriteEndInfo::EndStream);
            self.serial = self.serial.wrapping_add(1);
            self.written = 0;
            for header in [head(0), tags(&title.0, &title.1)] {
                let _ =
                    self.writer
                        .write_packet(header, self.serial, PacketWriteEndInfo::EndPage, 0);
            }
            self.title = Some(title);
        }
        for (left, packet) in (0..packets.len()).rev().zip(packets) {
            self.write_last(if left == 0 {
                PacketWriteEndInfo::EndPage
            } else {
                PacketWriteEndInfo::NormalPacket
            });
            self.last = Some(self.padder.pad(packet));
        }
        std::mem::take(self.writer.inner_mut())
    }

    fn write_last(&mut self, info: PacketWriteEndInfo) {
        if let Some(packet) = self.last.take() {
            self.written += 1;
            let _ = self
                .writer
                .write_packet(packet, self.serial, info, self.written * FRAME);
        }
    }
}

/// The identification header (RFC 7845 section 5.1).
fn head(pre_skip: u16) -> Vec<u8> {
    let mut head = b"OpusHead".to_vec();
    head.extend([1, CHANNELS]);
    head.extend(pre_skip.to_le_bytes());
    head.extend(SAMPLE_RATE.to_le_bytes());
    head.extend(0i16.to_le_bytes()); // output gain
    head.push(0); // channel mapping family
    head
}

/// The comment header (RFC 7845 section 5.2).
fn tags(title: &str, artist: &str) -> Vec<u8> {
    let mut tags = b"OpusTags".to_vec();
    let mut put = |text: &str| {
        tags.extend((text.len() as u32).to_le_bytes());
        tags.extend(text.as_bytes());
    };
    put(concat!("lanradio ", env!("CARGO_PKG_VERSION")));
    let comments: Vec<String> = [("TITLE", title), ("ARTIST", artist)]
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .map(|(name, text)| format!("{name}={text}"))
        .collect();
    tags.extend((comments.len() as u32).to_le_bytes());
    for comment in comments {
        tags.extend((comment.len() as u32).to_le_bytes());
        tags.extend(comment.as_bytes());
    }
    tags
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    const SILENCE: [u8; 3] = [0xFC, 0xFF, 0xFE];

    /// The lengths of the audio packets, and the position of the last page.
    fn read(bytes: Vec<u8>) -> (Vec<usize>, u64) {
        let mut reader = ogg::PacketReader::new(Cursor::new(bytes));
        let packets = Vec::from_iter(std::iter::from_fn(|| reader.read_packet().unwrap()));
        let lengths = packets[2..].iter().map(|packet| packet.data.len());
        (lengths.collect(), packets.last().unwrap().absgp_page())
    }

    #[test]
    fn silence_is_padded_in_the_stream_but_not_in_a_file() {
        let stream = OggChain::new(1).push(None, vec![SILENCE.to_vec(); 51]);
        assert_eq!(read(stream), (vec![250; 50], 48_000));

        let mut file = OggOpus::new("", "", 50);
        for _ in 0..50 {
            file.push(&SILENCE);
        }
        assert_eq!(read(file.take()), (vec![3; 50], 48_000));
    }
}
