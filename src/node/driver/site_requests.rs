//! The requests that concern the site instead of this node's station.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Receiver;
use serde_json::json;

use super::Driver;
use crate::control::answers::{JSON, content};
use crate::control::error::RequestError;
use crate::control::json_list::MAX_LIST_BYTES;
use crate::control::neighbours::is_neighbour;
use crate::control::request::{Answer, Request, RequestKind, SiteRequest};
use crate::control::site::backup;
use crate::control::site::report::Report;
use crate::node::http_client::{Client, FetchError, Fetched, Fetcher, Job};
use lanradio_core::site::{Confirmation, Edit};
use lanradio_wire::at_port;

/// The numbers of edits that are remembered, so that a repeated request is carried out once.
const REMEMBERED: usize = 64;
/// How long a node of another station has to answer.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);

/// The requests that wait for other nodes.
#[derive(Default)]
pub(super) struct SiteRequests {
    /// By ticket. The site and the forwarder each limit how many there are.
    waiting: BTreeMap<u64, Request>,
    next_ticket: u64,
    /// The numbers of the latest edits, with their results once those are known.
    recent: VecDeque<(u64, u64, Option<Confirmation>)>,
    /// Started for the first request to another station.
    forwarder: Option<(Fetcher, Receiver<Fetched>)>,
    /// The site's revision when its report was last published; `None` if that has to be renewed.
    pub(super) published: Option<u64>,
}

impl Driver<'_> {
    /// Authorises a request, and passes it to whichever part it concerns.
    pub(super) fn dispatch(&mut self, mut request: Request) {
        let (from, now) = (request.from.ip(), self.now());
        // Without a passphrase, a computer that runs a node may control all stations, and passes on the commands of its clients.
        let spans_stations = matches!(
            request.kind,
            RequestKind::Site(_)
                | RequestKind::Change { .. }
                | RequestKind::Volume { .. }
                | RequestKind::PlanVolumes { .. }
        );
        request.has_key |= self.session.target.passphrase.is_none()
            && spans_stations
            && self.site.neighbours().any(|node| node.addr.ip() == from);
        if let Some(edit) = self.as_edit(&request.kind) {
            request.kind = RequestKind::Site(edit);
        }
        if let Some(error) = self
            .participant
            .member
            .refusal(&request, || is_neighbour(from), now)
        {
            return request.answer(Answer::Refused(error));
        }
        let Some(mut request) = self.take_clip_request(request) else {
            return;
        };
        match &mut request.kind {
            RequestKind::Site(kind) => {
                let kind = std::mem::replace(kind, SiteRequest::Show);
                self.handle_site_request(kind, request);
            }
            RequestKind::MayUpload | RequestKind::Upload(_) if self.tuner.is_off() => {
                request.answer(Answer::Refused(RequestError::RoomIsOff));
            }
            _ => (self.participant.member).handle_request(request, || is_neighbour(from), now),
        }
    }

    /// Answers the edit that has waited under `ticket`.
    pub(super) fn confirm(&mut self, ticket: u64, confirmation: Confirmation) {
        for (.., result) in self
            .requests
            .recent
            .iter_mut()
            .filter(|(_, known, _)| *known == ticket)
        {
            *result = Some(confirmation);
        }
        if let Some(request) = self.requests.waiting.remove(&ticket) {
            self.publish_now();
            request.answer(confirmed(confirmation));
        }
    }

    /// Passes on the answers of other stations.
    pub(super) fn take_forwarded(&mut self) {
        let requests = &mut self.requests;
        for fetched in requests
            .forwarder
            .iter()
            .flat_map(|(_, answers)| answers.try_iter())
        {
            if let Some(request) = requests.waiting.remove(&fetched.key) {
                request.answer(forwarded(fetched));
            }
        }
    }

    /// Renews the site's report for the clients that watch it.
    pub(super) fn publish_site(&mut self) {
        let revision = self
            .servers
            .handle
            .news
            .is_watched()
            .then(|| self.site.revision());
        if std::mem::replace(&mut self.requests.published, revision) != revision
            && revision.is_some()
        {
            let report = self.site_report();
            if report != *self.publisher.site {
                self.publisher.site = Arc::new(report);
            }
        }
    }

    /// The released volume commands reach only this node's station. Where that falls short, they become edits of the site.
    fn as_edit(&self, kind: &RequestKind) -> Option<SiteRequest> {
        let node = &self.participant.member.engine.node;
        let (number, edit) = match kind {
            RequestKind::Volume {
                number,
                room: Some(name),
                change,
            } => {
                let view = self.site.view();
                let room = view.find_room(name).ok()?;
                (room.members.len() > 1 || node.room_called(name).is_none())
                    .then(|| (*number, Edit::Volume(name.clone(), *change)))?
            }
            RequestKind::PlanVolumes { number, change } if node.followed_term().is_none() => {
                let station = self.site.presence().station.clone()?;
                (*number, Edit::Volumes(Some(station), *change))
            }
            _ => return None,
        };
        Some(SiteRequest::Edit { number, edit })
    }

    fn handle_site_request(&mut self, kind: SiteRequest, request: Request) {
        self.requests.next_ticket += 1;
        let ticket = self.requests.next_ticket;
        let answer = match kind {
            SiteRequest::Show => {
                self.update_activity();
                Ok(Some(content(json!(self.site_report()))))
            }
            SiteRequest::Export => Ok(Some(Answer::Content {
                kind: JSON,
                bytes: backup::write(self.site.document()).into_bytes(),
            })),
            SiteRequest::Edit { number, edit } => self.edit(ticket, number, edit),
            SiteRequest::Forward {
                station,
                path,
                body,
            } => self.forward(ticket, &station, path, body).map(|()| None),
        };
        match answer {
            Ok(None) => drop(self.requests.waiting.insert(ticket, request)),
            Ok(Some(answer)) => request.answer(answer),
            Err(error) => request.answer(Answer::Refused(error)),
        }
    }

    /// Returns the answer at once if the edit was made before.
    fn edit(
        &mut self,
        ticket: u64,
        number: u64,
        edit: Edit,
    ) -> Result<Option<Answer>, RequestError> {
        let (now, recent) = (self.now(), &mut self.requests.recent);
        if let Some((.., result)) = recent.iter().find(|(known, ..)| *known == number) {
            return result
                .map(|result| Some(confirmed(result)))
                .ok_or(RequestError::TooManyCommands);
        }
        self.site.handle_edit(ticket, edit, now)?;
        if recent.len() >= REMEMBERED {
            recent.pop_front();
        }
        recent.push_back((number, ticket, None));
        Ok(None)
    }

    fn forward(
        &mut self,
        ticket: u64,
        station: &str,
        path: String,
        body: Option<Vec<u8>>,
    ) -> Result<(), RequestError> {
        let view = self.site.view();
        let node = (view.station(station).and_then(|station| station.node))
            .ok_or(RequestError::NothingOnAir)?;
        let session = &self.session;
        let job = Job {
            key: ticket,
            addr: at_port(
                node.addr.unwrap_or(session.sockets.local_addr()),
                node.http_port,
            ),
            path,
            body,
            limit_bytes: MAX_LIST_BYTES,
            patience: FORWARD_TIMEOUT,
        };
        let (fetcher, _) = match &mut self.requests.forwarder {
            Some(forwarder) => forwarder,
            none => {
                let client = Client::new(session.target.passphrase.clone());
                let started = Fetcher::start(client, session.waiter.waker(), u32::MAX);
                none.insert(started.map_err(|error| RequestError::System(error.to_string()))?)
            }
        };
        (fetcher.submit(session.home(), job)).map_err(|_| RequestError::TooManyRequests)
    }

    fn site_report(&self) -> Report {
        let (session, own) = (&self.session, self.site.presence());
        let here = (self.participant.member.network.page, own.station.as_deref());
        Report::new(
            &self.site.view(),
            &session.directory,
            here,
            session.target.passphrase.is_some(),
        )
    }
}

fn confirmed(confirmation: Confirmation) -> Answer {
    content(
        json!({ "done": true, "applied": confirmation.is_applied, "stored": confirmation.is_stored }),
    )
}

fn forwarded(fetched: Fetched) -> Answer {
    match fetched.result {
        Ok(bytes) => Answer::Content { kind: JSON, bytes },
        Err(FetchError::Refused { status, why, .. }) => {
            Answer::Refused(RequestError::Forwarded { status, why })
        }
        Err(error) => Answer::Refused(RequestError::System(format!("{error}; try again"))),
    }
}
