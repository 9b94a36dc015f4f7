//! `kill -9` of the leader, at random instants and twice in a row: identical sound, and how fast.

use nix::sys::signal::Signal;

use crate::lan::measure;
use crate::report::Goal;
use crate::takeover::figure;
use crate::takeover::scene::{
    HEIRS, LISTENERS, SENDER, Scene, random_between, sleep_until, summary,
};
use crate::takeover::song::Song;
use crate::takeover::stalls::again_after_a_stall;
use crate::takeover::stalls::{self, now_ns};
use crate::takeover::wire::{COVER, Expected, Trouble, Wire};
use crate::{in_full, times};

const SECOND: i64 = 1_000_000_000;
/// So many stations play at the same time in `make proof`; any machine carries one.
const ABREAST: usize = 5;

/// A station whose leader was killed.
struct Killed {
    scene: Scene,
    at_ns: i64,
}

/// What one kill cost.
struct Figures {
    replaced_ms: f64,
    took_over_ms: f64,
    followed_ms: f64,
    late_ms: f64,
    /// The machine stood still around the kill.
    stalled: bool,
}

impl Killed {
    /// Starts `count` stations, kills each leader at a random instant, and waits for the songs to end.
    fn at_random(count: usize, options: &[&str]) -> Option<Vec<Killed>> {
        const SONG_S: usize = 10;
        let song = Song::of(SONG_S);
        let start = |_| Scene::with(&song, options, &LISTENERS, 0);
        let scenes: Vec<_> = (0..count).map(start).collect::<Option<_>>()?;
        // Each has copied the song, and has three seconds left to play it.
        scenes.iter().for_each(|scene| scene.sleep_until_s(1.0));
        let soonest_ns = now_ns() + SECOND / 5;
        let instant = |scene: &Scene| {
            let from_ns = scene.at_s(1.0).max(soonest_ns);
            let to_ns = scene.at_s(SONG_S as f64 - 3.0);
            random_between(from_ns as f64, to_ns as f64) as i64
        };
        let mut planned: Vec<_> = scenes
            .into_iter()
            .map(|scene| (instant(&scene), scene))
            .collect();
        planned.sort_by_key(|(instant_ns, _)| *instant_ns);
        let kill = |(instant_ns, scene): (i64, Scene)| {
            sleep_until(instant_ns);
            let at_ns = scene.kill(SENDER);
            let old_s = (at_ns - scene.began_ns) as f64 / 1e9;
            println!("killed {old_s:.4} s after its first frame");
            Killed { scene, at_ns }
        };
        let mut killed: Vec<_> = planned.into_iter().map(kill).collect();
        killed
            .iter_mut()
            .for_each(|killed| killed.scene.end(&[SENDER]));
        Some(killed)
    }

    fn expected(&self) -> Expected<'_> {
        Expected {
            troubles: vec![Trouble::loss(self.at_ns)],
            one_sender_from_ns: Some(self.at_ns + SECOND),
            ..self.scene.expected()
        }
    }

    /// None if in a stall not exactly one heir took over: there is nothing to measure.
    fn figures(&self, wire: &Wire) -> Option<Figures> {
        let since_ms = |at_ns: i64| (at_ns - self.at_ns) as f64 / 1e6;
        let replaced = wire.replaced(self.at_ns, self.scene.ip_of(SENDER));
        let took_over: Vec<_> = HEIRS
            .iter()
            .flat_map(|&heir| self.scene.events_after(heir, "took_over", self.at_ns))
            .collect();
        let [(took_over_ns, _)] = took_over[..] else {
            let excused = stalls::excuse("took over", self.at_ns, self.at_ns + SECOND);
            assert!(excused, "one heir took over, not {took_over:?}");
            return None;
        };
        let followed = LISTENERS.map(|host| {
            let leaders = self.scene.events_after(host, "leader", self.at_ns);
            since_ms(leaders.first().expect("a new leader").0)
        });
        Some(Figures {
            replaced_ms: since_ms(replaced.expect("somebody sent").0),
            took_over_ms: since_ms(took_over_ns),
            followed_ms: measure::percentile(&followed, 100.0),
            late_ms: wire.worst_lateness_ms(self.at_ns),
            stalled: stalls::touching(&stalls::log(), self.at_ns, took_over_ns, 50).is_some(),
        })
    }
}

#[test]
fn leader_killed_at_random_instants_is_replaced_and_nobody_hears_it() {
    let mut figures = Vec::new();
    let abreast = times(1, ABREAST);
    for _ in 0..times(3, 30) / abreast {
        let Some(killed) = Killed::at_random(abreast, &[]) else {
            return;
        };
        for killed in killed {
            let wire = killed.scene.wire();
            wire.assert(&killed.expected());
            killed.scene.assert_heard(&LISTENERS, &wire);
            figures.extend(killed.figures(&wire));
        }
    }
    if figures.is_empty() {
        println!("every kill was in a stall: nothing is measured");
        return;
    }
    let stalled = figures.iter().filter(|one| one.stalled).count();
    println!("{} kills, {stalled} of them in a stall", figures.len());
    // Those that the machine delayed say nothing about us, unless there are no others.
    if stalled < figures.len() {
        figures.retain(|one| !one.stalled);
    }
    let all = |get: fn(&Figures) -> f64| figures.iter().map(get).collect::<Vec<_>>();
    let (replaced, led) = (all(|one| one.replaced_ms), all(|one| one.took_over_ms));
    let late = all(|one| one.late_ms);
    println!("kill to first replacement, ms: {}", summary(&replaced));
    println!("kill to took_over, ms: {}", summary(&led));
    println!(
        "kill to the last listener's leader event, ms: {}",
        summary(&all(|one| one.followed_ms))
    );
    println!("latest frame after the kill, ms: {}", summary(&late));
    write_figures(replaced, led, stalled);
    let p90 = measure::percentile(&late, 90.0);
    let measured = in_full() && stalled < figures.len();
    assert!(!measured || p90 <= 60.0, "p90 {p90} ms late");
}

/// Beside our own figures stands what was measured of others, on another day.
fn write_figures(replaced_ms: Vec<f64>, led_ms: Vec<f64>, stalled: usize) {
    const TEST: &str = "random_instants";
    let p90 = measure::percentile(&replaced_ms, 90.0);
    let p90_note = format!(
        "keepalived at its fastest, p99: 37; {stalled} kills in stalls of the machine left out"
    );
    figure(
        "`kill -9` of the leader to the first packet of another node",
        ("ms", replaced_ms),
        Goal::AtMost(40.0),
        "keepalived by default 3,107, at its fastest 31.6 (with 78 false takeovers a minute at 20 % loss)",
        TEST,
    );
    figure(
        "the same, 90th percentile",
        ("ms", vec![p90]),
        Goal::AtMost(60.0),
        &p90_note,
        TEST,
    );
    figure(
        "`kill -9` of the leader to the election of the next one (covers are on air meanwhile)",
        ("ms", led_ms),
        Goal::AtMost(350.0),
        "etcd by default 1,396, at its fastest 54",
        TEST,
    );
}

/// The blocks that a listener heard otherwise than they were sent, and that no stall explains.
fn unexplained(killed: &Killed, wire: &Wire, host: usize) -> Vec<usize> {
    let (heard, sent) = (killed.scene.heard(host), wire.blocks());
    assert_eq!(heard.len(), sent.len(), "each index is played once");
    let log = stalls::log();
    let explained = |index: &usize| {
        let due_ns = wire.due_ns(*index as i64, killed.at_ns);
        stalls::touching(&log, due_ns, due_ns, 300).is_some()
    };
    let different = crate::lan::reference::different(&heard, &sent);
    if !different.is_empty() {
        println!("a miss at host {host}: blocks {different:?}");
    }
    different.into_iter().filter(|at| !explained(at)).collect()
}

#[test]
fn with_a_buffer_of_100_ms_each_frame_is_played_once_and_a_takeover_is_heard_in_stalls_only() {
    let runs = times(1, 30);
    let abreast = times(1, ABREAST);
    let mut clean = 0;
    for _ in 0..runs / abreast {
        let Some(all) = Killed::at_random(abreast, &["--buffer", "100ms"]) else {
            return;
        };
        for killed in all {
            let wire = killed.scene.wire();
            wire.assert(&killed.expected());
            for host in LISTENERS {
                let wrong = unexplained(&killed, &wire, host);
                // That 100 ms are enough is a figure.
                assert!(
                    !in_full() || wrong.is_empty(),
                    "no stall at blocks {wrong:?} of {host}"
                );
            }
            let sent = wire.blocks();
            let exact = LISTENERS.map(|host| killed.scene.heard(host) == sent);
            clean += usize::from(exact == [true; 4]);
        }
    }
    println!("{clean} of {runs} at 100 ms are identical everywhere");
    figure(
        "kills at a buffer of 100 ms after which all four listeners have the identical sound",
        ("of 30", vec![clean as f64]),
        Goal::AtLeast(27.0),
        "the others only where the machine stalled",
        "buffer_of_100_ms",
    );
    assert!(
        clean * 10 >= runs * 9 || runs < 10,
        "{clean} of {runs} are clean"
    );
}

#[test]
fn second_kill_300_ms_after_the_first_is_not_heard_either() {
    again_after_a_stall(kill_two);
}

fn kill_two() {
    let Some(mut scene) = Scene::start(&Song::of(10)) else {
        return;
    };
    scene.sleep_until_s(random_between(3.0, 3.1));
    let first_ns = scene.kill(SENDER);
    let cover = scene.await_other_sender(SENDER, first_ns);
    sleep_until(first_ns + 300_000_000);
    let second = scene.host_of(cover.from.ip());
    assert!(HEIRS.contains(&second), "host {second} sends");
    let second_ns = scene.kill(second);
    assert_survived_twice(&mut scene, second, [first_ns, second_ns]);
}

#[test]
fn heir_that_covers_is_killed_at_once_and_the_other_covers() {
    again_after_a_stall(kill_who_covers);
}

fn kill_who_covers() {
    let Some(mut scene) = Scene::start(&Song::of(10)) else {
        return;
    };
    scene.sleep_until_s(random_between(3.0, 3.1));
    let first_ns = scene.kill(SENDER);
    let cover = scene.await_other_sender(SENDER, first_ns);
    let coverer = scene.host_of(cover.from.ip());
    scene.nodes[coverer].signal(Signal::SIGKILL);
    let second_ns = now_ns();
    assert!(HEIRS.contains(&coverer), "host {coverer} covers");
    assert_eq!(cover.flags & COVER, COVER, "the first packet is a cover");
    let covered_ms = (second_ns - cover.at_ns) as f64 / 1e6;
    println!("killed {covered_ms:.1} ms after its first cover");
    assert_survived_twice(&mut scene, coverer, [first_ns, second_ns]);
}

/// The sender and then `second` were killed: the three others hear the song to its end, from one host.
fn assert_survived_twice(scene: &mut Scene, second: usize, killed_ns: [i64; 2]) {
    scene.end(&[SENDER, second]);
    let wire = scene.wire();
    for (at_ns, host) in killed_ns.into_iter().zip([SENDER, second]) {
        let (replaced_ns, index) = wire.replaced(at_ns, scene.ip_of(host)).expect("a sender");
        let after_ms = (replaced_ns - at_ns) as f64 / 1e6;
        let late_ms = wire.worst_lateness_ms(at_ns);
        println!(
            "host {host} killed: frame {index} of another after {after_ms:.1} ms, latest {late_ms:.1} ms"
        );
    }
    wire.assert(&Expected {
        troubles: killed_ns.map(Trouble::loss).into(),
        one_sender_from_ns: Some(killed_ns[1] + SECOND),
        ..scene.expected()
    });
    let survivors: Vec<_> = LISTENERS
        .into_iter()
        .filter(|host| *host != second)
        .collect();
    scene.assert_heard(&survivors, &wire);
}
