//! The `volume` command.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
use crate::features::station::commands::rooms;
use crate::network::target::Target;
use lanradio_wire::room::VolumeChange;

/// Changes the volume of a room, or lists it if there is no `change`. Without a name, this applies to all rooms of the station, which keep
/// their proportions. Rooms that are not in a station on air are reached through the site.
///
/// # Errors
/// If no room is found, or the leader or the room does not answer.
pub fn volume(
    config: &CommonConfig,
    target: &Target,
    room: Option<&str>,
    change: Option<VolumeChange>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    rooms::volume(
        &config.network(),
        target,
        room,
        change,
        &mut Adapter(console),
    )
}
