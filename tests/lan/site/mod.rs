//! The site between network namespaces: rooms that move between stations, partitions, clones, passphrases and backups.

mod building;
mod client;
mod dead_computer;
mod faults;
mod figures;
mod formats;
mod losses;
mod mishaps;
mod moving;
mod round_trip;
