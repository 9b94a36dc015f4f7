//! The timetable's part in the site's rooms and stations: temporary moves, the stations that rules need, the next sound, and the test sound.

use std::time::Duration;

use jiff::Timestamp;

use super::room_trials::room_rules;
use super::{Context, TimetableService};
use crate::api::error::RequestError;
use crate::api::request::Call;
use crate::features::site::report::Report;
use crate::features::site::report::timetable::Hours;
use crate::features::site::request::TestSound;
use crate::features::timetable::report::Summary;
use crate::features::timetable::situation::zone_of;
use lanradio_core::site::{Site, View, WayBack};
use lanradio_timetable::clock::SiteTime;
use lanradio_timetable::{Action, Edge, Rule, states};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::time::Instant;

/// The built-in sound with which a loudspeaker is tested.
const TEST_SOUND: &str = "chime";

impl TimetableService {
    /// The way back for a room that is moved temporarily now; `None` if it leaves no opening hours.
    ///
    /// # Errors
    /// If there is no such room, or this node is a host, which has no clock.
    pub(crate) fn way_back(
        &mut self,
        room: &str,
        site: &Site,
        now: Instant,
    ) -> Result<Option<WayBack>, RequestError> {
        if self.config.is_host {
            return Err(RequestError::NoTimetable);
        }
        self.read_table(site);
        let view = site.view();
        let home = view.find_room(room)?.main().home.as_deref();
        let time = self.trusted_time(now);
        Ok(home.and_then(|home| states::way_back(&self.table, site.document(), home, time)))
    }

    /// Adds the timetable's part to the site's report, which was made from `view`.
    pub(crate) fn complete_report(
        &self,
        report: &mut Report,
        view: &View,
        site: &Site,
        now: Instant,
    ) {
        report.timetable = Summary::new(&self.table, self.digest, self.clock.source());
        let time = self.trusted_time(now);
        // A rule's station is shown as open only until its last room returns.
        let mut leaving = Vec::new();
        for (room, known) in report.rooms.iter_mut().zip(&view.rooms) {
            let main = known.main();
            let home = main.home.as_deref().filter(|_| main.is_away);
            let home = home.filter(|home| states::has_opening_hours(&self.table, home, time));
            let returns_at = if main.is_lent {
                time.and_then(|time| room_rules(&self.table, main).returns_at(time))
            } else {
                home.and_then(|home| self.states.hours(home, site)?.until)
            };
            room.temporary = returns_at.is_some() || home.is_some();
            room.returns_at = returns_at.map(|at| self.in_site_zone(at));
            leaving.extend(returns_at.filter(|_| main.is_lent).map(|at| (main, at)));
        }
        report.add_hours(|station| {
            let here = leaving.iter().filter(|(speaker, _)| speaker.is_on(station));
            self.hours(station, here.map(|(_, at)| *at).max(), site)
        });
    }

    /// The opening hours of a station, whose rooms may all have left at `left_at`.
    fn hours(&self, station: &str, left_at: Option<Timestamp>, site: &Site) -> Option<Hours> {
        let hours = self.states.hours(station, site)?;
        let rule = hours.open.and_then(|(id, _)| self.table.rule(id));
        let until = hours.until.into_iter().chain(left_at).min();
        Some(Hours {
            rule: rule.map(|rule| rule.id.to_string()),
            music: rule.and_then(Rule::music).map(Into::into),
            playing: hours.has_rules_music,
            until: until.map(|at| self.in_site_zone(at)),
        })
    }

    fn in_site_zone(&self, at: Timestamp) -> String {
        let offset = zone_of(&self.table).to_offset(at);
        at.display_with_offset(offset).to_string()
    }

    /// Tells the timetable that somebody has started music on this node's station.
    pub(crate) fn handle_started(&mut self, now: Instant) {
        self.states.handle_started(now);
    }

    /// Whether any rule names this station, even a disabled one.
    pub(crate) fn names_station(&self, station: &str) -> bool {
        let mut named = self
            .table
            .rules
            .iter()
            .filter_map(|rule| rule.station.as_deref());
        named.any(|name| is_same_name(name, station))
    }

    /// Whether this node sounds an alarm, or is about to.
    pub(crate) fn is_alert(&self) -> bool {
        self.alarm.is_alert()
    }

    /// When a rule next makes this room sound, if that is `within` this time. At volume 0, only a rule with a volume can.
    pub(crate) fn next_sound(
        &self,
        site: &Site,
        within: Duration,
        now: Instant,
    ) -> Option<Instant> {
        let time = self.clock.time().filter(SiteTime::is_trusted)?;
        let room = site.presence();
        let speaker = room.speaker.filter(|speaker| !speaker.volume.is_muted)?;
        let is_turned_down = speaker.volume.percent == 0;
        let view = site.view();
        let own = view.find_room(&speaker.id.to_string()).ok();
        let home = own.and_then(|own| own.main().home.as_deref());
        let matters = |rule: &Rule| {
            let addresses = |station| rule.addresses(&room.name, speaker.id, station);
            // A room that was moved temporarily returns when its home's music starts.
            let returns = matches!(rule.action, Action::Play { .. }) && addresses(home);
            let can_sound = if is_turned_down {
                rule.volume().is_some()
            } else {
                !matches!(rule.action, Action::Volume(_))
            };
            can_sound && (addresses(room.station.as_deref()) || returns)
        };
        let mut due = self
            .table
            .between(time.at(now), time.at(now + within), matters);
        let next = due.find(|one| {
            // The end of a span at volume 0 restores the volume from before.
            let is_quiet_span = is_turned_down && one.rule.volume() == Some(0);
            (one.edge == Edge::End) == is_quiet_span
        })?;
        Some(time.local(next.at))
    }

    /// Plays the test sound, as soon as it is encoded.
    pub(crate) fn handle_test_sound(&mut self, call: Call<TestSound>, cx: &Context<'_>) {
        if self.config.is_host {
            return call.reply.refuse(RequestError::NoTimetable);
        }
        match self.sounds.prepare(TEST_SOUND) {
            Ok(()) => self.trials.handle_test_sound(call, TEST_SOUND, cx.now()),
            Err(error) => call.reply.refuse(RequestError::System(error.to_string())),
        }
    }
}
