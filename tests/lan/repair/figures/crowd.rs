//! Gaps in a crowd of listeners that together lose five times the stream.

use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};

use crate::repair::traffic::Taps;
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

const LISTENERS: usize = 50;
const MEASURED: Duration = Duration::from_secs(30);

#[test]
#[ignore = "measured by make figures"]
fn fifty_listeners_without_a_copy_at_10_percent_loss() {
    let roster = Roster {
        records: false,
        ..Roster::of(0, LISTENERS)
    };
    let scene = Scene::measured(&Song::of(70), roster, &[]);
    scene.nodes[SENDER].prioritise();
    for host in scene.plain() {
        scene.host(host).start_loss_of_all(100);
    }
    // Meanwhile the listeners notice the loss, and the repairs that the leader had saved up are spent.
    std::thread::sleep(Duration::from_secs(3));

    let total = |field: &str| -> f64 {
        let rooms = scene.plain().map(|host| &scene.nodes[host]);
        rooms.map(|room| room.last_stat(field) as f64).sum()
    };
    let before = ["concealed", "received"].map(total);
    // Only the sender's cable is tapped, because a capture costs the sending process CPU time.
    let taps = Taps::at(&scene.lan.hosts[..=SENDER]);
    std::thread::sleep(MEASURED);
    let after = ["concealed", "received"].map(total);
    let traffic = taps.sent();
    let [concealed, received] = [0, 1].map(|field| after[field] - before[field]);
    let due = (LISTENERS as u64 * MEASURED.as_secs() * 50) as f64;
    assert!(
        concealed + received > 0.99 * due,
        "only {concealed} + {received} of {due} frames were played"
    );
    Figure {
        topic: Topic::Loss,
        what: format!("Frames lost by {LISTENERS} listeners without a copy at 10 % packet loss"),
        unit: "%",
        values: vec![100.0 * concealed / (concealed + received)],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(0.1)),
        method: format!(
            "{LISTENERS} listeners with `--no-standby` each drop a random 10 % of incoming UDP, multicast and unicast alike. The figure \
             is the share of all their frames that were not repaired in time, over 30 s from 3 s after the loss began. The sender \
             runs at nice -10, because it shares the machine with them."
        ),
    }
    .record();

    traffic.assert_right(&scene.wire());
    let repairs_per_loss = traffic.repairs().packets as f64 / (0.1 * due);
    println!("repairs were {repairs_per_loss:.2} times the loss");
    assert!(repairs_per_loss <= 1.5);
}
