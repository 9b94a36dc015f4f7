//! Whether the station has music for the room, as the sleep timer needs to know it.

use super::Participant;
use crate::features::site::sleep::Music;
use crate::features::station::room::playback;
use lanradio_core::site::Site;
use lanradio_core::station::directory::Directory;
use lanradio_wire::directory::song::Current;
use lanradio_wire::site::Playback;

impl Participant {
    /// What the room's station is doing. An announcement alone is no music.
    pub(crate) fn music(&self, directory: &Directory, site: &Site) -> Music {
        let station = site.presence().station.as_deref();
        let listed = station.and_then(|name| directory.get_by_name(name));
        let has_song = listed.is_some_and(|listed| matches!(listed.current().0, Current::Song(_)));
        let node = self.member.engine.node();
        let is_paused_elsewhere = || {
            let mut others = site.neighbours().map(|other| &other.presence);
            others.any(|other| {
                other.station.as_deref() == station && other.playback == Playback::Paused
            })
        };
        // Only a standby knows of a pause itself. The others cannot tell it from a station that waits for a listener.
        let is_paused = node.plan().queue().is_paused_by_user()
            || !node.config().standby && is_paused_elsewhere();
        if is_paused {
            Music::Paused
        } else if has_song && playback(node) == Playback::Playing {
            Music::Playing
        } else if self.has_music_ended() {
            Music::Ended
        } else {
            Music::Missing
        }
    }
}
