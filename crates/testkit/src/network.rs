//! Recording and injecting datagrams in a studio's group on the loopback interface.

use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::mpsc::{Receiver, channel};
use std::thread;

use crate::{Studio, TIMEOUT};

/// A recorder of every datagram on a studio's media port.
pub struct Witness<'a> {
    studio: &'a Studio,
    datagrams: Receiver<Vec<u8>>,
}

/// The datagram that ends a recording.
const END: &[u8] = b"end of test";

impl Witness<'_> {
    /// Starts recording.
    pub fn of(studio: &Studio) -> Witness<'_> {
        let socket = group_socket(studio.ip, studio.port);
        let (sender, datagrams) = channel();
        thread::spawn(move || {
            let mut datagram = [0; 2048];
            while let Ok(len) = socket.recv(&mut datagram) {
                if sender.send(datagram[..len].to_vec()).is_err() || datagram[..len] == *END {
                    return;
                }
            }
        });
        Witness { studio, datagrams }
    }

    /// Stops recording, and returns all datagrams in order.
    pub fn heard(self) -> Vec<Vec<u8>> {
        heckle(self.studio, self.studio.port, END);
        let next = || {
            self.datagrams
                .recv_timeout(TIMEOUT)
                .expect("the end marker was lost")
        };
        std::iter::from_fn(|| Some(next()).filter(|datagram| datagram != END)).collect()
    }

    /// The number of frames from the first to the last, by sequence number. It includes frames that a stalled sender skipped.
    pub fn frames(self) -> usize {
        let heard = self.heard();
        let number = |datagram: &Vec<u8>| u16::from_be_bytes([datagram[2], datagram[3]]);
        let [first, last] = [heard.first(), heard.last()].map(|datagram| number(datagram.unwrap()));
        usize::from(last.wrapping_sub(first)) + 1
    }
}

/// A socket that receives `ip:port` on loopback, sharing the port with lanradio.
fn group_socket(ip: Ipv4Addr, port: u16) -> UdpSocket {
    use socket2::{Domain, Socket, Type};
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    socket.bind(&SocketAddrV4::new(ip, port).into()).unwrap();
    socket.join_multicast_v4(&ip, &Ipv4Addr::LOCALHOST).unwrap();
    socket.into()
}

/// Sends one datagram to a port of the studio's group, on loopback only.
pub fn heckle(studio: &Studio, port: u16, datagram: &[u8]) {
    use socket2::{Domain, Socket, Type};
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
    socket.set_multicast_if_v4(&Ipv4Addr::LOCALHOST).unwrap();
    socket.set_multicast_loop_v4(true).unwrap();
    socket
        .send_to(datagram, &SocketAddrV4::new(studio.ip, port).into())
        .unwrap();
}
