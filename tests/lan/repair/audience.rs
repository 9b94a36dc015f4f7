//! Several listeners that each lose 3 % of all packets, too little to switch to unicast, share the leader's repair budget.

use crate::repair::heard::{assert_heard_or_concealed, count};
use crate::repair::losses::{Loss, Lossy};
use crate::takeover::scene::{Roster, Scene};
use crate::takeover::song::Song;

/// Repairs that a node may send before the stream has earned any.
pub(crate) const INITIAL_BUDGET: usize = 100;

#[test]
fn ten_lossy_listeners_are_repaired_with_at_most_half_the_stream() {
    let scene = Scene::start(&Song::of(14), Roster::of(0, 10));
    let lossy = Lossy::start(&scene, Loss::Random(3));
    scene.end();
    let wire = scene.wire();
    wire.assert(&scene.expected(0));
    let dropped = lossy.assert_accounted(&scene, &wire);
    for (host, dropped) in scene.plain().zip(dropped) {
        assert_heard_or_concealed(&scene, host, &wire);
        let (repaired, lost) = (count(&scene.nodes[host], "repaired"), dropped.len());
        assert!(
            2 * repaired > lost,
            "host {host}: {repaired} of {lost} repaired"
        );
    }
    let repairs = lossy.taps.sent().repairs().packets;
    assert!(
        repairs <= wire.len() / 2 + INITIAL_BUDGET,
        "{repairs} repairs"
    );
}
