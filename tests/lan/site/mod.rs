//! The site between network namespaces: rooms that move between stations, partitions, clones and passphrases.

mod building;
mod faults;
mod figures;
mod formats;
mod mishaps;
mod moving;
mod released;
