//! The `stations` command, which lists the stations that are on air.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
use crate::server::discovery::stations;

/// Returns the list, as a table or as JSON. It shows what the stations report about themselves: no key is needed, and none is checked.
///
/// # Errors
/// If the interface or the sockets cannot be used.
pub fn run(
    config: &CommonConfig,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    stations::run(&config.network(), as_json, &mut Adapter(console))
}
