//! Sending and receiving of a command's datagrams.
//!
//! With a passphrase, datagrams pass through the gate, so higher layers never see authentication tags.

use std::io;
use std::net::SocketAddr;

use super::site::is_of_site;
use super::strangers::Mismatch;
use super::{Platform, Route, Transport};
use crate::network::target::Station;
use lanradio_core::engine::Datagram;
use lanradio_core::engine::gate::{Admitted, Refusal};
use lanradio_sys::sockets::{MAX_DATAGRAM, Received};
use lanradio_wire::control::{ControlError, Message};
use lanradio_wire::directory::Notice;
use lanradio_wire::presence::{Ping, Pong};
use lanradio_wire::protocol::{Family, Header};
use lanradio_wire::search::SearchMessage;
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, seal};

/// The most pings that are answered per second, which is enough for several `doctor` commands at once.
pub(super) const MAX_PONGS_PER_SECOND: u32 = 64;
/// The most greetings per second from the node's own socket, where a stateful firewall admits the reply. Its buffer holds three seconds'
/// worth. Further greetings use a temporary socket.
pub(super) const MAX_OWN_GREETINGS_PER_SECOND: u32 = 32;

impl<P: Platform> Transport<P> {
    /// Passes each datagram that other nodes have sent since the last wait to `take`. For a rejected one, it passes the reason.
    pub fn drain(&mut self, mut take: impl FnMut(Result<Datagram<'_>, &'static str>)) {
        self.drain_at(|datagram, _| take(datagram));
    }

    /// Like [`Transport::drain`], but also passes the time at which each datagram is handled.
    pub fn drain_at(&mut self, mut take: impl FnMut(Result<Datagram<'_>, &'static str>, Instant)) {
        let mut buffer = [0; MAX_DATAGRAM];
        while let Some(received) = self.system.receive(&mut buffer) {
            let Received { from, arrived, .. } = received;
            let now = self.system.now();
            let mut take = |datagram: Result<Datagram<'_>, _>| take(datagram, now);
            let bytes = &buffer[..received.len];
            let channel = match received.channel {
                Channel::Unicast if is_for_directory(bytes) => Channel::Directory,
                channel => channel,
            };
            let datagram = Datagram {
                channel,
                from,
                arrived,
                bytes,
            };
            self.has_news |= channel == Channel::Directory;
            if from == self.system.local_addr() {
                self.hears_itself |= channel == Channel::Control;
            } else if received.truncated {
                take(Err("oversized"));
            } else if channel == Channel::Directory && SearchMessage::is_one(bytes) {
                if let Err(reason) = self.handle_search(&datagram) {
                    take(Err(reason));
                }
            } else if channel == Channel::Directory
                && Notice::parse(datagram.bytes) == Ok(Notice::Query)
            {
                self.is_queried = true;
            } else {
                let admitted = self.admit(&datagram);
                let is_other_protocol = match &admitted {
                    Ok(Some(admitted)) => self
                        .other_protocols
                        .handle_datagram(&admitted.datagram(), true),
                    Ok(None) => false,
                    Err(_) => self.other_protocols.handle_datagram(&datagram, false),
                };
                match admitted {
                    _ if is_other_protocol => take(Err(ControlError::OTHER_PROTOCOL)),
                    Ok(Some(admitted)) if admitted.channel == Channel::Directory => {
                        if let Err(reason) = self.handle_directory(&admitted.datagram()) {
                            take(Err(reason));
                        }
                    }
                    Ok(Some(admitted))
                        if admitted.channel == Channel::Unicast
                            && self.departures.is_late(&admitted.bytes, arrived) =>
                    {
                        take(Err("other_group"));
                    }
                    Ok(Some(admitted)) => take(Ok(admitted.datagram())),
                    // Listings of stations with another passphrase are legitimate, so they do not count as rejected.
                    Err(refusal) if channel != Channel::Directory => take(Err(refusal.reason())),
                    Err(Refusal::NoTag) => self.site.handle_mismatch(&datagram, Mismatch::HasNoKey),
                    Err(Refusal::WrongTag) => {
                        self.site.handle_mismatch(&datagram, Mismatch::HasOtherKey)
                    }
                    _ => {}
                }
            }
        }
        self.flush_search();
    }

    /// Sends an RTP packet to the group.
    ///
    /// # Errors
    /// If the socket fails to send.
    pub fn send_media(&mut self, packet: Vec<u8>) -> io::Result<()> {
        let packet = self.seal(Channel::Media, None, packet);
        self.ignore_expected_error(self.system.send(Route::Media, &packet))
    }

    /// Sends an RTCP packet to the group.
    ///
    /// # Errors
    /// If the socket fails to send.
    pub fn send_rtcp(&mut self, packet: Vec<u8>) -> io::Result<()> {
        let packet = self.seal(Channel::Rtcp, None, packet);
        self.ignore_expected_error(self.system.send(Route::Rtcp, &packet))
    }

    /// Sends a control message to the group. A hello that names no station also goes out without multicast.
    ///
    /// # Errors
    /// If the socket fails to send.
    pub fn send_control(&mut self, message: &Message) -> io::Result<()> {
        let datagram = self.seal(Channel::Control, None, message.to_bytes());
        let sent = self.system.send(Route::Control, &datagram);
        if let Message::Hello(hello) = message
            && hello.station.is_none()
        {
            self.greet_leaders(hello);
        }
        self.ignore_expected_error(sent)
    }

    /// Sends a message to one node. Errors are ignored: one unreachable node does not imply a network fault, and its address may belong to
    /// a previous network.
    pub fn send_to(&mut self, to: SocketAddr, message: &Message) {
        if !self.system.is_cut_off() {
            let datagram = self.seal(Channel::Unicast, Some(to), message.to_bytes());
            let _ = self.system.send(Route::To(to), &datagram);
        }
    }

    /// Sends the same message to each of several nodes.
    pub fn send_to_all(&mut self, to: &[SocketAddr], message: &Message) {
        if self.system.is_cut_off() {
            return;
        }
        let plain = message.to_bytes();
        let now = self.system.now();
        let sealed = self
            .gate
            .as_mut()
            .map(|gate| gate.seal_for_each(to, &plain, now));
        for (n, to) in to.iter().enumerate() {
            let datagram = sealed.as_ref().map_or(&plain, |sealed| &sealed[n]);
            let _ = self.system.send(Route::To(*to), datagram);
        }
    }

    /// Answers the ping of a `doctor` command. The reply gives this node's API port (0 if unreachable), and whether it `listens`.
    pub fn answer_ping(&mut self, from: SocketAddr, ping: Ping, http_port: u16, listens: bool) {
        if !self.pongs.try_spend(self.system.now()) {
            return;
        }
        let pong = Message::Pong(Pong {
            number: ping.number,
            name: self.name.clone(),
            version: crate::base::version::VERSION.into(),
            wall_s: self.system.now_with_wall_us().1 / 1_000_000,
            http_port,
            listens,
        });
        self.send_to(from, &pong);
        if ping.to_all {
            // If this fails, `doctor` reports the missing multicast.
            let _ = self.send_control(&pong);
        }
    }

    /// Handles a listing, or a message of the site. The error is the reason for rejecting it.
    fn handle_directory(&mut self, datagram: &Datagram<'_>) -> Result<(), &'static str> {
        // The gate may have held it until a greeting came.
        self.has_news = true;
        if is_of_site(datagram.bytes) {
            return self.site.handle_datagram(datagram);
        }
        self.handle_listing(datagram)
    }

    /// Drops the error of a multicast send on an interface that lacks multicast.
    fn ignore_expected_error(&self, sent: io::Result<()>) -> io::Result<()> {
        if self.system.interface().lacks_multicast() {
            Ok(())
        } else {
            sent
        }
    }

    fn admit<'a>(&mut self, datagram: &Datagram<'a>) -> Result<Option<Admitted<'a>>, Refusal> {
        let Datagram {
            channel,
            from,
            arrived,
            bytes,
        } = *datagram;
        let is_of_group = channel == Channel::Directory
            && self.search.leaders_of_group().any(|(at, _)| at == from);
        let Some(gate) = &mut self.gate else {
            self.strangers.note(None, datagram, is_of_group);
            return Ok(Some(Admitted {
                channel,
                from,
                arrived,
                bytes: bytes.into(),
            }));
        };
        let admitted = gate.handle_datagram(datagram);
        let now = self.system.now();
        if let Some((to, greeting)) = gate.poll_greeting(now) {
            // If this fails, the gate greets again.
            let _ = if self.greetings.try_spend(now) {
                self.system.send(Route::To(to), &greeting)
            } else {
                self.system.send(Route::Aside(to), &greeting)
            };
        }
        // The tag covers the group, so a late datagram from the previous one looks like a stranger's.
        let may_be_late = channel == Channel::Unicast && self.departures.is_recent(arrived);
        // Stations on other groups matter only to a listener that has not chosen one yet.
        if let Err(refusal) = admitted
            && !may_be_late
            && (channel != Channel::Directory || self.target.station == Station::Any || is_of_group)
        {
            self.strangers.note(Some(refusal), datagram, is_of_group);
        }
        admitted
    }

    pub(super) fn seal(
        &mut self,
        channel: Channel,
        to: Option<SocketAddr>,
        plain: Vec<u8>,
    ) -> Vec<u8> {
        match &mut self.gate {
            Some(gate) => gate.seal(channel, to, &plain, self.system.now()),
            None => plain,
        }
    }
}

/// Whether a datagram at the node's own socket belongs to the search, the directory or the site.
fn is_for_directory(bytes: &[u8]) -> bool {
    let header = Header::parse(seal::unchecked(bytes).unwrap_or(bytes));
    header.is_some_and(|header| header.family != Family::Control)
}
