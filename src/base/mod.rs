//! What all other folders share: errors, the console, the event stream, the passphrase, storage and a few small helpers.
//!
//! This is the lowest folder, so it imports no other.

pub(crate) mod address;
pub(crate) mod atomic_file;
pub mod console;
pub(crate) mod debug;
pub mod device_names;
pub mod error;
pub mod event_loop;
pub mod events;
pub(crate) mod export_file;
pub(crate) mod file_kind;
pub mod key;
pub(crate) mod settings_text;
pub(crate) mod spelling;
pub(crate) mod stall_timer;
pub(crate) mod state_folder;
pub(crate) mod storage;
pub(crate) mod unsaved;
pub(crate) mod version;
