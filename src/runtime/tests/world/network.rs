//! The way of datagrams between virtual computers: over their links, and through an access point that may hold multicast back.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use super::LATENCY;
use super::dialect::Dialect;
use super::host::Host;
use super::links::{Direction, Links};
use super::system::Sent;
use lanradio_wire::time::Instant;

/// The links, and the datagrams that they delay.
#[derive(Default)]
pub(in super::super) struct Network {
    pub(super) links: Links,
    /// The interval of the access point's DTIM beacons, until which it holds multicast and broadcast.
    pub(in super::super) dtim: Option<Duration>,
    /// The computers that have another protocol.
    pub(super) dialects: BTreeMap<usize, Dialect>,
    /// The delayed datagrams with their recipients, by their time of arrival and a serial number.
    delayed: BTreeMap<(Instant, u64), (usize, Rc<Sent>)>,
    serial: u64,
}

impl Network {
    pub(super) fn send(&mut self, mut sent: Sent, hosts: &mut [Host], now: Instant) {
        let from = hosts.iter().position(|host| host.addr == sent.from);
        let from = from.unwrap();
        if let Some(dialect) = self.dialects.get(&from) {
            sent.bytes = dialect.translate(&sent).into();
        }
        let network = hosts[from].network;
        let bytes = sent.bytes.len() as u64;
        let uplink = (from, Direction::Up);
        let Some(mut left_us) = self.links.pass_datagram(uplink, bytes, now.as_micros()) else {
            return;
        };
        if let Some(dtim) = self.dtim.filter(|_| sent.is_for_all()) {
            left_us = left_us.next_multiple_of(dtim.as_micros() as u64);
        }
        let sent = Rc::new(sent);
        for (to, host) in hosts.iter_mut().enumerate() {
            if host.network != network || to == from || !host.is_addressed(&sent) {
                continue;
            }
            if self.dialects.contains_key(&to) && !Dialect::understands(&sent) {
                continue;
            }
            let passed_us = self
                .links
                .pass_datagram((to, Direction::Down), bytes, left_us);
            match passed_us.map(Instant::from_micros) {
                Some(at) if at <= now => host.receive(&sent, now + LATENCY),
                Some(at) => {
                    self.serial += 1;
                    let key = (at + LATENCY, self.serial);
                    self.delayed.insert(key, (to, Rc::clone(&sent)));
                }
                None => {}
            }
        }
    }

    /// Delivers the delayed datagrams that have arrived, and lets the downloads make progress.
    pub(super) fn advance(&mut self, hosts: &mut [Host], now: Instant) {
        self.links.advance(now.as_micros());
        while let Some(due) = self.delayed.first_entry().filter(|due| due.key().0 <= now) {
            let ((arrived, _), (to, sent)) = due.remove_entry();
            hosts[to].receive(&sent, arrived);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let arrival = self.delayed.keys().next().map(|(at, _)| *at);
        let download = self.links.poll_timeout().map(Instant::from_micros);
        arrival.into_iter().chain(download).min()
    }
}
