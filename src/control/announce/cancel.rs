//! Cancellation of both kinds of announcement: those in a station's stream, and clips for chosen rooms.

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::future::join;
use serde::Deserialize;
use serde_json::json;

use super::link::Link;
use crate::console::Console;
use crate::control::error::RequestError;
use crate::control::leader::{CANCEL, parse};
use crate::control::queue::ask;
use crate::control::request::{Answer, NodeHandle, RequestKind};
use crate::error::AppError;
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use lanradio_core::clips::Output;
use lanradio_sys::random;
use lanradio_sys::sockets::Join;
use lanradio_wire::TrackId;

/// `announce --cancel`: stops the announcements that are playing, and drops those that are waiting.
///
/// # Errors
/// If there was nothing to cancel.
pub(crate) fn cancel(
    config: &CommonConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    #[derive(Deserialize)]
    struct Done {
        cancelled: usize,
    }
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    let count = match ask(&mut session, CANCEL, Some(json!({})), console) {
        Ok(None) => return Ok(()),
        Ok(Some(body)) => parse::<Done>(&body)?.cancelled,
        // A leader cancels the clips too, but they also play where there is none, or only one of an earlier release.
        Err(error) => match cancel_clips(&mut session, console)? {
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

/// The cancel route: cancels one announcement or all, of either kind, and returns how many it has cancelled.
///
/// # Errors
/// As [`NodeHandle::cancel_announcements`], unless there was only a clip to cancel.
pub(crate) async fn cancel_both(
    node: &NodeHandle,
    number: u64,
    only: Option<TrackId>,
    from: SocketAddr,
    timeout: Duration,
) -> Result<usize, RequestError> {
    let in_stream = node.cancel_announcements(number, only, from, timeout);
    let clips = node.ask(RequestKind::CancelClips(only), from, timeout);
    match join(in_stream, clips).await {
        (Ok(count), Answer::Announcements(clips)) => Ok(count + clips.len()),
        (Err(error), Answer::Announcements(clips))
            if !clips.is_empty() && error != RequestError::CannotCancel =>
        {
            Ok(clips.len())
        }
        (in_stream, _) => in_stream,
    }
}

fn cancel_clips(session: &mut Session, console: &mut dyn Console) -> Result<usize, AppError> {
    let mut link = Link::new(session)?;
    link.clips.cancel(random::node_id()?, None, link.now());
    loop {
        if let Some(Output::Cancelled { clips, .. }) = link.turn(None, console).pop() {
            return Ok(clips.len());
        }
    }
}
