//! Do a node of the first release and one of today hear each other, and does each go on when the other's sender dies?
//!
//! `LANRADIO_RELEASED` names a program of commit 6c19b42; `make proof` builds it.

use nix::sys::signal::Signal;

use crate::lan::net::Lan;
use crate::lan::process::{Node, binary};
use crate::lan::{music, wav};

const SECONDS: f64 = 20.0;

/// A sender of one release is killed in the middle of a song: the listener of the other one plays all of it.
fn go_on(sender_is_old: bool) {
    let old = std::env::var("LANRADIO_RELEASED").expect("a program of 6c19b42");
    let Some(lan) = Lan::new(2) else { return };
    music::piece(48_000, 2, SECONDS).save(&lan.dir.join("song.wav"), &[]);
    let program = |is_old| if is_old { old.clone() } else { binary() };
    let output = format!("file:{}", lan.wav("listener").display());
    let listen = ["listen", "--once", "--output", &output];
    let mut listener = lan.start_program(&program(!sender_is_old), 1, "listener", &listen, |_| {});
    listener.await_joined();
    let song = lan.path("song.wav");
    let mut sender = lan.start_program(
        &program(sender_is_old),
        0,
        "sender",
        &["send", &song],
        |_| {},
    );
    listener.await_event("tuned_in", 1);
    sender.await_event("safe", 1);
    sender.signal(Signal::SIGKILL);
    sender.wait();
    listener.await_event("took_over", 1);
    listener.wait_for_code(0);
    judge(&listener, &wav::read_blocks(&lan.wav("listener")));
}

fn judge(listener: &Node, heard: &[wav::Block]) {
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
#[ignore = "make proof builds the program of then"]
fn a_listener_of_today_goes_on_for_a_sender_of_the_first_release() {
    go_on(true);
}

#[test]
#[ignore = "make proof builds the program of then"]
fn a_listener_of_the_first_release_goes_on_for_a_sender_of_today() {
    go_on(false);
}
