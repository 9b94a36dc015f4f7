//! File operations with a timeout.
//!
//! A network share whose server is gone does not fail, but blocks its caller, and no system call can interrupt that. An operation therefore
//! runs on a helper thread. If it makes no progress, the caller gets an error and leaves the thread behind. `stalls` remembers such
//! threads, so that further operations on the same share fail at once, and work again as soon as the share answers.

mod file;
mod handoff;
mod mounts;
mod stalls;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::path::{self, Component, Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::RecvTimeoutError;

use crate::thread;
pub use file::{Reader, WatchedFile};
use handoff::{Giver, Taker, handoff};
pub use stalls::Hang;
use stalls::{Progress, State, with_stalls};

/// An operation hangs if it makes no progress for this long. A sleeping disk spins up sooner.
pub const TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout of a [`glance`], and of every operation on a share on which another one hangs.
const SHORT_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout on a network share once the process is exiting.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// A timeout is counted in waits of this length, so that a stall of the whole process uses up only one.
const TICK: Duration = Duration::from_millis(100);
/// The kernel's own limit for the symbolic links in a path.
const MAX_LINKS: usize = 40;

/// The cause of an [`io::Error`] for an operation that has timed out, or was refused because its share hangs.
#[derive(Debug, thiserror::Error)]
#[error("its disk or share does not respond; check the disk, or the share's server")]
pub struct Unresponsive {
    /// The operation's path, with its links resolved up to the share.
    pub path: PathBuf,
}

type Job = Box<dyn FnOnce() + Send>;

static IS_EXITING: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// This thread's helper, which ends when this is dropped.
    static HELPER: RefCell<Option<Giver<Job>>> = const { RefCell::new(None) };
    /// On a helper, the operation that it is running.
    static RUNNING: RefCell<Option<Arc<Progress>>> = const { RefCell::new(None) };
}

/// Runs `work`, which uses the file or folder at `path`. Long work restarts the timeout with [`enter`] or [`step`].
///
/// # Errors
/// That of `work`, or [`Unresponsive`] after [`TIMEOUT`].
pub fn run<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    run_within(TIMEOUT, path, work)
}

/// Like [`run`], but gives up after a second. It is for a starting node, which can do without the result.
///
/// # Errors
/// That of `work`, or [`Unresponsive`].
pub fn glance<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    run_within(SHORT_TIMEOUT, path, work)
}

/// Like [`run`], but works directly unless the path `real` [is remote](is_remote). A helper for each file would slow a local scan.
///
/// # Errors
/// As for [`run`].
pub fn run_if_remote<T: Send + 'static>(
    real: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    if is_remote(real) {
        run(real, work)
    } else {
        work(real)
    }
}

/// [`fs::metadata`] with a timeout.
///
/// # Errors
/// As for [`run`].
pub fn metadata(path: &Path) -> io::Result<Metadata> {
    run(path, |path| fs::metadata(path))
}

/// [`fs::canonicalize`] with a timeout.
///
/// # Errors
/// As for [`run`].
pub fn canonicalize(path: &Path) -> io::Result<PathBuf> {
    run(path, |path| fs::canonicalize(path))
}

/// Whether `path` is known to exist. It is not while its share hangs.
pub fn exists(path: &Path) -> bool {
    metadata(path).is_ok()
}

/// Reports that the work of a [`run`] is about to use the path `real`, which has no links.
///
/// # Errors
/// [`Unresponsive`], if that would hang.
pub fn enter(real: &Path) -> io::Result<()> {
    let timeout = running().map_or(TIMEOUT, |progress| progress.step(Some(real)));
    match state_of(real, timeout) {
        State::Hanging => Err(unresponsive(real.to_owned())),
        State::Healthy | State::Suspect => Ok(()),
    }
}

/// Reports that the work of a [`run`] has made progress with the same path, such as one more name in a folder.
pub fn step() {
    if let Some(progress) = running() {
        progress.step(None);
    }
}

/// Whether `path` is known to hang. It never blocks, and so follows no links.
pub fn hangs(path: &Path) -> bool {
    !with_stalls(|stalls, _| stalls.is_empty())
        && state_of(&absolute(path), TIMEOUT) == State::Hanging
}

/// The operations that have been hanging for [`TIMEOUT`]. It never blocks.
pub fn hanging() -> Vec<Hang> {
    with_stalls(|stalls, now| stalls.hanging(now))
}

/// Whether a restart of the computer loses what is written to `path`, which need not exist yet. It may block, and is false except on Linux.
pub fn is_in_memory(path: &Path) -> bool {
    let real = path
        .ancestors()
        .find_map(|folder| fs::canonicalize(folder).ok());
    real.is_some_and(|real| mounts::Mounts::read().is_in_memory(&real))
}

/// Whether the path `real` may be on a network share. The kernel itself gives up on a local disk.
pub fn is_remote(real: &Path) -> bool {
    with_stalls(|stalls, now| stalls.mounts(now).is_remote(real))
}

/// Shortens the timeout on network shares from now on, because the user is waiting for the process to exit.
pub fn hurry() {
    IS_EXITING.store(true, Ordering::Relaxed);
}

impl Unresponsive {
    /// The cause of `error`, if that is a share that hangs.
    pub fn of(error: &io::Error) -> Option<&Unresponsive> {
        error.get_ref()?.downcast_ref()
    }
}

/// Whether `error` is [`Unresponsive`].
pub fn is_hang(error: &io::Error) -> bool {
    Unresponsive::of(error).is_some()
}

fn run_within<T: Send + 'static>(
    timeout: Duration,
    path: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let given = path.to_owned();
    on_helper(timeout, path, move || {
        follow_links(&given)?;
        work(&given)
    })
}

/// Runs `work` on this thread's helper. A helper does its own work itself, and so does a thread that cannot get one.
fn on_helper<T: Send + 'static>(
    timeout: Duration,
    path: &Path,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    if running().is_some() {
        return work();
    }
    let Some(helper) = HELPER.take().or_else(start_helper) else {
        return work();
    };
    let progress = Arc::new(Progress::new(absolute(path), timeout));
    let (done, result) = handoff();
    let running = Arc::clone(&progress);
    let job = move || {
        RUNNING.set(Some(running));
        let result = work();
        RUNNING.set(None);
        done.give(result);
    };
    helper.give(Box::new(job));
    let result = wait(&result, &progress, timeout)?;
    HELPER.set(Some(helper));
    result
}

fn start_helper() -> Option<Giver<Job>> {
    let (helper, jobs) = handoff::<Job>();
    thread::spawn("files", move || {
        std::iter::from_fn(|| jobs.take()).for_each(|job| job())
    })
    .ok()?;
    Some(helper)
}

fn running() -> Option<Arc<Progress>> {
    RUNNING.with_borrow(Clone::clone)
}

/// Waits for as long as an operation makes progress.
fn wait<T>(result: &Taker<T>, progress: &Arc<Progress>, timeout: Duration) -> io::Result<T> {
    let mut steps = 0;
    let mut waited = Duration::ZERO;
    loop {
        match result.take_within(TICK) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => {
                return Err(io::Error::other("the thread that reads it has failed"));
            }
        }
        let (path, latest) = progress.position();
        if std::mem::replace(&mut steps, latest) != latest {
            waited = Duration::ZERO;
        }
        waited += TICK;
        if waited >= timeout_now(&path, timeout) {
            with_stalls(|stalls, now| stalls.insert(progress, &path, steps, now));
            return Err(unresponsive(path));
        }
    }
}

/// The timeout that applies now to an operation on the path `real`, which was started with `timeout`.
fn timeout_now(real: &Path, timeout: Duration) -> Duration {
    if state_of(real, timeout) != State::Healthy {
        SHORT_TIMEOUT
    } else if IS_EXITING.load(Ordering::Relaxed) && is_remote(real) {
        timeout.min(EXIT_TIMEOUT)
    } else {
        timeout
    }
}

/// Returns the real path. It enters the path anew after each link, so that a hang is blamed on the share that the link leads to.
fn follow_links(path: &Path) -> io::Result<PathBuf> {
    let mut path = absolute(path);
    for _ in 0..MAX_LINKS {
        enter(&path)?;
        match without_first_link(&path) {
            Some(next) => path = next,
            None => break,
        }
    }
    Ok(path)
}

/// Resolves the first link or `..` of an absolute path; `None` if it has neither.
fn without_first_link(path: &Path) -> Option<PathBuf> {
    let mut folder = PathBuf::new();
    let mut rest = path.components();
    while let Some(part) = rest.next() {
        let target = match part {
            Component::ParentDir => Some(PathBuf::new()),
            _ => {
                folder.push(part);
                fs::read_link(&folder).ok()
            }
        };
        if let Some(target) = target {
            folder.pop();
            return Some(folder.join(target).components().chain(rest).collect());
        }
    }
    None
}

fn state_of(real: &Path, timeout: Duration) -> State {
    with_stalls(|stalls, now| stalls.state_of(real, timeout, now))
}

fn absolute(path: &Path) -> PathBuf {
    path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

fn unresponsive(path: PathBuf) -> io::Error {
    io::Error::new(ErrorKind::TimedOut, Unresponsive { path })
}
