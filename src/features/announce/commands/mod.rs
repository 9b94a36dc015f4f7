//! The `announce` command for chosen rooms, and `announce --cancel`.
//!
//! The command is a member of the site, but of no station, so it founds none and disturbs none.

mod cancel;
mod link;

use std::time::Duration;

use super::outgoing::Outgoing;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::sources::voice::{Speech, Voice};
pub(crate) use cancel::cancel;
use lanradio_core::clips::{Address, Audience, Output};
use lanradio_sys::random;
use lanradio_sys::system::power::WakeLock;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;
use link::Link;

/// The interval between site queries while the command looks for rooms.
const QUERY_INTERVAL: Duration = Duration::from_millis(200);
/// A room that has not answered within this time is taken not to exist.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(3);

/// Plays an announcement in the rooms of `address`, and returns when it has played. `open` opens the voice of `speech`.
///
/// # Errors
/// If the voice cannot be read, a room is unknown, the announcement is cancelled, or a room that matters does not play it.
pub(crate) fn run(
    config: &NetworkConfig,
    target: &Target,
    address: &Address,
    (speech, open): (&Speech, impl Fn() -> Result<Voice, AppError>),
    console: &mut dyn Console,
) -> Result<(), AppError> {
    // Encoding a file would hold up the site's messages, and a microphone must not record while the rooms are being found.
    let recording = matches!(speech, Speech::File(_)).then(&open).transpose()?;
    let Some(mut transport) = Transport::await_network(config, target, None, console)? else {
        return Ok(());
    };
    let mut link = Link::new(&mut transport)?;
    let Some(audience) = find_rooms(&mut link, address, console)? else {
        return Ok(());
    };
    let voice = recording.map_or_else(open, Ok)?;
    let outgoing = Outgoing::new(TrackId(random::track_id()?), audience, voice);
    let _awake = WakeLock::acquire();
    announce(&mut link, outgoing, console)
}

/// Waits until the rooms have answered. Returns `None` if Ctrl-C came first.
fn find_rooms(
    link: &mut Link<'_>,
    address: &Address,
    console: &mut dyn Console,
) -> Result<Option<Audience>, AppError> {
    let started = link.now();
    let mut next_query = link.now();
    while !link.transport.system.signals.stop_asked() {
        if link.now() >= next_query {
            link.transport.query_site();
            next_query = link.now() + QUERY_INTERVAL;
        }
        let roll_call_at = Some(link.site.roll_call_at()).filter(|at| *at > link.now());
        link.turn(roll_call_at.or(Some(next_query)), console);
        if !link.site.is_settled(link.now()) && !has_heard_audience(link, address) {
            continue;
        }
        let audience = Audience::of(address, &link.site.view());
        let has_rooms = audience
            .as_ref()
            .is_ok_and(|audience| !audience.peers().is_empty());
        if !has_rooms && link.now().since(started) < DISCOVERY_TIMEOUT {
            continue;
        }
        if let Some(stranger) = link
            .transport
            .site
            .strangers
            .keys()
            .next()
            .filter(|_| !has_rooms)
        {
            link.transport.warn(console, &stranger.sentence());
        }
        return audience
            .map(Some)
            .map_err(|refusal| AppError::Refused(sanitize(&refusal.wording())));
    }
    Ok(None)
}

/// Whether the search can end before the site has settled.
///
/// Without multicast and broadcast, the nodes may not know a computer that `--peer` names. A room that the user has named may be starting.
fn has_heard_audience(link: &Link<'_>, address: &Address) -> bool {
    let site = &link.site;
    let has_answered = |peer| site.neighbours().any(|node| node.addr.ip() == peer);
    site.has_heard_all_rooms(link.now())
        && link
            .transport
            .search
            .hosts
            .peers
            .iter()
            .copied()
            .all(has_answered)
        && Audience::of(address, &site.view()).is_ok_and(|audience| !audience.lacks_named_speaker())
}

fn announce(
    link: &mut Link<'_>,
    mut outgoing: Outgoing,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut failure = None;
    let mut is_stopping = false;
    link.warn(outgoing.take_warnings(&[]), console);
    loop {
        let now = link.now();
        let was_silent = outgoing.frames() == 0;
        match outgoing.feed(&mut link.clips, now) {
            Err(error) if outgoing.frames() == 0 => return Err(AppError::Refused(error)),
            result => failure = failure.or(result.err()),
        }
        if was_silent && outgoing.frames() > 0 && outgoing.is_recording() {
            console.note("speak now; press Ctrl-C when you have finished");
        }
        if outgoing.is_at_limit() {
            outgoing.end();
            link.transport
                .warn(console, "the announcement reached its limit of ten minutes");
        }
        if link.transport.system.signals.stop_asked() && !std::mem::replace(&mut is_stopping, true)
        {
            outgoing.end();
            console.note("waiting for the announcement to finish");
        }
        for output in link.turn(outgoing.poll_timeout(now), console) {
            match output {
                Output::Accepted { failed, .. } => {
                    link.warn(outgoing.take_warnings(&failed), console)
                }
                Output::Done {
                    receipts,
                    is_cancelled,
                    ..
                } => {
                    link.warn(outgoing.take_warnings(&receipts), console);
                    let (notice, missed) = outgoing.conclude(&receipts, is_cancelled);
                    if let Some((name, fields)) = notice.event(link.transport.system.clock) {
                        link.transport.system.events.write(name, fields);
                    }
                    return failure
                        .or(missed.map(|why| why.to_string()))
                        .map_or(Ok(()), |why| Err(AppError::Refused(why)));
                }
                Output::Send { .. } | Output::Room(..) | Output::Cancelled { .. } => {}
            }
        }
    }
}
