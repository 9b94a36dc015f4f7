//! The `relay` command, which streams a station to an Icecast server.

use std::path::Path;

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
#[doc(inline)]
pub use crate::features::outlets::icecast::Mount;
use crate::network::target::Target;
use crate::runtime::commands::relay;

/// Runs until Ctrl-C, which also ends the relay on the standbys. If this process ends in any other way, a standby takes over.
///
/// # Errors
/// If the node cannot start, there is no password, or the server rejects the password.
pub fn run(
    config: &CommonConfig,
    target: &Target,
    mount: Mount,
    password_file: Option<&Path>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    relay::run(
        &config.network(),
        target,
        mount,
        password_file,
        &mut Adapter(console),
    )
}
