//! Sending and receiving of a command's datagrams.
//!
//! With a passphrase they pass through the gate, so the code above never sees authentication tags.

use std::io;
use std::net::SocketAddr;

use super::Session;
use super::site::is_of_site;
use super::strangers::Mismatch;
use crate::node::target::Station;
use lanradio_core::engine::Datagram;
use lanradio_core::engine::gate::{Admitted, Refusal};
use lanradio_sys::sockets::{MAX_DATAGRAM, Received};
use lanradio_wire::control::Message;
use lanradio_wire::directory::Notice;
use lanradio_wire::presence::{Ping, Pong};
use lanradio_wire::search::SearchMessage;
use lanradio_wire::{Channel, seal};

/// Pings that are answered in a second: those of some doctors at a time.
const MAX_PONGS_PER_SECOND: u32 = 64;
/// So many greetings leave from the node's own socket, where a stateful firewall lets the answer in. Three seconds of them fit its buffer.
const MAX_OWN_GREETINGS_PER_SECOND: u32 = 32;

impl Session {
    /// Hands all that other nodes have sent since the last wait to `take`; of what does not get in, the reason.
    pub fn drain(&mut self, mut take: impl FnMut(Result<Datagram<'_>, &'static str>)) {
        let mut buffer = [0; MAX_DATAGRAM];
        while let Some(received) = self.sockets.receive(&mut buffer) {
            let Received { from, arrived, .. } = received;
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
            if from == self.sockets.local_addr() {
                self.hears_itself |= channel == Channel::Control;
            } else if received.truncated {
                take(Err("oversized"));
            } else if channel == Channel::Directory && SearchMessage::is_one(bytes) {
                if let Err(reason) = self.hear_search(&datagram) {
                    take(Err(reason));
                }
            } else if channel == Channel::Directory
                && Notice::parse(datagram.bytes) == Ok(Notice::Query)
            {
                self.is_queried = true;
            } else {
                match self.admit(&datagram) {
                    Ok(Some(admitted)) if admitted.channel == Channel::Directory => {
                        if let Err(reason) = self.hear_directory(&admitted.datagram()) {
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
                    // Other stations have every right to be listed.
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
    /// What the system says.
    pub fn send_media(&mut self, packet: Vec<u8>) -> io::Result<()> {
        let packet = self.seal(Channel::Media, None, packet);
        self.unless_expected(self.sockets.send_media(&packet))
    }

    /// The same with RTCP.
    ///
    /// # Errors
    /// As above.
    pub fn send_rtcp(&mut self, packet: Vec<u8>) -> io::Result<()> {
        let packet = self.seal(Channel::Rtcp, None, packet);
        self.unless_expected(self.sockets.send_rtcp(&packet))
    }

    /// The same with a control message. A hello that asks for a station also looks for one without multicast.
    ///
    /// # Errors
    /// As above.
    pub fn send_control(&mut self, message: &Message) -> io::Result<()> {
        let datagram = self.seal(Channel::Control, None, message.to_bytes());
        let sent = self.sockets.send_control(&datagram);
        if let Message::Hello(hello) = message
            && hello.station.is_none()
        {
            self.greet_leaders(hello);
        }
        self.unless_expected(sent)
    }

    /// Sends to one node. One that cannot be reached says nothing of the network, and may be of the network before.
    pub fn send_to(&mut self, to: SocketAddr, message: &Message) {
        if !self.is_cut_off() {
            let datagram = self.seal(Channel::Unicast, Some(to), message.to_bytes());
            let _unreached = self.sockets.send_to(to, &datagram);
        }
    }

    /// Sends the same message to each of several nodes.
    pub fn send_to_all(&mut self, to: &[SocketAddr], message: &Message) {
        if self.is_cut_off() {
            return;
        }
        let (plain, now) = (message.to_bytes(), self.clock.now());
        let sealed = (self.gate.as_mut()).map(|gate| gate.seal_for_each(to, &plain, now));
        for (n, to) in to.iter().enumerate() {
            let datagram = sealed.as_ref().map_or(&plain, |sealed| &sealed[n]);
            let _unreached = self.sockets.send_to(*to, datagram);
        }
    }

    /// Tells a doctor that its ping has come, where this node's API is (0: nowhere), and whether it `listens`.
    pub fn answer_ping(&mut self, from: SocketAddr, ping: Ping, http_port: u16, listens: bool) {
        if !self.pongs.spend(MAX_PONGS_PER_SECOND, self.clock.now()) {
            return;
        }
        let pong = Message::Pong(Pong {
            number: ping.number,
            name: self.name.clone(),
            version: crate::version::VERSION.into(),
            wall_s: self.clock.wall_seconds(),
            http_port,
            listens,
        });
        self.send_to(from, &pong);
        if ping.to_all {
            let _the_doctor_notices = self.send_control(&pong);
        }
    }

    /// Handles a listing, or a message of the site. The error is the reason for rejecting it.
    fn hear_directory(&mut self, datagram: &Datagram<'_>) -> Result<(), &'static str> {
        // The gate may have held it until a greeting came.
        self.has_news = true;
        if is_of_site(datagram.bytes) {
            return self.site.handle_datagram(datagram);
        }
        self.hear_listing(datagram);
        Ok(())
    }

    /// Drops the error of a multicast send on an interface that lacks multicast.
    fn unless_expected(&self, sent: io::Result<()>) -> io::Result<()> {
        match self.sockets.interface().lacks_multicast() {
            true => Ok(()),
            false => sent,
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
        let (admitted, now) = (gate.handle_datagram(datagram), self.clock.now());
        if let Some((to, greeting)) = gate.poll_greeting(now) {
            let _greeted_again = match self.greetings.spend(MAX_OWN_GREETINGS_PER_SECOND, now) {
                true => self.sockets.send_to(to, &greeting),
                false => self.sockets.send_aside(to, &greeting),
            };
        }
        // The tag covers the group, so a late datagram from the previous one looks like a stranger's.
        let may_be_late = channel == Channel::Unicast && self.departures.is_recent(arrived);
        // Stations on other groups matter only to who has yet to choose.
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
            Some(gate) => gate.seal(channel, to, &plain, self.clock.now()),
            None => plain,
        }
    }
}

/// Whether a datagram at the node's own socket belongs to the search or to the site.
fn is_for_directory(bytes: &[u8]) -> bool {
    let notice = Notice::parse(seal::unchecked(bytes).unwrap_or(bytes));
    SearchMessage::is_one(bytes) || is_of_site(bytes) || matches!(notice, Ok(Notice::Listing(_)))
}
