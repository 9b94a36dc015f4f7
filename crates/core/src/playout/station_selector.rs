//! Choice of one station when several are heard.
//!
//! The selector tunes in to the first station that is confirmed by a heartbeat or by three consecutive packets. Once a frame of that
//! station has arrived, it stays selected until it goes off air, and other stations' packets are counted and ignored. Until then a station
//! that sends frames replaces it, because an idle or forged station may never send one. A few candidates are tracked at once, so that a
//! flood of forged sources can neither exhaust memory nor keep the real one out.
//!
//! RTP from other programs ([`ExternalRtp`]) follows the same rule. It is ignored while a station sends frames, and stations are ignored
//! while it plays. An idle station blocks neither.

use std::net::IpAddr;
use std::time::Duration;

use super::adaptive::{AdaptiveBuffer, BufferChoice};
use super::external_rtp::{ExternalRejection, ExternalRtp};
use super::player::{Config, Player, Rejection};
use super::statistics::Statistics;
use super::store::{Missing, Via};
use lanradio_wire::StationId;
use lanradio_wire::control::{Heartbeat, State};
use lanradio_wire::foreign::ForeignPacket;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::time::Instant;

/// The most unconfirmed stations that are tracked at once.
const MAX_CANDIDATES: usize = 4;

/// Picks the station and feeds its player.
pub struct StationSelector {
    config: Config,
    tuned: Option<Player>,
    candidates: Vec<Player>,
    /// On air only while `tuned` is not.
    foreign: ExternalRtp,
    /// The previous station's adaptive buffer, which the next station inherits.
    learned: Option<AdaptiveBuffer>,
    /// The counters of former players, and of packets that reached no player.
    past: Statistics,
}

impl StationSelector {
    /// Creates a selector that has heard no station yet.
    pub fn new(config: Config) -> StationSelector {
        StationSelector {
            config,
            tuned: None,
            candidates: Vec::new(),
            foreign: ExternalRtp::new(config.buffer, config.default_buffer),
            learned: None,
            past: Statistics::default(),
        }
    }

    /// The player of the station that is listened to.
    pub fn player(&self) -> Option<&Player> {
        self.tuned.as_ref()
    }

    /// Mutable access to the selected station's player.
    pub fn player_mut(&mut self) -> Option<&mut Player> {
        self.tuned.as_mut()
    }

    /// Whether the buffer adapts to the network.
    pub fn adapts(&self) -> bool {
        matches!(self.config.buffer, BufferChoice::Auto { .. })
    }

    /// Sets how much later than the others this listener plays.
    pub fn set_delay(&mut self, delay_us: i64) {
        self.config.delay_us = delay_us;
        for player in self.tuned.iter_mut().chain(&mut self.candidates) {
            player.set_delay(delay_us);
        }
    }

    /// The player of other programs' streams.
    pub fn foreign(&self) -> &ExternalRtp {
        &self.foreign
    }

    /// Mutable access to the player of other programs' streams.
    pub fn foreign_mut(&mut self) -> &mut ExternalRtp {
        &mut self.foreign
    }

    /// Totals since start, over all stations.
    pub fn statistics(&self) -> Statistics {
        let mut total = self.past.clone();
        total.add(self.foreign.statistics());
        if let Some(player) = &self.tuned {
            total.add(player.statistics());
        }
        total
    }

    /// When to call `handle_timeout` next, unless a packet arrives first.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let tuned = self.tuned.as_ref().and_then(Player::poll_timeout);
        tuned.into_iter().chain(self.foreign.poll_timeout()).min()
    }

    /// Whether the selected station's next frame has arrived.
    pub fn has_next(&self) -> bool {
        !self.foreign.is_on_air() && self.tuned.as_ref().is_some_and(Player::has_next)
    }

    /// Decides the frames that are due. Call it after all sockets have been read.
    pub fn handle_timeout(&mut self, now: Instant) {
        if let Some(player) = &mut self.tuned {
            player.handle_timeout(now);
        }
        self.foreign.handle_timeout(now);
    }

    /// Stops playout, because the listener is leaving.
    pub fn handle_finish(&mut self) {
        if let Some(player) = &mut self.tuned {
            player.handle_finish();
        }
        self.foreign.handle_finish();
    }

    /// Drops the selected station and all candidates.
    pub fn tune_out(&mut self) {
        if let Some(replaced) = self.tuned.take() {
            self.retire(replaced);
        }
        self.discard_candidates();
    }

    /// Handles an RTP packet from another program.
    pub fn handle_foreign(
        &mut self,
        packet: &ForeignPacket<'_>,
        from: IpAddr,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), ExternalRejection> {
        if self.tuned.as_ref().is_some_and(Player::is_busy) {
            let rejection = ExternalRejection::StationOnAir(packet.source);
            self.past.reject(rejection.reason());
            return Err(rejection);
        }
        let result = self.foreign.handle_packet(packet, from, arrived, now);
        if self.foreign.is_on_air() {
            self.tune_out();
        }
        result
    }

    /// Handles a media packet.
    pub fn handle_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), Rejection> {
        let result = match self.player_for(packet.station) {
            Some(player) => player.handle_media(packet, arrived, now),
            None => return self.reject_other_station(packet.station),
        };
        self.select();
        result
    }

    /// Sets the sound device's latency.
    pub fn handle_output_latency(&mut self, output_latency: Duration) {
        self.config.output_latency = output_latency;
        for player in self.tuned.iter_mut().chain(&mut self.candidates) {
            player.handle_output_latency(output_latency);
        }
    }

    /// The selected station's missing frames.
    pub fn missing(&self, now: Instant) -> Vec<Missing> {
        let player = self.tuned.as_ref();
        player.map_or_else(Vec::new, |player| player.missing(now))
    }

    /// Handles a packet of the selected station that did not arrive in the stream. `asked` is the time since its first request, if any.
    pub fn handle_repair(
        &mut self,
        packet: &MediaPacket<'_>,
        (via, asked): (Via, Option<Duration>),
        arrived: Instant,
        now: Instant,
    ) -> Result<(), Rejection> {
        let Some(player) = self
            .tuned
            .as_mut()
            .filter(|player| player.station() == packet.station)
        else {
            return self.reject_other_station(packet.station);
        };
        let repairs = player.awaits(packet);
        player.handle_repair(packet, via, arrived, now)?;
        // Duplicates and frames that arrive too late do not count towards the repair latency.
        if let Some(latency) = asked.filter(|_| repairs) {
            player.statistics_mut().repair_latency.record(latency);
        }
        Ok(())
    }

    /// Handles a heartbeat. One that declares a programme over never selects a new station.
    pub fn handle_heartbeat(
        &mut self,
        beat: &Heartbeat,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), Rejection> {
        let known = self
            .tuned
            .as_ref()
            .is_some_and(|player| player.station() == beat.station);
        if !known && matches!(beat.state, State::Over(_)) {
            return Ok(());
        }
        let result = match self.player_for(beat.station) {
            Some(player) => player.handle_heartbeat(beat, arrived, now),
            None => return self.reject_other_station(beat.station),
        };
        self.select();
        result
    }

    fn reject_other_station(&mut self, station: StationId) -> Result<(), Rejection> {
        let rejection = Rejection::OtherStation(station);
        self.past.reject(rejection.reason());
        Err(rejection)
    }

    /// The player that a packet of `station` belongs to; none while another station or program is on air.
    fn player_for(&mut self, station: StationId) -> Option<&mut Player> {
        if self.foreign.is_on_air() {
            return None;
        }
        let (same, free) = match &self.tuned {
            Some(player) => (player.station() == station, !player.is_busy()),
            None => (false, true),
        };
        if same {
            return self.tuned.as_mut();
        }
        if !free {
            return None;
        }
        let at = self
            .candidates
            .iter()
            .position(|player| player.station() == station);
        let at = at.unwrap_or_else(|| {
            if self.candidates.len() == MAX_CANDIDATES {
                self.evict();
            }
            self.candidates.push(Player::new(station, self.config));
            self.candidates.len() - 1
        });
        self.candidates.get_mut(at)
    }

    /// Drops the candidate with the least evidence of being a real station.
    fn evict(&mut self) {
        let least = (0..self.candidates.len()).min_by_key(|at| {
            let player = &self.candidates[*at];
            (player.is_accepted(), player.probation())
        });
        if let Some(at) = least {
            let gone = self.candidates.remove(at);
            self.discard(&gone);
        }
    }

    /// Tunes in to the first confirmed candidate, or to one that sends frames while the selected station sends none.
    fn select(&mut self) {
        let first = |proved: fn(&Player) -> bool| self.candidates.iter().position(proved);
        let sends_frames = || first(|candidate| !candidate.is_waiting());
        let better = match &self.tuned {
            Some(player) if player.is_busy() => None,
            Some(player) if !player.is_off_air() => sends_frames(),
            _ => sends_frames().or_else(|| first(Player::is_accepted)),
        };
        let kept = better.map(|at| self.candidates.swap_remove(at));
        if kept.is_none() && !self.tuned.as_ref().is_some_and(Player::is_busy) {
            return;
        }
        if let Some(kept) = kept {
            if let Some(replaced) = self.tuned.take() {
                self.retire(replaced);
            }
            let tuned = self.tuned.insert(kept);
            if let Some(learned) = &self.learned {
                tuned.handle_learned(learned);
            }
        }
        self.discard_candidates();
    }

    /// Finishes a replaced player and keeps its counters. Its missing frames count as lost.
    fn retire(&mut self, mut replaced: Player) {
        replaced.handle_finish();
        self.learned = replaced.learned().cloned().or(self.learned.take());
        self.past.add(replaced.statistics());
    }

    fn discard_candidates(&mut self) {
        for player in std::mem::take(&mut self.candidates) {
            self.discard(&player);
        }
    }

    /// Counts the packets of a discarded candidate. Only its rejections are kept, because none of its frames was played. Its packets on
    /// probation count as another station's.
    fn discard(&mut self, player: &Player) {
        self.past.add_rejected(player.statistics());
        let reason = Rejection::OtherStation(player.station()).reason();
        for _ in 0..player.probation() {
            self.past.reject(reason);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_wire::ids::{NodeId, Numbering, PlanDigest, Slot};
    use lanradio_wire::media::Flags;
    use lanradio_wire::{FRAME_MICROS, FrameIndex, Term};

    const TERM: Term = Term {
        counter: 1,
        leader: NodeId(1 << 32),
    };

    fn due(slot: u64) -> Instant {
        Instant::from_micros(1_000_000_000 + slot * FRAME_MICROS)
    }

    /// Delivers frame `index` of `station` on time. Returns whether it was accepted.
    fn hears(selector: &mut StationSelector, station: u32, index: u64) -> bool {
        let numbering = Numbering::of(StationId(station));
        let header = (TERM.short(), PlanDigest(1), Flags::default());
        let frame = FrameIndex(index);
        let slot = Slot(index);
        let packet = MediaPacket::place(&numbering, frame, slot, index == 0, header, &[1]);
        let used = selector
            .handle_media(&packet, due(index), due(index))
            .is_ok();
        plays(selector, due(index));
        used
    }

    fn hears_idle(selector: &mut StationSelector, station: u32, number: u64, slot: u64) {
        let beat = Heartbeat {
            station: StationId(station),
            term: TERM,
            number,
            sent_at_us: slot * FRAME_MICROS,
            young: false,
            state: State::Idle,
            next: FrameIndex(0),
            buffer_ms: 500,
            plan: PlanDigest(1),
            run: None,
            tracks: [None, None],
            name: "idle".into(),
            succession: Default::default(),
            cut: Default::default(),
        };
        let _ = selector.handle_heartbeat(&beat, due(slot), due(slot));
        plays(selector, due(slot));
    }

    #[test]
    fn a_repair_is_timed_once_if_it_was_asked_for_and_came_in_time() {
        let mut selector = StationSelector::new(Config::default());
        let lost = [40, 42, 44];
        for n in (0..50).filter(|n| !lost.contains(n)) {
            let _ = hears(&mut selector, 7, n);
        }
        let comes = |selector: &mut StationSelector,
                     station: u32,
                     index: u64,
                     asked_ms: Option<u64>,
                     now: Instant| {
            let numbering = Numbering::of(StationId(station));
            let header = (TERM.short(), PlanDigest(1), Flags::default());
            let frame = FrameIndex(index);
            let slot = Slot(index);
            let packet = MediaPacket::place(&numbering, frame, slot, false, header, &[1]);
            let how = (Via::Unicast, asked_ms.map(Duration::from_millis));
            let _ = selector.handle_repair(&packet, how, now, now);
            plays(selector, now);
            let latency = selector.statistics().repair_latency;
            let longest = latency.quantile(1.0).unwrap_or_default();
            (latency.count(), longest.as_millis())
        };
        let now = due(49);
        assert_eq!(comes(&mut selector, 7, 42, None, now), (0, 0), "by chance");
        assert_eq!(comes(&mut selector, 7, 40, Some(7), now).0, 1);
        assert_eq!(
            comes(&mut selector, 7, 40, Some(8), now).0,
            1,
            "a further copy"
        );
        assert_eq!(
            comes(&mut selector, 9, 44, Some(9), now).0,
            1,
            "of another station"
        );
        // With a buffer of 500 ms, a frame plays 25 slots after it is due.
        plays(&mut selector, due(70));
        assert_eq!(
            comes(&mut selector, 7, 44, Some(520), due(70)).0,
            1,
            "too late"
        );
    }

    fn plays(selector: &mut StationSelector, now: Instant) {
        if let Some(player) = selector.player_mut() {
            player.handle_timeout(now);
            while player.poll_output().is_some() {}
        }
    }

    fn tuned(selector: &StationSelector) -> Option<u32> {
        selector.player().map(|player| player.station().0)
    }

    #[test]
    fn playing_station_replaces_one_that_never_sent_a_frame() {
        let mut selector = StationSelector::new(Config::default());
        hears_idle(&mut selector, 5, 1, 0);
        assert_eq!(tuned(&selector), Some(5));
        for n in 1..20 {
            hears_idle(&mut selector, 5, n + 1, n);
            hears(&mut selector, 7, n);
        }
        assert_eq!(tuned(&selector), Some(7));
        // Station 7 now stays selected, even if another one plays.
        assert!((20..40).all(|n| hears(&mut selector, 7, n) && !hears(&mut selector, 9, n)));
        assert_eq!(selector.statistics().rejected["other_station"], 16 + 20);
    }

    #[test]
    fn first_of_several_idle_stations_to_send_a_frame_is_selected() {
        let mut selector = StationSelector::new(Config::default());
        for station in [5, 9, 7] {
            hears_idle(&mut selector, station, 1, 0);
        }
        assert_eq!(tuned(&selector), Some(5));
        // The selected station falls silent. Until now, none of the others was preferable.
        plays(&mut selector, due(400));
        let numbering = Numbering::of(StationId(7));
        let header = (TERM.short(), PlanDigest(1), Flags::default());
        let packet = MediaPacket::place(&numbering, FrameIndex(0), Slot(400), true, header, &[1]);
        let _ = selector.handle_media(&packet, due(400), due(400));
        assert_eq!(tuned(&selector), Some(7));
    }

    #[test]
    fn flood_of_forged_sources_does_not_block_the_real_station() {
        let mut selector = StationSelector::new(Config::default());
        for n in 0..10 {
            hears(&mut selector, 7, n);
            let flood = if n < 2 { 0..2 } else { 0..50 };
            flood.for_each(|k| _ = hears(&mut selector, 1_000 + n as u32 * 100 + k, 5_000));
        }
        assert_eq!(tuned(&selector), Some(7));
        let refused = selector.statistics().rejected["other_station"];
        assert_eq!(refused, 4 + 8 * 50);
    }

    #[test]
    fn adapted_buffer_carries_over_to_the_next_station() {
        let ms = std::time::Duration::from_millis;
        for (heard, expected) in [(700, ms(60)), (450, ms(500))] {
            let buffer = BufferChoice::Auto {
                min: ms(60),
                max: ms(2_000),
            };
            let config = Config::default();
            let mut selector = StationSelector::new(Config { buffer, ..config });
            for n in 0..heard {
                let _ = hears(&mut selector, 7, n);
            }
            // After that the station is gone.
            for n in heard..heard + 400 {
                plays(&mut selector, due(n));
            }
            for n in 2_000..2_010 {
                let _ = hears(&mut selector, 9, n);
            }
            assert_eq!(tuned(&selector), Some(9));
            assert_eq!(selector.player().map(Player::buffer), Some(expected));
        }
    }

    /// Delivers packet `number` of another program's stream on time. Returns whether it was accepted.
    fn hears_foreign(selector: &mut StationSelector, source: u32, number: u64) -> bool {
        use lanradio_wire::ids::{RtpTimestamp, Seq};
        let packet = ForeignPacket {
            source: StationId(source),
            seq: Seq(number as u16),
            timestamp: RtpTimestamp(number as u32 * 960),
            samples: 960,
            payload: &[0xfc],
        };
        let from = IpAddr::from([10, 0, 0, 1]);
        let used = selector.handle_foreign(&packet, from, due(number), due(number));
        selector.handle_timeout(due(number));
        while selector.foreign_mut().poll_output().is_some() {}
        plays(selector, due(number));
        used.is_ok()
    }

    #[test]
    fn foreign_rtp_is_ignored_and_counted_while_a_station_is_on_air() {
        let mut selector = StationSelector::new(Config::default());
        for n in 0..3 {
            let _ = hears(&mut selector, 7, n);
        }
        assert!(
            (3..100).all(|n| hears(&mut selector, 7, n) && !hears_foreign(&mut selector, 1, n))
        );
        assert!(!selector.foreign().is_on_air());
        assert_eq!(selector.statistics().rejected["foreign"], 97);
    }

    #[test]
    fn idle_station_yields_to_foreign_rtp() {
        let mut selector = StationSelector::new(Config::default());
        for n in 0..50 {
            hears_idle(&mut selector, 5, n + 1, n);
            hears_foreign(&mut selector, 1, n);
        }
        assert_eq!(
            (tuned(&selector), selector.foreign().is_on_air()),
            (None, true)
        );
        assert!(selector.foreign().frames() > 20);
    }

    #[test]
    fn station_is_ignored_until_foreign_rtp_ends() {
        let mut selector = StationSelector::new(Config::default());
        for n in 0..100 {
            hears_foreign(&mut selector, 1, n);
            hears(&mut selector, 7, n);
        }
        assert_eq!(
            (tuned(&selector), selector.foreign().is_on_air()),
            (None, true)
        );
        // The count includes the two packets that arrived before the foreign stream was accepted at its third.
        assert_eq!(selector.statistics().rejected["other_station"], 100);
        let ended = (100..500).find(|n| {
            selector.handle_timeout(due(*n));
            while selector.foreign_mut().poll_output().is_some() {}
            hears(&mut selector, 7, *n);
            tuned(&selector).is_some()
        });
        // The station is selected 5 s after the last foreign packet, once three of its own packets agree.
        assert_eq!(ended, Some(99 + 250 + 2));
    }

    #[test]
    fn a_station_that_is_left_leaves_no_concealed_frame_unaccounted() {
        let mut selector = StationSelector::new(Config::default());
        for n in 0..100 {
            let _ = hears(&mut selector, 7, n);
        }
        for slot in 100..=800 {
            plays(&mut selector, due(slot));
        }
        let missing = |selector: &StationSelector| {
            let total = selector.statistics();
            total.concealed - total.late - total.lost
        };
        // The station returns, the missed frames are concealed, and then it falls silent again.
        for n in 805..820 {
            let _ = hears(&mut selector, 7, n);
        }
        assert!(missing(&selector) > 0);
        for slot in 820..1_200 {
            plays(&mut selector, due(slot));
        }
        for n in 1_200..1_210 {
            let _ = hears(&mut selector, 9, n);
        }
        assert_eq!((tuned(&selector), missing(&selector)), (Some(9), 0));
    }
}
