//! The commands that show and change the queue.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::error::AppError;
use crate::network::target::Target;
use crate::station::commands::queue;
#[doc(inline)]
pub use crate::station::commands::queue::{SeekTo, Wish};

/// Returns the output of `queue`: a list, or the leader's own JSON.
///
/// # Errors
/// If no station is heard, or its leader does not answer.
pub fn show(
    config: &CommonConfig,
    target: &Target,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    queue::show(&config.network(), target, as_json, &mut Adapter(console))
}

/// Changes the station's queue.
///
/// # Errors
/// If no station is heard, its leader refuses or does not answer, or no song has that number.
pub fn change(
    config: &CommonConfig,
    target: &Target,
    wish: &Wish,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    queue::change(&config.network(), target, wish, &mut Adapter(console))
}
