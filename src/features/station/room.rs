//! This node as a room of its site: the settings that the site gives it, and what it tells the site about its station.

use std::cell::LazyCell;
use std::net::SocketAddr;

use serde_json::json;

use super::member::Member;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::features::site::request::VolumeTarget;
use crate::features::site::settings::{SettingFields, summary};
use crate::output::speaker::Speaker;
use crate::reporting::notice::Notice;
use lanradio_core::site::{Edit, Settings, Site};
use lanradio_core::station::Node;
use lanradio_core::station::attendance::Attendance;
use lanradio_core::wording::Wording;
use lanradio_sys::host;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::{Playback, Presence};

/// The settings that were last applied to the node and its speaker.
#[derive(Default)]
pub(crate) struct RoomSettings(Option<Settings>);

impl RoomSettings {
    /// The current settings; `None` before the site has given any.
    pub(crate) fn current(&self) -> Option<&Settings> {
        self.0.as_ref()
    }

    /// Gives the node and the speaker their settings, and reports what has changed.
    pub(crate) fn apply(
        &mut self,
        settings: &Settings,
        member: &mut Member,
        speaker: &mut Option<Box<dyn Speaker>>,
    ) {
        let before = self.0.replace(settings.clone());
        let wanted = settings.speaker;
        let engine = &mut member.engine;
        let has_new_volume = engine
            .node()
            .volume()
            .is_some_and(|was| was != wanted.volume);
        engine.set_speaker(wanted.id);
        engine.set_volume(wanted.volume);
        engine.selector_mut().set_delay(wanted.delay_us);
        if settings.name != engine.node().config().name {
            engine.set_name(&host::node_name(&settings.name));
        }
        let has_new_delay = before
            .as_ref()
            .is_some_and(|before| before.speaker.delay_us != wanted.delay_us);
        if let Some(speaker) = speaker {
            speaker.set_room(settings);
            if has_new_volume {
                speaker.set_volume(wanted.volume);
            }
            if has_new_delay {
                speaker.realign();
            }
        }
        if has_new_volume {
            member.notify(Notice::Volume(wanted.volume));
        }
        let differs = |before: Settings| {
            before.name != settings.name || !before.room.is_equivalent(&settings.room)
        };
        if before.is_some_and(differs) {
            member.notify(Notice::Speaker {
                name: settings.name.clone(),
                summary: summary(&settings.room),
                fields: json!(SettingFields(settings.room.clone())),
            });
        }
    }
}

/// The edit of the site that changes the volume of these rooms.
///
/// # Errors
/// If they are given as a computer that plays no sound, or as the station of a room that is off.
pub(crate) fn volume_edit(
    rooms: VolumeTarget,
    change: VolumeChange,
    node: &Node,
    site: &Site,
) -> Result<Edit, RequestError> {
    let speaker = match rooms {
        VolumeTarget::Station => {
            let station = site.presence().station.clone();
            return Ok(Edit::Volumes(
                Some(station.ok_or(RequestError::NoRooms)?),
                change,
            ));
        }
        VolumeTarget::Own => node.speaker(),
        VolumeTarget::Room(room) => {
            let own = (node.config().node, &node.config().name, node.speaker());
            let peers = node.roster().peers();
            let mut nodes = peers
                .map(|(id, peer)| (id, &peer.name, peer.speaker))
                .chain([own]);
            let is_room = site.view().find_rooms(&room).is_ok();
            match nodes.find(|(id, name, _)| id.to_string() == room || is_same_name(name, &room)) {
                Some((.., speaker)) if !is_room => speaker,
                _ => return Ok(Edit::Volume(room, change)),
            }
        }
    };
    let speaker = speaker.ok_or(RequestError::NotARoom)?;
    if site.view().find_rooms(&speaker.to_string()).is_err() {
        let why = Wording::with_command(
            "that room is not part of this computer's site; use its own computer",
            ", or see lanradio site join",
        );
        return Err(RequestError::new(ErrorCode::NoSuchRoom, why));
    }
    Ok(Edit::Volume(speaker.to_string(), change))
}

/// Brings the station's list of missing listeners up to date with the site: it gives them their present names, and drops those that have
/// been removed or replaced, or are running on another station.
pub(crate) fn review_absences(attendance: &mut Attendance, site: &Site) {
    let view = LazyCell::new(|| site.view());
    let station = site.presence().station.as_deref().unwrap_or_default();
    attendance.retain_missing(|absence| {
        let Some(id) = absence.speaker else {
            return true;
        };
        let Some(speaker) = view.speakers().find(|speaker| speaker.info.id == id) else {
            return !site.is_removed(id);
        };
        absence.name.clone_from(&speaker.name);
        speaker.is_on(station) || !speaker.is_online()
    });
}

/// The address of the leader that the node follows, unless that is behind a bridge.
pub(crate) fn leader_in_site(node: &Node) -> Option<SocketAddr> {
    let (id, addr) = node.leader()?;
    (id != node.config().node && !node.is_behind_bridge()).then_some(addr)
}

/// What the node's station is doing.
pub(crate) fn playback(node: &Node) -> Playback {
    match node.followed_term() {
        None => Playback::Waiting,
        Some(_) if node.plan().queue().is_paused() => Playback::Paused,
        Some(_) => Playback::Playing,
    }
}

/// Whether the nodes of this node's station, as far as it hears them, say that the station is playing.
pub(crate) fn is_station_playing(site: &Site) -> bool {
    let own = site.presence();
    let Some(station) = &own.station else {
        return false;
    };
    let is_here = |node: &&Presence| {
        let name = node.station.as_deref();
        name.is_some_and(|name| is_same_name(name, station))
    };
    let nodes = site.neighbours().map(|node| &node.presence).chain([own]);
    // Not every node knows of a pause, so one that does prevails.
    nodes.filter(is_here).map(|node| node.playback).max() == Some(Playback::Playing)
}
