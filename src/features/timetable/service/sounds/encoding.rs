//! The encoding of built-in and uploaded sounds, which runs on threads. Tests provide sounds without them.

use std::fs::File;

use crossbeam_channel::{Receiver, bounded};

use crate::features::timetable::sounds::Packets;
use crate::features::timetable::sounds::built_in::BuiltIn;
use crate::sources::encoder::Encoding;
use crate::sources::upload::spool::Spool;
use crate::sources::voice;
use lanradio_sys::thread::{self, ThreadError};
use lanradio_sys::wait::Waker;
use lanradio_timetable::sounds::{Origin, Recording};

/// The encoder adds this many frames of silence to any sound.
const TRAILING_FRAMES: usize = 2;

/// Encodes sounds in the background. Each method fails only if its thread cannot be started.
pub(crate) trait SoundEncoder {
    /// Starts to encode the built-in sound with this name, if there is one.
    fn prepare(&mut self, name: &str) -> Result<(), ThreadError>;
    /// The built-in sound with this name, once it is ready.
    fn built_in(&self, name: &str) -> Option<Packets>;
    /// Encodes an upload, in the same way as an announcement. `name` appears in errors.
    fn encode(
        &self,
        file: Spool,
        name: String,
    ) -> Result<Receiver<Result<Recording, String>>, ThreadError>;
}

/// Encodes each sound on a thread of its own.
pub(crate) struct EncoderThreads {
    built_in: BuiltIn,
    levels: bool,
    waker: Waker,
}

impl EncoderThreads {
    /// Uploads are normalised if `levels` is set. `waker` fires whenever a sound is ready.
    pub(crate) fn new(levels: bool, waker: Waker) -> EncoderThreads {
        EncoderThreads {
            built_in: BuiltIn::default(),
            levels,
            waker,
        }
    }
}

impl SoundEncoder for EncoderThreads {
    fn prepare(&mut self, name: &str) -> Result<(), ThreadError> {
        self.built_in.prepare(name, &self.waker)
    }

    fn built_in(&self, name: &str) -> Option<Packets> {
        self.built_in.get(name)
    }

    fn encode(
        &self,
        file: Spool,
        name: String,
    ) -> Result<Receiver<Result<Recording, String>>, ThreadError> {
        let (to, result) = bounded(1);
        let levels = self.levels;
        let waker = self.waker.clone();
        thread::spawn("voice", move || {
            // This fails only if the node has exited.
            let _ = to.send(encode_now(&file, &name, levels));
            waker.wake();
        })?;
        Ok(result)
    }
}

fn encode_now(file: &Spool, name: &str, levels: bool) -> Result<Recording, String> {
    let encoding = Encoding {
        levels,
        ..Encoding::default()
    };
    let packets = voice::encode(file.path(), name, false, encoding)?;
    if packets.len() <= TRAILING_FRAMES {
        return Err(format!("{name} has no sound; choose another file"));
    }
    let origin = origin_of(file).map_err(|error| format!("cannot read {name}: {error}"))?;
    Recording::new(origin, &packets).ok_or_else(|| format!("{name} is too long; shorten it"))
}

fn origin_of(file: &Spool) -> std::io::Result<Origin> {
    /// Lets `io::copy` feed the hash.
    struct Hashing(blake3::Hasher);

    impl std::io::Write for Hashing {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0.update(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }

    let mut hashing = Hashing(blake3::Hasher::new());
    std::io::copy(&mut File::open(file.path())?, &mut hashing)?;
    let hash = hashing.0.finalize();
    Ok(std::array::from_fn(|at| hash.as_bytes()[at]))
}
