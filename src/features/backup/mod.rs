//! The backup of a site: all that new computers need to become the same building, apart from the music and the passphrase.
//!
//! * `contents`: what a backup holds and leaves out, and how its songs are found again
//! * `file`: its format; `values`: the streaming reader beneath it
//! * `routes` and `commands`: export and import; `stored`: a backup from this computer's disk

pub(crate) mod commands;
mod contents;
mod file;
pub(crate) mod routes;
pub(crate) mod stored;
#[cfg(test)]
mod tests;
mod values;
