//! Loopback tests that need root or take too long for `tests/cli`.

mod disk;
mod long;
mod slow_readers;
