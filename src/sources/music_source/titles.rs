//! When is the title of a radio shown? It arrives with its sound, seconds before that is heard.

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
