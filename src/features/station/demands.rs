//! The flags that concern a whole station, such as `send --buffer`.
//!
//! A founder gives them to its station. A node that joins one asks the leader, once for each station, so the last sender to join decides
//! and two senders never take turns. A flag that cannot apply ends the command if it was typed, and is otherwise a listed problem.

use std::fmt;
use std::time::Duration;

use lanradio_core::engine::Engine;
use lanradio_core::site::Symptom;
use lanradio_core::station::random::Random;
use lanradio_wire::command::Change;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;
use lanradio_wire::{StationId, Term};

/// A flag that a user has given, and how far it has been applied.
#[derive(Clone, Debug)]
pub(crate) struct Demand {
    flag: Flag,
    /// The command fails if the flag cannot apply.
    pub(crate) is_required: bool,
    /// The station that was met last, and the progress there.
    progress: Option<(StationId, Progress)>,
}

/// A flag with its value.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Flag {
    Buffer(Duration),
    Quorum(u16),
    Unicast,
    /// A sender's setting that only a listener could obey, as it would be typed.
    ForListener(&'static str),
}

#[derive(Clone, Copy, Debug)]
enum Progress {
    /// The command with this number is unanswered.
    Asked(u64),
    /// The leader of this term has not answered. The next one is asked again.
    Unanswered(Term),
    Settled,
}

impl Demand {
    pub(crate) fn new(flag: Flag, is_required: bool) -> Demand {
        Demand {
            flag,
            is_required,
            progress: None,
        }
    }

    /// Applies the flag to a station that is new to this node. Call it in every turn.
    ///
    /// # Errors
    /// The reason and a remedy, at the moment when the flag turns out not to apply.
    pub(crate) fn apply(
        &mut self,
        engine: &mut Engine,
        random: &mut Random,
        now: Instant,
    ) -> Result<(), String> {
        let node = engine.node();
        let (Some(term), Some(quorum)) = (node.followed_term(), node.station_quorum()) else {
            return Ok(());
        };
        let station = node.config().station;
        let flag = self.flag;
        let progress = self.progress.filter(|(known, _)| *known == station);
        let (progress, result) = match (progress.map(|(_, progress)| progress), flag.change()) {
            (Some(Progress::Settled), _) => return Ok(()),
            _ if !flag.differs_from_station(engine) => (Progress::Settled, Ok(())),
            (Some(Progress::Unanswered(asked)), _) if asked == term => return Ok(()),
            (Some(Progress::Asked(number)), _) => match node.outcome(number) {
                None => return Ok(()),
                Some(Ok(())) => (Progress::Settled, Ok(())),
                Some(Err(_)) => (
                    Progress::Unanswered(term),
                    Err(format!(
                        "cannot apply {flag}: the computer that sends the station does not answer; try again, or omit the flag"
                    )),
                ),
            },
            (_, Some(change)) => {
                let number = random.bits();
                if !engine.handle_command(number, change, now) {
                    return Ok(());
                }
                (Progress::Asked(number), Ok(()))
            }
            (_, None) => (
                Progress::Settled,
                Err(format!(
                    "cannot apply {flag}: the station is on air, and its first sender has set it to {quorum}; omit the flag, or run \
                     lanradio stop and send again"
                )),
            ),
        };
        self.progress = Some((station, progress));
        result
    }

    /// The symptom of a flag that has no effect at present.
    pub(crate) fn symptom(&self, engine: &Engine) -> Option<Symptom> {
        let cause = match (self.flag, self.progress) {
            (Flag::ForListener(_), _) => Cause::ListenerSetting,
            (_, Some((_, Progress::Asked(_)))) => return None,
            _ if self.flag.differs_from_station(engine) => Cause::StationDiffers,
            _ => return None,
        };
        Some(Symptom::about(cause, &self.flag.to_string()))
    }
}

impl Flag {
    fn differs_from_station(self, engine: &Engine) -> bool {
        let node = engine.node();
        match self {
            // Heartbeats carry whole milliseconds.
            Flag::Buffer(own) => node
                .station_buffer()
                .is_some_and(|buffer| buffer.as_millis() != own.as_millis()),
            Flag::Quorum(own) => node.station_quorum().is_some_and(|quorum| quorum != own),
            // A leader obeys its own flag.
            Flag::Unicast => node.leader().is_some() && !engine.is_station_unicast_only(),
            Flag::ForListener(_) => false,
        }
    }

    /// The command that applies the flag. A quorum has none, because two parts of a station could elect leaders while it changes.
    fn change(self) -> Option<Change> {
        match self {
            Flag::Buffer(buffer) => Some(Change::Buffer(buffer.as_millis() as u32)),
            Flag::Unicast => Some(Change::Unicast),
            Flag::Quorum(_) | Flag::ForListener(_) => None,
        }
    }
}

impl fmt::Display for Flag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Flag::Buffer(buffer) => write!(f, "--buffer {}ms", buffer.as_millis()),
            Flag::Quorum(quorum) => write!(f, "--quorum {quorum}"),
            Flag::Unicast => f.write_str("--unicast"),
            Flag::ForListener(flag) => f.write_str(flag),
        }
    }
}
