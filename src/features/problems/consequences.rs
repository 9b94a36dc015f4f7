//! The problems that only follow from another one. They become notes, so that one cause raises one alarm.

use crate::features::site::routes::station_name;
use crate::reporting::monitor::problem::{Code, Condition, Level};
use lanradio_core::site::View;

/// Turns into notes the conditions that another one explains, and those of stations that no room plays.
pub(super) fn demote(conditions: &mut [Condition], view: &View) {
    let all = conditions.to_vec();
    let causes = || all.iter().filter(|cause| cause.level == Level::Urgent);
    for condition in conditions {
        let is_unheard = is_of_music(condition)
            && condition.station.as_deref().is_some_and(|station| {
                view.rooms_on(&station_name(station.into()))
                    .next()
                    .is_none()
            });
        if is_unheard || causes().any(|cause| explains(cause, condition, &all)) {
            condition.level = Level::Note;
        }
    }
}

fn explains(cause: &Condition, effect: &Condition, all: &[Condition]) -> bool {
    let had_music = || {
        all.iter()
            .any(|one| one.code == Code::FolderUnavailable && one.computer == cause.room)
    };
    match (cause.code, effect.code) {
        (Code::RoomOffline, Code::NoQuorum) => true,
        (
            Code::RoomOffline,
            Code::StationWaiting | Code::MusicCannotStart | Code::SongsUnavailable,
        ) => had_music(),
        (Code::NoDevice | Code::NoQuorum, Code::NoSignal)
        | (Code::NoDevice | Code::NoSignal, Code::Dropouts | Code::OutOfStep) => {
            cause.subject == effect.subject
        }
        // A station's music fails for one reason, which comes first in the list.
        _ => {
            is_of_music(cause)
                && is_of_music(effect)
                && cause.code < effect.code
                && cause.station == effect.station
        }
    }
}

fn is_of_music(condition: &Condition) -> bool {
    matches!(
        condition.code,
        Code::RadioUnreachable
            | Code::StationWaiting
            | Code::MusicCannotStart
            | Code::SongsUnavailable
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computer_that_is_off_is_one_urgent_problem_but_explains_only_its_own_music() {
        let of = |code| Condition::new(code, "", "");
        for (holder, expected) in [
            ("Counter", &[Code::RoomOffline][..]),
            ("Hall", &[Code::RoomOffline, Code::MusicCannotStart]),
        ] {
            let mut conditions = [
                of(Code::RoomOffline).in_room("Counter"),
                of(Code::FolderUnavailable).on_computer(holder),
                of(Code::MusicCannotStart).urgent_if(true),
                of(Code::SongsUnavailable).urgent_if(true),
                of(Code::NoQuorum),
            ];
            demote(&mut conditions, &View::default());
            let urgent = conditions.iter().filter(|one| one.level == Level::Urgent);
            assert_eq!(Vec::from_iter(urgent.map(|one| one.code)), expected);
        }
    }
}
