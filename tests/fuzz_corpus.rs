//! Checks that the committed fuzz corpus reaches every rejection reason and every kind of accepted input.
//!
//! Regenerate the corpus with `cargo test --test fuzz_corpus -- --ignored`, and the seeds of `upload` with `fuzz/upload-seeds.sh`.

#[path = "../fuzz/fuzz_targets/site_node.rs"]
mod site_node;
#[path = "../fuzz/fuzz_targets/station.rs"]
mod station;
#[path = "../fuzz/fuzz_targets/uploaded_file.rs"]
mod uploaded_file;
#[path = "../fuzz/fuzz_targets/volume_bytes.rs"]
mod volume_bytes;

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use lanradio::control::mpd::protocol::{Command as MpdCommand, Conversation, Turn};
use lanradio::wire::block::Block;
use lanradio::wire::command::{self, Change, Command, Done, Hush};
use lanradio::wire::control::{
    EndReason, Heartbeat, Held, Hello, Message, RunInfo, State, TrackInfo,
};
use lanradio::wire::election::{
    Confirm, LeadRequest, Refusal, Round, Stale, TakeoverReadiness, VoteRequest, VoteResponse,
};
use lanradio::wire::foreign::ForeignPacket;
use lanradio::wire::ids::Numbering;
use lanradio::wire::media::{Flags, HEADER_BYTES, MAX_PAYLOAD_BYTES, MediaPacket};
use lanradio::wire::presence::{Absence, Goodbye, Missing, Ping, Pong};
use lanradio::wire::probe::{Probe, Time};
use lanradio::wire::relay::Relaying;
use lanradio::wire::repair::{Nack, Repair};
use lanradio::wire::report::{Bursts, Lately, NodeReport, RepairTimes, Report, Timing};
use lanradio::wire::room::{Loudness, SetVolume, Volume, VolumeChange};
use lanradio::wire::rtcp;
use lanradio::wire::subscription::{Cookie, Forwarded, Status, Subscribe, Subscription};
use lanradio::wire::{
    FrameIndex, NodeId, PlanDigest, RtpTimestamp, Slot, StationId, Term, TrackId,
};
use lanradio_core::station::node::ProposalFormat;
use lanradio_core::station::queue::{
    self, Entry, EntryId, Finished, Label, Op, Packets, Place, Proposal, Queue, Stamp,
};
use lanradio_core::station::released;
use lanradio_core::station::replication::{PlanRequest, Want};
use station::{Bytes, Part, World, true_name};

fn corpus(target: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("fuzz/corpus")
        .join(target)
}

fn read(target: &str) -> Vec<Vec<u8>> {
    let files = fs::read_dir(corpus(target)).expect("the corpus is committed");
    files
        .map(|file| fs::read(file.expect("an entry").path()).expect("a file"))
        .collect()
}

fn heartbeat() -> Heartbeat {
    let track = |first: u64| TrackInfo {
        first: FrameIndex(first),
        frames: Some(1500),
        title: "Song".into(),
        artist: "Band".into(),
    };
    Heartbeat {
        station: StationId(7),
        term: Term {
            counter: 1,
            leader: NodeId(0x0102_0304_0506_0708),
        },
        number: 9,
        sent_at_us: 2_000_000,
        young: true,
        state: State::Playing,
        next: FrameIndex(100),
        buffer_ms: 500,
        plan: PlanDigest(0x00ab_cdef),
        run: Some(RunInfo {
            first: FrameIndex(0),
            starts_at: Slot(0),
            end: Some(FrameIndex(3000)),
        }),
        tracks: [Some(track(0)), Some(track(1500))],
        name: "hall".into(),
        succession: Default::default(),
    }
}

fn media_seeds() -> Vec<Vec<u8>> {
    let numbering = Numbering::of(StationId(7));
    let packet = |payload: &[u8], flags| {
        let term = Term {
            counter: 1,
            leader: NodeId(0x0102_0304_0506_0708),
        };
        let belongs = (term.short(), PlanDigest(0x00ab_cdef), flags);
        let mut bytes = Vec::new();
        MediaPacket::place(
            &numbering,
            FrameIndex(70_000),
            Slot(70_010),
            false,
            belongs,
            payload,
        )
        .write(&mut bytes);
        bytes
    };
    let good = packet(&[0xfc, 1, 2, 3], Flags::default());
    let with = |at: usize, value: u8| {
        let mut bytes = good.clone();
        bytes[at] = value;
        bytes
    };
    vec![
        good.clone(),
        packet(&[0xfc; 300], Flags::COVER.with(Flags::LAST_OF_TRACK)),
        packet(&[0xfc; MAX_PAYLOAD_BYTES], Flags::SOLO.with(Flags::SILENCE)),
        good[..20].to_vec(),
        with(0, 0x50),
        [with(0, 0xb0), vec![0]].concat(),
        [with(0, 0xb0), vec![0, 2]].concat(),
        with(1, 97),
        with(12, 0x10),
        with(16, 0x1f),
        with(14, 0xff),
        good[..HEADER_BYTES].to_vec(),
        // Other programs': two frames in one packet, lengths and padding, another codec, no Opus.
        foreign(0x80, 0xe1, &[0xfd, 1, 2, 3, 4]),
        foreign(0xa0, 0x7f, &[0xff, 0xc2, 2, 1, 7, 8, 9, 0, 0, 0, 2]),
        foreign(0x80, 0, &[1, 2, 3]),
        foreign(0x80, 0x60, &[0xff, 0x3f, 1]),
    ]
}

/// RTP without a header element of ours.
fn foreign(first: u8, second: u8, payload: &[u8]) -> Vec<u8> {
    let header = [first, second, 0, 1, 0, 0, 0, 2, 0, 0, 0, 9];
    [&header[..], payload].concat()
}

fn rtcp_seeds() -> Vec<Vec<u8>> {
    let report = rtcp::sender_report(StationId(7), 5_000_000, RtpTimestamp(960), 7, 900, "name");
    let bye = rtcp::bye(StationId(7), "name");
    let with = |at: usize, value: u8| {
        let mut bytes = report.clone();
        bytes[at] = value;
        bytes
    };
    vec![
        report.clone(),
        [&report[..], &bye].concat(),
        vec![0x82, 203, 0, 2, 0, 0, 0, 7, 0, 0, 0, 9],
        bye,
        vec![],
        with(0, 0x40),
        report[..20].to_vec(),
        with(0, 0xa0),
        with(0, 0x9f),
    ]
}

fn control_seeds() -> Vec<Vec<u8>> {
    let beat = |change: &dyn Fn(&mut Heartbeat)| {
        let mut beat = heartbeat();
        change(&mut beat);
        Message::Heartbeat(Box::new(beat)).to_bytes()
    };
    let good = beat(&|_| {});
    // A name of 65 bytes, which no node of ours would write: hello, its node, the length, the name, and nothing else.
    let long_name = [vec![1, 1, 7, 65], vec![b'a'; 65], vec![0; 9]].concat();
    let (station, node, term) = (StationId(7), NodeId(8), heartbeat().term);
    let (plan, round) = (PlanDigest(9), Round::Vote { counter: 2 });
    let standing = TakeoverReadiness {
        standby: true,
        eligible: true,
        http_port: 8_080,
        ..TakeoverReadiness::default()
    };
    vec![
        good.clone(),
        beat(&|beat| beat.state = State::Idle),
        beat(&|beat| beat.state = State::Over(EndReason::Left)),
        beat(&|beat| (beat.run, beat.tracks) = (None, [None, None])),
        Message::Hello(Hello {
            node: NodeId(7),
            name: "kitchen".into(),
            founding: true,
            station: None,
            standing: TakeoverReadiness::default(),
            held_to: None,
        })
        .to_bytes(),
        Message::Hello(Hello {
            node,
            name: "hall".into(),
            founding: false,
            station: Some(station),
            standing,
            held_to: Some(TrackId([7; 16])),
        })
        .to_bytes(),
        Message::Confirm(Confirm {
            station,
            node,
            term,
            number: 5,
            plan,
            standing,
            accepts: Some(FrameIndex(70_100)),
        })
        .to_bytes(),
        Message::Ask(VoteRequest {
            station,
            node,
            term,
            attempt: 3,
            round,
            rank: 0,
            eligible: true,
            plan,
            version: 4,
            quorum: 2,
        })
        .to_bytes(),
        Message::Reply(VoteResponse {
            station,
            node,
            candidate: NodeId(9),
            attempt: 3,
            round: Round::PreVote,
            refusal: Some(Refusal::NewerPlan),
            counter: 6,
            plan,
            version: 5,
            http_port: 8_080,
        })
        .to_bytes(),
        Message::Nack(Nack {
            station,
            node,
            first: FrameIndex(70_001),
            bitmap: 5,
        })
        .to_bytes(),
        Message::Repair(Repair {
            packet: media_seeds().swap_remove(0),
        })
        .to_bytes(),
        Message::Stale(Stale {
            station,
            node,
            term,
        })
        .to_bytes(),
        Message::Report(Box::new(NodeReport {
            station,
            node,
            report: Report {
                listens: true,
                lately: Lately {
                    frames: 500,
                    missed: 25,
                    concealed: 1,
                    ..Lately::default()
                },
                bursts: Bursts([20, 0, 1, 0, 0, 0, 0]),
                repair: Some(RepairTimes {
                    p50_us: 2_000,
                    p99_us: 9_000,
                }),
                buffer_ms: 500,
                replica_percent: 99,
                timing: Some(Timing {
                    sync_us: -40,
                    drift_ppb: 12_340,
                }),
                ..Report::default()
            },
        }))
        .to_bytes(),
        Message::Probe(Probe {
            station,
            node,
            number: 0x1234_5678_9abc_def0,
            apart_us: Some(-12_345),
        })
        .to_bytes(),
        Message::Time(Time {
            station,
            term,
            number: 0x1234_5678_9abc_def0,
            received_us: 12_345_678,
            waited_us: 48,
            rate_sigma_ppb: 0,
            doubted: false,
        })
        .to_bytes(),
        Message::Command(Command {
            station,
            node,
            number: 0x1234_5678_9abc_def0,
            change: Change::Move {
                song: TrackId([7; 16]),
                before: Some(TrackId([8; 16])),
            },
        })
        .to_bytes(),
        Message::Done(Done {
            station,
            number: 0x1234_5678_9abc_def0,
            outcome: Err(command::Refusal::NotHeld),
        })
        .to_bytes(),
        Message::Hush(Hush {
            station,
            term,
            from: FrameIndex(70_001),
            until: FrameIndex(70_040),
        })
        .to_bytes(),
        Message::SetVolume(SetVolume {
            station,
            node,
            number: 0x1234_5678_9abc_def0,
            change: VolumeChange::By(-10),
        })
        .to_bytes(),
        Message::Loudness(Loudness {
            station,
            node,
            number: Some(0x1234_5678_9abc_def0),
            volume: Volume {
                percent: 60,
                is_muted: false,
            },
            suffers: true,
        })
        .to_bytes(),
        Message::Held(Held {
            station,
            node,
            to: TrackId([7; 16]),
        })
        .to_bytes(),
        vec![],
        vec![9, 0, 0],
        vec![1, 77],
        good[..good.len() / 2].to_vec(),
        [good, vec![0]].concat(),
        vec![1; 1_300],
        long_name,
        Message::Goodbye(Goodbye { node }).to_bytes(),
        Message::Lead(LeadRequest {
            station,
            node,
            plan: PlanDigest(1),
            live_for_ms: 700,
        })
        .to_bytes(),
        Message::Relaying(Relaying {
            node,
            mount: 1,
            origin: node,
            target: vec![7; 40],
            ends: false,
        })
        .to_bytes(),
        Message::Subscribe(Subscribe {
            station: StationId(7),
            cookie: Cookie([1; 8]),
            nonce: Cookie([2; 8]),
            cancels: false,
        })
        .to_bytes(),
        Message::Subscription(Subscription {
            station: StationId(7),
            cookie: Cookie([1; 8]),
            nonce: Cookie([2; 8]),
            status: Status::Active {
                leader: Some((node, ([10, 0, 0, 1], 5_010).into())),
            },
            is_unicast_only: false,
        })
        .to_bytes(),
        Message::Frame(Repair {
            packet: vec![0x90; 40],
        })
        .to_bytes(),
        Message::Forwarded(Forwarded {
            datagrams: vec![(
                ([10, 0, 0, 2], 5_010).into(),
                Message::Goodbye(Goodbye { node }).to_bytes(),
            )],
        })
        .to_bytes(),
        Message::Missing(Missing {
            station,
            from: node,
            absences: vec![Absence {
                node,
                name: "bar".into(),
                is_silent: true,
                for_s: 300,
            }],
        })
        .to_bytes(),
        Message::Ping(Ping {
            number: 7,
            to_all: true,
        })
        .to_bytes(),
        Message::Pong(Pong {
            number: 7,
            name: "bar".into(),
            version: "0.1.0".into(),
            wall_s: 1 << 31,
            http_port: 5_010,
            listens: true,
        })
        .to_bytes(),
    ]
}

/// For each part, runs in which everything that a forger can do is done, alone and amid the ordinary.
fn node_seeds() -> Vec<Vec<u8>> {
    let beat = |what: u8| {
        // Host, what, number + 1, a far term or index, its leader, the station clock as it is.
        let mut step = vec![6, 1, what, 1];
        step.extend([255; 1].repeat(usize::from(matches!(what % 10, 0 | 1 | 5 | 8))));
        step.extend([9; 1].repeat(usize::from(matches!(what % 10, 0 | 4 | 6 | 8 | 9))));
        step.extend([2, 200].iter().take(usize::from(what % 10 == 7) * 2));
        step.push(0);
        step
    };
    let raw = |message: &[u8]| [&[5, 7, message.len() as u8][..], message].concat();
    let mut steps: Vec<Vec<u8>> = (0..10).map(beat).collect();
    for (ahead, term, flags) in [(0, 0, 0), (20, 0, 1), (120, 0, 2), (1, 255, 0), (3, 1, 1)] {
        steps.push(vec![7, ahead, 0, term, 200, flags, 0]);
    }
    for what in (0..6).chain(128..134) {
        steps.push(vec![8, what, 9, 1, 200, 1, 3, 255]);
        steps.push(vec![8, what, 1, 255, 0, 0, 3, 1]);
    }
    // Numbers that leap, heartbeats from elsewhere, confirmations of a stranger.
    steps.push(vec![6, 1, 2, 255, 0]);
    steps.push(vec![6, 3, 2, 1, 0]);
    steps.push(vec![8, 3, 9, 0, 0, 1, 3, 0]);
    steps.push(vec![9, 255, 7]);
    steps.push(vec![9, 20, 3]);
    steps.extend([
        vec![3, 250],
        vec![4, 0x10, 0x27],
        vec![10, 0],
        vec![10, 1],
        vec![10, 2],
    ]);
    steps.extend([
        raw(&control_seeds()[4]),
        raw(&control_seeds()[6]),
        raw(&[1, 77]),
    ]);
    steps.push([&[11, 3][..], &[1, 2, 3], &[5]].concat());
    let mut seeds = Vec::new();
    for part in 0..3 {
        let usual = [0; 12];
        for some in steps.chunks(6) {
            let some = some.iter().flat_map(|step| [&step[..], &usual].concat());
            let start = [&[part, 10, 1][..], &usual].concat();
            seeds.push(start.into_iter().chain(some).collect());
        }
    }
    seeds
}

fn proposal(frames: Option<u64>, title: &str, owner: u64) -> Proposal {
    let owner = NodeId(owner);
    let packets = Packets {
        finished: frames.map(|frames| Finished {
            frames,
            hash: [7; 32],
        }),
        ..Packets::begun_by(owner)
    };
    let entry = Entry {
        packets: Some(Box::new(packets)),
        ..Entry::new(
            EntryId([9; 16]),
            owner,
            queue::Turn::Once,
            &Label::new(title, ""),
        )
    };
    Proposal {
        node: NodeId(1 << 32),
        number: Some(1),
        ops: vec![
            Op::Add(vec![entry.clone().into()], Place::Next),
            Op::Update(entry.into()),
        ],
        is_adding: frames.is_none(),
        leaves: false,
        replaces: false,
    }
}

/// A leader's plan as a released plan, a snapshot, a state and operations, and each of them cut off.
fn plan_seeds() -> Vec<Vec<u8>> {
    let mut world = World::new(Part::Leader);
    let before = world.subject.node.plan().queue().stamp();
    let added = proposal(Some(100), "song", 1 << 32).to_bytes();
    let taken = world
        .subject
        .node
        .handle_proposal(ProposalFormat::Current, &added, world.now);
    taken.expect("a proposal of its partner");
    world.advance(20);
    let wants = [
        Want::Since(Stamp::default()),
        Want::State,
        Want::Since(before),
        Want::Released,
    ];
    let node = &mut world.subject.node;
    let digest = node.plan().digest();
    let plans = wants.map(|want| {
        node.plan_bytes(PlanRequest { digest, want }, world.now)
            .expect("its own plan")
    });
    let cut_off = plans.each_ref().map(|plan| plan[..plan.len() / 4].to_vec());
    [plans, cut_off].concat()
}

fn http_seeds() -> Vec<Vec<u8>> {
    let kind = |kind: u8, bytes: Vec<u8>| [vec![kind], bytes].concat();
    let mut block = Vec::new();
    Block {
        track: TrackId([1; 16]),
        first: 50,
        packets: vec![&[0xfc, 1], &[0xfc, 2, 3]],
    }
    .write(&mut block);
    let mut damaged = block.clone();
    *damaged.last_mut().expect("some bytes") ^= 1;
    let proposals = [
        proposal(Some(100), "song", 1 << 32),
        proposal(None, "growing", 1 << 32),
        proposal(Some(100), "of another", 2 << 32),
        proposal(Some(1 << 40), "endless", 1 << 32),
    ];
    let mut seeds = vec![
        kind(0, vec![0xff; 20]),
        kind(1, vec![]),
        kind(2, block.clone()),
        kind(2, [block.clone(), damaged].concat()),
        kind(2, block[..30].to_vec()),
    ];
    for proposal in proposals {
        seeds.push(kind(
            0,
            released::submission_of(&proposal, &Queue::default()),
        ));
        seeds.push(kind(3, proposal.to_bytes()));
    }
    seeds.extend(plan_seeds().into_iter().map(|plan| kind(1, plan)));
    seeds
}

/// What clients send, cut after so many bytes.
fn mpd_seeds() -> Vec<Vec<u8>> {
    let said = [
        "status\nplchanges 0\ncurrentsong\ndecoders\noutputs\nidle\nnoidle\nclose\n",
        "commands\nnotcommands\ntagtypes\nurlhandlers\nstats\nchannels\nlistplaylists\nlistpartitions\nreplay_gain_status\n",
        "binarylimit 262144\ntagtypes clear\ntagtypes enable Artist Title\npassword secret\npartition default\nclearerror\nping\n",
        "command_list_ok_begin\nclear\nadd \"a.opus\" +0\naddid a.opus 2\nplay \"3\"\nplayid 7\ncommand_list_end\n",
        "next\nprevious\npause 1\npause\nstop\nseek 0 41.5\nseekid 7 41\nseekcur +10\nseekcur -1.5\n",
        "delete 3:5\ndeleteid 7\nmove 0:2 4\nmoveid 7 -1\nswap 0 1\nswapid 7 8\nshuffle\nrandom 1\nrepeat 1\nsingle 0\n",
        "setvol 40\nvolume -5\ngetvol\nenableoutput 0\ndisableoutput 0\ntoggleoutput 1\nreadpicture a.opus 0\nalbumart a.opus 8192\nconsume 0\ncrossfade 3\n",
        "playlistinfo 0:100\nplaylistid 7\nplchangesposid 3 0:10\nplaylistfind artist Miles\nplaylistsearch any so\n",
        "lsinfo \"/\"\nlistall\nlistallinfo\nfind \"((artist == 'Miles Davis') AND (!(title contains_ci 'so')))\" sort -Title window 0:9\n",
        "search title so\nlist album group albumartist\nlist title \"(album starts_with \\\"K\\\")\"\ncount artist Miles group Album\n",
        "GET / HTTP/1.1\r\nhost: a\r\n\r\n",
        "idle player\nstatus\n",
        "command_list_begin\nidle\n",
        "find (title == 'a\nsticker get song a b\nplay 1 2\nlsinfo /etc\n",
        "findadd base a position +0\nsearchadd \"(title =~ '^so')\" sort Track\nsearchaddpl p modified-since 2026-01-01\nlistfiles a\nreadcomments a\nlistmounts\nupdate\nrescan a\nplaylist\n",
        "save p\nload p 1: 0\nlistplaylist p\nlistplaylistinfo p\nplaylistadd p a 0\nplaylistdelete p 0:2\nplaylistmove p 0 1\nplaylistclear p\nrename p q\nrm q\n",
    ];
    let cuts = [255, 1, 3, 7].into_iter().cycle();
    let seeds = cuts.zip(said);
    seeds
        .map(|(cut, said)| [&[cut], said.as_bytes()].concat())
        .collect()
}

#[test]
#[ignore = "writes the corpus"]
fn write_the_corpus() {
    for (target, seeds) in [
        ("media", media_seeds()),
        ("control", control_seeds()),
        ("rtcp", rtcp_seeds()),
        ("node", node_seeds()),
        ("http", http_seeds()),
        ("plan", plan_seeds()),
        ("mpd", mpd_seeds()),
        ("site", site_node::seeds()),
        ("volume", volume_bytes::seeds()),
    ] {
        fs::create_dir_all(corpus(target)).expect("a folder");
        for (number, seed) in seeds.iter().enumerate() {
            fs::write(corpus(target).join(format!("seed-{number:02}")), seed).expect("a file");
        }
    }
}

#[test]
fn volume_corpus_reaches_accepted_volumes_and_every_error_of_a_small_one() {
    let outcome = |bytes: &Vec<u8>| format!("{:?}", volume_bytes::run(bytes));
    let outcomes: BTreeSet<String> = read("volume").iter().map(outcome).collect();
    let all = [
        "Err(Damaged)",
        "Err(Path)",
        "Err(Version)",
        "Ok(0)",
        "Ok(4)",
    ];
    assert!(outcomes.iter().eq(all), "{outcomes:?}");
}

#[test]
fn media_corpus_reaches_every_error_and_accepted_packets() {
    let said: BTreeSet<&str> = read("media")
        .iter()
        .map(|bytes| MediaPacket::parse(bytes).map_or_else(|error| error.reason(), |_| "accepted"))
        .collect();
    let all = [
        "accepted",
        "extension",
        "foreign",
        "padding",
        "payload",
        "payload_type",
        "truncated",
        "version",
    ];
    assert_eq!(said, BTreeSet::from(all));
}

#[test]
fn media_corpus_reaches_foreign_streams_that_play_and_those_that_do_not() {
    let said: BTreeSet<&str> = read("media")
        .iter()
        .filter(|bytes| MediaPacket::parse(bytes).is_err_and(|error| error.reason() == "foreign"))
        .map(|bytes| ForeignPacket::parse(bytes).map_or_else(|error| error.reason(), |_| "plays"))
        .collect();
    let all = ["foreign_opus", "foreign_payload_type", "plays"];
    assert_eq!(said, BTreeSet::from(all));
}

#[test]
fn rtcp_corpus_reaches_every_error_and_goodbyes() {
    let said: BTreeSet<&str> = read("rtcp")
        .iter()
        .map(|bytes| match rtcp::goodbyes(bytes) {
            Ok(sources) if sources.is_empty() => "report",
            Ok(_) => "goodbye",
            Err(error) => error.reason(),
        })
        .collect();
    let all = [
        "goodbye",
        "report",
        "rtcp_malformed",
        "rtcp_padding",
        "rtcp_truncated",
        "rtcp_version",
    ];
    assert_eq!(said, BTreeSet::from(all));
}

#[test]
fn control_corpus_reaches_every_error_and_every_message() {
    let said: BTreeSet<&str> = read("control")
        .iter()
        .map(|bytes| match Message::parse(bytes) {
            Ok(Message::Heartbeat(_)) => "heartbeat",
            Ok(Message::Hello(_)) => "hello",
            Ok(Message::Confirm(_)) => "confirm",
            Ok(Message::Ask(_)) => "ask",
            Ok(Message::Reply(_)) => "reply",
            Ok(Message::Stale(_)) => "stale",
            Ok(Message::Nack(_)) => "nack",
            Ok(Message::Repair(_)) => "repair",
            Ok(Message::Report(_)) => "report",
            Ok(Message::Probe(_)) => "probe",
            Ok(Message::Time(_)) => "time",
            Ok(Message::Command(_)) => "command",
            Ok(Message::Done(_)) => "done",
            Ok(Message::Hush(_)) => "hush",
            Ok(Message::SetVolume(_)) => "set_volume",
            Ok(Message::Loudness(_)) => "loudness",
            Ok(Message::Held(_)) => "held",
            Ok(Message::Goodbye(_)) => "goodbye",
            Ok(Message::Missing(_)) => "missing",
            Ok(Message::Ping(_)) => "ping",
            Ok(Message::Pong(_)) => "pong",
            Ok(Message::Lead(_)) => "lead",
            Ok(Message::Relaying(_)) => "relaying",
            Ok(Message::Subscribe(_)) => "subscribe",
            Ok(Message::Subscription(_)) => "subscription",
            Ok(Message::Frame(_)) => "frame",
            Ok(Message::Forwarded(_)) => "forwarded",
            Err(error) => error.reason(),
        })
        .collect();
    let all = [
        "ask",
        "command",
        "confirm",
        "control_empty",
        "control_malformed",
        "control_range",
        "control_too_long",
        "control_unknown",
        "control_version",
        "done",
        "heartbeat",
        "held",
        "hello",
        "goodbye",
        "lead",
        "relaying",
        "frame",
        "forwarded",
        "missing",
        "ping",
        "pong",
        "hush",
        "loudness",
        "nack",
        "probe",
        "repair",
        "reply",
        "report",
        "set_volume",
        "stale",
        "subscribe",
        "subscription",
        "time",
    ];
    assert_eq!(said, BTreeSet::from(all));
}

#[test]
fn node_corpus_reaches_every_part_and_every_doubt() {
    let mut said: BTreeSet<&str> = BTreeSet::new();
    for input in read("node") {
        let mut bytes = Bytes(&input);
        let part = match bytes.byte().expect("a part") % 3 {
            0 => Part::Leader,
            1 => Part::Heir,
            _ => Part::Waiting,
        };
        let mut world = World::new(part);
        while world.step(&mut bytes) {}
        said.extend(world.subject.node.rejected().keys());
    }
    for reason in [
        "confirm_stranger",
        "frame_too_early",
        "heartbeat_number",
        "heartbeat_sender",
        "plan_malformed",
        "report_stranger",
        "roster_full",
        "submission_malformed",
        "term_leap",
    ] {
        assert!(said.contains(reason), "{reason}: {said:?}");
    }
}

#[test]
fn http_corpus_reaches_submissions_plans_and_blocks_that_are_taken_and_that_are_not() {
    let is_taken = |format, bytes: &[u8]| {
        let mut world = World::new(Part::Leader);
        let result = world.subject.node.handle_proposal(format, bytes, world.now);
        result.is_ok()
    };
    let mut said = BTreeSet::new();
    for input in read("http") {
        let (kind, bytes) = input.split_first().expect("a kind");
        said.insert(match kind {
            0 if is_taken(ProposalFormat::Released, bytes) => "submission taken",
            0 => "submission refused",
            3 if is_taken(ProposalFormat::Current, bytes) => "proposal taken",
            3 => "proposal refused",
            1 if World::new(Part::Heir).plan(bytes) => "plan taken",
            1 if true_name(bytes).is_some() => "plan not asked for",
            1 => "plan refused",
            _ => Block::parse(bytes).map_or_else(|error| error.reason(), |_| "block taken"),
        });
    }
    for what in [
        "block taken",
        "block_truncated",
        "plan refused",
        "plan taken",
        "proposal refused",
        "proposal taken",
        "submission refused",
        "submission taken",
    ] {
        assert!(said.contains(what), "{what}: {said:?}");
    }
}

#[test]
fn plan_corpus_has_accepted_and_rejected_plans_of_both_formats() {
    let kinds = read("plan")
        .into_iter()
        .map(|plan| (plan.starts_with(&[0xff; 10]), true_name(&plan).is_some()));
    assert_eq!(BTreeSet::from_iter(kinds).len(), 4);
}

#[test]
fn mpd_corpus_reaches_every_command_and_those_who_are_hung_up_on() {
    let (mut said, mut rude) = (BTreeSet::new(), BTreeSet::new());
    for input in read("mpd") {
        let mut conversation = Conversation::default();
        conversation.handle_bytes(&input[1..]);
        loop {
            match conversation.poll() {
                Ok(Some(Turn::Commands { lines, .. })) => {
                    let commands = lines.iter().map(|line| MpdCommand::read(line));
                    said.extend(commands.filter_map(|(name, read)| read.is_ok().then_some(name)));
                }
                Ok(Some(_)) => {}
                Ok(None) => break,
                Err(rudeness) => {
                    rude.insert(format!("{rudeness:?}"));
                    break;
                }
            }
        }
    }
    let missing: Vec<&str> = MpdCommand::names()
        .filter(|name| !said.contains(name))
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
    assert_eq!(rude.len(), 3, "{rude:?}");
}

#[test]
fn site_corpus_reaches_every_message_and_every_kind_of_file() {
    let reached = read("site")
        .into_iter()
        .flat_map(|input| site_node::run(&input));
    let all = [
        "beacon",
        "clip",
        "control_malformed",
        "control_range",
        "damaged file",
        "edit",
        "fields",
        "goodbye",
        "query",
        "refused edit",
        "released",
        "resume",
        "site_flood",
        "stored fields",
        "summary",
    ];
    assert_eq!(BTreeSet::from_iter(reached), BTreeSet::from(all));
}

#[test]
fn upload_corpus_plays_with_its_tags_in_every_format() {
    let mut formats = BTreeSet::new();
    for file in fs::read_dir(corpus("upload")).expect("the corpus is committed") {
        let path = file.expect("an entry").path();
        let name = path.file_name().expect("a name").to_string_lossy();
        let played = uploaded_file::play(&fs::read(&path).expect("a file"));
        let (tags, values) = played.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(values > 0, "{name}");
        let title = (!name.starts_with("untagged")).then_some("Söng");
        assert_eq!(tags.names.title.as_deref(), title, "{name}");
        assert_eq!(tags.cover.is_some(), name.starts_with("artwork"), "{name}");
        formats.extend(name.rsplit('.').next().map(str::to_owned));
    }
    let all = [
        "aac", "aiff", "caf", "flac", "m4a", "mov", "mp2", "mp3", "wav",
    ];
    assert_eq!(Vec::from_iter(formats), all);
}
