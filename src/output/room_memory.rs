//! Saved volume of a room.
//!
//! There is one small file per output in the user's state directory. A separate thread reads and writes it, because a disk may hang.

use std::fs;
use std::path::Path;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use serde::{Deserialize, Serialize};

use lanradio_sys::system::files::state_folder;
use lanradio_sys::thread;
use lanradio_wire::room::{MAX_VOLUME, Volume};

/// No file of ours is longer.
const MAX_BYTES: u64 = 4_096;
/// Volumes that wait for a slow disk; more than people set meanwhile are left out.
const MAX_WAITING: usize = 64;
/// For so long the music waits for the disk.
const READ_TIMEOUT: Duration = Duration::from_millis(500);

/// What a file says.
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
    /// That of the output that is called so, in the user's state directory; it is read from now on.
    pub fn of_user(output: &str) -> RoomMemory {
        let (says, known) = bounded(1);
        let (kept, volumes) = bounded::<Volume>(MAX_WAITING);
        let name = file_name(output);
        let remember = move || {
            let Some(path) = state_folder().map(|folder| folder.join(name)) else {
                return;
            };
            let _nobody_waits = read(&path).map(|volume| says.send(volume));
            drop(says);
            for volume in volumes {
                if let Err(error) = write(&path, volume) {
                    tracing::debug!(%error, "not remembered");
                }
            }
        };
        if let Err(error) = thread::spawn("volume", remember) {
            tracing::debug!(%error, "nothing is remembered");
        }
        RoomMemory { known, kept }
    }

    /// How loud it was; none if that is not known, or the disk takes too long to say it.
    pub fn recall(&self) -> Option<Volume> {
        self.known.recv_timeout(READ_TIMEOUT).ok()
    }

    /// Keeps it. What cannot be written is not remembered, and playing goes on.
    pub fn keep(&mut self, volume: Volume) {
        let _left_out = self.kept.try_send(volume);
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
    let said: Remembered = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
    (said.percent <= MAX_VOLUME).then_some(Volume {
        percent: said.percent,
        is_muted: said.muted,
    })
}

/// The file is there whole or not at all, whenever the machine stops.
fn write(path: &Path, volume: Volume) -> std::io::Result<()> {
    let said = Remembered {
        percent: volume.percent,
        muted: volume.is_muted,
    };
    let text = serde_json::to_string(&said)? + "\n";
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let new = path.with_extension(format!("{}.new", std::process::id()));
    fs::write(&new, text).and_then(|()| fs::rename(&new, path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_output_has_a_volume_and_what_is_none_is_not_believed() {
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
