//! Multicast DNS responder, through which phones and apps find this computer.
//!
//! It runs on the servers' thread and multicasts an answer at most once a second.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use crate::event_loop::{EventLoop, Running};
use lanradio_sys::interface::Interface;
use lanradio_sys::random;
use lanradio_sys::sockets::MAX_DATAGRAM;
use lanradio_sys::sockets::setup::{self, scoped};
use lanradio_sys::system::sockets::bind_to_group;
use lanradio_wire::mdns::{Offer, Reaction, Records, Service};

const PORT: u16 = 5_353;
/// Receivers know by it that no router was in between.
const HOP_LIMIT: u32 = 255;
/// From one announcement to the next at least; what has changed is announced twice.
const PAUSE: Duration = Duration::from_secs(1);
const ANNOUNCEMENTS: u8 = 2;
/// An answer waits for 20 ms and up to so many more: all computers are asked at once.
const SPREAD_MS: u64 = 100;
/// From one answer to a plain resolver to the next.
const PLAIN_PAUSE: Duration = Duration::from_millis(20);

/// Answers for the services at one address. They are withdrawn when this is dropped.
pub struct Responder {
    offer: watch::Sender<Offer>,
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
    /// Starts one on the interface that has `address`, beside the system's own.
    ///
    /// # Errors
    /// If the port cannot be shared, or the group not joined.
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
        let (offer, changes) = watch::channel(Offer {
            instance: String::new(),
            conflicts: 0,
            address,
            services: Vec::new(),
        });
        let (shared, way) = (offer.clone(), link.clone());
        let running = event_loop.run(|| async move {
            if let Ok(socket) = UdpSocket::from_std(socket.into()) {
                respond(&socket, &way, &shared, changes).await;
            }
        });
        Ok(Responder {
            offer,
            link,
            _running: running,
        })
    }

    /// Offers these from now on, and no others. One that keeps its name is changed, not withdrawn.
    pub fn offer(&self, instance: String, services: Vec<Service>) {
        self.offer.send_if_modified(|offer| {
            let before = std::mem::replace(
                offer,
                Offer {
                    instance,
                    services,
                    ..*offer
                },
            );
            let has_changed = before != *offer;
            if has_changed && let Some(goodbye) = Records::of(&before).goodbye(&Records::of(offer))
            {
                self.link.send(self.link.group, &goodbye);
            }
            has_changed
        });
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        self.offer(String::new(), Vec::new());
    }
}

async fn respond(
    socket: &UdpSocket,
    link: &Link,
    offer: &watch::Sender<Offer>,
    mut changes: watch::Receiver<Offer>,
) {
    let (mut records, mut buffer) = (Records::default(), [0; MAX_DATAGRAM]);
    let (mut owed, mut announce_at, mut answer_at) = (0, Instant::now(), Instant::now());
    let delay = Duration::from_millis(20 + random::seed().unwrap_or_default() % SPREAD_MS);
    loop {
        tokio::select! {
            biased;
            _ = changes.changed() => (records, owed) = (Records::of(&changes.borrow_and_update()), ANNOUNCEMENTS),
            () = sleep_until(announce_at), if owed > 0 => {
                link.send(link.group, &records.announcement());
                (owed, announce_at) = (owed - 1, Instant::now() + PAUSE);
            }
            received = socket.recv_from(&mut buffer) => {
                let Ok((length, from)) = received else { continue };
                let now = Instant::now();
                match records.hear(&buffer[..length], from.port() != PORT) {
                    Some(Reaction::Announce) if owed == 0 => (owed, announce_at) = (1, announce_at.max(now + delay)),
                    Some(Reaction::Answer(answer)) if now >= answer_at => {
                        link.send(from, &answer);
                        answer_at = now + PLAIN_PAUSE;
                    }
                    Some(Reaction::GiveWay) => offer.send_modify(|offer| offer.conflicts = offer.conflicts.wrapping_add(1)),
                    _ => {}
                }
            }
        }
    }
}

impl Link {
    /// By a socket that is closed at once: one that stayed on the port would take unicast away from the system's responder.
    fn send(&self, to: SocketAddr, packet: &[u8]) {
        let _asked_again = setup::udp(self.own).and_then(|socket| {
            bind_to_group(&socket, scoped(self.own, &self.interface))?;
            setup::send_on(&socket, self.own.ip(), &self.interface, HOP_LIMIT)?;
            socket.send_to(packet, &scoped(to, &self.interface).into())
        });
    }
}
