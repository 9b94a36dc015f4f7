//! Lookup of the web page's address.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
use crate::features::station::commands::page_address;
use crate::network::target::Target;

/// Finds the web page of this computer if it runs a node, or else the leader's. With nothing on air, any node of the site will do. Returns
/// `None` if Ctrl-C came first.
///
/// # Errors
/// If there is no such page, or no node answers.
pub fn find(
    config: &CommonConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<Option<String>, AppError> {
    page_address::find(&config.network(), target, &mut Adapter(console))
}
