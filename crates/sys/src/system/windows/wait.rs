//! Waiting on Windows events, with a high-resolution timer for deadlines.
//!
//! The timeout of a wait, including `WSAPoll`'s, expires at the next system tick, and ticks are 15.6 ms apart. `timeBeginPeriod` shortens
//! them, but since Windows 11 not for a program whose window is hidden.

use std::io;
use std::os::windows::io::{AsHandle, AsRawHandle, BorrowedHandle, HandleOrNull, OwnedHandle};
use std::ptr::null;
use std::time::Duration;

use windows_sys::Win32::Foundation::WAIT_OBJECT_0;
use windows_sys::Win32::System::Threading::{
    CREATE_WAITABLE_TIMER_HIGH_RESOLUTION, CreateEventW, CreateWaitableTimerExW, INFINITE,
    ResetEvent, SetEvent, SetWaitableTimer, TIMER_ALL_ACCESS, WaitForMultipleObjects,
};

/// Something to wait for.
pub type Source<'a> = BorrowedHandle<'a>;

/// An event that stays ready from `set` until `reset`.
#[derive(Debug)]
pub(crate) struct Event(OwnedHandle);

impl Event {
    pub(crate) fn new() -> io::Result<Event> {
        // SAFETY: the attributes and the name may be null, and nothing else owns the new handle.
        let event = unsafe { HandleOrNull::from_raw_handle(CreateEventW(null(), 1, 0, null())) };
        event
            .try_into()
            .map(Event)
            .map_err(|_| io::Error::last_os_error())
    }

    pub(crate) fn set(&self) {
        // SAFETY: the handle is open.
        unsafe { SetEvent(self.0.as_raw_handle()) };
    }

    pub(crate) fn reset(&self) {
        // SAFETY: the handle is open.
        unsafe { ResetEvent(self.0.as_raw_handle()) };
    }

    pub(crate) fn source(&self) -> Source<'_> {
        self.0.as_handle()
    }
}

/// Waits for up to sixteen `sources`, and returns a bit for each that is ready. The result is 0 after `timeout`.
pub(crate) fn poll(sources: &[Source<'_>], timeout: Option<Duration>) -> u16 {
    thread_local!(static TIMER: Option<Timer> = Timer::new());
    let mut next = TIMER.with(|timer| match (timer, timeout) {
        (Some(timer), Some(time)) if !time.is_zero() && timer.set(time) => {
            first_ready(&[sources, &[timer.0.as_handle()]].concat(), None)
        }
        _ => first_ready(sources, timeout),
    });
    let mut bits = 0;
    while let Some(at) = next.filter(|at| *at < sources.len()) {
        bits |= 1 << at;
        next =
            first_ready(&sources[at + 1..], Some(Duration::ZERO)).map(|further| at + 1 + further);
    }
    bits
}

/// The lowest index of a source that is ready within `timeout`.
fn first_ready(sources: &[Source<'_>], timeout: Option<Duration>) -> Option<usize> {
    let ms = timeout.and_then(|time| time.as_micros().div_ceil(1_000).try_into().ok());
    let count = sources.len() as u32;
    let handles = sources.as_ptr().cast();
    // SAFETY: a `BorrowedHandle` is open, and has the layout of a handle. If there are no handles, the call fails.
    let answer = unsafe { WaitForMultipleObjects(count, handles, 0, ms.unwrap_or(INFINITE)) };
    Some((answer - WAIT_OBJECT_0) as usize).filter(|at| *at < sources.len())
}

struct Timer(OwnedHandle);

impl Timer {
    /// Returns `None` before the Windows 10 update of April 2018, which added high-resolution timers.
    fn new() -> Option<Timer> {
        let flags = CREATE_WAITABLE_TIMER_HIGH_RESOLUTION;
        // SAFETY: the attributes and the name may be null, and nothing else owns the new handle.
        let timer = unsafe {
            HandleOrNull::from_raw_handle(CreateWaitableTimerExW(
                null(),
                null(),
                flags,
                TIMER_ALL_ACCESS,
            ))
        };
        timer.try_into().ok().map(Timer)
    }

    /// Makes the timer ready after `time`, and no sooner. Returns false if the system refuses.
    fn set(&self, time: Duration) -> bool {
        // In units of 100 ns; a negative time counts from now.
        let due = -i64::try_from(time.as_nanos().div_ceil(100)).unwrap_or(i64::MAX);
        // SAFETY: the handle is open, and no completion routine is passed.
        unsafe { SetWaitableTimer(self.0.as_raw_handle(), &due, 0, None, null(), 0) != 0 }
    }
}
