//! Platform code for Windows 10 and later.

pub mod console;
pub mod files;
pub mod interfaces;
pub mod keys;
pub mod process;
pub(crate) mod signal_mask;
pub(crate) mod signals;
pub mod sockets;
pub mod wait;

use std::io;
use std::time::Duration;

use windows_sys::Win32::System::Performance::{QueryPerformanceCounter, QueryPerformanceFrequency};
use windows_sys::Win32::System::Power::{
    ES_CONTINUOUS, ES_SYSTEM_REQUIRED, SetThreadExecutionState,
};
use windows_sys::Win32::System::SystemInformation::{ComputerNameDnsHostname, GetComputerNameExW};

pub(crate) use super::portable::Bundle;
pub(crate) use super::portable::{boot_time, memory_bytes, raise_priority, time};
pub use super::portable::{mounts, return_freed_memory, sound, trim_heap};

/// WASAPI names its period of 10 ms as the only size, and takes any: with that little, every short stall would be a gap.
pub const SOUND_BUFFER_IS_LIMITED: bool = false;

/// By how much cpal overstates a device's latency, given what it says at the first callback. WASAPI's position is that of the sample
/// which sounds now, and cpal adds the stream's latency once more. Before anything was written, that is all it says.
pub fn overstated_latency_ns(first_ns: u64) -> u64 {
    first_ns
}

/// The time since the machine was started, sleep included.
pub(crate) fn uptime() -> Duration {
    let (mut ticks, mut hz) = (0, 1);
    // SAFETY: each writes one integer.
    unsafe {
        QueryPerformanceCounter(&mut ticks);
        QueryPerformanceFrequency(&mut hz);
    }
    Duration::from_nanos((ticks as u128 * 1_000_000_000 / hz as u128) as u64)
}

/// The machine's name; empty if it has none. (`COMPUTERNAME` has only 15 capitals of it.)
pub(crate) fn host_name() -> String {
    let mut name = [0; 256];
    let mut length = name.len() as u32;
    // SAFETY: it writes `length` units at most.
    let told =
        unsafe { GetComputerNameExW(ComputerNameDnsHostname, name.as_mut_ptr(), &mut length) };
    let name = succeeded(told).map(|()| String::from_utf16_lossy(&name[..length as usize]));
    name.unwrap_or_default()
}

/// Runs `body`, and keeps the computer from falling asleep for want of a user meanwhile. Its lid still puts it to sleep.
pub fn awake<T>(body: impl FnOnce() -> T) -> T {
    // SAFETY: it only takes flags.
    let set = |state| unsafe { SetThreadExecutionState(ES_CONTINUOUS | state) };
    let before = set(ES_SYSTEM_REQUIRED);
    let result = body();
    set(before);
    result
}

/// The outcome of a call that answers zero when it fails.
fn succeeded(answer: i32) -> io::Result<()> {
    match answer {
        0 => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}
