//! The requests that concern the timetable.
//!
//! Each edit becomes an edit of the site, which confirms it and detects repeated requests.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::super::Driver;
use super::super::site_requests::{EditReply, NO_TICKET};
use crate::api::error::{ErrorClass, RequestError};
use crate::api::request::{Call, Reply};
use crate::timetable::report::Summary;
use crate::timetable::request::TimetableCall;
use crate::timetable::request::{EditTimetable, GetSound, SetTime, Trial, TryRule};
use crate::timetable::situation::{Edited, Situation};
use crate::timetable::warnings;
use lanradio_core::site;
use lanradio_timetable::{Action, Edit, Effect, Refusal, Rule};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::time::Instant;

/// How long a request waits for a node that has just started to learn the site's time and rules.
const START_WITHIN: Duration = Duration::from_secs(2);
/// The most requests that can wait for start-up.
const MAX_EARLY: usize = 32;
/// The most distinct music names that one request looks up, because each may search the library.
const MAX_MUSIC_CHECKS: usize = 8;

/// The requests that arrived before this node knew the site's time and rules, each with its deadline.
#[derive(Default)]
pub(super) struct Requests {
    early: Vec<(Instant, TimetableCall)>,
}

impl Requests {
    fn has_end_of_alarm(&self) -> bool {
        self.early.iter().any(|(_, call)| {
            matches!(call, TimetableCall::EditTimetable(call) if *call.request.edit == Edit::Alarm(None))
        })
    }
}

impl Driver<'_> {
    pub(super) fn run_timetable_requests(&mut self) {
        if self.timetable.requests.early.is_empty() {
            return;
        }
        let now = self.now();
        let is_ready = self.knows_timetable();
        let early = &mut self.timetable.requests.early;
        let due = early.extract_if(.., |(until, ..)| is_ready || *until <= now);
        for (_, call) in Vec::from_iter(due) {
            self.serve_timetable_request(call);
        }
    }

    pub(in super::super) fn handle_timetable_request(&mut self, call: TimetableCall) {
        if self.config.site.is_host() {
            return call.refuse(RequestError::NoTimetable);
        }
        let can_wait = match &call {
            TimetableCall::EditTimetable(call) => match &*call.request.edit {
                // An alarm waits only if its sound is still unknown, or if it would overtake the clearing of an earlier alarm.
                Edit::Alarm(Some(alarm)) => {
                    !self.timetable.table.has_sound(&alarm.sound)
                        || self.timetable.requests.has_end_of_alarm()
                }
                _ => true,
            },
            TimetableCall::GetSituation(_) | TimetableCall::GetTimetable(_) => true,
            _ => false,
        };
        if can_wait && !self.knows_timetable() && self.timetable.requests.early.len() < MAX_EARLY {
            let until = self.now() + START_WITHIN;
            return self.timetable.requests.early.push((until, call));
        }
        self.serve_timetable_request(call);
    }

    /// The timetable's part of the site's report.
    pub(in super::super) fn timetable_summary(&self) -> Summary {
        let timetable = &self.timetable;
        Summary::new(&timetable.table, timetable.digest, self.time_source())
    }

    /// A number that changes whenever [`Driver::timetable_summary`] does.
    pub(in super::super) fn timetable_revision(&self) -> u64 {
        self.timetable
            .digest
            .wrapping_add(self.time_source() as u64)
    }

    /// A snapshot of the timetable, without the warnings about clocks, sounds and music.
    pub(in super::super) fn situation(&self) -> Situation {
        let (now, wall_us) = self.session.clock.now_with_wall_us();
        let own = Timestamp::from_microsecond(wall_us as i64).unwrap_or_default();
        Situation {
            table: Arc::clone(&self.timetable.table),
            now: self.site_time().map_or(own, |time| time.at(now)),
            source: self.time_source(),
            view: self.site.view(),
            has_passphrase: self.session.target.passphrase.is_some(),
            ..Situation::default()
        }
    }

    /// The edit that updates the rules when a room is renamed. `None` if no rule names the room, or if another speaker keeps the old name.
    pub(in super::super) fn rename_in_rules(&self, room: &str, name: Option<&str>) -> Option<Edit> {
        let view = self.site.view();
        let renamed = view.find(room).ok()?;
        let (old, id) = renamed.first().map(|one| (&one.name, one.speaker.id))?;
        let members = view.rooms.iter().flat_map(|room| &room.members);
        let namesakes = members.filter(|member| is_same_name(&member.name, old));
        let mut addressed = self
            .timetable
            .table
            .rules
            .iter()
            .flat_map(|rule| &rule.rooms);
        // Without a new name, use the speaker's id: the room reverts to its host name, which only its own computer knows.
        let new = name.map_or_else(|| id.to_string(), |name| name.trim().into());
        (namesakes.count() == renamed.len() && addressed.any(|room| is_same_name(room, old)))
            .then(|| Edit::RenameRoom(old.clone(), new))
    }

    /// Makes an edit for which no client waits, and renews the snapshot.
    pub(in super::super) fn edit_timetable(&mut self, edit: Edit) -> Result<Effect, RequestError> {
        let effect = self.effect_of(edit)?;
        let edit = site::Edit::Write(effect.changes.clone());
        self.site.handle_edit(NO_TICKET, edit, self.now())?;
        self.read_timetable();
        Ok(effect)
    }

    fn serve_timetable_request(&mut self, call: TimetableCall) {
        self.read_timetable();
        match call {
            TimetableCall::GetSituation(call) => {
                call.respond(|_| Ok(self.situation_with_warnings()))
            }
            TimetableCall::GetTimetable(call) => {
                call.respond(|_| Ok((Arc::clone(&self.timetable.table), self.trusted_now())))
            }
            TimetableCall::EditTimetable(Call {
                request: EditTimetable { number, edit },
                reply,
            }) => {
                self.edit_once(number, EditReply::Timetable(reply), |driver| {
                    driver.site_edit_for(*edit)
                });
                self.read_timetable();
            }
            TimetableCall::TryRule(call) => self.try_rule(call.request, call.reply),
            TimetableCall::SetTime(call) => call.respond(|SetTime(time)| {
                self.set_site_time(time)?;
                Ok(self.clock_warnings())
            }),
            TimetableCall::GetLog(call) => self.gather_log(call),
            TimetableCall::GetOwnLog(call) => self.serve_log(call),
            TimetableCall::MayAddSound(call) => call.respond(|_| self.may_add_sound()),
            TimetableCall::AddSound(call) => self.add_sound(call),
            TimetableCall::GetSound(call) => call.respond(|GetSound(id)| self.sound_file(id)),
        }
    }

    fn situation_with_warnings(&mut self) -> Situation {
        let rules = self.timetable.table.rules.iter();
        let music = self.missing_music(rules.filter(|rule| rule.is_enabled));
        let music = music.iter().map(ToString::to_string);
        Situation {
            clock_warnings: self.clock_warnings(),
            warnings: self.sound_warnings().into_iter().chain(music).collect(),
            ..self.situation()
        }
    }

    /// Validates a client's edit, and returns the site's edit with a summary of its effect.
    fn site_edit_for(
        &mut self,
        mut edit: Edit,
    ) -> Result<(site::Edit, Option<Edited>), RequestError> {
        let rules = match &mut edit {
            Edit::AddRules { rules, .. } => &rules[..],
            Edit::ChangeRule(rule) => std::slice::from_ref(rule),
            Edit::Alarm(Some(alarm)) => {
                self.timetable.table.check_sound(&alarm.sound)?;
                alarm.start_us = self.alarm_start_us();
                &[]
            }
            _ => &[],
        };
        let mut sounds = rules.iter().filter_map(Rule::sound);
        sounds.try_for_each(|name| self.timetable.table.check_sound(name))?;
        let missing = self.missing_music(rules.iter());
        // Treat missing music as a typo, unless the library is still being scanned, or a whole timetable is being restored before its
        // music.
        let is_strict = rules.len() <= 2 && !self.servers.handle.library.is_scanning();
        let is_typo = |error: &&RequestError| {
            is_strict && matches!(error.class(), ErrorClass::NotFound | ErrorClass::Invalid)
        };
        if let Some(error) = missing.iter().find(is_typo) {
            return Err(error.clone());
        }
        let changed = match &edit {
            Edit::ChangeRule(rule) => Some(vec![rule.id]),
            _ => None,
        };
        let effect = self.effect_of(edit)?;
        let missing = missing.iter().map(ToString::to_string);
        let edited = Edited {
            rules: changed.unwrap_or(effect.rules),
            added: effect.added,
            removed: effect.removed,
            warnings: missing
                .chain(warnings::of_enabled(&effect.enabled))
                .collect(),
        };
        Ok((site::Edit::Write(effect.changes), Some(edited)))
    }

    /// Computes an edit's effect, and writes the defaults that it depends on.
    fn effect_of(&mut self, edit: Edit) -> Result<Effect, RequestError> {
        self.read_timetable();
        let time = self.trusted_now();
        let seed = self.participant.member.command_number();
        let effect = edit.effect(&self.timetable.table, self.site.document(), time, seed)?;
        self.site.assume(effect.assumed.clone());
        Ok(effect)
    }

    fn try_rule(&mut self, TryRule { number, rule: id }: TryRule, reply: Reply<Trial>) {
        let table = Arc::clone(&self.timetable.table);
        match table.rule(id) {
            Some(rule) => self.try_action(rule, number, reply),
            None => {
                let why = format!("there is no rule {id}; lanradio schedule lists the rules");
                reply.refuse(Refusal::NotFound(why).into());
            }
        }
    }

    fn missing_music<'a>(&self, rules: impl Iterator<Item = &'a Rule>) -> Vec<RequestError> {
        let music = rules.filter_map(|rule| match &rule.action {
            Action::Play { music, .. } => Some(music),
            Action::Announce(_) | Action::Volume(_) => None,
        });
        let music = BTreeSet::from_iter(music)
            .into_iter()
            .take(MAX_MUSIC_CHECKS);
        let mut errors = Vec::from_iter(music.filter_map(|music| self.check_music(music).err()));
        errors.dedup();
        errors
    }

    fn knows_timetable(&self) -> bool {
        self.site.is_settled(self.now()) && self.site_time().is_some()
    }

    fn trusted_now(&self) -> Option<Timestamp> {
        let time = self.site_time().filter(|time| time.is_trusted());
        time.map(|time| time.at(self.now()))
    }
}
