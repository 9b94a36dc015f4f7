//! The requests about the whole site, its rooms and its speakers.

use serde::{Deserialize, Serialize};

use super::report::Report;
use crate::api::access::{Permission, Scope};
use crate::api::calls::calls;
use crate::api::request::{Done, Request};
use crate::api::role::GetRole;
pub use crate::features::library::request::GetSaved;
use crate::output::device::listing::Device;
use lanradio_core::site::{ChangeId, Edit, Guard, Move};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::{Key, Value};

calls! {
    /// A request about the whole site.
    SiteCall { GetSite, ExportSite, EditSite, GetChanges, UndoChange, JoinSite, GetSaved, GetRole }
}

calls! {
    /// A request that only a speaker's own node can answer.
    SpeakerCall { GetDevices }
}

calls! {
    /// A request about a room that needs the timetable or this node's station.
    RoomCall { ChangeVolume, MoveTemporarily, TestSound }
}

/// The rooms and stations.
#[derive(Debug)]
pub struct GetSite;

impl Request for GetSite {
    type Response = Report;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// The document's values that belong in a backup.
#[derive(Debug)]
pub struct ExportSite {
    /// Leave the radios' logins encrypted.
    pub is_sealed: bool,
}

impl Request for ExportSite {
    type Response = Vec<(Key, Value)>;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Edits the site, and responds once the edit is confirmed.
#[derive(Debug)]
pub struct EditSite {
    /// Identifies the command across retries.
    pub number: u64,
    /// The edit to make.
    pub edit: Edit,
    /// The client's conditions.
    pub guard: Guard,
}

impl Request for EditSite {
    type Response = Done;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
    const IS_GUARDED: bool = true;
    const MAY_AWAIT_DISK: bool = true;
}

impl EditSite {
    /// An edit without conditions.
    pub fn new(number: u64, edit: Edit) -> EditSite {
        let guard = Guard::default();
        EditSite {
            number,
            edit,
            guard,
        }
    }
}

/// The changes that the site remembers.
#[derive(Debug)]
pub struct GetChanges;

impl Request for GetChanges {
    type Response = RecentChanges;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The latest changes of rules, playlists, radios and settings.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RecentChanges {
    /// The changes, the latest first. Undos are not listed.
    pub changes: Vec<RecentChange>,
}

/// One edit of saved things.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RecentChange {
    /// The id by which `POST /api/v1/site/undo` takes it back.
    #[cfg_attr(test, schemars(with = "String"))]
    pub change: ChangeId,
    /// What it did, as in "deleted the playlist Morning".
    pub what: String,
    /// If it has been undone: the id of the undo. Taking that back makes the change again.
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub undone_by: Option<ChangeId>,
}

/// Takes a change back, and responds once that is confirmed.
#[derive(Debug)]
pub struct UndoChange {
    /// Identifies the command across retries.
    pub number: u64,
    /// `None` for the latest change that can be undone.
    pub change: Option<ChangeId>,
}

impl Request for UndoChange {
    type Response = Undone;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
    const MAY_AWAIT_DISK: bool = true;
}

/// The response to an undo. Its own `change` takes the undo back.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "SiteChangeUndone")
)]
pub struct Undone {
    /// The confirmation of the undo.
    #[serde(flatten)]
    pub done: Done,
    /// What the change had done, as in "deleted the playlist Morning".
    pub undone: String,
}

/// Makes this node's site join the other one on its network.
#[derive(Debug)]
pub struct JoinSite;

impl Request for JoinSite {
    type Response = Joined;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The response of a computer that has given up its site.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "SiteJoined"))]
pub struct Joined {
    /// Always true.
    pub done: bool,
    /// The name of the backup of its former site, in the folder `backups` of its state directory.
    pub backup: String,
}

/// Changes the volume of rooms as this node's station knows them, and responds once the edit is confirmed.
#[derive(Debug, Serialize, Deserialize)]
pub struct ChangeVolume {
    /// Identifies the command across retries.
    pub number: u64,
    /// The rooms to change.
    pub rooms: VolumeTarget,
    /// The change to make.
    pub change: VolumeChange,
}

/// The rooms of a [`ChangeVolume`].
#[derive(Debug, Serialize, Deserialize)]
pub enum VolumeTarget {
    /// The room of this node.
    Own,
    /// The room with this name, or with a speaker or a node of this id.
    Room(String),
    /// All rooms on this node's station.
    Station,
}

impl Request for ChangeVolume {
    type Response = Done;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Moves a room until the next boundary of the opening hours that it leaves, and responds once the edit is confirmed.
#[derive(Debug)]
pub struct MoveTemporarily {
    /// Identifies the command across retries.
    pub number: u64,
    /// The move. The node fills in its way back.
    pub wanted: Move,
}

impl Request for MoveTemporarily {
    type Response = Done;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Plays a chime in the room with this name, or on the speaker with this id. The response comes once the sound devices have opened.
#[derive(Debug)]
pub struct TestSound(pub String);

impl Request for TestSound {
    type Response = ();
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The sound devices of the speaker with this id or name, from its own computer.
#[derive(Debug)]
pub struct GetDevices(pub String);

impl Request for GetDevices {
    type Response = Devices;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The sound devices of a speaker's computer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "SoundDevices"))]
pub struct Devices {
    /// The devices that are present, apart from ALSA's default.
    pub devices: Vec<Device>,
    /// The device that the speaker is to play on, which may be unplugged; `None` for the default one.
    pub chosen: Option<String>,
    /// Whether the computer's own flag or setting decides.
    pub fixed: bool,
    /// Why the speaker's device cannot be opened, in words. It is left out unless a reason is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) failure: Option<String>,
}
