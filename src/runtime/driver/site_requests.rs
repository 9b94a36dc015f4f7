//! The requests that concern the site instead of this node's station.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::Driver;
use crate::api::access::Caller;
use crate::api::error::RequestError;
use crate::api::request::{Call, Done, Reply};
use crate::api::role::Me;
use crate::notice::Notice;
use crate::site::backup;
use crate::site::report::{self, Report};
use crate::site::request::SiteCall;
use crate::timetable::situation::{Confirmed, Edited};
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
    waiting: BTreeMap<u64, (Remembered, EditReply)>,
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

/// The way back to the client of an edit.
pub(super) enum EditReply {
    Site(Reply<Done>),
    Timetable(Reply<Confirmed>),
}

impl EditReply {
    fn refuse(self, error: RequestError) {
        match self {
            EditReply::Site(reply) => reply.refuse(error),
            EditReply::Timetable(reply) => reply.refuse(error),
        }
    }
}

impl Driver<'_> {
    pub(super) fn handle_site_request(&mut self, call: SiteCall, caller: Caller) {
        match call {
            SiteCall::GetSite(call) => {
                self.update_activity();
                call.reply.send(Ok(self.site_report()));
            }
            SiteCall::ExportSite(call) => call.respond(|_| Ok(backup::write(self.site.document()))),
            SiteCall::EditSite(Call { request, reply }) => {
                self.edit_site(request.number, request.edit, reply)
            }
            SiteCall::GetSaved(call) => call.respond(|_| Ok(self.site.saved())),
            SiteCall::GetRole(call) => call.reply.send(Ok(Me {
                role: self.role(caller),
                wish_limit: self.site.guests().wish_limit,
            })),
        }
    }

    /// Answers the edit that has waited under `ticket`.
    pub(super) fn confirm(&mut self, ticket: u64, confirmation: Confirmation) {
        let mut recent = self.requests.recent.iter_mut();
        if let Some(known) = recent.find(|known| known.ticket == ticket) {
            known.confirmation = Some(confirmation);
        }
        if let Some((mut edit, reply)) = self.requests.waiting.remove(&ticket) {
            edit.confirmation = Some(confirmation);
            self.publish_now();
            self.respond_to_edit(&edit, reply);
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

    /// Applies an edit of the site once, and responds when it is confirmed.
    pub(super) fn edit_site(&mut self, number: u64, edit: Edit, reply: Reply<Done>) {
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
        if self.edit_once(number, EditReply::Site(reply), prepare)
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
        reply: EditReply,
        prepare: impl FnOnce(&mut Self) -> Result<(Edit, Option<Edited>), RequestError>,
    ) -> bool {
        if let Some(known) = self
            .requests
            .recent
            .iter()
            .find(|known| known.number == number)
        {
            self.respond_to_edit(known, reply);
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
                reply.refuse(error);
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
        self.requests.waiting.insert(ticket, (edit, reply));
        true
    }

    fn respond_to_edit(&self, edit: &Remembered, reply: EditReply) {
        let Some(confirmation) = edit.confirmation else {
            return reply.refuse(RequestError::TooManyCommands);
        };
        match (reply, &edit.edited) {
            (EditReply::Site(reply), None) => reply.send(Ok(confirmation.into())),
            (EditReply::Timetable(reply), Some(edited)) => reply.send(Ok(Confirmed {
                edited: Arc::clone(edited),
                confirmation,
                situation: self.situation(),
            })),
            (reply, _) => reply.refuse(RequestError::Invalid(
                "this id belongs to another command; use a new random one".into(),
            )),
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
