//! The sound of the packaged listener on the cards of a Raspberry Pi.

use super::machine::Machine;

/// The time after which the manual promises that rooms are within a millisecond.
const SETTLING_MS: usize = 20_000;

fn plays_on_every_card(debian: u32) {
    let machine = Machine {
        debian,
        cards: &[
            "vc4hdmi0",
            "Headphones",
            "Dongle",
            "Coarse",
            "Dac44",
            "Exact",
        ],
        has_screen: true,
        song_s: 70,
    };
    let cards = machine.run("cards.sh");
    for &name in machine.cards {
        // Six rooms on one slow core take over a second to open their cards.
        let span = cards[name].assert_clean(name, machine.song_s - 2);
        // Steps of 20 ms must cause no cut, but need not be within a millisecond.
        let others = cards
            .iter()
            .filter(|(other, _)| ![name, other].contains(&"Coarse"));
        let mut worst_us: f64 = 0.0;
        for (other_name, other) in others {
            for from_ms in (span.start + SETTLING_MS..span.end - 2_000).step_by(1_000) {
                let offset_us = cards[name].offset_us(other, from_ms);
                assert!(
                    offset_us.abs() < 1_000.0,
                    "{name} is {offset_us} µs after {other_name}"
                );
                worst_us = worst_us.max(offset_us.abs());
            }
        }
        println!(
            "{name}: {} ms without a hole; largest offset {worst_us:.0} µs",
            span.len()
        );
    }
}

#[test]
#[ignore = "run by make test-box"]
fn every_card_plays_cleanly_and_in_step_through_an_ntp_correction_on_debian_12() {
    plays_on_every_card(12);
}

#[test]
#[ignore = "run by make test-box"]
fn every_card_plays_cleanly_and_in_step_through_an_ntp_correction_on_debian_13() {
    plays_on_every_card(13);
}

#[test]
#[ignore = "run by make test-box"]
fn scan_upload_and_busy_programs_cause_no_dropout() {
    let machine = Machine {
        debian: 13,
        cards: &["Headphones"],
        has_screen: false,
        song_s: 25,
    };
    let span = machine.run("busy.sh")["Headphones"].assert_clean("Headphones", machine.song_s - 1);
    println!("{} ms without a hole", span.len());
}

#[test]
#[ignore = "run by make test-box"]
fn usb_card_stands_in_for_hdmi_until_there_is_a_screen() {
    let machine = Machine {
        debian: 12,
        cards: &["vc4hdmi0", "Headphones", "Dongle"],
        has_screen: false,
        song_s: 30,
    };
    let cards = machine.run("headless.sh");
    let first = cards["Dongle"].assert_clean("Dongle", 10);
    let second = cards["vc4hdmi0"].assert_clean("vc4hdmi0", 10);
    assert!(
        (first.end..first.end + 1_500).contains(&second.start),
        "{first:?}, then {second:?}"
    );
    let spans = cards["Headphones"].spans_ms();
    assert!(spans.is_empty(), "{spans:?}");
}

#[test]
#[ignore = "run by make test-box"]
fn status_counts_a_dropout_and_doctor_finds_a_quiet_mixer() {
    let machine = Machine {
        debian: 12,
        cards: &["Dac44"],
        has_screen: false,
        song_s: 25,
    };
    let spans = machine.run("diagnosis.sh")["Dac44"].spans_ms();
    assert!(spans.len() > 1, "there was no dropout to count: {spans:?}");
}
