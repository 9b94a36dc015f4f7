//! The clocks and sockets of a virtual computer.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::rc::Rc;
use std::sync::LazyLock;

use crate::api::local_networks::LocalNetworks;
use crate::network::transport::{Clocks, Platform, Route};
use lanradio_core::station::random::Random;
use lanradio_sys::interface::Interface;
use lanradio_sys::random::RandomError;
use lanradio_sys::sockets::Received;
use lanradio_wire::Channel;
use lanradio_wire::directory::directory_of;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

pub(super) const GROUP: SocketAddr =
    SocketAddr::V4(SocketAddrV4::new(Ipv4Addr::new(239, 255, 77, 77), 5004));
/// The true time at instant zero: Monday, 1 March 2027, at 06:00 UTC.
pub(in super::super) const EPOCH_US: u64 = 1_803_880_800_000_000;

/// A computer's system clock.
#[derive(Clone, Copy, Debug)]
pub(in super::super) struct WallClock {
    pub(in super::super) source: Source,
    /// How far it is ahead of the true time.
    pub(in super::super) ahead_us: i64,
}

impl WallClock {
    pub(in super::super) const NTP: WallClock = WallClock {
        source: Source::Ntp,
        ahead_us: 0,
    };
}

/// What all computers share: the time, and the datagrams on their way.
pub(in super::super) struct Ether {
    now: Cell<Instant>,
    sent: RefCell<Vec<Sent>>,
}

/// A datagram on its way.
pub(super) struct Sent {
    pub(super) from: SocketAddr,
    /// The group of its sender.
    pub(super) group: SocketAddr,
    route: Route,
    pub(super) bytes: Rc<[u8]>,
}

impl Sent {
    /// The channel and the address for which a station's datagram is sealed.
    pub(super) fn destination(&self) -> (Channel, SocketAddr) {
        match self.route {
            Route::Media => (Channel::Media, self.group),
            Route::Rtcp => (Channel::Rtcp, self.group),
            Route::Control => (Channel::Control, self.group),
            Route::To(to) | Route::Aside(to) => (Channel::Unicast, to),
            Route::Broadcast | Route::Host(_) => (Channel::Directory, self.group),
        }
    }

    /// Whether it goes out by multicast or broadcast.
    pub(super) fn is_for_all(&self) -> bool {
        match self.route {
            Route::Media | Route::Rtcp | Route::Control | Route::Broadcast => true,
            Route::To(to) => to.ip().is_multicast(),
            Route::Aside(_) | Route::Host(_) => false,
        }
    }
}

impl Ether {
    pub(super) fn new(now: Instant) -> Ether {
        Ether {
            now: Cell::new(now),
            sent: RefCell::default(),
        }
    }

    pub(in super::super) fn now(&self) -> Instant {
        self.now.get()
    }

    pub(super) fn set_now(&self, now: Instant) {
        self.now.set(now);
    }

    pub(super) fn take_sent(&self) -> Vec<Sent> {
        self.sent.take()
    }
}

/// One computer's platform.
pub(in super::super) struct System {
    pub(in super::super) clock: WallClock,
    /// Whether the next full turn finds unread datagrams.
    pub(in super::super) is_behind: bool,
    pub(super) ether: Rc<Ether>,
    addr: SocketAddr,
    group: SocketAddr,
    interface: Interface,
    inbox: VecDeque<(Received, Rc<[u8]>)>,
    random: Random,
}

impl System {
    pub(super) fn new(addr: SocketAddr, clock: WallClock, ether: &Rc<Ether>, seed: u64) -> System {
        System {
            clock,
            is_behind: false,
            ether: Rc::clone(ether),
            addr,
            group: GROUP,
            interface: Interface {
                name: "virtual0".into(),
                index: 2,
                addresses: vec![addr.ip()],
                up: true,
                running: true,
                multicast: true,
                loopback: false,
                point_to_point: false,
                virtual_driver: false,
                wireless: false,
            },
            inbox: VecDeque::new(),
            random: Random::new(seed),
        }
    }

    /// The socket at which a datagram arrives here, if any.
    pub(super) fn channel_of(&self, sent: &Sent) -> Option<Channel> {
        let is_member = sent.group == self.group;
        match sent.route {
            Route::Media => is_member.then_some(Channel::Media),
            Route::Rtcp => is_member.then_some(Channel::Rtcp),
            Route::Control => is_member.then_some(Channel::Control),
            Route::To(to) if to == directory_of(self.group) => Some(Channel::Directory),
            Route::To(to) | Route::Aside(to) => (to == self.addr).then_some(Channel::Unicast),
            Route::Broadcast => Some(Channel::Directory),
            Route::Host(host) => (host == self.addr.ip()).then_some(Channel::Directory),
        }
    }

    pub(super) fn push(&mut self, channel: Channel, sent: &Sent, arrived: Instant) {
        let received = Received {
            channel,
            from: sent.from,
            len: sent.bytes.len(),
            truncated: false,
            arrived,
        };
        self.inbox.push_back((received, Rc::clone(&sent.bytes)));
    }
}

impl Clocks for System {
    fn now(&self) -> Instant {
        self.ether.now()
    }

    fn now_with_wall_us(&self) -> (Instant, u64) {
        let true_us = EPOCH_US + self.now().as_micros();
        (
            self.now(),
            true_us.saturating_add_signed(self.clock.ahead_us),
        )
    }

    fn wall_source(&mut self) -> Source {
        self.clock.source
    }
}

/// Only 10.0.0.0/8 is local.
pub(super) static LOCAL_NETWORKS: LazyLock<LocalNetworks> = LazyLock::new(|| {
    let address = IpAddr::from([10, 0, 0, 0]);
    let interface = Interface {
        addresses: vec![address],
        ..Interface::default()
    };
    let local = LocalNetworks::default();
    local.update(&[interface], &[(address, [255, 0, 0, 0].into())], "", None);
    local
});

impl Platform for System {
    fn random(&mut self) -> Result<u64, RandomError> {
        Ok(self.random.bits())
    }

    fn interface(&self) -> &Interface {
        &self.interface
    }

    fn local_addr(&self) -> SocketAddr {
        self.addr
    }

    fn local_networks(&self) -> &LocalNetworks {
        &LOCAL_NETWORKS
    }

    fn is_cut_off(&self) -> bool {
        false
    }

    fn send(&self, route: Route, bytes: &[u8]) -> io::Result<()> {
        self.ether.sent.borrow_mut().push(Sent {
            from: self.addr,
            group: self.group,
            route,
            bytes: bytes.into(),
        });
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> Option<Received> {
        let (received, bytes) = self.inbox.pop_front()?;
        buffer[..bytes.len()].copy_from_slice(&bytes);
        Some(received)
    }

    fn is_on_time(&self, _: Instant) -> bool {
        true
    }

    fn is_behind(&mut self) -> bool {
        std::mem::take(&mut self.is_behind)
    }

    fn move_to(&mut self, group: SocketAddr) {
        self.group = group;
    }
}
