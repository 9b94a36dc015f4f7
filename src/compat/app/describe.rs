//! The `sdp` command, which writes a station's session description.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
use crate::network::target::Target;
use crate::server::discovery::describe;

/// Like [`of`], for the open station on the configured group.
///
/// # Errors
/// If the interface or the sockets cannot be used.
pub fn run(config: &CommonConfig, console: &mut dyn Console) -> Result<String, AppError> {
    of(config, &Target::default(), console)
}

/// Returns the description of the station, or of the group if no station answers.
///
/// # Errors
/// If the interface or the sockets cannot be used.
pub fn of(
    config: &CommonConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    describe::of(&config.network(), target, &mut Adapter(console))
}
