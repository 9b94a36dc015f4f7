//! The boundary between the timetable's service and the rest of the node.

use std::collections::VecDeque;

use super::gathering::Gathering;
use crate::api::calls::AnyCall;
use crate::api::request::{PreparedResponse, Reply};
use crate::network::http_client::Job;
use crate::network::transport::Clocks;
use crate::output::speaker::ClipPlayer;
use crate::reporting::notice::Notice;
use lanradio_core::clips::Audience;
use lanradio_core::site::Site;
use lanradio_core::station::Node;
use lanradio_core::station::planner::TimetableRequests;
use lanradio_timetable::states::Ramp;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

/// The service's settings.
pub(crate) struct Config {
    /// Another node of this process has started this one, and runs the timetable in its place.
    pub(crate) is_host: bool,
    pub(crate) has_library: bool,
    pub(crate) has_passphrase: bool,
    /// The speaker starts with the volume that it has stored, and not with that of `--volume`.
    pub(crate) restores_volume: bool,
    /// `--max-volume`, if it was given.
    pub(crate) max_volume: Option<u16>,
    /// How far `--clock` trusts the system clock; `None` leaves it to detection.
    pub(crate) clock: Option<Source>,
    /// When the process started.
    pub(crate) started: Instant,
    pub(crate) seed: u64,
}

/// The parts of the node that the service observes and acts on.
pub(crate) struct Context<'a> {
    pub(crate) site: &'a mut Site,
    pub(crate) node: &'a Node,
    pub(crate) speaker: Option<&'a mut dyn ClipPlayer>,
    pub(crate) clocks: &'a mut dyn Clocks,
    /// The room is leaving its station for another one.
    pub(crate) is_moving: bool,
    /// A resident is about to put the room's station on air from its disk.
    pub(crate) is_resuming: bool,
}

impl Context<'_> {
    pub(super) fn now(&self) -> Instant {
        self.clocks.now()
    }
}

/// What the service needs from the rest of the node.
pub(crate) enum Output {
    Notice(Notice),
    /// Publish the site's state, then answer.
    Respond(PreparedResponse),
    /// Make this request, as a client with all rights.
    Request(AnyCall),
    /// Announce this sound to these rooms.
    Announce(Audience, Vec<Vec<u8>>, Reply<()>),
    /// The same, but respond only once their sound devices have opened.
    TestSound(Audience, Vec<Vec<u8>>, Reply<()>),
    /// Set this room's volume, in per cent, with the ramp that the rule has chosen.
    Volume(u16, Option<Ramp>),
    /// Silence this room's music, until the next [`Output::FadeIn`].
    FadeOut,
    /// Raise this room's music from silence.
    FadeIn(Ramp),
    /// While leading, shuffle and trim the songs of these requests.
    Requests(TimetableRequests),
    /// Make this request to another node, and pass the result to `handle_fetched`.
    Fetch(Job),
    /// Run this on a thread.
    Gather(Box<Gathering>),
    /// The clock offer or the digest of the sounds has changed, which the beacons carry.
    Presence,
}

/// The queue into which all parts of the service put their outputs.
pub(super) type Outputs = VecDeque<Output>;

impl From<Notice> for Output {
    fn from(notice: Notice) -> Output {
        Output::Notice(notice)
    }
}
