//! The site between network namespaces: rooms that move between stations, partitions, clones and passphrases.

mod building;
mod faults;
mod figures;
mod format_3;
mod mishaps;
mod moving;
mod released;
