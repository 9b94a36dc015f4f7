//! The player's current buffer length, the delay measurements that adjust it, and the length that would suffice.
//!
//! An [`AdaptiveBuffer`] may change its length between any two frames. Each frame is still decided once and in order, because only the next
//! frame's play time is ever consulted. A missing frame is decided [`MAX_OVERDUE`] after its play time, while the sound device plays from
//! its queue. If the frame arrives by then, it is played, and its lateness lengthens the buffer.

use super::*;
use crate::playout::adaptive::JUMP;
use crate::playout::adaptive::MAX_OVERDUE;
use crate::playout::need::{USUAL_LATENCY, Waits};
use crate::playout::probation::Head;
use crate::playout::store::Via;
use lanradio_wire::time::ClockMap;

/// A gap in the stream of this length is an outage. Repairs of frames due during it are not measured, because they could not be requested
/// in time.
const OUTAGE: Duration = Duration::from_millis(500);
/// Repairs are assumed to be available for this long after the last one arrived.
const REPAIRED_WITHIN: Duration = Duration::from_secs(10);
/// A larger step of the clock mapping means that the network delay has changed. Clock drift is slower.
const SHIFT_US: u64 = 5_000;

/// The adaptive buffer, the waits for frames, and the state that selects the frames that both measure.
#[derive(Debug)]
pub(super) struct Buffering {
    adaptive: Option<AdaptiveBuffer>,
    waits: Waits,
    /// When the stream was last heard.
    streamed_at: Instant,
    /// Repairs of frames that were due before this time are not measured.
    repairs_from: Instant,
    /// When the last repair came.
    repaired_at: Option<Instant>,
}

/// A device with less time than this has shortened its period. With a longer buffer, it takes up to `PERIOD_GROWTH` more.
const SHORT_BUDGET: Duration = Duration::from_millis(90);
const PERIOD_GROWTH: Duration = Duration::from_millis(50);

/// The reason why a listener is out of step with the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lag {
    /// Its device's latency and its negative delay do not fit into the buffer.
    Device,
    /// It has a buffer of its own, which differs from the station's or is too short for its device.
    OwnBuffer,
}

impl Buffering {
    pub(super) fn new(config: &Config) -> Buffering {
        Buffering {
            adaptive: config.buffer.adaptive(config.default_buffer),
            waits: Waits::default(),
            streamed_at: Instant::default(),
            repairs_from: Instant::default(),
            repaired_at: None,
        }
    }

    /// Handles the buffer length that the station announces.
    pub(super) fn handle_station(&mut self, buffer: Duration) {
        if let Some(adaptive) = &mut self.adaptive {
            adaptive.handle_start(buffer);
        }
    }

    /// Records that a frame was played with data.
    pub(super) fn handle_played(&mut self) {
        if let Some(adaptive) = &mut self.adaptive {
            adaptive.handle_played();
        }
    }
}

impl Player {
    /// The current buffer length: the time from a frame's due time until it is heard, without this listener's own delay. An adaptive buffer
    /// covers only the network, and the device's latency is added to it.
    pub fn buffer(&self) -> Duration {
        match (self.config.buffer, &self.buffering.adaptive) {
            (_, Some(adaptive)) => adaptive.current(),
            (BufferChoice::Fixed(buffer), _) => buffer,
            _ => self.station_buffer.unwrap_or(self.config.default_buffer),
        }
    }

    /// How long after its due time a frame should be heard.
    fn target_delay(&self) -> Duration {
        let buffer_us = i64::try_from(self.buffer().as_micros()).unwrap_or(i64::MAX);
        let heard_us = buffer_us.saturating_add(self.config.delay_us);
        let target_delay = Duration::from_micros(heard_us.max(0) as u64).max(self.least_wait());
        match self.buffering.adaptive {
            Some(_) => target_delay + self.config.output_latency,
            None => target_delay,
        }
    }

    /// The time from a frame's due time until it is passed to the device: the target less the device's latency. If the buffer is too short
    /// for that, the listener plays as with the shortest buffer that is not, so that a shorter buffer never means a longer delay.
    pub(super) fn wait(&self) -> Duration {
        let target_delay = self.target_delay();
        target_delay
            .saturating_sub(self.config.output_latency)
            .max(self.least_wait())
    }

    /// The buffer that the network and the device share. An adaptive one changes all the time, and each new share would reopen the device.
    fn shared_buffer(&self) -> Duration {
        match self.buffering.adaptive {
            Some(_) => self.station_buffer.unwrap_or(self.config.default_buffer),
            None => self.buffer(),
        }
    }

    /// The part of the buffer that a device may always have. A short buffer shrinks the network's part first, because a cable needs
    /// almost none.
    fn least_latency(&self) -> Duration {
        LEAST_LATENCY.min(self.shared_buffer() * 3 / 4)
    }

    /// The part of the buffer that is always left for the network.
    fn least_wait(&self) -> Duration {
        LEAST_WAIT.min(self.shared_buffer() - self.least_latency())
    }

    /// The greatest device latency, in whole milliseconds, that keeps this listener in step, but no less than a device's part of the
    /// buffer.
    ///
    /// An adaptive buffer allows any latency (`None`), unless the station asks for a short delay. It then has the station's budget.
    pub fn device_budget(&self) -> Option<Duration> {
        let delay = match self.buffering.adaptive {
            None => self.target_delay(),
            Some(_) => self
                .station_buffer
                .filter(|buffer| *buffer < self.config.default_buffer)?,
        };
        let budget = delay
            .saturating_sub(self.least_wait())
            .max(self.least_latency());
        Some(Duration::from_millis(budget.as_millis() as u64))
    }

    /// How much later this listener plays than the station's buffer and its own delay demand, in µs. It is negative for a listener with a
    /// shorter buffer.
    pub fn offset_us(&self) -> i64 {
        let station_buffer = self.station_buffer.unwrap_or(self.buffer());
        let heard_us = (self.wait() + self.config.output_latency).as_micros() as i64;
        (heard_us - station_buffer.as_micros() as i64).saturating_sub(self.config.delay_us)
    }

    /// If this listener plays late or early: why, and the shortest buffer with which all listeners would be in step with it.
    pub fn lag(&self) -> Option<(Lag, Duration)> {
        let least = self.buffer_for_device();
        match self.buffering.adaptive {
            _ if self.offset_us() == 0 => None,
            None if self.config.buffer == BufferChoice::Station => Some((Lag::Device, least)),
            None => Some((Lag::OwnBuffer, self.buffer().max(least))),
            Some(_) => Some((Lag::OwnBuffer, self.buffer() + self.config.output_latency)),
        }
    }

    /// The shortest station buffer with which this listener would have played in step and without a gap in the last ten minutes; `None`
    /// if no frame has arrived in that time.
    pub fn needed_buffer(&self, now: Instant) -> Option<Duration> {
        let wait = self.buffering.waits.needed(now)?;
        let latency = self.config.output_latency;
        if latency.is_zero() {
            // Without a device, the network has the whole buffer. A negative delay must leave it its least share.
            let is_early = self.config.delay_us < 0;
            return Some(self.buffer_for(if is_early { wait.max(LEAST_WAIT) } else { wait }));
        }
        // Most of an ordinary device's latency is its periods and its slack, which shrink with its budget.
        let budget = self.device_budget().unwrap_or(Duration::MAX);
        let own_latency = latency.saturating_sub(self.cuts.slack());
        let is_ordinary = own_latency <= budget.min(USUAL_LATENCY) * 3 / 4;
        if wait > LEAST_WAIT {
            // The network gets more than its least share only when the device has all that it can use.
            let usable = if budget >= USUAL_LATENCY && budget > latency {
                latency
            } else if is_ordinary {
                USUAL_LATENCY
            } else {
                own_latency + USUAL_LATENCY
            };
            return Some(self.buffer_for(wait + usable));
        }
        let mut for_device = if is_ordinary {
            self.buffer_for(LEAST_LATENCY + LEAST_WAIT)
        } else {
            self.buffer_for_device()
        };
        if self.buffering.adaptive.is_none() && self.offset_us() <= 0 {
            // Only a trial shows whether a device can do with less than `LEAST_LATENCY`.
            for_device = for_device.min(self.buffer());
        }
        // This is the inverse of `least_wait`.
        let for_network = (wait * 4).min(wait + LEAST_LATENCY);
        Some(for_device.max(for_network))
    }

    /// The shortest buffer that has room for the device's present latency.
    fn buffer_for_device(&self) -> Duration {
        let mut latency = self.config.output_latency;
        // A device that cannot meet a budget below `LEAST_LATENCY` has fallen back to the period for that one.
        let budget = self.device_budget().map(|budget| budget.max(LEAST_LATENCY));
        if budget.is_some_and(|budget| budget < latency.min(SHORT_BUDGET)) {
            latency += PERIOD_GROWTH;
        } else if !latency.is_zero() {
            latency = latency.max(LEAST_LATENCY);
        }
        self.buffer_for(latency + LEAST_WAIT)
    }

    /// The buffer with which this listener, with its own delay, has `time` for the network and the device.
    fn buffer_for(&self, time: Duration) -> Duration {
        let buffer_us = (time.as_micros() as i64).saturating_sub(self.config.delay_us);
        Duration::from_micros(buffer_us.max(0) as u64)
    }

    /// Sets the sound device's latency.
    pub fn handle_output_latency(&mut self, output_latency: Duration) {
        self.config.output_latency = output_latency;
    }

    /// Sets how much later than the others this listener plays.
    pub(crate) fn set_delay(&mut self, delay_us: i64) {
        self.config.delay_us = delay_us;
    }

    /// How much faster the station's clock runs than the local one, in parts per million; 0 if unknown.
    pub fn station_ppm(&self) -> f64 {
        self.clock.skew_ppm()
    }

    /// Whether the next frame plays so late that the device runs dry, because the clock has stepped or the buffer has grown audibly.
    pub fn has_gap(&self) -> bool {
        match self.phase {
            Phase::Playing { next } => self
                .play_time(next)
                .is_some_and(|at| at > self.now + self.batch() + FRAME + JUMP),
            _ => false,
        }
    }

    /// When frame `index`, the next one, is decided.
    pub(super) fn decided_at(&self, index: FrameIndex) -> Option<Instant> {
        let grace = match self.buffering.adaptive {
            _ if self.frames.contains(index) => Duration::ZERO,
            Some(_) => MAX_OVERDUE.max(self.cuts.grace(index)),
            None => self.cuts.grace(index),
        };
        self.play_time(index).map(|at| at + grace)
    }

    /// Measures how long this listener has waited for a frame, and for those that the frame skips.
    pub(super) fn measure_wait(&mut self, head: &Head) {
        let plays = matches!(self.phase, Phase::Playing { .. });
        let is_waking = self.is_waking();
        let waits = &mut self.buffering.waits;
        let due = self.clock.local(head.slot().due_us());
        let Some(due) = due.filter(|_| plays && !is_waking) else {
            return waits.handle_break();
        };
        // The stream skips the backlog of a cut.
        let is_after_cut =
            self.cuts.may_be_overdue(head) || self.cuts.is_backlog(head.index.minus(1));
        if head.via.is_local() || is_after_cut {
            waits.handle_untimed(head.index);
        } else {
            waits.handle_frame(head.index, due, head.arrived, self.now);
        }
    }

    /// Measures the lateness of a frame's first copy.
    pub(super) fn measure(&mut self, head: &Head) {
        let plays = matches!(self.phase, Phase::Playing { .. });
        let buffering = &mut self.buffering;
        if head.via == Via::Stream {
            if !plays || head.arrived.since(buffering.streamed_at) >= OUTAGE {
                buffering.repairs_from = head.arrived;
            }
            buffering.streamed_at = buffering.streamed_at.max(head.arrived);
        }
        let Some(due) = self.clock.local(head.slot().due_us()).filter(|_| plays) else {
            return;
        };
        let is_repair = matches!(head.via, Via::Unicast | Via::Multicast);
        if is_repair {
            buffering.repaired_at = Some(head.arrived);
        }
        let counts = match head.via {
            Via::Stream => true,
            // A frame that this node already holds says nothing about the network's delay.
            Via::Replica | Via::Fetched => false,
            Via::Unicast | Via::Multicast => due >= buffering.repairs_from,
        };
        if !counts || self.cuts.may_be_overdue(head) {
            return;
        }
        if is_repair && self.woke_at.is_none() {
            buffering.waits.handle_repair(due, head.arrived);
        }
        if let Some(adaptive) = &mut buffering.adaptive {
            adaptive.handle_frame(head.arrived.micros_after(due), head.arrived);
        }
    }

    /// Handles a hole that begins at frame `index`. A longer buffer helps only if the stream continues and repairs are arriving.
    pub(super) fn measure_hole(&mut self, index: FrameIndex) {
        let due = self.runs.slot(index).map(|slot| slot.due_us());
        let due = due.and_then(|due_us| self.clock.local(due_us));
        let wait = self.wait();
        let buffering = &mut self.buffering;
        let is_repaired = buffering
            .repaired_at
            .is_some_and(|at| self.now.since(at) <= REPAIRED_WITHIN);
        let continues = self.high.is_some_and(|high| high > index);
        if is_repaired && continues && due.is_some_and(|due| due >= buffering.repairs_from) {
            buffering.waits.handle_hole(wait, self.now);
            if let Some(adaptive) = &mut buffering.adaptive {
                adaptive.handle_hole();
            }
        }
    }

    /// Feeds the playout clock with a packet that was sent at `station_us` on the station clock. If the mapping steps, an adaptive buffer
    /// compensates, so that play times stay where they are.
    pub(super) fn sample(&mut self, station_us: u64, arrived: Instant) {
        let before = self.clock.local(station_us);
        self.clock.handle_sample(station_us, arrived);
        self.shift(before, station_us);
    }

    /// Sets the clock mapping measured against the leader; `None` if there is none.
    pub fn handle_clock(&mut self, map: Option<ClockMap>) {
        let at = self.clock.station_us(self.now).unwrap_or_default();
        let before = self.clock.local(at);
        self.clock.set_map(map);
        self.shift(before, at);
    }

    fn shift(&mut self, before: Option<Instant>, station_us: u64) {
        let plays = matches!(self.phase, Phase::Playing { .. });
        let adaptive = self.buffering.adaptive.as_mut().filter(|_| plays);
        if let (Some(before), Some(after), Some(adaptive)) =
            (before, self.clock.local(station_us), adaptive)
            && after.micros_after(before).unsigned_abs() > SHIFT_US
        {
            adaptive.handle_shift(after.micros_after(before));
        }
    }

    /// Lets an adaptive buffer jump to its target during silence. Call it before deciding frames, because the caller queries their play
    /// times until it has polled them.
    pub(super) fn rest(&mut self) {
        let rests = self.is_waiting() || self.is_resting();
        if let Some(adaptive) = self.buffering.adaptive.as_mut().filter(|_| rests) {
            adaptive.handle_rest();
        }
    }

    /// The adaptive buffer, if it has enough history to be reused for another station.
    pub fn learned(&self) -> Option<&AdaptiveBuffer> {
        let adaptive = self.buffering.adaptive.as_ref();
        adaptive.filter(|adaptive| adaptive.has_learned())
    }

    /// Adopts the adaptive buffer of a station that was heard earlier on this network.
    pub fn handle_learned(&mut self, learned: &AdaptiveBuffer) {
        if let Some(adaptive) = &mut self.buffering.adaptive {
            adaptive.clone_from(learned);
            adaptive.handle_rest();
        }
    }
}
