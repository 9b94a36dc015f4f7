//! Saved volume of a room.
//!
//! There is one small file per output in the user's state directory. A separate thread reads and writes it, because a disk may hang.

use std::fs;
use std::path::Path;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use serde::{Deserialize, Serialize};

use crate::base::{atomic_file, unsaved};
use lanradio_sys::system::files::state_folder;
use lanradio_sys::thread;
use lanradio_wire::room::{MAX_VOLUME, Volume};

/// The size limit of a file. Anything longer was not written by lanradio.
const MAX_BYTES: u64 = 4_096;
/// The number of volume changes that may wait for a slow disk. Further ones are not saved.
const MAX_WAITING: usize = 64;
/// How long playback waits for the stored volume to be read.
const READ_TIMEOUT: Duration = Duration::from_millis(500);

/// The contents of a file.
#[derive(Serialize, Deserialize)]
struct Remembered {
    percent: u16,
    muted: bool,
}

/// Remembers the volume of one output.
#[derive(Debug)]
pub struct RoomMemory {
    known: Receiver<Volume>,
    kept: Sender<Volume>,
}

impl RoomMemory {
    /// The memory for the output called `output`, in the user's state directory. Reading starts at once, on its own thread.
    pub fn of_user(output: &str) -> RoomMemory {
        let (stored_sender, known) = bounded(1);
        let (kept, volumes) = bounded::<Volume>(MAX_WAITING);
        let name = file_name(output);
        let remember = move || {
            let Some(path) = state_folder().map(|folder| folder.join(name)) else {
                return;
            };
            let _ = read(&path).map(|volume| stored_sender.send(volume)); // The receiver may be gone.
            drop(stored_sender);
            for volume in &volumes {
                // Each write waits for the disk, so skip the volumes that are outdated by now.
                let volume = volumes.try_iter().last().unwrap_or(volume);
                if let Err(error) = write(&path, volume) {
                    unsaved::VOLUME.handle_failure(format!("{}: {error}", path.display()));
                }
            }
        };
        if let Err(error) = thread::spawn("volume", remember) {
            unsaved::VOLUME.handle_failure(error);
        }
        RoomMemory { known, kept }
    }

    /// The stored volume; `None` if there is none, or the disk takes too long.
    pub fn recall(&self) -> Option<Volume> {
        self.known.recv_timeout(READ_TIMEOUT).ok()
    }

    /// Queues `volume` to be saved. If that fails, the volume is forgotten and playback continues.
    pub fn keep(&mut self, volume: Volume) {
        let _ = self.kept.try_send(volume);
    }
}

fn file_name(output: &str) -> String {
    let sum = blake3::hash(output.as_bytes()).to_hex();
    format!("volume-{}.json", &sum[..16])
}

fn read(path: &Path) -> Option<Volume> {
    if fs::metadata(path).ok()?.len() > MAX_BYTES {
        return None;
    }
    let stored: Remembered = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
    (stored.percent <= MAX_VOLUME).then_some(Volume {
        percent: stored.percent,
        is_muted: stored.muted,
    })
}

/// Replaces the file atomically.
fn write(path: &Path, volume: Volume) -> std::io::Result<()> {
    let stored = Remembered {
        percent: volume.percent,
        muted: volume.is_muted,
    };
    let text = serde_json::to_string(&stored)? + "\n";
    atomic_file::replace(path, text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_output_has_its_own_volume_and_invalid_files_are_ignored() {
        let folder = std::env::temp_dir().join(format!("lr-rooms-{}", std::process::id()));
        let of = |output| folder.join("below").join(file_name(output));
        let volume = Volume {
            percent: 35,
            is_muted: true,
        };
        let path = of("default");
        assert_eq!(read(&path), None);
        write(&path, volume).unwrap();
        assert_eq!((read(&path), read(&of("USB"))), (Some(volume), None));
        for text in [
            "",
            "{}",
            r#"{"percent":201,"muted":false}"#,
            r#"{"percent":-1}"#,
        ] {
            fs::write(&path, text).unwrap();
            assert_eq!(read(&path), None, "{text}");
        }
        fs::remove_dir_all(folder).unwrap();
    }
}
