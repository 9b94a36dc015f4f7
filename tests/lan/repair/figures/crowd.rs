//! Gaps in a crowd of listeners that together lose more than the leader's repair budget covers.

use std::time::Duration;

use nix::sched::{CpuSet, sched_setaffinity};
use nix::unistd::Pid;
use testkit::figure::{Figure, Topic};
use testkit::ip;

use crate::repair::traffic::Taps;
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

const LISTENERS: usize = 50;
const MEASURED: Duration = Duration::from_secs(30);

#[test]
#[ignore = "measured by make figures"]
fn fifty_listeners_without_a_copy_at_5_percent_loss() {
    let roster = Roster {
        records: false,
        ..Roster::of(0, LISTENERS)
    };
    let scene = Scene::measured(&Song::of(70), roster, &[]);
    for host in scene.plain() {
        scene.host(host).start_loss_of_all(50);
    }
    separate_leader_from_switch(&scene);
    // Meanwhile the song is encoded, and the repairs that the leader had saved up are spent.
    std::thread::sleep(Duration::from_secs(3));

    let counts = |host: usize| {
        ["concealed", "received"].map(|field| scene.nodes[host].last_stat(field) as f64)
    };
    let before: Vec<_> = scene.plain().map(counts).collect();
    // Only the sender's cable is tapped, because a capture costs CPU time of whoever sends.
    let taps = Taps::at(&scene.lan.hosts[..=SENDER]);
    let cpu_percent = scene.nodes[SENDER].cpu_percent(MEASURED);
    let traffic = taps.sent();
    let percent = |(before, after): ([f64; 2], [f64; 2])| {
        let [concealed, received] = [0, 1].map(|field| after[field] - before[field]);
        100.0 * concealed / (concealed + received)
    };
    Figure {
        topic: Topic::Loss,
        what: format!("Frames lost by each of {LISTENERS} listeners without a copy at 5 % packet loss"),
        unit: "%",
        values: before.into_iter().zip(scene.plain().map(counts)).map(percent).collect(),
        goal: None,
        method: format!(
            "{LISTENERS} listeners with `--no-standby` each drop a random 5 % of incoming UDP for 30 s. The leader limits repairs to \
             half of the stream, which is too little for so many independent losses, so these listeners hear gaps."
        ),
    }
    .record();

    traffic.assert_right(&scene.wire());
    let share = traffic.repairs().bytes as f64 / traffic.media.bytes as f64;
    println!(
        "repairs were {share:.3} of the stream, and the leader used {cpu_percent:.2} % of a core"
    );
    assert!(share <= 0.5 && cpu_percent <= 5.0);
}

/// Keeps the leader on one processor, and has the switch copy its packets on another (receive packet steering). Otherwise the kernel
/// copies them while the leader sends, and charges it for each port.
fn separate_leader_from_switch(scene: &Scene) {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    assert!(cores >= 2, "this measurement needs two processors");
    let mut own = CpuSet::new();
    own.set(0).unwrap();
    let threads = format!("/proc/{}/task", scene.nodes[SENDER].pid());
    for thread in std::fs::read_dir(threads).unwrap() {
        let id = thread.unwrap().file_name().into_string().unwrap();
        // The encoder's thread may just have ended.
        let _ = sched_setaffinity(Pid::from_raw(id.parse().unwrap()), &own);
    }
    let sender = scene.host(SENDER);
    let steer = format!(
        "echo 2 > /sys/class/net/{}/queues/rx-0/rps_cpus",
        sender.port
    );
    // Unlike `nsenter`, this shows the switch's own devices below /sys.
    ip(&["netns", "exec", &sender.switch, "sh", "-c", &steer]);
}
