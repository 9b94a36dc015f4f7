//! Authorisation and dispatch of the requests that reach this node by HTTP or MPD.

use serde_json::json;

use super::{Member, Output};
use crate::control::answers::{self, content};
use crate::control::error::RequestError;
use crate::control::remotes::Control;
use crate::control::request::{Answer, Request, RequestKind, SiteRequest};
use crate::control::view::NodeView;
use crate::library::request::Role;
use crate::monitor::metrics;
use crate::sources::upload::uploads::Place;
use lanradio_core::station::queue;
use lanradio_wire::command::{Change, Outcome};
use lanradio_wire::time::Instant;

impl Member {
    /// Answers a request, now or once the leader has answered. `is_neighbour` returns whether the client is on one of this computer's
    /// networks.
    pub(crate) fn handle_request(
        &mut self,
        mut request: Request,
        is_neighbour: impl FnOnce() -> bool,
        now: Instant,
    ) {
        if let Some(error) = self.refusal(&request, is_neighbour, now) {
            return request.answer(Answer::Refused(error));
        }
        let is_guest = self.control == Control::Guests && !self.is_from_member(&request);
        let node = &mut self.engine.node;
        let answer = match &request.kind {
            RequestKind::Change { .. } if node.followed_term().is_none() => {
                Answer::Refused(RequestError::NothingOnAir)
            }
            &RequestKind::Change { number, change } => {
                // If the station is paused for lack of listeners, use the number that ends that idle pause. Otherwise the next listener
                // would resume the music.
                let idle_pause = node
                    .plan()
                    .queue()
                    .idle_pause()
                    .filter(|_| change == Change::Pause);
                let number = idle_pause.map_or(number, queue::idle_resume_number);
                if node.handle_command(number, change, now) {
                    return self.commands.push((number, request));
                }
                Answer::Refused(RequestError::TooManyCommands)
            }
            RequestKind::Volume {
                number,
                room,
                change,
            } => {
                let here = Some(node.config().node);
                match room.as_ref().map_or(here, |name| node.room_called(name)) {
                    Some(room) if node.handle_volume(*number, room, *change, now) => {
                        return self.commands.push((*number, request));
                    }
                    Some(_) => Answer::Refused(RequestError::TooManyCommands),
                    None => Answer::Refused(RequestError::NoSuchRoom),
                }
            }
            RequestKind::Upload(_) => {
                if let RequestKind::Upload(mut upload) =
                    std::mem::replace(&mut request.kind, RequestKind::MayUpload)
                {
                    if is_guest {
                        upload.place = Place::Queue(queue::Place::End);
                    }
                    self.emit(Output::Upload(upload));
                }
                content(json!({}))
            }
            RequestKind::OnAir(wanted) => Answer::OnAir(self.on_air(*wanted, now)),
            RequestKind::Metrics => {
                let mut text = metrics::text(&self.engine, self.statistics().rejected, now);
                if let Some(bells) = self.bells {
                    text += &bells.text();
                }
                Answer::Content {
                    kind: metrics::KIND,
                    bytes: text.into_bytes(),
                }
            }
            kind => answers::answer(&mut self.view(now), kind),
        };
        let has_stopped =
            matches!(request.kind, RequestKind::Stop) && !matches!(answer, Answer::Refused(_));
        if has_stopped && self.engine.node.config().sends && !self.keeps_running {
            self.emit(Output::ReleasePorts);
            return self.emit(Output::Answer(request, answer));
        }
        request.answer(answer);
    }

    /// Sets the permissions of clients that are not members.
    pub(crate) fn set_control(&mut self, control: Control) {
        self.control = control;
    }

    /// The role of this request's client.
    pub(crate) fn role(
        &self,
        request: &Request,
        is_neighbour: impl FnOnce() -> bool,
        now: Instant,
    ) -> Role {
        let from = request.from.ip();
        let own = self.network.addr.ip();
        match self.control {
            _ if self.is_from_member(request) => Role::Staff,
            _ if !self.engine.may_stop(from, own, now) && !is_neighbour() => Role::Viewer,
            Control::Guests => Role::Guest,
            Control::Key | Control::Everyone => Role::Staff,
        }
    }

    /// Checks the client's permission, and returns the error if the request is forbidden.
    pub(crate) fn refusal(
        &self,
        request: &Request,
        is_neighbour: impl FnOnce() -> bool,
        now: Instant,
    ) -> Option<RequestError> {
        let is_guest = self.control == Control::Guests;
        let why = (!self.is_from_member(request))
            .then(|| self.objection(request, is_guest, is_neighbour, now))?;
        why.map(RequestError::Forbidden)
    }

    /// The state that requests and notifications read.
    pub(crate) fn view(&mut self, now: Instant) -> NodeView<'_> {
        NodeView {
            engine: &mut self.engine,
            library: &self.library,
            site_library: &self.site_library,
            artwork: &self.artwork,
            addr: self.network.addr,
            page: self.network.page,
            now,
        }
    }

    /// Passes the leader's answer to the clients that wait for it. A refusal that no client waits for goes to the console.
    pub(super) fn answer_command(&mut self, number: u64, outcome: Outcome) {
        let waiting: Vec<_> = self
            .commands
            .extract_if(.., |(known, _)| *known == number)
            .collect();
        if waiting.is_empty()
            && let Err(refusal) = outcome
        {
            self.note(refusal.to_string());
        }
        for (_, request) in waiting {
            let answer = match outcome {
                Ok(()) => content(json!({ "done": true })),
                Err(refusal) => Answer::Refused(refusal.into()),
            };
            self.emit(Output::Answer(request, answer));
        }
    }

    fn is_from_member(&self, request: &Request) -> bool {
        let own = self.network.addr.ip();
        request.has_key
            || !self.network.has_passphrase && self.engine.may_add(request.from.ip(), own)
    }

    /// The reason why a non-member may not make this request, if any. Such a client is known only by its address.
    fn objection(
        &self,
        request: &Request,
        is_guest: bool,
        is_neighbour: impl FnOnce() -> bool,
        now: Instant,
    ) -> Option<&'static str> {
        let from = request.from.ip();
        let own = self.network.addr.ip();
        let may_stop = || self.engine.may_stop(from, own, now);
        match request.kind {
            RequestKind::Timetable(ref kind) if kind.is_for_staff() => (is_guest || !may_stop() && !is_neighbour())
                .then_some("only staff can change the timetable or use the alarm; do this on a computer that sends or listens"),
            RequestKind::Change { .. }
            | RequestKind::Volume { .. }
            | RequestKind::Stop
            | RequestKind::Dismiss(_)
            | RequestKind::MayAnnounce
            | RequestKind::CancelClips(_)
            | RequestKind::Undo { .. }
            | RequestKind::Site(SiteRequest::Edit { .. } | SiteRequest::Export | SiteRequest::Forward { body: Some(_), .. })
                if is_guest =>
            {
                Some("guests can only add songs; do this on a computer that sends or listens")
            }
            RequestKind::Change { .. }
            | RequestKind::Volume { .. }
            | RequestKind::MayUpload
            | RequestKind::MayAnnounce
            | RequestKind::CancelClips(_)
            | RequestKind::Enqueue(_)
            | RequestKind::Undo { .. }
            | RequestKind::Site(SiteRequest::Edit { .. } | SiteRequest::Export | SiteRequest::Forward { body: Some(_), .. })
            | RequestKind::Dismiss(_) => (!may_stop() && !is_neighbour()).then_some(
                "only computers on the station's network can change the queue; run lanradio on one of them",
            ),
            RequestKind::Stop => (!may_stop()).then_some(
                "only the station's computers and lanradio stop can end the music; run lanradio stop on the station's network",
            ),
            RequestKind::Append(..) => (!self.engine.may_add(from, own))
                .then_some("only the station's computers can add music; run lanradio on one of them"),
            _ => None,
        }
    }
}
