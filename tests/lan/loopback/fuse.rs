//! File systems that really hang, made with the kernel's FUSE device (fuse(4)).

use std::fs::{self, File};
use std::io::{Read, Write};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

use nix::libc::{ENOSYS, S_IFDIR, S_IFREG};
use nix::mount::{MntFlags, MsFlags, mount, umount2};

const GETATTR: u32 = 3;
const OPEN: u32 = 14;
const READ: u32 = 15;
const INIT: u32 = 26;
/// The length of a request's header.
const HEADER_BYTES: usize = 40;
/// The flag of an open file whose reads bypass the page cache.
const DIRECT_IO: u32 = 1;

/// A mount that hides a folder or a file until it is dropped. Whatever is waiting for it then fails.
pub(super) struct Share {
    path: PathBuf,
    device: File,
}

impl Share {
    /// A share whose server is gone: nothing in this folder ever answers.
    pub(super) fn dead(folder: &Path) -> Share {
        Share::mount(folder, S_IFDIR)
    }

    /// A share with one file, which can be opened, but whose reads hang from the offset `good_bytes` on.
    pub(super) fn failing_after(file: &Path, good_bytes: usize) -> Share {
        let content = fs::read(file).unwrap();
        let share = Share::mount(file, S_IFREG);
        let device = share.device.try_clone().unwrap();
        std::thread::spawn(move || serve(device, &content, good_bytes));
        share
    }

    /// Shows the folder again, as `umount --lazy` does. Whatever is waiting for the share continues to wait.
    pub(super) fn detach(&self) {
        umount2(&self.path, MntFlags::MNT_DETACH).unwrap();
    }

    fn mount(path: &Path, mode: u32) -> Share {
        let device = File::options().read(true).write(true).open("/dev/fuse");
        let device = device.expect("a share that hangs needs /dev/fuse, and root");
        let fd = device.as_raw_fd();
        let options = format!("fd={fd},rootmode={mode:o},user_id=0,group_id=0");
        mount(
            Some("nas"),
            path,
            Some("fuse"),
            MsFlags::empty(),
            Some(&*options),
        )
        .unwrap();
        let path = path.to_owned();
        Share { path, device }
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let _ = umount2(&self.path, MntFlags::MNT_FORCE | MntFlags::MNT_DETACH);
    }
}

/// Answers requests until the share is unmounted.
fn serve(mut device: File, content: &[u8], good_bytes: usize) {
    let mut request = vec![0; 1 << 20];
    while device.read(&mut request).is_ok() {
        let word = |at: usize| u32::from_ne_bytes(*request[at..].first_chunk().unwrap());
        let (error, answer) = match word(4) {
            // Version 7.22, with no optional features.
            INIT => (0, words(&[7, 22, 0, 0, 0, 4_096])),
            GETATTR => (0, attributes(content.len())),
            OPEN => (0, words(&[0, 0, DIRECT_IO, 0])),
            READ => {
                let offset =
                    u64::from_ne_bytes(*request[HEADER_BYTES + 8..].first_chunk().unwrap());
                let from = (offset as usize).min(content.len());
                let to = (from + word(HEADER_BYTES + 16) as usize).min(content.len());
                // Readers look for tags at the end before they play.
                if from >= good_bytes && to < content.len() {
                    continue;
                }
                (0, content[from..to].to_vec())
            }
            _ => (-ENOSYS, Vec::new()),
        };
        let header = words(&[16 + answer.len() as u32, error as u32]);
        // This fails for the requests that take no answer.
        let _ = device.write(&[&header, &request[8..16], &answer].concat());
    }
}

/// The answer to GETATTR for a file of this length.
fn attributes(bytes: usize) -> Vec<u8> {
    let mut answer = vec![0; 104];
    answer[16..24].copy_from_slice(&1_u64.to_ne_bytes());
    answer[24..32].copy_from_slice(&(bytes as u64).to_ne_bytes());
    answer[76..84].copy_from_slice(&words(&[S_IFREG | 0o444, 1]));
    answer
}

fn words(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_ne_bytes()).collect()
}
