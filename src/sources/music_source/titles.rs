//! Timing of radio titles.
//!
//! A title arrives with its audio, seconds before that audio is played, and is held back until then.

use super::{Member, MusicSource, Title};

impl MusicSource {
    /// Gives radios the titles whose frames go on air.
    pub(super) fn retitle(&mut self, member: &mut Member) {
        let node = &mut member.engine.node;
        self.titles.retain(
            |Title {
                 track,
                 frame,
                 title,
                 artist,
             }| {
                let is_due = *frame == 0
                    || node
                        .current_song()
                        .is_some_and(|(song, played)| song == *track && played >= *frame);
                if is_due {
                    node.retitle(*track, title, artist);
                }
                !is_due
            },
        );
    }
}
