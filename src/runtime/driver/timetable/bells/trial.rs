//! Test rings of bells (`schedule try`). They are sent as announcements, so they need no clock, and no room logs them.

use std::time::Duration;

use super::super::super::Driver;
use crate::announce::outgoing::sanitized;
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::timetable::request::Trial;
use lanradio_core::clips::{Address, Audience};
use lanradio_core::site::Member;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::{Action, Rule};
use lanradio_wire::time::Instant;

/// How long a trial waits for its sound, and for the rooms to be known.
const TIMEOUT: Duration = Duration::from_millis(1_500);
const MAX_WAITING: usize = 8;

/// The trials that cannot start yet.
#[derive(Default)]
pub(super) struct Trials {
    /// The deadline, rule and client of each trial.
    waiting: Vec<(Instant, Rule, Reply<Trial>)>,
}

impl Trials {
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.waiting.first().map(|(deadline, ..)| *deadline)
    }
}

impl Driver<'_> {
    /// Rings a rule's sound now in the rooms that it addresses, and answers the request.
    pub(in super::super) fn try_bell(&mut self, rule: &Rule, reply: Reply<Trial>) {
        let deadline = self.now() + TIMEOUT;
        let trials = &mut self.timetable.bells.trials;
        if trials.waiting.len() == MAX_WAITING {
            return reply.refuse(RequestError::TooManyRequests);
        }
        trials.waiting.push((deadline, rule.clone(), reply));
    }

    pub(super) fn run_trials(&mut self) {
        let now = self.now();
        for (deadline, rule, reply) in std::mem::take(&mut self.timetable.bells.trials.waiting) {
            let is_overdue = now >= deadline;
            let result = if is_overdue || self.site.is_settled(now) {
                self.start_trial(&rule, is_overdue).transpose()
            } else {
                None
            };
            match result {
                Some(result) => reply.send(result),
                None => self
                    .timetable
                    .bells
                    .trials
                    .waiting
                    .push((deadline, rule, reply)),
            }
        }
    }

    /// Starts a trial, and returns its answer. Returns `None` if the sound is missing but may still arrive.
    fn start_trial(
        &mut self,
        rule: &Rule,
        is_overdue: bool,
    ) -> Result<Option<Trial>, RequestError> {
        let Action::Announce(name) = &rule.action else {
            return Err(RequestError::Invalid("this rule rings no bell".into()));
        };
        let packets = match self.sound(name) {
            Some(packets) => packets,
            None if !is_overdue => return Ok(None),
            None => {
                return Err(RequestError::System(format!(
                    "this computer does not have the sound {} yet; try again, or see the warnings of lanradio schedule",
                    sanitize(name)
                )));
            }
        };
        let audience = self.audience_of(rule)?;
        let rooms = sanitized(&audience.reached(&[]));
        let warnings = sanitized(&audience.warnings(&[]));
        self.announce_packets(audience, packets.to_vec())?;
        Ok(Some(Trial::Bell { rooms, warnings }))
    }

    fn audience_of(&self, rule: &Rule) -> Result<Audience, RequestError> {
        let view = self.site.view();
        let is_addressed =
            |one: &&Member| rule.addresses(&one.name, one.speaker.id, one.station.as_deref());
        let members = view.rooms.iter().flat_map(|room| &room.members);
        let ids = members
            .filter(is_addressed)
            .map(|one| one.speaker.id.to_string());
        let audience = Audience::of(&Address::Rooms(ids.collect()), &view)?;
        if audience.peers().is_empty() {
            Err(RequestError::Invalid(
                "no running room is addressed by this rule; lanradio rooms shows which are offline or off".into(),
            ))
        } else {
            Ok(audience)
        }
    }
}
