//! Retuning of a listener to another multicast group.
//!
//! A listener moves when its chosen station is on that group, or when it has chosen none and only one station is on air.

use std::net::SocketAddr;
use std::time::Duration;

use super::Driver;
use crate::node::target::Station;
use lanradio_wire::directory::{Notice, is_same_name};

/// By then all stations have answered, and that of the default group would have been heard.
const ALL_KNOWN: Duration = Duration::from_millis(1_500);

impl Driver<'_> {
    /// Asks what is on air, if the choice depends on it: after the station of the group has had its chance.
    pub(super) fn ask_for_stations(&mut self) {
        let is_early = self.session.clock.now().since(self.session.started) < 2 * ALL_KNOWN;
        if self.session.target.station == Station::Any && is_early && self.participant.may_retune()
        {
            self.session.send_notice(&Notice::Query);
        }
    }

    /// Looks whether another group is the right one now.
    pub(super) fn retune(&mut self) {
        if !self.participant.may_retune() {
            return;
        }
        let wanted = match &self.session.target.station {
            Station::OfGroup => None,
            Station::Named(name) => self.group_of(name).map(|group| (group, name.clone())),
            Station::Any => self.choose(),
        };
        if let Some((group, name)) = wanted.filter(|(group, _)| *group != self.session.group) {
            self.console
                .note(&format!("tuning to {name} (group {group})"));
            self.session.tune(group);
            self.participant.member.engine.handle_other_group();
        }
    }

    /// What the station that is heard is listed as, if it is; none if nothing is heard.
    fn heard_name(&self) -> Option<Option<&str>> {
        let player = self
            .participant
            .member
            .engine
            .selector
            .player()
            .filter(|player| !player.is_off_air())?;
        Some(
            self.session
                .directory
                .name_of(self.session.group, player.station()),
        )
    }

    /// Where to wait for `name`; none while that is what plays, for all that is known.
    fn group_of(&self, name: &str) -> Option<SocketAddr> {
        let is_another =
            |listed: Option<&str>| listed.is_some_and(|listed| !is_same_name(listed, name));
        self.heard_name()
            .is_none_or(is_another)
            .then(|| self.session.directory.group_for(name))
    }

    fn choose(&mut self) -> Option<(SocketAddr, String)> {
        let home = self.session.config.group;
        if self.participant.has_heard() {
            // When its own music is over, a classroom does not go on with the bar's.
            let name = self
                .heard_name()
                .flatten()
                .filter(|_| self.session.group != home);
            self.session.target.station =
                name.map_or(Station::OfGroup, |name| Station::Named(name.into()));
            return None;
        }
        if self.session.clock.now().since(self.session.started) < ALL_KNOWN {
            return None;
        }
        let directory = &self.session.directory;
        match directory.choices()[..] {
            [] => {}
            [only] => return Some((directory.group_for(only), only.into())),
            ref several if several.len() > self.reported_choices => {
                self.reported_choices = several.len();
                let text = self.session.other_stations()?;
                self.session.warn(self.console, &text);
            }
            _ => {}
        }
        Some((home, "the unnamed station".into()))
    }
}
