//! Loopback tests that need root or take too long for `tests/cli`.

mod disk;
mod fuse;
mod long;
mod setup;
mod shares;
mod slow_readers;
