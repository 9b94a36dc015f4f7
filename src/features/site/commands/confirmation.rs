//! The line with which a command confirms an edit of the site.

use crate::features::site::routes::options::{
    NameSite, RemoveStation, SetCrossfade, SetGuestNetworks, SetGuests, SetMaxVolume, SetUnicast,
    SetWishLimit,
};
use crate::features::site::routes::rooms::{RemoveRoom, RenameRoom, SetSleepTimer, Tune};
use lanradio_core::site::{GuestMode, OFF};

/// A command that can say what it did.
pub(crate) trait Confirm {
    /// The line for the user, once the command has succeeded.
    fn confirmation(&self) -> String;
}

impl Confirm for Tune {
    fn confirmation(&self) -> String {
        let room = &self.room;
        match self.station.as_deref() {
            None => format!("turned {room} off"),
            Some("") => format!("moved {room} to the main station"),
            Some(station) => format!("moved {room} to the station {station}"),
        }
    }
}

impl Confirm for SetSleepTimer {
    fn confirmation(&self) -> String {
        match self.after.as_str() {
            OFF => format!("{} is awake, and has no sleep timer", self.room),
            after => format!("{} goes to sleep in {after}", self.room),
        }
    }
}

impl Confirm for RenameRoom {
    fn confirmation(&self) -> String {
        match &self.name {
            Some(name) => format!("renamed {} to {name}", self.room),
            None => format!("named {} after its computer again", self.room),
        }
    }
}

impl Confirm for RemoveRoom {
    fn confirmation(&self) -> String {
        format!("removed the room {}", self.room)
    }
}

impl Confirm for RemoveStation {
    fn confirmation(&self) -> String {
        format!("removed the station {}", self.station)
    }
}

impl Confirm for NameSite {
    fn confirmation(&self) -> String {
        match &self.name {
            Some(name) => format!("named the site {name}"),
            None => "removed the site's name".into(),
        }
    }
}

impl Confirm for SetMaxVolume {
    fn confirmation(&self) -> String {
        match self.percent {
            Some(percent) => format!("limited the volume to {percent} %"),
            None => "removed the volume limit".into(),
        }
    }
}

impl Confirm for SetGuests {
    fn confirmation(&self) -> String {
        let state = match self.mode() {
            GuestMode::Off => "off",
            GuestMode::Wishes => "on: they can search and wish for songs",
            GuestMode::WishesAndUploads => "on: they can search, wish for songs and upload them",
        };
        format!("turned guests {state}")
    }
}

impl Confirm for SetGuestNetworks {
    fn confirmation(&self) -> String {
        if self.networks.is_empty() {
            "removed the guest networks".into()
        } else {
            format!("set the guest networks to {}", self.networks.join(", "))
        }
    }
}

impl Confirm for SetUnicast {
    fn confirmation(&self) -> String {
        let state = if self.on { "on" } else { "off" };
        format!("turned separate streams {state} for new stations")
    }
}

impl Confirm for SetCrossfade {
    fn confirmation(&self) -> String {
        match self.crossfade_ms {
            0 => "turned the crossfade off".into(),
            ms => format!("set the crossfade to {} s", f64::from(ms) / 1e3),
        }
    }
}

impl Confirm for SetWishLimit {
    fn confirmation(&self) -> String {
        let limit = self.limit;
        format!("set the limit of waiting wishes to {limit} for each guest")
    }
}
