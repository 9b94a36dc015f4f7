//! POSIX code shared by Linux and macOS; their differences are in `kernel`.

pub mod console;
pub mod desktop;
pub mod files;
pub mod interfaces;
pub mod keys;
pub mod power;
pub mod process;
pub(crate) mod signal_mask;
pub(crate) mod signals;
pub mod sockets;
pub mod users;
pub mod wait;

#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "linux")]
use linux as kernel;
#[cfg(target_os = "macos")]
mod macos;
#[cfg(target_os = "macos")]
use macos as kernel;

// systemd puts the computer's locale into the environment of every service.
pub(crate) use crate::standard_error::locale;
pub(crate) use kernel::{Bundle, boot_time, memory_bytes, notify, raise_priority, time, uptime};
pub use kernel::{mounts, return_freed_memory, sound, trim_heap};

/// Whether a sound device refuses buffer sizes outside the range that it reports.
pub const SOUND_BUFFER_IS_LIMITED: bool = true;

/// The remedy for a sound device that this user may not open.
pub const SOUND_ACCESS_REMEDY: &str = "add the user to the group audio";

/// Whether cpal records an output device in loopback mode.
pub const CAN_RECORD_OUTPUTS: bool = false;

/// How much cpal overstates a device's latency, given the latency that it reports at the first callback. On Unix it does not.
pub fn overstated_latency_ns(_first_ns: u64) -> u64 {
    0
}

/// The machine's name; empty if it has none.
pub(crate) fn host_name() -> String {
    let name = nix::unistd::gethostname().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// The resolver's search domains.
pub(crate) fn search_domains() -> Vec<String> {
    let settings = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    let mut domains = Vec::new();
    for line in settings.lines() {
        let mut words = line.split_whitespace();
        if matches!(words.next(), Some("search" | "domain")) {
            let listed = words.take_while(|word| !word.starts_with(['#', ';']));
            domains.extend(listed.map(str::to_owned));
        }
    }
    domains
}
