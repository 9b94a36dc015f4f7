//! Remedies and warnings for multicast outages and interface changes.
//!
//! The rules that detect them are in `station::multicast_health`.

use std::net::IpAddr;
use std::time::Duration;

use super::Member;
use super::servers::{open_api, port_for_others};
use crate::console::Console;
use crate::node::session::{Left, Moved, Session};
use lanradio_core::station::multicast_health::{Link, OutageKind, Output, Told};
use lanradio_core::station::programme::KEPT_FRAMES;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;

/// What usually keeps multicast from a machine that unicast reaches.
const CULPRITS: &str = "check for a switch with IGMP snooping but no querier, Wi-Fi that blocks multicast, or a firewall";

impl Member {
    /// Looks how the interface is, if it is time to.
    pub(super) fn attend_link(&mut self, session: &mut Session, console: &mut dyn Console) {
        let multicast = &self.engine.multicast;
        let hears_others = multicast.hears_others(session.clock.now());
        if let Some((link, moved)) = session.poll_link(hears_others, console) {
            self.take_note(moved, session, console);
            let now = session.clock.now();
            self.engine.multicast.set_link(link, now);
        }
    }

    /// Does what helps to hear the others again, and tells.
    pub(super) fn attend_multicast(
        &mut self,
        output: Output,
        session: &mut Session,
        console: &mut dyn Console,
    ) {
        match output {
            Output::Rejoin => {
                let moved = session.rejoin(console);
                self.take_note(moved, session, console);
            }
            Output::Renew => session.sockets.renew(),
            Output::Tell(told) => self.tell_multicast(told, session, console),
            // The engine has seen to the rest.
            Output::Call | Output::Seek | Output::Ask { .. } => {}
        }
    }

    /// This node is somewhere else now, if `moved` says so.
    fn take_note(
        &mut self,
        moved: Option<Moved>,
        session: &mut Session,
        console: &mut dyn Console,
    ) {
        let (Some(moved), now) = (moved, session.clock.now()) else {
            return;
        };
        if let Some(left) = &moved.left {
            self.engine.multicast.handle_network(now);
            if left.was_loopback {
                self.engine.node.handle_network(now);
            }
            let here = session.sockets.interface();
            let to = (!here.loopback).then_some((&*here.name, session.sockets.local_addr().ip()));
            let text = text_of_move(left, to);
            console.note(&text);
            session.events.warning(&text);
        } else {
            (self.engine.multicast).handle_moved(moved.remade, moved.address, now);
        }
        self.move_api(session, console);
    }

    /// Others look for the node API at the address that this node's packets come from.
    fn move_api(&mut self, session: &Session, console: &mut dyn Console) {
        let own = session.sockets.local_addr();
        // An IPv6 address of one link is another one on an interface that was made anew.
        let is_elsewhere = at_port(self.server.local_addr(), own.port()) != own;
        if self.http.is_none() && is_elsewhere {
            let (servers, port) = (&self.servers, session.group.port());
            match open_api(servers, self.http, own, port, self.handle.clone()) {
                Ok(server) => {
                    for (reason, count) in self.server.refusals() {
                        *self.refused_before.entry(reason).or_default() += count;
                    }
                    self.server = server;
                }
                Err(error) => console.detail(&error.to_string()),
            }
        }
        let port = port_for_others(self.server.local_addr(), own.ip());
        self.engine.node.set_http_port(port);
    }

    /// A node that is no standby and copies while it is deaf keeps of what was played only what may still be asked for.
    pub(super) fn forget_played(&mut self) {
        if self.engine.node.config().standby {
            return;
        }
        let programme = self.engine.node.programme();
        let from = self.engine.node.play_position().minus(KEPT_FRAMES);
        self.library.retain(|track| {
            programme
                .tracks_from(from)
                .any(|entry| entry.track == track)
        });
        if let Some((track, k)) = self.engine.node.first_needed() {
            self.library.forget_before(track, k);
        }
    }

    /// Tells people and scripts.
    fn tell_multicast(&self, told: Told, session: &mut Session, console: &mut dyn Console) {
        let leader = sanitize(self.engine.node.leader_name());
        let situation = Situation {
            interface: session.interface(),
            leader: if leader.is_empty() {
                "the sender"
            } else {
                &leader
            },
            media_port: session.group.port(),
            family: if session.group.is_ipv4() {
                "IPv4"
            } else {
                "IPv6"
            },
            fetches: !self.engine.node.config().sends && self.engine.node.may_fetch(),
        };
        let text = situation.text(told);
        if matches!(told, Told::Again { .. } | Told::Back { .. }) {
            console.note(&text);
            session.events.warning(&text);
        } else {
            session.warn(console, &text);
        }
    }
}

/// What a sentence about multicast names.
struct Situation<'a> {
    interface: &'a str,
    leader: &'a str,
    media_port: u16,
    family: &'a str,
    /// This node plays, and gets the frames from the leader.
    fetches: bool,
}

impl Situation<'_> {
    fn text(&self, told: Told) -> String {
        let Situation {
            interface,
            leader,
            media_port,
            family,
            ..
        } = self;
        let control_port = media_port + 2;
        let fetching = match self.fetches {
            true => format!("; fetching the music from {leader} by unicast meanwhile"),
            false => String::new(),
        };
        match told {
            Told::Deaf(OutageKind::Media) => format!(
                "no music arrives by multicast on {interface}, although heartbeats from {leader} do: rejoined the \
                 group{fetching} (does a firewall block UDP port {media_port}?)"
            ),
            Told::Deaf(OutageKind::Control) => format!(
                "music arrives by multicast on {interface}, but heartbeats from the leader {leader} do not: rejoined \
                 the group; polling {leader} by unicast meanwhile (does a firewall block UDP port {control_port}?)"
            ),
            Told::Deaf(OutageKind::Group) => format!(
                "nothing arrives by multicast on {interface}, although {leader} answers by unicast: rejoined the \
                 group{fetching} ({CULPRITS})"
            ),
            Told::Deaf(OutageKind::Hellos) => format!(
                "nothing arrives by multicast on {interface} from the other computers, although they answer by unicast: \
                 rejoined the group ({CULPRITS})"
            ),
            Told::Again { after } => {
                format!(
                    "multicast works again on {interface} after {}",
                    seconds(after)
                )
            }
            Told::Link(Link::NoCarrier) => {
                format!(
                    "{interface} has no carrier (cable unplugged, or no access point?); waiting for it to come back"
                )
            }
            Told::Link(Link::SwitchedOff) => {
                format!("{interface} is down; waiting for it to come up")
            }
            Told::Link(Link::NoAddress) => {
                format!("{interface} has lost its {family} address; waiting for a new one")
            }
            Told::Link(Link::Gone | Link::There) => {
                format!("{interface} is gone; waiting for an interface with that name")
            }
            Told::Back { after } => format!("{interface} is back after {}", seconds(after)),
            Told::Remade => {
                format!("{interface} was removed and recreated: rejoined the group")
            }
            Told::Address { now, before } => format!(
                "{interface} changed its address from {before} to {now}: rejoined the group and sending from the new address"
            ),
        }
    }
}

/// Says that this node goes on by another interface (its name and address there), or by none.
fn text_of_move(left: &Left, to: Option<(&str, IpAddr)>) -> String {
    let name = &left.name;
    let why = match left.link {
        _ if left.was_loopback => "the network is up".into(),
        Link::There => format!("leaving {name}"),
        Link::NoCarrier => format!("{name} has no carrier"),
        Link::SwitchedOff => format!("{name} is down"),
        Link::NoAddress => format!("{name} has lost its address"),
        Link::Gone => format!("{name} is gone"),
    };
    match to {
        Some((interface, address)) => format!("{why}: switching to {interface} ({address})"),
        None => format!("{why}: lanradio reaches only this computer until a network is available"),
    }
}

/// `3.2 s`, or `75 s` where tenths do not matter.
fn seconds(time: Duration) -> String {
    match time.as_secs() {
        0..10 => format!("{:.1} s", time.as_secs_f64()),
        seconds => format!("{seconds} s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn where_it_goes_on_is_said_with_the_reason() {
        let left = |name: &str, link| Left {
            name: name.into(),
            was_loopback: name == "lo",
            link,
        };
        let wifi = Some(("wlan0", "10.0.0.6".parse().unwrap()));
        let cases = [
            (
                left("lo", Link::There),
                wifi,
                "the network is up: switching to wlan0 (10.0.0.6)",
            ),
            (
                left("eth0", Link::NoCarrier),
                wifi,
                "eth0 has no carrier: switching to wlan0 (10.0.0.6)",
            ),
            (
                left("eth0", Link::There),
                wifi,
                "leaving eth0: switching to wlan0 (10.0.0.6)",
            ),
            (
                left("eth0", Link::NoAddress),
                None,
                "eth0 has lost its address: lanradio reaches only this computer until a network is available",
            ),
        ];
        for (left, to, text) in cases {
            assert_eq!(text_of_move(&left, to), text);
        }
    }

    #[test]
    fn each_trouble_is_said_in_plain_words_with_what_to_look_at() {
        let situation = |fetches| Situation {
            interface: "lan0",
            leader: "kitchen",
            media_port: 5004,
            family: "IPv4",
            fetches,
        };
        let after = Duration::from_millis(3_140);
        let [before, now] = ["10.0.0.5", "10.0.0.7"].map(|text| text.parse().unwrap());
        let cases = [
            (
                Told::Deaf(OutageKind::Media),
                "no music arrives by multicast on lan0, although heartbeats from kitchen do: rejoined the group; \
                 fetching the music from kitchen by unicast meanwhile (does a firewall block UDP port 5004?)",
            ),
            (
                Told::Deaf(OutageKind::Control),
                "music arrives by multicast on lan0, but heartbeats from the leader kitchen do not: rejoined the \
                 group; polling kitchen by unicast meanwhile (does a firewall block UDP port 5006?)",
            ),
            (
                Told::Deaf(OutageKind::Group),
                "nothing arrives by multicast on lan0, although kitchen answers by unicast: rejoined the group; \
                 fetching the music from kitchen by unicast meanwhile (check for a switch with IGMP snooping but no \
                 querier, Wi-Fi that blocks multicast, or a firewall)",
            ),
            (
                Told::Again { after },
                "multicast works again on lan0 after 3.1 s",
            ),
            (
                Told::Link(Link::NoCarrier),
                "lan0 has no carrier (cable unplugged, or no access point?); waiting for it to come back",
            ),
            (
                Told::Link(Link::NoAddress),
                "lan0 has lost its IPv4 address; waiting for a new one",
            ),
            (Told::Back { after: after * 30 }, "lan0 is back after 94 s"),
            (
                Told::Address { now, before },
                "lan0 changed its address from 10.0.0.5 to 10.0.0.7: rejoined the group and sending from the new address",
            ),
        ];
        for (told, text) in cases {
            assert_eq!(situation(true).text(told), text);
        }
        let sender = situation(false).text(Told::Deaf(OutageKind::Group));
        assert!(!sender.contains("fetching the music"), "{sender}");
    }
}
