//! `bridge` between two networks that have no route to each other, with a second bridge that would make a loop.

use std::net::Ipv4Addr;

use nix::sys::signal::Signal;
use testkit::capture::{Capture, media_from};
use testkit::wav::read_blocks;
use testkit::{Lan, Process, ip_inside, wait_until};

use crate::sources::signal::{assert_unbroken, rising};

/// Gives a host of `near` a second cable, to `far`, and starts a bridge there.
fn bridge(near: &Lan, host: usize, far: &Lan) -> Process {
    let ip = |space, line: &str| ip_inside(space, &line.split(' ').collect::<Vec<_>>());
    let space = &near.hosts[host].namespace;
    ip(
        space,
        &format!(
            "link add lan1 up type veth peer name b{host} netns {}",
            far.switch
        ),
    );
    ip(space, &format!("addr add 10.78.0.{host}/24 dev lan1"));
    ip(&far.switch, &format!("link set b{host} master sw up"));
    near.start(
        host,
        &format!("bridge{host}"),
        &["bridge", "239.255.77.77:5004", "--to", "lan1"],
    )
}

fn carries_repairs_and_outlives_sender_and_bridge(is_locked: bool) {
    let near = Lan::new(4);
    let mut far = Lan::new(1);
    if is_locked {
        near.lock();
        far.lock();
    }
    far.hosts[0].move_to(Ipv4Addr::new(10, 78, 0, 9));
    rising(&near.dir.join("music.wav"), 60);
    let capture = Capture::start(&near);
    let standby = near.listen(1, "standby", &[]);
    let bridges = [2, 3].map(|host| bridge(&near, host, &far));
    let sender = near.start(
        0,
        "sender",
        &["send", &near.path("music.wav"), "--buffer", "2s"],
    );
    wait_until("one bridge gives way", || {
        standby.has_copy() && bridges[1].stderr().contains("standing by")
    });
    let room = far.listen(0, "room", &[]);
    room.wait_event("tuned_in");
    far.hosts[0].start_loss(100);
    let hear = |seconds| room.wait_nth_event("stats", room.events_named("stats").len() + seconds);
    hear(2);
    sender.signal(Signal::SIGKILL);
    hear(3);
    bridges[0].signal(Signal::SIGKILL);
    let last = hear(5);
    room.signal(Signal::SIGINT);
    room.wait_for_code(0);

    assert_unbroken(read_blocks(&far.wav("room")).as_flattened(), 8.5);
    assert!(
        room.last_stat("repaired") > 10
            && room.last_stat("duplicate") < 60
            && last["concealed"] == 0
            && last["sync_us"].is_number(),
        "{last}"
    );
    assert!(room.events_named("took_over").is_empty());
    rising(&far.dir.join("voice.wav"), 1);
    let voice = far.start(0, "voice", &["announce", &far.path("voice.wav")]);
    voice.wait_for_code(1);
    assert!(
        voice
            .stderr()
            .contains("through a bridge, for listening only")
    );
    let packets = capture.stop();
    assert!(
        near.hosts[2..]
            .iter()
            .all(|host| media_from(&packets, host.ip).is_empty()),
        "nothing comes back"
    );
}

#[test]
fn open_station_crosses_the_bridge() {
    carries_repairs_and_outlives_sender_and_bridge(false);
}

#[test]
fn station_with_a_passphrase_crosses_the_bridge() {
    carries_repairs_and_outlives_sender_and_bridge(true);
}
