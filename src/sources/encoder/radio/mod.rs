//! Encoding of an HTTP address as a single track, across playlists, reconnections and title changes.
//!
//! The entries of a playlist play in order. A radio that has played once is retried for ever. If there is fallback music, an address that
//! has not played yet is retried too, whatever its server answered: the server may be full, or hidden behind a Wi-Fi login page.

mod dead_air;
mod reception;
mod reserve;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, SendError, Sender, bounded};

use super::{Encoded, Encoding};
use crate::base::address::shown;
use crate::sources::ffmpeg::{self, OpenError};
use crate::sources::item::Item;
use crate::sources::radio::{Label, Listener, RadioError, StreamEvent, Tuned, Tuner};
use lanradio_media::source::SourceError;
use lanradio_sys::thread;
use lanradio_wire::TrackId;
use reception::Reception;

const MIN_RETRY: Duration = Duration::from_secs(1);
/// The longest delay while the server is unreachable. It is short because a failed connection costs the server nothing, and the network may
/// be back at any moment.
const MAX_RETRY_UNREACHABLE: Duration = Duration::from_secs(4);
const MAX_RETRY: Duration = Duration::from_secs(30);
/// The longest delay that a Retry-After header can request.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(120);
/// A broken connection is reported after this many failed attempts.
const REPORTED_AFTER: u32 = 4;

type Sent<T = ()> = Result<T, SendError<Encoded>>;

/// Why a stream was not played, or not to its end.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Radio(#[from] RadioError),
    #[error(transparent)]
    Open(#[from] OpenError),
    #[error(transparent)]
    Source(#[from] SourceError),
    #[error("no audio found at this address; check it in a browser")]
    Silent,
}

/// State that lasts across retries. Each *pass* resolves the address and plays every stream that it leads to.
struct RadioEncoder<'a> {
    item: &'a Item,
    to: &'a Sender<Encoded>,
    reception: Reception<'a>,
    labels: Receiver<Label>,
    /// Set when a stream that looked like a file turns out to be live.
    is_live: Arc<AtomicBool>,
    /// True once a radio has played, so the track has no end.
    is_radio: bool,
}

/// Encodes the address in `item` as `track`, and sends the result to `to`. It fails only if the receiver has been dropped.
pub(super) fn encode(
    track: TrackId,
    item: &Item,
    encoding: Encoding,
    to: &Sender<Encoded>,
) -> Sent {
    let name = shown(&item.path.to_string_lossy());
    let (label_to, labels) = bounded(1);
    let mut encoder = RadioEncoder {
        item,
        to,
        reception: Reception::new(track, &name, encoding, to, labels.clone()),
        labels,
        is_live: Arc::default(),
        is_radio: false,
    };
    let listener = encoder.listener(name.clone(), label_to);
    // The total time spent waiting since the last sound.
    let mut outage = Duration::ZERO;
    let failure = loop {
        let addresses = item
            .path
            .to_str()
            .into_iter()
            .chain(item.mirrors.iter().map(String::as_str));
        let wanted = (addresses, item.title.as_deref());
        let variable = |name: &str| std::env::var(name).ok();
        let tuner = match Tuner::new(wanted, item.reach, variable, Arc::clone(&listener)) {
            Ok(tuner) => tuner,
            Err(error) => break Some(error.into()),
        };
        let before = encoder.reception.frames();
        let failure = encoder.play_all(tuner)?;
        let frames = encoder.reception.frames();
        let is_forbidden =
            matches!(&failure, Some(Failure::Radio(error)) if error.is_out_of_reach());
        let should_wait = encoding.has_fallback && frames == 0 && !is_forbidden;
        if !encoder.is_radio && !should_wait {
            break failure;
        }
        if frames > before {
            outage = Duration::ZERO;
            encoder.rest(MIN_RETRY)?;
            continue;
        }
        let failure = failure.unwrap_or(Failure::Silent);
        if outage.is_zero() {
            to.send(Encoded::Endless)?;
            to.send(problem(&name, &format!("{failure}; trying again"), false))?;
        }
        let wait = retry_delay(outage, &failure);
        outage += wait;
        encoder.rest(wait)?;
    };
    encoder.reception.finish()?;
    let is_silent = encoder.reception.frames() == 0;
    if let Some(why) = failure.or(is_silent.then_some(Failure::Silent)) {
        to.send(problem(&name, &why.to_string(), is_silent))?;
    }
    to.send(Encoded::End)
}

impl RadioEncoder<'_> {
    /// Returns the callback that forwards the streams' events. The callback returns false if a send fails, as when the receiver is gone.
    fn listener(&self, name: String, label_to: Sender<Label>) -> Listener {
        let to = self.to.clone();
        let labels = self.labels.clone();
        let is_live = Arc::clone(&self.is_live);
        Arc::new(move |event| {
            let message = match event {
                StreamEvent::Label(label) => {
                    // Replace any label that has not been read yet.
                    let _ = labels.try_recv();
                    return label_to.try_send(label).is_ok();
                }
                StreamEvent::Live => {
                    is_live.store(true, Ordering::Relaxed);
                    Encoded::Endless
                }
                StreamEvent::Broken(why, REPORTED_AFTER) => {
                    problem(&name, &format!("{why}; trying again"), false)
                }
                StreamEvent::Broken(..) => Encoded::Waiting,
            };
            to.send(message).is_ok()
        })
    }

    /// Plays every stream of one pass. Returns the last failure.
    fn play_all(&mut self, mut tuner: Tuner) -> Sent<Option<Failure>> {
        let mut last = None;
        while let Some(tuned) = tuner.next() {
            let failure = match tuned {
                Ok(tuned) => self.play(tuned)?,
                Err(error) => Some(error.into()),
            };
            if failure.is_none() && !self.is_radio {
                tuner.skip_mirrors();
            }
            last = failure.or(last);
            self.to.send(Encoded::Waiting)?;
        }
        Ok(last)
    }

    fn play(&mut self, tuned: Tuned) -> Sent<Option<Failure>> {
        // Discard any label of the previous stream.
        let _ = self.labels.try_recv();
        let (is_endless, is_live) = match &tuned {
            Tuned::Stream(stream) => (stream.is_endless(), stream.is_radio()),
            Tuned::Hls(hls, _) => (hls.is_live, hls.is_live),
        };
        let (opened, name) = match tuned {
            Tuned::Stream(stream) => {
                let name = stream.name();
                (ffmpeg::open_stream(stream, &name), name)
            }
            Tuned::Hls(hls, name) => (ffmpeg::open_hls(&hls.address, hls.proxy.as_deref()), name),
        };
        let source = match opened {
            Ok(source) => source,
            Err(error) => return Ok(Some(error.into())),
        };
        if is_endless {
            self.to.send(Encoded::Endless)?;
        }
        let before = self.reception.frames();
        let artist = self.item.artist.as_deref();
        let is_live = || is_live || self.is_live.load(Ordering::Relaxed);
        // A radio with chunked encoding looks like a file of unknown length.
        let may_be_live = || is_endless || is_live();
        let error =
            self.reception
                .receive(source, name, artist.unwrap_or_default(), may_be_live)?;
        let is_live = is_live() || is_endless && error.is_some();
        self.is_radio |= is_live && self.reception.frames() > before;
        Ok(error.map(Failure::from))
    }

    /// Sleeps in short steps. The message after each step fails once the receiver is gone, so the thread ends promptly.
    fn rest(&self, mut left: Duration) -> Sent {
        while !left.is_zero() {
            let step = left.min(MIN_RETRY);
            thread::rest(step);
            left -= step;
            self.to.send(Encoded::Waiting)?;
        }
        Ok(())
    }
}

/// The delay before the next attempt. It is a quarter of the `outage` so far, within limits that depend on the failure, so a radio that
/// returns is noticed soon.
fn retry_delay(outage: Duration, failure: &Failure) -> Duration {
    let (shortest, longest) = match failure {
        Failure::Radio(RadioError::Unreachable(_) | RadioError::Proxy(..)) => {
            (MIN_RETRY, MAX_RETRY_UNREACHABLE)
        }
        Failure::Radio(RadioError::Rejected { retry_after, .. }) => {
            ((*retry_after).clamp(MIN_RETRY, MAX_RETRY_AFTER), MAX_RETRY)
        }
        _ => (MIN_RETRY, MAX_RETRY),
    };
    (outage / 4).min(longest).max(shortest)
}

fn problem(name: &str, why: &str, skipped: bool) -> Encoded {
    let text = format!("{name}: {why}");
    Encoded::Problem { text, skipped }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[test]
    fn retries_slow_down_for_a_server_that_refuses() {
        let seconds = Duration::from_secs;
        let rejected = |wait| RadioError::Rejected {
            status: 403,
            retry_after: seconds(wait),
        };
        let unreachable = io::Error::from(io::ErrorKind::ConnectionRefused).into();
        for (error, expected) in [
            (rejected(0), [1, 10, 30]),
            (RadioError::WebPage, [1, 10, 30]),
            (rejected(20), [20, 20, 30]),
            (rejected(u64::MAX), [120, 120, 120]),
            (unreachable, [1, 4, 4]),
        ] {
            let failure = Failure::from(error);
            let waits = [0, 40, 3_600].map(|outage| retry_delay(seconds(outage), &failure));
            assert_eq!(waits, expected.map(seconds), "{failure}");
        }
    }
}
