//! The driver's part of scheduled music and volume: it turns the outputs of the state machine into requests, as a client would make them.

mod choice;

use std::cell::RefCell;
use std::time::Duration;

use serde_json::json;
use tokio::sync::oneshot::error::TryRecvError;

use super::super::Driver;
use super::super::site_requests::NO_TICKET;
use crate::api::error::{ErrorClass, RequestError};
use crate::api::request::{Call, PendingResponse, Reply};
use crate::library::offer::LibraryOptions;
use crate::library::request::{Enqueue, EnqueueAt, When};
use crate::notice::{Notice, TimetableNotice};
use crate::site::request::ForwardCommand;
use crate::station::music_source::has_replaced;
use crate::station::request::ChangeQueue;
use crate::timetable::request::Trial;
use lanradio_core::site::Edit;
use lanradio_core::station::Node;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::clock::SiteTime;
use lanradio_timetable::states::{self, Failure, Fate, Output, Surroundings};
use lanradio_timetable::{Action, Rule};
use lanradio_wire::command::Change;
use lanradio_wire::control::{EndReason, State};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::time::Instant;

/// How often answers are polled, because a host answers from its own thread, which does not wake this one.
const POLLS_EVERY: Duration = Duration::from_millis(100);
/// Longer than the requests' own timeouts, so it matters only if a host hangs.
const ANSWERED_WITHIN: Duration = Duration::from_secs(45);

/// The state machine, and its requests.
#[derive(Default)]
pub(super) struct States {
    machine: states::States,
    /// The requests in flight, at most one for each station.
    pending: Vec<PendingRequest>,
    due_at: Option<Instant>,
    checks: RefCell<choice::Checks>,
}

struct PendingRequest {
    station: String,
    is_pause: bool,
    response: PendingResponse<()>,
    until: Instant,
}

impl States {
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.due_at
    }

    fn take_answers(&mut self, time: &SiteTime, now: Instant) {
        self.pending.retain_mut(|pending| {
            let result = match pending.response.try_recv() {
                Err(TryRecvError::Empty) if now < pending.until => return true,
                Err(_) => Err(RequestError::Timeout),
                Ok(Err(error)) if pending.is_pause && error.class() == ErrorClass::NotFound => {
                    Ok(())
                }
                Ok(result) => result,
            };
            let result = result.map_err(|error| Failure::Refused(error.to_string()));
            self.machine
                .handle_result(&pending.station, result, time, now);
            false
        });
    }
}

impl Driver<'_> {
    /// Applies the music and the volume that are due.
    pub(super) fn run_states(&mut self) {
        let now = self.now();
        self.timetable.states.due_at = None;
        let is_ready = self.site.is_settled(now) && !self.tuner.is_moving();
        let Some(time) = self
            .site_time()
            .filter(|time| is_ready && time.is_trusted())
        else {
            return;
        };
        let table = &self.timetable.table;
        let states = &mut self.timetable.states;
        states.take_answers(&time, now);
        if states
            .machine
            .is_due(table, self.site.revision(), &time, now)
        {
            self.advance_states(&time, now);
            while let Some(output) = self.timetable.states.machine.poll_output() {
                self.carry_out_state(output, &time);
            }
        }
        let states = &mut self.timetable.states;
        let poll_at = (!states.pending.is_empty()).then_some(now + POLLS_EVERY);
        states.due_at = states
            .machine
            .poll_timeout(&time)
            .into_iter()
            .chain(poll_at)
            .min();
    }

    /// Records a manual pause or stop on the station's leader, so that the timetable does not restart the music. Hosts do this too.
    pub(super) fn record_manual_control(&mut self) {
        let node = &self.participant.member.engine.node;
        let now = self.now();
        let machine = &mut self.timetable.states.machine;
        if node.is_resuming() {
            machine.handle_resumed();
        }
        // A host starts with a copy of the document.
        let has_document = self.config.site.is_host() || self.site.is_settled(now);
        let is_known = has_document && !self.tuner.is_moving();
        let Some(station) = self.site.presence().station.as_deref().filter(|_| is_known) else {
            return;
        };
        let field = match fate(node) {
            // A queue that is being replaced, or emptied, is without songs for a moment.
            Some(Fate::Playing | Fate::Paused) if node.plan().queue().is_empty() => None,
            fate => machine.handle_fate(fate, station, self.site.document()),
        };
        if let Some((key, value)) = field {
            // This fails only if the document is full.
            let _ = self.site.write(vec![(key, Some(value))]);
        }
    }

    /// Checks that the site has the music that a rule names.
    pub(super) fn check_music(&self, music: &str) -> Result<(), RequestError> {
        let mut checks = self.timetable.states.checks.borrow_mut();
        checks.check(music, &self.library.handle(), self.site.saved())
    }

    /// Carries out a rule now, like a manual change.
    pub(super) fn try_action(&mut self, rule: &Rule, number: u64, reply: Reply<Trial>) {
        match &rule.action {
            Action::Play { music, shuffle } => {
                let station = rule.station.as_deref().unwrap_or_default();
                match self.replacement(station, music, *shuffle, number) {
                    Ok(request) => self.dispatch_own(Call {
                        request,
                        reply: reply.map(Trial::Music),
                    }),
                    Err(error) => reply.refuse(error),
                }
            }
            Action::Volume(percent) => {
                reply.send(self.try_volume(rule, *percent).map(|()| Trial::Volume))
            }
            Action::Announce(_) => self.try_bell(rule, reply),
        }
    }

    fn advance_states(&mut self, time: &SiteTime, now: Instant) {
        let site = &self.site;
        let node = &self.participant.member.engine.node;
        let others = site.neighbours().map(|node| (node.process, &node.presence));
        let speaker = self.config.speaker.as_ref();
        let surroundings = Surroundings {
            document: site.document(),
            revision: site.revision(),
            saved: &site.saved(),
            own: (site.process(), site.presence()),
            others: &others.collect::<Vec<_>>(),
            keeps_volume: site.presence().is_resident
                && speaker.is_some_and(|speaker| !speaker.is_volume_fixed),
            has_library: !matches!(self.config.site.library, LibraryOptions::None),
            is_on_air: is_on_air(node),
            is_resuming: self.residence.is_resuming(),
            lacks: &|number| {
                node.plan().has_whole_queue() && !has_replaced(number, node.plan().queue())
            },
        };
        let table = &self.timetable.table;
        let machine = &mut self.timetable.states.machine;
        machine.advance(table, &surroundings, time, now);
    }

    fn carry_out_state(&mut self, output: Output, time: &SiteTime) {
        match output {
            Output::Volume(percent) => self.set_own_volume(percent),
            Output::Play {
                station,
                music,
                shuffle,
                number,
            } => {
                let machine = &self.timetable.states.machine;
                let waits = self.library.handle().is_scanning() && machine.waits_for_scan(&station);
                let failure = match self.replacement(&station, &music, shuffle, number) {
                    Ok(request) if !waits || choice::is_radio(&music, &self.site.saved()) => {
                        let reply = self.await_station(station, false).map(drop);
                        return self.dispatch_own(Call { request, reply });
                    }
                    Err(error) if !waits => Failure::Unavailable(error.to_string()),
                    _ => Failure::Scanning,
                };
                let now = self.now();
                let machine = &mut self.timetable.states.machine;
                machine.handle_result(&station, Err(failure), time, now);
                self.session.waiter.waker().wake();
            }
            Output::Pause { station, number } => self.pause_station(station, number),
            Output::Write(key, value) => {
                if let Err(refusal) = self.site.write(vec![(key, Some(value))]) {
                    self.report(&Notice::Detail(refusal.to_string()));
                }
            }
            Output::Applied { rule, is_end } => {
                let what = if is_end { "has ended" } else { "applies" };
                self.report(&Notice::Note(format!(
                    "rule {rule} of the timetable {what}"
                )));
                self.report(&Notice::Timetable(TimetableNotice::Applied {
                    rule,
                    is_end,
                }));
            }
            Output::Failed { rule, is_end, why } => {
                let verb = if is_end { "pause" } else { "start" };
                let why = sanitize(&why);
                self.report(&Notice::Warning(format!(
                    "the timetable cannot {verb} the music of rule {rule}, and keeps trying: {why}"
                )));
            }
        }
    }

    fn set_own_volume(&mut self, percent: u16) {
        let Some(mut settings) = self.link.settings.clone() else {
            return;
        };
        settings.speaker.volume.percent = percent.min(settings.speaker.max_volume);
        self.site.handle_volume(settings.speaker.volume);
        self.apply(settings);
    }

    fn try_volume(&mut self, rule: &Rule, percent: u16) -> Result<(), RequestError> {
        let view = self.site.view();
        let now = self.now();
        let mut result = Err(RequestError::NoRooms);
        for room in &view.rooms {
            let mut members = room.members.iter().filter(|member| member.node.is_some());
            let Some(member) = members.find(|member| {
                rule.addresses(&member.name, member.speaker.id, member.station.as_deref())
            }) else {
                continue;
            };
            let change = match member.speaker.volume {
                Volume { is_muted: true, .. } => VolumeChange::MutedAt(percent),
                _ => VolumeChange::To(percent),
            };
            let edit = Edit::Volume(member.speaker.id.to_string(), change);
            result = Ok(self.site.handle_edit(NO_TICKET, edit, now)?);
        }
        result
    }

    /// The request that replaces a station's queue with a loop of this music.
    fn replacement(
        &self,
        station: &str,
        music: &str,
        shuffle: bool,
        number: u64,
    ) -> Result<EnqueueAt, RequestError> {
        let catalog = self.library.handle().catalog();
        let saved = self.site.saved();
        let choice = choice::find(music, &catalog, &saved)?;
        choice::check_available(&choice, &catalog, &saved)?;
        let enqueue = Enqueue {
            when: When::Replace,
            shuffle,
            repeat: true,
            ..Enqueue::new(number, choice)
        };
        Ok(EnqueueAt {
            station: station.into(),
            enqueue,
        })
    }

    fn pause_station(&mut self, station: String, number: u64) {
        let reply = self.await_station(station.clone(), true);
        let own = self.site.presence().station.as_deref();
        if own.is_some_and(|own| is_same_name(own, &station))
            && is_on_air(&self.participant.member.engine.node)
        {
            let request = ChangeQueue {
                number,
                change: Change::Pause,
            };
            self.dispatch_own(Call {
                request,
                reply: reply.map(drop),
            });
        } else {
            let request = ForwardCommand {
                station,
                path: "/api/v1/pause".into(),
                body: json!({ "id": format!("{number:x}") })
                    .to_string()
                    .into_bytes(),
            };
            self.dispatch_own(Call {
                request,
                reply: reply.map(drop),
            });
        }
    }

    /// Returns the reply for a request to `station`. Its result will reach the state machine.
    fn await_station(&mut self, station: String, is_pause: bool) -> Reply<()> {
        let (reply, response) = Reply::channel();
        let until = self.now() + ANSWERED_WITHIN;
        self.timetable.states.pending.push(PendingRequest {
            station,
            is_pause,
            response,
            until,
        });
        reply
    }
}

fn is_on_air(node: &Node) -> bool {
    node.followed_term().is_some() && !matches!(node.state(), Some(State::Over(_)))
}

/// The state of the station's music. `None` unless the node leads, or is announcing that the music was stopped or has run out.
fn fate(node: &Node) -> Option<Fate> {
    let queue = node.plan().queue();
    match node.state()? {
        State::Over(EndReason::Stopped) => Some(Fate::Stopped),
        State::Over(EndReason::Ended) => Some(Fate::RanOut),
        State::Over(_) => None,
        _ if queue.is_paused() && queue.idle_pause().is_none() => Some(Fate::Paused),
        _ => Some(Fate::Playing),
    }
}
