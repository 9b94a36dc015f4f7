//! The one line that tells a user of a takeover: which computer is gone, which has taken over, and whether this room lost any sound.
//!
//! The line comes a few seconds after the takeover. By then the buffer has played past it, and a sender that was only held up by a delay
//! spike is back, which is not worth a line. Scripts get the events at once.

use std::time::Duration;

use super::SECOND;
use crate::features::station::member::Member;
use crate::output::speaker::SpeakerState;
use crate::reporting::monitor::health_details::of_ms;
use lanradio_core::playout::player::Player;
use lanradio_core::station::Node;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, NodeId, StationId};

/// A new sender is reported once it has sent for this long. A predecessor that has handed over is silent by then.
const SETTLED_AFTER: Duration = Duration::from_secs(2);
/// The same for a node that continues alone, which every delay spike at a room causes.
const ALONE_AFTER: Duration = Duration::from_secs(3);
/// Samples are taken only if the sender was heard this recently, so that they predate a dropout.
const HEARD_WITHIN: Duration = Duration::from_millis(500);
/// Playback may fall behind by this much without a silence, as the clock and the buffer adapt.
const MAX_SLIP: Duration = Duration::from_millis(100);

/// Watches which node sends the music.
#[derive(Debug, Default)]
pub(super) struct Takeovers {
    station: Option<StationId>,
    /// The last sender that has settled, and its name.
    sender: Option<(NodeId, String)>,
    /// This node is that sender, and its user has not been told.
    sends_unnoticed: bool,
    change: Option<Change>,
    /// The last two samples from while that sender was heard, the older one first.
    samples: [Option<Sample>; 2],
    sample_at: Instant,
    /// The station has been paused since the older sample, so silence is no loss.
    was_paused: bool,
}

/// A new sender that has not settled yet.
#[derive(Clone, Copy, Debug)]
struct Change {
    to: NodeId,
    at: Instant,
    /// The frame that was on air then.
    frame: FrameIndex,
    /// The old sender fell silent without a handover, and has not been heard since.
    is_drop_out: bool,
}

/// What a room has played up to one moment.
#[derive(Clone, Copy, Debug)]
struct Sample {
    /// The play time of the last frame, or the time of the sample if that is later.
    until: Instant,
    played: u64,
    concealed: u64,
    /// The underruns and cuts of the sound device.
    glitches: u64,
}

impl Takeovers {
    /// Reports a change of the sender once it has settled. Call it in every turn.
    pub(super) fn watch(
        &mut self,
        member: &mut Member,
        speaker: Option<SpeakerState>,
        now: Instant,
    ) {
        let node = member.engine.node();
        let Some(term) = node.followed_term() else {
            return;
        };
        let station = Some(node.config().station);
        if self.station != station {
            *self = Takeovers {
                station,
                ..Takeovers::default()
            };
        }
        let me = node.config().node;
        let (sender, name) = if node.is_solo() || term.leader == me {
            (me, node.config().name.as_str())
        } else {
            (term.leader, node.leader_name())
        };
        // A new leader's frames can arrive before the heartbeat that names it.
        if name.is_empty() {
            return;
        }
        self.was_paused |= node.plan().queue().is_paused();
        let (old, _) = self.sender.get_or_insert_with(|| (sender, sanitize(name)));
        let old = *old;
        if old == sender {
            self.change = None;
            return self.take_sample(member, speaker, now);
        }
        let change = self.follow_change(node, (old, sender), now);
        if !change.has_settled(member, old, now) {
            return;
        }
        let is_gone = old != me && (change.is_drop_out || !node.roster().is_alive(old, now));
        let is_news = is_gone || old == me && !self.sends_unnoticed;
        let name = sanitize(name);
        let old_name = self
            .sender
            .replace((sender, name.clone()))
            .map(|(_, name)| name);
        let old_name = old_name.unwrap_or_default();
        let successor = if sender == me { "this computer" } else { &name };
        let what = match (is_gone, change.is_drop_out) {
            (false, _) => format!("{successor} sends the music now"),
            _ if node.is_solo() => format!("lost contact with {old_name}; continuing alone"),
            (true, true) => format!("{old_name} dropped out; {successor} took over"),
            (true, false) => format!("{old_name} has left; {successor} took over"),
        };
        let sound = self.lost_sound(Sample::of(member, speaker, now));
        let line = what + &sound.unwrap_or_default();
        self.sends_unnoticed = !is_news;
        self.samples = [None; 2];
        if is_news {
            member.note(line);
        } else {
            member.detail(line);
        }
    }

    /// Records that `new` sends instead of `old`. Also saves whether `old` fell silent, because the roster soon forgets that.
    fn follow_change(&mut self, node: &Node, (old, new): (NodeId, NodeId), now: Instant) -> Change {
        self.change.take_if(|change| change.to != new);
        let change = self.change.get_or_insert(Change {
            to: new,
            at: now,
            frame: node.play_position(),
            is_drop_out: true,
        });
        if let Some(peer) = node.roster().get(old) {
            change.is_drop_out = peer.fell_silent || node.is_solo();
        }
        *change
    }

    fn take_sample(&mut self, member: &Member, speaker: Option<SpeakerState>, now: Instant) {
        if now < self.sample_at {
            return;
        }
        self.sample_at = now + SECOND;
        let node = member.engine.node();
        let leader = node
            .followed_term()
            .and_then(|term| node.roster().get(term.leader));
        if node.is_solo() || leader.is_none_or(|leader| now.since(leader.heard_at) < HEARD_WITHIN) {
            let player = member.engine.selector().player();
            let is_playing = player.is_some_and(|player| player.position().is_some());
            let sample = Sample::of(member, speaker, now).filter(|_| is_playing);
            // A sample from before a pause would count the pause as silence.
            let older = self.samples[1].filter(|_| !self.was_paused);
            self.samples = [older, sample];
            self.was_paused = false;
        }
    }

    /// The end of the line, which says what this room has lost. `None` if it was not playing.
    fn lost_sound(&self, after: Option<Sample>) -> Option<String> {
        let (before, after) = (self.samples[0].or(self.samples[1])?, after?);
        let length = |frames: u64| FRAME.saturating_mul(frames as u32);
        let concealed = length(after.concealed.saturating_sub(before.concealed));
        // A station that stalls conceals nothing, but plays fewer frames than time has passed.
        let played = length(after.played.saturating_sub(before.played));
        let silence = after.until.since(before.until).saturating_sub(played);
        let lost = if !self.was_paused && silence > concealed + MAX_SLIP {
            silence
        } else {
            concealed
        };
        Some(if !lost.is_zero() {
            format!(
                "; this room lost {} of sound",
                of_ms(lost.as_secs_f64() * 1e3)
            )
        } else if after.glitches > before.glitches {
            "; this room had a short gap".into()
        } else {
            "; no sound was lost".into()
        })
    }
}

impl Change {
    /// Whether the fate of the `old` sender is known, and this room has played past the change.
    fn has_settled(&self, member: &Member, old: NodeId, now: Instant) -> bool {
        let node = member.engine.node();
        let wait = if node.is_solo() {
            ALONE_AFTER
        } else {
            SETTLED_AFTER
        };
        let roster = node.roster();
        let stays = roster
            .get(old)
            .is_some_and(|peer| peer.heard_at >= self.at + wait);
        let is_behind = |player: &Player| {
            !player.is_resting() && player.position().is_some_and(|at| at <= self.frame)
        };
        now >= self.at + wait
            && (self.is_drop_out || stays || !roster.is_alive(old, now))
            && !member.engine.selector().player().is_some_and(is_behind)
    }
}

impl Sample {
    fn of(member: &Member, speaker: Option<SpeakerState>, now: Instant) -> Option<Sample> {
        let speaker = speaker?;
        let player = member.engine.selector().player()?;
        let statistics = member.engine.statistics();
        let last = player.position().and_then(|last| player.play_time(last));
        Some(Sample {
            until: last.map_or(now, |last| last.max(now)),
            played: statistics.received,
            concealed: statistics.concealed,
            glitches: speaker.underruns + speaker.cuts,
        })
    }
}
