//! The frames on air, by slot, for clients that do not receive the multicast group.
//!
//! A frame comes from the player if it has one, and otherwise from the plan.

use super::Member;
use crate::control::request::{OnAir, Wanted};
use crate::outlets::on_air::SILENT_PACKET;
use lanradio_core::station::timeline::KEPT_FRAMES;
use lanradio_media::mixer::Desk;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME_MICROS, Slot};

/// A frame is waited for so many slots, however short the buffer is: until then it may be covered or repaired.
const LEAST_BEHIND: u64 = 15;
/// Who is more slots behind than these goes on with what is heard now.
const MOST_BEHIND: u64 = KEPT_FRAMES / 2;

impl Member {
    /// None while no station is known.
    pub(super) fn on_air(&self, wanted: Wanted, now: Instant) -> Option<OnAir> {
        let node = &self.engine.node;
        let (plan, desk) = (node.plan(), Desk(&self.library, &self.mixer));
        // It plays on for a buffer after the station has ended, and needs no plan.
        let player = self
            .engine
            .selector
            .player()
            .filter(|player| !player.is_off_air());
        let station = player.map_or(node.config().station, |player| player.station());
        let now_us = node
            .station_clock()
            .map(|clock| clock.station_us(now))
            .or_else(|| player?.timeline().station_us(now))?;
        let buffer = node
            .station_buffer()
            .or(player.map(|player| player.buffer()))?;
        let heard_us = now_us as i64 - buffer.as_micros() as i64;
        let (heard, due) = (heard_us.max(0) as u64 / FRAME_MICROS, now_us / FRAME_MICROS);
        let settled = if wanted.ahead > 0 {
            heard
        } else {
            heard.min(due.saturating_sub(LEAST_BEHIND))
        };
        let near = settled.saturating_sub(MOST_BEHIND)..=settled + 2 * KEPT_FRAMES;
        let first = wanted
            .from
            .filter(|(of, slot)| *of == station && near.contains(&slot.0))
            .map_or(settled, |(_, slot)| slot.0);
        let mut on_air = OnAir {
            station,
            heard_us,
            plan: plan.digest(),
            first: Slot(first),
            packets: Vec::new(),
            title: None,
        };
        let mut known = 0;
        for slot in first..settled + wanted.ahead.min(KEPT_FRAMES) {
            let index = player
                .and_then(|player| player.index_in(Slot(slot)))
                .or_else(|| plan.timeline.index_in(Slot(slot)));
            let packet =
                index.and_then(
                    |index| match player.and_then(|player| player.payload(index)) {
                        _ if wanted.ahead > 0 && node.is_hushed(index) => {
                            Some(SILENT_PACKET.to_vec())
                        }
                        Some(heard) => Some(heard.to_vec()),
                        None => node.payload(index, &desk).map(Vec::from),
                    },
                );
            let title = index.filter(|_| wanted.ahead == 0).and_then(|index| {
                let planned = plan
                    .timeline
                    .span_at(index)
                    .map(|span| (&*span.title, &*span.artist));
                let (title, artist) = planned.or_else(|| {
                    player?
                        .track_at(index)
                        .map(|track| (&*track.title, &*track.artist))
                })?;
                Some((sanitize(title), sanitize(artist)))
            });
            let may_come = slot >= settled && index.is_some() && packet.is_none();
            if may_come || title.is_some() && on_air.title.is_some() && title != on_air.title {
                break;
            }
            on_air.title = on_air.title.or(title);
            known = if slot < settled || packet.is_some() {
                on_air.packets.len() + 1
            } else {
                known
            };
            on_air
                .packets
                .push(packet.unwrap_or_else(|| SILENT_PACKET.to_vec()));
        }
        on_air.packets.truncate(known);
        Some(on_air)
    }
}
