//! Interoperation checks that need a quiet machine.

use testkit::Lan;

use super::ours::play_to_others;
use super::theirs::{ffmpeg, gstreamer, restarts};
use crate::network::common::DEFAULT_BUFFER_MS;

#[test]
#[ignore = "measured by make figures"]
fn restarted_sender_is_heard_again_within_a_second() {
    for stream in [
        ffmpeg("ffmpeg", "-b:a 128k", 2),
        gstreamer("gstreamer", "bitrate=128000"),
    ] {
        let interruption = restarts(stream, DEFAULT_BUFFER_MS);
        let times_s = [interruption.gap_s, interruption.waited_s];
        println!("gap and wait: {times_s:.3?} s");
        assert!(times_s.iter().all(|time_s| *time_s < 1.0), "{times_s:?}");
    }
}

#[test]
#[ignore = "measured by make figures"]
fn other_players_hear_no_frame_twice_during_a_takeover() {
    play_to_others(&Lan::new(8), 20);
}
