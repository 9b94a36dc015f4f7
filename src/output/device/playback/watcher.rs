//! The thread that opens, watches and reopens the sound device, as the [`DeviceSupervisor`] decides.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender};

use super::cards::CardWatch;
use super::link::{Report, Shared};
use super::mixer::MixerWatch;
use super::remembered::RateSaver;
use crate::base::debug;
use crate::output::device::clock::DeviceKind;
use crate::output::device::desktop::Silence;
use crate::output::device::feed::DeviceFeed;
use crate::output::device::latency::PeriodNeeds;
use crate::output::device::selection::{Selected, Substitution};
use crate::output::device::sound::{self, DeviceChoice, Reason, SoundError};
use crate::output::device::stream::{self, Feed, OpenDevice, Options};
use crate::output::device::supervisor::{Action, DeviceSupervisor, Health};
use crate::reporting::notice::{DeviceNews, DeviceState};
use lanradio_sys::clock::Clock;
use lanradio_sys::wait::{Waiter, Waker};
use lanradio_wire::time::Instant;

/// The minimum standard deviation of a stored rate that may belong to another device, in ppm.
const UNSURE_PPM: f64 = 15.0;
/// How long a sound server that has gone may take to restart. Its cards are left alone meanwhile.
const SERVER_RESTART: Duration = Duration::from_secs(10);

/// The state of the watcher thread.
pub(super) struct Watcher {
    choice: DeviceChoice,
    shared: Arc<Shared>,
    reports: Sender<Report>,
    listener: Waker,
    clock: Clock,
    supervisor: DeviceSupervisor,
    device: Option<OpenDevice>,
    cards: CardWatch,
    rate_saver: RateSaver,
    mixer: MixerWatch,
    /// The state of the mixer that was reported last.
    silence: Option<Silence>,
    period: PeriodNeeds,
    substitution: Substitution<'static>,
    /// Until then, no card is opened in place of the sound server.
    awaits_server_until: Instant,
}

impl Watcher {
    pub(super) fn new(
        choice: DeviceChoice,
        shared: Arc<Shared>,
        reports: Sender<Report>,
        listener: Waker,
        waiter: &Waiter,
    ) -> Watcher {
        Watcher {
            choice,
            shared,
            reports,
            listener,
            clock: Clock::new(),
            supervisor: DeviceSupervisor::new(),
            device: None,
            cards: CardWatch::default(),
            rate_saver: RateSaver::new(),
            mixer: MixerWatch::new(waiter.waker()),
            silence: None,
            period: PeriodNeeds::default(),
            substitution: Substitution::Allowed,
            awaits_server_until: Instant::default(),
        }
    }

    /// Runs until the `SoundDevice` has finished or been dropped. Each of the `choices` replaces the device.
    pub(super) fn run(mut self, choices: &Receiver<DeviceChoice>, waiter: &Waiter) {
        loop {
            let now = self.clock.now();
            self.shared
                .busy_since_us
                .store(now.as_micros(), Ordering::Relaxed);
            let end_at_us = self.shared.end_at_us.load(Ordering::Relaxed);
            if now.as_micros() >= end_at_us {
                drop(self.take_device());
                self.report(Report::Stopped);
                return;
            }
            if let Ok(choice) = choices.try_recv()
                && !self.switch_to(choice)
            {
                return;
            }
            self.observe(now);
            self.supervisor.handle_timeout(now);
            while let Some(action) = self.supervisor.poll_action() {
                if !self.perform(action) {
                    return;
                }
            }
            if !self.watch_cards(now) {
                return;
            }
            let end = (end_at_us < u64::MAX).then(|| Instant::from_micros(end_at_us));
            let due_at = self.supervisor.poll_timeout().or(self.cards.poll_timeout());
            self.shared.busy_since_us.store(u64::MAX, Ordering::Relaxed);
            waiter.wait([], due_at.into_iter().chain(end).min(), &self.clock);
        }
    }

    /// Closes the device, and checks whether `choice` is present. Returns false if the listener is gone.
    ///
    /// The old device is closed first, because both may be on one card.
    fn switch_to(&mut self, choice: DeviceChoice) -> bool {
        self.choice = choice.clone();
        self.substitution = Substitution::Allowed;
        self.awaits_server_until = Instant::default();
        self.period = PeriodNeeds::default();
        self.mixer.stop();
        self.silence = None;
        self.supervisor = DeviceSupervisor::new();
        let first_action = self.supervisor.poll_action();
        self.close(Report::Switched(choice))
            && first_action.is_none_or(|action| self.perform(action))
    }

    /// Passes the state of the listener and of the device to the supervisor.
    fn observe(&mut self, now: Instant) {
        let wanted_at_us = self.shared.wanted_at_us.load(Ordering::Relaxed);
        if wanted_at_us > 0 {
            self.supervisor
                .handle_wanted(Instant::from_micros(wanted_at_us));
        }
        let silence = self.mixer.silence();
        if std::mem::replace(&mut self.silence, silence) != silence {
            self.report(Report::Silence(silence));
        }
        // The attempt to reopen a recorded device fails, and reports the reason.
        if self.must_reopen() || self.device.as_ref().is_some_and(OpenDevice::is_recorded) {
            self.close(Report::Closed);
            self.supervisor.handle_found();
        }
        if let Some(device) = &self.device {
            let health = Health {
                callbacks: device.health.callbacks.load(Ordering::Relaxed),
                // The server would move the stream to a sink that the user has not chosen.
                broken: device.health.broken.load(Ordering::Relaxed)
                    || silence == Some(Silence::SinkGone),
            };
            self.supervisor.handle_health(now, health);
            self.rate_saver.save_if_due(device, &self.shared, now);
            if device.kind.is_desktop() {
                self.awaits_server_until = now + SERVER_RESTART;
            }
        }
    }

    /// Updates what the period depends on. Returns whether the open device needs another period.
    fn must_reopen(&mut self) -> bool {
        let before = self.period;
        self.period.set_budget(self.shared.budget());
        let Some(device) = &self.device else {
            return false;
        };
        if before.budget == self.period.budget {
            self.period.handle_health(
                device.health.is_slow.load(Ordering::Relaxed),
                device.health.is_starved.load(Ordering::Relaxed),
            );
        }
        let buffer = |needs: PeriodNeeds| {
            (
                needs.frames(device.kind, device.rate),
                needs.periods(device.kind),
            )
        };
        buffer(before) != buffer(self.period)
    }

    fn substitution(&self) -> Substitution<'static> {
        if self.clock.now() < self.awaits_server_until {
            Substitution::Never
        } else {
            self.substitution
        }
    }

    /// Checks a closed device if a card has been unplugged. Returns false if the listener is gone.
    fn watch_cards(&mut self, now: Instant) -> bool {
        let is_closed = self.supervisor.poll_timeout().is_none();
        let is_due = is_closed && self.cards.poll_timeout().is_some_and(|at| now >= at);
        if !is_due || !self.cards.read(now) {
            return true;
        }
        match stream::check(&self.choice, self.substitution()) {
            // The device was closed so that other programs can use it.
            Err(error) if !error.is_busy() => self.report_failure(error.to_string()),
            _ => true,
        }
    }

    /// Performs one of the supervisor's actions. Returns false if the listener is gone.
    fn perform(&mut self, action: Action) -> bool {
        let news = |state| DeviceNews {
            state,
            name: self.name(),
            reason: None,
        };
        match action {
            Action::Check => match self.check() {
                Ok((name, kind)) => {
                    self.mixer.follow(&name, kind);
                    self.cards.read(self.clock.now());
                    !self.supervisor.handle_found() || self.report(Report::Found)
                }
                Err(error) => self.report_failure(error.to_string()),
            },
            Action::Open => match self.open(self.substitution()) {
                Ok(opened) => self.play_on(opened),
                Err(reason) => self.report_failure(reason),
            },
            Action::TryBetter => match self.open(Substitution::BetterThan(&self.name())) {
                Ok(opened) => self.play_on(opened),
                Err(_) => true,
            },
            Action::Lost { is_news } => {
                let news = is_news.then(|| news(DeviceState::Lost));
                self.close(Report::Lost { news })
            }
            Action::Returned => self.report(Report::News(news(DeviceState::Opened))),
            Action::Close => {
                // If the long period has made the room late, the next song tries the short one again.
                self.period.is_starved &= !self.period.is_slow;
                self.close(Report::Closed)
            }
        }
    }

    fn check(&self) -> Result<(String, DeviceKind), SoundError> {
        let checked = stream::check(&self.choice, self.substitution());
        self.note_attempt(checked.as_ref().err());
        checked
    }

    /// Notes whether an attempt has failed because the device is being recorded.
    fn note_attempt(&self, error: Option<&SoundError>) {
        let is_recorded = matches!(error.and_then(SoundError::reason), Some(Reason::Recorded));
        self.shared
            .is_recorded
            .store(is_recorded, Ordering::Relaxed);
    }

    fn open(
        &self,
        substitution: Substitution<'_>,
    ) -> Result<Selected<(OpenDevice, DeviceFeed)>, String> {
        let options = Options {
            rate_hz: debug::device_hz(),
            period: self.period,
        };
        let selected = stream::open(&self.choice, substitution, options);
        self.note_attempt(selected.as_ref().err());
        let selected = selected.map_err(|error| error.to_string())?;
        let (device, feed) = selected.device;
        let mut feed = device_feed(&device.name, feed, &self.rate_saver)?;
        feed.budget = self.period.budget;
        feed.least_latency = self.period.least_latency();
        Ok(Selected {
            device: (device, feed),
            default_error: selected.default_error,
        })
    }

    /// Hands a device that has just been opened to the listener, in place of any other.
    fn play_on(&mut self, opened: Selected<(OpenDevice, DeviceFeed)>) -> bool {
        let (device, feed) = opened.device;
        let now = self.clock.now();
        // The old device is dropped only after the report, as in `close`.
        let _old_device = self.take_device();
        let is_news = self.supervisor.handle_opened(now);
        match opened.default_error {
            Some(_) => self.supervisor.handle_substitute(now),
            None => self.substitution = Substitution::IfMissing,
        }
        let news = is_news.then(|| DeviceNews {
            state: DeviceState::Opened,
            name: device.name.clone(),
            reason: opened.default_error.map(|error| error.to_string()),
        });
        self.cards.read(now);
        self.rate_saver.begin(now);
        let feed = Box::new(feed);
        let is_sent = self.report(Report::Opened { feed, news });
        self.mixer.follow(&device.name, device.kind);
        self.device = Some(device);
        is_sent
    }

    /// Sends `report` and closes the device. The report goes first, because dropping a stream blocks for as long as its sound server hangs.
    fn close(&mut self, report: Report) -> bool {
        let _old_device = self.take_device();
        self.report(report)
    }

    /// Saves the device's measured rate, and takes the device out of the watcher.
    fn take_device(&mut self) -> Option<OpenDevice> {
        self.rate_saver.keep(self.device.as_ref(), &self.shared);
        self.device.take()
    }

    fn report_failure(&mut self, reason: String) -> bool {
        let news = DeviceNews {
            state: DeviceState::Waiting,
            name: self.name(),
            reason: Some(reason),
        };
        !self.supervisor.handle_failed(self.clock.now()) || self.report(Report::News(news))
    }

    /// Sends a report, and wakes the listener. Returns false if the listener is gone.
    fn report(&self, report: Report) -> bool {
        let is_sent = self.reports.send(report).is_ok();
        self.listener.wake();
        is_sent
    }

    /// The name of the open device, or else of the one that was asked for.
    fn name(&self) -> String {
        match (&self.device, &self.choice) {
            (Some(device), _) => device.name.clone(),
            (None, DeviceChoice::Default) => sound::DEFAULT.into(),
            (None, DeviceChoice::Named(name) | DeviceChoice::Offered(name)) => name.clone(),
        }
    }
}

/// Creates the feed for the device called `name`, with its stored clock rate. A device with an unsupported sample rate counts as missing.
fn device_feed(name: &str, feed: Feed, rate_saver: &RateSaver) -> Result<DeviceFeed, String> {
    let mut learned = rate_saver.memory.recall(name, feed.rate);
    if name == sound::DEFAULT {
        // The default device may have changed since the rate was stored.
        learned = learned.map(|learned| learned.at_least(UNSURE_PPM));
    }
    DeviceFeed::new(feed, learned)
        .map_err(|rate| format!("a sample rate of {rate} is not supported"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn device_with_an_unsupported_rate_counts_as_missing() {
        let error_at = |rate| {
            let (feed, _) = Feed::new(DeviceKind::Card, rate, Some(960));
            device_feed("of a test", feed, &RateSaver::new()).err()
        };
        assert_eq!(error_at(44_100), None);
        assert!(error_at(4_000).unwrap().contains("4000 Hz"));
    }
}
