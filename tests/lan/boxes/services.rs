//! The packaged services: their setup, their disks, folders and clocks, and their removal.

use super::machine::Machine;

fn run(debian: u32, script: &str) {
    let machine = Machine {
        debian,
        cards: &["Exact"],
        has_screen: false,
        song_s: 3,
    };
    machine.run(script);
}

#[test]
#[ignore = "run by make test-box"]
fn setup_makes_a_room_that_the_page_can_change_and_checks_the_words_of_a_further_box() {
    let machine = Machine {
        debian: 12,
        cards: &["vc4hdmi0", "Dongle", "Headphones"],
        has_screen: false,
        song_s: 3,
    };
    let cards = machine.run("setup.sh");
    let mut chimes = Vec::new();
    for (name, card) in &cards {
        chimes.extend(card.onsets_ms().into_iter().map(|ms| (ms, name.as_str())));
    }
    chimes.sort_unstable();
    // `setup.sh` numbers them.
    let expected = ["Dongle", "Headphones", "Headphones", "Dongle", "Dongle"];
    let heard: Vec<_> = chimes.iter().map(|(_, name)| *name).collect();
    assert_eq!(heard, expected, "{chimes:?}");
}

#[test]
#[ignore = "run by make test-box"]
fn uploads_work_with_512_mb_and_survive_a_removal_but_not_a_purge() {
    run(13, "storage.sh");
}

#[test]
#[ignore = "run by make test-box"]
fn music_in_a_home_and_on_a_returning_stick_is_offered_on_debian_12() {
    run(12, "folders.sh");
}

#[test]
#[ignore = "run by make test-box"]
fn music_in_a_home_and_on_a_returning_stick_is_offered_on_debian_13() {
    run(13, "folders.sh");
}

#[test]
#[ignore = "run by make test-box"]
fn hardware_clock_time_daemon_and_old_zone_name_are_recognised() {
    run(13, "clocks.sh");
}
