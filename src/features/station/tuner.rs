//! The choice of a listener's station, and its move to another one.
//!
//! The site or `--station` may name a station. Otherwise a listener plays the unnamed one, and borrows a named one only while that is the
//! only one on air. To move, a node leaves its station as it would at exit, and a new node takes its place in the same process.

use std::net::SocketAddr;
use std::time::Duration;

use super::participant::Participant;
use crate::network::target::Station;
use crate::network::transport::{Platform, Transport};
use crate::reporting::notice::Notice;
use lanradio_core::site::{Site, Tuning, temporary_stations};
use lanradio_wire::StationId;
use lanradio_wire::directory::{self, groups_of, is_same_name};
use lanradio_wire::time::Instant;

/// Within this time after the start, all stations have answered a query, and one on the default group would have been heard.
const DISCOVERY_TIME: Duration = Duration::from_millis(1_500);
/// A handover takes about 450 ms. A leader that has found no successor by this time leaves anyway, and its heirs take over as after a
/// crash.
const LEAVE_WITHIN: Duration = Duration::from_millis(550);
/// An unnamed station that ends this soon was only an announcement or a song, and not the building's own music.
const INTERRUPTION: Duration = Duration::from_mins(15);
/// A room that is off waits on a group of this name, which no station can have.
const NO_STATION: &str = "\0off";

/// The parts of the node that the tuner observes and steers.
pub(crate) struct Context<'a, P> {
    pub(crate) transport: &'a mut Transport<P>,
    pub(crate) participant: &'a mut Participant,
    pub(crate) site: &'a Site,
    /// A resident is about to put the room's station on air from its disk.
    pub(crate) is_resuming: bool,
}

/// The state of the choice of station.
#[derive(Debug)]
pub(crate) struct Tuner {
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
    pub(crate) fn new(default: Station) -> Tuner {
        Tuner {
            default,
            tuning: Tuning::Automatic,
            loan: None,
            moving: None,
            reported_choices: 0,
        }
    }

    pub(crate) fn is_off(&self) -> bool {
        self.tuning == Tuning::Off
    }

    pub(crate) fn is_moving(&self) -> bool {
        self.moving.is_some()
    }

    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        self.moving.as_ref().map(|(at, _)| *at)
    }

    /// Follows the site's choice of a station.
    pub(crate) fn handle_tuning(&mut self, tuning: Tuning, cx: &mut Context<'_, impl Platform>) {
        let speaker = cx.site.presence().speaker;
        let is_fixed = speaker.is_none_or(|speaker| speaker.fixed.station);
        if is_fixed || tuning == self.tuning {
            return;
        }
        let station = match &tuning {
            Tuning::Automatic => self.default.clone(),
            Tuning::Station(name) if !name.is_empty() => Station::Named(name.clone()),
            Tuning::Station(_) | Tuning::Off => Station::OfGroup,
        };
        self.tuning = tuning;
        self.loan = None;
        self.move_to(station, cx);
    }

    /// The station to move to, once the node has left its old one or has run out of time for that.
    pub(crate) fn poll_move(&mut self, has_left: bool, now: Instant) -> Option<Station> {
        let due = self.moving.take_if(|(at, _)| has_left || now >= *at);
        due.map(|(_, station)| station)
    }

    /// Takes the transport from the station `left` to the group of `station`.
    pub(crate) fn arrive(
        &self,
        left: StationId,
        station: Station,
        transport: &mut Transport<impl Platform>,
    ) {
        let now = transport.now();
        transport
            .departures
            .handle_leave(left, transport.group, now);
        let group = self.wanted_group(&station, transport);
        transport.target.station = station;
        transport.tune(group);
        transport.send_notice(&directory::Notice::Query);
    }

    /// Queries the directory during start-up, if no station was chosen and none has been heard on the default group.
    pub(crate) fn ask_for_stations(&self, cx: &mut Context<'_, impl Platform>) {
        let is_early = cx.transport.now().since(cx.transport.started) < 2 * DISCOVERY_TIME;
        if cx.transport.target.station == Station::Any && is_early && cx.participant.may_retune() {
            cx.transport.send_notice(&directory::Notice::Query);
        }
    }

    /// Checks whether the stations that are on air make another group the right one.
    pub(crate) fn handle_listings(&mut self, cx: &mut Context<'_, impl Platform>) {
        self.review_loan(cx);
        if self.is_moving() || !cx.participant.may_retune() {
            return;
        }
        let wanted = match &cx.transport.target.station {
            Station::OfGroup => None,
            Station::Named(name) => cx.group_of(name).map(|group| (group, name.clone())),
            Station::Any => self.choose(cx),
        };
        // The node has heard nothing that it wants on its group, so it has nothing to hand over.
        if let Some((group, name)) = wanted.filter(|(group, _)| *group != cx.transport.group) {
            cx.participant.member.note(format!("joining {name}"));
            cx.transport.tune(group);
            cx.participant.member.engine.handle_other_group();
        }
    }

    fn review_loan(&mut self, cx: &mut Context<'_, impl Platform>) {
        let directory = &cx.transport.directory;
        let now = cx.transport.now();
        let (station, loan) = match (&self.loan, directory.listing_of("")) {
            (Some(Loan::Playing), Some(_)) => {
                let name = cx.transport.target.station.name().unwrap_or_default();
                (
                    Station::Any,
                    Loan::Interrupted(name.into(), now + INTERRUPTION),
                )
            }
            (Some(Loan::Interrupted(name, until)), None)
                if now < *until
                    && cx.participant.has_music_run_out()
                    && directory.listing_of(name).is_some() =>
            {
                (Station::Named(name.clone()), Loan::Playing)
            }
            _ => return,
        };
        self.move_to(station, cx);
        self.loan = Some(loan);
    }

    fn move_to(&mut self, station: Station, cx: &mut Context<'_, impl Platform>) {
        let name = station.name().unwrap_or_default();
        cx.participant
            .member
            .notify(Notice::Tuned((!self.is_off()).then(|| name.into())));
        if let Some((_, destination)) = &mut self.moving {
            *destination = station;
        } else if self.wanted_group(&station, cx.transport) == cx.transport.group {
            cx.transport.target.station = station;
        } else {
            let now = cx.transport.now();
            self.moving = Some((now + LEAVE_WITHIN, station));
            cx.participant.handle_move(now);
        }
    }

    fn wanted_group(&self, station: &Station, transport: &Transport<impl Platform>) -> SocketAddr {
        let home = transport.config.group;
        match station.name() {
            _ if self.is_off() => groups_of(NO_STATION, home).next().unwrap_or(home),
            Some(name) => transport.directory.group_for(name),
            None => home,
        }
    }

    /// Picks a station for a listener that was given none. Returns its group and its name for the console.
    fn choose(&mut self, cx: &mut Context<'_, impl Platform>) -> Option<(SocketAddr, String)> {
        let home = cx.transport.config.group;
        if cx.participant.has_heard() {
            // Stick to the station that was heard, so that a classroom does not switch to the bar's music when its own ends.
            let name = cx
                .heard_name()
                .flatten()
                .filter(|_| cx.transport.group != home);
            cx.transport.target.station =
                name.map_or(Station::OfGroup, |name| Station::Named(name.into()));
            if cx.transport.group != home {
                self.loan = Some(Loan::Playing);
            }
            return None;
        }
        if cx.transport.now().since(cx.transport.started) < DISCOVERY_TIME || cx.is_resuming {
            return None;
        }
        let directory = &cx.transport.directory;
        // Music that somebody has started for one room is not meant for all.
        let hosts = cx.site.neighbours().filter(|node| node.presence.is_host);
        let hosted = hosts.filter_map(|node| node.presence.station.as_deref());
        let temporary = temporary_stations(cx.site.document()).map(|(name, _)| name);
        let reserved: Vec<_> = hosted.chain(temporary).collect();
        let mut choices = directory.choices();
        choices.retain(|name| !reserved.iter().any(|other| is_same_name(other, name)));
        match choices[..] {
            [] => {}
            [only] => return Some((directory.group_for(only), only.into())),
            ref several if several.len() > self.reported_choices => {
                self.reported_choices = several.len();
                let text = cx.transport.other_stations()?;
                cx.participant.member.warn(text);
            }
            _ => {}
        }
        Some((home, "the main station".into()))
    }
}

impl<P: Platform> Context<'_, P> {
    /// The listed name of the station that is heard. The outer `None` means that nothing is heard, and the inner that the station is not
    /// listed.
    fn heard_name(&self) -> Option<Option<&str>> {
        let player = self.participant.member.engine.selector().player();
        let player = player.filter(|player| !player.is_off_air())?;
        Some(
            self.transport
                .directory
                .name_of(self.transport.group, player.station()),
        )
    }

    /// The group on which to wait for `name`. `None` while a station is heard that is not known to have another name.
    fn group_of(&self, name: &str) -> Option<SocketAddr> {
        let is_another =
            |listed: Option<&str>| listed.is_some_and(|listed| !is_same_name(listed, name));
        self.heard_name()
            .is_none_or(is_another)
            .then(|| self.transport.directory.group_for(name))
    }
}
