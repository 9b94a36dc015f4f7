//! The requests that concern the site instead of this node's station.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde_json::json;

use super::Driver;
use crate::control::answers::{JSON, content};
use crate::control::error::RequestError;
use crate::control::neighbours::is_neighbour;
use crate::control::request::{Answer, Request, RequestKind, SiteRequest};
use crate::control::site::backup;
use crate::control::site::report::{self, Report};
use crate::control::timetable::request::TimetableRequest;
use crate::library::offer::LibraryOptions;
use lanradio_core::site::{Confirmation, Edit};

/// The numbers of edits that are remembered, so that a repeated request is carried out once.
const REMEMBERED: usize = 64;

/// The requests that wait for other nodes.
#[derive(Default)]
pub(super) struct SiteRequests {
    /// By ticket. The site limits how many there are.
    waiting: BTreeMap<u64, Request>,
    next_ticket: u64,
    /// The numbers of the latest edits, with their results once those are known.
    recent: VecDeque<(u64, u64, Option<Confirmation>)>,
    /// The sum of the site's and the library's revisions when its report was last published; `None` if that has to be renewed.
    pub(super) published: Option<u64>,
}

impl Driver<'_> {
    /// Authorises a request, and passes it to whichever part it concerns.
    pub(super) fn dispatch(&mut self, mut request: Request) {
        let (from, now) = (request.from.ip(), self.now());
        if let Some(edit) = self.as_edit(&request.kind) {
            request.kind = RequestKind::Site(edit);
        }
        if let Err(error) = self.authorise(&mut request) {
            return request.answer(Answer::Refused(error));
        }
        let request = (self.take_clip_request(request))
            .and_then(|request| self.take_station_request(request));
        let Some(mut request) = request else {
            return;
        };
        if let RequestKind::OnAir(_) = request.kind {
            self.participant.handle_streaming(now);
        }
        match &mut request.kind {
            RequestKind::Site(kind) => {
                let kind = std::mem::replace(kind, SiteRequest::Show);
                self.handle_site_request(kind, request);
            }
            RequestKind::Timetable(kind) => {
                let kind = std::mem::replace(kind, TimetableRequest::Table);
                self.handle_timetable_request(kind, request);
            }
            RequestKind::Saved => request.answer(Answer::Saved(self.site.saved())),
            RequestKind::Role => {
                let role = self.role(&request);
                request.answer(Answer::Role(role, self.site.guests().wish_limit));
            }
            RequestKind::MayUpload | RequestKind::Upload(_) | RequestKind::Enqueue(_)
                if self.tuner.is_off() =>
            {
                request.answer(Answer::Refused(RequestError::RoomIsOff));
            }
            RequestKind::Enqueue(_) | RequestKind::Undo { .. }
                if matches!(self.config.site.library, LibraryOptions::None) =>
            {
                request.answer(Answer::Refused(RequestError::NoLibrary));
            }
            _ => {
                if let Some(request) = self.take_pick_request(request) {
                    (self.participant.member).handle_request(request, || is_neighbour(from), now);
                }
            }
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

    /// Renews the site's report for the clients that watch it.
    pub(super) fn publish_site(&mut self) {
        let revision = self.servers.handle.news.is_watched().then(|| {
            self.site
                .revision()
                .wrapping_add(self.servers.handle.library.revision())
        });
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
            SiteRequest::Forward { .. } => {
                Err(RequestError::Internal("the request was not forwarded"))
            }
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

    fn site_report(&self) -> Report {
        let (session, own) = (&self.session, self.site.presence());
        let here = (self.participant.member.network.page, own.station.as_deref());
        let handle = &self.servers.handle.library;
        let library = report::Library {
            songs: handle.catalog().len(),
            scanning: handle.is_scanning(),
            revision: handle.revision(),
        };
        Report::new(
            &self.site.view(),
            &session.directory,
            here,
            session.target.passphrase.is_some(),
        )
        .with_music(&self.site, library)
    }
}

fn confirmed(confirmation: Confirmation) -> Answer {
    content(
        json!({ "done": true, "applied": confirmation.is_applied, "stored": confirmation.is_stored }),
    )
}
