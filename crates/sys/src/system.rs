//! Everything that differs between operating systems; no other module checks the platform.
//!
//! `unix` and `windows` have the same modules and items, as do `linux` and `macos` within `unix`. No trait enforces this; the compiler
//! does, when `make check-systems` runs it for each platform.

#[cfg(not(target_os = "linux"))]
mod portable;

#[cfg(unix)]
mod unix;
#[cfg(unix)]
pub use unix::*;

#[cfg(windows)]
#[expect(unsafe_code, reason = "no crate wraps these calls as nix does Unix's")]
mod windows;
#[cfg(windows)]
pub use windows::*;

/// Exit code of the second signal (as a shell gives it for SIGINT).
pub const FORCED_EXIT_CODE: i32 = 130;
/// Signals that come within this time after the first are one with it.
pub(crate) const ONE_WISH: std::time::Duration = std::time::Duration::from_secs(1);
