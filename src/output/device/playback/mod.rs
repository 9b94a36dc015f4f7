//! Playback on a sound device that may disappear and return.
//!
//! The listener's thread resamples each block to the device's rate and puts it into a ring buffer, which the device's thread reads. A third
//! thread without deadlines (`watcher`) opens, watches and reopens the device, so everything that can block for seconds happens there.
//! While there is no device, blocks are dropped, so playback resumes at the correct point of the timeline.

mod cards;
mod link;
mod mixer;
mod remembered;
mod watcher;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::desktop::Silence;
use super::fader::Scaling;
use super::feed::{DeviceFeed, Due, InStep};
use super::stream;
use crate::base::error::AppError;
use crate::output::device::sound::DeviceChoice;
pub use crate::reporting::notice::DeviceNews;
use crate::reporting::notice::DeviceState;
use lanradio_core::playout::need::USUAL_LATENCY;
use lanradio_media::opus::FRAME_VALUES;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread::{self, Priority};
use lanradio_sys::wait::{Waiter, Waker};
use lanradio_wire::time::Instant;
use link::{Report, Shared};
use watcher::Watcher;

/// The capacity of the queue of reports. The listener's thread reads it with every block, and once a second.
const MAX_REPORTS: usize = 16;
/// How long shutdown waits for the device's thread, beyond the duration of the queued sound.
const STOP_TIMEOUT: Duration = Duration::from_millis(500);
/// Extra time at shutdown, in case the last sound leaves later than the device reports.
const DRAIN_MARGIN: Duration = Duration::from_millis(50);
/// What a block needs beyond the device's latency: the resampler's delay, and the time to wake up and decode it.
const WRITE_MARGIN: Duration = Duration::from_millis(5);
/// After this long with nothing to play, the supervisor may have closed the device, so it has to be woken.
const WAKE_AFTER_US: u64 = 1_000_000;
/// How often the ticks of a device are read until its clock is known. The audio callback cannot wake another thread.
const OPENING_POLL: Duration = Duration::from_millis(5);
/// A sound system that blocks the watcher for this long hangs. Some servers take 2 s to start a stream.
const HANGS_AFTER: Duration = Duration::from_secs(5);

/// A sound device, as the listener's thread sees it.
pub struct SoundDevice {
    clock: Clock,
    shared: Arc<Shared>,
    supervisor: Waker,
    reports: Receiver<Report>,
    /// The device that was chosen last.
    choice: DeviceChoice,
    choices: Sender<DeviceChoice>,
    /// The watcher has yet to confirm a choice. Until then, its reports are about the previous device.
    is_switching: bool,
    open: Option<DeviceFeed>,
    /// The device's output latency when it was last open.
    last_latency: Duration,
    /// The room's volume, as a factor.
    volume: f32,
    /// When the ticks are next read, while the device's clock is not known.
    poll_at: Instant,
    /// Why the desktop's sound server is silent, if it is.
    pub(crate) silence: Option<Silence>,
    /// Whether the device is missing or broken, so that nothing is heard.
    pub is_missing: bool,
    /// The device keeps failing, and has been reopened but has yet to play steadily.
    is_unsteady: bool,
    /// How often the device ran out of samples.
    pub underruns: u64,
    /// How often the sound was cut to get back in step.
    pub cuts: u64,
}

impl SoundDevice {
    /// Prepares playback on the chosen device, which need not be present yet.
    ///
    /// # Errors
    /// If several devices match the name, or a thread cannot be started.
    pub fn new(choice: DeviceChoice, waker: Waker) -> Result<SoundDevice, AppError> {
        if let DeviceChoice::Named(_) = choice {
            stream::check_name(&choice)?;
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
        let (choices, chosen) = bounded(1);
        let first = choice.clone();
        thread::spawn("sound", move || {
            Watcher::new(first, watched, reporter, waker, &waiter).run(&chosen, &waiter);
        })?;
        // This thread fills the device's ring, so a delay here is as audible as one in the callback.
        thread::raise_priority(Priority::High);
        Ok(SoundDevice {
            clock,
            shared,
            supervisor,
            reports,
            choice,
            choices,
            is_switching: false,
            open: None,
            last_latency: USUAL_LATENCY,
            volume: 1.0,
            poll_at: Instant::default(),
            silence: None,
            is_missing: false,
            is_unsteady: false,
            underruns: 0,
            cuts: 0,
        })
    }

    /// Moves to another device. It counts as opening until the watcher has tried it.
    pub(crate) fn choose(&mut self, choice: DeviceChoice) {
        if choice == self.choice {
            return;
        }
        self.choice = choice;
        self.open = None;
        self.silence = None;
        self.is_missing = false;
        self.is_unsteady = false;
        if !self.is_switching {
            self.request_switch();
        }
    }

    /// Notes that there is, or will soon be, something to play.
    pub fn want(&mut self) {
        let now_us = self.clock.now().as_micros();
        let before_us = self.shared.wanted_at_us.swap(now_us, Ordering::Relaxed);
        if now_us.saturating_sub(before_us) > WAKE_AFTER_US {
            self.supervisor.wake();
        }
    }

    /// Sets the output latency that the playout buffer allows; `None` means no limit. The device is reopened if it then needs another
    /// period.
    pub fn set_budget(&mut self, budget: Option<Duration>) {
        if budget != self.shared.budget() {
            self.shared.budget_ms.store(
                budget.unwrap_or_default().as_millis() as u64,
                Ordering::Relaxed,
            );
            self.supervisor.wake();
        }
    }

    /// Sets the room's volume, as a factor.
    pub(crate) fn set_volume(&mut self, volume: f32) {
        self.volume = volume;
        if let Some(open) = &self.open {
            open.set_volume(volume);
        }
    }

    /// Notes that no blocks follow for a while.
    pub fn pause(&mut self) {
        if let Some(open) = &mut self.open {
            open.pause();
        }
    }

    /// Fades out the block that was written for `at`, and takes back all later ones.
    pub(crate) fn take_back(&mut self, at: Instant) {
        if let Some(open) = &mut self.open {
            self.underruns += u64::from(open.take_underrun());
            open.take_back(at);
        }
    }

    /// Lowers the sound that was written for `at` and later, so that it ends at `gain` times its level.
    pub(crate) fn duck(&mut self, at: Instant, gain: f32) {
        if let Some(open) = &mut self.open {
            open.duck(at, gain);
        }
    }

    /// Fades out, because the next block will come only after the device has run out of sound.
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

    /// Whether nothing can be heard, because the device is missing or the sound system hangs.
    pub(crate) fn is_silent(&self) -> bool {
        self.is_missing
            || matches!(self.silence, Some(Silence::Dummy | Silence::SinkGone))
            || self.open.is_none() && self.shared.busy_for(self.clock.now()) >= HANGS_AFTER
    }

    /// Whether the device is left alone because it is being recorded.
    pub(crate) fn is_recorded(&self) -> bool {
        self.shared.is_recorded.load(Ordering::Relaxed)
    }

    /// Whether the device keeps failing. It may be open at the moment, and is given whatever there is to play.
    pub(crate) fn is_unsteady(&self) -> bool {
        self.is_unsteady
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

    /// How long before its playout time a block has to be written.
    pub fn output_latency(&self) -> Duration {
        let output_latency = self.open.as_ref().and_then(DeviceFeed::output_latency);
        output_latency.unwrap_or(self.last_latency)
    }

    /// The latest that a block can be written before its playout time: the output latency without its slack.
    pub(crate) fn least_latency(&self) -> Duration {
        let open = self.open.as_ref().filter(|_| !self.is_opening());
        let least = open.map_or(Duration::MAX, |open| open.latency() + WRITE_MARGIN);
        least.min(self.output_latency())
    }

    /// When [`SoundDevice::poll_news`] is next due, apart from the calls after each block.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        (self.open.is_some() && self.is_opening()).then_some(self.poll_at)
    }

    /// The synchronisation error and drift; `None` while nothing plays.
    pub fn in_step(&self) -> Option<InStep> {
        self.open.as_ref().and_then(DeviceFeed::in_step)
    }

    /// Plays one block, or drops it if there is no device.
    pub(crate) fn write(&mut self, block: &mut [f32; FRAME_VALUES], scaling: Scaling, due: Due) {
        self.want();
        if let Some(open) = &mut self.open {
            self.underruns += u64::from(open.take_underrun());
            let cuts_before = open.cuts();
            open.scaling = scaling;
            open.write(block, due);
            self.cuts += open.cuts() - cuts_before;
            self.last_latency = open.output_latency().unwrap_or(self.last_latency);
            if let Some(learned) = open.learned() {
                self.shared.learn(learned);
            }
        }
    }

    /// Handles the watcher's reports, and returns the next change that the user should be told about.
    pub fn poll_news(&mut self) -> Option<DeviceNews> {
        // Read the ticks even while nothing plays, or the device clock would have to start over.
        if let Some(open) = &mut self.open {
            open.budget = self.shared.budget();
            open.process_ticks();
            self.poll_at = self.clock.now() + OPENING_POLL;
        }
        loop {
            let news = match self.reports.try_recv().ok()? {
                Report::Switched(choice) => {
                    self.shared.slow_ppb.store(i64::MIN, Ordering::Relaxed);
                    self.is_switching = false;
                    if choice != self.choice {
                        self.request_switch();
                    }
                    None
                }
                _ if self.is_switching => None,
                Report::Opened { feed, news } => {
                    // The previous device's skew does not apply to this one.
                    self.shared.slow_ppb.store(i64::MIN, Ordering::Relaxed);
                    feed.set_volume(self.volume);
                    self.open = Some(*feed);
                    self.is_missing = false;
                    // The return of a device that keeps failing is news only once it plays steadily.
                    self.is_unsteady = news.is_none();
                    news
                }
                Report::Lost { news } => {
                    self.open = None;
                    self.is_missing = true;
                    news
                }
                Report::News(news) => {
                    self.is_missing = news.state == DeviceState::Waiting;
                    self.is_unsteady = false;
                    Some(news)
                }
                Report::Closed => {
                    // Reopening a device that plays leaves a hole.
                    self.cuts += u64::from(self.in_step().is_some());
                    self.open = None;
                    None
                }
                Report::Found => {
                    self.is_missing = false;
                    None
                }
                Report::Silence(silence) => {
                    self.silence = silence;
                    None
                }
                Report::Stopped => None,
            };
            if news.is_some() {
                return news;
            }
        }
    }

    /// Plays the queued sound to its end, and closes the device.
    pub fn finish(mut self) {
        self.pause();
        let open = self.open.as_ref();
        let queued = open.map_or(Duration::ZERO, DeviceFeed::queued);
        let device = open.map_or(Duration::ZERO, |open| open.latency() + DRAIN_MARGIN);
        let end = self.clock.now() + queued + device;
        self.shared
            .end_at_us
            .store(end.as_micros(), Ordering::Relaxed);
        self.supervisor.wake();
        let timeout = queued + device + STOP_TIMEOUT;
        while let Ok(report) = self.reports.recv_timeout(timeout) {
            if matches!(report, Report::Stopped) {
                break;
            }
        }
    }

    /// Passes the choice to the watcher. Only one is under way at a time, so the channel has room.
    fn request_switch(&mut self) {
        self.is_switching = self.choices.try_send(self.choice.clone()).is_ok();
        self.supervisor.wake();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::device::clock::DeviceKind;
    use crate::output::device::stream::Feed;

    /// A device without a watcher, and the watcher's ends of its channels.
    fn device() -> (SoundDevice, Sender<Report>, Receiver<DeviceChoice>) {
        let (reporter, reports) = bounded(MAX_REPORTS);
        let (choices, chosen) = bounded(1);
        let device = SoundDevice {
            clock: Clock::new(),
            shared: Arc::new(Shared::new()),
            supervisor: Waiter::new().unwrap().waker(),
            reports,
            choice: DeviceChoice::Default,
            choices,
            is_switching: false,
            open: None,
            last_latency: USUAL_LATENCY,
            volume: 1.0,
            poll_at: Instant::default(),
            silence: None,
            is_missing: false,
            is_unsteady: false,
            underruns: 0,
            cuts: 0,
        };
        (device, reporter, chosen)
    }

    fn news(state: DeviceState) -> DeviceNews {
        DeviceNews {
            state,
            name: "DAC".into(),
            reason: None,
        }
    }

    fn opened(news: Option<DeviceNews>) -> Report {
        let (feed, _) = Feed::new(DeviceKind::Card, 48_000, Some(960));
        let feed = Box::new(DeviceFeed::new(feed, None).ok().unwrap());
        Report::Opened { feed, news }
    }

    fn block_watcher(device: &SoundDevice, duration: Duration) {
        let since_us = (device.clock.now() - duration).as_micros();
        let shared = &device.shared;
        shared.busy_since_us.store(since_us, Ordering::Relaxed);
    }

    #[test]
    fn room_is_silent_while_the_sound_system_hangs_even_after_another_choice() {
        let (mut device, _reporter, _chosen) = device();
        assert!(!device.is_silent());
        block_watcher(&device, Duration::ZERO);
        assert!(!device.is_silent());
        block_watcher(&device, HANGS_AFTER);
        assert!(device.is_silent());
        device.choose(DeviceChoice::Offered("DAC".into()));
        assert!(device.is_silent());
        block_watcher(&device, Duration::ZERO);
        assert!(!device.is_silent());
    }

    #[test]
    fn substitute_is_heard_while_the_default_device_hangs() {
        let (mut device, reporter, _chosen) = device();
        assert!(
            reporter
                .send(opened(Some(news(DeviceState::Opened))))
                .is_ok()
        );
        device.poll_news();
        block_watcher(&device, HANGS_AFTER);
        assert!(!device.is_silent());
    }

    #[test]
    fn device_that_keeps_failing_is_faulty_until_it_plays_steadily() {
        let (mut device, reporter, _chosen) = device();
        let mut is_faulty_after = |report| {
            assert!(reporter.send(report).is_ok());
            device.poll_news();
            device.is_silent() || device.is_unsteady()
        };
        assert!(!is_faulty_after(opened(Some(news(DeviceState::Opened)))));
        for news in [Some(news(DeviceState::Lost)), None] {
            assert!(is_faulty_after(Report::Lost { news }));
            assert!(is_faulty_after(opened(None)));
        }
        assert!(!is_faulty_after(Report::News(news(DeviceState::Opened))));
    }
}
