//! What is wrong with this node's sound, and with the station that it leads, in the second that has just passed.

use std::time::Duration;

use super::Participant;
use lanradio_core::site::Symptom;
use lanradio_core::station::Node;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// A leader that has sent this much less than the time that has passed has been waiting for its music.
const MAX_SHORTFALL: Duration = Duration::from_millis(200);

/// The counters at the previous check.
#[derive(Debug, Default)]
pub(super) struct Progress {
    received: u64,
    /// The leader's next frame and the time, if it had a song to send.
    sent: Option<(FrameIndex, Instant)>,
}

impl Participant {
    /// The current symptoms. Call it once a second. `is_playing` is true if the site says that this room's station is playing.
    pub(crate) fn symptoms(&mut self, is_playing: bool) -> Vec<Symptom> {
        let mut symptoms = Vec::from_iter(self.check_sound(is_playing).map(Symptom::from));
        let is_waiting = self.check_sending();
        match self.sources.music.unreachable_radio(self.now) {
            Some(name) => symptoms.push(Symptom::about(Cause::RadioUnreachable, name)),
            None if is_waiting => symptoms.push(Cause::StationWaiting.into()),
            None => {}
        }
        let engine = &self.member.engine;
        if engine.node().term().is_some() {
            if self.reported.unavailable.songs > 0 {
                symptoms.push(Cause::SongsUnavailable.into());
            }
            symptoms.extend(engine.attendance().missing(self.now).map(|absence| {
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

    fn check_sound(&mut self, is_playing: bool) -> Option<Cause> {
        let engine = &self.member.engine;
        let report = engine.node().report();
        let before = std::mem::replace(&mut self.progress.received, report.totals.received);
        // A station that has nothing to send is its leader's to report.
        let player = engine.selector().player();
        let expects_sound = is_playing && !player.is_some_and(|player| player.is_station_idle());
        if self.speaker?.is_silent {
            Some(Cause::NoDevice)
        } else if report.totals.received == before {
            expects_sound.then_some(Cause::NoSignal)
        } else {
            report.suffers().then_some(Cause::Dropouts)
        }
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
