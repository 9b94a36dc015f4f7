//! This node as a room of its site: the settings that the site gives it, and what it tells the site about its station.

use std::net::SocketAddr;

use serde_json::json;

use super::member::Member;
use super::request::{ChangeVolume, PlanVolumes, StationCall};
use crate::features::site::settings::{SettingFields, summary};
use crate::output::speaker::Speaker;
use crate::reporting::notice::Notice;
use lanradio_core::site::{Edit, Settings, Site};
use lanradio_core::station::Node;
use lanradio_sys::host;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::Volume;
use lanradio_wire::site::{Playback, Presence};

/// The settings that were last applied to the node and its speaker.
#[derive(Default)]
pub(crate) struct RoomSettings(Option<Settings>);

impl RoomSettings {
    /// The current settings; `None` before the site has given any.
    pub(crate) fn current(&self) -> Option<&Settings> {
        self.0.as_ref()
    }

    /// Records a volume that was changed through the station.
    pub(crate) fn handle_volume(&mut self, volume: Volume) {
        if let Some(settings) = &mut self.0 {
            settings.speaker.volume = volume;
        }
    }

    /// The current settings with another volume, within the room's limit.
    pub(crate) fn with_volume(&self, percent: u16) -> Option<Settings> {
        let mut settings = self.0.clone()?;
        settings.speaker.volume.percent = percent.min(settings.speaker.max_volume);
        Some(settings)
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
        engine.change_volume(wanted.volume, wanted.max_volume);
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

/// The edit of the site that has to replace a volume command, if any. Volume commands reach only this node's station, and only while that
/// is on air.
pub(crate) fn volume_edit(call: &StationCall, node: &Node, site: &Site) -> Option<Edit> {
    match call {
        StationCall::ChangeVolume(call) => {
            let ChangeVolume { room, change, .. } = &call.request;
            let name = room.as_ref()?;
            let view = site.view();
            let room = view.find_room(name).ok()?;
            // The station's roster still lists a room for a moment after it has been moved.
            let station = site.presence().station.as_deref();
            let has_left = room.main().node.is_some()
                && !station.is_some_and(|station| room.main().is_on(station));
            (room.speakers.len() > 1 || has_left || node.room_called(name).is_none())
                .then(|| Edit::Volume(name.clone(), *change))
        }
        StationCall::PlanVolumes(call) if node.followed_term().is_none() => {
            let PlanVolumes { change, .. } = call.request;
            Some(Edit::Volumes(
                Some(site.presence().station.clone()?),
                change,
            ))
        }
        _ => None,
    }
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

/// Whether a running speaker is tuned to this node's station.
pub(crate) fn has_tuned_room(site: &Site) -> bool {
    let own = site.presence();
    let is_here = |station: &str| {
        own.station
            .as_deref()
            .is_some_and(|own| is_same_name(own, station))
    };
    let mut nodes = site.neighbours().map(|node| &node.presence).chain([own]);
    nodes.any(|node| node.speaker.is_some() && node.station.as_deref().is_some_and(is_here))
}
