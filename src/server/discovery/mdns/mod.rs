//! Multicast DNS, through which phones and apps find this computer.
//!
//! This file has the sockets and the task on the servers' thread. The rules are in `responder` for the computer's own names, and in `alias`
//! for those of its site.

mod alias;
mod names;
mod probing;
mod responder;

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use tokio::net::UdpSocket;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::base::event_loop::{EventLoop, Running};
use lanradio_sys::clock::Clock;
use lanradio_sys::interface::Interface;
use lanradio_sys::random;
use lanradio_sys::sockets::MAX_DATAGRAM;
use lanradio_sys::sockets::setup::{self, scoped};
use lanradio_sys::system::sockets::bind_to_group;
use lanradio_wire::mdns::PORT;
pub use names::Advertised;
use names::Names;
use responder::Output;

/// Shows receivers that the packet has crossed no router (RFC 6762 section 11).
const HOP_LIMIT: u32 = 255;
/// Sending counts as broken if this many packets fail before any has gone out. A start alone sends more.
const MAX_FAILED_SENDS: u32 = 4;

/// A running responder for the services at one address. Dropping it withdraws them.
pub struct Responder {
    /// `None` before the first offer, and when the task must stop.
    offer: watch::Sender<Option<Advertised>>,
    /// The task keeps these packets ready, because the process may exit before the task runs again.
    goodbye: watch::Receiver<Vec<Vec<u8>>>,
    link: Link,
    _running: Running,
}

#[derive(Clone)]
struct Link {
    interface: Interface,
    own: SocketAddr,
    group: SocketAddr,
}

impl Responder {
    /// Starts a responder on the interface that has `address`, alongside the system's own responder.
    ///
    /// # Errors
    /// If the port cannot be shared, or the group cannot be joined.
    pub fn start(
        event_loop: &EventLoop,
        interface: &Interface,
        address: IpAddr,
    ) -> io::Result<Responder> {
        let group = match address {
            IpAddr::V4(_) => ([224, 0, 0, 251], PORT).into(),
            IpAddr::V6(_) => ([0xff02, 0, 0, 0, 0, 0, 0, 0xfb], PORT).into(),
        };
        let socket = setup::receiver(group, interface).map_err(io::Error::other)?;
        let link = Link {
            interface: interface.clone(),
            own: (address, PORT).into(),
            group,
        };
        let (offer, offers) = watch::channel(None);
        let (goodbyes, goodbye) = watch::channel(Vec::new());
        let task_link = link.clone();
        let running = event_loop.run(|| async move {
            match UdpSocket::from_std(socket.into()) {
                Ok(socket) => respond(&socket, &task_link, offers, &goodbyes).await,
                Err(error) => warn_of(&error),
            }
        });
        Ok(Responder {
            offer,
            goodbye,
            link,
            _running: running,
        })
    }

    /// Offers these services and aliases from now on, and no others. A service that keeps its name is updated, not withdrawn.
    pub fn offer(&self, advertised: Advertised) {
        let offer = Some(advertised);
        if *self.offer.borrow() != offer {
            self.offer.send_replace(offer);
        }
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        self.offer.send_replace(None);
        for goodbye in &*self.goodbye.borrow() {
            // Without the goodbye, the records expire by themselves.
            let _ = self.link.send(self.link.group, goodbye);
        }
    }
}

async fn respond(
    socket: &UdpSocket,
    link: &Link,
    mut offers: watch::Receiver<Option<Advertised>>,
    goodbyes: &watch::Sender<Vec<Vec<u8>>>,
) {
    let clock = Clock::new();
    let mut buffer = [0; MAX_DATAGRAM];
    let mut names = Names::new(link.own.ip(), random::seed().unwrap_or_default());
    let mut has_sent = false;
    let mut failed_sends = 0;
    loop {
        let wait = names.poll_timeout().map(|at| at.since(clock.now()));
        tokio::select! {
            biased;
            _ = offers.changed() => {
                let Some(advertised) = offers.borrow_and_update().clone() else { return };
                names.handle_offer(advertised, clock.now());
            }
            received = socket.recv_from(&mut buffer) => {
                if let Ok((length, from)) = received {
                    names.handle_datagram(&buffer[..length], from, clock.now());
                }
            }
            () = sleep(wait.unwrap_or_default()), if wait.is_some() => {}
        }
        names.handle_timeout(clock.now());
        goodbyes.send_replace(names.goodbye());
        while let Some(output) = names.poll_output() {
            let sent = match output {
                Output::Multicast(packet) => link.send(link.group, &packet),
                Output::Unicast(to, packet) => link.send(to, &packet),
            };
            match sent {
                Ok(_) => has_sent = true,
                Err(error) if !has_sent => {
                    failed_sends += 1;
                    if failed_sends == MAX_FAILED_SENDS {
                        warn_of(&error);
                    }
                }
                // An occasional failure is treated like any lost datagram.
                Err(_) => {}
            }
        }
    }
}

fn warn_of(error: &io::Error) {
    tracing::warn!("phones will not discover this computer automatically: {error}");
}

impl Link {
    /// Sends through a temporary socket. A socket that stayed bound to the port would take unicast away from the system's responder.
    fn send(&self, to: SocketAddr, packet: &[u8]) -> io::Result<usize> {
        let any: IpAddr = match self.own {
            SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
            SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
        };
        let socket = setup::udp(self.own)?;
        // The own address fixes the packet's source. macOS refuses it while mDNSResponder, as another user, holds the wildcard address.
        bind_to_group(&socket, scoped(self.own, &self.interface))
            .or_else(|_| bind_to_group(&socket, (any, PORT).into()))?;
        setup::send_on(&socket, self.own.ip(), &self.interface, HOP_LIMIT)?;
        socket.send_to(packet, &scoped(to, &self.interface).into())
    }
}
