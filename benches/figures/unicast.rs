//! CPU of a leader with many unicast rooms, beside snapserver with as many clients.
//!
//! Each host runs one room and one snapclient, and both servers send the same song at the same time. Like a snapclient, a room keeps no
//! copy. A standby would take over when the hundred clients stall the machine, and the sender would then cost nothing.

use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::{Lan, Process};

use crate::music;
use crate::snapcast::{percent, start_snapserver};

const FEW: usize = 10;
const MANY: usize = 50;
const SONG: Duration = Duration::from_secs(40);
/// By then the song is encoded.
const SETTLING: Duration = Duration::from_secs(15);
/// The cost of delivery alone is measured for this long, which ends before the song does.
const SPAN: Duration = Duration::from_secs(20);

/// One run's results, in per cent of one core.
struct Costs {
    leader: f64,
    snapserver: f64,
    /// The leader's cost without encoding.
    delivery: f64,
}

pub(crate) fn scene() -> Vec<Figure> {
    let [few, many] = [FEW, MANY].map(measure);
    let compare = |rooms: usize, costs: &Costs| Figure {
        topic: Topic::Cost,
        what: format!("CPU of the leader with {rooms} unicast rooms"),
        unit: "%",
        values: vec![costs.leader],
        compared_with: vec![("Snapcast".into(), costs.snapserver)],
        goal: Some(Goal::AtMost(costs.snapserver)),
        method: format!(
            "The whole cost of `send --unicast` for a {} s song, including encoding, to rooms with `--no-standby`. snapserver has \
             as many clients, at the same time and on the same hosts. Both servers run at nice -10.",
            SONG.as_secs()
        ),
    };
    vec![
        compare(FEW, &few),
        compare(MANY, &many),
        Figure {
            topic: Topic::Cost,
            what: format!("Growth of the leader's CPU from {FEW} to {MANY} unicast rooms"),
            unit: "times",
            values: vec![many.delivery / few.delivery],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost((MANY / FEW) as f64)),
            method: format!(
                "The same runs, over {} s after encoding has ended: {:.2} % and {:.2} %. The bound is linear growth.",
                SPAN.as_secs(),
                few.delivery,
                many.delivery
            ),
        },
    ]
}

fn measure(count: usize) -> Costs {
    let lan = Lan::new(2 + count);
    let (wav, raw) = (lan.path("song.wav"), lan.path("song.raw"));
    music::write(wav.as_ref(), SONG, "-ar 48000 -ac 2");
    music::write(raw.as_ref(), SONG, "-ar 48000 -ac 2 -f s16le");
    let hosts = 2..2 + count;
    let listen = |host| {
        lan.start(
            host,
            &format!("room-{host}"),
            &["listen", "--output", "null", "--no-standby"],
        )
    };
    let rooms: Vec<Process> = hosts.clone().map(listen).collect();
    for room in &rooms {
        room.wait_joined();
    }
    // A snapclient tries to connect once a second.
    let snapclient = |host| {
        let name = format!("snap-{host}");
        let server = lan.hosts[1].ip.to_string();
        let player = "--player=file:filename=/dev/null";
        lan.start_tool(
            host,
            &name,
            "snapclient",
            &["-h", &server, "--hostID", &name, player],
        )
    };
    let clients: Vec<Process> = hosts.map(snapclient).collect();
    let snapserver = start_snapserver(&lan, 1, &raw);
    let leader = lan.start(0, "sender", &["send", "--unicast", &wav]);
    snapserver.prioritise();
    leader.prioritise();

    sleep(SETTLING);
    let before: Vec<_> = clients.iter().map(Process::cpu_time).collect();
    let delivery = leader.cpu_percent(SPAN);
    // Check that every listener plays, because a server with idle listeners would look cheap.
    for (client, before) in clients.iter().zip(before) {
        let used = percent(client.cpu_time() - before, SPAN);
        assert!(used > 0.05, "a snapclient is idle: {}", client.stderr());
    }
    for room in &rooms {
        let received = room.last_stat("received");
        assert!(
            received > (SETTLING / 2 + SPAN).as_secs() * 50,
            "{}",
            room.stderr()
        );
    }

    // lanradio encodes ahead and Snapcast as it plays, so both are charged for the whole song.
    sleep(SONG.saturating_sub(leader.age()));
    let cost = |server: &Process| percent(server.cpu_time(), server.age());
    Costs {
        leader: cost(&leader),
        snapserver: cost(&snapserver),
        delivery,
    }
}
