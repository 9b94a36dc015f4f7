//! Output of s16le blocks on standard output.
//!
//! Each block is written unbuffered, so that a player behind the pipe never waits for our buffer, and a closed pipe is noticed at the first
//! block that hits it.

use std::fs::File;
use std::io::{self, ErrorKind, Write};

use super::BLOCK_SAMPLES;
pub use crate::base::error::output::PcmError;
use lanradio_sys::Written;
use lanradio_sys::system::files::{self, until_writable};

/// Stdout as an output for 48 kHz, 16-bit little-endian, stereo samples.
#[derive(Debug)]
pub struct PcmStdout {
    out: File,
    bytes: Vec<u8>,
}

impl PcmStdout {
    /// Opens standard output, bypassing the standard library's line buffer.
    pub fn open() -> Result<PcmStdout, PcmError> {
        files::file_of(io::stdout())
            .map(PcmStdout::to)
            .map_err(PcmError)
    }

    fn to(out: File) -> PcmStdout {
        PcmStdout {
            out,
            bytes: Vec::with_capacity(BLOCK_SAMPLES * 2),
        }
    }

    /// Whether standard output is a file, which may be slow, rather than a pipe, which is read in real time.
    pub fn is_file(&self) -> bool {
        self.out.metadata().is_ok_and(|metadata| metadata.is_file())
    }

    /// Writes one block, and blocks while a pipe is full. Returns [`Written::Closed`] if the reader has gone.
    pub fn write_block(&mut self, block: &[i16; BLOCK_SAMPLES]) -> Result<Written, PcmError> {
        self.bytes.clear();
        self.bytes
            .extend(block.iter().flat_map(|sample| sample.to_le_bytes()));
        let mut rest = &self.bytes[..];
        while !rest.is_empty() {
            match self.out.write(rest) {
                Ok(count) => rest = &rest[count..],
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(Written::Closed),
                // Another process that shares this pipe has made it non-blocking.
                Err(error) if error.kind() == ErrorKind::WouldBlock => until_writable(&self.out),
                Err(error) => return Err(PcmError(error)),
            }
        }
        Ok(Written::Done)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn block_is_little_endian_and_complete() {
        let (mut reader, writer) = io::pipe().unwrap();
        let mut block = [0; BLOCK_SAMPLES];
        block[0] = 0x1234;
        block[BLOCK_SAMPLES - 1] = -2;
        let mut out = PcmStdout::to(files::file_of(writer).unwrap());
        assert_eq!(out.write_block(&block).unwrap(), Written::Done);
        let mut bytes = [0; BLOCK_SAMPLES * 2];
        reader.read_exact(&mut bytes).unwrap();
        assert_eq!(
            (bytes[..2].to_vec(), bytes[3838..].to_vec()),
            (vec![0x34, 0x12], vec![0xfe, 0xff])
        );
    }

    #[test]
    fn reader_that_left_is_closed_and_no_error() {
        let (reader, writer) = io::pipe().unwrap();
        drop(reader);
        let mut out = PcmStdout::to(files::file_of(writer).unwrap());
        assert_eq!(
            out.write_block(&[0; BLOCK_SAMPLES]).unwrap(),
            Written::Closed
        );
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn full_device_is_an_error() {
        let full = File::options().write(true).open("/dev/full").unwrap();
        let error = PcmStdout::to(full)
            .write_block(&[0; BLOCK_SAMPLES])
            .unwrap_err();
        assert!(
            error.to_string().starts_with("writing sound to stdout: "),
            "{error}"
        );
    }
}
