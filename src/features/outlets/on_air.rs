//! The station as an endless Ogg Opus stream, for HTTP clients and for Icecast.
//!
//! Packets are copied at the time they are played. A new connection gets no burst of past audio, so a client that reconnects, to any node,
//! hears nothing twice. Pauses are filled with silence, because players and servers drop a stream that stalls. They also buffer by bytes,
//! so `OggChain` pads that silence.

use std::net::SocketAddr;
use std::time::Duration;

use crate::api::handle::NodeHandle;
use crate::features::station::request::SILENT_PACKET;
use crate::features::station::request::{GetOnAir, OnAir};
use lanradio_media::ogg_export::OggChain;
use lanradio_sys::clock::Clock;
use lanradio_sys::random;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, Slot, StationId};

/// The interval between Ogg pages.
const PAGE_INTERVAL: Duration = Duration::from_millis(100);
/// How long the node may take to answer.
const TIMEOUT: Duration = Duration::from_secs(5);

/// One listener's stream.
pub(crate) struct OggStream {
    node: NodeHandle,
    client: SocketAddr,
    chain: OggChain,
    next: Option<(StationId, Slot)>,
    /// The time up to which the stream has packets.
    filled_to: Instant,
}

impl OggStream {
    pub(crate) fn new(node: NodeHandle, client: SocketAddr) -> OggStream {
        OggStream {
            node,
            client,
            chain: OggChain::new(random::ssrc().unwrap_or(1)),
            next: None,
            filled_to: Clock::new().now(),
        }
    }

    /// Waits for the next pages. Returns `None` when the node has stopped.
    pub(crate) async fn next_pages(&mut self) -> Option<Vec<u8>> {
        loop {
            let request = GetOnAir {
                from: self.next,
                ..GetOnAir::default()
            };
            let on_air = self.node.call(request, self.client, TIMEOUT).await.ok()?;
            let now = Clock::new().now();
            let pages = match on_air {
                Some(OnAir {
                    station,
                    first,
                    packets,
                    title,
                    ..
                }) => {
                    self.next = Some((station, Slot(first.0 + packets.len() as u64)));
                    self.filled_to = now;
                    self.chain.push(title, packets)
                }
                None => {
                    let frames = now.since(self.filled_to).div_duration_f64(FRAME) as u32;
                    self.next = None;
                    self.filled_to += FRAME * frames;
                    self.chain
                        .push(None, vec![SILENT_PACKET.to_vec(); frames.min(250) as usize])
                }
            };
            tokio::time::sleep(PAGE_INTERVAL).await;
            if !pages.is_empty() {
                return Some(pages);
            }
        }
    }
}
