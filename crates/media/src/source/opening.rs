//! Checks before a source's first sample: whether it can be decoded, and which part of it is to be played.

use super::{Source, SourceError, State, Step};
use crate::aac::FirstFrames;
use crate::edits::{Edit, Window};
use crate::guard::guarded;

impl Source {
    /// Restricts playback to the part that an MP4's edit list, or iTunes's tag, selects.
    pub(super) fn apply(&mut self, edits: &[Edit]) {
        let of_track = |edit: &&Edit| edit.track_id == Some(self.chosen.track_id);
        let edit = self.edit.as_ref().or(edits.iter().find(of_track));
        let (Some(edit), rate @ 1..) = (edit, self.playing.rate()) else {
            return;
        };
        let edit = edit.at_rate(rate);
        // The Opus decoder drops its own pre-skip.
        let skip = edit.skip.saturating_sub(self.chosen.hidden);
        let keep = edit.keep.unwrap_or(u64::MAX);
        let length = &mut self.chosen.length;
        // Ignore a damaged list that would skip the whole track.
        if length.known.is_none_or(|samples| skip < samples) {
            self.window = Window { skip, keep };
            length.known = length.known.map(|samples| (samples - skip).min(keep));
        }
    }

    /// Examines the first packets of an AAC track. They are queued for decoding, along with any read error.
    ///
    /// # Errors
    /// `Codec`, if the frames show that the track is HE-AAC.
    fn refuse_he_aac(&mut self) -> Result<(), SourceError> {
        let mut first = FirstFrames::default();
        while self.chosen.decoder.is_aac() {
            let next = guarded(|| self.format.next_packet());
            let more = match &next {
                Ok(Ok(Some(packet))) if packet.track_id != self.chosen.track_id => continue,
                Ok(Ok(Some(packet))) => first.examine(&packet.data),
                _ => false,
            };
            self.ahead.push_back(next);
            if !more {
                break;
            }
        }
        if first.are_he_aac() {
            Err(SourceError::Codec("HE-AAC".to_owned()))
        } else {
            Ok(())
        }
    }

    /// Decodes the first packet. A file that has packets, but none that can be decoded, is not audio. A file with a header and no packets
    /// is left for `read` to report.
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
