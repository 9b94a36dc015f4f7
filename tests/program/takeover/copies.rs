//! The leader dies soon after its start: how much of the song had been copied to others by then, and is all of it heard?

use serde_json::Value;

use crate::lan::process::wait_until;
use crate::lan::reference;
use crate::takeover::scene::{HEIRS, LISTENERS, SENDER, SPARE, Scene, sleep_until};
use crate::takeover::song::Song;
use crate::takeover::stalls::{self, now_ns};
use crate::takeover::wire::{Expected, Trouble, Wire};
use crate::{in_full, times};

const SECOND: i64 = 1_000_000_000;
/// After the last frame a listener may conceal for so long before it knows that no more will come.
const AFTERMATH_BLOCKS: usize = 10;

/// The newest word of `host` on its copy.
fn copy_at(scene: &Scene, host: usize) -> Value {
    let events = scene.nodes[host].events_named("replica");
    let last = events.last().cloned();
    last.unwrap_or_else(|| panic!("no replica event at host {host}"))
}

/// The leader's start: what it does before, it does as a listener to who else may be there.
fn on_air_ns(scene: &mut Scene) -> i64 {
    let event = scene.nodes[SENDER].await_event("on_air", 1);
    scene.event_ns(SENDER, &event)
}

/// What was heard of a song whose leader died early: all that was copied.
fn assert_survived(scene: &Scene, killed_ns: i64) -> Wire {
    let wire = scene.wire();
    wire.assert(&Expected {
        may_end_early: true,
        troubles: vec![Trouble::loss(killed_ns)],
        one_sender_from_ns: Some(killed_ns + SECOND),
        ..scene.expected()
    });
    let total = scene.song.payloads.len();
    for heir in HEIRS {
        let copy = copy_at(scene, heir);
        println!("host {heir}: {copy}");
        let (held, all) = (copy["held"].as_u64(), copy["total"].as_u64());
        let (held, _) = held.zip(all).expect("held and total");
        assert!(wire.len() as u64 >= held, "{} of {held} held", wire.len());
    }
    let blocks = wire.blocks();
    for host in LISTENERS {
        let heard = scene.heard(host);
        let extra = heard.len().checked_sub(blocks.len()).expect("all of it");
        let name = format!("host {host}");
        reference::assert_same(&heard[..blocks.len()], &blocks, &name);
        let whole = wire.len() == total;
        let (reason, aftermath) = if whole {
            ("ended", 0)
        } else {
            ("source_lost", AFTERMATH_BLOCKS)
        };
        assert!(extra <= aftermath, "{name}: {extra} blocks more");
        assert_eq!(scene.off_air(host), reason, "{name}");
    }
    wire
}

/// How much that is, depends on the machine: `make proof` asks for 5 s after half a second, and for all of 30 s after one.
#[test]
fn leader_killed_in_its_first_second_leaves_what_was_copied() {
    let song = Song::of(times(12, 30));
    for (seconds, least) in [(0.5, 250), (1.0, song.payloads.len())] {
        let Some(mut scene) = Scene::start(&song) else {
            return;
        };
        let began_ns = on_air_ns(&mut scene);
        sleep_until(began_ns + (seconds * 1e9) as i64);
        for heir in HEIRS {
            scene.nodes[heir].await_event("replica", 1);
        }
        let killed_ns = scene.kill(SENDER);
        scene.end(&[SENDER]);
        let sent = assert_survived(&scene, killed_ns).len();
        let said = format!("killed after {seconds} s: {sent} frames, not {least}");
        println!("{said}");
        assert!(
            !in_full() || sent >= least || stalls::excuse(&said, began_ns, killed_ns),
            "{said}"
        );
    }
}

#[test]
fn late_standby_copies_three_minutes_from_others_when_the_sender_is_cut_off() {
    let Some(mut scene) = Scene::with(&Song::of(180), &[], &LISTENERS, 1) else {
        return;
    };
    let began_ns = on_air_ns(&mut scene);
    // What nobody has copied when the sender goes nobody can copy.
    wait_until("a whole copy", || {
        HEIRS.iter().any(|heir| scene.nodes[*heir].has_copy())
    });
    let copied_s = (now_ns() - began_ns) as f64 / 1e9;
    println!("copied after {copied_s:.1} s");
    assert!(!in_full() || copied_s <= 3.0, "{copied_s} s for a copy");
    scene.lan.hosts[SENDER].cut_cable();
    let cut_ns = now_ns();
    println!(
        "cut off {:.1} s after the first frame",
        (cut_ns - scene.at_s(0.0)) as f64 / 1e9
    );
    sleep_until(cut_ns + SECOND);
    let late = scene.lan.listen(SPARE, "late", &[]);
    wait_until("whole copies", || {
        late.has_copy() && HEIRS.iter().all(|heir| scene.nodes[*heir].has_copy())
    });
    println!(
        "all have it {:.1} s after the cut",
        (now_ns() - cut_ns) as f64 / 1e9
    );
    let copies = late.events_named("replica");
    let held = copies.last().unwrap()["held"].as_u64();
    assert_eq!(held, Some(scene.song.payloads.len() as u64));
    // The new leader goes as well: the late one may be the next.
    let leader = scene.on_air_now();
    assert_ne!(leader, SENDER);
    let killed_ns = scene.kill(leader);
    sleep_until(killed_ns + 3 * SECOND);
    let mut stop = scene.lan.start(SPARE, "stop", &["stop"]);
    stop.wait_for_code(0);
    for host in LISTENERS.into_iter().filter(|host| *host != leader) {
        scene.nodes[host].wait_for_code(0);
    }
    let wire = scene.wire();
    wire.assert(&Expected {
        may_end_early: true,
        troubles: vec![Trouble::loss(cut_ns), Trouble::loss(killed_ns)],
        one_sender_from_ns: Some(killed_ns + SECOND),
        ..scene.expected()
    });
}
