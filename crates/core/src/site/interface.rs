//! The inputs and outputs of the site's state machine.

use std::net::SocketAddr;

use super::document::Document;
use super::journal::Write;
use super::merges::Replacement;
use super::pending::Confirmation;
use super::schema::{Flags, Settings};
use super::speaker::SpeakerConfig;
use lanradio_wire::NodeId;
use lanradio_wire::site::time::ClockOffer;
use lanradio_wire::site::{Body, Fault, Identity, Playback};

/// The initial configuration of a node's part of the site.
#[derive(Clone, Debug)]
pub struct Config {
    /// The id of this process, drawn at random.
    pub process: NodeId,
    /// Whether the node stores the document on its disk.
    pub residence: Residence,
    /// The node's own flags.
    pub flags: Flags,
    /// `None` if the node plays no sound.
    pub speaker: Option<SpeakerConfig>,
    /// The version of lanradio that it runs.
    pub version: &'static str,
    /// The seed for random delays and ids.
    pub seed: u64,
}

/// A node's use of its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Residence {
    /// It is resident, and begins by reading its file.
    Resident,
    /// It is not resident, but has stored a site for want of one. It begins by reading that file.
    WithFile,
    /// It is not resident and has no file, but could make one.
    WithoutFile,
    /// It cannot store anything.
    Diskless,
}

/// What the node is doing in its station.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    /// The TCP port of its API; 0 if other computers cannot reach it.
    pub http_port: u16,
    /// The station that the node has picked automatically; empty for the unnamed one.
    pub picked: String,
    /// What that station is doing.
    pub playback: Playback,
    /// See [`Presence::library`](lanradio_wire::site::Presence::library).
    pub library: u64,
    /// See `Presence::is_host`.
    pub is_host: bool,
    /// See `Presence::clock`.
    pub clock: ClockOffer,
    /// See `Presence::sounds`.
    pub sounds: u64,
    /// See `Presence::faults`.
    pub faults: Vec<Fault>,
    /// Its room is playing an announcement to chosen rooms, or is about to.
    pub has_announcement: bool,
    /// See `Presence::expects_leader`.
    pub expects_leader: bool,
    /// See `Presence::is_streaming`.
    pub is_streaming: bool,
}

/// Where a datagram goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// To every node of the site.
    All,
    /// To one node.
    Node(SocketAddr),
}

/// What the owner of a [`Site`](super::Site) has to do.
#[derive(Clone, Debug)]
pub enum Output {
    /// Send this by multicast and broadcast. If it `searches`, also send it to the computers that are known only by their address.
    ToGroup {
        /// The message.
        body: Body,
        /// It looks for nodes that the group does not reach.
        searches: bool,
    },
    /// Send this to one node.
    ToNode(SocketAddr, Body),
    /// Write this to the site's file.
    Write(Write),
    /// Apply these settings to the speaker.
    Settings(Settings),
    /// The edit with this ticket is confirmed, or has timed out.
    Done(u64, Confirmation),
    /// Every disk has failed before it had the edit with this ticket. The edit stays in force, and is stored once a disk works again.
    Unstored(u64),
    /// The node has given up this site for another. Write a backup of it, before the next [`Output::Write`] replaces the file.
    GivenUp(Box<Document>, Identity),
    /// A merge has overruled an edit or changed a site-wide setting. Report it to the user.
    Replaced(Replacement),
}
