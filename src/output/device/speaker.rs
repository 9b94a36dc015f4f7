//! Playback on a sound device that may disappear and return.
//!
//! The listener's thread resamples each block to the device's rate and puts it into a ring buffer, which the device's thread reads. A third
//! thread without deadlines (`watcher`) opens, watches and reopens the device, so everything that can block for seconds happens there.
//! While there is no device, blocks are dropped, so playback resumes at the correct point of the timeline.

mod link;
mod remembered;
mod watcher;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, bounded};

use super::feed::{DeviceFeed, Due, InStep};
use crate::error::AppError;
use crate::output::device::names::NameError;
use crate::output::device::sound::{self, DeviceChoice, SoundError};
use lanradio_media::opus::FRAME_VALUES;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread::{self, Priority};
use lanradio_sys::wait::{Waiter, Waker};
use lanradio_wire::time::Instant;
pub use link::DeviceNews;
use link::{Report, Shared, WAITING};
use watcher::Watcher;

/// Reports that wait for the listener; it reads them with every block and once a second.
const MAX_REPORTS: usize = 16;
/// Longest time that the end of the sound may take, beyond what is queued.
const LAST_WORDS: Duration = Duration::from_millis(500);
/// What is heard a little later than the device says is heard, too.
const LAST_PERIOD: Duration = Duration::from_millis(50);
/// After this much of nothing to play, the supervisor may have let the device go: it is woken.
const WAKE_AFTER_US: u64 = 1_000_000;
/// How long before it is heard a block is written while no device has said how long it takes.
const USUAL_LATENCY: Duration = Duration::from_millis(200);
/// With less than this, a device would run dry all the time.
const LEAST_LATENCY: Duration = Duration::from_millis(40);

/// A sound device, as the listener's thread sees it.
pub struct Speaker {
    clock: Clock,
    shared: Arc<Shared>,
    supervisor: Waker,
    reports: Receiver<Report>,
    open: Option<DeviceFeed>,
    /// What the device needed when it was last there.
    last_latency: Duration,
    /// The device is not there, or does not work: what is played is heard by nobody.
    pub is_missing: bool,
    /// How often the device wanted samples that were not there.
    pub underruns: u64,
    /// How often the sound was cut to get back in step.
    pub cuts: u64,
}

impl Speaker {
    /// A speaker on the device that is meant; it need not be there.
    ///
    /// # Errors
    /// If several devices are called so, or the system refuses a thread.
    pub fn new(choice: DeviceChoice, waker: Waker) -> Result<Speaker, AppError> {
        if let DeviceChoice::Named(wanted) = &choice
            && let Err(error @ SoundError::Name(NameError::Several { .. })) = sound::resolve(wanted)
        {
            return Err(error.into());
        }
        let clock = Clock::new();
        let waiter = Waiter::new().map_err(|source| AppError::Os {
            action: "setting up the sound device's thread",
            source,
        })?;
        let shared = Arc::new(Shared::new());
        let (reporter, reports) = bounded(MAX_REPORTS);
        let supervisor = waiter.waker();
        let watched = shared.clone();
        thread::spawn("sound", move || {
            Watcher::new(choice, watched, reporter, waker).run(&waiter);
        })?;
        // This thread fills the device's ring, so a delay here is as audible as one in the callback.
        thread::raise_priority(Priority::High);
        Ok(Speaker {
            clock,
            shared,
            supervisor,
            reports,
            open: None,
            last_latency: USUAL_LATENCY,
            is_missing: false,
            underruns: 0,
            cuts: 0,
        })
    }

    /// There is, or will soon be, something to play.
    pub fn want(&mut self) {
        let now_us = self.clock.now().as_micros();
        let before_us = self.shared.wanted_at_us.swap(now_us, Ordering::Relaxed);
        if now_us.saturating_sub(before_us) > WAKE_AFTER_US {
            self.supervisor.wake();
        }
    }

    /// The buffer leaves the device so much time, or any. For less than usual it is opened anew, if a device can do with that at all.
    pub fn set_budget(&mut self, budget: Option<Duration>) {
        let budget = budget.filter(|budget| (LEAST_LATENCY..USUAL_LATENCY).contains(budget));
        if budget != self.shared.budget() {
            self.shared.budget_ms.store(
                budget.unwrap_or_default().as_millis() as u64,
                Ordering::Relaxed,
            );
            self.last_latency = budget.unwrap_or(USUAL_LATENCY);
        }
    }

    /// Nothing follows for a while.
    pub fn pause(&mut self) {
        if let Some(open) = &mut self.open {
            open.pause();
        }
    }

    /// What was written for `at` and later is not to be heard.
    pub(crate) fn hush(&self, at: Instant) {
        if let Some(open) = &self.open {
            open.hush(at);
        }
    }

    /// What follows comes later than the device has sound for.
    pub fn interrupt(&mut self) {
        if let Some(open) = &mut self.open {
            open.interrupt();
        }
    }

    /// Places the next block exactly, even if that takes a cut.
    pub(crate) fn realign(&mut self) {
        if let Some(open) = &mut self.open {
            open.realign();
        }
    }

    /// Whether the device is closed or its clock is not known yet, although it is not missing.
    pub(crate) fn is_opening(&self) -> bool {
        !self.is_missing
            && self
                .open
                .as_ref()
                .and_then(DeviceFeed::output_latency)
                .is_none()
    }

    /// How long before it is heard a block is to be written.
    pub fn output_latency(&self) -> Duration {
        let output_latency = self.open.as_ref().and_then(DeviceFeed::output_latency);
        output_latency.unwrap_or(self.last_latency)
    }

    /// How well what is heard is in step; none while nothing is.
    pub fn in_step(&self) -> Option<InStep> {
        self.open.as_ref().and_then(DeviceFeed::in_step)
    }

    /// Plays one block; nowhere, if there is no device.
    pub(crate) fn write(&mut self, block: &mut [f32; FRAME_VALUES], due: Due) {
        self.want();
        if let Some(open) = &mut self.open {
            self.underruns += u64::from(open.found_missing());
            let cuts_before = open.cuts();
            open.write(block, due);
            self.cuts += open.cuts() - cuts_before;
            self.last_latency = open.output_latency().unwrap_or(self.last_latency);
            if let Some(learned) = open.learned() {
                self.shared.learn(learned);
            }
        }
    }

    /// What happened to the device since it was last asked.
    pub fn poll_news(&mut self) -> Option<DeviceNews> {
        // Also while nothing plays: a device that nobody listened to would have to be learned anew.
        if let Some(open) = &mut self.open {
            open.listen();
        }
        loop {
            let news = match self.reports.try_recv().ok()? {
                Report::Opened { feed, news } => {
                    // What is known of another device does not hold for this one.
                    self.shared.slow_ppb.store(i64::MIN, Ordering::Relaxed);
                    self.open = Some(*feed);
                    self.is_missing = false;
                    news
                }
                Report::Lost { news } => {
                    self.open = None;
                    self.is_missing = true;
                    news
                }
                Report::Told(news) => {
                    self.is_missing = news.state == WAITING;
                    Some(news)
                }
                Report::Released => {
                    self.open = None;
                    None
                }
                Report::Found => {
                    self.is_missing = false;
                    None
                }
                Report::Stopped => None,
            };
            if news.is_some() {
                return news;
            }
        }
    }

    /// Plays what is queued to its end, and lets the device go.
    pub fn finish(mut self) {
        self.pause();
        let open = self.open.as_ref();
        let queued = open.map_or(Duration::ZERO, DeviceFeed::queued);
        let device = open.map_or(Duration::ZERO, |open| open.latency() + LAST_PERIOD);
        let end = self.clock.now() + queued + device;
        self.shared
            .end_at_us
            .store(end.as_micros(), Ordering::Relaxed);
        self.supervisor.wake();
        let patience = queued + device + LAST_WORDS;
        while let Ok(report) = self.reports.recv_timeout(patience) {
            if matches!(report, Report::Stopped) {
                break;
            }
        }
    }
}
