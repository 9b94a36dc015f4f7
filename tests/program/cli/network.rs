//! Who else is on the network? A witness who writes down what is on air, and somebody who heckles.

use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::mpsc::{Receiver, channel};
use std::thread;

use crate::cli::support::{PATIENCE, Studio};

/// Somebody in the audience with a notebook: every datagram of the media port.
pub(crate) struct Witness<'a> {
    studio: &'a Studio,
    notebook: Receiver<Vec<u8>>,
}

/// What tells a witness that all is over.
const CURTAIN: &[u8] = b"curtain";

impl Witness<'_> {
    pub(crate) fn of(studio: &Studio) -> Witness<'_> {
        let socket = group_socket(studio.ip, studio.port);
        let (pen, notebook) = channel();
        thread::spawn(move || {
            let mut datagram = [0; 2048];
            while let Ok(len) = socket.recv(&mut datagram) {
                if pen.send(datagram[..len].to_vec()).is_err() || datagram[..len] == *CURTAIN {
                    return;
                }
            }
        });
        Witness { studio, notebook }
    }

    /// All that was sent until now, in order.
    pub(crate) fn heard(self) -> Vec<Vec<u8>> {
        heckle(self.studio, self.studio.port, CURTAIN);
        let next = || self.notebook.recv_timeout(PATIENCE).expect("the curtain");
        std::iter::from_fn(|| Some(next()).filter(|datagram| datagram != CURTAIN)).collect()
    }

    /// How many frames a station sent, from its first to its last one: the sequence number says so, also where a stall left some out.
    pub(crate) fn frames(self) -> usize {
        let heard = self.heard();
        let number = |datagram: &Vec<u8>| u16::from_be_bytes([datagram[2], datagram[3]]);
        let [first, last] = [heard.first(), heard.last()].map(|datagram| number(datagram.unwrap()));
        usize::from(last.wrapping_sub(first)) + 1
    }
}

/// A socket that hears `ip:port` on loopback beside the others that do.
fn group_socket(ip: Ipv4Addr, port: u16) -> UdpSocket {
    use socket2::{Domain, Socket, Type};
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    socket.bind(&SocketAddrV4::new(ip, port).into()).unwrap();
    socket.join_multicast_v4(&ip, &Ipv4Addr::LOCALHOST).unwrap();
    socket.into()
}

/// Sends one datagram to a port of the studio's group, on loopback only.
pub(crate) fn heckle(studio: &Studio, port: u16, datagram: &[u8]) {
    use socket2::{Domain, Socket, Type};
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
    socket.set_multicast_if_v4(&Ipv4Addr::LOCALHOST).unwrap();
    socket.set_multicast_loop_v4(true).unwrap();
    socket
        .send_to(datagram, &SocketAddrV4::new(studio.ip, port).into())
        .unwrap();
}
