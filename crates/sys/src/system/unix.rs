//! POSIX code shared by Linux and macOS; their differences are in `kernel`.

pub mod console;
pub mod files;
pub mod interfaces;
pub mod keys;
pub mod process;
pub(crate) mod signal_mask;
pub(crate) mod signals;
pub mod sockets;
pub mod wait;

#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "linux")]
use linux as kernel;
#[cfg(target_os = "macos")]
mod macos;
#[cfg(target_os = "macos")]
use macos as kernel;

pub(crate) use kernel::{Bundle, boot_time, memory_bytes, raise_priority, time, uptime};
pub use kernel::{mounts, return_freed_memory, sound, trim_heap};

/// A sound device refuses a buffer outside of the range that it names.
pub const SOUND_BUFFER_IS_LIMITED: bool = true;

/// By how much cpal overstates a device's latency, given what it says at the first callback: not at all.
pub fn overstated_latency_ns(_first_ns: u64) -> u64 {
    0
}

/// The machine's name; empty if it has none.
pub(crate) fn host_name() -> String {
    let name = nix::unistd::gethostname().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// Runs `body`. Whether the computer falls asleep meanwhile is up to its desktop.
pub fn awake<T>(body: impl FnOnce() -> T) -> T {
    body()
}
