//! Mapping from frame index to track, learned from heartbeats.
//!
//! A listener plays behind the leader, so it remembers tracks that the leader has already left. The newest heartbeat replaces everything
//! from its first track onwards.

use lanradio_wire::FrameIndex;
use lanradio_wire::control::TrackInfo;

/// The most tracks remembered.
const LIMIT: usize = 16;

/// The tracks that are known, by their first frame.
#[derive(Debug, Default)]
pub(super) struct Tracks(Vec<TrackInfo>);

impl Tracks {
    /// Records the tracks that a heartbeat announces.
    pub(super) fn learn(&mut self, announced: &[Option<TrackInfo>]) {
        let Some(first) = announced.iter().flatten().map(|track| track.first).min() else {
            return;
        };
        let kept = self.0.partition_point(|track| track.first < first);
        let same = self.0[kept..].iter().eq(announced.iter().flatten());
        if !same {
            self.0.truncate(kept);
            self.0.extend(announced.iter().flatten().cloned());
            self.0.sort_by_key(|track| track.first);
            let excess = self.0.len().saturating_sub(LIMIT);
            self.0.drain(..excess);
        }
    }

    /// The track of frame `index`.
    pub(super) fn at(&self, index: FrameIndex) -> Option<&TrackInfo> {
        let count = self.0.partition_point(|track| track.first <= index);
        self.0[..count].last().filter(|track| {
            track
                .frames
                .is_none_or(|frames| index.since(track.first) < frames)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn track(first: u64, frames: Option<u64>) -> Option<TrackInfo> {
        Some(TrackInfo {
            first: FrameIndex(first),
            frames,
            title: format!("from {first}"),
            artist: String::new(),
        })
    }

    #[test]
    fn newest_heartbeat_overrides_from_its_first_track_on() {
        let mut tracks = Tracks::default();
        tracks.learn(&[track(0, None), None]);
        tracks.learn(&[track(0, Some(10)), track(10, None)]);
        tracks.learn(&[track(10, Some(5)), track(20, None)]);
        tracks.learn(&[track(10, Some(5)), track(15, None)]);
        tracks.learn(&[None, None]);
        let first_of = |n| tracks.at(FrameIndex(n)).map(|track| track.first.0);
        assert_eq!(
            [0, 9, 10, 14, 15, 99].map(first_of),
            [Some(0), Some(0), Some(10), Some(10), Some(15), Some(15)]
        );
        for n in 0..100 {
            tracks.learn(&[track(20 + n, Some(1)), None]);
        }
        assert_eq!(tracks.0.len(), LIMIT);
        assert_eq!(tracks.at(FrameIndex(200)), None);
    }
}
