//! One station with nodes of all systems, which take over from each other and play the same samples.

use nix::sys::signal::Signal;
use testkit::capture::{self, Capture};
use testkit::{Lan, Process, music, reference, wait_until, wav};

use super::{start, wait_sound};

const SECONDS: usize = 45;

/// The first of `systems` sends, the others stand by, and all but the last are killed in turn. One more listener has no copy.
fn kill_in_turn(systems: &[&str]) {
    let lan = Lan::new(systems.len() + 1);
    music::piece(48_000, 2, SECONDS as f64).save(&lan.dir.join("song.wav"), &[]);
    let capture = Capture::start(&lan);
    let run = |host: usize, line: &str| {
        let arguments: Vec<_> = line.split(' ').collect();
        match systems[host] {
            "amd64" => lan.start_with(host, &format!("amd64-{host}"), &arguments, |command| {
                _ = command.current_dir(&lan.dir)
            }),
            system => start(&lan, (system, host), &arguments, |_| {}),
        }
    };
    let listen = |host| {
        run(
            host,
            &format!("listen --once -o {host}.wav --priority=-{host}"),
        )
    };
    let mut nodes: Vec<_> = (1..systems.len()).map(listen).collect();
    nodes.iter().for_each(Process::wait_joined);
    let plain = lan.listen(systems.len(), "plain", &["--once", "--no-standby"]);
    nodes.insert(0, run(0, "send --buffer 2s song.wav"));
    wait_until("whole copies", || nodes[1..].iter().all(Process::has_copy));
    for heir in 1..nodes.len() {
        wait_sound(&lan.wav("plain"), 5);
        nodes[heir - 1].signal(Signal::SIGKILL);
        nodes[heir].wait_event("took_over");
    }
    plain.wait_for_code(0);
    nodes.last().unwrap().wait_for_code(0);

    let sent = reference::decode(&capture::first_copies(capture::media(&capture.stop())));
    assert_eq!(sent.len(), reference::frames_of(SECONDS * 48_000));
    reference::assert_same(&wav::read_blocks(&lan.wav("plain")), &sent, "plain");
    let sound = |name: &str| std::fs::read(lan.wav(name)).unwrap().split_off(44);
    let whole = sound("plain");
    for (host, system) in systems.iter().enumerate().skip(1) {
        let heard = sound(&host.to_string());
        let least = if host + 1 == systems.len() {
            whole.len()
        } else {
            9 * 192_000
        };
        assert!(
            heard.len() >= least,
            "{system} has heard {} bytes",
            heard.len()
        );
        let different = heard.iter().zip(&whole).filter(|(a, b)| a != b).count();
        assert_eq!(different, 0, "bytes of {} at {system}", heard.len());
    }
}

#[test]
#[ignore = "run by make release-check"]
fn linux_and_raspberry_pis_take_over_from_windows_and_from_each_other() {
    kill_in_turn(&["windows", "amd64", "arm64", "armhf", "amd64"]);
}

#[test]
#[ignore = "run by make release-check"]
fn windows_takes_over_from_linux() {
    kill_in_turn(&["amd64", "windows"]);
}
