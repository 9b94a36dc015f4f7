//! The part of a music rule's trial that concerns rooms, and so has to wait until the music has started.
//!
//! The rooms take the rule's volume. Chosen rooms also move to its station, and stay until the next boundary.

use jiff::Timestamp;
use tokio::sync::oneshot::error::TryRecvError;

use super::context::{Output, Outputs};
use super::states::POLLS_EVERY;
use super::trials::try_volume;
use crate::api::error::RequestError;
use crate::api::request::{PendingResponse, Reply};
use crate::features::library::request::Enqueued;
use crate::features::site::edits::NO_TICKET;
use crate::features::timetable::request::Trial;
use lanradio_core::site::{Edit, Site, SpeakerView, View};
use lanradio_timetable::states::RoomRules;
use lanradio_timetable::{Rule, Timetable};
use lanradio_wire::time::Instant;

const MAX_WAITING: usize = 8;

/// The trials whose music has been requested.
#[derive(Default)]
pub(super) struct RoomTrials {
    waiting: Vec<Waiting>,
    polled_at: Instant,
}

struct Waiting {
    rule: Rule,
    volume: Option<u16>,
    response: PendingResponse<Enqueued>,
    reply: Reply<Trial>,
}

impl RoomTrials {
    /// Returns the reply for the request that plays the rule's music; `None` if the trial has been refused.
    pub(super) fn handle_request(
        &mut self,
        rule: &Rule,
        volume: Option<u16>,
        reply: Reply<Trial>,
        site: &Site,
    ) -> Option<Reply<Enqueued>> {
        if rule.rooms.is_empty() && volume.is_none() {
            return Some(reply.map(|songs: Enqueued| Trial::Music(songs.into())));
        }
        if !rule.rooms.is_empty() && speakers_of(rule, &site.view()).next().is_none() {
            let why = "none of this rule's rooms is running and can be moved; switch one on";
            reply.refuse(RequestError::Invalid(why.into()));
            return None;
        }
        if self.waiting.len() == MAX_WAITING {
            reply.refuse(RequestError::TooManyRequests);
            return None;
        }
        let (for_music, response) = Reply::channel();
        let rule = rule.clone();
        self.waiting.push(Waiting {
            rule,
            volume,
            response,
            reply,
        });
        Some(for_music)
    }

    /// Moves the rooms whose music has started. `time` is the site's, if that is trusted.
    pub(super) fn handle_timeout(
        &mut self,
        table: &Timetable,
        time: Option<Timestamp>,
        site: &mut Site,
        now: Instant,
        outputs: &mut Outputs,
    ) {
        self.polled_at = now;
        for mut trial in std::mem::take(&mut self.waiting) {
            let started = match trial.response.try_recv() {
                Ok(result) => result,
                Err(TryRecvError::Closed) => Err(RequestError::Timeout),
                Err(TryRecvError::Empty) => {
                    self.waiting.push(trial);
                    continue;
                }
            };
            let result = started.and_then(|songs| {
                if let Some(percent) = trial.volume {
                    // This fails if the station has no room, and its music plays all the same.
                    let _ = try_volume(&trial.rule, percent, site, now);
                }
                lend_rooms(&trial.rule, table, time, site, now)?;
                Ok(Trial::Music(songs.into()))
            });
            outputs.push_back(Output::Respond(trial.reply.prepare(result)));
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        (!self.waiting.is_empty()).then_some(self.polled_at + POLLS_EVERY)
    }
}

/// The music rules that concern a speaker.
pub(super) fn room_rules<'a>(table: &'a Timetable, speaker: &'a SpeakerView) -> RoomRules<'a> {
    RoomRules {
        table,
        room: &speaker.name,
        speaker: speaker.info.id,
        usual: speaker.home.as_deref(),
    }
}

/// Without a trusted time, the loan names no boundary that is to come. It then ends as soon as the site has the time.
fn lend_rooms(
    rule: &Rule,
    table: &Timetable,
    time: Option<Timestamp>,
    site: &mut Site,
    now: Instant,
) -> Result<(), RequestError> {
    let station = rule.music_station().unwrap_or_default();
    for speaker in speakers_of(rule, &site.view()) {
        let loan = room_rules(table, speaker).trial(&station, time.unwrap_or_default());
        let edit = Edit::Lend(speaker.info.id.to_string(), Some(loan));
        site.handle_edit(NO_TICKET, edit, now)?;
    }
    Ok(())
}

/// The running speakers that the rule can move.
fn speakers_of<'a>(rule: &'a Rule, view: &'a View) -> impl Iterator<Item = &'a SpeakerView> {
    view.speakers().filter(|speaker| {
        speaker.is_online()
            && !speaker.info.fixed.station
            && rule.addresses(&speaker.name, speaker.info.id, None)
    })
}
