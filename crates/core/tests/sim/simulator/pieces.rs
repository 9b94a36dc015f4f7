//! Requests for pieces of music, which take their time on a limited link.

use std::time::Duration;

use lanradio_core::station::replication::Transfer;
use lanradio_wire::TrackId;

use crate::simulator::errands::Errand;
use crate::simulator::links::{Exchange, Step};
use crate::simulator::network::PACKET_BYTES;
use crate::simulator::world::{What, World};

/// A request for packets that is under way.
#[derive(Debug)]
pub(crate) struct Piece {
    errand: Errand,
    track: TrackId,
    first: u64,
    bytes: usize,
    began_us: u64,
    /// The connection, if it runs over a limited link.
    exchange: Option<Exchange>,
    /// The packets, once the holder has answered.
    packets: Vec<[u8; 12]>,
}

impl World {
    pub(crate) fn request_piece(
        &mut self,
        errand: Errand,
        track: TrackId,
        first: u64,
        bytes: usize,
    ) {
        let is_limited = self.links.are_limited([errand.host, errand.holder]);
        let piece = Box::new(Piece {
            errand,
            track,
            first,
            bytes,
            began_us: self.now_us,
            exchange: is_limited.then(|| Exchange::new(errand.host, errand.holder, self.now_us)),
            packets: Vec::new(),
        });
        if is_limited {
            self.at(self.now_us, What::Piece(piece));
        } else {
            self.later(What::Piece(piece));
        }
    }

    pub(crate) fn advance_piece(&mut self, mut piece: Box<Piece>) {
        let errand = piece.errand;
        if !self.is_same_process(errand) {
            return;
        }
        if !self.is_reachable(errand) || self.stingy.contains(&errand.holder) {
            return self.complete_piece(errand, false, None);
        }
        if let Some(exchange) = &mut piece.exchange {
            exchange.advance(&mut self.links, self.now_us);
        }
        let exchange = piece.exchange.as_ref();
        if exchange.is_none_or(|exchange| exchange.step == Step::Serving) {
            let count = piece.bytes.div_ceil(PACKET_BYTES as usize);
            let shelf = &self.hosts[errand.holder].shelf;
            piece.packets = shelf.copy_from(piece.track, piece.first, count);
        }
        let bytes = piece.packets.len() as u64 * PACKET_BYTES;
        let mut first_byte_us = self.now_us;
        if let Some(exchange) = &mut piece.exchange {
            if exchange.step == Step::Serving {
                exchange.respond(bytes, self.now_us);
            }
            if exchange.step < Step::Done {
                let at_us = exchange.poll_timeout().expect("a segment is in flight");
                return self.at(at_us, What::Piece(piece));
            }
            (first_byte_us, _) = exchange.received().expect("the response has arrived");
        }
        for (k, payload) in (piece.first..).zip(&piece.packets) {
            self.hosts[errand.host]
                .shelf
                .insert(piece.track, k, payload);
        }
        let transfer = Transfer {
            bytes: bytes as usize,
            wait: Duration::from_micros(first_byte_us - piece.began_us),
            duration: Duration::from_micros(self.now_us - first_byte_us),
        };
        self.complete_piece(errand, bytes > 0, Some(transfer));
    }

    fn complete_piece(&mut self, errand: Errand, has_new: bool, transfer: Option<Transfer>) {
        let host = &mut self.hosts[errand.host];
        let now = host.clock.local(self.now_us);
        host.engine.handle_frames(has_new, transfer, now);
        self.wake_if_awake(errand.host);
    }
}
