//! The signs of life for systemd's watchdog, received on a socket of the test's own.

use std::fs;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::Path;
use std::time::Duration;

use testkit::{Process, Studio};

/// A timeout of 2 s asks for a sign of life every 100 ms.
const TIMEOUT: (&str, &str) = ("WATCHDOG_USEC", "2000000");

/// The service manager's side of `NOTIFY_SOCKET`.
struct Manager {
    socket: UnixDatagram,
    address: String,
}

impl Manager {
    fn at_path(studio: &Studio) -> Manager {
        let path = studio.path("notify");
        Manager {
            socket: UnixDatagram::bind(&path).unwrap(),
            address: path.to_str().unwrap().into(),
        }
    }

    fn with_abstract_name(studio: &Studio) -> Manager {
        let name = format!("lanradio-test-{}", studio.group());
        let address = SocketAddr::from_abstract_name(&name).unwrap();
        Manager {
            socket: UnixDatagram::bind_addr(&address).unwrap(),
            address: format!("@{name}"),
        }
    }

    fn start(&self, studio: &Studio, line: &str) -> Process {
        studio.start_with(&[("NOTIFY_SOCKET", &self.address), TIMEOUT], line)
    }

    /// Discards the messages that have arrived, and returns their number.
    fn drain(&self) -> usize {
        self.socket.set_nonblocking(true).unwrap();
        std::iter::from_fn(|| self.socket.recv(&mut [0; 64]).ok()).count()
    }

    /// Waits for three more signs of life.
    fn wait_fed(&self) {
        self.drain();
        self.socket.set_nonblocking(false).unwrap();
        self.socket
            .set_read_timeout(Some(Duration::from_secs(60)))
            .unwrap();
        for _ in 0..3 {
            let mut message = [0; 64];
            let len = self.socket.recv(&mut message).unwrap();
            assert_eq!(&message[..len], b"WATCHDOG=1");
        }
    }
}

/// Whether the thread that feeds the watchdog during the start is running.
fn has_feeding_thread(process: &Process) -> bool {
    let threads = fs::read_dir(format!("/proc/{}/task", process.pid())).unwrap();
    threads.flatten().any(|thread| {
        fs::read_to_string(thread.path().join("comm")).is_ok_and(|name| name == "watchdog\n")
    })
}

#[test]
#[ignore = "slow"]
fn only_the_main_loop_feeds_the_watchdog_of_a_running_node() {
    for line in ["listen --output null", "send --loop a.wav"] {
        let studio = Studio::new();
        studio.tone("a.wav", 1_000, 440.0);
        let manager = Manager::at_path(&studio);
        let node = manager.start(&studio, line);
        node.wait_stderr("running on");
        while has_feeding_thread(&node) {
            manager.wait_fed();
            assert!(
                node.age() < Duration::from_secs(60),
                "{line}: the thread would hide a hang"
            );
        }
        manager.wait_fed();
    }
}

#[test]
fn node_that_waits_for_its_network_feeds_the_watchdog() {
    let studio = Studio::new();
    let manager = Manager::with_abstract_name(&studio);
    let node = manager.start(&studio, "listen --output null --interface absent0");
    node.wait_stderr("waiting for it");
    manager.wait_fed();
}

#[test]
fn watchdog_of_another_process_is_not_fed() {
    let studio = Studio::new();
    let manager = Manager::at_path(&studio);
    let env = [
        ("NOTIFY_SOCKET", manager.address.as_str()),
        TIMEOUT,
        ("WATCHDOG_PID", "1"),
    ];
    let node = studio.start_with(&env, "listen --output null --timeout 200ms");
    node.finish().says(&["running on"]);
    assert_eq!(manager.drain(), 0);
}

#[test]
#[ignore = "slow"]
fn amplifier_program_does_not_inherit_the_watchdog() {
    let studio = Studio::new();
    studio.tone("a.wav", 500, 440.0);
    let program = studio.path("amplifier");
    fs::write(&program, "#!/bin/sh\nenv >>environment\n").unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    let manager = Manager::at_path(&studio);
    let line = format!(
        "listen --output null --once --amplifier {}",
        program.display()
    );
    let listener = manager.start(&studio, &line);
    listener.wait_stderr("running on");
    studio.run("send a.wav").exits(0);
    listener.finish().exits(0);
    let environment = fs::read_to_string(studio.path("environment")).unwrap();
    assert!(environment.contains("TERM="), "{environment}");
    assert!(!environment.contains("NOTIFY_SOCKET") && !environment.contains("WATCHDOG_"));
}

#[test]
fn units_restart_a_node_that_has_hung_for_a_minute() {
    let packaging = Path::new(env!("CARGO_MANIFEST_DIR")).join("packaging");
    for name in ["lanradio-listen", "lanradio-send@", "user/lanradio-listen"] {
        let unit = fs::read_to_string(packaging.join(format!("{name}.service"))).unwrap();
        let has = |wanted: &str| unit.lines().any(|line| line == wanted);
        assert!(has("WatchdogSec=60"), "{name}");
        assert!(has("Restart=always") || has("Restart=on-failure"), "{name}");
    }
}
