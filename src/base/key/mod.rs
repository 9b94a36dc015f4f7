//! The passphrase: the `key` command, the key file and key derivation.

pub mod command;
mod encoding;
pub mod key_file;
pub mod passphrase;
pub(crate) mod user_copy;
