//! Authorisation and dispatch of the requests that reach this node by HTTP or MPD.

use std::net::IpAddr;

use serde_json::json;

use super::Member;
use crate::control::neighbours::is_neighbour;
use crate::control::remotes::Control;
use crate::control::request::{Answer, Question, What};
use crate::node::member::api::{self, content};
use crate::node::session::Session;
use crate::sources::upload::uploads::Place;
use crate::sources::upload::worker::Uploads;
use lanradio_wire::command::{Outcome, Refusal};
use lanradio_wire::time::Instant;

/// Requests whose answer is under way, by the number of their command.
pub(super) type Commands = Vec<(u64, Question)>;

impl Member {
    /// Why somebody who is no member may not ask for this. All there is to go by is his address; `own` is this computer's.
    fn objection(
        &self,
        question: &Question,
        is_guest: bool,
        own: IpAddr,
        now: Instant,
    ) -> Option<&'static str> {
        let from = question.from.ip();
        let may_stop = || self.engine.may_stop(from, own, now);
        Some(match question.what {
            What::Change { .. }
            | What::Volume { .. }
            | What::Stop
            | What::Dismiss(_)
            | What::MayAnnounce
                if is_guest =>
            {
                "guests can only add songs; do this on a computer that sends or listens"
            }
            What::Change { .. }
            | What::Volume { .. }
            | What::MayUpload
            | What::MayAnnounce
            | What::Dismiss(_)
                if !may_stop() && !is_neighbour(from) =>
            {
                "only computers on the station's network can change the queue; run lanradio on one of them"
            }
            What::Stop if !may_stop() => {
                "only the station's computers and lanradio stop can end the music; run lanradio stop on the station's network"
            }
            What::Append(_) if !self.engine.may_add(from, own) => {
                "only the station's computers can add music; run lanradio on one of them"
            }
            _ => return None,
        })
    }

    /// Answers a request, or hands it to whoever will.
    pub(super) fn take_question(&mut self, mut question: Question, session: &Session) {
        let own = session.sockets.local_addr();
        let is_member = match session.target.passphrase {
            Some(_) => question.has_key,
            None => self.engine.may_add(question.from.ip(), own.ip()),
        };
        let is_guest = self.control == Control::Guests && !is_member;
        if !is_member
            && let Some(why) = self.objection(&question, is_guest, own.ip(), session.clock.now())
        {
            return question.answer(Answer::Refused(403, why.into()));
        }
        match &mut question.what {
            What::Change { .. } | What::Volume { .. } => self.take_command(question, session),
            What::Upload(song) => {
                if is_guest {
                    song.place = Place::End;
                }
                self.take_upload(question, session);
            }
            _ => {
                let answer = api::answer(self, &question, own, session.clock.now());
                question.answer(answer);
            }
        }
    }

    /// Takes a song. Adding it takes time, and is done elsewhere.
    fn take_upload(&mut self, mut question: Question, session: &Session) {
        if self.uploads.is_none() {
            let holds = self.engine.node.config().standby;
            match Uploads::start(self.add_upload, holds, self.levels) {
                Ok(uploads) => self.uploads = Some(uploads),
                Err(error) => return question.answer(Answer::Refused(503, error.to_string())),
            }
        }
        let what = std::mem::replace(&mut question.what, What::MayUpload);
        if let (What::Upload(song), Some(uploads)) = (what, &self.uploads) {
            uploads.take(song, session.config_beside());
        }
        question.answer(content(json!({})));
    }

    /// Hands a command to the node: its leader's answer is the one to this request.
    fn take_command(&mut self, question: Question, session: &Session) {
        let now = session.clock.now();
        if matches!(question.what, What::Change { .. })
            && self.engine.node.followed_term().is_none()
        {
            let why = "nothing is on air; start some music with lanradio send";
            return question.answer(Answer::Refused(404, why.into()));
        }
        let node = &mut self.engine.node;
        let (number, is_taken) = match &question.what {
            What::Change { number, change } => {
                (*number, node.handle_command(*number, *change, now))
            }
            What::Volume {
                number,
                room,
                change,
            } => {
                let called = |room: &String| node.room_called(room);
                let Some(room) = room.as_ref().map_or(Some(node.config().node), called) else {
                    let why =
                        "the station has no computer with that name; GET /status lists the names";
                    return question.answer(Answer::Refused(404, why.into()));
                };
                (*number, node.handle_volume(*number, room, *change, now))
            }
            _ => {
                return question
                    .answer(Answer::Refused(500, "the request is not a command".into()));
            }
        };
        match is_taken {
            true => self.commands.push((number, question)),
            false => question.answer(Answer::Refused(
                503,
                "too many commands at once; try again".into(),
            )),
        }
    }

    /// The leader has answered; `false` if nobody has asked by HTTP.
    pub(super) fn answer_command(&mut self, number: u64, outcome: Outcome) -> bool {
        let before = self.commands.len();
        let answered = |(known, _): &mut (u64, Question)| *known == number;
        for (_, question) in self.commands.extract_if(.., answered) {
            question.answer(match outcome {
                Ok(()) => content(json!({ "done": true })),
                Err(refusal @ Refusal::NoAnswer) => Answer::Refused(503, refusal.to_string()),
                Err(refusal) => Answer::Refused(409, refusal.to_string()),
            });
        }
        self.commands.len() < before
    }
}
