//! The driver's part of the bells: it connects their state machine to the disk, the clip mixer and the reports.

mod trial;

use std::cell::RefCell;
use std::time::Duration;

use super::super::Driver;
use super::super::clips::WRITE_AHEAD;
use crate::monitor::metrics::BellCounts;
use crate::network::session::Session;
use crate::notice::{Notice, TimetableNotice};
use crate::storage::Storage;
use crate::timetable::bell_file::BellFile;
use lanradio_sys::clock::Clock;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::bells::{self, Entry, Outcome, Output, Reason, Room, View};
use lanradio_wire::TrackId;
use lanradio_wire::time::Instant;

/// After its start, a node waits at most this long for the site to settle.
const SETTLED_WITHIN: Duration = Duration::from_secs(3);
/// How long the exit of a node waits for each of its last two writes.
const EXIT_TIMEOUT: Duration = Duration::from_millis(500);

/// The bells of this node's speaker.
pub(super) struct Bells {
    /// In a `RefCell`, because it runs with a view that borrows the driver.
    pub(super) machine: RefCell<bells::Bells>,
    /// `None` unless the node is resident.
    file: Option<BellFile>,
    counts: BellCounts,
    trials: trial::Trials,
    clock: Clock,
}

impl Bells {
    pub(super) fn start(session: &Session, storage: Option<&Storage>) -> Bells {
        Bells {
            machine: bells::Bells::new(storage.is_some(), session.started).into(),
            file: storage.map(BellFile::new),
            counts: BellCounts::default(),
            trials: trial::Trials::default(),
            clock: session.clock,
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let deadlines = [
            self.machine.borrow().poll_timeout(),
            self.trials.poll_timeout(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// The next output that is not disk work.
    fn poll_output(&mut self, now: Instant) -> Option<Output> {
        loop {
            match (self.machine.get_mut().poll_output(now)?, &mut self.file) {
                (Output::Disk(job), Some(file)) => file.start(job, self.machine.get_mut(), now),
                (output, _) => return Some(output),
            }
        }
    }

    fn poll_disk(&mut self, now: Instant, timeout: Duration) {
        if let Some(file) = &mut self.file {
            file.poll(self.machine.get_mut(), now, timeout);
        }
    }
}

impl Drop for Bells {
    /// Stores the last results. The first wait is for a running write, and the second for what has changed meanwhile.
    fn drop(&mut self) {
        let now = self.clock.now();
        self.machine.get_mut().handle_exit();
        for _ in 0..2 {
            while self.poll_output(now).is_some() {}
            self.poll_disk(now, EXIT_TIMEOUT);
        }
    }
}

impl Driver<'_> {
    pub(super) fn run_bells(&mut self) {
        self.run_trials();
        let now = self.now();
        self.timetable.bells.poll_disk(now, Duration::ZERO);
        if self.advance_bells(now).is_none() {
            return;
        }
        let mut logged = Vec::new();
        while let Some(output) = self.timetable.bells.poll_output(now) {
            match output {
                Output::Logged(entry) => logged.push(entry),
                output => self.mix_bell(output),
            }
        }
        self.report_bells(&logged);
        self.participant.member.bells = Some(self.timetable.bells.counts);
    }

    /// Advances the state machine. Returns `None` if the node has no speaker.
    fn advance_bells(&self, now: Instant) -> Option<()> {
        let output = &self.speaker.as_ref()?.output;
        let presence = self.site.presence();
        let speaker = presence.speaker?;
        let view = View {
            table: &self.timetable.table,
            // A node that has just started may not have heard yet that today is a holiday.
            time: self.site_time().filter(|_| self.has_heard_site(now)),
            room: Room {
                name: &presence.name,
                id: speaker.id,
                station: presence.station.as_deref(),
            },
            delay_us: speaker.delay_us,
            lead: output.output_latency() + WRITE_AHEAD,
            is_muted: speaker.volume.is_silent(),
            has_device: !output.is_silent() && !output.is_opening(),
            frames: &|name| Some(self.sound(name)?.len() as u32),
        };
        self.timetable
            .bells
            .machine
            .borrow_mut()
            .handle_timeout(&view, now);
        Some(())
    }

    /// Whether the site has settled, or has had time to. A hung disk keeps the site from settling, but must not keep the room from ringing.
    fn has_heard_site(&self, now: Instant) -> bool {
        self.site.is_settled(now) || now.since(self.session.started) >= SETTLED_WITHIN
    }

    fn mix_bell(&mut self, action: Output) {
        let packets = match &action {
            Output::Ring { bell, .. } => self.sound(&bell.sound),
            _ => None,
        };
        let Some(output) = self.speaker.as_mut().map(|speaker| &mut speaker.output) else {
            return;
        };
        match (action, packets) {
            (Output::Prepare, _) => output.prepare(),
            (Output::Duck { number, clock }, _) => {
                output.mixer().schedule(clip_id(number), clock, Some(1));
            }
            (Output::Ring { number, clock, .. }, Some(packets)) => {
                let id = clip_id(number);
                let frames = packets.len() as u64;
                output.mixer().extend(id, packets.to_vec());
                output.mixer().schedule(id, clock, Some(frames));
            }
            (
                Output::Follow {
                    number,
                    clock,
                    frames,
                },
                _,
            ) => {
                output
                    .mixer()
                    .schedule(clip_id(number), clock, Some(frames.into()));
            }
            (Output::Ring { .. } | Output::Disk(_) | Output::Logged(_), _) => {}
        }
    }

    /// Reports each bell as an event. The missed ones share one warning, since there may be a hundred.
    fn report_bells(&mut self, logged: &[Entry]) {
        let mut missed = 0;
        let mut last = None;
        for Entry { bell, outcome } in logged {
            self.timetable.bells.counts.add(*outcome);
            let due = bell.due_text(&self.timetable.table);
            let name = format!("{} at {due}", sanitize(&bell.sound));
            match (*outcome, outcome.reason()) {
                (Outcome::Missed(reason), _) => {
                    missed += 1;
                    last = Some((name, reason));
                }
                (_, Some(why)) => self.report(&Notice::Detail(format!("{name} was silent: {why}"))),
                (_, None) => self.report(&Notice::Detail(format!("rang {name}"))),
            }
            self.report(&Notice::Timetable(TimetableNotice::Bell {
                rule: bell.rule,
                sound: bell.sound.clone(),
                due,
                outcome: outcome.as_str(),
                reason: outcome.reason(),
            }));
        }
        if let Some((name, reason)) = last {
            let bells = match missed {
                1 => format!("a bell ({name})"),
                _ => format!("{missed} bells (the last was {name})"),
            };
            let text = format!("this room missed {bells}: {reason}; {}", remedy(reason));
            self.report(&Notice::Warning(text));
        }
    }
}

fn remedy(reason: Reason) -> &'static str {
    match reason {
        Reason::NoTime => "set the time with lanradio schedule time now",
        Reason::NoSound => "lanradio schedule says which sounds are missing",
        Reason::NoDevice | Reason::NoRule => "run lanradio doctor on this computer",
        Reason::Late | Reason::Stalled => "keep this computer awake, and check its clock",
        Reason::Busy => "use fewer or shorter sounds at one time",
        Reason::NotRunning | Reason::NoRecord => "lanradio schedule log shows all rooms",
    }
}

/// The mixer's id for a bell. Announcements have random ids, so they do not collide with these.
fn clip_id(number: u64) -> TrackId {
    TrackId((u128::from(u32::from_be_bytes(*b"bell")) << 96 | u128::from(number)).to_be_bytes())
}
