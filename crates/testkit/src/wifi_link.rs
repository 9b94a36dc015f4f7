//! A mock of the Wi-Fi between one host and its access point, which delays, drops and duplicates Ethernet frames.
//!
//! The frames pass through threads of the test, because not every kernel has netem. A fault thus hits every program on the host alike,
//! whether it uses TCP or UDP. The mock has no rate, and no airtime that hosts share.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::os::fd::AsFd as _;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, ppoll};
use socket2::Socket;

use crate::capture::open_tap;
use crate::environment::{require, run};
use crate::net::{Host, enter, inside, ip_inside};
use crate::seed::{self, Rng};

/// The delay of every frame, even without a fault.
pub const LATENCY: Duration = Duration::from_millis(2);

const BEACON_INTERVAL: Duration = Duration::from_micros(102_400);
/// The beacons from one delivery of multicast to the next. This is hostapd's default.
const DTIM_PERIOD: u32 = 2;
/// A reordered frame arrives after the next one of a stream with 20 ms frames.
const REORDERING_DELAY: Duration = Duration::from_millis(30);
/// How soon an idle thread notices that the link was dropped.
const IDLE_WAIT: Duration = Duration::from_millis(100);

/// The direction of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// From the host to the access point.
    Up,
    /// From the access point to the host.
    Down,
}

/// What goes wrong on a link.
#[derive(Debug, Clone, Copy)]
pub enum Fault {
    /// The host is between two access points, so every frame is lost.
    Roam,
    /// Every frame in this direction is lost.
    OneWayLoss(Direction),
    /// Frames in both directions wait until the end of a spike.
    Spikes {
        /// How long a spike lasts.
        length: Duration,
        /// The time from the start of one spike to the next.
        period: Duration,
    },
    /// The host spends every other beacon interval on other channels. Multicast to it is lost meanwhile, and other frames wait.
    Scan,
    /// The host dozes. Unicast to it waits for the next beacon, and multicast for the next DTIM beacon.
    PowerSaving,
    /// Frames are lost in bursts at random times. Unicast fares better than multicast to the host, because Wi-Fi repeats it.
    Bursts {
        /// How long a burst lasts.
        length: Duration,
        /// The share of the time in which multicast to the host is lost.
        multicast: f64,
        /// The share of the time in which all frames are lost.
        unicast: f64,
    },
    /// Random frames are late or arrive twice.
    Disorder {
        /// The share of frames that are late.
        reordered: f64,
        /// The share of frames that arrive twice.
        duplicated: f64,
    },
}

/// A host's link. It passes no more frames once it is dropped, which must happen before its network is dropped.
pub struct WifiLink {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
}

#[derive(Default)]
struct Shared {
    episode: OnceLock<Episode>,
    affected_frames: AtomicUsize,
    is_stopped: AtomicBool,
}

/// A fault, and when it applies.
struct Episode {
    fault: Fault,
    began: Instant,
    span: Duration,
    /// Chooses the times of bursts, which both directions share.
    seed: u64,
}

impl WifiLink {
    /// Puts the link between `host` and its switch.
    pub fn insert(host: &Host) -> WifiLink {
        // With offloading, a virtual interface leaves checksums unfinished and TCP's segments unsplit.
        require("ethtool");
        run(inside(&host.namespace, "ethtool").args(["-K", "lan0", "tx", "off"]));
        let port = &host.port;
        for line in [
            format!("link set {port} nomaster"),
            format!("link add {port}-air up type veth peer name {port}-wire"),
            format!("link set {port}-wire master sw up"),
        ] {
            ip_inside(&host.switch, &Vec::from_iter(line.split(' ')));
        }
        let [near, far] = [port.clone(), format!("{port}-air")]
            .map(|name| Arc::new(enter(&host.switch, move || open_tap(&name))));
        let shared = Arc::<Shared>::default();
        let directions = [
            (Direction::Up, Arc::clone(&near), Arc::clone(&far)),
            (Direction::Down, far, near),
        ];
        let threads = directions.map(|(direction, from, to)| {
            let (shared, rng) = (Arc::clone(&shared), seed::rng());
            std::thread::spawn(move || shared.relay(direction, &from, &to, rng))
        });
        WifiLink {
            shared,
            threads: threads.into(),
        }
    }

    /// Applies `fault` from now on, for `span`. A link can have only one fault in its life.
    pub fn impair(&self, fault: Fault, span: Duration) {
        let episode = Episode {
            fault,
            began: Instant::now(),
            span,
            seed: seed::rng().next_u64(),
        };
        assert!(self.shared.episode.set(episode).is_ok(), "a second fault");
    }

    /// How many frames the fault has delayed, dropped or duplicated.
    pub fn affected_frames(&self) -> usize {
        self.shared.affected_frames.load(Ordering::Relaxed)
    }
}

impl Drop for WifiLink {
    fn drop(&mut self) {
        self.shared.is_stopped.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }
}

impl Shared {
    /// Carries the frames of one direction until the link is dropped.
    fn relay(&self, direction: Direction, mut from: &Socket, to: &Socket, mut rng: Rng) {
        // The frames by the time at which they are due, and then by their order of arrival.
        let mut waiting = BTreeMap::<(Instant, u64), Vec<u8>>::new();
        let mut arrivals = 0;
        let mut buffer = [0; 2_048];
        while !self.is_stopped.load(Ordering::Relaxed) {
            let wait = waiting
                .first_key_value()
                .map_or(IDLE_WAIT, |((due, _), _)| {
                    due.saturating_duration_since(Instant::now())
                });
            let mut readable = [PollFd::new(from.as_fd(), PollFlags::POLLIN)];
            let has_frame = ppoll(&mut readable, Some(wait.into()), None) == Ok(1);
            let now = Instant::now();
            if has_frame {
                let length = from.read(&mut buffer).unwrap();
                let frame = &buffer[..length];
                for delay in self.delays(now, direction, frame, &mut rng) {
                    waiting.insert((now + delay + LATENCY, arrivals), frame.to_vec());
                    arrivals += 1;
                }
            }
            while let Some(due) = waiting.first_entry().filter(|first| first.key().0 <= now) {
                to.send(&due.remove()).unwrap();
            }
        }
    }

    /// The delay of each copy of `frame` that arrives.
    fn delays(
        &self,
        now: Instant,
        direction: Direction,
        frame: &[u8],
        rng: &mut Rng,
    ) -> Vec<Duration> {
        let episode = self.episode.get();
        let Some(episode) = episode.filter(|episode| now - episode.began < episode.span) else {
            return vec![Duration::ZERO];
        };
        // A host sends even its multicast to the access point as unicast.
        let is_multicast = direction == Direction::Down && frame[0] & 1 == 1;
        let delays = episode.delays(now - episode.began, direction, is_multicast, rng);
        if delays != [Duration::ZERO] {
            self.affected_frames.fetch_add(1, Ordering::Relaxed);
        }
        delays
    }
}

impl Episode {
    /// The delay of each copy that arrives of a frame that was sent `age` after the fault began.
    fn delays(
        &self,
        age: Duration,
        direction: Direction,
        is_multicast: bool,
        rng: &mut Rng,
    ) -> Vec<Duration> {
        let phase =
            |period: Duration| Duration::from_nanos((age.as_nanos() % period.as_nanos()) as u64);
        let (delay, copies) = match self.fault {
            Fault::Roam => (Duration::ZERO, 0),
            Fault::OneWayLoss(lossy) => (Duration::ZERO, usize::from(direction != lossy)),
            Fault::Spikes { length, period } => (length.saturating_sub(phase(period)), 1),
            Fault::Scan => {
                let absence = BEACON_INTERVAL.saturating_sub(phase(2 * BEACON_INTERVAL));
                (absence, usize::from(absence.is_zero() || !is_multicast))
            }
            Fault::PowerSaving if direction == Direction::Up => (Duration::ZERO, 1),
            Fault::PowerSaving => {
                let period = BEACON_INTERVAL * if is_multicast { DTIM_PERIOD } else { 1 };
                (period - phase(period), 1)
            }
            Fault::Bursts {
                length,
                multicast,
                unicast,
            } => {
                let slot = (age.as_nanos() / length.as_nanos()) as u64;
                let quality = Rng::from_seed(self.seed ^ slot).between(0.0, 1.0);
                let lost_share = if is_multicast { multicast } else { unicast };
                (Duration::ZERO, usize::from(quality >= lost_share))
            }
            Fault::Disorder {
                reordered,
                duplicated,
            } => {
                let is_late = rng.between(0.0, 1.0) < reordered;
                let is_doubled = rng.between(0.0, 1.0) < duplicated;
                (
                    REORDERING_DELAY * u32::from(is_late),
                    1 + usize::from(is_doubled),
                )
            }
        };
        vec![delay; copies]
    }
}

#[cfg(test)]
mod tests {
    use super::Direction::{Down, Up};
    use super::*;

    /// The delays, in whole ms, of one frame in each of 100,000 ms.
    fn outcomes(fault: Fault, direction: Direction, is_multicast: bool) -> Vec<Vec<u128>> {
        let episode = Episode {
            fault,
            began: Instant::now(),
            span: Duration::MAX,
            seed: 1,
        };
        let mut rng = Rng::from_seed(2);
        let outcome = |ms| {
            let delays =
                episode.delays(Duration::from_millis(ms), direction, is_multicast, &mut rng);
            delays.iter().map(Duration::as_millis).collect()
        };
        (0..100_000).map(outcome).collect()
    }

    #[test]
    fn each_fault_loses_delays_and_duplicates_what_it_says() {
        let spikes = Fault::Spikes {
            length: Duration::from_millis(250),
            period: Duration::from_secs(1),
        };
        let bursts = Fault::Bursts {
            length: Duration::from_millis(10),
            multicast: 0.2,
            unicast: 0.1,
        };
        let disorder = Fault::Disorder {
            reordered: 0.05,
            duplicated: 0.03,
        };
        // The percentages of lost, late and doubled frames, and the longest delay in ms.
        let table = [
            (Fault::Roam, Up, false, [100, 0, 0], 0),
            (Fault::OneWayLoss(Up), Up, false, [100, 0, 0], 0),
            (Fault::OneWayLoss(Up), Down, false, [0, 0, 0], 0),
            (spikes, Up, false, [0, 25, 0], 250),
            (Fault::Scan, Down, false, [0, 50, 0], 102),
            (Fault::Scan, Down, true, [50, 0, 0], 0),
            (Fault::PowerSaving, Up, false, [0, 0, 0], 0),
            (Fault::PowerSaving, Down, false, [0, 99, 0], 102),
            (Fault::PowerSaving, Down, true, [0, 100, 0], 204),
            (bursts, Down, true, [20, 0, 0], 0),
            (bursts, Down, false, [10, 0, 0], 0),
            (disorder, Down, false, [0, 5, 3], 30),
        ];
        for (fault, direction, is_multicast, percentages, longest_ms) in table {
            let outcomes = outcomes(fault, direction, is_multicast);
            let kinds: [fn(&&Vec<u128>) -> bool; 3] = [
                |copies| copies.is_empty(),
                |copies| copies.first() > Some(&0),
                |copies| copies.len() == 2,
            ];
            let case = format!("{fault:?}, {direction:?}, multicast: {is_multicast}");
            for (kind, percent) in kinds.into_iter().zip(percentages) {
                let count = outcomes.iter().filter(kind).count();
                assert!(count.abs_diff(1_000 * percent) < 1_000, "{case}: {count}");
            }
            let longest = outcomes.into_iter().flatten().max();
            assert_eq!(longest.unwrap_or(0), longest_ms, "{case}");
        }
    }
}
