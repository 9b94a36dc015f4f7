//! The wiring of the room's sleep timer and fades.

use super::Services;
use crate::features::site::sleep::Music;
use crate::features::station::room;
use crate::network::transport::Platform;
use lanradio_timetable::states::Ramp;
use lanradio_wire::directory::song::Current;
use lanradio_wire::site::Playback;

impl<P: Platform> Services<P> {
    /// Runs the sleep timer, and gives the speaker its levels.
    pub(super) fn run_fades(&mut self) {
        if self.speaker.is_some() {
            let (music, now) = (self.station_music(), self.now());
            let fade = self.sleep_timer.advance(&mut self.site, music, now);
            self.fades.set_asleep(fade, now);
            self.apply_levels();
        }
    }

    pub(super) fn apply_levels(&mut self) {
        let now = self.now();
        self.fades_due_at = self.fades.next_change(now);
        if let Some(speaker) = &mut self.speaker {
            speaker.set_levels(self.fades.levels(speaker.has_clip(), now));
        }
    }

    /// Gives the room the volume of a rule. A room without music takes it at once, or music that starts now would begin at the old volume.
    pub(super) fn apply_volume_rule(&mut self, percent: u16, ramp: Option<Ramp>) {
        let now = self.now();
        let own = self.site.presence();
        let ramp = ramp.or(self.is_audible().then_some(Ramp::SHORT));
        let limit = own.speaker.map_or(percent, |speaker| speaker.max_volume);
        self.fades.handle_rule(percent.min(limit), ramp, now);
        self.site.handle_volume_rule(percent);
    }

    /// Whether the room is playing music.
    pub(super) fn is_audible(&self) -> bool {
        self.site.presence().playback == Playback::Playing && !self.fades.is_asleep(self.now())
    }

    /// What the room's station is doing. An announcement alone is no music.
    fn station_music(&self) -> Music {
        let station = self.site.presence().station.as_deref();
        let listed = station.and_then(|name| self.transport.directory.get_by_name(name));
        let has_song = listed.is_some_and(|listed| matches!(listed.current().0, Current::Song(_)));
        let node = self.participant.member.engine.node();
        let is_paused_elsewhere = || {
            let mut others = self.site.neighbours().map(|other| &other.presence);
            others.any(|other| {
                other.station.as_deref() == station && other.playback == Playback::Paused
            })
        };
        // Only a standby knows of a pause itself. The others cannot tell it from a station that waits for a listener.
        let is_paused = node.plan().queue().is_paused_by_user()
            || !self.config.standby && is_paused_elsewhere();
        if self.tuner.is_moving() {
            Music::Changing
        } else if !is_paused && has_song && room::playback(node) == Playback::Playing {
            Music::Playing
        } else if is_paused {
            Music::Paused
        } else if self.participant.has_music_ended() {
            Music::Ended
        } else {
            Music::Missing
        }
    }
}
