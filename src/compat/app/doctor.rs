//! The `doctor` command, which diagnoses this computer and its network.

use std::time::Duration;

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::admin::doctor;
#[doc(inline)]
pub use crate::admin::doctor::{Findings, devices};
use crate::base::error::AppError;
use crate::network::target::Target;
use crate::output::writer::OutputConfig;

/// Checks this computer and its sound device `output`, and probes the network for `duration`. As for `listen`, the site's
/// choice replaces the default device.
///
/// # Errors
/// If a basic resource such as a thread is unavailable. An unusable interface or group is a finding, not an error.
pub fn run(
    config: &CommonConfig,
    target: &Target,
    output: &OutputConfig,
    duration: Duration,
    console: &mut dyn Console,
) -> Result<Findings, AppError> {
    doctor::run(
        &config.network(),
        target,
        output,
        duration,
        &mut Adapter(console),
    )
}
