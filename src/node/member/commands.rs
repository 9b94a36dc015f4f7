//! Authorisation and dispatch of the requests that reach this node by HTTP or MPD.

use std::net::IpAddr;

use serde_json::json;

use super::Member;
use crate::control::answers::{self, content};
use crate::control::error::RequestError;
use crate::control::neighbours::is_neighbour;
use crate::control::news::NewsBoard;
use crate::control::publisher::Publisher;
use crate::control::remotes::Control;
use crate::control::request::{Answer, Request, RequestKind};
use crate::control::view::NodeView;
use crate::monitor::metrics;
use crate::node::session::Session;
use crate::sources::upload::uploads::Place;
use crate::sources::upload::worker::Uploads;
use lanradio_wire::command::Outcome;
use lanradio_wire::time::Instant;

/// Requests whose answer is under way, by the number of their command.
pub(super) type Commands = Vec<(u64, Request)>;

impl Member {
    /// Why somebody who is no member may not ask for this. All there is to go by is his address; `own` is this computer's.
    fn objection(
        &self,
        request: &Request,
        is_guest: bool,
        own: IpAddr,
        now: Instant,
    ) -> Option<&'static str> {
        let from = request.from.ip();
        let may_stop = || self.engine.may_stop(from, own, now);
        Some(match request.kind {
            RequestKind::Change { .. }
            | RequestKind::Volume { .. }
            | RequestKind::Stop
            | RequestKind::Dismiss(_)
            | RequestKind::MayAnnounce
                if is_guest =>
            {
                "guests can only add songs; do this on a computer that sends or listens"
            }
            RequestKind::Change { .. }
            | RequestKind::Volume { .. }
            | RequestKind::MayUpload
            | RequestKind::MayAnnounce
            | RequestKind::Dismiss(_)
                if !may_stop() && !is_neighbour(from) =>
            {
                "only computers on the station's network can change the queue; run lanradio on one of them"
            }
            RequestKind::Stop if !may_stop() => {
                "only the station's computers and lanradio stop can end the music; run lanradio stop on the station's network"
            }
            RequestKind::Append(_) if !self.engine.may_add(from, own) => {
                "only the station's computers can add music; run lanradio on one of them"
            }
            _ => return None,
        })
    }

    /// Answers a request, or hands it to whoever will.
    pub(super) fn take_request(&mut self, mut request: Request, session: &Session) {
        let own = session.sockets.local_addr();
        let is_member = match session.target.passphrase {
            Some(_) => request.has_key,
            None => self.engine.may_add(request.from.ip(), own.ip()),
        };
        let is_guest = self.control == Control::Guests && !is_member;
        if !is_member
            && let Some(why) = self.objection(&request, is_guest, own.ip(), session.clock.now())
        {
            return request.answer(Answer::Refused(RequestError::Forbidden(why)));
        }
        match &mut request.kind {
            RequestKind::Change { .. } | RequestKind::Volume { .. } => {
                self.take_command(request, session)
            }
            RequestKind::Upload(song) => {
                if is_guest {
                    song.place = Place::End;
                }
                self.take_upload(request, session);
            }
            RequestKind::OnAir(wanted) => {
                let on_air = self.on_air(*wanted, session.clock.now());
                request.answer(Answer::OnAir(on_air));
            }
            RequestKind::Metrics => {
                let text = metrics::text(
                    &self.engine,
                    self.statistics().rejected,
                    session.clock.now(),
                );
                request.answer(Answer::Content {
                    kind: metrics::KIND,
                    bytes: text.into_bytes(),
                });
            }
            kind => {
                let answer = self.with_view(session, |view, _, _| answers::answer(view, kind));
                if matches!(kind, RequestKind::Stop) && !matches!(answer, Answer::Refused(_)) {
                    self.release_ports();
                }
                request.answer(answer);
            }
        }
    }

    /// Calls `work` with this node's view, its publisher and the board that clients watch.
    pub(super) fn with_view<T>(
        &mut self,
        session: &Session,
        work: impl FnOnce(&mut NodeView<'_>, &mut Publisher, &NewsBoard) -> T,
    ) -> T {
        let addr = session.sockets.local_addr();
        let mut view = NodeView {
            page: self.page_at(addr),
            engine: &mut self.engine,
            library: &self.library,
            artwork: &self.artwork,
            addr,
            now: session.clock.now(),
        };
        work(&mut view, &mut self.publisher, &self.handle.news)
    }

    /// Takes a song. Adding it takes time, and is done elsewhere.
    fn take_upload(&mut self, mut request: Request, session: &Session) {
        if self.uploads.is_none() {
            let holds = self.engine.node.config().standby;
            match Uploads::start(self.add_upload, holds, self.levels) {
                Ok(uploads) => self.uploads = Some(uploads),
                Err(error) => {
                    return request
                        .answer(Answer::Refused(RequestError::System(error.to_string())));
                }
            }
        }
        let kind = std::mem::replace(&mut request.kind, RequestKind::MayUpload);
        if let (RequestKind::Upload(song), Some(uploads)) = (kind, &self.uploads) {
            uploads.take(song, session.config_beside());
        }
        request.answer(content(json!({})));
    }

    /// Hands a command to the node: its leader's answer is the one to this request.
    fn take_command(&mut self, request: Request, session: &Session) {
        let now = session.clock.now();
        if matches!(request.kind, RequestKind::Change { .. })
            && self.engine.node.followed_term().is_none()
        {
            return request.answer(Answer::Refused(RequestError::NothingOnAir));
        }
        let node = &mut self.engine.node;
        let (number, is_taken) = match &request.kind {
            RequestKind::Change { number, change } => {
                (*number, node.handle_command(*number, *change, now))
            }
            RequestKind::Volume {
                number,
                room,
                change,
            } => {
                let called = |room: &String| node.room_called(room);
                let Some(room) = room.as_ref().map_or(Some(node.config().node), called) else {
                    return request.answer(Answer::Refused(RequestError::NoSuchRoom));
                };
                (*number, node.handle_volume(*number, room, *change, now))
            }
            _ => {
                return request.answer(Answer::Refused(RequestError::Internal(
                    "the request is not a command",
                )));
            }
        };
        match is_taken {
            true => self.commands.push((number, request)),
            false => request.answer(Answer::Refused(RequestError::TooManyCommands)),
        }
    }

    /// The leader has answered; `false` if nobody has asked by HTTP.
    pub(super) fn answer_command(&mut self, number: u64, outcome: Outcome) -> bool {
        let before = self.commands.len();
        let answered = |(known, _): &mut (u64, Request)| *known == number;
        for (_, request) in self.commands.extract_if(.., answered) {
            request.answer(match outcome {
                Ok(()) => content(json!({ "done": true })),
                Err(refusal) => Answer::Refused(refusal.into()),
            });
        }
        self.commands.len() < before
    }
}
