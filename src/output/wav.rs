//! WAV writer whose file is valid at every moment.
//!
//! It writes the data first, then both sizes in one write. After a SIGKILL between the two, the header merely omits the last 20 ms. (The
//! usual crates finalise the header on drop, which SIGKILL skips.)
//!
//! The format is RIFF/WAVE, PCM, 48 kHz, 16 bit, stereo, with a 44-byte header. Sizes have 32 bits, so at 4 GiB (6.2 hours) the recording
//! continues in `NAME-2.wav`.
//!
//! A recording never replaces anything. An earlier one of the same name becomes `NAME-old-1.wav`, and any other file is refused.

use std::fmt::Display;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use super::BLOCK_SAMPLES;
pub use crate::base::error::output::WavError;
use crate::base::file_kind::FileKind;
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

/// A recording has exactly our header, apart from its two sizes.
const KIND: FileKind = FileKind {
    name: "a recording",
    matches: |head| {
        let ours = header(0);
        [0..4, 8..40]
            .into_iter()
            .all(|part| head.get(part.clone()) == ours.get(part))
    },
};

/// A WAV file that grows by blocks.
pub struct WavFile {
    first_path: PathBuf,
    path: PathBuf,
    part: u32,
    max_file_bytes: u64,
    opener: Opener,
    /// `None` until the current part has been created.
    store: Option<Box<dyn Store>>,
    data_bytes: u64,
    /// The number of blocks dropped since a write failed; `None` while writing works.
    dropped: Option<u32>,
    bytes: Vec<u8>,
    /// The new name of an earlier recording, until that has been reported.
    set_aside: Option<PathBuf>,
}

/// The file operations that the writer needs, as a trait so that tests can make them fail.
trait Store: Send {
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()>;
    fn truncate(&mut self, length: u64) -> io::Result<()>;
}

type Opener = fn(&Path) -> Result<Box<dyn Store>, WavError>;

impl Store for File {
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        files::write_all_at(self, bytes, offset)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }
}

impl WavFile {
    /// Creates `path` with the header of an empty recording. An earlier recording keeps the name until there is a block to write, since none
    /// may come. A new part begins at `max_file_bytes`, which includes the header and is capped at [`MAX_FILE_BYTES`].
    ///
    /// # Errors
    /// If its folder is missing, something other than a recording has that name, or it cannot be created.
    pub fn create(path: &Path, max_file_bytes: u64) -> Result<WavFile, WavError> {
        with_timeout(path, move |path| {
            WavFile::create_in(path, max_file_bytes, open_file)
        })
    }

    fn create_in(path: &Path, max_file_bytes: u64, opener: Opener) -> Result<WavFile, WavError> {
        check_path(path)?;
        let store = if has_sound(path) {
            None
        } else {
            Some(begin(path, opener)?)
        };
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
            set_aside: None,
        })
    }

    /// The file that is being written.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A message for the user, once after each earlier recording that has been renamed.
    pub fn take_renaming(&mut self) -> Option<String> {
        let renamed = self.set_aside.take()?;
        Some(format!(
            "the earlier recording is now {}",
            renamed.display()
        ))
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
        self.roll_over_if_full();
        let result = self.append(block);
        match (&result, self.dropped) {
            (Ok(()), _) => self.dropped = None,
            (Err(_), None) => self.dropped = Some(0),
            (Err(_), Some(_)) => return Ok(()),
        }
        result
    }

    fn roll_over_if_full(&mut self) {
        if HEADER_BYTES + self.data_bytes + BLOCK_BYTES > self.max_file_bytes {
            self.part += 1;
            self.path = with_suffix(&self.first_path, self.part);
            self.store = None;
            self.data_bytes = 0;
        }
    }

    fn append(&mut self, block: &[i16; BLOCK_SAMPLES]) -> Result<(), WavError> {
        let store = match &mut self.store {
            Some(store) => store,
            store @ None => {
                check_path(&self.path)?;
                if has_sound(&self.path) {
                    self.set_aside = Some(set_aside(&self.path)?);
                }
                let begun = begin(&self.path, self.opener)?;
                if let Some(old) = self
                    .set_aside
                    .as_ref()
                    .and_then(|old| fs::metadata(old).ok())
                {
                    // A private recording stays private, on any disk that has modes.
                    let _ = fs::set_permissions(&self.path, old.permissions());
                }
                store.insert(begun)
            }
        };
        self.bytes.clear();
        self.bytes
            .extend(block.iter().flat_map(|sample| sample.to_le_bytes()));
        let end = HEADER_BYTES + self.data_bytes;
        let written = store
            .write_all_at(&self.bytes, end)
            .and_then(|()| store.write_all_at(&header(self.data_bytes + BLOCK_BYTES), 0));
        if let Err(source) = written {
            // If these fail too, the file is still valid, because its header does not cover the partial block.
            let _ = store.write_all_at(&header(self.data_bytes), 0);
            let _ = store.truncate(end);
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

/// Whether the recording at `path` is more than a header.
fn has_sound(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|old| old.len() > HEADER_BYTES)
}

/// Renames the recording at `path`, and returns its new name. A link stays, and its target is renamed.
fn set_aside(path: &Path) -> Result<PathBuf, WavError> {
    let rename = || {
        let old = if path.is_symlink() {
            fs::canonicalize(path)?
        } else {
            path.to_owned()
        };
        let mut names =
            (1..=u32::MAX).map(|number| with_suffix(&old, format_args!("old-{number}")));
        let free = names.find(|name| name.symlink_metadata().is_err());
        let free = free.ok_or(io::ErrorKind::AlreadyExists)?;
        fs::rename(&old, &free).map(|()| free)
    };
    rename().map_err(|source| WavError::Occupied {
        path: path.to_owned(),
        source,
    })
}

/// Opens `path` as an empty recording.
fn begin(path: &Path, opener: Opener) -> Result<Box<dyn Store>, WavError> {
    let mut store = opener(path)?;
    let begun = store.write_all_at(&header(0), 0);
    begun.map_err(|source| WavError::Create {
        path: path.to_owned(),
        source,
    })?;
    Ok(store)
}

/// Checks that a WAV file can be created at `path`, as far as that is possible without touching it.
///
/// # Errors
/// If its folder is missing, or the path names something other than a recording.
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
    if let Ok(metadata) = fs::metadata(path) {
        refuse_special(path, &metadata)?;
        KIND.check(path).map_err(|source| WavError::Occupied {
            path: path.to_owned(),
            source,
        })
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

fn refuse_special(path: &Path, metadata: &fs::Metadata) -> Result<(), WavError> {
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
fn with_suffix(first: &Path, suffix: impl Display) -> PathBuf {
    let mut name = first.file_stem().unwrap_or_default().to_owned();
    name.push(format!("-{suffix}"));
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
            .as_chunks::<2>()
            .0
            .iter()
            .map(|pair| i16::from_le_bytes(*pair))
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
    fn earlier_recordings_and_their_parts_are_renamed_unless_they_are_empty() {
        let folder = Folder::new();
        let path = folder.path("a.wav");
        let record = |values: &[i16]| {
            let mut wav = WavFile::create(&path, HEADER_BYTES + BLOCK_BYTES).unwrap();
            let mut messages = Vec::new();
            for value in values {
                wav.write_block(&block(*value)).unwrap();
                messages.extend(wav.take_renaming());
            }
            messages.into_iter().next()
        };
        assert_eq!(record(&[]), None);
        assert_eq!(record(&[1, 2]), None);
        assert_eq!(record(&[]), None);
        assert!(record(&[3, 4]).unwrap().ends_with("a-old-1.wav"));
        assert!(record(&[5]).unwrap().ends_with("a-old-2.wav"));
        for (name, value) in [
            ("a-old-1", 1),
            ("a-2-old-1", 2),
            ("a-old-2", 3),
            ("a-2", 4),
            ("a", 5),
        ] {
            assert_eq!(samples(&folder.path(&format!("{name}.wav"))), block(value));
        }
    }

    #[test]
    fn next_part_does_not_replace_a_file_of_another_kind() {
        let folder = Folder::new();
        fs::write(folder.path("a-2.wav"), "a song").unwrap();
        let mut wav = WavFile::create(&folder.path("a.wav"), 0).unwrap();
        wav.write_block(&block(1)).unwrap();
        let error = wav.write_block(&block(2)).unwrap_err().to_string();
        assert!(
            error.contains("a-2.wav") && error.contains("is not a recording"),
            "{error}"
        );
        assert_eq!(fs::read(folder.path("a-2.wav")).unwrap(), b"a song");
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
            assert_eq!(with_suffix(Path::new(first), 2), Path::new(second));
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
