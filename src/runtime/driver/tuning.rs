//! The choice of a listener's station, and its move to another one.
//!
//! The site or `--station` may name a station. Otherwise a listener plays the unnamed one, and borrows a named one only while that is the
//! only one on air. To move, a node leaves its station as it would at exit, and a new node takes its place in the same process.

use std::net::SocketAddr;
use std::time::Duration;

use super::Driver;
use super::config::new_member;
use crate::error::AppError;
use crate::network::target::Station;
use crate::notice::Notice;
use lanradio_core::site::Tuning;
use lanradio_sys::random;
use lanradio_wire::NodeId;
use lanradio_wire::directory::{self, groups_of, is_same_name};
use lanradio_wire::time::Instant;

/// Within this time after the start, all stations have answered a query, and one on the default group would have been heard.
const DISCOVERY_TIME: Duration = Duration::from_millis(1_500);
/// A handover takes about 450 ms. A leader that has found no successor by this time leaves anyway, and its heirs take over as after a
/// crash.
const LEAVE_WITHIN: Duration = Duration::from_millis(550);
/// An unnamed station that ends this soon was only an announcement or a song, and not the building's own music.
const INTERRUPTION: Duration = Duration::from_secs(15 * 60);
/// A room that is off waits on a group of this name, which no station can have.
const NO_STATION: &str = "\0off";

/// The state of the choice of station.
#[derive(Debug)]
pub(super) struct Tuner {
    /// The station that the command line selects.
    default: Station,
    /// The station that the site assigns.
    tuning: Tuning,
    /// `None` unless the room has picked a named station by itself.
    loan: Option<Loan>,
    /// The deadline for leaving the current station, and the station to move to. Until then, the node still uses the old station's name.
    moving: Option<(Instant, Station)>,
    /// How many stations the user was last asked to choose from.
    reported_choices: usize,
}

/// A named station that a room has picked because no other was on air.
#[derive(Debug)]
enum Loan {
    /// The room plays it, until the unnamed station is on air.
    Playing,
    /// The room has left it for the unnamed station, and returns if that ends by itself before this time.
    Interrupted(String, Instant),
}

impl Tuner {
    pub(super) fn new(default: Station) -> Tuner {
        Tuner {
            default,
            tuning: Tuning::Automatic,
            loan: None,
            moving: None,
            reported_choices: 0,
        }
    }

    pub(super) fn is_off(&self) -> bool {
        self.tuning == Tuning::Off
    }

    pub(super) fn is_moving(&self) -> bool {
        self.moving.is_some()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.moving.as_ref().map(|(at, _)| *at)
    }
}

impl Driver<'_> {
    /// Follows the site's choice of a station.
    pub(super) fn tune(&mut self, tuning: Tuning) {
        let is_fixed = self
            .site
            .presence()
            .speaker
            .is_none_or(|speaker| speaker.fixed.station);
        if is_fixed || tuning == self.tuner.tuning {
            return;
        }
        let station = match &tuning {
            Tuning::Automatic => self.tuner.default.clone(),
            Tuning::Station(name) if !name.is_empty() => Station::Named(name.clone()),
            Tuning::Station(_) | Tuning::Off => Station::OfGroup,
        };
        self.tuner.tuning = tuning;
        self.tuner.loan = None;
        self.move_to(station);
    }

    /// Replaces the node once it has left its station.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub(super) fn complete_move(&mut self) -> Result<(), AppError> {
        let now = self.now();
        let has_left = self.participant.is_done();
        let due = self.tuner.moving.take_if(|(at, _)| has_left || now >= *at);
        let is_running = || !self.is_asked_to_stop() && !self.participant.has_failed();
        let Some((_, station)) = due.filter(|_| is_running()) else {
            return Ok(());
        };
        self.leave_station(false);
        self.relays.clear();
        self.advertiser.forget_station();
        let left = self.participant.member.engine.node.config().station;
        self.session
            .departures
            .handle_leave(left, self.session.group, now);
        let group = self.wanted_group(&station);
        self.session.target.station = station;
        self.session.node = NodeId::current(random::node_id()?);
        self.session.tune(group);
        self.session.send_notice(&directory::Notice::Query);

        let mut config = self.config.clone();
        config.player.take_if(|_| self.tuner.is_off());
        let member = new_member(&self.session, &self.servers, &config, false)?;
        self.participant.restart(member, self.session.clock.now());
        if let Some(speaker) = &mut self.speaker {
            speaker.restart()?;
        }
        self.refresh();
        if let Some(settings) = self.link.settings.clone() {
            self.apply(settings);
        }
        self.update_activity();
        Ok(())
    }

    /// Queries the directory during start-up, if no station was chosen and none has been heard on the default group.
    pub(super) fn ask_for_stations(&mut self) {
        let is_early = self.now().since(self.session.started) < 2 * DISCOVERY_TIME;
        if self.session.target.station == Station::Any && is_early && self.participant.may_retune()
        {
            self.session.send_notice(&directory::Notice::Query);
        }
    }

    /// Checks whether the stations that are on air make another group the right one.
    pub(super) fn retune(&mut self) {
        self.review_loan();
        if self.tuner.is_moving() || !self.participant.may_retune() {
            return;
        }
        let wanted = match &self.session.target.station {
            Station::OfGroup => None,
            Station::Named(name) => self.group_of(name).map(|group| (group, name.clone())),
            Station::Any => self.choose(),
        };
        // The node has heard nothing that it wants on its group, so it has nothing to hand over.
        if let Some((group, name)) = wanted.filter(|(group, _)| *group != self.session.group) {
            self.console
                .note(&format!("tuning to {name} (group {group})"));
            self.session.tune(group);
            self.participant.member.engine.handle_other_group();
        }
    }

    fn review_loan(&mut self) {
        let directory = &self.session.directory;
        let now = self.now();
        let (station, loan) = match (&self.tuner.loan, directory.listing_of("")) {
            (Some(Loan::Playing), Some(_)) => {
                let name = self.session.target.station.name().unwrap_or_default();
                (
                    Station::Any,
                    Loan::Interrupted(name.into(), now + INTERRUPTION),
                )
            }
            (Some(Loan::Interrupted(name, until)), None)
                if now < *until
                    && self.participant.has_music_run_out()
                    && directory.listing_of(name).is_some() =>
            {
                (Station::Named(name.clone()), Loan::Playing)
            }
            _ => return,
        };
        self.move_to(station);
        self.tuner.loan = Some(loan);
    }

    fn move_to(&mut self, station: Station) {
        let name = station.name().unwrap_or_default();
        self.report(&Notice::Tuned((!self.tuner.is_off()).then(|| name.into())));
        if let Some((_, destination)) = &mut self.tuner.moving {
            *destination = station;
        } else if self.wanted_group(&station) == self.session.group {
            self.session.target.station = station;
        } else {
            let now = self.now();
            self.tuner.moving = Some((now + LEAVE_WITHIN, station));
            self.participant.handle_move(now);
        }
    }

    fn wanted_group(&self, station: &Station) -> SocketAddr {
        let home = self.session.config.group;
        match station.name() {
            _ if self.tuner.is_off() => groups_of(NO_STATION, home).next().unwrap_or(home),
            Some(name) => self.session.directory.group_for(name),
            None => home,
        }
    }

    /// The listed name of the station that is heard. The outer `None` means that nothing is heard, and the inner that the station is not
    /// listed.
    fn heard_name(&self) -> Option<Option<&str>> {
        let player = self.participant.member.engine.selector.player();
        let player = player.filter(|player| !player.is_off_air())?;
        Some(
            self.session
                .directory
                .name_of(self.session.group, player.station()),
        )
    }

    /// The group on which to wait for `name`. `None` while a station is heard that is not known to have another name.
    fn group_of(&self, name: &str) -> Option<SocketAddr> {
        let is_another =
            |listed: Option<&str>| listed.is_some_and(|listed| !is_same_name(listed, name));
        self.heard_name()
            .is_none_or(is_another)
            .then(|| self.session.directory.group_for(name))
    }

    /// Picks a station for a listener that was given none. Returns its group and its name for the console.
    fn choose(&mut self) -> Option<(SocketAddr, String)> {
        let home = self.session.config.group;
        if self.participant.has_heard() {
            // Stick to the station that was heard, so that a classroom does not switch to the bar's music when its own ends.
            let name = self
                .heard_name()
                .flatten()
                .filter(|_| self.session.group != home);
            self.session.target.station =
                name.map_or(Station::OfGroup, |name| Station::Named(name.into()));
            if self.session.group != home {
                self.tuner.loan = Some(Loan::Playing);
            }
            return None;
        }
        if self.now().since(self.session.started) < DISCOVERY_TIME || self.residence.is_resuming() {
            return None;
        }
        let directory = &self.session.directory;
        // Music that somebody has started for one room is not meant for all.
        let hosts = self.site.neighbours().filter(|node| node.presence.is_host);
        let hosted: Vec<_> = hosts
            .filter_map(|node| node.presence.station.as_deref())
            .collect();
        let mut choices = directory.choices();
        choices.retain(|name| !hosted.iter().any(|hosted| is_same_name(hosted, name)));
        match choices[..] {
            [] => {}
            [only] => return Some((directory.group_for(only), only.into())),
            ref several if several.len() > self.tuner.reported_choices => {
                self.tuner.reported_choices = several.len();
                let text = self.session.other_stations()?;
                self.session.warn(self.console, &text);
            }
            _ => {}
        }
        Some((home, "the unnamed station".into()))
    }
}
