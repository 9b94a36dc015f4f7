//! Listeners of an earlier release in a site. `LANRADIO_RELEASED` names the earlier binary.

use super::building::Building;
use crate::network::common::BUFFER;
use crate::network::released::released_binary;

#[test]
#[ignore = "run by make release-check"]
fn released_listener_is_a_room_that_cannot_be_moved() {
    let building = Building::new(3);
    let _main = building.station(0, "main", BUFFER);
    let listen = ["listen", "--output", "null", "--name", "attic"];
    let attic = (building.lan).start_program(&released_binary(), 1, "attic", &listen, |_| {});
    let _bar = building.room(2, "bar", "--resident");
    let rooms = building.wait_online(0, 2);
    assert_eq!([&rooms[0]["name"], &rooms[1]["name"]], ["attic", "bar"]);
    assert_eq!([&rooms[0]["movable"], &rooms[1]["movable"]], [false, true]);
    let refused = building.lan.run(0, "tune attic off");
    refused.exits(1).says(&["update"]);
    building.tune(0, "bar", "off");
    attic.wait_events("stats", attic.events_named("stats").len() + 2);
    // The first release counts the control messages of later ones. A datagram of the site would be counted under another reason.
    let stats = attic.events_named("stats").pop().unwrap();
    let mut reasons = stats["rejected_by"].as_object().unwrap().keys();
    assert!(reasons.all(|reason| reason == "control_unknown"), "{stats}");
}
