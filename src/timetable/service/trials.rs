//! Trials of bells and volumes (`schedule try`). A bell is sent as an announcement, so it needs no clock, and no room logs it.

use std::time::Duration;

use super::context::{Output, Outputs};
use super::sounds::Sounds;
use crate::announce::outgoing::sanitized;
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::site::edits::NO_TICKET;
use crate::timetable::request::Trial;
use lanradio_core::clips::{Address, Audience};
use lanradio_core::site::{Edit, Member, Site};
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::Rule;
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::time::Instant;

/// How long a trial waits for its sound, and for the rooms to be known.
const TIMEOUT: Duration = Duration::from_millis(1_500);
const MAX_WAITING: usize = 8;

/// The trials of bells that cannot start yet.
#[derive(Default)]
pub(super) struct Trials {
    waiting: Vec<Waiting>,
}

struct Waiting {
    rule: Rule,
    sound: String,
    reply: Reply<Trial>,
    deadline: Instant,
}

impl Trials {
    /// Rings `sound` in the rooms that the rule addresses, as soon as possible, and answers the request.
    pub(super) fn handle_request(
        &mut self,
        rule: &Rule,
        sound: &str,
        reply: Reply<Trial>,
        now: Instant,
    ) {
        if self.waiting.len() == MAX_WAITING {
            return reply.refuse(RequestError::TooManyRequests);
        }
        self.waiting.push(Waiting {
            rule: rule.clone(),
            sound: sound.into(),
            reply,
            deadline: now + TIMEOUT,
        });
    }

    pub(super) fn handle_timeout(
        &mut self,
        sounds: &Sounds,
        site: &Site,
        now: Instant,
        outputs: &mut Outputs,
    ) {
        let is_due = |trial: &mut Waiting| {
            now >= trial.deadline || site.is_settled(now) && sounds.get(&trial.sound).is_some()
        };
        for trial in self.waiting.extract_if(.., is_due) {
            let Some(packets) = sounds.get(&trial.sound) else {
                trial.reply.refuse(RequestError::System(format!(
                    "this computer does not have the sound {} yet; try again, or see the warnings of lanradio schedule",
                    sanitize(&trial.sound)
                )));
                continue;
            };
            match audience_of(&trial.rule, site) {
                Ok(audience) => {
                    let rooms = sanitized(&audience.reached(&[]));
                    let warnings = sanitized(&audience.warnings(&[]));
                    let reply = trial.reply.map(|()| Trial::Bell { rooms, warnings });
                    outputs.push_back(Output::Announce(audience, packets.to_vec(), reply));
                }
                Err(error) => trial.reply.refuse(error),
            }
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.waiting.first().map(|trial| trial.deadline)
    }
}

/// Sets the volume of the running rooms that the rule addresses, like a manual change.
pub(super) fn try_volume(
    rule: &Rule,
    percent: u16,
    site: &mut Site,
    now: Instant,
) -> Result<(), RequestError> {
    let view = site.view();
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
        result = Ok(site.handle_edit(NO_TICKET, edit, now)?);
    }
    result
}

fn audience_of(rule: &Rule, site: &Site) -> Result<Audience, RequestError> {
    let view = site.view();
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
