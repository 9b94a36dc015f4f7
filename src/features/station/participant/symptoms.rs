//! What is wrong with this node's sound and copies, and with the station that it leads, in the second that has just passed.

use std::cell::LazyCell;
use std::net::SocketAddr;
use std::time::Duration;

use super::{Participant, quorum};
use crate::output::device::desktop::Silence;
use lanradio_core::playout::need::advised_ms;
use lanradio_core::playout::player::Lag;
use lanradio_core::site::{Site, Symptom};
use lanradio_core::station::Node;
use lanradio_wire::site::{Cause, MAX_FAULTS};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, at_port};

/// A leader that has sent this much less than the time that has passed has been waiting for its music.
const MAX_SHORTFALL: Duration = Duration::from_millis(200);
/// Neighbouring rooms that are further apart than this begin to sound like an echo.
const MAX_CLOCK_UNCERTAINTY: Duration = Duration::from_millis(10);
/// Copying is a problem once it has stalled for this long. A roam or a takeover interrupts it for a few seconds.
const MAX_STALL: Duration = Duration::from_secs(30);

/// The counters at the previous check.
#[derive(Debug, Default)]
pub(super) struct Progress {
    received: u64,
    /// The leader's next frame and the time, if it had a song to send.
    sent: Option<(FrameIndex, Instant)>,
}

impl Participant {
    /// The current symptoms. Call it once a second. `is_playing` is true if the site says that this room's station is playing.
    pub(crate) fn symptoms(&mut self, is_playing: bool, site: &Site) -> Vec<Symptom> {
        let lacks_quorum = quorum::is_missing(self.member.engine.node(), self.now);
        let mut symptoms = Vec::from_iter(self.check_sound(is_playing && !lacks_quorum));
        if lacks_quorum {
            symptoms.push(Cause::NoQuorum.into());
        }
        symptoms.extend(self.check_mixer().map(Symptom::from));
        symptoms.extend(self.check_lag());
        if is_playing && self.is_clock_uncertain() {
            symptoms.push(Cause::ClockUncertain.into());
        }
        symptoms.extend(self.check_copying());
        let is_waiting = self.check_sending();
        match self.sources.music.unreachable_radio(self.now) {
            Some(name) => symptoms.push(Symptom::about(Cause::RadioUnreachable, name)),
            None if is_waiting => symptoms.push(Cause::StationWaiting.into()),
            None => {}
        }
        let engine = &self.member.engine;
        let demands = self.member.demands.iter();
        symptoms.extend(demands.filter_map(|demand| demand.symptom(engine)));
        if engine.node().term().is_some() {
            if let Some(majority) = quorum::suggestion(engine.node(), self.now) {
                symptoms.push(Symptom::about(Cause::QuorumTooLow, &majority.to_string()));
            }
            if self.reporter.has_unavailable_songs() {
                symptoms.push(Cause::SongsUnavailable.into());
                if is_unplayable(engine.node()) {
                    symptoms.push(Cause::AllSongsUnavailable.into());
                }
            }
            let mut absences = Vec::from_iter(engine.attendance().missing(self.now));
            // A speaker that the site lists is shown as offline, or reports its own faults.
            let view = LazyCell::new(|| site.view());
            absences.retain(|absence| {
                view.speakers()
                    .all(|speaker| Some(speaker.info.id) != absence.speaker)
            });
            // A beacon holds few faults, so silent listeners come first, and then those that have vanished last.
            absences.sort_by_key(|absence| (!absence.is_silent, absence.for_s));
            symptoms.extend(absences.iter().take(MAX_FAULTS).map(|absence| {
                let cause = if absence.is_silent {
                    Cause::ListenerSilent
                } else {
                    Cause::ListenerLost
                };
                Symptom::about(cause, &absence.name)
            }));
        }
        symptoms
    }

    fn check_sound(&mut self, is_playing: bool) -> Option<Symptom> {
        let engine = &self.member.engine;
        let report = engine.node().report();
        let before = std::mem::replace(&mut self.progress.received, report.totals.received);
        // A station that has nothing to send is its leader's to report.
        let player = engine.selector().player();
        let expects_sound = is_playing && !player.is_some_and(|player| player.is_station_idle());
        if self.speaker?.is_recorded {
            Some(Cause::DeviceRecorded.into())
        } else if self.speaker?.is_silent {
            Some(Cause::NoDevice.into())
        } else if report.totals.received == before {
            expects_sound.then(|| Cause::NoSignal.into())
        } else if report.lately.concealed > 0 {
            Some(Cause::Dropouts.into())
        } else {
            report.suffers().then(|| Cause::DeviceDropouts.into())
        }
    }

    fn check_mixer(&self) -> Option<Cause> {
        let engine = &self.member.engine;
        let should_sound = engine.plays()
            && !engine
                .node()
                .volume()
                .is_some_and(|volume| volume.is_silent());
        match self.speaker?.silence.filter(|_| should_sound)? {
            Silence::SinkMuted => Some(Cause::SinkMuted),
            Silence::StreamMuted => Some(Cause::StreamMuted),
            // These count as a missing device.
            Silence::Dummy | Silence::SinkGone => None,
        }
    }

    fn check_lag(&self) -> Option<Symptom> {
        let player = self.member.engine.selector().player();
        let (lag, buffer) = player.filter(|player| !player.is_off_air())?.lag()?;
        let cause = match lag {
            Lag::Device => Cause::SlowDevice,
            Lag::OwnBuffer => Cause::OwnBuffer,
        };
        let buffer = format!("{}ms", advised_ms(buffer));
        self.speaker?
            .in_step
            .map(|_| Symptom::about(cause, &buffer))
    }

    /// Whether this is a room that cannot tell if it is in step.
    fn is_clock_uncertain(&self) -> bool {
        let engine = &self.member.engine;
        let uncertainty = engine.node().clock_uncertainty();
        self.speaker.is_some()
            && engine.plays()
            && uncertainty.is_some_and(|uncertainty| uncertainty > MAX_CLOCK_UNCERTAINTY)
    }

    fn check_copying(&self) -> Option<Symptom> {
        let stalled = self.member.stalled_copy(self.now)?;
        let holder = name_at(self.member.engine.node(), stalled.from);
        (stalled.duration >= MAX_STALL).then(|| Symptom::about(Cause::CopyStalled, &holder))
    }

    /// Whether this node leads, and has had a song to send since the previous check, but not enough of its frames.
    fn check_sending(&mut self) -> bool {
        let node = self.member.engine.node();
        let sent = has_song_to_send(node).then(|| (node.next(), self.now));
        let before = std::mem::replace(&mut self.progress.sent, sent);
        before
            .zip(sent)
            .is_some_and(|((first, then), (next, now))| {
                let frames = u32::try_from(next.0.saturating_sub(first.0)).unwrap_or(u32::MAX);
                FRAME.saturating_mul(frames) + MAX_SHORTFALL < now.since(then)
            })
    }
}

/// The name of the node whose API is at `api`, or its address if it has left the roster.
fn name_at(node: &Node, api: SocketAddr) -> String {
    let mut peers = node.roster().peers().map(|(_, peer)| peer);
    let peer = peers.find(|peer| at_port(peer.addr, peer.readiness.http_port) == api);
    peer.map_or_else(|| api.ip().to_string(), |peer| peer.name.clone())
}

/// Whether the node leads, and a file or a radio is due. A pipe and live input may fall silent whenever they like.
fn has_song_to_send(node: &Node) -> bool {
    let queue = node.plan().queue();
    let current = node.current_song().and_then(|(on_air, _)| on_air.song());
    let song = current.and_then(|song| queue.get(song));
    let song = song.or_else(|| Some(queue.next()?.0));
    node.term().is_some()
        && !queue.is_paused()
        && !node.plan().timeline.is_live()
        && song.is_some_and(|song| song.source.is_some() || song.is_radio())
}

/// Whether the node's station is silent because its songs are unavailable. A request for songs that cannot be decoded succeeds, since they
/// are opened only when their turn comes.
pub(crate) fn is_unplayable(node: &Node) -> bool {
    let plan = node.plan();
    plan.has_whole_queue()
        && !plan.queue().is_paused()
        && !plan.timeline.is_live()
        && plan.scheduled(node.play_position()).next().is_none()
        && plan.queue().count_unavailable().total() > 0
}
