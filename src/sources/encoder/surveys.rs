//! The surveys of the songs that this process has encoded lately.
//!
//! A far seek starts a new encoder in the middle of a song, and the rooms wait for it. That encoder reuses the survey, which also keeps the
//! song's gain. An encoding from the start measures again, because the file or its album may have changed.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use lanradio_media::source::Survey;

/// The most surveys that are kept. That is more than the song on air and those that are encoded ahead of it.
const MAX_KEPT: usize = 256;

/// The surveys of all encoders, including those that run for other nodes.
pub(super) static SURVEYS: Surveys = Surveys(Mutex::new(VecDeque::new()));

/// The latest surveys, the newest first.
#[derive(Default)]
pub(super) struct Surveys(Mutex<VecDeque<(Subject, Survey)>>);

/// What a survey has measured.
#[derive(PartialEq)]
pub(super) struct Subject {
    pub(super) file: PathBuf,
    pub(super) is_album: bool,
}

impl Surveys {
    /// The survey of `subject`. It comes from `measure`, unless this `is_seek` and an earlier survey has found a loudness.
    pub(super) fn of(
        &self,
        subject: Subject,
        is_seek: bool,
        measure: impl FnOnce() -> Option<Survey>,
    ) -> Option<Survey> {
        let kept = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_same = |(known, _): &&(Subject, Survey)| is_seek && *known == subject;
        let known = kept().iter().find(is_same).map(|(_, survey)| *survey);
        let survey = known.or_else(measure)?;
        let (lufs, _) = survey;
        if lufs.is_some() {
            let mut kept = kept();
            kept.retain(|(known, _)| *known != subject);
            kept.truncate(MAX_KEPT - 1);
            kept.push_front((subject, survey));
        }
        Some(survey)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The loudness that an encoder of a song gets, if a new survey would find `lufs`.
    fn level(surveys: &Surveys, song: usize, is_seek: bool, lufs: Option<f64>) -> Option<f64> {
        let subject = Subject {
            file: song.to_string().into(),
            is_album: false,
        };
        surveys.of(subject, is_seek, || Some((lufs, None)))?.0
    }

    #[test]
    fn only_a_seek_reuses_the_latest_survey_of_its_song() {
        let surveys = Surveys::default();
        for (song, is_seek, found, expected) in [
            (1, true, None, None),
            (1, true, Some(-10.0), Some(-10.0)),
            (1, true, Some(-11.0), Some(-10.0)),
            (2, true, Some(-12.0), Some(-12.0)),
            (1, false, Some(-13.0), Some(-13.0)),
            (1, true, Some(-14.0), Some(-13.0)),
        ] {
            assert_eq!(level(&surveys, song, is_seek, found), expected);
        }
    }

    #[test]
    fn oldest_survey_is_forgotten() {
        let surveys = Surveys::default();
        for song in 0..=MAX_KEPT {
            level(&surveys, song, false, Some(-10.0));
        }
        assert_eq!(level(&surveys, 0, true, None), None);
        assert_eq!(level(&surveys, 1, true, None), Some(-10.0));
    }
}
