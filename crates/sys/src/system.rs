//! What differs from one operating system to the next? All of it is here, and nothing outside asks which one it runs on.
//!
//! `unix` and `windows` have the same modules with the same names in them; within `unix`, so have `linux` and `macos`. No trait says so: the
//! compiler does, when `make check-systems` runs it for each.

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
