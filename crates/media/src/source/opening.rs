//! Checks before a source's first sample: whether it can be decoded, and which part of it is to be played.

use super::{Source, SourceError, State, Step};
use crate::aac::FirstFrames;
use crate::edits::{Edit, Window};
use crate::guard::guarded;

impl Source {
    /// Leaves out what an MP4's edit list, or iTunes's tag, leaves out.
    pub(super) fn apply(&mut self, edits: &[Edit]) {
        let of_track = |edit: &&Edit| edit.track_id == Some(self.chosen.track_id);
        let edit = self.edit.as_ref().or(edits.iter().find(of_track));
        let (Some(edit), rate @ 1..) = (edit, self.playing.rate()) else {
            return;
        };
        let edit = edit.at_rate(rate);
        // Opus skips its run-up by itself.
        let skip = edit.skip.saturating_sub(self.chosen.hidden);
        let keep = edit.keep.unwrap_or(u64::MAX);
        let length = &mut self.chosen.length;
        // A damaged list would leave out everything.
        if length.known.is_none_or(|samples| skip < samples) {
            self.window = Window { skip, keep };
            length.known = length.known.map(|samples| (samples - skip).min(keep));
        }
    }

    /// Looks at the first packets of an AAC track, and keeps what the reader answered, errors included, for when it is due.
    ///
    /// # Errors
    /// `Codec`, for HE-AAC that only its frames give away.
    fn refuse_he_aac(&mut self) -> Result<(), SourceError> {
        let mut first = FirstFrames::default();
        while self.chosen.decoder.is_aac() {
            let next = guarded(|| self.format.next_packet());
            let more = match &next {
                Ok(Ok(Some(packet))) if packet.track_id != self.chosen.track_id => continue,
                Ok(Ok(Some(packet))) => first.look(&packet.data),
                _ => false,
            };
            self.ahead.push_back(next);
            if !more {
                break;
            }
        }
        match first.are_he_aac() {
            true => Err(SourceError::Codec("HE-AAC".to_owned())),
            false => Ok(()),
        }
    }

    /// Decodes the first packet; a file in which there are packets and not a good one among them is not audio. A file
    /// with a header and no sound is left to `read`.
    pub(super) fn prime(&mut self) -> Result<(), SourceError> {
        self.refuse_he_aac()?;
        self.state = match self.step() {
            Ok(Step::Decoded) => {
                self.adapt(&mut Vec::new())?;
                State::Primed
            }
            Ok(Step::End) if self.bad_packets > 0 => {
                return Err(SourceError::NotAudio {
                    what: "no part of it can be decoded".to_owned(),
                });
            }
            Ok(Step::End) => self.truncation().map_or(State::Ended, State::Failed),
            Err(SourceError::Broken { cause, .. }) => {
                return Err(SourceError::NotAudio { what: cause });
            }
            Err(error) => return Err(error),
        };
        Ok(())
    }
}
