//! Multicast faults of Wi-Fi access points: blocking, loss, and delivery in bursts. Unicast and broadcast pass throughout.

use std::os::fd::AsRawFd as _;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use nix::sys::socket::{self, MsgFlags};

use crate::capture::open_tap;
use crate::environment::run;
use crate::net::{Host, Lan, enter, inside};

/// How long an access point holds multicast back at DTIM 3: three beacon intervals.
pub const DTIM_3: Duration = Duration::from_micros(3 * 102_400);

const ETHERNET_HEADER_BYTES: usize = 14;

impl Host {
    /// Drops all incoming multicast UDP, on any port. [`Host::let_group_in`] undoes it.
    pub fn block_multicast(&self) {
        self.drop_group("1-65535");
    }

    /// Like [`Host::start_loss`], for multicast on any port.
    pub fn start_multicast_loss(&self, per_mille: u32) {
        self.lose("ip daddr 224.0.0.0/4 meta l4proto udp", per_mille);
    }
}

/// An access point that holds IPv4 multicast for its clients back, and delivers it in bursts. It stops delivering when it is dropped.
pub struct AccessPoint {
    stop: Sender<()>,
    thread: Option<JoinHandle<()>>,
}

impl AccessPoint {
    /// Stops the switch from forwarding multicast to `clients`, and relays it to them once per `period`.
    pub fn start(lan: &Lan, clients: &[Host], period: Duration) -> AccessPoint {
        let ports: Vec<_> = clients.iter().map(|host| host.port.as_str()).collect();
        let rules = format!(
            "add table bridge held; add chain bridge held forward {{ type filter hook forward priority 0; }}; \
             add rule bridge held forward oifname {{ {} }} ip daddr 224.0.0.0/4 ip protocol udp drop",
            ports.join(", ")
        );
        run(inside(&lan.switch, "nft").arg(rules));
        let tap = |name: String| enter(&lan.switch, move || open_tap(&name));
        let switch = tap("sw".into());
        // A frame that is written to a port does not pass the switch's filter.
        let clients: Vec<_> = clients
            .iter()
            .map(|host| (host.ip.octets(), tap(host.port.clone())))
            .collect();
        let (stop, stopped) = channel();
        let thread = std::thread::spawn(move || {
            let mut buffer = [0; 2_048];
            while stopped.recv_timeout(period) == Err(RecvTimeoutError::Timeout) {
                while let Ok(length) =
                    socket::recv(switch.as_raw_fd(), &mut buffer, MsgFlags::MSG_DONTWAIT)
                {
                    let frame = &mut buffer[..length];
                    let Some(source) = prepare_multicast(frame) else {
                        continue;
                    };
                    for (_, port) in clients.iter().filter(|(ip, _)| *ip != source) {
                        port.send(frame).unwrap();
                    }
                }
            }
        });
        AccessPoint {
            stop,
            thread: Some(thread),
        }
    }
}

impl Drop for AccessPoint {
    fn drop(&mut self) {
        let _ = self.stop.send(());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Returns the source address if the frame is IPv4 multicast UDP. It also clears the UDP checksum, which virtual interfaces leave unfinished.
fn prepare_multicast(frame: &mut [u8]) -> Option<[u8; 4]> {
    let (ethernet, ip) = frame.split_at_mut_checked(ETHERNET_HEADER_BYTES)?;
    if !ethernet.starts_with(&[0x01, 0x00, 0x5e]) || *ip.get(9)? != 17 {
        return None;
    }
    let udp = usize::from(ip[0] & 15) * 4;
    ip.get_mut(udp + 6..udp + 8)?.fill(0);
    ip[12..16].try_into().ok()
}
