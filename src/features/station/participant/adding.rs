//! The queue position for the songs of `lanradio add`, and the checks that a room hears `add` or `announce` and that `--replace` applies.

use std::time::Duration;

use super::{Participant, Phase, Role};
use crate::base::error::AppError;
use crate::network::transport::Stranger;
use lanradio_core::station::queue;
use lanradio_wire::time::Instant;

/// By this time after its start, a node has heard every room of its station: each announces its volume at least every 6 s.
const ROOM_DISCOVERY_TIME: Duration = Duration::from_secs(7);

/// By this time after its start, a node knows which senders are running.
const SENDER_DISCOVERY_TIME: Duration = Duration::from_secs(2);

/// Where added songs go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// After all others.
    End,
    /// After the current song.
    Next,
    /// At this position, as `lanradio queue` counts.
    At(usize),
}

/// What `add` and `announce` know of the rooms.
#[derive(Clone, Copy, Debug)]
pub(super) enum Audience {
    Unknown {
        until: Instant,
    },
    /// No room has been heard. A station with another passphrase may be the reason.
    Absent(Option<Stranger>),
    Present,
}

impl Audience {
    pub(super) fn of(role: &Role, now: Instant) -> Audience {
        match role {
            Role::Add(_) | Role::Announce => Audience::Unknown {
                until: now + ROOM_DISCOVERY_TIME,
            },
            _ => Audience::Present,
        }
    }
}

impl Participant {
    /// Tells the music source where to insert the command's songs. Any position but the end has to wait for the station's queue.
    pub(super) fn place_songs(&mut self) {
        let node = self.member.engine.node();
        let place = if let Role::Add(place) = self.role {
            place
        } else {
            Place::End
        };
        let plan = node.plan();
        let queue = node.plan().queue();
        let has_queue =
            node.term().is_some() || node.followed_term().is_some() && plan.has_whole_queue();
        self.sources.music.set_place(|| match place {
            Place::End => Some(queue::Place::End),
            _ if !has_queue => None,
            Place::Next => Some(queue::Place::Next),
            Place::At(number) => Some(
                match (
                    queue.entries().nth(number.saturating_sub(1)),
                    queue.entries().next_back(),
                ) {
                    (Some(song), _) => queue::Place::Before(song.id),
                    (None, Some(last)) => queue::Place::After(last.id),
                    (None, None) => queue::Place::End,
                },
            ),
        });
    }

    /// Ends `add` once its songs can play without this node.
    pub(super) fn leave_when_added(&mut self) {
        let node = self.member.engine.node();
        let music = &self.sources.music;
        if let (Role::Add(_), Phase::Running) = (&self.role, &self.phase)
            && !music.is_open()
            && music.playable() > 0
            && !self.is_looking_for_rooms()
            && !node.is_asking()
            && node.is_dispensable()
        {
            self.member
                .note("added; the station no longer needs this computer to play it");
            self.leave();
        }
    }

    /// Points to `add --now` if `send --replace` only appends, because the computer with the current song is still running.
    pub(super) fn check_replace(&mut self) {
        if !self.member.checks_replace || self.now < self.knows_stations_at + SENDER_DISCOVERY_TIME
        {
            return;
        }
        let node = self.member.engine.node();
        let song = node.current_song().and_then(|(on_air, _)| on_air.song());
        let Some(song) = song.and_then(|song| node.plan().queue().get(song)) else {
            return;
        };
        let is_kept = song.owner != node.config().node
            && song.turn != queue::Turn::Fallback
            && node.roster().is_alive(song.owner, self.now);
        self.member.checks_replace = false;
        if is_kept {
            let flag = self.member.network.station_flag();
            self.member.note(format!(
                "--replace keeps the current music, because its computer is still running; to play yours at once, use `lanradio add{flag} --now FILE`"
            ));
        }
    }

    /// Whether a follower has to stay a little longer in order to know if there is a room. A leader hears of rooms as they tune in.
    pub(super) fn is_looking_for_rooms(&self) -> bool {
        let node = self.member.engine.node();
        matches!(self.audience, Audience::Unknown { .. })
            && node.followed_term().is_some()
            && node.term().is_none()
    }

    pub(super) fn watch_audience(&mut self) {
        let stranger = self.member.network.stranger;
        self.audience = match self.audience {
            Audience::Present => return,
            _ if self.may_be_heard() => Audience::Present,
            Audience::Unknown { until } if self.now < until => return,
            Audience::Unknown { .. } => {
                if self.member.engine.node().term().is_some() {
                    self.member.warn("no room is listening yet; sending anyway, for other players and for rooms that start later");
                }
                Audience::Absent(stranger)
            }
            Audience::Absent(earlier) => Audience::Absent(stranger.or(earlier)),
        };
    }

    /// Fails if no room has heard `add` or `announce`.
    pub(super) fn check_audience(&self) -> Result<(), AppError> {
        let stranger = match self.audience {
            Audience::Present => return Ok(()),
            Audience::Absent(stranger) => stranger,
            Audience::Unknown { .. } => self.member.network.stranger,
        };
        let what = match self.role {
            Role::Announce => "no room has heard the announcement",
            _ if self.sources.music.is_stopped() => return Ok(()),
            _ => "no room is listening to the music that was added",
        };
        Err(AppError::Refused(match stranger {
            Some(stranger) => format!("{what}: {}", stranger.sentence()),
            None => format!(
                "{what}; run lanradio listen in a room, or lanradio doctor if one is running"
            ),
        }))
    }

    /// Whether any node may be listening. Bridges and relays report no volume, so the only node that is known
    /// not to listen is a leader without a volume.
    fn may_be_heard(&self) -> bool {
        let node = self.member.engine.node();
        let Some(term) = node.followed_term() else {
            return false;
        };
        let mut peers = node.roster().peers();
        node.volume().is_some()
            || peers.any(|(id, peer)| peer.volume.is_some() || id != term.leader)
    }
}
