//! What the services need from their computer, and what they ask it to do.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use crate::api::request::{Call, PreparedResponse};
use crate::base::storage::Storage;
use crate::features::library::link::LibraryLink;
use crate::features::library::request::Enqueue;
use crate::features::site::keeping::SiteDisk;
use crate::features::timetable::service::{Gathering, SoundEncoder};
use crate::network::http_client::Job;
use crate::output::speaker::Speaker;
use crate::reporting::notice::Notice;
use lanradio_core::station::outlet::Bridged;

/// The parts of a computer that a node starts with, besides its transport and its sources.
pub(crate) struct Parts {
    /// The computer's name.
    pub(crate) host: String,
    /// Its hardware addresses, beginning with that of the transport's interface.
    pub(crate) hardware_addresses: Vec<[u8; 6]>,
    pub(crate) speaker: Option<Box<dyn Speaker>>,
    /// `None` unless the node is resident.
    pub(crate) storage: Option<Storage>,
    /// `None` if the node cannot store its site.
    pub(crate) site_disk: Option<SiteDisk>,
    pub(crate) library: LibraryLink,
    pub(crate) sound_encoder: Box<dyn SoundEncoder>,
    pub(crate) servers: ServerState,
}

/// What the services need to know of this node's servers.
#[derive(Clone, Debug)]
pub(crate) struct ServerState {
    /// The API's port for other nodes; 0 if they cannot reach it.
    pub(crate) api_port: u16,
    /// The address of the web page.
    pub(crate) page: SocketAddr,
    /// How many requests were refused since the start, by reason.
    pub(crate) refusals: BTreeMap<&'static str, u64>,
}

/// What a request to another node is for. Requests with different purposes do not wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// The station's frames.
    Copy,
    /// The station's plan, or a proposal for it. These must not wait for a piece of music on a slow link.
    Plan,
    /// A client's request for a station. These do not wait for each other either, because any of them may be for a dead computer.
    Forward,
    /// A sound of the timetable.
    Sound,
}

/// An action for the caller to perform.
pub(crate) enum Output {
    /// Report this on the console and in the event file.
    Notice(Notice),
    /// Publish the node's state to watching clients, then answer. A client thus sees the effect of its own command.
    Respond(PreparedResponse),
    /// Make this request to another node, and pass the result to `handle_fetched`.
    Fetch(Purpose, Job),
    /// Gather the log of the bells from the other nodes.
    Gather(Box<Gathering>),
    /// Pass these songs to this process's host of the named station, and start that host if necessary.
    Host(String, Call<Enqueue>),
    /// Whether the servers admit clients without the passphrase.
    AdmitsGuests(bool),
    /// Close the ports of the web page and MPD, which the next command may want before this one has exited.
    ReleasePorts,
    /// Join the multicast groups again, and call `handle_rejoined`.
    Rejoin,
    /// Renew the membership of the groups.
    Renew,
    /// The node has moved to another station, so its relays end.
    Moved,
    /// Pass this to the other side of the bridge.
    Bridged(Bridged),
    /// Act as if Ctrl-C had been pressed.
    Interrupt,
    /// Show or hide the statistics in the status line.
    ToggleStatistics,
    /// A second has passed: show the status line, and call `handle_tick`.
    Tick,
}
