//! The last seconds of each bell: the device, the claim, the sound, and the result.
//!
//! The mixer gets a sound only just before the output needs it. Until then a bell can be withdrawn, and a stall moves its start instead of
//! cutting off its beginning.

use std::collections::VecDeque;
use std::time::Duration;

use jiff::Timestamp;

use super::entries::Change;
use super::entry::{Bell, Entry, Outcome, Reason};
use super::record::Record;
use super::search::Found;
use super::view::{MAX_LATE, Output, View, micros, shifted};
use crate::clock::SiteTime;
use lanradio_core::station::mix::ATTACK;
use lanradio_wire::FRAME;
use lanradio_wire::time::{ClockMap, Instant};

/// The device is opened this long before the output needs a sound.
pub(super) const PREPARE: Duration = Duration::from_secs(5);
/// The time that the disk has for a claim.
const CLAIM: Duration = Duration::from_secs(1);
/// The time that it has at least, if a bell is found at the last moment.
const LAST_CLAIM: Duration = Duration::from_millis(250);
/// A turn may come this late without making a bell late.
const MARGIN: Duration = Duration::from_millis(200);
/// A bell has rung if the process is still running this long after its start.
const CONFIRM: Duration = Duration::from_millis(100);
/// A process that first runs this long after the start, and after the end, has not played the sound.
const STALL: Duration = Duration::from_secs(2);
/// While a bell is near, the ringer looks at it at least this often.
const TICK: Duration = Duration::from_millis(250);
/// A sound that plays follows changes of the site's time up to this size. The mixer would jump for larger ones.
const MAX_REFINEMENT_US: i64 = 10_000;
/// Bells that wait, and sounds that play at once.
const MAX_WAITING: usize = 256;
const MAX_PLAYING: usize = 8;
/// A bell waits this long at most for the others of its instant.
pub(super) const MAX_OFFSET: Duration = Duration::from_secs(300);

/// The bells that are about to ring, or ringing, and the record of all.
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
    /// What last kept it from ringing.
    obstacle: Reason,
}

#[derive(Clone, Copy, Debug)]
struct Claim {
    version: u64,
    /// From then on the bell does not wait for the disk.
    timeout: Instant,
}

#[derive(Debug)]
struct Playing {
    number: u64,
    bell: Bell,
    frames: u32,
    /// Its start, by the site's clock and as the mixer knows it.
    start: Timestamp,
    clock: ClockMap,
    is_logged: bool,
}

/// What a look at a waiting bell has found.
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
        let playing = self.playing.iter().filter(|one| !one.is_logged);
        let waiting = self.waiting.iter().map(|one| &one.bell);
        (waiting.chain(playing.map(|one| &one.bell))).any(|one| one.is_same(bell))
    }

    /// The time of the first bell that waits.
    pub(super) fn first(&self) -> Option<Timestamp> {
        self.waiting.first().map(|one| one.bell.at)
    }

    /// Takes a bell, unless it has been dealt with. If it is too late already, it is missed for this reason.
    pub(super) fn add(&mut self, found: Found, obstacle: Reason) {
        if self.has(&found.bell) || self.record.entries().is_settled(&found.bell) {
            return;
        }
        if self.waiting.len() == MAX_WAITING || found.offset_us > micros(MAX_OFFSET) {
            return self.miss(found.bell, Reason::Busy);
        }
        let key = (found.bell.at, found.offset_us);
        let place = (self.waiting).partition_point(|one| (one.bell.at, one.offset_us) <= key);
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
        for mut one in std::mem::take(&mut self.waiting) {
            let is_same =
                |found: &&Found| found.bell.at == one.bell.at && found.bell.has_sound_of(&one.bell);
            match valid.iter().find(is_same) {
                Some(found) => {
                    one.offset_us = found.offset_us;
                    self.waiting.push(one);
                }
                None if one.bell.at <= after => self.waiting.push(one),
                None => self.withdraw(&mut one),
            }
        }
        (self.waiting).sort_by_key(|one| (one.bell.at, one.offset_us));
    }

    /// Logs a bell as missed, unless the record has it.
    pub(super) fn miss(&mut self, bell: Bell, reason: Reason) {
        let outcome = Outcome::Missed(reason);
        if !self.record.entries().has(&bell) || outcome.may_have_rung() {
            self.log(bell, outcome);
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

    /// Does what is due. `time` is the site's time, if that is trusted.
    pub(super) fn handle_timeout(&mut self, view: &View<'_>, time: Option<SiteTime>, now: Instant) {
        self.deadline = None;
        self.watch_playing(view, time, now);
        let mut needs_device = false;
        for mut one in std::mem::take(&mut self.waiting) {
            let Some(time) = time else {
                self.withdraw(&mut one);
                one.obstacle = Reason::NoTime;
                self.waiting.push(one);
                continue;
            };
            needs_device |= time.local(one.due(view)) <= now + view.lead + PREPARE;
            match self.look_at(&mut one, view, time, now) {
                Step::WaitUntil(at) => {
                    self.wake_at(at.min(now + TICK));
                    self.waiting.push(one);
                }
                Step::Ring { start, frames } => self.ring(one.bell, start, frames, time),
                Step::Miss(reason) => {
                    self.withdraw(&mut one);
                    self.miss(one.bell, reason);
                }
                Step::Drop => self.withdraw(&mut one),
            }
        }
        if needs_device {
            self.outputs.push_back(Output::Prepare);
        }
    }

    fn look_at(
        &mut self,
        one: &mut Waiting,
        view: &View<'_>,
        time: SiteTime,
        now: Instant,
    ) -> Step {
        if one.claim.is_none() && self.record.entries().is_settled(&one.bell) {
            return Step::Drop;
        }
        // An earlier process may have rung it, by this room's delay or by another.
        let is_inherited = one.bell.at.min(one.due(view)) < time.at(self.started);
        let is_complete = self.record.past().map(|past| past.is_complete);
        if is_inherited && !self.record.has_disk() {
            return Step::Drop;
        } else if is_inherited && is_complete == Some(false) {
            return Step::Miss(Reason::NoRecord);
        }
        let (due, start) = (one.due(view), self.start_of(one, view, time, now));
        if time.at(now + view.lead).max(start) > shifted(due, micros(MAX_LATE)) {
            return Step::Miss(one.obstacle);
        }
        let Some(frames) = (view.frames)(&one.bell.sound) else {
            return self.hold(one, Reason::NoSound, now);
        };
        if !view.has_device {
            return self.hold(one, Reason::NoDevice, now);
        } else if is_inherited && is_complete.is_none() {
            return self.hold(one, Reason::NoRecord, now);
        } else if self.playing.len() >= MAX_PLAYING {
            return self.hold(one, Reason::Busy, now);
        }
        let needed_at = time.local(start) - view.lead - MARGIN;
        let claim = match one.claim {
            Some(claim) => claim,
            None if now < needed_at - CLAIM => return Step::WaitUntil(needed_at - CLAIM),
            None if self.record.is_reading(now, LAST_CLAIM) => return Step::WaitUntil(now + FRAME),
            None => self.claim(one, now + if start > due { CLAIM } else { LAST_CLAIM }),
        };
        let duck_at = needed_at - FRAME * ATTACK as u32;
        if now < duck_at {
            return Step::WaitUntil(duck_at);
        } else if now < needed_at {
            self.duck(one, clock_from(start, time));
            return Step::WaitUntil(needed_at);
        }
        match self.record.is_stored(claim.version) {
            Some(false) if is_inherited => Step::Miss(Reason::NoRecord),
            None if is_inherited => {
                one.obstacle = Reason::NoRecord;
                Step::WaitUntil(now + TICK)
            }
            None if now < claim.timeout => Step::WaitUntil(claim.timeout),
            _ => Step::Ring { start, frames },
        }
    }

    /// A bell starts on time if it can. Otherwise it waits for all that is playing, as it always does for the bells of its own instant.
    fn start_of(&self, one: &Waiting, view: &View<'_>, time: SiteTime, now: Instant) -> Timestamp {
        let (due, earliest) = (one.due(view), time.at(now + view.lead));
        let before = (self.playing.iter()).filter(|it| earliest > due || it.bell.at == one.bell.at);
        let end = before.map(|playing| time.at(playing.end())).max();
        let end = end.filter(|end| *end > shifted(due, MAX_REFINEMENT_US));
        due.max(earliest).max(end.unwrap_or(due))
    }

    fn hold(&mut self, one: &mut Waiting, obstacle: Reason, now: Instant) -> Step {
        self.withdraw(one);
        one.obstacle = obstacle;
        Step::WaitUntil(now + TICK)
    }

    fn claim(&mut self, one: &mut Waiting, timeout: Instant) -> Claim {
        let (bell, outcome) = (one.bell.clone(), Outcome::Claimed);
        let version = self.record.change(Change::Put(Entry { bell, outcome }));
        one.obstacle = Reason::Late;
        *one.claim.insert(Claim { version, timeout })
    }

    fn withdraw(&mut self, one: &mut Waiting) {
        if one.claim.take().is_some() {
            self.record.change(Change::Withdraw(one.bell.clone()));
        }
    }

    fn duck(&mut self, one: &mut Waiting, clock: ClockMap) {
        if !std::mem::replace(&mut one.is_ducked, true) {
            let number = self.next_number();
            self.outputs.push_back(Output::Duck { number, clock });
        }
    }

    fn ring(&mut self, bell: Bell, start: Timestamp, frames: u32, time: SiteTime) {
        let (number, clock) = (self.next_number(), clock_from(start, time));
        self.outputs.push_back(Output::Ring {
            number,
            bell: bell.clone(),
            clock,
        });
        self.wake_at(clock.local(0) + CONFIRM);
        self.playing.push(Playing {
            number,
            bell,
            frames,
            start,
            clock,
            is_logged: false,
        });
    }

    /// Keeps the sounds in step, and logs each one once it has begun.
    fn watch_playing(&mut self, view: &View<'_>, time: Option<SiteTime>, now: Instant) {
        for mut one in std::mem::take(&mut self.playing) {
            let start = one.clock.local(0);
            if !one.is_logged && now >= start + CONFIRM {
                one.is_logged = true;
                self.log(one.bell.clone(), one.outcome(view, now));
            }
            if one.is_logged && now >= one.end() {
                continue;
            }
            if let Some(clock) = time.map(|time| clock_from(one.start, time))
                && clock != one.clock
                && clock.local(0).micros_after(start).abs() <= MAX_REFINEMENT_US
            {
                one.clock = clock;
                self.outputs.push_back(Output::Follow {
                    number: one.number,
                    clock,
                    frames: one.frames,
                });
            }
            self.wake_at(match one.is_logged {
                true => one.end(),
                false => start + CONFIRM,
            });
            self.playing.push(one);
        }
    }

    fn log(&mut self, bell: Bell, outcome: Outcome) {
        let entry = Entry { bell, outcome };
        self.record.change(Change::Put(entry.clone()));
        self.outputs.push_back(Output::Logged(entry));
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
        if now > self.end().max(self.clock.local(0) + STALL) {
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
