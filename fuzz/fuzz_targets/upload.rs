//! Fuzz target for uploaded files: the FLAC, WAV, AIFF, MP3, ADTS, CAF, MOV and ID3 readers.
//!
//! A file is played or rejected. Our readers never panic, and the tags are safe to display.
#![no_main]

mod uploaded_file;

use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    let _ = uploaded_file::play(bytes);
});
