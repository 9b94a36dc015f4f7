//! A running station: its status, its HTTP API, `stop`, and the quorum.

use std::process::Command;
use std::time::{Duration, Instant};

use lanradio::wire::control::{Heartbeat, Message, State};
use lanradio::wire::ids::NodeId;
use lanradio::wire::media::MediaPacket;
use lanradio::wire::{FrameIndex, PlanDigest, StationId, Term};
use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::network::{Witness, heckle};
use testkit::sound::blocks;
use testkit::{Process, Studio, TIMEOUT, named, wait_until};

use crate::scene::{
    api, get, json, node, request, sender, spare_address, status_when, studio_with,
};

#[test]
#[ignore = "slow"]
fn without_a_station_status_and_stop_exit_3_after_a_second() {
    let studio = Studio::new();
    for line in ["status", "status --json", "stop"] {
        let finished = studio
            .run(line)
            .exits(3)
            .says(&["nothing is on air", &studio.ip.to_string()]);
        assert!(finished.stdout.is_empty());
        assert!(
            finished.took >= Duration::from_millis(1_000),
            "{line}: {:?}",
            finished.took
        );
    }
}

#[test]
fn ctrl_c_ends_status_and_stop_before_they_give_up() {
    let studio = Studio::new();
    for line in ["status -v", "stop -v"] {
        let asking = studio.listener(line);
        asking.signal(Signal::SIGINT);
        let finished = asking.finish().exits(0);
        assert!(finished.stdout.is_empty(), "{line}: data of no station");
        assert!(!finished.stderr.contains("nothing is on air"), "{line}");
        assert!(!finished.stderr.contains("stopped"), "{line}");
    }
}

#[test]
#[ignore = "slow"]
fn status_lists_the_nodes_the_current_song_and_the_queue() {
    let studio = studio_with(&[("one", 440)]);
    studio.tone("two.wav", 5_000, 880.0);
    let _sender = sender(&studio, "one.wav two.wav --buffer 2s");
    let standby = studio.start("listen --output null --name hall --events -");
    let listener = studio.start("listen --output null --name bar --no-standby --events -");
    for node in [&standby, &listener] {
        node.wait_event_after("tuned_in", "stats");
    }
    let heard = |status: &Value, name| node(status, name)["received"].as_u64() > Some(20);
    let status = status_when(&studio, |status| {
        let is_copied = node(status, "hall")["replica_percent"] == 100;
        is_copied && heard(status, "hall") && heard(status, "bar")
    });
    assert_eq!(
        (&status["name"], &status["quorum"], &status["buffer_ms"]),
        (&"kitchen".into(), &1.into(), &2_000.into())
    );
    assert_eq!(status["term"]["counter"], 1);
    assert_eq!(status["term"]["leader"], status["leader"]);
    assert_eq!(
        (
            &status["playing"]["title"],
            &status["playing"]["duration_ms"]
        ),
        (&"one".into(), &60_000.into())
    );
    assert!(status["playing"]["position_ms"].as_u64().unwrap() > 1_000);
    assert_eq!(status["queue"][0]["title"], "two");
    let nodes = status["nodes"].as_array().unwrap();
    let of = |name: &str| {
        nodes
            .iter()
            .find(|node| node["name"] == name)
            .unwrap_or_else(|| panic!("{name}: {nodes:?}"))
    };
    assert_eq!(
        (&of("kitchen")["role"], &of("kitchen")["id"]),
        (&"leader".into(), &status["leader"])
    );
    assert_eq!(of("kitchen")["replica_percent"], 100, "it made all of it");
    assert_eq!(of("kitchen")["buffer_ms"], 2_000);
    let hall = of("hall");
    assert_eq!(
        (&hall["role"], &hall["rank"]),
        (&"standby".into(), &0.into())
    );
    assert_eq!(
        (&hall["lost"], &hall["concealed"]),
        (&0.into(), &0.into()),
        "{hall}"
    );
    for node in nodes {
        check_figures(node);
    }
    assert_eq!(hall["fares"], "no gaps");
    assert_eq!(of("kitchen")["fares"], "not listening");
    assert_eq!(
        (&of("bar")["role"], &of("bar")["rank"]),
        (&"listener".into(), &Value::Null)
    );
    let table = studio.run("status").exits(0);
    let table = String::from_utf8(table.stdout).unwrap();
    let detailed = studio.run("status -v").exits(0);
    let detailed = String::from_utf8(detailed.stdout).unwrap();
    for word in [
        "kitchen",
        "hall",
        "bar",
        "one",
        "two",
        "next: two",
        "sent by kitchen · 2 listening, all well",
        "no gaps",
        "not listening",
    ] {
        assert!(table.contains(word), "{word}: {table}");
    }
    for word in [
        "leader", "standby", "listener", "delivery", "copied", "sync",
    ] {
        assert!(!table.contains(word), "{word}: {table}");
        assert!(detailed.contains(word), "{word}: {detailed}");
    }
}

/// Asserts that a node that has reported has every statistic, with the right type.
#[track_caller]
fn check_figures(node: &Value) {
    let counts = [
        "replica_percent",
        "received",
        "late",
        "lost",
        "repaired",
        "concealed",
        "duplicate",
        "reordered",
        "underruns",
        "cuts",
        "buffer_ms",
        "longest_burst",
        "rejected",
    ];
    for field in counts {
        assert!(node[field].is_u64(), "{field} of {node}");
    }
    let bursts = node["loss_bursts"].as_object().unwrap();
    assert_eq!(bursts.len(), 7, "{node}");
    let of_one = bursts["1"].as_u64().unwrap();
    assert!(of_one == 0 || node["longest_burst"].as_u64() > Some(0));
    assert!(node["jitter_ms"].is_f64(), "{node}");
    let by = |way: &str| node["repaired_by"][way].as_u64().unwrap();
    let ways = by("replica") + by("unicast") + by("multicast");
    assert_eq!(node["repaired"], ways, "{node}");
    assert!(
        node["suffers"].is_boolean() && node["fares"].is_string(),
        "{node}"
    );
    let listens = node["listens"].as_bool().unwrap();
    // A node that does not listen has no sync error or drift.
    assert_eq!(node["sync_us"].is_i64(), listens, "{node}");
    assert_eq!(node["drift_ppm"].is_f64(), listens, "{node}");
    for unknown in ["sync_us", "drift_ppm"] {
        assert!(listens || node[unknown].is_null(), "{unknown} of {node}");
    }
    for share in ["loss_percent", "concealed_percent"] {
        let percent = node[share].as_f64();
        assert_eq!(percent.is_some(), listens, "{share} of {node}");
        assert!(percent.is_none_or(|percent| (0.0..=100.0).contains(&percent)));
    }
    // Repair times must be present if any frame was repaired by unicast.
    for times in ["repair_ms_p50", "repair_ms_p99"] {
        let is_valid = node[times].is_f64() || by("unicast") == 0 && node[times].is_null();
        assert!(is_valid && node.get(times).is_some(), "{times} of {node}");
    }
    // The report interval is tested in virtual time.
    assert!(node["report_age_s"].as_f64() >= Some(0.0), "{node}");
}

#[test]
#[ignore = "slow"]
fn stop_takes_every_node_off_air() {
    let studio = studio_with(&[("a", 440)]);
    let listener = studio.listener("listen --output null --once --events -");
    let sender = sender(&studio, "a.wav");
    listener.wait_event("tuned_in");
    studio.run("stop").exits(0);
    for process in [listener, sender] {
        let events = process.finish().exits(0).events();
        assert_eq!(named(&events, "off_air")[0]["reason"], "stopped");
    }
}

#[test]
fn a_track_is_exported_as_an_ogg_opus_file_that_others_read() {
    let studio = Studio::new();
    studio.tone("a tone.wav", 3_000, 440.0);
    let _sender = {
        let mut command = studio.command([
            "send",
            "a tone.wav",
            "--buffer",
            "5s",
            "--events",
            "-",
            "--http",
        ]);
        command.arg(api(&studio).to_string());
        let sender = Process::spawn(command);
        sender.wait_event("track");
        sender
    };
    // The track starts playing before it is fully encoded, so wait for its length.
    let began = Instant::now();
    let programme = loop {
        let programme = json(&studio, "/programme");
        if !programme["tracks"][0]["frames"].is_null() {
            break programme;
        }
        assert!(began.elapsed() < TIMEOUT, "{programme}");
        std::thread::sleep(Duration::from_millis(50));
    };
    let track = programme["tracks"][0]["track"].as_str().unwrap().to_owned();
    assert_eq!(
        (
            &programme["tracks"][0]["title"],
            &programme["tracks"][0]["frames"]
        ),
        (&"a tone".into(), &151.into())
    );
    let file = get(api(&studio), &format!("/tracks/{track}.opus"));
    std::fs::write(studio.path("out.opus"), file).unwrap();
    let probe = Command::new("ffprobe")
        .args([
            "-v",
            "error",
            "-show_entries",
            "format=duration:stream=codec_name,channels:stream_tags=title",
            "-of",
            "json",
        ])
        .arg(studio.path("out.opus"))
        .output()
        .expect("this test needs ffprobe, which comes with ffmpeg");
    assert!(
        probe.status.success(),
        "{}",
        String::from_utf8_lossy(&probe.stderr)
    );
    let probe: Value = serde_json::from_slice(&probe.stdout).unwrap();
    let stream = &probe["streams"][0];
    assert_eq!(
        (
            &stream["codec_name"],
            &stream["channels"],
            &stream["tags"]["TITLE"]
        ),
        (&"opus".into(), &2.into(), &"a tone".into())
    );
    let seconds: f64 = probe["format"]["duration"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    assert!((seconds - 3.0).abs() < 0.03, "{seconds} s");
}

#[test]
#[ignore = "slow"]
fn standby_copies_the_joints_of_gapless_songs() {
    let studio = Studio::new();
    studio.tone("a.wav", 8_010, 440.0);
    studio.tone("b.wav", 8_010, 660.0);
    let standby = spare_address(&studio);
    let _standby = studio.listener(&format!("listen --output null --http {standby}"));
    let _sender = sender(&studio, "a.wav b.wav");
    let queue = json(&studio, "/api/v1/queue");
    let id = |song: usize| queue["songs"][song]["id"].as_str().unwrap();
    // The first song's ending, and the second song's beginning.
    for (song, kind) in [(0, 1), (1, 2)] {
        let path = format!("/tracks/{}?kind={kind}&once", id(song));
        wait_until(&format!("a copy of {path}"), || {
            let copy = request(standby, &path, None);
            copy.0 == 200 && !copy.1.is_empty() && copy == request(api(&studio), &path, None)
        });
    }
}

#[test]
#[ignore = "slow"]
fn invalid_requests_are_refused_and_the_song_continues() {
    let studio = Studio::new();
    studio.tone("a.wav", 4_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = sender(&studio, "a.wav");
    for (path, body, status) in [
        ("/queue", Some(&b"garbage"[..]), 400),
        ("/queue", Some(&[0xff; 100_000][..]), 400),
        ("/plan/000000", None, 400),
        ("/plan/000000?queue=0", None, 404),
        ("/tracks/00000000000000000000000000000000", None, 404),
        ("/tracks/00000000000000000000000000000000.opus", None, 404),
    ] {
        assert_eq!(request(api(&studio), path, body).0, status, "{path}");
    }
    sender.finish().exits(0);
    listener.finish().exits(0);
    let sound = studio.recording("out.wav");
    assert_eq!(blocks(&sound), 201);
}

#[test]
#[ignore = "slow"]
fn young_station_still_plays_its_song_after_yielding_to_one_that_falls_silent() {
    let studio = Studio::new();
    studio.tone("a.wav", 3_000, 440.0);
    let witness = Witness::of(&studio);
    let sender = sender(&studio, "a.wav");
    // An older station sends two heartbeats and then falls silent.
    let mut beat = Heartbeat {
        station: StationId(7),
        term: Term {
            counter: 1,
            leader: NodeId(9 << 32),
        },
        number: 1,
        sent_at_us: 60_000_000,
        young: false,
        state: State::Idle,
        next: FrameIndex(0),
        buffer_ms: 2_000,
        plan: PlanDigest(1),
        run: None,
        tracks: [None, None],
        name: "nobody".into(),
        succession: Default::default(),
        cut: Default::default(),
    };
    for number in 1..=2 {
        beat.number = number;
        let bytes = Message::Heartbeat(Box::new(beat.clone())).to_bytes();
        heckle(&studio, studio.port + 2, &bytes);
        std::thread::sleep(Duration::from_millis(120));
    }
    let events = sender.finish().exits(0).events();
    assert_eq!(
        named(&events, "off_air").last().unwrap()["reason"],
        "ended",
        "{events:?}"
    );
    let heard = witness.heard();
    let of_seven = heard.iter().filter(|bytes| {
        MediaPacket::parse(bytes).is_ok_and(|packet| packet.station == StationId(7))
    });
    assert_eq!(of_seven.count(), 151, "all of it, on the other station");
}

#[test]
#[ignore = "slow"]
fn a_station_with_a_quorum_plays_while_enough_nodes_agree_and_is_silent_otherwise() {
    let studio = Studio::new();
    studio.tone("one.wav", 8_000, 440.0);
    let sender = studio.start("send one.wav --quorum 2 --name kitchen --events -");
    let warning = sender.wait_event("warning");
    let text = warning["text"].as_str().unwrap();
    assert!(text.contains("2 nodes must agree"), "{text}");
    assert!(named(&sender.events(), "on_air").is_empty());
    // Any node counts towards the quorum, even one that is not a standby. That node's own `--quorum` is ignored.
    let first = studio.start("listen --output null --no-standby --quorum 3 --events -");
    sender.wait_event("on_air");
    first.wait_event("tuned_in");
    first.wait_event_that("warning", |warning| {
        warning["text"].as_str().unwrap().contains("set it to 2")
    });
    let status: Value =
        serde_json::from_slice(&studio.run("status --json").exits(0).stdout).unwrap();
    assert_eq!(status["quorum"], 2);
    // Without a quorum nobody leads. A test in virtual time covers how the station resumes.
    let silent = named(&sender.events(), "stepped_down").len();
    first.signal(Signal::SIGKILL);
    sender.wait_events("stepped_down", silent + 1);
    studio.run("status").exits(3);
    testkit::wait_until("status gives the reason", || {
        studio
            .run("status")
            .exits(3)
            .stderr
            .contains("connected for its quorum")
    });
}
