//! The `doctor` command finds each fault that a test creates, and no others.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use lanradio::wire::control::Message;
use lanradio::wire::presence::Pong;
use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::wifi::{AccessPoint, DTIM_3};
use testkit::{Finished, Lan, Studio, inside, ip_inside, wait_until};

use super::{MULTICAST, OWN_MOUNTS, filter, json, listener, run_under, sender, text};
use testkit::sound_server::Server;

const DOCTOR: &str = "doctor --json --duration 2s";
/// The doctor's host.
const HERE: usize = 1;
/// The two bytes after the header of a ping: an array of two items, and message number 19.
const PING_PREFIX: u16 = 0x8213;

struct Diagnosis(Value);

impl Diagnosis {
    fn of(finished: Finished) -> Diagnosis {
        let (code, report) = (finished.code(), json(finished));
        assert_eq!(code, Some(i32::from(report["ok"] != true)));
        Diagnosis(report)
    }

    fn at(&self, level: &str) -> impl Iterator<Item = &Value> {
        self.0["findings"]
            .as_array()
            .unwrap()
            .iter()
            .filter(move |finding| finding["level"] == level)
    }

    /// Asserts that exactly these checks report problems, each with a remedy. The `delay` check is ignored because it depends on the
    /// machine's load; tests check it with `says`.
    #[track_caller]
    fn fails(self, checks: &[&str]) -> Diagnosis {
        let found: BTreeSet<&str> = self
            .at("problem")
            .map(|finding| finding["check"].as_str().unwrap())
            .filter(|check| *check != "delay")
            .collect();
        assert_eq!(found, checks.iter().copied().collect(), "{:#}", self.0);
        assert!(
            self.at("problem")
                .all(|finding| finding["remedy"].is_string())
                && self.0["ok"] == self.at("problem").next().is_none()
        );
        self
    }

    #[track_caller]
    fn says(self, level: &str, words: &str) -> Diagnosis {
        assert!(
            self.at(level)
                .any(|finding| finding.to_string().contains(words)),
            "{words}: {:#}",
            self.0
        );
        self
    }
}

fn examine_under(lan: &Lan, wrapper: &[&str]) -> Diagnosis {
    Diagnosis::of(run_under(lan, HERE, wrapper, &format!("{DOCTOR} -o null")))
}

fn examine(lan: &Lan) -> Diagnosis {
    examine_under(lan, &[])
}

fn drop_at(lan: &Lan, host: usize, rule: &str) {
    lan.hosts[host].nft(&format!(
        "table inet wall {{ chain input {{ type filter hook input priority 0; {rule} drop; }}; }}"
    ));
}

#[test]
fn healthy_station_passes_only_with_its_passphrase() {
    let lan = Lan::new(3);
    lan.lock();
    examine(&lan)
        .fails(&["others"])
        .says("problem", "drops multicast");
    let _room = listener(&lan, 2, "room", "");
    examine(&lan)
        .fails(&[])
        .says("ok", "room (10.77.0.3) is reachable in both directions");
    let _studio = sender(&lan, 0, "studio", "--buffer 5s");
    let healthy = examine(&lan)
        .fails(&[])
        .says("ok", "audio packets")
        .says("ok", "jitter");
    assert!(
        healthy.0["nodes"][1]["loss_percent"] == 0.0
            && healthy.0["nodes"][0]["round_trip_ms"].as_f64() > Some(0.0),
        "{:#}",
        healthy.0["nodes"]
    );
    examine_under(&lan, &["LANRADIO_NO_KEY=1"]).fails(&["key"]);
    lan.hosts[HERE].stop_answers();
    examine(&lan).fails(&["key"]).says("problem", "firewall");
}

#[test]
fn each_firewall_fault_is_diagnosed_from_what_arrives() {
    let lan = Lan::new(2);
    let _studio = sender(&lan, 0, "studio", "--buffer 5s");
    for (host, rule, check, words) in [
        (
            HERE,
            "ip protocol udp",
            "firewall others",
            "does not receive its own multicast",
        ),
        (HERE, "udp dport 5004", "firewall", "UDP port 5004"),
        (
            HERE,
            "ip saddr 10.77.0.1 ip daddr 224.0.0.0/4",
            "multicast",
            "multicast from studio",
        ),
        (
            HERE,
            "ip daddr 10.77.0.2 ip protocol udp",
            "unicast",
            "unicast from studio",
        ),
        (
            0,
            "ip daddr 224.0.0.0/4",
            "multicast",
            "multicast to studio",
        ),
        (
            0,
            "ip daddr 10.77.0.1 ip protocol udp",
            "unicast",
            "unicast to studio",
        ),
        (
            0,
            "ip protocol udp",
            "firewall",
            "receives nothing from this computer",
        ),
        (0, "ip protocol tcp", "firewall", "TCP port"),
    ] {
        drop_at(&lan, host, rule);
        examine(&lan)
            .fails(&check.split(' ').collect::<Vec<_>>())
            .says("problem", words)
            .says("problem", "ufw allow 5004:5035");
        lan.hosts[host].nft("delete table inet wall");
    }
    drop_at(&lan, HERE, "udp dport 5004 numgen inc mod 5 0");
    examine(&lan)
        .fails(&["loss"])
        .says("problem", "audio packets");
    // Pings get their own counter. With a shared one, the timing of other datagrams would decide how many pings are lost.
    for operator in ["==", "!="] {
        let packets =
            format!("ip daddr 10.77.0.1 ip protocol udp @th,96,16 {operator} {PING_PREFIX}");
        drop_at(&lan, 0, &format!("{packets} numgen inc mod 3 0"));
    }
    let loss =
        examine(&lan).says("problem", "round-trip loss").0["nodes"][0]["loss_percent"].as_f64();
    assert!((25.0..45.0).contains(&loss.unwrap()), "{loss:?}");
}

#[test]
fn node_on_this_computer_is_no_other_computer() {
    let lan = Lan::new(2);
    let _room = listener(&lan, HERE, "kitchen", "");
    let alone = examine(&lan).fails(&["others"]);
    assert!(!alone.0.to_string().contains("reachable"), "{:#}", alone.0);
    let _bar = listener(&lan, 0, "bar", "--station Bar");
    examine(&lan).fails(&[]).says("note", "on other stations");
}

#[test]
fn whole_site_on_one_computer_is_a_note_unless_it_knows_another() {
    let lan = Lan::new(2);
    let is_whole = || examine(&lan).fails(&[]).says("note", "needs none");
    let studio = sender(&lan, HERE, "studio", "");
    examine(&lan).fails(&["others"]);
    let desk = listener(&lan, HERE, "desk", "");
    lan.run(HERE, "pause").exits(0);
    is_whole();
    examine_under(&lan, &["LANRADIO_PEER=10.77.0.1"]).fails(&["others"]);
    studio.kill();
    desk.kill();

    let folder = lan.path("music");
    fs::create_dir(&folder).unwrap();
    fs::copy(lan.path("studio.wav"), format!("{folder}/song.wav")).unwrap();
    let cafe = listener(&lan, HERE, "cafe", &format!("--library {folder}"));
    wait_until("the library", || {
        json(lan.run(HERE, "rooms --json"))["library"]["songs"] == 1
    });
    is_whole();
    cafe.kill();

    let _hall = listener(&lan, HERE, "hall", "--clock trusted");
    lan.run(HERE, "schedule add 08:00 --announce bell").exits(0);
    is_whole();
    let gym = listener(&lan, 0, "gym", "--resident");
    let gym_is_online = || {
        let site = json(lan.run(HERE, "rooms --json"));
        let gym = &site["rooms"][0];
        (gym["name"] == "gym").then(|| gym["online"] == true)
    };
    wait_until("the gym", || gym_is_online() == Some(true));
    // An edit gives both nodes the same document, in which the gym is recorded.
    lan.run(0, "site name School").exits(0);
    gym.signal(Signal::SIGTERM);
    wait_until("the gym to be offline", || gym_is_online() == Some(false));
    examine(&lan).fails(&["others"]);
}

#[test]
fn sender_whose_firewall_admits_no_connections_says_so_and_so_does_its_doctor() {
    let lan = Lan::new(2);
    drop_at(&lan, HERE, "iifname lan0 tcp flags & (syn | ack) == syn");
    let room = listener(&lan, 0, "kitchen", "");
    let office = sender(&lan, HERE, "office", "--buffer 5s");
    office.wait_stderr("cannot connect to office");
    office.wait_stderr("sudo ufw allow 5004:5035,7777/tcp");
    // Only real sockets show that the room tells a dropped connection from a slow one.
    wait_until("the room's own report", || {
        text(lan.run(HERE, "rooms --json")).contains("kitchen cannot connect to office")
    });
    let found = examine(&lan)
        .fails(&["firewall"])
        .says("problem", "open this computer's firewall");
    assert!(!found.0.to_string().contains("reachable"), "{:#}", found.0);
    assert!(!room.stderr().contains("ufw"));
}

#[test]
fn library_behind_a_firewall_is_a_problem_with_nothing_on_air() {
    let lan = Lan::new(2);
    drop_at(&lan, HERE, "iifname lan0 tcp flags & (syn | ack) == syn");
    let studio = Studio::new();
    studio.tone("song.wav", 1_000, 440.0);
    let _kitchen = listener(&lan, 0, "kitchen", "");
    let library = format!("--library {}", studio.dir.display());
    let office = listener(&lan, HERE, "office", &library);
    office.wait_stderr("kitchen cannot connect to office");
    office.wait_stderr("sudo ufw allow 5004:5035,7777/tcp");
    let site = json(lan.run(0, "rooms --json"));
    assert_eq!(site["problems"][0]["code"], "no_connection", "{site:#}");
}

#[test]
fn nodes_are_found_without_multicast_and_their_delivery_is_shown() {
    let lan = Lan::new(3);
    lan.hosts.iter().for_each(|host| filter(host, MULTICAST));
    let room = listener(&lan, 2, "room", "-v");
    examine(&lan).fails(&["multicast"]).says(
        "problem",
        "from room (10.77.0.3) does not arrive, but unicast does",
    );
    let _studio = sender(&lan, 0, "studio", "--buffer 5s");
    room.wait_stderr("by unicast");
    wait_until("the leader's list", || {
        text(lan.run(0, "status --json")).contains(r#""delivery":"unicast""#)
    });
    let found = examine(&lan)
        .fails(&["multicast"])
        .says("problem", "multicast to studio")
        .says("ok", "room (10.77.0.3) gets its sound by unicast")
        .says("note", "lanradio site separate-streams on");
    assert!(!room.stderr().contains("warning: multicast"));
    assert_eq!(found.0["nodes"][1]["delivery"], "unicast");
}

#[test]
fn multicast_in_bursts_is_found() {
    let lan = Lan::new(2);
    let _access_point = AccessPoint::start(&lan, &lan.hosts[HERE..], DTIM_3);
    let _studio = sender(&lan, 0, "studio", "");
    examine(&lan)
        .says("problem", "arrives in bursts")
        .says("problem", "DTIM");
}

#[test]
fn a_unicast_station_is_no_firewall_problem() {
    let lan = Lan::new(2);
    let _studio = sender(&lan, 0, "studio", "--buffer 5s --unicast");
    examine(&lan).fails(&[]).says("ok", "only by unicast");
}

#[test]
fn distant_node_of_another_version_is_reported_with_its_delay_and_jitter() {
    let lan = Lan::new(2);
    let (own, group) = (
        lan.hosts[0].socket(),
        lan.hosts[0].ear([239, 255, 77, 77].into(), 5_006),
    );
    own.set_nonblocking(true).unwrap();
    let found = std::thread::scope(|scope| {
        let doctor = scope.spawn(|| examine(&lan));
        let mut due = Vec::new();
        let mut buffer = [0; 64];
        let mut delays_ms = [150, 210].into_iter().cycle();
        while !doctor.is_finished() {
            for (socket, is_own) in [(&own, true), (&group, false)] {
                if let Ok((length, from)) = socket.recv_from(&mut buffer)
                    && let Ok(Message::Ping(ping)) = Message::parse(&buffer[..length])
                {
                    let delay_ms = if is_own { delays_ms.next().unwrap() } else { 0 };
                    due.push((
                        Instant::now() + Duration::from_millis(delay_ms),
                        from,
                        ping.number,
                    ));
                }
            }
            for (_, to, number) in due.extract_if(.., |(at, ..)| *at <= Instant::now()) {
                let pong = Pong {
                    number,
                    name: "far".into(),
                    version: "9.9.9".into(),
                    wall_s: 0,
                    http_port: 0,
                    listens: false,
                };
                for to in [to, group.local_addr().unwrap()] {
                    own.send_to(&Message::Pong(pong.clone()).to_bytes(), to)
                        .unwrap();
                }
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        doctor.join().unwrap()
    });
    let found = found
        .fails(&["version"])
        .says("problem", "--buffer")
        .says("problem", "9.9.9");
    let [delay, jitter] =
        ["round_trip_ms", "jitter_ms"].map(|field| found.0["nodes"][0][field].as_f64().unwrap());
    // Load only adds to the delays of 150 and 210 ms. The upper bounds catch a wrong unit.
    assert!(
        (150.0..1_500.0).contains(&delay) && (6.0..600.0).contains(&jitter),
        "{delay} {jitter}"
    );
}

#[test]
fn interfaces_and_the_membership_are_explained() {
    let lan = Lan::new(2);
    let _room = listener(&lan, 0, "room", "");
    let here = &lan.hosts[HERE];
    let unchosen = ["LANRADIO_INTERFACE="];
    let ip = |words: &str| ip_inside(&here.namespace, &words.split(' ').collect::<Vec<_>>());
    ip("link add docker0 type veth peer name wlan0");
    ip("addr add 10.78.0.2/24 dev wlan0");
    ip("link set wlan0 up");
    examine_under(&lan, &unchosen)
        .fails(&[])
        .says("ok", "docker0 is not used: leads to containers")
        .says("note", "--interface wlan0");
    examine_under(&lan, &["LANRADIO_INTERFACE=eth9"])
        .fails(&["interface"])
        .says("problem", "eth9");
    examine_under(&lan, &["LANRADIO_INTERFACE=wlan0"]).says("problem", "no carrier");
    ip("link del wlan0");
    ip("link set lan0 down");
    examine(&lan)
        .fails(&["interface"])
        .says("problem", "switched off");
    examine_under(&lan, &unchosen)
        .fails(&["interface"])
        .says("problem", "there is no network");
    testkit::run(
        inside(&here.namespace, "sh")
            .args(["-c", "echo 0 > /proc/sys/net/ipv4/igmp_max_memberships"]),
    );
    examine_under(&lan, &["LANRADIO_INTERFACE=lo"])
        .fails(&["membership"])
        .says("problem", "igmp_max_memberships");
}

#[test]
fn querier_is_detected_and_missing_privileges_are_reported() {
    const AS_USER: [&str; 2] = ["setpriv", "--bounding-set=-net_admin,-net_raw"];
    let lan = Lan::new(2);
    examine(&lan)
        .says("note", "no querier")
        .says("ok", "buffers are 4096 KiB");
    // Older kernels hide `rmem_max` in a network namespace, so a socket finds the limit. Linux reports twice the size that it grants.
    let socket = socket2::Socket::from(lan.hosts[0].socket());
    socket.set_recv_buffer_size(4 << 20).unwrap();
    let most = socket.recv_buffer_size().unwrap() / 2;
    let limited = examine_under(&lan, &AS_USER)
        .fails(&["others"])
        .says("note", "needs root");
    if most < 4 << 20 {
        limited.says("note", &format!("{} KiB instead of 4096", most >> 10));
    }
    let bridge = |words: &str| {
        ip_inside(
            &lan.switch,
            &format!("link set sw type bridge {words}")
                .split(' ')
                .collect::<Vec<_>>(),
        )
    };
    bridge("mcast_igmp_version 3 mcast_query_interval 100 mcast_startup_query_interval 100");
    bridge("mcast_snooping 1");
    bridge("mcast_querier 1");
    examine(&lan).says("ok", "there is a querier");
    bridge("mcast_igmp_version 2");
    examine_under(&lan, &AS_USER).says("ok", "there is a querier");
}

#[test]
fn a_full_disk_is_found() {
    let lan = Lan::new(2);
    let fill = r#"d=$0.d; mkdir $d && mount -t tmpfs -o size=4k none $d && echo full > $d/file && TMPDIR=$d XDG_STATE_HOME=$d exec "$@""#;
    fs::write(lan.path("fill"), fill).unwrap();
    let found = examine_under(&lan, &[&OWN_MOUNTS[..], &[&lan.path("fill")]].concat());
    found
        .fails(&["disk", "others"])
        .says("problem", "songs cannot be uploaded")
        .says("problem", "cannot be saved");
}

#[test]
fn a_sound_device_that_is_mute_hangs_or_is_missing_is_found() {
    let (studio, mut server) = (Studio::new(), Server::start());
    let examine = |server: &Server, more: &str| {
        Diagnosis::of(crate::sound::start(&studio, server, 1, &format!("{DOCTOR} {more}")).finish())
    };
    examine(&server, "").fails(&[]).says("ok", "48000 Hz");
    examine(&server, "-o attic")
        .fails(&["sound"])
        .says("problem", "attic");
    server.control("set-sink-volume lr 5%");
    examine(&server, "")
        .fails(&["sound"])
        .says("problem", "very low");
    server.control("set-sink-mute lr 1");
    examine(&server, "")
        .fails(&["sound"])
        .says("problem", "is muted");
    server.signal(Signal::SIGSTOP);
    examine(&server, "")
        .fails(&["sound"])
        .says("problem", "does not respond");
    server.kill();
    crate::sound::start(&studio, &server, 1, "listen --volume 0 --timeout 1s")
        .finish()
        .exits(3);
    examine(&server, "")
        .fails(&["sound"])
        .says("problem", "plug it in")
        .says("problem", "muted in lanradio");
}

#[test]
fn a_sound_card_that_is_busy_stuck_or_has_another_rate_is_found() {
    let studio = Studio::new();
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lan/friends/card.c");
    let plugin = studio.path("card.so");
    testkit::run(
        Command::new("cc")
            .args(["-shared", "-fPIC", "-DPIC", source, "-lasound", "-o"])
            .arg(&plugin),
    );
    fs::write(
        studio.path("asound.conf"),
        format!("pcm_type.card.lib {plugin:?}\npcm.default.type card\n"),
    )
    .unwrap();
    let home = studio.dir.to_str().unwrap();
    let env = [
        ("ALSA_CONFIG_PATH", "./asound.conf"),
        ("XDG_STATE_HOME", home),
        ("CARD_BUSY", "1"),
    ];
    let examine = |env| Diagnosis::of(studio.start_with(env, DOCTOR).finish());
    examine(&env[..2]).fails(&[]).says("note", "44100 Hz");
    let stuck = [env[0], env[1], ("CARD_STUCK", "1")];
    examine(&stuck)
        .fails(&["sound"])
        .says("problem", "does not respond");
    examine(&env)
        .fails(&["sound"])
        .says("problem", "in use by another program");
    let _room = studio.listener("listen -o null");
    examine(&env).says("note", "may be `lanradio listen`");
}
