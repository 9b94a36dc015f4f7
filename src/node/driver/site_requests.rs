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
use crate::control::timetable::situation::{Confirmed, Edited};
use crate::library::offer::LibraryOptions;
use crate::notice::Notice;
use lanradio_core::site::{Confirmation, Edit};
use lanradio_timetable::Timetable;

/// How many edits are remembered, so that a repeated request is executed only once.
const MAX_REMEMBERED: usize = 64;
/// The ticket of an edit that no client waits for.
pub(super) const NO_TICKET: u64 = 0;

/// The site's edits that clients have requested.
#[derive(Default)]
pub(super) struct SiteRequests {
    /// The edits that wait for confirmation, by ticket. The site limits how many there are.
    waiting: BTreeMap<u64, (Remembered, Request)>,
    next_ticket: u64,
    /// The latest edits.
    recent: VecDeque<Remembered>,
    /// The sum of the revisions of the site, the library and the timetable when the site's report was last published. `None` forces a new
    /// report.
    pub(super) published: Option<u64>,
}

/// An edit that a client has asked for.
#[derive(Clone)]
struct Remembered {
    number: u64,
    ticket: u64,
    /// Its effect on the timetable, if it is an edit of the timetable.
    edited: Option<Arc<Edited>>,
    /// `None` until the site has confirmed it.
    confirmation: Option<Confirmation>,
}

impl Driver<'_> {
    /// Authorises a request, and passes it to whichever part it concerns.
    pub(super) fn dispatch(&mut self, mut request: Request) {
        let from = request.from.ip();
        let now = self.now();
        if let Some(edit) = self.as_edit(&request.kind) {
            request.kind = RequestKind::Site(edit);
        }
        if let Err(error) = self.authorise(&mut request) {
            return request.answer(Answer::Refused(error));
        }
        let request = self
            .take_clip_request(request)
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
                    self.participant
                        .member
                        .handle_request(request, || is_neighbour(from), now);
                }
            }
        }
    }

    /// Answers the edit that has waited under `ticket`.
    pub(super) fn confirm(&mut self, ticket: u64, confirmation: Confirmation) {
        let mut recent = self.requests.recent.iter_mut();
        if let Some(known) = recent.find(|known| known.ticket == ticket) {
            known.confirmation = Some(confirmation);
        }
        if let Some((mut edit, request)) = self.requests.waiting.remove(&ticket) {
            edit.confirmation = Some(confirmation);
            self.publish_now();
            request.answer(self.answer_to(&edit));
        }
    }

    /// Renews the site's report for the clients that watch it.
    pub(super) fn publish_site(&mut self) {
        let revision = self.servers.handle.news.is_watched().then(|| {
            self.site
                .revision()
                .wrapping_add(self.servers.handle.library.revision())
                .wrapping_add(self.timetable_revision())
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

    /// Converts a volume command to an edit of the site where necessary. The volume commands of older releases reach only this node's
    /// station.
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
        let answer = match kind {
            SiteRequest::Show => {
                self.update_activity();
                content(json!(self.site_report()))
            }
            SiteRequest::Export => Answer::Content {
                kind: JSON,
                bytes: backup::write(self.site.document()).into_bytes(),
            },
            SiteRequest::Edit { number, edit } => return self.edit_site(number, edit, request),
            SiteRequest::Forward { .. } => {
                Answer::Refused(RequestError::Internal("the request was not forwarded"))
            }
        };
        request.answer(answer);
    }

    fn edit_site(&mut self, number: u64, edit: Edit, request: Request) {
        let rules = match &edit {
            Edit::Rename(room, name) => self.rename_in_rules(room, name.as_deref()),
            _ => None,
        };
        let prepare = |driver: &mut Self| {
            if let Edit::Import(values) = &edit {
                Timetable::check_backup(driver.site.document(), values)?;
            }
            Ok((edit, None))
        };
        if self.edit_once(number, request, prepare)
            && let Some(Err(error)) = rules.map(|edit| self.edit_timetable(edit))
        {
            self.report(&Notice::Warning(format!(
                "the timetable still has the room's old name: {error}"
            )));
        }
    }

    /// Applies the edit that `prepare` returns, unless one with this number was applied before, and answers once the site has confirmed it.
    /// Returns whether this call applied it.
    pub(super) fn edit_once(
        &mut self,
        number: u64,
        request: Request,
        prepare: impl FnOnce(&mut Self) -> Result<(Edit, Option<Edited>), RequestError>,
    ) -> bool {
        if let Some(known) = self
            .requests
            .recent
            .iter()
            .find(|known| known.number == number)
        {
            request.answer(self.answer_to(known));
            return false;
        }
        self.requests.next_ticket += 1;
        let ticket = self.requests.next_ticket;
        let now = self.now();
        let made = prepare(self).and_then(|(edit, edited)| {
            self.site.handle_edit(ticket, edit, now)?;
            Ok(edited.map(Arc::new))
        });
        let edited = match made {
            Ok(edited) => edited,
            Err(error) => {
                request.answer(Answer::Refused(error));
                return false;
            }
        };
        if self.requests.recent.len() >= MAX_REMEMBERED {
            self.requests.recent.pop_front();
        }
        let edit = Remembered {
            number,
            ticket,
            edited,
            confirmation: None,
        };
        self.requests.recent.push_back(edit.clone());
        self.requests.waiting.insert(ticket, (edit, request));
        true
    }

    fn answer_to(&self, edit: &Remembered) -> Answer {
        match (edit.confirmation, &edit.edited) {
            (None, _) => Answer::Refused(RequestError::TooManyCommands),
            (Some(confirmation), None) => confirmed(confirmation),
            (Some(confirmation), Some(edited)) => Answer::Confirmed(Box::new(Confirmed {
                edited: Arc::clone(edited),
                confirmation,
                situation: self.situation(),
            })),
        }
    }

    fn site_report(&self) -> Report {
        let session = &self.session;
        let own = self.site.presence();
        let here = (self.participant.member.network.page, own.station.as_deref());
        let handle = &self.servers.handle.library;
        let library = report::Library {
            songs: handle.catalog().len(),
            scanning: handle.is_scanning(),
            revision: handle.revision(),
        };
        let mut report = Report::new(
            &self.site.view(),
            &session.directory,
            here,
            session.target.passphrase.is_some(),
        )
        .with_music(&self.site, library);
        report.timetable = self.timetable_summary();
        report
    }
}

fn confirmed(confirmation: Confirmation) -> Answer {
    content(
        json!({ "done": true, "applied": confirmation.is_applied, "stored": confirmation.is_stored }),
    )
}
