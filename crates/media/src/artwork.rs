//! Storage for the artwork of the songs that a node holds.
//!
//! Artwork shares the music's memory budget and may use a quarter of it. That is enough for songs of normal length; with short songs and
//! large pictures, the music has priority. A complete picture is shared, not copied, however many clients request it.

use std::sync::Arc;

use super::picture::Picture;
use super::shelf::{Held, Shelf};
use lanradio_wire::TrackId;
use lanradio_wire::artwork::{ArtworkRef, MAX_ARTWORK_BYTES, packets};
use lanradio_wire::media::MAX_PAYLOAD_BYTES;

/// Artwork may use the budget divided by this.
const SHARE: u64 = 4;

/// Complete and partly copied pictures.
#[derive(Debug)]
pub(super) struct ArtworkStore {
    held: Shelf<Arc<Vec<u8>>>,
    limit_bytes: u64,
}

impl ArtworkStore {
    /// Creates an empty store. `budget_bytes` is the budget that it shares with the music.
    pub(super) fn new(budget_bytes: u64) -> ArtworkStore {
        ArtworkStore {
            held: Shelf::new(),
            limit_bytes: budget_bytes / SHARE,
        }
    }

    /// Whether there is room for all of a picture.
    pub(super) fn has_room_for(&self, artwork: ArtworkRef) -> bool {
        let missing = artwork
            .packet_count()
            .saturating_sub(self.held_from(artwork.id, 0));
        self.bytes_held() + missing * MAX_PAYLOAD_BYTES as u64 <= self.limit_bytes
    }

    /// Stores a picture from a local file. Returns `None` if there is no room.
    pub(super) fn keep_picture(&mut self, picture: &Picture) -> Option<ArtworkRef> {
        let artwork =
            ArtworkRef::of(picture.as_ref()).filter(|artwork| self.has_room_for(*artwork))?;
        self.held.insert(artwork.id, Arc::clone(picture.bytes()));
        Some(artwork)
    }

    /// Keeps packet `k` of a picture; `false` if it is not the next one, or there is no room.
    pub(super) fn keep(&mut self, id: TrackId, k: u64, packet: &[u8]) -> bool {
        let has_room = self.bytes_held() + packet.len() as u64 <= self.limit_bytes;
        if !has_room || packet.is_empty() || k != self.held_from(id, 0) {
            return false;
        }
        self.held.edit_or(id, Arc::default, |picture| {
            // A short packet is the last one, and a picture that is shared is complete. Neither can be extended.
            let can_grow = picture.len().is_multiple_of(MAX_PAYLOAD_BYTES)
                && picture.len() < MAX_ARTWORK_BYTES;
            let picture = Arc::get_mut(picture).filter(|_| can_grow);
            picture.is_some_and(|picture| {
                picture.extend_from_slice(packet);
                true
            })
        })
    }

    /// Packet `k` of a picture.
    pub(super) fn get(&self, id: TrackId, k: u64) -> Option<&[u8]> {
        let at = usize::try_from(k).ok()?;
        packets(self.held.get(id)?).nth(at)
    }

    /// The number of packets held, starting at packet `k`.
    pub(super) fn held_from(&self, id: TrackId, k: u64) -> u64 {
        let held = self.held.get(id);
        let held = held.map_or(0, |held| packets(held).len() as u64);
        held.saturating_sub(k)
    }

    /// The picture, if it is complete.
    pub(super) fn whole(&self, artwork: ArtworkRef) -> Option<Picture> {
        let is_whole = self.held_from(artwork.id, 0) >= artwork.packet_count();
        let held = self.held.get(artwork.id).filter(|_| is_whole)?;
        Picture::shared(Arc::clone(held))
    }

    pub(super) fn retain(&mut self, is_needed: impl Fn(TrackId) -> bool) {
        self.held.retain(is_needed);
    }

    /// Bytes of pictures in memory.
    pub(super) fn bytes_held(&self) -> u64 {
        self.held.bytes_held()
    }
}

impl Held for Arc<Vec<u8>> {
    fn bytes_held(&self) -> usize {
        self.capacity()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn picture(bytes: usize) -> Picture {
        let mut picture = vec![7; bytes];
        picture[..3].copy_from_slice(b"\xFF\xD8\xFF");
        Picture::of(&picture).expect("a JPEG")
    }

    #[test]
    fn copied_artwork_is_complete_after_its_last_packet() {
        for bytes in [
            3,
            MAX_PAYLOAD_BYTES,
            MAX_PAYLOAD_BYTES + 1,
            4 * MAX_PAYLOAD_BYTES,
        ] {
            let (mut owner, mut copier) = (ArtworkStore::new(1 << 20), ArtworkStore::new(1 << 20));
            let picture = picture(bytes);
            let artwork = owner.keep_picture(&picture).expect("there is room");
            for k in 0..artwork.packet_count() {
                assert_eq!(copier.whole(artwork), None);
                let packet = owner.get(artwork.id, k).expect("it is held");
                assert!(!copier.keep(artwork.id, k + 1, packet), "out of order");
                assert!(copier.keep(artwork.id, k, packet) && !copier.keep(artwork.id, k, packet));
            }
            assert_eq!(copier.whole(artwork), Some(picture));
            assert!(
                !copier.keep(artwork.id, artwork.packet_count(), b"more")
                    || bytes.is_multiple_of(MAX_PAYLOAD_BYTES)
            );
            assert_eq!(owner.get(artwork.id, artwork.packet_count()), None);
        }
    }

    #[test]
    fn artwork_that_does_not_fit_is_refused() {
        let mut artwork = ArtworkStore::new(SHARE * 100_000);
        let large = ArtworkRef::of(&[7; 60_000]).expect("a picture");
        let first = artwork
            .keep_picture(&picture(60_000))
            .expect("there is room");
        assert!(artwork.has_room_for(first) && !artwork.has_room_for(large));
        assert_eq!(artwork.keep_picture(&picture(50_000)), None);
        assert!(
            (0..)
                .take_while(|k| artwork.keep(large.id, *k, &[7; MAX_PAYLOAD_BYTES]))
                .count()
                < 40
        );
        artwork.retain(|id| id == large.id);
        assert!(artwork.has_room_for(large));
    }
}
