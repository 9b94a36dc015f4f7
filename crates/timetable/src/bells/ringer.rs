//! The last seconds before each bell: opening the device, claiming the bell, playing its sound, and recording the outcome.
//!
//! The mixer gets a sound only just before the output needs it. Until then a bell can be withdrawn, and a stall moves its start instead of
//! cutting off its beginning.

use std::collections::VecDeque;
use std::time::Duration;

use jiff::Timestamp;

use super::early;
use super::entries::Change;
use super::entry::{Bell, Entry, Outcome, Reason};
use super::record::Record;
use super::search::Found;
use super::view::{MAX_LATE, Output, View, micros, shifted};
use crate::clock::SiteTime;
use lanradio_core::station::mix::ATTACK;
use lanradio_wire::FRAME;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::{ClockMap, Instant};

/// The device is opened this long before the output needs a sound.
pub(super) const PREPARE: Duration = Duration::from_secs(5);
/// The time allowed for the disk to store a claim.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(1);
/// The minimum time allowed for a claim, if a bell is found at the last moment.
const MIN_CLAIM_TIMEOUT: Duration = Duration::from_millis(250);
/// The ringer may be called this late without delaying a bell.
const MARGIN: Duration = Duration::from_millis(200);
/// A bell has rung if the process is still running this long after its start.
const CONFIRM_AFTER: Duration = Duration::from_millis(100);
/// The sound has not played if the process next runs both after its end and this long after its start.
const STALLED_AFTER: Duration = Duration::from_secs(2);
/// While a bell is near, the ringer checks it at least this often.
const TICK: Duration = Duration::from_millis(250);
/// A playing sound follows corrections of the site's time up to this size. Larger ones would make the mixer jump.
const MAX_REFINEMENT_US: i64 = 10_000;
/// The maximum number of waiting bells.
const MAX_WAITING: usize = 256;
/// The maximum number of sounds that play at once.
const MAX_PLAYING: usize = 8;
/// The longest that a bell waits for other bells that are due at the same instant.
pub(super) const MAX_OFFSET: Duration = Duration::from_secs(300);

/// The bells that are about to ring or are ringing, and the room's record.
#[derive(Debug)]
pub(super) struct Ringer {
    pub(super) record: Record,
    pub(super) outputs: VecDeque<Output>,
    pub(super) started: Instant,
    waiting: Vec<Waiting>,
    playing: Vec<Playing>,
    clips: u64,
    deadline: Option<Instant>,
}

#[derive(Debug)]
struct Waiting {
    bell: Bell,
    offset_us: i64,
    claim: Option<Claim>,
    is_ducked: bool,
    /// The latest reason why it could not ring.
    obstacle: Reason,
}

#[derive(Clone, Copy, Debug)]
struct Claim {
    version: u64,
    /// After this time, the bell no longer waits for the disk.
    timeout: Instant,
}

#[derive(Debug)]
struct Playing {
    number: u64,
    bell: Bell,
    frames: u32,
    /// Its start in site time.
    start: Timestamp,
    /// The clock that the mixer was last given for it.
    clock: ClockMap,
    /// True if it was due by a time that staff had set.
    is_hand_set: bool,
    is_logged: bool,
}

/// What to do next with a waiting bell.
enum Step {
    WaitUntil(Instant),
    Ring { start: Timestamp, frames: u32 },
    Miss(Reason),
    Drop,
}

impl Ringer {
    pub(super) fn new(is_resident: bool, started: Instant) -> Ringer {
        Ringer {
            record: Record::new(is_resident),
            outputs: VecDeque::new(),
            started,
            waiting: Vec::new(),
            playing: Vec::new(),
            clips: 0,
            deadline: None,
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.deadline
    }

    /// Whether a bell is waiting, or has no result yet.
    pub(super) fn has(&self, bell: &Bell) -> bool {
        let playing = self.playing.iter().filter(|playing| !playing.is_logged);
        let waiting = self.waiting.iter().map(|waiting| &waiting.bell);
        let mut pending = waiting.chain(playing.map(|playing| &playing.bell));
        pending.any(|other| other.is_same(bell))
    }

    /// The time of the first waiting bell.
    pub(super) fn first(&self) -> Option<Timestamp> {
        self.waiting.first().map(|waiting| waiting.bell.at)
    }

    /// Queues a bell, unless it is already queued or settled. If it is already too late, `obstacle` is logged as the reason.
    pub(super) fn add(&mut self, found: Found, obstacle: Reason) {
        if self.has(&found.bell) || self.record.entries().is_settled(&found.bell) {
            return;
        }
        if self.waiting.len() == MAX_WAITING || found.offset_us > micros(MAX_OFFSET) {
            return self.miss(found.bell, Reason::Busy);
        }
        let key = (found.bell.at, found.offset_us);
        let place = self
            .waiting
            .partition_point(|other| (other.bell.at, other.offset_us) <= key);
        let waiting = Waiting {
            bell: found.bell,
            offset_us: found.offset_us,
            claim: None,
            is_ducked: false,
            obstacle,
        };
        self.waiting.insert(place, waiting);
    }

    /// Withdraws the waiting bells after a time that are not among `valid`.
    pub(super) fn retain(&mut self, after: Timestamp, valid: &[Found]) {
        for mut waiting in std::mem::take(&mut self.waiting) {
            let is_same = |found: &&Found| {
                found.bell.at == waiting.bell.at && found.bell.has_sound_of(&waiting.bell)
            };
            match valid.iter().find(is_same) {
                Some(found) => {
                    waiting.offset_us = found.offset_us;
                    self.waiting.push(waiting);
                }
                None if waiting.bell.at <= after => self.waiting.push(waiting),
                None => self.withdraw(&mut waiting),
            }
        }
        self.waiting
            .sort_by_key(|waiting| (waiting.bell.at, waiting.offset_us));
    }

    /// Logs a bell as missed, unless the record has it.
    pub(super) fn miss(&mut self, bell: Bell, reason: Reason) {
        let outcome = Outcome::Missed(reason);
        if !self.record.entries().has(&bell) || outcome.may_have_rung() {
            let entry = Entry { bell, outcome };
            self.record.change(Change::Put(entry.clone()));
            self.outputs.push_back(Output::Logged(entry));
        }
    }

    /// Records a past bell as not due, so that it stays silent after a restart too. A bell that is waiting or recorded is left alone.
    pub(super) fn skip(&mut self, bell: Bell) {
        if !self.has(&bell) && !self.record.entries().has(&bell) {
            let outcome = Outcome::NotDue;
            self.record.change(Change::Put(Entry { bell, outcome }));
            self.record.hurry();
        }
    }

    /// Removes the bells from the record that have only been tried out, so that they ring at their true time. `before` is the
    /// site's time as the room last knew it.
    pub(super) fn forget_trials(&mut self, time: SiteTime, before: Timestamp, now: Instant) {
        for bell in early::trials(self.record.entries(), time, before, self.started, now) {
            self.record.change(Change::Forget(bell));
            self.record.hurry();
        }
    }

    /// Performs the work that is due. `time` is the site's time, if that is trusted.
    pub(super) fn handle_timeout(&mut self, view: &View<'_>, time: Option<SiteTime>, now: Instant) {
        self.deadline = None;
        self.watch_playing(view, time, now);
        let mut needs_device = false;
        for mut waiting in std::mem::take(&mut self.waiting) {
            let Some(time) = time else {
                self.withdraw(&mut waiting);
                waiting.obstacle = Reason::NoTime;
                self.waiting.push(waiting);
                continue;
            };
            needs_device |= time.local(waiting.due(view)) <= now + view.lead + PREPARE;
            match self.next_step(&mut waiting, view, time, now) {
                Step::WaitUntil(at) => {
                    self.wake_at(at.min(now + TICK));
                    self.waiting.push(waiting);
                }
                Step::Ring { start, frames } => self.ring(waiting.bell, start, frames, time),
                Step::Miss(reason) => {
                    self.withdraw(&mut waiting);
                    self.miss(waiting.bell, reason);
                }
                Step::Drop => self.withdraw(&mut waiting),
            }
        }
        if needs_device {
            self.outputs.push_back(Output::Prepare);
        }
    }

    fn next_step(
        &mut self,
        waiting: &mut Waiting,
        view: &View<'_>,
        time: SiteTime,
        now: Instant,
    ) -> Step {
        if waiting.claim.is_none() && self.record.entries().is_settled(&waiting.bell) {
            return Step::Drop;
        }
        // An earlier process may have rung it, with this room's current delay or a different one.
        let is_inherited = waiting.bell.at.min(waiting.due(view)) < time.at(self.started);
        let is_complete = self.record.past().map(|past| past.is_complete);
        if is_inherited && !self.record.has_disk() {
            return Step::Drop;
        } else if is_inherited && is_complete == Some(false) {
            return Step::Miss(Reason::NoRecord);
        }
        let due = waiting.due(view);
        let start = self.start_of(waiting, view, time, now);
        if time.at(now + view.lead).max(start) > shifted(due, micros(MAX_LATE)) {
            return Step::Miss(waiting.obstacle);
        }
        let Some(frames) = (view.frames)(&waiting.bell.sound) else {
            return self.hold(waiting, Reason::NoSound, now);
        };
        if !view.has_device {
            return self.hold(waiting, Reason::NoDevice, now);
        } else if is_inherited && is_complete.is_none() {
            return self.hold(waiting, Reason::NoRecord, now);
        } else if self.playing.len() >= MAX_PLAYING {
            return self.hold(waiting, Reason::Busy, now);
        }
        let needed_at = time.local(start) - view.lead - MARGIN;
        let claim = match waiting.claim {
            Some(claim) => claim,
            None if now < needed_at - CLAIM_TIMEOUT => {
                return Step::WaitUntil(needed_at - CLAIM_TIMEOUT);
            }
            None if self.record.is_reading(now, MIN_CLAIM_TIMEOUT) => {
                return Step::WaitUntil(now + FRAME);
            }
            None => {
                let timeout = if start > due {
                    CLAIM_TIMEOUT
                } else {
                    MIN_CLAIM_TIMEOUT
                };
                self.claim(waiting, now + timeout)
            }
        };
        let duck_at = needed_at - FRAME * ATTACK as u32;
        if now < duck_at {
            return Step::WaitUntil(duck_at);
        } else if now < needed_at {
            self.duck(waiting, clock_from(start, time));
            return Step::WaitUntil(needed_at);
        }
        match self.record.is_stored(claim.version) {
            Some(false) if is_inherited => Step::Miss(Reason::NoRecord),
            None if is_inherited => {
                waiting.obstacle = Reason::NoRecord;
                Step::WaitUntil(now + TICK)
            }
            None if now < claim.timeout => Step::WaitUntil(claim.timeout),
            _ => Step::Ring { start, frames },
        }
    }

    /// When a bell can start. A late bell waits for all playing sounds, and a punctual one only for those of its own instant.
    fn start_of(
        &self,
        waiting: &Waiting,
        view: &View<'_>,
        time: SiteTime,
        now: Instant,
    ) -> Timestamp {
        let due = waiting.due(view);
        let earliest = time.at(now + view.lead);
        let before = self
            .playing
            .iter()
            .filter(|playing| earliest > due || playing.bell.at == waiting.bell.at);
        let end = before.map(|playing| time.at(playing.end())).max();
        let end = end.filter(|end| *end > shifted(due, MAX_REFINEMENT_US));
        due.max(earliest).max(end.unwrap_or(due))
    }

    fn hold(&mut self, waiting: &mut Waiting, obstacle: Reason, now: Instant) -> Step {
        self.withdraw(waiting);
        waiting.obstacle = obstacle;
        Step::WaitUntil(now + TICK)
    }

    fn claim(&mut self, waiting: &mut Waiting, timeout: Instant) -> Claim {
        let bell = waiting.bell.clone();
        let outcome = Outcome::Claimed;
        let version = self.record.change(Change::Put(Entry { bell, outcome }));
        waiting.obstacle = Reason::Late;
        *waiting.claim.insert(Claim { version, timeout })
    }

    fn withdraw(&mut self, waiting: &mut Waiting) {
        if waiting.claim.take().is_some() {
            self.record.change(Change::Withdraw(waiting.bell.clone()));
        }
    }

    fn duck(&mut self, waiting: &mut Waiting, clock: ClockMap) {
        if !std::mem::replace(&mut waiting.is_ducked, true) {
            let number = self.next_number();
            self.outputs.push_back(Output::Duck { number, clock });
        }
    }

    fn ring(&mut self, bell: Bell, start: Timestamp, frames: u32, time: SiteTime) {
        let number = self.next_number();
        let clock = clock_from(start, time);
        self.outputs.push_back(Output::Ring {
            number,
            bell: bell.clone(),
            clock,
        });
        self.wake_at(clock.local(0) + CONFIRM_AFTER);
        self.playing.push(Playing {
            number,
            bell,
            frames,
            start,
            clock,
            is_hand_set: time.source == Source::Staff,
            is_logged: false,
        });
    }

    /// Keeps the sounds in step, and logs each one once it has begun.
    fn watch_playing(&mut self, view: &View<'_>, time: Option<SiteTime>, now: Instant) {
        for mut playing in std::mem::take(&mut self.playing) {
            let start = playing.clock.local(0);
            if !playing.is_logged && now >= start + CONFIRM_AFTER {
                playing.is_logged = true;
                let entry = Entry {
                    bell: playing.bell.clone(),
                    outcome: playing.outcome(view, now),
                };
                self.record.put_played(&entry, start, playing.is_hand_set);
                self.outputs.push_back(Output::Logged(entry));
                if let Some(time) = time {
                    // The time may have been set back since the mixer got the sound.
                    self.forget_trials(time, playing.start, now);
                }
            }
            if playing.is_logged && now >= playing.end() {
                continue;
            }
            if let Some(clock) = time.map(|time| clock_from(playing.start, time))
                && clock != playing.clock
                && clock.local(0).micros_after(start).abs() <= MAX_REFINEMENT_US
            {
                playing.clock = clock;
                self.outputs.push_back(Output::Follow {
                    number: playing.number,
                    clock,
                    frames: playing.frames,
                });
            }
            let wake_at = if playing.is_logged {
                playing.end()
            } else {
                start + CONFIRM_AFTER
            };
            self.wake_at(wake_at);
            self.playing.push(playing);
        }
    }

    fn next_number(&mut self) -> u64 {
        self.clips += 1;
        self.clips
    }

    fn wake_at(&mut self, at: Instant) {
        self.deadline = Some(self.deadline.map_or(at, |deadline| deadline.min(at)));
    }
}

impl Waiting {
    /// When it should be heard in this room.
    fn due(&self, view: &View<'_>) -> Timestamp {
        shifted(self.bell.at, self.offset_us.saturating_add(view.delay_us))
    }
}

impl Playing {
    fn end(&self) -> Instant {
        self.clock.local(0) + FRAME * self.frames
    }

    fn outcome(&self, view: &View<'_>, now: Instant) -> Outcome {
        if now > self.end().max(self.clock.local(0) + STALLED_AFTER) {
            Outcome::Missed(Reason::Stalled)
        } else if view.table.alarm.is_some() {
            Outcome::Alarm
        } else if view.is_muted {
            Outcome::Muted
        } else {
            Outcome::Rang
        }
    }
}

/// A clock that runs with the site's, and shows 0 at `start`.
fn clock_from(start: Timestamp, time: SiteTime) -> ClockMap {
    ClockMap::new(time.local(start), 0.0, time.clock.skew_ppm())
}
