//! The wiring of the list of problems: every service contributes what it finds wrong.

use jiff::Timestamp;

use super::Services;
use crate::base::debug::{Flaw, has_flaw};
use crate::features::problems::Inputs;
use crate::features::site::problems::overruled_edit;
use crate::features::station::room;
use crate::network::transport::Platform;

impl<P: Platform> Services<P> {
    /// Collects this node's symptoms. Call it once a second.
    pub(super) fn check_health(&mut self) {
        let now = self.now();
        let is_playing = room::is_station_playing(&self.site);
        let engine = &mut self.participant.member.engine;
        room::review_absences(engine.attendance_mut(), &self.site);
        let mut symptoms = self.participant.symptoms(is_playing, &self.site);
        let attempts = self.transport.connections.take();
        symptoms.extend(self.problems.check_connections(attempts, &self.site, now));
        symptoms.extend(self.resident.symptoms(now));
        symptoms.extend(self.library.check_shares(now));
        symptoms.extend(self.with_timetable(|timetable, cx| timetable.symptoms(cx)));
        symptoms.extend(self.loudspeaker.symptom());
        symptoms.extend(overruled_edit(&self.site));
        symptoms.extend(self.site_service.keeper.symptoms(&self.site, now));
        symptoms.extend(self.transport.other_protocols.symptoms());
        if !has_flaw(Flaw::FaultsStayUnreported) {
            self.problems.handle_symptoms(symptoms, now);
        }
    }

    /// Whether this node is a resident that cannot store its files.
    pub(crate) fn has_disk_failure(&self) -> bool {
        self.resident.disk_failure(self.now()).is_some()
    }

    /// Compiles the list of problems if it may have changed, and reports its changes.
    pub(super) fn review_problems(&mut self) {
        let revision = self.site_revision();
        if !self.problems.is_review_due(revision, self.now()) {
            return;
        }
        let (timetable, has_unchecked_music) = self.with_timetable(|timetable, cx| {
            (timetable.conditions(cx), timetable.has_unchecked_music(cx))
        });
        let (now, wall_us) = self.transport.system.now_with_wall_us();
        let time_us = self.site.time_us().unwrap_or(wall_us);
        self.problems.review(Inputs {
            site: &self.site,
            library: self.library.handle(),
            timetable,
            has_unchecked_music,
            media_port: self.transport.group.port(),
            revision,
            time: Timestamp::from_microsecond(time_us as i64).unwrap_or_default(),
            now,
        });
        while let Some(notice) = self.problems.poll_notice() {
            self.report(notice);
        }
    }
}
