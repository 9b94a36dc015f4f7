//! The commands that concern the whole site.

use serde::{Deserialize, Serialize};

use super::rooms::VALUES;
use super::{apply, station_name};
use crate::api::command::{Command, Context, Group, Ignored, commands};
use crate::api::error::RequestError;
use crate::api::http::response::HttpResult;
use crate::api::request::Done;
use crate::features::site::request::EditSite;
use lanradio_core::site::{Edit, GuestMode};

/// They apply to all rooms anyway, and until they are changed again.
const OPTIONS: Group = Group {
    ignored: &[
        VALUES,
        Ignored::Any(&["all"]),
        Ignored::If("off", false),
        Ignored::If("temporary", false),
    ],
    ..Group::ORDINARY
};

commands! {
    OPTIONS;
    "/api/v1/site/name" => NameSite,
    "/api/v1/site/max-volume" => SetMaxVolume,
    "/api/v1/site/crossfade" => SetCrossfade,
    "/api/v1/site/guests" => SetGuests,
    "/api/v1/site/wish-limit" => SetWishLimit,
    "/api/v1/site/networks" => SetGuestNetworks,
    "/api/v1/site/unicast" => SetUnicast,
    "/api/v1/site/remove-station" => RemoveStation,
    "/api/v1/site/sign-out" => SignOut,
}

/// Name the site.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct NameSite {
    /// The new name. Without it, the site has no name.
    pub(crate) name: Option<String>,
}

impl Command for NameSite {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::SiteName(self.name)).await
    }
}

/// Set or remove the volume limit.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetMaxVolume {
    /// The limit for all rooms, from 0 to 200. It is 100 at first. Without it, the limit is lifted.
    #[cfg_attr(test, schemars(range(max = lanradio_wire::room::MAX_VOLUME)))]
    pub(crate) percent: Option<u16>,
}

impl Command for SetMaxVolume {
    type Request = EditSite;
    type Response = Done;
    const REFUSED: &[&str] = &["limit", "by", "on", "muted"];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::MaxVolume(self.percent)).await
    }
}

/// Let each song fade into the next.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetCrossfade {
    /// By how much songs overlap, up to 10,000. It is 0 at first, which means no crossfade.
    #[cfg_attr(test, schemars(range(max = lanradio_core::site::MAX_CROSSFADE_MS)))]
    pub(crate) crossfade_ms: u16,
}

impl Command for SetCrossfade {
    type Request = EditSite;
    type Response = Done;
    const REFUSED: &[&str] = &["on"];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::Crossfade(self.crossfade_ms)).await
    }
}

/// Treat clients that are not staff as guests.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetGuests {
    /// Whether to turn the setting on.
    pub(crate) on: bool,
    /// Whether guests may also upload songs. By default they may.
    pub(crate) uploads: Option<bool>,
}

impl SetGuests {
    /// What guests may do afterwards.
    pub(crate) fn mode(&self) -> GuestMode {
        match (self.on, self.uploads) {
            (false, _) => GuestMode::Off,
            (true, Some(false)) => GuestMode::Wishes,
            (true, _) => GuestMode::WishesAndUploads,
        }
    }
}

impl Command for SetGuests {
    type Request = EditSite;
    type Response = Done;
    const REFUSED: &[&str] = &["limit"];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::Guests(self.mode())).await
    }
}

/// Limit the waiting wishes of each guest.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetWishLimit {
    /// How many wishes of one guest can wait in a queue, from 1 to 100.
    pub(crate) limit: u16,
}

impl Command for SetWishLimit {
    type Request = EditSite;
    type Response = Done;
    const REFUSED: &[&str] = &["on"];
    const IGNORED: &[Ignored] = &[Ignored::If("on", true)];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::WishLimit(self.limit)).await
    }
}

/// Name further networks for guests.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetGuestNetworks {
    /// Up to 10 networks, such as `10.88.0.0/24`. They replace the present ones, so an empty list removes all.
    pub(crate) networks: Vec<String>,
}

impl Command for SetGuestNetworks {
    type Request = EditSite;
    type Response = Done;
    const REFUSED: &[&str] = &["on"];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        let networks: Result<_, String> = self.networks.iter().map(|text| text.parse()).collect();
        let networks = networks.map_err(RequestError::Invalid)?;
        apply(&cx, Edit::GuestNetworks(networks)).await
    }
}

/// Make new stations send only by unicast.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetUnicast {
    /// Whether to turn the setting on.
    pub(crate) on: bool,
}

impl Command for SetUnicast {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::Unicast(self.on)).await
    }
}

/// Sign a browser out of the web page, at every address.
///
/// The site lists the id in `signed_out`, and a page that finds its own there forgets the password. The password itself stays valid.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SignOut {
    /// The id that the page has stored with its password: 16 hexadecimal digits.
    pub(crate) sign_in: String,
}

impl Command for SignOut {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        let sign_in = u64::from_str_radix(&self.sign_in, 16)
            .map_err(|_| RequestError::Invalid("use 16 hexadecimal digits for sign_in".into()))?;
        apply(&cx, Edit::SignOut(sign_in)).await
    }
}

/// Remove an unused station.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RemoveStation {
    /// The station's name.
    pub(crate) station: String,
}

impl Command for RemoveStation {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::RemoveStation(station_name(self.station))).await
    }
}
