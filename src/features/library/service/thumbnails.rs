//! Artwork that is scaled for lists, one picture at a time.
//!
//! Decoding takes much time and memory, and the songs of an album share their picture. The latest results are therefore kept.

use std::collections::VecDeque;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use serde::Deserialize;
use tokio::sync::Semaphore;

use lanradio_media::picture::Picture;
use lanradio_media::thumbnail::{self, MAX_SIDE};

/// Enough for a hundred tiles of the album grid.
const MAX_CACHED_BYTES: usize = 4 << 20;
/// The most results that are kept, including the failures.
const MAX_CACHED: usize = 256;

/// The permit to scale a picture. A second one would double the memory, and compete with the music for a small computer's cores.
pub(super) static SCALER: LazyLock<Arc<Semaphore>> = LazyLock::new(|| Arc::new(Semaphore::new(1)));
static CACHE: Mutex<Cache> = Mutex::new(Cache(VecDeque::new()));

/// The longest side of a scaled picture, in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "u32")]
pub(crate) struct Size(u32);

/// The results by the hash of their original, the latest first. `None` stands for a picture that cannot be scaled.
struct Cache(VecDeque<((blake3::Hash, Size), Option<Picture>)>);

/// Scales a picture; `None` if it is damaged or too large. It blocks, and needs the permit of [`SCALER`].
pub(super) fn scale(picture: &Picture, size: Size) -> Option<Picture> {
    let key = (blake3::hash(picture.as_ref()), size);
    let mut cache = CACHE.lock().unwrap_or_else(PoisonError::into_inner);
    cache.get_or_insert(key, || thumbnail::scale(picture, size.0))
}

impl Size {
    /// The parameter that asks another node for this size.
    pub(crate) fn to_parameter(self) -> String {
        format!("size={}", self.0)
    }
}

impl TryFrom<u32> for Size {
    type Error = String;

    fn try_from(pixels: u32) -> Result<Size, String> {
        let size = (1..=MAX_SIDE).contains(&pixels).then_some(Size(pixels));
        size.ok_or_else(|| format!("a size is from 1 to {MAX_SIDE} pixels"))
    }
}

impl Cache {
    fn get_or_insert(
        &mut self,
        key: (blake3::Hash, Size),
        make: impl FnOnce() -> Option<Picture>,
    ) -> Option<Picture> {
        let at = self.0.iter().position(|(known, _)| *known == key);
        let known = at.and_then(|at| self.0.remove(at));
        let picture = known.map_or_else(make, |(_, picture)| picture);
        self.0.push_front((key, picture.clone()));
        while self.0.len() > MAX_CACHED || self.bytes() > MAX_CACHED_BYTES {
            self.0.pop_back();
        }
        picture
    }

    fn bytes(&self) -> usize {
        let pictures = self.0.iter().filter_map(|(_, picture)| picture.as_ref());
        pictures.map(|picture| picture.as_ref().len()).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cache_keeps_what_was_used_last_within_its_limits() {
        let mut cache = Cache(VecDeque::new());
        let mut is_made = |size: u32, bytes: usize| {
            let mut is_made = false;
            cache.get_or_insert((blake3::hash(b""), Size(size)), || {
                is_made = true;
                Picture::from_vec([0xFF, 0xD8, 0xFF].repeat(bytes / 3))
            });
            is_made
        };
        let made = [1, 2, 1, 3, 1, 2].map(|size| is_made(size, MAX_CACHED_BYTES / 2));
        assert_eq!(made, [true, true, false, true, false, true]);
        // Failures take no bytes.
        assert!(is_made(4, 0) && !is_made(4, 0));
        assert!((5..).take(MAX_CACHED).all(|size| is_made(size, 0)));
        assert!(is_made(4, 0));
    }
}
