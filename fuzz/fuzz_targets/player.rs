//! Fuzz target for a listener's player on a hostile network.
//!
//! One station's packets and heartbeats arrive in any order and with any alteration, mixed with other stations' traffic and with pauses.
//! The player never panics, decides no frame twice or out of order unless it reports a rewind, counts every block, and keeps an adaptive
//! buffer within its limits. A rewind takes two heartbeats.
#![no_main]

use std::time::Duration;

use lanradio_core::playout::player::{BufferChoice, Config, Decision};
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_core::playout::store::Via;
use lanradio_wire::control::{EndReason, Heartbeat, RunInfo, State};
use lanradio_wire::cut::{Cut, MAX_BACKLOG, ShortCut};
use lanradio_wire::ids::{FRAME_MICROS, Numbering};
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest, Slot, StationId, Term};
use libfuzzer_sys::fuzz_target;

/// One step of the input: its kind, an offset from the station's next frame, a pause in ms, and a byte that varies the details.
type Step = (u8, i16, u16, u8);

/// The most steps taken from one input. Longer inputs find nothing new.
const MAX_STEPS: usize = 2_000;
/// The limits of the adaptive buffer.
const MIN_BUFFER: Duration = Duration::from_millis(60);
const MAX_BUFFER: Duration = Duration::from_secs(2);

fuzz_target!(|steps: Vec<Step>| {
    let auto = BufferChoice::Auto {
        min: MIN_BUFFER,
        max: MAX_BUFFER,
    };
    for buffer in [BufferChoice::Station, auto] {
        let mut world = World::new(buffer);
        for step in steps.iter().take(MAX_STEPS) {
            world.take(*step);
            world.check();
        }
    }
});

struct World {
    adapts: bool,
    selector: StationSelector,
    now: Instant,
    /// The station's next frame and its idle frames so far.
    next: u64,
    idle: u64,
    number: u64,
    /// The station that is tuned in, and the last index that it decided.
    tuned: Option<StationId>,
    last: Option<FrameIndex>,
    blocks: u64,
    /// The heartbeats since the last rewind.
    heartbeats: u64,
}

impl World {
    fn new(buffer: BufferChoice) -> World {
        let config = Config::default();
        World {
            adapts: buffer != BufferChoice::Station,
            selector: StationSelector::new(Config { buffer, ..config }),
            now: Instant::from_micros(1_000_000),
            next: 0,
            idle: 0,
            number: 0,
            tuned: None,
            last: None,
            blocks: 0,
            heartbeats: 0,
        }
    }

    fn take(&mut self, (kind, offset, pause_ms, variant): Step) {
        let index = FrameIndex(self.next.saturating_add_signed(offset.into()));
        let ordinary = Instant::from_micros(self.now.as_micros() + FRAME_MICROS);
        let paused = Instant::from_micros(self.now.as_micros() + u64::from(pause_ms) * 1_000);
        match kind % 10 {
            // The normal case, which lets an input make progress: the next frame arrives on time.
            0..=2 => {
                self.now = ordinary;
                self.media(StationId(7), FrameIndex(self.next), self.idle, 0);
                self.next += 1;
            }
            3 => {
                self.now = paused;
                let idle = self.idle.saturating_add_signed(i64::from(variant as i8));
                self.media(StationId(7), index, idle, variant);
            }
            4 => self.media(StationId(u32::from(variant)), index, self.idle, variant),
            5 => {
                self.now = paused;
                self.beat(index, variant);
            }
            6 => {
                let frames = u64::from(pause_ms) * 1_000 / FRAME_MICROS;
                self.now = paused;
                self.idle += if variant % 2 == 0 { frames } else { 0 };
                self.next += if variant % 2 == 0 { 0 } else { frames };
            }
            7 => self.repair(index, variant),
            // Every missing frame is repaired, as it was sent.
            8 => {
                for missing in self.selector.missing(self.now) {
                    self.repair(missing.index, variant & 3);
                }
            }
            _ => {
                self.now =
                    Instant::from_micros(self.now.as_micros() + u64::from(pause_ms) * 100_000)
            }
        }
    }

    fn term(variant: u8) -> Term {
        Term {
            counter: 1 + u32::from(variant >> 6),
            leader: NodeId(1 << 32),
        }
    }

    fn media(&mut self, station: StationId, index: FrameIndex, idle: u64, variant: u8) {
        let payload = [0xfc, variant];
        let packet = World::packet(station, index, idle, variant, &payload);
        let _ = self.selector.handle_media(&packet, self.now, self.now);
    }

    fn repair(&mut self, index: FrameIndex, variant: u8) {
        let ways = [Via::Replica, Via::Unicast, Via::Multicast, Via::Fetched];
        let via = ways[usize::from(variant % 4)];
        let payload = [0xfc, variant];
        let packet = World::packet(StationId(7), index, self.idle, variant, &payload);
        let asked = (variant >= 128).then(|| Duration::from_millis(u64::from(variant)));
        let how = (via, asked);
        let _ = self
            .selector
            .handle_repair(&packet, how, self.now, self.now);
    }

    fn packet(
        station: StationId,
        index: FrameIndex,
        idle: u64,
        variant: u8,
        payload: &[u8],
    ) -> MediaPacket<'_> {
        let numbering = Numbering::of(station);
        let flags = match variant >> 4 & 3 {
            0 => Flags::default(),
            1 => Flags::COVER,
            2 => Flags::SOLO,
            _ => Flags::LAST_OF_TRACK,
        };
        let identity = (
            World::term(variant).short(),
            PlanDigest(variant.into()),
            flags,
        );
        let (slot, marker) = (Slot(index.0 + idle), index.0 == 0 || variant % 4 == 3);
        MediaPacket::place(&numbering, index, slot, marker, identity, payload)
            .after(ShortCut(variant >> 6))
    }

    fn beat(&mut self, next: FrameIndex, variant: u8) {
        self.number += u64::from(variant & 0x3f);
        let first = FrameIndex(next.0 - next.0.min(u64::from(variant)));
        let beat = Heartbeat {
            station: StationId(if variant % 16 == 15 { 9 } else { 7 }),
            term: World::term(variant),
            number: self.number,
            sent_at_us: (next.0 + self.idle) * FRAME_MICROS,
            young: false,
            state: match variant % 5 {
                0 => State::Idle,
                1 => State::Over(EndReason::Ended),
                _ => State::Playing,
            },
            next,
            buffer_ms: 40 + u32::from(variant),
            plan: PlanDigest(variant.into()),
            run: (!variant.is_multiple_of(3)).then_some(RunInfo {
                first,
                starts_at: Slot(first.0 + self.idle),
                end: (variant % 3 > 1).then_some(next),
            }),
            tracks: [None, None],
            name: String::new(),
            succession: Default::default(),
            cut: Cut {
                number: u32::from(variant >> 6),
                at: next.minus(u64::from(variant) % MAX_BACKLOG),
                until: next,
            },
        };
        self.heartbeats += 1;
        let _ = self.selector.handle_heartbeat(&beat, self.now, self.now);
    }

    fn check(&mut self) {
        let Some(player) = self.selector.player_mut() else {
            return;
        };
        player.handle_timeout(self.now);
        let limits = MIN_BUFFER..=MAX_BUFFER;
        assert!(!self.adapts || limits.contains(&player.buffer()));
        if self.tuned.replace(player.station()) != Some(player.station()) {
            self.last = None;
        }
        while let Some(output) = player.poll_output() {
            if output == Decision::Rewound {
                assert!(self.heartbeats >= 2, "one heartbeat has rewound the player");
                self.heartbeats = 0;
                self.last = None;
            }
            let (Decision::Play { index } | Decision::Conceal { index, .. }) = output else {
                continue;
            };
            self.blocks += 1;
            let in_order = self.last.is_none_or(|last| index > last);
            assert!(in_order, "{index} after {:?}", self.last);
            self.last = Some(index);
        }
        assert_eq!(self.selector.statistics().played(), self.blocks);
        for missing in self.selector.missing(self.now) {
            assert!(missing.play_at > self.now);
            assert!(self.last.is_none_or(|last| missing.index > last));
        }
    }
}
