//! This node's loudspeaker, with what decides how loud it plays: the room's settings, its fades, its sleep timer and its amplifier.
//!
//! A node that plays no sound has one too, without a [`Speaker`], because the site gives every node a name and settings.

use std::collections::VecDeque;

use super::member::Member;
use super::room::RoomSettings;
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::base::error::AppError;
use crate::features::site::request::Devices;
use crate::features::site::sleep::SleepTimer;
use crate::output::amplifier::Amplifier;
use crate::output::fades::Fades;
use crate::output::speaker::{ClipPlayer, Speaker, SpeakerState};
use crate::reporting::notice::{DeviceNews, Notice};
use lanradio_core::playout::player::Player;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_core::site::{Settings, Site, Symptom};
use lanradio_timetable::states::Ramp;
use lanradio_wire::site::Playback;
use lanradio_wire::time::Instant;

/// The sound output of one node. It outlasts a move to another station.
pub(crate) struct Loudspeaker {
    /// `None` without `--amplifier`.
    pub(crate) amplifier: Option<Amplifier>,
    speaker: Option<Box<dyn Speaker>>,
    settings: RoomSettings,
    sleep_timer: SleepTimer,
    fades: Fades,
    /// When the speaker next needs new levels.
    fades_due_at: Option<Instant>,
    /// The latest change of the speaker's sound device.
    device_news: Option<DeviceNews>,
    notices: VecDeque<Notice>,
}

/// The sounds that the speaker does not hold yet.
#[derive(Clone, Copy)]
pub(crate) struct Expected {
    /// An announcement is arriving.
    pub(crate) has_clip: bool,
    pub(crate) has_alarm: bool,
}

impl Loudspeaker {
    /// Creates a loudspeaker that has no settings yet.
    pub(crate) fn new(speaker: Option<Box<dyn Speaker>>, amplifier: Option<Amplifier>) -> Self {
        Loudspeaker {
            amplifier,
            speaker,
            settings: RoomSettings::default(),
            sleep_timer: SleepTimer::default(),
            fades: Fades::default(),
            fades_due_at: None,
            device_news: None,
            notices: VecDeque::new(),
        }
    }

    /// The speaker, if this node plays sound.
    pub(crate) fn speaker(&mut self) -> Option<&mut (dyn Speaker + 'static)> {
        self.speaker.as_deref_mut()
    }

    /// The speaker as a player of clips.
    pub(crate) fn clip_player(&mut self) -> Option<&mut dyn ClipPlayer> {
        self.speaker().map(|speaker| speaker as &mut dyn ClipPlayer)
    }

    /// The speaker's health, if this node plays sound.
    pub(crate) fn state(&self) -> Option<SpeakerState> {
        self.speaker.as_ref().map(|speaker| speaker.state())
    }

    /// Whether the pipe for the audio was closed, which stops the command as Ctrl-C does.
    pub(crate) fn is_closed(&self) -> bool {
        self.speaker.as_ref().is_some_and(|one| one.is_closed())
    }

    /// Whether there is an amplifier that has yet to be switched on.
    pub(crate) fn is_amplifier_off(&self) -> bool {
        self.amplifier.as_ref().is_some_and(|one| !one.is_on())
    }

    /// What is wrong with the amplifier.
    pub(crate) fn symptom(&self) -> Option<Symptom> {
        self.amplifier.as_ref().and_then(Amplifier::symptom)
    }

    /// The current settings; `None` before the site has given any.
    pub(crate) fn settings(&self) -> Option<&Settings> {
        self.settings.current()
    }

    /// Gives the node and the speaker their settings.
    pub(crate) fn handle_settings(
        &mut self,
        settings: &Settings,
        member: &mut Member,
        now: Instant,
    ) {
        self.fades.handle_volume(settings.speaker.volume.percent);
        self.apply_levels(now);
        self.settings.apply(settings, member, &mut self.speaker);
    }

    /// Gives the room the volume of a rule. A room without music takes it at once, or music that starts now would begin at the old volume.
    pub(crate) fn handle_volume_rule(
        &mut self,
        percent: u16,
        ramp: Option<Ramp>,
        site: &mut Site,
        now: Instant,
    ) {
        let ramp = ramp.or(self.is_audible(site, now).then_some(Ramp::SHORT));
        let speaker = site.presence().speaker;
        let limit = speaker.map_or(percent, |speaker| speaker.max_volume);
        self.fades.handle_rule(percent.min(limit), ramp, now);
        site.handle_volume_rule(percent);
    }

    /// Fades the music out, because a rule ends it in this room.
    pub(crate) fn fade_out(&mut self, now: Instant) {
        self.fades.fade_out(now);
    }

    /// Fades the music in, because a rule starts it in this room.
    pub(crate) fn fade_in(&mut self, ramp: Ramp, site: &Site, now: Instant) {
        self.fades.fade_in(ramp, self.is_audible(site, now), now);
    }

    /// Runs the sleep timer, and gives the speaker its levels.
    pub(crate) fn run_fades(&mut self, site: &mut Site, now: Instant) {
        if self.speaker.is_some() {
            let fade = self.sleep_timer.advance(site, now);
            self.fades.set_asleep(fade, now);
            self.apply_levels(now);
        }
    }

    /// Switches the amplifier if that is due. Call it after the turn's music, clips and alarm.
    pub(crate) fn run_amplifier(
        &mut self,
        expected: Expected,
        member: &mut Member,
        site: &Site,
        now: Instant,
    ) {
        let has_sound = self.amplifier.is_some()
            && self.has_sound(expected, member.engine.selector(), site, now);
        let Some(amplifier) = &mut self.amplifier else {
            return;
        };
        if has_sound {
            amplifier.handle_sound(now);
        }
        member.engine.set_amplifier_off(!amplifier.is_on());
        self.notices.extend(amplifier.handle_timeout(now));
    }

    /// Exchanges the turn's news with the speaker. Call it after all of the player's decisions.
    pub(crate) fn follow(&mut self, selector: &mut StationSelector) {
        let Some(speaker) = &mut self.speaker else {
            return;
        };
        while let Some(notice) = speaker.poll_notice() {
            if let Notice::Device { news, .. } = &notice {
                self.device_news = Some(news.clone());
            }
            self.notices.push_back(notice);
        }
        speaker.follow(selector);
    }

    /// Responds with the speaker's sound devices. `fixed` is true if a flag has chosen the device.
    pub(crate) fn list_devices(&mut self, fixed: bool, reply: Reply<Devices>) {
        let Some((speaker, settings)) = self.speaker.as_mut().zip(self.settings.current()) else {
            return reply.refuse(RequestError::Internal("this computer has no speaker"));
        };
        let chosen = settings.room.device().map(Into::into);
        let is_current = |news: &&DeviceNews| {
            speaker.state().is_silent && settings.room.device().is_none_or(|id| id == news.name)
        };
        let news = self.device_news.as_ref().filter(is_current);
        let failure = news.and_then(|news| news.reason.clone());
        speaker.list_devices(reply.map(move |devices| Devices {
            devices,
            chosen,
            fixed,
            failure,
        }));
    }

    /// Waits for the output's writer, and then switches the amplifier off.
    ///
    /// # Errors
    /// If a recording is incomplete.
    pub(crate) fn close(&mut self) -> Result<(), AppError> {
        let finished = self.speaker.take().map(|speaker| speaker.finish());
        let (has_failed, warning) = finished.unwrap_or_default();
        self.notices.extend(warning.map(Notice::Warning));
        self.notices
            .extend(self.amplifier.take().and_then(Amplifier::finish));
        if has_failed {
            Err(AppError::Files(
                "the recording is incomplete, see above".into(),
            ))
        } else {
            Ok(())
        }
    }

    /// The next change of the sound device or the amplifier.
    pub(crate) fn poll_notice(&mut self) -> Option<Notice> {
        self.notices.pop_front()
    }

    /// When the fades or the speaker next need a turn.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let speaker = self.speaker.as_ref().and_then(|one| one.poll_timeout());
        [self.fades_due_at, speaker].into_iter().flatten().min()
    }

    fn apply_levels(&mut self, now: Instant) {
        self.fades_due_at = self.fades.next_change(now);
        if let Some(speaker) = &mut self.speaker {
            speaker.set_levels(self.fades.levels(speaker.has_clip(), now));
        }
    }

    /// Whether the room is playing music.
    fn is_audible(&self, site: &Site, now: Instant) -> bool {
        site.presence().playback == Playback::Playing && !self.fades.is_asleep(now)
    }

    /// Whether the room is sounding, or holds sound that is due soon. The sound device does not count, because it may get its power from
    /// the amplifier.
    fn has_sound(
        &self,
        expected: Expected,
        selector: &StationSelector,
        site: &Site,
        now: Instant,
    ) -> bool {
        let has_frames = |player: &Player| !player.is_resting() && player.buffered_frames() > 0;
        let has_music =
            selector.player().is_some_and(has_frames) || !selector.foreign().held().is_zero();
        let has_input = (has_music && !self.fades.is_asleep(now))
            || expected.has_clip
            || self.speaker.as_ref().is_some_and(|one| one.has_clip());
        let speaker = site.presence().speaker;
        let is_turned_up = speaker.is_some_and(|speaker| !speaker.volume.is_silent());
        // The alarm has a volume of its own.
        (has_input && is_turned_up) || expected.has_alarm
    }
}
