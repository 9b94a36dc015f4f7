//! The table of all requests, grouped by the part of the node that handles them.
//!
//! A request that is missing here cannot be sent, and one that its part does not handle fails to compile.

use super::request::{
    AddClip, AddUpload, CancelClips, ChangeQueue, ChangeVolume, Dismiss, GetAnnouncements,
    GetCover, GetFile, GetFrames, GetMetrics, GetOnAir, GetPlan, GetProgramme, GetQueue, GetRooms,
    GetStatus, MayAnnounce, MayUpload, PlanVolumes, Propose, Stop,
};
use super::site::request::{
    EditSite, ExportSite, ForwardCommand, ForwardQuery, GetRole, GetSaved, GetSite,
};
use super::timetable::request::{
    AddSound, EditTimetable, GetLog, GetOwnLog, GetSituation, GetSound, GetTimetable, MayAddSound,
    SetTime, TryRule,
};
use crate::api::access::{Caller, Permission, Scope};
use crate::api::error::RequestError;
use crate::api::request::{Call, Request};
use crate::library::request::{Enqueue, EnqueueAt, Undo};

/// A call on its way to the node's thread.
#[derive(Debug)]
pub struct Envelope {
    /// The client.
    pub caller: Caller,
    /// Its request.
    pub call: AnyCall,
}

/// Defines one enum for each group, with a variant for each of its requests, and [`AnyCall`] with a variant for each group.
macro_rules! calls {
    ($($(#[$doc:meta])* $group:ident($group_call:ident) { $($request:ident),+ $(,)? })+) => {
        /// A call of any request.
        #[derive(Debug)]
        pub enum AnyCall {
            $($(#[$doc])* $group($group_call),)+
        }

        impl AnyCall {
            /// The permission that the request needs.
            pub fn permission(&self) -> Permission {
                match self {
                    $($(AnyCall::$group($group_call::$request(_)) => $request::PERMISSION,)+)+
                }
            }

            /// How far the request reaches.
            pub fn scope(&self) -> Scope {
                match self {
                    $($(AnyCall::$group($group_call::$request(_)) => $request::SCOPE,)+)+
                }
            }

            /// Responds with an error.
            pub fn refuse(self, error: RequestError) {
                match self {
                    $(AnyCall::$group(call) => call.refuse(error),)+
                }
            }
        }

        $(
            $(#[$doc])*
            #[derive(Debug)]
            #[allow(missing_docs, reason = "each variant is named after its request")]
            pub enum $group_call {
                $($request(Call<$request>),)+
            }

            impl $group_call {
                /// Responds with an error.
                pub fn refuse(self, error: RequestError) {
                    match self {
                        $($group_call::$request(call) => call.reply.refuse(error),)+
                    }
                }
            }

            $(
                impl From<Call<$request>> for $group_call {
                    fn from(call: Call<$request>) -> $group_call {
                        $group_call::$request(call)
                    }
                }

                impl From<Call<$request>> for AnyCall {
                    fn from(call: Call<$request>) -> AnyCall {
                        AnyCall::$group(call.into())
                    }
                }
            )+
        )+
    };
}

calls! {
    /// A request about this node's station.
    Station(StationCall) {
        GetStatus, GetProgramme, GetQueue, GetAnnouncements, GetRooms, GetCover, GetMetrics, GetPlan, GetFrames, GetFile, GetOnAir,
        Propose, ChangeQueue, ChangeVolume, PlanVolumes, MayUpload, MayAnnounce, AddUpload, Dismiss, Stop,
    }
    /// A request to add songs from the library to this node's station.
    Pick(PickCall) { Enqueue, Undo }
    /// A request about announcements to chosen rooms.
    Clip(ClipCall) { AddClip, CancelClips }
    /// A request for a station that the client names.
    Forward(ForwardCall) { ForwardQuery, ForwardCommand, EnqueueAt }
    /// A request about the whole site.
    Site(SiteCall) { GetSite, ExportSite, EditSite, GetSaved, GetRole }
    /// A request about the timetable.
    Timetable(TimetableCall) {
        GetSituation, GetTimetable, EditTimetable, TryRule, SetTime, GetLog, GetOwnLog, MayAddSound, AddSound, GetSound,
    }
}
