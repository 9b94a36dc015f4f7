//! The edits that set a sleep timer, wake a room, and lend a speaker to the station of a rule.

use std::time::Duration;

use super::Editor;
use crate::site::refusal::Refusal;
use crate::site::schema::{self, Loan, MAX_SLEEP_TIMER, Sleep, StoredLoan};
use crate::site::view::SpeakerView;

impl Editor<'_> {
    pub(super) fn set_sleep_timer(
        &mut self,
        room: &str,
        timer: Option<Duration>,
    ) -> Result<(), Refusal> {
        if timer.is_some_and(|length| length.as_secs() == 0 || length > MAX_SLEEP_TIMER) {
            return Err(Refusal::Invalid(format!(
                "use a sleep timer from 1 second to {} hours",
                MAX_SLEEP_TIMER.as_secs() / 3600
            )));
        }
        let room = self.view.find_room(room)?;
        if timer.is_some() && !room.speakers.iter().any(SpeakerView::is_online) {
            return Err(Refusal::Invalid(format!(
                "{} is offline; set its sleep timer once its computer is running",
                room.name()
            )));
        }
        for speaker in &room.speakers {
            self.set_sleep(speaker, timer.map_or(Sleep::Awake, Sleep::After));
            // The end of a rule must not undo this.
            let loan = self.row(speaker).loan(speaker.chosen_name(), &self.tunings);
            if let Some(mut loan) = loan.filter(|loan| loan.was_asleep) {
                loan.was_asleep = false;
                self.set(speaker, [(schema::LOAN, Some(loan.value()))]);
            }
        }
        Ok(())
    }

    /// Wakes a speaker that is asleep. A timer keeps running, because people set it before they choose the music.
    pub(super) fn wake(&mut self, speaker: &SpeakerView) {
        if speaker.sleep.is_asleep() {
            self.set_sleep(speaker, Sleep::Awake);
        }
    }

    /// Begins a loan, or ends it. The rule's station is temporary, so it ends once its rooms have left.
    pub(super) fn lend(&mut self, speaker: &str, loan: Option<Loan>) -> Result<(), Refusal> {
        for speaker in self.view.find(speaker)? {
            let (row, room) = (self.row(speaker), speaker.chosen_name());
            let was_asleep = row
                .loan(room, &self.tunings)
                .is_some_and(|earlier| earlier.was_asleep);
            let Some(loan) = loan.clone() else {
                self.set(speaker, [(schema::LOAN, None)]);
                if was_asleep {
                    self.set_sleep(speaker, Sleep::Asleep);
                }
                continue;
            };
            let listing = schema::record_temporary_station(self.document, &loan.station);
            self.effect.changes.extend(listing);
            let stored = StoredLoan {
                loan,
                overrides: row.move_counter(room, &self.tunings),
                was_asleep: was_asleep || speaker.sleep.is_asleep(),
            };
            self.set(speaker, [(schema::LOAN, Some(stored.value()))]);
            self.wake(speaker);
        }
        Ok(())
    }

    fn set_sleep(&mut self, speaker: &SpeakerView, sleep: Sleep) {
        let process = speaker.node.map(|node| node.process);
        self.set(speaker, [(schema::SLEEP, sleep.value(process))]);
    }
}
