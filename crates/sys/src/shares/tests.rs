//! Tests of the rules in virtual time, and of the threads with an operation that really blocks.

use std::cell::Cell;
use std::io::{Cursor, Read, Seek, SeekFrom};

use super::mounts::Mounts;
use super::stalls::Stalls;
use super::*;
use lanradio_wire::time::Instant;

const TABLE: &str = "\
20 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
21 20 0:40 / /mnt/our\\040nas rw - autofs systemd-1 rw
22 21 0:41 / /mnt/our\\040nas rw - nfs4 nas:/music rw
23 22 8:17 / /mnt/our\\040nas/stick rw - vfat /dev/sdb1 rw
";
const NAS: &str = "/mnt/our nas";

thread_local! {
    static IS_REMOUNTED: Cell<bool> = const { Cell::new(false) };
}

fn stalls() -> Stalls {
    IS_REMOUNTED.set(false);
    Stalls::new(|| {
        let id = if IS_REMOUNTED.get() { "30 21" } else { "22 21" };
        Mounts::parse(&TABLE.replace("22 21", id))
    })
}

fn at(seconds: u64) -> Instant {
    Instant::from_micros(seconds * 1_000_000)
}

fn on_nas(name: &str) -> PathBuf {
    Path::new(NAS).join(name)
}

/// Gives up on an operation at second 0. It hangs until the result is dropped.
fn stall(stalls: &mut Stalls, name: &str, timeout: Duration) -> Arc<Progress> {
    let operation = Arc::new(Progress::new(on_nas(name), timeout));
    stalls.insert(&operation, &on_nas(name), 0, at(0));
    operation
}

/// A folder that is deleted when this is dropped.
struct Scratch(PathBuf);

impl Scratch {
    fn new(name: &str) -> Scratch {
        let name = format!("lanradio-{name}-{}", std::process::id());
        let path = std::env::temp_dir().join(name);
        fs::create_dir_all(&path).unwrap();
        Scratch(fs::canonicalize(path).unwrap())
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[test]
fn path_belongs_to_the_innermost_and_latest_mount() {
    let mounts = Mounts::parse(TABLE);
    for (path, point, is_remote) in [
        ("/mnt/our nas/a.flac", NAS, true),
        ("/mnt/our nas/stick/a.flac", "/mnt/our nas/stick", false),
        ("/mnt/our nasty/a.flac", "/", false),
    ] {
        assert_eq!(mounts.of(path.as_ref()).point, Path::new(point));
        assert_eq!(mounts.is_remote(path.as_ref()), is_remote, "{path}");
    }
    let unknown = Mounts::parse("");
    let point = |path: &str| unknown.of(path.as_ref()).point;
    assert_eq!(point("/Volumes/NAS/a/b.flac"), Path::new("/Volumes/NAS"));
    assert_eq!(point("/Users/ann/b.flac"), Path::new("/"));
    assert!(unknown.is_remote("/Users/ann/b.flac".as_ref()));
}

#[test]
fn one_stall_refuses_its_path_and_three_refuse_only_their_share() {
    let mut stalls = stalls();
    let states = |stalls: &mut Stalls| {
        let paths = [on_nas("a/1"), on_nas("z"), on_nas("stick/1"), "/srv".into()];
        paths.map(|path| stalls.state_of(&path, TIMEOUT, at(0)))
    };
    use State::{Hanging, Healthy, Suspect};
    let mut operations = Vec::from(["a", "a", "a"].map(|name| stall(&mut stalls, name, TIMEOUT)));
    assert_eq!(states(&mut stalls), [Hanging, Suspect, Healthy, Healthy]);
    operations.extend(["b", "c"].map(|name| stall(&mut stalls, name, TIMEOUT)));
    assert_eq!(states(&mut stalls), [Hanging, Hanging, Healthy, Healthy]);
    drop(operations);
    assert_eq!(states(&mut stalls), [Healthy; 4]);
}

#[test]
fn glance_at_a_slow_disk_is_no_hang_until_the_full_timeout() {
    let mut stalls = stalls();
    let _operation = stall(&mut stalls, "a", SHORT_TIMEOUT);
    let path = on_nas("a");
    assert_eq!(stalls.state_of(&path, SHORT_TIMEOUT, at(0)), State::Hanging);
    assert_eq!(stalls.state_of(&path, TIMEOUT, at(8)), State::Healthy);
    assert_eq!(stalls.hanging(at(8)), []);
    assert_eq!(stalls.state_of(&path, TIMEOUT, at(9)), State::Hanging);
    let share = NAS.into();
    assert_eq!(stalls.hanging(at(9)), [Hang { path, share }]);
}

#[test]
fn stall_ends_when_its_operation_continues_or_its_share_is_mounted_again() {
    let mut stalls = stalls();
    let operations = ["a", "b"].map(|name| stall(&mut stalls, name, TIMEOUT));
    operations[0].step(None);
    assert_eq!(stalls.hanging(at(1)).len(), 1);
    IS_REMOUNTED.set(true);
    assert_eq!(stalls.hanging(at(2)), []);
}

/// This is the only test that stalls, because the stalls belong to the process.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn blocked_operation_times_out_is_refused_through_a_link_and_recovers() {
    let scratch = Scratch::new("stall");
    let [real, link] = ["real", "link"].map(|name| scratch.0.join(name));
    fs::create_dir(&real).unwrap();
    let target = Path::new("..").join(scratch.0.file_name().unwrap());
    std::os::unix::fs::symlink(target.join("real"), &link).unwrap();
    let (release, blocked) = crossbeam_channel::bounded::<()>(0);
    let error = glance(&link, move |_| Ok(blocked.recv().is_ok())).unwrap_err();
    assert_eq!(Unresponsive::of(&error).unwrap().path, real);

    let refused = glance(&link.join("song"), |_| Ok(())).unwrap_err();
    assert_eq!(Unresponsive::of(&refused).unwrap().path, real.join("song"));
    assert!(exists(&scratch.0), "other paths get a new helper");
    drop(release);
    while glance(&link, |_| Ok(())).is_err() {
        thread::rest(TICK);
    }

    let long_work = |path: &Path| {
        (0..30).try_for_each(|_| {
            thread::rest(TICK / 2);
            enter(path)
        })
    };
    assert!(glance(&real, long_work).is_ok(), "it makes progress");
}

#[test]
fn reader_reads_and_seeks_like_a_file() {
    let scratch = Scratch::new("reader");
    let path = scratch.0.join("file");
    let bytes: Vec<u8> = (0..700_001_u32).map(|n| (n % 251) as u8).collect();
    fs::write(&path, &bytes).unwrap();
    let file = WatchedFile::new(&path);
    let mut reader = file.open().unwrap();
    let mut model = Cursor::new(&bytes);
    for (to, count) in [
        (SeekFrom::Start(0), 10),
        (SeekFrom::Current(-5), 600_000),
        (SeekFrom::End(-128), 200),
        (SeekFrom::Start(3), 20_000),
        (SeekFrom::End(9), 1),
    ] {
        assert_eq!(reader.seek(to).unwrap(), model.seek(to).unwrap());
        let (mut read, mut expected) = (Vec::new(), Vec::new());
        (&mut reader).take(count).read_to_end(&mut read).unwrap();
        (&mut model).take(count).read_to_end(&mut expected).unwrap();
        assert!(read == expected, "{to:?}");
    }
    assert!(reader.seek(SeekFrom::End(-700_002)).is_err());
    let missing = WatchedFile::new(&scratch.0.join("none"));
    assert_eq!(missing.check().unwrap_err().kind(), ErrorKind::NotFound);
    assert!(!file.is_lost() && !missing.is_lost());
}
