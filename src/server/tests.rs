//! Helpers shared by the servers' tests.

use crate::api::calls::AnyCall;
use crate::api::error::RequestError;
use crate::features::announce::request::ClipCall;
use crate::features::site::request::{RoomCall, SiteCall};
use crate::features::station::request::StationCall;

/// A call as a mock node sees it.
#[derive(Debug)]
pub(super) enum MockCall {
    Station(StationCall),
    Site(SiteCall),
    Room(RoomCall),
    Clip(ClipCall),
    Other(AnyCall),
}

impl MockCall {
    pub(super) fn of(call: AnyCall) -> MockCall {
        call.into_of()
            .map(MockCall::Station)
            .or_else(|call| call.into_of().map(MockCall::Site))
            .or_else(|call| call.into_of().map(MockCall::Room))
            .or_else(|call| call.into_of().map(MockCall::Clip))
            .unwrap_or_else(MockCall::Other)
    }

    pub(super) fn refuse(self, error: RequestError) {
        match self {
            MockCall::Station(call) => call.refuse(error),
            MockCall::Site(call) => call.refuse(error),
            MockCall::Room(call) => call.refuse(error),
            MockCall::Clip(call) => call.refuse(error),
            MockCall::Other(call) => call.refuse(error),
        }
    }
}
