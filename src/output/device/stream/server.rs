//! A stream straight to a sound server, on a thread of its own.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use super::rings::{Drain, Feed};
use super::{OpenDevice, Options};
use crate::base::device_names::sink_name;
use crate::output::device::callback::{DeviceHealth, Trouble};
use crate::output::device::desktop::sink_of_environment;
use lanradio_media::SAMPLE_RATE;
use lanradio_sys::sound::{Playback, Plugin};
use lanradio_sys::thread;

/// The rest after a wake-up without room for a period. The thread may have real-time priority, and so must never spin.
const SPURIOUS_REST: Duration = Duration::from_millis(1);

/// The thread of a stream. Dropping it waits until the stream is closed.
struct Running {
    must_stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// Starts a stream to the sink with this `id`, or to the default sink if that is not a sink's id.
pub(super) fn start(plugin: Plugin, id: &str, options: Options) -> io::Result<(OpenDevice, Feed)> {
    let sink = sink_name(id).map(String::from).or_else(sink_of_environment);
    let rate_hz = options.rate_hz.unwrap_or(SAMPLE_RATE);
    let period_frames = options.period.frames(plugin.into(), rate_hz);
    let periods = options.period.periods(plugin.into());
    let playback = Playback::open(plugin, sink.as_deref(), rate_hz, period_frames, periods)?;
    let (feed, drain) = Feed::new(plugin.into(), rate_hz, Some(playback.period_frames()));
    let must_stop = Arc::new(AtomicBool::new(false));
    let flag = must_stop.clone();
    let health = feed.health.clone();
    let thread = thread::spawn("playback", move || play(&playback, drain, &health, &flag));
    let thread = Some(thread.map_err(io::Error::other)?);
    Ok((
        OpenDevice::new(id, &feed, Running { must_stop, thread }),
        feed,
    ))
}

/// A plugin's error in the form of cpal's.
pub(super) fn refusal(error: io::Error) -> cpal::Error {
    match error.kind() {
        io::ErrorKind::NotFound => cpal::ErrorKind::DeviceNotAvailable.into(),
        _ => cpal::Error::with_message(cpal::ErrorKind::BackendError, error.to_string()),
    }
}

fn play(playback: &Playback, mut drain: Drain, health: &DeviceHealth, must_stop: &AtomicBool) {
    let mut period = vec![0.0; 2 * playback.period_frames() as usize];
    let mut trouble = Trouble::default();
    while !must_stop.load(Ordering::Relaxed) {
        let result = playback.wait().and_then(|latency| {
            let Some(latency) = latency else {
                thread::rest(SPURIOUS_REST);
                return Ok(());
            };
            drain.fill(&mut period, 2, latency.as_nanos() as u64);
            playback.write(&period)
        });
        match result.map_err(|error| error.kind()) {
            Ok(()) => {}
            Err(io::ErrorKind::BrokenPipe) => trouble.handle_underrun(health),
            Err(_) => trouble.handle_error(health),
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.must_stop.store(true, Ordering::Relaxed);
        // A panic of the thread has been reported already.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}
