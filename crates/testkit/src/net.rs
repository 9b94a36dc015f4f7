//! A virtual local network for one test.
//!
//! Each host is a network namespace, and the switch is a bridge in another one. Their names contain the id of the test process and a
//! random number. Dropping a [`Lan`], even in a panic, removes exactly what it created, and a later run removes what a killed one left.

use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Once;

use nix::sched::{CloneFlags, setns};

use crate::environment::{remove_folder, require, require_root, run, scratch_folder};
use crate::machine_id::{MachineId, release_mounts, share_mounts};
use crate::process::Process;
use crate::seed;
use crate::wait::wait_until;

/// The clocks of hosts differ by up to a million seconds, so a program that compares them directly fails.
const CLOCK_OFFSETS_S: [u32; 5] = [1_000, 999_983, 47_111, 333_333, 700_001];

/// Whether every network has a passphrase (`LANRADIO_LOCKED=1`), so that any test also exercises authentication.
pub fn is_always_locked() -> bool {
    std::env::var_os("LANRADIO_LOCKED").is_some()
}

/// One host: a namespace with the interface `lan0`, and a machine id of its own.
#[derive(Debug, Clone)]
pub struct Host {
    /// The name of its network namespace.
    pub namespace: String,
    /// The name of its port on the switch.
    pub port: String,
    /// The name of the switch's namespace.
    pub switch: String,
    /// Its IPv4 address on `lan0`.
    pub ip: Ipv4Addr,
    /// The folder of its settings and key file, which all hosts of the network share.
    pub settings: PathBuf,
    /// How far its monotonic clock is ahead of the machine's, in seconds.
    pub clock_offset_s: u32,
    pub(crate) machine_id: MachineId,
}

/// A switch and its hosts. Dropping it removes them.
#[derive(Debug)]
pub struct Lan {
    /// The hosts, in the order asked for.
    pub hosts: Vec<Host>,
    /// A folder for this test's files. Running processes see new mounts only in here.
    pub dir: PathBuf,
    /// The namespace of the bridge `sw`.
    pub switch: String,
}

impl Lan {
    /// Creates a network of `count` hosts. Panics without root.
    #[track_caller]
    pub fn new(count: usize) -> Lan {
        require_root("network and time namespaces");
        for program in ["ip", "mount", "nft", "nsenter", "unshare"] {
            require(program);
        }
        static CLEAN_UP: Once = Once::new();
        CLEAN_UP.call_once(remove_leftovers);

        let name = format!("lr-{}-{:08x}", std::process::id(), seed::fresh() as u32);
        let dir = scratch_folder().join(&name);
        fs::create_dir_all(&dir).unwrap();
        let mut lan = Lan {
            hosts: Vec::new(),
            dir,
            switch: format!("{name}-switch"),
        };
        if is_always_locked() {
            lan.lock();
        }
        lan.make_switch();
        share_mounts(&lan.dir);
        for index in 0..count {
            lan.plug_in(&name, index);
        }
        lan
    }

    /// Gives a shared passphrase to all nodes that are started afterwards.
    pub fn lock(&self) {
        fs::write(
            self.dir.join("lanradio.key"),
            "six words that all hosts know\n",
        )
        .unwrap();
    }

    fn make_switch(&self) {
        let switch = &self.switch;
        ip(&["netns", "add", switch]);
        no_address_detection(switch);
        // With snooping, the bridge would prune groups that nobody queries. A plain switch floods them.
        ip_inside(
            switch,
            &[
                "link",
                "add",
                "sw",
                "type",
                "bridge",
                "mcast_snooping",
                "0",
                "stp_state",
                "0",
            ],
        );
        ip_inside(switch, &["link", "set", "sw", "up"]);
    }

    fn plug_in(&mut self, name: &str, index: usize) {
        let last_byte = u8::try_from(index + 1).unwrap();
        let host = Host {
            namespace: format!("{name}-{index}"),
            port: format!("p{index}"),
            switch: self.switch.clone(),
            settings: self.dir.clone(),
            ip: Ipv4Addr::new(10, 77, 0, last_byte),
            clock_offset_s: CLOCK_OFFSETS_S[index % CLOCK_OFFSETS_S.len()],
            machine_id: MachineId::create(self.dir.join(format!(".machines/{index}"))),
        };
        // Registered first, so that it is removed even if a step below fails.
        self.hosts.push(host.clone());
        let space = host.namespace.as_str();
        ip(&["netns", "add", space]);
        no_address_detection(space);
        ip_inside(space, &["link", "set", "lo", "up"]);
        host.plug_in();
    }

    /// Waits until the first host and the others receive each other's packets. A new link drops the first ones.
    pub fn wait_links(&self) {
        const GROUP: (Ipv4Addr, u16) = (Ipv4Addr::new(239, 255, 77, 77), 5_100);
        let hear = |from: &Host, to: &Host| {
            let (socket, ear) = (from.socket(), to.ear(GROUP.0, GROUP.1));
            wait_until("a link", || {
                socket.send_to(b"ping", GROUP).unwrap();
                ear.recv(&mut [0; 4]).is_ok()
            });
        };
        for other in &self.hosts[1..] {
            hear(&self.hosts[0], other);
            hear(other, &self.hosts[0]);
        }
    }

    /// Turns on IGMP and MLD snooping, so that the switch forwards a group only to its members. The switch is the querier, but
    /// practically never asks. The version of its queries decides which version the hosts use.
    pub fn snoop(&self, igmp_version: u8) {
        let (igmp, mld) = (igmp_version.to_string(), (igmp_version - 1).to_string());
        let bridge = ["link", "set", "sw", "type", "bridge"];
        let options = [
            ["mcast_igmp_version", &igmp],
            ["mcast_mld_version", &mld],
            ["mcast_query_interval", "360000"],
            ["mcast_startup_query_interval", "360000"],
            // The switch floods for as long as answers may take.
            ["mcast_query_response_interval", "100"],
            ["mcast_snooping", "1"],
            ["mcast_querier", "1"],
        ];
        for option in options {
            ip_inside(&self.switch, &[&bridge[..], &option[..]].concat());
        }
        // Wait until the switch stops flooding. It floods membership reports too, and a host that hears another's report suppresses its
        // own.
        std::thread::sleep(std::time::Duration::from_millis(1_300));
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        for space in self
            .hosts
            .iter()
            .map(|host| &host.namespace)
            .chain([&self.switch])
        {
            remove_namespace(space);
        }
        release_mounts(&self.dir);
        remove_folder(&self.dir);
    }
}

impl Host {
    /// Gives the host the machine id of `original`, as a copy of its SD card would.
    pub fn copy_machine_id(&self, original: &Host) {
        self.machine_id.copy_from(&original.machine_id);
    }

    /// Gives the host its interface `lan0`, with a cable to the switch.
    pub fn plug_in(&self) {
        let (space, switch) = (self.namespace.as_str(), self.switch.as_str());
        ip(&[
            "link", "add", "lan0", "netns", space, "type", "veth", "peer", "name", &self.port,
            "netns", switch,
        ]);
        ip_inside(
            space,
            &["addr", "add", &format!("{}/24", self.ip), "dev", "lan0"],
        );
        let ipv6 = format!("fd77::{}/64", self.ip.octets()[3]);
        ip_inside(space, &["addr", "add", &ipv6, "dev", "lan0", "nodad"]);
        ip_inside(space, &["link", "set", "lan0", "up"]);
        ip_inside(space, &["route", "add", "224.0.0.0/4", "dev", "lan0"]);
        ip_inside(switch, &["link", "set", &self.port, "master", "sw"]);
        ip_inside(switch, &["link", "set", &self.port, "up"]);
    }

    /// Removes the interface `lan0` as if its adapter was pulled out.
    pub fn pull_out(&self) {
        ip_inside(&self.namespace, &["link", "del", "lan0"]);
    }

    /// Gives the host another IPv4 address in place of its own.
    pub fn move_to(&mut self, address: Ipv4Addr) {
        let before = std::mem::replace(&mut self.ip, address);
        // One process makes all changes, so that the host is without an address only for an instant.
        let script = format!(
            "addr del {before}/24 dev lan0\naddr add {address}/24 dev lan0\nroute replace 224.0.0.0/4 dev lan0\n"
        );
        self.run_script("ip", &["-batch", "-"], &script);
    }

    /// Drops incoming multicast on these ports. Unicast still arrives.
    pub fn drop_group(&self, ports: &str) {
        self.nft(&format!(
            "table inet deaf {{
                chain input {{
                    type filter hook input priority -2
                    iifname \"lan0\" ip daddr 224.0.0.0/4 udp dport {{ {ports} }} drop
                }}
            }}"
        ));
    }

    /// Undoes [`Host::drop_group`].
    pub fn let_group_in(&self) {
        self.nft("delete table inet deaf");
    }

    /// Makes this host report a join only once. By default it repeats the report within ten seconds.
    pub fn report_once(&self) {
        let script = "echo 1 > /proc/sys/net/ipv4/igmp_qrv";
        run(inside(&self.namespace, "sh").args(["-c", script]));
    }

    /// Makes the switch forget this host's membership of the group.
    pub fn be_forgotten(&self, group: &str) {
        let command = ["mdb", "del", "dev", "sw", "port", &self.port, "grp", group];
        run(inside(&self.switch, "bridge").args(command));
    }

    /// Whether the switch lists this host as a member of the group.
    pub fn is_known(&self, group: &str) -> bool {
        let listing = run(inside(&self.switch, "bridge").args(["mdb", "show", "dev", "sw"]));
        let text = String::from_utf8(listing.stdout).unwrap();
        let entry = format!("port {} grp {group} ", self.port);
        text.lines().any(|line| line.contains(&entry))
    }

    /// Unplugs the cable. The host loses its carrier, but keeps its addresses and memberships.
    pub fn cut_cable(&self) {
        ip_inside(&self.switch, &["link", "set", &self.port, "down"]);
    }

    /// Plugs the cable in again.
    pub fn mend_cable(&self) {
        ip_inside(&self.switch, &["link", "set", &self.port, "up"]);
    }

    /// Drops `per_mille` of the incoming media packets (port 5004), chosen by the test's [`seed`].
    pub fn start_loss(&self, per_mille: u32) {
        self.lose("udp dport 5004", per_mille);
    }

    /// Like [`Host::start_loss`], for all UDP: media, reports and control.
    pub fn start_loss_of_all(&self, per_mille: u32) {
        self.lose("meta l4proto udp", per_mille);
    }

    pub(crate) fn lose(&self, what: &str, per_mille: u32) {
        // nft's own random numbers cannot be seeded, so it counts packets and drops those at positions that we draw.
        const PERIOD: u32 = 10_000;
        let mut rng = seed::rng();
        let drawn = (0..PERIOD - 1).filter(|_| rng.below(1_000) < per_mille as usize);
        // The last position is always included, because nft refuses an empty set.
        let positions: Vec<_> = drawn.chain([PERIOD - 1]).map(|at| at.to_string()).collect();
        let positions = positions.join(", ");
        self.nft(&format!(
            "table inet loss {{
                chain lottery {{
                    numgen inc mod {PERIOD} {{ {positions} }} counter drop
                }}
                chain input {{
                    type filter hook input priority 0
                    iifname \"lan0\" {what} jump lottery
                }}
            }}"
        ));
    }

    /// Drops all incoming unicast UDP, so that this host's requests get no answer.
    pub fn stop_answers(&self) {
        self.nft(&format!(
            "table ip unanswered {{
                chain input {{
                    type filter hook input priority -1
                    iifname \"lan0\" ip daddr {} meta l4proto udp drop
                }}
            }}",
            self.ip
        ));
    }

    /// Drops all incoming IPv4 packets from `others`. For a full partition, call it on both sides.
    pub fn part_from<'a>(&self, others: impl IntoIterator<Item = &'a Host>) {
        let addresses: Vec<_> = others.into_iter().map(|host| host.ip.to_string()).collect();
        self.nft(&format!(
            "table ip parted {{
                chain input {{
                    type filter hook input priority -1
                    iifname \"lan0\" ip saddr {{ {} }} drop
                }}
            }}",
            addresses.join(", ")
        ));
    }

    /// Undoes [`Host::part_from`].
    pub fn join_again(&self) {
        self.nft("delete table ip parted");
    }

    /// Ends the loss and returns how many packets the kernel dropped.
    pub fn stop_loss(&self) -> usize {
        // Only the jump is removed. The rule and its counter stay, so no drop is missed.
        self.nft("flush chain inet loss input");
        self.lost()
    }

    /// How many packets the kernel has dropped since the loss began.
    pub fn lost(&self) -> usize {
        let mut list = inside(&self.namespace, "nft");
        let listing = run(list.args(["list", "chain", "inet", "loss", "lottery"]));
        let text = String::from_utf8(listing.stdout).unwrap();
        let mut words = text
            .split_whitespace()
            .skip_while(|word| *word != "packets");
        let count = words.nth(1).and_then(|word| word.parse().ok());
        count.unwrap_or_else(|| panic!("no packet count in {text}"))
    }

    /// Feeds `script` to `nft` on this host.
    pub fn nft(&self, script: &str) {
        self.run_script("nft", &["-f", "-"], script);
    }

    fn run_script(&self, program: &str, arguments: &[&str], script: &str) {
        let mut command = inside(&self.namespace, program);
        command.args(arguments).stdin(Stdio::piped());
        let mut process = Process::spawn_piped(command);
        process.feed(script.into());
        process.wait_for_code(0);
    }

    /// Runs `make` in this host's network namespace. Sockets created there stay in that namespace.
    pub fn enter<T: Send + 'static>(&self, make: impl FnOnce() -> T + Send + 'static) -> T {
        enter(&self.namespace, make)
    }

    /// A UDP socket of this host that sends multicast out of `lan0`.
    pub fn socket(&self) -> UdpSocket {
        let ip = self.ip;
        self.enter(move || {
            let socket = UdpSocket::bind((ip, 0)).unwrap();
            socket2::SockRef::from(&socket)
                .set_multicast_if_v4(&ip)
                .unwrap();
            socket
        })
    }

    /// A non-blocking member of the group on this host. It receives exactly what passes this host's firewall.
    pub fn ear(&self, group: Ipv4Addr, port: u16) -> UdpSocket {
        use socket2::{Domain, Protocol, Socket, Type};
        let ip = self.ip;
        self.enter(move || {
            let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP)).unwrap();
            socket.set_reuse_address(true).unwrap();
            nix::sys::socket::setsockopt(
                &socket,
                nix::sys::socket::sockopt::RcvBufForce,
                &(16 << 20),
            )
            .unwrap();
            let address = std::net::SocketAddr::from((group, port));
            socket.bind(&address.into()).unwrap();
            socket.join_multicast_v4(&group, &ip).unwrap();
            socket.set_nonblocking(true).unwrap();
            socket.into()
        })
    }
}

/// Runs `make` in a thread that moved into the network namespace `space`.
pub fn enter<T: Send + 'static>(space: &str, make: impl FnOnce() -> T + Send + 'static) -> T {
    let path = Path::new("/run/netns").join(space);
    let inside = std::thread::spawn(move || {
        let file = fs::File::open(&path).unwrap();
        setns(&file, CloneFlags::CLONE_NEWNET).unwrap();
        make()
    });
    inside.join().unwrap()
}

/// A command that will run in the network of namespace `space`. (`ip netns exec` also changes mounts, which it cannot in a chroot.)
pub fn inside(space: &str, program: &str) -> Command {
    let mut command = Command::new("nsenter");
    command
        .arg(format!("--net=/run/netns/{space}"))
        .args(["--", program]);
    command
}

/// Removes the networks of test processes that were killed and could not clean up.
///
/// Other test processes may be running. A name is never used twice, so a namespace whose owner is dead stays unused, and two processes
/// that remove it at once do no harm.
fn remove_leftovers() {
    let Ok(spaces) = fs::read_dir("/run/netns") else {
        return;
    };
    for space in spaces.flatten() {
        let name = space.file_name().to_string_lossy().into_owned();
        if let ["lr", owner, token, _] = name.split('-').collect::<Vec<_>>()[..]
            && owner.parse::<u32>().is_ok()
            && token.len() == 8
            && !Path::new("/proc").join(owner).exists()
        {
            remove_namespace(&name);
            let folder = scratch_folder().join(format!("lr-{owner}-{token}"));
            release_mounts(&folder);
            remove_folder(&folder);
        }
    }
}

/// Kills the processes in one of our namespaces, by their ids, and removes it.
fn remove_namespace(space: &str) {
    let Ok(output) = Command::new("ip").args(["netns", "pids", space]).output() else {
        return;
    };
    for pid in String::from_utf8_lossy(&output.stdout).split_whitespace() {
        // A thread of this process may be in the namespace briefly, so this process must be spared.
        if let Ok(pid) = pid.parse::<i32>()
            && pid != std::process::id().cast_signed()
        {
            let _ =
                nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::SIGKILL);
        }
    }
    let _ = Command::new("ip")
        .args(["netns", "del", space])
        .stderr(Stdio::null())
        .status();
}

/// Turns off duplicate address detection, so that IPv6 addresses are usable at once.
fn no_address_detection(space: &str) {
    let script = "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad";
    run(inside(space, "sh").args(["-c", script]));
}

/// Runs `ip` outside the namespaces.
pub fn ip(arguments: &[&str]) {
    run(Command::new("ip").args(arguments));
}

/// Runs `ip` in the network of namespace `space`. (`ip -n` fails in a chroot like `ip netns exec`, see [`inside`].)
pub fn ip_inside(space: &str, arguments: &[&str]) {
    run(inside(space, "ip").args(arguments));
}
