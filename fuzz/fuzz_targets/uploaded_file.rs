//! The calls that a node makes on an uploaded file, shared by the `upload` target and the corpus test.
//!
//! `Source` catches panics and reports the file as damaged, which would hide them from the fuzzer. A panic hook therefore records those
//! that come from our own code. Panics inside the decoding libraries are expected: they are the reason for catching.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};
use std::{fs, panic};

use lanradio_media::SAMPLE_RATE;
use lanradio_media::opus::EncoderConfig;
use lanradio_media::source::{Source, SourceError};
use lanradio_media::tags::{AllTags, MAX_TAG_BYTES};
use lanradio_media::track_encoder::encoded_bytes_estimate;

/// Decoding stops after one second of stereo: a small file can hold hours of silence.
const MAX_VALUES: usize = 2 * SAMPLE_RATE as usize;

thread_local! {
    static OWN_PANIC: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Plays a file with these bytes. Returns its tags and the number of samples that were decoded.
pub(crate) fn play(bytes: &[u8]) -> Result<(AllTags, usize), SourceError> {
    record_own_panics();
    let file = TemporaryFile::with(bytes);
    let played = decode(&file.0, bytes.len() % 2 == 1);
    if let Some(panic) = OWN_PANIC.take() {
        panic!("a reader {panic}");
    }
    played
}

fn decode(file: &Path, normalises: bool) -> Result<(AllTags, usize), SourceError> {
    let mut source = Source::open(file)?;
    source.has_sound()?;
    let tags = source.all_tags().clone();
    check(&tags);
    let declared = source.known_samples().unwrap_or(0);
    encoded_bytes_estimate(declared, EncoderConfig::default());
    if normalises {
        source.even_out(|| Source::open(file).ok());
    }
    let mut samples = Vec::new();
    while samples.len() < MAX_VALUES && source.read(&mut samples)? > 0 {}
    assert_eq!(samples.len() % 2, 0, "half of a stereo pair");
    Ok((tags, samples.len()))
}

fn check(tags: &AllTags) {
    let texts = [&tags.names.title, &tags.names.artist, &tags.album];
    for text in texts.into_iter().flatten() {
        assert!((1..=MAX_TAG_BYTES).contains(&text.len()), "{text:?}");
        assert!(!text.contains(char::is_control), "{text:?}");
    }
    if let Some(picture) = &tags.cover {
        assert!(["image/jpeg", "image/png", "image/webp"].contains(&picture.media_type()));
    }
}

fn record_own_panics() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        // The first use of `Source` installs the hook that silences caught panics, and ours has to run before that one.
        let _ = Source::from_reader(Box::new(&b"not audio"[..]), "");
        let next = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            let file = Path::new(panic.location().map_or("", |location| location.file()));
            if file
                .ancestors()
                .any(|folder| folder.ends_with("crates/media"))
            {
                OWN_PANIC.set(Some(panic.to_string()));
            }
            next(panic);
        }));
    });
}

/// A temporary file without an extension, like a spooled upload. Some readers run only on a file, not on a pipe.
struct TemporaryFile(PathBuf);

impl TemporaryFile {
    fn with(bytes: &[u8]) -> TemporaryFile {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let (process, count) = (std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let path = std::env::temp_dir().join(format!("lanradio-fuzz-{process}-{count}"));
        fs::write(&path, bytes).expect("a writable temporary folder");
        TemporaryFile(path)
    }
}

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}
