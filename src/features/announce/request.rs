//! The requests about announcements to chosen rooms.

use crate::api::access::Permission;
use crate::api::calls::calls;
use crate::api::request::Request;
use crate::sources::upload::uploads::Upload;
use lanradio_core::clips::Address;
use lanradio_wire::TrackId;

calls! {
    /// A request about announcements to chosen rooms.
    ClipCall { AddClip, CancelClips }
}

/// Plays an uploaded recording in chosen rooms. The upload reports its own progress.
#[derive(Debug)]
pub struct AddClip {
    /// The recording.
    pub upload: Box<Upload>,
    /// The rooms.
    pub address: Address,
}

impl Request for AddClip {
    type Response = ();
    const PERMISSION: Permission = Permission::Control;
}

/// Cancels one announcement to chosen rooms, or all. The response is how many were cancelled.
#[derive(Debug)]
pub struct CancelClips(pub Option<TrackId>);

impl Request for CancelClips {
    type Response = usize;
    const PERMISSION: Permission = Permission::Control;
}
