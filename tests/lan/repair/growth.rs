//! The time at which each block of a listener's file was written, observed from outside every millisecond.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use testkit::now_ns;

const HEADER_BYTES: u64 = 44;
const BLOCK_BYTES: u64 = 3_840;

/// For each file, the times at which it grew and its number of blocks at each.
type Log = Vec<Vec<(i64, usize)>>;

/// Watches WAV files grow. The files need not exist yet.
pub(crate) struct Growth {
    log: Arc<Mutex<Log>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Growth {
    pub(crate) fn watch(paths: Vec<PathBuf>) -> Growth {
        let log = Arc::new(Mutex::new(vec![Vec::new(); paths.len()]));
        let stop = Arc::new(AtomicBool::new(false));
        let (sink, stopped) = (Arc::clone(&log), Arc::clone(&stop));
        let thread = std::thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                poll_sizes(&paths, &sink);
                std::thread::sleep(Duration::from_millis(1));
            }
        });
        Growth {
            log,
            stop,
            thread: Some(thread),
        }
    }

    /// When `block` of `file` was first seen, or None if it never was. This is at most a millisecond after the write, unless the machine
    /// stalled.
    pub(crate) fn written_ns(&self, file: usize, block: usize) -> Option<i64> {
        let log = self.log.lock().unwrap();
        let at = log[file].partition_point(|(_, blocks)| *blocks <= block);
        log[file].get(at).map(|(at_ns, _)| *at_ns)
    }

    /// The number of blocks seen in `file` so far.
    pub(crate) fn blocks(&self, file: usize) -> usize {
        let log = self.log.lock().unwrap();
        log[file].last().map_or(0, |(_, blocks)| *blocks)
    }
}

impl Drop for Growth {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn poll_sizes(paths: &[PathBuf], log: &Mutex<Log>) {
    for (file, path) in paths.iter().enumerate() {
        let blocks = blocks_of(path);
        let mut log = log.lock().unwrap();
        if log[file].last().map_or(0, |(_, before)| *before) < blocks {
            log[file].push((now_ns(), blocks));
        }
    }
}

fn blocks_of(path: &Path) -> usize {
    let bytes = fs::metadata(path).map_or(0, |about| about.len());
    (bytes.saturating_sub(HEADER_BYTES) / BLOCK_BYTES) as usize
}

#[test]
fn only_complete_blocks_are_seen_and_not_before_they_are_written() {
    use std::io::Write as _;
    use testkit::wait_until;
    let path = std::env::temp_dir().join(format!("growth-{}.wav", std::process::id()));
    let growth = Growth::watch(vec![path.clone(), path.with_extension("none")]);
    let mut file = fs::File::create(&path).unwrap();
    file.write_all(&[0; 44]).unwrap();
    let mut written = Vec::new();
    for block in 0..20 {
        file.write_all(&[0; 3_839]).unwrap();
        assert_eq!(blocks_of(&path), block, "half a block is none");
        written.push(now_ns());
        file.write_all(&[0]).unwrap();
        wait_until("it is seen", || growth.blocks(0) == block + 1);
    }
    let seen_ms: Vec<_> = (0..20)
        .map(|block| (growth.written_ns(0, block).unwrap() - written[block]) as f64 / 1e6)
        .collect();
    assert!(seen_ms.iter().all(|late| *late > -0.1), "{seen_ms:?}");
    assert_eq!(
        (growth.written_ns(0, 20), growth.written_ns(1, 0)),
        (None, None)
    );
    fs::remove_file(&path).unwrap();
}
