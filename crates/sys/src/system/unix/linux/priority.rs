//! Scheduling priorities of single threads.

use nix::libc;

use crate::thread::Priority;

/// The lowest real-time priorities are enough to preempt ordinary programs. The kernel's interrupt threads, at 50, stay above.
/// `LimitRTPRIO` in the service's unit allows this much.
const REAL_TIME: i32 = 10;
/// At this nice value, a thread weighs as much as nine ordinary ones.
const HIGH_NICE: i32 = -10;

/// Raises the calling thread's priority if that is allowed. Threads and processes that it starts do not inherit the change.
pub(crate) fn raise_priority(priority: Priority) {
    if priority == Priority::RealTime && set_policy(libc::SCHED_FIFO, REAL_TIME) {
        return;
    }
    if raise_nice_value() {
        set_policy(libc::SCHED_OTHER, 0);
    }
}

#[expect(unsafe_code, reason = "nix does not wrap pthread_setschedparam")]
fn set_policy(policy: i32, priority: i32) -> bool {
    let policy = policy | libc::SCHED_RESET_ON_FORK;
    // SAFETY: zero is valid for every field of the parameters, and the call only reads them.
    unsafe {
        let mut parameters: libc::sched_param = std::mem::zeroed();
        parameters.sched_priority = priority;
        libc::pthread_setschedparam(libc::pthread_self(), policy, &parameters) == 0
    }
}

/// Raises the thread's priority through its nice value, unless the user or the service has already set one.
#[expect(unsafe_code, reason = "nix does not wrap setpriority")]
fn raise_nice_value() -> bool {
    // SAFETY: both calls take only numbers. On Linux, the id 0 means the calling thread.
    unsafe {
        libc::getpriority(libc::PRIO_PROCESS, 0) == 0
            && libc::setpriority(libc::PRIO_PROCESS, 0, HIGH_NICE) == 0
    }
}
