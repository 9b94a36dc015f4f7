//! Disks that are slow, fail or hang while people make edits. Every answer must be true, and no acknowledged edit may be lost.

use std::collections::BTreeSet;

use super::building::{Building, Side};
use super::checks::{Rule, Violation, violated};
use super::model::Music;
use super::{Mishap, assert_holds};
use crate::api::error::RequestError;
use crate::features::site::request::{EditSite, GetSaved};
use crate::reporting::monitor::problem::Code;
use crate::runtime::tests::storage::Fault;
use lanradio_core::site::{Edit, Refusal, SavedEdit};

const FAULTS: &[Fault] = &[Fault::Slow, Fault::Full, Fault::ReadOnly, Fault::Hangs];
/// A change has reached the other rooms and the list of problems within this time.
const SPREADS_WITHIN_S: f64 = 5.0;
/// A disk that works again has stored the site within this time.
const RECOVERS_WITHIN_S: f64 = 45.0;

impl Building {
    /// Gives every disk a fault, saves radios, cuts the power, and mends the disks.
    pub(super) fn wear_out_disks(&mut self, whole: &mut Side) -> Result<(), Violation> {
        // A queue that no disk takes may resume in an older state, which is not the subject here.
        if whole.model.music != Music::Off {
            self.stop(whole)?;
        }
        let choices = self.choose(&[FAULTS, &FAULTS[1..]]);
        let faults = Vec::from_iter(whole.rooms.iter().map(|_| self.choose(choices)));
        self.set_faults(whole, &faults);
        let pause_s = self.choose(&[0.0, 20.0, 60.0]);
        self.wait(pause_s);
        let has_disk = faults.contains(&Fault::Slow);
        let mut is_unstored = false;
        for _ in 0..3 {
            is_unstored |= self.save_radio_on_bad_disks(whole, has_disk)?;
            if is_unstored || !has_disk {
                self.check_unstored(whole, is_unstored)?;
            }
        }
        if is_unstored {
            let room = self.choose(&whole.rooms);
            self.rooms[room].card.contents().fault = Fault::None;
            self.wait(RECOVERS_WITHIN_S);
            self.check_unstored(whole, false)?;
        }
        self.cut_power(&whole.rooms);
        self.set_faults(whole, &vec![Fault::None; faults.len()]);
        for room in self.shuffled(&whole.rooms) {
            self.boot(room, whole);
        }
        self.wait(3.0 * SPREADS_WITHIN_S);
        Ok(())
    }

    fn set_faults(&mut self, whole: &Side, faults: &[Fault]) {
        self.note(format!("the disks of {:?} are {faults:?}", whole.rooms));
        for (room, fault) in whole.rooms.iter().zip(faults) {
            self.rooms[*room].card.contents().fault = *fault;
        }
    }

    /// Saves a radio as the command line does, which repeats a refused request at the next room. Returns whether it is in force but not
    /// stored.
    fn save_radio_on_bad_disks(
        &mut self,
        whole: &mut Side,
        has_disk: bool,
    ) -> Result<bool, Violation> {
        let number = self.world.random.bits();
        let name = format!("radio {number:x}");
        let radio = SavedEdit::SaveRadio(name.clone(), "http://radio.example/live".into());
        let mut is_unstored = false;
        for room in self.shuffled(&whole.rooms) {
            let request = EditSite::new(number, Edit::Saved(radio.clone()));
            let result = self.world.ask(self.rooms[room].process, request);
            self.note(format!("room {room} saves {name}: {result:?}"));
            match result {
                Ok(done) if has_disk && done.is_stored() => {
                    whole.model.radios.insert(name);
                    return Ok(false);
                }
                Err(RequestError::NotStored) if !has_disk => {
                    whole.model.radios.insert(name.clone());
                    is_unstored = true;
                }
                Err(RequestError::Site(
                    Refusal::NoDisk | Refusal::DiskFull(_) | Refusal::DiskBroken(_),
                )) if !has_disk && !is_unstored => {}
                result => return violated(Rule::Edits, format!("{name} is answered {result:?}")),
            }
        }
        Ok(is_unstored)
    }

    /// Every room has exactly the radios that were not refused, and lists them as not stored just if they are.
    fn check_unstored(&mut self, whole: &Side, is_unstored: bool) -> Result<(), Violation> {
        self.wait(SPREADS_WITHIN_S);
        for process in self.processes(whole) {
            let saved = self.ask(process, Rule::Edits, GetSaved)?;
            let radios = BTreeSet::from_iter(saved.radios.iter().map(|radio| radio.name.clone()));
            if radios != whole.model.radios {
                return violated(Rule::Edits, format!("the radios are {radios:?}"));
            }
            let problems = self.world.problems(process);
            let listed = problems.iter().filter(|one| one.code == Code::NotStored);
            if listed.count() != usize::from(is_unstored) {
                return violated(Rule::Problems, format!("the list is {problems:?}"));
            }
        }
        Ok(())
    }
}

#[test]
#[ignore = "slow"]
fn no_acknowledged_edit_is_lost_on_bad_disks() {
    let histories = (0..4).map(|seed| assert_holds(seed, false, Some(&[Mishap::BadDisks])));
    let text = String::from_iter(histories.map(|building| building.history()));
    for answer in ["Ok(Done", "Err(NotStored", "Err(Site("] {
        assert!(text.contains(answer), "no seed has the answer {answer}");
    }
}
