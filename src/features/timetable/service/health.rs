//! The state of the timetable's service, as a snapshot for reports and for the site's list of problems.

use std::sync::Arc;

use jiff::Timestamp;

use super::muting::Muting;
use super::{Context, TimetableService};
use crate::features::timetable::problems;
use crate::features::timetable::situation::Situation;
use crate::reporting::monitor::problem::Condition;
use lanradio_core::site::{Change, Symptom};
use lanradio_timetable::bells::RungEarly;
use lanradio_wire::site::Cause;

impl TimetableService {
    /// The scheduled music that is due at this moment and has not started, the next bell that has already rung, and a forgotten mute.
    pub(crate) fn symptoms(&mut self, cx: &Context<'_>) -> Vec<Symptom> {
        let rules = self.states.pending_music(cx).into_iter();
        let music = rules.map(|rule| Symptom::about(Cause::MusicCannotStart, &rule.to_string()));
        let early = self.bells.rung_early(self.clock.time(), cx.now());
        let bell = early.map(|bell| Symptom::about(Cause::BellRangEarly, &bell.to_string()));
        self.follow_muting(cx);
        let muted = (self.muting == Muting::Forgotten).then(|| Cause::LeftMuted.into());
        music.chain(bell).chain(muted).collect()
    }

    fn follow_muting(&mut self, cx: &Context<'_>) {
        let room = cx.site.presence();
        let Some((speaker, time)) = room.speaker.zip(self.trusted_time(cx.now())) else {
            return;
        };
        // A rule for the volume silences a room on purpose, and a limit of 0 is a problem of its own.
        let is_meant = self.states.is_room_silenced() || speaker.max_volume == 0;
        let last_due = || {
            let hours = room
                .station
                .as_deref()
                .and_then(|station| self.states.hours(station, cx.site));
            let opened = hours.and_then(|hours| hours.open).map(|(_, since)| since);
            opened.max(self.bells.last_muted())
        };
        self.muting = self
            .muting
            .next(speaker.volume.is_silent() && !is_meant, time, last_due);
    }

    /// The timetable's problems. There are none while this node is starting, or leaves the timetable to another.
    pub(crate) fn conditions(&mut self, cx: &Context<'_>) -> Vec<Condition> {
        if self.config.is_host || !self.is_ready(cx) {
            return Vec::new();
        }
        // Nobody has asked, so a search of a large library must not hold up the music for long.
        problems::of_timetable(&self.situation_with_conditions(1, cx))
    }

    /// Whether [`TimetableService::conditions`] has yet to look up some of the rules' music.
    pub(crate) fn has_unchecked_music(&self, cx: &Context<'_>) -> bool {
        let enabled = self.table.rules.iter().filter(|rule| rule.is_enabled);
        !self.config.is_host
            && self.is_ready(cx)
            && !self.music.is_scanning()
            && self.music.has_unchecked(enabled)
    }

    /// A snapshot of the timetable, without the problems of the clocks, the sounds and the music.
    pub(super) fn situation(&self, cx: &Context<'_>) -> Situation {
        let (now, wall_us) = cx.clocks.now_with_wall_us();
        let own = Timestamp::from_microsecond(wall_us as i64).unwrap_or_default();
        Situation {
            table: Arc::clone(&self.table),
            revision: Change::revision(cx.site.document()),
            now: self.clock.time().map_or(own, |time| time.at(now)),
            source: self.clock.source(),
            view: cx.site.view(),
            has_passphrase: self.config.has_passphrase,
            conditions: Vec::new(),
        }
    }

    /// A snapshot with those problems. It looks up at most `max_lookups` names of music.
    pub(super) fn situation_with_conditions(
        &mut self,
        max_lookups: usize,
        cx: &Context<'_>,
    ) -> Situation {
        let now = cx.now();
        let situation = self.situation(cx);
        let mut conditions = Vec::new();
        if situation.trusted_time().is_some() && !self.table.rules.is_empty() {
            conditions.extend(self.clock.conditions(cx.site, now));
        }
        conditions.extend(self.sounds.conditions(&self.table, cx.site, now));
        if !self.music.is_scanning() {
            let enabled = self.table.rules.iter().filter(|rule| rule.is_enabled);
            conditions.extend(self.music.conditions(enabled, max_lookups, cx.site));
        }
        conditions.extend(problems::of_early_bells(&self.early_bells(cx), &situation));
        let faults = cx.site.faults(now);
        let pending = faults.filter(|one| one.fault.cause == Cause::MusicCannotStart);
        for condition in
            pending.filter_map(|one| problems::of_pending_music(one, &self.table, &situation.view))
        {
            // Every node that could start the music reports it.
            if !conditions
                .iter()
                .any(|known| known.subject == condition.subject)
            {
                conditions.push(condition);
            }
        }
        Situation {
            conditions,
            ..situation
        }
    }

    /// The next bell that has already rung in each room, with the room's name. This node's own comes from its record, so that the
    /// response to a change of the time has it.
    fn early_bells<'a>(&self, cx: &'a Context<'_>) -> Vec<(RungEarly, &'a str)> {
        let own = self.bells.rung_early(self.clock.time(), cx.now());
        let own = own.map(|bell| (bell, cx.site.presence().name.as_str()));
        let others = cx.site.neighbours().filter_map(|node| {
            let mut faults = node.presence.faults.iter();
            let fault = faults.find(|fault| fault.cause == Cause::BellRangEarly)?;
            Some((fault.subject.parse().ok()?, node.presence.name.as_str()))
        });
        others.chain(own).collect()
    }
}
