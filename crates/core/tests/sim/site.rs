//! The site: many [`lanradio_core::site::Site`]s on a virtual network, each with a virtual disk.
//!
//! * `world`: hosts and virtual time; `network`: the links between hosts; `disk`: torn writes, delays, failures and hangs
//! * `seeds`: random edits and faults, checked against the invariants D1 to D6, and planted flaws that those must catch
//! * `rooms`: names, ids, flags and offline rooms; `edits`: partitions, stale editors and confirmations
//! * `storing`: edits on disks that are slow or fail
//! * `mishaps`: long separations, wrong clocks, and boxes from other sites
//! * `succession`: new computers that replace dead ones, with or without a backup
//! * `meetings`: computers that are carried between buildings, and sites without a resident; `undo`: the history and renames
//! * `roll_call`: a short command's search for the rooms
//! * `moves`: temporary moves and temporary stations; `volumes`: the balance, limits and muting
//! * `saved`: playlists, radios and the settings for guests; `sign_outs`: the phones that have signed out
//! * `limits`: large, full and forged documents; `costs`: traffic, wake-ups and disk wear

mod conflicts;
mod costs;
mod disk;
mod edits;
mod guards;
mod limits;
mod meetings;
mod mishaps;
mod moves;
mod network;
mod roll_call;
mod rooms;
mod saved;
mod seeds;
mod sign_outs;
mod storing;
mod succession;
mod undo;
mod volumes;
mod world;
