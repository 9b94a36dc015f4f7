//! Scheduled music and volume: the outputs of their state machine become requests, as a client would make them.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot::error::TryRecvError;

use super::context::{Config, Context, Output, Outputs};
use super::music::{Music, Name};
use crate::api::error::{ErrorClass, RequestError};
use crate::api::request::{Call, PendingResponse, Reply};
use crate::features::site::at_station::AtStation;
use crate::features::site::edits::NO_TICKET;
use crate::features::site::sleep;
use crate::features::station::participant::symptoms::is_unplayable;
use crate::features::station::request::ChangeQueue;
use crate::reporting::notice::{Notice, TimetableNotice};
use lanradio_core::site::{Edit, Site};
use lanradio_core::station::Node;
use lanradio_core::station::planner::TimetableRequests;
use lanradio_core::station::queue::RequestId;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::clock::SiteTime;
use lanradio_timetable::states::{
    self, Failure, Fate, Hours, MusicKind, OwnVolume, ShuffledLoop, Surroundings,
};
use lanradio_timetable::{RuleId, Timetable};
use lanradio_wire::command::Change;
use lanradio_wire::control::{EndReason, State};
use lanradio_wire::time::Instant;

/// How often answers are polled, because a host answers from its own thread, which does not wake this one.
pub(super) const POLLS_EVERY: Duration = Duration::from_millis(100);
/// Longer than the requests' own timeouts, so it matters only if a host hangs.
const ANSWERED_WITHIN: Duration = Duration::from_secs(45);

/// The state machine, and its requests.
pub(super) struct States {
    machine: states::States,
    /// The requests in flight, at most one for each station.
    pending: Vec<PendingRequest>,
    due_at: Option<Instant>,
    /// The site's revision when the requests for the own station were read, and those requests.
    requests: Option<(u64, TimetableRequests)>,
    is_host: bool,
    has_library: bool,
    restores_volume: bool,
}

struct PendingRequest {
    station: String,
    is_pause: bool,
    response: PendingResponse<()>,
    until: Instant,
}

impl States {
    pub(super) fn new(config: &Config) -> States {
        States {
            machine: states::States::default(),
            pending: Vec::new(),
            due_at: None,
            requests: None,
            is_host: config.is_host,
            has_library: config.has_library,
            restores_volume: config.restores_volume,
        }
    }

    /// Applies the music and the volume that are due.
    pub(super) fn handle_timeout(
        &mut self,
        table: &Arc<Timetable>,
        time: Option<SiteTime>,
        music: &Music,
        cx: &mut Context<'_>,
        outputs: &mut Outputs,
    ) {
        let now = cx.now();
        self.due_at = None;
        let is_ready = cx.site.is_settled(now) && !cx.is_moving && !cx.site.is_newcomer();
        let Some(time) = time.filter(|time| is_ready && time.is_trusted()) else {
            return;
        };
        self.take_answers(&time, now);
        if self.machine.is_due(table, cx.site.revision(), &time, now) {
            self.advance(table, &time, cx, now);
            while let Some(output) = self.machine.poll_output() {
                self.carry_out(output, &time, music, cx, outputs);
            }
        }
        let poll_at = (!self.pending.is_empty()).then_some(now + POLLS_EVERY);
        let deadlines = [self.due_at, self.machine.poll_timeout(&time), poll_at];
        self.due_at = deadlines.into_iter().flatten().min();
    }

    /// Records a manual pause or stop on the station's leader, so that the timetable does not restart the music. Hosts do this too.
    pub(super) fn record_manual_control(&mut self, cx: &mut Context<'_>) {
        let node = cx.node;
        let now = cx.now();
        if node.is_resuming() {
            self.machine.handle_resumed();
        }
        // A host starts with a copy of the document.
        let has_document = self.is_host || cx.site.is_settled(now);
        let is_known = has_document && !cx.is_moving;
        let Some(station) = cx.site.presence().station.as_deref().filter(|_| is_known) else {
            return;
        };
        let field = match fate(node) {
            // A queue that is being replaced, or emptied, is without songs for a moment.
            Some(Fate::Playing | Fate::Paused) if node.plan().queue().is_empty() => None,
            fate => self.machine.handle_fate(fate, station, cx.site.document()),
        };
        if let Some((key, value)) = field {
            // This fails only if the document is full.
            let _ = cx.site.write(vec![(key, Some(value))]);
        }
    }

    /// Tells the node which songs to shuffle in every lap and to trim, in case it leads. Hosts do this too.
    pub(super) fn follow_requests(&mut self, cx: &Context<'_>, outputs: &mut Outputs) {
        let revision = cx.site.revision();
        let document = cx.site.document();
        let read = |station| TimetableRequests {
            playing: states::Source::rule_requests(document, station),
            shuffled: ShuffledLoop::read(document, station).map(|record| record.number),
        };
        self.requests.take_if(|(known, _)| *known != revision);
        let (_, requests) = *self.requests.get_or_insert_with(|| {
            let station = cx.site.presence().station.as_deref();
            (revision, station.map(read).unwrap_or_default())
        });
        if cx.node.timetable_requests() != requests {
            outputs.push_back(Output::Requests(requests));
        }
    }

    pub(super) fn handle_started(&mut self, now: Instant) {
        self.machine.handle_started(now);
    }

    /// The rules whose music is due, and has yet to start.
    pub(super) fn pending_music(&self, cx: &Context<'_>) -> Vec<RuleId> {
        let own = cx.site.presence().station.as_deref();
        let unplayable = own.filter(|_| is_on_air(cx.node) && is_unplayable(cx.node));
        self.machine.pending_music(unplayable).collect()
    }

    pub(super) fn hours(&self, station: &str, site: &Site) -> Option<Hours> {
        self.machine.hours(station, site.document())
    }

    /// Whether a rule holds this room at 0 %.
    pub(super) fn is_room_silenced(&self) -> bool {
        self.machine.is_room_silenced()
    }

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

    fn advance(&mut self, table: &Arc<Timetable>, time: &SiteTime, cx: &Context<'_>, now: Instant) {
        let site = &*cx.site;
        let plan = cx.node.plan();
        let others = site.neighbours().map(|node| (node.process, &node.presence));
        let usual_station = usual_station(site);
        let surroundings = Surroundings {
            document: site.document(),
            revision: site.revision(),
            saved: &site.saved(),
            own: (site.process(), site.presence()),
            others: &others.collect::<Vec<_>>(),
            usual_station: usual_station.as_deref(),
            volume: OwnVolume {
                percent: site.own_volume().unwrap_or_default(),
                set_by_hand: site.own_volume_edit(),
            },
            keeps_volume: site.presence().is_resident && self.restores_volume,
            has_library: self.has_library,
            is_on_air: is_on_air(cx.node),
            is_resuming: cx.is_resuming,
            lacks: &|number| {
                plan.has_whole_queue() && plan.queue().receipt(RequestId::Command(number)).is_none()
            },
        };
        self.machine.advance(table, &surroundings, time, now);
    }

    fn carry_out(
        &mut self,
        output: states::Output,
        time: &SiteTime,
        library: &Music,
        cx: &mut Context<'_>,
        outputs: &mut Outputs,
    ) {
        let now = cx.now();
        match output {
            states::Output::Volume(percent) => outputs.push_back(Output::Volume(percent, None)),
            states::Output::RampVolume(percent, ramp) => {
                outputs.push_back(Output::Volume(percent, Some(ramp)))
            }
            states::Output::FadeOut => outputs.push_back(Output::FadeOut),
            states::Output::FadeIn(ramp) => outputs.push_back(Output::FadeIn(ramp)),
            states::Output::Wake => sleep::wake(cx.site),
            states::Output::Lend(loan) => {
                if let Some(speaker) = cx.site.presence().speaker
                    && let Err(refusal) = cx.site.handle_edit(
                        NO_TICKET,
                        Edit::Lend(speaker.id.to_string(), loan),
                        now,
                    )
                {
                    outputs.push_back(
                        Notice::Warning(format!("the timetable cannot move this room: {refusal}"))
                            .into(),
                    );
                }
            }
            states::Output::Play {
                station,
                music,
                kind,
                shuffle,
                number,
            } => {
                let saved = cx.site.saved();
                let waits = library.is_scanning() && self.machine.waits_for_scan(&station);
                let name = Name { text: music, kind };
                let failure = match library.replacement(&station, &name, shuffle, number, &saved) {
                    Ok(mut request) if !waits || MusicKind::is_radio(kind, &name.text, &saved) => {
                        request.request.fade = true;
                        request.request.is_of_rule = true;
                        let doubt = library.doubt_about(&name).map(Notice::Warning);
                        outputs.extend(doubt.map(Output::from));
                        let reply = self.await_station(station, false, now).map(drop);
                        return outputs.push_back(Output::Request(Call { request, reply }.into()));
                    }
                    Err(error) if !waits => Failure::Unavailable(error.to_string()),
                    _ => Failure::Scanning,
                };
                self.machine
                    .handle_result(&station, Err(failure), time, now);
                // The machine acts on the failure in its next turn.
                self.due_at = Some(now);
            }
            states::Output::Pause {
                station,
                number,
                fades,
            } => outputs.push_back(self.pause(station, number, fades, cx)),
            states::Output::Write(key, value) => {
                if let Err(refusal) = cx.site.write(vec![(key, Some(value))]) {
                    outputs.push_back(Notice::Detail(refusal.to_string()).into());
                }
            }
            states::Output::Return(key, home) => cx.site.amend(vec![(key, Some(home))]),
            states::Output::Applied { rule, is_end } => {
                let what = if is_end { "has ended" } else { "applies" };
                outputs
                    .push_back(Notice::Note(format!("rule {rule} of the timetable {what}")).into());
                outputs
                    .push_back(Notice::Timetable(TimetableNotice::Applied { rule, is_end }).into());
            }
            states::Output::Failed { rule, is_end, why } => {
                let verb = if is_end { "pause" } else { "start" };
                let why = sanitize(&why);
                outputs.push_back(Notice::Warning(format!(
                    "the timetable cannot {verb} the music of rule {rule}, and keeps trying: {why}"
                )).into());
            }
        }
    }

    /// The request that pauses a station, with or without a `fade`.
    fn pause(&mut self, station: String, number: u64, fade: bool, cx: &Context<'_>) -> Output {
        let reply = self
            .await_station(station.clone(), true, cx.now())
            .map(drop);
        let change = if fade { Change::FadeOut } else { Change::Pause };
        let request = AtStation {
            station: Some(station),
            request: ChangeQueue { number, change },
        };
        Output::Request(Call { request, reply }.into())
    }

    /// Returns the reply for a request to `station`. Its result will reach the state machine.
    fn await_station(&mut self, station: String, is_pause: bool, now: Instant) -> Reply<()> {
        let (reply, response) = Reply::channel();
        let until = now + ANSWERED_WITHIN;
        self.pending.push(PendingRequest {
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
        _ if queue.is_paused_by_user() => Some(Fate::Paused),
        _ => Some(Fate::Playing),
    }
}

/// The station that this node's room returns to, or would be turned on to.
fn usual_station(site: &Site) -> Option<String> {
    let id = site.presence().speaker?.id;
    let view = site.view();
    let mut rooms = view.rooms.iter().zip(view.last_stations(site.document()));
    rooms.find_map(|(room, last)| {
        let own = room.speakers.iter().find(|speaker| speaker.info.id == id)?;
        Some(own.home.clone().or(last).unwrap_or_default())
    })
}
