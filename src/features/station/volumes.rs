//! Change of the volume of all rooms of a station, for HTTP and MPD.

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::{StreamExt, stream};

use super::request::{PlanVolumes, VolumePlan};
use crate::api::error::RequestError;
use crate::api::handle::NodeHandle;
use crate::api::request::Done;
use lanradio_wire::room::VolumeChange;

/// The most volume commands in flight at once: well below the node's limit on pending commands.
const MAX_CONCURRENT_ROOMS: usize = 16;

/// Changes the volume of all rooms together. A room that fails does not hold back the others.
///
/// # Errors
/// If there is no room, or that of the first room that fails.
pub(crate) async fn change_all(
    node: &NodeHandle,
    number: u64,
    change: VolumeChange,
    from: SocketAddr,
    timeout: Duration,
) -> Result<Done, RequestError> {
    let commands = match node
        .call(PlanVolumes { number, change }, from, timeout)
        .await?
    {
        VolumePlan::Commands(commands) => commands,
        VolumePlan::Done(done) => return Ok(done),
    };
    let results: Vec<_> = stream::iter(commands)
        .map(|command| node.call(command, from, timeout))
        .buffer_unordered(MAX_CONCURRENT_ROOMS)
        .collect()
        .await;
    let failure_first = results.into_iter().min_by_key(Result::is_ok);
    failure_first.unwrap_or(Err(RequestError::NoRooms))
}
