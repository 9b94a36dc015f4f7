//! The command that cancels both kinds of announcement: those in a station's stream, and clips for chosen rooms.

use super::link::Link;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::announce::routes::CancelBody;
use crate::network::client::CommandClient;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use lanradio_core::clips::Output;
use lanradio_sys::random;
use lanradio_sys::sockets::Join;

/// `announce --cancel`: stops the announcements that are playing, and drops those that are waiting.
///
/// # Errors
/// If there was nothing to cancel.
pub(crate) fn cancel(
    config: &NetworkConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let count =
        match CommandClient::new(&mut transport, console).command_station(&CancelBody::default()) {
            Ok(None) => return Ok(()),
            Ok(Some(response)) => response.parse()?.cancelled,
            // A leader also cancels clips. Clips can play without a leader, so try them here.
            Err(error) => match cancel_clips(&mut transport, console)? {
                0 => return Err(error.into()),
                count => count,
            },
        };
    console.note(&match count {
        1 => "cancelled the announcement".into(),
        count => format!("cancelled {count} announcements"),
    });
    Ok(())
}

fn cancel_clips(transport: &mut Transport, console: &mut dyn Console) -> Result<usize, AppError> {
    let mut link = Link::new(transport)?;
    link.clips.cancel(random::node_id()?, None, link.now());
    loop {
        if let Some(Output::Cancelled { clips, .. }) = link.turn(None, console).pop() {
            return Ok(clips.len());
        }
    }
}
