//! Takeover between this build and an earlier release, in both directions.
//!
//! `LANRADIO_RELEASED` names the earlier binary. The tests read only events and recordings, because messages differ between releases.

use testkit::{Lan, Process, binary, wav};

use super::common::{BUFFER, song};

const SECONDS: f64 = 12.0;

/// Kills a sender of one release in the middle of a song. The listener of the other release must play all of it.
fn take_over(sender_is_old: bool) {
    let old = std::env::var("LANRADIO_RELEASED")
        .expect("LANRADIO_RELEASED must name the binary of an earlier release");
    let lan = Lan::new(2);
    let song = song(&lan, SECONDS);
    let program = |is_old| if is_old { old.as_str() } else { binary() };
    let output = format!("file:{}", lan.wav("listener").display());
    let listen = ["listen", "--once", "--output", &output];
    let listener = lan.start_program(program(!sender_is_old), 1, "listener", &listen, |_| {});
    listener.wait_joined();
    let sender = lan.start_program(
        program(sender_is_old),
        0,
        "sender",
        &["send", BUFFER, &song],
        |_| {},
    );
    listener.wait_event("tuned_in");
    sender.wait_event("safe");
    sender.kill();
    listener.wait_event("took_over");
    listener.wait_for_code(0);
    judge(&listener, &wav::read_blocks(&lan.wav("listener")));
}

fn judge(listener: &Process, heard: &[wav::Block]) {
    let blocks = (SECONDS * 50.0) as usize;
    assert!(
        heard.len().abs_diff(blocks) <= 2,
        "{} blocks of {blocks}",
        heard.len()
    );
    assert_eq!(listener.last_stat("concealed"), 0);
    let silent = heard.iter().filter(|block| block.iter().all(|x| *x == 0));
    assert!(silent.count() <= 2, "there is music in it");
}

#[test]
#[ignore = "run by make release-check"]
fn current_listener_takes_over_from_a_released_sender() {
    take_over(true);
}

#[test]
#[ignore = "run by make release-check"]
fn released_listener_takes_over_from_a_current_sender() {
    take_over(false);
}
