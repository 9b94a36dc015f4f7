//! The requests about the timetable, and their responses.

use std::net::IpAddr;
use std::sync::Arc;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::report::Log;
use super::situation::{Confirmed, Situation};
use crate::api::access::{Permission, Scope};
use crate::api::calls::calls;
use crate::api::request::Request;
use crate::features::library::request::Added;
use crate::sources::upload::spool::Spool;
use lanradio_core::site::{ChangeId, Guard};
use lanradio_core::wording::Wording;
use lanradio_timetable::bells::Entry;
use lanradio_timetable::sounds::Recording;
use lanradio_timetable::{Edit, Rule, RuleId, SoundId, Timetable};

calls! {
    /// A request about the timetable.
    TimetableCall {
        GetSituation, GetTimetable, EditTimetable, CheckMusic, TryRule, SetTime, GetLog, GetOwnLog, MayAddSound, AddSound, GetSound,
        GetRecordings, RestoreSounds,
    }
}

/// The largest sound file that the command line sends: a minute of uncompressed sound at a high resolution.
pub(crate) const MAX_SOUND_FILE_BYTES: usize = 64 << 20;

/// The timetable, with the state that determines whether it works.
#[derive(Debug)]
pub struct GetSituation;

impl Request for GetSituation {
    type Response = Situation;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// The timetable itself, and the site's time if that can be trusted.
#[derive(Debug)]
pub struct GetTimetable;

impl Request for GetTimetable {
    type Response = (Arc<Timetable>, Option<Timestamp>);
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// Edits the timetable, and responds once the edit is confirmed.
#[derive(Debug)]
pub struct EditTimetable {
    /// Identifies the command across retries.
    pub number: u64,
    /// The edit to make.
    pub edit: Box<Edit>,
    /// The client's conditions.
    pub guard: Guard,
}

impl Request for EditTimetable {
    type Response = Confirmed;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
    const IS_GUARDED: bool = true;
    const MAY_AWAIT_DISK: bool = true;
}

/// Checks the music of rules as adding them would. The response is the warnings.
#[derive(Debug)]
pub struct CheckMusic(pub Vec<Rule>);

impl Request for CheckMusic {
    type Response = Vec<String>;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Carries out a rule now.
#[derive(Debug)]
pub struct TryRule {
    /// Identifies the command across retries.
    pub number: u64,
    /// The rule.
    pub rule: RuleId,
    /// The waiting wishes stay in the queue.
    pub keep_wishes: bool,
}

impl Request for TryRule {
    type Response = Trial;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The response to [`TryRule`].
#[derive(Debug)]
pub enum Trial {
    /// The bell is ringing.
    Bell {
        /// The rooms in which it rings.
        rooms: Vec<String>,
        /// Sentences about the addressed rooms in which it does not.
        warnings: Vec<Wording>,
    },
    /// The music has replaced the queue.
    Music(Added),
    /// The volume has been set.
    Volume,
}

/// Sets the site's time.
#[derive(Debug)]
pub struct SetTime {
    /// The new time.
    pub time: Timestamp,
    /// The client's address; `None` if it is on this computer.
    pub client: Option<IpAddr>,
}

/// The response to [`SetTime`].
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct TimeSet {
    /// Always true.
    pub(crate) done: bool,
    /// Sentences about the site's clocks.
    #[serde(flatten, with = "crate::api::warnings")]
    #[cfg_attr(test, schemars(with = "crate::api::warnings::Warnings"))]
    pub(crate) warnings: Vec<Wording>,
    /// Whether lanradio runs on the client's computer, and does not trust that computer's clock.
    pub(crate) client_clock_untrusted: bool,
}

impl Request for SetTime {
    type Response = TimeSet;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The latest bells of all rooms, as the API shows them.
#[derive(Debug)]
pub struct GetLog {
    /// The most bells to list.
    pub limit: usize,
}

impl Request for GetLog {
    type Response = Log;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// The latest bells of this node alone, for another node that is collecting the log.
#[derive(Debug)]
pub struct GetOwnLog {
    /// The most bells to list.
    pub limit: usize,
}

impl Request for GetOwnLog {
    type Response = OwnLog;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// The response to [`GetOwnLog`].
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct OwnLog {
    /// The bells, newest first.
    #[cfg_attr(test, schemars(with = "Vec<crate::api::schema::BellEntry>"))]
    pub entries: Vec<Entry>,
    /// Whether the room has yet to add the bells that it missed while it was down.
    pub catching_up: bool,
}

/// Checks whether a sound would be accepted, before its file is received.
#[derive(Debug)]
pub struct MayAddSound;

impl Request for MayAddSound {
    type Response = ();
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Stores a sound, and responds once it would survive the loss of this node.
#[derive(Debug)]
pub struct AddSound {
    /// The uploaded file.
    pub file: Box<Spool>,
    /// The sound's name.
    pub name: String,
    /// Whether it replaces an existing sound with that name.
    pub replaces: bool,
    /// The conditions of the edit that lists it.
    pub guard: Guard,
}

impl Request for AddSound {
    type Response = AddedSound;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
    const MAY_AWAIT_DISK: bool = true;
}

/// The response to [`AddSound`].
#[derive(Debug, Serialize, serde::Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct AddedSound {
    /// The name under which the timetable lists the sound.
    pub name: String,
    /// Its length.
    pub duration_ms: u64,
    /// The id by which `POST /api/v1/site/undo` takes the change back; `None` if the timetable had this sound already.
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub change: Option<ChangeId>,
}

/// The file of a sound, for another node.
#[derive(Debug)]
pub struct GetSound(pub SoundId);

impl Request for GetSound {
    type Response = Vec<u8>;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// The names of the timetable's sounds, each with this node's copy if it has one.
#[derive(Debug)]
pub struct GetRecordings;

impl Request for GetRecordings {
    type Response = Vec<(String, Option<Recording>)>;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Stores the sounds of a backup that has just been restored, and responds once they would survive the loss of this node.
#[derive(Debug)]
pub struct RestoreSounds(pub Vec<Recording>);

impl Request for RestoreSounds {
    /// The names of the sounds that this node could not write to its disk.
    type Response = Vec<String>;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
    const MAY_AWAIT_DISK: bool = true;
}
