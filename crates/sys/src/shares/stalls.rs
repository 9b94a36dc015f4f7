//! The operations of this process that hang, and what follows from them for others.
//!
//! One operation that hangs may be the fault of its file, so the rest of its share only gets a short timeout. After a few, the whole share
//! is refused, which also bounds the number of threads that it can tie up.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use super::TIMEOUT;
use super::mounts::{Mount, Mounts};
use crate::clock::Clock;
use lanradio_wire::time::Instant;

/// A share is refused once this many of its paths hang.
const MAX_HANGING_PATHS: usize = 3;
/// How long the mount table is reused.
const MOUNTS_KEPT: Duration = Duration::from_secs(1);

static STALLS: LazyLock<Mutex<Stalls>> = LazyLock::new(|| Mutex::new(Stalls::new(Mounts::read)));

/// An operation that hangs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hang {
    /// The real path that it is using.
    pub path: PathBuf,
    /// The mount point of that path's disk or share.
    pub share: PathBuf,
}

/// The prospects of an operation on some path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Healthy,
    /// Another path of its share hangs.
    Suspect,
    /// The path, a folder above it, or its whole share hangs.
    Hanging,
}

/// How far a running operation has come. It is dropped when the operation ends.
#[derive(Debug)]
pub(super) struct Progress {
    /// The path that it is using, and the number of its steps so far.
    position: Mutex<(PathBuf, u64)>,
    timeout: Duration,
}

/// The operations that their callers have given up on.
pub(super) struct Stalls {
    stalls: Vec<Stall>,
    read_mounts: fn() -> Mounts,
    /// The mount table, and when it was read.
    mounts: Option<(Mounts, Instant)>,
}

struct Stall {
    operation: Weak<Progress>,
    /// The step in which it hangs.
    step: u64,
    path: PathBuf,
    mount: Mount,
    /// When its caller gave up, and after which timeout.
    given_up: (Instant, Duration),
}

/// Calls `work` with this process's stalls and the time.
pub(super) fn with_stalls<T>(work: impl FnOnce(&mut Stalls, Instant) -> T) -> T {
    work(&mut lock(&STALLS), Clock::new().now())
}

impl Progress {
    pub(super) fn new(path: PathBuf, timeout: Duration) -> Progress {
        Progress {
            position: Mutex::new((path, 0)),
            timeout,
        }
    }

    /// Records a step, perhaps to another `path`, and returns the operation's timeout.
    pub(super) fn step(&self, path: Option<&Path>) -> Duration {
        let mut position = lock(&self.position);
        if let Some(path) = path {
            path.clone_into(&mut position.0);
        }
        position.1 += 1;
        self.timeout
    }

    /// The path that it is using, and the number of its steps so far.
    pub(super) fn position(&self) -> (PathBuf, u64) {
        lock(&self.position).clone()
    }
}

impl Stalls {
    pub(super) fn new(read_mounts: fn() -> Mounts) -> Stalls {
        Stalls {
            stalls: Vec::new(),
            read_mounts,
            mounts: None,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.stalls.is_empty()
    }

    /// Records that an operation hangs at `path`, in this step. It counts until the operation takes another step, or ends.
    pub(super) fn insert(
        &mut self,
        operation: &Arc<Progress>,
        path: &Path,
        step: u64,
        now: Instant,
    ) {
        let mount = self.mounts(now).of(path);
        self.stalls.push(Stall {
            operation: Arc::downgrade(operation),
            step,
            path: path.to_owned(),
            mount,
            given_up: (now, operation.timeout),
        });
    }

    /// The state of the path `real` for an operation with this timeout. A stall counts only once it has lasted that long.
    pub(super) fn state_of(&mut self, real: &Path, timeout: Duration, now: Instant) -> State {
        self.prune(now);
        if self.is_empty() {
            return State::Healthy;
        }
        let mount = self.mounts(now).of(real);
        let on_share = self
            .lasting(timeout, now)
            .filter(|stall| stall.mount == mount);
        let paths: BTreeSet<&PathBuf> = on_share.map(|stall| &stall.path).collect();
        if paths.len() >= MAX_HANGING_PATHS || paths.iter().any(|path| real.starts_with(path)) {
            State::Hanging
        } else if paths.is_empty() {
            State::Healthy
        } else {
            State::Suspect
        }
    }

    /// The operations that have been hanging for [`TIMEOUT`].
    pub(super) fn hanging(&mut self, now: Instant) -> Vec<Hang> {
        self.prune(now);
        let hang = |stall: &Stall| Hang {
            path: stall.path.clone(),
            share: stall.mount.point.clone(),
        };
        self.lasting(TIMEOUT, now).map(hang).collect()
    }

    pub(super) fn mounts(&mut self, now: Instant) -> &Mounts {
        self.mounts.take_if(|(_, at)| now.since(*at) >= MOUNTS_KEPT);
        let read = self.read_mounts;
        &self.mounts.get_or_insert_with(|| (read(), now)).0
    }

    fn lasting(&self, time: Duration, now: Instant) -> impl Iterator<Item = &Stall> {
        self.stalls.iter().filter(move |stall| {
            let (at, timeout) = stall.given_up;
            timeout + now.since(at) >= time
        })
    }

    /// Forgets the stalls that have ended, and those whose share was detached or replaced, because they may never end.
    fn prune(&mut self, now: Instant) {
        if self.is_empty() {
            return;
        }
        let mut stalls = std::mem::take(&mut self.stalls);
        let mounts = self.mounts(now);
        stalls.retain(|stall| {
            let operation = stall.operation.upgrade();
            operation.is_some_and(|operation| lock(&operation.position).1 == stall.step)
                && mounts.of(&stall.path) == stall.mount
        });
        self.stalls = stalls;
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
