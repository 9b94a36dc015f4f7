//! Tests of the virtual network itself, without lanradio.

use std::net::{Ipv4Addr, UdpSocket};
use std::process::Command;
use std::time::Duration;

use testkit::capture::Capture;
use testkit::wifi::{AccessPoint, DTIM_3};
use testkit::{Lan, Process, on, run, wait_until};

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 77, 77);

fn drain(ear: &UdpSocket) -> usize {
    let mut buffer = [0; 2048];
    std::iter::from_fn(|| ear.recv(&mut buffer).ok()).count()
}

fn send_numbers(from: &UdpSocket, count: u32) {
    send_numbers_to(5004, from, count);
}

fn send_numbers_to(port: u16, from: &UdpSocket, count: u32) {
    for number in 0..count {
        from.send_to(&number.to_be_bytes(), (GROUP, port)).unwrap();
        std::thread::sleep(Duration::from_micros(200));
    }
}

#[test]
fn each_host_has_its_own_machine_id_unless_it_is_a_clone() {
    let own = || std::fs::read("/etc/machine-id").unwrap_or_default();
    let before = own();
    let lan = Lan::new(3);
    lan.hosts[2].copy_machine_id(&lan.hosts[0]);
    let [first, second, clone, first_again] =
        [0, 1, 2, 0].map(|host| run(on(&lan.hosts[host], "cat").arg("/etc/machine-id")).stdout);
    assert_eq!(first.len(), 33);
    assert!(first != second && first != before && second != before);
    assert!(first == clone && first == first_again);
    assert_eq!(own(), before);
}

#[test]
fn process_on_a_host_keeps_its_id_and_sees_later_mounts() {
    let lan = Lan::new(1);
    let stick = lan.dir.join("stick");
    std::fs::create_dir(&stick).unwrap();
    let mut command = on(&lan.hosts[0], "sh");
    let script = r#"echo "[$$]" >&2; until [ -e "$0/song" ]; do sleep 0.05; done"#;
    command.args(["-c", script]).arg(&stick);
    let process = Process::spawn_piped(command);
    process.wait_stderr(&format!("[{}]", process.pid()));
    run(Command::new("mount")
        .args(["-t", "tmpfs", "stick"])
        .arg(&stick));
    std::fs::write(stick.join("song"), "").unwrap();
    process.wait_for_code(0);
}

#[test]
fn switch_floods_a_group_and_the_capture_sees_each_packet_once_with_the_kernels_stamp() {
    let lan = Lan::new(3);
    lan.wait_links();
    let capture = Capture::start(&lan);
    let silent = Capture::at(&lan.hosts[2]);
    let ears: Vec<_> = lan.hosts[1..]
        .iter()
        .map(|host| host.ear(GROUP, 5004))
        .collect();
    let before = std::time::SystemTime::now();
    send_numbers(&lan.hosts[0].socket(), 500);
    wait_until("the capture has all packets", || {
        capture.media_count() == 500
    });
    let packets = capture.stop();
    let ended = std::time::SystemTime::now();
    wait_until("a silent host has all packets", || {
        silent.media_count() == 500
    });
    for ear in &ears {
        assert_eq!(drain(ear), 500);
    }
    let [started_ns, ended_ns] = [before, ended].map(|time| {
        let since = time.duration_since(std::time::UNIX_EPOCH).unwrap();
        since.as_nanos() as i64
    });
    for (number, packet) in packets
        .iter()
        .filter(|packet| packet.to.port() == 5004)
        .enumerate()
    {
        assert_eq!(packet.payload, (number as u32).to_be_bytes());
        assert_eq!(packet.from.ip(), lan.hosts[0].ip);
        assert!(
            (started_ns..=ended_ns).contains(&packet.at_ns),
            "stamp of {number}"
        );
    }
    assert!(packets.is_sorted_by_key(|packet| packet.at_ns));
}

#[test]
fn loss_counter_counts_exactly_what_a_listener_of_that_host_did_not_get() {
    let lan = Lan::new(2);
    lan.wait_links();
    let ear = lan.hosts[1].ear(GROUP, 5004);
    let socket = lan.hosts[0].socket();
    lan.hosts[1].start_loss(50);
    send_numbers(&socket, 1000);
    let mut heard = 0;
    wait_until("each was heard or is counted", || {
        heard += drain(&ear);
        heard + lan.hosts[1].lost() == 1000
    });
    let dropped = lan.hosts[1].stop_loss();
    assert!(
        (10..=100).contains(&dropped),
        "{dropped} of 1000 dropped at 5 %"
    );
    assert_eq!(heard, 1000 - dropped);
    send_numbers(&socket, 100);
    wait_until("nothing is lost any more", || {
        heard += drain(&ear);
        heard == 1100 - dropped
    });
}

#[test]
fn loss_of_all_reaches_every_udp_port() {
    let lan = Lan::new(2);
    lan.wait_links();
    let ear = lan.hosts[1].ear(GROUP, 5006);
    let socket = lan.hosts[0].socket();
    lan.hosts[1].start_loss_of_all(500);
    send_numbers_to(5006, &socket, 200);
    let mut heard = 0;
    wait_until("each was heard or is counted", || {
        heard += drain(&ear);
        heard + lan.hosts[1].lost() == 200
    });
    assert!((50..=150).contains(&heard), "{heard} of 200 at 50 %");
}

#[test]
fn access_point_delivers_each_multicast_packet_once_and_only_with_a_burst() {
    let lan = Lan::new(3);
    lan.wait_links();
    let ears = [1, 2].map(|host| lan.hosts[host].ear(GROUP, 5004));
    let _never = AccessPoint::start(&lan, &lan.hosts[1..2], Duration::from_secs(3_600));
    let _often = AccessPoint::start(&lan, &lan.hosts[2..], DTIM_3);
    send_numbers(&lan.hosts[0].socket(), 100);
    let mut heard = 0;
    wait_until("a burst", || {
        heard += drain(&ears[1]);
        heard >= 100
    });
    assert_eq!([drain(&ears[0]), heard], [0, 100]);
}

#[test]
fn parted_hosts_do_not_hear_each_other_and_a_third_hears_both() {
    let lan = Lan::new(3);
    lan.wait_links();
    let ears = [0, 1, 2].map(|host| lan.hosts[host].ear(GROUP, 5004));
    let sockets = [0, 1].map(|host| lan.hosts[host].socket());
    let heard = || {
        let mut counts = [0; 3];
        for socket in &sockets {
            send_numbers(socket, 20);
        }
        // The switch forwards to the third host last.
        wait_until("the third one hears both", || {
            counts[2] += drain(&ears[2]);
            counts[2] == 40
        });
        [drain(&ears[0]), drain(&ears[1]), counts[2]]
    };
    lan.hosts[0].part_from([&lan.hosts[1]]);
    lan.hosts[1].part_from([&lan.hosts[0]]);
    // A host also hears itself, because multicast is looped back to its own members.
    assert_eq!(heard(), [20, 20, 40]);
    lan.hosts[0].join_again();
    lan.hosts[1].join_again();
    assert_eq!(heard(), [40, 40, 40]);
}

#[test]
fn cable_out_stops_everything_and_cable_in_brings_it_back_without_a_new_join() {
    let lan = Lan::new(2);
    let ear = lan.hosts[1].ear(GROUP, 5004);
    let socket = lan.hosts[0].socket();
    lan.hosts[1].cut_cable();
    send_numbers(&socket, 20);
    assert_eq!(drain(&ear), 0);
    lan.hosts[1].mend_cable();
    wait_until("packets arrive again", || {
        send_numbers(&socket, 1);
        drain(&ear) > 0
    });
}

#[test]
fn hosts_have_clocks_of_their_own_and_processes_end_with_the_network() {
    let lan = Lan::new(2);
    let uptime = |host: usize| {
        let output = on(&lan.hosts[host], "cat")
            .arg("/proc/uptime")
            .output()
            .unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        text.split('.').next().unwrap().parse::<i64>().unwrap()
    };
    let (before, other, after) = (uptime(0), uptime(1), uptime(0));
    assert!((before..=after).contains(&(other - 998_983)));
    let mut sleeper = on(&lan.hosts[0], "sleep").arg("100").spawn().unwrap();
    let sleeps = format!("/proc/{}/comm", sleeper.id());
    wait_until("sleep runs as the child itself", || {
        std::fs::read_to_string(&sleeps).unwrap() == "sleep\n"
    });
    let namespaces: Vec<_> = lan
        .hosts
        .iter()
        .map(|host| host.namespace.clone())
        .collect();
    drop(lan);
    assert!(!sleeper.wait().unwrap().success());
    let listing = Command::new("ip").args(["netns", "list"]).output().unwrap();
    let listing = String::from_utf8(listing.stdout).unwrap();
    assert!(namespaces.iter().all(|space| !listing.contains(space)));
}
