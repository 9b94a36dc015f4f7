//! WAV writer whose file is valid at every moment.
//!
//! It writes the data first, then both sizes in one write. After a SIGKILL between the two, the header merely omits the last 20 ms. (The
//! usual crates finalise the header on drop, which SIGKILL skips.)
//!
//! The format is RIFF/WAVE, PCM, 48 kHz, 16 bit, stereo, with a 44-byte header. Sizes have 32 bits, so at 4 GiB (6.2 hours) the recording
//! continues in `NAME-2.wav`.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use super::BLOCK_SAMPLES;
pub use crate::base::error::output::WavError;
use lanradio_sys::shares;
use lanradio_sys::system::files;

/// Size of the header in bytes.
pub const HEADER_BYTES: u64 = 44;
/// Size of one block in bytes.
pub const BLOCK_BYTES: u64 = BLOCK_SAMPLES as u64 * 2;
/// The largest file that a RIFF header can describe. Its 32-bit size field counts all but the first 8 bytes.
pub const MAX_FILE_BYTES: u64 = u32::MAX as u64 + 8;

/// After a failure, writing is retried every this many blocks (10 s), and the blocks in between are dropped.
const TRY_EVERY: u32 = 500;

const SAMPLE_RATE: u32 = 48_000;
const CHANNELS: u16 = 2;
const SAMPLE_BITS: u16 = 16;

/// A WAV file that grows by blocks.
pub struct WavFile {
    first_path: PathBuf,
    path: PathBuf,
    part: u32,
    max_file_bytes: u64,
    opener: Opener,
    store: Box<dyn Store>,
    data_bytes: u64,
    /// The number of blocks dropped since a write failed; `None` while writing works.
    dropped: Option<u32>,
    bytes: Vec<u8>,
}

/// The file operations that the writer needs, as a trait so that tests can make them fail.
trait Store: Send {
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()>;
    fn truncate(&mut self, length: u64) -> io::Result<()>;

    /// Whether the file has no contents, so that overwriting it loses nothing.
    fn is_empty(&self) -> io::Result<bool>;
}

type Opener = fn(&Path) -> Result<Box<dyn Store>, WavError>;

impl Store for File {
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        files::write_all_at(self, bytes, offset)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.metadata()?.len() == 0)
    }
}

impl WavFile {
    /// Creates `path` with the header of an empty recording. An existing file is left intact until there is a block to write, since none
    /// may come. A new part begins at `max_file_bytes`, which includes the header and is capped at [`MAX_FILE_BYTES`].
    ///
    /// # Errors
    /// If its folder is missing, it is not a regular file, or it cannot be created.
    pub fn create(path: &Path, max_file_bytes: u64) -> Result<WavFile, WavError> {
        with_timeout(path, move |path| {
            WavFile::create_in(path, max_file_bytes, open_file)
        })
    }

    fn create_in(path: &Path, max_file_bytes: u64, opener: Opener) -> Result<WavFile, WavError> {
        let store = begin(path, opener)?;
        Ok(WavFile {
            first_path: path.to_owned(),
            path: path.to_owned(),
            part: 1,
            // A part holds at least one block, whatever the limit.
            max_file_bytes: max_file_bytes.clamp(HEADER_BYTES + BLOCK_BYTES, MAX_FILE_BYTES),
            opener,
            store,
            data_bytes: 0,
            dropped: None,
            bytes: Vec::with_capacity(BLOCK_BYTES as usize),
        })
    }

    /// The file that is being written.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether the last block could not be written, or was dropped.
    pub fn has_failed(&self) -> bool {
        self.dropped.is_some()
    }

    /// Appends one block. The first failure is returned, and leaves the file valid up to the last whole block. After that, blocks are
    /// dropped and `Ok` is returned until writing works again, so that playback continues.
    pub fn write_block(&mut self, block: &[i16; BLOCK_SAMPLES]) -> Result<(), WavError> {
        if let Some(dropped) = &mut self.dropped {
            *dropped += 1;
            if *dropped % TRY_EVERY != 0 {
                return Ok(());
            }
        }
        let result = self.roll_over_if_full().and_then(|()| self.append(block));
        match (&result, self.dropped) {
            (Ok(()), _) => self.dropped = None,
            (Err(_), None) => self.dropped = Some(0),
            (Err(_), Some(_)) => return Ok(()),
        }
        result
    }

    fn roll_over_if_full(&mut self) -> Result<(), WavError> {
        if HEADER_BYTES + self.data_bytes + BLOCK_BYTES <= self.max_file_bytes {
            return Ok(());
        }
        let path = part_path(&self.first_path, self.part + 1);
        self.store = begin(&path, self.opener)?;
        self.path = path;
        self.part += 1;
        self.data_bytes = 0;
        Ok(())
    }

    fn append(&mut self, block: &[i16; BLOCK_SAMPLES]) -> Result<(), WavError> {
        self.bytes.clear();
        self.bytes
            .extend(block.iter().flat_map(|sample| sample.to_le_bytes()));
        let end = HEADER_BYTES + self.data_bytes;
        let emptied = match self.data_bytes {
            0 => empty(&mut *self.store),
            _ => Ok(()),
        };
        let written = emptied.and_then(|()| self.store.write_all_at(&self.bytes, end));
        let written = written.and_then(|()| {
            self.store
                .write_all_at(&header(self.data_bytes + BLOCK_BYTES), 0)
        });
        if let Err(source) = written {
            // If these fail too, the file is still valid, because its header does not cover the partial block.
            let _ = self.store.write_all_at(&header(self.data_bytes), 0);
            let _ = self.store.truncate(end);
            return Err(WavError::Write {
                path: self.path.clone(),
                source,
                seconds: self.seconds(),
            });
        }
        self.data_bytes += BLOCK_BYTES;
        Ok(())
    }

    fn seconds(&self) -> f64 {
        self.data_bytes as f64 / f64::from(SAMPLE_RATE * u32::from(CHANNELS * SAMPLE_BITS / 8))
    }
}

/// Opens `path`, and gives it an empty header if it is new.
fn begin(path: &Path, opener: Opener) -> Result<Box<dyn Store>, WavError> {
    let mut store = opener(path)?;
    let begun = match store.is_empty() {
        Ok(true) => empty(&mut *store),
        Ok(false) => Ok(()),
        Err(error) => Err(error),
    };
    begun.map_err(|source| WavError::Create {
        path: path.to_owned(),
        source,
    })?;
    Ok(store)
}

/// Resets the file to an empty recording.
fn empty(store: &mut dyn Store) -> io::Result<()> {
    store.write_all_at(&header(0), 0)?;
    store.truncate(HEADER_BYTES)
}

/// Checks that a WAV file can be created at `path`, as far as that is possible without touching it.
///
/// # Errors
/// If its folder is missing, or the path names something other than a regular file.
pub fn check(path: &Path) -> Result<(), WavError> {
    with_timeout(path, check_path)
}

/// Runs a step of the start-up, which must not wait for a share that hangs.
fn with_timeout<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> Result<T, WavError> + Send + 'static,
) -> Result<T, WavError> {
    let done = shares::run(path, |path| Ok(work(path)));
    done.map_err(|source| WavError::Create {
        path: path.to_owned(),
        source,
    })?
}

fn check_path(path: &Path) -> Result<(), WavError> {
    if let Ok(metadata) = std::fs::metadata(path) {
        refuse_special(path, &metadata)
    } else if let Some(folder) = missing_folder(path) {
        Err(WavError::NoFolder {
            path: path.to_owned(),
            folder,
        })
    } else {
        Ok(())
    }
}

/// Opens or creates a regular file, without truncating it.
fn open_file(path: &Path) -> Result<Box<dyn Store>, WavError> {
    let create = |source| WavError::Create {
        path: path.to_owned(),
        source,
    };
    check_path(path)?;
    // Open without blocking, in case a FIFO has taken the name since the check.
    let file = files::never_waiting()
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)
        .map_err(create)?;
    refuse_special(path, &file.metadata().map_err(create)?)?;
    Ok(Box::new(file))
}

fn refuse_special(path: &Path, metadata: &std::fs::Metadata) -> Result<(), WavError> {
    if metadata.is_file() {
        return Ok(());
    }
    let what = if metadata.is_dir() {
        "a folder"
    } else {
        "a FIFO or device"
    };
    Err(WavError::NotAFile {
        path: path.to_owned(),
        what,
    })
}

fn missing_folder(path: &Path) -> Option<PathBuf> {
    let folder = path
        .parent()
        .filter(|folder| !folder.as_os_str().is_empty())?;
    (!folder.is_dir()).then(|| folder.to_owned())
}

/// `a.wav` → `a-2.wav`.
fn part_path(first: &Path, part: u32) -> PathBuf {
    let mut name = first.file_stem().unwrap_or_default().to_owned();
    name.push(format!("-{part}"));
    if let Some(extension) = first.extension() {
        name.push(".");
        name.push(extension);
    }
    first.with_file_name(name)
}

fn header(data_bytes: u64) -> [u8; HEADER_BYTES as usize] {
    let data_bytes = data_bytes as u32; // limited by MAX_FILE_BYTES
    let frame_bytes = CHANNELS * SAMPLE_BITS / 8;
    let mut header = [0; HEADER_BYTES as usize];
    let fields: [&[u8]; 13] = [
        b"RIFF",
        &(data_bytes + HEADER_BYTES as u32 - 8).to_le_bytes(),
        b"WAVE",
        b"fmt ",
        &16_u32.to_le_bytes(),
        &1_u16.to_le_bytes(), // PCM
        &CHANNELS.to_le_bytes(),
        &SAMPLE_RATE.to_le_bytes(),
        &(SAMPLE_RATE * u32::from(frame_bytes)).to_le_bytes(),
        &frame_bytes.to_le_bytes(),
        &SAMPLE_BITS.to_le_bytes(),
        b"data",
        &data_bytes.to_le_bytes(),
    ];
    let mut at = 0;
    for field in fields {
        header[at..at + field.len()].copy_from_slice(field);
        at += field.len();
    }
    header
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    /// A folder of its own for one test, removed afterwards.
    pub(crate) struct Folder(PathBuf);

    impl Folder {
        pub(crate) fn new() -> Folder {
            let name = format!(
                "lanradio-test-{:016x}",
                lanradio_sys::random::seed().unwrap()
            );
            let folder = std::env::temp_dir().join(name);
            std::fs::create_dir(&folder).unwrap();
            Folder(folder)
        }

        pub(crate) fn path(&self, name: &str) -> PathBuf {
            self.0.join(name)
        }
    }

    impl Drop for Folder {
        fn drop(&mut self) {
            let _ = std::fs::remove_dir_all(&self.0);
        }
    }

    fn block(value: i16) -> [i16; BLOCK_SAMPLES] {
        std::array::from_fn(|i| value.wrapping_add(i as i16))
    }

    /// Checks the whole header against the file and returns the samples.
    fn samples(path: &Path) -> Vec<i16> {
        let bytes = std::fs::read(path).unwrap();
        let u32_at = |at: usize| u32::from_le_bytes(bytes[at..at + 4].try_into().unwrap());
        let u16_at = |at: usize| u16::from_le_bytes(bytes[at..at + 2].try_into().unwrap());
        assert_eq!(
            (&bytes[..4], &bytes[8..16], &bytes[36..40]),
            (&b"RIFF"[..], &b"WAVEfmt "[..], &b"data"[..])
        );
        assert_eq!(u32_at(4) as usize, bytes.len() - 8);
        assert_eq!(u32_at(40) as usize, bytes.len() - 44);
        assert_eq!(
            (u32_at(16), u16_at(20), u16_at(22), u32_at(24)),
            (16, 1, 2, 48_000)
        );
        assert_eq!((u32_at(28), u16_at(32), u16_at(34)), (192_000, 4, 16));
        bytes[44..]
            .chunks_exact(2)
            .map(|pair| i16::from_le_bytes([pair[0], pair[1]]))
            .collect()
    }

    #[test]
    fn file_is_valid_after_every_write() {
        let folder = Folder::new();
        let path = folder.path("a.wav");
        let mut wav = WavFile::create(&path, MAX_FILE_BYTES).unwrap();
        let mut expected = Vec::new();
        assert_eq!(samples(&path), expected);
        for value in [1, -2, i16::MAX, i16::MIN] {
            wav.write_block(&block(value)).unwrap();
            expected.extend(block(value));
            assert_eq!(samples(&path), expected);
        }
    }

    #[test]
    fn longer_file_of_that_name_is_overwritten_when_there_is_sound() {
        let folder = Folder::new();
        let path = folder.path("a.wav");
        std::fs::write(&path, vec![7; 100_000]).unwrap();
        let mut wav = WavFile::create(&path, MAX_FILE_BYTES).unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), vec![7; 100_000]);
        wav.write_block(&block(1)).unwrap();
        assert_eq!(samples(&path), block(1));
    }

    #[test]
    fn recording_continues_in_a_new_file_when_one_is_full() {
        let folder = Folder::new();
        let path = folder.path("a.wav");
        let mut wav = WavFile::create(&path, HEADER_BYTES + 2 * BLOCK_BYTES + 1).unwrap();
        for value in 0..5 {
            wav.write_block(&block(value)).unwrap();
        }
        assert_eq!(samples(&path), [block(0), block(1)].concat());
        assert_eq!(
            samples(&folder.path("a-2.wav")),
            [block(2), block(3)].concat()
        );
        assert_eq!(samples(&folder.path("a-3.wav")), block(4));
        assert_eq!(wav.path(), folder.path("a-3.wav"));
    }

    #[test]
    fn largest_file_fits_its_header() {
        let blocks = (MAX_FILE_BYTES - HEADER_BYTES) / BLOCK_BYTES;
        let header = header(blocks * BLOCK_BYTES);
        let riff = u32::from_le_bytes(header[4..8].try_into().unwrap());
        assert_eq!(u64::from(riff) + 8, HEADER_BYTES + blocks * BLOCK_BYTES);
    }

    #[test]
    fn part_number_precedes_the_extension() {
        for (first, second) in [
            ("a.wav", "a-2.wav"),
            ("d.x/a", "d.x/a-2"),
            ("/d/a.b.wav", "/d/a.b-2.wav"),
        ] {
            assert_eq!(part_path(Path::new(first), 2), Path::new(second));
        }
    }

    #[test]
    fn missing_folder_and_special_files_are_refused() {
        let folder = Folder::new();
        let error = |path: &Path| {
            WavFile::create(path, MAX_FILE_BYTES)
                .err()
                .unwrap()
                .to_string()
        };
        assert!(error(&folder.path("no/a.wav")).contains("does not exist"));
        assert!(error(&folder.path("")).contains("a folder already has this name"));
        #[cfg(unix)]
        {
            assert!(error(Path::new("/dev/null")).contains("a FIFO or device"));
            let fifo = folder.path("fifo.wav");
            nix::unistd::mkfifo(&fifo, nix::sys::stat::Mode::S_IRWXU).unwrap();
            assert!(error(&fifo).contains("a FIFO or device"));
        }
    }

    /// A real file on a disk that has room for `ROOM` bytes.
    struct SmallDisk(File);
    static ROOM: AtomicU64 = AtomicU64::new(0);

    impl Store for SmallDisk {
        fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
            let fits = ROOM
                .load(Ordering::SeqCst)
                .saturating_sub(offset)
                .min(bytes.len() as u64);
            files::write_all_at(&self.0, &bytes[..fits as usize], offset)?;
            if fits < bytes.len() as u64 {
                Err(io::ErrorKind::StorageFull.into())
            } else {
                Ok(())
            }
        }

        fn truncate(&mut self, length: u64) -> io::Result<()> {
            self.0.set_len(length)
        }

        fn is_empty(&self) -> io::Result<bool> {
            Store::is_empty(&self.0)
        }
    }

    #[test]
    fn full_disk_is_one_error_and_leaves_whole_blocks_until_there_is_room() {
        let folder = Folder::new();
        let path = folder.path("a.wav");
        ROOM.store(HEADER_BYTES + 2 * BLOCK_BYTES + 100, Ordering::SeqCst);
        let opener: Opener = |path| Ok(Box::new(SmallDisk(File::create(path).unwrap())));
        let mut wav = WavFile::create_in(&path, MAX_FILE_BYTES, opener).unwrap();
        wav.write_block(&block(0)).unwrap();
        wav.write_block(&block(1)).unwrap();
        let error = wav.write_block(&block(2)).unwrap_err().to_string();
        assert!(
            error.contains("a.wav") && error.contains("holds 0.04 s"),
            "{error}"
        );
        assert_eq!(samples(&path), [block(0), block(1)].concat());
        for _ in 0..TRY_EVERY {
            wav.write_block(&block(3)).unwrap();
        }
        assert_eq!(samples(&path), [block(0), block(1)].concat());
        ROOM.store(u64::MAX, Ordering::SeqCst);
        for _ in 0..TRY_EVERY {
            wav.write_block(&block(4)).unwrap();
        }
        assert_eq!(samples(&path), [block(0), block(1), block(4)].concat());
    }
}
