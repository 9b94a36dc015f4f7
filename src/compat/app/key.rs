//! The `key` command, which creates, shows or stores the passphrase.

use std::path::PathBuf;

use super::console::{Adapter, Console};
use crate::base::error::AppError;
use crate::base::key::command;
#[doc(inline)]
pub use crate::base::key::command::Action;

/// Runs `action` on the key file at `path`, or on the default key file. Returns the text to print.
///
/// # Errors
/// If the file cannot be read or written, or lacks the passphrase that the action needs.
pub fn run(
    action: Action,
    path: Option<PathBuf>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    command::run(action, path, &mut Adapter(console))
}
