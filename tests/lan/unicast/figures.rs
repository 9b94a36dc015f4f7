//! Measurements on networks with bad multicast, at the default buffer.

use std::time::Duration;

use nix::sys::signal::Signal;
use testkit::capture::{self, Capture};
use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::wifi::{AccessPoint, DTIM_3};
use testkit::{Host, Lan, now_ns, reference, seed, sleep_until, wait_until, wav};

use super::station::{SENDER, Station, decode};
use crate::network::common::{PLAIN, STANDBY, wait_delivery};
use crate::repair::growth::Growth;
use crate::repair::tuning::first_frame;
use crate::takeover::scene::in_parallel;
use crate::takeover::song::Song;

const ROOMS: usize = 5;
const KILLS: usize = 30;
/// Stations that play at the same time, each on its own network, to save time.
const PARALLEL_STATIONS: usize = 5;

#[test]
#[ignore = "measured by make figures"]
fn kills_with_none_one_or_all_rooms_without_multicast() {
    let (gaps, disputed): (Vec<_>, Vec<_>) = [0, 1, ROOMS].map(kill_leaders).into_iter().unzip();
    let total = |counts: &[usize]| vec![counts.iter().sum::<usize>() as f64];
    let kills = gaps.len() * KILLS;
    let method = format!(
        "Five standbys join a station at the default buffer. The sender is killed at a random instant, {KILLS} times each while a firewall \
         drops all multicast in no room, one room and every room. Every recording is compared with the song after its first 500 ms, sample \
         by sample. A takeover fails if no room takes over, if a room continues alone, or if the rooms last report different leaders."
    );
    record_all([
        Figure {
            topic: Topic::Takeover,
            what: format!("Frames lost in {kills} takeovers, with and without multicast"),
            unit: "",
            values: total(&gaps),
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(0.0)),
            method: method.clone(),
        },
        Figure {
            topic: Topic::Takeover,
            what: format!("Takeovers, of those {kills}, that did not end with one leader"),
            unit: "",
            values: total(&disputed),
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(0.0)),
            method,
        },
    ]);
}

/// Returns the frames that the rooms lost, and the number of takeovers that did not end with one leader.
fn kill_leaders(blocked: usize) -> (usize, usize) {
    let song = Song::of(7);
    let sent = decode(&song);
    let (mut gaps, mut disputed) = (0, 0);
    for _ in 0..KILLS / PARALLEL_STATIONS {
        // The networks are built first and the recordings read last, so that neither disturbs a station that plays.
        let lans = in_parallel(0..PARALLEL_STATIONS, |_| {
            let lan = Lan::new(1 + ROOMS);
            lan.hosts[1..][..blocked]
                .iter()
                .for_each(Host::block_multicast);
            lan
        });
        let stations = in_parallel(lans, |lan| {
            let station = Station::start(lan, &song, &[], STANDBY);
            station.wait_copies_and_frames(60);
            // Anywhere within a frame, and between two heartbeats or hellos.
            sleep_until(now_ns() + seed::between(0.0, 1e9) as i64);
            station.nodes[SENDER].kill();
            station.end();
            station
        });
        for station in stations {
            let of_rooms = station.gaps(&sent);
            let [took_over, solo] = ["took_over", "solo"].map(|name| station.count(name));
            println!("{blocked} blocked: gaps {of_rooms:?}, {took_over} took over, {solo} solo");
            gaps += of_rooms.iter().sum::<usize>();
            disputed += usize::from(took_over == 0 || solo > 0 || station.leaders().len() != 1);
        }
    }
    (gaps, disputed)
}

#[test]
#[ignore = "measured by make figures"]
fn live_sound_at_40_and_100_percent_multicast_loss() {
    /// Two seconds after its first sound, a room counts as running.
    const SETTLING_FRAMES: u64 = 100;
    const MEASURED_FRAMES: u64 = 1_000;
    let song = Song::of(30);
    let lans = [40, 100].map(|percent| {
        let lan = Lan::new(1 + ROOMS);
        for host in &lan.hosts[1..] {
            match percent {
                100 => host.block_multicast(),
                _ => host.start_multicast_loss(10 * percent),
            }
        }
        lan
    });
    let counts = in_parallel(lans, |lan| {
        let station = Station::live(lan, &song, &[], STANDBY);
        let concealed = || -> u64 {
            let rooms = station.nodes[1..].iter();
            rooms.map(|room| room.last_stat("concealed")).sum()
        };
        station.wait_frames(SETTLING_FRAMES);
        let before = concealed();
        station.wait_frames(SETTLING_FRAMES + MEASURED_FRAMES + 50);
        (before, concealed() - before)
    });
    let (before, after): (Vec<u64>, Vec<u64>) = counts.into_iter().unzip();
    Figure {
        topic: Topic::Loss,
        what: "Frames of live sound lost at 40 % and 100 % multicast loss".into(),
        unit: "",
        values: vec![after.iter().sum::<u64>() as f64],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(0.0)),
        method: format!(
            "At each rate, five rooms whose firewalls drop that share of multicast join `send --live` at the default buffer. The frames \
             that they conceal are counted for 20 s, after the first two to three seconds of sound ({} before that).",
            before.iter().sum::<u64>()
        ),
    }
    .record();
}

#[test]
#[ignore = "measured by make figures"]
fn multicast_stops_and_returns() {
    let song = Song::of(24);
    let station = Station::start(Lan::new(1 + ROOMS), &song, &[], PLAIN);
    station.wait_frames(100);
    let hosts = &station.lan.hosts[1..];
    hosts.iter().for_each(Host::block_multicast);
    station.wait_frames(300);
    hosts.iter().for_each(Host::let_group_in);
    for host in station.rooms() {
        wait_delivery(&station.nodes[host], "multicast works again");
    }
    station.end();
    Figure {
        topic: Topic::Loss,
        what: "Frames lost by five rooms when multicast stops in mid-song and returns".into(),
        unit: "",
        values: vec![station.gaps(&decode(&song)).iter().sum::<usize>() as f64],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(0.0)),
        method: "Five rooms with `--no-standby` lose all multicast for 4 s, and play on until after each has returned to multicast. Every \
                 recording is compared with the song after its first 500 ms, sample by sample."
            .into(),
    }
    .record();
}

#[test]
#[ignore = "measured by make figures"]
fn from_starting_listen_to_sound_without_multicast() {
    const STARTS: usize = 10;
    const COMPARED_BLOCKS: usize = 20;
    let lan = Lan::new(1 + STARTS);
    let song = Song::of(40);
    let sent = decode(&song);
    lan.hosts.iter().for_each(Host::block_multicast);
    let sender = lan.start(SENDER, "sender", &["send", &song.save(&lan, "song")]);
    sender.wait_event("on_air");
    sleep_until(now_ns() + 1_000_000_000);
    let start = |host: usize| {
        sleep_until(now_ns() + seed::between(0.0, 2e8) as i64);
        let name = format!("room-{host}");
        let growth = Growth::watch(vec![lan.wav(&name)]);
        let began_ns = now_ns();
        let room = lan.listen(host, &name, &[]);
        wait_until("half a second of sound", || growth.blocks(0) >= 25);
        room.signal(Signal::SIGINT);
        room.wait_for_code(0);
        reference::assert_same(
            &wav::read_blocks(&lan.wav(&name))[..COMPARED_BLOCKS],
            &sent[first_frame(&room)..][..COMPARED_BLOCKS],
            &name,
        );
        (growth.written_ns(0, 0).unwrap() - began_ns) as f64 / 1e6
    };
    Figure {
        topic: Topic::Latency,
        what: "Time from starting `listen` to sound, with no multicast anywhere".into(),
        unit: "ms",
        values: (1..=STARTS).map(start).collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(1_000.0)),
        method: format!(
            "Every firewall drops all multicast, also the sender's. `listen` starts in mid-song on {STARTS} new hosts, without `--peer` \
             or remembered peers. The time runs until it writes its first samples, which must be exact."
        ),
    }
    .record();
}

#[test]
#[ignore = "measured by make figures"]
fn multicast_in_bursts() {
    const SONG: Duration = Duration::from_secs(20);
    let lan = Lan::new(4);
    let song = Song::of(SONG.as_secs() as usize);
    let _access_point = AccessPoint::start(&lan, &lan.hosts[1..], DTIM_3);
    let at_switch = Capture::start(&lan);
    let at_room = Capture::at(&lan.hosts[1]);
    let station = Station::start(lan, &song, &[], STANDBY);
    station.assert_plays_to_the_end(&song);
    let frames = song.payloads.len();
    assert!(
        at_room.media_count() >= frames,
        "the access point lost packets"
    );
    Figure {
        topic: Topic::Cost,
        what: "Times that the stream is multicast when it reaches standbys in bursts (DTIM 3)".into(),
        unit: "",
        values: vec![capture::media(&at_switch.stop()).len() as f64 / frames as f64],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(1.1)),
        method: format!(
            "A relay holds multicast for three standbys back and delivers it every {} ms; unicast passes at once. The multicast audio \
             packets of all nodes are divided by the frames of a {} s song, which every room must play exactly after its first 500 ms.",
            DTIM_3.as_millis(),
            SONG.as_secs()
        ),
    }
    .record();
}
