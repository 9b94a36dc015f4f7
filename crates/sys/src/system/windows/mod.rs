//! Platform code for Windows 10 and later.

mod arguments;
pub mod console;
pub mod desktop;
pub mod files;
pub mod interfaces;
pub mod keys;
pub mod power;
mod priority;
pub mod process;
pub(crate) mod signal_mask;
pub(crate) mod signals;
pub mod sockets;
pub mod users;
pub mod wait;

use std::io;
use std::time::Duration;

use windows_sys::Win32::Globalization::GetSystemDefaultLocaleName;
use windows_sys::Win32::System::Performance::{QueryPerformanceCounter, QueryPerformanceFrequency};
use windows_sys::Win32::System::Registry::{HKEY_LOCAL_MACHINE, RRF_RT_REG_SZ, RegGetValueW};
use windows_sys::Win32::System::SystemInformation::{ComputerNameDnsHostname, GetComputerNameExW};
use windows_sys::w;

pub(crate) use super::portable::Bundle;
pub(crate) use super::portable::{boot_time, memory_bytes, notify, time};
pub use super::portable::{mounts, return_freed_memory, sound, trim_heap};
pub(crate) use priority::raise_priority;

/// WASAPI reports its 10 ms period as the only buffer size, but accepts any. With so small a buffer, every short stall would cause a gap.
pub const SOUND_BUFFER_IS_LIMITED: bool = false;

/// The remedy for a sound device that this user may not open.
pub const SOUND_ACCESS_REMEDY: &str =
    "allow desktop apps to use the microphone in the privacy settings";

/// Whether cpal records an output device in loopback mode.
pub const CAN_RECORD_OUTPUTS: bool = true;

/// How much cpal overstates a device's latency, given the latency that it reports at the first callback. WASAPI's position already refers
/// to the sample being played, but cpal adds the stream's latency again. At the first callback nothing has been written, so the reported
/// latency is exactly that excess.
pub fn overstated_latency_ns(first_ns: u64) -> u64 {
    first_ns
}

/// The time since boot, including sleep.
pub(crate) fn uptime() -> Duration {
    let mut ticks = 0;
    let mut hz = 1;
    // SAFETY: each call writes one integer.
    unsafe {
        QueryPerformanceCounter(&mut ticks);
        QueryPerformanceFrequency(&mut hz);
    }
    Duration::from_nanos((ticks as u128 * 1_000_000_000 / hz as u128) as u64)
}

/// The machine's name; empty if it has none. `COMPUTERNAME` is not used, because it is in capitals and cut to 15 characters.
pub(crate) fn host_name() -> String {
    let mut name = [0; 256];
    let mut length = name.len() as u32;
    // SAFETY: the call writes at most `length` UTF-16 units.
    let status =
        unsafe { GetComputerNameExW(ComputerNameDnsHostname, name.as_mut_ptr(), &mut length) };
    let name = succeeded(status).map(|()| String::from_utf16_lossy(&name[..length as usize]));
    name.unwrap_or_default()
}

/// The "language for non-Unicode programs", which decides in what code page those save their files.
pub(crate) fn locale() -> Option<String> {
    // A name has at most 85 units, including its final zero.
    let mut name = [0; 85];
    // SAFETY: the call writes at most the given number of UTF-16 units.
    let length = unsafe { GetSystemDefaultLocaleName(name.as_mut_ptr(), name.len() as i32) };
    let length = usize::try_from(length - 1).ok()?;
    Some(String::from_utf16_lossy(&name[..length]))
}

/// The resolver's search domains: the configured list, the computer's own domain, and the one from DHCP.
pub(crate) fn search_domains() -> Vec<String> {
    let mut domains = Vec::new();
    for value in [w!("SearchList"), w!("Domain"), w!("DhcpDomain")] {
        let mut text = [0u16; 2_048];
        let mut bytes = size_of_val(&text) as u32;
        // SAFETY: both names end in a zero, and the call writes at most `bytes` bytes.
        let status = unsafe {
            RegGetValueW(
                HKEY_LOCAL_MACHINE,
                w!("SYSTEM\\CurrentControlSet\\Services\\Tcpip\\Parameters"),
                value,
                RRF_RT_REG_SZ,
                std::ptr::null_mut(),
                text.as_mut_ptr().cast(),
                &mut bytes,
            )
        };
        if status == 0 {
            let text = String::from_utf16_lossy(&text[..bytes as usize / 2]);
            let listed = text.split([',', ' ', '\0']).filter(|name| !name.is_empty());
            domains.extend(listed.map(str::to_owned));
        }
    }
    domains
}

/// Converts the return value of a call that returns zero on failure.
fn succeeded(answer: i32) -> io::Result<()> {
    match answer {
        0 => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}
