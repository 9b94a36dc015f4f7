//! Test songs, and the Opus packets that a sender must make of them.
//!
//! On one machine libopus gives the same bytes for the same samples. So the correct stream is known without running lanradio, and each
//! captured payload can be compared with it.

use std::sync::Arc;

use testkit::music::{self, Music};
use testkit::{Lan, reference};

/// A song, and its packets.
pub(crate) struct Song {
    pub(crate) music: Music,
    pub(crate) payloads: Vec<Vec<u8>>,
}

impl Song {
    /// A deterministic song of this length.
    pub(crate) fn of(seconds: usize) -> Arc<Song> {
        Song::encoded(music::piece(48_000, 2, seconds as f64))
    }

    /// A different song: that of `of`, with its channels swapped.
    pub(crate) fn other(seconds: usize) -> Arc<Song> {
        let mut music = music::piece(48_000, 2, seconds as f64);
        music.channels.reverse();
        Song::encoded(music)
    }

    /// Writes it as `NAME.wav` into the test's folder and returns the path, for a command line.
    pub(crate) fn save(&self, lan: &Lan, name: &str) -> String {
        let file = format!("{name}.wav");
        self.music.save(&lan.dir.join(&file), &[]);
        lan.path(&file)
    }

    fn encoded(music: Music) -> Arc<Song> {
        let payloads = reference::encode(&music);
        Arc::new(Song { music, payloads })
    }
}
