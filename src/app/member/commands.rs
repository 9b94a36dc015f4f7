//! What somebody at this computer wants to hear: who answers him?

use std::net::IpAddr;

use serde_json::json;

use super::Member;
use crate::app::api::{self, content};
use crate::app::session::Session;
use crate::app::uploads::Uploads;
use crate::io::http_question::{Answer, Question, What};
use crate::io::neighbours::is_neighbour;
use crate::io::uploads::Place;
use crate::time::Instant;
use crate::wire::command::{Outcome, Refusal};

/// Requests whose answer is under way, by the number of their command.
pub(super) type Commands = Vec<(u64, Question)>;

/// What somebody is told who is not on this network.
pub(in crate::app) const STRANGER: &str =
    "only computers on this network change the queue; run lanradio there";

impl Member {
    /// Whether somebody at this address may change what plays; `own` is this computer's.
    pub(in crate::app) fn may_control(&self, from: IpAddr, own: IpAddr, now: Instant) -> bool {
        self.engine.may_stop(from, own, now) || is_neighbour(from)
    }

    /// Answers a request, or hands it to whoever will.
    pub(super) fn take_question(&mut self, mut question: Question, session: &Session) {
        let own = session.sockets.local_addr();
        let is_guest = self.guests_only_add && !self.engine.may_add(question.from.ip(), own.ip());
        match &mut question.what {
            What::Change { .. } | What::Volume { .. } | What::Stop if is_guest => {
                let why = "guests only add songs here; do this at a computer that sends or listens";
                question.answer(Answer::Refused(403, why.into()));
            }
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
            match Uploads::start(session.config_beside(), holds) {
                Ok(uploads) => self.uploads = Some(uploads),
                Err(error) => return question.answer(Answer::Refused(503, error.to_string())),
            }
        }
        let what = std::mem::replace(&mut question.what, What::MayUpload);
        if let (What::Upload(song), Some(uploads)) = (what, &self.uploads) {
            uploads.take(song);
        }
        question.answer(content(json!({})));
    }

    /// Hands a command to the node: its leader's answer is the one to this request.
    fn take_command(&mut self, question: Question, session: &Session) {
        let (own, now) = (session.sockets.local_addr().ip(), session.clock.now());
        if !self.may_control(question.from.ip(), own, now) {
            return question.answer(Answer::Refused(403, STRANGER.into()));
        }
        if matches!(question.what, What::Change { .. })
            && self.engine.node.followed_term().is_none()
        {
            let why = "nothing is on air here; see lanradio send";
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
                    let why = "no computer of the station is called so; GET /status lists them";
                    return question.answer(Answer::Refused(404, why.into()));
                };
                (*number, node.handle_volume(*number, room, *change, now))
            }
            _ => return question.answer(Answer::Refused(500, "no command".into())),
        };
        match is_taken {
            true => self.commands.push((number, question)),
            false => question.answer(Answer::Refused(503, "too much at a time; try again".into())),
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
