//! The requests about a node's own station, and their responses.

use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::api::access::{Permission, Scope};
use crate::api::calls::calls;
use crate::api::json_list::JsonList;
use crate::api::request::{Done, Request};
use crate::features::station::news::{Queue, Rooms};
use crate::features::station::songs::Selection;
use crate::sources::upload::uploads::Upload;
use lanradio_catalog::SongId;
use lanradio_core::station::replication::PlanRequest;
use lanradio_media::picture::Picture;
use lanradio_wire::asset::Asset;
use lanradio_wire::command::Change;
use lanradio_wire::{PlanDigest, Slot, StationId, TrackId};

/// An Opus packet of 20 ms of stereo, with CELT's silence flag set.
pub const SILENT_PACKET: [u8; 3] = [0xFC, 0xFF, 0xFE];

/// The furthest seek: a year, as on the command line and in MPD. Nodes drop commands that go far beyond it.
pub(crate) const MAX_SEEK_MS: u64 = 366 * 24 * 3_600_000;

calls! {
    /// A request about this node's station.
    StationCall {
        GetStatus, GetProgramme, GetQueue, ListQueue, GetAnnouncements, GetRooms, GetArtwork, GetMetrics, GetPlan, GetFrames,
        GetFile, GetOnAir, Propose, ChangeQueue, MayUpload, MayAnnounce, AddUpload, Dismiss, Stop,
    }
}

/// The station, its nodes and its upcoming songs.
#[derive(Debug)]
pub struct GetStatus {
    /// The most upcoming songs to list.
    pub limit: Option<usize>,
}

impl Request for GetStatus {
    type Response = JsonList;
    const PERMISSION: Permission = Permission::Read;
}

/// The scheduled and waiting songs, for `GET /programme`.
#[derive(Debug)]
pub struct GetProgramme;

impl Request for GetProgramme {
    type Response = JsonList;
    const PERMISSION: Permission = Permission::Read;
}

/// A snapshot of the queue. A node that lacks a part of it refuses.
#[derive(Debug)]
pub struct GetQueue;

impl Request for GetQueue {
    type Response = Queue;
    const PERMISSION: Permission = Permission::Read;
}

/// A part of the queue, as `GET /api/v1/queue` lists it.
#[derive(Debug, Serialize, Deserialize)]
pub struct ListQueue(pub Selection);

impl Request for ListQueue {
    type Response = JsonList;
    const PERMISSION: Permission = Permission::Read;
}

/// The ids of the announcements that are playing or waiting, in order.
#[derive(Debug)]
pub struct GetAnnouncements;

impl Request for GetAnnouncements {
    type Response = Vec<TrackId>;
    const PERMISSION: Permission = Permission::Read;
}

/// The station's computers and their volumes.
#[derive(Debug)]
pub struct GetRooms;

impl Request for GetRooms {
    type Response = Rooms;
    const PERMISSION: Permission = Permission::Read;
}

/// The artwork of a song in the queue, by the id of the song or of the picture.
#[derive(Debug)]
pub struct GetArtwork(pub TrackId);

/// Where the artwork of a song in the queue is.
#[derive(Debug)]
pub enum ArtworkAt {
    /// It has travelled with the song.
    Here(Picture),
    /// It belongs to this song of the library.
    Library(SongId),
}

impl Request for GetArtwork {
    type Response = ArtworkAt;
    const PERMISSION: Permission = Permission::Read;
}

/// The node's figures, in Prometheus's text format.
#[derive(Debug)]
pub struct GetMetrics;

impl Request for GetMetrics {
    type Response = String;
    const PERMISSION: Permission = Permission::Read;
}

/// A plan, in the format that nodes exchange.
#[derive(Debug)]
pub struct GetPlan(pub PlanRequest);

impl Request for GetPlan {
    type Response = Vec<u8>;
    const PERMISSION: Permission = Permission::Read;
}

/// A run of a track's frames.
#[derive(Debug)]
pub struct GetFrames {
    /// The packets to read.
    pub asset: Asset,
    /// The index of the first frame.
    pub from: u64,
    /// The id is that of an encoding. Otherwise the id of audio may also name a song, which stands for its current encoding.
    pub is_exact: bool,
    /// The approximate size of the response. The node has a limit of its own.
    pub bytes: usize,
}

impl Request for GetFrames {
    type Response = FrameRun;
    const PERMISSION: Permission = Permission::Read;
}

/// The response to [`GetFrames`].
#[derive(Debug)]
pub struct FrameRun {
    /// The frames, encoded as blocks.
    pub bytes: Vec<u8>,
    /// The index of the frame after the last one in `bytes`.
    pub next: u64,
    /// Whether the track ends here.
    pub is_last: bool,
}

/// The parts of a complete track, from which the server assembles a file.
#[derive(Debug)]
pub struct GetFile(pub TrackId);

impl Request for GetFile {
    type Response = TrackFile;
    const PERMISSION: Permission = Permission::Read;
}

/// The response to [`GetFile`].
#[derive(Debug)]
pub struct TrackFile {
    /// The track's title.
    pub title: String,
    /// The track's artist; may be empty.
    pub artist: String,
    /// Its packets, in order.
    pub parts: Vec<(Asset, Range<u64>)>,
}

/// The frames on air, for a stream or the web page. The response is `None` while the node receives no station.
#[derive(Clone, Copy, Debug, Default)]
pub struct GetOnAir {
    /// The first slot. If it is none, belongs to another station or is too far from the present, the response starts at the slot that is
    /// playing.
    pub from: Option<(StationId, Slot)>,
    /// How many slots beyond the playing one to include, as far as their frames are known.
    pub ahead: u64,
    /// The notice of a cut that the client needs, if it plays in sync.
    pub notice: Duration,
}

impl Request for GetOnAir {
    type Response = Option<OnAir>;
    const PERMISSION: Permission = Permission::Read;
}

/// A run of consecutive frames on air.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnAir {
    /// The station that the frames belong to.
    pub station: StationId,
    /// The playout position: the station clock minus the buffer, in microseconds.
    pub heard_us: i64,
    /// The plan's digest. Frames that were fetched ahead of time stay valid while it is unchanged.
    pub plan: PlanDigest,
    /// The slot of the first packet.
    pub first: Slot,
    /// One packet for each slot.
    pub packets: Vec<Vec<u8>>,
    /// The title and artist of these frames; none if the request was for frames ahead of time.
    pub title: Option<(String, String)>,
}

/// Another node proposes changes to the queue.
#[derive(Debug)]
pub struct Propose {
    /// The proposal.
    pub bytes: Vec<u8>,
}

impl Request for Propose {
    type Response = ();
    const PERMISSION: Permission = Permission::Propose;
}

/// Changes the queue or its playback.
#[derive(Debug, Serialize, Deserialize)]
pub struct ChangeQueue {
    /// Identifies the command across retries.
    pub number: u64,
    /// The change to make.
    pub change: Change,
}

impl Request for ChangeQueue {
    type Response = Done;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Checks whether a song would be accepted, before its file is received.
#[derive(Debug)]
pub struct MayUpload;

impl Request for MayUpload {
    type Response = ();
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// Checks whether the client may announce, before the recording is received.
#[derive(Debug)]
pub struct MayAnnounce;

impl Request for MayAnnounce {
    type Response = ();
    const PERMISSION: Permission = Permission::Control;
}

/// Hands over a song or an announcement. The upload itself reports the result.
///
/// [`MayUpload`] or [`MayAnnounce`] has checked the client before the file was received. Its role may have changed since, and decides now.
#[derive(Debug)]
pub struct AddUpload(pub Box<Upload>);

impl Request for AddUpload {
    type Response = ();
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// Removes the named listener from the list of missing ones, or all of them. The response is their names.
#[derive(Debug)]
pub struct Dismiss(pub Option<String>);

impl Request for Dismiss {
    type Response = Vec<String>;
    const PERMISSION: Permission = Permission::Control;
}

/// Ends the music in every room.
#[derive(Debug)]
pub struct Stop;

impl Request for Stop {
    type Response = ();
    const PERMISSION: Permission = Permission::Stop;
}
