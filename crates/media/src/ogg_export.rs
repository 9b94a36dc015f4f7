//! Ogg Opus writer (RFC 7845), which makes a track playable in any player: two headers, then the unchanged packets.

use ogg::writing::{PacketWriteEndInfo, PacketWriter};

/// Samples of encoder look-ahead that a player skips at the start (RFC 7845 section 4.2). Ours is flushed at the end of a track.
const PRE_SKIP: u16 = 312;
const CHANNELS: u8 = 2;
const SAMPLE_RATE: u32 = 48_000;
/// Samples in one frame.
const FRAME: u64 = 960;
/// Frames on one page: a second.
const PAGE_FRAMES: u64 = 50;
/// Names the one logical stream of the file.
const SERIAL: u32 = 1;

/// A file that grows packet by packet; what is ready is taken out on the way, so that nobody holds all of it.
pub struct OggOpus {
    writer: PacketWriter<'static, Vec<u8>>,
    /// Packets so far, and in all.
    written: u64,
    frames: u64,
}

impl OggOpus {
    /// The beginning of a file of so many frames, with title and artist as comments.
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

    /// How many packets it has.
    pub fn written(&self) -> u64 {
        self.written
    }

    /// Whether it has all of them.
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
        let _ = (self.writer).write_packet(packet.to_vec(), SERIAL, info, position);
    }

    /// What is ready since the last time.
    pub fn take(&mut self) -> Vec<u8> {
        std::mem::take(self.writer.inner_mut())
    }
}

/// A stream without an end. Each title begins a logical stream of its own, as Icecast has it, and no sample is skipped there.
pub struct OggChain {
    writer: PacketWriter<'static, Vec<u8>>,
    serial: u32,
    /// Title and artist; none before the first packet.
    title: Option<(String, String)>,
    written: u64,
    /// The newest packet waits, since it may be the one that ends its stream.
    last: Option<Vec<u8>>,
}

impl OggChain {
    /// `serial` is drawn at random.
    pub fn new(serial: u32) -> OggChain {
        OggChain {
            writer: PacketWriter::new(Vec::new()),
            serial,
            title: None,
            written: 0,
            last: None,
        }
    }

    /// Appends packets of this title and artist, or of the same as before; the pages that are ready.
    pub fn push(&mut self, title: Option<(String, String)>, packets: Vec<Vec<u8>>) -> Vec<u8> {
        let title = title.or_else(|| self.title.clone()).unwrap_or_default();
        if !packets.is_empty() && self.title.as_ref() != Some(&title) {
            self.write_last(PacketWriteEndInfo::EndStream);
            (self.serial, self.written) = (self.serial.wrapping_add(1), 0);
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
            self.last = Some(packet);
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

/// RFC 7845 section 5.1.
fn head(pre_skip: u16) -> Vec<u8> {
    let mut head = b"OpusHead".to_vec();
    head.extend([1, CHANNELS]);
    head.extend(pre_skip.to_le_bytes());
    head.extend(SAMPLE_RATE.to_le_bytes());
    head.extend(0i16.to_le_bytes()); // output gain
    head.push(0); // channel mapping family
    head
}

/// RFC 7845 section 5.2.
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
