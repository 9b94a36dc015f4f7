//! The `bridge` command, which forwards a station between two networks.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
use crate::network::target::Target;
use crate::runtime::commands::bridge;

/// Runs until Ctrl-C, between the interface of `config` and the `other` one. On a computer with two networks, neither has to be named.
///
/// # Errors
/// If it is unclear which two interfaces are meant, or one of them cannot be used.
pub fn run(
    config: &CommonConfig,
    other: Option<&str>,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    bridge::run(&config.network(), other, target, &mut Adapter(console))
}
