//! The step from a node's symptoms, which it observes once a second, to the faults in its beacons.
//!
//! Most symptoms also occur for a moment in a healthy site, as during a takeover. A symptom therefore becomes a fault only once it has
//! been observed often enough, and the fault ends only after a quiet time. That also keeps a flapping fault from flooding the site with
//! beacons.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Site;
use lanradio_wire::clip;
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::site::{Cause, Fault, MAX_FAULTS, Presence};
use lanradio_wire::time::Instant;

/// The most episodes that are followed at once. Further symptoms wait until one has ended.
const MAX_EPISODES: usize = 8 * MAX_FAULTS;

/// Something that is wrong at this moment.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Symptom {
    cause: Cause,
    subject: String,
}

/// The symptoms that have been observed lately.
#[derive(Debug, Default)]
pub struct FaultLog {
    episodes: BTreeMap<Symptom, Episode>,
}

/// The observations of one symptom, without a quiet time between them.
#[derive(Debug)]
struct Episode {
    began: Instant,
    last_seen: Instant,
    observations: u32,
}

/// A fault of some running node, as this node sees it.
#[derive(Clone, Copy, Debug)]
pub struct Reported<'a> {
    /// The node that has it.
    pub node: &'a Presence,
    /// The fault.
    pub fault: &'a Fault,
    /// How long it has lasted.
    pub duration: Duration,
}

impl Symptom {
    /// A symptom that concerns the thing called `subject`. A name that is too long for a beacon is cut.
    pub fn about(cause: Cause, subject: &str) -> Symptom {
        let subject = clip(subject, MAX_NAME_BYTES).into();
        Symptom { cause, subject }
    }
}

impl From<Cause> for Symptom {
    fn from(cause: Cause) -> Symptom {
        Symptom::about(cause, "")
    }
}

impl FaultLog {
    /// Records everything that is wrong now. Call it once a second.
    pub fn handle_symptoms(&mut self, symptoms: impl IntoIterator<Item = Symptom>, now: Instant) {
        for symptom in symptoms {
            if self.episodes.len() >= MAX_EPISODES && !self.episodes.contains_key(&symptom) {
                continue;
            }
            let episode = self.episodes.entry(symptom).or_insert(Episode {
                began: now,
                last_seen: now,
                observations: 0,
            });
            episode.last_seen = now;
            episode.observations = episode.observations.saturating_add(1);
        }
        self.episodes.retain(|symptom, episode| {
            let (_, quiet_time) = thresholds(symptom.cause);
            now.since(episode.last_seen) <= quiet_time
        });
    }

    /// The faults for the beacons of a process that has `started` at this time.
    pub fn faults(&self, started: Instant) -> Vec<Fault> {
        let lasting = self.episodes.iter().filter(|(symptom, episode)| {
            let (observations, _) = thresholds(symptom.cause);
            episode.observations >= observations
        });
        let faults = lasting.map(|(symptom, episode)| Fault {
            cause: symptom.cause,
            subject: symptom.subject.clone(),
            began_s: u32::try_from(episode.began.since(started).as_secs()).unwrap_or(u32::MAX),
        });
        faults.take(MAX_FAULTS).collect()
    }
}

impl Site {
    /// The faults of this node and of all that it hears.
    pub fn faults(&self, now: Instant) -> impl Iterator<Item = Reported<'_>> {
        let own = (&self.presence, now.since(self.started));
        let others = self
            .neighbours()
            .map(move |node| (&node.presence, node.age(now)));
        std::iter::once(own).chain(others).flat_map(|(node, age)| {
            node.faults.iter().map(move |fault| Reported {
                node,
                fault,
                duration: age.saturating_sub(Duration::from_secs(fault.began_s.into())),
            })
        })
    }
}

/// How many observations make a symptom a fault, and the quiet time that ends it.
fn thresholds(cause: Cause) -> (u32, Duration) {
    let (observations, quiet_s) = match cause {
        // A sound server that restarts is back within a second.
        Cause::NoDevice | Cause::DeviceRecorded => (2, 0),
        // A node that has died is still listed as playing for 10 s.
        Cause::NoSignal => (12, 2),
        // A single gap is observed for 10 s, so it takes two.
        Cause::Dropouts | Cause::DeviceDropouts => (12, 20),
        // A radio has 10 s to answer before it is reported itself, and a slow encoder stalls only now and then.
        Cause::StationWaiting => (12, 15),
        // A resumed queue has unavailable songs until their owners are back. A song counts as available while it is tried again.
        Cause::SongsUnavailable | Cause::AllSongsUnavailable => (10, 2),
        // The music is restarted after 5 s off the air, and the nodes take turns.
        Cause::MusicCannotStart => (12, 2),
        // A call that has failed is repeated after 2 s.
        Cause::AmplifierFails => (5, 0),
        // Reopening a device interrupts these for a moment, and may cure a slow one.
        Cause::SinkMuted | Cause::StreamMuted | Cause::SlowDevice | Cause::OwnBuffer => (3, 2),
        // A rule for the volume may start together with the music.
        Cause::LeftMuted => (3, 0),
        // A founder needs a moment to collect its votes.
        Cause::NoQuorum => (2, 0),
        // When the majority changes, the old number is listed until the new one is.
        Cause::QuorumTooLow => (2, 5),
        // The answer to a command can arrive before the heartbeat that shows its effect.
        Cause::StationDiffers => (3, 2),
        // These have lasted for half a minute already. Their subject changes if the node tries several holders in turn.
        Cause::CannotConnect | Cause::CopyStalled => (1, 3),
        // An estimate is also uncertain while it is new, and during a spike of delay.
        Cause::ClockUncertain => (20, 10),
        // These are reported only once they are certain.
        Cause::RadioUnreachable
        | Cause::DiskFull
        | Cause::DiskReadOnly
        | Cause::DiskFailing
        | Cause::CannotStore
        | Cause::ChangeNotStored
        | Cause::StateInMemory
        | Cause::StateNotPrivate
        | Cause::FolderHangs
        | Cause::EditOverruled
        | Cause::SiteGivenUp
        | Cause::ListenerSetting
        | Cause::ListenerLost
        | Cause::ListenerSilent
        | Cause::BellRangEarly
        | Cause::OlderProtocol
        | Cause::NewerProtocol
        | Cause::Unknown => (1, 0),
    };
    (observations, Duration::from_secs(quiet_s))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: u64) -> Instant {
        Instant::default() + Duration::from_secs(second)
    }

    /// The seconds at which there is a fault, if `cause` is observed in those that `is_observed` accepts.
    fn faulty_seconds(cause: Cause, is_observed: impl Fn(u64) -> bool) -> Vec<u64> {
        let mut log = FaultLog::default();
        let has_fault = |second: &u64| {
            log.handle_symptoms(is_observed(*second).then(|| cause.into()), at(*second));
            !log.faults(at(0)).is_empty()
        };
        (0..100).filter(has_fault).collect()
    }

    #[test]
    fn single_gap_is_no_fault() {
        let seconds = faulty_seconds(Cause::Dropouts, |second| second % 50 < 11);
        assert_eq!(seconds, [0; 0]);
    }

    #[test]
    fn two_gaps_are_a_fault_until_the_quiet_time_is_over() {
        let is_observed = |second| (0..10).contains(&second) || (20..30).contains(&second);
        let seconds = faulty_seconds(Cause::Dropouts, is_observed);
        assert_eq!(seconds, Vec::from_iter(21..=49));
    }

    #[test]
    fn fault_dates_from_the_first_observation() {
        let mut log = FaultLog::default();
        for second in 40..60 {
            log.handle_symptoms([Cause::NoSignal.into()], at(second));
        }
        assert!(matches!(
            log.faults(at(10))[..],
            [Fault { began_s: 30, .. }]
        ));
    }

    #[test]
    fn beacon_keeps_the_faults_that_come_first() {
        let mut log = FaultLog::default();
        let lost = (0..500).map(|number| Symptom::about(Cause::ListenerLost, &number.to_string()));
        log.handle_symptoms([Cause::DiskFull.into()].into_iter().chain(lost), at(0));
        let faults = log.faults(at(0));
        assert_eq!(
            (faults.len(), faults[0].cause),
            (MAX_FAULTS, Cause::DiskFull)
        );
        assert_eq!(log.episodes.len(), MAX_EPISODES);
        assert!(Cause::NoQuorum < Cause::ListenerLost);
    }
}
