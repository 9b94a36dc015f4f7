//! The health report that a node sends to its leader.
//!
//! A report is sent by unicast every few seconds. It holds the totals since the node started, the counts of the last ten seconds, and
//! repair latencies. The leader keeps each node's latest report, so that `status` can show which rooms are degraded and why. All numbers
//! are range-checked ([`Report::check`]), so code that displays them can safely add them up and divide by them.

use std::ops::RangeInclusive;

use minicbor::{Decode, Encode};

use super::ids::{NodeId, StationId};

/// The range of a station's playout buffer, in milliseconds.
pub const BUFFER_MS: RangeInclusive<u32> = 20..=5_000;
/// Every total is below this limit, which allows for 20,000 packets a second for 446 years.
pub const COUNT_LIMIT: u64 = 1 << 48;
/// The longest reportable repair latency, in microseconds. These 33 s exceed the longest buffer.
pub const MAX_REPAIR_US: u32 = 1 << 25;
/// The largest reportable jitter, in microseconds.
pub const MAX_JITTER_US: u32 = MAX_REPAIR_US;
/// The largest reportable synchronisation error in either direction, in microseconds.
pub const MAX_SYNC_US: u32 = MAX_REPAIR_US;
/// The largest reportable drift in either direction, in parts per billion. This 1 % is far beyond the drift of any sound device.
pub const MAX_DRIFT_PPB: u32 = 10_000_000;
/// The number of length classes for loss bursts: 1 frame, 2 frames, 3 to 4, 5 to 8, and so on.
pub const BURST_CLASSES: usize = 7;

/// A health report with its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct NodeReport {
    /// The sender's station.
    #[n(0)]
    pub station: StationId,
    /// The reporting node.
    #[n(1)]
    pub node: NodeId,
    /// The node's report.
    #[n(2)]
    pub report: Report,
}

/// A node's reception and playback health.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Report {
    /// Whether the node plays sound. A node that only sends does not.
    #[n(0)]
    pub listens: bool,
    /// The counters since the node started.
    #[n(1)]
    pub totals: Totals,
    /// The counters for the last ten seconds.
    #[n(2)]
    pub lately: Lately,
    /// The longest run of consecutive frames that were missing from the stream.
    #[n(3)]
    pub longest_burst: u32,
    /// A histogram of the lengths of such runs, since the node started.
    #[n(4)]
    pub bursts: Bursts,
    /// The repair latencies since the node started; `None` if there were no repairs.
    #[n(5)]
    pub repair: Option<RepairTimes>,
    /// The interarrival jitter (RFC 3550 section 6.4.1), in microseconds.
    #[n(6)]
    pub jitter_us: u32,
    /// Its play-out delay in milliseconds.
    #[n(7)]
    pub buffer_ms: u32,
    /// How much of the programme it holds, in per cent.
    #[n(8)]
    pub replica_percent: u8,
    /// Its synchronisation error and drift; `None` while it plays nothing, or has not measured them yet.
    #[n(9)]
    pub timing: Option<Timing>,
    /// How often its sound was cut to get back in step, since the node started.
    #[n(10)]
    pub cuts: u32,
    /// The shortest station buffer with which it would have had no gap in the last ten minutes, in milliseconds; `None` if it has not
    /// played in that time.
    #[n(11)]
    pub needed_buffer_ms: Option<u32>,
}

impl Report {
    /// Whether the room was completely silent in the last ten seconds, because its device does not play or no music arrives.
    pub fn is_silent(&self) -> bool {
        let missed = self.lately.concealed.max(self.lately.underruns);
        self.listens && missed > 0 && missed >= self.lately.frames
    }

    /// Whether the room had an audible gap, or no sound at all, in the last ten seconds.
    pub fn suffers(&self) -> bool {
        self.listens && (self.lately.concealed > 0 || self.lately.underruns > 0)
    }
}

/// Counters since the start, as `playout::statistics` defines them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Totals {
    /// Frames played with data.
    #[n(0)]
    pub received: u64,
    /// First copies that came after the play time of their frame.
    #[n(1)]
    pub late: u64,
    /// Frames of which no copy came within 1 s of their play time.
    #[n(2)]
    pub lost: u64,
    /// Frames that came from this node's own copy of the programme.
    #[n(3)]
    pub repaired_by_replica: u64,
    /// Frames recovered by a unicast repair, or copied for this node because it receives no stream.
    #[n(4)]
    pub repaired_by_unicast: u64,
    /// Frames recovered by a multicast repair.
    #[n(5)]
    pub repaired_by_multicast: u64,
    /// Frames played without data.
    #[n(6)]
    pub concealed: u64,
    /// Redundant copies that came in the stream or as a unicast repair.
    #[n(7)]
    pub duplicate: u64,
    /// First copies that came after a frame with a higher index.
    #[n(8)]
    pub reordered: u64,
    /// How often the device ran out of samples.
    #[n(9)]
    pub underruns: u64,
    /// Packets that were rejected for any reason.
    #[n(10)]
    pub rejected: u64,
}

impl Totals {
    /// The number of frames that the network lost, but that were recovered in time.
    pub const fn repaired(&self) -> u64 {
        self.repaired_by_replica
            .saturating_add(self.repaired_by_unicast)
            .saturating_add(self.repaired_by_multicast)
    }

    fn counters_mut(&mut self) -> [&mut u64; 11] {
        [
            &mut self.received,
            &mut self.late,
            &mut self.lost,
            &mut self.repaired_by_replica,
            &mut self.repaired_by_unicast,
            &mut self.repaired_by_multicast,
            &mut self.concealed,
            &mut self.duplicate,
            &mut self.reordered,
            &mut self.underruns,
            &mut self.rejected,
        ]
    }
}

/// What happened in the last ten seconds (or since the start, if that is shorter).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Lately {
    /// Frames played, with data or without.
    #[n(0)]
    pub frames: u32,
    /// How many of those frames were missing from the stream, whether or not they were repaired. Frames sent before the listener tuned in
    /// do not count.
    #[n(1)]
    pub missed: u32,
    /// How many of the frames played had no data.
    #[n(2)]
    pub concealed: u32,
    /// First copies that came too late.
    #[n(3)]
    pub late: u32,
    /// How often the sound was interrupted at the device, by an underrun or by a cut.
    #[n(4)]
    pub underruns: u32,
}

impl Lately {
    /// The percentage of frames that the stream did not deliver in time; `None` if nothing was played.
    pub fn loss_percent(&self) -> Option<f64> {
        self.percent(self.missed.max(self.concealed))
    }

    /// The percentage of frames that could not be repaired either, and were concealed.
    pub fn concealed_percent(&self) -> Option<f64> {
        self.percent(self.concealed)
    }

    fn percent(&self, part: u32) -> Option<f64> {
        (self.frames > 0).then(|| f64::from(part) * 100.0 / f64::from(self.frames))
    }
}

/// How many loss bursts there were of each class.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct Bursts(pub [u64; BURST_CLASSES]);

/// How long it takes from the first NACK for a frame to its repair, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct RepairTimes {
    /// The median.
    #[n(0)]
    pub p50_us: u32,
    /// The 99th percentile.
    #[n(1)]
    pub p99_us: u32,
}

/// A listener's synchronisation, as in the `stats` event. Either both values are known, or neither is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Timing {
    /// How late the sound leaves the device, in microseconds, averaged over a second; negative if it is early.
    #[n(0)]
    pub sync_us: i32,
    /// How much faster the station clock runs than the device, in parts per billion; negative if it is slower.
    #[n(1)]
    pub drift_ppb: i32,
}

impl Timing {
    fn is_in_range(self) -> bool {
        self.sync_us.unsigned_abs() <= MAX_SYNC_US && self.drift_ppb.unsigned_abs() <= MAX_DRIFT_PPB
    }

    fn bounded(self) -> Timing {
        let cut = |value: i32, limit: u32| value.clamp(-(limit as i32), limit as i32);
        Timing {
            sync_us: cut(self.sync_us, MAX_SYNC_US),
            drift_ppb: cut(self.drift_ppb, MAX_DRIFT_PPB),
        }
    }
}

impl Report {
    /// Checks that every field is in range.
    ///
    /// # Errors
    /// The name of the first field that is out of range.
    pub fn check(&self) -> Result<(), &'static str> {
        let mut totals = self.totals;
        let lately = &self.lately;
        let table = [
            (
                totals
                    .counters_mut()
                    .iter()
                    .all(|count| **count < COUNT_LIMIT),
                "count",
            ),
            (
                self.bursts.0.iter().all(|count| *count < COUNT_LIMIT),
                "bursts",
            ),
            (lately.missed.max(lately.concealed) <= lately.frames, "loss"),
            (
                self.repair.is_none_or(|times| {
                    times.p50_us <= times.p99_us && times.p99_us <= MAX_REPAIR_US
                }),
                "repair time",
            ),
            (self.jitter_us <= MAX_JITTER_US, "jitter"),
            (self.buffer_ms <= *BUFFER_MS.end(), "buffer"),
            (
                self.needed_buffer_ms
                    .is_none_or(|ms| BUFFER_MS.contains(&ms)),
                "needed buffer",
            ),
            (self.replica_percent <= 100, "replica"),
            (self.timing.is_none_or(Timing::is_in_range), "timing"),
        ];
        table
            .into_iter()
            .try_for_each(|(ok, what)| if ok { Ok(()) } else { Err(what) })
    }

    /// The report with every field clamped to its range.
    pub fn bounded(mut self) -> Report {
        for count in self.totals.counters_mut() {
            *count = (*count).min(COUNT_LIMIT - 1);
        }
        for count in &mut self.bursts.0 {
            *count = (*count).min(COUNT_LIMIT - 1);
        }
        let lately = &mut self.lately;
        lately.concealed = lately.concealed.min(lately.frames);
        lately.missed = lately.missed.min(lately.frames);
        if let Some(times) = &mut self.repair {
            times.p99_us = times.p99_us.min(MAX_REPAIR_US);
            times.p50_us = times.p50_us.min(times.p99_us);
        }
        self.jitter_us = self.jitter_us.min(MAX_JITTER_US);
        self.buffer_ms = self.buffer_ms.min(*BUFFER_MS.end());
        if let Some(ms) = &mut self.needed_buffer_ms {
            *ms = (*ms).clamp(*BUFFER_MS.start(), *BUFFER_MS.end());
        }
        self.replica_percent = self.replica_percent.min(100);
        self.timing = self.timing.map(Timing::bounded);
        self
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::control::{ControlError, Message};
    use crate::protocol::Family;

    fn message(report: Report) -> Message {
        Message::Report(Box::new(NodeReport {
            station: StationId(u32::MAX),
            node: NodeId(u64::MAX),
            report,
        }))
    }

    fn largest() -> Report {
        let mut totals = Totals::default();
        for count in totals.counters_mut() {
            *count = u64::MAX;
        }
        Report {
            listens: true,
            totals,
            lately: Lately {
                frames: u32::MAX,
                missed: u32::MAX,
                concealed: u32::MAX / 2,
                late: u32::MAX,
                underruns: u32::MAX,
            },
            longest_burst: u32::MAX,
            bursts: Bursts([u64::MAX; BURST_CLASSES]),
            repair: Some(RepairTimes {
                p50_us: u32::MAX,
                p99_us: u32::MAX - 1,
            }),
            jitter_us: u32::MAX,
            buffer_ms: u32::MAX,
            replica_percent: u8::MAX,
            timing: Some(Timing {
                sync_us: i32::MIN,
                drift_ppb: i32::MAX,
            }),
            cuts: u32::MAX,
            needed_buffer_ms: Some(u32::MAX),
        }
    }

    #[test]
    fn the_largest_report_fits_in_a_datagram_many_times() {
        let message = message(largest().bounded());
        let bytes = message.to_bytes();
        assert!(bytes.len() <= 258, "{} bytes", bytes.len());
        assert_eq!(Message::parse(&bytes), Ok(message));
    }

    #[test]
    fn out_of_range_numbers_are_rejected_and_can_be_clamped() {
        let good = largest().bounded();
        assert_eq!(good.check(), Ok(()));
        let with = |change: fn(&mut Report)| {
            let mut report = good;
            change(&mut report);
            report
        };
        let times = |p50_us, p99_us| {
            let repair = Some(RepairTimes { p50_us, p99_us });
            Report { repair, ..good }
        };
        let timing = |sync_us, drift_ppb| {
            let timing = Some(Timing { sync_us, drift_ppb });
            Report { timing, ..good }
        };
        let (sync_us, drift_ppb) = (MAX_SYNC_US as i32, MAX_DRIFT_PPB as i32);
        assert_eq!(timing(sync_us, -drift_ppb).check(), Ok(()));
        assert_eq!(timing(-sync_us, drift_ppb).check(), Ok(()));
        let table = [
            (
                with(|report| report.totals.duplicate = COUNT_LIMIT),
                "count",
            ),
            (
                with(|report| report.bursts.0[BURST_CLASSES - 1] = COUNT_LIMIT),
                "bursts",
            ),
            (
                with(|report| report.jitter_us = MAX_JITTER_US + 1),
                "jitter",
            ),
            (with(|report| report.lately.frames -= 1), "loss"),
            (
                with(|report| (report.lately.frames, report.lately.missed) = (1, 1)),
                "loss",
            ),
            (times(MAX_REPAIR_US, MAX_REPAIR_US + 1), "repair time"),
            (times(2, 1), "repair time"),
            (with(|report| report.buffer_ms = 5_001), "buffer"),
            (
                with(|report| report.needed_buffer_ms = Some(19)),
                "needed buffer",
            ),
            (
                with(|report| report.needed_buffer_ms = Some(5_001)),
                "needed buffer",
            ),
            (with(|report| report.replica_percent = 101), "replica"),
            (timing(sync_us + 1, 0), "timing"),
            (timing(-sync_us - 1, 0), "timing"),
            (timing(0, drift_ppb + 1), "timing"),
            (timing(i32::MIN, i32::MIN), "timing"),
        ];
        for (report, what) in table {
            let bytes = crate::cbor::encode(&message(report), Family::Control.header().into());
            let parsed = Message::parse(&bytes);
            assert_eq!(parsed, Err(ControlError::Range(what)), "{report:?}");
            assert_eq!(report.bounded().check(), Ok(()), "{what}");
        }
    }

    #[test]
    fn report_after_an_hour_of_ten_percent_loss_is_small() {
        let report = Report {
            listens: true,
            totals: Totals {
                received: 180_000,
                late: 10,
                lost: 20,
                repaired_by_unicast: 18_000,
                concealed: 30,
                duplicate: 200,
                reordered: 20,
                ..Totals::default()
            },
            lately: Lately {
                frames: 500,
                missed: 50,
                ..Lately::default()
            },
            longest_burst: 5,
            bursts: Bursts([15_000, 1_400, 130, 2, 0, 0, 0]),
            repair: Some(RepairTimes {
                p50_us: 4_000,
                p99_us: 40_000,
            }),
            jitter_us: 2_000,
            buffer_ms: 500,
            replica_percent: 100,
            timing: Some(Timing {
                sync_us: -1_200,
                drift_ppb: 300_000,
            }),
            cuts: 2,
            needed_buffer_ms: Some(350),
        };
        let bytes = message(report).to_bytes();
        assert!(bytes.len() <= 95, "{} bytes", bytes.len());
    }

    #[test]
    fn each_total_is_checked_against_the_limit() {
        for at in 0..11 {
            let mut report = Report::default();
            *report.totals.counters_mut()[at] = COUNT_LIMIT;
            assert_eq!(report.check(), Err("count"), "{at}");
            *report.totals.counters_mut()[at] -= 1;
            assert_eq!(report.check(), Ok(()), "{at}");
        }
    }

    #[test]
    fn loss_counts_missed_frames_whether_or_not_they_were_repaired() {
        let table = [
            ((0, 0, 0), None, None),
            ((500, 0, 0), Some(0.0), Some(0.0)),
            ((500, 24, 0), Some(4.8), Some(0.0)),
            ((500, 60, 1), Some(12.0), Some(0.2)),
            ((500, 500, 500), Some(100.0), Some(100.0)),
            // Frames that arrived but could not be decoded count as lost too.
            ((500, 1, 25), Some(5.0), Some(5.0)),
        ];
        for ((frames, missed, concealed), loss, heard) in table {
            let lately = Lately {
                frames,
                missed,
                concealed,
                ..Lately::default()
            };
            let percents = (lately.loss_percent(), lately.concealed_percent());
            assert_eq!(percents, (loss, heard), "{lately:?}");
        }
    }

    proptest! {
        #[test]
        fn clamping_makes_any_report_valid_and_leaves_a_valid_one_unchanged(
            listens: bool, counts: [u64; 11], lately: [u32; 5], times: Option<(u32, u32)>, more: (u32, u32, u32, u8),
            timing: Option<(i32, i32)>,
            bursts in prop::array::uniform7(prop_oneof![Just(0), any::<u64>()]),
        ) {
            let mut report = Report {
                listens,
                lately: Lately {
                    frames: lately[0], missed: lately[1], concealed: lately[2], late: lately[3], underruns: lately[4],
                },
                repair: times.map(|(p50_us, p99_us)| RepairTimes { p50_us, p99_us }),
                longest_burst: more.0,
                bursts: Bursts(bursts),
                buffer_ms: more.1,
                jitter_us: more.2,
                replica_percent: more.3,
                timing: timing.map(|(sync_us, drift_ppb)| Timing { sync_us, drift_ppb }),
                ..Report::default()
            };
            for (count, value) in report.totals.counters_mut().into_iter().zip(counts) {
                *count = value;
            }
            let cut = report.bounded();
            prop_assert_eq!(cut.check(), Ok(()));
            prop_assert_eq!(cut.bounded(), cut);
            if report.check().is_ok() {
                prop_assert_eq!(cut, report);
            }
            prop_assert_eq!(Message::parse(&message(cut).to_bytes()), Ok(message(cut)));
        }
    }
}
