//! The requests that concern the timetable.

use super::super::Driver;
use crate::control::error::RequestError;
use crate::control::request::Request;
use crate::control::timetable::request::TimetableRequest;
use lanradio_timetable::{Edit, Effect};

#[derive(Default)]
pub(super) struct Requests;

impl Driver<'_> {
    pub(super) fn run_timetable_requests(&mut self) {}

    pub(in super::super) fn handle_timetable_request(
        &mut self,
        kind: TimetableRequest,
        request: Request,
    ) {
        match kind {
            TimetableRequest::Log { limit } => self.gather_log(limit, request),
            TimetableRequest::OwnLog { limit } => self.serve_log(limit, request),
            TimetableRequest::MayAddSound => self.may_add_sound(request),
            TimetableRequest::AddSound {
                file,
                name,
                replaces,
            } => self.add_sound(*file, name, replaces, request),
            TimetableRequest::Sound(id) => self.serve_sound(id, request),
            _ => {}
        }
    }

    /// Makes an edit for which no client waits, and renews the snapshot.
    pub(super) fn edit_timetable(&mut self, edit: Edit) -> Result<Effect, RequestError> {
        let (now, seed) = (self.now(), self.participant.member.command_number());
        let time = self
            .site_time()
            .filter(|time| time.is_trusted())
            .map(|time| time.at(now));
        let effect = edit.effect(&self.timetable.table, self.site.document(), time, seed);
        let effect = effect.map_err(|error| RequestError::Invalid(error.to_string()))?;
        self.site.handle_edit(
            0,
            lanradio_core::site::Edit::Write(effect.changes.clone()),
            now,
        )?;
        self.read_timetable();
        Ok(effect)
    }
}
