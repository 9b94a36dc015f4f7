//! The bells of this room: it connects their state machine to the disk, the loudspeaker and the reports.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::context::{Context, Outputs};
use super::sounds::Sounds;
use crate::base::storage::Storage;
use crate::features::timetable::bell_file::BellFile;
use crate::features::timetable::request::OwnLog;
use crate::output::speaker::ClipPlayer;
use crate::reporting::monitor::metrics::BellCounts;
use crate::reporting::notice::{Notice, TimetableNotice};
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::Timetable;
use lanradio_timetable::bells::{self, Entry, Outcome, Output, Reason, Room, RungEarly, View};
use lanradio_timetable::clock::SiteTime;
use lanradio_wire::TrackId;
use lanradio_wire::site::clip::Sound;
use lanradio_wire::time::Instant;

/// After its start, a node waits at most this long for the site to settle.
const SETTLED_WITHIN: Duration = Duration::from_secs(3);
/// How long the exit of a node waits for each of its last two writes.
const EXIT_TIMEOUT: Duration = Duration::from_millis(500);

/// The bells of this node's speaker.
pub(super) struct Bells {
    machine: bells::Bells,
    /// `None` unless the node is resident.
    file: Option<BellFile>,
    counts: BellCounts,
    started: Instant,
}

impl Bells {
    pub(super) fn new(storage: Option<&Storage>, started: Instant) -> Bells {
        Bells {
            machine: bells::Bells::new(storage.is_some(), started),
            file: storage.map(BellFile::new),
            counts: BellCounts::default(),
            started,
        }
    }

    pub(super) fn counts(&self) -> BellCounts {
        self.counts
    }

    /// Starts to read the record, and returns whether it has been read.
    pub(super) fn open_log(&mut self) -> bool {
        self.machine.open_log()
    }

    /// The latest entries of the record.
    pub(super) fn log(&self, limit: usize) -> OwnLog {
        OwnLog {
            entries: self.machine.log(limit),
            catching_up: self.machine.is_catching_up(),
        }
    }

    /// The time of the latest bell, if the room was muted then.
    pub(super) fn last_muted(&self) -> Option<Timestamp> {
        let log = self.machine.log(1);
        Some(
            log.iter()
                .find(|entry| entry.outcome == Outcome::Muted)?
                .bell
                .at,
        )
    }

    /// The next bell that has already rung in this room, if the site's `time` is trusted.
    pub(super) fn rung_early(&self, time: Option<SiteTime>, now: Instant) -> Option<RungEarly> {
        self.machine
            .rung_early(time.filter(SiteTime::is_trusted)?, now)
    }

    /// Rings the bells that are due, and reports the outcomes.
    pub(super) fn handle_timeout(
        &mut self,
        table: &Arc<Timetable>,
        time: Option<SiteTime>,
        sounds: &Sounds,
        cx: &mut Context<'_>,
        outputs: &mut Outputs,
    ) {
        let now = cx.now();
        self.poll_disk(now, Duration::ZERO);
        let presence = cx.site.presence();
        let (Some(speaker), Some(settings)) = (cx.speaker.as_deref_mut(), presence.speaker) else {
            return;
        };
        // A node that has just started may not have heard yet that today is a holiday. A hung disk keeps the site from settling, but must
        // not keep the room from ringing.
        let has_heard_site = cx.site.is_settled(now) || now.since(self.started) >= SETTLED_WITHIN;
        let view = View {
            table,
            time: time.filter(|_| has_heard_site),
            room: Room {
                name: &presence.name,
                id: settings.id,
                station: presence.station.as_deref(),
            },
            delay_us: settings.delay_us,
            lead: speaker.lead(),
            is_muted: settings.volume.is_silent(),
            has_device: speaker.readiness() == Sound::Ready,
            frames: &|name| Some(sounds.for_bell(name)?.len() as u32),
        };
        self.machine.handle_timeout(&view, now);
        let mut logged = Vec::new();
        while let Some(output) = self.poll_output(now) {
            match output {
                Output::Logged(entry) => logged.push(entry),
                output => play(output, sounds, speaker),
            }
        }
        self.report(&logged, table, outputs);
    }

    /// Stores the last results. The first wait is for a running write, and the second for what has changed meanwhile.
    pub(super) fn handle_exit(&mut self, now: Instant) {
        self.machine.handle_exit();
        for _ in 0..2 {
            while self.poll_output(now).is_some() {}
            self.poll_disk(now, EXIT_TIMEOUT);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.machine.poll_timeout()
    }

    /// The next output that is not disk work.
    fn poll_output(&mut self, now: Instant) -> Option<Output> {
        loop {
            match (self.machine.poll_output(now)?, &mut self.file) {
                (Output::Disk(job), Some(file)) => file.start(job, &mut self.machine, now),
                (output, _) => return Some(output),
            }
        }
    }

    fn poll_disk(&mut self, now: Instant, timeout: Duration) {
        if let Some(file) = &mut self.file {
            file.poll(&mut self.machine, now, timeout);
        }
    }

    /// Reports each bell as an event. The missed ones share one warning, since there may be a hundred.
    fn report(&mut self, logged: &[Entry], table: &Timetable, outputs: &mut Outputs) {
        let mut missed = 0;
        let mut last = None;
        for Entry { bell, outcome } in logged {
            self.counts.add(*outcome);
            let due = bell.due_text(table);
            let name = format!("{} at {due}", sanitize(&bell.sound));
            match (*outcome, outcome.reason()) {
                (Outcome::Missed(reason), _) => {
                    missed += 1;
                    last = Some((name, reason));
                }
                (_, Some(why)) => {
                    outputs.push_back(Notice::Detail(format!("{name} was silent: {why}")).into())
                }
                (_, None) => outputs.push_back(Notice::Detail(format!("rang {name}")).into()),
            }
            outputs.push_back(
                Notice::Timetable(TimetableNotice::Bell {
                    rule: bell.rule,
                    sound: bell.sound.clone(),
                    due,
                    outcome: *outcome,
                })
                .into(),
            );
        }
        if let Some((name, reason)) = last {
            let bells = match missed {
                1 => format!("a bell ({name})"),
                _ => format!("{missed} bells (the last was {name})"),
            };
            let text = format!("this room missed {bells}: {reason}; {}", remedy(reason));
            outputs.push_back(Notice::Warning(text).into());
        }
    }
}

fn play(action: Output, sounds: &Sounds, speaker: &mut dyn ClipPlayer) {
    match action {
        Output::Prepare => speaker.prepare(),
        Output::Duck { number, clock } => speaker.schedule_clip(clip_id(number), clock, Some(1)),
        Output::Ring {
            number,
            clock,
            bell,
        } => {
            if let Some(packets) = sounds.for_bell(&bell.sound) {
                speaker.extend_clip(clip_id(number), packets.to_vec());
                speaker.schedule_clip(clip_id(number), clock, Some(packets.len() as u64));
            }
        }
        Output::Follow {
            number,
            clock,
            frames,
        } => speaker.schedule_clip(clip_id(number), clock, Some(frames.into())),
        Output::Disk(_) | Output::Logged(_) => {}
    }
}

fn remedy(reason: Reason) -> &'static str {
    match reason {
        Reason::NoTime => "set the time on the web page or with lanradio schedule time",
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
