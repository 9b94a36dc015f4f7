//! The requests that concern the timetable.
//!
//! Each edit becomes an edit of the site, which confirms it and detects repeated requests.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::log::LogReply;
use super::music::MAX_MUSIC_CHECKS;
use super::{Context, Output, TimetableService, trials};
use crate::api::error::RequestError;
use crate::api::request::{Call, Reply};
use crate::features::site::edits::NO_TICKET;
use crate::features::site::request::EditSite;
use crate::features::timetable::request::{
    CheckMusic, EditTimetable, GetSound, SetTime, TimeSet, TimetableCall, Trial, TryRule,
};
use crate::features::timetable::situation::{Confirmed, Edited};
use crate::features::timetable::warnings;
use crate::reporting::monitor::problem::Condition;

use lanradio_core::site::{self, Changes, Confirmation, Guard};
use lanradio_core::wording::Wording;
use lanradio_timetable::sounds::Recording;
use lanradio_timetable::states::Source;
use lanradio_timetable::{Action, Edit, Effect, Refusal, Rule, alarm};

use lanradio_wire::time::Instant;

/// How long a request waits for a node that has just started to learn the site's time and rules.
const START_WITHIN: Duration = Duration::from_secs(2);
/// The most requests that can wait for start-up.
const MAX_EARLY: usize = 32;

/// The requests that arrived before this node knew the site's time and rules, each with its deadline.
#[derive(Default)]
pub(super) struct EarlyRequests(Vec<(Instant, TimetableCall)>);

impl EarlyRequests {
    fn has_end_of_alarm(&self) -> bool {
        self.0.iter().any(|(_, call)| {
            matches!(call, TimetableCall::EditTimetable(call) if *call.request.edit == Edit::Alarm(None))
        })
    }
}

impl TimetableService {
    /// Handles a client's request. Send the site's messages right after it, because they may carry timestamps.
    pub(crate) fn handle_call(&mut self, call: TimetableCall, cx: &mut Context<'_>) {
        if self.config.is_host {
            return call.refuse(RequestError::NoTimetable);
        }
        let can_wait = match &call {
            TimetableCall::EditTimetable(call) => match &*call.request.edit {
                // An alarm waits only if its sound is still unknown, or if it would overtake the clearing of an earlier alarm.
                Edit::Alarm(Some(alarm)) => {
                    !self.table.has_sound(&alarm.sound) || self.early.has_end_of_alarm()
                }
                _ => true,
            },
            TimetableCall::GetSituation(_)
            | TimetableCall::GetTimetable(_)
            | TimetableCall::GetRecordings(_) => true,
            _ => false,
        };
        if can_wait && !self.is_ready(cx) && self.early.0.len() < MAX_EARLY {
            return self.early.0.push((cx.now() + START_WITHIN, call));
        }
        self.serve(call, cx);
    }

    /// Answers the edit that has waited under `ticket`, if it is one of this service.
    pub(crate) fn handle_confirmation(
        &mut self,
        ticket: u64,
        confirmation: Confirmation,
        cx: &Context<'_>,
    ) {
        if let Some((edited, reply)) = self.edits.confirm(ticket, confirmation) {
            let confirmed = self.confirmed(edited, confirmation, cx);
            self.outputs
                .push_back(Output::Respond(reply.prepare(Ok(confirmed))));
        }
    }

    /// Refuses the edit that has waited under `ticket`, if it is one of this service.
    pub(crate) fn handle_refusal(&mut self, ticket: u64, error: &RequestError) {
        self.edits.refuse(ticket, error);
    }

    /// Each of the timetable's sounds, with this node's copy if it has one.
    pub(crate) fn recordings(&self) -> Vec<(String, Option<Recording>)> {
        self.sounds.recordings(&self.table)
    }

    pub(super) fn serve_early_requests(&mut self, cx: &mut Context<'_>) {
        if self.early.0.is_empty() {
            return;
        }
        let now = cx.now();
        let is_ready = self.is_ready(cx);
        let due = self
            .early
            .0
            .extract_if(.., |(until, _)| is_ready || *until <= now);
        for (_, call) in Vec::from_iter(due) {
            self.serve(call, cx);
        }
    }

    /// Makes an edit for which no client waits, and renews the snapshot.
    pub(super) fn edit(
        &mut self,
        edit: Edit,
        guard: Guard,
        cx: &mut Context<'_>,
    ) -> Result<(), RequestError> {
        let effect = self.effect_of(edit, cx)?;
        let edit = site_edit(effect.changes, effect.what);
        cx.site
            .handle_guarded_edit(NO_TICKET, edit, guard, cx.now())?;
        self.read_table(cx.site);
        Ok(())
    }

    fn serve(&mut self, call: TimetableCall, cx: &mut Context<'_>) {
        self.read_table(cx.site);
        let now = cx.now();
        match call {
            TimetableCall::GetSituation(call) => {
                call.respond(|_| Ok(self.situation_with_conditions(MAX_MUSIC_CHECKS, cx)))
            }
            TimetableCall::GetTimetable(call) => {
                call.respond(|_| Ok((Arc::clone(&self.table), self.trusted_time(now))))
            }
            TimetableCall::EditTimetable(call) => self.edit_once(call, cx),
            TimetableCall::CheckMusic(call) => call.respond(|CheckMusic(mut rules)| {
                self.music
                    .complete_edit(&mut rules, &self.table, &cx.site.saved())
            }),
            TimetableCall::TryRule(call) => self.try_rule(call.request, call.reply, cx),
            TimetableCall::SetTime(call) => call.respond(|SetTime { time, client }| {
                self.clock.set(time, cx, &mut self.outputs)?;
                let conditions = self.clock.conditions(cx.site, cx.now());
                Ok(TimeSet {
                    done: true,
                    warnings: conditions.iter().map(Condition::warning).collect(),
                    client_clock_untrusted: self.clock.is_untrusted_at(client, cx.site),
                })
            }),
            TimetableCall::GetLog(Call { request, reply }) => {
                self.log
                    .handle_request(request.limit, LogReply::Site(reply), &mut self.bells, now);
            }
            TimetableCall::GetOwnLog(Call { request, reply }) => {
                self.log
                    .handle_request(request.limit, LogReply::Own(reply), &mut self.bells, now);
            }
            TimetableCall::MayAddSound(call) => call.respond(|_| self.uploads.check_room()),
            TimetableCall::AddSound(call) => self.uploads.handle_call(call, &self.sounds),
            TimetableCall::GetSound(call) => call.respond(|GetSound(id)| self.sounds.file(id)),
            TimetableCall::GetRecordings(call) => call.respond(|_| Ok(self.recordings())),
            TimetableCall::RestoreSounds(Call { request, reply }) => {
                for recording in &request.0 {
                    self.sounds.handle_recording(
                        recording,
                        &self.table,
                        cx.site,
                        now,
                        &mut self.outputs,
                    );
                }
                self.uploads.answer_when_safe(reply, None, now);
            }
        }
    }

    /// Applies a client's edit, unless it is repeated. The response waits for the site's confirmation.
    fn edit_once(&mut self, Call { request, reply }: Call<EditTimetable>, cx: &mut Context<'_>) {
        if let Some((edited, confirmation)) = self.edits.repeated(request.number) {
            return reply.send(Ok(self.confirmed(edited, confirmation, cx)));
        }
        let EditTimetable {
            number,
            edit,
            guard,
        } = request;
        let removed = match &*edit {
            Edit::RemoveRules(ids) => BTreeSet::from_iter(ids).len(),
            _ => 0,
        };
        let now = cx.now();
        match self.site_edit_for(*edit, guard, cx) {
            Ok((edit, edited)) => {
                let request = EditSite {
                    number,
                    edit,
                    guard,
                };
                self.edits
                    .apply(cx.site, request, Arc::new(edited), reply, now);
            }
            Err(error) => {
                let edited = Arc::new(Edited {
                    removed,
                    ..Edited::default()
                });
                self.edits
                    .refuse_unless_made(cx.site, (number, edited), error, reply, now);
            }
        }
        self.read_table(cx.site);
    }

    /// Validates a client's edit, and returns the site's edit with a summary of its effect.
    fn site_edit_for(
        &mut self,
        mut edit: Edit,
        guard: Guard,
        cx: &mut Context<'_>,
    ) -> Result<(site::Edit, Edited), RequestError> {
        let rules = match &mut edit {
            Edit::AddRules { rules, .. } | Edit::ReplaceTypes { rules, .. } => &mut rules[..],
            Edit::ChangeRule(rule) => std::slice::from_mut(rule),
            Edit::Alarm(Some(alarm)) => {
                self.table.check_sound(&alarm.sound)?;
                let start = cx.now() + alarm::LEAD;
                alarm.start_us = self
                    .clock
                    .time()
                    .map_or(0, |time| time.clock.shown_us(start).max(0) as u64);
                &mut []
            }
            _ => &mut [],
        };
        let mut sounds = rules.iter().filter_map(Rule::sound);
        sounds.try_for_each(|name| self.table.check_sound(name))?;
        let of_music = self
            .music
            .complete_edit(rules, &self.table, &cx.site.saved())?;
        let changed = match &edit {
            Edit::ChangeRule(rule) => Some(vec![rule.id]),
            _ => None,
        };
        let effect = self.effect_of(edit, cx)?;
        guard.check_side_effects(effect.side_effects)?;
        let edited = Edited {
            rules: changed.unwrap_or(effect.rules),
            added: effect.added,
            removed: effect.removed,
            warnings: of_music
                .into_iter()
                .chain(effect.warnings)
                .map(Wording::from)
                .chain(warnings::of_enabled(&effect.enabled))
                .collect(),
        };
        Ok((site_edit(effect.changes, effect.what), edited))
    }

    /// Computes an edit's effect, and writes the defaults that it depends on.
    fn effect_of(&mut self, edit: Edit, cx: &mut Context<'_>) -> Result<Effect, RequestError> {
        self.read_table(cx.site);
        let time = self.trusted_time(cx.now());
        let seed = self.random.bits();
        let effect = edit.effect(&self.table, cx.site.document(), time, seed)?;
        cx.site.assume(effect.assumed.clone());
        Ok(effect)
    }

    /// Carries out a rule now, like a manual change.
    fn try_rule(
        &mut self,
        TryRule {
            number,
            rule: id,
            keep_wishes,
        }: TryRule,
        reply: Reply<Trial>,
        cx: &mut Context<'_>,
    ) {
        let Some(rule) = self.table.rule(id) else {
            return reply.refuse(Refusal::no_such_rule(id).into());
        };
        let now = cx.now();
        match &rule.action {
            Action::Play { .. } => match trials::try_music(rule, number, &self.music, cx.site) {
                Ok(mut request) => {
                    request.request.keep_wishes = keep_wishes;
                    let station = request.station.as_deref().unwrap_or_default();
                    let hours = self.states.hours(station, cx.site);
                    let open = hours.and_then(|hours| hours.open);
                    let is_open = open.is_some_and(|(open, _)| open == id);
                    // An open rule has set its volume already, and somebody may have changed that since.
                    let volume = rule.volume().filter(|_| !is_open);
                    if is_open {
                        let (key, value) = Source::restart_field(number, station);
                        // This fails only if the document is full, and the music plays all the same.
                        let _ = cx.site.write(vec![(key, Some(value))]);
                    }
                    if let Some(reply) = self
                        .room_trials
                        .handle_request(rule, volume, reply, cx.site)
                    {
                        self.outputs
                            .push_back(Output::Request(Call { request, reply }.into()));
                    }
                }
                Err(error) => reply.refuse(error),
            },
            Action::Volume(percent) => {
                reply.send(trials::try_volume(rule, *percent, cx.site, now).map(|()| Trial::Volume))
            }
            Action::Announce(sound) => self.trials.handle_request(rule, sound, reply, now),
        }
    }

    fn confirmed(
        &self,
        edited: Arc<Edited>,
        confirmation: Confirmation,
        cx: &Context<'_>,
    ) -> Confirmed {
        Confirmed {
            edited,
            confirmation,
            situation: self.situation(cx),
        }
    }

    /// Whether this node knows the site's time and rules.
    pub(super) fn is_ready(&self, cx: &Context<'_>) -> bool {
        cx.site.is_settled(cx.now()) && self.clock.time().is_some()
    }

    pub(super) fn trusted_time(&self, now: Instant) -> Option<Timestamp> {
        let time = self.clock.time().filter(|time| time.is_trusted());
        time.map(|time| time.at(now))
    }
}

/// The site's edit for changes of the timetable. Those of the alarm have no description, because they are neither undone nor wait for a disk.
fn site_edit(changes: Changes, what: Option<String>) -> site::Edit {
    match what {
        Some(what) => site::Edit::Timetable(changes, what),
        None => site::Edit::Write(changes),
    }
}
