//! Packet loss at listeners without a copy, with a leader that lives and with one that is killed.

use std::collections::BTreeSet;

use testkit::seed;

use crate::repair::heard::count;
use crate::repair::holes::{Ear, start_holes};
use crate::repair::traffic::{Taps, Traffic};
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

/// How the hosts of listeners lose packets.
#[derive(Clone, Copy)]
pub(crate) enum Loss {
    /// This many per cent of all incoming UDP, independently at each host.
    Random(u32),
    /// Everything for 100 ms, every 2 s, like a Wi-Fi adapter that scans other channels.
    Bursts,
}

/// Loss at the listeners without a copy, and the instruments that see its effects.
pub(crate) struct Lossy {
    ears: Vec<(usize, Ear)>,
    pub(crate) taps: Taps,
}

impl Lossy {
    /// The loss lasts to the very end: the last frames must be repaired too, and the message that the song is over must get through.
    pub(crate) fn start(scene: &Scene, loss: Loss) -> Lossy {
        for host in scene.plain() {
            scene.nodes[host].wait_event("tuned_in");
        }
        let taps = Taps::at(&scene.lan.hosts[..scene.nodes.len()]);
        let ear = |host| (host, Ear::at(scene.host(host)));
        let ears: Vec<_> = scene.plain().map(ear).collect();
        for (host, ear) in &ears {
            ear.wait_frame();
            match loss {
                Loss::Random(percent) => scene.host(*host).start_loss_of_all(percent * 10),
                // Two hosts at the same time, and a third at another.
                Loss::Bursts => start_holes(scene.host(*host), 10 + 30 * (host / 2)),
            }
        }
        Lossy { ears, taps }
    }

    /// Checks the repairs on the wire and each listener's count of them. Returns the frames that each host dropped.
    pub(crate) fn assert_accounted(&self, scene: &Scene, wire: &Wire) -> Vec<BTreeSet<usize>> {
        self.taps.sent().assert_right(wire);
        let account = |(host, ear): &(usize, Ear)| {
            let dropped = ear.dropped(wire);
            let [repaired, concealed, duplicate] = ["repaired", "concealed", "duplicate"]
                .map(|field| count(&scene.nodes[*host], field));
            let lost = dropped.len();
            assert!(lost > 0, "host {host} dropped nothing");
            // A frame that also came by unicast needed no repair, unless that copy was dropped too.
            let streamed = self.taps.streamed_to(*host);
            let had_one_copy = |index: &&usize| !streamed.contains(&wire.frame(**index).seq);
            let least = dropped.iter().filter(had_one_copy).count();
            // A frame that was requested and then arrived after all counts as repaired, and its second copy as a duplicate.
            assert!(
                (least..=lost + duplicate).contains(&(repaired + concealed)),
                "host {host}: {lost} dropped, {repaired} repaired, {concealed} concealed, {duplicate} duplicates"
            );
            dropped
        };
        self.ears.iter().map(account).collect()
    }
}

#[test]
fn twenty_percent_loss_is_not_heard() {
    let scene = Scene::start(&Song::of(12), Roster::of(0, 3));
    let lossy = Lossy::start(&scene, Loss::Random(20));
    let wire = scene.assert_plays_to_the_end(0);
    lossy.assert_accounted(&scene, &wire);
    for host in scene.plain() {
        let streamed = lossy.taps.streamed_to(host).len();
        assert!(
            streamed > wire.len() / 2,
            "host {host}: {streamed} by unicast"
        );
    }
}

#[test]
fn leader_killed_while_all_listeners_lose_a_tenth_is_not_heard() {
    let mut scene = Scene::start(&Song::of(14), Roster::USUAL);
    scene.wait_copies_and_s(0.0);
    let lossy = Lossy::start(&scene, Loss::Random(10));
    for host in scene.standbys() {
        scene.host(host).start_loss_of_all(100);
    }
    scene.sleep_until_s(seed::between(5.0, 6.0));
    let killed_ns = scene.kill(SENDER);
    let wire = scene.assert_plays_to_the_end(killed_ns);
    lossy.assert_accounted(&scene, &wire);
    let repairs_by = |host| lossy.taps.sent_by(host).repairs().packets;
    assert!(scene.standbys().map(repairs_by).sum::<usize>() > 0);
}

#[test]
fn without_loss_only_late_frames_are_requested() {
    let scene = Scene::start(&Song::of(8), Roster::of(1, 2));
    let taps = Taps::at(&scene.lan.hosts[..scene.nodes.len()]);
    let wire = scene.assert_plays_to_the_end(0);
    // A frame that a stalled leader sends late is rightly requested, but between stalls there is silence.
    let Traffic { nacked_ns, .. } = taps.sent();
    let is_calm = |first: usize| {
        let time_ns = wire.frame(first).at_ns..wire.frame(first + 50).at_ns;
        !nacked_ns.iter().any(|at_ns| time_ns.contains(at_ns))
    };
    assert!(
        (50..wire.len() - 50).any(is_calm),
        "no second without a request"
    );
    for host in scene.listeners() {
        assert_eq!(scene.nodes[host].last_stat("lost"), 0, "host {host}");
    }
}
