//! A listener that starts in the middle of a song plays exactly what the others play.

use std::path::Path;

use testkit::{Process, reference, seed, wav};

use crate::repair::heard::{SHADOW, complaint, count};
use crate::takeover::scene::{Roster, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

#[test]
fn listener_that_starts_in_the_middle_of_a_song_plays_the_rest_exactly() {
    let scene = Scene::start(&Song::of(10), Roster::of(0, 1).with_spare(1));
    scene.sleep_until_s(seed::between(4.0, 5.0));
    let flags = ["--once", "--no-standby"];
    let late = scene.lan.listen(scene.spare(0), "late", &flags);
    late.wait_event("tuned_in");
    let tuned_in_at = scene.wire().len();
    let wire = scene.assert_plays_to_the_end(0);
    late.wait_for_code(0);
    assert_tuned_in(&late, &scene.lan.wav("late"), &wire, tuned_in_at);
}

/// The frame at which a listener reports that it started to play.
pub(crate) fn first_frame(listener: &Process) -> usize {
    let events = listener.events_named("tuned_in");
    let [event] = &events[..] else {
        panic!("expected one tuned_in event: {events:?}")
    };
    event["frame"].as_u64().unwrap() as usize
}

/// Asserts that `file` holds exactly the frames from the listener's first one to the end.
///
/// A listener starts at once with repairs of frames that are already due, so a stall at that moment makes it conceal some of them. It must
/// then count them, and everything from frame `tuned_in_at` on, which was sent after it had tuned in, must still be exact.
pub(crate) fn assert_tuned_in(listener: &Process, file: &Path, wire: &Wire, tuned_in_at: usize) {
    let first = first_frame(listener);
    let (heard, sent) = (wav::read_blocks(file), &wire.blocks()[first..]);
    assert_eq!(complaint(&heard, sent, count(listener, "concealed")), None);
    let exact_from = (tuned_in_at + SHADOW).saturating_sub(first);
    reference::assert_same(&heard[exact_from..], &sent[exact_from..], "late");
}
