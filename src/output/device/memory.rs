//! Saved clock rates of sound devices.
//!
//! A device's clock keeps its rate for years, to within a few parts per million, but measuring the rate takes a minute. It is therefore
//! saved in the user's state directory, in one small file per device and sample rate. Nothing depends on the file: if it cannot be read or
//! written, the rate is measured again.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::base::atomic_file;
use crate::output::device::clock::{Learned, MAX_SKEW_PPM};
use lanradio_sys::shares;
use lanradio_sys::system::files::state_folder;

/// An estimate with at most this standard deviation, in ppm, may replace any stored one.
const PRECISE_PPM: f64 = 5.0;
/// The size limit of a file. Anything longer was not written by lanradio.
const MAX_BYTES: u64 = 4_096;

/// The store of sound devices' clock rates.
#[derive(Clone, Debug)]
pub struct DeviceMemory {
    folder: Option<PathBuf>,
}

/// The contents of a file.
#[derive(Serialize, Deserialize)]
struct Remembered {
    device: String,
    rate_hz: u32,
    slow_ppm: f64,
    sigma_ppm: f64,
}

impl DeviceMemory {
    /// The store in the user's state directory. If there is no such directory, nothing is stored.
    pub fn of_user() -> DeviceMemory {
        DeviceMemory {
            folder: state_folder(),
        }
    }

    /// The stored estimate for `device` at this sample rate.
    pub fn recall(&self, device: &str, rate_hz: u32) -> Option<Learned> {
        let path = self.path(device, rate_hz)?;
        let read = |path: &Path| {
            let is_short = fs::metadata(path)?.len() <= MAX_BYTES;
            is_short.then(|| fs::read(path)).transpose()
        };
        // The sound must not wait for a disk that hangs.
        let stored: Remembered =
            serde_json::from_slice(&shares::glance(&path, read).ok()??).ok()?;
        let is_same = stored.device == device && stored.rate_hz == rate_hz;
        // These comparisons also reject NaN.
        let is_sane = stored.slow_ppm.abs() <= MAX_SKEW_PPM && stored.sigma_ppm >= 0.0;
        (is_same && is_sane).then_some(Learned {
            slow_ppm: stored.slow_ppm,
            sigma_ppm: stored.sigma_ppm,
        })
    }

    /// Stores the estimate, unless a better one is stored already. The file is replaced atomically.
    ///
    /// # Errors
    /// If the folder or the file cannot be written. The message includes the file's path.
    pub fn keep(&self, device: &str, rate_hz: u32, learned: Learned) -> Result<(), String> {
        let Some(path) = self.path(device, rate_hz) else {
            return Ok(());
        };
        // Another listener, or an earlier run, may have measured for longer.
        let better = self.recall(device, rate_hz).map(|other| other.sigma_ppm);
        if learned.sigma_ppm > PRECISE_PPM
            && better.is_some_and(|better| better < learned.sigma_ppm)
        {
            return Ok(());
        }
        let stored = Remembered {
            device: device.to_owned(),
            rate_hz,
            slow_ppm: hundredths(learned.slow_ppm),
            sigma_ppm: hundredths(learned.sigma_ppm),
        };
        let mut text = serde_json::to_vec(&stored).map_err(|error| error.to_string())?;
        text.push(b'\n');
        shares::glance(&path, move |path| atomic_file::replace(path, &text))
            .map_err(|error| format!("{}: {error}", path.display()))
    }

    /// The file for a device. Its name holds the sanitised device name, and a hash that keeps similar names apart.
    fn path(&self, device: &str, rate_hz: u32) -> Option<PathBuf> {
        let plain = |letter: char| letter.is_ascii_alphanumeric() || "._".contains(letter);
        let letters = device
            .chars()
            .map(|letter| if plain(letter) { letter } else { '-' });
        let name: String = letters.take(60).collect();
        let sum = blake3::hash(device.as_bytes()).to_hex();
        let file = format!("device-{name}-{}-{rate_hz}.json", &sum[..8]);
        self.folder.as_ref().map(|folder| folder.join(file))
    }
}

fn hundredths(value: f64) -> f64 {
    (value * 100.0).round() / 100.0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn memory(name: &str) -> (DeviceMemory, PathBuf) {
        let folder = std::env::temp_dir().join(format!("lr-memory-{name}-{}", std::process::id()));
        let _ = fs::remove_dir_all(&folder);
        let memory = DeviceMemory {
            folder: Some(folder.join("below")),
        };
        (memory, folder)
    }

    #[test]
    fn file_of_the_first_release_is_read() {
        let (memory, folder) = memory("released");
        let text = r#"{"device":"default","rate_hz":48000,"slow_ppm":-12.34,"sigma_ppm":1.5}"#;
        fs::create_dir_all(folder.join("below")).unwrap();
        fs::write(
            folder.join("below/device-default-f78761cf-48000.json"),
            text,
        )
        .unwrap();
        let learned = memory.recall("default", 48_000).unwrap();
        assert_eq!((learned.slow_ppm, learned.sigma_ppm), (-12.34, 1.5));
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn a_rate_is_kept_for_each_device_and_each_of_its_rates() {
        let (memory, folder) = memory("kept");
        let of = |slow_ppm| Learned {
            slow_ppm,
            sigma_ppm: 3.0,
        };
        assert_eq!(memory.recall("hw:0", 48_000), None);
        for (device, rate, ppm) in [
            ("hw:0", 48_000, -12.345),
            ("hw:0", 44_100, 7.0),
            ("hw-0", 48_000, 99.0),
            ("/../../etc: a name\n", 48_000, 3.0),
        ] {
            memory.keep(device, rate, of(ppm)).unwrap();
        }
        assert_eq!(memory.recall("hw:0", 48_000), Some(of(-12.35)));
        assert_eq!(memory.recall("hw:0", 44_100), Some(of(7.0)));
        assert_eq!(memory.recall("hw-0", 48_000), Some(of(99.0)));
        assert_eq!(memory.recall("/../../etc: a name\n", 48_000), Some(of(3.0)));
        memory.keep("hw:0", 48_000, of(1.0)).unwrap();
        assert_eq!(memory.recall("hw:0", 48_000), Some(of(1.0)));
        let files = fs::read_dir(folder.join("below")).unwrap().count();
        assert_eq!(files, 4, "and nothing else is left there");
        // A less certain estimate does not replace the stored one.
        let worse = Learned {
            sigma_ppm: 20.0,
            ..of(50.0)
        };
        memory.keep("hw:0", 48_000, worse).unwrap();
        assert_eq!(memory.recall("hw:0", 48_000), Some(of(1.0)));
        memory.keep("hw:1", 48_000, worse).unwrap();
        assert_eq!(memory.recall("hw:1", 48_000), Some(worse));
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn invalid_file_counts_as_no_rate() {
        let (memory, folder) = memory("wrong");
        let learned = Learned {
            slow_ppm: 5.0,
            sigma_ppm: 3.0,
        };
        memory.keep("a", 48_000, learned).unwrap();
        let path = memory.path("a", 48_000).unwrap();
        for text in [
            "",
            "{}",
            r#"{"device":"b","rate_hz":48000,"slow_ppm":1,"sigma_ppm":3}"#,
            r#"{"device":"a","rate_hz":48000,"slow_ppm":1001,"sigma_ppm":3}"#,
            r#"{"device":"a","rate_hz":48000,"slow_ppm":null,"sigma_ppm":3}"#,
            r#"{"device":"a","rate_hz":48000,"slow_ppm":1,"sigma_ppm":-3}"#,
            r#"{"device":"a","rate_hz":48000,"slow_ppm":1}"#,
            &"x".repeat(10_000),
        ] {
            fs::write(&path, text).unwrap();
            assert_eq!(memory.recall("a", 48_000), None, "{text:.60}");
        }
        fs::remove_dir_all(&folder).unwrap();
        fs::write(&folder, "no folder").unwrap();
        let error = memory.keep("a", 48_000, learned).unwrap_err();
        assert!(error.contains("below"), "{error}");
        fs::remove_file(folder).unwrap();
    }
}
